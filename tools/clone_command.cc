// varve clone: makes a second lake of this one.

#include "interchange/clone.h"

#include <gflags/gflags.h>

#include <cstdio>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/ref_state.h"
#include "tools/commands.h"
#include "tools/flags.h"
#include "tools/progress.h"
#include "tools/store_copy.h"

namespace varve {
namespace {

absl::StatusOr<ExitCode> RunClone(const std::vector<std::string>& arguments) {
  const std::string& path = arguments[0];
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog, OpenCatalogAtSlot());
  VARVE_RETURN_IF_ERROR(CheckHasLake(*catalog->LatestState()));
  if (const auto state = catalog->LatestState(); HeadSnapshotOf(*state) != state->last_snapshot) {
    return AsRefusal(absl::FailedPreconditionError(StrCat(
        "cannot clone ", state->ref->Label(),
        ": an earlier release made it, and it has rows of later snapshots; run 'varve tag create ",
        state->ref->name, " --replace --at=", state->ref->snapshot, "' first")));
  }
  Progress progress;
  CloneOptions options;
  VARVE_ASSIGN_OR_RETURN(options.data_path, ChosenDataPath(path));
  options.on_progress = [&](std::string_view what, uint64_t rows) {
    progress.Update(what, 0, 0, rows);
  };
  absl::StatusOr<CloneSummary> summary;
  const absl::Status made = MakeCatalogAt(path, [&](const std::string& directory) {
    summary = CloneCatalog(catalog->Current(), directory, options);
    return summary.status();
  });
  VARVE_RETURN_IF_ERROR(absl::IsInvalidArgument(made) ? AsUsageError(made) : made);
  progress.Clear();
  std::fprintf(stderr,
               "created a clone of %s at %s: %s rows, up to snapshot %llu; new files go to %s\n",
               CatalogPath()->c_str(), path.c_str(), WithThousands(summary->rows).c_str(),
               static_cast<unsigned long long>(summary->last_snapshot), options.data_path.c_str());
  VARVE_RETURN_IF_ERROR(PrintOtherSchemas(*catalog, *CatalogPath()));
  return kExitOk;
}

}  // namespace

Command CloneCommand() {
  return {
      .name = "clone",
      .arguments = "PATH",
      .summary = "create an independent lake that shares this one's data files",
      .details =
          "The clone has the retained history and its own UUID and data path. It never deletes\n"
          "this lake's files. Run 'varve tag create' first, or this lake's clean-up can delete\n"
          "files that the clone needs. For a backup, see 'varve checkpoint'.",
      .flags = {kCatalogFlag,
                kRefFlag,
                {"data_path", "PATH", "location of the clone's new files; default: PATH.files/"},
                kSlotFlag,
                kLogTimeFlag,
                kReadOnlyFlag},
      .min_arguments = 1,
      .max_arguments = 1,
      .run = RunClone};
}

}  // namespace varve
