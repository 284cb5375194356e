#include "tools/sql_connection.h"

#include <algorithm>
#include <utility>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "sql/values/value_format.h"
#include "tools/flags.h"
#include "tools/served_session.h"
#include "tools/server_flag.h"

namespace varve {
namespace {

constexpr std::string_view kReadOnlySetting = "default_transaction_read_only";

// The words of a statement, without what stands in parentheses.
std::vector<SqlToken> OuterWords(std::string_view statement) {
  std::vector<SqlToken> words;
  SqlLexer lexer(statement, SqlQuotes::kOfDumps);
  int depth = 0;
  for (SqlToken token = lexer.Next(); token.kind != SqlToken::Kind::kEnd; token = lexer.Next()) {
    depth += token.IsSymbol('(') ? 1 : token.IsSymbol(')') ? -1 : 0;
    if (depth == 0 && token.kind == SqlToken::Kind::kWord) {
      words.push_back(std::move(token));
    }
    if (words.size() == 32) {
      break;
    }
  }
  return words;
}

using Notice = std::function<void(std::string_view notice)>;

// What a session has to say, as a line.
sql::SessionEvents EventsOf(Notice notice) {
  return {.notice = [notice = std::move(notice)](std::string_view severity,
                                                 std::string_view /*state*/,
                                                 std::string_view message) {
    notice(StrCat(AsciiStrToLower(severity), ": ", message));
  }};
}

}  // namespace

bool IsWritingStatement(std::string_view statement) {
  const std::vector<SqlToken> words = OuterWords(statement);
  const auto has = [&](std::string_view word) {
    return std::any_of(words.begin(), words.end(),
                       [&](const SqlToken& token) { return token.IsWord(word); });
  };
  if (words.empty()) {
    return false;
  }
  const SqlToken& first = words[0];
  if (first.IsWord("begin") || first.IsWord("start")) {
    return !has("only");  // READ ONLY
  }
  if (first.IsWord("copy")) {
    return has("from");
  }
  if (first.IsWord("create")) {
    return !has("temp") && !has("temporary");
  }
  for (const std::string_view word : {"insert", "update", "delete", "drop", "alter", "truncate"}) {
    if (first.IsWord(word)) {
      return true;
    }
  }
  return first.IsWord("with") && (has("insert") || has("update") || has("delete"));
}

absl::StatusOr<std::unique_ptr<SqlConnection>> SqlConnection::Open(Notice notice) {
  std::unique_ptr<SqlConnection> connection(new SqlConnection);
  VARVE_ASSIGN_OR_RETURN(std::shared_ptr<CatalogSet> catalogs, OpenAllCatalogs(/*writes=*/false));
  connection->database_ = std::make_shared<sql::Database>(std::move(catalogs));
  VARVE_ASSIGN_OR_RETURN(
      connection->session_,
      sql::Session::Open(connection->database_, {.application_name = "varve sql",
                                                 .events = EventsOf(std::move(notice)),
                                                 .guard = GuardMode::kRefuse}));
  VARVE_RETURN_IF_ERROR(connection->Run(StrCat("SET ", kReadOnlySetting, " = on")));
  return connection;
}

absl::StatusOr<std::unique_ptr<SqlConnection>> SqlConnection::OpenDirectory(
    const std::string& path) {
  std::unique_ptr<SqlConnection> connection(new SqlConnection);
  VARVE_ASSIGN_OR_RETURN(connection->database_,
                         sql::Database::Open(path, {.catalog = {.memory = MemoryMode::kOnDemand}}));
  VARVE_ASSIGN_OR_RETURN(
      connection->session_,
      sql::Session::Open(connection->database_, {.events = EventsOf([](std::string_view) {}),
                                                 .guard = GuardMode::kRefuse}));
  connection->can_write_ = true;
  return connection;
}

absl::StatusOr<std::unique_ptr<SqlConnection>> SqlConnection::OpenServed(
    const std::string& conninfo, Notice notice) {
  std::unique_ptr<SqlConnection> connection(new SqlConnection);
  VARVE_ASSIGN_OR_RETURN(connection->session_,
                         OpenServedSession(conninfo, ServerName(), EventsOf(std::move(notice))));
  connection->conninfo_ = conninfo;
  connection->can_write_ = true;  // as far as the server lets its user
  return connection;
}

absl::StatusOr<std::unique_ptr<SqlConnection>> SqlConnection::Beside() const {
  if (database_ == nullptr) {
    return OpenServed(conninfo_, [](std::string_view) {});
  }
  std::unique_ptr<SqlConnection> connection(new SqlConnection);
  connection->database_ = database_;
  VARVE_ASSIGN_OR_RETURN(connection->session_,
                         sql::Session::Open(connection->database_, {.read_only = true}));
  return connection;
}

absl::Status SqlConnection::Run(std::string_view statement) {
  return Query(statement).status();
}

absl::StatusOr<std::vector<std::vector<std::string>>> SqlConnection::Query(std::string_view query) {
  std::vector<std::vector<std::string>> rows;
  const auto run = [&]() -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const std::vector<sql::StatementRef> statements, session_->Parse(query));
    for (const sql::StatementRef& statement : statements) {
      VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<sql::RunningStatement> running,
                             session_->Execute(statement, Row(), statement == statements.back()));
      ColumnBatch batch;
      while (running->delivery() == sql::Delivery::kRows) {
        VARVE_ASSIGN_OR_RETURN(const bool has_rows, running->Next(&batch));
        if (!has_rows) {
          break;
        }
        for (size_t r = 0; r < batch.num_rows(); ++r) {
          std::vector<std::string>& row = rows.emplace_back(batch.num_columns());
          for (size_t i = 0; i < row.size(); ++i) {
            const Datum value = batch.column(i).at(r);
            if (!value.is_null()) {
              sql::AppendValueText(running->columns()[i].type, value, {}, &row[i]);
            }
          }
        }
      }
      VARVE_RETURN_IF_ERROR(running->Finish().status());
    }
    return absl::OkStatus();
  };
  const absl::Status status = run();
  const absl::Status ended = session_->EndMessage(status);
  VARVE_RETURN_IF_ERROR(status);
  VARVE_RETURN_IF_ERROR(ended);
  return rows;
}

absl::Status SqlConnection::Reopen(bool writes) {
  VARVE_ASSIGN_OR_RETURN(std::shared_ptr<CatalogSet> catalogs, OpenAllCatalogs(writes));
  database_->SetCatalogs(std::move(catalogs));
  can_write_ = writes;
  return Run(StrCat("SET ", kReadOnlySetting, writes ? " = off" : " = on"));
}

absl::Status SqlConnection::StartWriting() {
  return can_write_ ? absl::OkStatus() : Reopen(/*writes=*/true);
}

absl::Status SqlConnection::StopWriting() {
  if (!can_write_ || database_ == nullptr ||
      session_->transaction_status() != sql::TransactionStatus::kIdle) {
    return absl::OkStatus();
  }
  return Reopen(/*writes=*/false);
}

}  // namespace varve
