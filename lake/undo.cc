#include "lake/undo.h"

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <utility>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/action.h"
#include "catalog/catalog_state.h"
#include "catalog/name_index.h"
#include "catalog/retained.h"
#include "lake/row_merger.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

struct Target {
  std::string text;  // `table "sales"."orders"`
  SnapshotId to = 0;
  // None: the whole lake. A name may mean a scalar macro and a table macro.
  std::map<NameSpace, NamedObject> objects;
  NamePath path;
};

std::string_view KindOf(RelationId relation) {
  return BuiltinRelationById(relation)->short_name();
}

// The last life of what was dropped.
struct Dropped {
  NamedObject object;
  NamePath path;
  SnapshotId begin = 0;
  SnapshotId end = 0;
  SnapshotId last_retained = 0;
};

absl::StatusOr<Target> TargetOf(const ReadView& view, const NamedObject& object, NamePathView path,
                                SnapshotId to) {
  VARVE_ASSIGN_OR_RETURN(const NameSpace space, SpaceOf(view, object));
  return Target{.text = StrCat(KindOf(object.relation), " ", ShownPath(path)),
                .to = to,
                .objects = {{space, object}},
                .path = {path.begin(), path.end()}};
}

absl::Status RestoreNamedObject(const NamedObject& object, SnapshotId to,
                                Transaction* transaction) {
  switch (object.relation) {
    case kSchema: return transaction->RestoreSchema(object.id, to);
    case kView: return transaction->RestoreView(object.id, to);
    case kMacro: return transaction->RestoreMacro(object.id, to);
    default: return transaction->RestoreTable(object.id, to);
  }
}

// Of all that has ended and was called so, the one that ended last.
absl::StatusOr<Target> FindDropped(const Catalog& catalog, const std::string& name) {
  const ReadView view = catalog.Current();
  const WrittenPath written(name);
  std::optional<Dropped> last;
  std::string renamed;
  std::map<NameSpace, absl::Status> macros;  // that have the name; the other kind may come back
  for (const NamedRelation& named : kNamedRelations) {
    std::vector<Dropped> candidates;
    VARVE_RETURN_IF_ERROR(ForEachRow(
        view, named.relation, {named.id_column, named.name_column},
        {.rows = ScanRows::kRetainedVersions}, [&](const RowReader& row) {
          if (EqualsIgnoreCase(row.Text(1), written.names().back()) &&
              (!last.has_value() || IsCurrent(row.end()) || row.end() > last->end)) {
            candidates.push_back({.object = {.relation = named.relation, .id = row.Int(0)},
                                  .path = {},
                                  .begin = row.begin(),
                                  .end = row.end()});
          }
        }));
    std::stable_partition(candidates.begin(), candidates.end(),
                          [](const Dropped& one) { return IsCurrent(one.end); });
    for (Dropped& dropped : candidates) {
      const SnapshotId seen = IsCurrent(dropped.end) ? view.snapshot() : dropped.end - 1;
      VARVE_ASSIGN_OR_RETURN(const NearestSnapshots nearest,
                             NearestRetained(*view.state(), seen, absl::Now()));
      if (!nearest.below.has_value() || *nearest.below < dropped.begin) {
        continue;  // given up
      }
      VARVE_ASSIGN_OR_RETURN(const ReadView then, catalog.At(*nearest.below));
      VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const NameIndex> names, NameIndex::Load(then));
      const std::array<Datum, 1> key = {Datum::Int64(dropped.object.id)};
      const RelationRef relation = then.relations().FindById(named.relation);
      VARVE_ASSIGN_OR_RETURN(const std::optional<VersionedRow> row, then.Get(*relation, key));
      if (!row.has_value()) {
        continue;
      }
      const std::optional<size_t> in = relation->columns.Find(named.schema_column);
      const Datum schema = in.has_value() ? row->values[*in] : Datum();
      const NamePath lies_in = schema.is_null() ? NamePath() : names->PathOf(schema.int64_value());
      dropped.path =
          Within(lies_in, row->values[*relation->columns.Find(named.name_column)].bytes());
      if (written.Match(dropped.path) == PathMatch::kNone) {
        continue;
      }
      VARVE_ASSIGN_OR_RETURN(const NameSpace space, SpaceOf(view, dropped.object));
      if (IsCurrent(dropped.end)) {
        absl::Status exists = absl::AlreadyExistsError(
            StrCat(KindOf(named.relation), " ", ShownPath(dropped.path),
                   " exists. To revert it, restore it to a snapshot or a time; to recover a "
                   "dropped object of the same name, rename this one first"));
        if (named.relation != kMacro) return exists;
        macros[space] = std::move(exists);
      }
      if (macros.contains(space)) continue;
      VARVE_ASSIGN_OR_RETURN(const std::optional<VersionedRow> now, view.Get(*relation, key));
      if (now.has_value()) {
        renamed = StrCat("; the ", KindOf(named.relation), " that had this name until snapshot ",
                         *nearest.below, " is ",
                         ShownName(now->values[*relation->columns.Find(named.name_column)].bytes()),
                         " now");
        continue;
      }
      dropped.last_retained = *nearest.below;
      if (!last.has_value() || dropped.end > last->end) {
        last = std::move(dropped);
      }
    }
  }
  if (!last.has_value()) {
    if (!macros.empty()) return macros.begin()->second;
    return absl::NotFoundError(StrCat("no dropped object ", ShownPath(written.names()),
                                      " in retained snapshots", renamed));
  }
  VARVE_ASSIGN_OR_RETURN(Target target,
                         TargetOf(view, last->object, last->path, last->last_retained));
  const RelationId relation = last->object.relation;
  if (target.to + 1 == last->end || (relation != kTable && relation != kSchema)) return target;
  return absl::FailedPreconditionError(StrCat(
      "snapshot ", last->end - 1, ", the last with ", target.text,
      ", has expired, and its rows may have "
      "changed after snapshot ",
      target.to, "; 'varve restore' with --to=", target.to, " brings it back as it was then"));
}

absl::StatusOr<SnapshotId> SnapshotOf(const Catalog& catalog, const UndoRequest& request) {
  if (request.tag.has_value() && (request.to.has_value() || request.to_time.has_value())) {
    return absl::InvalidArgumentError("give a tag, or a snapshot or a time, but not both");
  }
  if (request.tag.has_value()) return request.tag->snapshot();
  if (request.to.has_value()) {
    return *request.to;
  }
  if (!request.to_time.has_value()) {
    return absl::InvalidArgumentError("a target snapshot or time is required");
  }
  VARVE_ASSIGN_OR_RETURN(const ReadView view, catalog.AtTime(*request.to_time));
  const SnapshotId found = view.snapshot();
  VARVE_ASSIGN_OR_RETURN(const NearestSnapshots next,
                         NearestRetained(*view.state(), found + 1, absl::Now()));
  if (next.above.value_or(found + 1) == found + 1) return found;
  return absl::FailedPreconditionError(
      StrCat("the snapshot of that time may have expired: it lies between the retained snapshots ",
             found, " and ", *next.above, "; give one of them with --to"));
}

// Names are those of the snapshot: what was dropped or renamed since is found by the name it had.
absl::StatusOr<Target> FindTarget(const Catalog& catalog, const UndoRequest& request) {
  if (request.what == UndoRequest::What::kDropped) {
    return FindDropped(catalog, request.name);
  }
  VARVE_ASSIGN_OR_RETURN(const SnapshotId to, SnapshotOf(catalog, request));
  if (request.what == UndoRequest::What::kAll) {
    return Target{.text = "everything", .to = to};
  }
  VARVE_ASSIGN_OR_RETURN(const ReadView view,
                         request.tag.has_value() ? *request.tag : catalog.At(to));
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const NameIndex> names, NameIndex::Load(view));
  const absl::StatusOr<SchemaName> schema = names->FindSchema(request.name);
  if (request.what == UndoRequest::What::kSchema) {
    VARVE_RETURN_IF_ERROR(schema.status());
    return TargetOf(view, {.relation = kSchema, .id = schema->id}, schema->path, to);
  }
  const auto object = names->FindObject(request.name);
  if (!object.ok() && schema.ok()) {
    return absl::InvalidArgumentError(StrCat(
        ShownPath(schema->path), " is a schema; to restore it, write --schema=", request.name));
  }
  VARVE_RETURN_IF_ERROR(object.status());
  VARVE_ASSIGN_OR_RETURN(Target target, TargetOf(view, object->first, object->second, to));
  for (const NameSpace space : {NameSpace::kMacro, NameSpace::kTableMacro}) {
    const std::optional<NamedObject> macro = names->FindByPath(space, target.path);
    if (object->first.relation == kMacro && macro.has_value()) target.objects[space] = *macro;
  }
  return target;
}

absl::Status DropHoldersOfName(const Target& target, Transaction* transaction) {
  VARVE_ASSIGN_OR_RETURN(const auto names, NameIndex::Load(transaction->base()));
  for (const auto& [space, object] : target.objects) {
    const std::optional<NamedObject> holder = names->FindByPath(space, target.path);
    if (!holder.has_value() || holder->id == object.id) continue;
    VARVE_RETURN_IF_ERROR(DropNamedObject(*holder, transaction));
  }
  return absl::OkStatus();
}

absl::Status RestoreTarget(const Target& target, Transaction* transaction) {
  if (target.objects.empty()) return transaction->RestoreAll(target.to);
  for (const auto& [space, object] : target.objects) {
    VARVE_RETURN_IF_ERROR(RestoreNamedObject(object, target.to, transaction));
  }
  return absl::OkStatus();
}

absl::Status ReplaceByTarget(const Target& target, Transaction* transaction) {
  const auto schema = target.objects.find(NameSpace::kSchema);
  if (schema != target.objects.end())
    return transaction->ReplaceSchema(schema->second.id, target.to);
  VARVE_RETURN_IF_ERROR(DropHoldersOfName(target, transaction));
  return RestoreTarget(target, transaction);
}

}  // namespace

absl::Status DropNamedObject(const NamedObject& object, Transaction* transaction) {
  switch (object.relation) {
    case kSchema: return transaction->DropSchema(object.id);
    case kView: return transaction->DropView(object.id);
    case kMacro: return transaction->DropMacro(object.id);
    default: return transaction->DropTable(object.id);
  }
}

absl::StatusOr<UndoReport> Undo(Catalog* catalog, const UndoRequest& request) {
  VARVE_ASSIGN_OR_RETURN(const Target target, FindTarget(*catalog, request));
  UndoReport report = {.object = target.text, .to = target.to};
  const auto attempt = [&](bool commits) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(
        Transaction transaction,
        BeginTransaction(catalog, {.row_merger = request.rows, .tag = request.tag}));
    const bool replaces = request.replaces && request.what != UndoRequest::What::kDropped;
    VARVE_RETURN_IF_ERROR(replaces ? ReplaceByTarget(target, &transaction)
                                   : RestoreTarget(target, &transaction));
    report.changes = transaction.CountChanges();
    report.drops = transaction.ListDrops();
    report.warnings = transaction.inexact_restores();
    if (request.to_time.value_or(absl::InfinitePast()) > absl::Now()) {
      report.warnings.push_back(
          StrCat("the time is in the future, so it means the latest snapshot, ", target.to));
    }
    if (!commits) return request.dry_run ? absl::OkStatus() : transaction.UploadFiles();
    const SnapshotId before = transaction.base().last_snapshot();
    VARVE_ASSIGN_OR_RETURN(const CommitResult result,
                           transaction.Commit({.message = StrCat("restored ", target.text,
                                                                 " to snapshot ", target.to)}));
    if (result.snapshot > before) report.snapshot = result.snapshot;
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(request.dry_run ? attempt(/*commits=*/false)
                                        : CommitInShortTurn(*catalog, request.rows, attempt));
  return report;
}

}  // namespace varve
