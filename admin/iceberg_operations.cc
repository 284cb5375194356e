// Which tables the Iceberg catalog can serve.

#include <algorithm>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "admin/call.h"
#include "admin/phrases.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/name_index.h"
#include "iceberg/refusal.h"
#include "iceberg/served_tables.h"

namespace varve::admin {
namespace {

absl::StatusOr<Report> RunIcebergCheck(const Call& call, const Context& context, Catalog* catalog) {
  const ReadView view = catalog->Current();
  VARVE_RETURN_IF_ERROR(WithSqlState(CheckHasLake(*view.state()), kNoLake));
  VARVE_RETURN_IF_ERROR(CheckMayUseDataPath(context, "check tables for Iceberg"));
  VARVE_ASSIGN_OR_RETURN(const auto names, NameIndex::Load(view));
  VARVE_ASSIGN_OR_RETURN(const std::vector<TableName> tables,
                         names->SelectTables(call.Text("name")));
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, LoadDirectories(*catalog, view));
  iceberg::ParquetWorker worker(
      {.program = context.worker_program, .is_cancelled = context.is_cancelled}, &directories);
  Report report;
  size_t served = 0;
  for (const TableName& table : tables) {
    iceberg::CopyNeeds needs;
    const absl::Status status = iceberg::CheckTable(view, directories, table.id, &worker, &needs);
    if (!status.ok() && !iceberg::IsRefusal(status)) return status;
    served += status.ok() ? 1 : 0;
    report.rows.push_back({PathText(table.path), status.ok() ? "served" : "refused",
                           std::string(MessageOf(status)), StrCat(needs.copied),
                           StrCat(needs.budget)});
  }
  report.conclusion = {StrCat(served, " of ", Counted(tables.size(), "table"), " can be served")};
  return report;
}

Verdict IcebergVerdict(const Report& report) {
  const auto is_refused = [](const std::vector<std::string>& row) { return row[1] == "refused"; };
  return std::ranges::any_of(report.rows, is_refused) ? Verdict::kFindings : Verdict::kOk;
}

}  // namespace

std::vector<Operation> IcebergOperations() {
  // For admins, because it reads files with the server's rights.
  return {{.name = "iceberg_check",
           .parameters = {{.name = "name", .is_positional = true}},
           .role = Role::kAdmin,
           .access = Access::kRead,
           .is_cancellable = true,
           .columns = {{"table_name"},
                       {"status"},
                       {"reason"},
                       {"copied_bytes", TypeKind::kInt64},
                       {"copy_budget", TypeKind::kInt64}},
           .run = RunIcebergCheck,
           .verdict = IcebergVerdict,
           .help = {.arguments = "check [TABLE]",
                    .summary = "list the tables that Iceberg engines can read",
                    .details = R"(
Tries each table as 'varve serve --iceberg' would load it, and writes nothing to the
lake. copied_bytes is the size of the files that it would serve as converted copies.
Exit code 1: a table is refused; its row names the cause and the remedy.)"},
           .on_ref = OnRef::kRuns}};
}

}  // namespace varve::admin
