// varve abandoned: commits that should be retracted.

#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "lake/retract/abandoned_commits.h"
#include "objects/file_probe.h"
#include "tools/commands.h"
#include "tools/flags.h"
#include "tools/lake_reports.h"
#include "tools/progress.h"
#include "tools/server_flag.h"

namespace varve {
namespace {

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
                                          : "retract them in this order: varve retract SNAPSHOT";
  VARVE_RETURN_IF_ERROR(PrintReport(report, format));
  return report.rows.empty() ? kExitOk : kExitFindings;
}

}  // namespace

Command AbandonedCommand() {
  return {.name = "abandoned",
          .summary = "list commits whose clients have deleted their files",
          .details =
              "DuckDB deletes its new files after an unknown commit outcome, even if the commit\n"
              "succeeded. This checks the files of each commit in the change feed, on disk or in\n"
              "a bucket. Exit code 1: abandoned commits exist; remove them with 'varve retract'.",
          .flags = {kCatalogFlag,
                    kRefFlag,
                    kServerFlag,
                    {"from", "S", "the first snapshot to check"},
                    kFormatFlag,
                    kReadOnlyFlag},
          .served = Served::kReading,
          .run = RunAbandoned};
}

}  // namespace varve
