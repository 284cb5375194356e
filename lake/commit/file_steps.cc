#include "lake/commit/file_steps.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit.h"
#include "catalog/commit_view.h"
#include "catalog/relation_edits.h"
#include "catalog/row_changes.h"
#include "catalog/upkeep/deletion_queue.h"
#include "catalog/upkeep/file_holders.h"
#include "catalog/upkeep/named_files.h"
#include "catalog/upkeep/path_aliases.h"
#include "lake/files/file_gate.h"
#include "lake/files/other_lakes.h"
#include "lake/files/ownership.h"
#include "lake/guard/invariants.h"
#include "lake/guard/moved_tables.h"
#include "lake/protect/new_files.h"
#include "relations/id_columns.h"
#include "tiers/path_time.h"

namespace varve {
namespace {

// A file with an older name was not written for this commit.
constexpr absl::Duration kAgeOfNewFile = absl::Hours(1);

// The path that a row has, until the directories are needed.
struct RowPath {
  static RowPath Of(const VisitedRow& row) {
    return {.table = row.Key(0),
            .name = std::string(row.Text("path")),
            .is_relative = row.Value("path_is_relative") != Datum::Bool(false),
            .is_added = IsAddedFile(row)};
  }
  std::optional<std::string> In(const TableDirectories& directories) const {
    return name.empty() ? std::nullopt : directories.Resolve(table, name, is_relative);
  }

  int64_t table = 0;
  std::string name;
  bool is_relative = true;
  bool is_added = false;
};

bool HasFileRowsAndQueue(const RowTransaction& rows) {
  const CommitView commit(&rows);
  return (commit.Changes(kDataFile) || commit.Changes(kDeleteFile)) &&
         !rows.relation_edits().gives_up_lake && !ChangesBuiltinRelations(commit) &&
         !rows.directory()->FindById(kFilesScheduledForDeletion)->absent;
}

// --- Leaving ---

// The delete file of an added file goes the same way. `erased` has the data files already.
RowPath LeavingPath(const VisitedRow& row, const std::map<int64_t, RowPath>& erased) {
  RowPath path = RowPath::Of(row);
  const auto data = erased.find(row.Int("data_file_id"));
  path.is_added |= data != erased.end() && data->second.is_added;
  return path;
}

// By id. Most commits schedule their files themselves, and then no row is read.
absl::StatusOr<std::map<int64_t, RowPath>> UnscheduledErasedFiles(const CommitView& commit) {
  absl::flat_hash_set<int64_t> scheduled;
  VARVE_RETURN_IF_ERROR(
      commit.ForEachWritten(kFilesScheduledForDeletion, [&](const VisitedRow& row) {
        scheduled.insert(row.Key(0));
        return absl::OkStatus();
      }));
  std::map<int64_t, RowPath> erased;
  for (const RelationId relation : kFileRelations) {
    absl::flat_hash_set<std::pair<int64_t, int64_t>> keys;
    VARVE_RETURN_IF_ERROR(commit.ForEachRemovedKey(relation, [&](const VisitedRow& row) {
      if (!scheduled.contains(row.Key(1))) keys.emplace(row.Key(0), row.Key(1));
      return absl::OkStatus();
    }));
    if (keys.empty()) continue;
    VARVE_RETURN_IF_ERROR(commit.ForEachWritten(relation, [&](const VisitedRow& row) {
      keys.erase({row.Key(0), row.Key(1)});
      return absl::OkStatus();
    }));
    for (const auto& [table, id] : keys) {
      VARVE_RETURN_IF_ERROR(commit.ForEachRow(CommitView::Side::kBefore, relation, {table, id},
                                              VersionSet::kBoth, [&](const VisitedRow& row) {
                                                erased.insert_or_assign(row.Key(1),
                                                                        LeavingPath(row, erased));
                                                return absl::OkStatus();
                                              }));
    }
  }
  return erased;
}

// Only in a damaged lake, whose repair must not be refused for a row of the queue.
absl::StatusOr<bool> HasFileWithId(const RowTransaction& rows, int64_t table, int64_t id) {
  for (const RelationId relation : kFileRelations) {
    VARVE_ASSIGN_OR_RETURN(
        const bool has_one,
        CommitView(&rows).AnyRow(CommitView::Side::kAfter, relation, {table, id}, VersionSet::kBoth,
                                 [](const VisitedRow&) { return true; }));
    if (has_one) return true;
  }
  return false;
}

// Among the ids that a retraction leaves in the queue: the other lake keeps the table.
constexpr int64_t kFirstMovedFileId = kFirstDiscardedFileId + (int64_t{1} << 60);

// The files of a moved table stay in the data path, where they must never become orphans.
absl::Status HoldMovedFiles(const TableDirectories& directories, std::map<int64_t, RowPath>* erased,
                            RowTransaction* rows) {
  const RelationRef queue = rows->directory()->FindById(kFilesScheduledForDeletion);
  std::map<int64_t, bool> moves;  // by table
  for (auto& [id, file] : std::exchange(*erased, {})) {
    if (!moves.contains(file.table)) {
      VARVE_ASSIGN_OR_RETURN(moves[file.table], MovesTableAway(CommitView(rows), file.table));
    }
    const std::optional<std::string> path = file.In(directories);
    if (!moves[file.table] || !path.has_value()) {
      erased->emplace(id, std::move(file));
      continue;
    }
    VARVE_ASSIGN_OR_RETURN(
        const bool has_moved_before,
        CommitView(rows).AnyRow(CommitView::Side::kBefore, queue->id, {kFirstMovedFileId | id},
                                VersionSet::kLive, [](const VisitedRow&) { return true; }));
    if (has_moved_before) continue;
    Row row = ScheduledRow(*queue, kFirstMovedFileId | id, directories.ToScheduled(*path));
    row.Set(*queue->columns.Find("schedule_start"), Datum::Int64(kScheduledNever));
    VARVE_RETURN_IF_ERROR(rows->Insert(queue, row.values()));
  }
  return absl::OkStatus();
}

// A retraction brings rows of the queue back as they were, with a grace period that has run out.
absl::Status RestartGracePeriods(RowTransaction* rows) {
  const RelationRef queue = rows->directory()->FindById(kFilesScheduledForDeletion);
  std::vector<std::pair<std::string, Row>> written;
  VARVE_RETURN_IF_ERROR(CommitView(rows).ForEachWritten(queue->id, [&](const VisitedRow& row) {
    written.emplace_back(row.version().handle, Row(row.values()));
    return absl::OkStatus();
  }));
  for (auto& [handle, row] : written) {
    row.Set(*queue->columns.Find("schedule_start"), Datum::Int64(absl::ToUnixMicros(absl::Now())));
    VARVE_RETURN_IF_ERROR(rows->Update(queue, {.handle = handle}, row.values()));
  }
  return absl::OkStatus();
}

// --- Returning ---

struct NamedAgain {
  RowPath path;
  bool had_no_row = false;  // and is no added file
};

// Whether the name alone shows that it cannot be in the queue, which spares reading that.
bool IsNewFile(const VisitedRow& row) {
  if (IsAddedFile(row) || !IsClientFile(row.Text("path"))) return false;
  const std::optional<int64_t> named = TimeOfPath(row.Text("path"));
  return !named.has_value() || absl::Now() - absl::FromUnixMillis(*named) < kAgeOfNewFile;
}

absl::StatusOr<std::vector<NamedAgain>> FilesNamedAgain(const PendingCommit& pending,
                                                        const CommitView& commit) {
  std::vector<NamedAgain> files;
  const auto add_revived = [&](const VisitedRow* before, const VisitedRow* after) {
    if (after != nullptr && (before == nullptr || (after->is_live() && !before->is_live()))) {
      files.push_back({RowPath::Of(*after), before == nullptr && !IsAddedFile(*after)});
    }
    return absl::OkStatus();
  };
  const auto add_old = [&](const VisitedRow& row) {
    if (row.is_live() && !IsNewFile(row)) files.push_back({RowPath::Of(row)});
    return absl::OkStatus();
  };
  for (const RelationId relation : kFileRelations) {
    VARVE_RETURN_IF_ERROR(pending.restores_from.has_value()
                              ? commit.ForEachChange(relation, add_revived)
                              : commit.ForEachWritten(relation, add_old));
  }
  return files;
}

// The added files that come back under a name which no row of their table has kept in use.
absl::StatusOr<std::map<std::string, int64_t>> FindUncertainNames(
    const ReadView& base, const TableDirectories& directories,
    const std::vector<NamedAgain>& named) {
  std::map<std::string, int64_t> uncertain;  // with their tables
  std::set<int64_t> tables;
  for (const NamedAgain& file : named) {
    if (file.path.is_added && HasReusableName(file.path.name)) {
      uncertain.emplace(file.path.In(directories).value_or(file.path.name), file.path.table);
      tables.insert(file.path.table);
    }
  }
  for (const int64_t table : tables) {
    VARVE_RETURN_IF_ERROR(ForEachFileRow(base, base.relations().FindById(kDataFile), directories,
                                         {.key_prefix = {Datum::Int64(table)}},
                                         [&](const RowReader&, const std::string& path) {
                                           uncertain.erase(path);
                                           return absl::OkStatus();
                                         }));
  }
  return uncertain;
}

// An added file may be another one by now, if a compaction has replaced it or if it was an orphan.
// A retraction may only risk that when the compaction's outputs are all gone, as in an abandoned
// commit.
absl::Status CheckNamesAreCertain(const Catalog& catalog, const RowTransaction& rows,
                                  const TableDirectories& directories,
                                  const std::vector<NamedAgain>& named) {
  VARVE_ASSIGN_OR_RETURN(const auto uncertain, FindUncertainNames(rows.base(), directories, named));
  if (uncertain.empty()) return absl::OkStatus();
  std::map<int64_t, std::vector<std::string>> outputs;  // by table
  VARVE_RETURN_IF_ERROR(CommitView(&rows).ForEachChange(
      kDataFile, [&](const VisitedRow* before, const VisitedRow* after) {
        if (after == nullptr) {
          outputs[before->Key(0)].push_back(RowPath::Of(*before).In(directories).value_or(""));
        }
        return absl::OkStatus();
      }));
  std::set<int64_t> abandoned;
  PathAliases aliases(directories.data_path());
  for (const auto& [path, table] : uncertain) {
    if (abandoned.contains(table)) continue;
    if (const auto found = outputs.find(table); found != outputs.end()) {
      VARVE_ASSIGN_OR_RETURN(const FileSearch search,
                             FileGate::FindMissing(catalog, rows.base(), found->second));
      if (search.missing.size() < found->second.size()) {
        return absl::FailedPreconditionError(StrCat(
            "the added file ", path,
            " was replaced, and its name may have been used again; restore the table instead"));
      }
      abandoned.insert(table);
    } else if (aliases.AsListed(path).starts_with(directories.data_path())) {
      return absl::FailedPreconditionError(
          StrCat("the added file ", path,
                 " was an orphan, and its name may have been used again; add it anew"));
    }
  }
  return absl::OkStatus();
}

// A retraction may bring back a file that the lake has forgotten.
absl::Status MarkForgotten(const ReadView& base, const TableDirectories& directories,
                           absl::flat_hash_map<std::string, size_t> unsure,
                           std::vector<ReturningFile>* files) {
  if (unsure.empty()) return absl::OkStatus();
  VARVE_RETURN_IF_ERROR(ForEachNamedFile(
      base, directories, [&](std::string_view path, NamedBy) { unsure.erase(ToAbsl(path)); }));
  for (const auto& [path, index] : unsure) (*files)[index].record = ReturningFile::Record::kNone;
  return absl::OkStatus();
}

}  // namespace

absl::Status QueueLeavingFiles(const PendingCommit& pending, RowTransaction* rows, Commit* commit) {
  if (!HasFileRowsAndQueue(*rows)) return absl::OkStatus();
  if (pending.origin == CommitOrigin::kRetract) VARVE_RETURN_IF_ERROR(RestartGracePeriods(rows));
  VARVE_ASSIGN_OR_RETURN(auto erased, UnscheduledErasedFiles(CommitView(rows)));
  if (erased.empty()) return absl::OkStatus();
  if (std::ranges::any_of(erased, [](const auto& entry) { return entry.second.is_added; })) {
    ForgetFiles(rows, commit);
  }
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories,
                         TableDirectories::Load(rows->base().state()));
  if (pending.origin == CommitOrigin::kClient)
    VARVE_RETURN_IF_ERROR(HoldMovedFiles(directories, &erased, rows));
  std::map<std::string, int64_t> leaving;
  absl::flat_hash_set<std::string> unnamed;
  NameSearch search;
  for (const auto& [id, file] : erased) {
    const std::optional<std::string> path = file.In(directories);
    if (file.is_added || !path.has_value() || !directories.ToScheduled(*path).is_relative) continue;
    leaving.emplace(*path, id);
    unnamed.insert(*path);
    search.tables.insert(file.table);
  }
  VARVE_RETURN_IF_ERROR(RemoveNamedFiles(*rows, directories, search, &unnamed));
  std::erase_if(leaving, [&](const auto& file) { return !unnamed.contains(file.first); });
  if (leaving.empty()) return absl::OkStatus();
  const RelationRef queue = rows->directory()->FindById(kFilesScheduledForDeletion);
  VARVE_RETURN_IF_ERROR(
      ForEachRow(*rows, queue, {"path", "path_is_relative"}, {}, [&](const RowReader& row) {
        leaving.erase(directories.FromScheduled(row.Text(0), row.Bool(1, true)));
      }));
  for (const auto& [path, id] : leaving) {
    VARVE_ASSIGN_OR_RETURN(const bool is_in_use, HasFileWithId(*rows, erased.at(id).table, id));
    if (is_in_use) continue;
    VARVE_RETURN_IF_ERROR(
        rows->Insert(queue, ScheduledRow(*queue, id, directories.ToScheduled(path)).values()));
  }
  return absl::OkStatus();
}

absl::Status NoteForeignFiles(const Catalog& catalog, RowTransaction* rows) {
  if (catalog.main() != nullptr || !HasFileRowsAndQueue(*rows)) return absl::OkStatus();
  // Also those that end, which an earlier release may have added.
  std::vector<std::string> borrowed;
  const auto note = [&](const VisitedRow& row) {
    if (IsBorrowedFile(row)) borrowed.emplace_back(row.Text("path"));
    return absl::OkStatus();
  };
  for (const RelationId relation : kFileRelations) {
    VARVE_RETURN_IF_ERROR(CommitView(rows).ForEachWritten(relation, note));
  }
  if (borrowed.empty()) return absl::OkStatus();
  rows->AddCommitStep([borrowed = std::move(borrowed)](Commit& commit) {
    for (const std::string& path : borrowed) NoteBorrowedFile(path, &commit);
    return absl::OkStatus();
  });
  return absl::OkStatus();
}

absl::Status AdmitReturningFiles(const Catalog& catalog, const PendingCommit& pending,
                                 RowTransaction* rows, const Commit* commit) {
  if (!HasFileRowsAndQueue(*rows)) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const std::vector<NamedAgain> named,
                         FilesNamedAgain(pending, CommitView(rows)));
  if (named.empty()) return absl::OkStatus();
  const ReadView& base = rows->base();
  const bool restores = pending.restores_from.has_value();
  if (!restores) {
    VARVE_ASSIGN_OR_RETURN(
        const bool has_queue,
        CommitView(rows).AnyRow(CommitView::Side::kBefore, kFilesScheduledForDeletion, {},
                                VersionSet::kLive, [](const VisitedRow&) { return true; }));
    if (!has_queue) return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(base.state()));
  if (pending.origin == CommitOrigin::kRetract) {
    VARVE_RETURN_IF_ERROR(CheckNamesAreCertain(catalog, *rows, directories, named));
  }
  VARVE_ASSIGN_OR_RETURN(const std::vector<QueuedFile> queue,
                         ReadDeletionQueue(*base.state(), directories));
  absl::flat_hash_map<std::string_view, std::vector<std::string_view>> queue_rows;  // by path
  for (const QueuedFile& file : queue) {
    if (file.hold != FileHold::kMoved) queue_rows[file.path].push_back(file.handle);
  }

  const RelationRef relation = rows->directory()->FindById(kFilesScheduledForDeletion);
  std::vector<ReturningFile> files;
  absl::flat_hash_map<std::string, size_t> unsure;
  for (const NamedAgain& file : named) {
    const std::optional<std::string> path = file.path.In(directories);
    if (!path.has_value() || pending.outputs.contains(*path)) continue;
    if (const auto queued = queue_rows.find(*path); queued != queue_rows.end()) {
      files.push_back({*path, ReturningFile::Record::kQueued});
      for (const std::string_view handle : queued->second) {
        VARVE_ASSIGN_OR_RETURN(const auto row, rows->Read(relation, {.handle = handle}));
        if (row.has_value()) VARVE_RETURN_IF_ERROR(rows->Delete(relation, {.handle = handle}));
      }
    } else if (restores) {
      if (file.had_no_row && pending.origin == CommitOrigin::kRetract &&
          directories.ToScheduled(*path).is_relative) {
        unsure[*path] = files.size();
      }
      files.push_back({*path});
    }
  }
  VARVE_RETURN_IF_ERROR(MarkForgotten(base, directories, std::move(unsure), &files));
  if (files.empty()) return absl::OkStatus();
  if (commit != nullptr) return FileGate::Admit(catalog, base, files, commit->csn());

  FileGate::Scope scope = FileGate::OpenScope(catalog);
  VARVE_RETURN_IF_ERROR(FileGate::Check(catalog, base, files));
  if (pending.is_dry_run) return absl::OkStatus();
  rows->AddCommitStep(
      [&catalog, base, scope = std::move(scope), files = std::move(files)](Commit& locked) {
        return FileGate::Admit(catalog, base, files, locked.csn());
      });
  return absl::OkStatus();
}

}  // namespace varve
