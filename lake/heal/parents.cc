// What lies outside the life of the object it belongs to: it begins and ends with that.
#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/uuid.h"
#include "catalog/changes_made.h"
#include "lake/definitions.h"
#include "lake/heal/healing.h"
#include "lake/verify/object_lifetimes.h"
#include "relations/handle.h"
#include "relations/ownership.h"

namespace varve {
namespace {

bool IsFile(const RelationSchema& relation) {
  return relation.id == kDataFile || relation.id == kDeleteFile;
}

// The parts of `own` within the parents' lives.
std::vector<Lifetime> PartsWithin(Lifetime own, const std::vector<Lifetime>& parents) {
  std::vector<Lifetime> parts;
  for (const Lifetime& parent : parents) {
    const Lifetime part = {.begin = std::max(own.begin, parent.begin),
                           .end = std::min(own.end, parent.end)};
    if (part.begin < part.end) {
      parts.push_back(part);
    }
  }
  return parts;
}

// Makes a row live no longer than `parents`. Of a file the row always stays: it says where the file
// is, which a clean-up has to know.
absl::Status KeepWithin(Healing* healing, const FaultyRow& row, Lifetime own,
                        const std::vector<Lifetime>& parents, std::string_view parent) {
  std::vector<Lifetime> parts = PartsWithin(own, parents);
  if (parts.size() == 1 && parts[0].begin == own.begin && parts[0].end == own.end) {
    return absl::OkStatus();  // another version of the row is the one outside
  }
  const RelationSchema& relation = *row.relation;
  DecodedHandle decoded;
  VARVE_RETURN_IF_ERROR(
      DecodeHandle(relation, HandleWithoutOrdinal(relation, row.handle), &decoded));
  if (relation.id == kSchema || relation.id == kTable || relation.id == kView) {
    healing->MarkShortened(decoded.key[0].int64_value());
  }
  if (parts.empty() && !IsFile(relation)) {
    return healing->Remove(
        Rule::kOutsideParent, row,
        StrCat(parent, parents.empty() ? " never existed" : " did not exist then"));
  }
  if (parts.empty()) {
    return healing->Change(Rule::kOutsideParent, row, {{"end_snapshot", SnapshotDatum(own.begin)}},
                           StrCat(parent, " did not exist then: no snapshot can show it"));
  }
  if (relation.declared_key) {
    parts = {{.begin = parts.front().begin, .end = parts.back().end}};
  }
  VARVE_ASSIGN_OR_RETURN(const Row values, healing->Read(row));
  VARVE_RETURN_IF_ERROR(healing->Change(Rule::kOutsideParent, row,
                                        {{"begin_snapshot", SnapshotDatum(parts.front().begin)},
                                         {"end_snapshot", SnapshotDatum(parts.front().end)}},
                                        StrCat(parent, " existed only in this interval")));
  for (size_t i = 1; i < parts.size(); ++i) {
    VARVE_RETURN_IF_ERROR(healing->Add(Rule::kOutsideParent, row.relation,
                                       {{"begin_snapshot", SnapshotDatum(parts[i].begin)},
                                        {"end_snapshot", SnapshotDatum(parts[i].end)}},
                                       StrCat(parent, " existed again in this interval"), &values));
  }
  return absl::OkStatus();
}

absl::Status AddLifetimes(const Healing& healing, RelationId relation, std::string_view id_column,
                          ObjectLifetimes* lifetimes) {
  return healing.ForEach(healing.Find(relation), {id_column}, [&](const RowReader& row) {
    if (!row.IsNull(0)) {
      lifetimes->Add(row.Int(0), LifetimeOf(row));
    }
  });
}

struct Belonging {
  RelationId relation;
  std::string_view owner_column;
  std::string_view owner;  // "table"
};

bool IsFaulty(const Healing& healing, const RelationRef& relation, const RowReader& row) {
  return row.begin() < row.end() &&
         healing.faults().Has(Rule::kOutsideParent, *relation, row.handle());
}

// What belongs to objects of one kind.
absl::Status KeepWithinOwners(Healing* healing, const Belonging& belonging,
                              const ObjectLifetimes& owners) {
  const RelationRef relation = healing->Find(belonging.relation);
  return healing->ForEach(
      relation, {belonging.owner_column}, [&](const RowReader& row) -> absl::Status {
        const std::vector<Lifetime>& lifetimes = owners.Of(row.Int(0, -1));
        const Lifetime own = LifetimeOf(row);
        const bool is_asked_about = lifetimes.empty() && IsFile(*relation);
        const bool may_be_outside = IsFaulty(*healing, relation, row) ||
                                    (own.begin < own.end && healing->IsShortened(row.Int(0, -1)));
        return row.IsNull(0) || is_asked_about || !may_be_outside
                   ? absl::OkStatus()
                   : KeepWithin(healing, FaultyRow::Of(relation, row), own, lifetimes,
                                StrCat(belonging.owner, " ", row.Int(0)));
      });
}

// --- Tables without a schema ---

struct Homeless {
  RelationRef relation;
  std::string handle;
  SnapshotId begin = 0;
  std::string name;
};

// What the schema was called that a table was made in: its snapshot says so.
absl::StatusOr<std::string> SchemaNameThen(const Healing& healing, const Homeless& object) {
  std::string name;
  const RelationRef changes = healing.Find(kSnapshotChanges);
  VARVE_RETURN_IF_ERROR(healing.ForEachOf(
      changes, {SnapshotDatum(object.begin)}, {"changes_made"}, [&](const RowReader& row) {
        const absl::StatusOr<std::vector<Action>> actions = ParseChangesMade(row.Text(0));
        if (!actions.ok()) {
          return;
        }
        for (const Action& action : *actions) {
          if (IsCreation(action.operation) && EqualsIgnoreCase(action.name, object.name) &&
              action.schema_path.size() == 1) {
            name = action.schema_path.front();
          }
        }
      }));
  return name;
}

// Makes a schema for objects whose own never was, or had ended when they were made. Their files are
// found where the client would have put them.
absl::Status MakeSchema(Healing* healing, int64_t id, const std::vector<Homeless>& objects) {
  const RelationRef relation = healing->Find(kSchema);
  SnapshotId begin = kNoEnd;
  for (const Homeless& object : objects) {
    begin = std::min(begin, object.begin);
  }
  std::string name = id == 0 ? "main" : "";
  std::optional<Row> former;
  VARVE_RETURN_IF_ERROR(healing->ForEachOf(
      relation, {Datum::Int64(id)}, {}, [&](const RowReader& row) -> absl::Status {
        VARVE_ASSIGN_OR_RETURN(former, healing->Read(FaultyRow::Of(relation, row)));
        return absl::OkStatus();
      }));
  for (const Homeless& object : objects) {
    if (name.empty() && !former.has_value()) {
      VARVE_ASSIGN_OR_RETURN(name, SchemaNameThen(*healing, object));
    }
  }
  if (name.empty()) {
    name = former.has_value() ? TextOf(*relation, *former, "schema_name") : StrCat("schema_", id);
  }
  int64_t new_id = id;
  if (former.has_value()) {
    VARVE_ASSIGN_OR_RETURN(new_id, healing->NewCatalogId());
  }
  VARVE_ASSIGN_OR_RETURN(const Datum uuid, UuidToStore(""));
  VARVE_ASSIGN_OR_RETURN(const std::string path, PathToStore({}, name, uuid));
  const Row like = former.value_or(Row(relation->columns.num_columns()));
  healing->MarkNames();
  VARVE_RETURN_IF_ERROR(healing->Add(
      Rule::kOutsideParent, relation,
      {{"schema_id", Datum::Int64(new_id)},
       {"schema_uuid", uuid},
       {"begin_snapshot", SnapshotDatum(begin)},
       {"end_snapshot", Datum()},
       {"schema_name", Datum::Bytes(name)},
       {"path", former.has_value() ? ColumnOf(*relation, *former, "path") : Datum::Bytes(path)},
       {"path_is_relative", Datum::Bool(!former.has_value() || IsRelative(*relation, *former))}},
      StrCat(objects.front().relation->short_name(), " ", ShownName(objects.front().name),
             objects.size() > 1 ? " and others are" : " is", " in schema ", id,
             former.has_value() ? ", which had ended" : ", which never existed"),
      &like));
  if (new_id == id) {
    return absl::OkStatus();
  }
  for (const Homeless& object : objects) {
    VARVE_RETURN_IF_ERROR(healing->Change(
        Rule::kOutsideParent,
        {.relation = object.relation, .handle = object.handle, .begin = object.begin},
        {{"schema_id", Datum::Int64(new_id)}}, "its schema had ended"));
  }
  return absl::OkStatus();
}

// --- Files without a table ---

// Rows that nobody can read, and that somebody may miss.
absl::Status AskAboutFiles(Healing* healing, const ObjectLifetimes& tables) {
  const RelationRef files = healing->Find(kDataFile);
  std::map<int64_t, std::vector<std::pair<FaultyRow, int64_t>>> lost;  // with their rows, by table
  VARVE_RETURN_IF_ERROR(
      healing->ForEach(files, {"table_id", "record_count"}, [&](const RowReader& row) {
        if (IsFaulty(*healing, files, row) && !tables.Contains(row.Int(0, -1))) {
          lost[row.Int(0, -1)].emplace_back(FaultyRow::Of(files, row), row.Int(1));
        }
      }));
  for (const auto& [table, of_table] : lost) {
    int64_t records = 0;
    for (const auto& [row, count] : of_table) {
      records += count;
    }
    const std::optional<std::string> answer = healing->Ask(
        {.name = StrCat("files:", table),
         .rule = Rule::kOutsideParent,
         .what = StrCat("table ", table, " does not exist, and ", of_table.size(),
                        " data file(s) with ", records, " rows belong to it"),
         .choices = {{"give-up", "no snapshot shows them; a clean-up may delete them"}}});
    if (answer.has_value()) {
      for (const auto& [row, count] : of_table) {
        VARVE_RETURN_IF_ERROR(healing->Change(Rule::kOutsideParent, row,
                                              {{"end_snapshot", SnapshotDatum(row.begin)}},
                                              "discarded, as chosen"));
      }
    }
  }
  return absl::OkStatus();
}

// --- Fields and delete files ---

using IdPair = std::pair<int64_t, int64_t>;

struct Inner {
  RelationId relation;
  std::string_view outer_column;
  RelationId outer;
  std::string_view outer_id;
  std::string_view outer_kind;
};

// What lies within a row of its own table: fields in columns, delete files in data files.
absl::Status KeepWithinRows(Healing* healing, const Inner& inner) {
  const RelationRef relation = healing->Find(inner.relation);
  absl::flat_hash_map<IdPair, std::vector<Lifetime>> outer;  // those asked about
  VARVE_RETURN_IF_ERROR(
      healing->ForEach(relation, {"table_id", inner.outer_column}, [&](const RowReader& row) {
        if (!row.IsNull(1) && IsFaulty(*healing, relation, row)) {
          outer[{row.Int(0, -1), row.Int(1)}];
        }
      }));
  if (outer.empty()) {
    return absl::OkStatus();
  }
  VARVE_RETURN_IF_ERROR(healing->ForEach(
      healing->Find(inner.outer), {"table_id", inner.outer_id}, [&](const RowReader& row) {
        if (const auto found = outer.find({row.Int(0, -1), row.Int(1, -1)}); found != outer.end()) {
          found->second.push_back(LifetimeOf(row));
        }
      }));
  for (auto& [id, lifetimes] : outer) {
    NormalizeLifetimes(&lifetimes);
  }
  return healing->ForEach(
      relation, {"table_id", inner.outer_column}, [&](const RowReader& row) -> absl::Status {
        if (row.IsNull(1) || !IsFaulty(*healing, relation, row)) {
          return absl::OkStatus();
        }
        return KeepWithin(healing, FaultyRow::Of(relation, row), LifetimeOf(row),
                          outer.at({row.Int(0, -1), row.Int(1)}),
                          StrCat(inner.outer_kind, " ", row.Int(1)));
      });
}

}  // namespace

absl::Status FindSchemasAgain(Healing* healing) {
  if (!healing->faults().Has(Rule::kOutsideParent)) {
    return absl::OkStatus();
  }
  ObjectLifetimes schemas;
  VARVE_RETURN_IF_ERROR(AddLifetimes(*healing, kSchema, "schema_id", &schemas));
  std::map<int64_t, std::vector<Homeless>> homeless;  // by schema
  for (const auto& [id, name] : {std::pair(kTable, "table_name"), std::pair(kView, "view_name"),
                                 std::pair(kMacro, "macro_name")}) {
    const RelationRef relation = healing->Find(id);
    VARVE_RETURN_IF_ERROR(
        healing->ForEach(relation, {"schema_id", name}, [&](const RowReader& row) {
          if (!row.IsNull(0) && IsFaulty(*healing, relation, row) &&
              PartsWithin(LifetimeOf(row), schemas.Of(row.Int(0))).empty()) {
            homeless[row.Int(0)].push_back({.relation = relation,
                                            .handle = row.handle(),
                                            .begin = row.begin(),
                                            .name = std::string(row.Text(1))});
          }
        }));
  }
  for (const auto& [schema, objects] : homeless) {
    VARVE_RETURN_IF_ERROR(MakeSchema(healing, schema, objects));
  }
  return absl::OkStatus();
}

absl::Status KeepWithinParents(Healing* healing) {
  if (!healing->faults().Has(Rule::kOutsideParent) && !healing->has_shortened()) {
    return absl::OkStatus();
  }
  ObjectLifetimes schemas;
  VARVE_RETURN_IF_ERROR(AddLifetimes(*healing, kSchema, "schema_id", &schemas));
  schemas.Normalize();
  for (const ObjectColumns& object : ObjectRelations()) {
    VARVE_RETURN_IF_ERROR(
        KeepWithinOwners(healing, {object.relation, object.schema, "schema"}, schemas));
  }
  // As they are now.
  ObjectLifetimes tables;
  VARVE_RETURN_IF_ERROR(AddLifetimes(*healing, kTable, "table_id", &tables));
  ObjectLifetimes views;
  VARVE_RETURN_IF_ERROR(AddLifetimes(*healing, kView, "view_id", &views));
  ObjectLifetimes tagged = tables;
  VARVE_RETURN_IF_ERROR(AddLifetimes(*healing, kView, "view_id", &tagged));
  for (ObjectLifetimes* const lifetimes : {&tables, &views, &tagged}) {
    lifetimes->Normalize();
  }
  VARVE_RETURN_IF_ERROR(AskAboutFiles(healing, tables));
  for (const auto& [kind, lifetimes] : {std::pair(kTable, &tables), std::pair(kView, &views)}) {
    for (const Ownership& part : VersionedPartsOf(kind)) {
      if (part.relation == kTag) continue;  // it has owners of both kinds
      VARVE_RETURN_IF_ERROR(KeepWithinOwners(
          healing, {part.relation, part.column, BuiltinRelationById(kind)->short_name()},
          *lifetimes));
    }
  }
  VARVE_RETURN_IF_ERROR(KeepWithinOwners(healing, {kTag, "object_id", "object"}, tagged));
  VARVE_RETURN_IF_ERROR(
      KeepWithinRows(healing, {kColumn, "parent_column", kColumn, "column_id", "column"}));
  return KeepWithinRows(healing,
                        {kDeleteFile, "data_file_id", kDataFile, "data_file_id", "data file"});
}

}  // namespace varve
