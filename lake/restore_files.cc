// The files of a table, as they were at a snapshot.
//
// A data file that has come since ends. One that has ended since is registered again: a new id, the
// same path, row ids, statistics, partition values and deletes. One that was there and is there
// stays, unless
// - inlined deletes were made since: those have no end, they cannot be taken back;
// - it has another delete file now. Readers of changes do not see that one ends, and clients
//   backdate the next delete file to the oldest delete in it, so that the two would overlap;
// - a merged or flushed file is registered again. Its rows carry their old snapshot numbers, and
//   would show up twice in the history if a client merged it with a file from before the restore.

#include <algorithm>
#include <cassert>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/upkeep/deletion_queue.h"
#include "catalog/upkeep/file_paths.h"
#include "lake/columns.h"
#include "lake/files.h"
#include "lake/files/file_gate.h"
#include "lake/inlined_relations.h"
#include "lake/restore.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

// Up to so many files have their statistics looked up one by one; of more, those of the whole table
// are read.
constexpr size_t kFewFiles = 32;

using FilesById = std::map<int64_t, VersionedRow>;

absl::StatusOr<FilesById> FilesOf(const TransactionRows& rows, const RelationRef& relation,
                                  std::string_view by, int64_t table_id) {
  FilesById files;
  const Datum of_table[] = {Datum::Int64(table_id)};
  VARVE_RETURN_IF_ERROR(
      rows.ForEach(relation, of_table, [&](const VersionedRow& row) -> absl::Status {
        const std::optional<int64_t> id = IdOf(*relation, row.values, by);
        if (id.has_value()) {
          files.emplace(*id, row);
        }
        return absl::OkStatus();
      }));
  return files;
}

absl::StatusOr<FilesById> DataFilesOf(const TransactionRows& rows, const RelationRef& relation,
                                      int64_t table_id, const std::set<int64_t>* ids) {
  if (ids == nullptr) return FilesOf(rows, relation, "data_file_id", table_id);
  FilesById files;
  for (const int64_t id : *ids) {
    const Datum key[] = {Datum::Int64(table_id), Datum::Int64(id)};
    VARVE_ASSIGN_OR_RETURN(std::optional<VersionedRow> row, rows.Get(relation, key));
    if (row.has_value()) files.emplace(id, *std::move(row));
  }
  return files;
}

bool CarriesSnapshots(const Row& data_file) {
  return IdOf(*BuiltinRelationById(kDataFile), data_file, "partial_max").has_value();
}

class FileRestore {
 public:
  FileRestore(Transaction::State* state, const RestorePoint& past, const LiveObject& table)
      : state_(*state), past_(past), table_(table), paths_(state, table.id) {}

  absl::StatusOr<RestoredFiles> Run();
  absl::StatusOr<Restored> Exchange(const std::set<int64_t>& ending,
                                    const std::set<int64_t>& returning);

 private:
  // The data files with these ids; null: all.
  absl::Status Read(const std::set<int64_t>* now = nullptr,
                    const std::set<int64_t>* then = nullptr);
  absl::Status Finish();
  absl::Status ReadInlinedDeletes();
  absl::Status Revive();
  void TakeRevived(RowsOfRelation revived);
  absl::Status Claim(const RelationSchema& relation, const Row& row);
  absl::Status Unschedule(std::optional<int64_t> id, const std::string& path);
  // The commit does the same, but a dry run has none.
  absl::Status CheckReturning() const;
  bool Stays(int64_t file_id) const;
  bool MisleadsChangeFeed() const;
  static bool SameDeletes(const VersionedRow* a, const VersionedRow* b);
  static const VersionedRow* Find(const FilesById& files, int64_t id) {
    const auto found = files.find(id);
    return found == files.end() ? nullptr : &found->second;
  }

  absl::Status EndFiles();
  absl::Status EndLeftoverDeletes();
  absl::Status EndDeletes(int64_t data_file_id);
  absl::Status RegisterAgain(const VersionedRow& file, int64_t old_id);
  absl::Status RegisterDeletesAgain(const VersionedRow& deletes, int64_t data_file_id);
  absl::Status CopyInlinedDeletes(int64_t old_id, int64_t new_id);
  absl::Status CopyChildren();
  absl::Status CopyChildrenOf(RelationId id, int64_t num_keys);
  absl::StatusOr<int64_t> NumPartitionKeys() const;
  absl::StatusOr<int64_t> NumColumns() const;

  Transaction::State& state_;
  const RestorePoint& past_;
  const LiveObject& table_;
  NewPaths paths_;
  std::vector<ReturningFile> returning_;

  FilesById now_;
  FilesById then_;
  FilesById deletes_now_;   // by data file
  FilesById deletes_then_;  // by data file
  RelationRef inlined_deletes_;
  std::multimap<int64_t, Row> inlined_then_;   // by data file
  absl::flat_hash_set<int64_t> deleted_from_;  // by inlined or dated deletes made since
  absl::flat_hash_set<int64_t> with_inlined_deletes_;
  absl::flat_hash_set<int64_t> revived_;  // ids of data and delete files
  std::vector<RowsOfRelation> revived_children_;
  absl::flat_hash_map<int64_t, int64_t> new_ids_;  // of files registered again, by their old ids
  RestoredFiles restored_;
};

absl::Status FileRestore::Read(const std::set<int64_t>* now, const std::set<int64_t>* then) {
  const RelationRef& files = state_.relation(kDataFile);
  const RelationRef& deletes = state_.relation(kDeleteFile);
  VARVE_ASSIGN_OR_RETURN(now_, DataFilesOf(state_.rows, files, table_.id, now));
  VARVE_ASSIGN_OR_RETURN(then_, DataFilesOf(past_.rows, files, table_.id, then));
  VARVE_ASSIGN_OR_RETURN(deletes_now_, FilesOf(state_.rows, deletes, "data_file_id", table_.id));
  VARVE_ASSIGN_OR_RETURN(deletes_then_, FilesOf(past_.rows, deletes, "data_file_id", table_.id));
  return absl::OkStatus();
}

absl::Status FileRestore::ReadInlinedDeletes() {
  inlined_deletes_ = state_.rows.FindRelation(InlinedDeleteName(table_.id));
  if (inlined_deletes_ == nullptr) {
    return absl::OkStatus();
  }
  return state_.rows.ForEach(inlined_deletes_, {}, [&](const VersionedRow& row) -> absl::Status {
    const int64_t file = IdOf(*inlined_deletes_, row.values, "file_id").value_or(-1);
    with_inlined_deletes_.insert(file);
    if (row.begin > past_.snapshot) {
      deleted_from_.insert(file);
    } else if (then_.contains(file)) {
      inlined_then_.emplace(file, row.values);
    }
    return absl::OkStatus();
  });
}

// Replaces the files of the snapshot that also hold rows or deletes of later ones.
absl::Status FileRestore::Revive() {
  RevivedFiles files;
  VARVE_RETURN_IF_ERROR(past_.revival.AddTable(table_.id, &files));
  if (files.obstacle.has_value()) {
    return WithNeededCut(
        absl::FailedPreconditionError(
            StrCat(ObjectText(table_), " cannot be restored to snapshot ", past_.snapshot,
                   ": file ", ShownName(files.obstacle->name),
                   " was merged since and holds rows of snapshots up to ", files.obstacle->last,
                   "; it can be restored to ", files.obstacle->last, " or a later one")),
        {table_.id, past_.snapshot});
  }
  std::erase_if(then_, [&](const auto& file) {
    return files.withdrawn.contains({kDataFile, file.first});
  });
  std::erase_if(deletes_then_, [&](const auto& deletes) {
    const int64_t id =
        *IdOf(*state_.relation(kDeleteFile), deletes.second.values, "delete_file_id");
    if (!files.withdrawn.contains({kDeleteFile, id})) return false;
    deleted_from_.insert(deletes.first);
    return true;
  });
  for (RowsOfRelation& revived : files.rows) TakeRevived(std::move(revived));
  return absl::OkStatus();
}

void FileRestore::TakeRevived(RowsOfRelation revived) {
  const RelationSchema& relation = *revived.relation;
  const auto snapshot_in = [](const Row& row, std::optional<size_t> column, SnapshotId if_none) {
    return column.has_value() && !row[*column].is_null()
               ? static_cast<SnapshotId>(row[*column].int64_value())
               : if_none;
  };
  std::erase_if(revived.rows, [&](const Row& row) {
    return !IsVisible(snapshot_in(row, relation.begin_column, 0),
                      snapshot_in(row, relation.end_column, kNoEnd), past_.snapshot);
  });
  if (revived.rows.empty() || relation.id == kInlinedDataTables) return;
  if (relation.id == kDataFile || relation.id == kDeleteFile) {
    for (Row& row : revived.rows) {
      revived_.insert(row[*relation.unique_column].int64_value());
      const int64_t data_file = IdOf(relation, row, "data_file_id").value_or(-1);
      (relation.id == kDataFile ? then_ : deletes_then_)[data_file].values = std::move(row);
    }
  } else if (!relation.dynamic) {
    revived_children_.push_back(std::move(revived));
  } else if (relation.end_column.has_value()) {
    restored_.flushed_rows.push_back(std::move(revived));
  } else {
    for (Row& row : revived.rows) {
      const int64_t data_file = IdOf(relation, row, "file_id").value_or(-1);
      inlined_then_.emplace(data_file, std::move(row));
    }
  }
}

// For a file that is registered again. One that a row names and that is scheduled nevertheless was
// scheduled by a client on another catalog, which may have deleted it; or, if it is an added one,
// with the row of another table.
absl::Status FileRestore::Claim(const RelationSchema& relation, const Row& row) {
  const std::string name = TextOf(relation, row, "path");
  const std::optional<std::string> path =
      past_.revival.directories().Resolve(table_.id, name, IsRelative(relation, row));
  const auto* const queued = path.has_value() ? past_.revival.FindQueued(*path) : nullptr;
  const int64_t file_id = row[*relation.unique_column].int64_value();
  const bool is_added = relation.id == kDataFile && IdOf(relation, row, "mapping_id").has_value();
  if (!revived_.contains(file_id) &&
      ((queued != nullptr && !is_added) || past_.revival.IsQueued(file_id))) {
    return absl::FailedPreconditionError(
        StrCat(ObjectText(table_), " cannot be restored to snapshot ", past_.snapshot, ": file ",
               ShownName(name), " is scheduled for deletion, or already deleted"));
  }
  if (path.has_value()) {
    using enum ReturningFile::Record;
    returning_.push_back({*path, queued == nullptr ? kNamed : kQueued});
  }
  if (queued == nullptr) return absl::OkStatus();
  for (const std::optional<int64_t> id : *queued) VARVE_RETURN_IF_ERROR(Unschedule(id, *path));
  return absl::OkStatus();
}

absl::Status FileRestore::CheckReturning() const {
  const absl::Status status = FileGate::Check(*state_.catalog, state_.rows.base(), returning_);
  return status.ok() ? status
                     : Within(StrCat(ObjectText(table_), " cannot be restored to snapshot ",
                                     past_.snapshot),
                              status);
}

// Rows with the same id can only be erased in order, so those of other files are added again.
absl::Status FileRestore::Unschedule(std::optional<int64_t> id, const std::string& path) {
  const RelationRef& queue = state_.relation(kFilesScheduledForDeletion);
  const Datum key[] = {id.has_value() ? Datum::Int64(*id) : Datum()};
  VARVE_ASSIGN_OR_RETURN(std::vector<VersionedRow> rows, state_.rows.Rows(queue, key));
  for (const VersionedRow& row : rows)
    VARVE_RETURN_IF_ERROR(state_.rows.Erase(queue, key, row.begin));
  for (VersionedRow& row : rows) {
    if (IdOf(*queue, row.values, "schedule_start") == kScheduledNever ||
        past_.revival.directories().FromScheduled(TextOf(*queue, row.values, "path"),
                                                  IsRelative(*queue, row.values)) != path) {
      VARVE_RETURN_IF_ERROR(state_.rows.Insert(queue, std::move(row.values)));
    }
  }
  return absl::OkStatus();
}

bool FileRestore::Stays(int64_t file_id) const {
  return !restored_.renews_table && then_.contains(file_id) && now_.contains(file_id) &&
         !deleted_from_.contains(file_id) &&
         SameDeletes(Find(deletes_now_, file_id), Find(deletes_then_, file_id));
}

// DuckDB lists the deleted rows of a returning file as inserted, and the rows of a merged one under
// their old snapshots. Of a file that ends with inlined deletes, it lists only those.
bool FileRestore::MisleadsChangeFeed() const {
  const auto returns_with_deletes = [&](int64_t id) {
    return !Stays(id) && (deletes_then_.contains(id) || inlined_then_.contains(id));
  };
  const auto ends_with_deletes = [&](int64_t id) {
    return !Stays(id) && with_inlined_deletes_.contains(id);
  };
  return restored_.renews_table ||
         std::ranges::any_of(then_, returns_with_deletes, &FilesById::value_type::first) ||
         std::ranges::any_of(now_, ends_with_deletes, &FilesById::value_type::first);
}

bool FileRestore::SameDeletes(const VersionedRow* a, const VersionedRow* b) {
  if (a == nullptr || b == nullptr) {
    return a == b;
  }
  const RelationSchema& relation = *BuiltinRelationById(kDeleteFile);
  return IdOf(relation, a->values, "delete_file_id") == IdOf(relation, b->values, "delete_file_id");
}

absl::Status FileRestore::EndDeletes(int64_t data_file_id) {
  const VersionedRow* const deletes = Find(deletes_now_, data_file_id);
  if (deletes == nullptr) {
    return absl::OkStatus();
  }
  restored_.went = true;
  const RelationRef& relation = state_.relation(kDeleteFile);
  return state_.rows.End(relation, HandleValues(*relation, deletes->values));
}

absl::Status FileRestore::EndFiles() {
  const RelationRef& relation = state_.relation(kDataFile);
  for (const auto& [id, row] : now_) {
    if (!Stays(id)) {
      VARVE_RETURN_IF_ERROR(EndDeletes(id));
      if (IsProvisional(id)) {
        VARVE_RETURN_IF_ERROR(EraseOwnFileRows(&state_, table_.id, id));
      }
      VARVE_RETURN_IF_ERROR(state_.rows.End(relation, HandleValues(*relation, row.values)));
      restored_.went = true;
    }
  }
  return absl::OkStatus();
}

// Clients that delete the last rows of a data file leave its delete file there. It may have the
// path of one that comes back, also under the id that an earlier restore gave the data file.
absl::Status FileRestore::EndLeftoverDeletes() {
  for (const auto& [data_file, row] : deletes_now_) {
    if (!now_.contains(data_file)) VARVE_RETURN_IF_ERROR(EndDeletes(data_file));
  }
  return absl::OkStatus();
}

absl::Status FileRestore::RegisterAgain(const VersionedRow& file, int64_t old_id) {
  const RelationRef& relation = state_.relation(kDataFile);
  VARVE_RETURN_IF_ERROR(Claim(*relation, file.values));
  const int64_t id = state_.NewFileId();
  new_ids_[old_id] = id;
  Row row = file.values;
  // All of its rows are there from now on, of whatever snapshots they are.
  for (const std::string_view column : {"begin_snapshot", "end_snapshot"}) {
    SetColumn(*relation, {column, Datum()}, &row);
  }
  if (CarriesSnapshots(row)) {
    SetColumn(*relation, {"partial_max", Datum::Int64(kProvisionalSnapshot)}, &row);
  }
  SetColumn(*relation, {"data_file_id", Datum::Int64(id)}, &row);
  const Datum& relative = ColumnOf(*relation, row, "path_is_relative");
  VARVE_RETURN_IF_ERROR(paths_.Add(TextOf(*relation, row, "path"),
                                   relative.is_null() || relative.bool_value(), {.id = id}));
  restored_.came = true;
  return state_.rows.Insert(relation, std::move(row));
}

absl::Status FileRestore::RegisterDeletesAgain(const VersionedRow& deletes, int64_t data_file_id) {
  const RelationRef& relation = state_.relation(kDeleteFile);
  VARVE_RETURN_IF_ERROR(Claim(*relation, deletes.values));
  const int64_t id = state_.NewFileId();
  Row row = deletes.values;
  for (const std::string_view column : {"begin_snapshot", "end_snapshot", "partial_max"}) {
    SetColumn(*relation, {column, Datum()}, &row);
  }
  SetColumn(*relation, {"delete_file_id", Datum::Int64(id)}, &row);
  SetColumn(*relation, {"data_file_id", Datum::Int64(data_file_id)}, &row);
  const Datum& relative = ColumnOf(*relation, row, "path_is_relative");
  VARVE_RETURN_IF_ERROR(paths_.Add(TextOf(*relation, row, "path"),
                                   relative.is_null() || relative.bool_value(),
                                   {.id = id, .is_delete_file = true}));
  restored_.went = true;
  return state_.rows.Insert(relation, std::move(row));
}

absl::Status FileRestore::CopyInlinedDeletes(int64_t old_id, int64_t new_id) {
  const auto [first, last] = inlined_then_.equal_range(old_id);
  if (first != last && inlined_deletes_ == nullptr) {
    VARVE_ASSIGN_OR_RETURN(inlined_deletes_, RelationForInlinedDeletes(&state_, table_.id));
  }
  for (auto it = first; it != last; ++it) {
    Row row = it->second;
    SetColumn(*inlined_deletes_, {"file_id", Datum::Int64(new_id)}, &row);
    SetColumn(*inlined_deletes_, {"begin_snapshot", Datum()}, &row);
    VARVE_RETURN_IF_ERROR(state_.rows.Insert(inlined_deletes_, std::move(row)));
  }
  return absl::OkStatus();
}

// How many keys the partitionings of the table have had at most.
absl::StatusOr<int64_t> FileRestore::NumPartitionKeys() const {
  int64_t keys = 0;
  VARVE_RETURN_IF_ERROR(ForEachRow(past_.rows.base(), state_.relation(kPartitionColumn),
                                   {"table_id", "partition_key_index"},
                                   {.rows = ScanRows::kAllVersions}, [&](const RowReader& row) {
                                     if (row.IntOrNull(0) == table_.id) {
                                       keys = std::max(keys, row.Int(1) + 1);
                                     }
                                   }));
  return keys;
}

absl::StatusOr<int64_t> FileRestore::NumColumns() const {
  const TableColumns none;
  VARVE_ASSIGN_OR_RETURN(const ColumnCounter next, NextColumn(state_, table_.id, none));
  return next.next_id;
}

// Of a relation whose key is (table, column or partition key, file, …).
absl::Status FileRestore::CopyChildrenOf(RelationId id, int64_t num_keys) {
  const RelationRef& relation = state_.relation(id);
  const auto copy = [&](const VersionedRow& child) -> absl::Status {
    const std::optional<int64_t> file = IdOf(*relation, child.values, "data_file_id");
    const auto new_id = file.has_value() ? new_ids_.find(*file) : new_ids_.end();
    if (new_id == new_ids_.end()) {
      return absl::OkStatus();
    }
    Row row = child.values;
    SetColumn(*relation, {"data_file_id", Datum::Int64(new_id->second)}, &row);
    return state_.rows.Insert(relation, std::move(row));
  };
  for (const RowsOfRelation& revived : revived_children_) {
    if (revived.relation->id != id) continue;
    for (const Row& row : revived.rows) VARVE_RETURN_IF_ERROR(copy({.values = row}));
  }
  if (new_ids_.size() > kFewFiles) {
    const Datum of_table[] = {Datum::Int64(table_.id)};
    return past_.rows.ForEach(relation, of_table, copy);
  }
  for (int64_t key = 0; key < num_keys; ++key) {
    for (const auto& [old_id, new_id] : new_ids_) {
      const Datum prefix[] = {Datum::Int64(table_.id), Datum::Int64(key), Datum::Int64(old_id)};
      VARVE_RETURN_IF_ERROR(past_.rows.ForEach(relation, prefix, copy));
    }
  }
  return absl::OkStatus();
}

absl::Status FileRestore::CopyChildren() {
  if (new_ids_.empty()) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const int64_t columns, NumColumns());
  VARVE_ASSIGN_OR_RETURN(const int64_t keys, NumPartitionKeys());
  VARVE_RETURN_IF_ERROR(CopyChildrenOf(kFileColumnStats, columns));
  VARVE_RETURN_IF_ERROR(CopyChildrenOf(kFileVariantStats, columns));
  return CopyChildrenOf(kFilePartitionValue, keys);
}

absl::StatusOr<RestoredFiles> FileRestore::Run() {
  VARVE_RETURN_IF_ERROR(Read());
  VARVE_RETURN_IF_ERROR(Revive());
  VARVE_RETURN_IF_ERROR(ReadInlinedDeletes());
  restored_.renews_table = std::any_of(then_.begin(), then_.end(), [&](const auto& file) {
    return !Stays(file.first) && CarriesSnapshots(file.second.values);
  });
  state_.needs_restore_marker |= MisleadsChangeFeed();
  VARVE_RETURN_IF_ERROR(EndFiles());
  for (const auto& [id, row] : then_) {
    const VersionedRow* const deletes = Find(deletes_then_, id);
    if (!Stays(id)) {
      VARVE_RETURN_IF_ERROR(RegisterAgain(row, id));
      VARVE_RETURN_IF_ERROR(CopyInlinedDeletes(id, new_ids_.at(id)));
      if (deletes != nullptr) {
        VARVE_RETURN_IF_ERROR(RegisterDeletesAgain(*deletes, new_ids_.at(id)));
      }
    }
  }
  if (restored_.came) VARVE_RETURN_IF_ERROR(EndLeftoverDeletes());
  VARVE_RETURN_IF_ERROR(Finish());
  return std::move(restored_);
}

absl::StatusOr<Restored> FileRestore::Exchange(const std::set<int64_t>& ending,
                                               const std::set<int64_t>& returning) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<LiveObject> at_base,
                         TryFindLive(TransactionRows(state_.rows.base()), kTable, table_.id));
  const bool was_dropped = !at_base.has_value();
  if (!was_dropped && ending.empty() && returning.empty()) return Restored();
  // A transaction that writes to a table and drops it leaves its own files without an end.
  VARVE_RETURN_IF_ERROR(Read(was_dropped ? nullptr : &ending, &returning));
  assert((was_dropped || now_.size() == ending.size()) && then_.size() == returning.size());
  VARVE_RETURN_IF_ERROR(EndFiles());
  for (const auto& [id, row] : then_) VARVE_RETURN_IF_ERROR(RegisterAgain(row, id));
  VARVE_RETURN_IF_ERROR(Finish());
  return restored_;
}

absl::Status FileRestore::Finish() {
  VARVE_RETURN_IF_ERROR(CopyChildren());
  VARVE_RETURN_IF_ERROR(paths_.Check());
  VARVE_RETURN_IF_ERROR(CheckReturning());
  paths_.Keep();
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<RestoredFiles> RestoreFiles(Transaction::State* state, const RestorePoint& past,
                                           const LiveObject& table) {
  return FileRestore(state, past, table).Run();
}

absl::StatusOr<Restored> ExchangeFiles(Transaction::State* state, const RestorePoint& past,
                                       const LiveObject& table, const std::set<int64_t>& ending,
                                       const std::set<int64_t>& returning) {
  return FileRestore(state, past, table).Exchange(ending, returning);
}

}  // namespace varve
