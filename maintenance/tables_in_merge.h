// The tables whose rows a merge or an undo is comparing. Scheduled folds leave them alone, since
// each one would make the comparison start again.
//
// Thread-safety: any thread. Ownership: a listener of main's catalog, which outlives every Hold.
#pragma once

#include <cstdint>
#include <set>

#include "base/mutex.h"
#include "catalog/commit_listener.h"

namespace varve {

class TablesInMerge : public CommitListener {
 public:
  // Lists a table while it lives.
  class Hold {
   public:
    Hold(TablesInMerge* tables, int64_t table);
    ~Hold();
    Hold(const Hold&) = delete;
    Hold& operator=(const Hold&) = delete;

   private:
    TablesInMerge& tables_;
    const int64_t table_;
  };

  bool Contains(int64_t table) const;

 private:
  mutable Mutex mutex_;
  std::multiset<int64_t> held_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace varve
