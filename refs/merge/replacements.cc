#include "refs/merge/replacements.h"

#include <utility>
#include <vector>

#include "base/status.h"
#include "catalog/replacements.h"

namespace varve {
namespace {

absl::StatusOr<proto::ErasedRelation> ShiftErased(const Shifts& shifts, RowsOfRelation erased) {
  const ChangedRelation relation{.schema = erased.relation,
                                 .inlined = ParseInlinedName(erased.relation->name),
                                 .is_created = true};
  RelationSchema on_main = *erased.relation;
  on_main.name = shifts.NameOf(relation);
  for (Row& row : erased.rows) {
    VARVE_ASSIGN_OR_RETURN(row, shifts.Apply(relation, std::move(row)));
  }
  return EncodeErasedRows(on_main, erased.rows);
}

}  // namespace

absl::Status CarryReplacements(const MergeSides& sides, const Shifts& shifts, Commit* commit) {
  if (sides.has_diverged() || sides.snapshot_shift() != 0) return absl::OkStatus();
  const CatalogState& branch = *sides.branch.state();
  VARVE_ASSIGN_OR_RETURN(std::vector<proto::Replacement> replacements, ReadReplacements(branch));
  for (proto::Replacement& replacement : replacements) {
    VARVE_ASSIGN_OR_RETURN(const proto::ErasedRows erased, ReadErasedRows(branch, replacement));
    VARVE_ASSIGN_OR_RETURN(std::vector<RowsOfRelation> relations,
                           DecodeErasedRows(*branch.directory, erased));
    proto::ErasedRows shifted;
    for (RowsOfRelation& relation : relations) {
      VARVE_ASSIGN_OR_RETURN(*shifted.add_relations(), ShiftErased(shifts, std::move(relation)));
    }
    replacement.set_table_id(shifts.Of(Counter::kCatalogId)(replacement.table_id()));
    for (auto* const files : {replacement.mutable_replacing(), replacement.mutable_replaced()}) {
      for (proto::FileName& file : *files) file.set_id(shifts.Of(Counter::kFileId)(file.id()));
    }
    PutReplacement(commit, replacement, shifted);
  }
  return absl::OkStatus();
}

}  // namespace varve
