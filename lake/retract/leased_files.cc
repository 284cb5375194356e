#include "lake/retract/leased_files.h"

#include "absl/time/clock.h"
#include "base/status.h"
#include "catalog/file_leases.h"
#include "catalog/upkeep/deletion_queue.h"
#include "lake/definitions.h"

namespace varve {

absl::Status ScheduleLeasedFiles(const Catalog& catalog, std::span<const RowEdit> retracted,
                                 Commit* commit) {
  const auto main =
      catalog.main() == nullptr ? commit->base_state() : catalog.main()->LatestState();
  VARVE_ASSIGN_OR_RETURN(const auto leases, ReadFileLeases(*main, absl::Now()));
  if (leases.empty()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories,
                         TableDirectories::Load(commit->base_state()));
  const RelationRef queue = commit->directory().FindById(kFilesScheduledForDeletion);
  for (const RowEdit& edit : retracted) {
    const RelationSchema& files = *edit.relation;
    if (files.id != kDataFile || edit.before.has_value() || edit.Id("mapping_id").has_value())
      continue;
    const Datum is_relative = edit.row().values()[*files.columns.Find("path_is_relative")];
    const auto path = directories.Resolve(edit.Id("table_id"), TextOf(files, edit.row(), "path"),
                                          is_relative != Datum::Bool(false));
    if (!path.has_value()) continue;
    const ScheduledPath scheduled = directories.ToScheduled(*path);
    if (!scheduled.is_relative) continue;
    const Row row = ScheduledRow(*queue, edit.Id("data_file_id").value_or(0), scheduled);
    VARVE_RETURN_IF_ERROR(commit->Insert(queue, row.values()));
  }
  return absl::OkStatus();
}

}  // namespace varve
