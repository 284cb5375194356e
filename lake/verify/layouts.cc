// Partitionings and sort orders: their keys, and that one follows another only where they differ.
#include <map>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/partition_transform.h"
#include "lake/verify/checks.h"
#include "lake/verify/predicates.h"

namespace varve {
namespace {

// The keys of each layout, as one text.
using KeyTexts = absl::flat_hash_map<int64_t, std::string>;

absl::StatusOr<KeyTexts> CheckTransforms(VerifyRun* run) {
  KeyTexts keys;
  VARVE_ASSIGN_OR_RETURN(RowReader rows, OpenBuiltin(*run, kPartitionColumn,
                                                     {"transform", "partition_id", "column_id"}));
  while (rows.valid()) {
    if (const auto text = rows.TextOrNull(0); text.has_value()) {
      const auto transform = PartitionTransform::Parse(*text);
      if (!IsKnownTransform(*text, run->view().relations())) {
        run->Report(Rule::kUnknownTransform, rows.relation().name, rows.Key(),
                    transform.has_value()
                        ? StrCat("clients of this catalog do not know transform '", *text,
                                 "', which came with DuckLake 1.1")
                        : StrCat("transform '", *text, "' is none of ", kPartitionTransforms));
      }
    }
    StrAppend(&keys[rows.IntOrNull(1).value_or(-1)], rows.IntOrNull(2).value_or(-1), " ",
              rows.TextOrNull(0).value_or(""), "\n");
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  return keys;
}

absl::StatusOr<KeyTexts> ReadSortKeys(const VerifyRun& run) {
  KeyTexts keys;
  VARVE_ASSIGN_OR_RETURN(RowReader rows, OpenBuiltin(run, kSortExpression,
                                                     {"sort_id", "expression", "dialect",
                                                      "sort_direction", "null_order"}));
  while (rows.valid()) {
    std::string* const text = &keys[rows.IntOrNull(0).value_or(-1)];
    for (size_t i = 1; i <= 4; ++i) {
      StrAppend(text, rows.TextOrNull(i).value_or(""), "\n");
    }
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  return keys;
}

// Tables of which some column got another type.
absl::StatusOr<absl::flat_hash_set<int64_t>> TablesWithOtherTypes(const VerifyRun& run) {
  absl::flat_hash_set<int64_t> tables;
  VARVE_ASSIGN_OR_RETURN(RowReader rows,
                         OpenBuiltin(run, kColumn, {"table_id", "column_id", "column_type"}));
  std::pair<std::optional<int64_t>, std::optional<int64_t>> previous;
  std::string type;
  while (rows.valid()) {
    const std::pair column(rows.IntOrNull(0), rows.IntOrNull(1));
    const std::string_view its_type = rows.TextOrNull(2).value_or("");
    if (column == previous && its_type != type) {
      tables.insert(column.first.value_or(-1));
    }
    previous = column;
    type = its_type;
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  return tables;
}

struct Layout {
  int64_t id = 0;
  SnapshotId end = kNoEnd;
};

// Setting what is set already makes no new row since DuckLake 1.1, unless values lie in other
// buckets by then. A note: older clients made one.
absl::Status CheckRepeated(VerifyRun* run, RelationId relation, std::string_view id_column,
                           const KeyTexts& keys) {
  VARVE_ASSIGN_OR_RETURN(const absl::flat_hash_set<int64_t> moved, TablesWithOtherTypes(*run));
  const auto keys_of = [&](int64_t id) {
    const auto found = keys.find(id);
    return found == keys.end() ? std::string_view() : std::string_view(found->second);
  };
  VARVE_ASSIGN_OR_RETURN(RowReader rows, OpenBuiltin(*run, relation, {id_column, "table_id"}));
  std::map<int64_t, Layout> last;  // by table; ids rise with time
  while (rows.valid()) {
    const int64_t table = rows.IntOrNull(1).value_or(-1);
    const int64_t id = rows.IntOrNull(0).value_or(-1);
    const auto before = last.find(table);
    const std::string_view its_keys = keys_of(id);
    if (before != last.end() && before->second.id != id && before->second.end == rows.begin() &&
        keys_of(before->second.id) == its_keys &&
        !(moved.contains(table) && its_keys.find("bucket(") != std::string_view::npos)) {
      run->Report(Rule::kLayoutRepeated, rows.relation().name, rows.Key(),
                  StrCat("it has the keys of ", before->second.id, ", which it replaced"));
    }
    last[table] = {.id = id, .end = rows.end()};
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckLayouts(VerifyRun* run) {
  VARVE_ASSIGN_OR_RETURN(const KeyTexts partition_keys, CheckTransforms(run));
  if (!run->view().relations().has_ducklake_1_1()) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const KeyTexts sort_keys, ReadSortKeys(*run));
  VARVE_RETURN_IF_ERROR(CheckRepeated(run, kPartitionInfo, "partition_id", partition_keys));
  return CheckRepeated(run, kSortInfo, "sort_id", sort_keys);
}

}  // namespace varve
