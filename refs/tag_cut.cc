#include "refs/tag_cut.h"

#include <algorithm>
#include <cassert>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/functional/function_ref.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/snapshot_counters.h"
#include "lake/definitions.h"
#include "lake/inlined_columns.h"
#include "lake/statistics/statistics_rows.h"
#include "relations/handle.h"
#include "relations/inlined_names.h"
#include "relations/row_reader.h"
#include "store/version_cursor.h"

namespace varve {
namespace {

class TagCut {
 public:
  TagCut(const ReadView* fork, SnapshotId snapshot, const RevivedFiles* files, Commit* start)
      : fork_(*fork), snapshot_(snapshot), files_(*files), start_(*start) {}

  absl::StatusOr<int64_t> Run() {
    VARVE_ASSIGN_OR_RETURN(counters_, ReadCounters(fork_.state(), snapshot_));
    VARVE_ASSIGN_OR_RETURN(versions_, SchemaVersionBegins::Read(fork_));
    const RelationDirectory& relations = fork_.relations();
    for (const RelationRef& relation : relations.builtins()) {
      if (relation->id == kDataFile || relation->id == kDeleteFile) {
        VARVE_RETURN_IF_ERROR(CutFiles(relation));
      } else if (relation->begin_column.has_value()) {
        VARVE_RETURN_IF_ERROR(CutDefinitions(relation));
      }
    }
    for (const RelationRef& relation : relations.relations()) {
      if (relation->versioning == Versioning::kViaParent) {
        VARVE_RETURN_IF_ERROR(CutChildren(relation));
      } else if (relation->dynamic) {
        VARVE_RETURN_IF_ERROR(CutInlinedTable(relation));
      }
    }
    for (const RowsOfRelation& rows : files_.rows) VARVE_RETURN_IF_ERROR(Revive(rows));
    VARVE_RETURN_IF_ERROR(CutListings());
    VARVE_RETURN_IF_ERROR(CutUnversioned());
    VARVE_RETURN_IF_ERROR(CutStatistics());
    return highest_file_id_;
  }

 private:
  using Handles = absl::flat_hash_set<std::string>;  // without ordinals
  struct TableSize {
    uint64_t rows = 0;  // deleted ones included
    uint64_t bytes = 0;
  };

  // --- What is later ---

  bool IsLaterObject(int64_t id) const {
    return counters_.next_catalog_id >= 0 && id >= counters_.next_catalog_id;
  }
  bool IsLaterInlinedTable(const InlinedName& name) const {
    return IsLaterObject(name.table_id) ||
           (!name.has_deletes() && versions_.IsAfter(name.table_id, *name.schema_version, snapshot_,
                                                     counters_.schema_version));
  }

  // --- Changing stored rows ---

  absl::StatusOr<GroupVersion*> Open(const RelationRef& relation, const RowReader& row) {
    DecodedHandle handle;
    VARVE_RETURN_IF_ERROR(DecodeHandle(*relation, row.handle(), &handle));
    VARVE_ASSIGN_OR_RETURN(
        VersionGroup* const group,
        start_.Group(relation, std::string(HandleWithoutOrdinal(*relation, row.handle())), 0));
    GroupVersion* const version =
        group->Find(handle.ordinal, relation->begin_column.has_value() ? row.begin() : 0);
    if (version != nullptr) return version;
    return absl::DataLossError(StrCat(relation->name, " ", row.Key(), " cannot be read again"));
  }

  absl::Status Erase(const RelationRef& relation, const RowReader& row) {
    VARVE_ASSIGN_OR_RETURN(GroupVersion* const version, Open(relation, row));
    version->erased = true;
    return absl::OkStatus();
  }

  absl::Status RemoveEnd(const RelationRef& relation, const RowReader& row) {
    VARVE_ASSIGN_OR_RETURN(GroupVersion* const version, Open(relation, row));
    version->end = kNoEnd;
    version->changed = true;
    return absl::OkStatus();
  }

  template <typename Visit>
  absl::Status Scan(const RelationRef& relation, std::initializer_list<std::string_view> columns,
                    const Visit& visit, std::vector<Datum> prefix = {}) const {
    if (relation->absent) return absl::OkStatus();
    return ForEachRow(
        fork_, relation, columns,
        {.rows = ScanRows::kAllVersions, .key_prefix = std::move(prefix), .with_handles = true},
        visit);
  }

  absl::Status EraseIf(RelationId id, std::initializer_list<std::string_view> columns,
                       absl::FunctionRef<bool(const RowReader&)> is_later,
                       std::vector<Datum> prefix = {}) {
    const RelationRef relation = fork_.relations().FindById(id);
    const auto visit = [&](const RowReader& row) {
      return is_later(row) ? Erase(relation, row) : absl::OkStatus();
    };
    return Scan(relation, columns, visit, std::move(prefix));
  }

  // --- Versioned rows ---

  bool EndsLater(SnapshotId end) const { return end > snapshot_ && !IsCurrent(end); }

  absl::Status CutVersion(const RelationRef& relation, const RowReader& row, int64_t table,
                          bool goes) {
    if (!goes && !EndsLater(row.end())) return absl::OkStatus();
    changed_tables_.insert(table);
    return goes ? Erase(relation, row) : RemoveEnd(relation, row);
  }

  absl::Status CutDefinitions(const RelationRef& relation) {
    Handles& gone = gone_[relation->id];
    std::string last_kept;  // the versions of a handle follow each other
    return Scan(relation, {"table_id"}, [&](const RowReader& row) {
      const std::string_view handle = HandleWithoutOrdinal(*relation, row.handle());
      const bool goes = row.begin() > snapshot_;
      if (!goes) {
        last_kept = handle;
        gone.erase(last_kept);
      } else if (handle != last_kept) {
        gone.emplace(handle);
      }
      return CutVersion(relation, row, row.Int(0, -1), goes);
    });
  }

  // Of a file that stays. `number` reads a column of its row.
  void NoteFile(const RelationSchema& relation, SnapshotId end,
                absl::FunctionRef<std::optional<int64_t>(size_t column)> number) {
    const auto named = [&](std::string_view name) { return number(*relation.columns.Find(name)); };
    highest_file_id_ = std::max(highest_file_id_, number(*relation.unique_column).value_or(0));
    if (relation.id != kDataFile) return;
    if (const std::optional<int64_t> mapping = named("mapping_id")) used_mappings_.insert(*mapping);
    if (end <= snapshot_) return;
    TableSize& size = sizes_[named("table_id").value_or(-1)];
    size.rows += static_cast<uint64_t>(named("record_count").value_or(0));
    size.bytes += static_cast<uint64_t>(named("file_size_bytes").value_or(0));
  }

  absl::Status CutFiles(const RelationRef& relation) {
    const size_t table = *relation->columns.Find("table_id");
    VARVE_ASSIGN_OR_RETURN(
        RowReader row,
        RowReader::Open(fork_, relation, {.rows = ScanRows::kAllVersions, .with_handles = true}));
    while (row.valid()) {
      const bool goes =
          row.begin() > snapshot_ ||
          files_.withdrawn.contains({relation->id, row.Int(*relation->unique_column)});
      if (goes) {
        gone_[relation->id].insert(row.handle());
      } else {
        NoteFile(*relation, row.end(), [&](size_t column) { return row.IntOrNull(column); });
      }
      VARVE_RETURN_IF_ERROR(CutVersion(relation, row, row.Int(table, -1), goes));
      VARVE_RETURN_IF_ERROR(row.Next());
    }
    return absl::OkStatus();
  }

  // Whether no version of the row with this key stays.
  bool IsGone(RelationId relation, std::initializer_list<Datum> key) {
    std::string handle;
    return AppendHandle(*BuiltinRelationById(relation), {key.begin(), key.size()}, &handle).ok() &&
           gone_[relation].contains(handle);
  }

  absl::Status CutChildren(const RelationRef& relation) {
    if (relation->parent != kDataFile) {
      return EraseIf(
          relation->id, {relation->columns.column(relation->parent_handle[0]).name},
          [&](const RowReader& row) { return IsGone(relation->parent, {row.value(0)}); });
    }
    for (const int64_t id : changed_tables_) {
      const Datum table = Datum::Int64(id);
      const auto is_later = [&](const RowReader& row) {
        return IsGone(kDataFile, {table, row.value(0)}) || IsGone(kColumn, {table, row.value(1)});
      };
      VARVE_RETURN_IF_ERROR(
          EraseIf(relation->id, {"data_file_id", "column_id"}, is_later, {table}));
    }
    return absl::OkStatus();
  }

  // --- Inlined tables ---

  // An empty table of rows stays, because clients insert into the newest one that is listed.
  bool StaysWhenEmpty(const InlinedName& name) const {
    return !name.has_deletes() && !IsLaterInlinedTable(name);
  }

  absl::Status CutInlinedTable(const RelationRef& relation) {
    const std::optional<InlinedName> name = ParseInlinedName(relation->name);
    if (!name.has_value() || !relation->begin_column.has_value()) return absl::OkStatus();
    bool stays = StaysWhenEmpty(*name);
    VARVE_RETURN_IF_ERROR(Scan(relation, {}, [&](const RowReader& row) {
      stays |= row.begin() <= snapshot_;
      if (!name->has_deletes() && IsVisible(row.begin(), row.end(), snapshot_)) {
        ++sizes_[name->table_id].rows;
      }
    }));
    if (!stays) return start_.DropRelation(relation->name);
    return Scan(relation, {}, [&](const RowReader& row) {
      return CutVersion(relation, row, name->table_id, row.begin() > snapshot_);
    });
  }

  absl::Status CutListings() {
    const auto is_there = [&](std::string_view name) {
      return start_.directory().FindByName(name) != nullptr;
    };
    VARVE_RETURN_IF_ERROR(EraseIf(kInlinedDataTables, {"table_id", "schema_version", "table_name"},
                                  [&](const RowReader& row) {
                                    return IsLaterInlinedTable({.table_id = row.Int(0),
                                                                .schema_version = row.Int(1)}) &&
                                           !is_there(row.Text(2));
                                  }));
    for (const RowsOfRelation& revived : files_.rows) {
      if (revived.relation->id != kInlinedDataTables) continue;
      for (const Row& row : revived.rows) {
        if (!is_there(TextOf(*revived.relation, row, "table_name"))) continue;
        VARVE_RETURN_IF_ERROR(start_.Put(revived.relation, row.values()));
      }
    }
    return absl::OkStatus();
  }

  // --- Revived rows ---

  // Creates an inlined table if the tag needs it. Null: it does not.
  absl::StatusOr<RelationRef> TargetOf(const RelationSchema& relation, bool has_rows) {
    if (RelationRef existing = start_.directory().FindByName(relation.name)) return existing;
    const std::optional<InlinedName> name = ParseInlinedName(relation.name);
    if (!has_rows && !(name.has_value() && StaysWhenEmpty(*name))) return nullptr;
    return start_.CreateRelation(relation);
  }

  absl::Status Revive(const RowsOfRelation& revived) {
    const RelationSchema& relation = *revived.relation;
    if (relation.id == kInlinedDataTables) return absl::OkStatus();
    const std::optional<InlinedName> inlined = ParseInlinedName(relation.name);
    const auto snapshot_in = [](const Row& row, std::optional<size_t> column, SnapshotId if_none) {
      return column.has_value() && !row[*column].is_null()
                 ? static_cast<SnapshotId>(row[*column].int64_value())
                 : if_none;
    };
    const auto stays = [&](const Row& row) {
      return snapshot_in(row, relation.begin_column, 0) <= snapshot_;
    };
    VARVE_ASSIGN_OR_RETURN(const RelationRef target,
                           TargetOf(relation, std::ranges::any_of(revived.rows, stays)));
    for (Row row : revived.rows) {
      if (!stays(row)) continue;
      const SnapshotId end = snapshot_in(row, relation.end_column, kNoEnd);
      if (EndsLater(end)) row.Set(*relation.end_column, Datum());
      if (relation.id == kDataFile || relation.id == kDeleteFile) {
        NoteFile(relation, end, [&](size_t column) {
          return row[column].is_null() ? std::nullopt : std::optional(row[column].int64_value());
        });
      } else if (inlined.has_value() && !inlined->has_deletes() && end > snapshot_) {
        ++sizes_[inlined->table_id].rows;
      }
      VARVE_RETURN_IF_ERROR(start_.Insert(target, row.values()));
    }
    return absl::OkStatus();
  }

  // --- Rows without versions ---

  absl::Status CutUnversioned() {
    VARVE_RETURN_IF_ERROR(EraseIf(kMetadata, {"scope_id"}, [&](const RowReader& row) {
      return !row.IsNull(0) && IsLaterObject(row.Int(0));
    }));
    for (const RelationId relation : {kColumnMapping, kNameMapping}) {
      VARVE_RETURN_IF_ERROR(EraseIf(relation, {"mapping_id"}, [&](const RowReader& row) {
        return !used_mappings_.contains(row.Int(0));
      }));
    }
    return EraseIf(kFilesScheduledForDeletion, {}, [](const RowReader& /*row*/) { return true; });
  }

  // The last commit whose rows are surely not later than the snapshot. 0 if a later snapshot came
  // with it, by an import or a merge.
  absl::StatusOr<Csn> CsnOfCut() const {
    Csn of_snapshot = 0;
    VersionCursor cursor(*fork_.state(), fork_.relations().FindById(kSnapshot), VersionSet::kLive,
                         "");
    VARVE_RETURN_IF_ERROR(cursor.Start());
    while (cursor.valid()) {
      const StoredVersion& row = cursor.version();
      if (row.begin == snapshot_) of_snapshot = row.csn;
      if (row.begin > snapshot_ && row.csn <= of_snapshot) return 0;
      VARVE_RETURN_IF_ERROR(cursor.Next());
    }
    return of_snapshot;
  }

  // Statistics also tell of later rows that have expired since.
  absl::Status NoteRewrittenStatistics(const RelationRef& relation, Csn cut) {
    DecodedHandle handle;
    VersionCursor cursor(*fork_.state(), relation, VersionSet::kLive, "");
    VARVE_RETURN_IF_ERROR(cursor.Start());
    while (cursor.valid()) {
      VARVE_RETURN_IF_ERROR(DecodeHandle(*relation, cursor.version().handle, &handle));
      if (cursor.version().csn > cut && !handle.key[0].is_null()) {
        changed_tables_.insert(handle.key[0].int64_value());
      }
      VARVE_RETURN_IF_ERROR(cursor.Next());
    }
    return absl::OkStatus();
  }

  // next_row_id stays, because a file that was written later may have taken its ids from it.
  absl::Status CutStatistics() {
    const RelationRef stats = fork_.relations().FindById(kTableStats);
    VARVE_ASSIGN_OR_RETURN(const Csn cut, CsnOfCut());
    for (const RelationId relation : {kTableStats, kTableColumnStats}) {
      VARVE_RETURN_IF_ERROR(NoteRewrittenStatistics(fork_.relations().FindById(relation), cut));
    }
    const RelationRef bounds = fork_.relations().FindById(kTableColumnStats);
    VARVE_RETURN_IF_ERROR(
        EraseIf(kTableColumnStats, {"table_id", "column_id"}, [&](const RowReader& row) {
          return changed_tables_.contains(row.Int(0)) &&
                 (row.Int(1) != column_stats::kPlaceholderColumn || IsLaterObject(row.Int(0)));
        }));
    return Scan(stats, {"table_id", "next_row_id"}, [&](const RowReader& row) {
      const int64_t table = row.Int(0);
      if (!changed_tables_.contains(table)) return absl::OkStatus();
      if (IsLaterObject(table)) return Erase(stats, row);
      const TableSize& size = sizes_[table];
      const Row recounted =
          RowWith(*stats, {{"table_id", row.value(0)},
                           {"next_row_id", row.value(1)},
                           {"record_count", Datum::Int64(static_cast<int64_t>(size.rows))},
                           {"file_size_bytes", Datum::Int64(static_cast<int64_t>(size.bytes))}});
      VARVE_RETURN_IF_ERROR(start_.Put(stats, recounted.values()));
      const Row placeholder =
          RowWith(*bounds, {{"table_id", row.value(0)},
                            {"column_id", Datum::Int64(column_stats::kPlaceholderColumn)}});
      return start_.Put(bounds, placeholder.values());
    });
  }

  const ReadView& fork_;
  const SnapshotId snapshot_;
  const RevivedFiles& files_;
  Commit& start_;
  SnapshotCounters counters_;  // of the snapshot
  SchemaVersionBegins versions_;
  std::map<RelationId, Handles> gone_;
  std::set<int64_t> changed_tables_;
  std::map<int64_t, TableSize> sizes_;  // at the snapshot, by table
  std::set<int64_t> used_mappings_;
  int64_t highest_file_id_ = 0;
};

}  // namespace

absl::StatusOr<int64_t> CutAtSnapshot(const ReadView& fork, SnapshotId snapshot,
                                      const RevivedFiles& files, Commit* start) {
  assert(snapshot < fork.last_snapshot() && !files.obstacle.has_value());
  return TagCut(&fork, snapshot, &files, start).Run();
}

}  // namespace varve
