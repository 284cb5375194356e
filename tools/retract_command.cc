// varve retract and varve abandoned: commits that should not have been made.

#include <gflags/gflags.h>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "lake/retract/abandoned_commits.h"
#include "lake/retract/retraction.h"
#include "objects/file_probe.h"
#include "tools/commands.h"
#include "tools/flags.h"
#include "tools/lake_reports.h"
#include "tools/progress.h"
#include "tools/server_flag.h"

DEFINE_bool(rows_only, false, "leave definitions as they are");
DEFINE_string(table, "", "the one table to retract a commit from");

namespace varve {
namespace {

absl::StatusOr<ReportTable> RetractHere(const std::string& name) {
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog,
                         FLAGS_dry_run ? OpenCatalogForReading() : OpenForReport());
  VARVE_RETURN_IF_ERROR(CheckHasLake(*catalog->LatestState()));
  const absl::StatusOr<RetractionReport> report =
      RetractNamed(catalog.get(), name,
                   {.rows_only = FLAGS_rows_only, .table = FLAGS_table, .dry_run = FLAGS_dry_run});
  VARVE_RETURN_IF_ERROR(AsRefusal(AsUsageError(report.status())));
  return TableOf(*report);
}

absl::StatusOr<ExitCode> RunRetract(const std::vector<std::string>& arguments) {
  VARVE_ASSIGN_OR_RETURN(const OutputFormat format, ChosenFormat());
  VARVE_ASSIGN_OR_RETURN(
      const ReportTable report,
      IsServed() ? CallOnServer("retract", {{"", arguments[0]},
                                            {"rows_only", FLAGS_rows_only ? "true" : "false"},
                                            {"of_table", FLAGS_table},
                                            {"dry_run", FLAGS_dry_run ? "true" : "false"}})
                 : RetractHere(arguments[0]));
  VARVE_RETURN_IF_ERROR(PrintReport(report, format));
  return kExitOk;
}

absl::StatusOr<ExitCode> RunAbandoned(const std::vector<std::string>& /*arguments*/) {
  VARVE_ASSIGN_OR_RETURN(const OutputFormat format, ChosenFormat());
  AbandonedCommitSearch search;
  if (!FLAGS_from.empty()) {
    VARVE_ASSIGN_OR_RETURN(search.first, ParseSnapshotFlag("from", FLAGS_from));
  }
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog, OpenCatalogForReading());
  VARVE_RETURN_IF_ERROR(CheckHasLake(*catalog->LatestState()));
  FileProbe files;
  Progress progress;
  uint64_t asked = 0;
  search.exists = [&](const std::string& path) {
    progress.Update("looking for files", 0, 0, ++asked);
    return files.Exists(path);
  };
  ReportTable report{.columns = {"snapshot", "missing_files", "path"}};
  const absl::Status found =
      FindAbandonedCommits(catalog->Current(), search, [&](const AbandonedCommit& commit) {
        report.rows.push_back({StrCat(commit.snapshot), StrCat(commit.files), commit.path});
        return absl::OkStatus();
      });
  progress.Clear();
  VARVE_RETURN_IF_ERROR(AsRefusal(found));
  report.conclusion = report.rows.empty() ? "no commit in the change feed is abandoned"
                                          : "take them back in this order: varve retract SNAPSHOT";
  VARVE_RETURN_IF_ERROR(PrintReport(report, format));
  return report.rows.empty() ? kExitOk : kExitFindings;
}

}  // namespace

Command RetractCommand() {
  return {
      .name = "retract",
      .arguments = "SNAPSHOT|FILE",
      .summary = "take one commit back, and keep the later ones",
      .details =
          "The lake becomes what it would be had that transaction been rolled back, at every\n"
          "snapshot. FILE stands for the commit that added it: give the one that a client cannot\n"
          "open. If a later commit builds on it, that is named, and nothing is changed. No file\n"
          "is touched.",
      .flags = {kCatalogFlag,
                kServerFlag,
                kSyncFlag,
                {"rows_only", "", "tables that it created, altered or dropped stay so"},
                {"table", "NAME", "only what it did to the rows of this table"},
                kDryRunFlag,
                kFormatFlag},
      .min_arguments = 1,
      .max_arguments = 1,
      .run = RunRetract};
}

Command AbandonedCommand() {
  return {.name = "abandoned",
          .summary = "list commits whose clients have deleted their files",
          .details =
              "DuckDB does that when it gets no answer to a commit, though it may have been made.\n"
              "Looks for one file of each commit in the change feed, on this machine or in s3://.\n"
              "Exit code 1: there are some; 'varve retract' takes them back.",
          .flags = {kCatalogFlag,
                    kServerFlag,
                    {"from", "S", "the first snapshot to look at"},
                    kFormatFlag,
                    kReadOnlyFlag},
          .served = Served::kReading,
          .run = RunAbandoned};
}

}  // namespace varve
