// Whether bounds of columns are values of them (DuckLake 1.1), and the numbers of row groups: kept
// with files, combined when files are merged, widened with the table's bounds.

#include <string>
#include <vector>

#include "tests/lake/version_fixture.h"

namespace varve {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr std::initializer_list<std::string_view> kBounds = {"min_value", "max_value",
                                                             "min_is_exact", "max_is_exact"};

class ExactBounds : public VersionFixture {
 protected:
  void MakeTable() {
    Must(tx().CreateTable(0, "t", ColumnsOf("name varchar, x float32")));
    Commit();
  }
  static DataFile File(std::string path, ColumnStatistics statistics) {
    DataFile file = {.path = std::move(path), .record_count = 10, .row_group_count = 3};
    statistics.value_count = 10;
    statistics.null_count = 0;
    file.columns = {std::move(statistics)};
    return file;
  }
  static ColumnStatistics Names(std::string min, std::string max, std::optional<bool> min_is_exact,
                                std::optional<bool> max_is_exact) {
    return {.column_id = 1,
            .min_value = std::move(min),
            .max_value = std::move(max),
            .min_is_exact = min_is_exact,
            .max_is_exact = max_is_exact};
  }
  void Register(const DataFile& file) {
    Must(tx().RegisterDataFiles(1, {&file, 1}).status());
    Commit();
  }
};

TEST_F(ExactBounds, StandBesideTheBoundsOfAFile) {
  MakeTable();
  Register(File("a", Names("a", "b", true, false)));
  Register(File("unsaid", Names("c", "d", std::nullopt, std::nullopt)));
  DataFile none = File("none", {.column_id = 1});
  none.row_group_count.reset();
  Register(none);
  EXPECT_THAT(Cells("file_column_stats", kBounds),
              ElementsAre("a | b | true | false", "c | d | false | false", "- | - | - | -"));
  EXPECT_THAT(Cells("data_file", {"path", "row_group_count"}),
              ElementsAre("a | 3", "unsaid | 3", "none | -"));
}

TEST_F(ExactBounds, AreNotKeptBefore11) {
  StartWith("1.0");
  MakeTable();
  Register(File("a", Names("a", "b", true, true)));
  EXPECT_THAT(Cells("file_column_stats", kBounds), ElementsAre("a | b | - | -"));
  EXPECT_THAT(Cells("table_column_stats", kBounds), ElementsAre("a | b | - | -"));
  EXPECT_THAT(Cells("data_file", {"path", "row_group_count"}), ElementsAre("a | -"));
}

TEST_F(ExactBounds, OfATableAreThoseOfTheOutermostFiles) {
  MakeTable();
  Register(File("a", Names("d", "p", true, false)));
  EXPECT_THAT(Cells("table_column_stats", kBounds), ElementsAre("d | p | true | false"));
  // Further out, so it counts alone.
  Register(File("b", Names("b", "z", false, true)));
  EXPECT_THAT(Cells("table_column_stats", kBounds), ElementsAre("b | z | false | true"));
  // Equal to the bound there is, and a value of the column: so is that bound.
  Register(File("c", Names("b", "c", true, false)));
  EXPECT_THAT(Cells("table_column_stats", kBounds), ElementsAre("b | z | true | true"));
  // Inside: it changes nothing.
  Register(File("d", Names("f", "g", false, false)));
  EXPECT_THAT(Cells("table_column_stats", kBounds), ElementsAre("b | z | true | true"));
  // Unknown for one is unknown for all, and then there is nothing to be exact.
  Register(File("e", {.column_id = 1, .min_value = "f", .min_is_exact = true}));
  EXPECT_THAT(Cells("table_column_stats", kBounds), ElementsAre("b | - | true | -"));
}

TEST_F(ExactBounds, OfInlinedRowsAreExact) {
  MakeTable();
  const std::vector<std::vector<NullableText>> rows = {{"m", "1.5"}, {std::nullopt, "-2"}};
  Must(tx().InsertInlined(1, rows));
  Commit();
  EXPECT_THAT(Cells("table_column_stats", kBounds),
              ElementsAre("m | m | true | true", "-2 | 1.5 | true | true"));
}

TEST_F(ExactBounds, OfAMergedFileComeFromItsSources) {
  MakeTable();
  Register(File("a", Names("a", "k", true, false)));
  Register(File("b", Names("b", "k", false, true)));
  DataFile merged = {.path = "ab", .record_count = 20, .row_group_count = 1};
  Must(tx().MergeFiles(1, std::array<int64_t, 2>{0, 1}, merged));
  Commit();
  EXPECT_THAT(Cells("file_column_stats", kBounds), ElementsAre("a | k | true | true"));
  EXPECT_THAT(Cells("data_file", {"path", "row_group_count"}), ElementsAre("ab | 1"));
}

TEST_F(ExactBounds, ComeBackWithARestoredFile) {
  MakeTable();
  Register(File("a", Names("a", "k", true, false)));
  Must(tx().EndDataFiles(1, std::array<int64_t, 1>{0}));
  Commit();
  Must(tx().RestoreTable(1, 2));
  Commit();
  EXPECT_THAT(Cells("file_column_stats", kBounds), ElementsAre("a | k | true | false"));
  EXPECT_THAT(Cells("data_file", {"path", "row_group_count"}), ElementsAre("a | 3"));
}

TEST_F(ExactBounds, WithoutABoundAreRefused) {
  MakeTable();
  const DataFile file = File("a", {.column_id = 1, .max_value = "k", .min_is_exact = true});
  ExpectRefused(absl::StatusCode::kInvalidArgument,
                "data file \"a\": column \"name\": min_is_exact is given, min_value is not", [&] {
                  return tx().RegisterDataFiles(1, {&file, 1}).status();
                });
}

// --- FLOAT to DOUBLE ---

ColumnStatistics Floats(std::string min, std::string max) {
  return {.column_id = 2,
          .min_value = std::move(min),
          .max_value = std::move(max),
          .contains_nan = false,
          .min_is_exact = true,
          .max_is_exact = true};
}

// The text 0.1 is 0.100000001490116… as a float32, which lies above 0.1 as a float64.
TEST_F(ExactBounds, OfFloatsAreWrittenAnewForDoubles) {
  for (const std::string_view version : {"1.0", "1.1"}) {
    StartWith(version);
    MakeTable();
    Register(File("a", Floats("0.1", "0.25")));
    Register(File("b", Floats("-0.7", "nan")));
    const DataFile own = File("own", Floats("-0.9", "0.5"));
    Must(tx().RegisterDataFiles(1, {&own, 1}).status());
    Must(tx().SetColumnType(1, 2, "float64"));
    Commit();
    // DuckDB 1.5, which cannot attach version 1.1, would misread the bounds of the first file.
    EXPECT_THAT(
        Cells("file_column_stats", {"min_value", "max_value"}),
        ElementsAre(version == "1.0" ? "1.0000000149011609000e-01 | 2.5000005960464478000e-01"
                                     : "0.10000000149011612 | 0.25",
                    "-0.699999988079071 | nan", "-0.8999999761581421 | 0.5"));
    // For DuckDB 1.5, no bounds are right both for the past and for the present.
    EXPECT_THAT(Cells("table_column_stats", {"min_value"}),
                ElementsAre(version == "1.0" ? "-" : "-0.8999999761581421"));
  }
}

TEST_F(ExactBounds, AWideningToDoubleCannotFollowAnInsert) {
  MakeTable();
  Must(tx().SetColumnType(1, 2, "float64"));
  const DataFile file = File("a", Floats("0.1", "0.25"));
  const auto theirs = RunInTransaction(catalog_.get(), [&](Transaction& transaction) {
    return transaction.RegisterDataFiles(1, {&file, 1}).status();
  });
  ASSERT_TRUE(theirs.ok()) << theirs.status();
  const absl::Status refused = tx().Commit().status();
  EXPECT_EQ(refused.code(), absl::StatusCode::kAborted);
  EXPECT_EQ(MessageOf(refused),
            "transaction conflict: alteration of table \"main\".\"t\" conflicts with the insert "
            "into it, committed as snapshot 2; begin the transaction again");
}

// --- Counts ---

TEST_F(ExactBounds, AnUnknownNumberOfRowsStaysUnknown) {
  MakeTable();
  Register(File("a", Names("a", "b", true, true)));
  MustApply("put table_stats 1 | - | 10 | 0");
  Begin();
  Register(File("b", Names("a", "b", true, true)));
  EXPECT_THAT(Cells("table_stats", {"record_count", "next_row_id"}), ElementsAre("- | 20"));
}

}  // namespace
}  // namespace varve
