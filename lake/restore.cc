// Restoring one table, one schema, or all.

#include "lake/restore.h"
#include "catalog/audit_actions.h"

#include <algorithm>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/row_merger.h"

namespace varve {
namespace {

// The object as it was. NotFound when it was not there.
absl::StatusOr<LiveObject> FindThen(const Transaction::State& state, const RestorePoint& past,
                                    RelationId relation, int64_t id) {
  VARVE_ASSIGN_OR_RETURN(std::optional<LiveObject> then, TryFindLive(past.rows, relation, id));
  if (then.has_value()) {
    return *std::move(then);
  }
  VARVE_ASSIGN_OR_RETURN(const std::optional<LiveObject> now,
                         TryFindLive(state.rows, relation, id));
  return absl::NotFoundError(StrCat(
      now.has_value() ? ObjectText(*now)
                      : StrCat("a ", BuiltinRelationById(relation)->short_name(), " with id ", id),
      " did not exist at snapshot ", past.snapshot));
}

// Finds a place for what comes back: its schema may have been dropped since.
class Places {
 public:
  Places(Transaction::State* state, const RestorePoint& past) : state_(*state), past_(past) {}

  // What a schema of then has become: itself; if it was dropped the one that has its name and place
  // now; if there is none, one like it that is made here, with those that it lay in.
  absl::StatusOr<int64_t> Now(int64_t schema_id);
  // Makes a schema of then again, under a new id, in what its parent has become.
  absl::StatusOr<int64_t> MakeAgain(const LiveObject& then);

 private:
  absl::StatusOr<int64_t> MakeIn(int64_t parent_id, const LiveObject& then);
  absl::Status CopyOptions(int64_t from, int64_t to);

  Transaction::State& state_;
  const RestorePoint& past_;
  absl::flat_hash_map<int64_t, int64_t> made_;  // ids then, and now
};

absl::StatusOr<int64_t> Places::Now(int64_t schema_id) {
  std::vector<LiveObject> gone;  // from the inside out
  int64_t place = schema_id;
  while (place != kTopLevel) {
    if (const auto made = made_.find(place); made != made_.end()) {
      place = made->second;
      break;
    }
    VARVE_ASSIGN_OR_RETURN(const std::optional<LiveObject> now,
                           TryFindLive(state_.rows, kSchema, place));
    if (now.has_value()) {
      break;
    }
    const bool in_itself = std::any_of(
        gone.begin(), gone.end(), [&](const LiveObject& schema) { return schema.id == place; });
    if (in_itself) {
      return absl::DataLossError(
          StrCat(ObjectText(gone.front()), " contained itself; run `varve verify`"));
    }
    VARVE_ASSIGN_OR_RETURN(gone.emplace_back(), FindThen(state_, past_, kSchema, place));
    place = gone.back().schema_id;
  }
  for (auto then = gone.rbegin(); then != gone.rend(); ++then) {
    VARVE_ASSIGN_OR_RETURN(const std::optional<NameIndex::Object> successor,
                           FindName(state_, NameSpace::kSchema, place, then->name));
    if (successor.has_value()) {
      place = successor->id;
    } else {
      VARVE_ASSIGN_OR_RETURN(place, MakeIn(place, *then));
    }
  }
  return place;
}

absl::StatusOr<int64_t> Places::MakeAgain(const LiveObject& then) {
  VARVE_ASSIGN_OR_RETURN(const int64_t parent_id, Now(then.schema_id));
  return MakeIn(parent_id, then);
}

// The directory stays, so that files are found where they are.
absl::StatusOr<int64_t> Places::MakeIn(int64_t parent_id, const LiveObject& then) {
  const RelationRef& relation = state_.relation(kSchema);
  const int64_t id = state_.NewCatalogId();
  Row row = then.row;
  SetColumn(*relation, {"schema_id", Datum::Int64(id)}, &row);
  SetColumn(*relation,
            {"parent_schema_id", parent_id == kTopLevel ? Datum() : Datum::Int64(parent_id)}, &row);
  SetColumn(*relation, {"begin_snapshot", Datum()}, &row);
  SetColumn(*relation, {"end_snapshot", Datum()}, &row);
  VARVE_RETURN_IF_ERROR(state_.rows.Insert(relation, std::move(row)));
  VARVE_RETURN_IF_ERROR(CopyOptions(then.id, id));
  Action action{
      .operation = Operation::kCreateSchema, .id = id, .schema_id = parent_id, .name = then.name};
  VARVE_ASSIGN_OR_RETURN(action.schema_path, PathOfSchema(state_.rows, parent_id));
  state_.footprint.Add(std::move(action));
  made_[then.id] = id;
  return id;
}

absl::Status Places::CopyOptions(int64_t from, int64_t to) {
  const RelationRef& metadata = state_.relation(kMetadata);
  VARVE_ASSIGN_OR_RETURN(
      const std::vector<VersionedRow> rows,
      RowsWhere(state_.rows, metadata, {}, NamedValue{"scope_id", Datum::Int64(from)}));
  for (const VersionedRow& row : rows) {
    if (TextOf(*metadata, row.values, "scope") == "schema") {
      Row copy = row.values;
      SetColumn(*metadata, {"scope_id", Datum::Int64(to)}, &copy);
      VARVE_RETURN_IF_ERROR(state_.rows.Put(metadata, std::move(copy)));
    }
  }
  return absl::OkStatus();
}

// A schema that was made again has a new id, but keeps its name and UUID.
bool IsSuccessor(const LiveObject& then, const LiveObject& now) {
  const RelationSchema& relation = *BuiltinRelationById(kSchema);
  const Datum& uuid = ColumnOf(relation, then.row, "schema_uuid");
  return then.name == now.name && !uuid.is_null() &&
         uuid == ColumnOf(relation, now.row, "schema_uuid");
}

// Restores schemas with all that was in them.
class SchemaRestore {
 public:
  SchemaRestore(Transaction::State* state, const RestorePoint& past)
      : state_(*state), past_(past), places_(state, past) {}

  // `then`: the schemas as they were; `now`: those whose content is to be what it was, or to go
  // with them. Both with each schema behind the one that it lies in.
  absl::Status Run(const std::vector<LiveObject>& then, const std::vector<LiveObject>& now);

 private:
  // A schema to restore, as it was. One that was dropped since is made again, unless an earlier
  // restore has done so and it is among `present`.
  absl::Status Add(const LiveObject& then, const std::vector<LiveObject>& present);
  // Drops, of what is in a schema now, what was not there at all. Schemas stay.
  absl::Status DropNewcomers(int64_t schema_id);
  // Brings back what was in the schemas.
  absl::Status RestoreObjects();
  absl::Status CheckNames() const;

  Transaction::State& state_;
  const RestorePoint& past_;
  Places places_;
  absl::flat_hash_map<int64_t, int64_t> schemas_;  // ids then, and now
  absl::flat_hash_set<int64_t> successors_;        // made by earlier restores, and kept
  std::vector<NameIndex::Object> restored_;
};

absl::Status SchemaRestore::Run(const std::vector<LiveObject>& then,
                                const std::vector<LiveObject>& now) {
  for (const LiveObject& schema : then) {
    VARVE_RETURN_IF_ERROR(Add(schema, now));
  }
  for (const LiveObject& schema : now) {
    VARVE_RETURN_IF_ERROR(DropNewcomers(schema.id));
  }
  VARVE_RETURN_IF_ERROR(RestoreObjects());
  for (auto schema = now.rbegin(); schema != now.rend(); ++schema) {
    VARVE_ASSIGN_OR_RETURN(const std::optional<LiveObject> was,
                           TryFindLive(past_.rows, kSchema, schema->id));
    if (!was.has_value() && !successors_.contains(schema->id)) {
      VARVE_RETURN_IF_ERROR(DropObject(&state_, *schema));
    }
  }
  return CheckNames();
}

absl::Status SchemaRestore::Add(const LiveObject& then, const std::vector<LiveObject>& present) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<LiveObject> now,
                         TryFindLive(state_.rows, kSchema, then.id));
  if (now.has_value()) {
    schemas_[then.id] = then.id;
    return absl::OkStatus();
  }
  const auto parent = schemas_.find(then.schema_id);
  const auto successor = std::ranges::find_if(present, [&](const LiveObject& schema) {
    return IsSuccessor(then, schema) &&
           (parent == schemas_.end() || schema.schema_id == parent->second);
  });
  if (successor != present.end()) {
    schemas_[then.id] = successor->id;
    successors_.insert(successor->id);
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const int64_t id, places_.MakeAgain(then));
  schemas_[then.id] = id;
  restored_.push_back({.relation = kSchema, .id = id});
  return absl::OkStatus();
}

absl::Status SchemaRestore::DropNewcomers(int64_t schema_id) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<NameIndex::Object> objects,
                         ObjectsIn(state_, schema_id));
  for (const NameIndex::Object& object : objects) {
    if (object.relation == kSchema) {
      continue;
    }
    VARVE_ASSIGN_OR_RETURN(const std::optional<LiveObject> now,
                           TryFindLive(state_.rows, object.relation, object.id));
    if (!now.has_value()) {
      continue;  // clients of 1.0 leave a table under two names: it went with the first
    }
    VARVE_ASSIGN_OR_RETURN(const std::optional<LiveObject> then,
                           TryFindLive(past_.rows, object.relation, object.id));
    if (!then.has_value()) {
      VARVE_RETURN_IF_ERROR(DropObject(&state_, *now));
    } else if (!schemas_.contains(then->schema_id)) {
      return absl::FailedPreconditionError(StrCat(ObjectText(*now), " was ", ObjectText(*then),
                                                  " at snapshot ", past_.snapshot,
                                                  "; restore or move it first"));
    }
  }
  return absl::OkStatus();
}

absl::Status SchemaRestore::RestoreObjects() {
  std::vector<NameIndex::Object> objects;
  for (const RelationId id : {kTable, kView, kMacro}) {
    const RelationRef& relation = state_.relation(id);
    VARVE_RETURN_IF_ERROR(
        past_.rows.ForEach(relation, {}, [&](const VersionedRow& row) -> absl::Status {
          if (schemas_.contains(IdOf(*relation, row.values, "schema_id").value_or(kTopLevel))) {
            objects.push_back(
                {.relation = id, .id = row.values[relation->handle.front()].int64_value()});
          }
          return absl::OkStatus();
        }));
  }
  for (const NameIndex::Object& object : objects) {
    VARVE_ASSIGN_OR_RETURN(const LiveObject then,
                           FindThen(state_, past_, object.relation, object.id));
    VARVE_RETURN_IF_ERROR(RestoreObject(&state_, past_, then, schemas_.at(then.schema_id)));
    restored_.push_back(object);
  }
  return absl::OkStatus();
}

absl::Status SchemaRestore::CheckNames() const {
  for (const NameIndex::Object& object : restored_) {
    VARVE_RETURN_IF_ERROR(CheckRestoredName(state_, object.relation, object.id));
  }
  return absl::OkStatus();
}

// All of them, each behind the one that it lies in.
absl::StatusOr<std::vector<LiveObject>> SchemasIn(const TransactionRows& rows) {
  const RelationRef relation = rows.relation(kSchema);
  VARVE_ASSIGN_OR_RETURN(const std::vector<VersionedRow> found, rows.Rows(relation, {}));
  std::vector<LiveObject> schemas;
  for (const VersionedRow& row : found) {
    VARVE_ASSIGN_OR_RETURN(
        std::optional<LiveObject> schema,
        TryFindLive(rows, kSchema, row.values[relation->handle.front()].int64_value()));
    schemas.push_back(*std::move(schema));
  }
  std::stable_sort(schemas.begin(), schemas.end(), [](const LiveObject& a, const LiveObject& b) {
    return a.schema_path.size() < b.schema_path.size();
  });
  return schemas;
}

bool IsNamesake(const LiveObject& then, const LiveObject& now) {
  return EqualsIgnoreCase(PathText(Within(then.schema_path, then.name)),
                          PathText(Within(now.schema_path, now.name)));
}

// Whether a present schema stands for a dropped one.
using SchemaMatch = bool (*)(const LiveObject& then, const LiveObject& now);

// Of them, this one or its match, and those that lie in it.
absl::StatusOr<std::vector<LiveObject>> SchemasIn(const TransactionRows& rows,
                                                  const LiveObject& root, SchemaMatch matches) {
  VARVE_ASSIGN_OR_RETURN(std::vector<LiveObject> schemas, SchemasIn(rows));
  auto found = std::ranges::find(schemas, root.id, &LiveObject::id);
  if (found == schemas.end()) {
    found = std::ranges::find_if(schemas,
                                 [&](const LiveObject& schema) { return matches(root, schema); });
  }
  absl::flat_hash_set<int64_t> chosen = {found == schemas.end() ? root.id : found->id};
  std::erase_if(schemas, [&](const LiveObject& schema) {
    if (chosen.contains(schema.schema_id)) {
      chosen.insert(schema.id);
    }
    return !chosen.contains(schema.id);
  });
  return schemas;
}

// For the audit log. Requires: the operation cannot fail any more.
void NoteRestored(Transaction::State* state, std::string object, SnapshotId snapshot) {
  state->audit.push_back({.time = absl::Now(),
                          .actor = ThisActor(),
                          .action = std::string(kRestoreAuditAction),
                          .object = std::move(object),
                          .first_snapshot = snapshot,
                          .last_snapshot = snapshot});
}

absl::Status RestoreOneSchema(Transaction::State* state, int64_t schema_id, SnapshotId snapshot,
                              SchemaMatch matches) {
  return RunOperation(state, [&]() -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const RestorePoint past, OpenRestorePoint(state, snapshot));
    VARVE_ASSIGN_OR_RETURN(const LiveObject object, FindThen(*state, past, kSchema, schema_id));
    VARVE_ASSIGN_OR_RETURN(const std::vector<LiveObject> then,
                           SchemasIn(past.rows, object, matches));
    VARVE_ASSIGN_OR_RETURN(const std::vector<LiveObject> now,
                           SchemasIn(state->rows, object, matches));
    VARVE_RETURN_IF_ERROR(SchemaRestore(state, past).Run(then, now));
    NoteRestored(state, ObjectText(object), snapshot);
    return absl::OkStatus();
  });
}

}  // namespace

absl::Status Transaction::RestoreTogether(std::span<const std::pair<RelationId, int64_t>> objects,
                                          SnapshotId snapshot) {
  State* const state = state_.get();
  return RunOperation(state, [&]() -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const RestorePoint past, OpenRestorePoint(state, snapshot));
    std::vector<LiveObject> restored;
    for (const auto& [relation, id] : objects) {
      VARVE_ASSIGN_OR_RETURN(LiveObject then, FindThen(*state, past, relation, id));
      VARVE_ASSIGN_OR_RETURN(const int64_t schema_id, Places(state, past).Now(then.schema_id));
      VARVE_RETURN_IF_ERROR(RestoreObject(state, past, then, schema_id));
      restored.push_back(std::move(then));
    }
    for (const LiveObject& object : restored) {
      VARVE_RETURN_IF_ERROR(CheckRestoredName(*state, object.relation, object.id));
    }
    for (const LiveObject& object : restored) NoteRestored(state, ObjectText(object), snapshot);
    return absl::OkStatus();
  });
}

absl::Status Transaction::RestoreTable(int64_t table_id, SnapshotId snapshot) {
  return RestoreTogether({{{kTable, table_id}}}, snapshot);
}
absl::Status Transaction::RestoreView(int64_t view_id, SnapshotId snapshot) {
  return RestoreTogether({{{kView, view_id}}}, snapshot);
}
absl::Status Transaction::RestoreMacro(int64_t macro_id, SnapshotId snapshot) {
  return RestoreTogether({{{kMacro, macro_id}}}, snapshot);
}

absl::Status Transaction::RestoreSchema(int64_t schema_id, SnapshotId snapshot) {
  return RestoreOneSchema(state_.get(), schema_id, snapshot, IsSuccessor);
}
absl::Status Transaction::ReplaceSchema(int64_t schema_id, SnapshotId snapshot) {
  return RestoreOneSchema(state_.get(), schema_id, snapshot, IsNamesake);
}

absl::Status Transaction::RecreateSchema(int64_t schema_id, SnapshotId snapshot) {
  return RunOperation(state_.get(), [&]() -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const RestorePoint past, OpenRestorePoint(state_.get(), snapshot));
    return Places(state_.get(), past).Now(schema_id).status();
  });
}

absl::Status Transaction::RevertRows(int64_t table_id, SnapshotId snapshot,
                                     const RowMergeResult& rows) {
  return RunOperation(state_.get(), [&]() -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const RestorePoint past, OpenRestorePoint(state_.get(), snapshot));
    VARVE_ASSIGN_OR_RETURN(const LiveObject table, FindLive(*state_, kTable, table_id));
    VARVE_ASSIGN_OR_RETURN(const RestoredContents contents,
                           ApplyRowMerge(state_.get(), past, table, rows));
    return NoteRestoredContents(state_.get(), table, contents);
  });
}

absl::Status Transaction::RestoreAll(SnapshotId snapshot) {
  return RunOperation(state_.get(), [&]() -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const RestorePoint past, OpenRestorePoint(state_.get(), snapshot));
    VARVE_ASSIGN_OR_RETURN(const std::vector<LiveObject> then, SchemasIn(past.rows));
    VARVE_ASSIGN_OR_RETURN(const std::vector<LiveObject> now, SchemasIn(state_->rows));
    VARVE_RETURN_IF_ERROR(SchemaRestore(state_.get(), past).Run(then, now));
    NoteRestored(state_.get(), "everything", snapshot);
    return absl::OkStatus();
  });
}

}  // namespace varve
