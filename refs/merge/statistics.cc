#include "refs/merge/statistics.h"

#include <cassert>
#include <string_view>

#include "lake/table_statistics.h"

namespace varve {

Row CombineStatistics(const RelationSchema& relation, const std::optional<Row>& fork,
                      const Row& branch, const Row& main) {
  assert(IsStatistics(relation.id));
  if (relation.id == kTableColumnStats) return branch;
  const auto value = [&](const Row& row, std::string_view name) {
    const Datum& cell = row[*relation.columns.Find(name)];
    return cell.is_null() ? 0 : cell.int64_value();
  };
  const auto added = [&](std::string_view name) {
    return value(branch, name) - (fork.has_value() ? value(*fork, name) : 0);
  };
  return ApplyToTableStats(value(main, "table_id"), main,
                           {.record_count = added("record_count"),
                            .row_ids = added("next_row_id"),
                            .file_size_bytes = added("file_size_bytes")});
}

}  // namespace varve
