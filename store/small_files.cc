#include "store/small_files.h"

#include <rocksdb/metadata.h>

#include <cassert>
#include <cstdint>
#include <string>
#include <vector>

#include "base/status.h"

namespace varve {
namespace {

constexpr size_t kFewestFiles = 4;
constexpr uint64_t kSmallFileBytes = uint64_t{1} << 20;
constexpr uint64_t kMostBytes = uint64_t{8} << 20;

// The first neighbours that are worth merging, if any.
std::vector<std::string> FindRun(const rocksdb::LevelMetaData& level) {
  std::vector<std::string> run;
  uint64_t bytes = 0;
  for (const rocksdb::SstFileMetaData& file : level.files) {
    if (file.size < kSmallFileBytes && !file.being_compacted && bytes < kMostBytes) {
      run.push_back(file.name);
      bytes += file.size;
    } else if (run.size() >= kFewestFiles) {
      break;
    } else {
      run.clear();
      bytes = 0;
    }
  }
  if (run.size() < kFewestFiles) run.clear();
  return run;
}

absl::Status MergeRunOf(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family) {
  rocksdb::ColumnFamilyMetaData files;
  db.GetColumnFamilyMetaData(family, &files);
  for (const rocksdb::LevelMetaData& level : files.levels) {
    const std::vector<std::string> run = FindRun(level);
    if (level.level == 0 || run.empty()) continue;  // RocksDB counts those of level 0 itself
    rocksdb::CompactionOptions options;
    options.compression = rocksdb::kDisableCompressionOption;  // that of the level
    const rocksdb::Status status = db.CompactFiles(options, family, run, level.level);
    const bool has_lost_race = status.IsAborted() || status.IsInvalidArgument();
    return has_lost_race ? absl::OkStatus() : FromRocksDb(status, "merging small files");
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status MergeSmallFiles(RowStore* store) {
  assert(!store->read_only());
  for (size_t family = 0; family < kNumFamilies; ++family) {
    VARVE_RETURN_IF_ERROR(MergeRunOf(store->db(), store->family(static_cast<Family>(family))));
  }
  return absl::OkStatus();
}

}  // namespace varve
