// A server that stops or steps down answers the queries that follow the commit of a flush.

#include <gtest/gtest.h>

#include <string>
#include <thread>

#include "absl/time/clock.h"
#include "tests/server/row_safety_server.h"

namespace varve {
namespace {

class FlushFollowUpTest : public ::testing::Test {
 protected:
  // Leaves a flush open that empties a superseded inlined table.
  void SetUp() override {
    ASSERT_EQ(OutcomeOf(flusher_,
                        "CREATE TABLE ducklake_inlined_data_1_1 (row_id int8, begin_snapshot int8, "
                        "end_snapshot int8);"
                        "CREATE TABLE ducklake_inlined_data_1_2 (LIKE ducklake_inlined_data_1_1);"
                        "INSERT INTO ducklake_inlined_data_1_1 VALUES (0, 0, NULL)"),
              "");
    ASSERT_EQ(OutcomeOf(flusher_, "BEGIN; DELETE FROM ducklake_inlined_data_1_1;" +
                                      NewSnapshotSql(1, "inline_flush:1")),
              "");
  }
  // Gives a server that would close connections too early the time to do so.
  static void Hesitate() { absl::SleepFor(absl::Milliseconds(300)); }
  void ExpectCleanupSucceeds() {
    Hesitate();
    EXPECT_EQ(OutcomeOf(pooled_, "SELECT count(*) FROM ducklake_inlined_data_1_1"), "0");
    EXPECT_EQ(OutcomeOf(writer_.NewClient(), "DROP TABLE ducklake_inlined_data_1_1"), "");
    EXPECT_EQ(OutcomeOf(flusher_, "SELECT max(snapshot_id) FROM ducklake_snapshot"), "1");
  }
  std::thread StartDrain() {
    return std::thread([this] { writer_.server->Drain(absl::InfiniteDuration()); });
  }

  TempDir dir_;
  std::string store_ = StrCat("file:", dir_ / "store");
  RowSafetyServer writer_{{.catalog = dir_ / "writer", .store = store_}};
  PqConnection flusher_ = writer_.NewClient();
  PqConnection pooled_ = writer_.NewClient();
};

TEST_F(FlushFollowUpTest, ShutdownBeforeTheCommit) {
  std::thread drain = StartDrain();
  Hesitate();
  EXPECT_EQ(OutcomeOf(flusher_, "COMMIT"), "");
  ExpectCleanupSucceeds();
  drain.join();
  EXPECT_EQ(OutcomeOf(pooled_, "SELECT 1"), "disconnected");
}

TEST_F(FlushFollowUpTest, ShutdownAfterTheCommitEndsThoughClientsKeepFlushing) {
  ASSERT_EQ(OutcomeOf(flusher_, "COMMIT"), "");
  std::thread drain = StartDrain();
  ExpectCleanupSucceeds();
  std::string outcome;
  for (int id = 2; outcome.empty(); ++id) {
    outcome = OutcomeOf(flusher_, NewSnapshotSql(id, "inline_flush:1"));
  }
  EXPECT_EQ(outcome, "57P01");
  drain.join();
}

TEST_F(FlushFollowUpTest, PromotionOfAFollower) {
  const RowSafetyServer follower({.catalog = dir_ / "follower", .store = store_, .follows = true});
  ASSERT_EQ(OutcomeOf(flusher_, "COMMIT"), "");
  std::thread promote(
      [&] { EXPECT_EQ(OutcomeOf(follower.NewClient(), "CALL varve.promote()"), ""); });
  ExpectCleanupSucceeds();
  promote.join();
  EXPECT_NE(OutcomeOf(pooled_, "CREATE TABLE t (i int)"), "");  // the old writer notices
  Hesitate();
  EXPECT_EQ(OutcomeOf(flusher_, "SELECT max(snapshot_id) FROM ducklake_snapshot"), "1");
  while (OutcomeOf(flusher_, "SELECT 1") != "disconnected") {
    Hesitate();
  }
}

}  // namespace
}  // namespace varve
