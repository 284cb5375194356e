// The relocations of a lake: those since its catalog was opened, and the paths that it has left.
//
// DuckDB reads the data path when it attaches. After a relocation it would write its files to the
// former one, and delete there what it takes for its lake's.
//
// Thread-safety: any thread. Ownership: of the catalog (Catalog::listener).
#pragma once

#include <atomic>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "catalog/commit_listener.h"
#include "catalog/row_transaction.h"
#include "mvcc/visibility.h"

namespace varve {

// Without the current one.
absl::StatusOr<std::vector<std::string>> ReadFormerDataPaths(const CatalogState& state);
// For the transaction of a relocation.
void StoreFormerDataPath(const std::string& from, const std::string& to, RowTransaction* rows);

// What a connection is known to have seen of the data path.
struct DataPathKnowledge {
  explicit DataPathKnowledge(Csn first) : read_at(first) {}

  // The state of its first transaction, or of its last look at the settings.
  std::atomic<Csn> read_at;
  std::atomic<bool> has_written_there = false;
};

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
