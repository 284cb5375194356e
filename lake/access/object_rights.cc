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

RelationId KindCreatedBy(Operation operation) {
  switch (operation) {
    case Operation::kCreateSchema: return kSchema;
    case Operation::kCreateScalarMacro:
    case Operation::kCreateTableMacro: return kMacro;
    default: return kTable;
  }
}

}  // namespace

std::string UuidKey(const Datum& uuid) {
  if (uuid.is_null()) return "";
  if (uuid.physical() == PhysicalType::kBytes) return std::string(uuid.bytes());
  const auto value = uuid.int128_value();
  return StrCat(static_cast<uint64_t>(value >> 64), "-", static_cast<uint64_t>(value));
}

absl::StatusOr<ObjectRights> ObjectRights::Load(const ReadView& view, const LakeRights& rights) {
  ObjectRights loaded;
  VARVE_RETURN_IF_ERROR(loaded.LoadObjects(view));
  loaded.Resolve(rights);
  return loaded.At(view);
}

absl::StatusOr<ObjectRights> ObjectRights::At(const ReadView& view) const {
  ObjectRights loaded;
  loaded.objects_ = objects_;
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
  for (const Version& version : versions) objects_->newest[version.object.id] = version;
  for (const Version& version : versions) {
    objects_->by_path.emplace(AsciiStrToLower(PathOf(version)), version);
  }
  FindObjectsByUuid();
  return absl::OkStatus();
}

// A UUID that a careless writer has given to several different objects identifies none of them.
void ObjectRights::FindObjectsByUuid() {
  for (const auto& [id, version] : objects_->newest) {
    if (!version.object.uuid.empty()) objects_->by_uuid[version.object.uuid].push_back(id);
  }
  std::erase_if(objects_->by_uuid, [&](const auto& entry) {
    const std::vector<int64_t>& ids = entry.second;
    return ids.size() > 1 && std::ranges::any_of(ids, [&](int64_t id) {
             const Version& version = objects_->newest.at(id);
             return version.kind != kSchema ||
                    PathOf(version) != PathOf(objects_->newest.at(ids.front()));
           });
  });
}

std::vector<int64_t> ObjectRights::IdsOf(const LakeObject& object) const {
  if (const auto same = objects_->by_uuid.find(object.uuid); same != objects_->by_uuid.end()) {
    return same->second;
  }
  const auto found = objects_->newest.find(object.id);
  if (found == objects_->newest.end() || found->second.object != object) return {};
  return {object.id};
}

void ObjectRights::AddTo(const LakeObject& object, ObjectSet* set) const {
  set->Add(object);
  if (objects_->by_uuid.contains(object.uuid)) set->AddUuid(object.uuid);
}

std::vector<const ObjectRights::Version*> ObjectRights::SchemasAround(
    const Version& version) const {
  std::vector<const Version*> schemas;
  for (std::optional<int64_t> id = version.schema; id.has_value(); id = schemas.back()->schema) {
    const auto found = objects_->newest.find(*id);
    if (found == objects_->newest.end() || std::ranges::count(schemas, &found->second) > 0) break;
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
  objects_->everywhere = rights.everywhere & ~(privilege::kUsage | privilege::kConnect);
  std::map<int64_t, Privileges> granted;
  for (const auto& [object, privileges] : rights.objects) {
    for (const int64_t id : IdsOf(object)) granted[id] |= privileges;
  }
  for (const auto& [id, version] : objects_->newest) {
    const std::vector<const Version*> schemas = SchemasAround(version);
    Privileges held = objects_->everywhere | granted[id];
    for (const Version* schema : schemas) held |= granted[schema->object.id];
    if (version.kind != kSchema) held &= privilege::kOnTables;
    objects_->privileges[id] = held;
    // DuckDB cannot use a lake without its default schema.
    const bool is_default = version.kind == kSchema && schemas.empty() && version.name == "main";
    if (held == 0 && !is_default) continue;
    objects_->shown.insert(id);
    for (const Version* schema : schemas) objects_->shown.insert(schema->object.id);
  }
  // A client needs the schema of every version of a table that was moved.
  for (const auto& [path, version] : objects_->by_path) {
    if (!objects_->shown.contains(version.object.id)) continue;
    for (const Version* schema : SchemasAround(version)) objects_->shown.insert(schema->object.id);
  }
}

Privileges ObjectRights::Of(int64_t id) const {
  const auto found = objects_->privileges.find(id);
  return found == objects_->privileges.end() ? objects_->everywhere : found->second;
}

bool ObjectRights::Shows(int64_t id) const {
  return objects_->shown.contains(id);
}

bool ObjectRights::IsUnused(int64_t id) const {
  return id >= next_id_ && id < kKeeperId && !objects_->newest.contains(id);
}

std::optional<int64_t> ObjectRights::SchemaOf(int64_t id) const {
  const auto found = objects_->newest.find(id);
  return found == objects_->newest.end() ? std::nullopt : found->second.schema;
}

std::optional<int64_t> ObjectRights::TableOfMapping(int64_t mapping) const {
  const auto found = mapping_tables_.find(mapping);
  return found == mapping_tables_.end() ? std::nullopt : std::optional(found->second);
}

std::string ObjectRights::Describe(int64_t id) const {
  if (!Shows(id)) return StrCat("object ", id);
  const Version& version = objects_->newest.at(id);
  const std::string path = PathOf(version);
  // DuckDB retries a commit whose error contains one of these words.
  for (const std::string_view word : {"conflict", "concurrent", "unique", "primary key"}) {
    if (AsciiStrToLower(path).find(word) != std::string::npos) return StrCat("object ", id);
  }
  return StrCat(BuiltinRelationById(version.kind)->short_name(), " ", path);
}

std::optional<LakeObject> ObjectRights::Find(RelationId kind, std::string_view path,
                                             SnapshotId at) const {
  for (auto [it, end] = objects_->by_path.equal_range(AsciiStrToLower(path)); it != end; ++it) {
    const Version& version = it->second;
    if (version.kind == kind && version.begin <= at && at < version.end) return version.object;
  }
  return std::nullopt;
}

void ObjectRights::AddBearers(RelationId kind, std::string_view path, NameBearers* bearers) const {
  std::set<int64_t> named;
  for (auto [it, end] = objects_->by_path.equal_range(AsciiStrToLower(path)); it != end; ++it) {
    const LakeObject& object = it->second.object;
    if (it->second.kind != kind) continue;
    named.insert(object.id);
    AddTo(object, &bearers->named);
    for (const Version* schema : SchemasAround(objects_->newest.at(object.id))) {
      AddTo(schema->object, &bearers->around);
    }
  }
  if (kind != kSchema) return;
  const auto is_named = [&](const Version* schema) { return named.contains(schema->object.id); };
  for (const auto& [other_path, version] : objects_->by_path) {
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
