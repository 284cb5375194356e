// Commits that are taken back while later ones stay, and how those are found whose files are gone.
//
// VARVE_RETRACTION_LAKES: so many random lakes.

#include "lake/retract/retraction.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <set>
#include <thread>

#include "catalog/pins.h"
#include "catalog/row_transaction.h"
#include "catalog/upkeep/flush.h"
#include "lake/retract/abandoned_commits.h"
#include "lake/retract/row_edit.h"
#include "relations/row_reader.h"
#include "tests/environment.h"
#include "tests/lake/random_lake.h"
#include "tests/lake/restore_fixture.h"
#include "tests/seed.h"

namespace varve {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class Retracting : public TransactionRestore {
 protected:
  using Versions = std::multiset<std::string>;

  // All that the lake has ever been, but for snapshots and what is counted on.
  Versions Past() const {
    Versions versions;
    const ReadView view = catalog_->Current();
    for (const RelationRef& relation : view.relations().relations()) {
      if (const RowRole role = RoleOf(*relation);
          (role == RowRole::kContent || role == RowRole::kDefinition) &&
          relation->id != kFilesScheduledForDeletion) {
        for (const std::string& row : History(relation->name)) {
          versions.insert(StrCat(relation->name, " ", row));
        }
      }
    }
    return versions;
  }
  void MustRetract(SnapshotId snapshot, const RetractionOptions& options = {}) {
    Must(Retract(catalog_.get(), snapshot, options).status());
    ExpectSound();
    Begin();
  }
  // Why not; nothing has changed.
  std::string Refusal(SnapshotId snapshot) {
    const std::vector<std::string> before = Everything();
    const absl::Status status = Retract(catalog_.get(), snapshot).status();
    EXPECT_EQ(Everything(), before);
    return std::string(MessageOf(status));
  }
  absl::StatusOr<std::vector<SnapshotId>> AbandonedWithout(const std::set<std::string>& missing,
                                                           AbandonedCommitSearch search = {}) {
    search.exists = [&](const std::string& path) {
      return !missing.contains(path.substr(path.find_last_of("/-") + 1));
    };
    std::vector<SnapshotId> found;
    VARVE_RETURN_IF_ERROR(
        FindAbandonedCommits(catalog_->Current(), search, [&](const AbandonedCommit& commit) {
          found.push_back(commit.snapshot);
          return absl::OkStatus();
        }));
    return found;
  }
};

TEST_F(Retracting, AnInsertGoesFromEverySnapshotAndLaterOnesStay) {
  const int64_t table = CommittedTable("t", "a int64");
  AddFiles(table, {"bad"});
  AddFiles(table, {"good"});
  const std::vector<std::string> before = Everything();
  EXPECT_EQ(Retract(catalog_.get(), 2, {.dry_run = true})->changes["ducklake_data_file"].removed,
            1U);
  EXPECT_EQ(Everything(), before);
  MustRetract(2);
  EXPECT_THAT(History("ducklake_data_file"), ElementsAre(HasSubstr("good")));
  EXPECT_THAT(History("ducklake_file_column_stats"), SizeIs(1));
  EXPECT_EQ(Refusal(2), "snapshot 2 cannot be retracted: snapshot 4 already retracted it");
  MustRetract(4);
  EXPECT_THAT(RowsAt(2, "ducklake_data_file"), ElementsAre(HasSubstr("bad")));
}

TEST_F(Retracting, WhatBuildsOnACommitIsNamedAndGoesFirst) {
  const int64_t table = CommittedTable("t", "a int64");
  const Versions empty = Past();
  DeleteIn(table, AddFiles(table, {"f"})[0], "d");
  EXPECT_THAT(Refusal(2), HasSubstr("snapshot 3 depends on it (ducklake_delete_file"));
  MustRetract(3);
  MustRetract(2);
  EXPECT_EQ(Past(), empty);
}

TEST_F(Retracting, AFileThatWasRestoredDoesNotComeBackTwice) {
  const int64_t table = CommittedTable("t", "a int64");
  EndFile(table, AddFiles(table, {"f"})[0]);
  RestoreAndCompare(table, 2);
  EXPECT_THAT(Refusal(3), HasSubstr("snapshot 4 depends on it"));
}

TEST_F(Retracting, ATableThatOthersUseByNowCanStay) {
  AddFiles(Must(tx().CreateTable(0, "t", ColumnsOf("a int64"))), {"bad"});
  AddFiles(Must(tx().FindTable(0, "t")), {"good"});
  EXPECT_THAT(Refusal(1), HasSubstr("--rows-only"));
  MustRetract(1, {.rows_only = true});
  EXPECT_THAT(Rows("ducklake_data_file"), ElementsAre(HasSubstr("good")));
}

TEST_F(Retracting, FlushedRowsComeBackThoughTheirRelationWasDropped) {
  Insert(CommittedTable("t", "a int64"), {{"7"}});
  const Versions inlined = Past();
  MustApply("snapshot 3\n erase ducklake_inlined_data_1_1 0 @ 2");
  MustApply("drop ducklake_inlined_data_1_1\n erase inlined_data_tables 1 | 1 @ 0");
  Must(Retract(catalog_.get(), 3).status());
  EXPECT_EQ(Past(), inlined);
  EXPECT_THAT(Rows("ducklake_inlined_data_tables"), SizeIs(1));
}

TEST_F(Retracting, BoundsThatAClientNarrowedHoldForTheRowsThatComeBack) {
  const int64_t table = CommittedTable("t", "a int64");
  EndFile(table, AddFiles(table, {"f"})[0]);
  MustApply("put table_column_stats 1 | 1 | false | - | 20 | 30\n put table_stats 1 | 0 | 10 | 0");
  MustRetract(3);
  EXPECT_THAT(Rows("ducklake_table_column_stats"), ElementsAre(HasSubstr("| 1 | 30")));
  EXPECT_THAT(Rows("ducklake_table_stats"), ElementsAre("1 | 11 | 10 | 100"));
}

TEST_F(Retracting, ConflictsWithWhatIsUnderWay) {
  const int64_t table = CommittedTable("t", "a int64");
  const DeleteFile deletes = {
      .data_file_id = AddFiles(table, {"f"})[0], .path = "d", .delete_count = 1};
  Must(tx().RegisterDeleteFiles(table, {&deletes, 1}).status());
  Must(Retract(catalog_.get(), 2).status());
  EXPECT_TRUE(absl::IsAborted(tx().Commit().status()));
}

TEST_F(Retracting, ConflictsWithAFlushOrRenameThatDoesNotKnowOfIt) {
  Insert(CommittedTable("t", "a int64"), {{"7"}});
  MustApply(
      "snapshot 3\n erase ducklake_inlined_data_1_1 0 @ 2\n insert table 9 | - | 3 | - | 0 | u");
  Must(Retract(catalog_.get(), 3).status());
  for (const bool flushes : {true, false}) {
    RowTransaction client(catalog_.get());
    const auto insert = [&](std::string_view name, std::string_view row) {
      const RelationRef relation = client.FindRelation(name);
      Must(client.Insert(relation, RowOf(*relation, row).values()));
    };
    insert("ducklake_snapshot", "5");
    if (flushes) {
      const RelationRef inlined = client.FindRelation("ducklake_inlined_data_1_1");
      Must(ForEachRow(client, inlined, {}, {.with_handles = true}, [&](const RowReader& row) {
        return client.Delete(inlined, {.handle = row.handle(), .begin = row.begin()});
      }));
    } else {
      insert("ducklake_table", "9 | - | 5 | - | 0 | renamed");
    }
    EXPECT_THAT(client.Commit().status().ToString(), HasSubstr("a retraction may have changed"));
  }
}

TEST_F(Retracting, RowsComeBackToARenamedTableButNotToADroppedOne) {
  const int64_t renamed = CommittedTable("t", "a int64");
  const int64_t dropped = CommittedTable("u", "a int64");
  const std::vector<int64_t> first = AddFiles(renamed, {"first"});
  const int64_t second = AddFiles(dropped, {"second"})[0];
  Must(tx().EndDataFiles(renamed, first));
  EndFile(dropped, second);
  Must(tx().RenameTable(renamed, "new"));
  Must(tx().DropTable(dropped));
  Commit();
  EXPECT_THAT(Refusal(5), HasSubstr("(ducklake_table table_id=2)"));
  MustRetract(5, {.table = "new"});
  EXPECT_THAT(Rows("ducklake_data_file"), ElementsAre(HasSubstr("first")));
}

TEST_F(Retracting, NoRowsComeBackToAColumnThatIsNotNullByNow) {
  const int64_t table = CommittedTable("t", "a int64");
  EndFile(table, AddFiles(table, {"f"})[0]);
  Must(tx().SetColumnNullable(table, 1, false));
  Commit();
  EXPECT_THAT(Refusal(3), HasSubstr("snapshot 4 depends on it (ducklake_column"));
}

TEST_F(Retracting, IsRefusedForWhatIsPinnedUnknownOrTooLongAgo) {
  AddFiles(CommittedTable("t", "a int64"), {"f"});
  EXPECT_THAT(Refusal(0), HasSubstr("it created the lake"));
  EXPECT_THAT(Refusal(9), HasSubstr("in the future"));
  Must(PlacePin(catalog_.get(), {.name = "kept", .snapshot = 2}).status());
  EXPECT_THAT(Refusal(2), HasSubstr("varve unpin kept"));
  Must(FlushMemory(*catalog_, {.changes_retention = 0}).status());
  EXPECT_THAT(Refusal(2), HasSubstr("the change feed begins after it"));
}

TEST_F(Retracting, OfManyAtOnceOneSucceeds) {
  const int64_t table = CommittedTable("t", "a int64");
  EndFile(table, AddFiles(table, {"f"})[0]);
  std::atomic<int> done = 0;
  std::vector<std::jthread> threads(8);
  for (std::jthread& thread : threads) {
    thread = std::jthread([&] { done += Retract(catalog_.get(), 3).ok() ? 1 : 0; });
  }
  threads.clear();
  EXPECT_EQ(done, 1);
  ExpectSound();
}

TEST_F(Retracting, ACommitIsAbandonedIfAllItsFilesAreGoneAndOthersAreThere) {
  const int64_t table = CommittedTable("t", "a int64");
  const int64_t file = AddFiles(table, {"ducklake-first"})[0];
  AddFiles(table, {"ducklake-a", "ducklake-b", "added"});
  DeleteIn(table, file, "ducklake-d");
  EXPECT_THAT(*AbandonedWithout({"a"}), IsEmpty());
  EXPECT_THAT(*AbandonedWithout({"a", "b", "d"}), ElementsAre(4, 3));
  EXPECT_THAT(*AbandonedWithout({"a", "b", "d"}, {.first = 4}), ElementsAre(4));
  EXPECT_THAT(*AbandonedWithout({"a", "b", "d"}, {.last = 3}), ElementsAre(3));
  EXPECT_TRUE(absl::IsFailedPrecondition(AbandonedWithout({"first", "a", "b", "d"}).status()));
  EXPECT_EQ(*SnapshotThatAdded(catalog_->Current(), "/lake/main/t/ducklake-d"), 4U);
  EXPECT_TRUE(
      absl::IsNotFound(SnapshotThatAdded(catalog_->Current(), "other/ducklake-d").status()));
  Must(RetractNamed(catalog_.get(), "ducklake-b").status());
  EXPECT_THAT(*AbandonedWithout({"a", "b", "d"}), ElementsAre(4));
  MustRetract(5);
  EXPECT_THAT(*AbandonedWithout({"a", "b"}), ElementsAre(3)) << "not the retraction";
}

// The model: a commit is the difference between two pasts, and a retraction takes that away. That
// no later commit needed it shows by the lake breaking no rule.
class RetractingAtRandom : public Retracting {
 protected:
  void CommitSome(RandomLake& lake) {
    const SnapshotId last = Now();
    Versions before = Past();
    Must(RunInTransaction(catalog_.get(), [&](Transaction& transaction) {
           lake.Begin();
           for (uint64_t n = 1 + lake.Below(3); n > 0; --n) {
             std::optional<LakeOperation> operation = lake.Draw(transaction);
             if (operation.has_value() && Perform(&*operation, &transaction).ok()) {
               lake.Performed(*operation);
               StrAppend(&story_, last + 1, ": ", ToText(*operation), "\n");
             }
           }
           return absl::OkStatus();
         }).status());
    if (Now() > last) {
      commits_[Now()] = {std::move(before), Past()};
    }
  }

  void TryToRetract(SnapshotId snapshot) {
    const Versions past = Past();
    const absl::Status status = Retract(catalog_.get(), snapshot).status();
    StrAppend(&story_, Now(), ": retract ", snapshot, ": ", status.ToString(), "\n");
    if (!status.ok()) {
      EXPECT_THAT(
          status.ToString(),
          ::testing::ContainsRegex(
              "depends on it|already|clean-up|no rows|are not kept|inlined.* was changed since|"
              "its name may have been used again"));
      EXPECT_EQ(Past(), past);
      return;
    }
    ++retracted_;
    commits_[Now()] = {past, Past()};
    auto [before, after] = commits_[snapshot];
    before.merge(Versions(past));
    after.merge(Past());
    EXPECT_EQ(before, after);
    ExpectSound();
  }

  std::map<SnapshotId, std::pair<Versions, Versions>> commits_;
  std::string story_;
  int retracted_ = 0;
};

TEST_F(RetractingAtRandom, TakesAwayThatCommitAndLeavesTheLakeSound) {
  transaction_.reset();
  for (uint64_t i = 0; i < NumberFromEnvironment("VARVE_RETRACTION_LAKES", 8); ++i) {
    RandomLake lake(TestSeed() + i, 0);
    catalog_.reset();
    story_.clear();
    std::filesystem::remove_all(path());
    CopyNewCatalog(path(), lake.OneIn(2) ? "1.1" : "1.0");
    Reopen({.sync = SyncMode::kOff});
    for (int step = 0; step < 150; ++step) {
      if (lake.OneIn(40)) {
        Must(FlushMemory(*catalog_).status());
      } else if (Now() > 10 && lake.OneIn(3)) {
        TryToRetract(Now() - lake.Below(1 + lake.Below(10)));
      } else {
        CommitSome(lake);
      }
      ASSERT_FALSE(HasFailure()) << story_ << "VARVE_TEST_SEED=" << TestSeed() + i;
    }
  }
  EXPECT_GT(retracted_, 0);
}

}  // namespace
}  // namespace varve
