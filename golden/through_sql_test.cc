// The scenarios again, read and written through SQL: every relation at every snapshot by AT, and
// all of it as the INSERTs a client would send to an empty lake.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/sql_lexer.h"
#include "base/strings.h"
#include "golden/scenario_files.h"
#include "golden/scenario_run.h"
#include "golden/storage_state.h"
#include "golden/temporary_path.h"
#include "relations/row_reader.h"
#include "sql/session.h"
#include "sql/transaction/database.h"
#include "sql/transaction/lake_table.h"
#include "sql/values/catalog_value.h"
#include "sql/values/sql_error.h"
#include "sql/values/value_format.h"

namespace varve::golden {
namespace {

using Rows = std::vector<std::string>;  // sorted

// A row as clients are shown it, its values as literals.
void AppendLiteral(const sql::PgType& type, const Datum& value, std::string* row) {
  if (!row->empty()) *row += ", ";
  if (value.is_null()) {
    *row += "NULL";
    return;
  }
  std::string text;
  sql::AppendValueText(type, value, {}, &text);
  *row += QuoteSqlString(text);
}

// What the catalog itself gives, put into the form that clients see.
absl::StatusOr<Rows> RowsOfCatalog(const ReadView& view, const RelationRef& relation,
                                   const sql::LakeTransactionRef& lake, ScanRows rows) {
  const sql::LakeTable table(lake, relation, std::nullopt);
  Rows texts;
  absl::StatusOr<RowReader> reader = RowReader::Open(view, relation, ScanOptions{.rows = rows});
  if (!reader.ok()) return reader.status();
  std::string scratch;
  while (reader->valid()) {
    std::string text;
    size_t shown = 0;
    for (size_t i = 0; i < relation->columns.num_columns(); ++i) {
      if (relation->IsAbsentColumn(i)) continue;
      const sql::PgType& type = table.columns()[shown++].type;
      const Datum value = reader->value(i);
      AppendLiteral(type,
                    value.is_null()
                        ? value
                        : sql::ShowValue(relation->columns.column(i).type, value, type, &scratch),
                    &text);
    }
    texts.push_back(std::move(text));
    const absl::Status next = reader->Next();
    if (!next.ok()) return next;
  }
  std::sort(texts.begin(), texts.end());
  return texts;
}

class Client {
 public:
  explicit Client(const std::string& path, bool create) {
    absl::StatusOr<std::shared_ptr<sql::Database>> database =
        sql::Database::Open(path, {.create_if_missing = create});
    EXPECT_TRUE(database.ok()) << database.status();
    database_ = *std::move(database);
    session_ = *sql::Session::Open(database_, {});
  }

  const std::shared_ptr<Catalog>& catalog() const { return database_->FindLake("public")->catalog; }
  sql::LakeTransactionRef Lake() const {
    return std::make_shared<sql::LakeTransaction>(database_->FindLake("public"), true);
  }

  // The rows of all statements, sorted.
  absl::StatusOr<Rows> Ask(const std::string& text) {
    Rows rows;
    const absl::Status outcome = Run(text, &rows);
    const absl::Status ended = session_->EndMessage(outcome);
    if (!outcome.ok()) return outcome;
    if (!ended.ok()) return ended;
    std::sort(rows.begin(), rows.end());
    return rows;
  }

 private:
  absl::Status Run(const std::string& text, Rows* rows) {
    const absl::StatusOr<std::vector<sql::StatementRef>> statements = session_->Parse(text);
    if (!statements.ok()) return statements.status();
    for (const sql::StatementRef& statement : *statements) {
      absl::StatusOr<std::unique_ptr<sql::RunningStatement>> running =
          session_->Execute(statement, Row(), statement == statements->back());
      if (!running.ok()) return running.status();
      ColumnBatch batch;
      while ((*running)->delivery() == sql::Delivery::kRows) {
        const absl::StatusOr<bool> has_rows = (*running)->Next(&batch);
        if (!has_rows.ok()) return has_rows.status();
        if (!*has_rows) break;
        for (size_t r = 0; r < batch.num_rows(); ++r) {
          std::string& row = rows->emplace_back();
          for (size_t i = 0; i < batch.num_columns(); ++i) {
            AppendLiteral((*running)->columns()[i].type, batch.column(i).at(r), &row);
          }
        }
      }
      const absl::StatusOr<std::string> tag = (*running)->Finish();
      if (!tag.ok()) return tag.status();
    }
    return absl::OkStatus();
  }

  std::shared_ptr<sql::Database> database_;
  std::unique_ptr<sql::Session> session_;
};

class ThroughSqlTest : public testing::TestWithParam<std::string> {
 protected:
  void SetUp() override {
    const absl::StatusOr<Scenario> scenario = LoadScenario(GetParam());
    ASSERT_TRUE(scenario.ok()) << scenario.status();
    const StorageState& as_written = StorageStates().front();
    const absl::StatusOr<Observations> seen = RunScenario(*scenario, as_written, path_.path());
    ASSERT_TRUE(seen.ok()) << seen.status();
    for (const auto& [snapshot, text] : seen->now) snapshots_.push_back(snapshot);
  }

  TemporaryPath path_;
  std::vector<std::string> snapshots_;
};

TEST_P(ThroughSqlTest, AtShowsEverySnapshotAsTheCatalogDoes) {
  Client client(path_.path(), /*create=*/false);
  const sql::LakeTransactionRef lake = client.Lake();
  size_t rows = 0;
  for (const std::string& snapshot : snapshots_) {
    const absl::StatusOr<ReadView> view = client.catalog()->At(std::stoull(snapshot));
    ASSERT_TRUE(view.ok()) << view.status();
    for (const RelationRef& relation : view->relations().relations()) {
      if (relation->absent) continue;
      const absl::StatusOr<Rows> expected =
          RowsOfCatalog(*view, relation, lake, ScanRows::kVisible);
      ASSERT_TRUE(expected.ok()) << expected.status();
      const absl::StatusOr<Rows> seen = client.Ask(StrCat(
          "SELECT * FROM ", QuoteSqlName(relation->name), " AT (VERSION => ", snapshot, ")"));
      ASSERT_TRUE(seen.ok()) << relation->name << " at " << snapshot << ": " << seen.status();
      EXPECT_EQ(*seen, *expected) << relation->name << " at snapshot " << snapshot;
      rows += seen->size();
    }
  }
  EXPECT_GT(rows, 0);
}

TEST_P(ThroughSqlTest, ALakeWrittenByInsertsHoldsTheSame) {
  const TemporaryPath copy;
  std::string script = "BEGIN;";
  std::map<std::string, Rows> expected;
  {
    Client source(path_.path(), /*create=*/false);
    const sql::LakeTransactionRef lake = source.Lake();
    const ReadView view = source.catalog()->Current();
    for (const RelationRef& relation : view.relations().relations()) {
      if (relation->absent) continue;
      const absl::StatusOr<Rows> rows =
          RowsOfCatalog(view, relation, lake, ScanRows::kRetainedVersions);
      ASSERT_TRUE(rows.ok()) << rows.status();
      const sql::LakeTable table(lake, relation, std::nullopt);
      std::string columns;
      for (const sql::ResultColumn& column : table.columns()) {
        StrAppend(&columns, columns.empty() ? "" : ", ", QuoteSqlName(column.name), " ",
                  sql::FormatType(column.type));
      }
      StrAppend(&script, "CREATE TABLE ", QuoteSqlName(relation->name), " (", columns, ");");
      for (const std::string& row : *rows) {
        StrAppend(&script, "INSERT INTO ", QuoteSqlName(relation->name), " VALUES (", row, ");");
      }
      expected[relation->name] = *rows;
    }
  }
  Client client(copy.path(), /*create=*/true);
  const absl::StatusOr<Rows> written = client.Ask(script + "COMMIT");
  ASSERT_TRUE(written.ok()) << written.status();
  for (const auto& [relation, rows] : expected) {
    const absl::StatusOr<Rows> seen = client.Ask(StrCat("SELECT * FROM ", QuoteSqlName(relation)));
    ASSERT_TRUE(seen.ok()) << relation << ": " << seen.status();
    EXPECT_EQ(*seen, rows) << relation;
  }
}

INSTANTIATE_TEST_SUITE_P(Golden, ThroughSqlTest, testing::ValuesIn(ScenarioNames()),
                         [](const testing::TestParamInfo<std::string>& test) {
                           return test.param;
                         });

}  // namespace
}  // namespace varve::golden
