// Files that several rows name, or a row and the list of files to remove.
#include <map>

#include "absl/container/flat_hash_map.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/upkeep/deletion_queue.h"
#include "lake/shared_paths.h"
#include "lake/verify/checks.h"

namespace varve {
namespace {

// Scheduled paths, the whole of them, by the id they are scheduled with.
using ScheduledPaths = absl::flat_hash_map<std::string, int64_t>;

absl::StatusOr<ScheduledPaths> ReadScheduled(const VerifyRun& run,
                                             const TableDirectories& directories) {
  ScheduledPaths scheduled;
  VARVE_RETURN_IF_ERROR(ForEachRow(
      run.view(), kFilesScheduledForDeletion,
      {"data_file_id", "path", "path_is_relative", "schedule_start"}, {},
      [&](const RowReader& row) {
        if (!row.IsNull(0) && !row.IsNull(1) && row.Int(3) != kScheduledNever) {
          scheduled[directories.FromScheduled(row.Text(1), row.Bool(2, true))] = row.Int(0);
        }
      }));
  return scheduled;
}

std::string_view KindOf(const NamedFile& file) {
  return file.relation == kDataFile ? "data file " : "delete file ";
}

// The rows of a table that have ended and share their files.
struct EndedRows {
  NamedFile first;
  uint64_t count = 0;
};

void ReportEnded(VerifyRun* run, const std::map<int64_t, EndedRows>& tables) {
  for (const auto& [table, ended] : tables) {
    const RelationSchema& relation = *BuiltinRelationById(ended.first.relation);
    run->Report(
        Rule::kFileShared, relation.name,
        StrCat("table_id=", table, " ", relation.columns.column(*relation.unique_column).name, "=",
               ended.first.id),
        StrCat(KindOf(ended.first), ended.first.id, " has ended, and another row names its file",
               ended.count == 1 ? "" : StrCat("; likewise ", ended.count - 1, " more"),
               ". This is normal after a restore, and the file is kept for both"));
  }
}

}  // namespace

absl::Status CheckSharedFiles(VerifyRun* run) {
  const ReadView& view = run->view();
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(view.state()));
  VARVE_ASSIGN_OR_RETURN(ScheduledPaths scheduled, ReadScheduled(*run, directories));
  const auto is_shown = [&](const NamedFile& file) {
    return run->axis().FirstIn({file.interval.begin, file.interval.end}).has_value();
  };
  VARVE_ASSIGN_OR_RETURN(const SharedPaths shared, SharedPaths::Find(view, directories, is_shown));
  if (shared.empty() && scheduled.empty()) {
    return absl::OkStatus();
  }
  std::map<int64_t, EndedRows> ended;  // by table
  VARVE_RETURN_IF_ERROR(ForEachNamedFile(view, directories, [&](const NamedFile& file) {
    if (!is_shown(file)) {
      return absl::OkStatus();
    }
    if (!IsCurrent(file.interval.end) && shared.MayContain(file.path) &&
        ended[file.table_id.value_or(-1)].count++ == 0) {
      ended[file.table_id.value_or(-1)].first = file;
    }
    const auto found = scheduled.find(file.path);
    if (found != scheduled.end()) {
      if (found->second != file.id) {  // else it was found by its id
        run->Report(Rule::kScheduledFileInUse,
                    BuiltinRelationById(kFilesScheduledForDeletion)->name,
                    StrCat("data_file_id=", found->second),
                    StrCat("the file is scheduled for deletion, but ", KindOf(file), file.id,
                           " has the same path; Varve hides the row from clean-ups"));
      }
      scheduled.erase(found);
    }
    return absl::OkStatus();
  }));
  ReportEnded(run, ended);
  return absl::OkStatus();
}

}  // namespace varve
