// Catalogs that share a log in an object store: each must be, at every moment, what the writer was.

#include "replication/shared_catalog.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "absl/time/clock.h"
#include "base/strings.h"
#include "catalog/bootstrap.h"
#include "catalog/upkeep/compaction.h"
#include "catalog/upkeep/flush.h"
#include "objects/object_store.h"
#include "replication/catalog_copy.h"
#include "replication/log.pb.h"
#include "replication/log_replica.h"
#include "replication/set_aside.h"
#include "replication/shared_log.h"
#include "replication/slot_list.h"
#include "replication/waiting_commits.h"
#include "tests/catalog/support/catalog_fixture.h"
#include "tests/lake/support/lake_script.h"
#include "tests/replication/processes.h"
#include "tests/seed.h"
#include "tests/store/support/temp_dir.h"

namespace varve {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr size_t kSteps = 40;

class SharedCatalogs : public Processes {
 protected:
  void MustCommit(const Process& process) {
    const absl::Status status = script_.Commit(process->catalog().get(), ++step_);
    ASSERT_TRUE(status.ok()) << status;
  }

  const LakeScript script_{kSteps + 1};
  size_t step_ = 0;
};

TEST_F(SharedCatalogs, FollowersSeeWhatTheWriterCommits) {
  CopyNewCatalog(dir_ / "a");
  const Process writer = Start("a", true);
  const Process follower = Start("b", false);
  EXPECT_TRUE(writer->is_writer());
  EXPECT_FALSE(follower->is_writer());
  ASSERT_TRUE(follower->catalog()->WaitForMemory().ok());
  while (step_ < kSteps) {
    MustCommit(writer);
    if (step_ % 10 == 0) {  // its columnar files come along
      ASSERT_TRUE(FlushMemory(*writer->catalog()).ok());
      ASSERT_TRUE(CompactColumns(*writer->catalog()).ok());
    }
    MustCatchUp(follower);
    ASSERT_EQ(Everything(follower), Everything(writer)) << "after step " << step_;
  }
  EXPECT_THAT(FindingsIn(follower->catalog()->Current()), IsEmpty());
  EXPECT_EQ(follower->catalog()->LatestState()->columnar->files().size(),
            writer->catalog()->LatestState()->columnar->files().size());
  EXPECT_FALSE(follower->catalog()->LatestState()->columnar->files().empty());
  const absl::Status refused = script_.Commit(follower->catalog().get(), kSteps + 1);
  EXPECT_EQ(refused.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_THAT(std::string(MessageOf(refused)), HasSubstr("write to the server that leads"));
}

TEST_F(SharedCatalogs, WhoHasWrittenWaitsForItElsewhere) {
  CopyNewCatalog(dir_ / "a");
  const Process writer = Start("a", true);
  const Process follower = Start("b", false);
  while (writer->catalog()->Current().last_snapshot() == 0) {
    MustCommit(writer);
  }
  const SnapshotId last = writer->catalog()->Current().last_snapshot();
  EXPECT_TRUE(follower->WaitFor({.snapshot = last}, absl::Seconds(30)).ok());
  EXPECT_EQ(follower->catalog()->Current().last_snapshot(), last);
  const absl::Status late = follower->WaitFor({.snapshot = last + 1}, absl::Milliseconds(30));
  EXPECT_EQ(late.code(), absl::StatusCode::kDeadlineExceeded);
  EXPECT_THAT(std::string(MessageOf(late)), HasSubstr(StrCat("the last one here is ", last)));
}

TEST_F(SharedCatalogs, ATakeoverLosesNoCommitAndFencesTheOldWriter) {
  CopyNewCatalog(dir_ / "a");
  const Process first = Start("a", true);
  const Process second = Start("b", false);
  for (int round = 0; round < 4; ++round) {
    const Process& writer = round % 2 == 0 ? first : second;
    const Process& next = round % 2 == 0 ? second : first;
    MustCommit(writer);
    MustCommit(writer);
    const std::vector<std::string> before = Everything(writer);
    const absl::Status promoted = next->Promote();
    ASSERT_TRUE(promoted.ok()) << promoted;
    EXPECT_EQ(Everything(next), before);
    const absl::Status fenced = script_.Commit(writer->catalog().get(), step_ + 1);
    EXPECT_TRUE(absl::IsAborted(fenced)) << fenced;
    EXPECT_FALSE(writer->is_writer());
    EXPECT_EQ(Everything(writer), before);
    MustCommit(next);
    MustCatchUp(writer);
    EXPECT_EQ(Everything(writer), Everything(next));
  }
}

TEST_F(SharedCatalogs, EverythingComesBackFromTheStoreAlone) {
  CopyNewCatalog(dir_ / "a");
  std::vector<std::string> before;
  {
    const Process writer = Start("a", true);
    for (int i = 0; i < 10; ++i) {
      MustCommit(writer);
    }
    before = Everything(writer);
  }
  std::filesystem::remove_all(dir_ / "a");
  const Process again = Start("elsewhere/", true);
  EXPECT_EQ(Everything(again), before);
  MustCommit(again);
  EXPECT_THAT(FindingsIn(again->catalog()->Current()), IsEmpty());
}

TEST_F(SharedCatalogs, AProcessGoesOnWhereItWas) {
  CopyNewCatalog(dir_ / "a");
  for (int i = 0; i < 3; ++i) {
    const Process writer = Start("a", true);
    MustCommit(writer);
    Process follower = Start("b", false);
    EXPECT_EQ(Everything(follower), Everything(writer));
    follower.reset();
    MustCommit(writer);
    follower = Start("b", false);
    EXPECT_EQ(Everything(follower), Everything(writer));
  }
}

TEST_F(SharedCatalogs, EverySlotThatIsRetainedLeadsBackToWhatTheWriterHad) {
  CopyNewCatalog(dir_ / "a");
  const std::string url = StrCat("file:", dir_ / "store");
  SharedCatalogOptions options = OptionsOf("a", true);
  options.poll = absl::Milliseconds(5);  // its thread makes bases
  options.entries_per_base = 4;
  absl::StatusOr<Process> writer = SharedCatalog::Open(options);
  ASSERT_TRUE(writer.ok()) << writer.status();
  std::map<uint64_t, std::vector<std::string>> had;
  constexpr size_t kCommits = 20;
  while (step_ < kCommits) {
    MustCommit(*writer);
    if (TestSeed() % kCommits == step_) {
      ASSERT_TRUE(FlushMemory(*(*writer)->catalog()).ok());
    }
    had[(*writer)->status().slot - 1] = Everything(*writer);
  }
  writer->reset();
  const absl::StatusOr<std::vector<LoggedSlot>> slots = ListSlots(url, UINT64_MAX);
  ASSERT_TRUE(slots.ok()) << slots.status();
  ASSERT_EQ(slots->front().slot, had.rbegin()->first);
  EXPECT_EQ(slots->front().last_snapshot, kCommits);
  EXPECT_LT(absl::Now() - slots->front().time, absl::Hours(1));
  for (const LoggedSlot& slot : *slots) {
    const auto then = had.find(slot.slot);
    if (then == had.end()) {
      continue;  // the takeover, or the commit of a flush
    }
    const auto restored =
        SharedCatalog::OpenAt({.store = url, .directory = dir_ / "then"}, slot.slot);
    ASSERT_TRUE(restored.ok()) << restored.status();
    EXPECT_EQ(EverythingIn((*restored)->Current()), then->second) << "after slot " << slot.slot;
  }
  EXPECT_FALSE(std::filesystem::exists(dir_ / "then"));
  const absl::Status later =
      SharedCatalog::OpenAt({.store = url, .directory = dir_ / "then"}, 1'000).status();
  EXPECT_TRUE(absl::IsNotFound(later));
  EXPECT_THAT(std::string(MessageOf(later)),
              HasSubstr(StrCat("is yet to come; slots ", slots->back().slot, " to ",
                               slots->front().slot, " are there")));
}

// Commits that are acknowledged before the store has them.
class CommitsAhead : public SharedCatalogs {
 protected:
  SharedCatalogOptions Ahead(std::string_view name) {
    SharedCatalogOptions options = OptionsOf(name, true);
    options.commit_lag = absl::Minutes(10);
    options.sends_at_end = absl::Milliseconds(10);
    return options;
  }
  // Nobody reaches the store until it is back.
  void TakeStoreAway() const {
    std::filesystem::rename(dir_ / "store", dir_ / "away");
    std::ofstream(dir_ / "store") << "no directory";
  }
  void BringStoreBack() const {
    std::filesystem::remove(dir_ / "store");
    std::filesystem::rename(dir_ / "away", dir_ / "store");
  }
  static void WaitUntilSent(const Process& process) {
    while (process->status().waiting_commits > 0) {
      absl::SleepFor(absl::Milliseconds(1));
    }
  }
};

TEST_F(CommitsAhead, GoToTheStoreInOrder) {
  CopyNewCatalog(dir_ / "a");
  SharedCatalogOptions options = Ahead("a");
  options.poll = absl::Milliseconds(5);  // makes bases
  options.entries_per_base = 3;
  Process writer = Start(options);
  const Process follower = Start("b", false);
  while (step_ < kSteps) {
    MustCommit(writer);
    if (step_ % 15 == 0) {
      ASSERT_TRUE(FlushMemory(*writer->catalog()).ok());
      ASSERT_TRUE(CompactColumns(*writer->catalog()).ok());
    }
  }
  WaitUntilSent(writer);
  const std::vector<std::string> all = Everything(writer);
  writer.reset();
  const absl::Status followed = follower->CatchUp();
  if (!follower->has_to_reopen()) {  // it may have been left behind by a base
    EXPECT_TRUE(followed.ok()) << followed;
    EXPECT_EQ(Everything(follower), all);
  }
  const Process newcomer = Start("c", false);
  EXPECT_EQ(Everything(newcomer), all);
  EXPECT_THAT(FindingsIn(newcomer->catalog()->Current()), IsEmpty());
}

TEST_F(CommitsAhead, AreThereWhenTheStoreComesBack) {
  CopyNewCatalog(dir_ / "a");
  std::vector<std::string> before;
  {
    const Process writer = Start(Ahead("a"));
    MustCommit(writer);
    WaitUntilSent(writer);
    TakeStoreAway();
    for (int i = 0; i < 5; ++i) {
      MustCommit(writer);
    }
    EXPECT_EQ(writer->status().waiting_commits, 5U);
    before = Everything(writer);
  }
  BringStoreBack();
  // Also if it was told to follow: nobody else has written.
  const Process again = Start("a", false);
  EXPECT_TRUE(again->is_writer());
  EXPECT_EQ(Everything(again), before);
  const Process follower = Start("b", false);
  EXPECT_EQ(Everything(follower), before);
  MustCommit(again);
  EXPECT_THAT(FindSetAside(dir_ / "a"), IsEmpty());
}

TEST_F(CommitsAhead, AreInNoBase) {
  {
    const Process writer = Start(Ahead("a"));
    lines_["a"].Set(StoreLine::IsCut);
    ASSERT_TRUE(CommitWord(*writer->catalog(), "waits").ok());
  }
  const auto store = *OpenObjectStore(Ahead("a").store);
  const auto catalog = *Catalog::Open(dir_ / "a");
  LogReplica replica(store.get(), dir_ / "a", nullptr);
  replica.Attach(catalog.get());
  LogPosition position;
  EXPECT_TRUE(absl::IsAborted(replica.MakeBase(&position).status()));
}

TEST_F(CommitsAhead, AreSetAsideWhenAnotherOneTookOverBefore) {
  CopyNewCatalog(dir_ / "a");
  std::vector<std::string> lost;
  Process second;
  {
    const Process first = Start(Ahead("a"));
    second = Start("b", false);
    MustCommit(first);
    WaitUntilSent(first);
    TakeStoreAway();
    for (int i = 0; i < 3; ++i) {
      MustCommit(first);
    }
    lost = Everything(first);
  }
  BringStoreBack();
  ASSERT_TRUE(second->Promote().ok());
  step_ = 1;
  MustCommit(second);
  const Process first = Start("a", false);
  EXPECT_FALSE(first->is_writer());
  EXPECT_EQ(Everything(first), Everything(second));
  const std::vector<std::string> aside = FindSetAside(dir_ / "a");
  ASSERT_EQ(aside.size(), 1U);
  const auto kept = Catalog::Open(aside[0], {.read_only = true});
  ASSERT_TRUE(kept.ok()) << kept.status();
  EXPECT_EQ(EverythingIn((*kept)->Current()), lost);
  const absl::StatusOr<LostCommits> found =
      FindLostCommits(*(*kept)->LatestState()->store, first->catalog()->store());
  ASSERT_TRUE(found.ok()) << found.status();
  EXPECT_EQ(found->commits, 3U);
}

TEST_F(CommitsAhead, WaitWhenTheStoreIsTooFarBehind) {
  CopyNewCatalog(dir_ / "a");
  SharedCatalogOptions options = Ahead("a");
  options.commit_lag = absl::Milliseconds(50);
  const Process writer = Start(options);
  TakeStoreAway();
  MustCommit(writer);
  absl::SleepFor(*options.commit_lag);
  std::thread next([&] { MustCommit(writer); });
  absl::SleepFor(*options.commit_lag);
  EXPECT_EQ(writer->status().waiting_commits, 1U);
  BringStoreBack();
  next.join();
  WaitUntilSent(writer);
  EXPECT_EQ(writer->catalog()->Current().last_snapshot(), 2);
}

// The thread of the writer makes bases, and removes what they make superfluous.
TEST_F(SharedCatalogs, TheWriterIsNotSilentWhileTheStoreHangs) {
  Start("a", true).reset();
  SharedCatalogOptions options = OptionsOf("b", false);
  options.poll = absl::Milliseconds(5);
  std::atomic<int> looks = 0;
  const Process follower = Start(options);
  const absl::Time begin = SteadyNow();
  lines_["b"].Set([&](const StoreRequest& request) {
    if (request.name.starts_with("log/") && ++looks == 1) {
      absl::SleepFor(follower->status().writer_silent_for + absl::Milliseconds(100));
    }
    return StoreLine::Passes(request);
  });
  WaitUntil([&] { return looks > 3; });
  const absl::Duration silence = follower->status().writer_silent_for;
  EXPECT_LT(silence, SteadyNow() - begin);
}

TEST_F(SharedCatalogs, ALakeMovesToAnotherStoreOnlyWhenToldTo) {
  Start("a", true).reset();
  SharedCatalogOptions options = OptionsOf("a", true);
  options.store += "-mistyped";
  EXPECT_THAT(SharedCatalog::Open(options).status().ToString(), HasSubstr("--new-log"));
  EXPECT_TRUE(Start("a", true)->is_writer());
  options.leaves_log = true;
  EXPECT_TRUE(Start(options)->is_writer());
}

TEST_F(SharedCatalogs, AWriterThatIsAskedKnowsOfItsSuccessorThoughAnotherLookIsUnderWay) {
  std::atomic<bool> looks = false;
  const Process first = Start("a", true);
  ASSERT_TRUE(Start("b", false)->Promote().ok());
  lines_["a"].Set([&](const StoreRequest& request) {
    absl::SleepFor(absl::Milliseconds(looks.exchange(true) ? 0 : 100));
    return StoreLine::Passes(request);
  });
  const std::jthread other([&] { MustCatchUp(first); });
  WaitUntil([&] { return looks.load(); });
  MustCatchUp(first);
  EXPECT_FALSE(first->is_writer());
}

TEST_F(SharedCatalogs, WhoIsLeftBehindBeginsAnew) {
  CopyNewCatalog(dir_ / "a");
  SharedCatalogOptions options = OptionsOf("a", true);
  options.poll = absl::Milliseconds(5);
  options.entries_per_base = 4;
  const absl::StatusOr<Process> writer = SharedCatalog::Open(options);
  ASSERT_TRUE(writer.ok()) << writer.status();
  Process follower = Start("b", false);
  const std::string store_directory = dir_ / "store";
  const auto store = *OpenObjectStore(StrCat("file:", store_directory));
  while (store->List("base/")->size() < 2 || store->Get("log/00000000000000000003")->has_value()) {
    if (step_ < kSteps) {
      MustCommit(*writer);
    }
    absl::SleepFor(absl::Milliseconds(5));
  }
  const absl::Status behind = follower->WaitFor({}, absl::Minutes(1));
  EXPECT_FALSE(behind.ok());
  EXPECT_TRUE(follower->has_to_reopen()) << behind;
  follower.reset();
  follower = Start("b", false);
  EXPECT_EQ(Everything(follower), Everything(*writer));
}

TEST_F(SharedCatalogs, AFollowerTakesOverWhenTheWriterIsSilent) {
  CopyNewCatalog(dir_ / "a");
  SharedCatalogOptions options = OptionsOf("b", false);
  options.poll = absl::Milliseconds(5);
  options.heartbeat = absl::Milliseconds(5);
  options.takes_over_after = absl::Milliseconds(200);
  Process writer = Start("a", true);
  MustCommit(writer);
  const std::vector<std::string> before = Everything(writer);
  const absl::StatusOr<Process> follower = SharedCatalog::Open(options);
  ASSERT_TRUE(follower.ok()) << follower.status();
  writer.reset();
  while (!(*follower)->is_writer()) {
    absl::SleepFor(absl::Milliseconds(5));
  }
  EXPECT_EQ(Everything(*follower), before);
  MustCommit(*follower);
}

TEST_F(SharedCatalogs, AnOldWriterNoticesItsSuccessorByItself) {
  CopyNewCatalog(dir_ / "a");
  SharedCatalogOptions options = OptionsOf("a", true);
  options.poll = absl::Milliseconds(5);
  const absl::StatusOr<Process> first = SharedCatalog::Open(options);
  ASSERT_TRUE(first.ok()) << first.status();
  const Process second = Start("b", false);
  ASSERT_TRUE(second->Promote().ok());
  MustCommit(second);
  while ((*first)->is_writer() || Everything(*first) != Everything(second)) {
    absl::SleepFor(absl::Milliseconds(5));
  }
}

TEST_F(SharedCatalogs, ABusyWriterMakesWayForItsSuccessor) {
  SharedCatalogOptions options = OptionsOf("a", true);
  options.poll = absl::Milliseconds(200);
  options.entries_per_base = 1'000'000;
  const Process writer = Start(options);
  const Process next = Start("b", false);
  lines_["b"].Set([](const StoreRequest& request) {  // it loses every race
    absl::SleepFor(absl::Milliseconds(request.CreatesEntry() ? 200 : 0));
    return StoreLine::Passes(request);
  });
  std::future<std::string> acknowledged =
      std::async(std::launch::async, [catalog = writer->catalog()] {
        std::string words;
        for (absl::Time start = absl::Now(); CommitWord(*catalog, "w").ok(); start = absl::Now()) {
          words += "w ";
          // The successor has to reach the end of the log, also under a sanitizer.
          absl::SleepFor(absl::Milliseconds(10) + 10 * (absl::Now() - start));
        }
        return words;
      });
  EXPECT_TRUE(next->Promote().ok());
  EXPECT_EQ(WordsIn(*next->catalog()), acknowledged.get());
}

TEST_F(SharedCatalogs, TheWriterIsNotSilentWhileTheStoreIs) {
  const Process writer = Start("a", true);
  SharedCatalogOptions options = OptionsOf("b", false);
  options.poll = absl::Milliseconds(5);
  std::atomic<int> failed = 0;
  const Process follower = Start(options);
  lines_["b"].Set([&](const StoreRequest& request) {
    ++failed;
    return StoreLine::IsCut(request);
  });
  const absl::Time cut = SteadyNow();
  WaitUntil([&] { return failed > 3; });
  const absl::Duration silence = follower->status().writer_silent_for;
  EXPECT_LT(silence, SteadyNow() - cut);
}

TEST_F(SharedCatalogs, SignsOfLifeDoNotWaitForABase) {
  SharedCatalogOptions options = OptionsOf("a", true);
  options.poll = absl::Milliseconds(5);
  options.entries_per_base = 2;
  std::atomic<bool> uploads = false;
  std::atomic<int> signs = 0;
  const Process writer = Start(options);
  lines_["a"].Set([&](const StoreRequest& request) {
    if (request.method == "Upload") {
      uploads = true;
      WaitUntil([&] { return signs >= 3; });
    }
    signs += uploads && request.method == "Put" ? 1 : 0;
    return StoreLine::Passes(request);
  });
  ASSERT_TRUE(CommitWord(*writer->catalog(), "one").ok());
  WaitUntil([&] { return signs >= 3; });
  EXPECT_TRUE(writer->is_writer());
}

TEST_F(SharedCatalogs, WritersThatComeAndGoKeepTheStoreSmall) {
  SharedCatalogOptions options = OptionsOf("a", true);
  options.entries_per_base = 4;
  options.makes_base_at_once = true;
  std::string words;
  for (int i = 0; i < 16; ++i) {
    ASSERT_TRUE(CommitWord(*SharedCatalog::OpenOnce(options).value(), StrCat(i)).ok());
    StrAppend(&words, i, " ");
  }
  const auto store = *OpenObjectStore(options.store);
  EXPECT_EQ(store->List("base/")->size(), 2U);
  EXPECT_GT(store->List("file/")->front(), SlotName(kFilesFolder, 20));
  EXPECT_EQ(WordsIn(*Start("c", false)->catalog()), words);
  const uint64_t oldest = ListSlots(options.store, UINT64_MAX)->back().slot;
  EXPECT_GT(oldest, 20U);
  EXPECT_TRUE(SharedCatalog::OpenAt(OptionsOf("then", false), oldest).ok());
}

TEST_F(SharedCatalogs, ACleanUpSparesTheFileThatStandsInForOneThatIsGone) {
  const auto store = *OpenObjectStore(OptionsOf("a", true).store);
  const auto object = [](uint64_t epoch, uint64_t checksum) {
    return StrCat(SlotName(kFilesFolder, epoch), "/", ContentName(checksum, 1));
  };
  for (const std::string& name : {object(3, 1), object(3, 2), object(7, 3)}) {
    ASSERT_TRUE(store->Put(name, "x").ok());
  }
  proto::BaseFiles base;
  base.add_files()->set_object(object(0, 1));
  LogReplica replica(store.get(), dir_ / "a", nullptr);
  replica.SetEpoch(20);
  ASSERT_TRUE(replica.RemoveUnused({{.slot = 10, .content = base.SerializeAsString()}}).ok());
  EXPECT_THAT(*store->List(kFilesFolder), ::testing::ElementsAre(object(3, 1), object(7, 3)));
}

TEST_F(SharedCatalogs, AWriterThatGoesOnByItselfTakesOverFromNobodyElse) {
  const std::unique_ptr<CatalogCopy> first = CatalogCopy::Open(OptionsOf("a", true)).value();
  const Process second = Start("b", true);
  ASSERT_TRUE(first->LookForSuccessor().ok());
  EXPECT_TRUE(absl::IsAborted(first->WriteOn()));
  EXPECT_TRUE(CommitWord(*second->catalog(), "mine").ok());
}

TEST_F(SharedCatalogs, ABaseAheadLeavesNobodyBehindWhileTheEntriesAreThere) {
  SharedCatalogOptions options = OptionsOf("a", true);
  options.poll = absl::Milliseconds(5);
  options.entries_per_base = 3;
  const Process writer = Start(options);
  const Process follower = Start("b", false);
  ASSERT_TRUE(CommitWord(*writer->catalog(), "one").ok());
  ASSERT_TRUE(CommitWord(*writer->catalog(), "two").ok());
  const auto store = *OpenObjectStore(options.store);
  WaitUntil([&] { return store->List("base/")->size() == 2; });
  EXPECT_TRUE(follower->Promote().ok());
  EXPECT_FALSE(follower->has_to_reopen());
  EXPECT_EQ(WordsIn(*follower->catalog()), "one two ");
}

TEST_F(SharedCatalogs, EveryoneWhoTakesOverProbesTheStore) {
  const Process writer = Start("a", true);
  const Process follower = Start("b", false);
  const auto store = *OpenObjectStore(StrCat("file:", dir_ / "store"));
  lines_["b"].Set([&](const StoreRequest& request) {  // its bucket has got versions since
    if (request.method == "Create") {
      store->Delete(request.name).IgnoreError();
    }
    return StoreLine::Passes(request);
  });
  EXPECT_THAT(std::string(MessageOf(follower->Promote())), HasSubstr("ignores If-None-Match"));
  EXPECT_TRUE(CommitWord(*writer->catalog(), "one").ok());
}

TEST_F(SharedCatalogs, ACopyOfAnEarlierLogInTheSamePlaceIsRefused) {
  CopyNewCatalog(dir_ / "a");
  MustCommit(Start("a", true));
  std::filesystem::remove_all(dir_ / "store");
  CopyNewCatalog(dir_ / "b");  // the same lake, from a backup
  Start("b", true).reset();
  EXPECT_THAT(std::string(MessageOf(SharedCatalog::Open(OptionsOf("a", true)).status())),
              HasSubstr("is not the one that this catalog has followed"));
}

TEST_F(SharedCatalogs, ADirectoryThatWentItsOwnWayIsRefused) {
  CopyNewCatalog(dir_ / "a");
  {
    const Process writer = Start("a", true);
    MustCommit(writer);
  }
  {
    const auto alone = Catalog::Open(dir_ / "a");
    ASSERT_TRUE(alone.ok()) << alone.status();
    ASSERT_TRUE(script_.Commit(alone->get(), ++step_).ok());
  }
  const absl::Status refused = SharedCatalog::Open(OptionsOf("a", true)).status();
  EXPECT_EQ(refused.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_THAT(std::string(MessageOf(refused)), HasSubstr("commits of its own"));
  // Nor is what is no catalog at all taken for a copy that could be made anew.
  std::filesystem::create_directories(dir_ / "mine");
  std::ofstream(dir_ / "mine/notes.txt") << "mine";
  EXPECT_EQ(SharedCatalog::Open(OptionsOf("mine", false)).status().code(),
            absl::StatusCode::kAlreadyExists);
  EXPECT_TRUE(std::filesystem::exists(dir_ / "mine/notes.txt"));
  // A lake of another origin has no place in this store either.
  CopyNewCatalog(dir_ / "c");
  EXPECT_FALSE(SharedCatalog::Open(OptionsOf("c", true)).ok());
  const absl::Status nothing =
      SharedCatalog::Open({.store = StrCat("file:", dir_ / "empty"), .directory = dir_ / "d"})
          .status();
  EXPECT_THAT(std::string(MessageOf(nothing)),
              HasSubstr("start the server that writes to it first"));
}

}  // namespace
}  // namespace varve
