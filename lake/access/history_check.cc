// A writer adds rows and ends live ones. It may erase or backdate rows only to replace them:
//
//   merge, flush      data files or inlined rows, by files with the same number of rows
//   repeated delete   a delete file or inlined deletes, by a delete file of the same data file

#include <algorithm>
#include <atomic>
#include <cassert>
#include <limits>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/commit_listener.h"
#include "catalog/relation_edits.h"
#include "catalog/row_changes.h"
#include "catalog/upkeep/file_paths.h"
#include "lake/access/commit_check.h"
#include "lake/access/row_delta.h"
#include "lake/option_values.h"
#include "lake/statistics/inlined_values.h"
#include "relations/inlined_names.h"
#include "relations/ownership.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

constexpr int64_t kAfterAllSnapshots = std::numeric_limits<int64_t>::max();

absl::Status NeedsMaintainer(std::string_view action, std::string_view object) {
  return absl::PermissionDeniedError(
      StrCat("permission denied: ", action, " ", object, " needs the role maintainer"));
}

template <typename View>
absl::StatusOr<bool> HasRowWithKey(const View& view, const RelationRef& relation,
                                   std::vector<Datum> prefix) {
  VARVE_ASSIGN_OR_RETURN(
      const RowReader found,
      RowReader::Open(
          view, relation,
          {.rows = ScanRows::kRetainedVersions, .key_prefix = std::move(prefix), .limit = 1}));
  return found.valid();
}

// Only an empty table of inlined rows that is no longer listed may go, as after a flush.
absl::Status CheckMayBeEmptied(const RowTransaction& rows, const RelationRef& relation) {
  if (relation == nullptr || !IsLakeRelation(*relation)) return absl::OkStatus();
  const absl::Status refusal = NeedsMaintainer("dropping, truncating or altering", relation->name);
  const std::optional<InlinedName> inlined = ParseInlinedName(relation->name);
  if (!inlined.has_value() || inlined->has_deletes()) return refusal;
  VARVE_ASSIGN_OR_RETURN(const bool has_rows, HasRowWithKey(rows.base(), relation, {}));
  VARVE_ASSIGN_OR_RETURN(
      const bool is_listed,
      HasRowWithKey(rows, rows.directory()->FindById(kInlinedDataTables),
                    {Datum::Int64(inlined->table_id), Datum::Int64(*inlined->schema_version)}));
  return has_rows || is_listed ? refusal : absl::OkStatus();
}

absl::Status CheckRelationsAreKept(const RowTransaction& rows) {
  for (const auto& [before, after] : rows.relation_edits().described) {
    if (IsLakeRelation(*before) || IsLakeRelation(*after)) {
      return NeedsMaintainer("dropping or altering", before->name);
    }
  }
  for (const RelationRef& relation : rows.relation_edits().dropped) {
    VARVE_RETURN_IF_ERROR(CheckMayBeEmptied(rows, relation));
  }
  for (const auto& [id, changes] : rows.row_changes().relations()) {
    // It has the next row id of each table, so its rows may be updated but not deleted.
    const auto is_there = [](const auto& entry) { return entry.second.is_there(); };
    if (id == kTableStats &&
        std::ranges::count_if(changes.added, is_there) < std::ssize(changes.removed)) {
      return NeedsMaintainer("deleting from", changes.relation->name);
    }
    if (changes.emptied == RowChanges::kNever) continue;
    VARVE_RETURN_IF_ERROR(CheckMayBeEmptied(rows, rows.base().relations().FindById(id)));
  }
  return absl::OkStatus();
}

struct ExpiryByServer : CommitListener {
  std::atomic<bool> is_on = false;
};

// The server acts on these with its own rights.
absl::Status CheckServerSettingsAreKept(const Catalog& catalog, const RowTransaction& rows) {
  if (rows.row_changes().Find(kMetadata) == nullptr) return absl::OkStatus();
  const auto is_setting = [](const RelationSchema& relation) { return relation.id == kMetadata; };
  VARVE_ASSIGN_OR_RETURN(const std::vector<RowDelta> deltas, RowDeltasOf(rows, is_setting));
  for (const RowDelta& delta : deltas) {
    const std::string_view key = delta.Text("key");
    if (key == kReadablePathsSetting || key == kIcebergCopyBudgetSetting ||
        (key == "expire_older_than" && catalog.listener<ExpiryByServer>().is_on)) {
      return NeedsMaintainer("changing the option", key);
    }
  }
  return absl::OkStatus();
}

class HistoryCheck {
 public:
  HistoryCheck(const CatalogState& latest, const RowTransaction& rows, const LakeRights& rights)
      : rows_(rows),
        last_(static_cast<int64_t>(rows.base().last_snapshot())),
        adds_snapshot_(rows.last_snapshot() > rows.base().last_snapshot()),
        has_several_snapshots_(rows.last_snapshot() > rows.base().last_snapshot() + 1) {
    for (const auto& [name, pin] : *latest.pins) {
      if (!IsExpired(pin, absl::Now())) pins_.insert(static_cast<int64_t>(pin.snapshot));
    }
    if (!pins_.empty()) frozen_ = *pins_.rbegin();
    if (!rights.writes_all()) {
      frozen_ = adds_snapshot_ ? std::max(frozen_, last_) : kAfterAllSnapshots;
    }
  }

  absl::Status Run() {
    const bool removes =
        std::ranges::any_of(rows_.row_changes().relations(), [](const auto& entry) {
          return IsHistory(*entry.second.relation) && !entry.second.removed.empty();
        });
    if (!removes && frozen_ < 0) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(const std::vector<RowDelta> deltas, RowDeltasOf(rows_, IsHistory));
    for (const RowDelta& delta : deltas) Note(delta);
    for (const RowDelta& delta : deltas) {
      VARVE_ASSIGN_OR_RETURN(const bool is_allowed, IsAllowed(delta));
      if (is_allowed) continue;
      return delta.relation->id == kSnapshot
                 ? NeedsMaintainer("expiring or changing", "snapshots")
                 : NeedsMaintainer("changing the history in", delta.relation->name);
    }
    return absl::OkStatus();
  }

 private:
  // Rows of a table, or deletes of a data file.
  struct Amount {
    uint64_t count = 0;
    int64_t begin = kAfterAllSnapshots;  // the earliest

    bool is_present() const { return begin != kAfterAllSnapshots; }
  };
  struct Replacement {
    Amount erased;
    Amount backdated;
    bool has_new_rows = false;  // a merged branch has flushed or compacted its rows with older ones
  };
  using RowKey = std::pair<RelationId, int64_t>;

  static bool IsHistory(const RelationSchema& relation) {
    return IsLakeRelation(relation) && relation.id != kTableStats &&
           relation.id != kTableColumnStats && relation.id != kFilesScheduledForDeletion;
  }

  // The row that this one is a part of, if any.
  static std::optional<RowKey> ParentOf(const RowDelta& delta) {
    const RelationSchema& relation = *delta.relation;
    const std::optional<RelationId> whole = WholeOf(relation.id);
    if (!whole.has_value()) return std::nullopt;
    const RelationSchema& parent = *BuiltinRelationById(*whole);
    return RowKey(*whole, delta.Int(parent.columns.column(parent.handle.back()).name));
  }

  void Note(const RowDelta& delta) {
    if (delta.kind == RowDelta::Kind::kEnded) return;
    const RelationSchema& relation = *delta.relation;
    const bool is_erased = delta.kind == RowDelta::Kind::kErased;
    const auto count = [&](Replacement& replacement, int64_t rows) {
      if (delta.begin() > last_ || rows <= 0) return;
      Amount& amount = is_erased ? replacement.erased : replacement.backdated;
      amount.count += static_cast<uint64_t>(rows);
      amount.begin = std::min(amount.begin, delta.begin());
    };
    if (relation.dynamic) {
      const InlinedName name = *ParseInlinedName(relation.name);
      if (is_erased) {
        count(name.has_deletes() ? deletes_[delta.Int(relation.handle.front())]
                                 : tables_[name.table_id],
              1);
      }
      return;
    }
    switch (relation.id) {
      case kMetadata: sets_data_path_ |= !is_erased && delta.Text("key") == "data_path"; return;
      case kDataFile: {
        Replacement& table = tables_[delta.Int("table_id")];
        count(table, delta.Int("record_count"));
        table.has_new_rows |= has_several_snapshots_ && !is_erased && delta.begin() <= last_ &&
                              delta.Int("partial_max") > last_;
        break;
      }
      case kDeleteFile:
        count(deletes_[delta.Int("data_file_id")], delta.Int("delete_count"));
        break;
      default:
        if (DetailsOf(relation.id).empty()) return;
    }
    (is_erased ? erased_ : added_).emplace(relation.id, delta.Int(relation.handle.back()));
  }

  // Whether each pin that showed some of the erased rows shows their replacement, and no other
  // does.
  bool KeepsPins(const Replacement& replacement) const {
    return adds_snapshot_ && pins_.lower_bound(replacement.erased.begin) ==
                                 pins_.lower_bound(replacement.backdated.begin);
  }
  bool ReplacesRows(int64_t table) {
    const Replacement& rows = tables_[table];
    const bool adds_rows =
        rows.has_new_rows && rows.erased.is_present() && rows.erased.count < rows.backdated.count;
    return (rows.erased.count == rows.backdated.count || adds_rows) && KeepsPins(rows);
  }
  bool ReplacesDeletes(int64_t data_file) {
    const Replacement& deletes = deletes_[data_file];
    return deletes.erased.is_present() && deletes.backdated.is_present() && KeepsPins(deletes);
  }

  absl::StatusOr<bool> IsAllowed(const RowDelta& delta) {
    if (delta.relation->id == kMetadata) {
      const std::string_view key = delta.Text("key");
      return key != "version" && key != "encrypted" && (key != "data_path" || sets_data_path_);
    }
    switch (delta.kind) {
      case RowDelta::Kind::kAdded: return MayAdd(delta);
      case RowDelta::Kind::kEnded: return MayEnd(delta);
      case RowDelta::Kind::kErased: break;
    }
    return MayErase(delta);
  }

  absl::StatusOr<bool> MayEnd(const RowDelta& delta) const {
    // A client without transactions may commit its snapshot before the rows.
    if (delta.end() > frozen_ && delta.end() >= last_) return true;
    if (!IsInlinedRowsRelation(*delta.relation)) return false;
    // No snapshot shows inlined rows after their table, so an undrop may end them at its drop.
    const Datum table[] = {Datum::Int64(ParseInlinedName(delta.relation->name)->table_id)};
    VARVE_ASSIGN_OR_RETURN(const std::vector<VersionedRow> versions,
                           rows_.base().Versions(*BuiltinRelationById(kTable), table));
    return std::ranges::all_of(versions, [&](const VersionedRow& version) {
      return std::cmp_less_equal(version.end, delta.end());
    });
  }

  absl::StatusOr<bool> MayAdd(const RowDelta& delta) {
    const RelationSchema& relation = *delta.relation;
    const bool is_file = relation.id == kDataFile || relation.id == kDeleteFile;
    if (is_file && delta.end() >= 0 && delta.end() <= last_) return false;
    if (frozen_ < 0) return true;
    if (const std::optional<RowKey> parent = ParentOf(delta)) return added_.contains(*parent);
    if (relation.id == kInlinedDataTables) {
      return delta.Text("table_name") ==
             InlinedDataName(delta.Int("table_id"), delta.Int("schema_version"));
    }
    if (relation.id == kPartitionInfo || relation.id == kSortInfo ||
        relation.id == kColumnMapping) {
      // Under a used id, its parts would also become parts of the earlier row.
      VARVE_ASSIGN_OR_RETURN(
          const bool is_used,
          HasRowWithKey(rows_.base(), delta.relation, {delta.row[relation.handle.front()]}));
      if (is_used) return false;
    }
    if (!relation.begin_column.has_value() || delta.begin() > frozen_) return true;
    if (!is_file || delta.begin() > last_) return false;
    if (relation.id == kDataFile) {
      return delta.Int("record_count") >= 0 && ReplacesRows(delta.Int("table_id"));
    }
    const int64_t data_file = delta.Int("data_file_id");
    return added_.contains({kDataFile, data_file}) || ReplacesDeletes(data_file);
  }

  absl::StatusOr<bool> MayErase(const RowDelta& delta) {
    const RelationSchema& relation = *delta.relation;
    if (const std::optional<RowKey> parent = ParentOf(delta)) return erased_.contains(*parent);
    if (relation.begin_column.has_value() && delta.begin() > std::max(last_, frozen_)) return true;
    if (relation.id == kInlinedDataTables) {
      // DuckDB unlists an empty table in one transaction, and drops it in the next.
      const RelationRef listed = rows_.FindRelation(delta.Text("table_name"));
      if (listed == nullptr) return true;
      VARVE_ASSIGN_OR_RETURN(const bool has_rows, HasRowWithKey(rows_, listed, {}));
      return !has_rows;
    }
    if (relation.id == kDataFile || relation.id == kDeleteFile) {
      if (added_.contains({relation.id, delta.Int(relation.handle.back())})) {
        return false;  // an update
      }
      return relation.id == kDataFile
                 ? ReplacesRows(delta.Int("table_id"))
                 : MayEraseDeletes(delta.Int("table_id"), delta.Int("data_file_id"));
    }
    const std::optional<InlinedName> inlined = ParseInlinedName(relation.name);
    if (!inlined.has_value()) return false;
    return inlined->has_deletes()
               ? MayEraseDeletes(inlined->table_id, delta.Int(relation.handle.front()))
               : ReplacesRows(inlined->table_id);
  }

  absl::StatusOr<bool> MayEraseDeletes(int64_t table, int64_t data_file) {
    if (ReplacesDeletes(data_file)) return true;
    VARVE_ASSIGN_OR_RETURN(const bool has_file,
                           HasRowWithKey(rows_, rows_.directory()->FindById(kDataFile),
                                         {Datum::Int64(table), Datum::Int64(data_file)}));
    return !has_file;
  }

  const RowTransaction& rows_;
  const int64_t last_;  // of the base
  const bool adds_snapshot_;
  const bool has_several_snapshots_;
  std::set<int64_t> pins_;
  int64_t frozen_ = -1;  // no row may begin or end at this snapshot or before
  std::map<int64_t, Replacement> tables_;
  std::map<int64_t, Replacement> deletes_;  // by data file
  std::set<RowKey> added_;                  // files, and rows that have parts
  std::set<RowKey> erased_;
  bool sets_data_path_ = false;
};

}  // namespace

absl::Status CheckHistoryIsKept(const Catalog& catalog, const RowTransaction& rows,
                                const LakeRights& rights) {
  if (rights.may_drop_lake) return absl::OkStatus();
  const std::shared_ptr<const CatalogState> latest = catalog.LatestState();
  if (rows.base().state()->draft_reach.has_value() && latest->pins->empty()) {
    VARVE_ASSIGN_OR_RETURN(
        const bool has_history,
        HasRowWithKey(rows.base(), rows.base().relations().FindById(kSnapshot), {}));
    if (!has_history) return absl::OkStatus();
  }
  if (rows.relation_edits().gives_up_lake) {
    return absl::PermissionDeniedError("permission denied: dropping a lake needs the role admin");
  }
  if (rights.may_change_history) return absl::OkStatus();
  VARVE_RETURN_IF_ERROR(CheckRelationsAreKept(rows));
  VARVE_RETURN_IF_ERROR(CheckServerSettingsAreKept(catalog, rows));
  return HistoryCheck(*latest, rows, rights).Run();
}

void NoteExpiryByServer(const Catalog& catalog) {
  assert(catalog.main() == nullptr);
  catalog.listener<ExpiryByServer>().is_on = true;
}

}  // namespace varve
