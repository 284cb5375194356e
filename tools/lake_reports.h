// What mends or undoes something of a lake, here or on a server, and how it is printed.
//
// A served catalog belongs to its server: --server has the server do it, by a function of
// schema varve (sql/lake_function.h), with the same result.
//
// Thread-safety: one thread.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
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

// Calls a function there. Arguments without a value are left out; one without a name is the first.
absl::StatusOr<ReportTable> CallOnServer(
    const std::string& function,
    const std::vector<std::pair<std::string, std::optional<std::string>>>& arguments);

// Runs a statement without an answer there.
absl::Status RunOnServer(const std::string& statement);

// OpenCatalogForWriting; where a server has the catalog, the error also says how to ask it.
absl::StatusOr<std::shared_ptr<Catalog>> OpenForReport();

// Prints the rows, if there are any, and the conclusion.
absl::Status PrintReport(const ReportTable& report, OutputFormat format);

}  // namespace varve
