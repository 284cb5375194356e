// varve clone: makes a second lake of this one.

#include "interchange/clone.h"
#include "tools/file_checks.h"

#include <gflags/gflags.h>

#include <cstdio>
#include <optional>

#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/ref_state.h"
#include "tools/commands.h"
#include "tools/flags.h"
#include "tools/new_database.h"
#include "tools/operation_command.h"
#include "tools/progress.h"
#include "tools/schema_flag.h"
#include "tools/store_copy.h"

namespace varve {
namespace {

struct ClonedBranch {
  Ref ref;
  Csn csn = 0;
};

// The files that a branch has added are deleted after it, and no tag of main holds them.
void TagClonedBranch(const ClonedBranch& branch) {
  const std::string tag = StrCat("clone/", branch.ref.fork, "-", branch.csn);
  const absl::Status status =
      RunOperationRequest({admin::FindOperation("tag_create"),
                           {{.value = tag}, {std::string(admin::kSource.name), branch.ref.name}}})
          .status();
  if (status.ok() || absl::IsAlreadyExists(status)) {
    std::fprintf(stderr, "the tag '%s' holds the files of the clone; drop it with the clone\n",
                 tag.c_str());
  } else {
    LogWarning(StrCat("the clone loses files once ", branch.ref.Label(),
                      " is gone, unless you run 'varve tag create NAME --from=", branch.ref.name,
                      "': ", MessageOf(status)));
  }
}

// `branch` is set if it was a branch.
absl::Status Clone(const std::string& path, std::optional<ClonedBranch>* branch) {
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
  const auto clone = [&](const std::string& /*database*/, const std::string& directory) {
    summary = CloneCatalog(catalog->Current(), directory, options);
    return summary.status();
  };
  VARVE_RETURN_IF_ERROR(IfFilesAreThere(catalog->Current(), [&] {
    const absl::Status made = MakeCatalogAt(path, [&](const std::string& directory) {
      return MakeDatabase(directory, SelectedSchema(), clone);
    });
    progress.Clear();
    return absl::IsInvalidArgument(made) ? AsUsageError(made) : made;
  }));
  std::fprintf(stderr,
               "created a clone of %s at %s: %s rows, up to snapshot %llu; new files go to %s\n",
               CatalogPath()->c_str(), path.c_str(), WithThousands(summary->rows).c_str(),
               static_cast<unsigned long long>(summary->last_snapshot), options.data_path.c_str());
  if (const auto state = catalog->LatestState(); state->ref != nullptr && !state->ref->is_tag) {
    *branch = {.ref = *state->ref, .csn = state->csn};
  }
  return PrintOtherSchemas(*catalog, *CatalogPath());
}

absl::StatusOr<ExitCode> RunClone(const std::vector<std::string>& arguments) {
  std::optional<ClonedBranch> branch;
  VARVE_RETURN_IF_ERROR(Clone(arguments[0], &branch));
  if (branch.has_value()) TagClonedBranch(*branch);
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
          "files that the clone needs. A clone of a branch makes its own tag.\n"
          "For a backup, see 'varve checkpoint'.",
      .flags = {kCatalogFlag,
                kRefFlag,
                {"data_path", "PATH", "location of the clone's new files; default: PATH.files/"},
                kSlotFlag,
                kLogTimeFlag,
                kAllowMissingFilesFlag,
                kReadOnlyFlag},
      .min_arguments = 1,
      .max_arguments = 1,
      .run = RunClone};
}

}  // namespace varve
