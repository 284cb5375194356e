#include "lake/id_coverage.h"

#include <algorithm>
#include <cassert>
#include <cstdint>
#include <functional>
#include <span>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/mutex.h"

namespace varve {
namespace {

using SharedIds = std::shared_ptr<const ColumnVector>;

std::optional<IdRange> ComputeCoverage(const ColumnVector& rows, std::span<const int64_t> files) {
  const std::span<const int64_t> ids = rows.int64s();
  if (std::ranges::count(rows.nulls(), 0) != std::ssize(ids) ||
      std::ranges::adjacent_find(ids, std::greater_equal()) != ids.end()) {
    return std::nullopt;
  }
  const auto from = std::ranges::lower_bound(files, ids.front());
  const auto to = std::ranges::upper_bound(files, ids.back());
  if (from != to && !std::includes(std::ranges::lower_bound(ids, *from), ids.end(), from, to)) {
    return std::nullopt;
  }
  return IdRange{static_cast<size_t>(from - files.begin()),
                 static_cast<size_t>(to - files.begin())};
}

class CoverageCache {
 public:
  std::optional<IdRange> Find(const IdPack& rows, const SharedIds& files) {
    const Key key(rows.identity.get(), files.get());
    {
      const MutexLock lock(&mutex_);
      const auto known = entries_.find(key);
      if (known != entries_.end() && !known->second.IsStale()) return known->second.covered;
    }
    const SharedIds ids = rows.read();
    if (ids == nullptr || ids->int64s().front() != rows.first || ids->int64s().back() != rows.last)
      return std::nullopt;
    const std::optional<IdRange> covered = ComputeCoverage(*ids, files->int64s());
    const MutexLock lock(&mutex_);
    if (entries_.size() >= kMaxEntries) entries_.clear();
    entries_[key] = {.rows = rows.identity, .files = files, .covered = covered};
    return covered;
  }

 private:
  static constexpr size_t kMaxEntries = 16'384;

  using Key = std::pair<const void*, const ColumnVector*>;
  struct Entry {
    std::weak_ptr<const void> rows;
    std::weak_ptr<const ColumnVector> files;
    std::optional<IdRange> covered;

    // Another pack may have the address by now.
    bool IsStale() const { return rows.expired() || files.expired(); }
  };

  Mutex mutex_;
  absl::flat_hash_map<Key, Entry> entries_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

std::optional<IdRange> FindCoveredFiles(const IdPack& rows, const SharedIds& files) {
  assert(rows.identity != nullptr && files->size() > 0);
  static CoverageCache& cache = *new CoverageCache;
  return cache.Find(rows, files);
}

}  // namespace varve
