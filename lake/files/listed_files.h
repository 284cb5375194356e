// The scheduled files that a client has listed in order to delete them after its transaction, as
// ducklake-sdk does. Nothing tells when it is done, so they may not return to the lake for an hour.
//
// Thread-safety: any thread. Ownership: of main's catalog (Catalog::listener).
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>

#include "absl/time/time.h"
#include "base/mutex.h"
#include "base/steady_time.h"
#include "catalog/commit_listener.h"
#include "catalog/upkeep/path_aliases.h"

namespace varve {

class ListedFiles : public CommitListener {
 public:
  // Requires: the caller holds a token of CleanUps.
  void Add(std::span<const std::string> paths) {
    const absl::Time now = SteadyNow();
    const MutexLock lock(&mutex_);
    std::erase_if(deadlines_, [&](const auto& entry) { return entry.second < now; });
    for (const std::string& path : paths)
      deadlines_[std::string(FileNameOf(path))] = now + absl::Hours(1);
  }

  bool Contains(std::string_view path) const {
    const MutexLock lock(&mutex_);
    const auto found = deadlines_.find(FileNameOf(path));
    return found != deadlines_.end() && SteadyNow() <= found->second;
  }

 private:
  mutable Mutex mutex_;
  std::map<std::string, absl::Time, std::less<>> deadlines_
      ABSL_GUARDED_BY(mutex_);  // by file name
};

}  // namespace varve
