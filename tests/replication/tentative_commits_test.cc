// Commits that are written while others are on their way to the store: they share entries, nobody
// sees them before, and each committer is told the truth about its own.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <future>
#include <string>
#include <vector>

#include "interchange/checkpoint/checkpoint.h"
#include "tests/catalog/support/catalog_fixture.h"
#include "tests/replication/processes.h"
#include "tests/store/support/fault_file_system.h"

namespace varve {
namespace {

using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using Code = absl::StatusCode;

class TentativeCommits : public Processes {
 protected:
  void SetUp() override {
    CopyNewCatalog(dir_ / "a");
    SharedCatalogOptions options = OptionsOf("a", true);
    options.patience = absl::ZeroDuration();
    options.catalog.file_system = disk_;
    writer_ = Start(options);
    follower_ = Start("b", false);
    ASSERT_TRUE(writer_->catalog()->WaitForMemory().ok());
    while (step_ < 10) {
      ASSERT_TRUE(script_.Commit(writer_->catalog().get(), ++step_).ok());
    }
    before_ = Everything(writer_);
  }
  void TearDown() override { Release(); }

  // Writes the next steps of the script; the entry of the first is held on its way. Then `after`
  // handles it, and all other requests.
  void WriteWhileHeld(size_t steps, const StoreLine::Handler& after = StoreLine::Passes) {
    lines_["a"].Set([this, after](const StoreRequest& request) {
      is_held_ = true;
      WaitUntil([this] { return is_released_.load(); });
      return after(request);
    });
    const std::shared_ptr<Catalog> catalog = writer_->catalog();
    for (size_t step = step_ + 1; step <= step_ + steps; ++step) {
      commits_.push_back(std::async(std::launch::async, [this, catalog, step] {
        return catalog->Apply(ChangesOf(catalog->Written().relations(), script_.Text(step)));
      }));
      WaitUntil([&] { return is_held_ && catalog->Written().last_snapshot() == step; });
    }
  }
  std::vector<Code> Release() {
    is_released_ = true;
    std::vector<Code> outcomes;
    for (std::future<absl::Status>& commit : std::exchange(commits_, {})) {
      outcomes.push_back(commit.get().code());
    }
    lines_["a"].Set(StoreLine::Passes);
    return outcomes;
  }
  // The follower has only ever seen the log.
  void ExpectSameBytes(const Process& process) {
    MustCatchUp(process);
    MustCatchUp(follower_);
    EXPECT_EQ(PairsIn(*process->catalog()), PairsIn(*follower_->catalog()));
    ASSERT_TRUE(process->catalog()->WaitForMemory().ok());
    EXPECT_THAT(FindingsIn(process->catalog()->Current()), IsEmpty());
  }

  const LakeScript script_{40};
  size_t step_ = 0;
  const std::shared_ptr<FaultFileSystem> disk_ = std::make_shared<FaultFileSystem>(dir_ / "attic");
  Process writer_;
  Process follower_;
  std::vector<std::string> before_;
  std::atomic<bool> is_held_ = false;
  std::atomic<bool> is_released_ = false;
  std::vector<std::future<absl::Status>> commits_;
};

TEST_F(TentativeCommits, ShareTheNextEntryAndAreSeenWhenItIsThere) {
  const uint64_t requests = writer_->status().writes;
  WriteWhileHeld(16);
  EXPECT_EQ(Everything(writer_), before_);
  const StoreSnapshot beside =
      TakeSnapshot(RowStore::Open(dir_ / "a", {.read_only = true}).value());
  EXPECT_THAT(Release(), Each(Code::kOk));
  EXPECT_TRUE(WaitUntilLogged(beside, absl::Minutes(1)).value());
  EXPECT_EQ(writer_->status().writes, requests + 2);
  EXPECT_EQ(writer_->catalog()->Current().last_snapshot(), 26U);
  ExpectSameBytes(writer_);
}

TEST_F(TentativeCommits, AreTakenBackInPlaceWhenAnotherOneTookOver) {
  const std::shared_ptr<Catalog> old = writer_->catalog();
  WriteWhileHeld(20);
  const ReadView written = old->Written();
  ASSERT_TRUE(follower_->Promote().ok());
  EXPECT_THAT(Release(), Each(Code::kAborted));
  ASSERT_TRUE(script_.Commit(follower_->catalog().get(), 11, "another").ok());
  ExpectSameBytes(writer_);
  EXPECT_FALSE(writer_->has_to_reopen());
  // Who has read them can neither rely on that nor build on it, also when the process writes again.
  ASSERT_TRUE(writer_->Promote().ok());
  EXPECT_FALSE(old->WaitForPublication(written).ok());
  EXPECT_FALSE(CommitWord(*old, "late").ok());
  EXPECT_EQ(EverythingIn(old->Current()), before_);
  ASSERT_TRUE(script_.Commit(writer_->catalog().get(), 12).ok());
  ExpectSameBytes(writer_);
}

TEST_F(TentativeCommits, AreTakenBackAfterACrash) {
  WriteWhileHeld(20, StoreLine::IsCut);
  ASSERT_TRUE(CreateCheckpoint(*writer_->catalog(), dir_ / "crashed").ok());
  std::filesystem::remove(StrCat(dir_ / "crashed", "/", kCheckpointFile));
  ASSERT_EQ(
      Catalog::Open(dir_ / "crashed", {.read_only = true, .waits_for_log = absl::ZeroDuration()})
          .value()
          ->Current()
          .last_snapshot(),
      30U);
  const Process again = Start("crashed", true);
  EXPECT_EQ(Everything(again), before_);
  ExpectSameBytes(again);
}

TEST_F(TentativeCommits, AreSeenNeitherBesideTheWriterNorInARestoredBackup) {
  const CatalogOptions beside{.read_only = true, .waits_for_log = absl::Milliseconds(50)};
  const std::unique_ptr<Catalog> reader = Catalog::Open(dir_ / "a", beside).value();
  WriteWhileHeld(3);
  EXPECT_EQ(Catalog::Open(dir_ / "a", beside).status().code(), Code::kUnavailable);
  EXPECT_EQ(reader->Refresh().code(), Code::kUnavailable);
  EXPECT_EQ(EverythingIn(reader->Current()), before_);
  ASSERT_TRUE(CreateCheckpoint(*reader, dir_ / "backup").ok());
  ASSERT_TRUE(RestoreCheckpoint(dir_ / "backup", dir_ / "restored").ok());
  EXPECT_EQ(Catalog::Open(dir_ / "restored", beside).value()->Current().last_snapshot(), 10U);
  const StoreSnapshot found = TakeSnapshot(RowStore::Open(dir_ / "a", {.read_only = true}).value());
  ASSERT_TRUE(follower_->Promote().ok());
  EXPECT_THAT(Release(), Each(Code::kAborted));
  writer_.reset();
  EXPECT_FALSE(WaitUntilLogged(found, absl::Minutes(1)).value());
  EXPECT_TRUE(reader->Refresh().ok());
  EXPECT_EQ(EverythingIn(reader->Current()), before_);
}

TEST_F(TentativeCommits, AreInDoubtOnlyIfTheyWereSent) {
  WriteWhileHeld(3, [](const StoreRequest& request) {
    request.deliver();
    return false;
  });
  EXPECT_THAT(Release(), ElementsAre(Code::kUnavailable, Code::kAborted, Code::kAborted));
  ExpectSameBytes(writer_);
  EXPECT_EQ(writer_->catalog()->Current().last_snapshot(), 11U);
  EXPECT_TRUE(writer_->is_last_writer());
}

// Else the next entry would be made for a state that lacks this one.
TEST_F(TentativeCommits, EndWithADiskThatFailsBehindTheStore) {
  WriteWhileHeld(2);
  disk_->Arm({.at = 1, .lasting = true});
  EXPECT_THAT(Release(), ElementsAre(Code::kOk, Code::kAborted));
  EXPECT_FALSE(CommitWord(*writer_->catalog(), "more").ok());
  EXPECT_TRUE(writer_->has_to_reopen());
  writer_.reset();
  writer_ = Start("a", true);
  EXPECT_EQ(writer_->catalog()->Current().last_snapshot(), 11U);
  ExpectSameBytes(writer_);
}

TEST_F(TentativeCommits, GoBeforeALargeOneThatTakesThePlainWay) {
  WriteWhileHeld(3);
  std::atomic<bool> has_begun = false;
  commits_.push_back(std::async(std::launch::async, [&] {
    return writer_->catalog()->Commit({.prepare = [&](Commit& commit) {
      has_begun = true;
      return AddWord(commit, std::string(size_t{5} << 20, 'x'));
    }});
  }));
  WaitUntil([&] { return has_begun.load(); });
  EXPECT_THAT(Release(), Each(Code::kOk));
  ExpectSameBytes(writer_);
}

TEST_F(Processes, AWriterGoesOnWhenTheStoreIsBack) {
  SharedCatalogOptions options = OptionsOf("a", true);
  options.poll = absl::Milliseconds(5);
  options.patience = absl::ZeroDuration();
  const Process writer = Start(options);
  ASSERT_TRUE(CommitWord(*writer->catalog(), "before").ok());
  lines_["a"].Set(StoreLine::IsCut);
  EXPECT_EQ(CommitWord(*writer->catalog(), "meanwhile").code(), Code::kUnavailable);
  EXPECT_FALSE(writer->is_writer());
  lines_["a"].Set(StoreLine::Passes);
  WaitUntil([&] { return writer->is_writer(); });
  ASSERT_TRUE(CommitWord(*writer->catalog(), "after").ok());
  EXPECT_EQ(WordsIn(*writer->catalog()), "before after ");
}

}  // namespace
}  // namespace varve
