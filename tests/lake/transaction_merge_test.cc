// Merging and rewriting data files in a transaction.

#include "tests/lake/files_fixture.h"

namespace varve {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

using TransactionMerge = FilesFixture;

// --- Merging ---

TEST_F(TransactionMerge, AMergedFileTakesThePlaceOfItsSources) {
  Register({"a 10 100; 1 0 9 0; 2 a c 2; 3 0.5 2 0"});
  Commit();
  Register({"b 10 110; 1 10 19 0; 2 B b 0", "c 5 50; 1 20 24 0; 2 - - 5"});
  Commit();
  const int64_t id =
      Must(tx().MergeFiles(1, std::array<int64_t, 3>{2, 0, 1}, FileOf("abc 25 240")));
  EXPECT_THAT(
      Seen("data_file"),
      ElementsAre("f0 | 1 | 2 | - | - | abc | true | parquet | 25 | 240 | 0 | 0 | - | - | - | "
                  "3"));
  EXPECT_THAT(Seen("file_column_stats"), ElementsAre("f0 | 1 | 1 | - | 25 | 0 | 0 | 24 | - | -",
                                                     "f0 | 1 | 2 | - | 25 | 7 | B | c | - | -"));
  EXPECT_EQ(Commit().Resolve(id), 3);
  EXPECT_THAT(
      History("data_file"),
      ElementsAre("3 | 1 | 2 | - | - | abc | true | parquet | 25 | 240 | 0 | 0 | - | - | - | "
                  "3 @ [2, …)"));
  EXPECT_THAT(Rows("file_column_stats"), ElementsAre("3 | 1 | 1 | - | 25 | 0 | 0 | 24 | - | -",
                                                     "3 | 1 | 2 | - | 25 | 7 | B | c | - | -"));
  EXPECT_THAT(Rows("files_scheduled_for_deletion"),
              ElementsAre("0 | main/t/a | true | 2026-01-01 00:00:04+00",
                          "1 | main/t/b | true | 2026-01-01 00:00:04+00",
                          "2 | main/t/c | true | 2026-01-01 00:00:04+00"));
  EXPECT_THAT(Rows("table_stats"), ElementsAre("1 | 25 | 25 | 260"));
  EXPECT_THAT(Rows("table_column_stats"),
              ElementsAre("1 | 1 | false | - | 0 | 24 | -", "1 | 2 | true | - | B | c | -",
                          "1 | 3 | - | - | - | - | -"));
  EXPECT_EQ(ChangesMade(4), "4 | merge_adjacent:1 | - | - | -");
}

TEST_F(TransactionMerge, StatisticsGivenForAMergedFileAreTaken) {
  Register({"a 10 100; 1 0 9 0; 2 a c 2", "b 10 100; 1 10 19 0; 2 B b 0"});
  Commit();
  Must(tx().MergeFiles(1, std::array<int64_t, 2>{0, 1}, FileOf("ab 20 200; 2 A d 2")));
  Commit();
  EXPECT_THAT(Rows("file_column_stats"), ElementsAre("2 | 1 | 1 | - | 20 | 0 | 0 | 19 | - | -",
                                                     "2 | 1 | 2 | - | 20 | 2 | A | d | - | -"));
  // They may be wider than need be; so then are those of the table.
  EXPECT_THAT(Rows("table_column_stats"),
              ElementsAre("1 | 1 | false | - | 0 | 19 | -", "1 | 2 | true | - | A | d | -"));
}

// Else a client would leave the file out where it looks for NULLs, or for values beyond the bounds.
TEST_F(TransactionMerge, WhatIsSaidOfAMergedFileAloneIsTrueOfItsTable) {
  Register({"a 10 100; 1 0 9 0; 2 a c 0", "b 10 100; 1 10 19 0; 2 B b 0"});
  Commit();
  Must(tx().MergeFiles(1, std::array<int64_t, 2>{0, 1}, FileOf("ab 20 200; 1 -5 - 0; 2 - - 3")));
  Commit();
  EXPECT_THAT(Rows("table_column_stats"),
              ElementsAre("1 | 1 | false | - | - | - | -", "1 | 2 | true | - | - | - | -"));
}

TEST_F(TransactionMerge, RowIdsThatDoNotFollowOneAnotherAreInTheMergedFile) {
  Register({"a 10 100", "b 10 100", "c 10 100"});
  Commit();
  Must(tx().MergeFiles(1, std::array<int64_t, 2>{0, 2}, FileOf("ac 20 200")));
  DataFile one = FileOf("b2 10 200");
  one.row_id_start = 3;
  Must(tx().MergeFiles(1, std::array<int64_t, 1>{1}, one));
  Commit();
  EXPECT_THAT(Rows("data_file", {.columns = std::vector<size_t>{0, 2, 11, 15}}),
              ElementsAre("3 | 2 | - | 2", "4 | 2 | 3 | -"));
  // Merged again: it reaches as far as its sources.
  Register({"d 10 100"});
  Commit();
  Must(tx().MergeFiles(1, std::array<int64_t, 2>{3, 5}, FileOf("acd 30 300")));
  Commit();
  EXPECT_THAT(Rows("data_file", {.columns = std::vector<size_t>{0, 2, 11, 15}}),
              ElementsAre("4 | 2 | 3 | -", "6 | 2 | - | 4"));
}

TEST_F(TransactionMerge, MergesStayWithinAPartition) {
  const std::vector<PartitionKey> keys = {{.column_id = 2}};
  Must(tx().SetPartitioning(1, keys));
  Register({"a 10 100; partition eu", "b 10 100; partition us", "c 10 100; partition eu"});
  Commit();
  const auto merge = [&](const std::vector<int64_t>& ids, std::string_view merged) {
    return [&, ids, merged] { return tx().MergeFiles(1, ids, FileOf(merged)).status(); };
  };
  ExpectRefused(kNotNow, "data files 0 and 1 lie in different partitions", merge({0, 1}, "m 20 1"));
  ExpectRefused(
      kInvalid,
      "data file \"m\": its partition values are not those of data file 0; leave them out "
      "to take those",
      merge({0, 2}, "m 20 1; partition us"));
  Must(tx().SetPartitioning(1, {}));
  Must(merge({0, 2}, "m 20 1")());
  Commit();
  EXPECT_THAT(Rows("data_file", {.columns = std::vector<size_t>{0, 12}}),
              ElementsAre("1 | 2", "3 | 2"));
  EXPECT_THAT(Rows("file_partition_value"), ElementsAre("1 | 1 | 0 | us", "3 | 1 | 0 | eu"));
}

TEST_F(TransactionMerge, MergesThatCannotBeAreRefused) {
  Register({"a 10 100", "b 10 100", "c 10 100"});
  Commit();
  Delete(DeletesOf(1, "d1 3 50"));
  Must(tx().DeleteFromFile(1, 2, std::array<int64_t, 1>{4}));
  Commit();
  const auto merge = [&](const std::vector<int64_t>& ids, std::string_view merged) {
    return [&, ids, merged] { return tx().MergeFiles(1, ids, FileOf(merged)).status(); };
  };
  ExpectRefused(kInvalid, "there are no data files to merge", merge({}, "m 10 100"));
  ExpectRefused(kInvalid, "data file 0 is named twice", merge({0, 0}, "m 20 100"));
  ExpectRefused(kNotFound, "table \"main\".\"t\" has no live data file 9: there never was one",
                merge({0, 9}, "m 20 100"));
  ExpectRefused(kNotNow, "data file 1 has delete file 3; rewrite it instead of merging it",
                merge({0, 1}, "m 20 100"));
  ExpectRefused(kNotNow, "data file 2 has inlined deletes; rewrite it instead of merging it",
                merge({0, 2}, "m 20 100"));
  ExpectRefused(kInvalid, "data file \"m\" has 9 rows, the files it merges have 10",
                merge({0}, "m 9 100"));
  ExpectRefused(kExists, "path \"a\" is that of data file 0 of the table", merge({0}, "a 10 100"));
  const int64_t own = Register({"own 10 100"})[0];
  ExpectRefused(
      kNotNow,
      "a data file that the transaction registered itself is not compacted; commit it first",
      merge({0, own}, "m 20 100"));
}

TEST_F(TransactionMerge, FilesOfDifferentColumnsAreNotMerged) {
  Register({"a 10 100"});
  Commit();
  Must(tx().AddColumn(1, ColumnOf("y int32")));
  Commit();
  Register({"b 10 100"});
  Commit();
  Must(tx().RenameColumn(1, 2, "title"));
  Commit();
  Register({"c 10 100"});
  Commit();
  const auto merge = [&](const std::vector<int64_t>& ids) {
    return [&, ids] { return tx().MergeFiles(1, ids, FileOf("m 20 200")).status(); };
  };
  constexpr std::string_view kDiffer =
      "data files 0 and 2 have different columns: one was changed or dropped between them";
  ExpectRefused(kNotNow, kDiffer, merge({0, 2}));
  // A column came, which a writer fills in; none was changed since but the renamed one.
  ExpectRefused(
      kNotNow, "data files 0 and 1 have different columns: one was changed or dropped between them",
      merge({0, 1}));
  Must(tx().RenameColumn(1, 2, "name"));
  Commit();
  Must(merge({0, 1})());
}

// --- Rewriting ---

TEST_F(TransactionMerge, ARewrittenFileBeginsWhereItsSourceEnds) {
  const std::vector<PartitionKey> keys = {{.column_id = 2}};
  Must(tx().SetPartitioning(1, keys));
  Register({"a 10 100; 1 0 9 0; partition eu"});
  Commit();
  Delete(DeletesOf(0, "d 3 50"));
  Must(tx().DeleteFromFile(1, 0, std::array<int64_t, 1>{4}));
  Commit();
  const auto rewrite = [&](std::string_view text) {
    return [&, text] { return tx().RewriteFile(1, 0, FileOf(text)).status(); };
  };
  ExpectRefused(kInvalid, "data file \"r\" has 5 rows; data file 0 has 10, of which 4 are deleted",
                rewrite("r 5 60"));
  ExpectRefused(kInvalid, "data file \"r\" has 11 rows; data file 0 has 10, of which 4 are deleted",
                rewrite("r 11 60"));
  Must(rewrite("r 6 60; 1 2 9 0")());
  EXPECT_THAT(
      Seen("data_file"),
      ElementsAre("f0 | 1 | 4 | - | - | r | true | parquet | 6 | 60 | 0 | - | 2 | - | - | -"));
  Commit();
  EXPECT_THAT(
      History("data_file"),
      ElementsAre(HasSubstr("0 | 1 | 2 | 4 | - | a |"),
                  "2 | 1 | 4 | - | - | r | true | parquet | 6 | 60 | 0 | - | 2 | - | - | - @ "
                  "[4, …)"));
  EXPECT_THAT(History("delete_file"), ElementsAre(HasSubstr("1 | 1 | 3 | 4 | 0 | d |")));
  EXPECT_THAT(Rows("file_column_stats"), ElementsAre("2 | 1 | 1 | - | 6 | 0 | 2 | 9 | - | -"));
  EXPECT_THAT(RowsAt(3, "file_column_stats"),
              ElementsAre("0 | 1 | 1 | - | 10 | 0 | 0 | 9 | - | -"));
  EXPECT_THAT(Rows("file_partition_value"), ElementsAre("2 | 1 | 0 | eu"));
  EXPECT_THAT(Rows("table_stats"), ElementsAre("1 | 10 | 10 | 60"));
  EXPECT_THAT(Rows("table_column_stats"), ElementsAre("1 | 1 | false | - | 0 | 9 | -"));
  EXPECT_THAT(Rows("files_scheduled_for_deletion"), IsEmpty());
  EXPECT_EQ(ChangesMade(4), "4 | rewrite_delete:1 | - | - | -");
}

}  // namespace
}  // namespace varve
