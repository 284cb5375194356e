// Damage to any block of a level with many files gives an error, and never a shorter scan.

#include <gtest/gtest.h>
#include <rocksdb/version.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "base/strings.h"
#include "store/row_store.h"
#include "tests/store/support/temp_dir.h"

namespace varve {
namespace {

using ScannedKeys = std::optional<std::vector<std::string>>;  // nullopt: an error

ScannedKeys ScanKeys(rocksdb::DB* db, rocksdb::ColumnFamilyHandle* family, bool is_forward) {
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  const std::unique_ptr<rocksdb::Iterator> it(db->NewIterator(options, family));
  std::vector<std::string> keys;
  for (is_forward ? it->SeekToFirst() : it->SeekToLast(); it->Valid();
       is_forward ? it->Next() : it->Prev()) {
    keys.push_back(it->key().ToString());
  }
  return it->status().ok() ? ScannedKeys(keys) : std::nullopt;
}

// The change is made in place, so a store that has the file open reads it.
void FlipBitInFile(const std::string& path, std::streamoff offset) {
  std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
  const int byte = file.seekg(offset).get();
  ASSERT_TRUE(file.seekp(offset).put(static_cast<char>(byte ^ 1)).flush().good());
}

class CheckedReadsTest : public testing::Test {
 protected:
  static constexpr int kBlockBytes = 16 << 10;

  // The last level gets files of a few blocks each. Above it lie newer keys and deleted ranges.
  void SetUp() override {
    store_ = RowStore::Create(dir_ / "catalog").value();
    rocksdb::DB& db = store_->db();
    ASSERT_TRUE(db.SetOptions(live(), {{"target_file_size_base", StrCat(3 * kBlockBytes)}}).ok());
    for (const int first : {0, 1}) {
      Write(first, /*step=*/2);
      ASSERT_TRUE(store_->Flush().ok());
    }

    ASSERT_TRUE(db.CompactRange({}, live(), nullptr, nullptr).ok());
    db.GetLiveFilesMetaData(&files_);
    ASSERT_GT(files_.size(), 4);
    for (const int first : {1'040, 1'150}) {
      ASSERT_TRUE(db.DeleteRange({}, live(), StrCat(first), StrCat(first + 30)).ok());
    }
    Write(/*first=*/0, /*step=*/25);
  }

  void Write(int first, int step) {
    rocksdb::WriteBatch batch;
    for (int key = 1'000 + first; key < 1'300; key += step) {
      std::string value(1'000, '\0');
      for (char& byte : value) byte = static_cast<char>(random_());
      ASSERT_TRUE(batch.Put(live(), StrCat(key), value).ok());
    }
    ASSERT_TRUE(store_->Write(&batch, /*sync=*/false).ok());
  }

  rocksdb::ColumnFamilyHandle* live() const { return store_->family(Family::kLive); }
  static std::string PathOf(const rocksdb::LiveFileMetaData& file) {
    return file.db_path + file.name;
  }

  TempDir dir_;
  std::mt19937 random_{1};
  std::shared_ptr<RowStore> store_;
  std::vector<rocksdb::LiveFileMetaData> files_;
};

TEST_F(CheckedReadsTest, DamageToEachBlockGivesAnErrorOrAllKeys) {
  int errors = 0;
  int errors_that_rocksdb_loses = 0;
  for (const bool is_forward : {true, false}) {
    const ScannedKeys all = ScanKeys(&store_->db(), live(), is_forward);
    ASSERT_TRUE(all.has_value());
    for (const rocksdb::LiveFileMetaData& file : files_) {
      for (std::streamoff at = 100; std::cmp_less(at, file.size); at += kBlockBytes / 2) {
        FlipBitInFile(PathOf(file), at);
        const ScannedKeys found = ScanKeys(&store_->db(), live(), is_forward);
        EXPECT_TRUE(!found.has_value() || found == all) << file.name << " at " << at;
        errors += found.has_value() ? 0 : 1;
        const ScannedKeys unchecked = ScanKeys(store_->db().GetRootDB(), live(), is_forward);
        errors_that_rocksdb_loses += unchecked.has_value() && unchecked != all ? 1 : 0;
        FlipBitInFile(PathOf(file), at);
      }
    }
  }
  EXPECT_GT(errors, files_.size());
  EXPECT_EQ(errors_that_rocksdb_loses > 0, ROCKSDB_MAJOR * 100 + ROCKSDB_MINOR < 807);
}

TEST_F(CheckedReadsTest, AFileThatIsCutShortGivesAnErrorThatOutlastsASeek) {
  const std::unique_ptr<rocksdb::Iterator> it(store_->db().NewIterator({}, live()));
  std::filesystem::resize_file(PathOf(files_.back()), 0);
  for (it->SeekToFirst(); it->Valid();) it->Next();
  it->SeekToFirst();
  EXPECT_FALSE(it->Valid());
  EXPECT_TRUE(it->status().IsCorruption());
  EXPECT_NE(it->status().ToString().find(files_.back().name), std::string::npos);
}

TEST_F(CheckedReadsTest, TheCurrentManifestCannotBeDeleted) {
  const std::string rows = store_->db().GetName();
  std::string current;
  ASSERT_TRUE(std::getline(std::ifstream(rows + "/CURRENT"), current));
  EXPECT_FALSE(store_->db().GetEnv()->DeleteFile(StrCat(rows, "/", current)).ok());
  const std::string other = StrCat(rows, "/MANIFEST-000000");
  std::filesystem::copy_file(StrCat(rows, "/", current), other);
  EXPECT_TRUE(store_->db().GetEnv()->DeleteFile(other).ok());
}

}  // namespace
}  // namespace varve
