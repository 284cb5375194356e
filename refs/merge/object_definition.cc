#include "refs/merge/object_definition.h"

#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "lake/access/row_delta.h"
#include "lake/definitions.h"
#include "relations/ownership.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

Row WithoutInterval(const RelationSchema& relation, Row row) {
  row.Set(*relation.begin_column, Datum());
  row.Set(*relation.end_column, Datum());
  return row;
}

absl::StatusOr<std::vector<Row>> ReadPart(const ReadView& view, const Ownership& part,
                                          int64_t object) {
  std::vector<Row> found;
  const RelationRef relation = view.relations().FindById(part.relation);
  if (relation->absent) return found;
  ScanOptions options;
  if (part.is_keyed_by_owner) options.key_prefix = {Datum::Int64(object)};
  VARVE_ASSIGN_OR_RETURN(RowReader rows, RowReader::Open(view, relation, std::move(options)));
  const size_t owner = *OwnerColumnOf(*relation);
  while (rows.valid()) {
    if (rows.Int(owner, -1) == object) found.push_back(WithoutInterval(*relation, rows.Copy()));
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  return found;
}

// RESET PARTITIONED BY leaves a partitioning without keys.
absl::Status ReplacePartitioningByKeys(const ReadView& view, ObjectDefinition* table) {
  const RelationRef keys = view.relations().FindById(kPartitionColumn);
  const size_t id = *keys->columns.Find("partition_id");
  for (const Row& partitioning : std::exchange(table->parts[kPartitionInfo], {})) {
    const Datum wanted =
        ColumnOf(*BuiltinRelationById(kPartitionInfo), partitioning, "partition_id");
    VARVE_ASSIGN_OR_RETURN(RowReader rows, RowReader::Open(view, keys, ScanOptions()));
    while (rows.valid()) {
      if (rows.value(id) == wanted)
        table->parts[kPartitionColumn].emplace_back(rows.Copy()).Set(id, Datum());
      VARVE_RETURN_IF_ERROR(rows.Next());
    }
  }
  return absl::OkStatus();
}

// "address.city"
std::string PathOfColumn(const std::map<int64_t, Row>& columns, int64_t id) {
  const RelationSchema& relation = *BuiltinRelationById(kColumn);
  const Row& row = columns.at(id);
  const int64_t parent = IdOf(relation, row, "parent_column").value_or(-1);
  const std::string name = TextOf(relation, row, "column_name");
  return parent < id && columns.contains(parent) ? StrCat(PathOfColumn(columns, parent), ".", name)
                                                 : name;
}

}  // namespace

std::map<int64_t, Row> ObjectDefinition::Columns() const {
  std::map<int64_t, Row> columns;
  if (!parts.contains(kColumn)) return columns;
  for (const Row& row : parts.at(kColumn)) {
    columns[IdOf(*BuiltinRelationById(kColumn), row, "column_id").value_or(-1)] = row;
  }
  return columns;
}

// DuckDB also marks the fields that it retypes, but checks only columns.
std::set<int64_t> ObjectDefinition::NotNullColumns() const {
  const RelationSchema& relation = *BuiltinRelationById(kColumn);
  std::set<int64_t> ids;
  for (const auto& [id, row] : Columns()) {
    if (ColumnOf(relation, row, "parent_column").is_null() &&
        ColumnOf(relation, row, "nulls_allowed") == Datum::Bool(false)) {
      ids.insert(id);
    }
  }
  return ids;
}

absl::StatusOr<ObjectDefinition> ReadDefinition(const ReadView& view, int64_t object) {
  ObjectDefinition definition;
  const Datum key = Datum::Int64(object);
  for (const ObjectColumns& of : ObjectRelations()) {
    const RelationRef relation = view.relations().FindById(of.relation);
    VARVE_ASSIGN_OR_RETURN(std::optional<VersionedRow> row, view.Get(*relation, {&key, 1}));
    if (!row.has_value()) continue;
    definition.naming = WithoutInterval(*relation, std::move(row->values));
    for (const Ownership& part : VersionedPartsOf(of.relation)) {
      if (!IsPartOfDefinition(*BuiltinRelationById(part.relation))) continue;
      VARVE_ASSIGN_OR_RETURN(definition.parts[part.relation], ReadPart(view, part, object));
    }
    if (of.relation == kTable) VARVE_RETURN_IF_ERROR(ReplacePartitioningByKeys(view, &definition));
    break;
  }
  return definition;
}

std::string DescribeColumnChanges(const ObjectDefinition& before, const ObjectDefinition& after) {
  if (!before.exists() || !after.exists()) return "";
  const RelationSchema& relation = *BuiltinRelationById(kColumn);
  const std::map<int64_t, Row> old_columns = before.Columns();
  const std::map<int64_t, Row> new_columns = after.Columns();
  std::vector<std::string> changes;
  for (auto [id, old] : old_columns) {
    if (!new_columns.contains(id)) {
      changes.push_back("dropped " + PathOfColumn(old_columns, id));
      continue;
    }
    const Row& now = new_columns.at(id);
    const std::string path = PathOfColumn(new_columns, id);
    const NamedValue name{"column_name", ColumnOf(relation, now, "column_name")};
    if (ColumnOf(relation, old, name.column) != name.value) {
      changes.push_back(StrCat("renamed ", PathOfColumn(old_columns, id), " to ", path));
      SetColumn(relation, name, &old);
    }
    if (old != now) changes.push_back("altered " + path);
  }
  for (const auto& [id, now] : new_columns) {
    if (!old_columns.contains(id)) changes.push_back("added " + PathOfColumn(new_columns, id));
  }
  return StrJoin(changes, "; ");
}

}  // namespace varve
