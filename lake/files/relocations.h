// The relocations of a catalog since it was opened.
//
// DuckDB reads the data path when it attaches. After a relocation it would write its files to the
// former one, and delete there what it takes for its lake's.
//
// Thread-safety: any thread. Ownership: of the catalog (Catalog::listener).
#pragma once

#include <map>
#include <string>
#include <utility>

#include "base/mutex.h"
#include "catalog/commit_listener.h"
#include "mvcc/visibility.h"

namespace varve {

class Relocations : public CommitListener {
 public:
  void Add(Csn csn, std::string from, std::string to) {
    const MutexLock lock(&mutex_);
    moves_[csn] = {.from = std::move(from), .to = std::move(to)};
  }

  // Whether the data path is another now than it was at that commit.
  bool HasMovedSince(Csn csn) const {
    const MutexLock lock(&mutex_);
    const auto first = moves_.upper_bound(csn);
    return first != moves_.end() && first->second.from != moves_.rbegin()->second.to;
  }

 private:
  struct Move {
    std::string from;
    std::string to;
  };

  mutable Mutex mutex_;
  std::map<Csn, Move> moves_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace varve
