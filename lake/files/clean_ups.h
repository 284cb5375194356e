// Keeps clients' clean-ups and the revival of scheduled files apart.
//
// A clean-up reads the deletion queue, deletes the files, and only then removes their rows. So the
// queue does not tell whether a file is still there while a transaction that has read it is open.
//
// Thread-safety: any thread. Ownership: of main's catalog (Catalog::listener).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "base/mutex.h"
#include "catalog/commit_listener.h"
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

 private:
  mutable Mutex mutex_;
  const Token token_ ABSL_GUARDED_BY(mutex_) = std::make_shared<char>();
  uint64_t begun_ ABSL_GUARDED_BY(mutex_) = 0;
  Csn last_revival_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace varve
