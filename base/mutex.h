// A mutex that clang's -Wthread-safety understands: annotate members with ABSL_GUARDED_BY.
//
// Not absl::Mutex, because ThreadSanitizer cannot see into the distributions' builds of Abseil.
#pragma once

#include <mutex>

#include "absl/base/thread_annotations.h"

namespace varve {

class ABSL_LOCKABLE Mutex {
 private:
  friend class MutexLock;
  std::mutex mutex_;
};

class ABSL_SCOPED_LOCKABLE MutexLock {
 public:
  explicit MutexLock(Mutex* mutex) ABSL_EXCLUSIVE_LOCK_FUNCTION(mutex) : lock_(mutex->mutex_) {}
  // NOLINTNEXTLINE(modernize-use-equals-default): a defaulted one cannot be annotated
  ~MutexLock() ABSL_UNLOCK_FUNCTION() {}

 private:
  std::lock_guard<std::mutex> lock_;
};

}  // namespace varve
