#include "tools/served_session.h"

#include <libpq-fe.h>

#include <map>
#include <utility>
#include <vector>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "interchange/postgres/postgres_connection.h"
#include "sql/values/sql_error.h"
#include "sql/values/value_format.h"
#include "tools/lake_reports.h"
#include "tools/sql_connection.h"

namespace varve {
namespace {

constexpr size_t kRowsOfBatch = 1024;
// What the look of values depends on and a server does not tell by itself, and the statements that
// can change it.
constexpr std::string_view kAskedSettings[] = {"bytea_output", "extra_float_digits"};
constexpr std::string_view kSettingTags[] = {"SET", "RESET", "DISCARD", "COMMIT", "ROLLBACK"};

struct ConnectionCloser {
  void operator()(PGconn* connection) const { PQfinish(connection); }
  void operator()(PGcancel* cancel) const { PQfreeCancel(cancel); }
};
using Connection = std::unique_ptr<PGconn, ConnectionCloser>;

std::string FieldOf(const PGresult* result, int field) {
  const char* const text = PQresultErrorField(result, field);
  return text == nullptr ? "" : text;
}

// The words of libpq, which may be several lines.
std::string LibpqWords(PGconn* connection) {
  std::string words(Trimmed(PQerrorMessage(connection)));
  for (char& c : words) {
    c = c == '\n' || c == '\t' ? ' ' : c;
  }
  return words;
}

absl::Status ErrorOf(PGconn* connection, const PGresult* result) {
  if (result == nullptr || FieldOf(result, PG_DIAG_SQLSTATE).empty()) {
    return absl::UnavailableError(
        StrCat("the connection to the server was lost: ", LibpqWords(connection)));
  }
  return sql::SqlError{
      .state = FieldOf(result, PG_DIAG_SQLSTATE),
      .message = FieldOf(result, PG_DIAG_MESSAGE_PRIMARY),
      .detail = FieldOf(result, PG_DIAG_MESSAGE_DETAIL),
      .hint = FieldOf(result, PG_DIAG_MESSAGE_HINT),
      .context = FieldOf(result, PG_DIAG_CONTEXT),
      .position = ParseNumber<int32_t>(FieldOf(result, PG_DIAG_STATEMENT_POSITION)).value_or(0),
      .schema = FieldOf(result, PG_DIAG_SCHEMA_NAME),
      .table = FieldOf(result, PG_DIAG_TABLE_NAME),
      .column = FieldOf(result, PG_DIAG_COLUMN_NAME),
      .constraint = FieldOf(result, PG_DIAG_CONSTRAINT_NAME)}
      .ToStatus();
}

bool IsError(const PGresult* result) {
  const ExecStatusType status = PQresultStatus(result);
  return status == PGRES_FATAL_ERROR || status == PGRES_BAD_RESPONSE;
}

std::vector<sql::ResultColumn> ColumnsOf(const PGresult* result) {
  std::vector<sql::ResultColumn> columns;
  for (int i = 0; i < PQnfields(result); ++i) {
    const sql::Oid type = PQftype(result, i);
    const bool is_known = sql::FindPgType(type) != nullptr;
    const char* const name = PQfname(result, i);  // null: of a COPY
    columns.push_back({.name = name == nullptr ? "" : name,
                       .type = {.oid = is_known ? type : sql::kTextOid,
                                .modifier = is_known ? PQfmod(result, i) : -1}});
  }
  return columns;
}

// Bytes that are no blob are the text that PostgreSQL prints (pg_type.h).
absl::Status AppendParsed(sql::Oid type, std::string_view text, std::string* scratch,
                          ColumnVector* column) {
  if (column->type() == PhysicalType::kBytes && type != sql::kByteaOid && type != sql::kCharOid) {
    column->AppendBytes(text);
    return absl::OkStatus();
  }
  Datum value;
  VARVE_RETURN_IF_ERROR(sql::ParseValueText({.oid = type}, text, {}, scratch, &value));
  column->Append(value);
  return absl::OkStatus();
}

class SentStatement : public sql::Statement {
 public:
  explicit SentStatement(std::string_view text) : text_(text) {}
  std::string_view text() const override { return text_; }
  std::span<const sql::Oid> parameters() const override { return {}; }
  std::span<const sql::ResultColumn> columns() const override { return {}; }

 private:
  const std::string text_;
};

// What the server answers to one statement.
class ServedStatement : public sql::RunningStatement {
 public:
  // `first`: the first result.
  ServedStatement(PGconn* connection, PGcancel* cancel, bool may_be_canceled, PostgresResult first)
      : connection_(connection),
        cancel_(cancel),
        may_be_canceled_(may_be_canceled),
        result_(std::move(first)),
        columns_(ColumnsOf(result_.get())) {
    for (const sql::ResultColumn& column : columns_) {
      types_.push_back(sql::PhysicalOf(column.type));
    }
    switch (PQresultStatus(result_.get())) {
      case PGRES_SINGLE_TUPLE:
      case PGRES_TUPLES_OK: delivery_ = sql::Delivery::kRows; break;
      case PGRES_COPY_OUT: delivery_ = sql::Delivery::kCopyOut; break;
      case PGRES_COPY_IN: delivery_ = sql::Delivery::kCopyIn; break;
      default: break;
    }
    is_binary_copy_ = PQbinaryTuples(result_.get()) != 0;
  }

  ~ServedStatement() override {
    if (is_finished_) {
      return;
    }
    if (delivery_ == sql::Delivery::kCopyIn) {
      PQputCopyEnd(connection_, "given up");
    } else if (has_rest()) {
      CancelRest();
    }
    TakeRest().IgnoreError();
  }

  sql::Delivery delivery() const override { return delivery_; }
  std::span<const sql::ResultColumn> columns() const override { return columns_; }
  bool is_binary_copy() const override { return is_binary_copy_; }

  absl::StatusOr<bool> Next(ColumnBatch* batch) override {
    batch->Reset(types_);
    size_t rows = 0;
    for (; rows < kRowsOfBatch && PQresultStatus(result_.get()) == PGRES_SINGLE_TUPLE; ++rows) {
      VARVE_RETURN_IF_ERROR(AppendRow(batch));
      result_ = PostgresResult(PQgetResult(connection_));
    }
    if (IsError(result_.get())) {
      return ErrorOf(connection_, result_.get());
    }
    batch->SetNumRows(rows);
    return rows > 0;
  }

  absl::StatusOr<bool> NextCopyData(std::string* bytes, std::vector<size_t>* ends) override {
    char* raw = nullptr;
    const int size = has_all_data_ ? -1 : PQgetCopyData(connection_, &raw, /*async=*/0);
    const std::unique_ptr<char, decltype(&PQfreemem)> row(raw, &PQfreemem);
    if (size < -1) {
      return ErrorOf(connection_, nullptr);
    }
    if (size == -1) {
      if (!std::exchange(has_all_data_, true)) {
        result_ = PostgresResult(PQgetResult(connection_));
      }
      return IsError(result_.get()) ? absl::StatusOr<bool>(ErrorOf(connection_, result_.get()))
                                    : false;
    }
    bytes->append(raw, static_cast<size_t>(size));
    ends->push_back(bytes->size());
    return true;
  }

  absl::Status Write(std::string_view bytes) override {
    return PQputCopyData(connection_, bytes.data(), static_cast<int>(bytes.size())) == 1
               ? absl::OkStatus()
               : ErrorOf(connection_, nullptr);
  }

  absl::StatusOr<std::string> Finish() override {
    is_finished_ = true;
    if (delivery_ == sql::Delivery::kCopyIn && PQputCopyEnd(connection_, nullptr) != 1) {
      return ErrorOf(connection_, nullptr);
    }
    const bool cancels = has_rest() && may_be_canceled_;
    if (cancels) {
      CancelRest();
    }
    const absl::Status status = TakeRest();
    if (!status.ok() &&
        !(cancels && sql::SqlErrorOf(status).state == sql::sqlstate::kQueryCanceled)) {
      return status;
    }
    return tag_;
  }

 private:
  bool has_rest() const {
    return PQresultStatus(result_.get()) == PGRES_SINGLE_TUPLE ||
           (delivery_ == sql::Delivery::kCopyOut && !has_all_data_);
  }

  absl::Status AppendRow(ColumnBatch* batch) {
    PGresult* const row = result_.get();
    for (size_t i = 0; i < columns_.size(); ++i) {
      const int field = static_cast<int>(i);
      ColumnVector& column = batch->mutable_column(i);
      if (PQgetisnull(row, 0, field) != 0) {
        column.AppendNull();
      } else {
        VARVE_RETURN_IF_ERROR(
            AppendParsed(columns_[i].type.oid, result_.text(0, field), &scratch_, &column));
      }
    }
    return absl::OkStatus();
  }

  void CancelRest() {
    char error[256];
    PQcancel(cancel_, error, sizeof(error));  // else it takes as long as it takes
  }

  // Takes all that comes until the server is ready again; keeps the tag. Returns the first error.
  absl::Status TakeRest() {
    absl::Status status;
    while (result_.get() != nullptr) {
      if (IsError(result_.get())) {
        status.Update(ErrorOf(connection_, result_.get()));
      } else if (const std::string_view tag = PQcmdStatus(result_.get()); !tag.empty()) {
        tag_ = tag;
      }
      if (PQresultStatus(result_.get()) == PGRES_COPY_OUT) {
        char* raw = nullptr;
        while (!has_all_data_ && PQgetCopyData(connection_, &raw, /*async=*/0) > 0) {
          PQfreemem(raw);
        }
        has_all_data_ = true;
      }
      if (PQstatus(connection_) != CONNECTION_OK) {
        break;
      }
      result_ = PostgresResult(PQgetResult(connection_));
    }
    return status;
  }

  PGconn* const connection_;
  PGcancel* const cancel_;
  const bool may_be_canceled_;  // nothing is lost by it
  PostgresResult result_;       // the one at hand; null: there are no more
  const std::vector<sql::ResultColumn> columns_;
  std::vector<PhysicalType> types_;
  sql::Delivery delivery_ = sql::Delivery::kNothing;
  bool is_binary_copy_ = false;
  bool has_all_data_ = false;  // of COPY … TO STDOUT
  bool is_finished_ = false;
  std::string tag_;
  std::string scratch_;
};

class ServedSession : public sql::Session {
 public:
  ServedSession(Connection connection, sql::SessionEvents events)
      : connection_(std::move(connection)),
        cancel_(PQgetCancel(connection_.get())),
        events_(std::move(events)) {
    PQsetNoticeReceiver(
        connection_.get(),
        [](void* self, const PGresult* notice) {
          static_cast<const ServedSession*>(self)->Tell(notice);
        },
        this);
  }

  absl::StatusOr<std::vector<sql::StatementRef>> Parse(std::string_view text) override {
    SqlLexer lexer(text, SqlQuotes::kOfDumps);
    SqlToken first = lexer.Next();
    while (first.kind == SqlToken::Kind::kComment || first.IsSymbol(';')) {
      first = lexer.Next();
    }
    if (first.kind == SqlToken::Kind::kEnd) {
      return std::vector<sql::StatementRef>();
    }
    return std::vector<sql::StatementRef>{std::make_shared<SentStatement>(text)};
  }

  absl::StatusOr<sql::StatementRef> Prepare(std::string_view text,
                                            std::span<const sql::Oid> parameter_types) override {
    if (!parameter_types.empty()) {
      return absl::UnimplementedError("statements with parameters are not sent to a server");
    }
    return std::make_shared<SentStatement>(text);
  }

  absl::StatusOr<std::unique_ptr<sql::RunningStatement>> Execute(sql::StatementRef statement,
                                                                 Row /*parameters*/,
                                                                 bool /*is_last*/) override {
    AskSettings();
    PGconn* const connection = connection_.get();
    const std::string text(statement->text());
    const bool may_be_canceled =
        transaction_status() == sql::TransactionStatus::kIdle && !IsWritingStatement(text);
    if (PQsendQuery(connection, text.c_str()) != 1) {
      return ErrorOf(connection, nullptr);
    }
    PQsetSingleRowMode(connection);
    PostgresResult first(PQgetResult(connection));
    if (first.get() == nullptr || IsError(first.get())) {
      const absl::Status error = ErrorOf(connection, first.get());
      while (PGresult* const rest = PQgetResult(connection)) {
        PQclear(rest);
      }
      return error;
    }
    const std::string_view tag = PQcmdStatus(first.get());
    for (const std::string_view setting : kSettingTags) {
      has_settings_ = has_settings_ && !tag.starts_with(setting);
    }
    return std::make_unique<ServedStatement>(connection, cancel_.get(), may_be_canceled,
                                             std::move(first));
  }

  absl::Status EndMessage(const absl::Status& /*outcome*/) override { return absl::OkStatus(); }

  sql::TransactionStatus transaction_status() const override {
    switch (PQtransactionStatus(connection_.get())) {
      case PQTRANS_INTRANS: return sql::TransactionStatus::kOpen;
      case PQTRANS_INERROR: return sql::TransactionStatus::kFailed;
      default: return sql::TransactionStatus::kIdle;
    }
  }

  std::optional<std::string> Setting(std::string_view name) const override {
    if (const auto asked = settings_.find(name); asked != settings_.end()) {
      return asked->second;
    }
    const char* const value = PQparameterStatus(connection_.get(), std::string(name).c_str());
    return value == nullptr ? std::nullopt : std::optional<std::string>(value);
  }

  void Cancel() override {
    char error[256];
    PQcancel(cancel_.get(), error, sizeof(error));
  }

 private:
  void Tell(const PGresult* notice) const {
    if (events_.notice) {
      events_.notice(FieldOf(notice, PG_DIAG_SEVERITY), FieldOf(notice, PG_DIAG_SQLSTATE),
                     FieldOf(notice, PG_DIAG_MESSAGE_PRIMARY));
    }
  }

  // Between statements, since nothing can be asked while rows come.
  void AskSettings() {
    if (has_settings_ || transaction_status() == sql::TransactionStatus::kFailed) {
      return;
    }
    for (const std::string_view name : kAskedSettings) {
      const PostgresResult shown(PQexec(connection_.get(), StrCat("SHOW ", name).c_str()));
      if (PQresultStatus(shown.get()) == PGRES_TUPLES_OK && shown.rows() == 1) {
        settings_.insert_or_assign(std::string(name), std::string(shown.text(0, 0)));
      }
    }
    has_settings_ = true;
  }

  const Connection connection_;
  const std::unique_ptr<PGcancel, ConnectionCloser> cancel_;
  const sql::SessionEvents events_;
  std::map<std::string, std::string, std::less<>> settings_;
  bool has_settings_ = false;  // settings_ are those of the next statement
};

}  // namespace

absl::StatusOr<std::unique_ptr<sql::Session>> OpenServedSession(const std::string& conninfo,
                                                                const std::string& server_name,
                                                                sql::SessionEvents events) {
  Connection connection(PQconnectdb(
      StrCat(conninfo, " client_encoding=UTF8 fallback_application_name='varve sql'").c_str()));
  if (PQstatus(connection.get()) != CONNECTION_OK) {
    return absl::UnavailableError(ConnectionFailure(server_name, LibpqWords(connection.get())));
  }
  return std::make_unique<ServedSession>(std::move(connection), std::move(events));
}

}  // namespace varve
