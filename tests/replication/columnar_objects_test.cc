// Columnar files that lie in an object store must read as those that lie here, and where they
// cannot be read, scans give the same rows all the same.

#include "replication/columnar_objects.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <xxhash.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "tests/catalog/support/random_changes.h"
#include "tests/catalog/support/tiers_fixture.h"
#include "tests/objects/support/moody_store.h"
#include "tests/seed.h"

namespace varve {
namespace {

using ::testing::IsEmpty;
using ::testing::Not;
using Lines = std::vector<std::string>;
using Mood = MoodyStore::Mood;

constexpr uint64_t kRoom = uint64_t{64} << 20;

class ColumnarFilesFarAway : public TiersFixture {
 protected:
  void SetUp() override {
    TiersFixture::SetUp();
    ReopenWithMemory();
    Change(40);
    Rebuild();
    Flush();
    CompactAll(3, 1'000);
    Change(15);
    Flush();
    Change(5);
    MoveToStore("file/1/");
  }
  void Change(int sets) {
    for (int i = 0; i < sets; ++i) {
      const absl::Status status = catalog_->Apply(changes_.Next());
      ASSERT_TRUE(status.ok()) << status;
    }
  }

  // Leaves whole copies in dir_/near.
  void MoveToStore(const std::string& folder) {
    catalog_.reset();
    std::filesystem::copy(ColumnarPath(), dir_ / "near");
    const auto objects = Objects(kRoom);
    for (const std::string& name : FilesOnDisk()) {
      const std::string path = StrCat(ColumnarPath(), "/", name);
      std::ifstream file(path, std::ios::binary);
      const std::string bytes(std::istreambuf_iterator<char>(file), {});
      const std::string object =
          StrCat(folder, ContentName(XXH3_64bits(bytes.data(), bytes.size()), bytes.size()));
      ASSERT_TRUE(store_->Put(object, bytes).ok());
      ASSERT_TRUE(objects->Put(path, object).ok());
      files_.push_back(name);
    }
    ASSERT_THAT(files_, Not(IsEmpty()));
    for (const std::string& name : FilesOnDisk()) {
      ASSERT_FALSE(name.ends_with(".vcol")) << name;
    }
  }
  std::shared_ptr<ColumnarObjects> Objects(uint64_t budget) const {
    return std::make_shared<ColumnarObjects>(
        store_, ObjectCacheOptions{.directory = StrCat(path(), "/", kColumnarCacheDirectory),
                                   .budget = budget,
                                   .rest = absl::ZeroDuration(),
                                   .rest_of_object = absl::ZeroDuration()});
  }
  void Open(uint64_t budget, uint64_t block_cache_bytes = uint64_t{64} << 20) {
    ReopenWithMemory(
        {.block_cache_bytes = block_cache_bytes, .columnar_file_system = Objects(budget)});
  }
  void ForgetWhatWasRead() const {
    std::filesystem::remove_all(StrCat(path(), "/", kColumnarCacheDirectory));
  }
  void RemoveFromStore() const {
    const Lines names = *store_->List("file/");
    for (const std::string& name : names) {
      ASSERT_TRUE(store_->Delete(name).ok());
    }
  }

  RandomChanges changes_{TestSeed()};
  RandomQuestions questions_{TestSeed()};
  const std::shared_ptr<MoodyStore> store_ = std::make_shared<MoodyStore>();
  Lines files_;
};

TEST_F(ColumnarFilesFarAway, AnswerAsIfTheyLayHere) {
  Open(kRoom);
  EXPECT_EQ(catalog_->LatestState()->columnar->files().size(), files_.size());
  CompareAll(catalog_->Current(), &questions_, 2);
  EXPECT_GT(asked_.clean, 0U);
  // What is made of them lies here, and what they were goes.
  Change(5);
  Flush();
  CompactAll();
  CompareAll(catalog_->Current(), &questions_, 0);
  std::set<std::string> here;
  for (const std::string& name : FilesOnDisk()) {
    if (name != "store") {
      here.insert(name.substr(0, name.find(".object")));
    }
  }
  EXPECT_EQ(here, FilesInManifest());
}

TEST_F(ColumnarFilesFarAway, LeaveTheCacheWhenTheyAreDeleted) {
  const auto far = Objects(kRoom);
  std::vector<std::string> paths;
  for (const std::string& name : files_) paths.push_back(StrCat(ColumnarPath(), "/", name));
  ASSERT_EQ(far->Prepare(paths), paths.size());
  ASSERT_GT(far->cache().counters().size, 0U);
  for (const std::string& path : paths) ASSERT_TRUE(far->DeleteFile(path, {}, nullptr).ok());
  EXPECT_EQ(far->cache().counters().size, 0U);
}

TEST_F(ColumnarFilesFarAway, GiveTheSameBytesOrAnError) {
  std::mt19937_64 random(TestSeed());
  const auto near = rocksdb::FileSystem::Default();
  uint64_t good = 0;
  uint64_t bad = 0;
  for (const uint64_t budget : {uint64_t{1}, 2 * ObjectCache::kBlockSize, kRoom}) {
    const auto far = Objects(budget);
    for (const std::string& name : files_) {
      std::unique_ptr<rocksdb::FSRandomAccessFile> here;
      std::unique_ptr<rocksdb::FSRandomAccessFile> there;
      uint64_t size = 0;
      store_->SetMood(Mood::kGood);
      ASSERT_TRUE(near->NewRandomAccessFile(dir_ / "near/" + name, {}, &here, nullptr).ok());
      ASSERT_TRUE(
          far->NewRandomAccessFile(StrCat(ColumnarPath(), "/", name), {}, &there, nullptr).ok());
      ASSERT_TRUE(far->GetFileSize(StrCat(ColumnarPath(), "/", name), {}, &size, nullptr).ok());
      ASSERT_EQ(size, std::filesystem::file_size(dir_ / "near/" + name));
      for (int i = 0; i < 30; ++i) {
        store_->SetMood(static_cast<Mood>(random() % 3));
        std::vector<std::string> expected(1 + random() % 3);
        std::vector<std::string> got(expected.size());
        std::vector<rocksdb::FSReadRequest> requests(expected.size());
        for (size_t piece = 0; piece < expected.size(); ++piece) {
          const uint64_t offset = random() % size;
          expected[piece].resize(1 + random() % (size - offset + 10));  // beyond the end, too
          got[piece].resize(expected[piece].size());
          requests[piece].offset = offset;
          requests[piece].len = got[piece].size();
          requests[piece].scratch = got[piece].data();
          rocksdb::Slice result;
          ASSERT_TRUE(here->Read(offset, expected[piece].size(), {}, &result,
                                 expected[piece].data(), nullptr)
                          .ok());
          expected[piece].resize(result.size());
        }
        if (!there->MultiRead(requests.data(), requests.size(), {}, nullptr).ok()) {
          ++bad;
          continue;
        }
        ++good;
        for (size_t piece = 0; piece < expected.size(); ++piece) {
          ASSERT_EQ(requests[piece].result.ToString(), expected[piece]);
        }
      }
    }
  }
  EXPECT_GT(good, 0U);
  EXPECT_GT(bad, 0U);
}

TEST_F(ColumnarFilesFarAway, CostSpeedAndNoRowWhereTheStoreFails) {
  Open(/*budget=*/1, /*block_cache_bytes=*/0);
  std::mt19937_64 random(TestSeed());
  int fell_back = 0;
  int answered = 0;
  const ReadView now = catalog_->Current();
  for (int round = 0; round < 5; ++round) {
    for (const RelationRef& relation : now.relations().relations()) {
      const Lines expected = AnswerOf(now, relation, {.with_handles = true}, ScanPath::kRow);
      store_->SetMood(static_cast<Mood>(random() % 3));
      ScanStats stats;
      EXPECT_EQ(AnswerOf(now, relation, {.with_handles = true}, ScanPath::kAuto, &stats), expected)
          << relation->name;
      fell_back += stats.fell_back.empty() ? 0 : 1;
      answered += stats.path == ScanPath::kColumnar && stats.fell_back.empty() ? 1 : 0;
    }
  }
  EXPECT_GT(fell_back, 0);
  EXPECT_GT(answered, 0);
}

TEST_F(ColumnarFilesFarAway, MayGoInTheMiddleOfScans) {
  Open(/*budget=*/1, /*block_cache_bytes=*/0);
  const ReadView now = catalog_->Current();
  struct UnderWay {
    std::unique_ptr<RowScan> scan;
    Lines handles;
  };
  const auto read_on = [](UnderWay* one) {
    ScanBatch batch;
    const absl::StatusOr<bool> more = one->scan->Next(&batch);
    EXPECT_TRUE(more.ok()) << more.status();
    one->handles.insert(one->handles.end(), batch.handles.begin(), batch.handles.end());
    return more.ok() && *more;
  };
  std::vector<UnderWay> scans;
  for (const RelationRef& relation : now.relations().relations()) {
    for (const ScanPath path : {ScanPath::kRow, ScanPath::kAuto}) {
      auto scan = now.Scan(relation, {.path = path, .with_handles = true, .batch_rows = 1});
      ASSERT_TRUE(scan.ok()) << scan.status();
      scans.push_back({.scan = *std::move(scan)});
      read_on(&scans.back());
    }
  }
  RemoveFromStore();
  ForgetWhatWasRead();
  int fell_back = 0;
  for (size_t i = 0; i < scans.size(); i += 2) {
    while (read_on(&scans[i])) {
    }
    while (read_on(&scans[i + 1])) {
    }
    EXPECT_EQ(scans[i].handles, scans[i + 1].handles);
    fell_back += scans[i + 1].scan->stats().fell_back.empty() ? 0 : 1;
  }
  EXPECT_GT(fell_back, 0);
}

TEST_F(ColumnarFilesFarAway, AreFoundWhereALaterWriterHasPutThem) {
  Open(/*budget=*/1, /*block_cache_bytes=*/0);
  const Lines names = *store_->List("file/1/");
  for (const std::string& name : names) {
    ASSERT_TRUE(
        store_->Put(StrCat("file/2/", ContentNameOf(name)), **store_->Get(name, UINT64_MAX)).ok());
    ASSERT_TRUE(store_->Delete(name).ok());
  }
  CompareAll(catalog_->Current(), &questions_, 0);
  EXPECT_GT(asked_.rows, 0U);
}

TEST_F(ColumnarFilesFarAway, AreFetchedAgainWhenWhatCameWasDamaged) {
  Open(kRoom, /*block_cache_bytes=*/0);
  ForgetWhatWasRead();
  std::map<std::string, std::string> whole;
  const Lines names = *store_->List("file/");
  for (const std::string& name : names) {
    std::string bytes = **store_->Get(name, UINT64_MAX);
    whole[name] = bytes;
    std::fill(bytes.begin(), bytes.end(), 'x');
    ASSERT_TRUE(store_->Put(name, bytes).ok());
  }
  const ReadView now = catalog_->Current();
  const auto fell_back = [&] {
    int scans = 0;
    for (const RelationRef& relation : now.relations().relations()) {
      ScanStats stats;
      EXPECT_EQ(AnswerOf(now, relation, {}, ScanPath::kAuto, &stats),
                AnswerOf(now, relation, {}, ScanPath::kRow));
      scans += stats.fell_back.empty() ? 0 : 1;
    }
    return scans;
  };
  EXPECT_GT(fell_back(), 0);
  for (const auto& [name, bytes] : whole) {
    ASSERT_TRUE(store_->Put(name, bytes).ok());
  }
  EXPECT_EQ(fell_back(), 0);
}

TEST_F(ColumnarFilesFarAway, NeedNotBeThereWhenTheCatalogIsOpened) {
  store_->SetMood(Mood::kFails);
  Open(kRoom);
  EXPECT_THAT(catalog_->LatestState()->columnar->files(), IsEmpty());
  const Lines rows = SeenBy(catalog_->Current());
  store_->SetMood(Mood::kGood);
  Change(1);
  Flush();  // looks again
  EXPECT_GE(catalog_->LatestState()->columnar->files().size(), files_.size());
  Open(kRoom);
  EXPECT_THAT(rows, Not(IsEmpty()));
  CompareAll(catalog_->Current(), &questions_, 0);
}

TEST_F(ColumnarFilesFarAway, AreNamedByAWholeLineOnly) {
  const std::string path = StrCat(ColumnarPath(), "/", files_[0]);
  const std::string object = *ColumnarObjects::ObjectOf(path);
  std::ofstream(StrCat(path, ".object")) << object.substr(0, object.size() - 1);
  EXPECT_EQ(ColumnarObjects::ObjectOf(path), std::nullopt);
  Open(kRoom);
  EXPECT_EQ(catalog_->LatestState()->columnar->files().size(), files_.size() - 1);
  CompareAll(catalog_->Current(), &questions_, 0);
}

}  // namespace
}  // namespace varve
