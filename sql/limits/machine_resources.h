// The memory and processors that this process may use, for defaults.
//
// Thread-safety: any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <limits>

namespace varve::sql {

struct CgroupLimits {
  uint64_t memory_bytes = std::numeric_limits<uint64_t>::max();
  uint64_t processors = std::numeric_limits<uint64_t>::max();  // the quota, rounded up
};

// The tightest limits of the process's cgroups (version 1 or 2) and their ancestors. `root` is the
// directory that contains proc/ and sys/.
CgroupLimits ReadCgroupLimits(const std::filesystem::path& root);

// The machine's, or less if a cgroup says so. Read once.
uint64_t AvailableMemory();
size_t AvailableProcessors();

}  // namespace varve::sql
