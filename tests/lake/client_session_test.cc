// What real clients of DuckLake write, taken by RowTransactions: recorded sessions (sessions/*.txt)
// are made again, transaction by transaction, and compared with tables that are lists of rows.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "catalog/bootstrap.h"
#include "catalog/row_transaction.h"
#include "catalog/upkeep/compaction.h"
#include "catalog/upkeep/flush.h"
#include "tests/lake/clean_lake.h"
#include "tests/relations/support/row_text.h"
#include "tests/store/support/temp_dir.h"

namespace varve {
namespace {

using ::testing::IsEmpty;

// A row as its fields stand in the file.
using Fields = std::vector<std::string>;

std::string Unescaped(std::string_view text) {
  std::string plain;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\\' || i + 1 == text.size()) {
      plain.push_back(text[i]);
      continue;
    }
    const char escaped = text[++i];
    plain.push_back(escaped == 't'   ? '\t'
                    : escaped == 'n' ? '\n'
                    : escaped == 'r' ? '\r'
                                     : escaped);
  }
  return plain;
}

// The columns a client sees, in order.
std::vector<size_t> PresentColumns(const RelationSchema& relation) {
  std::vector<size_t> columns;
  for (size_t i = 0; i < relation.columns.num_columns(); ++i) {
    if (!relation.IsAbsentColumn(i)) {
      columns.push_back(i);
    }
  }
  return columns;
}

absl::StatusOr<Row> RowOfFields(const RelationSchema& relation,
                                std::span<const std::string> fields) {
  const std::vector<size_t> columns = PresentColumns(relation);
  if (columns.size() != fields.size()) {
    return absl::InvalidArgumentError(
        StrCat(relation.name, " has ", columns.size(), " columns, the row has ", fields.size()));
  }
  Row row(relation.columns.num_columns());
  for (size_t i = 0; i < fields.size(); ++i) {
    if (fields[i] == "\\N") {
      continue;
    }
    const std::string text = Unescaped(fields[i]);
    std::string scratch;
    Datum value;
    VARVE_RETURN_IF_ERROR(ParseDatum(relation.columns.column(columns[i]).type, text, BlobText::kHex,
                                     &scratch, &value));
    row.Set(columns[i], value);
  }
  return row;
}

// Plays a session and keeps the tables beside it.
class Session {
 public:
  explicit Session(Catalog* catalog) : catalog_(catalog) {}

  absl::Status Play(const Fields& line) {
    const std::string& verb = line[0];
    if (verb == "begin") {
      transaction_.emplace(catalog_);
      return absl::OkStatus();
    }
    if (verb == "commit") {
      const absl::Status committed = transaction_->Commit().status();
      transaction_.reset();
      return committed;
    }
    const std::string& name = line[1];
    const std::span<const std::string> rest = std::span(line).subspan(2);
    return verb == "create" ? Create(name, rest) : Change(verb, name, rest);
  }

  const std::map<std::string, std::vector<std::string>>& tables() const { return tables_; }

 private:
  // "snapshot_id bigint!": the mark says NOT NULL.
  static ColumnSchema ColumnOf(std::string_view text) {
    const std::string_view name = CutWord(&text);
    const bool not_null = text.ends_with('!');
    text.remove_suffix(not_null ? 1 : 0);
    return {.name = std::string(name),
            .type = TypeFromDeclaration(Trimmed(text)),
            .nullable = !not_null};
  }

  absl::Status Create(const std::string& name, std::span<const std::string> columns) {
    std::vector<ColumnSchema> schema;
    for (const std::string& column : columns) {
      schema.push_back(ColumnOf(column));
    }
    tables_[name];
    return transaction_->CreateRelation(name, std::move(schema), {}).status();
  }

  absl::Status Change(const std::string& verb, const std::string& name,
                      std::span<const std::string> rest) {
    const RelationRef relation = transaction_->FindRelation(name);
    if (relation == nullptr) {
      return absl::NotFoundError(name);
    }
    std::vector<std::string>& table = tables_[name];
    if (verb == "drop") {
      tables_.erase(name);
      return transaction_->DropRelation(relation);
    }
    if (verb == "rename") {
      return transaction_->RenameColumn(relation, rest[0], rest[1]).status();
    }
    if (verb == "add") {
      for (std::string& row : table) {
        row += " | -";
      }
      return transaction_->AddColumn(relation, ColumnOf(rest[0])).status();
    }
    const auto arrow = std::find(rest.begin(), rest.end(), "=>");
    const auto length = static_cast<size_t>(arrow - rest.begin());
    VARVE_ASSIGN_OR_RETURN(const Row row, RowOfFields(*relation, rest.first(length)));
    if (verb == "insert") {
      table.push_back(RowText(*relation, row.values()));
      return transaction_->Insert(relation, row.values());
    }
    const std::string text = RowText(*relation, row.values());
    const auto place = std::find(table.begin(), table.end(), text);
    if (place == table.end()) {
      return absl::InternalError(StrCat("the session changes a row that is not there: ", text));
    }
    table.erase(place);
    ScanBatch batch;
    VARVE_ASSIGN_OR_RETURN(const RowVersion version, FindVersion(relation, text, &batch));
    if (verb == "delete") {
      return transaction_->Delete(relation, version);
    }
    VARVE_ASSIGN_OR_RETURN(const Row next, RowOfFields(*relation, rest.subspan(length + 1)));
    table.push_back(RowText(*relation, next.values()));
    return transaction_->Update(relation, version, next.values());
  }

  absl::StatusOr<RowVersion> FindVersion(const RelationRef& relation, const std::string& text,
                                         ScanBatch* batch) const {
    VARVE_ASSIGN_OR_RETURN(
        const std::unique_ptr<RowScan> scan,
        transaction_->Scan(relation, {.rows = ScanRows::kRetainedVersions, .with_handles = true}));
    while (true) {
      VARVE_ASSIGN_OR_RETURN(const bool more, scan->Next(batch));
      if (!more) {
        return absl::NotFoundError(StrCat(relation->name, " does not show ", text));
      }
      for (size_t row = 0; row < batch->num_rows(); ++row) {
        if (TextOf(*relation, *batch, row) == text) {
          return RowVersion{.handle = batch->handles[row], .begin = batch->begins[row]};
        }
      }
    }
  }

 public:
  static std::string TextOf(const RelationSchema& relation, const ScanBatch& batch, size_t row) {
    std::vector<Datum> values;
    for (size_t i = 0; i < batch.columns.num_columns(); ++i) {
      values.push_back(batch.columns.column(i).at(row));
    }
    return RowText(relation, values);
  }

 private:
  Catalog* const catalog_;
  std::optional<RowTransaction> transaction_;
  std::map<std::string, std::vector<std::string>> tables_;
};

// The tables as a client finds them, sorted.
std::map<std::string, std::vector<std::string>> TablesOf(Catalog* catalog) {
  std::map<std::string, std::vector<std::string>> tables;
  const RowTransaction transaction(catalog);
  for (const RelationRef& relation : transaction.directory()->relations()) {
    if (relation->absent) {
      continue;
    }
    std::vector<std::string>& rows = tables[relation->name];
    absl::StatusOr<std::unique_ptr<RowScan>> scan =
        transaction.Scan(relation, {.rows = ScanRows::kRetainedVersions});
    EXPECT_TRUE(scan.ok()) << scan.status();
    ScanBatch batch;
    while (scan.ok() && (*scan)->Next(&batch).value_or(false)) {
      for (size_t row = 0; row < batch.num_rows(); ++row) {
        rows.push_back(Session::TextOf(*relation, batch, row));
      }
    }
    std::sort(rows.begin(), rows.end());
  }
  return tables;
}

class ClientSession : public ::testing::TestWithParam<std::string> {};

TEST_P(ClientSession, LeavesTheTablesItWrote) {
  const TempDir dir;
  ASSERT_TRUE(CreateBlankCatalog(dir / "lake").ok());
  std::unique_ptr<Catalog> catalog = MustOpen(dir / "lake");
  ASSERT_NE(catalog, nullptr);
  std::map<std::string, std::vector<std::string>> expected;
  {
    Session session(catalog.get());
    std::ifstream file(StrCat(VARVE_SOURCE_DIR, "/tests/lake/sessions/", GetParam(), ".txt"));
    ASSERT_TRUE(file.good());
    std::string line;
    for (int number = 1; std::getline(file, line); ++number) {
      if (line.starts_with('#')) {
        continue;
      }
      Fields fields;
      for (const std::string_view field : SplitAt('\t', line)) {
        fields.emplace_back(field);
      }
      const absl::Status played = session.Play(fields);
      ASSERT_TRUE(played.ok()) << "line " << number << ": " << played << "\n" << line;
    }
    expected = session.tables();
  }
  for (auto& [name, rows] : expected) {
    std::sort(rows.begin(), rows.end());
  }
  EXPECT_EQ(TablesOf(catalog.get()), expected);
  // DuckDB has narrowed bounds, and no pipeline has corrected them here.
  const std::vector<std::string> findings = FindingsOf(*catalog);
  EXPECT_THAT(findings, testing::Each(testing::StartsWith("error past-outside-bounds ")));

  // From the log, and from columnar files.
  catalog.reset();
  catalog = MustOpen(dir / "lake");
  ASSERT_TRUE(catalog->WaitForMemory().ok());
  EXPECT_EQ(TablesOf(catalog.get()), expected);
  ASSERT_TRUE(FlushMemory(*catalog, {}).ok());
  ASSERT_TRUE(CompactColumns(*catalog, {}).ok());
  EXPECT_EQ(TablesOf(catalog.get()), expected);
  EXPECT_EQ(FindingsOf(*catalog), findings);
}

INSTANTIATE_TEST_SUITE_P(Recorded, ClientSession,
                         ::testing::Values("duckdb-1.5", "duckdb-2.0", "migration"),
                         [](const auto& info) {
                           std::string name = info.param;
                           std::replace_if(
                               name.begin(), name.end(),
                               [](char c) { return c == '-' || c == '.'; }, '_');
                           return name;
                         });

}  // namespace
}  // namespace varve
