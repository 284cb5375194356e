// A large buffer is fresh memory, and in pages of 4 KiB its page faults cost several times as much
// as filling it. The kernel uses a huge page only for an aligned range that is advised before its
// first byte is touched, so the buffer has to be allocated for that.
//
// Thread-safety: any thread.
#pragma once

#include <cstddef>

namespace varve {

inline constexpr size_t kHugePageBytes = size_t{2} << 20;
// A buffer grows by at most a third to fill its last huge page.
inline constexpr size_t kLeastHugeBufferBytes = kHugePageBytes / 4 * 3;

// Until this is called, AllocateLargeBuffer is malloc. Alignment takes address space, which counts
// against the memory limit of a worker.
void EnableHugePages();

// To be freed with free(); null if there is no memory. Requires: bytes >= kLeastHugeBufferBytes.
void* AllocateLargeBuffer(size_t bytes);

}  // namespace varve
