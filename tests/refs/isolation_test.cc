// Refs against a model: each reads as an independent copy of main would, on every path.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include "catalog/ref_state.h"
#include "catalog/upkeep/compaction.h"
#include "catalog/upkeep/flush.h"
#include "refs/lifecycle.h"
#include "refs/merge/side_tiers.h"
#include "refs/open_refs.h"
#include "store/refs/ref_batches.h"
#include "tests/catalog/support/catalog_fixture.h"
#include "tests/catalog/support/random_changes.h"
#include "tests/catalog/support/range_of_ids.h"
#include "tests/catalog/support/scan_answers.h"
#include "tests/seed.h"

namespace varve {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;

// A new lake, a new branch and a drop write rows to these that the model lacks.
constexpr std::array<RelationId, 4> kUnmodelled = {kMetadata, kSchema, kSnapshotChanges,
                                                   kFilesScheduledForDeletion};

class RefIsolationTest : public CatalogFixture {
 protected:
  void Create(const RefRequest& request) {
    const auto ref = CreateRef(catalog_.get(), request);
    ASSERT_TRUE(ref.ok()) << ref.status();
  }

  void Drop(std::string_view name) {
    const auto dropped = DropRef(catalog_.get(), **FindRef(*catalog_->LatestState(), name));
    ASSERT_TRUE(dropped.ok()) << dropped.status();
  }

  std::shared_ptr<Catalog> Open(std::string_view name) {
    absl::StatusOr<std::shared_ptr<Catalog>> ref = OpenRef(catalog_.get(), name);
    EXPECT_TRUE(ref.ok()) << ref.status();
    return ref.value_or(nullptr);
  }

  void FlushAndCompact(bool compacts) {
    ASSERT_TRUE(FlushMemory(*catalog_, {.changes_retention = 0}).ok());
    ASSERT_TRUE(!compacts || CompactColumns(*catalog_, {.full = true}).ok());
  }

  std::vector<std::string> KeysOfRefs() const {
    std::vector<std::string> keys;
    for (const std::string_view prefix : {"own/", "kept/", "ref/"}) {
      const auto note = [&](std::string_view key, std::string_view /*value*/) {
        keys.emplace_back(key);
        return true;
      };
      EXPECT_TRUE(ForEachWithPrefix(*catalog_->LatestState(), Family::kDefault, prefix, note).ok());
    }
    return keys;
  }

  std::string Format() const {
    std::string line;
    std::getline(std::ifstream(path() + "/VARVE"), line);
    return line;
  }
};

void ExpectAsModel(Catalog* catalog, const CatalogModel& model, RandomQuestions* questions) {
  ASSERT_TRUE(catalog->WaitForMemory().ok());
  const ReadView view = catalog->Current();
  ASSERT_EQ(view.last_snapshot(), model.last_snapshot());
  for (const auto& [name, relation] : model.relations()) {
    SCOPED_TRACE(name);
    const RelationRef stored = view.relations().FindByName(name);
    ASSERT_NE(stored, nullptr);
    if (std::ranges::count(kUnmodelled, stored->id) > 0) continue;
    ASSERT_EQ(ScanTexts(view, name, {.rows = ScanRows::kAllVersions}), model.AllVersions(relation));
    for (const Row& key : relation.keys) {
      if (relation.schema->handle_kind == HandleKind::kRowNumber) break;
      ASSERT_EQ(view.Versions(*stored, key.values())->size(),
                model.Versions(relation, key.values()).size());
    }
    if (!view.state()->columnar->IsComplete(stored->id)) continue;
    const std::vector<SnapshotId> snapshots = model.Snapshots();
    const auto past = catalog->At(snapshots[questions->Below(snapshots.size())]);
    ASSERT_TRUE(past.ok()) << past.status();
    ASSERT_EQ(ScanTexts(*past, name, {.path = ScanPath::kRow}),
              model.Visible(relation, past->snapshot()));
    ASSERT_EQ(AnswerOf(*past, stored, {}, ScanPath::kColumnar),
              AnswerOf(*past, stored, {}, ScanPath::kRow));
  }
}

void ExpectSidesAsInRowStore(Catalog* main, std::string_view branch, int* compared) {
  PrepareTiersOfBranch(main, branch);
  const auto sides = ReadSidesWithTiers(*main, main->Current(), branch);
  if (absl::IsNotFound(sides.status())) return;  // the branch has erased the snapshot of its fork
  ASSERT_TRUE(sides.ok()) << sides.status();
  ++*compared;
  for (const ReadView& view : {sides->fork, sides->branch}) {
    ASSERT_NE(view.state()->memory, nullptr);
    for (const RelationRef& relation : view.relations().relations()) {
      ASSERT_EQ(ScanTexts(view, relation->name, {}),
                ScanTexts(view, relation->name, {.path = ScanPath::kRow}));
    }
  }
}

TEST_F(RefIsolationTest, EveryBranchReadsAsItsOwnHistoryWhateverMainDoes) {
  constexpr int kSteps = 400;
  RandomQuestions random(TestSeed());
  RandomChanges main(TestSeed());
  std::map<std::string, RandomChanges> branches;
  std::vector<int> numbers = {0, 1, 2, 3};
  int compared_sides = 0;
  ASSERT_TRUE(RebuildColumns(*catalog_).ok());
  for (int step = 0; step < kSteps; ++step) {
    SCOPED_TRACE(step);
    int& number = numbers[random.Below(numbers.size())];
    const std::string name = StrCat("b", number);
    const auto branch = branches.find(name);
    const uint64_t choice = random.Below(40);
    if (choice < 16) {
      ASSERT_EQ(catalog_->Apply(main.Next()), absl::OkStatus());
    } else if (choice < 20) {
      FlushAndCompact(random.OneIn(2));
      ASSERT_TRUE(MaintainRefs(catalog_.get()).ok());
    } else if (choice == 20) {
      Reopen();
      ASSERT_TRUE(catalog_->WaitForMemory().ok());
    } else if (choice < 23) {
      CloseIdleRefs(*catalog_, absl::ZeroDuration());
    } else if (branch == branches.end()) {
      Create({.name = name});
      ASSERT_EQ(LeaveRangeOfIds(*catalog_, Open(name).get()), absl::OkStatus());
      branches.emplace(name, main);
      main.Below(2);  // their histories part
    } else if (choice < 25) {
      Drop(name);
      branches.erase(branch);
      number = kSteps + step;  // a name that is used again would start with other snapshot ids
    } else if (choice < 35) {
      ASSERT_EQ(Open(name)->Apply(branch->second.Next()), absl::OkStatus());
    } else {
      ASSERT_NO_FATAL_FAILURE(ExpectAsModel(Open(name).get(), branch->second.model(), &random));
      ASSERT_NO_FATAL_FAILURE(ExpectSidesAsInRowStore(catalog_.get(), name, &compared_sides));
    }
  }
  EXPECT_GT(compared_sides, 0);
  for (const auto& [name, branch] : branches) {
    ASSERT_NO_FATAL_FAILURE(ExpectAsModel(Open(name).get(), branch.model(), &random));
    Drop(name);
  }
  ASSERT_NO_FATAL_FAILURE(ExpectAsModel(catalog_.get(), main.model(), &random));
  ASSERT_TRUE(MaintainRefs(catalog_.get()).ok());
  EXPECT_THAT(KeysOfRefs(), IsEmpty());
}

TEST_F(RefIsolationTest, MainKeepsColumnarFilesForARefUntilItIsDropped) {
  const auto files = [&] {
    return std::distance(std::filesystem::directory_iterator(path() + "/columnar"), {});
  };
  FlushAndCompact(/*compacts=*/true);  // so that t shares no file
  MustApply("create t a bigint; key a");
  MustApply("insert t 1");
  FlushAndCompact(/*compacts=*/true);
  Create({.name = "b"});
  MustApply("insert t 2");
  FlushAndCompact(/*compacts=*/true);
  Reopen();
  const auto with_ref = files();
  {
    const std::shared_ptr<Catalog> branch = Open("b");
    ASSERT_TRUE(branch->WaitForMemory().ok());
    EXPECT_THAT(ScanTexts(branch->Current(), "t", {.path = ScanPath::kColumnar}),
                ::testing::ElementsAre("1"));
  }
  Drop("b");
  CloseIdleRefs(*catalog_, absl::InfiniteDuration());
  ASSERT_TRUE(MaintainRefs(catalog_.get()).ok());
  EXPECT_LT(files(), with_ref);
}

TEST_F(RefIsolationTest, TheFormatIsRaisedOnlyWhileThereAreRefs) {
  EXPECT_EQ(Format(), "varve catalog, format 1");
  Create({.name = "q3", .is_tag = true, .lifetime = absl::Hours(1)});
  ASSERT_TRUE(MaintainRefs(catalog_.get()).ok());
  EXPECT_EQ(Format(), "varve catalog, format 2");
  ASSERT_TRUE(MaintainRefs(catalog_.get(), absl::Now() + absl::Hours(2)).ok());
  EXPECT_THAT(*catalog_->LatestState()->refs, IsEmpty());
  EXPECT_EQ(Format(), "varve catalog, format 1");
}

TEST_F(RefIsolationTest, ADroppedBranchTakesNoCommitEvenIfItsNameIsUsedAgain) {
  Create({.name = "b"});
  const std::shared_ptr<Catalog> old = Open("b");
  Create({.name = "b", .replaces = true});
  const absl::Status applied = old->Apply(ChangesOf(old->Current().relations(), "snapshot 1"));
  EXPECT_THAT(applied.ToString(), HasSubstr("merged or dropped"));
  EXPECT_THAT(old->Refresh().ToString(), HasSubstr("merged or dropped"));
  EXPECT_EQ(Open("b")->Current().last_snapshot(), 0);
}

TEST_F(RefIsolationTest, BranchesComeAndGoBesideAWriterAndMaintenance) {
  MustApply("create t a bigint; key a");
  std::atomic<bool> is_done = false;
  std::thread writer([&] {
    for (int row = 0; !is_done; ++row) {
      MustApply(StrCat("insert t ", row));
      if (row % 8 != 0) continue;
      FlushAndCompact(row % 16 == 0);
      EXPECT_TRUE(MaintainRefs(catalog_.get()).ok());
      CloseIdleRefs(*catalog_, absl::ZeroDuration());
    }
  });
  const auto use_branches = [&](const std::string& name) {
    for (int round = 0; round < 20; ++round) {
      Create({.name = name});
      const std::shared_ptr<Catalog> branch = Open(name);
      std::vector<std::string> rows = ScanTexts(branch->Current(), "t", {.path = ScanPath::kRow});
      EXPECT_TRUE(branch->Apply(ChangesOf(branch->Current().relations(), "insert t -1")).ok());
      rows.insert(rows.begin(), "-1");
      EXPECT_TRUE(branch->WaitForMemory().ok());
      EXPECT_EQ(ScanTexts(branch->Current(), "t", {.path = ScanPath::kColumnar}), rows);
      EXPECT_EQ(ScanTexts(branch->Current(), "t", {.path = ScanPath::kRow}), rows);
      Drop(name);
    }
  };
  std::thread other(use_branches, "a");
  use_branches("b");
  other.join();
  is_done = true;
  writer.join();
}

}  // namespace
}  // namespace varve
