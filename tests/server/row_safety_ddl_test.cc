// ALTER, DROP and TRUNCATE concurrent with writers lose no acknowledged row.

#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "tests/server/row_safety_server.h"

namespace varve {
namespace {

constexpr std::array kReplacingDdl = {"ALTER TABLE t ADD c int",
                                      "ALTER TABLE t ADD c int NOT NULL DEFAULT 7",
                                      "ALTER TABLE t DROP spare",
                                      "ALTER TABLE t ALTER v SET NOT NULL",
                                      "ALTER TABLE t ALTER spare DROP NOT NULL",
                                      "ALTER TABLE t RENAME v TO w; ALTER TABLE t ADD v int",
                                      "DROP TABLE t",
                                      "DROP TABLE t; CREATE TABLE t (id int, v int)",
                                      "DROP SCHEMA s CASCADE"};
struct RivalWrite {
  const char* sql;
  const char* rows;  // afterwards
};
constexpr auto kRivalWrites =
    std::to_array<RivalWrite>({{"INSERT INTO t VALUES (3, 30)", "1 10 2 20 3 30"},
                               {"UPDATE t SET v = 11 WHERE id = 1", "1 11 2 20"},
                               {"DELETE FROM t WHERE id = 1", "2 20"}});
// Locks order DDL and writers, but cannot help one whose snapshot is older than the other's commit.
constexpr char kBeginStale[] =
    "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT id FROM t WHERE false";

// The parameter: whether the server writes to a shared log.
class ConcurrentDdlTest : public ::testing::TestWithParam<bool> {
 protected:
  void SetUp() override {
    ASSERT_EQ(OutcomeOf(ddl_, "SET search_path = s"), "");
    ASSERT_EQ(OutcomeOf(writer_, "SET search_path = s"), "");
    for (const PqConnection* client : {&ddl_, &writer_}) {
      PQsetNoticeProcessor(
          client->get(), [](void*, const char*) {}, nullptr);
    }
    Reset();
  }
  void Reset() {
    ASSERT_EQ(OutcomeOf(writer_, "ROLLBACK"), "");
    ASSERT_EQ(OutcomeOf(ddl_,
                        "ROLLBACK; CREATE SCHEMA IF NOT EXISTS s; DROP TABLE IF EXISTS t;"
                        "CREATE TABLE t (id int PRIMARY KEY, v int, spare int NOT NULL DEFAULT 0);"
                        "INSERT INTO t VALUES (1, 10), (2, 20)"),
              "");
  }
  std::string Rows() const { return OutcomeOf(writer_, "SELECT id, v FROM t ORDER BY id"); }

  TempDir dir_;
  RowSafetyServer served_{
      {.catalog = dir_ / "lake", .store = GetParam() ? StrCat("file:", dir_ / "store") : ""}};
  PqConnection ddl_ = served_.NewClient();
  PqConnection writer_ = served_.NewClient();
};

TEST_P(ConcurrentDdlTest, DdlFailsWhenAWriterCommitsFirst) {
  std::vector<std::string> statements(kReplacingDdl.begin(), kReplacingDdl.end());
  statements.emplace_back("TRUNCATE t");
  for (const std::string& ddl : statements) {
    for (const RivalWrite& write : kRivalWrites) {
      SCOPED_TRACE(StrCat(ddl, " / ", write.sql));
      ASSERT_EQ(OutcomeOf(ddl_, kBeginStale), "");
      ASSERT_EQ(OutcomeOf(writer_, write.sql), "");
      EXPECT_EQ(OutcomeOf(ddl_, ddl + "; COMMIT"), "40001");
      EXPECT_EQ(Rows(), write.rows);
      Reset();
    }
  }
}

TEST_P(ConcurrentDdlTest, AWriterFailsWhenDdlCommitsFirst) {
  for (const char* ddl : kReplacingDdl) {
    for (const RivalWrite& write : kRivalWrites) {
      SCOPED_TRACE(StrCat(ddl, " / ", write.sql));
      ASSERT_EQ(OutcomeOf(writer_, kBeginStale), "");
      ASSERT_EQ(OutcomeOf(ddl_, ddl), "");
      EXPECT_EQ(OutcomeOf(writer_, StrCat(write.sql, "; COMMIT")),
                std::string_view(ddl).starts_with("DROP SCHEMA") ? "42P01" : "40001");
      Reset();
    }
  }
}

TEST_P(ConcurrentDdlTest, RenamesAndEarlierTruncatesKeepAnInsert) {
  ASSERT_EQ(OutcomeOf(writer_, kBeginStale), "");
  ASSERT_EQ(OutcomeOf(ddl_, "TRUNCATE t; ALTER TABLE t RENAME spare TO other"), "");
  ASSERT_EQ(OutcomeOf(ddl_, "ALTER TABLE t RENAME TO u"), "");
  EXPECT_EQ(OutcomeOf(writer_, "INSERT INTO t VALUES (3, 30); COMMIT"), "");
  EXPECT_EQ(OutcomeOf(ddl_, "SELECT id, v, other FROM u"), "3 30 0");
}

TEST_P(ConcurrentDdlTest, WritesToOtherTablesAreNoConflict) {
  ASSERT_EQ(OutcomeOf(ddl_, "BEGIN; ALTER TABLE t ADD c int"), "");
  ASSERT_EQ(OutcomeOf(writer_, "CREATE TABLE u AS SELECT 5 AS i"), "");
  EXPECT_EQ(OutcomeOf(ddl_, "COMMIT"), "");
}

TEST_P(ConcurrentDdlTest, ANewTableSurvivesARenameToItsNameAndADropOfItsSchema) {
  for (const auto& [ddl, state] : {std::pair("ALTER TABLE t RENAME TO u", "23505"),
                                   std::pair("DROP SCHEMA s CASCADE", "40001")}) {
    ASSERT_EQ(OutcomeOf(ddl_, StrCat("BEGIN;", ddl)), "");
    ASSERT_EQ(OutcomeOf(writer_, "CREATE TABLE u AS SELECT 5 AS i"), "");
    EXPECT_EQ(OutcomeOf(ddl_, "COMMIT"), state);
    EXPECT_EQ(OutcomeOf(writer_, "SELECT * FROM u"), "5");
    ASSERT_EQ(OutcomeOf(writer_, "DROP TABLE u"), "");
  }
}

TEST_P(ConcurrentDdlTest, RollbacksDropNoSchemaThatHasRows) {
  ASSERT_EQ(OutcomeOf(ddl_, "BEGIN; SAVEPOINT p; DROP SCHEMA s CASCADE; ROLLBACK TO p; COMMIT"),
            "");
  EXPECT_EQ(Rows(), "1 10 2 20");
  ASSERT_EQ(OutcomeOf(ddl_, "BEGIN; CREATE SCHEMA fresh"), "");
  ASSERT_EQ(OutcomeOf(writer_, "CREATE TABLE fresh.u AS SELECT 5 AS i"), "");
  EXPECT_EQ(OutcomeOf(ddl_, "ROLLBACK; SELECT * FROM fresh.u"), "5");
}

TEST_P(ConcurrentDdlTest, AutocommitDdlSucceedsAmongBusyWritersAndKeepsTheirRows) {
  std::atomic<bool> is_done = false;
  std::atomic<int> next_id = 3;
  std::atomic<int> acknowledged = 2;
  const auto write = [&](bool in_block) {
    const PqConnection client = served_.NewClient();
    while (!is_done) {
      const std::string insert = StrCat("INSERT INTO s.t VALUES (", next_id++, ", 0)");
      const std::string outcome =
          OutcomeOf(client, in_block ? "BEGIN;" + insert + "; COMMIT" : insert);
      EXPECT_EQ(outcome, "");
      acknowledged += outcome.empty() ? 1 : 0;
    }
  };
  std::array writers = {std::thread(write, false), std::thread(write, false),
                        std::thread(write, true), std::thread(write, true)};
  for (int i = 0; i < 10; ++i) {
    for (const int before = next_id; next_id < before + 8;) {
      std::this_thread::yield();
    }
    EXPECT_EQ(OutcomeOf(ddl_, "ALTER TABLE t ADD c int DEFAULT 1"), "");
    const PqResult extended(
        PQexecParams(ddl_.get(), "ALTER TABLE t DROP c", 0, nullptr, nullptr, nullptr, nullptr, 0));
    EXPECT_EQ(StateOf(extended), "");
  }
  is_done = true;
  for (std::thread& writer : writers) {
    writer.join();
  }
  EXPECT_EQ(OutcomeOf(ddl_, "SELECT count(*) FROM t"), StrCat(acknowledged.load()));
}

TEST_P(ConcurrentDdlTest, SimultaneousBlocksBothSucceed) {
  for (int round = 0; round < 30; ++round) {
    std::thread alter(
        [&] { EXPECT_EQ(OutcomeOf(ddl_, "BEGIN; ALTER TABLE t ADD c int; COMMIT"), ""); });
    EXPECT_EQ(OutcomeOf(writer_, "BEGIN; INSERT INTO t VALUES (3, 30); COMMIT"), "");
    alter.join();
    EXPECT_EQ(Rows(), "1 10 2 20 3 30");
    Reset();
  }
}

INSTANTIATE_TEST_SUITE_P(LocalAndSharedLog, ConcurrentDdlTest, ::testing::Bool());

}  // namespace
}  // namespace varve
