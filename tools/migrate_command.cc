// varve migrate: brings a catalog to a newer version of DuckLake.

#include "lake/migrate/migration.h"

#include <array>
#include <cstdio>

#include "base/status.h"
#include "base/strings.h"
#include "tools/commands.h"
#include "tools/flags.h"
#include "tools/retention_output.h"
#include "tools/server_flag.h"

namespace varve {
namespace {

absl::Status Print(const MigrationReport& report, OutputFormat format) {
  Stdout out;
  if (report.from == report.to) {
    VARVE_RETURN_IF_ERROR(PrintRemark(
        StrCat("the catalog is of DuckLake ", report.to, " already: there is nothing to do"),
        format, &out));
    return out.Flush();
  }
  const auto writer =
      MakeResultWriter(format, {{"version"}, {"count", TypeKind::kInt64}, {"changes"}}, &out);
  for (const MigrationStep& step : report.steps) {
    VARVE_RETURN_IF_ERROR(writer->Row(
        std::array{Datum::Bytes(step.version), Number(step.count), Datum::Bytes(step.what)}));
  }
  VARVE_RETURN_IF_ERROR(writer->Finish());
  VARVE_RETURN_IF_ERROR(PrintRemark(
      StrCat(report.csn == 0 ? "would be migrated from DuckLake " : "migrated from DuckLake ",
             report.from, " to ", report.to),
      format, &out));
  return out.Flush();
}

absl::StatusOr<ExitCode> RunMigrate(const std::vector<std::string>& /*arguments*/) {
  VARVE_ASSIGN_OR_RETURN(const OutputFormat format, ChosenFormat());
  const std::string to = FLAGS_to.empty() ? std::string(kNewestDuckLake) : FLAGS_to;
  absl::StatusOr<MigrationReport> report;
  if (FLAGS_dry_run) {
    VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog, OpenCatalogForReading());
    report = PlanMigration(catalog->Current(), to);
  } else {
    VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog, OpenCatalogForWriting());
    report = MigrateCatalog(catalog.get(), to);
  }
  if (absl::IsInvalidArgument(report.status())) {
    return AsUsageError(report.status());
  }
  VARVE_RETURN_IF_ERROR(AsRefusal(report.status()));
  for (const std::string& warning : report->warnings) {
    std::fprintf(stderr, "%s\n", warning.c_str());
  }
  VARVE_RETURN_IF_ERROR(Print(*report, format));
  return kExitOk;
}

}  // namespace

Command MigrateCommand() {
  return {
      .name = "migrate",
      .summary = "bring the catalog to a newer version of DuckLake",
      .details =
          "What DuckLake's client does when it attaches a catalog with AUTOMATIC_MIGRATION,\n"
          "and repairs of what older clients left wrong, in one commit. Snapshots stay as\n"
          "they are. There is no way back.",
      .flags = {kCatalogFlag,
                kServerFlag,
                kSyncFlag,
                {"to", "1.0|1.1", "the version; DuckDB before 2.0 opens 1.0 only; default: 1.1"},
                kDryRunFlag,
                kFormatFlag},
      .served = Served::kPlanning,
      .run = RunMigrate};
}

}  // namespace varve
