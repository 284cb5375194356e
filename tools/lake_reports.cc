#include "tools/lake_reports.h"

#include <cstdio>

#include "base/status.h"
#include "base/strings.h"
#include "tools/display_width.h"
#include "tools/exit_codes.h"
#include "tools/flags.h"
#include "tools/server_flag.h"

namespace varve {
namespace {

bool ShowsRows(admin::Layout layout, bool has_rows, OutputFormat format) {
  switch (layout) {
    case admin::Layout::kReport: return has_rows || format != OutputFormat::kTable;
    case admin::Layout::kReportIfRows: return has_rows;
    case admin::Layout::kSummary: return format != OutputFormat::kTable;
    case admin::Layout::kRows: return true;
    default: return has_rows && format != OutputFormat::kTable;
  }
}

absl::Status PrintReportRows(const admin::Report& report, const std::vector<admin::Column>& columns,
                             OutputFormat format, Stdout* out) {
  std::vector<ResultColumn> shown;
  for (const admin::Column& column : columns) {
    shown.push_back({std::string(column.name), column.type,
                     column.is_byte_size ? Rendering::kByteSize : Rendering::kPlain});
  }
  const auto writer = MakeResultWriter(format, std::move(shown), out);
  for (const std::vector<std::string>& row : report.rows) {
    std::vector<Datum> values;
    for (size_t i = 0; i < row.size(); ++i) {
      values.push_back(row[i].empty() ? Datum() : columns[i].ValueOf(row[i]));
    }
    VARVE_RETURN_IF_ERROR(writer->Row(values));
  }
  return writer->Finish();
}

}  // namespace

absl::StatusOr<std::unique_ptr<PostgresConnection>> ConnectToServer(
    const absl::StatusOr<std::string>& conninfo) {
  VARVE_RETURN_IF_ERROR(conninfo.status());
  absl::StatusOr<std::unique_ptr<PostgresConnection>> connection =
      PostgresConnection::Connect(*conninfo);
  VARVE_RETURN_IF_ERROR(AsOfServer(connection.status()));
  return connection;
}

std::string ConnectionFailure(std::string_view server_name, std::string_view cause) {
  // libpq gives no SQLSTATE for a failed connection, only text.
  const bool has_answered = cause.find("FATAL:") != std::string_view::npos ||
                            cause.find("fe_sendauth:") != std::string_view::npos;
  return StrCat(has_answered ? "cannot log in to " : "cannot reach ", server_name, ": ", cause);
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
    message = ConnectionFailure(ServerName(), message.substr(unreached.size()));
  }
  return status.ok() || IsOutputClosed(status) ? status : absl::Status(status.code(), message);
}

absl::Status PrintReport(const admin::Report& report, const std::vector<admin::Column>& columns,
                         admin::Layout layout, OutputFormat format) {
  Stdout out;
  const auto print = [&](const std::vector<std::string>& lines, bool as_remarks) -> absl::Status {
    for (const std::string& line : lines) {
      if (as_remarks) {
        VARVE_RETURN_IF_ERROR(PrintRemark(OneLine(line), format, &out));
      } else {
        VARVE_RETURN_IF_ERROR(out.Flush());
        std::fprintf(stderr, "%s\n", OneLine(line).c_str());
      }
    }
    return absl::OkStatus();
  };
  const bool has_remarks = layout != admin::Layout::kRows && layout != admin::Layout::kLines;
  for (const std::string& warning : report.warnings)
    std::fprintf(stderr, "warning: %s\n", OneLine(warning).c_str());
  VARVE_RETURN_IF_ERROR(print(report.preface, has_remarks));
  if (ShowsRows(layout, !report.rows.empty(), format)) {
    VARVE_RETURN_IF_ERROR(PrintReportRows(report, columns, format, &out));
  }
  VARVE_RETURN_IF_ERROR(print(report.conclusion, has_remarks));
  return out.Flush();
}

absl::Status PrintReport(const ReportTable& report, OutputFormat format) {
  std::vector<admin::Column> columns;
  for (const std::string& name : report.columns) {
    columns.push_back({name});
  }
  return PrintReport({.rows = report.rows, .conclusion = {report.conclusion}}, columns,
                     admin::Layout::kReport, format);
}

}  // namespace varve
