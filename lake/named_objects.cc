#include "lake/named_objects.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/name_index.h"

namespace varve {

ObjectVersion ObjectVersion::Of(const VisitedRow& row) {
  const NamedRelation& kind = NamedRelationOf(row.relation().id);
  return {.relation = row.relation().id,
          .id = row.Int(kind.id_column),
          .schema = row.Int(kind.schema_column),
          .name = std::string(row.Text(kind.name_column)),
          .interval = {.begin = row.begin(), .end = row.end()},
          .is_live = row.is_live()};
}

absl::StatusOr<SchemaHistory> SchemaHistory::Read(const CommitView& lake) {
  SchemaHistory history;
  VARVE_RETURN_IF_ERROR(lake.ForEachRow(CommitView::Side::kAfter, kSchema, {}, VersionSet::kBoth,
                                        [&](const VisitedRow& row) {
                                          history.versions_.push_back(ObjectVersion::Of(row));
                                          return absl::OkStatus();
                                        }));
  std::ranges::sort(history.versions_, {}, &ObjectVersion::id);
  return history;
}

NamePath SchemaHistory::PathOf(int64_t schema, SnapshotId snapshot) const {
  NamePath path;
  for (int64_t id = schema; id >= 0;) {
    auto shown = std::ranges::lower_bound(versions_, id, {}, &ObjectVersion::id);
    const auto is_of_id = [&] { return shown != versions_.end() && shown->id == id; };
    while (is_of_id() && !IsVisible(shown->interval, snapshot)) ++shown;
    if (!is_of_id() || path.size() > versions_.size()) return {};  // or it lies in itself
    path.insert(path.begin(), shown->name);
    id = shown->schema;
  }
  return path;
}

std::optional<int64_t> SchemaHistory::Find(NamePathView path, SnapshotId snapshot) const {
  std::optional<int64_t> found;
  for (const std::string& name : path) {
    const auto next = std::ranges::find_if(versions_, [&](const ObjectVersion& version) {
      return version.schema == found.value_or(-1) && IsVisible(version.interval, snapshot) &&
             EqualsIgnoreCase(version.name, name);
    });
    if (next == versions_.end()) return std::nullopt;
    found = next->id;
  }
  return found;
}

std::vector<StrayObject> FindStrayObjects(std::span<const ObjectVersion> objects,
                                          std::span<const Action> listed,
                                          const SchemaHistory& schemas, SnapshotId snapshot) {
  struct Unmatched {
    std::vector<const ObjectVersion*> objects;
    std::vector<std::optional<int64_t>> listed_schemas;
  };
  std::map<std::pair<RelationId, std::string>, Unmatched> by_name;
  for (const ObjectVersion& object : objects) {
    if (object.relation == kSchema || !IsVisible(object.interval, snapshot)) continue;
    by_name[{object.relation, AsciiStrToLower(object.name)}].objects.push_back(&object);
  }
  std::vector<const ObjectVersion*> matched;
  for (const Action& action : listed) {
    const auto same =
        by_name.find({RelationCreatedBy(action.operation), AsciiStrToLower(action.name)});
    if (same == by_name.end()) continue;
    const std::optional<int64_t> schema = schemas.Find(action.schema_path, snapshot);
    const auto there = std::ranges::find_if(
        same->second.objects, [&](const ObjectVersion* one) { return one->schema == schema; });
    if (there != same->second.objects.end()) {
      matched.push_back(*there);
    } else if (std::ranges::count(same->second.listed_schemas, schema) == 0) {
      same->second.listed_schemas.push_back(schema);
    }
  }
  std::ranges::sort(matched);
  std::vector<StrayObject> strays;
  for (auto& [name, rest] : by_name) {
    std::erase_if(rest.objects, [&](const ObjectVersion* one) {
      return std::ranges::binary_search(matched, one);
    });
    if (rest.listed_schemas.empty()) continue;
    const bool is_certain = rest.objects.size() == 1 && rest.listed_schemas.size() == 1;
    for (const ObjectVersion* const object : rest.objects) {
      strays.push_back({object, is_certain ? rest.listed_schemas.front() : std::nullopt});
    }
  }
  return strays;
}

RelationId RelationCreatedBy(Operation operation) {
  switch (operation) {
    case Operation::kCreateSchema: return kSchema;
    case Operation::kCreateTable: return kTable;
    case Operation::kCreateView: return kView;
    case Operation::kCreateScalarMacro:
    case Operation::kCreateTableMacro: return kMacro;
    default: return 0;
  }
}

}  // namespace varve
