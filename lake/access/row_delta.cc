#include "lake/access/row_delta.h"

#include <span>

#include "base/status.h"
#include "catalog/commit_view.h"
#include "lake/access/float_widening.h"
#include "relations/inlined_names.h"
#include "relations/ownership.h"

namespace varve {
namespace {

// Whether `after` is `before`, at most with an end where there was none.
bool IsSameOrEnded(const RelationSchema& relation, std::span<const Datum> before,
                   std::span<const Datum> after) {
  for (size_t i = 0; i < before.size(); ++i) {
    if (before[i] != after[i] && !(i == relation.end_column && before[i].is_null())) return false;
  }
  return true;
}

absl::Status AppendDeltas(const CommitView& commit, const RelationRef& relation,
                          std::vector<RowDelta>* deltas) {
  const auto append = [&](RowDelta::Kind kind, const VisitedRow* row) {
    if (row != nullptr) deltas->push_back({kind, relation, Row(row->values())});
  };
  FloatWidening widening(&commit);
  return commit.ForEachChange(
      relation->id, [&](const VisitedRow* before, const VisitedRow* after) -> absl::Status {
        if (relation->id == kFileColumnStats && before != nullptr && after != nullptr) {
          VARVE_ASSIGN_OR_RETURN(const bool is_same_bound, widening.Explains(*before, *after));
          if (is_same_bound) return absl::OkStatus();
        }
        if (before == nullptr || after == nullptr ||
            !IsSameOrEnded(*relation, before->values(), after->values())) {
          append(RowDelta::Kind::kAdded, after);
          append(RowDelta::Kind::kErased, before);
        } else if (before->end() != after->end()) {
          append(RowDelta::Kind::kEnded, after);
        }
        return absl::OkStatus();
      });
}

}  // namespace

std::string_view RowDelta::Text(std::string_view column) const {
  const Datum& value = row[*relation->columns.Find(column)];
  return value.is_null() ? std::string_view() : value.bytes();
}

absl::StatusOr<std::vector<RowDelta>> RowDeltasOf(
    const RowTransaction& rows, const std::function<bool(const RelationSchema&)>& wanted) {
  std::vector<RowDelta> deltas;
  const CommitView commit(&rows);
  for (const RelationRef& relation : commit.ChangedRelations()) {
    if (wanted(*relation)) VARVE_RETURN_IF_ERROR(AppendDeltas(commit, relation, &deltas));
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

bool IsPartOfDefinition(const RelationSchema& relation) {
  return IsVersionedPart(relation.id) && !HoldsTableContents(relation);
}

}  // namespace varve
