// A large buffer is fresh memory, and in pages of 4 KiB its page faults cost more than filling it.
#pragma once

#include <sys/mman.h>

#include <cstddef>
#include <memory>

namespace varve {

// For a buffer that is about to be filled. A small one is left as it is.
inline void PreferHugePages(void* data, size_t bytes) {
  constexpr size_t kHugePageBytes = size_t{2} << 20;
  if (bytes < 2 * kHugePageBytes) return;
  std::align(kHugePageBytes, kHugePageBytes, data, bytes);
  madvise(data, bytes - bytes % kHugePageBytes, MADV_HUGEPAGE);  // advice, which may be refused
}

}  // namespace varve
