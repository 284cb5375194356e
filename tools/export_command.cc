// varve export: writes a catalog out in a form it can be imported from.

#include "interchange/export.h"

#include <gflags/gflags.h>

#include <cstdio>

#include "base/status.h"
#include "base/strings.h"
#include "interchange/csv/csv_target.h"
#include "tools/commands.h"
#include "tools/flags.h"
#include "tools/progress.h"
#include "tools/store_copy.h"

DEFINE_string(for, "", "who reads the export");

namespace varve {
namespace {

absl::StatusOr<ExitCode> RunExport(const std::vector<std::string>& /*arguments*/) {
  if (FLAGS_to.empty()) {
    return UsageError(
        "export needs --to=TARGET: csv:DIR, sqlite:FILE, duckdb:FILE or "
        "postgres:CONNINFO[?schema=NAME]");
  }
  VARVE_RETURN_IF_ERROR(CheckPlace("to", FLAGS_to));
  if (FLAGS_history && (!FLAGS_at.empty() || !FLAGS_at_time.empty())) {
    return UsageError("--history exports every snapshot; it excludes --at and --at-time");
  }
  if (!FLAGS_for.empty() && FLAGS_for != "duckdb") {
    return UsageError(StrCat("--for=", FLAGS_for, ": expected duckdb"));
  }
  if (!FLAGS_for.empty() && !FLAGS_to.starts_with("csv:")) {
    return UsageError("--for says who is to read CSV files; it needs --to=csv:DIR");
  }
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog, OpenCatalogForReading());
  VARVE_ASSIGN_OR_RETURN(const ReadView view, ChosenView(*catalog));
  Progress progress;
  ExportOptions options;
  options.history = FLAGS_history;
  options.clone_data_path = FLAGS_data_path;
  options.ducklake_version = FLAGS_ducklake_version;
  options.for_duckdb = !FLAGS_for.empty();
  options.on_progress = [&](const ExportProgress& at) {
    progress.Update(StrCat("writing ", at.relation), 0, 0, at.rows);
  };
  const absl::StatusOr<ExportSummary> summary = ExportCatalog(view, FLAGS_to, options);
  progress.Clear();
  VARVE_RETURN_IF_ERROR(AsRefusal(AsUsageError(summary.status())));
  const std::string what = FLAGS_history ? std::string("the whole history")
                                         : StrCat("the state at snapshot ", view.snapshot());
  std::fprintf(stderr, "exported %s: %s rows of %s relations\n", what.c_str(),
               WithThousands(summary->rows).c_str(), WithThousands(summary->relations).c_str());
  if (summary->shared_files > 0 && EqualsIgnoreCase(FLAGS_to.substr(0, 4), "csv:")) {
    std::fprintf(stderr,
                 "%s rows share their files with others: where a DuckLake client is to expire "
                 "snapshots, run %s, too\n",
                 WithThousands(summary->shared_files).c_str(),
                 std::string(kFileGuardScript).c_str());
  }
  VARVE_RETURN_IF_ERROR(PrintOtherSchemas(*catalog, *CatalogPath()));
  return kExitOk;
}

}  // namespace

Command ExportCommand() {
  return {
      .name = "export",
      .arguments = "--to=TARGET",
      .summary = "write the catalog out, at a snapshot or with its whole history",
      .details =
          "TARGET is csv:DIR, sqlite:FILE, duckdb:FILE, or postgres:CONNINFO, optionally with\n"
          "?schema=NAME; nothing may be there yet. Importing an export with --history gives the\n"
          "same catalog, row for row. Without it the state at one snapshot is written, as if all\n"
          "others had been expired.\n"
          "The export is the same lake in another form, with the same files: use one of the two.\n"
          "With --data-path it is a clone: a lake of its own, beside this one (see 'clone').",
      .flags = {kCatalogFlag,
                {"to", "TARGET", "where the catalog goes"},
                kAtFlag,
                kAtTimeFlag,
                {"history", "", "every version of every row"},
                {"for", "duckdb",
                 "CSV files with the types and texts of a DuckDB file, for IMPORT DATABASE"},
                {"data_path", "PATH",
                 "make it a clone, which keeps its files there; else it is the same lake"},
                {"ducklake_version", "1.0",
                 "for clients that open nothing newer (DuckDB before 2.0); default: the catalog's"},
                kReadOnlyFlag},
      .run = RunExport};
}

}  // namespace varve
