#include "catalog/name_index.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "base/coding.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/action.h"
#include "relations/relation_directory.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

std::string PrefixOf(NameSpace space) {
  return std::string(1, static_cast<char>(space));
}

std::string PrefixOf(NameSpace space, int64_t schema_id) {
  std::string key = PrefixOf(space);
  PutBigEndian(&key, static_cast<uint64_t>(schema_id));
  return key;
}

std::string KeyOf(NameSpace space, int64_t schema_id, std::string_view name) {
  return PrefixOf(space, schema_id) + AsciiStrToLower(name);
}

// Of `objects`, those that the text names best.
template <typename Named>
std::vector<Named> BestMatches(const WrittenPath& text, const std::vector<Named>& objects) {
  std::vector<Named> best;
  PathMatch best_match = PathMatch::kNone;
  for (const Named& object : objects) {
    const PathMatch match = text.Match(object.path);
    if (match > best_match) {
      best.clear();
      best_match = match;
    }
    if (match != PathMatch::kNone && match == best_match) {
      best.push_back(object);
    }
  }
  return best;
}

// Whether they have different names: then the text does not say which is meant.
template <typename Named>
bool Differ(const std::vector<Named>& objects) {
  return std::any_of(objects.begin(), objects.end(), [&](const Named& object) {
    return !SamePath(object.path, objects.front().path);
  });
}

template <typename Named>
absl::Status Ambiguous(std::string_view kind, const WrittenPath& text,
                       const std::vector<Named>& objects) {
  std::vector<std::string> choices;
  choices.reserve(objects.size());
  for (const Named& object : objects) {
    choices.push_back(ShownPath(object.path));
  }
  return absl::InvalidArgumentError(StrCat(kind, " ", ShownPath(text.names()),
                                           " is in more than one schema: write ",
                                           StrJoin(choices, " or ")));
}

// What may have been meant: the nearest, with as many names as were written; else what has all its
// names there, behind that of a catalog or before that of something in it. Empty: nothing.
template <typename Named>
NamePath MeantBy(const WrittenPath& text, const std::vector<Named>& objects) {
  const NamePathView names = text.names();
  const auto end_of = [&](const Named& object) {
    return NamePathView(object.path).last(std::min(names.size(), object.path.size()));
  };
  std::vector<std::string> candidates;
  candidates.reserve(objects.size());
  for (const Named& object : objects) {
    candidates.push_back(StrJoin(end_of(object), "."));
  }
  const std::string_view nearest =
      NearestName(StrJoin(names, "."), {candidates.begin(), candidates.end()});
  for (size_t i = 0; i < objects.size() && !nearest.empty(); ++i) {
    if (candidates[i] == nearest) {
      return {end_of(objects[i]).begin(), end_of(objects[i]).end()};
    }
  }
  NamePath longest;
  for (const Named& object : objects) {
    const bool is_there = StartsWithPath(names, object.path) ||
                          (object.path.size() < names.size() &&
                           SamePath(names.last(object.path.size()), object.path));
    if (is_there && object.path.size() > longest.size()) {
      longest = object.path;
    }
  }
  return longest;
}

template <typename Named>
absl::Status NothingCalled(std::string_view kind, std::string_view text, const WrittenPath& written,
                           const std::vector<Named>& objects) {
  if (!written.closed()) {
    return absl::InvalidArgumentError(StrCat("expected the name of a ", kind, ", found ", text,
                                             ", in which a double quote is not closed"));
  }
  const NamePath meant = MeantBy(written, objects);
  return absl::NotFoundError(
      StrCat("there is no ", kind, " ", ShownPath(written.names()), " at this snapshot",
             meant.empty() ? "" : StrCat("; did you mean ", ShownPath(meant), "?")));
}

}  // namespace

const NamedRelation& NamedRelationOf(RelationId relation) {
  return *std::find_if(kNamedRelations.begin(), kNamedRelations.end(),
                       [&](const NamedRelation& named) { return named.relation == relation; });
}

absl::StatusOr<NameSpace> SpaceOf(const ReadView& view, const NamedObject& object) {
  NameSpace space = NamedRelationOf(object.relation).space;
  if (object.relation != kMacro) return space;
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kMacroImpl, {"type"},
                 {.rows = ScanRows::kAllVersions, .key_prefix = {Datum::Int64(object.id)}},
                 [&](const RowReader& row) { space = SpaceOfMacro(row.Text(0)); }));
  return space;
}

absl::StatusOr<std::shared_ptr<const NameIndex>> NameIndex::Load(const ReadView& view) {
  auto index = std::make_shared<NameIndex>();
  absl::flat_hash_map<int64_t, NameSpace> spaces_of_macros;
  VARVE_RETURN_IF_ERROR(ForEachRow(
      view, kMacroImpl, {"macro_id", "type"}, {},
      [&](const RowReader& row) { spaces_of_macros[row.Int(0)] = SpaceOfMacro(row.Text(1)); }));
  for (const NamedRelation& named : kNamedRelations) {
    VARVE_RETURN_IF_ERROR(ForEachRow(
        view, named.relation, {named.id_column, named.name_column, named.schema_column}, {},
        [&](const RowReader& row) {
          const int64_t schema_id = row.Int(2, kTopLevel);
          const bool is_implemented =
              named.relation == kMacro && spaces_of_macros.contains(row.Int(0));
          const NameSpace space = is_implemented ? spaces_of_macros.at(row.Int(0)) : named.space;
          index->entries_.emplace(KeyOf(space, schema_id, row.Text(1)),
                                  Entry{.object = {.relation = named.relation, .id = row.Int(0)},
                                        .schema_id = schema_id,
                                        .name = std::string(row.Text(1))});
          if (named.relation == kSchema) {
            index->schemas_.emplace(row.Int(0),
                                    Schema{.name = std::string(row.Text(1)), .parent = schema_id});
          }
        }));
  }
  index->BreakCircles();
  return index;
}

void NameIndex::BreakCircles() {
  // Schemas from which parents lead to the top level, or to none.
  absl::flat_hash_set<int64_t> sound;
  for (const auto& [id, first] : schemas_) {
    absl::flat_hash_set<int64_t> walked;
    for (int64_t at = id; schemas_.contains(at) && !sound.contains(at);) {
      walked.insert(at);
      Schema& schema = schemas_.at(at);
      schema.is_in_itself = walked.contains(schema.parent);
      at = schema.is_in_itself ? kTopLevel : schema.parent;
    }
    sound.insert(walked.begin(), walked.end());
  }
}

const NameIndex::Schema* NameIndex::ParentOf(const Schema& schema) const {
  const auto parent = schemas_.find(schema.parent);
  return schema.is_in_itself || parent == schemas_.end() ? nullptr : &parent->second;
}

std::optional<NameIndex::Object> NameIndex::Find(NameSpace space, int64_t schema_id,
                                                 std::string_view name) const {
  const std::string key = KeyOf(space, schema_id, name);
  const auto it = entries_.lower_bound(key);  // the first of several
  return it != entries_.end() && it->first == key ? std::optional(it->second.object) : std::nullopt;
}

template <typename Visit>
void NameIndex::ForEach(const std::string& prefix, const Visit& visit) const {
  for (auto it = entries_.lower_bound(prefix);
       it != entries_.end() && it->first.starts_with(prefix); ++it) {
    visit(it->second);
  }
}

std::string NameIndex::Nearest(NameSpace space, int64_t schema_id, std::string_view name) const {
  std::vector<std::string_view> names;
  ForEach(PrefixOf(space, schema_id), [&](const Entry& entry) { names.push_back(entry.name); });
  return std::string(NearestName(name, names));
}

std::vector<NameIndex::Object> NameIndex::ObjectsIn(int64_t schema_id) const {
  std::vector<Object> objects;
  for (const NameSpace space :
       {NameSpace::kTableOrView, NameSpace::kMacro, NameSpace::kTableMacro, NameSpace::kSchema}) {
    ForEach(PrefixOf(space, schema_id),
            [&](const Entry& entry) { objects.push_back(entry.object); });
  }
  return objects;
}

std::vector<SchemaName> NameIndex::Schemas() const {
  std::vector<SchemaName> schemas;
  for (const auto& [id, schema] : schemas_) {
    schemas.push_back({.id = id, .path = PathOf(id)});
  }
  std::stable_sort(schemas.begin(), schemas.end(),
                   [](const SchemaName& a, const SchemaName& b) { return a.path < b.path; });
  return schemas;
}

std::vector<TableName> NameIndex::Tables() const {
  std::vector<TableName> tables;
  ForEach(PrefixOf(NameSpace::kTableOrView), [&](const Entry& entry) {
    if (entry.object.relation == kTable) {
      const NamePath schema = PathOf(entry.schema_id);
      tables.push_back({.id = entry.object.id,
                        .schema_id = entry.schema_id,
                        .schema = PathText(schema),
                        .name = entry.name,
                        .path = Within(schema, entry.name)});
    }
  });
  std::sort(tables.begin(), tables.end(), [](const TableName& a, const TableName& b) {
    return std::tie(a.schema, a.name, a.id) < std::tie(b.schema, b.name, b.id);
  });
  return tables;
}

NamePath NameIndex::PathOf(int64_t schema_id) const {
  NamePath path;
  int64_t missing = schema_id;
  const auto found = schemas_.find(schema_id);
  for (const Schema* schema = found == schemas_.end() ? nullptr : &found->second; schema != nullptr;
       schema = ParentOf(*schema)) {
    path.push_back(schema->name);
    missing = schema->parent;
  }
  if (missing != kTopLevel || path.empty()) {
    path.push_back(StrCat("#", missing));
  }
  std::reverse(path.begin(), path.end());
  return path;
}

bool NameIndex::IsOrLiesIn(int64_t schema_id, int64_t other) const {
  if (schema_id == other) {
    return true;
  }
  const auto found = schemas_.find(schema_id);
  for (const Schema* schema = found == schemas_.end() ? nullptr : &found->second; schema != nullptr;
       schema = ParentOf(*schema)) {
    if (schema->parent == other) {
      return true;
    }
  }
  return false;
}

absl::StatusOr<SchemaName> NameIndex::FindSchema(std::string_view text) const {
  const WrittenPath written(text);
  const std::vector<SchemaName> schemas = Schemas();
  const std::vector<SchemaName> found = BestMatches(written, schemas);
  if (found.empty()) {
    return NothingCalled("schema", text, written, schemas);
  }
  return Differ(found) ? Ambiguous("schema", written, found)
                       : absl::StatusOr<SchemaName>(found.front());
}

absl::StatusOr<TableName> NameIndex::FindTable(std::string_view text) const {
  const WrittenPath written(text);
  const std::vector<TableName> tables = Tables();
  const std::vector<TableName> found = BestMatches(written, tables);
  if (!found.empty()) {
    return Differ(found) ? Ambiguous("table", written, found)
                         : absl::StatusOr<TableName>(found.front());
  }
  if (const absl::StatusOr<SchemaName> schema = FindSchema(text); schema.ok()) {
    return absl::InvalidArgumentError(
        StrCat("expected a table, and ", ShownPath(schema->path),
               " is a schema; name a table of it: ", ShownPath(schema->path), ".TABLE"));
  }
  return NothingCalled("table", text, written, tables);
}

std::optional<NamedObject> NameIndex::FindByPath(NameSpace space, NamePathView path) const {
  if (path.empty()) return std::nullopt;
  std::optional<Object> schema = Object{.id = kTopLevel};
  if (path.size() > 1) schema = FindByPath(NameSpace::kSchema, path.first(path.size() - 1));
  if (!schema.has_value()) return std::nullopt;
  return Find(space, schema->id, path.back());
}

absl::StatusOr<std::pair<NamedObject, NamePath>> NameIndex::FindObject(
    std::string_view text) const {
  const absl::StatusOr<TableName> table = FindTable(text);
  if (table.ok()) return std::pair(Object{.relation = kTable, .id = table->id}, table->path);
  if (!absl::IsNotFound(table.status())) return table.status();
  for (const RelationId relation : {kView, kMacro}) {
    std::map<NamePath, Object> objects;
    std::vector<NamePath> paths;
    for (const auto& [key, entry] : entries_) {
      if (entry.object.relation != relation) continue;
      objects[paths.emplace_back(Within(PathOf(entry.schema_id), entry.name))] = entry.object;
    }
    VARVE_ASSIGN_OR_RETURN(const std::optional<NamePath> path,
                           ChoosePath(BuiltinRelationById(relation)->short_name(), text, paths));
    if (path.has_value()) return std::pair(objects.at(*path), *path);
  }
  return table.status();
}

absl::StatusOr<std::optional<NamePath>> ChoosePath(std::string_view kind, std::string_view text,
                                                   const std::vector<NamePath>& paths) {
  std::vector<SchemaName> named;
  named.reserve(paths.size());
  for (const NamePath& path : std::set(paths.begin(), paths.end())) named.push_back({.path = path});
  const WrittenPath written(text);
  std::vector<SchemaName> found = BestMatches(written, named);
  if (found.empty()) return std::nullopt;
  if (Differ(found)) return Ambiguous(kind, written, found);
  return std::move(found.front().path);
}

absl::StatusOr<std::vector<TableName>> NameIndex::SelectTables(std::string_view text) const {
  std::vector<TableName> tables = Tables();
  if (text.empty()) {
    return tables;
  }
  const WrittenPath written(text);
  std::vector<TableName> found = BestMatches(written, tables);
  if (!found.empty()) {
    return Differ(found) ? Ambiguous("table", written, found)
                         : absl::StatusOr<std::vector<TableName>>(std::move(found));
  }
  const absl::StatusOr<SchemaName> schema = FindSchema(text);
  if (!written.closed() || absl::IsNotFound(schema.status())) {
    return NothingCalled("table", text, written, tables);
  }
  VARVE_RETURN_IF_ERROR(schema.status());
  std::erase_if(tables,
                [&](const TableName& table) { return !IsOrLiesIn(table.schema_id, schema->id); });
  return tables;
}

}  // namespace varve
