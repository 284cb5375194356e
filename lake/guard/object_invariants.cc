// Schemas, tables, views and macros, and the tags, partitionings and sort orders attached to them.
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "base/strings.h"
#include "catalog/name_index.h"
#include "lake/guard/invariant_parts.h"
#include "lake/verify/predicates.h"
#include "relations/id_columns.h"
#include "relations/ownership.h"

namespace varve {
namespace {

void InspectCatalogId(LakeSide* lake, const VisitedRow& row) {
  const int64_t id = row.Key(0);
  const int64_t next = lake->counters().next_catalog_id;
  if (next >= 0 && id >= next) {
    lake->Report(Rule::kCatalogIdBeyondNext,
                 StrCat("the id of ", RowLabel(row), " is not below next_catalog_id"));
  }
  for (const IdColumn& ids : kCatalogIds) {
    if (ids.relation != row.relation().id && lake->Has(ids.relation, {id})) {
      lake->Report(Rule::kCatalogIdShared, StrCat(RowLabel(row), " has the id of a row of ",
                                                  BuiltinRelationById(ids.relation)->name));
    }
  }
}

void ReportOutsideParent(LakeSide* lake, const VisitedRow& row, RelationId parent, int64_t id) {
  lake->Report(Rule::kOutsideParent,
               StrCat(RowLabel(row), " is visible where ",
                      BuiltinRelationById(parent)->short_name(), " ", id, " is not"),
               parent);
}

void InspectPlaceInSchema(LakeSide* lake, const VisitedRow& object) {
  const int64_t schema = object.Int(NamedRelationOf(object.relation().id).schema_column);
  if (schema != kTopLevel &&
      lake->IsShownOutside(LifetimeOf(object), lake->Lifetimes(kSchema, {schema}))) {
    ReportOutsideParent(lake, object, kSchema, schema);
  }
}

// Scalar and table macros have names of their own.
std::optional<NameSpace> MacroSpace(LakeSide* lake, const VisitedRow& object) {
  std::optional<NameSpace> space;
  if (object.relation().id == kMacro) {
    lake->Any(kMacroImpl, {object.Key(0)}, [&](const VisitedRow& implementation) {
      space = SpaceOfMacro(implementation.Text("type"));
      return true;
    });
  }
  return space;
}

void InspectName(LakeSide* lake, const VisitedRow& object) {
  const NamedRelation& own = NamedRelationOf(object.relation().id);
  const int64_t schema = object.Int(own.schema_column);
  for (const NamedRelation& named : kNamedRelations) {
    if (named.space != own.space) continue;
    const auto compare = [&](const VisitedRow& other) {
      if (LifetimesOverlap(LifetimeOf(object), LifetimeOf(other)) &&
          other.Int(named.schema_column) == schema &&
          EqualsIgnoreCase(other.Text(named.name_column), object.Text(own.name_column)) &&
          MacroSpace(lake, other) == MacroSpace(lake, object)) {
        lake->Report(Rule::kNameRepeated,
                     StrCat(RowLabel(object), " has the name of ", RowLabel(other)),
                     own.relation == kMacro ? kMacroImpl : RelationId{0});
      }
    };
    lake->ForEachCandidate({named.relation, schema, object.Value(own.name_column)}, compare,
                           /*but=*/object.Key(0));
  }
}

void InspectSchemaNesting(LakeSide* lake, const VisitedRow& schema) {
  absl::flat_hash_set<int64_t> walked;
  int64_t parent = schema.Int("parent_schema_id");
  while (parent != kTopLevel && parent != schema.Key(0) && walked.insert(parent).second) {
    lake->ForEach(kSchema, {std::exchange(parent, kTopLevel)}, [&](const VisitedRow& row) {
      if (LifetimesOverlap(LifetimeOf(schema), LifetimeOf(row)))
        parent = row.Int("parent_schema_id");
    });
  }
  if (parent == schema.Key(0)) {
    lake->Report(Rule::kSchemaInItself, StrCat("schema ", parent, " lies in itself"));
  }
}

// An object may return after a gap if it is restored: what no operation changes is then the same.
void InspectIdReuse(LakeSide* lake, const VisitedRow& object) {
  const RelationId relation = object.relation().id;
  const std::string_view mark =
      relation == kTable ? "table_uuid" : (relation == kView ? "sql" : "macro_name");
  SnapshotId end = 0;
  bool is_restored = false;
  lake->ForEachWithKeyOf(object, [&](const VisitedRow& version) {
    if (version.begin() >= object.begin()) return;
    end = std::max(end, version.end());
    is_restored = is_restored || version.Value(mark) == object.Value(mark);
  });
  if (end != 0 && !is_restored && lake->IsShown({end, object.begin()})) {
    lake->Report(Rule::kIdReused, StrCat(RowLabel(object), " has the id of a dropped object"));
  }
}

void InspectObject(LakeSide* lake, const VisitedRow& object) {
  InspectCatalogId(lake, object);
  InspectPlaceInSchema(lake, object);
  InspectName(lake, object);
  (object.relation().id == kSchema ? InspectSchemaNesting : InspectIdReuse)(lake, object);
}

void InspectAttachment(LakeSide* lake, const VisitedRow& row) {
  const RelationId relation = row.relation().id;
  const bool is_layout = relation == kPartitionInfo || relation == kSortInfo;
  const int64_t id = row.Int(OwnershipOf(relation).column);
  const bool is_of_view =
      relation == kViewColumnTag || (relation == kTag && lake->Has(kView, {id}));
  const RelationId parent = is_of_view ? kView : kTable;
  const std::vector<Lifetime> lifetimes = lake->Lifetimes(parent, {id});
  // Dropping a schema or a macro does not end its tags.
  if (relation == kTag && (lake->Has(kSchema, {id}) || lake->Has(kMacro, {id}))) return;
  if (!is_layout && CameWithTheDrop(row.begin(), lifetimes)) return;
  if (lake->IsShownOutside(LifetimeOf(row), lifetimes)) {
    lake->Report(Rule::kOutsideParent,
                 StrCat(RowLabel(row), " is visible where object ", id, " is not"),
                 relation == kTag && lake->Has(kTable) ? kView : parent);
  }
}

// The object is gone at snapshots that showed it. `versions`: those of its rows that may remain.
void RequireNoDependents(InvariantCheck* check, RelationId relation, int64_t id,
                         VersionSet versions) {
  LakeSide& lake = check->after();
  if (relation == kSchema) {
    for (const NamedRelation& named : kNamedRelations) {
      lake.ForEachCandidate({.relation = named.relation, .owner = id}, [&](const VisitedRow& row) {
        check->Require(row, InspectPlaceInSchema);
      });
    }
  }
  for (const Ownership& part : VersionedPartsOf(relation)) {
    if (part.relation == kColumn) continue;  // RequireSoundColumns checks them together
    if (check->commit().EndsRange(part.relation, id)) continue;
    const bool is_file = part.relation == kDataFile || part.relation == kDeleteFile;
    const auto visit = [&](const VisitedRow& row) {
      check->Require(row, is_file ? InspectFileInTable : InspectAttachment);
    };
    if (part.is_keyed_by_owner) {
      lake.ForEach(part.relation, {id}, visit, versions);
    } else {
      lake.ForEachCandidate({.relation = part.relation, .owner = id}, visit);
    }
  }
}

}  // namespace

void OnObject(InvariantCheck* check, const ChangedRow& change) {
  const RelationId relation = change.row().relation().id;
  const int64_t id = change.row().Key(0);
  if (change.after != nullptr && !change.only_ends()) check->Require(*change.after, InspectObject);
  if (relation != kMacro) RequireNewSchemaVersion(check, change);
  if (relation == kTable) RequireSoundColumns(check, id);
  if (change.before == nullptr) return;
  LakeSide& lake = check->after();
  if (lake.IsShownOutside(LifetimeOf(*change.before), lake.Lifetimes(relation, {id}))) {
    const bool is_dropped = change.after != nullptr && change.after->end() == lake.last_snapshot();
    RequireNoDependents(check, relation, id, is_dropped ? VersionSet::kLive : VersionSet::kBoth);
  }
}

void OnAttachment(InvariantCheck* check, const ChangedRow& change) {
  const RelationId relation = change.row().relation().id;
  if (change.only_ends()) return;
  if (change.after != nullptr) {
    check->Require(*change.after, InspectAttachment);
    if (relation == kPartitionInfo || relation == kSortInfo) {
      check->Require(*change.after, InspectCatalogId);
    }
  }
  if (relation == kPartitionInfo && change.before != nullptr) {
    RequireFileReferences(check, change.before->Int("table_id"));
  }
}

// Clients cannot use a macro, a partitioning or a mapping that has lost all its parts.
void OnPart(InvariantCheck* check, const ChangedRow& change) {
  if (change.after != nullptr) return;
  const RelationSchema& relation = change.before->relation();
  const int64_t id = change.before->Key(0);
  LakeSide& lake = check->after();
  const RelationId whole = *WholeOf(relation.id);
  const auto is_shown = [&](const VisitedRow& row) { return lake.IsShown(LifetimeOf(row)); };
  if (!lake.Has(relation.id, {id}) && lake.Any(whole, {id}, is_shown)) {
    check->RefuseErasure(*change.before, InspectValues);
  }
}

}  // namespace varve
