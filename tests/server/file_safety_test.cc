// What a client's expiry, clean-up and orphan deletion may delete, asked through the server.
// tests/client/ shows the same with DuckDB itself.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "catalog/pins.h"
#include "catalog/retained.h"
#include "catalog/upkeep/deletion_queue.h"
#include "catalog/upkeep/gc.h"
#include "catalog/upkeep/scheduled_files.h"
#include "interchange/export.h"
#include "interchange/import.h"
#include "lake/files/ownership.h"
#include "lake/transaction.h"
#include "lake/verify/verify.h"
#include "server/lake_service.h"
#include "server/server.h"
#include "sql/transaction/database.h"
#include "tests/catalog/support/catalog_fixture.h"
#include "tests/server/libpq.h"

namespace varve {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

// At snapshot 1 the lake has table s.t with one file, /nowhere/lake/s/t/a.
class FileSafetyTest : public ::testing::Test {
 protected:
  using Texts = std::vector<std::string>;

  void SetUp() override {
    CopyNewCatalog(dir_ / "lake");
    service_ = LakeService::Open({.catalog = dir_ / "lake"}).value();
    server_ = Server::Start(service_.get(), {.listen = "127.0.0.1:0"}).value();
    catalog_ = service_->Admit({.database = "lake"})
                   .value()
                   .database->FindLake(kPublicSchema)
                   ->catalog.get();
    ASSERT_TRUE(Adopt(catalog_).ok());
    client_ = Connect(server_->port());
    Run("UPDATE ducklake_metadata SET value = '/nowhere/lake/' WHERE key = 'data_path'");
    CommitSnapshot(
        1,
        "INSERT INTO ducklake_schema VALUES (1, gen_random_uuid(), 1, NULL, 's', 's/', true);"
        "INSERT INTO ducklake_table VALUES (2, gen_random_uuid(), 1, NULL, 1, 't', 't/', true);"
        "INSERT INTO ducklake_column VALUES (1, 1, NULL, 2, 1, 'i', 'int32', NULL, NULL, true);"
        "INSERT INTO ducklake_table_stats VALUES (2, 1, 1, 1);"
        "INSERT INTO ducklake_schema_versions VALUES (1, 1, 2);" +
            AddFile(0, "a"));
  }

  // The first column of the last result.
  Texts Run(const std::string& sql) {
    const PqResult result = Execute(client_, sql);
    EXPECT_EQ(StateOf(result), "") << sql << "\n" << PQresultErrorMessage(result.get());
    Texts cells(PQntuples(result.get()));
    for (size_t i = 0; i < cells.size(); ++i) cells[i] = Cell(result, static_cast<int>(i), 0);
    return cells;
  }
  void CommitSnapshot(int id, const std::string& changes) {
    Run(StrCat("INSERT INTO ducklake_snapshot VALUES (", id, ", now(), ", id, ", ", 10 * id, ", ",
               10 * id, "); INSERT INTO ducklake_snapshot_changes VALUES (", id,
               ", 'altered_table:2');", changes));
  }
  static std::string AddFile(int id, std::string_view name) {
    return StrCat("INSERT INTO ducklake_data_file VALUES (", id, ", 2, 1, NULL, NULL, '", name,
                  "', true, 'parquet', 1, 1, 1, 0);");
  }
  static std::string Schedule(int id, std::string_view path) {
    return StrCat("INSERT INTO ducklake_files_scheduled_for_deletion VALUES (", id, ", '", path,
                  "', ", path.starts_with('/') ? "false" : "true", ", now());");
  }
  // Snapshot 2 replaces file a by b in the whole history.
  void MergeFiles(std::string_view path = "s/t/a") {
    CommitSnapshot(2, "DELETE FROM ducklake_data_file;" + AddFile(1, "b") + Schedule(0, path));
  }
  void DropSchema(int snapshot) {
    std::string changes;
    for (const char* relation : {"schema", "table", "column", "data_file"}) {
      StrAppend(&changes, "UPDATE ducklake_", relation, " SET end_snapshot = ", snapshot,
                " WHERE end_snapshot IS NULL AND begin_snapshot > 0;");
    }
    CommitSnapshot(snapshot, changes);
  }
  void ExpireBefore(int snapshot) {
    const std::string unseen =
        " r WHERE end_snapshot IS NOT NULL AND NOT EXISTS (SELECT FROM ducklake_snapshot WHERE "
        "snapshot_id >= r.begin_snapshot AND snapshot_id < r.end_snapshot);";
    Run(StrCat("DELETE FROM ducklake_snapshot WHERE snapshot_id < ", snapshot,
               "; DELETE FROM ducklake_snapshot_changes WHERE snapshot_id < ", snapshot,
               "; INSERT INTO ducklake_files_scheduled_for_deletion SELECT data_file_id, "
               "'s/t/' || path, true, now() FROM ducklake_data_file",
               unseen, "DELETE FROM ducklake_data_file", unseen, "DELETE FROM ducklake_schema",
               unseen));
  }

  // What a clean-up deletes.
  Texts Deletable() { return Run("SELECT path FROM ducklake_files_scheduled_for_deletion"); }
  // What orphan deletion spares, apart from those.
  Texts Known() {
    return Run(
        "SELECT DISTINCT s.path || t.path || f.path FROM (SELECT table_id, path FROM "
        "ducklake_data_file UNION ALL SELECT table_id, path FROM ducklake_delete_file) f "
        "JOIN ducklake_table t USING (table_id) JOIN ducklake_schema s USING (schema_id) ORDER BY "
        "1");
  }
  Texts Snapshots() { return Run("SELECT snapshot_id FROM ducklake_snapshot ORDER BY 1"); }
  Texts Holders() { return Run("SELECT held_by FROM varve.held_files"); }

  void Pin() { ASSERT_TRUE(PlacePin(catalog_, {.name = "p"}).ok()); }
  void Unpin() { ASSERT_TRUE(RemovePin(catalog_, "p").ok()); }
  void KeepLast(uint64_t count) { ASSERT_TRUE(ApplyGc(catalog_, {.keep_last = count}).ok()); }
  Texts Errors(const VerifyOptions& options = {}) {
    Texts errors;
    EXPECT_TRUE(Verify(catalog_->Current(), options, [&](const Finding& finding) {
                  if (finding.severity == Severity::kError)
                    errors.push_back(finding.rule + ": " + finding.message);
                }).ok());
    return errors;
  }

  TempDir dir_;
  std::unique_ptr<LakeService> service_;
  std::unique_ptr<Server> server_;
  Catalog* catalog_ = nullptr;
  PqConnection client_;
};

TEST_F(FileSafetyTest, AFileThatNobodyNeedsIsDeletable) {
  MergeFiles();
  EXPECT_THAT(Deletable(), ElementsAre("s/t/a"));
  EXPECT_THAT(Known(), ElementsAre("s/t/b"));
}

TEST_F(FileSafetyTest, APinHoldsFilesScheduledAfterItUntilItIsRemoved) {
  Run(Schedule(5, "earlier"));
  Pin();
  MergeFiles();
  EXPECT_THAT(Deletable(), ElementsAre("earlier"));
  EXPECT_THAT(Known(), ElementsAre("s/t/a", "s/t/b"));
  EXPECT_THAT(Holders(), ElementsAre("pin 'p' on snapshot 1"));
  Run("TRUNCATE ducklake_files_scheduled_for_deletion");
  Run("DELETE FROM ducklake_files_scheduled_for_deletion");
  Unpin();
  EXPECT_THAT(Deletable(), ElementsAre("s/t/a"));
  EXPECT_THAT(Known(), ElementsAre("s/t/b"));
}

TEST_F(FileSafetyTest, ALeaseHoldsOnlyUntilItExpires) {
  ASSERT_TRUE(PlacePin(catalog_, {.name = "p", .lease = absl::Hours(1)}).ok());
  MergeFiles();
  EXPECT_THAT(Deletable(), IsEmpty());
  const absl::Time yesterday = absl::Now() - absl::Hours(24);
  ASSERT_TRUE(PlacePin(catalog_, {.name = "p", .lease = absl::Hours(1)}, yesterday).ok());
  EXPECT_THAT(Deletable(), ElementsAre("s/t/a"));
}

TEST_F(FileSafetyTest, AnOpenTransactionHoldsFilesAndOthersSeeOneAnswerWhenItEnds) {
  const PqConnection reader = Connect(server_->port());
  Execute(reader, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT * FROM ducklake_data_file");
  MergeFiles();
  Run("BEGIN ISOLATION LEVEL REPEATABLE READ");
  EXPECT_THAT(Deletable(), IsEmpty());
  Execute(reader, "COMMIT");
  EXPECT_THAT(Known(), ElementsAre("s/t/a", "s/t/b"));
  Run("COMMIT");
  EXPECT_THAT(Deletable(), ElementsAre("s/t/a"));
}

TEST_F(FileSafetyTest, AnExpiryThatMayRollBackReleasesNothing) {
  DropSchema(2);
  Run("BEGIN");
  ExpireBefore(2);
  EXPECT_THAT(Deletable(), IsEmpty());
  EXPECT_THAT(Known(), ElementsAre("s/t/a"));
  Run("COMMIT");
  EXPECT_THAT(Deletable(), ElementsAre("s/t/a"));
}

TEST_F(FileSafetyTest, KeeperRowsStayOutOfOrdinaryQueriesAndCopies) {
  Pin();
  MergeFiles();
  EXPECT_THAT(Run("SELECT path FROM ducklake_table WHERE end_snapshot IS NULL"), ElementsAre("t/"));
  EXPECT_THAT(Run("SELECT max(schema_id) FROM ducklake_schema"), ElementsAre("1"));
  EXPECT_THAT(Run("SELECT * FROM ducklake_delete_file"), IsEmpty());
  EXPECT_THAT(Run("SELECT path FROM current.ducklake_delete_file"), IsEmpty());
  EXPECT_THAT(Run("DELETE FROM ducklake_delete_file WHERE path <> '' RETURNING path"), IsEmpty());
}

TEST_F(FileSafetyTest, ARestoredFileIsScheduledWithItsLastRow) {
  DropSchema(2);
  Run("SELECT * FROM varve.undrop('s')");
  ExpireBefore(3);
  EXPECT_THAT(Deletable(), IsEmpty());
  EXPECT_THAT(Run("SELECT schema_name FROM ducklake_schema"),
              UnorderedElementsAre("main", "s", "s"));
  EXPECT_THAT(Errors(), IsEmpty());
  DropSchema(4);
  ExpireBefore(4);
  EXPECT_THAT(Deletable(), ElementsAre("s/t/a"));
}

TEST_F(FileSafetyTest, TwoTransactionsCannotLeaveASharedFileToEachOther) {
  Run(AddFile(1, "a"));
  const PqConnection other = Connect(server_->port());
  Execute(other,
          "BEGIN ISOLATION LEVEL REPEATABLE READ;"
          "DELETE FROM ducklake_data_file WHERE data_file_id = 1;" +
              Schedule(1, "s/t/a"));
  Run("DELETE FROM ducklake_data_file WHERE data_file_id = 0;" + Schedule(0, "s/t/a"));
  EXPECT_EQ(StateOf(Execute(other, "COMMIT")), "40001");
}

// Earlier releases stored such rows.
TEST_F(FileSafetyTest, AStoredQueueRowOfALiveFileIsWithheldOnEveryPath) {
  Run(Schedule(7, "/nowhere/lake/s/t/a"));
  EXPECT_THAT(Deletable(), IsEmpty());
  EXPECT_THAT(Holders(), ElementsAre("a file row"));
  EXPECT_THAT(
      ScheduledFilesToRemove(catalog_->LatestState(), catalog_->views(), absl::InfiniteFuture())
          .value(),
      IsEmpty());
  const std::string exported = "csv:" + dir_ / "export";
  ASSERT_TRUE(ExportCatalog(catalog_->Current(), exported, {.history = true}).ok());
  ASSERT_TRUE(ImportCatalog(exported, dir_ / "copy", {}).ok());
  EXPECT_THAT(ReadQueueWithHolds(Catalog::Open(dir_ / "copy").value()->Current(), {}).value(),
              IsEmpty());
}

TEST_F(FileSafetyTest, APathThatWasScheduledTwiceIsHeldByItsLaterRow) {
  Run(Schedule(7, "s/t/a"));
  Pin();
  MergeFiles();
  EXPECT_THAT(Deletable(), IsEmpty());
}

TEST_F(FileSafetyTest, ACloneDeletesOnlyInItsOwnDataPath) {
  Run("INSERT INTO ducklake_metadata VALUES ('varve_clone_of', 'origin', NULL, NULL);"
      "UPDATE ducklake_data_file SET path = '/origin/a', path_is_relative = false");
  Run(Schedule(7, "/origin/stored") + Schedule(8, "/nowhere/lake/own"));
  MergeFiles("/origin/a");
  EXPECT_THAT(Deletable(), ElementsAre("/nowhere/lake/own"));
  EXPECT_THAT(Run("SELECT path FROM varve.held_files"), ElementsAre("/origin/stored"));
}

TEST_F(FileSafetyTest, ExpirySkipsAPinnedSnapshotAndSaysSo) {
  Pin();
  DropSchema(2);
  std::string warnings;
  PQsetNoticeProcessor(
      client_.get(),
      [](void* all, const char* message) { *static_cast<std::string*>(all) += message; },
      &warnings);
  EXPECT_THAT(Run("DELETE FROM ducklake_snapshot WHERE snapshot_id < 2 RETURNING snapshot_id"),
              ElementsAre("0"));
  EXPECT_THAT(warnings, HasSubstr("snapshot 1 is held by pin 'p'"));
  ExpireBefore(2);
  EXPECT_THAT(Snapshots(), ElementsAre("1", "2"));
  EXPECT_THAT(Run("SELECT snapshot_id FROM ducklake_snapshot_changes"), ElementsAre("1", "2"));
  EXPECT_THAT(Run("SELECT path FROM ducklake_data_file AT (VERSION => 1)"), ElementsAre("a"));
}

TEST_F(FileSafetyTest, SnapshotsBelowTheHorizonAreGoneUnlessPinned) {
  Pin();
  DropSchema(2);
  CommitSnapshot(3, "");
  KeepLast(1);
  EXPECT_THAT(Snapshots(), ElementsAre("1", "3"));
}

TEST_F(FileSafetyTest, APinHoldsTheFilesOfExpiredRowsBeforeTheyAreExcised) {
  DropSchema(2);
  Pin();
  KeepLast(1);
  EXPECT_THAT(Known(), ElementsAre("s/t/a"));
  Unpin();
  EXPECT_THAT(Known(), ElementsAre("s/t/a"));  // until the excision schedules it
}

TEST_F(FileSafetyTest, AClientsExpiryCompletesWhatGcBegan) {
  DropSchema(2);
  CommitSnapshot(3, "");
  KeepLast(2);
  ExpireBefore(3);
  EXPECT_THAT(Deletable(), ElementsAre("s/t/a"));
  EXPECT_FALSE(SnapshotExists(*catalog_->LatestState(), 1).value());
}

TEST_F(FileSafetyTest, AnExpiryThatMissedAnUndropFails) {
  DropSchema(2);
  Run("BEGIN ISOLATION LEVEL REPEATABLE READ");
  ExpireBefore(2);
  EXPECT_EQ(StateOf(Execute(Connect(server_->port()), "SELECT * FROM varve.undrop('s')")), "");
  EXPECT_EQ(StateOf(Execute(client_, "COMMIT")), "40001");
  ExpireBefore(2);
  EXPECT_THAT(Errors(), IsEmpty());
}

TEST_F(FileSafetyTest, ARestoreThatMissedAnExpiryFails) {
  DropSchema(2);
  Transaction restore = BeginTransaction(catalog_).value();
  ASSERT_TRUE(restore.RestoreTable(2, 1).ok());
  ExpireBefore(2);
  EXPECT_TRUE(absl::IsAborted(restore.Commit().status()));
}

TEST_F(FileSafetyTest, VerifyReportsMissingFilesOfRetainedSnapshots) {
  Run(AddFile(1, "b"));
  DropSchema(2);
  const VerifyOptions only_b = {
      .file_exists = [](const std::string& path) { return path == "/nowhere/lake/s/t/b"; }};
  EXPECT_THAT(
      Errors(only_b),
      Contains("file-missing: /nowhere/lake/s/t/a is missing; it is needed from snapshot 1 to 1"));
  EXPECT_EQ(Errors(only_b).size(), Errors().size() + 1);
  KeepLast(1);
  EXPECT_THAT(Errors(only_b), IsEmpty());
}

}  // namespace
}  // namespace varve
