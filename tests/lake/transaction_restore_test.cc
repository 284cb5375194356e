// Restoring tables: what comes back, what goes, what is refused. Each restored state is compared
// with the one it was, by what a reader sees of it.

#include "catalog/view_registry.h"
#include "tests/lake/restore_fixture.h"

namespace varve {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

// --- Tables ---

TEST_F(TransactionRestore, FilesComeBackUnderNewIdsAndNewOnesGo) {
  const int64_t table = CommittedTable("t", "id int64");
  const std::vector<int64_t> files = AddFiles(table, {"a.parquet", "b.parquet"});
  const SnapshotId then = Now();
  EndFile(table, files[0]);
  AddFiles(table, {"c.parquet"});
  RestoreAndCompare(table, then);
  // b has stayed, a is a new file of the same path and row ids, c has ended.
  EXPECT_THAT(Rows("data_file"), ElementsAre(HasSubstr("1 | 1 | 2 | - | - | b.parquet"),
                                             HasSubstr("3 | 1 | 5 | - | - | a.parquet")));
  EXPECT_THAT(Rows("file_column_stats"),
              ElementsAre(HasSubstr("1 | 1 | 1 |"), HasSubstr("3 | 1 | 1 |")));
  EXPECT_THAT(Rows("table_stats"), ElementsAre("1 | 30 | 30 | 200"));
  EXPECT_EQ(ChangesMade(5), "5 | inserted_into_table:1,deleted_from_table:1 | - | - | -");
  // What it was in between is still there to be restored.
  EXPECT_THAT(RowsAt(4, "data_file"), SizeIs(2));
  RestoreAndCompare(table, 4);
}

TEST_F(TransactionRestore, DeleteFilesAreWhatTheyWere) {
  const int64_t table = CommittedTable("t", "id int64");
  const std::vector<int64_t> files = AddFiles(table, {"a", "b", "c", "d"});
  DeleteIn(table, files[1], "b.deletes");
  DeleteIn(table, files[2], "c.deletes.1");
  DeleteIn(table, files[3], "d.deletes");
  const SnapshotId then = Now();
  DeleteIn(table, files[0], "a.deletes");    // there was none
  DeleteIn(table, files[2], "c.deletes.2");  // there was another
  EndFile(table, files[3]);                  // ends with its file
  RestoreAndCompare(table, then);
  EXPECT_THAT(Rows("delete_file"),
              ElementsAre(HasSubstr("| b.deletes |"), HasSubstr("| c.deletes.1 |"),
                          HasSubstr("| d.deletes |")));
  EXPECT_THAT(History("delete_file"), SizeIs(7));
}

TEST_F(TransactionRestore, InlinedDeletesMadeSinceAreTakenBackWithTheirFile) {
  const int64_t table = CommittedTable("t", "id int64");
  const std::vector<int64_t> files = AddFiles(table, {"a", "b"});
  const std::vector<int64_t> first = {3};
  const std::vector<int64_t> second = {4};
  Must(tx().DeleteFromFile(table, files[0], first));
  Commit();
  const SnapshotId then = Now();
  Must(tx().DeleteFromFile(table, files[0], second));
  Commit();
  Must(tx().RestoreTable(table, then));
  Commit();
  ExpectSound();
  // a is registered again, with the delete that was made before.
  EXPECT_THAT(Rows("data_file"), ElementsAre(HasSubstr("1 | 1 | 2 | - | - | b |"),
                                             HasSubstr("2 | 1 | 5 | - | - | a |")));
  EXPECT_THAT(Rows("inlined_delete_1"), ElementsAre("0 | 3 | 3", "0 | 4 | 4", "2 | 3 | 5"));
}

TEST_F(TransactionRestore, InlinedRowsKeepTheirIds) {
  const int64_t table = CommittedTable("t", "id int64, name varchar");
  Insert(table, {{"1", "one"}, {"2", "two"}, {"3", "three"}});
  const SnapshotId then = Now();
  Must(tx().UpdateInlined(table, 0, {"1", "ONE"}));
  Must(tx().DeleteInlined(table, std::vector<int64_t>{1}));
  Commit();
  Insert(table, {{"4", "four"}});
  RestoreAndCompare(table, then);
  EXPECT_THAT(Rows("inlined_data_1_1"),
              ElementsAre("0 | 5 | - | 1 | one", "1 | 5 | - | 2 | two", "2 | 2 | - | 3 | three"));
  EXPECT_THAT(Rows("table_stats"), ElementsAre("1 | 4 | 4 | 0"));
  // Row ids are not given out again.
  Insert(table, {{"5", "five"}});
  EXPECT_THAT(Rows("inlined_data_1_1").back(), "4 | 6 | - | 5 | five");
}

TEST_F(TransactionRestore, InlinedRowsOfEverySchemaVersionComeBack) {
  const int64_t table = CommittedTable("t", "id int64");
  Insert(table, {{"1"}});
  Must(tx().AddColumn(table, ColumnOf("name varchar default 'none'")).status());
  Commit();
  Insert(table, {{"2", "two"}});
  const SnapshotId then = Now();
  Must(tx().DeleteInlined(table, std::vector<int64_t>{0, 1}));
  Must(tx().RenameColumn(table, 2, "label"));
  Commit();
  Insert(table, {{"3", "three"}});
  RestoreAndCompare(table, then);
  EXPECT_THAT(Rows("inlined_data_1_1"), ElementsAre("0 | 7 | - | 1"));
  EXPECT_THAT(Rows("inlined_data_1_2"), ElementsAre("1 | 7 | - | 2 | two"));
  EXPECT_THAT(Rows("inlined_data_1_3"), IsEmpty());
}

TEST_F(TransactionRestore, AFlushedFileComesBackWithTheDeletesInIt) {
  const int64_t table = CommittedTable("t", "id int64");
  Insert(table, {{"1"}});
  for (const char* value : {"2", "3", "4"}) {
    Must(tx().UpdateInlined(table, 0, {value}));
    Commit();
  }
  const DataFile file = {
      .path = "flushed",
      .record_count = 4,
      .file_size_bytes = 100,
      .row_id_start = 0,
      .columns = {{.column_id = 1, .null_count = 0, .min_value = "1", .max_value = "4"}}};
  const DeleteFile deletes = {.path = "flushed.deletes", .delete_count = 3};
  Must(tx().FlushInlined(table, file, deletes).status());
  Commit();
  ExpectSound();
  const SnapshotId then = Now();
  EndFile(table, 0);
  RestoreAndCompare(table, then);
  EXPECT_THAT(Rows("delete_file"), ElementsAre(HasSubstr("| flushed.deletes |")));
  // The file holds four versions of one row, and the count includes the deleted ones.
  EXPECT_THAT(Rows("table_stats"), ElementsAre("1 | 4 | 1 | 100"));
}

TEST_F(TransactionRestore, StatisticsOfVariantsAndRepeatedPartitionValuesComeBack) {
  const int64_t table = CommittedTable("t", "id int64, v variant");
  Must(tx().SetPartitioning(table,
                            std::vector<PartitionKey>{{.column_id = 1, .transform = "bucket(4)"},
                                                      {.column_id = 1, .transform = "bucket(4)"}}));
  Commit();
  const std::vector<DataFile> files = {
      {.path = "a",
       .record_count = 10,
       .columns = {{.column_id = 2, .value_count = 10, .null_count = 1}},
       .variants = {{.variant_path = "x.y",
                     .shredded_type = "int32",
                     .statistics = {.column_id = 2, .value_count = 9, .null_count = 0}}},
       .partition_values = {"3", "3"}}};
  Must(tx().RegisterDataFiles(table, files).status());
  Commit();
  // As other clients leave them.
  MustApply("insert file_partition_value 0 | 1 | 1 | 3\ninsert file_partition_value 0 | 1 | 1 | 2");
  Begin();
  const SnapshotId then = Now();
  EndFile(table, 0);
  RestoreAndCompare(table, then);
  EXPECT_THAT(Rows("file_variant_stats"), SizeIs(1));
  EXPECT_THAT(Rows("file_partition_value"), SizeIs(4));
}

TEST_F(TransactionRestore, TheDefinitionIsWhatItWas) {
  const int64_t table = CommittedTable("t", "id int32, name varchar, day date");
  Must(tx().SetTag(table, "comment", "one"));
  Must(tx().SetColumnTag(table, 2, "comment", "of name"));
  Must(tx().SetPartitioning(table,
                            std::vector<PartitionKey>{{.column_id = 3, .transform = "year"}}));
  Must(tx().SetSortOrder(table, std::vector<SortKey>{{.expression = "id"}}));
  Commit();
  const SnapshotId then = Now();
  Must(tx().SetSortOrder(table, {}));
  Must(tx().RenameColumn(table, 1, "key"));
  Must(tx().SetColumnType(table, 1, "int64"));
  Must(tx().DropColumn(table, 2));
  Must(tx().AddColumn(table, ColumnOf("more int64")).status());
  Must(tx().SetTag(table, "comment", "two"));
  Must(tx().SetTag(table, "owner", "ada"));
  Must(tx().SetPartitioning(table, std::vector<PartitionKey>{{.column_id = 1}}));
  Commit();
  RestoreAndCompare(table, then);
  EXPECT_EQ(ChangesMade(4), "4 | deleted_from_table:1,altered_table:1 | - | - | -");
  EXPECT_THAT(Rows("partition_info"), ElementsAre("2 | 1 | 4 | -"));
  EXPECT_THAT(Rows("sort_info"), ElementsAre("3 | 1 | 4 | -"));
  // The id of the column that has gone again is not used for another.
  EXPECT_EQ(Must(tx().AddColumn(table, ColumnOf("next int64"))), 5);
}

TEST_F(TransactionRestore, BoundsOfAColumnThatWasWiderAreForgotten) {
  const int64_t table = CommittedTable("t", "id int8");
  AddFiles(table, {"a"});
  const SnapshotId then = Now();
  Must(tx().SetColumnType(table, 1, "int64"));
  Commit();
  const std::vector<DataFile> wide = {{.path = "b",
                                       .record_count = 1,
                                       .columns = {{.column_id = 1,
                                                    .value_count = 1,
                                                    .null_count = 0,
                                                    .min_value = "1000",
                                                    .max_value = "1000"}}}};
  Must(tx().RegisterDataFiles(table, wide).status());
  Commit();
  EXPECT_THAT(Rows("table_column_stats"), IsEmpty());
  RestoreAndCompare(table, then);
  EXPECT_THAT(Rows("table_column_stats"), IsEmpty());
}

TEST_F(TransactionRestore, ANarrowerTypeDoesNotComeBackBesideInlinedRowsThatItCannotHold) {
  const int64_t table = CommittedTable("t", "id int8");
  const SnapshotId then = Now();
  Must(tx().SetColumnType(table, 1, "int64"));
  Commit();
  Insert(table, {{"1"}});
  const SnapshotId fits = Now();
  Insert(table, {{"1000"}});
  ExpectRefused(kNotNow,
                "table \"main\".\"t\" cannot be restored to snapshot 1: column \"id\" was int8 "
                "there, and inlined rows of its history have int64 values that do not fit that "
                "type; flush them first in DuckDB: CALL ducklake_flush_inlined_data",
                [&] { return tx().RestoreTable(table, then); });
  RestoreAndCompare(table, fits);
}

TEST_F(TransactionRestore, ARenamedOrMovedTableGoesBack) {
  const int64_t made = Must(tx().CreateSchema("other"));
  const int64_t other = Commit().Resolve(made);
  const int64_t table = CommittedTable("t", "id int64");
  const SnapshotId then = Now();
  Must(tx().RenameTable(table, "u"));
  Must(tx().MoveTable(table, other));
  Commit();
  RestoreAndCompare(table, then);
  EXPECT_EQ(Must(tx().FindTable(0, "t")), table);
  EXPECT_EQ(ChangesMade(4), "4 | created_table:\"main\".\"t\",deleted_from_table:2 | - | - | -");
}

TEST_F(TransactionRestore, ADroppedTableIsThereAgain) {
  const int64_t table = CommittedTable("t", "id int64, day date");
  Must(tx().SetTag(table, "comment", "mine"));
  Must(tx().SetPartitioning(table,
                            std::vector<PartitionKey>{{.column_id = 2, .transform = "year"}}));
  Commit();
  const std::vector<DataFile> files = {
      {.path = "a", .record_count = 10, .file_size_bytes = 100, .partition_values = {"2025"}},
      {.path = "b", .record_count = 5, .file_size_bytes = 50, .partition_values = {std::nullopt}}};
  Must(tx().RegisterDataFiles(table, files).status());
  Commit();
  Insert(table, {{"1", "2026-01-01"}});
  const SnapshotId then = Now();
  Must(tx().DropTable(table));
  Commit();
  EXPECT_THAT(Rows("data_file"), IsEmpty());
  RestoreAndCompare(table, then);
  EXPECT_EQ(ChangesMade(6), "6 | created_table:\"main\".\"t\" | - | - | -");
  EXPECT_THAT(Rows("file_partition_value"), ElementsAre("2 | 1 | 0 | 2025", "3 | 1 | 0 | -"));
  EXPECT_THAT(Rows("table_stats"), ElementsAre("1 | 17 | 16 | 150"));
  // It lives: it can be written to, dropped and restored once more.
  const std::vector<DataFile> more = {{.path = "c", .partition_values = {"2026"}}};
  Must(tx().RegisterDataFiles(table, more).status());
  Commit();
  Must(tx().DropTable(table));
  Commit();
  RestoreAndCompare(table, then);
}

TEST_F(TransactionRestore, ManyFilesComeBackWithTheirStatistics) {
  const int64_t table = CommittedTable("t", "id int64");
  std::vector<std::string> paths;
  for (int i = 0; i < 100; ++i) {
    paths.push_back(StrCat("f", i));
  }
  AddFiles(table, paths);
  const SnapshotId then = Now();
  Must(tx().DropTable(table));
  Commit();
  RestoreAndCompare(table, then);
  EXPECT_THAT(Rows("file_column_stats"), SizeIs(100));
}

TEST_F(TransactionRestore, WhatIsAsItWasIsNotTouched) {
  const int64_t table = CommittedTable("t", "id int64");
  AddFiles(table, {"a"});
  const SnapshotId then = Now();
  CommittedTable("u", "id int64");
  const std::vector<std::string> before = Everything();
  Must(tx().RestoreTable(table, then));
  EXPECT_EQ(Commit().snapshot, 3U);
  EXPECT_EQ(Everything(), before);
}

TEST_F(TransactionRestore, WhatTheTransactionDidItselfIsTakenBackToo) {
  const int64_t table = CommittedTable("t", "id int64");
  const std::vector<int64_t> files = AddFiles(table, {"a"});
  const std::vector<std::string> before = EverythingSeen(tx());
  const std::vector<DataFile> more = {
      {.path = "b", .record_count = 10, .columns = {{.column_id = 1, .value_count = 10}}}};
  Must(tx().RegisterDataFiles(table, more).status());
  Must(tx().InsertInlined(table, std::vector<std::vector<NullableText>>{{"7"}}).status());
  Must(tx().AddColumn(table, ColumnOf("b int64")).status());
  Must(tx().SetTag(table, "k", "v"));
  Must(tx().SetSortOrder(table, std::vector<SortKey>{{.expression = "id"}}));
  Must(tx().RestoreTable(table, Now()));
  EXPECT_THAT(Seen("data_file"), SizeIs(1));
  EXPECT_THAT(Seen("file_column_stats"), SizeIs(1));
  EXPECT_THAT(Seen("column"), SizeIs(1));
  EXPECT_THAT(Seen("sort_expression"), IsEmpty());
  Commit();
  EXPECT_EQ(StateOf(table, 3), StateOf(table, 2));
  ExpectSound();
}

// --- What is refused ---

TEST_F(TransactionRestore, ASnapshotThatIsNotThereIsNamed) {
  const int64_t table = CommittedTable("t", "id int64");
  const std::vector<std::string> before = EverythingSeen(tx());
  const absl::Status status = tx().RestoreTable(table, 9);
  EXPECT_EQ(status.code(), kNotFound);
  EXPECT_THAT(status.ToString(), HasSubstr("snapshot 9"));
  EXPECT_EQ(EverythingSeen(tx()), before);
  ExpectRefused(kNotFound, "table \"main\".\"t\" did not exist at snapshot 0",
                [&] { return tx().RestoreTable(table, 0); });
  ExpectRefused(kNotFound, "a table with id 44 did not exist at snapshot 1",
                [&] { return tx().RestoreTable(44, 1); });
  ExpectRefused(kNotFound, "a schema with id 44 did not exist at snapshot 1",
                [&] { return tx().RestoreSchema(44, 1); });
}

TEST_F(TransactionRestore, ASnapshotFromAfterTheTransactionBeganIsRefused) {
  const int64_t table = CommittedTable("t", "id int64");
  absl::StatusOr<Transaction> other = BeginTransaction(catalog_.get());
  ASSERT_TRUE(other.ok());
  Must(other->SetTag(table, "k", "v"));
  Must(other->Commit().status());
  ExpectRefused(kNotNow,
                "snapshot 2 was committed after the transaction began at snapshot 1; begin a new "
                "one",
                [&] { return tx().RestoreTable(table, 2); });
}

TEST_F(TransactionRestore, ANameThatLivesAgainIsNotTaken) {
  const int64_t table = CommittedTable("t", "id int64");
  const SnapshotId then = Now();
  Must(tx().DropTable(table));
  Commit();
  Must(tx().CreateView(0, "T", {.sql = "SELECT 1"}).status());
  Commit();
  ExpectRefused(kExists,
                "table \"main\".\"t\" cannot be restored: view \"main\".\"T\" exists already; "
                "rename or drop that first",
                [&] { return tx().RestoreTable(table, then); });
}

TEST_F(TransactionRestore, ATableBringsItsDroppedSchemaBack) {
  const int64_t made = Must(tx().CreateSchema("s"));
  const int64_t schema = Commit().Resolve(made);
  const int64_t table = CommittedTable("t", "id int64", schema);
  const int64_t other = CommittedTable("other", "id int64", schema);
  AddFiles(table, {"a"});
  const SnapshotId then = Now();
  Must(tx().DropSchema(schema, DropBehavior::kCascade));
  Commit();
  Must(tx().RestoreTable(table, then));
  const SnapshotId restored = Commit().snapshot;
  const int64_t again = Must(tx().FindSchema("s"));
  EXPECT_EQ(Must(tx().FindTable(again, "t")), table);
  EXPECT_EQ(tx().FindTable(again, "other").status().code(), kNotFound);
  EXPECT_EQ(ChangesMade(restored),
            "6 | created_schema:\"s\",created_table:\"s\".\"t\" | - | - | -");
  // The other one finds it there.
  Must(tx().RestoreTable(other, then));
  Commit();
  EXPECT_EQ(Must(tx().FindTable(again, "other")), other);
  EXPECT_THAT(Rows("schema"), SizeIs(2));
  ExpectSound();
}

TEST_F(TransactionRestore, ATableDroppedInTheTransactionStaysDropped) {
  const int64_t table = CommittedTable("t", "id int64");
  Must(tx().DropTable(table));
  ExpectRefused(
      kNotNow,
      "table \"main\".\"t\" has been dropped in this transaction; commit before restoring "
      "it, or begin a new one",
      [&] { return tx().RestoreTable(table, 1); });
}

TEST_F(TransactionRestore, AFileScheduledForDeletionCannotBeHadBack) {
  const int64_t table = CommittedTable("t", "id int64");
  const std::vector<int64_t> files = AddFiles(table, {"a", "b"});
  const SnapshotId then = Now();
  DeleteIn(table, files[1], "b.deletes");
  EndFile(table, files[0]);
  constexpr std::string_view kGone =
      "table \"main\".\"t\" cannot be restored to snapshot 2: file \"a\" is scheduled for "
      "deletion, or already deleted";
  MustApply("put files_scheduled_for_deletion 0 | x | true | 2026-01-01 00:00:00+00");
  Begin();
  ExpectRefused(kNotNow, kGone, [&] { return tx().RestoreTable(table, then); });
  // By its path, under whatever id: another client may have scheduled it.
  MustApply(
      "erase files_scheduled_for_deletion 0 @ 0\n"
      "put files_scheduled_for_deletion 77 | main/t/a | true | 2026-01-01 00:00:00+00");
  Begin();
  ExpectRefused(kNotNow, kGone, [&] { return tx().RestoreTable(table, then); });
  // Files that stay are not asked about.
  Must(tx().SetTag(table, "k", "v"));
  Must(tx().RestoreTable(table, 4));
}

TEST_F(TransactionRestore, AMergedFileIsNotTakenApart) {
  const int64_t table = CommittedTable("t", "id int64");
  const std::vector<int64_t> a = AddFiles(table, {"a"});
  const std::vector<int64_t> b = AddFiles(table, {"b"});
  const std::vector<int64_t> sources = {a[0], b[0]};
  const DataFile merged = {
      .path = "ab", .record_count = 20, .file_size_bytes = 200, .row_id_start = 0};
  Must(tx().MergeFiles(table, sources, merged).status());
  Commit();
  ExpectRefused(
      kNotNow,
      "table \"main\".\"t\" cannot be restored to snapshot 2: file \"ab\" was merged since "
      "and holds rows of snapshots up to 3; it can be restored to 3 or a later one",
      [&] { return tx().RestoreTable(table, 2); });
  const SnapshotId then = Now();
  EndFile(table, 2);
  RestoreAndCompare(table, then);
  RestoreAndCompare(table, 3);
}

TEST_F(TransactionRestore, NothingOlderStaysBesideAMergedFileThatComesBack) {
  const int64_t table = CommittedTable("t", "id int64");
  const std::vector<int64_t> sources = {AddFiles(table, {"a"})[0], AddFiles(table, {"b"})[0]};
  const DataFile merged = {
      .path = "ab", .record_count = 20, .file_size_bytes = 200, .row_id_start = 0};
  Must(tx().MergeFiles(table, sources, merged).status());
  Commit();
  AddFiles(table, {"c"});
  Insert(table, {{"1"}});
  for (const int64_t merged_id : {2, 4}) {
    const SnapshotId then = Now();
    EndFile(table, merged_id);
    RestoreAndCompare(table, then);
    const auto begins_now = HasSubstr(StrCat("| ", Now(), " | - |"));
    EXPECT_THAT(Rows("data_file"), ElementsAre(begins_now, begins_now));
    EXPECT_THAT(Rows("inlined_data_1_1"), ElementsAre(begins_now));
  }
}

// --- Conflicts ---

TEST_F(TransactionRestore, NothingThatOthersDoToTheTableMeanwhileIsLost) {
  const int64_t table = CommittedTable("t", "id int64");
  const std::vector<int64_t> files = AddFiles(table, {"a", "b"});
  Insert(table, {{"1"}});
  EndFile(table, files[1]);
  const std::vector<std::pair<std::string, std::function<absl::Status(Transaction&)>>> others = {
      {"insert",
       [&](Transaction& other) {
         const DataFile file = {.path = "x", .record_count = 1};
         return other.RegisterDataFiles(table, {&file, 1}).status();
       }},
      {"inlined insert",
       [&](Transaction& other) {
         return other.InsertInlined(table, std::vector<std::vector<NullableText>>{{"2"}}).status();
       }},
      {"inlined delete",
       [&](Transaction& other) { return other.DeleteInlined(table, std::vector<int64_t>{20}); }},
      {"delete",
       [&](Transaction& other) {
         return other.EndDataFiles(table, std::vector<int64_t>{files[0]});
       }},
      {"alter", [&](Transaction& other) { return other.SetTag(table, "k", "v"); }},
      {"drop", [&](Transaction& other) { return other.DropTable(table); }},
  };
  for (const auto& [name, change] : others) {
    const SnapshotId before = Now();
    Must(tx().RestoreTable(table, 2));
    absl::StatusOr<Transaction> other = BeginTransaction(catalog_.get());
    ASSERT_TRUE(other.ok());
    Must(change(*other));
    Must(other->Commit().status());
    const absl::Status status = tx().Commit().status();
    EXPECT_EQ(status.code(), absl::StatusCode::kAborted) << name << ": " << status;
    EXPECT_THAT(status.ToString(), HasSubstr("conflict"));
    Begin();
    Must(tx().RestoreTable(table, before));
    Commit();
  }
  ExpectSound();
}

TEST_F(TransactionRestore, TheSnapshotIsHeldUntilTheTransactionEnds) {
  const int64_t table = CommittedTable("t", "id int64");
  AddFiles(table, {"a"});
  AddFiles(table, {"b"});
  Must(tx().RestoreTable(table, 2));
  EXPECT_THAT(catalog_->views().HeldSnapshots(), testing::Contains(2U));
  tx().Abort();
  EXPECT_THAT(catalog_->views().HeldSnapshots(), testing::Not(testing::Contains(2U)));
}

}  // namespace
}  // namespace varve
