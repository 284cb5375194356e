// varve clone: makes a second lake of this one.

#include "base/log.h"
#include "catalog/action.h"
#include "interchange/clone.h"
#include "lake/files/storage_access.h"
#include "tools/file_checks.h"

#include <gflags/gflags.h>

#include <cstdio>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/ref_state.h"
#include "tools/commands.h"
#include "tools/flags.h"
#include "tools/new_database.h"
#include "tools/progress.h"
#include "tools/schema_flag.h"
#include "tools/source_holds.h"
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
  const ReadView view = catalog->Current();
  absl::StatusOr<CloneSummary> summary;
  const auto clone = [&](const std::string& /*database*/, const std::string& directory) {
    summary = CloneCatalog(view, directory, options);
    return summary.status();
  };
  VARVE_RETURN_IF_ERROR(IfFilesAreThere(view, [&] {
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
  for (const auto& [table, reason] : summary->tables_without_compaction) {
    LogWarning(StrCat("the clone has auto_compact off for table ", ShownName(table), ": ", reason));
  }
  CreateDataFolder(options.data_path);
  VARVE_RETURN_IF_ERROR(PrintOtherSchemas(*catalog, *CatalogPath()));
  VARVE_RETURN_IF_ERROR(TagOriginOfClone(view));
  return kExitOk;
}

}  // namespace

Command CloneCommand() {
  return {
      .name = "clone",
      .arguments = "PATH",
      .summary = "create a second lake that shares this one's data files",
      .details =
          "The clone has the retained history and its own UUID and data path. It never deletes\n"
          "this lake's files. This lake gets a tag clone/…, which keeps the files that the\n"
          "clone reads; drop the tag when you remove the clone.\n"
          "For a backup, see 'varve checkpoint'.",
      .flags = {kCatalogFlag,
                kRefFlag,
                {"data_path", "PATH", "location of the clone's new files; default: PATH.files/"},
                kSlotFlag,
                kLogTimeFlag,
                kAllowMissingFilesFlag,
                {"read_only", "", "write nothing to this lake, not even the tag"}},
      .min_arguments = 1,
      .max_arguments = 1,
      .run = RunClone};
}

}  // namespace varve
