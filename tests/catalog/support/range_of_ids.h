// For tests that compare a branch with a model of main, which knows nothing of a branch's own range
// of ids (refs/ref_start.h).
#pragma once

#include <cassert>
#include <cstdint>

#include "absl/status/status.h"
#include "base/status.h"
#include "catalog/catalog.h"

namespace varve {

// Gives the last snapshot of `branch` the counters that it has on main.
// Requires: neither has had a commit since the branch was made.
inline absl::Status LeaveRangeOfIds(const Catalog& main, Catalog* branch) {
  const ReadView view = main.Current();
  const RelationRef snapshots = view.relations().FindById(kSnapshot);
  const Datum id = Datum::Int64(static_cast<int64_t>(view.last_snapshot()));
  VARVE_ASSIGN_OR_RETURN(const auto row, view.Get(*snapshots, {&id, 1}));
  assert(row.has_value());
  ChangeSet changes;
  changes.Erase(snapshots, {&id, 1}, view.last_snapshot());
  changes.Insert(snapshots, row->values);
  return branch->Apply(changes);
}

}  // namespace varve
