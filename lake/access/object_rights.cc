#include "lake/access/object_rights.h"

#include <algorithm>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/changes_made.h"
#include "lake/protect/keeper_rows.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

std::string UuidKey(const Datum& uuid) {
  if (uuid.is_null()) return "";
  if (uuid.physical() == PhysicalType::kBytes) return std::string(uuid.bytes());
  const auto value = uuid.int128_value();
  return StrCat(static_cast<uint64_t>(value >> 64), "-", static_cast<uint64_t>(value));
}

RelationId KindCreatedBy(Operation operation) {
  switch (operation) {
    case Operation::kCreateSchema: return kSchema;
    case Operation::kCreateScalarMacro:
    case Operation::kCreateTableMacro: return kMacro;
    default: return kTable;
  }
}

}  // namespace

absl::StatusOr<ObjectRights> ObjectRights::Load(const ReadView& view, const LakeRights& rights) {
  ObjectRights loaded;
  VARVE_RETURN_IF_ERROR(loaded.LoadObjects(view));
  loaded.Resolve(rights);
  const Datum last = Datum::Int64(static_cast<int64_t>(view.last_snapshot()));
  VARVE_RETURN_IF_ERROR(ForEachRow(view, kSnapshot, {"next_catalog_id"},
                                   {.rows = ScanRows::kAllVersions, .key_prefix = {last}},
                                   [&](const RowReader& row) { loaded.next_id_ = row.Int(0); }));
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kColumnMapping, {"mapping_id", "table_id"}, {},
                 [&](const RowReader& row) { loaded.mapping_tables_[row.Int(0)] = row.Int(1); }));
  VARVE_RETURN_IF_ERROR(  // in key order, so the newest comes last
      ForEachRow(view, kInlinedDataTables, {"table_id", "schema_version"}, {},
                 [&](const RowReader& row) { loaded.newest_inlined_[row.Int(0)] = row.Int(1); }));
  return loaded;
}

absl::Status ObjectRights::LoadObjects(const ReadView& view) {
  std::vector<Version> versions;
  for (const ObjectColumns& of : ObjectRelations()) {
    VARVE_RETURN_IF_ERROR(ForEachRow(
        view, of.relation, {of.id, of.uuid, of.name, of.schema}, {.rows = ScanRows::kAllVersions},
        [&](const RowReader& row) {
          versions.push_back({.kind = of.relation == kView ? RelationId{kTable} : of.relation,
                              .object = {.id = row.Int(0), .uuid = UuidKey(row.value(1))},
                              .name = std::string(row.Text(2)),
                              .schema = row.IntOrNull(3),
                              .begin = row.begin(),
                              .end = row.end()});
        }));
  }
  std::ranges::stable_sort(versions, {}, &Version::begin);
  for (const Version& version : versions) newest_[version.object.id] = version;
  for (const Version& version : versions) {
    by_path_.emplace(AsciiStrToLower(PathOf(version)), version);
  }
  FindSchemasByUuid();
  return absl::OkStatus();
}

// A UUID that a careless writer has given to several different objects identifies none of them.
void ObjectRights::FindSchemasByUuid() {
  for (const auto& [id, version] : newest_) {
    if (version.kind == kSchema && !version.object.uuid.empty()) {
      schemas_by_uuid_[version.object.uuid].push_back(id);
    }
  }
  for (const auto& [id, version] : newest_) {
    const auto schemas = schemas_by_uuid_.find(version.object.uuid);
    if (schemas != schemas_by_uuid_.end() &&
        (version.kind != kSchema ||
         PathOf(version) != PathOf(newest_.at(schemas->second.front())))) {
      schemas_by_uuid_.erase(schemas);
    }
  }
}

std::vector<int64_t> ObjectRights::IdsOf(const LakeObject& object) const {
  if (const auto schemas = schemas_by_uuid_.find(object.uuid); schemas != schemas_by_uuid_.end()) {
    return schemas->second;
  }
  const auto found = newest_.find(object.id);
  if (found == newest_.end() || found->second.object != object) return {};
  return {object.id};
}

void ObjectRights::AddTo(const LakeObject& object, ObjectSet* set) const {
  set->Add(object);
  if (schemas_by_uuid_.contains(object.uuid)) set->AddSchema(object.uuid);
}

std::vector<const ObjectRights::Version*> ObjectRights::SchemasAround(
    const Version& version) const {
  std::vector<const Version*> schemas;
  for (std::optional<int64_t> id = version.schema; id.has_value(); id = schemas.back()->schema) {
    const auto found = newest_.find(*id);
    if (found == newest_.end() || std::ranges::count(schemas, &found->second) > 0) break;
    schemas.push_back(&found->second);
  }
  return schemas;
}

std::string ObjectRights::PathOf(const Version& version) const {
  NamePath path = {version.name};
  for (const Version* schema : SchemasAround(version)) path.insert(path.begin(), schema->name);
  return PathText(path);
}

void ObjectRights::Resolve(const LakeRights& rights) {
  everywhere_ = rights.everywhere & ~(privilege::kUsage | privilege::kConnect);
  std::map<int64_t, Privileges> granted;
  for (const auto& [object, privileges] : rights.objects) {
    for (const int64_t id : IdsOf(object)) granted[id] |= privileges;
  }
  for (const auto& [id, version] : newest_) {
    const std::vector<const Version*> schemas = SchemasAround(version);
    Privileges held = everywhere_ | granted[id];
    for (const Version* schema : schemas) held |= granted[schema->object.id];
    if (version.kind != kSchema) held &= privilege::kOnTables;
    privileges_[id] = held;
    // DuckDB cannot use a lake without its default schema.
    const bool is_default = version.kind == kSchema && schemas.empty() && version.name == "main";
    if (held == 0 && !is_default) continue;
    shown_.insert(id);
    for (const Version* schema : schemas) shown_.insert(schema->object.id);
  }
  // A client needs the schema of every version of a table that was moved.
  for (const auto& [path, version] : by_path_) {
    if (!shown_.contains(version.object.id)) continue;
    for (const Version* schema : SchemasAround(version)) shown_.insert(schema->object.id);
  }
}

Privileges ObjectRights::Of(int64_t id) const {
  const auto found = privileges_.find(id);
  return found == privileges_.end() ? everywhere_ : found->second;
}

bool ObjectRights::Shows(int64_t id) const {
  return shown_.contains(id);
}

bool ObjectRights::IsUnused(int64_t id) const {
  return id >= next_id_ && id < kKeeperId && !newest_.contains(id);
}

std::optional<int64_t> ObjectRights::SchemaOf(int64_t id) const {
  const auto found = newest_.find(id);
  return found == newest_.end() ? std::nullopt : found->second.schema;
}

std::optional<int64_t> ObjectRights::TableOfMapping(int64_t mapping) const {
  const auto found = mapping_tables_.find(mapping);
  return found == mapping_tables_.end() ? std::nullopt : std::optional(found->second);
}

std::string ObjectRights::Describe(int64_t id) const {
  if (!Shows(id)) return StrCat("object ", id);
  const Version& version = newest_.at(id);
  const std::string path = PathOf(version);
  // DuckDB retries a commit whose error contains one of these words.
  for (const std::string_view word : {"conflict", "concurrent", "unique", "primary key"}) {
    if (AsciiStrToLower(path).find(word) != std::string::npos) return StrCat("object ", id);
  }
  return StrCat(BuiltinRelationById(version.kind)->short_name(), " ", path);
}

std::optional<LakeObject> ObjectRights::Find(RelationId kind, std::string_view path,
                                             SnapshotId at) const {
  for (auto [it, end] = by_path_.equal_range(AsciiStrToLower(path)); it != end; ++it) {
    const Version& version = it->second;
    if (version.kind == kind && version.begin <= at && at < version.end) return version.object;
  }
  return std::nullopt;
}

void ObjectRights::AddBearers(RelationId kind, std::string_view path, NameBearers* bearers) const {
  std::set<int64_t> named;
  for (auto [it, end] = by_path_.equal_range(AsciiStrToLower(path)); it != end; ++it) {
    const LakeObject& object = it->second.object;
    if (it->second.kind != kind) continue;
    named.insert(object.id);
    AddTo(object, &bearers->named);
    for (const Version* schema : SchemasAround(newest_.at(object.id))) {
      AddTo(schema->object, &bearers->around);
    }
  }
  if (kind != kSchema) return;
  const auto is_named = [&](const Version* schema) { return named.contains(schema->object.id); };
  for (const auto& [other_path, version] : by_path_) {
    if (std::ranges::any_of(SchemasAround(version), is_named))
      AddTo(version.object, &bearers->inside);
  }
}

bool ObjectRights::MaySelect(std::string_view table_path, SnapshotId at) const {
  const std::optional<LakeObject> table = Find(kTable, table_path, at);
  return table.has_value() && (Of(table->id) & privilege::kSelect) != 0;
}

bool ObjectRights::IsNewestInlined(int64_t table, int64_t schema_version) const {
  const auto found = newest_inlined_.find(table);
  return found == newest_inlined_.end() || schema_version >= found->second;
}

ObjectRights::ShownChanges ObjectRights::FilterChanges(std::string_view changes_made,
                                                       SnapshotId snapshot) const {
  absl::StatusOr<std::vector<Action>> actions = ParseChangesMade(changes_made);
  if (!actions.ok()) return {};
  const size_t hidden = std::erase_if(*actions, [&](const Action& action) {
    if (!IsCreation(action.operation)) return !Shows(action.id);
    const std::optional<LakeObject> created =
        Find(KindCreatedBy(action.operation), PathText(Within(action.schema_path, action.name)),
             snapshot);
    return !created.has_value() || !Shows(created->id);
  });
  return {.text = WriteChangesMade(*actions), .is_whole = hidden == 0 && !actions->empty()};
}

}  // namespace varve
