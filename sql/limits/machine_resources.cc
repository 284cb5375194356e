#include "sql/limits/machine_resources.h"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <string>
#include <thread>

namespace varve::sql {
namespace {

// An absent limit is written "max" or -1.
void ApplyCgroup(const std::filesystem::path& group, CgroupLimits* limits) {
  for (const char* name : {"memory.max", "memory.high", "memory.limit_in_bytes"}) {
    int64_t bytes = 0;
    std::ifstream(group / name) >> bytes;
    if (bytes > 0) limits->memory_bytes = std::min<uint64_t>(limits->memory_bytes, bytes);
  }
  int64_t quota = 0;
  int64_t period = 0;
  std::ifstream(group / "cpu.max") >> quota >> period;
  std::ifstream(group / "cpu.cfs_quota_us") >> quota;
  std::ifstream(group / "cpu.cfs_period_us") >> period;
  if (quota > 0 && period > 0) {
    limits->processors = std::min<uint64_t>(limits->processors, (quota + period - 1) / period);
  }
}

}  // namespace

CgroupLimits ReadCgroupLimits(const std::filesystem::path& root) {
  CgroupLimits limits;
  std::ifstream groups(root / "proc/self/cgroup");
  // Lines are "id:controllers:path"; version 2 names no controllers.
  for (std::string id, controllers, path; std::getline(groups, id, ':') &&
                                          std::getline(groups, controllers, ':') &&
                                          std::getline(groups, path);) {
    std::filesystem::path group = root / "sys/fs/cgroup" / controllers;
    ApplyCgroup(group, &limits);
    for (const std::filesystem::path& part : std::filesystem::path(path).relative_path()) {
      group /= part;
      ApplyCgroup(group, &limits);
    }
  }
  return limits;
}

uint64_t AvailableMemory() {
  static const uint64_t bytes = std::min<uint64_t>(sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE),
                                                   ReadCgroupLimits("/").memory_bytes);
  return bytes;
}

size_t AvailableProcessors() {
  static const size_t count = std::clamp<uint64_t>(std::thread::hardware_concurrency(), 1,
                                                   ReadCgroupLimits("/").processors);
  return count;
}

}  // namespace varve::sql
