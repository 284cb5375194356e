#include "refs/tag_files.h"

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/retained.h"

namespace varve {
namespace {

// Each attempt reads all file rows. The last snapshot can always be tagged.
constexpr int kAttemptsToFindTaggable = 8;

absl::StatusOr<SnapshotId> FindTaggableFrom(const Catalog& main, const ReadView& fork,
                                            SnapshotId first) {
  for (int attempt = 0; attempt < kAttemptsToFindTaggable; ++attempt) {
    VARVE_ASSIGN_OR_RETURN(const NearestSnapshots nearest,
                           NearestRetained(*fork.state(), first, absl::Now()));
    if (!nearest.above.has_value()) break;
    VARVE_ASSIGN_OR_RETURN(const RevivedFiles files, ReviveFiles(main, fork, *nearest.above));
    if (!files.obstacle.has_value()) return *nearest.above;
    first = files.obstacle->last;
  }
  return fork.last_snapshot();
}

// The revived files, and those that the snapshot shows and that have ended since.
absl::StatusOr<std::vector<ReturningFile>> FilesReturningWithTag(const ReadView& fork,
                                                                 SnapshotId snapshot,
                                                                 const RevivedFiles& revived) {
  std::vector<ReturningFile> files = revived.files;
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(fork.state()));
  VARVE_RETURN_IF_ERROR(
      ForEachFileRow(fork, directories, [&](const RowReader& row, std::string path) {
        if (IsVisible(row.begin(), row.end(), snapshot) && !IsCurrent(row.end()) &&
            !revived.withdrawn.contains({row.relation().id, row.Int(0)})) {
          files.push_back({std::move(path)});
        }
        return absl::OkStatus();
      }));
  return files;
}

}  // namespace

absl::StatusOr<RevivedFiles> ClaimFilesOfTag(const Catalog& main, const Commit& commit,
                                             const ReadView& fork, SnapshotId snapshot) {
  VARVE_ASSIGN_OR_RETURN(RevivedFiles files, ReviveFiles(main, fork, snapshot));
  if (files.obstacle.has_value()) {
    VARVE_ASSIGN_OR_RETURN(const SnapshotId taggable,
                           FindTaggableFrom(main, fork, files.obstacle->last));
    return WithNeededCut(
        absl::FailedPreconditionError(StrCat(
            "snapshot ", snapshot, " cannot be tagged: ", files.obstacle->path,
            " also holds later changes, and the files or inlined rows that it replaced are gone. "
            "Snapshot ",
            taggable, " can be tagged; 'varve pin' keeps any snapshot for time travel")),
        {files.obstacle->table, snapshot});
  }
  VARVE_ASSIGN_OR_RETURN(const auto returning, FilesReturningWithTag(fork, snapshot, files));
  const absl::Status admitted = FileGate::Admit(main, fork, returning, commit.csn());
  if (admitted.ok()) return files;
  return absl::FailedPreconditionError(StrCat("snapshot ", snapshot, " cannot be tagged",
                                              absl::IsAborted(admitted) ? " now: " : ": ",
                                              MessageOf(admitted)));
}

FileGate::Scope LookForFilesOfTag(const Catalog& main, const ReadView& fork, SnapshotId snapshot) {
  FileGate::Scope scope = FileGate::OpenScope(main);
  const auto look = [&]() -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const RevivedFiles files, ReviveFiles(main, fork, snapshot));
    VARVE_ASSIGN_OR_RETURN(const auto returning, FilesReturningWithTag(fork, snapshot, files));
    return FileGate::Check(main, fork, returning);
  };
  if (snapshot < fork.last_snapshot()) look().IgnoreError();  // the commit meets it again
  return scope;
}

}  // namespace varve
