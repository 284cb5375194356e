// Keeps clients' orphan deletion from the files that the server is about to commit.
//
// A client reads which files are known, and lists the data path afterwards. Without a grace period,
// it deletes a file that was written in between. So the server makes its new files known, and
// writes them only after the searches that have missed that.
//
// Thread-safety: any thread. Ownership: of main's catalog (Catalog::listener).
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "catalog/commit_listener.h"

namespace varve {

class OrphanSearches : public CommitListener {
 public:
  using Token = std::shared_ptr<const void>;

  // The search is under way while its token lives. Call it before reading which files are known.
  Token Begin();
  // Whether one has been under way at that time of SteadyNow, or later.
  bool WasActiveSince(absl::Time time) const;

  // The full paths are known while the token lives.
  Token Announce(std::vector<std::string> paths);
  // Read the latest state afterwards: it names the files whose commit has ended their announcement.
  std::vector<std::string> AnnouncedPaths() const;

  // Waits for the searches that are under way now. FailedPrecondition: one takes too long.
  // `is_cancelled` may be null.
  absl::Status WaitForEarlier(const std::function<bool()>& is_cancelled) const;

 private:
  // In seconds of SteadyNow. Tokens share it, because they may outlive the catalog.
  const std::shared_ptr<std::atomic<int64_t>> last_end_ =
      std::make_shared<std::atomic<int64_t>>(INT64_MIN);
  mutable Mutex mutex_;
  std::vector<std::weak_ptr<const void>> searches_ ABSL_GUARDED_BY(mutex_);
  std::vector<std::weak_ptr<const std::vector<std::string>>> announced_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace varve
