// Merges of native transactions. tests/client/merge_test.py has those of the real client.

#include "refs/merge/merge.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/row_transaction.h"
#include "catalog/write_notes.h"
#include "lake/heal/heal.h"
#include "lake/retract/retraction.h"
#include "lake/transaction.h"
#include "refs/lifecycle.h"
#include "refs/merge/postcondition.h"
#include "refs/merge/shifts.h"
#include "refs/open_refs.h"
#include "tests/catalog/support/catalog_fixture.h"
#include "tests/lake/support/lake_script.h"

namespace varve {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;

using Step = std::function<absl::Status(Transaction&)>;
using Steps = std::vector<Step>;

Step OnTable(const std::string& name,
             const std::function<absl::Status(Transaction&, int64_t)>& act) {
  return [=](Transaction& tx) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const int64_t table, tx.FindTable(0, name));
    return act(tx, table);
  };
}
Step CreateStep(const std::string& name) {
  return [=](Transaction& tx) {
    const std::vector<ColumnDefinition> columns = {{.name = "i", .type = "int64"}};
    const std::string uuid = StrCat(kMainUuid.substr(0, 33), int{name[0]});  // the same in each run
    return tx.CreateTable(0, name, columns, {.uuid = uuid}).status();
  };
}
// Ten rows from `first` on.
Step AppendStep(const std::string& name, int first) {
  return OnTable(name, [=](Transaction& tx, int64_t table) {
    const DataFile file{.path = StrCat(first, ".parquet"),
                        .record_count = 10,
                        .file_size_bytes = 100,
                        .columns = {{.column_id = 1,
                                     .value_count = 10,
                                     .null_count = 0,
                                     .min_value = StrCat(first),
                                     .max_value = StrCat(first + 9)}}};
    return tx.RegisterDataFiles(table, {&file, 1}).status();
  });
}
Step InlineStep(const std::string& name, int value) {
  return OnTable(name, [=](Transaction& tx, int64_t table) {
    const std::vector<NullableText> row = {StrCat(value)};
    return tx.InsertInlined(table, {&row, 1}).status();
  });
}
// Of the first file of table t.
Step DeleteStep() {
  return OnTable("t", [](Transaction& tx, int64_t table) {
    const DeleteFile file{.path = "d.parquet", .delete_count = 2, .file_size_bytes = 10};
    return tx.RegisterDeleteFiles(table, {&file, 1}).status();
  });
}
Step AlterStep(const std::string& name, const std::string& column = "j") {
  return OnTable(name, [=](Transaction& tx, int64_t table) {
    return tx.AddColumn(table, {.name = column, .type = "int32"}).status();
  });
}
Step RenameStep(const std::string& name, const std::string& to) {
  return OnTable(name, [=](Transaction& tx, int64_t table) { return tx.RenameTable(table, to); });
}
Step DropStep(const std::string& name) {
  return OnTable(name, [](Transaction& tx, int64_t table) { return tx.DropTable(table); });
}

void RunSteps(Catalog* catalog, const Steps& steps) {
  for (const Step& step : steps) {
    absl::StatusOr<Transaction> transaction = BeginTransaction(catalog, {});
    ASSERT_TRUE(transaction.ok()) << transaction.status();
    ASSERT_EQ(step(*transaction), absl::OkStatus());
    ASSERT_EQ(transaction->Commit().status(), absl::OkStatus());
  }
}

// Every version, without the times of snapshots.
std::vector<std::string> UndatedRows(const ReadView& view) {
  std::vector<std::string> texts;
  for (const RelationRef& relation : view.relations().relations()) {
    ScanOptions options{.rows = ScanRows::kAllVersions};
    if (relation->id == kSnapshot) options.columns = {0, 2, 3, 4};
    for (const std::string& row : ScanTexts(view, relation->name, options)) {
      texts.push_back(StrCat(relation->name, " ", row));
    }
  }
  return texts;
}

class BranchMergeTest : public CatalogFixture {
 protected:
  using CatalogFixture::CatalogFixture;

  void SetUp() override {
    CatalogFixture::SetUp();
    RunSteps(catalog_.get(), base_);
  }

  void Branch(const Steps& steps) {
    ASSERT_TRUE(CreateRef(catalog_.get(), {.name = "b", .replaces = true}).ok());
    RunSteps(OpenRef(catalog_.get(), "b")->get(), steps);
  }
  absl::Status Merge(MergeRequest request = {}) {
    request.branch = "b";
    return MergeBranch(catalog_.get(), request).status();
  }

  void ExpectSerial(const Steps& on_main, const Steps& on_branch) {
    Branch(on_branch);
    RunSteps(catalog_.get(), on_main);
    ASSERT_EQ(Merge(), absl::OkStatus());
    CopyNewCatalog(dir_ / "serial", ducklake_version_);
    const std::unique_ptr<Catalog> serial = *Catalog::Open(dir_ / "serial");
    for (const Steps& steps : {base_, on_main, on_branch}) RunSteps(serial.get(), steps);
    EXPECT_THAT(UndatedRows(catalog_->Current()),
                ::testing::UnorderedElementsAreArray(UndatedRows(serial->Current())));
    EXPECT_THAT(FindingsIn(catalog_->Current()), IsEmpty());
    EXPECT_THAT(*catalog_->LatestState()->refs, IsEmpty());
  }

  void ExpectRefused(std::string_view message, const MergeRequest& request = {}) {
    const std::vector<std::string> before = Everything();
    EXPECT_THAT(std::string(MessageOf(Merge(request))), HasSubstr(message));
    EXPECT_EQ(Everything(), before);
  }

  // Table t has the id 1, and u the id 2.
  const Steps base_ = {CreateStep("t"), CreateStep("u"), AppendStep("t", 0), InlineStep("t", 10)};
  const Steps elsewhere_ = {CreateStep("m"), AppendStep("u", 500), AlterStep("u")};
  const Steps changes_ = {DeleteStep(),         InlineStep("t", 11),  AlterStep("t"),
                          CreateStep("n"),      AppendStep("n", 300), InlineStep("n", 7),
                          RenameStep("t", "r"), DropStep("n")};
};

class NewestBranchMergeTest : public BranchMergeTest {
 protected:
  NewestBranchMergeTest() : BranchMergeTest("1.1") {}
};

TEST(MergeShiftsTest, EveryIntegerColumnHasADecidedCounter) {
  for (const RelationRef& relation : BuiltinRelations()) {
    for (const ColumnSchema& column : relation->columns.columns()) {
      EXPECT_EQ(CounterOfColumn(column.name).has_value(), column.type.kind() == TypeKind::kInt64)
          << relation->name << "." << column.name;
    }
  }
}

TEST_F(BranchMergeTest, AFastForwardEqualsTheSerialRun) {
  ExpectSerial({}, changes_);
}

TEST_F(BranchMergeTest, ADivergedMergeEqualsTheSerialRun) {
  ExpectSerial(elsewhere_, changes_);
}

TEST_F(NewestBranchMergeTest, ADivergedMergeEqualsTheSerialRun) {
  ExpectSerial(elsewhere_, changes_);
}

TEST_F(BranchMergeTest, AppendsCombineTheirRowIdsAndBounds) {
  ExpectSerial({AppendStep("t", -100), InlineStep("t", 20), AppendStep("u", 900)},
               {AppendStep("t", 1000), InlineStep("t", 21), AppendStep("u", 80)});
}

TEST_F(BranchMergeTest, TheJumpOfANameThatIsUsedAgainIsTakenOut) {
  Branch({AlterStep("t"), CreateStep("n"), InlineStep("n", 1)});
  ExpectSerial({AppendStep("u", 500)}, changes_);
}

TEST_F(BranchMergeTest, ConflictsAreFoundWithoutTheListsOfChanges) {
  Branch({DeleteStep(), AlterStep("u", "k"), CreateStep("n")});
  RunSteps(catalog_.get(), {DeleteStep(), AlterStep("u"), RenameStep("u", "N")});
  RowTransaction expiry(catalog_.get());
  ASSERT_TRUE(expiry.Truncate(expiry.FindRelation("ducklake_snapshot_changes")).ok());
  ASSERT_TRUE(expiry.Commit().ok());
  ExpectRefused(
      "table main.n: main has taken the name main.n. "
      "table main.t: changed on both sides (branch: delete; main: delete): both sides have deleted "
      "from the same data file. "
      "table main.u: changed on both sides (branch: alter; main: alter, rename): both have changed "
      "its definition. ");
}

TEST_F(BranchMergeTest, ADropConflictsWithAnInsertUntilThatIsRetracted) {
  Branch({DropStep("t")});
  RunSteps(catalog_.get(), {AppendStep("t", 100)});
  ExpectRefused("(branch: drop; main: insert): main's changes would be lost");
  ASSERT_EQ(Retract(catalog_.get(), catalog_->Current().last_snapshot()).status(),
            absl::OkStatus());
  EXPECT_EQ(Merge(), absl::OkStatus());
  EXPECT_THAT(FindingsIn(catalog_->Current()), IsEmpty());
}

TEST_F(BranchMergeTest, ARepairOfStatisticsIsNoConflict) {
  MustApply("put file_column_stats 0 | 1 | 1 | - | 11 | 0 | 0 | 9 | - | -");
  Branch({AlterStep("t")});
  ASSERT_EQ(Heal(catalog_.get(), {}).status(), absl::OkStatus());
  EXPECT_EQ(Merge(), absl::OkStatus());
  EXPECT_THAT(FindingsIn(catalog_->Current()), IsEmpty());
}

// The planner is right, so the commits that the check must refuse are staged here.
TEST_F(BranchMergeTest, ThePostconditionRefusesWhatNeitherSideHasDone) {
  const ReadView base = catalog_->Current();
  const Postcondition no_change{.source = base,
                                .base_of = [&](int64_t) { return base; },
                                .id_on_target = [](int64_t object) { return object; },
                                .objects = {1}};
  const auto check = [&](const CommitView& commit) { return no_change.Check(commit); };
  const std::vector<std::pair<Step, std::string>> wrong = {
      {AppendStep("t", 100), "main.t would grow by 10 rows, not by 0"},
      {InlineStep("u", 1), "main.u would grow by 1 rows"},
      {DeleteStep(), "main.t would grow by -2 rows"},
      {AlterStep("t"), "main.t would have other columns"},
      {RenameStep("t", "r"), "main.t would not be the table that its writer knows"},
      {DropStep("u"), "main.u would be gone"}};
  for (const auto& [step, message] : wrong) {
    absl::StatusOr<Transaction> transaction = BeginTransaction(catalog_.get(), {.check = check});
    ASSERT_EQ(step(*transaction), absl::OkStatus());
    EXPECT_THAT(std::string(MessageOf(transaction->Commit().status())), HasSubstr(message));
  }
  EXPECT_EQ(catalog_->Current().last_snapshot(), base.last_snapshot());
}

TEST_F(BranchMergeTest, AFileThatBothSidesHaveExpiredIsScheduledOnce) {
  RunSteps(catalog_.get(), {DropStep("t")});
  Branch({AppendStep("u", 100)});
  for (Catalog* const side : {catalog_.get(), OpenRef(catalog_.get(), "b")->get()}) {
    ASSERT_EQ(
        side->Apply(ChangesOf(side->Current().relations(),
                              "erase data_file 1 | 0 @ 3\n"
                              "insert files_scheduled_for_deletion 0 | t/0.parquet | true | -")),
        absl::OkStatus());
  }
  ASSERT_EQ(Merge(), absl::OkStatus());
  EXPECT_EQ(Rows("ducklake_files_scheduled_for_deletion").size(), 1);
}

TEST_F(BranchMergeTest, AnInlinedTableThatMainHasDroppedIsMadeAgain) {
  Branch({InlineStep("t", 11)});
  MustApply("drop ducklake_inlined_data_1_1\nerase inlined_data_tables 1 | 1 @ 0");
  ASSERT_EQ(Merge(), absl::OkStatus());
  EXPECT_THAT(Rows("ducklake_inlined_data_1_1"),
              ::testing::ElementsAre(HasSubstr("11 | 5 | - | 11")));
  EXPECT_THAT(Rows("ducklake_inlined_data_tables"),
              ::testing::ElementsAre(HasSubstr("ducklake_inlined_data_1_1")));
}

TEST_F(BranchMergeTest, NotesGoWithTheLastBranch) {
  Branch({});
  RunSteps(catalog_.get(), {AppendStep("t", 100)});
  EXPECT_EQ(*ActsSince(*catalog_->LatestState(), 1, 0), Acts{Act::kInsert});
  ASSERT_EQ(Merge(), absl::OkStatus());
  ASSERT_TRUE(MaintainRefs(catalog_.get()).ok());
  RunSteps(catalog_.get(), {DeleteStep()});
  EXPECT_THAT(*ActsSince(*catalog_->LatestState(), 1, 0), IsEmpty());
  EXPECT_FALSE(*HasChangedSince(*catalog_->LatestState(), 0));
}

TEST_F(BranchMergeTest, AnOpenTransactionConflictsWithAnyOfItsSnapshots) {
  Branch({AlterStep("t"), AppendStep("u", 100)});
  absl::StatusOr<Transaction> open = BeginTransaction(catalog_.get(), {});
  ASSERT_TRUE(AppendStep("t", 200)(*open).ok());
  ASSERT_EQ(Merge(), absl::OkStatus());
  EXPECT_THAT(std::string(MessageOf(open->Commit().status())), HasSubstr("conflicts with"));
}

TEST_F(BranchMergeTest, ConditionsAreCheckedAndARepeatedMergeTellsItsSnapshots) {
  Branch({AppendStep("t", 100), AppendStep("t", 200)});
  RunSteps(catalog_.get(), {AppendStep("u", 300)});
  ExpectRefused("its head is snapshot 6, not the expected 5", {.expected_head = 5});
  ExpectRefused("no fast-forward", {.fast_forward_only = true});
  ASSERT_EQ(Merge({.expected_head = 6}), absl::OkStatus());
  const absl::StatusOr<MergeReport> again = MergeBranch(catalog_.get(), {.branch = "b"});
  ASSERT_TRUE(again.ok() && again->merged_earlier.has_value()) << again.status();
  EXPECT_EQ(std::pair(again->first_snapshot, again->last_snapshot), std::pair(6UL, 7UL));
}

TEST_F(BranchMergeTest, NeedsThePrivilegesOfAllItsSnapshots) {
  const auto holding = [](Privileges privileges) {
    return MergeRequest{.rights = {.everywhere = privilege::kSelect | privileges}};
  };
  Branch({AppendStep("t", 100), AppendStep("t", 200), RenameStep("u", "r"), DropStep("r")});
  ExpectRefused("may not write", holding(0));
  ExpectRefused("this needs INSERT", holding(privilege::kDrop));
  ExpectRefused("this needs DROP", holding(privilege::kInsert | privilege::kAlter));
  EXPECT_EQ(Merge(holding(privilege::kInsert | privilege::kDrop)), absl::OkStatus());
}

TEST_F(BranchMergeTest, ADeleteFileWithSnapshotNumbersNeedsAMergeByRows) {
  const Step delete_again = OnTable("t", [](Transaction& tx, int64_t table) {
    const DeleteFile file{.path = "e.parquet",
                          .delete_count = 3,
                          .file_size_bytes = 10,
                          .begin_snapshot = 5,
                          .partial_max = 6};
    return tx.RegisterDeleteFiles(table, {&file, 1}).status();
  });
  Branch({DeleteStep(), delete_again});
  RunSteps(catalog_.get(), {AppendStep("u", 600)});
  ExpectRefused("a delete file holds the branch's snapshot numbers");
}

}  // namespace
}  // namespace varve
