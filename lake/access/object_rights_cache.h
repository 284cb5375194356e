// The rights of the limited users that have read a lake, until one of its objects changes. Loading
// them reads all objects, and each transaction needs them.
//
// Thread-safety: any thread. Ownership: of the catalog (Catalog::listener).
#pragma once

#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "catalog/commit_listener.h"
#include "lake/access/object_rights.h"

namespace varve {

class ObjectRightsCache : public CommitListener {
 public:
  // As ObjectRights::Load. Requires: the view is of this catalog.
  absl::StatusOr<std::shared_ptr<const ObjectRights>> Load(const ReadView& view,
                                                           const LakeRights& rights);

 private:
  struct Entry {
    LakeRights rights;
    Csn names_csn = 0;
    Csn csn = 0;
    std::shared_ptr<const ObjectRights> objects;
  };

  Mutex mutex_;
  std::vector<Entry> entries_ ABSL_GUARDED_BY(mutex_);  // the last loaded is last
};

}  // namespace varve
