#include "lake/retract/retraction.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/action.h"
#include "catalog/audit.h"
#include "catalog/audit_actions.h"
#include "catalog/changes_made.h"
#include "catalog/changes_made_value.h"
#include "catalog/commit_queue.h"
#include "catalog/footprint.h"
#include "catalog/name_index.h"
#include "catalog/ref_ordinals.h"
#include "catalog/retained.h"
#include "catalog/retraction_guard.h"
#include "catalog/retraction_notes.h"
#include "catalog/upkeep/deferred_work.h"
#include "catalog/upkeep/excise.h"
#include "catalog/upkeep/file_holders.h"
#include "lake/commit_pipeline.h"
#include "lake/definitions.h"
#include "lake/files/file_gate.h"
#include "lake/inlined_columns.h"
#include "lake/retract/abandoned_commits.h"
#include "lake/retract/chosen_edits.h"
#include "lake/retract/commits_in_doubt.h"
#include "lake/retract/dependents.h"
#include "lake/retract/later_folds.h"
#include "lake/retract/schema_versions.h"
#include "relations/id_columns.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

// What relatives have in common is their merge base, which must stay the same for all.
absl::Status CheckIsOnlyOn(const Ref& branch, SnapshotId snapshot, const RefSet& refs) {
  const uint64_t ordinal = OrdinalOf(branch, snapshot);
  for (const auto& [name, ref] : refs) {
    if (ref->fork == branch.fork) {
      if (std::ranges::any_of(ref->ancestry.published,
                              [&](const auto& part) { return part.until >= ordinal; })) {
        return absl::FailedPreconditionError(
            "another branch has merged it into main; use 'varve restore' instead");
      }
    } else if (ref->family == branch.family &&
               CountCommonSnapshots(branch, *ref).value_or(0) >= ordinal) {
      return absl::FailedPreconditionError(
          StrCat(ref->Label(), " contains it; drop that first, or use 'varve restore'"));
    }
  }
  return absl::OkStatus();
}

// A merge leaves its commits on the branch's relatives, which take it that main has them.
absl::Status CheckNoRefHasMerged(const CatalogState& main, SnapshotId snapshot) {
  const auto relative = std::ranges::find_if(*main.refs, [](const auto& entry) {
    const RefAncestry& ancestry = entry.second->ancestry;
    return !ancestry.published.empty() || !ancestry.merged_rows.empty();
  });
  if (relative == main.refs->end()) return absl::OkStatus();
  return ReadAudit(main, [&](const AuditEntry& entry) {
    if (entry.action != kMergeAction || entry.last_snapshot != snapshot) return absl::OkStatus();
    return absl::FailedPreconditionError(
        StrCat("it is a merge, and ", relative->second->Label(),
               " may contain it; drop that first, or use 'varve unmerge'"));
  });
}

// What the retraction of an edit is to clients, who find conflicts by it.
std::vector<Operation> OperationsOfRetracting(const RowEdit& edit, const ReadView& view) {
  const bool is_back = edit.before.has_value();
  switch (edit.relation->id) {
    case kSchema: return {is_back ? Operation::kCreateSchema : Operation::kDropSchema};
    case kTable: return {is_back ? Operation::kCreateTable : Operation::kDropTable};
    case kView: return {is_back ? Operation::kCreateView : Operation::kDropView};
    case kMacro:
      return is_back ? std::vector{Operation::kCreateScalarMacro, Operation::kCreateTableMacro}
                     : std::vector{Operation::kDropScalarMacro, Operation::kDropTableMacro};
    case kColumn:
    case kColumnTag:
    case kPartitionInfo:
    case kSortInfo: return {Operation::kAlterTable};
    case kViewColumnTag: return {Operation::kAlterView};
    case kTag: {
      const auto of_view = view.Get(*view.relations().FindById(kView),
                                    std::array{Datum::Int64(edit.Object().value_or(-1))});
      return {of_view.ok() && of_view->has_value() ? Operation::kAlterView
                                                   : Operation::kAlterTable};
    }
    default: break;
  }
  if (RoleOf(*edit.relation) != RowRole::kContent || !edit.Object().has_value()) {
    return {};
  }
  std::vector operations = {Operation::kInsert, Operation::kDelete, Operation::kInlinedDelete};
  if (view.relations().FindByName(edit.relation->name) == nullptr) {
    operations.push_back(Operation::kAlterTable);  // its inlined relations are part of a table
  }
  return operations;
}

// The relation that an edit was of, made anew if a client has dropped it after a flush.
absl::StatusOr<RelationRef> RelationToRestore(const RowEdit& edit, Commit* commit) {
  const RelationRef now = commit->directory().FindByName(edit.relation->name);
  const std::optional<InlinedName> inlined = ParseInlinedName(edit.relation->name);
  if (now != nullptr && (now->id == edit.relation->id || inlined.has_value())) {
    return now;
  }
  if (!inlined.has_value()) {
    return absl::FailedPreconditionError(StrCat(edit.relation->name, " was dropped since"));
  }
  if (!inlined->has_deletes()) {
    const RelationRef registry = commit->directory().FindById(kInlinedDataTables);
    const Row entry(std::array{Datum::Int64(inlined->table_id), Datum::Bytes(edit.relation->name),
                               Datum::Int64(*inlined->schema_version)});
    VARVE_RETURN_IF_ERROR(commit->Put(registry, PaddedRow(*registry, entry).values()));
  }
  return commit->CreateRelation(*edit.relation);
}

// An excision removes what belongs to a row before the row itself.
absl::Status CheckNoneIsBeingExcised(const CatalogState& state, const std::vector<RowEdit>& edits) {
  VARVE_ASSIGN_OR_RETURN(const bool is_unfinished, IsExcisionUnfinished(state));
  if (!is_unfinished) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const RetainedSnapshots retained, FindRetained(state, {}, absl::Now()));
  for (const RowEdit& edit : edits) {
    if (!edit.before.has_value() || !edit.after.has_value()) continue;
    EncodedRow stored;
    VARVE_RETURN_IF_ERROR(EncodeRow(*edit.relation, edit.after->values(), &stored));
    if (retained.IsReclaimable(stored.interval.begin, stored.interval.end)) {
      return absl::FailedPreconditionError("the rows that it ended have expired");
    }
  }
  return absl::OkStatus();
}

absl::Status InvertEdit(const RowEdit& edit, Commit* commit) {
  VARVE_ASSIGN_OR_RETURN(const RelationRef relation, RelationToRestore(edit, commit));
  VARVE_ASSIGN_OR_RETURN(VersionGroup* const group, commit->Group(relation, edit.handle, 0));
  EncodedRow before;
  if (edit.before.has_value()) {
    VARVE_RETURN_IF_ERROR(EncodeRow(*relation, edit.before->values(), &before));
  }
  if (!edit.after.has_value()) {
    group->Insert(before.interval, std::move(before.payload));
    return absl::OkStatus();
  }
  EncodedRow after;
  VARVE_RETURN_IF_ERROR(EncodeRow(*relation, edit.after->values(), &after));
  for (GroupVersion& version : *group->mutable_versions()) {
    if (version.erased || version.changed || version.begin != after.interval.begin ||
        version.end != after.interval.end || version.payload != after.payload) {
      continue;
    }
    if (edit.before.has_value()) {
      version.changed = true;
      version.end = before.interval.end;
      version.SetPayload(std::move(before.payload));
    } else {
      version.erased = true;
    }
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      StrCat(relation->name, " ", HandleToText(*relation, edit.handle), " was changed since"));
}

bool RaisesSchemaVersion(const RowEdit& edit) {
  return edit.relation->id == kSnapshot && edit.before.has_value() && edit.after.has_value() &&
         IdOf(*edit.relation, *edit.before, "schema_version") < edit.Id("schema_version");
}

bool ListsInlinedTable(const RowEdit& edit) {
  return edit.relation->id == kInlinedDataTables;
}

// Ahead of the commit, which decides: for a dry run, and to keep the commit lock short.
absl::Status LookForReturningFiles(const Catalog& catalog, const ReadView& view,
                                   const std::vector<RowEdit>& edits) {
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(view.state()));
  std::vector<ReturningFile> files;
  for (const RowEdit& edit : edits) {
    const RelationSchema& relation = *edit.relation;
    if ((relation.id != kDataFile && relation.id != kDeleteFile) || !edit.before.has_value() ||
        (edit.after.has_value() && LivesGained(edit) >= 0)) {
      continue;
    }
    if (auto path = directories.Resolve(edit.Id("table_id"), TextOf(relation, *edit.before, "path"),
                                        IsRelative(relation, *edit.before))) {
      files.push_back({*std::move(path)});
    }
  }
  return FileGate::Check(catalog, view, files);
}

// Holders are main's, where a commit of a branch cannot write.
absl::Status NoteForgottenOnMain(const Catalog& catalog, const std::vector<RowEdit>& edits) {
  const auto adds_file = [](const RowEdit& edit) {
    return edit.relation->id == kDataFile && edit.Id("mapping_id").has_value();
  };
  if (catalog.main() == nullptr || std::ranges::none_of(edits, adds_file)) return absl::OkStatus();
  return catalog.main()->Commit({.prepare = [](Commit& commit) {
    NoteForgottenFiles(&commit);
    return absl::OkStatus();
  }});
}

// Tells which table had the name at the snapshot, if it is not the one that has it now.
std::optional<std::string> DescribeFormerTable(const Catalog& catalog, SnapshotId snapshot,
                                               std::string_view name) {
  const absl::StatusOr<ReadView> then = catalog.At(snapshot);
  if (name.empty() || !then.ok()) return std::nullopt;
  const auto former_names = NameIndex::Load(*then);
  const auto names = NameIndex::Load(catalog.Current());
  if (!former_names.ok() || !names.ok()) return std::nullopt;
  const absl::StatusOr<TableName> former = (*former_names)->FindTable(name);
  const absl::StatusOr<TableName> present = (*names)->FindTable(name);
  if (!former.ok() || (present.ok() && present->id == former->id)) return std::nullopt;
  const std::vector<TableName> tables = (*names)->Tables();
  const auto renamed = std::ranges::find(tables, former->id, &TableName::id);
  return StrCat("a retraction uses current names, and table ", ShownPath(former->path),
                " of snapshot ", snapshot, " is now ",
                renamed == tables.end() ? "dropped" : ShownPath(renamed->path));
}

class Retraction {
 public:
  Retraction(SnapshotId snapshot, const RetractionOptions& options)
      : snapshot_(snapshot), options_(options) {}

  absl::StatusOr<RetractionReport> Run(Catalog* catalog) {
    // Most of the feed is read while others commit, the rest with the commit lock held.
    const ReadView view = catalog->Current();
    VARVE_ASSIGN_OR_RETURN(const std::vector<RowEdit> all, ReadCommit(view));
    VARVE_RETURN_IF_ERROR(Choose(view, all));
    VARVE_RETURN_IF_ERROR(IncludeLaterFolds(view));
    VARVE_RETURN_IF_ERROR(CheckUpTo(*catalog, view));
    for (const RowEdit& edit : edits_) {
      RetractionReport::Versions& versions = report_.changes[edit.relation->name];
      ++(edit.before.has_value() ? versions.restored : versions.removed);
    }
    const FileGate::Scope found_files = FileGate::OpenScope(*catalog);
    VARVE_RETURN_IF_ERROR(LookForReturningFiles(*catalog, view, edits_));
    if (!options_.dry_run) {
      VARVE_RETURN_IF_ERROR(NoteForgottenOnMain(*catalog, edits_));
      VARVE_RETURN_IF_ERROR(CommitOnSettledRows(
          catalog, {.prepare = [&](Commit& commit) { return Apply(catalog, &commit); },
                    .reads_widely = true}));
      catalog->listener<CommitsInDoubt>().NoteRetracted(snapshot_, *report_.snapshot);
      // Again, for a holder that has come in between.
      NoteForgottenOnMain(*catalog, edits_).IgnoreError();
    }
    return std::move(report_);
  }

 private:
  std::string Message() const { return StrCat(kRetractionMessage, snapshot_); }

  absl::StatusOr<std::vector<RowEdit>> ReadCommit(const ReadView& view);
  // Which of the commit's edits are inverted.
  absl::Status Choose(const ReadView& view, const std::vector<RowEdit>& all);
  using Folds = std::map<Csn, std::vector<RowEdit>>;
  absl::Status FindDependents(const ReadView& view, const Folds& retracted_too);
  absl::Status IncludeLaterFolds(const ReadView& view);
  absl::Status CheckUpTo(const Catalog& catalog, const ReadView& view);
  absl::Status RefuseFor(const ReadView& view, const Dependents::Dependent& dependent) const;

  absl::Status Apply(Catalog* catalog, Commit* commit);
  // The relations of inlined rows that the commit made for its own definitions.
  absl::StatusOr<std::set<std::string>> DropOwnRelations(Commit* commit) const;
  absl::StatusOr<std::string> ChangesMade(const ReadView& view) const;
  absl::StatusOr<SnapshotId> FirstSnapshotToRenumber(const ReadView& view) const;
  absl::Status AddSnapshot(const ReadView& view, Commit* commit);

  const SnapshotId snapshot_;
  const RetractionOptions& options_;
  // The first snapshot that it changes: an earlier one if it retracts a retraction.
  SnapshotId first_changed_ = snapshot_;
  Csn checked_ = 0;  // the feed has been read up to here
  std::vector<RowEdit> edits_;
  std::set<int64_t> defined_;  // objects that the commit created, altered or dropped
  std::optional<Dependents> dependents_;
  uint64_t overlaps_ = 0;
  RetractionReport report_{.retracted = snapshot_};
};

absl::StatusOr<std::vector<RowEdit>> Retraction::ReadCommit(const ReadView& view) {
  if (snapshot_ == 0) {
    return absl::FailedPreconditionError("it created the lake");
  }
  VARVE_ASSIGN_OR_RETURN(const std::optional<Csn> before, LastCsnUpTo(view, snapshot_ - 1));
  if (!before.has_value()) {
    return absl::FailedPreconditionError(
        "the change feed begins after it; 'varve restore' goes back further");
  }
  constexpr const char* kIsOneOfSeveral =
      "its commit made or expired other snapshots, too; 'varve unmerge' undoes a merge";
  const absl::StatusOr<Csn> csn = CsnOfSnapshot(view, snapshot_);
  if (absl::IsNotFound(csn.status()) && snapshot_ < view.last_snapshot())
    return absl::FailedPreconditionError(kIsOneOfSeveral);
  VARVE_ASSIGN_OR_RETURN(checked_, csn);
  std::vector<RowEdit> all;
  VARVE_RETURN_IF_ERROR(ForEachEdit(view, *before, checked_, [&](RowEdit edit) {
    if (!edit.has_row()) {
      return absl::FailedPreconditionError(
          StrCat("it dropped ", edit.relation->name, ", whose rows are not kept"));
    }
    // No file row has named it, so none comes back: it stays scheduled.
    if (!edit.before.has_value() &&
        IsDiscardedFile(edit.relation->id, edit.Id("data_file_id").value_or(0))) {
      return absl::OkStatus();
    }
    if (RoleOf(*edit.relation) != RowRole::kSnapshot) {
      all.push_back(std::move(edit));
    } else if (RaisesSchemaVersion(edit)) {
      const auto renumbered = static_cast<SnapshotId>(edit.Id("snapshot_id").value_or(0));
      first_changed_ = std::min(first_changed_, renumbered);
    } else if (edit.Id("snapshot_id") != static_cast<int64_t>(snapshot_)) {
      return absl::FailedPreconditionError(kIsOneOfSeveral);
    }
    return absl::OkStatus();
  }));
  return all;
}

absl::Status Retraction::Choose(const ReadView& view, const std::vector<RowEdit>& all) {
  std::optional<int64_t> table_id;
  if (!options_.table.empty()) {
    VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const NameIndex> names, NameIndex::Load(view));
    VARVE_ASSIGN_OR_RETURN(const TableName table, names->FindTable(options_.table));
    table_id = table.id;
  }
  edits_ =
      options_.rows_only || table_id.has_value() ? EditsOfRows(all, table_id) : EditsOfWhole(all);
  defined_ = ObjectsDefinedBy(edits_);
  return edits_.empty() ? absl::FailedPreconditionError("it changed no rows") : absl::OkStatus();
}

absl::Status Retraction::FindDependents(const ReadView& view, const Folds& retracted_too) {
  dependents_.emplace(edits_);
  VARVE_RETURN_IF_ERROR(dependents_->ReadAuditLog(*view.state()));
  Csn guarded = 0;
  return ForEachEdit(view, checked_, view.csn(), [&](const RowEdit& later) {
    const auto fold = retracted_too.find(later.csn);
    if (fold == retracted_too.end()) return dependents_->Add(later);
    if (std::exchange(guarded, later.csn) != later.csn) dependents_->Guard(fold->second);
    // Its outputs were scheduled while it wrote them.
    const bool unschedules = later.relation->id == kFilesScheduledForDeletion && !later.after;
    return unschedules ? dependents_->Add(later) : absl::OkStatus();
  });
}

// A fold that is included can have dependents of its own.
absl::Status Retraction::IncludeLaterFolds(const ReadView& view) {
  Folds folds;
  for (bool has_more = true; has_more;) {
    VARVE_RETURN_IF_ERROR(FindDependents(view, folds));
    has_more = false;
    for (const Csn csn : dependents_->Commits()) {
      if (folds.contains(csn)) continue;
      VARVE_ASSIGN_OR_RETURN(std::optional<std::vector<RowEdit>> fold, ReadFold(view, csn));
      if (!fold.has_value()) continue;
      folds[csn] = *std::move(fold);
      has_more = true;
    }
  }
  checked_ = view.csn();
  for (const auto& [csn, fold] : folds) ComposeEdits(fold, &edits_);
  return absl::OkStatus();
}

absl::Status Retraction::CheckUpTo(const Catalog& catalog, const ReadView& view) {
  if (checked_ != view.csn()) VARVE_RETURN_IF_ERROR(dependents_->ReadAuditLog(*view.state()));
  VARVE_RETURN_IF_ERROR(ForEachEdit(view, std::exchange(checked_, view.csn()), view.csn(),
                                    [&](const RowEdit& later) { return dependents_->Add(later); }));
  if (const std::optional<Dependents::Dependent> dependent = dependents_->Newest()) {
    return RefuseFor(view, *dependent);
  }
  if (const auto& own = view.state()->ref; own != nullptr && own->start >= snapshot_) {
    return absl::FailedPreconditionError(StrCat("it is older than ", own->Label()));
  }
  if (const auto& own = view.state()->ref; own != nullptr) {
    VARVE_RETURN_IF_ERROR(CheckIsOnlyOn(*own, snapshot_, *catalog.main()->LatestState()->refs));
  }
  for (const auto& [name, ref] : *view.state()->refs) {
    if (ref->shared >= snapshot_) {
      return absl::FailedPreconditionError(StrCat(ref->Label(), " contains it; drop that first"));
    }
  }
  VARVE_RETURN_IF_ERROR(CheckNoRefHasMerged(*view.state(), snapshot_));
  for (const auto& [name, pin] : *view.state()->pins) {
    if (pin.snapshot >= snapshot_ && !IsExpired(pin, absl::Now())) {
      return absl::FailedPreconditionError(StrCat("that would change snapshot ", pin.snapshot,
                                                  ", which is pinned; see 'varve unpin ", name,
                                                  "'"));
    }
  }
  return absl::OkStatus();
}

absl::Status Retraction::RefuseFor(const ReadView& view,
                                   const Dependents::Dependent& dependent) const {
  bool was_partial = false;
  bool is_restore = false;
  VARVE_RETURN_IF_ERROR(ReadAudit(*view.state(), [&](const AuditEntry& entry) {
    is_restore |= entry.csn == dependent.csn && entry.action == kRestoreAuditAction;
    was_partial |= entry.csn == dependent.csn && !entry.detail.empty();
    return absl::OkStatus();
  }));
  std::string why = StrCat("a commit without a snapshot (csn ", dependent.csn,
                           "), such as a clean-up or a relocation, has changed ", dependent.row,
                           "; use 'varve restore' instead");
  VARVE_RETURN_IF_ERROR(
      ForEachEdit(view, dependent.csn - 1, dependent.csn, [&](const RowEdit& edit) {
        if (edit.relation->id == kSnapshotChanges && !edit.before.has_value()) {
          const int64_t later = edit.Id("snapshot_id").value_or(0);
          why = TextOf(*edit.relation, edit.row(), "commit_message") == Message()
                    ? StrCat("snapshot ", later,
                             was_partial ? " retracted a part of it; the rows of other tables can "
                                           "be retracted with --table"
                                         : " already retracted it")
                    : StrCat("snapshot ", later, " depends on it (", dependent.row, "); ",
                             "retract that first, or run 'varve restore TABLE --to=", snapshot_ - 1,
                             "' for every table that snapshot ", snapshot_, " has changed; ",
                             defined_.empty() ? "--table retracts only other tables"
                                              : "--rows-only leaves definitions as they are, so a "
                                                "table that it has replaced does not come back");
        }
        return absl::OkStatus();
      }));
  if (is_restore) {
    why = StrCat(
        "a later restore has changed its rows; if that has undone the commit, nothing is "
        "left to do. Otherwise: ",
        why);
  }
  return absl::FailedPreconditionError(why);
}

absl::Status Retraction::Apply(Catalog* catalog, Commit* commit) {
  const ReadView view(commit->base_state(), commit->last_snapshot());
  VARVE_RETURN_IF_ERROR(CheckUpTo(*catalog, view));
  VARVE_RETURN_IF_ERROR(CheckNoneIsBeingExcised(commit->base(), edits_));
  commit->AcceptOverlaps(&overlaps_);  // those that a client had written before
  VARVE_ASSIGN_OR_RETURN(const std::set<std::string> dropped, DropOwnRelations(commit));
  for (const RowEdit& edit : edits_) {
    if (!dropped.contains(edit.relation->name)) {
      VARVE_RETURN_IF_ERROR(InvertEdit(edit, commit));
    }
  }
  VARVE_RETURN_IF_ERROR(AddSnapshot(view, commit));
  NoteRetraction(commit);
  std::set<int64_t> objects;
  for (const RowEdit& edit : edits_) {
    if (const std::optional<int64_t> object = edit.Object()) objects.insert(*object);
  }
  for (const int64_t object : objects) {
    VARVE_RETURN_IF_ERROR(NoteRetractionOf(object, snapshot_, view.last_snapshot() + 1, commit));
  }
  AuditEntry entry{.time = absl::Now(),
                   .actor = ThisActor(),
                   .action = std::string(kRetractAction),
                   .first_snapshot = snapshot_,
                   .last_snapshot = snapshot_};
  if (options_.rows_only || !options_.table.empty())
    entry.detail = options_.table.empty() ? "only rows" : StrCat("only rows of ", options_.table);
  for (const auto& [relation, versions] : report_.changes) {
    if (versions.removed > 0) {
      entry.rows[relation] = versions.removed;
    }
  }
  return RunCommitPipeline(catalog,
                           {.origin = CommitOrigin::kRetract,
                            .restores_from = view.csn(),
                            .audit = [&] { return std::vector{entry}; }},
                           commit);
}

absl::StatusOr<std::set<std::string>> Retraction::DropOwnRelations(Commit* commit) const {
  std::set<std::string> names;
  for (const RowEdit& edit : edits_) {
    if (edit.relation->id == kInlinedDataTables && !edit.before.has_value()) {
      const std::string name(TextOf(*edit.relation, edit.row(), "table_name"));
      if (commit->directory().FindByName(name) != nullptr) {
        VARVE_RETURN_IF_ERROR(commit->DropRelation(name));
        names.insert(name);
      }
    }
  }
  return names;
}

absl::StatusOr<std::string> Retraction::ChangesMade(const ReadView& view) const {
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const NameIndex> names,
                         NameIndex::Load(ReadView(view.state(), snapshot_ - 1)));
  std::set<std::pair<Operation, int64_t>> listed;
  std::vector<Action> actions;
  for (const RowEdit& edit : edits_) {
    for (const Operation operation : OperationsOfRetracting(edit, view)) {
      Action action{.operation = operation, .id = edit.Object().value_or(0)};
      if (IsCreation(operation)) {
        const NamedRelation& named = NamedRelationOf(edit.relation->id);
        action.name = TextOf(*edit.relation, edit.row(), named.name_column);
        if (const std::optional<int64_t> schema = edit.Id(named.schema_column)) {
          action.schema_path = names->PathOf(*schema);
        }
      }
      if (listed.emplace(operation, action.id).second) {
        actions.push_back(std::move(action));
      }
    }
  }
  // What only gets its former name back is not dropped.
  std::erase_if(actions, [&](const Action& action) {
    return IsDrop(action.operation) && (listed.contains({Operation::kCreateTable, action.id}) ||
                                        listed.contains({Operation::kCreateView, action.id}));
  });
  return WriteChangesMade(actions);
}

// Clients also cache a snapshot's list of inlined tables. One that a flush has dropped and that
// comes back is missing from the lists of all snapshots since it began.
absl::StatusOr<SnapshotId> Retraction::FirstSnapshotToRenumber(const ReadView& view) const {
  VARVE_ASSIGN_OR_RETURN(const SchemaVersionBegins begins, SchemaVersionBegins::Read(view));
  SnapshotId first = first_changed_;
  for (const auto& [relation, versions] : report_.changes) {
    const std::optional<InlinedName> name = ParseInlinedName(relation);
    if (name.has_value() && !name->has_deletes() &&
        view.relations().FindByName(relation) == nullptr) {
      first = std::min(first, begins.Of(name->table_id, *name->schema_version).value_or(first));
    }
  }
  if (const auto& own = view.state()->ref; own != nullptr && own->start >= first) {
    return absl::FailedPreconditionError(
        StrCat("it emptied an inlined table that is older than ", own->Label()));
  }
  return first;
}

absl::Status Retraction::AddSnapshot(const ReadView& view, Commit* commit) {
  const RelationRef snapshots = view.relations().FindById(kSnapshot);
  const auto last_id = static_cast<int64_t>(view.last_snapshot());
  VARVE_ASSIGN_OR_RETURN(const std::optional<VersionedRow> last,
                         view.Get(*snapshots, std::array{Datum::Int64(last_id)}));
  if (!last.has_value()) {
    return absl::FailedPreconditionError("the last snapshot has no row; see 'varve heal'");
  }
  VARVE_ASSIGN_OR_RETURN(const std::string changes_made, ChangesMade(view));
  VARVE_ASSIGN_OR_RETURN(const Footprint footprint, Footprint::FromChangesMade(changes_made));
  Row next = last->values;
  const auto raise = [&](std::string_view column, int64_t least = 0) {
    next.Set(*snapshots->columns.Find(column),
             Datum::Int64(std::max(IdOf(*snapshots, next, column).value_or(0) + 1, least)));
  };
  raise("snapshot_id");
  raise("snapshot_time", absl::ToUnixMicros(absl::Now()));
  if (footprint.ChangesSchema() || std::ranges::any_of(edits_, ListsInlinedTable)) {
    VARVE_ASSIGN_OR_RETURN(const SnapshotId first, FirstSnapshotToRenumber(view));
    VARVE_ASSIGN_OR_RETURN(const int64_t rise, RenumberSchemaVersions(view, first, commit));
    raise("schema_version", IdOf(*snapshots, next, "schema_version").value_or(0) + rise + 1);
  }
  VARVE_RETURN_IF_ERROR(commit->Insert(snapshots, next.values()));
  report_.snapshot = view.last_snapshot() + 1;

  const RelationRef changes = view.relations().FindById(kSnapshotChanges);
  const Row said(std::array{Datum::Int64(last_id + 1), ChangesMadeValue(changes_made), Datum(),
                            Datum::Bytes(Message())});
  return commit->Insert(changes, PaddedRow(*changes, said).values());
}

}  // namespace

absl::StatusOr<RetractionReport> Retract(Catalog* catalog, SnapshotId snapshot,
                                         const RetractionOptions& options) {
  const std::optional<std::string> former = DescribeFormerTable(*catalog, snapshot, options.table);
  const std::string hint = former.has_value() ? StrCat("; ", *former) : "";
  absl::StatusOr<RetractionReport> report = Retraction(snapshot, options).Run(catalog);
  if (absl::IsFailedPrecondition(report.status()) || absl::IsOutOfRange(report.status())) {
    return absl::FailedPreconditionError(
        StrCat("snapshot ", snapshot, " cannot be retracted: ", MessageOf(report.status()), hint));
  }
  if (!former.has_value()) return report;
  if (absl::IsNotFound(report.status()))
    return absl::NotFoundError(StrCat(MessageOf(report.status()), hint));
  if (report.ok()) report->warnings.push_back(*former);
  return report;
}

absl::StatusOr<RetractionReport> RetractNamed(Catalog* catalog, std::string_view name,
                                              const RetractionOptions& options) {
  std::optional<SnapshotId> snapshot = ParseNumber<SnapshotId>(name);
  if (!snapshot.has_value()) {
    VARVE_ASSIGN_OR_RETURN(snapshot, SnapshotThatAdded(catalog->Current(), name));
  }
  return Retract(catalog, *snapshot, options);
}

}  // namespace varve
