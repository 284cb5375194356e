#include "lake/client/written_changes.h"

#include <cassert>
#include <optional>

#include "base/status.h"
#include "base/strings.h"
#include "lake/access/row_delta.h"
#include "lake/statistics/inlined_values.h"
#include "relations/inlined_names.h"
#include "relations/ownership.h"

namespace varve {
namespace {

absl::StatusOr<bool> IsTableMacro(const CommitView& commit, int64_t macro) {
  return commit.AnyRow(
      CommitView::Side::kAfter, kMacroImpl, {macro}, VersionSet::kBoth,
      [](const VisitedRow& row) { return EqualsIgnoreCase(row.Text("type"), "table"); });
}

class WrittenChangeReader {
 public:
  explicit WrittenChangeReader(const CommitView* commit)
      : commit_(*commit), snapshot_(commit->last_snapshot(CommitView::Side::kAfter)) {}

  absl::StatusOr<WrittenChanges> Run() && {
    for (const RelationRef& relation : commit_.ChangedRelations()) {
      const bool is_inlined =
          IsInlinedRowsRelation(*relation) || IsInlinedDeletesRelation(*relation);
      if (!is_inlined && (relation->dynamic || relation->versioning != Versioning::kInterval)) {
        continue;
      }
      const auto inlined = is_inlined ? ParseInlinedName(relation->name) : std::nullopt;
      VARVE_RETURN_IF_ERROR(commit_.ForEachWritten(relation->id, [&](const VisitedRow& row) {
        if (row.begin() == row.end()) return absl::OkStatus();
        return inlined.has_value() ? AddInlined(*inlined, row) : AddBuiltin(row);
      }));
    }
    VARVE_RETURN_IF_ERROR(AddMoves());
    VARVE_RETURN_IF_ERROR(AddAlters());
    for (const ObjectVersion& object : changes_.named) {  // a rename ends a row too
      std::erase_if(changes_.by_id, [&](const auto& change) {
        return change.first == object.id && IsDrop(change.second);
      });
    }
    return std::move(changes_);
  }

 private:
  void Add(int64_t id, Operation operation) { changes_.by_id.emplace(id, operation); }

  absl::Status AddInlined(const InlinedName& name, const VisitedRow& row) {
    if (row.begin() == snapshot_ || row.end() == snapshot_) {
      const bool inserts = !name.has_deletes() && row.begin() == snapshot_;
      Add(name.table_id, inserts ? Operation::kInlinedInsert : Operation::kInlinedDelete);
    }
    return absl::OkStatus();
  }

  absl::Status AddBuiltin(const VisitedRow& row) {
    const bool begins = row.begin() == snapshot_;
    const bool ends = row.end() == snapshot_;
    switch (const RelationId relation = row.relation().id) {
      case kDataFile:
        if (begins || ends) {
          Add(row.Key(0), begins ? Operation::kInsert : Operation::kDelete);
        } else if (row.is_live()) {
          backdated_.emplace(row.Key(0), row.Key(1));
        }
        break;
      case kDeleteFile:
        if (begins) changes_.with_new_deletes.insert(row.Key(0));
        if (begins || (!ends && row.Int("partial_max") == static_cast<int64_t>(snapshot_))) {
          Add(row.Key(0), Operation::kDelete);
        }
        break;
      case kSchema:
      case kTable:
      case kView:
      case kMacro:
        if (begins) changes_.named.push_back(ObjectVersion::Of(row));
        if (ends) return AddDrop(ObjectVersion::Of(row));
        break;
      default:
        if ((begins || ends) && IsPartOfDefinition(row.relation())) {
          altered_.insert(row.Int(OwnershipOf(relation).column));
        }
    }
    return absl::OkStatus();
  }

  absl::Status AddDrop(const ObjectVersion& object) {
    Operation drop = object.relation == kSchema  ? Operation::kDropSchema
                     : object.relation == kTable ? Operation::kDropTable
                                                 : Operation::kDropView;
    if (object.relation == kMacro) {
      VARVE_ASSIGN_OR_RETURN(const bool is_of_table, IsTableMacro(commit_, object.id));
      drop = is_of_table ? Operation::kDropTableMacro : Operation::kDropScalarMacro;
    }
    Add(object.id, drop);
    return absl::OkStatus();
  }

  // A new file that begins in the past replaces other files, or else inlined rows.
  absl::Status AddMoves() {
    if (backdated_.empty()) return absl::OkStatus();
    std::set<int64_t> losing_files;
    VARVE_RETURN_IF_ERROR(commit_.ForEachRemovedKey(kDataFile, [&](const VisitedRow& file) {
      if (backdated_.erase({file.Key(0), file.Key(1)}) == 0) losing_files.insert(file.Key(0));
      return absl::OkStatus();
    }));
    for (const auto& [table, file] : backdated_) {
      Add(table,
          losing_files.contains(table) ? Operation::kMergeAdjacent : Operation::kFlushInlined);
    }
    return absl::OkStatus();
  }

  // The tag of a schema or macro has no word.
  absl::Status AddAlters() {
    for (const ObjectVersion& object : changes_.named) altered_.erase(object.id);
    for (const int64_t id : altered_) {
      for (const RelationId relation : {kTable, kView}) {
        VARVE_ASSIGN_OR_RETURN(const bool is_live,
                               commit_.AnyRow(CommitView::Side::kAfter, relation, {id},
                                              VersionSet::kLive, [](const auto&) { return true; }));
        if (is_live) Add(id, relation == kTable ? Operation::kAlterTable : Operation::kAlterView);
      }
    }
    return absl::OkStatus();
  }

  const CommitView& commit_;
  const SnapshotId snapshot_;
  WrittenChanges changes_;
  std::set<std::pair<int64_t, int64_t>> backdated_;  // live data files, by table and id
  std::set<int64_t> altered_;
};

}  // namespace

absl::StatusOr<WrittenChanges> ReadWrittenChanges(const CommitView& commit) {
  assert(commit.adds_snapshot());
  return WrittenChangeReader(&commit).Run();
}

absl::StatusOr<Action> CreationOf(const CommitView& commit, const ObjectVersion& object,
                                  const SchemaHistory& schemas) {
  Action action = {.operation = object.relation == kSchema  ? Operation::kCreateSchema
                                : object.relation == kTable ? Operation::kCreateTable
                                                            : Operation::kCreateView,
                   .id = object.id,
                   .schema_path = schemas.PathOf(object.schema, object.interval.begin),
                   .name = object.name};
  if (object.relation == kMacro) {
    VARVE_ASSIGN_OR_RETURN(const bool is_of_table, IsTableMacro(commit, object.id));
    action.operation = is_of_table ? Operation::kCreateTableMacro : Operation::kCreateScalarMacro;
  }
  return action;
}

}  // namespace varve
