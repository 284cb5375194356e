// What the latest states retain, kept so that scans of many versions need not read all of
// ducklake_snapshot anew: from one state to the next the change log tells which snapshots came and
// went.
//
// Thread-safety: any thread. Ownership: of the catalog (Catalog::listener).
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "catalog/catalog_state.h"
#include "catalog/commit_listener.h"
#include "mvcc/retention.h"

namespace varve {

class RetainedCache : public CommitListener {
 public:
  // As FindRetained for a reader at the state's last snapshot.
  absl::StatusOr<std::shared_ptr<const RetainedSnapshots>> Find(const CatalogState& state);

  void Note(const std::vector<CommitFootprint>& /*commits*/) override {}

 private:
  Mutex mutex_;
  // The ids in ducklake_snapshot, by the csns that were asked for last.
  std::map<Csn, RetainedSnapshots> existing_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace varve
