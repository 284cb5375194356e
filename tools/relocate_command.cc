// varve relocate: says where a lake's files lie, after they were moved.

#include "lake/relocation.h"

#include "base/status.h"
#include "tools/commands.h"
#include "tools/flags.h"
#include "tools/lake_reports.h"
#include "tools/server_flag.h"

namespace varve {
namespace {

absl::StatusOr<ReportTable> RelocateHere(const std::string& data_path) {
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog, OpenForReport());
  const absl::StatusOr<Relocation> relocation = Relocate(catalog.get(), data_path, FLAGS_dry_run);
  VARVE_RETURN_IF_ERROR(AsRefusal(AsUsageError(relocation.status())));
  return TableOf(*relocation);
}

absl::StatusOr<ExitCode> RunRelocate(const std::vector<std::string>& arguments) {
  VARVE_ASSIGN_OR_RETURN(const OutputFormat format, ChosenFormat());
  VARVE_ASSIGN_OR_RETURN(
      const ReportTable report,
      IsServed() ? CallOnServer("relocate",
                                {{"", arguments[0]}, {"dry_run", FLAGS_dry_run ? "true" : "false"}})
                 : RelocateHere(arguments[0]));
  VARVE_RETURN_IF_ERROR(PrintReport(report, format));
  return kExitOk;
}

}  // namespace

Command RelocateCommand() {
  return {.name = "relocate",
          .arguments = "PATH",
          .summary = "say where the lake's files lie, after they were moved",
          .details =
              "Changes the data path of the lake, and whole paths that lay below it, at every\n"
              "snapshot. No file is touched: move or copy them yourself. Clients attach anew.",
          .flags = {kCatalogFlag, kServerFlag, kSyncFlag, kDryRunFlag, kFormatFlag},
          .min_arguments = 1,
          .max_arguments = 1,
          .run = RunRelocate};
}

}  // namespace varve
