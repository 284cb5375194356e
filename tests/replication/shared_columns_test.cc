// Columnar files of catalogs that share a log: made by the writer, read by others in the store.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/strings.h"
#include "catalog/upkeep/compaction.h"
#include "catalog/upkeep/flush.h"
#include "columnar/format.h"
#include "objects/object_store.h"
#include "replication/columnar_objects.h"
#include "replication/shared_catalog.h"
#include "tests/catalog/support/catalog_fixture.h"
#include "tests/lake/support/lake_script.h"
#include "tests/store/support/temp_dir.h"
#include "tiers/columnar_set.h"

namespace varve {
namespace {

using ::testing::IsEmpty;
using ::testing::Not;
using Process = std::unique_ptr<SharedCatalog>;

class SharedColumns : public ::testing::Test {
 protected:
  void SetUp() override {
    CopyNewCatalog(dir_ / "a");
    writer_ = Start("a", true);
    ASSERT_NE(writer_, nullptr);
    CommitAndCompact(writer_);
  }
  Process Start(std::string_view name, bool writes,
                uint64_t cache_bytes = SharedCatalogOptions().columnar_cache_bytes) const {
    absl::StatusOr<Process> started = SharedCatalog::Open({.store = StrCat("file:", dir_ / "store"),
                                                           .directory = dir_ / name,
                                                           .writes = writes,
                                                           .poll = absl::Hours(1),
                                                           .heartbeat = absl::Milliseconds(20),
                                                           .columnar_cache_bytes = cache_bytes});
    EXPECT_TRUE(started.ok()) << started.status();
    return started.ok() ? *std::move(started) : nullptr;
  }
  void CommitAndCompact(const Process& process) {
    const absl::Status in_memory = process->catalog()->WaitForMemory();
    ASSERT_TRUE(in_memory.ok()) << in_memory;
    for (int i = 0; i < 10; ++i) {
      const absl::Status status = script_.Commit(process->catalog().get(), ++step_);
      ASSERT_TRUE(status.ok()) << status;
    }
    ASSERT_TRUE(FlushMemory(*process->catalog()).ok());
    const auto compacted = CompactColumns(*process->catalog(), {.full = true});
    ASSERT_TRUE(compacted.ok()) << compacted.status();
  }
  // Of a process' directory that begin with its columnar files' names.
  int FilesHere(std::string_view name) const {
    int files = 0;
    for (const auto& entry :
         std::filesystem::directory_iterator(StrCat(dir_ / name, "/", kColumnarDirectory))) {
      files += entry.path().extension() == ".vcol" ? 1 : 0;
    }
    return files;
  }
  // All columnar files are open, and give what the row store does.
  void ExpectWhole(const Process& process) const {
    const absl::Status in_memory = process->catalog()->WaitForMemory();
    ASSERT_TRUE(in_memory.ok()) << in_memory;
    const ReadView now = process->catalog()->Current();
    const ColumnarSet& set = *now.state()->columnar;
    EXPECT_THAT(set.files(), Not(IsEmpty()));
    EXPECT_EQ(set.files().size(), static_cast<size_t>(set.manifest().files_size()));
    EXPECT_THAT(FindingsIn(now), IsEmpty());
    EXPECT_EQ(EverythingIn(now), EverythingIn(writer_->catalog()->Current()));
  }

  const TempDir dir_;
  const LakeScript script_{100};
  size_t step_ = 0;
  Process writer_;
};

TEST_F(SharedColumns, StayInTheStoreUnlessToldOtherwise) {
  const Process by_ranges = Start("b", false);
  const Process whole = Start("c", false, 0);
  for (int round = 0; round < 3; ++round) {
    EXPECT_EQ(FilesHere("b"), 0);
    EXPECT_GT(FilesHere("c"), 0);
    ExpectWhole(by_ranges);
    ExpectWhole(whole);
    CommitAndCompact(writer_);
    ASSERT_TRUE(by_ranges->CatchUp().ok());
    ASSERT_TRUE(whole->CatchUp().ok());
  }
  EXPECT_GT(by_ranges->columnar_cache().requests, 0U);
  EXPECT_GT(by_ranges->columnar_cache().size, 0U);
  EXPECT_EQ(whole->columnar_cache().requests, 0U);
}

TEST_F(SharedColumns, AreCopiedWhenThatIsWantedLater) {
  Start("b", false).reset();
  EXPECT_EQ(FilesHere("b"), 0);
  Process follower = Start("b", false, 0);
  EXPECT_GT(FilesHere("b"), 0);
  ExpectWhole(follower);
  follower.reset();
  follower = Start("b", false);  // what is here stays here
  EXPECT_GT(FilesHere("b"), 0);
  ExpectWhole(follower);
}

TEST_F(SharedColumns, AreReadByCommandsBesideAServer) {
  const Process follower = Start("b", false);
  const auto beside = Catalog::Open(
      dir_ / "b", {.read_only = true, .columnar_file_system = ColumnarObjects::Of(dir_ / "b")});
  ASSERT_TRUE(beside.ok()) << beside.status();
  EXPECT_EQ((*beside)->LatestState()->columnar->files().size(),
            follower->catalog()->LatestState()->columnar->files().size());
  EXPECT_EQ(ColumnarObjects::Of(dir_ / "a"), nullptr) << "all its files are its own";
}

TEST_F(SharedColumns, ChangesStayWholeWhenAFollowerOfFlushesWrites) {
  Process next = Start("b", false);
  ASSERT_TRUE(next->catalog()->WaitForMemory().ok());
  CommitAndCompact(writer_);
  ASSERT_TRUE(next->CatchUp().ok());
  ASSERT_TRUE(next->Promote().ok());
  for (int i = 0; i < 5; ++i) {
    ASSERT_TRUE(script_.Commit(next->catalog().get(), ++step_).ok());
  }
  next.reset();
  writer_ = Start("b", true);
  ExpectWhole(writer_);  // with MemRowSets made of the change log
}

TEST_F(SharedColumns, AreInTheBasesOfAWriterThatReadsThemInTheStore) {
  writer_.reset();
  const SharedCatalogOptions options{.store = StrCat("file:", dir_ / "store"),
                                     .directory = dir_ / "b",
                                     .writes = true,
                                     .poll = absl::Milliseconds(5),
                                     .heartbeat = absl::Milliseconds(20),
                                     .entries_per_base = 4,
                                     .log_retention = absl::ZeroDuration()};
  const auto store = *OpenObjectStore(options.store);
  for (int start = 0; start < 2; ++start) {  // the second time it finds them by its directory alone
    const absl::StatusOr<Process> next = SharedCatalog::Open(options);
    ASSERT_TRUE(next.ok()) << next.status();
    const std::string last = store->List("base/")->back();
    while (store->List("base/")->back() == last) {
      if (step_ < 80) {
        ASSERT_TRUE(script_.Commit((*next)->catalog().get(), ++step_).ok());
      }
      absl::SleepFor(absl::Milliseconds(5));
    }
  }
  EXPECT_EQ(FilesHere("b"), 0);
  writer_ = Start("b", true);
  ExpectWhole(Start("c", false));
  // It makes its own by compaction, which others then read in the store.
  CommitAndCompact(writer_);
  EXPECT_GT(FilesHere("b"), 0);
  ExpectWhole(writer_);
  ExpectWhole(Start("d", false));
}

TEST_F(SharedColumns, AreLookedForAgainWhereTheyCouldNotBeRead) {
  // Links in a circle: whoever opens one gets an error.
  const std::filesystem::path away = dir_ / "away";
  std::filesystem::create_directories(away);
  std::vector<std::filesystem::path> columnar;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(dir_ / "store/file")) {
    std::string magic(8, '\0');
    std::ifstream(entry.path()).read(magic.data(), 8);
    if (magic == kColumnarHeaderMagic) {
      columnar.push_back(entry.path());
    }
  }
  ASSERT_THAT(columnar, Not(IsEmpty()));
  for (const std::filesystem::path& path : columnar) {
    std::filesystem::rename(path, away / path.filename());
    std::filesystem::create_symlink(path.filename(), path);
  }
  SharedCatalogOptions options{.store = StrCat("file:", dir_ / "store"),
                               .directory = dir_ / "b",
                               .poll = absl::Milliseconds(5),
                               .heartbeat = absl::Milliseconds(5)};
  const absl::StatusOr<Process> follower = SharedCatalog::Open(options);
  ASSERT_TRUE(follower.ok()) << follower.status();
  EXPECT_THAT((*follower)->catalog()->LatestState()->columnar->files(), IsEmpty());
  EXPECT_EQ(EverythingIn((*follower)->catalog()->Current()),
            EverythingIn(writer_->catalog()->Current()));
  for (const std::filesystem::path& path : columnar) {
    std::filesystem::remove(path);
    std::filesystem::rename(away / path.filename(), path);
  }
  while ((*follower)->catalog()->LatestState()->columnar->files().empty()) {
    absl::SleepFor(absl::Milliseconds(20));
  }
  ExpectWhole(*follower);
}

}  // namespace
}  // namespace varve
