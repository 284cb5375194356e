#include "base/huge_pages.h"

#include <sys/mman.h>

#include <algorithm>
#include <atomic>
#include <cassert>
#include <cstdlib>

namespace varve {
namespace {

constinit std::atomic<bool> has_huge_pages = false;

}  // namespace

void EnableHugePages() {
  has_huge_pages = true;
}

void* AllocateLargeBuffer(size_t bytes) {
  assert(bytes >= kLeastHugeBufferBytes);
  if (!has_huge_pages) return std::malloc(bytes);
  const size_t spare = std::min(bytes / 3, kHugePageBytes - 1);
  const size_t in_huge_pages = (bytes + spare) / kHugePageBytes * kHugePageBytes;
  void* buffer = nullptr;
  if (posix_memalign(&buffer, kHugePageBytes, std::max(bytes, in_huge_pages)) != 0) return nullptr;
  madvise(buffer, in_huge_pages, MADV_HUGEPAGE);  // advice, which may be refused
  return buffer;
}

}  // namespace varve
