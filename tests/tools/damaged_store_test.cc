// With any block of a row store damaged, a command fails or has the right rows.

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "base/strings.h"
#include "store/row_store.h"
#include "tests/store/support/temp_dir.h"
#include "tests/tools/program.h"

namespace varve {
namespace {

// Returns the names of the files, which then have one small block each and share one level.
std::vector<std::string> SplitLiveRowsIntoFiles(const std::string& catalog) {
  const std::shared_ptr<RowStore> store = RowStore::Open(catalog, {}).value();
  rocksdb::ColumnFamilyHandle* const live = store->family(Family::kLive);
  EXPECT_TRUE(store->db()
                  .SetOptions(live, {{"target_file_size_base", "1"},
                                     {"block_based_table_factory", "{block_size=4096}"}})
                  .ok());
  rocksdb::CompactRangeOptions options;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForce;
  EXPECT_TRUE(store->db().CompactRange(options, live, nullptr, nullptr).ok());
  std::vector<rocksdb::LiveFileMetaData> files;
  store->db().GetLiveFilesMetaData(&files);
  std::vector<std::string> names;
  for (const rocksdb::LiveFileMetaData& file : files) {
    if (file.column_family_name == live->GetName()) names.push_back(file.name);
  }
  return names;
}

// Returns the sorted lines of all files of an export, or none if it fails.
std::vector<std::string> LinesOfExport(const std::string& catalog) {
  const TempDir dir;
  std::vector<std::string> lines;
  if (RunVarve(catalog, {"export", "--history", StrCat("--to=csv:", dir / "out")}).exit_code != 0) {
    return lines;
  }
  for (const auto& entry : std::filesystem::directory_iterator(dir / "out")) {
    std::ifstream file(entry.path());
    for (std::string line; std::getline(file, line);) lines.push_back(line);
  }
  std::ranges::sort(lines);
  return lines;
}

TEST(DamagedStore, NoCommandLosesRows) {
  const TempDir dir;
  const std::string whole = dir / "whole";
  std::filesystem::copy(SmallCatalog(), whole, std::filesystem::copy_options::recursive);
  ASSERT_EQ(RunVarve(whole, {"compact"}).exit_code, 0);
  const std::vector<std::string> files = SplitLiveRowsIntoFiles(whole);
  ASSERT_GT(files.size(), 3);
  const std::vector<std::string> exported = LinesOfExport(whole);
  ASSERT_FALSE(exported.empty());
  const std::vector<std::string> scan = {"scan", "file_column_stats", "--path=row"};
  const Outcome scanned = RunVarve(whole, scan);
  ASSERT_EQ(scanned.exit_code, 0) << scanned.err;

  for (const std::string& name : files) {
    SCOPED_TRACE(name);
    const TempDir copy;
    const std::string catalog = copy / "catalog";
    std::filesystem::copy(whole, catalog, std::filesystem::copy_options::recursive);
    std::fstream(StrCat(catalog, "/rows", name), std::ios::in | std::ios::out) << "damage";

    const Outcome found = RunVarve(catalog, scan);
    EXPECT_TRUE(found.exit_code != 0 || found.out == scanned.out);
    const std::vector<std::string> lines = LinesOfExport(catalog);
    EXPECT_TRUE(lines.empty() || lines == exported);
    EXPECT_NE(RunVarve(catalog, {"checkpoint", "create", copy / "backup"}).exit_code, 0);
    const Outcome repair = RunVarve(catalog, {"repair", "data_file"});
    EXPECT_NE(repair.exit_code, 0);
    EXPECT_NE(repair.err.find(name), std::string::npos) << repair.err;
  }
}

}  // namespace
}  // namespace varve
