#include "lake/retract/abandoned_commits.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/audit.h"
#include "catalog/audit_actions.h"
#include "catalog/change_feed.h"
#include "lake/inspect/listing.h"
#include "lake/retract/row_edit.h"
#include "relations/relative_path.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

struct AddedFile {
  SnapshotId snapshot = 0;  // of the commit
  RelationId relation = 0;
  int64_t table_id = 0;
  int64_t id = 0;
  std::string_view path;  // as the catalog has it
};

// Of the csns (from, to]. What a retraction brings back was added by another commit.
absl::Status ForEachAddedFile(const ReadView& view, Csn from, Csn to,
                              const std::function<absl::Status(const AddedFile&)>& visit) {
  VARVE_ASSIGN_OR_RETURN(
      const std::unique_ptr<ChangeReader> reader,
      Changes(view, from, to,
              {.relations = {kSnapshotChanges, kDataFile, kDeleteFile}, .with_ranges = false}));
  std::pair<Csn, SnapshotId> made;  // a commit's snapshot comes before its files
  ChangeBatch batch;
  while (true) {
    VARVE_ASSIGN_OR_RETURN(const bool has_more, reader->Next(&batch));
    if (!has_more) {
      return absl::OkStatus();
    }
    const RelationSchema& relation = *batch.relation;
    for (size_t i = 0; i < batch.num_rows(); ++i) {
      if (batch.kinds[i] != FeedKind::kInserted) {
        continue;
      }
      if (relation.id == kSnapshotChanges) {
        const Datum message = batch.columns.column(*relation.columns.Find("commit_message")).at(i);
        const bool retracts = !message.is_null() && message.bytes().starts_with(kRetractionMessage);
        made = {retracts ? 0 : batch.csn, batch.begins[i]};
        continue;
      }
      const Datum table = batch.columns.column(relation.handle[0]).at(i);
      const Datum id = batch.columns.column(relation.handle[1]).at(i);
      const Datum path = batch.columns.column(*relation.columns.Find("path")).at(i);
      if (made.first == batch.csn && !table.is_null() && !id.is_null() && !path.is_null()) {
        VARVE_RETURN_IF_ERROR(visit({.snapshot = made.second,
                                     .relation = relation.id,
                                     .table_id = table.int64_value(),
                                     .id = id.int64_value(),
                                     .path = path.bytes()}));
      }
    }
  }
}

// Where the files of a lake lie.
class LakeFiles {
 public:
  static absl::StatusOr<LakeFiles> Open(const ReadView& view) {
    LakeFiles files(view);
    VARVE_ASSIGN_OR_RETURN(files.data_path_, DataPath(view));
    VARVE_RETURN_IF_ERROR(ForEachRow(view, kTable, {"table_id", "schema_id"},
                                     {.rows = ScanRows::kAllVersions}, [&](const RowReader& row) {
                                       files.tables_[row.Int(0)] = {.schema_id = row.Int(1),
                                                                    .begin = row.begin()};
                                     }));
    return files;
  }

  const std::string& data_path() const { return data_path_; }

  // Appends its whole path, if the lake still names it, and adds its end to `ends`, unless null.
  absl::Status AppendPath(const AddedFile& file, std::vector<std::string>* paths,
                          std::set<SnapshotId>* ends = nullptr) {
    return AppendPaths(file.relation,
                       {.rows = ScanRows::kAllVersions,
                        .key_prefix = {Datum::Int64(file.table_id), Datum::Int64(file.id)}},
                       paths, ends);
  }

 private:
  explicit LakeFiles(ReadView view) : view_(std::move(view)) {}

  absl::Status AppendPaths(RelationId relation, ScanOptions options,
                           std::vector<std::string>* paths, std::set<SnapshotId>* ends) {
    options.with_intervals = true;
    const auto found = tables_.find(options.key_prefix[0].int64_value());
    if (found == tables_.end()) {
      return absl::OkStatus();
    }
    Table& table = found->second;
    if (!table.directory.has_value()) {
      VARVE_ASSIGN_OR_RETURN(table.directory,
                             TableDirectory(ReadView(view_.state(), table.begin),
                                            {.id = found->first, .schema_id = table.schema_id}));
    }
    return ForEachRow(
        view_, relation, {"path", "path_is_relative"}, std::move(options),
        [&](const RowReader& row) {
          paths->push_back(ResolvePath(*table.directory, row.Text(0), row.Bool(1, true)));
          if (ends != nullptr) ends->insert(row.end());
        });
  }

  struct Table {  // its last version
    int64_t schema_id = 0;
    SnapshotId begin = 0;
    std::optional<std::string> directory;
  };
  ReadView view_;
  std::string data_path_;
  std::map<int64_t, Table> tables_;
};

// Leaves those of `paths` that lie below the data path.
absl::StatusOr<bool> IsAnyThere(const AbandonedCommitSearch& search, const LakeFiles& files,
                                std::vector<std::string>* paths) {
  std::erase_if(*paths,
                [&](const std::string& path) { return !path.starts_with(files.data_path()); });
  for (const std::string& path : *paths) {
    absl::StatusOr<bool> is_there = search.exists(path);
    if (is_there.value_or(true)) {
      return is_there;
    }
  }
  return false;
}

// No client deletes files because the answer to a merge was lost, and all its snapshots are one
// commit.
absl::StatusOr<bool> IsMerge(const ReadView& view, Csn csn) {
  bool is_merge = false;
  VARVE_RETURN_IF_ERROR(ReadAudit(*view.state(), [&](const AuditEntry& entry) {
    is_merge = is_merge || (entry.csn == csn && entry.action == kMergeAction);
    return absl::OkStatus();
  }));
  return is_merge;
}

// Whether each of the snapshots was made by a restore.
absl::StatusOr<bool> AreAllRestores(const ReadView& view, const std::set<SnapshotId>& snapshots) {
  std::set<Csn> commits;
  for (const SnapshotId snapshot : snapshots) {
    if (snapshot == kNoEnd) return false;
    const absl::StatusOr<Csn> csn = CsnOfSnapshot(view, snapshot);
    if (!csn.ok()) return false;
    commits.insert(*csn);
  }
  VARVE_RETURN_IF_ERROR(ReadAudit(*view.state(), [&](const AuditEntry& entry) {
    if (entry.action == kRestoreAuditAction) commits.erase(entry.csn);
    return absl::OkStatus();
  }));
  return commits.empty();
}

std::string_view LastPartOf(std::string_view path) {
  return path.substr(path.find_last_of("/\\") + 1);
}

}  // namespace

absl::Status FindAbandonedCommits(
    const ReadView& view, const AbandonedCommitSearch& search,
    const std::function<absl::Status(const AbandonedCommit&)>& visit) {
  VARVE_ASSIGN_OR_RETURN(const Csn begin, FeedBegin(*view.state()));
  VARVE_ASSIGN_OR_RETURN(const std::optional<Csn> from,
                         LastCsnUpTo(view, std::max<SnapshotId>(search.first, 1) - 1));
  VARVE_ASSIGN_OR_RETURN(const std::optional<Csn> to, LastCsnUpTo(view, search.last));
  VARVE_ASSIGN_OR_RETURN(LakeFiles files, LakeFiles::Open(view));
  bool has_witness = false;
  for (Csn csn = to.value_or(begin); csn > from.value_or(begin); --csn) {
    SnapshotId snapshot = 0;
    std::vector<std::string> paths;
    std::set<SnapshotId> ends;
    VARVE_RETURN_IF_ERROR(ForEachAddedFile(view, csn - 1, csn, [&](const AddedFile& file) {
      snapshot = file.snapshot;
      return IsDeletedOnRollback(file.path) ? files.AppendPath(file, &paths, &ends)
                                            : absl::OkStatus();
    }));
    VARVE_ASSIGN_OR_RETURN(const bool is_there, IsAnyThere(search, files, &paths));
    has_witness = has_witness || is_there;
    if (is_there || paths.empty()) {
      continue;
    }
    VARVE_ASSIGN_OR_RETURN(const bool is_merge, IsMerge(view, csn));
    VARVE_ASSIGN_OR_RETURN(const bool is_repaired, AreAllRestores(view, ends));
    if (is_merge || is_repaired) {
      continue;
    }
    if (!has_witness) {
      VARVE_ASSIGN_OR_RETURN(const LakeStorage storage, LakeStorage::Open(view));
      VARVE_ASSIGN_OR_RETURN(const Sight sight, storage.Look(paths, search.exists));
      has_witness = sight == Sight::kFiles;
    }
    if (!has_witness) {
      return absl::FailedPreconditionError(
          StrCat("no file of the lake is found below ", files.data_path(),
                 " from here; if clients miss one, name it to 'varve retract'"));
    }
    VARVE_RETURN_IF_ERROR(visit({.snapshot = snapshot,
                                 .files = paths.size(),
                                 .path = paths.front(),
                                 .is_current = ends.contains(kNoEnd)}));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::set<SnapshotId>> SnapshotsWithClientFiles(const ReadView& view,
                                                              SnapshotId first) {
  VARVE_ASSIGN_OR_RETURN(const Csn begin, FeedBegin(*view.state()));
  VARVE_ASSIGN_OR_RETURN(const std::optional<Csn> from,
                         LastCsnUpTo(view, std::max<SnapshotId>(first, 1) - 1));
  std::set<SnapshotId> snapshots;
  VARVE_RETURN_IF_ERROR(
      ForEachAddedFile(view, from.value_or(begin), view.csn(), [&](const AddedFile& file) {
        if (IsDeletedOnRollback(file.path) && file.snapshot > 0) snapshots.insert(file.snapshot);
        return absl::OkStatus();
      }));
  return snapshots;
}

absl::StatusOr<SnapshotId> SnapshotThatAdded(const ReadView& view, std::string_view path) {
  VARVE_ASSIGN_OR_RETURN(const Csn begin, FeedBegin(*view.state()));
  VARVE_ASSIGN_OR_RETURN(LakeFiles files, LakeFiles::Open(view));
  std::set<SnapshotId> added;
  VARVE_RETURN_IF_ERROR(
      ForEachAddedFile(view, begin, view.csn(), [&](const AddedFile& file) -> absl::Status {
        std::vector<std::string> whole;
        if (LastPartOf(file.path) == LastPartOf(path)) {
          VARVE_RETURN_IF_ERROR(files.AppendPath(file, &whole));
        }
        if (!whole.empty() && (whole[0].ends_with(path) || path.ends_with(whole[0]))) {
          added.insert(file.snapshot);
        }
        return absl::OkStatus();
      }));
  if (added.empty()) {
    return absl::NotFoundError(StrCat(
        "'", path, "' is neither a snapshot id nor a file added by a commit in the change feed"));
  }
  const SnapshotId first = *added.begin();
  if (const SnapshotId last = *added.rbegin(); last != first) {
    return absl::InvalidArgumentError(StrCat("snapshots ", first, " and ", last,
                                             " have both added a file '", path,
                                             "'; name the snapshot"));
  }
  return first;
}

}  // namespace varve
