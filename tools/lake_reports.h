// Connecting to a server, and printing the reports of administrative operations.
//
// Thread-safety: one thread.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "admin/operation.h"
#include "catalog/catalog.h"
#include "interchange/postgres/postgres_connection.h"
#include "lake/heal/report_table.h"
#include "tools/output.h"

namespace varve {

// `conninfo`: as server_flag.h gives it. Errors: Unavailable.
absl::StatusOr<std::unique_ptr<PostgresConnection>> ConnectToServer(
    const absl::StatusOr<std::string>& conninfo);
// An error of that connection, which takes whoever it speaks to for a PostgreSQL.
absl::Status AsOfServer(const absl::Status& status);
// The message for a connection that libpq could not make. `cause` is libpq's.
std::string ConnectionFailure(std::string_view server_name, std::string_view cause);

absl::Status PrintReport(const admin::Report& report, const std::vector<admin::Column>& columns,
                         admin::Layout layout, OutputFormat format);
// Prints the rows, if there are any, and the conclusion.
absl::Status PrintReport(const ReportTable& report, OutputFormat format);

}  // namespace varve
