// varve restore and varve undrop: what was there at a snapshot, again.

#include <gflags/gflags.h>

#include <cstdio>

#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "lake/undo.h"
#include "tools/commands.h"
#include "tools/flags.h"
#include "tools/lake_reports.h"
#include "tools/server_flag.h"

DEFINE_string(schema, "", "the schema to restore");
DEFINE_bool(all, false, "restore all schemas");
DEFINE_string(to_time, "", "the time to go back to");

namespace varve {
namespace {

constexpr CommandFlag kUndoDryRunFlag = {
    "dry_run", "", "say how many rows would come back and go, and do nothing"};

// The function of schema varve that does the same.
std::string FunctionOf(UndoRequest::What what) {
  switch (what) {
    case UndoRequest::What::kTable: return "restore";
    case UndoRequest::What::kSchema: return "restore_schema";
    case UndoRequest::What::kAll: return "restore_all";
    case UndoRequest::What::kDropped: return "undrop";
  }
  return "";
}

absl::StatusOr<ReportTable> UndoOnServer(const UndoRequest& request) {
  const auto given = [](const std::string& text) {
    return text.empty() ? std::nullopt : std::optional(text);
  };
  return CallOnServer(FunctionOf(request.what), {{"", given(request.name)},
                                                 {"to_snapshot", given(FLAGS_to)},
                                                 {"to_time", given(FLAGS_to_time)},
                                                 {"dry_run", request.dry_run ? "true" : "false"}});
}

absl::StatusOr<ReportTable> UndoHere(const UndoRequest& request) {
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog, OpenForReport());
  const absl::StatusOr<UndoReport> report = Undo(catalog.get(), request);
  VARVE_RETURN_IF_ERROR(AsRefusal(AsUsageError(report.status())));
  return TableOf(*report);
}

absl::StatusOr<ExitCode> RunUndo(UndoRequest request) {
  VARVE_ASSIGN_OR_RETURN(const OutputFormat format, ChosenFormat());
  request.dry_run = FLAGS_dry_run;
  VARVE_ASSIGN_OR_RETURN(const ReportTable report,
                         IsServed() ? UndoOnServer(request) : UndoHere(request));
  if (request.dry_run) {
    VARVE_RETURN_IF_ERROR(PrintReport(report, format));
  } else {
    std::fprintf(stderr, "%s\n", report.conclusion.c_str());
  }
  return kExitOk;
}

absl::StatusOr<ExitCode> RunRestore(const std::vector<std::string>& arguments) {
  if (arguments.size() + (FLAGS_schema.empty() ? 0 : 1) + (FLAGS_all ? 1 : 0) != 1) {
    return UsageError("restore needs one of a table, --schema=NAME and --all");
  }
  if (FLAGS_to.empty() == FLAGS_to_time.empty()) {
    return UsageError(
        "restore needs --to=S, the snapshot to go back to, or --to-time=TIME; for what was dropped "
        "there is 'varve undrop'");
  }
  UndoRequest request;
  if (FLAGS_all) {
    request.what = UndoRequest::What::kAll;
  } else if (!FLAGS_schema.empty()) {
    request.what = UndoRequest::What::kSchema;
    request.name = FLAGS_schema;
  } else {
    request.name = arguments[0];
  }
  if (FLAGS_to.empty()) {
    VARVE_ASSIGN_OR_RETURN(request.to_time, ParseTimeFlag("to-time", FLAGS_to_time));
  } else {
    VARVE_ASSIGN_OR_RETURN(request.to, ParseSnapshotFlag("to", FLAGS_to));
  }
  return RunUndo(std::move(request));
}

absl::StatusOr<ExitCode> RunUndrop(const std::vector<std::string>& arguments) {
  UndoRequest request = {.what = UndoRequest::What::kDropped};
  request.name = arguments[0];
  return RunUndo(std::move(request));
}

}  // namespace

Command RestoreCommand() {
  return {.name = "restore",
          .arguments = "TABLE --to=S",
          .summary = "make a table, a schema or everything what it was at a snapshot",
          .details =
              "A new snapshot is made; history stays as it is. TABLE is the name it had at\n"
              "snapshot S: a table that was renamed since gets its name back, one that was\n"
              "dropped is there again, with the schemas it was in. Files that are scheduled for\n"
              "deletion cannot be had back, nor rows out of files that were merged with later\n"
              "ones: then nothing is changed, and the first snapshot that is possible is named.",
          .flags = {kCatalogFlag,
                    kServerFlag,
                    kSyncFlag,
                    {"to", "S", "the snapshot to go back to"},
                    {"to_time", "TIME", "the same by its time: '2026-11-30 08:40:00+00'"},
                    {"schema", "NAME", "restore a schema with all that was in it, not a table"},
                    {"all", "", "restore all schemas"},
                    kUndoDryRunFlag,
                    kFormatFlag},
          .max_arguments = 1,
          .run = RunRestore};
}

Command UndropCommand() {
  return {.name = "undrop",
          .arguments = "NAME",
          .summary = "bring back what was dropped: a table, view, macro or schema",
          .details =
              "Finds the last snapshot that showed something of this name, and restores it as it\n"
              "was then.",
          .flags = {kCatalogFlag, kServerFlag, kSyncFlag, kUndoDryRunFlag, kFormatFlag},
          .min_arguments = 1,
          .max_arguments = 1,
          .run = RunUndrop};
}

}  // namespace varve
