#include "lake/protect/keeper_rows.h"

#include <algorithm>
#include <cassert>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "lake/protect/computed_rows.h"

namespace varve {
namespace {

Row KeeperRow(const RelationSchema& relation, size_t number, const ScheduledPath& path,
              int64_t table = kKeeperId) {
  Row row(relation.columns.num_columns());
  const auto set = [&](std::string_view name, const Datum& value) {
    if (const std::optional<size_t> column = relation.columns.Find(name)) row.Set(*column, value);
  };
  for (const char* column : {"schema_id", "table_id", "data_file_id", "begin_snapshot"}) {
    set(column, Datum::Int64(kKeeperId));
  }
  for (const char* column : {"schema_name", "table_name"}) set(column, Datum::Bytes("varve_held"));
  set("delete_file_id", Datum::Int64(kKeeperId + static_cast<int64_t>(number)));
  if (table != kKeeperId) {
    set("table_id", Datum::Int64(table));
    set("data_file_id", Datum());
    set("format", Datum::Bytes("parquet"));
    for (const char* column : {"delete_count", "file_size_bytes"}) set(column, Datum::Int64(0));
  }
  set("path", Datum::Bytes(path.path));
  set("path_is_relative", Datum::Bool(path.is_relative));
  return row;
}

}  // namespace

bool ShowsKeeperRows(const RelationSchema& relation, const ScanOptions& options) {
  if ((relation.id != kSchema && relation.id != kTable && relation.id != kDeleteFile) ||
      options.rows == ScanRows::kVisible || options.with_handles || !options.columns.has_value()) {
    return false;
  }
  const std::vector<Term>& terms = options.predicate.terms();
  const auto uses = [&](size_t column) {
    return std::ranges::count(*options.columns, column) > 0 ||
           std::ranges::count(terms, column, &Term::column) > 0;
  };
  // A scan of one real table or schema would filter them out; it should not pay for them.
  const bool is_of_other_object = std::ranges::any_of(terms, [&](const Term& term) {
    return term.column == relation.handle.front() &&
           !Predicate::TermMatches(term, Datum::Int64(kKeeperId));
  });
  // A search for orphans has no use for names, unlike a user's listing.
  const std::optional<size_t> name =
      relation.columns.Find(relation.id == kSchema ? "schema_name" : "table_name");
  if (name.has_value() && uses(*name)) return false;
  return uses(*relation.columns.Find("path")) && !uses(*relation.begin_column) &&
         !uses(*relation.end_column) && !is_of_other_object;
}

std::unique_ptr<ScanOverlay> KeeperRows(RelationRef relation, std::vector<ScheduledPath> paths) {
  const size_t count = paths.size();
  auto compute = [relation, paths = std::move(paths)](size_t i) {
    return KeeperRow(*relation, i, paths[i]);
  };
  return std::make_unique<ComputedRows>(std::move(relation), count, std::move(compute));
}

std::unique_ptr<ScanOverlay> KeeperRowsIn(const std::set<int64_t>& tables,
                                          const TableDirectories& directories, RelationRef relation,
                                          const std::vector<ScheduledPath>& paths) {
  assert(!tables.empty() && relation->id == kDeleteFile);
  std::map<std::string_view, int64_t> by_folder;
  for (const auto& [table, folder] : directories.directories()) {
    if (tables.contains(table)) by_folder.emplace(folder, table);
  }
  std::vector<std::pair<int64_t, ScheduledPath>> files;
  for (const ScheduledPath& path : paths) {
    const std::string full = directories.FromScheduled(path.path, path.is_relative);
    const auto next = by_folder.upper_bound(full);
    const int64_t table = next == by_folder.begin() ? *tables.begin() : std::prev(next)->second;
    files.emplace_back(table, path.is_relative ? directories.ToStored(table, full) : path);
  }
  std::ranges::stable_sort(files, {}, [](const auto& file) { return file.first; });
  auto compute = [relation, files = std::move(files)](size_t i) {
    return KeeperRow(*relation, i, files[i].second, files[i].first);
  };
  return std::make_unique<ComputedRows>(std::move(relation), paths.size(), std::move(compute));
}

}  // namespace varve
