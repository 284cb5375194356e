#include "lake/protect/keeper_rows.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "lake/protect/computed_rows.h"

namespace varve {
namespace {

Row KeeperRow(const RelationSchema& relation, size_t number, const ScheduledPath& path) {
  Row row(relation.columns.num_columns());
  const auto set = [&](std::string_view name, const Datum& value) {
    if (const std::optional<size_t> column = relation.columns.Find(name)) row.Set(*column, value);
  };
  for (const char* column : {"schema_id", "table_id", "data_file_id", "begin_snapshot"}) {
    set(column, Datum::Int64(kKeeperId));
  }
  for (const char* column : {"schema_name", "table_name"}) set(column, Datum::Bytes("varve_held"));
  set("delete_file_id", Datum::Int64(kKeeperId + static_cast<int64_t>(number)));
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

}  // namespace varve
