// Listeners (commit_listener.h) whose knowledge outlasts a closing of their catalog, for a process
// that closes idle catalogs and opens them again.
//
// Thread-safety: any thread. Ownership: of the catalog (Catalog::listener), and then of whoever has
// closed it.
#pragma once

#include <map>
#include <memory>
#include <typeindex>
#include <utility>

#include "base/mutex.h"
#include "catalog/commit_listener.h"

namespace varve {

class LastingListener : public CommitListener {
 public:
  // Lets go of all that refers to the open catalog, and of what is large.
  virtual void NoteClosing() {}
};

// Those of one catalog.
class LastingListeners : public CommitListener {
 public:
  using Set = std::map<std::type_index, std::shared_ptr<LastingListener>>;

  // Requires: nobody works on the catalog any more.
  Set Close() {
    const MutexLock lock(&mutex_);
    for (const auto& [type, listener] : set_) listener->NoteClosing();
    return set_;
  }
  // Those that were not asked for yet. Requires: the catalog is in the state in which it was
  // closed.
  void Adopt(const Set& earlier) {
    const MutexLock lock(&mutex_);
    set_.insert(earlier.begin(), earlier.end());
  }
  // For the catalog: the adopted one of this type, or else `fresh`.
  std::shared_ptr<LastingListener> Choose(std::type_index type,
                                          std::shared_ptr<LastingListener> fresh) {
    const MutexLock lock(&mutex_);
    return set_.try_emplace(type, std::move(fresh)).first->second;
  }

 private:
  Mutex mutex_;
  Set set_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace varve
