// Ids that two files have, and those that would be given out again.
#include <algorithm>

#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "lake/heal/healing.h"

namespace varve {

// Nothing refers to a delete file by its id.
absl::Status TellFileIdsApart(Healing* healing) {
  const RelationRef relation = healing->Find(kDeleteFile);
  if (!healing->faults().Has(Rule::kFileIdShared, *relation)) {
    return absl::OkStatus();
  }
  return healing->ForEach(relation, {}, [&](const RowReader& row) -> absl::Status {
    if (!healing->faults().Has(Rule::kFileIdShared, *relation, row.handle())) {
      return absl::OkStatus();
    }
    VARVE_ASSIGN_OR_RETURN(const int64_t id, healing->NewFileId());
    return healing->Change(Rule::kFileIdShared, FaultyRow::Of(relation, row),
                           {{"delete_file_id", Datum::Int64(id)}},
                           "a data file has its id; nothing refers to a delete file by id");
  });
}

absl::Status RaiseNextIds(Healing* healing) {
  const Faults& faults = healing->faults();
  const bool may_be_too_low = faults.Has(Rule::kCatalogIdBeyondNext) ||
                              faults.Has(Rule::kFileIdBeyondNext) ||
                              faults.Has(Rule::kMissingValue, *healing->Find(kSnapshot)) ||
                              faults.Has(Rule::kNegativeCount, *healing->Find(kSnapshot));
  if (!healing->has_new_ids() && !may_be_too_low) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const int64_t catalog_id, HighestCatalogId(*healing));
  VARVE_ASSIGN_OR_RETURN(const int64_t file_id, HighestFileId(*healing));
  const RelationRef relation = healing->Find(kSnapshot);
  return healing->ForEach(
      relation, {"next_catalog_id", "next_file_id"}, [&](const RowReader& row) -> absl::Status {
        if (row.begin() != healing->last_snapshot() ||
            (row.Int(0, -1) > catalog_id && row.Int(1, -1) > file_id)) {
          return absl::OkStatus();
        }
        return healing->Change(
            row.Int(0, -1) > catalog_id ? Rule::kFileIdBeyondNext : Rule::kCatalogIdBeyondNext,
            FaultyRow::Of(relation, row),
            {{"next_catalog_id", Datum::Int64(std::max(row.Int(0, -1), catalog_id + 1))},
             {"next_file_id", Datum::Int64(std::max(row.Int(1, -1), file_id + 1))}},
            "ids in use would be reused");
      });
}

}  // namespace varve
