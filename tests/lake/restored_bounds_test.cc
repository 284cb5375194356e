// What a restore brings back lies within the bounds of its table, though clients have narrowed them
// meanwhile.

#include <algorithm>
#include <map>
#include <optional>
#include <random>
#include <set>

#include "lake/verify/verify.h"
#include "relations/row_reader.h"
#include "tests/lake/transaction_text.h"
#include "tests/seed.h"

namespace varve {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class RestoredBounds : public TransactionFixture {
 protected:
  int64_t NewTable(std::string_view columns) {
    const int64_t made = Must(tx().CreateTable(0, "t", ColumnsOf(columns)));
    return Commit().Resolve(made);
  }
  void Insert(int64_t table, const std::vector<std::vector<NullableText>>& rows) {
    Must(tx().InsertInlined(table, rows).status());
    Commit();
  }
  // As a client does that rewrites the files of a table.
  void SetBounds(std::string_view row) {
    MustApply(StrCat("put table_column_stats ", row));
    Begin();
  }
  void Restore(int64_t table, SnapshotId snapshot) {
    Must(tx().RestoreTable(table, snapshot));
    Commit();
    EXPECT_THAT(Errors(), IsEmpty());
  }
  SnapshotId Now() const { return catalog_->Current().last_snapshot(); }

  std::vector<std::string> Errors() const {
    std::vector<std::string> errors;
    const absl::StatusOr<VerifySummary> summary =
        Verify(catalog_->Current(), {}, [&](const Finding& finding) {
          if (finding.severity == Severity::kError) {
            errors.push_back(StrCat(finding.rule, " ", finding.relation, " ", finding.key, ": ",
                                    finding.message));
          }
        });
    EXPECT_TRUE(summary.ok()) << summary.status();
    return errors;
  }
};

TEST_F(RestoredBounds, HoldTheInlinedRows) {
  const int64_t table = NewTable("id int64, name varchar, x float64");
  Insert(table, {{"5", "m", "1.5"}, {"900", "z", "nan"}, {"70", std::nullopt, "2"}});
  const SnapshotId then = Now();
  Must(tx().DeleteInlined(table, std::vector<int64_t>{1, 2}));
  Commit();
  SetBounds("1 | 1 | false | - | 5 | 5 | -");
  SetBounds("1 | 2 | false | - | m | m | -");
  SetBounds("1 | 3 | false | false | 1.5 | 1.5 | -");
  Restore(table, then);
  EXPECT_THAT(Rows("table_column_stats"),
              ElementsAre("1 | 1 | false | - | 5 | 900 | -", "1 | 2 | true | - | m | z | -",
                          "1 | 3 | false | true | 1.5 | 2 | -"));
}

// Rows that are written again are no more rows: the second one has NULL in the new column.
TEST_F(RestoredBounds, AreUnknownOfAColumnThatCameAfterARow) {
  const int64_t table = Must(tx().CreateTable(0, "late", ColumnsOf("id int64")));
  const int64_t first =
      Must(tx().InsertInlined(table, std::vector<std::vector<NullableText>>{{"1"}, {"2"}}));
  Must(tx().AddColumn(table, ColumnOf("b int64")).status());
  Must(tx().UpdateInlined(table, first, {"1", "5"}));
  Must(tx().UpdateInlined(table, first, {"1", "6"}));
  Commit();
  EXPECT_THAT(Rows("table_column_stats"), ElementsAre("1 | 1 | false | - | 1 | 2 | -"));
}

TEST_F(RestoredBounds, HoldRowsInlinedUnderAnOlderSchema) {
  const int64_t table = NewTable("id int64, old int64");
  Insert(table, {{"1", "-7"}});
  Must(tx().RenameColumn(table, 2, "gone"));
  Must(tx().AddColumn(table, ColumnOf("old varchar")).status());
  Commit();
  Insert(table, {{"2", "3", "x"}});
  const SnapshotId then = Now();
  Must(tx().DeleteInlined(table, std::vector<int64_t>{0, 1}));
  Commit();
  SetBounds("1 | 1 | false | - | 2 | 2 | -");
  SetBounds("1 | 2 | false | - | 3 | 3 | -");
  Restore(table, then);
  // Of the third column the first row has NULL, of which nobody kept count.
  EXPECT_THAT(Rows("table_column_stats"),
              ElementsAre("1 | 1 | false | - | 1 | 2 | -", "1 | 2 | false | - | -7 | 3 | -"));
}

TEST_F(RestoredBounds, HoldTheFilesThatStayedWhenTheirColumnIsBack) {
  const int64_t table = NewTable("id int64, n int64");
  const DataFile file = {
      .path = "a.parquet",
      .record_count = 2,
      .file_size_bytes = 9,
      .columns = {{.column_id = 2, .null_count = 1, .min_value = "40", .max_value = "40"}}};
  Must(tx().RegisterDataFiles(table, {&file, 1}).status());
  Commit();
  const SnapshotId then = Now();
  Must(tx().DropColumn(table, 2));
  Commit();
  SetBounds("1 | 2 | false | - | 1 | 1 | -");
  Restore(table, then);
  EXPECT_THAT(Rows("table_column_stats"), Contains("1 | 2 | true | - | 1 | 40 | -"));
}

TEST_F(RestoredBounds, AreUnknownWhereThoseOfAFileAre) {
  const int64_t table = NewTable("id int64");
  const DataFile file = {.path = "a.parquet",
                         .record_count = 2,
                         .file_size_bytes = 9,
                         .columns = {{.column_id = 1, .null_count = 0, .max_value = "40"}}};
  const int64_t made =
      Must(tx().RegisterDataFiles(table, {&file, 1}).value_or(std::vector<int64_t>{-1})[0]);
  const int64_t id = Commit().Resolve(made);
  const SnapshotId then = Now();
  Must(tx().EndDataFiles(table, {&id, 1}));
  Commit();
  SetBounds("1 | 1 | false | - | 1 | 1 | -");
  Restore(table, then);
  EXPECT_THAT(Rows("table_column_stats"), ElementsAre("1 | 1 | false | - | - | - | -"));
}

TEST_F(RestoredBounds, ThatAreTooNarrowForInlinedRowsAreFound) {
  const int64_t table = NewTable("id int64, name varchar");
  Insert(table, {{"5", "m"}, {"900", std::nullopt}, {"70", "b"}});
  SetBounds("1 | 1 | false | - | 5 | 69 | -");
  SetBounds("1 | 2 | false | - | a | z | -");
  EXPECT_THAT(
      Errors(),
      ElementsAre("table-bounds-too-narrow ducklake_inlined_data_1_1 row_id=1: live rows hold '70' "
                  "to '900' in column id, but the table's statistics allow '5' to '69'",
                  "table-bounds-too-narrow ducklake_inlined_data_1_1 row_id=1: live rows hold "
                  "NULLs in column name, but the table's statistics allow 'a' to 'z'"));
}

// --- Random histories ---

// What a table holds, by the ids of its columns.
struct TableState {
  struct Values {
    std::optional<int64_t> least;
    std::optional<int64_t> most;
    bool nulls = false;
  };
  using ByColumn = std::map<int64_t, Values>;

  std::set<int64_t> columns;
  std::map<int64_t, ByColumn> inlined;  // by row id
  std::map<int64_t, ByColumn> files;    // by a number of ours

  // Of what is there now.
  Values Of(int64_t column) const {
    Values all;
    for (const auto* const parts : {&inlined, &files}) {
      for (const auto& [id, part] : *parts) {
        if (const auto found = part.find(column); found != part.end()) {
          const Values& values = found->second;
          all.nulls |= values.nulls;
          if (values.least.has_value()) {
            all.least = std::min(all.least.value_or(*values.least), *values.least);
            all.most = std::max(all.most.value_or(*values.most), *values.most);
          }
        }
      }
    }
    return all;
  }
};

class RandomlyRestoredBounds : public RestoredBounds {
 protected:
  int64_t Pick(int64_t low, int64_t high) {
    return std::uniform_int_distribution<int64_t>(low, high)(random_);
  }
  template <typename Map>
  auto PickOf(const Map& map) {
    return *std::next(map.begin(), Pick(0, static_cast<int64_t>(map.size()) - 1));
  }

  void Insert() {
    std::vector<NullableText> row;
    TableState::ByColumn values;
    for (const int64_t column : now_.columns) {
      if (Pick(0, 5) == 0) {
        row.emplace_back(std::nullopt);
        values[column].nulls = true;
      } else {
        const int64_t value = Pick(-2000, 2000);
        row.emplace_back(StrCat(value));
        values[column] = {.least = value, .most = value};
      }
    }
    Must(tx().InsertInlined(table_, {{row}}).status());
    Commit();
    now_.inlined[next_row_id_++] = values;
  }

  void AddFile() {
    DataFile file = {.path = StrCat(now_.files.size(), "-", Now(), ".parquet"),
                     .record_count = 3,
                     .file_size_bytes = 9};
    TableState::ByColumn values;
    for (const int64_t column : now_.columns) {
      const int64_t least = Pick(-2000, 2000);
      values[column] = {.least = least, .most = least + Pick(0, 500), .nulls = Pick(0, 3) == 0};
      file.columns.push_back({.column_id = column,
                              .null_count = values[column].nulls ? 1 : 0,
                              .min_value = StrCat(*values[column].least),
                              .max_value = StrCat(*values[column].most)});
    }
    Must(tx().RegisterDataFiles(table_, {&file, 1}).status());
    Commit();
    next_row_id_ += 3;
    now_.files[next_file_++] = values;
  }

  // As one who empties the table: what a client writes then need not hold any of it.
  void DeleteAll() {
    std::vector<int64_t> rows;
    for (const auto& [id, values] : now_.inlined) {
      rows.push_back(id);
    }
    Must(tx().DeleteInlined(table_, rows));
    std::vector<int64_t> files;
    Must(ForEachRow(tx(), catalog_->Current().relations().FindById(kDataFile), {"data_file_id"}, {},
                    [&](const RowReader& row) { files.push_back(row.Int(0)); }));
    Must(tx().EndDataFiles(table_, files));
    Commit();
    now_.inlined.clear();
    now_.files.clear();
  }

  void DeleteRow() {
    const int64_t row = PickOf(now_.inlined).first;
    Must(tx().DeleteInlined(table_, std::vector<int64_t>{row}));
    Commit();
    now_.inlined.erase(row);
  }

  void ChangeColumns() {
    if (now_.columns.size() > 1 && Pick(0, 1) == 0) {
      const int64_t column = PickOf(now_.columns);
      Must(tx().DropColumn(table_, column));
      Commit();
      now_.columns.erase(column);
    } else {
      const int64_t made = Must(tx().AddColumn(table_, ColumnOf(StrCat("c", Now(), " int64"))));
      Commit();
      now_.columns.insert(made);
    }
  }

  // Bounds of what is there, and of dropped columns none that hold anything.
  void Narrow() {
    for (const std::string& row : Rows("table_column_stats")) {
      const int64_t column = std::stoll(row.substr(row.find('|') + 1));
      const TableState::Values values = now_.Of(column);
      if (!now_.columns.contains(column)) {
        SetBounds(StrCat("1 | ", column, " | false | - | 0 | 0 | -"));
      } else if (values.least.has_value()) {
        SetBounds(StrCat("1 | ", column, " | ", values.nulls ? "true" : "false", " | - | ",
                         *values.least, " | ", *values.most, " | -"));
      }
    }
  }

  void ExpectWithinBounds() {
    const ReadView view = catalog_->Current();
    Must(ForEachRow(
        view, kTableColumnStats, {"column_id", "contains_null", "min_value", "max_value"}, {},
        [&](const RowReader& row) {
          const TableState::Values values = now_.Of(row.Int(0));
          if (!now_.columns.contains(row.Int(0))) {
            return;
          }
          EXPECT_TRUE(!values.nulls || row.Bool(1, true)) << "column " << row.Int(0);
          if (values.least.has_value()) {
            EXPECT_TRUE(row.IsNull(2) || std::stoll(std::string(row.Text(2))) <= *values.least)
                << "column " << row.Int(0) << " from " << row.Text(2) << ", has " << *values.least;
            EXPECT_TRUE(row.IsNull(3) || std::stoll(std::string(row.Text(3))) >= *values.most)
                << "column " << row.Int(0) << " to " << row.Text(3) << ", has " << *values.most;
          }
        }));
  }

  std::mt19937_64 random_{TestSeed()};
  int64_t table_ = 0;
  int64_t next_row_id_ = 0;
  int64_t next_file_ = 0;
  TableState now_;
};

TEST_F(RandomlyRestoredBounds, HoldAllThatIsThere) {
  table_ = NewTable("a int64, b int64");
  now_.columns = {1, 2};
  std::map<SnapshotId, TableState> past = {{Now(), now_}};
  int restored = 0;
  for (int step = 0; step < 120 && !HasFailure(); ++step) {
    const int64_t what = Pick(0, 11);
    if (what < 4) {
      Insert();
    } else if (what < 6) {
      AddFile();
    } else if (what == 6 && !now_.inlined.empty()) {
      DeleteRow();
    } else if (what == 7) {
      ChangeColumns();
    } else if (what == 8 && !now_.inlined.empty() && !now_.files.empty()) {
      DeleteAll();
    } else if (what > 8) {
      Narrow();
      const auto& [snapshot, state] = PickOf(past);
      SCOPED_TRACE(StrCat("step ", step, ", restored to ", snapshot, " from ", Now()));
      // Narrow has gone around the pipeline, so the rows that stay in the past lie outside.
      Must(tx().RestoreTable(table_, snapshot));
      Commit();
      EXPECT_THAT(Errors(), testing::Each(testing::Not(testing::StartsWith("table-bounds"))));
      now_ = state;
      ++restored;
    }
    past[Now()] = now_;
    ExpectWithinBounds();
  }
  EXPECT_GT(restored, 0);
}

}  // namespace
}  // namespace varve
