#include "catalog/row_transaction.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "base/strings.h"
#include "catalog/bootstrap.h"
#include "catalog/catalog_state.h"
#include "catalog/pins.h"
#include "catalog/recent_commits.h"
#include "catalog/retained_cache.h"
#include "tests/catalog/support/catalog_fixture.h"
#include "tests/catalog/support/feed_truncation.h"
#include "tests/catalog/support/table_client.h"
#include "tests/seed.h"

namespace varve {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class RowTransactionTest : public CatalogFixture {
 protected:
  // Table 1 with two files, the first of which ended; and its statistics.
  void SetUp() override {
    CatalogFixture::SetUp();
    ASSERT_TRUE(RunAndCommit(catalog_.get(), R"(
      snapshot 1
      insert ducklake_table 1 | - | 1 | - | 0 | orders
      insert ducklake_table_stats 1 | 10 | 10 | 100
      insert ducklake_data_file 1 | 1 | 1 | - | - | a.parquet
      insert ducklake_data_file 2 | 1 | 1 | - | - | b.parquet
    )")
                    .ok());
    ASSERT_TRUE(RunAndCommit(catalog_.get(), R"(
      snapshot 2
      update ducklake_data_file 1 | 1 | 1 | - | - | a.parquet => 1 | 1 | 1 | 2 | - | a.parquet
    )")
                    .ok());
  }

  // The first columns of each row.
  static std::vector<std::string> Short(std::vector<std::string> rows, size_t columns = 4) {
    for (std::string& row : rows) {
      size_t end = 0;
      for (size_t i = 0; i < columns && end != std::string::npos; ++i) {
        end = row.find(" |", end + 1);
      }
      row = row.substr(0, end);
    }
    return rows;
  }
};

// --- Reading -------------------------------------------------------------------------------------

TEST_F(RowTransactionTest, ShowsATableAsADatabaseWouldHaveIt) {
  TableClient client(catalog_.get());
  EXPECT_THAT(Short(client.Table("ducklake_data_file")),
              ElementsAre("1 | 1 | 1 | 2", "2 | 1 | 1 | -"));
  EXPECT_THAT(Short(client.Table("ducklake_data_file", ScanRows::kVisible)),
              ElementsAre("2 | 1 | 1 | -"));
  EXPECT_THAT(Short(client.Table("ducklake_data_file", ScanRows::kVisible, 1)),
              ElementsAre("1 | 1 | 1 | 2", "2 | 1 | 1 | -"));
}

TEST_F(RowTransactionTest, SeesItsOwnChangesInTheirPlaces) {
  TableClient client(catalog_.get());
  ASSERT_TRUE(client
                  .Run(R"(
    insert ducklake_table 0 | - | 0 | - | 0 | first
    insert ducklake_table 2 | - | 2 | - | 0 | last
    delete ducklake_data_file 1 | 1 | 1 | 2 | - | a.parquet
    update ducklake_data_file 2 | 1 | 1 | - | - | b.parquet => 2 | 1 | 1 | 2 | - | b.parquet
    insert ducklake_data_file 3 | 1 | 2 | - | - | c.parquet
    update ducklake_data_file 3 | 1 | 2 | - | - | c.parquet => 4 | 1 | 2 | - | - | d.parquet
  )")
                  .ok());
  EXPECT_THAT(Short(client.Table("ducklake_table"), 1), ElementsAre("0", "1", "2"));
  EXPECT_THAT(Short(client.Table("ducklake_data_file")),
              ElementsAre("2 | 1 | 1 | 2", "4 | 1 | 2 | -"));
  EXPECT_THAT(Short(client.Table("ducklake_data_file", ScanRows::kVisible, 1)),
              ElementsAre("2 | 1 | 1 | 2"));
  // Nobody else does.
  EXPECT_THAT(Rows("ducklake_table"), SizeIs(1));
}

TEST_F(RowTransactionTest, AScanShowsWhatWasThereWhenItBegan) {
  TableClient client(catalog_.get());
  ASSERT_TRUE(client.Run("insert ducklake_table 2 | - | 2 | - | 0 | t").ok());
  RowTransaction& transaction = client.transaction();
  const RelationRef table = transaction.FindRelation("ducklake_table");
  auto scan = transaction.Scan(
      table, {.rows = ScanRows::kRetainedVersions, .with_handles = true, .batch_rows = 1});
  ASSERT_TRUE(scan.ok());

  // Every row it meets gets a successor, which it does not meet.
  ScanBatch batch;
  int rows = 0;
  while (*(*scan)->Next(&batch)) {
    ASSERT_EQ(batch.num_rows(), 1U);
    ++rows;
    Row row(table->columns.num_columns());
    row.Set(0, Datum::Int64(100 + batch.columns.column(0).at(0).int64_value()));
    row.Set(2, Datum::Int64(2));
    ASSERT_TRUE(transaction.Insert(table, row.values()).ok());
    ASSERT_TRUE(
        transaction.Delete(table, {.handle = batch.handles[0], .begin = batch.begins[0]}).ok());
  }
  EXPECT_EQ(rows, 2);
  EXPECT_THAT(Short(client.Table("ducklake_table"), 1), ElementsAre("101", "102"));
}

TEST_F(RowTransactionTest, ChildrenAreVisibleWithTheirParents) {
  ASSERT_TRUE(RunAndCommit(catalog_.get(), R"(
    insert ducklake_file_column_stats 1 | 1 | 1 | 10
    insert ducklake_file_column_stats 2 | 1 | 1 | 20
  )")
                  .ok());
  TableClient client(catalog_.get());
  EXPECT_THAT(Short(client.Table("ducklake_file_column_stats", ScanRows::kVisible), 1),
              ElementsAre("2"));
  ASSERT_TRUE(client
                  .Run(R"(
    delete ducklake_data_file 2 | 1 | 1 | - | - | b.parquet
    insert ducklake_data_file 3 | 1 | 2 | - | - | c.parquet
    insert ducklake_file_column_stats 3 | 1 | 1 | 30
    insert ducklake_file_column_stats 4 | 1 | 1 | 40
  )")
                  .ok());
  EXPECT_THAT(Short(client.Table("ducklake_file_column_stats", ScanRows::kVisible), 1),
              ElementsAre("3"));
  EXPECT_THAT(Short(client.Table("ducklake_file_column_stats"), 1),
              ElementsAre("1", "2", "3", "4"));
}

TEST_F(RowTransactionTest, ReadCommittedGoesOnToTheLatestState) {
  TableClient client(catalog_.get());
  ASSERT_TRUE(client.Run("insert ducklake_table 2 | - | 2 | - | 0 | mine").ok());
  ASSERT_TRUE(
      RunAndCommit(catalog_.get(), "insert ducklake_table 3 | - | 2 | - | 0 | theirs").ok());
  EXPECT_THAT(Short(client.Table("ducklake_table"), 1), ElementsAre("1", "2"));
  ASSERT_TRUE(client.transaction().Refresh().ok());
  EXPECT_THAT(Short(client.Table("ducklake_table"), 1), ElementsAre("1", "2", "3"));
  EXPECT_TRUE(client.Commit().ok());
}

// --- Keys ----------------------------------------------------------------------------------------

TEST_F(RowTransactionTest, AKeyThatIsThereFailsAtOnceInPostgresWords) {
  TableClient client(catalog_.get());
  const absl::Status status = client.Run("snapshot 2");
  EXPECT_EQ(status.message(),
            "duplicate key value violates unique constraint \"ducklake_snapshot_pkey\"");
  const std::optional<DuplicateKey> key = DuplicateKeyOf(status);
  ASSERT_TRUE(key.has_value());
  EXPECT_EQ(key->table, "ducklake_snapshot");
  EXPECT_EQ(key->constraint, "ducklake_snapshot_pkey");
  EXPECT_EQ(key->detail, "Key (snapshot_id)=(2) already exists.");

  // The id of a file is a key whatever its table; a deleted one is free again.
  EXPECT_EQ(DuplicateKeyOf(client.Run("insert ducklake_data_file 2 | 7 | 2"))->detail,
            "Key (data_file_id)=(2) already exists.");
  EXPECT_TRUE(client
                  .Run(R"(
    delete ducklake_data_file 2 | 1 | 1 | - | - | b.parquet
    insert ducklake_data_file 2 | 7 | 2
  )")
                  .ok());
  EXPECT_EQ(DuplicateKeyOf(client.Run("insert ducklake_data_file 2 | 8 | 2"))->constraint,
            "ducklake_data_file_pkey");
  EXPECT_TRUE(client.Commit().ok());
  EXPECT_THAT(Short(Rows("ducklake_data_file"), 2), ElementsAre("2 | 7"));
}

TEST_F(RowTransactionTest, TheSecondToCommitASnapshotHearsOfItsKey) {
  TableClient first(catalog_.get());
  TableClient second(catalog_.get());
  ASSERT_TRUE(first.Run("snapshot 3").ok());
  ASSERT_TRUE(second.Run("snapshot 3").ok());
  EXPECT_TRUE(first.Commit().ok());
  const absl::Status status = second.Commit();
  EXPECT_TRUE(absl::IsAlreadyExists(status)) << status;
  EXPECT_EQ(DuplicateKeyOf(status)->constraint, "ducklake_snapshot_pkey");
}

TEST_F(RowTransactionTest, AnIdTakenMeanwhileIsADuplicateAtCommit) {
  TableClient first(catalog_.get());
  TableClient second(catalog_.get());
  ASSERT_TRUE(first.Run("insert ducklake_data_file 3 | 1 | 2").ok());
  ASSERT_TRUE(second.Run("insert ducklake_data_file 3 | 4 | 2").ok());
  EXPECT_TRUE(first.Commit().ok());
  const absl::Status status = second.Commit();
  ASSERT_TRUE(DuplicateKeyOf(status).has_value()) << status;
  EXPECT_EQ(DuplicateKeyOf(status)->detail, "Key (data_file_id)=(3) already exists.");
}

// --- Changing ------------------------------------------------------------------------------------

TEST_F(RowTransactionTest, AnyColumnMayChange) {
  ASSERT_TRUE(RunAndCommit(catalog_.get(), R"(
    update ducklake_data_file 1 | 1 | 1 | 2 | - | a.parquet => 1 | 9 | 0 | - | - | moved.parquet
    update ducklake_table_stats 1 | 10 | 10 | 100 => 9 | 11 | 12 | 13
  )")
                  .ok());
  const std::vector<std::string> files = {"2 | 1 | 1 | -", "1 | 9 | 0 | -"};
  EXPECT_EQ(Short(TableClient(catalog_.get()).Table("ducklake_data_file")), files);
  EXPECT_THAT(Rows("ducklake_table_stats"), ElementsAre("9 | 11 | 12 | 13"));
  Reopen();
  EXPECT_EQ(Short(TableClient(catalog_.get()).Table("ducklake_data_file")), files);
}

TEST_F(RowTransactionTest, ARowIsChangedOnceByItsName) {
  RowTransaction transaction(catalog_.get());
  const RelationRef table = transaction.FindRelation("ducklake_table");
  auto scan = transaction.Scan(table, {.with_handles = true});
  ScanBatch batch;
  ASSERT_TRUE(*(*scan)->Next(&batch));
  const RowVersion version{.handle = batch.handles[0], .begin = batch.begins[0]};
  Row row(table->columns.num_columns());
  row.Set(0, Datum::Int64(1));
  row.Set(2, Datum::Int64(1));
  EXPECT_TRUE(transaction.Update(table, version, row.values()).ok());
  EXPECT_TRUE(absl::IsNotFound(transaction.Update(table, version, row.values())));
  EXPECT_TRUE(absl::IsNotFound(transaction.Delete(table, version)));
}

TEST_F(RowTransactionTest, WhatWasChangedSinceAbortsTheCommit) {
  TableClient first(catalog_.get());
  TableClient second(catalog_.get());
  TableClient third(catalog_.get());
  ASSERT_TRUE(first.Run("update ducklake_table_stats 1 | 10 | 10 | 100 => 1 | 11 | 11 | 110").ok());
  ASSERT_TRUE(
      second.Run("update ducklake_table_stats 1 | 10 | 10 | 100 => 1 | 12 | 12 | 120").ok());
  ASSERT_TRUE(third.Run("delete ducklake_table_stats 1 | 10 | 10 | 100").ok());
  EXPECT_TRUE(first.Commit().ok());
  for (TableClient* const late : {&second, &third}) {
    const absl::Status status = late->Commit();
    EXPECT_TRUE(absl::IsAborted(status)) << status;
    EXPECT_THAT(std::string(status.message()),
                HasSubstr("could not serialize access due to concurrent update"));
  }
  EXPECT_THAT(Rows("ducklake_table_stats"), ElementsAre("1 | 11 | 11 | 110"));
}

TEST_F(RowTransactionTest, TakesWhatDuckLakesClientsWrite) {
  // ALTER and RENAME in one transaction leave two live rows of a table; a partitioning that was
  // replaced in the transaction that made it ends where it begins, as does a column's first name.
  ASSERT_TRUE(RunAndCommit(catalog_.get(), R"(
    snapshot 3
    update ducklake_table 1 | - | 1 | - | 0 | orders => 1 | - | 1 | 3 | 0 | orders
    insert ducklake_table 1 | - | 3 | - | 0 | orders
    insert ducklake_table 1 | - | 3 | - | 0 | bills
    insert ducklake_partition_info 5 | 1 | 3 | 3
    insert ducklake_partition_info 6 | 1 | 3 | -
    insert ducklake_column 1 | 3 | 3 | 1 | 0 | a | int32
    insert ducklake_column 1 | 3 | - | 1 | 0 | b | int32
  )")
                  .ok());
  const auto check = [&] {
    TableClient client(catalog_.get());
    EXPECT_THAT(Short(client.Table("ducklake_table"), 6),
                ElementsAre("1 | - | 1 | 3 | 0 | orders", "1 | - | 3 | - | 0 | orders",
                            "1 | - | 3 | - | 0 | bills"));
    EXPECT_THAT(client.Table("ducklake_partition_info"),
                ElementsAre("5 | 1 | 3 | 3", "6 | 1 | 3 | -"));
    EXPECT_THAT(Short(client.Table("ducklake_column"), 6),
                ElementsAre("1 | 3 | 3 | 1 | 0 | a", "1 | 3 | - | 1 | 0 | b"));
  };
  ASSERT_TRUE(catalog_->WaitForMemory().ok());
  check();
  Reopen();
  ASSERT_TRUE(catalog_->WaitForMemory().ok());
  check();
  // Each of them can still be told from the other.
  ASSERT_TRUE(RunAndCommit(catalog_.get(), R"(
    snapshot 4
    update ducklake_table 1 | - | 3 | - | 0 | bills => 1 | - | 3 | 4 | 0 | bills
    delete ducklake_table 1 | - | 3 | - | 0 | orders
  )")
                  .ok());
  EXPECT_THAT(Short(TableClient(catalog_.get()).Table("ducklake_table"), 6),
              ElementsAre("1 | - | 1 | 3 | 0 | orders", "1 | - | 3 | 4 | 0 | bills"));
}

TEST_F(RowTransactionTest, EqualRowsOfUnversionedTablesAreKeptApart) {
  ASSERT_TRUE(RunAndCommit(catalog_.get(), R"(
    insert ducklake_table_stats 1 | 20 | 20 | 200
    insert ducklake_table_stats 1 | 30 | 30 | 300
  )")
                  .ok());
  ASSERT_TRUE(RunAndCommit(catalog_.get(), R"(
    delete ducklake_table_stats 1 | 10 | 10 | 100
    insert ducklake_table_stats 1 | 40 | 40 | 400
    insert ducklake_table_stats 1 | 50 | 50 | 500
    update ducklake_table_stats 1 | 30 | 30 | 300 => 1 | 31 | 31 | 310
  )")
                  .ok());
  EXPECT_THAT(TableClient(catalog_.get()).Table("ducklake_table_stats"),
              ::testing::UnorderedElementsAre("1 | 20 | 20 | 200", "1 | 31 | 31 | 310",
                                              "1 | 40 | 40 | 400", "1 | 50 | 50 | 500"));
}

TEST_F(RowTransactionTest, NothingReachesBeyondTheNextSnapshot) {
  for (const char* const rows : {"insert ducklake_table 2 | - | 4 | - | 0 | t",
                                 "insert ducklake_table 2 | - | 4 | - | 0 | t\nsnapshot 3"}) {
    EXPECT_TRUE(absl::IsFailedPrecondition(RunAndCommit(catalog_.get(), rows))) << rows;
  }
  EXPECT_TRUE(
      RunAndCommit(catalog_.get(), "insert ducklake_table 2 | - | 3 | - | 0 | t\nsnapshot 3").ok());
}

TEST_F(RowTransactionTest, ExpiryDeletesSnapshotsButTheLastAndThePinned) {
  EXPECT_TRUE(absl::IsFailedPrecondition(RunAndCommit(
      catalog_.get(), "delete ducklake_snapshot 2 | 2026-01-01 00:00:00+00 | 0 | 100 | 100")));
  ASSERT_TRUE(PlacePin(catalog_.get(), {.name = "audit", .snapshot = 1}).ok());
  const std::string expiry = R"(
    delete ducklake_snapshot 1 | 2026-01-01 00:00:00+00 | 0 | 100 | 100
    delete ducklake_snapshot_changes 1
    delete ducklake_data_file 1 | 1 | 1 | 2 | - | a.parquet
  )";
  const absl::Status pinned = RunAndCommit(catalog_.get(), expiry);
  EXPECT_TRUE(absl::IsFailedPrecondition(pinned));
  EXPECT_THAT(std::string(pinned.message()), HasSubstr("audit"));
  ASSERT_TRUE(RemovePin(catalog_.get(), "audit").ok());
  EXPECT_TRUE(RunAndCommit(catalog_.get(), expiry).ok());
  EXPECT_TRUE(absl::IsNotFound(catalog_->At(1).status()));
  // An id that was given up does not come back.
  EXPECT_TRUE(absl::IsFailedPrecondition(RunAndCommit(catalog_.get(), "snapshot 1")));
}

TEST_F(RowTransactionTest, WhatNoSnapshotShowsAnyMoreIsGone) {
  // File 1 lived from snapshot 1 to 2.
  ASSERT_TRUE(RunAndCommit(catalog_.get(), R"(
    delete ducklake_snapshot 1 | 2026-01-01 00:00:00+00 | 0 | 100 | 100
  )")
                  .ok());
  EXPECT_THAT(Short(TableClient(catalog_.get()).Table("ducklake_data_file"), 1), ElementsAre("2"));
}

// The list of retained snapshots follows the change log.
TEST_F(RowTransactionTest, KnowsWhatIsRetainedAfterEveryCommit) {
  std::mt19937_64 random(TestSeed());
  std::vector<SnapshotId> snapshots = {0, 1, 2};
  for (int i = 0; i < 200; ++i) {
    if (random() % 3 == 0 && snapshots.size() > 1) {
      const size_t gone = random() % (snapshots.size() - 1);
      const std::string row = TableClient(catalog_.get()).Table("ducklake_snapshot")[gone];
      ASSERT_TRUE(RunAndCommit(catalog_.get(), StrCat("delete ducklake_snapshot ", row)).ok());
      snapshots.erase(snapshots.begin() + static_cast<std::ptrdiff_t>(gone));
    } else {
      snapshots.push_back(snapshots.back() + 1 + random() % 3);
      ASSERT_TRUE(RunAndCommit(catalog_.get(), StrCat("snapshot ", snapshots.back())).ok());
    }
    if (random() % 4 == 0) TruncateFeed(catalog_.get(), catalog_->LatestState()->csn);
    if (random() % 4 == 0) {
      continue;  // nobody asks
    }
    const auto retained = catalog_->listener<RetainedCache>().Find(*catalog_->LatestState());
    ASSERT_TRUE(retained.ok()) << retained.status();
    ASSERT_EQ((*retained)->snapshots(), snapshots) << "commit " << i;
  }
}

TEST_F(RowTransactionTest, DeletesManyRows) {
  constexpr int kRows = 3'000;
  std::string inserts;
  for (int i = 0; i < kRows; ++i) {
    StrAppend(&inserts, "insert ducklake_file_column_stats 2 | 1 | ", i, " | ", i, "\n");
  }
  ASSERT_TRUE(RunAndCommit(catalog_.get(), inserts).ok());
  const auto delete_all = [&](RowTransaction* transaction) {
    const RelationRef relation = transaction->FindRelation("ducklake_file_column_stats");
    auto scan = transaction->Scan(relation, {.rows = ScanRows::kAllVersions, .with_handles = true});
    ScanBatch batch;
    while (*(*scan)->Next(&batch)) {
      for (const std::string& handle : batch.handles) {
        ASSERT_TRUE(transaction->Delete(relation, {.handle = handle}).ok());
      }
    }
  };
  RowTransaction transaction(catalog_.get());
  RowTransaction late(catalog_.get());
  delete_all(&transaction);
  delete_all(&late);
  ASSERT_TRUE(transaction.Commit().ok());
  EXPECT_THAT(History("ducklake_file_column_stats"), IsEmpty());
  EXPECT_TRUE(absl::IsAborted(late.Commit().status()));
}

TEST_F(RowTransactionTest, NativeTransactionsLearnWhatAClientDid) {
  const std::shared_ptr<const void> open =
      catalog_->recent_commits().Register([&] { return catalog_->LatestState()->csn; });
  const Csn before = catalog_->LatestState()->csn;
  ASSERT_TRUE(RunAndCommit(catalog_.get(), R"(
    insert ducklake_snapshot 3 | 2026-01-01 00:00:00+00 | 0 | 100 | 100
    insert ducklake_snapshot_changes 3 | inserted_into_table:1
  )")
                  .ok());
  const std::vector<CommitFootprint> commits = catalog_->recent_commits().Since(before);
  ASSERT_THAT(commits, SizeIs(1));
  EXPECT_EQ(commits[0].snapshot, 3U);
  EXPECT_THAT(commits[0].footprint->actions(), SizeIs(1));
}

// --- Savepoints ----------------------------------------------------------------------------------

TEST_F(RowTransactionTest, RollsBackToASavepoint) {
  TableClient client(catalog_.get());
  RowTransaction& transaction = client.transaction();
  ASSERT_TRUE(client.Run("insert ducklake_table 2 | - | 2 | - | 0 | kept").ok());
  const uint64_t savepoint = transaction.Savepoint();
  const std::vector<std::string> before = client.Table("ducklake_table");
  for (int i = 0; i < 2; ++i) {  // it can be returned to more than once
    ASSERT_TRUE(client
                    .Run(R"(
      delete ducklake_table 2 | - | 2 | - | 0 | kept
      update ducklake_table 1 | - | 1 | - | 0 | orders => 1 | - | 1 | - | 0 | bills
      insert ducklake_data_file 3 | 1 | 2
      empty ducklake_table_stats
    )")
                    .ok());
    ASSERT_TRUE(
        transaction.CreateRelation("notes", {{.name = "a", .type = TypeKind::kInt64}}, {}).ok());
    transaction.RollbackTo(savepoint);
    EXPECT_EQ(client.Table("ducklake_table"), before);
    EXPECT_EQ(transaction.FindRelation("notes"), nullptr);
    EXPECT_THAT(client.Table("ducklake_table_stats"), SizeIs(1));
  }
  EXPECT_TRUE(client.Run("insert ducklake_data_file 3 | 1 | 2").ok());
  EXPECT_TRUE(client.Commit().ok());
  EXPECT_THAT(Rows("ducklake_table"), SizeIs(2));
}

// --- Relations -----------------------------------------------------------------------------------

ColumnSchema Column(std::string name, TypeKind type = TypeKind::kInt64) {
  return {.name = std::move(name), .type = type};
}

TEST_F(RowTransactionTest, MakesAndDropsInlinedTables) {
  TableClient client(catalog_.get());
  const std::string name = "ducklake_inlined_data_1_1";
  ASSERT_TRUE(client.transaction()
                  .CreateRelation(name,
                                  {Column("row_id"), Column("begin_snapshot"),
                                   Column("end_snapshot"), Column("a", TypeKind::kVarchar)},
                                  {})
                  .ok());
  ASSERT_TRUE(client
                  .Run(R"(
    snapshot 3
    insert ducklake_inlined_data_1_1 0 | 3 | - | x
    insert ducklake_inlined_data_1_1 1 | 3 | - | y
  )")
                  .ok());
  EXPECT_THAT(client.Table(name), ElementsAre("0 | 3 | - | x", "1 | 3 | - | y"));
  ASSERT_TRUE(client.Commit().ok());
  EXPECT_THAT(Rows(name), ElementsAre("0 | 3 | - | x", "1 | 3 | - | y"));

  // The names of a catalog that is migrated.
  RowTransaction renaming(catalog_.get());
  RelationRef relation = renaming.FindRelation(name);
  for (const char* const column : {"row_id", "begin_snapshot", "end_snapshot"}) {
    absl::StatusOr<RelationRef> renamed =
        renaming.RenameColumn(relation, column, StrCat("_ducklake_", column));
    ASSERT_TRUE(renamed.ok()) << renamed.status();
    relation = *renamed;
  }
  ASSERT_TRUE(renaming.Commit().ok());
  EXPECT_EQ(catalog_->Current().relations().FindByName(name)->columns.column(2).name,
            "_ducklake_end_snapshot");
  EXPECT_THAT(Rows(name), ElementsAre("0 | 3 | - | x", "1 | 3 | - | y"));

  RowTransaction dropping(catalog_.get());
  ASSERT_TRUE(dropping.DropRelation(dropping.FindRelation(name)).ok());
  EXPECT_EQ(dropping.FindRelation(name), nullptr);
  ASSERT_TRUE(dropping.Commit().ok());
  EXPECT_EQ(catalog_->Current().relations().FindByName(name), nullptr);
}

TEST_F(RowTransactionTest, TablesOfAClientGainAndLoseColumns) {
  TableClient client(catalog_.get());
  RowTransaction& transaction = client.transaction();
  ASSERT_TRUE(transaction.CreateRelation("heap", {Column("a"), Column("b")}, {}).ok());
  ASSERT_TRUE(transaction.CreateRelation("notes", {Column("id"), Column("n")}, {"id"}).ok());
  ASSERT_TRUE(
      client.Run("insert heap 1 | 2\ninsert heap 1 | 2\ninsert heap 0 | 5\ninsert notes 1 | 1")
          .ok());
  EXPECT_EQ(DuplicateKeyOf(client.Run("insert notes 1 | 2"))->constraint, "notes_pkey");
  ASSERT_TRUE(client.Commit().ok());

  TableClient altering(catalog_.get());
  RowTransaction& alter = altering.transaction();
  absl::StatusOr<RelationRef> heap =
      alter.AddColumn(alter.FindRelation("heap"), Column("c", TypeKind::kVarchar));
  ASSERT_TRUE(heap.ok()) << heap.status();
  heap = alter.DropColumn(*heap, "a");
  ASSERT_TRUE(heap.ok()) << heap.status();
  ASSERT_TRUE(altering.Run("insert heap 7 | new").ok());
  ASSERT_TRUE(alter.RenameRelation(*heap, "pile").ok());
  ASSERT_TRUE(altering.Commit().ok());
  EXPECT_THAT(Rows("pile"), ElementsAre("2 | -", "2 | -", "5 | -", "7 | new"));
  EXPECT_EQ(TableClient(catalog_.get()).Table("heap"),
            std::vector<std::string>{"error: no such relation"});
}

TEST_F(RowTransactionTest, MigratesACatalogAsTheClientDoes) {
  std::optional<RowTransaction> migration(catalog_.get());
  RowTransaction& transaction = *migration;
  for (const auto& [table, column] :
       {std::pair("ducklake_schema", Column("parent_schema_id")),
        std::pair("ducklake_data_file", Column("row_group_count")),
        std::pair("ducklake_delete_file", Column("row_group_count"))}) {
    absl::StatusOr<RelationRef> altered =
        transaction.AddColumn(transaction.FindRelation(table), column);
    ASSERT_TRUE(altered.ok()) << altered.status();
    EXPECT_TRUE(absl::IsAlreadyExists(transaction.AddColumn(*altered, column).status()));
  }
  EXPECT_EQ(transaction.FindRelation("ducklake_view_column_tag"), nullptr);
  ASSERT_TRUE(
      transaction
          .CreateRelation("ducklake_view_column_tag",
                          {Column("view_id"), Column("column_name", TypeKind::kVarchar),
                           Column("begin_snapshot"), Column("end_snapshot"),
                           Column("key", TypeKind::kVarchar), Column("value", TypeKind::kVarchar)},
                          {})
          .ok());
  ASSERT_TRUE(transaction.Commit().ok());
  migration.reset();
  Reopen();
  EXPECT_TRUE(catalog_->Current().relations().has_ducklake_1_1());
  ASSERT_TRUE(
      RunAndCommit(catalog_.get(), "insert ducklake_view_column_tag 1 | a | 2 | - | k | v").ok());
  EXPECT_THAT(Rows("ducklake_view_column_tag"), ElementsAre("1 | a | 2 | - | k | v"));
  EXPECT_THAT(Rows("ducklake_data_file"), Contains(HasSubstr("b.parquet")));
}

TEST_F(RowTransactionTest, DuckLakesTablesKeepWhatRowsAreFoundBy) {
  RowTransaction transaction(catalog_.get());
  const RelationRef table = transaction.FindRelation("ducklake_table");
  EXPECT_TRUE(absl::IsFailedPrecondition(transaction.DropColumn(table, "table_id").status()));
  EXPECT_TRUE(absl::IsFailedPrecondition(transaction.RenameColumn(table, "path", "p").status()));
  EXPECT_TRUE(absl::IsFailedPrecondition(transaction.RenameRelation(table, "t").status()));
  EXPECT_FALSE(transaction.has_changes());
}

TEST_F(RowTransactionTest, TwoWhoMakeATableHearOfItsName) {
  RowTransaction first(catalog_.get());
  RowTransaction second(catalog_.get());
  ASSERT_TRUE(first.CreateRelation("t", {Column("a")}, {}).ok());
  ASSERT_TRUE(second.CreateRelation("t", {Column("a")}, {}).ok());
  EXPECT_TRUE(first.Commit().ok());
  EXPECT_EQ(DuplicateKeyOf(second.Commit().status())->constraint, "pg_type_typname_nsp_index");
}

TEST_F(RowTransactionTest, WithoutChangesNothingIsCommitted) {
  const Csn before = catalog_->Current().csn();
  RowTransaction transaction(catalog_.get());
  EXPECT_FALSE(transaction.has_changes());
  EXPECT_EQ(transaction.Commit()->csn, before);
  EXPECT_EQ(catalog_->Current().csn(), before);
  EXPECT_TRUE(absl::IsFailedPrecondition(transaction.Commit().status()));
}

}  // namespace
}  // namespace varve
