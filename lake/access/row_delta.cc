#include "lake/access/row_delta.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/status.h"
#include "catalog/row_changes.h"
#include "relations/handle.h"
#include "relations/inlined_names.h"
#include "tiers/memory_format.h"

namespace varve {
namespace {

// Whether `after` is `before`, at most with an end where there was none.
bool IsSameOrEnded(const RelationSchema& relation, const Row& before, const Row& after) {
  for (size_t i = 0; i < before.size(); ++i) {
    if (before[i] != after[i] && !(i == relation.end_column && before[i].is_null())) return false;
  }
  return true;
}

absl::Status AppendDeltas(const RowTransaction& rows, const RelationRef& relation,
                          const RowChanges::OfRelation& changes, std::vector<RowDelta>* deltas) {
  std::multimap<std::string_view, Row> removed;  // by handle without ordinal
  for (const auto& entry : changes.removed) {
    const RowVersion version = {HandleOfVersionKey(entry.first), BeginOfVersionKey(entry.first)};
    VARVE_ASSIGN_OR_RETURN(std::optional<Row> row, rows.ReadBase(relation, version));
    if (!row.has_value()) {
      return absl::AbortedError("could not serialize access due to concurrent update");
    }
    removed.emplace(HandleWithoutOrdinal(*relation, version.handle), *std::move(row));
  }
  for (const auto& [name, added] : changes.added) {
    if (!added.is_there()) continue;
    const std::string_view handle = HandleWithoutOrdinal(*relation, name);
    VARVE_ASSIGN_OR_RETURN(Row row, DecodeRow(relation, handle, added.interval, added.payload));
    const auto [first, last] = removed.equal_range(handle);
    const auto before = std::find_if(first, last, [&](const auto& entry) {
      return IsSameOrEnded(*relation, entry.second, row);
    });
    if (before == last) {
      deltas->push_back({RowDelta::Kind::kAdded, relation, std::move(row)});
      continue;
    }
    if (before->second != row) {
      deltas->push_back({RowDelta::Kind::kEnded, relation, std::move(row)});
    }
    removed.erase(before);
  }
  for (auto& [handle, row] : removed) {
    deltas->push_back({RowDelta::Kind::kErased, relation, std::move(row)});
  }
  return absl::OkStatus();
}

}  // namespace

std::string_view RowDelta::Text(std::string_view column) const {
  const Datum& value = row[*relation->columns.Find(column)];
  return value.is_null() ? std::string_view() : value.bytes();
}

absl::StatusOr<std::vector<RowDelta>> RowDeltasOf(
    const RowTransaction& rows, const std::function<bool(const RelationSchema&)>& wanted) {
  std::vector<RowDelta> deltas;
  for (const auto& [id, changes] : rows.row_changes().relations()) {
    const RelationRef relation = rows.directory()->FindById(id);
    if (relation != nullptr && wanted(*relation)) {
      VARVE_RETURN_IF_ERROR(AppendDeltas(rows, relation, changes, &deltas));
    }
  }
  return deltas;
}

bool IsLakeRelation(const RelationSchema& relation) {
  return !relation.dynamic || ParseInlinedName(relation.name).has_value();
}

bool HoldsTableContents(const RelationSchema& relation) {
  return relation.dynamic ? IsLakeRelation(relation)
                          : relation.id == kDataFile || relation.id == kDeleteFile ||
                                relation.parent == kDataFile;
}

}  // namespace varve
