#include "tools/lake_reports.h"

#include "base/status.h"
#include "base/strings.h"
#include "tools/exit_codes.h"
#include "tools/flags.h"
#include "tools/retention_output.h"
#include "tools/server_flag.h"

namespace varve {

absl::StatusOr<std::unique_ptr<PostgresConnection>> ConnectToServer(
    const absl::StatusOr<std::string>& conninfo) {
  VARVE_RETURN_IF_ERROR(conninfo.status());
  absl::StatusOr<std::unique_ptr<PostgresConnection>> connection =
      PostgresConnection::Connect(*conninfo);
  VARVE_RETURN_IF_ERROR(AsOfServer(connection.status()));
  return connection;
}

absl::Status AsOfServer(const absl::Status& status) {
  std::string message(MessageOf(status));
  for (const std::string_view words : {"PostgreSQL: ERROR: ", "PostgreSQL: "}) {
    if (message.starts_with(words)) {
      message.erase(0, words.size());
    }
  }
  const std::string_view unreached = "cannot connect to PostgreSQL: ";
  if (message.starts_with(unreached)) {
    message.replace(0, unreached.size(), StrCat("cannot reach ", ServerName(), ": "));
  }
  return status.ok() || IsOutputClosed(status) ? status : absl::Status(status.code(), message);
}

absl::Status RunOnServer(const std::string& statement) {
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<PostgresConnection> connection,
                         ConnectToServer(ServerConninfo()));
  return AsOfServer(connection->Query(statement).status());
}

absl::StatusOr<ReportTable> CallOnServer(
    const std::string& function,
    const std::vector<std::pair<std::string, std::optional<std::string>>>& arguments) {
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<PostgresConnection> connection,
                         ConnectToServer(ServerConninfo()));
  ReportTable report;
  connection->OnNotice([&](std::string_view notice) { report.conclusion = notice; });
  std::string call = StrCat("SELECT * FROM varve.", function, "(");
  std::vector<std::string> values;
  for (const auto& [name, value] : arguments) {
    if (value.has_value()) {
      values.push_back(*value);
      StrAppend(&call, values.size() > 1 ? ", " : "", name, name.empty() ? "" : " => ", "$",
                values.size());
    }
  }
  const absl::StatusOr<PostgresResult> answer = connection->Query(call + ")", values);
  VARVE_RETURN_IF_ERROR(AsOfServer(answer.status()));
  const PostgresResult& result = *answer;
  for (int column = 0; column < PQnfields(result.get()); ++column) {
    report.columns.emplace_back(PQfname(result.get(), column));
  }
  for (int row = 0; row < result.rows(); ++row) {
    std::vector<std::string>& texts = report.rows.emplace_back();
    for (int column = 0; column < PQnfields(result.get()); ++column) {
      texts.emplace_back(result.text(row, column));
    }
  }
  return report;
}

absl::StatusOr<std::shared_ptr<Catalog>> OpenForReport() {
  absl::StatusOr<std::shared_ptr<Catalog>> catalog = OpenCatalogForWriting();
  return absl::IsUnavailable(catalog.status())
             ? absl::UnavailableError(
                   StrCat("a server can do it for you, with --server=HOST:PORT: ",
                          MessageOf(catalog.status())))
             : std::move(catalog);
}

absl::Status PrintReport(const ReportTable& report, OutputFormat format) {
  Stdout out;
  if (!report.rows.empty() || format != OutputFormat::kTable) {
    std::vector<ResultColumn> columns;
    for (const std::string& name : report.columns) {
      columns.push_back({name});
    }
    const auto writer = MakeResultWriter(format, std::move(columns), &out);
    for (const std::vector<std::string>& row : report.rows) {
      std::vector<Datum> values;
      for (const std::string& text : row) {
        values.push_back(TextUnlessEmpty(text));
      }
      VARVE_RETURN_IF_ERROR(writer->Row(values));
    }
    VARVE_RETURN_IF_ERROR(writer->Finish());
  }
  VARVE_RETURN_IF_ERROR(PrintRemark(report.conclusion, format, &out));
  return out.Flush();
}

}  // namespace varve
