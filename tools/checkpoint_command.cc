// varve checkpoint: copies of a whole catalog, made while it is written to.

#include "interchange/checkpoint/checkpoint.h"

#include <gflags/gflags.h>

#include <cstdio>
#include <memory>

#include "base/status.h"
#include "base/strings.h"
#include "objects/object_store.h"
#include "relations/relation_directory.h"
#include "replication/columnar_objects.h"
#include "tools/commands.h"
#include "tools/findings.h"
#include "tools/flags.h"
#include "tools/progress.h"
#include "tools/store_copy.h"
#include "tools/tier_output.h"

DEFINE_bool(copy, false, "copy files instead of linking them");

namespace varve {
namespace {

CheckpointOptions OptionsShowing(std::string_view label, Progress* progress) {
  CheckpointOptions options;
  options.copy = FLAGS_copy;
  options.on_progress = [=](uint64_t bytes, uint64_t total) {
    progress->Update(label, bytes, total, 0);
  };
  return options;
}

void PrintConclusion(std::string_view what, const CheckpointSummary& summary) {
  const std::string line =
      StrCat(what, ": commit ", summary.info.csn, ", snapshot ", summary.info.last_snapshot, "; ",
             HumanSize(static_cast<int64_t>(summary.linked_bytes)), " linked, ",
             HumanSize(static_cast<int64_t>(summary.copied_bytes)), " copied\n");
  std::fputs(line.c_str(), stderr);
}

absl::StatusOr<ExitCode> Create(const std::string& directory) {
  if (IsStoreUrl(directory)) {
    return UsageError(StrCat("a checkpoint is a directory; 'varve checkpoint restore DIR --to=",
                             directory, "' puts one into a store"));
  }
  VARVE_RETURN_IF_ERROR(CheckIsNoUrl(directory));
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog, OpenCatalogAtSlot(/*whole=*/true));
  Progress progress;
  VARVE_ASSIGN_OR_RETURN(
      const CheckpointSummary summary,
      CreateCheckpoint(*catalog, directory, OptionsShowing("copying", &progress)));
  progress.Clear();
  PrintConclusion(StrCat("made a checkpoint of ", *CatalogPath(), " at ", directory), summary);
  VARVE_RETURN_IF_ERROR(PrintOtherSchemas(*catalog, *CatalogPath()));
  for (const auto& [file, damage] : summary.damaged_files) {
    if (ColumnarObjects::ObjectOf(StrCat(catalog->path(), "/", file)).has_value()) {
      continue;  // it lies in the store, and a restore makes it anew
    }
    std::fputs(StrCat("the catalog is damaged, and so is the checkpoint: ", file, " is damaged: ",
                      damage, "; no row is lost, 'varve repair' and a restore make it anew\n")
                   .c_str(),
               stderr);
  }
  if (!summary.damaged_rows.ok()) {
    return absl::DataLossError(StrCat(
        "the catalog is damaged, and so is the checkpoint: ", MessageOf(summary.damaged_rows),
        "; keep older checkpoints, and run 'varve verify'"));
  }
  return kExitOk;
}

absl::StatusOr<ExitCode> VerifyIt(const std::string& directory) {
  VARVE_RETURN_IF_ERROR(ChosenFormat().status());
  Progress progress;
  const CheckpointOptions options = OptionsShowing("reading", &progress);
  return PrintFindings([&](const VerifyOptions& verify_options, const auto& report) {
    absl::StatusOr<VerifySummary> summary =
        VerifyCheckpoint(directory, options, verify_options, report);
    progress.Clear();
    return summary;
  });
}

absl::StatusOr<ExitCode> Restore(const std::string& directory) {
  if (FLAGS_to.empty()) {
    return UsageError("checkpoint restore needs --to=PATH: where the catalog goes");
  }
  Progress progress;
  CheckpointSummary summary;
  VARVE_RETURN_IF_ERROR(MakeCatalogAt(FLAGS_to, [&](const std::string& path) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(
        summary, RestoreCheckpoint(directory, path, OptionsShowing("restoring", &progress)));
    return absl::OkStatus();
  }));
  progress.Clear();
  PrintConclusion(StrCat("restored ", directory, " to ", FLAGS_to), summary);
  for (const std::string& problem : summary.left_out) {
    std::fputs(StrCat("left out: ", problem, "\n").c_str(), stderr);
  }
  PrintColumnsMade(summary.columns);
  return kExitOk;
}

// A flag that the chosen action would pass over in silence.
absl::Status CheckFlags(std::string_view action) {
  if (action != "create" && !FLAGS_catalog.empty()) {
    return UsageError(
        StrCat("checkpoint ", action, " takes no --catalog: DIR says which checkpoint"));
  }
  if (action != "restore" && !FLAGS_to.empty()) {
    return UsageError(StrCat("checkpoint ", action, " takes no --to; restore does"));
  }
  if (action != "create" && HasSlot()) {
    return UsageError(StrCat("checkpoint ", action, " takes no --slot; create does"));
  }
  if (action == "verify" && FLAGS_copy) {
    return UsageError("checkpoint verify takes no --copy; create and restore do");
  }
  return absl::OkStatus();
}

absl::StatusOr<ExitCode> RunCheckpoint(const std::vector<std::string>& arguments) {
  const std::string& action = arguments[0];
  if (action != "create" && action != "verify" && action != "restore") {
    return UsageError(StrCat("unknown action '", action,
                             "'; usage: varve checkpoint create|verify|restore DIR",
                             DidYouMean(action, {"create", "verify", "restore"})));
  }
  VARVE_RETURN_IF_ERROR(CheckFlags(action));
  const std::string& directory = arguments[1];
  return action == "create"   ? Create(directory)
         : action == "verify" ? VerifyIt(directory)
                              : Restore(directory);
}

}  // namespace

Command CheckpointCommand() {
  return {
      .name = "checkpoint",
      .arguments = "create|verify|restore DIR",
      .summary = "create, verify or restore a backup of the catalog",
      .details =
          "'create' takes a consistent online backup at DIR, using hard links where possible.\n"
          "The lake's data files are not included.\n"
          "'verify' checks the backup's checksums and invariants.\n"
          "'restore' recreates the catalog at --to, rebuilds corrupt or missing columnar files,\n"
          "and leaves the backup unchanged.\n"
          "The target of 'create' or 'restore' must not exist.",
      .flags = {{"catalog", "PATH", "create: the catalog to back up; default: $VARVE_CATALOG"},
                {"slot", "N", "create: the state at log position N (point-in-time recovery)"},
                {"to", "PATH", "restore: the target directory or store URL"},
                {"copy", "", "create, restore: copy files instead of linking them"},
                {"format", "table|csv|json|markdown", "verify: output format"}},
      .min_arguments = 2,
      .max_arguments = 2,
      .run = RunCheckpoint};
}

}  // namespace varve
