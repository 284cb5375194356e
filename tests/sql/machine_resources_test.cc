#include "sql/limits/machine_resources.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <string>

#include "tests/store/support/temp_dir.h"

namespace varve::sql {
namespace {

CgroupLimits LimitsOfFiles(const std::map<std::string, std::string>& files) {
  const TempDir root;
  for (const auto& [name, text] : files) {
    const std::filesystem::path path = root / name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text << '\n';
  }
  return ReadCgroupLimits(root.path());
}

TEST(CgroupLimitsTest, TheTightestAncestorCounts) {
  const CgroupLimits limits = LimitsOfFiles({{"proc/self/cgroup", "0::/a/b"},
                                             {"sys/fs/cgroup/a/memory.max", "1000"},
                                             {"sys/fs/cgroup/a/cpu.max", "max 100000"},
                                             {"sys/fs/cgroup/a/b/memory.max", "max"},
                                             {"sys/fs/cgroup/a/b/memory.high", "2000"},
                                             {"sys/fs/cgroup/a/b/cpu.max", "150000 100000"}});
  EXPECT_EQ(limits.memory_bytes, 1000U);
  EXPECT_EQ(limits.processors, 2U);
}

TEST(CgroupLimitsTest, ReadsVersionOneInAContainer) {
  const CgroupLimits limits =
      LimitsOfFiles({{"proc/self/cgroup", "4:memory:/docker/1\n3:cpu,cpuacct:/docker/1"},
                     {"sys/fs/cgroup/memory/memory.limit_in_bytes", "3000"},
                     {"sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "-1"},
                     {"sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000"}});
  EXPECT_EQ(limits.memory_bytes, 3000U);
  EXPECT_EQ(limits.processors, CgroupLimits().processors);
}

}  // namespace
}  // namespace varve::sql
