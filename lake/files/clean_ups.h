// Keeps clients' clean-ups and the revival of scheduled files apart.
//
// A clean-up reads the deletion queue, deletes the files, and only then removes their rows. So the
// queue does not tell whether a file is still there while a transaction that has read it is open.
//
// Thread-safety: any thread. Ownership: of main's catalog (Catalog::listener).
#pragma once

#include <cassert>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/time/time.h"
#include "base/mutex.h"
#include "base/steady_time.h"
#include "catalog/commit_listener.h"
#include "catalog/upkeep/path_aliases.h"
#include "mvcc/visibility.h"

namespace varve {

class CleanUps : public CommitListener {
 public:
  // A clean-up is under way while its token lives.
  using Token = std::shared_ptr<const void>;

  // For a transaction that reads the state at `base`. Null: files have been revived since, which
  // that state does not show as held, so it must be shown no file.
  Token Begin(Csn base) {
    const MutexLock lock(&mutex_);
    ++begun_;
    return base < last_revival_ ? nullptr : token_;
  }

  // Of two clean-ups that delete the same row, one cannot commit. So a client's is shown no file
  // while a token of this kind lives. Null: the caller's clean-up is not the only one.
  // Requires: the caller holds a token of Begin.
  Token TryExcludeClients() {
    const MutexLock lock(&mutex_);
    assert(token_.use_count() > 1);
    return token_.use_count() > 2 ? nullptr : exclusion_;
  }

  bool ExcludesClients() const {
    const MutexLock lock(&mutex_);
    return exclusion_.use_count() > 1;
  }

  // A number that changes when a clean-up begins; nullopt: one is under way.
  std::optional<uint64_t> Generation() const {
    const MutexLock lock(&mutex_);
    return token_.use_count() > 1 ? std::nullopt : std::optional(begun_);
  }

  // For the commit `csn`, which names scheduled files again. False: a clean-up has begun since
  // `generation`.
  bool TryRevive(Csn csn, uint64_t generation) {
    const MutexLock lock(&mutex_);
    if (begun_ != generation) return false;
    last_revival_ = csn;
    return true;
  }

  // For files that a client deletes after its transaction, as ducklake-sdk does. Nothing tells when
  // it is done, so they may not return for an hour. Requires: the caller holds a token.
  void NoteListed(std::span<const std::string> paths) {
    const absl::Time now = SteadyNow();
    const MutexLock lock(&mutex_);
    assert(token_.use_count() > 1);
    std::erase_if(listed_until_, [&](const auto& entry) { return entry.second < now; });
    for (const std::string& path : paths)
      listed_until_[std::string(FileNameOf(path))] = now + absl::Hours(1);
  }

  bool IsListed(std::string_view path) const {
    const MutexLock lock(&mutex_);
    const auto found = listed_until_.find(FileNameOf(path));
    return found != listed_until_.end() && SteadyNow() <= found->second;
  }

 private:
  mutable Mutex mutex_;
  const Token token_ ABSL_GUARDED_BY(mutex_) = std::make_shared<char>();
  const Token exclusion_ ABSL_GUARDED_BY(mutex_) = std::make_shared<char>();
  uint64_t begun_ ABSL_GUARDED_BY(mutex_) = 0;
  Csn last_revival_ ABSL_GUARDED_BY(mutex_) = 0;
  // By file name.
  std::map<std::string, absl::Time, std::less<>> listed_until_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace varve
