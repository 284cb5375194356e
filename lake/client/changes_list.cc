#include "lake/client/changes_list.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/changes_made.h"
#include "catalog/changes_made_value.h"
#include "catalog/commit_view.h"
#include "lake/client/written_changes.h"
#include "lake/definitions.h"
#include "lake/guard/invariants.h"
#include "lake/guard/violation.h"
#include "lake/verify/predicates.h"

namespace varve {
namespace {

// Clients choose differently among the words of one kind.
enum class WordKind : uint8_t { kGain, kLoss, kMove, kAlter, kDrop };

WordKind KindOfChange(Operation operation) {
  switch (operation) {
    case Operation::kInsert:
    case Operation::kInlinedInsert: return WordKind::kGain;
    case Operation::kDelete:
    case Operation::kInlinedDelete: return WordKind::kLoss;
    case Operation::kAlterTable:
    case Operation::kAlterView: return WordKind::kAlter;
    default: return IsDrop(operation) ? WordKind::kDrop : WordKind::kMove;
  }
}

// At the commas outside quoted names.
std::vector<std::string_view> SplitEntries(std::string_view list) {
  std::vector<std::string_view> entries;
  bool is_quoted = false;
  size_t start = 0;
  for (size_t i = 0; i < list.size(); ++i) {
    is_quoted ^= list[i] == '"';
    if (list[i] != ',' || is_quoted) continue;
    entries.push_back(list.substr(start, i - start));
    start = i + 1;
  }
  if (start < list.size()) entries.push_back(list.substr(start));
  return entries;
}

class ListReconciler {
 public:
  ListReconciler(bool corrects, RowTransaction* rows, absl::Status* contradiction)
      : corrects_(corrects),
        rows_(*rows),
        commit_(rows),
        snapshot_(commit_.last_snapshot(CommitView::Side::kAfter)),
        contradiction_(*contradiction) {}

  absl::Status Run() {
    VARVE_ASSIGN_OR_RETURN(const bool applies, ReadList());
    if (!applies) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(written_, ReadWrittenChanges(commit_));
    if (!written_.named.empty()) VARVE_RETURN_IF_ERROR(ReconcileNames());
    ReconcileIds();
    if (!corrects_ || (list_row_.has_value() && !has_unreadable_ && missing_.empty())) {
      return absl::OkStatus();
    }
    return WriteList();
  }

 private:
  struct WrittenRow {
    std::string handle;
    Row values;
  };

  // false: it is no commit of one whole snapshot.
  absl::StatusOr<bool> ReadList() {
    if (!commit_.adds_one_snapshot() || ChangesBuiltinRelations(commit_) ||
        IsPieceOfSnapshot(commit_)) {
      return false;
    }
    VARVE_RETURN_IF_ERROR(commit_.ForEachWritten(kSnapshotChanges, [&](const VisitedRow& row) {
      if (row.begin() == snapshot_) {
        list_row_ = WrittenRow{std::string(row.version().handle), Row(row.values())};
        sent_ = row.Text("changes_made");
      }
      return absl::OkStatus();
    }));
    for (const std::string_view entry : SplitEntries(sent_)) {
      ChangesMade ignored;
      if (entry.empty() || !SummarizeChanges(entry, &ignored).empty()) {
        has_unreadable_ = true;
        continue;
      }
      kept_.push_back(entry);
      std::ranges::move(ParseChangesMade(entry).value_or(std::vector<Action>()),
                        std::back_inserter(listed_));
    }
    if (list_row_.has_value()) return true;
    // The row may have come ahead; in a lake without tables it may follow.
    VARVE_ASSIGN_OR_RETURN(const bool is_stored,
                           HasRow(kSnapshotChanges, {static_cast<int64_t>(snapshot_)}));
    return is_stored ? false : HasRow(kTable, {});
  }

  absl::StatusOr<bool> HasRow(RelationId relation, CommitView::KeyPrefix key) const {
    return commit_.AnyRow(CommitView::Side::kAfter, relation, key, VersionSet::kBoth,
                          [](const VisitedRow&) { return true; });
  }

  absl::Status ReconcileNames() {
    VARVE_ASSIGN_OR_RETURN(const SchemaHistory schemas, SchemaHistory::Read(commit_));
    for (const StrayObject& stray : FindStrayObjects(written_.named, listed_, schemas, snapshot_)) {
      bool is_moved = false;
      if (corrects_ && stray.listed_schema.has_value()) {
        VARVE_ASSIGN_OR_RETURN(is_moved, MoveToSchema(*stray.object, *stray.listed_schema));
      }
      if (is_moved) continue;
      NoteContradiction(StrCat(BuiltinRelationById(stray.object->relation)->short_name(), " ",
                               stray.object->id, " has schema_id ", stray.object->schema,
                               ", but changes_made names another schema"));
    }
    std::set<std::pair<RelationId, std::string>> names;
    for (const Action& action : listed_) {
      names.emplace(RelationCreatedBy(action.operation), AsciiStrToLower(action.name));
    }
    for (const ObjectVersion& object : written_.named) {
      if (names.contains({object.relation, AsciiStrToLower(object.name)})) continue;
      VARVE_ASSIGN_OR_RETURN(Action creation, CreationOf(commit_, object, schemas));
      if (object.relation == kSchema || !creation.schema_path.empty()) {
        missing_.push_back(std::move(creation));
      }
    }
    return absl::OkStatus();
  }

  // false: it is a table with a path relative to its schema, and files that would move with it.
  absl::StatusOr<bool> MoveToSchema(const ObjectVersion& object, int64_t schema) {
    WrittenRow moved;
    VARVE_RETURN_IF_ERROR(commit_.ForEachWritten(object.relation, [&](const VisitedRow& row) {
      if (row.begin() == snapshot_ && ObjectVersion::Of(row).id == object.id) {
        moved = {std::string(row.version().handle), Row(row.values())};
      }
      return absl::OkStatus();
    }));
    const RelationRef relation = rows_.directory()->FindById(object.relation);
    if (object.relation == kTable &&
        ColumnOf(*relation, moved.values, "path_is_relative") != Datum::Bool(false)) {
      VARVE_ASSIGN_OR_RETURN(const bool has_files, HasRow(kDataFile, {object.id}));
      VARVE_ASSIGN_OR_RETURN(const bool was_there,
                             commit_.AnyRow(CommitView::Side::kBefore, kTable, {object.id},
                                            VersionSet::kLive, [&](const VisitedRow& old) {
                                              return old.Int("schema_id") == schema &&
                                                     old.Value("path") ==
                                                         ColumnOf(*relation, moved.values, "path");
                                            }));
      if (has_files && !was_there) return false;
    }
    SetColumn(*relation, {"schema_id", Datum::Int64(schema)}, &moved.values);
    VARVE_RETURN_IF_ERROR(rows_.Update(relation, {moved.handle, snapshot_}, moved.values.values()));
    return true;
  }

  void ReconcileIds() {
    std::set<std::pair<int64_t, WordKind>> listed;
    for (const Action& action : listed_) {
      if (!IsCreation(action.operation)) listed.emplace(action.id, KindOfChange(action.operation));
    }
    std::set<int64_t> changed;
    std::set<int64_t> dropped;
    for (const auto& [id, operation] : written_.by_id) {
      changed.insert(id);
      if (IsDrop(operation)) dropped.insert(id);
    }
    for (const auto& [id, operation] : written_.by_id) {
      const WordKind kind = KindOfChange(operation);
      const bool may_be_move = kind == WordKind::kGain ||
                               (kind == WordKind::kLoss && !written_.with_new_deletes.contains(id));
      if (listed.contains({id, kind}) || (kind != WordKind::kDrop && dropped.contains(id)) ||
          (may_be_move && listed.contains({id, WordKind::kMove}))) {
        continue;
      }
      missing_.push_back({.operation = operation, .id = id});
      const auto other = std::ranges::find_if(listed, [&](const auto& entry) {
        return entry.second == kind && !changed.contains(entry.first);
      });
      if (other != listed.end()) {
        NoteContradiction(StrCat("the rows imply ", TokenOf(operation), ":", id,
                                 ", but changes_made says so of ", other->first));
      }
    }
  }

  void NoteContradiction(std::string_view what) {
    contradiction_.Update(InvalidCommit(kContradictionRule, what));
  }

  absl::Status WriteList() {
    const std::string added = WriteChangesMade(missing_);
    if (!added.empty()) kept_.push_back(added);
    const std::string list = StrJoin(kept_, ",");
    const RelationRef relation = rows_.directory()->FindById(kSnapshotChanges);
    const NamedValue changes = {"changes_made", ChangesMadeValue(list)};
    if (!list_row_.has_value()) {
      const NamedValue id = {"snapshot_id", Datum::Int64(static_cast<int64_t>(snapshot_))};
      return rows_.Insert(relation, RowWith(*relation, {id, changes}).values());
    }
    SetColumn(*relation, changes, &list_row_->values);
    return rows_.Update(relation, {list_row_->handle, snapshot_}, list_row_->values.values());
  }

  const bool corrects_;
  RowTransaction& rows_;
  const CommitView commit_;
  const SnapshotId snapshot_;
  absl::Status& contradiction_;
  std::optional<WrittenRow> list_row_;
  std::string sent_;
  std::vector<std::string_view> kept_;  // its readable entries
  bool has_unreadable_ = false;
  std::vector<Action> listed_;
  WrittenChanges written_;
  std::vector<Action> missing_;
};

}  // namespace

absl::Status ReconcileChangesList(bool corrects, RowTransaction* rows,
                                  absl::Status* contradiction) {
  return ListReconciler(corrects, rows, contradiction).Run();
}

}  // namespace varve
