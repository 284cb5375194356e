// Keeps clients' clean-ups and the revival of scheduled files apart.
//
// A clean-up reads the deletion queue, deletes the files, and only then removes their rows. So the
// queue does not tell whether a file is still there while a transaction that has read it is open.
//
// Thread-safety: any thread. Ownership: of main's catalog (Catalog::listener).
#pragma once

#include <memory>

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
    return base < last_revival_ ? nullptr : token_;
  }

  // For the commit `csn`, which names scheduled files again. False: a clean-up is under way.
  bool TryRevive(Csn csn) {
    const MutexLock lock(&mutex_);
    if (token_.use_count() > 1) return false;
    last_revival_ = csn;
    return true;
  }

 private:
  Mutex mutex_;
  const Token token_ ABSL_GUARDED_BY(mutex_) = std::make_shared<char>();
  Csn last_revival_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace varve
