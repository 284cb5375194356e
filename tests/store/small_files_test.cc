#include "store/small_files.h"

#include <gtest/gtest.h>
#include <rocksdb/write_batch.h>

#include <string>
#include <vector>

#include "base/strings.h"
#include "tests/store/support/temp_dir.h"

namespace varve {
namespace {

constexpr int kFlushes = 60;

std::string KeyOf(int flush) {
  return StrCat("key", 1'000 + flush);
}

size_t CountFiles(const RowStore& store) {
  std::vector<rocksdb::LiveFileMetaData> files;
  store.db().GetLiveFilesMetaData(&files);
  return files.size();
}

// Moves the files of level 0 down, as RocksDB does by itself after a while.
void FlushAscendingKeys(RowStore* store) {
  rocksdb::ColumnFamilyHandle* const family = store->family(Family::kDefault);
  for (int flush = 0; flush < kFlushes; ++flush) {
    rocksdb::WriteBatch batch;
    ASSERT_TRUE(batch.Put(family, KeyOf(flush), StrCat(flush)).ok());
    ASSERT_TRUE(store->Write(&batch, /*sync=*/false).ok());
    ASSERT_TRUE(store->Flush().ok());
  }
  ASSERT_TRUE(store->db().CompactRange({}, family, nullptr, nullptr).ok());
}

TEST(SmallFiles, AreMergedAndKeepTheirKeys) {
  const TempDir folder;
  const auto store = RowStore::Create(folder / "catalog");
  ASSERT_TRUE(store.ok()) << store.status();
  FlushAscendingKeys(store->get());
  ASSERT_GE(CountFiles(**store), kFlushes);

  ASSERT_TRUE(MergeSmallFiles(store->get()).ok());

  EXPECT_LT(CountFiles(**store), 8);
  for (int flush = 0; flush < kFlushes; ++flush) {
    EXPECT_EQ(TakeSnapshot(*store).GetDefault(KeyOf(flush)).value(), StrCat(flush));
  }
}

}  // namespace
}  // namespace varve
