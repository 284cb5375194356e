// A catalog's rows as sorted lines, as the model has them (lake_model.h).
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <iterator>
#include <string>
#include <string_view>
#include <vector>

#include "base/strings.h"
#include "tests/lake/lake_model.h"

namespace varve::model {

using Lines = std::vector<std::string>;

// Under which name the model has a relation; empty: it has not.
inline std::string NameInModel(std::string_view relation) {
  constexpr std::string_view kInlinedData = "ducklake_inlined_data_";
  if (relation == "ducklake_inlined_data_tables" || relation == "ducklake_table_column_stats") {
    return "";
  }
  if (relation.starts_with(kInlinedData)) {
    const std::string_view table = relation.substr(kInlinedData.size());
    return StrCat("inlined rows ", table.substr(0, table.find('_')));
  }
  return std::string(relation);
}

// A row as the model has it; false: it has not.
inline bool ToModel(std::string_view relation, LakeRow* row) {
  // New in DuckLake 1.1, and not modelled.
  for (const char* column : {"row_group_count", "min_is_exact", "max_is_exact"}) {
    row->erase(column);
  }
  if (relation == "ducklake_snapshot") {
    row->erase("snapshot_time");
    row->erase("next_catalog_id");
    row->erase("next_file_id");
  } else if (relation == "ducklake_snapshot_changes") {
    row->erase("changes_made");
  } else if (relation == "ducklake_metadata") {
    return TextOf(*row, "key") != "created_by";
  } else if (relation == "ducklake_files_scheduled_for_deletion") {
    EXPECT_TRUE(row->contains("schedule_start"));
    row->erase("schedule_start");
    if (TextOf(*row, "path_is_relative") == "true") {
      (*row)["path"] = StrCat("/lake/", TextOf(*row, "path"));
    }
    row->erase("path_is_relative");
  }
  return true;
}

inline Lines LinesOf(std::string_view relation, std::vector<LakeRow> rows) {
  Lines lines;
  for (LakeRow& row : rows) {
    if (ToModel(relation, &row)) {
      lines.push_back(LineOf(row));
    }
  }
  std::ranges::sort(lines);
  return lines;
}

// What is in one list and not in the other, for messages.
inline std::string Difference(const Lines& found, const Lines& expected) {
  Lines differences;
  const auto add = [&](const Lines& a, const Lines& b, const char* what) {
    Lines only;
    std::ranges::set_difference(a, b, std::back_inserter(only));
    for (size_t i = 0; i < std::min<size_t>(only.size(), 4); ++i) {
      differences.push_back(StrCat("  ", what, ": ", only[i]));
    }
  };
  add(found, expected, "found   ");
  add(expected, found, "expected");
  return StrJoin(differences, "\n");
}

}  // namespace varve::model
