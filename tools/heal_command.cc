// varve heal: mends what a client's bug, a crash or a clean-up has broken.

#include "lake/heal/heal.h"

#include <gflags/gflags.h>

#include <algorithm>

#include "base/status.h"
#include "catalog/catalog_state.h"
#include "tools/commands.h"
#include "tools/flags.h"
#include "tools/lake_reports.h"
#include "tools/progress.h"
#include "tools/server_flag.h"

DEFINE_string(choose, "", "what a person decided");

namespace varve {
namespace {

absl::StatusOr<ReportTable> HealHere() {
  Progress progress;
  HealingOptions options = {.dry_run = FLAGS_dry_run};
  options.on_progress = [&](uint64_t rows) { progress.Update("examining", 0, 0, rows); };
  absl::StatusOr<std::map<std::string, std::string, std::less<>>> choices =
      ParseChoices(FLAGS_choose);
  VARVE_RETURN_IF_ERROR(AsUsageError(choices.status()));
  options.choices = *std::move(choices);
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog,
                         FLAGS_dry_run ? OpenCatalogForReading() : OpenForReport());
  VARVE_RETURN_IF_ERROR(CheckHasLake(*catalog->LatestState()));
  const absl::StatusOr<HealingReport> report = Heal(catalog.get(), options);
  progress.Clear();
  VARVE_RETURN_IF_ERROR(AsUsageError(report.status()));
  return TableOf(*report);
}

absl::StatusOr<ExitCode> RunHeal(const std::vector<std::string>& /*arguments*/) {
  VARVE_ASSIGN_OR_RETURN(const OutputFormat format, ChosenFormat());
  const absl::StatusOr<ReportTable> report =
      IsServed() ? CallOnServer("heal", {{"dry_run", FLAGS_dry_run ? "true" : "false"},
                                         {"choose", FLAGS_choose}})
                 : HealHere();
  VARVE_RETURN_IF_ERROR(report.status());
  VARVE_RETURN_IF_ERROR(PrintReport(*report, format));
  const bool is_whole =
      std::all_of(report->rows.begin(), report->rows.end(),
                  [](const std::vector<std::string>& row) { return row[0] == "healed"; });
  return is_whole ? kExitOk : kExitFindings;
}

}  // namespace

Command HealCommand() {
  return {
      .name = "heal",
      .summary = "mend what a client's bug, a crash or a clean-up has broken",
      .details =
          "Mends what verify finds and what can be mended without losing anything: all of it in\n"
          "one commit, which makes no snapshot. Each act is told, and kept in the audit log. What\n"
          "only a person can decide is listed with its answers; --choose gives them.\n"
          "Exit code 1: something remains to be decided, or to be mended otherwise.",
      .flags = {kCatalogFlag,
                kServerFlag,
                kDryRunFlag,
                {"choose", "QUESTION=ANSWER,…", "answers to what was listed to be decided"},
                kSyncFlag,
                kFormatFlag},
      .run = RunHeal};
}

}  // namespace varve
