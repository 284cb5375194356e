#include "tools/remote_call.h"

#include <poll.h>

#include <array>
#include <memory>
#include <utility>
#include <vector>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "tools/lake_reports.h"

namespace varve {
namespace {

std::string_view DiagnosticOf(const PGresult* result, int field) {
  const char* const text = PQresultErrorField(result, field);
  return text == nullptr ? "" : text;
}

void AddReportLine(void* target, const PGresult* notice) {
  auto& report = *static_cast<admin::Report*>(target);
  const std::string_view severity = DiagnosticOf(notice, PG_DIAG_SEVERITY);
  auto& lines = severity == "INFO"     ? report.preface
                : severity == "NOTICE" ? report.conclusion
                                       : report.warnings;
  lines.emplace_back(DiagnosticOf(notice, PG_DIAG_MESSAGE_PRIMARY));
}

// Reverses sql::SqlErrorOf, as far as exit codes distinguish errors.
absl::Status ErrorOfCall(const PGresult* result) {
  using Code = absl::StatusCode;
  constexpr std::pair<std::string_view, Code> kCodes[] = {
      {"22003", Code::kOutOfRange},      {"22", Code::kInvalidArgument},
      {"42704", Code::kNotFound},        {"3F000", Code::kNotFound},
      {"23505", Code::kAlreadyExists},   {"25", Code::kFailedPrecondition},
      {"55", Code::kFailedPrecondition}, {admin::kNoLake, Code::kFailedPrecondition},
      {"0A", Code::kUnimplemented},      {"42883", Code::kUnimplemented},
      {"57P", Code::kUnavailable},       {"XX001", Code::kDataLoss}};
  const std::string_view state = DiagnosticOf(result, PG_DIAG_SQLSTATE);
  if (state.empty()) {
    return absl::UnavailableError(
        "the connection to the server was lost; 'varve audit' shows whether the operation took "
        "effect");
  }
  const absl::string_view message = ToAbsl(DiagnosticOf(result, PG_DIAG_MESSAGE_PRIMARY));
  for (const auto& [prefix, code] : kCodes) {
    if (state.starts_with(prefix)) {
      return admin::WithSqlState(absl::Status(code, message), state);
    }
  }
  return absl::UnknownError(message);
}

bool SendCall(PGconn* connection, const admin::Call& call) {
  std::vector<std::string> positional;  // as literals: a list may exceed the limit on parameters
  std::vector<std::string> named;
  std::vector<const char*> values;
  for (const admin::Argument& argument : call.arguments()) {
    if (call.operation().FindParameter(argument.name)->is_positional) {
      positional.push_back(QuoteSqlString(argument.value));
    } else {
      values.push_back(argument.value.c_str());
      named.push_back(StrCat(QuoteSqlName(argument.name), " => $", values.size()));
    }
  }
  positional.insert(positional.end(), named.begin(), named.end());
  const std::string text =
      StrCat("SELECT * FROM varve.", call.operation().name, "(", StrJoin(positional, ", "), ")");
  return PQsendQueryParams(connection, text.c_str(), static_cast<int>(values.size()), nullptr,
                           values.data(), nullptr, nullptr, 0) == 1;
}

PGresult* AwaitResult(PGconn* connection, const std::function<bool()>& is_cancelled) {
  constexpr int kPollMilliseconds = 100;
  const std::unique_ptr<PGcancel, decltype(&PQfreeCancel)> cancel(PQgetCancel(connection),
                                                                  PQfreeCancel);
  while (PQconsumeInput(connection) == 1 && PQisBusy(connection) == 1) {
    if (is_cancelled()) {  // repeated: the server ignores a request that precedes the statement
      std::array<char, 256> ignored{};
      PQcancel(cancel.get(), ignored.data(), ignored.size());
    }
    pollfd socket{.fd = PQsocket(connection), .events = POLLIN};
    ::poll(&socket, 1, kPollMilliseconds);
  }
  return PQgetResult(connection);
}

}  // namespace

absl::StatusOr<admin::Report> CallOnServer(const std::string& conninfo, const admin::Call& call,
                                           const std::function<bool()>& is_cancelled) {
  admin::Report report;
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<PostgresConnection> server,
                         ConnectToServer(conninfo));
  PGconn* const connection = server->handle();
  PQsetNoticeReceiver(connection, AddReportLine, &report);
  const PostgresResult result(SendCall(connection, call) ? AwaitResult(connection, is_cancelled)
                                                         : nullptr);
  if (PQresultStatus(result.get()) != PGRES_TUPLES_OK) {
    return ErrorOfCall(result.get());
  }
  for (int row = 0; row < result.rows(); ++row) {
    // Another release may have more or fewer columns at the end.
    std::vector<std::string>& cells = report.rows.emplace_back();
    for (int column = 0; column < PQnfields(result.get()); ++column) {
      cells.emplace_back(result.text(row, column));
    }
    cells.resize(call.operation().columns.size());
  }
  return report;
}

}  // namespace varve
