#include "lake/client/client_kind.h"

#include <gtest/gtest.h>

#include <initializer_list>
#include <string_view>

namespace varve {
namespace {

constexpr std::string_view kBeginOfDuckDb = "BEGIN TRANSACTION ISOLATION LEVEL REPEATABLE READ";
constexpr std::string_view kSetOfDuckDb20 = "\nSET LOCAL extra_float_digits = 3";
constexpr std::string_view kSnapshotAtNow =
    R"(INSERT INTO "public".ducklake_snapshot VALUES (7, NOW(), 1, 2, 3))";
constexpr std::string_view kSnapshotAtClock =
    R"(INSERT INTO "public".ducklake_snapshot VALUES (7, clock_timestamp(), 1, 2, 3))";

ClientKind KindAfter(std::initializer_list<std::string_view> statements) {
  ClientRecognizer client;
  for (const std::string_view statement : statements) client.NoteStatement(statement);
  return client.kind();
}

TEST(ClientRecognizer, TellsTheReleasesOfDuckDbApart) {
  EXPECT_EQ(KindAfter({kBeginOfDuckDb, kSnapshotAtNow, "COMMIT"}), ClientKind::kDuckDb15);
  // DuckDB 2.0.0 inserts its snapshot as 1.5 does, and 2.0.1 reads the clock.
  for (const std::string_view snapshot : {kSnapshotAtNow, kSnapshotAtClock}) {
    EXPECT_EQ(KindAfter({kBeginOfDuckDb, kSetOfDuckDb20, snapshot, "COMMIT"}),
              ClientKind::kDuckDb20);
  }
}

TEST(ClientRecognizer, TakesNoOtherClientForDuckDb15) {
  EXPECT_EQ(KindAfter({"BEGIN", kSnapshotAtNow, "COMMIT"}), ClientKind::kUnknown);
  EXPECT_EQ(KindAfter({kBeginOfDuckDb, kSnapshotAtClock, "COMMIT"}), ClientKind::kUnknown);

  ClientRecognizer client;
  client.NoteStatement(kBeginOfDuckDb);
  client.NoteStatement("SELECT $1");
  client.NoteParameters();
  client.NoteStatement(kSnapshotAtNow);
  EXPECT_FALSE(client.is_duckdb());
  EXPECT_EQ(client.kind(), ClientKind::kUnknown);
}

TEST(ClientRecognizer, JudgesEachTransactionOfAPooledConnectionByItself) {
  for (const std::string_view end : {"COMMIT", "ROLLBACK"}) {
    EXPECT_EQ(KindAfter({kBeginOfDuckDb, kSnapshotAtNow, end, kBeginOfDuckDb, kSetOfDuckDb20,
                         kSnapshotAtNow}),
              ClientKind::kDuckDb20);
    EXPECT_EQ(KindAfter({kBeginOfDuckDb, kSetOfDuckDb20, end, kBeginOfDuckDb, kSnapshotAtNow}),
              ClientKind::kDuckDb15);
    EXPECT_EQ(KindAfter({kBeginOfDuckDb, end, "BEGIN", kSnapshotAtNow}), ClientKind::kUnknown);
  }
}

}  // namespace
}  // namespace varve
