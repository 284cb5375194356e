// No kind of retention hides a conflict from a DuckLake client (catalog/conflict_history.h).

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <string>

#include "catalog/upkeep/excise.h"
#include "catalog/upkeep/expire.h"
#include "catalog/upkeep/gc.h"
#include "tests/server/row_safety_server.h"

namespace varve {
namespace {

enum class RetentionPath : uint8_t { kGc, kExpire, kClient };

class HiddenConflictTest : public ::testing::TestWithParam<RetentionPath> {
 protected:
  void SetUp() override { ASSERT_EQ(OutcomeOf(rival_, NewSnapshotSql(1, "inlined_insert:1")), ""); }

  void BeginAtSnapshot1() {
    ASSERT_EQ(OutcomeOf(client_,
                        "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT max(snapshot_id) FROM "
                        "ducklake_snapshot"),
              "1");
  }
  void CommitSnapshots2And3() {
    ASSERT_EQ(OutcomeOf(rival_, NewSnapshotSql(2, "deleted_from_table:1")), "");
    ASSERT_EQ(OutcomeOf(rival_, NewSnapshotSql(3, "inlined_insert:1")), "");
  }
  void ExpireSnapshot2() {
    Catalog* const catalog = served_.catalog().get();
    switch (GetParam()) {
      case RetentionPath::kGc:
        ASSERT_TRUE(ApplyGc(catalog, {.keep_last = 1}).ok());
        ASSERT_TRUE(Excise(catalog).ok());
        break;
      case RetentionPath::kExpire:
        ASSERT_TRUE(Expire(catalog, std::array<SnapshotId, 1>{2}).ok());
        break;
      case RetentionPath::kClient:
        ASSERT_EQ(OutcomeOf(rival_,
                            "DELETE FROM ducklake_snapshot WHERE snapshot_id = 2;"
                            "DELETE FROM ducklake_snapshot_changes WHERE snapshot_id = 2"),
                  "");
    }
    ASSERT_EQ(OutcomeOf(rival_, "SELECT 1 FROM ducklake_snapshot WHERE snapshot_id = 2"), "");
  }
  std::string BeginRetry() {
    return OutcomeOf(
        client_, "BEGIN; SELECT changes_made FROM ducklake_snapshot_changes WHERE snapshot_id > 1");
  }
  std::string CommitRetry() {
    return OutcomeOf(client_, NewSnapshotSql(4, "inlined_insert:1") + "COMMIT");
  }

  TempDir dir_;
  RowSafetyServer served_{{.catalog = dir_ / "lake"}};
  PqConnection client_ = served_.NewClient();
  PqConnection rival_ = served_.NewClient();
};

TEST_P(HiddenConflictTest, TheRetryOfAnOpenTransactionSeesAllChanges) {
  BeginAtSnapshot1();
  CommitSnapshots2And3();
  ExpireSnapshot2();
  ASSERT_EQ(OutcomeOf(client_, "ROLLBACK"), "");
  EXPECT_EQ(BeginRetry(), "deleted_from_table:1 inlined_insert:1");
  EXPECT_EQ(CommitRetry(), "");
}

TEST_P(HiddenConflictTest, ARetryThatMissesChangesIsRefusedForGood) {
  CommitSnapshots2And3();
  ExpireSnapshot2();
  EXPECT_EQ(BeginRetry(), "inlined_insert:1");
  EXPECT_EQ(CommitRetry(), "40001");
  EXPECT_THAT(PQerrorMessage(client_.get()),
              ::testing::Not(::testing::ContainsRegex("conflict|concurrent|unique|primary key")));
}

TEST_P(HiddenConflictTest, ARetryThatMayMissFilesIsRefused) {
  BeginAtSnapshot1();
  CommitSnapshots2And3();
  ExpireSnapshot2();
  ASSERT_EQ(OutcomeOf(client_, "ROLLBACK"), "");
  BeginRetry();
  ASSERT_EQ(
      OutcomeOf(client_, "SELECT data_file_id FROM ducklake_delete_file WHERE begin_snapshot > 1"),
      "");
  EXPECT_EQ(CommitRetry(), "40001");
}

TEST_P(HiddenConflictTest, HeldChangesGoWithTheNextExcision) {
  BeginAtSnapshot1();
  CommitSnapshots2And3();
  ExpireSnapshot2();
  ASSERT_EQ(OutcomeOf(client_, "COMMIT"), "");
  ASSERT_TRUE(Excise(served_.catalog().get()).ok());
  EXPECT_EQ(BeginRetry(), "inlined_insert:1");
}

INSTANTIATE_TEST_SUITE_P(EachPath, HiddenConflictTest,
                         ::testing::Values(RetentionPath::kGc, RetentionPath::kExpire,
                                           RetentionPath::kClient));

}  // namespace
}  // namespace varve
