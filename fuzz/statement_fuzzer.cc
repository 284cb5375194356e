// Statements in a session over a small lake, made of SQL's words, the catalog's names and whatever
// libFuzzer puts between them: every byte below 0x80 is one of the words, the others are text up to
// the next one. They are parsed, planned, described and run for a few rows; all they may do is to
// be refused. Long and deep statements come from kGrow (see Grow).

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/bootstrap.h"
#include "sql/limits/limits.h"
#include "sql/session.h"
#include "sql/transaction/database.h"

namespace varve::sql {
namespace {

constexpr std::string_view kWords[] = {"SELECT",
                                       "FROM",
                                       "WHERE",
                                       "AND",
                                       "OR",
                                       "NOT",
                                       "IN",
                                       "IS",
                                       "NULL",
                                       "LIKE",
                                       "BETWEEN",
                                       "ORDER BY",
                                       "GROUP BY",
                                       "HAVING",
                                       "LIMIT",
                                       "OFFSET",
                                       "DESC",
                                       "AS",
                                       "JOIN",
                                       "LEFT JOIN",
                                       "ON",
                                       "USING",
                                       "UNION ALL",
                                       "WITH",
                                       "DISTINCT",
                                       "CASE",
                                       "WHEN",
                                       "THEN",
                                       "ELSE",
                                       "END",
                                       "EXISTS",
                                       "CAST",
                                       "VALUES",
                                       "INSERT INTO",
                                       "UPDATE",
                                       "SET",
                                       "DELETE FROM",
                                       "RETURNING",
                                       "ON CONFLICT DO NOTHING",
                                       "DEFAULT",
                                       "CREATE TABLE",
                                       "CREATE VIEW",
                                       "CREATE SEQUENCE",
                                       "ALTER TABLE",
                                       "ADD COLUMN",
                                       "DROP COLUMN",
                                       "RENAME TO",
                                       "DROP TABLE",
                                       "PRIMARY KEY",
                                       "COPY",
                                       "TO STDOUT",
                                       "FORMAT \"binary\"",
                                       "EXPLAIN",
                                       "BEGIN",
                                       "SAVEPOINT s",
                                       "ROLLBACK TO s",
                                       "SHOW",
                                       "PREPARE p AS",
                                       "EXECUTE p",
                                       "DECLARE c CURSOR FOR",
                                       "FETCH 3 FROM c",
                                       "AT (VERSION => 0)",
                                       "SET varve.snapshot = 0",
                                       "SET search_path = ",
                                       ";",
                                       "(",
                                       ")",
                                       ",",
                                       ".",
                                       "*",
                                       "=",
                                       "<>",
                                       "<=",
                                       ">",
                                       "+",
                                       "-",
                                       "/",
                                       "||",
                                       "::",
                                       "[",
                                       "]",
                                       "$1",
                                       "ARRAY",
                                       "bigint",
                                       "varchar",
                                       "timestamptz",
                                       "numeric(10,2)",
                                       "boolean",
                                       "text[]",
                                       "0",
                                       "1",
                                       "-1",
                                       "9223372036854775807",
                                       "1.5e300",
                                       "'x'",
                                       "'2026-01-01'",
                                       "'NaN'",
                                       "'{a,b}'",
                                       "E'\\\\'",
                                       "true",
                                       "t",
                                       "a",
                                       "b",
                                       "count",
                                       "max",
                                       "sum",
                                       "coalesce",
                                       "lower",
                                       "now()",
                                       "nextval('q')",
                                       "generate_series(1, 3)",
                                       "public",
                                       "current",
                                       "pg_class",
                                       "pg_attribute",
                                       "information_schema.columns",
                                       "varve.snapshots",
                                       "ducklake_snapshot",
                                       "snapshot_id",
                                       "ducklake_table",
                                       "table_id",
                                       "table_name",
                                       "begin_snapshot",
                                       "end_snapshot",
                                       "ducklake_data_file",
                                       "data_file_id",
                                       "ctid",
                                       "oid"};
static_assert(std::size(kWords) <= 0x80);

// Recursive constructs, as the text before and after an operand.
constexpr std::pair<std::string_view, std::string_view> kConstructs[] = {
    {"(", ")"},
    {"", "+1"},
    {"1*(", ")"},
    {"- ", ""},
    {"NOT ", ""},
    {"", "::text"},
    {"", "||'x'"},
    {"", " IS NULL"},
    {"", " OR true"},
    {"", ",1"},
    {"", "[1]"},
    {"", "->0"},
    {"ARRAY[", "]"},
    {"[", "]"},
    {"ROW(", ")"},
    {"abs(", ")"},
    {"nullif(", ",0)"},
    {"repeat(", ",9)"},
    {"quote_literal(", ")"},
    {"replace(", ",'x','xx')"},
    {"(", ") BETWEEN false AND true"},
    {"CASE ", " WHEN 0 THEN 0 WHEN 1 THEN 1 END"},
    {"(SELECT ", ")"},
    {"EXISTS (SELECT ", ")"},
    {"* FROM (SELECT ", ") q"},
    {"(WITH w AS (SELECT ", ") TABLE w)"},
    {"", " UNION ALL SELECT 1"},
    {"", " EXCEPT SELECT 2 UNION SELECT '1'"},
    {"", " NATURAL JOIN (SELECT 1 a) q"},
    {"GROUPING SETS (", ")"},
    {"/*", "*/"}};
constexpr size_t kDepths[] = {2, 10, 40, 250, 900, 1'990, 4'990, 100'000};
// As text it would be a zero byte, which no statement may have.
constexpr unsigned char kGrow = 0x80;

// Nests the text from `operand` on. `choice`, the byte after kGrow, selects the depth and the
// construct; the one beyond kConstructs repeats the operand itself.
void Grow(unsigned char choice, size_t operand, std::string* text) {
  constexpr size_t kLongestText = 1 << 20;
  const std::string inner = text->substr(operand);
  const size_t construct = choice / std::size(kDepths);
  const auto [before, after] = construct < std::size(kConstructs)
                                   ? kConstructs[construct]
                                   : std::pair<std::string_view, std::string_view>("", inner);
  const size_t room = kLongestText - std::min(text->size(), kLongestText);
  const size_t depth =
      std::min(kDepths[choice % std::size(kDepths)], room / (before.size() + after.size() + 1));
  text->resize(operand);
  for (size_t i = 0; i < depth; ++i) text->append(before);
  text->append(inner);
  for (size_t i = 0; i < depth; ++i) text->append(after);
}

std::string TextOf(std::string_view bytes) {
  std::string text;
  size_t last_word = 0;
  for (size_t i = 0; i < bytes.size(); ++i) {
    const auto byte = static_cast<unsigned char>(bytes[i]);
    if (byte == kGrow && i + 1 < bytes.size()) {
      Grow(static_cast<unsigned char>(bytes[++i]), last_word, &text);
    } else if (byte < std::size(kWords)) {
      last_word = text.size();
      StrAppend(&text, " ", kWords[byte], " ");
    } else {
      text.push_back(static_cast<char>(byte & 0x7f));
    }
  }
  return text;
}

std::shared_ptr<Database> OpenLake() {
  SetQueryMemoryLimit(uint64_t{64} << 20);
  std::string folder = std::filesystem::temp_directory_path() / "varve-fuzz-XXXXXX";
  if (::mkdtemp(folder.data()) == nullptr) {
    std::abort();
  }
  const std::string path = folder + "/lake";
  if (!CreateCatalog(path, {.data_path = "data/"}).ok()) {
    std::abort();
  }
  static const std::string removed = folder;
  std::atexit([] { std::filesystem::remove_all(removed); });
  return *Database::Open(path, {});
}

absl::Status Run(Session* session, const StatementRef& statement, bool is_last) {
  constexpr int kMostBatches = 3;
  Row parameters(statement->parameters().size());  // NULLs
  statement->columns();
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<RunningStatement> running,
                         session->Execute(statement, std::move(parameters), is_last));
  ColumnBatch batch;
  std::string copied;
  std::vector<size_t> ends;
  for (int i = 0; i < kMostBatches; ++i) {
    bool has_more = false;
    if (running->delivery() == Delivery::kRows) {
      VARVE_ASSIGN_OR_RETURN(has_more, running->Next(&batch));
    } else if (running->delivery() == Delivery::kCopyOut) {
      VARVE_ASSIGN_OR_RETURN(has_more, running->NextCopyData(&copied, &ends));
    }
    if (!has_more) {
      break;
    }
  }
  return running->Finish().status();
}

void RunMessage(Session* session, std::string_view text) {
  const auto statements = session->Parse(text);
  absl::Status status = statements.status();
  for (size_t i = 0; status.ok() && i < statements->size(); ++i) {
    status = Run(session, (*statements)[i], i + 1 == statements->size());
  }
  session->EndMessage(status).IgnoreError();  // it may say so again
}

}  // namespace
}  // namespace varve::sql

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace varve::sql;  // NOLINT(google-build-using-namespace)
  static const std::shared_ptr<Database> database = OpenLake();
  const std::string text = TextOf({reinterpret_cast<const char*>(data), size});
  const auto session = *Session::Open(database, {.read_only = size % 2 == 1});
  RunMessage(session.get(), "SET statement_timeout = 1000");
  RunMessage(session.get(), text);
  return 0;
}
