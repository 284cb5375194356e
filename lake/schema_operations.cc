// Creating and dropping schemas, and dropping whatever lies in one.

#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "lake/definitions.h"

namespace varve {

namespace {

absl::StatusOr<int64_t> MakeSchema(Transaction::State* state, const std::optional<int64_t>& parent,
                                   std::string_view name, ObjectOptions options) {
  VARVE_RETURN_IF_ERROR(CheckName("a schema", name));
  Action action{.operation = Operation::kCreateSchema, .name = std::string(name)};
  if (parent.has_value()) {
    VARVE_ASSIGN_OR_RETURN(const LiveObject schema, FindLive(*state, kSchema, *parent));
    action.schema_id = *parent;
    action.schema_path = schema.path();
    // Not all development stages of 1.1 have them.
    const RelationSchema& schemas = *state->relation(kSchema);
    if (schemas.IsAbsentColumn(*schemas.columns.Find("parent_schema_id"))) {
      return absl::FailedPreconditionError(
          StrCat(ObjectText(action),
                 " cannot be created: this catalog is of an older DuckLake, which has ",
                 "no schemas in schemas; `varve migrate --to=1.1` makes it one of 1.1"));
    }
  }
  VARVE_RETURN_IF_ERROR(ExpectFree(*state, NameSpace::kSchema, action));
  VARVE_ASSIGN_OR_RETURN(const Datum uuid, UuidToStore(options.uuid));
  if (parent.has_value() && !options.path.has_value()) {
    options.path = ToText(TypeKind::kUuid, uuid);
  }
  VARVE_ASSIGN_OR_RETURN(const std::string path, PathToStore(options, name, uuid));
  const int64_t id = state->NewCatalogId();
  const RelationRef& relation = state->relation(kSchema);
  VARVE_RETURN_IF_ERROR(state->rows.Insert(
      relation, RowWith(*relation, {{"schema_id", Datum::Int64(id)},
                                    {"schema_uuid", uuid},
                                    {"schema_name", Datum::Bytes(name)},
                                    {"path", Datum::Bytes(path)},
                                    {"path_is_relative", Datum::Bool(options.path_is_relative)},
                                    {"parent_schema_id",
                                     parent.has_value() ? Datum::Int64(*parent) : Datum()}})));
  action.id = id;
  state->footprint.Add(std::move(action));
  return id;
}

absl::Status DropSchema(Transaction::State* state, const LiveObject& schema) {
  const Datum key[] = {Datum::Int64(schema.id)};
  VARVE_RETURN_IF_ERROR(state->rows.End(state->relation(kSchema), key));
  if (IsProvisional(schema.id)) {
    VARVE_RETURN_IF_ERROR(
        EraseOwn(state, kMetadata, {}, NamedValue{"scope_id", Datum::Int64(schema.id)}));
  }
  state->footprint.Add(ActionOn(schema, Operation::kDropSchema));
  return absl::OkStatus();
}

absl::Status DropView(Transaction::State* state, const LiveObject& view) {
  const Datum key[] = {Datum::Int64(view.id)};
  VARVE_RETURN_IF_ERROR(EndAll(state, kTag, key));
  VARVE_RETURN_IF_ERROR(EndAll(state, kViewColumnTag, key));
  VARVE_RETURN_IF_ERROR(state->rows.End(state->relation(kView), key));
  state->footprint.Add(ActionOn(view, Operation::kDropView));
  state->dropped_views.insert(view.id);
  return absl::OkStatus();
}

absl::Status DropMacro(Transaction::State* state, const LiveObject& macro) {
  const Datum key[] = {Datum::Int64(macro.id)};
  const RelationRef& implementations = state->relation(kMacroImpl);
  VARVE_ASSIGN_OR_RETURN(const std::vector<VersionedRow> rows,
                         state->rows.Rows(implementations, key));
  const bool is_table_macro =
      !rows.empty() && TextOf(*implementations, rows.front().values, "type") == "table";
  VARVE_RETURN_IF_ERROR(EraseOwn(state, kMacroParameters, key));
  VARVE_RETURN_IF_ERROR(EraseOwn(state, kMacroImpl, key));
  VARVE_RETURN_IF_ERROR(state->rows.End(state->relation(kMacro), key));
  state->footprint.Add(
      ActionOn(macro, is_table_macro ? Operation::kDropTableMacro : Operation::kDropScalarMacro));
  return absl::OkStatus();
}

}  // namespace

absl::Status DropObject(Transaction::State* state, const LiveObject& object) {
  switch (object.relation) {
    case kSchema: return DropSchema(state, object);
    case kTable: return DropTable(state, object);
    case kView: return DropView(state, object);
    default: return DropMacro(state, object);
  }
}

namespace {

// All that lies in a schema, however deep: what lies in something comes after it.
absl::StatusOr<std::vector<LiveObject>> ContentOf(const Transaction::State& state,
                                                  int64_t schema_id) {
  std::vector<LiveObject> content;
  std::vector<int64_t> schemas = {schema_id};
  absl::flat_hash_set<int64_t> known = {schema_id};  // a damaged catalog may lead in a circle
  for (size_t i = 0; i < schemas.size(); ++i) {
    VARVE_ASSIGN_OR_RETURN(const std::vector<NameIndex::Object> objects,
                           ObjectsIn(state, schemas[i]));
    for (const NameIndex::Object& object : objects) {
      if (object.relation == kSchema) {
        if (!known.insert(object.id).second) {
          continue;
        }
        schemas.push_back(object.id);
      }
      VARVE_ASSIGN_OR_RETURN(content.emplace_back(), FindLive(state, object.relation, object.id));
    }
  }
  return content;
}

absl::Status DropSchemaBy(Transaction::State* state, int64_t schema_id, DropBehavior behavior) {
  VARVE_ASSIGN_OR_RETURN(const LiveObject schema, FindLive(*state, kSchema, schema_id));
  VARVE_ASSIGN_OR_RETURN(const std::vector<LiveObject> content, ContentOf(*state, schema_id));
  if (!content.empty() && behavior == DropBehavior::kRestrict) {
    return absl::FailedPreconditionError(
        StrCat(ObjectText(schema), " is not empty: it holds ", ObjectText(content.front()),
               content.size() == 1 ? "" : StrCat(" and ", content.size() - 1, " more"),
               "; drop or move what is in it first"));
  }
  for (auto object = content.rbegin(); object != content.rend(); ++object) {
    VARVE_RETURN_IF_ERROR(DropObject(state, *object));
  }
  return DropObject(state, schema);
}

}  // namespace

absl::StatusOr<int64_t> Transaction::CreateSchema(std::string_view name,
                                                  const ObjectOptions& options) {
  absl::StatusOr<int64_t> id;
  VARVE_RETURN_IF_ERROR(RunOperation(state_.get(), [&] {
    id = MakeSchema(state_.get(), std::nullopt, name, options);
    return id.status();
  }));
  return id;
}

absl::StatusOr<int64_t> Transaction::CreateSchema(int64_t parent_id, std::string_view name,
                                                  const ObjectOptions& options) {
  absl::StatusOr<int64_t> id;
  VARVE_RETURN_IF_ERROR(RunOperation(state_.get(), [&] {
    id = MakeSchema(state_.get(), parent_id, name, options);
    return id.status();
  }));
  return id;
}

absl::Status Transaction::DropSchema(int64_t schema_id, DropBehavior behavior) {
  return RunOperation(state_.get(),
                      [&] { return DropSchemaBy(state_.get(), schema_id, behavior); });
}

absl::Status Transaction::DropView(int64_t view_id) {
  return RunOperation(state_.get(), [&]() -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const LiveObject view, FindLive(*state_, kView, view_id));
    return DropObject(state_.get(), view);
  });
}

absl::Status Transaction::DropMacro(int64_t macro_id) {
  return RunOperation(state_.get(), [&]() -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const LiveObject macro, FindLive(*state_, kMacro, macro_id));
    return DropObject(state_.get(), macro);
  });
}

}  // namespace varve
