#include "refs/merge/object_definition.h"

#include <array>
#include <cassert>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "lake/access/row_delta.h"
#include "lake/definitions.h"
#include "refs/merge/object_changes.h"
#include "relations/ownership.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

constexpr auto kIdentityColumns = std::to_array<std::string_view>(
    {"begin_snapshot", "end_snapshot", "schema_id", "parent_schema_id", "table_id", "view_id",
     "macro_id", "object_id", "partition_id", "sort_id", "schema_uuid", "table_uuid", "view_uuid",
     "path", "path_is_relative"});

// The rows whose `column` has this value.
absl::StatusOr<std::vector<Row>> ReadPart(const ReadView& view, RelationId part,
                                          std::string_view column, const Datum& value) {
  std::vector<Row> found;
  const RelationRef relation = view.relations().FindById(part);
  if (relation->absent) return found;
  const size_t position = *relation->columns.Find(column);
  ScanOptions options;
  if (relation->handle.front() == position) options.key_prefix = {value};
  VARVE_ASSIGN_OR_RETURN(RowReader rows, RowReader::Open(view, relation, std::move(options)));
  while (rows.valid()) {
    if (rows.value(position) == value) found.push_back(rows.Copy());
    VARVE_RETURN_IF_ERROR(rows.Next());
  }
  return found;
}

void AddToDefinition(RelationId part, std::vector<Row> rows, ObjectDefinition* definition) {
  const RelationSchema& relation = *BuiltinRelationById(part);
  for (Row& row : rows) {
    row = WithoutIdentity(relation, std::move(row));
    if (HoldsComments(part)) {
      const std::string key = KeyOfComment(relation, row);
      definition->comments[key] = std::move(row);
    } else {
      definition->layout[part].push_back(std::move(row));
    }
  }
}

// A partitioning or a sort order is represented by its keys, of which RESET leaves none.
absl::Status ReadParts(const ReadView& view, const Datum& object, ObjectDefinition* definition) {
  for (const Ownership& part : PartsOf(definition->relation)) {
    const RelationId id = part.relation;
    if (!IsPartOfDefinition(*BuiltinRelationById(id)) && id != kMacroImpl && id != kMacroParameters)
      continue;
    VARVE_ASSIGN_OR_RETURN(std::vector<Row> rows, ReadPart(view, id, part.column, object));
    if (id != kPartitionInfo && id != kSortInfo) {
      AddToDefinition(id, std::move(rows), definition);
      continue;
    }
    const RelationId keys = id == kPartitionInfo ? kPartitionColumn : kSortExpression;
    const std::string_view column = id == kPartitionInfo ? "partition_id" : "sort_id";
    for (const Row& row : rows) {
      VARVE_ASSIGN_OR_RETURN(
          std::vector<Row> of_row,
          ReadPart(view, keys, column, ColumnOf(*BuiltinRelationById(id), row, column)));
      AddToDefinition(keys, std::move(of_row), definition);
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
  if (!layout.contains(kColumn)) return columns;
  for (const Row& row : layout.at(kColumn)) {
    columns[IdOf(*BuiltinRelationById(kColumn), row, "column_id").value_or(-1)] = row;
  }
  return columns;
}

// DuckDB also marks the fields that it retypes, but checks only columns.
std::set<int64_t> ObjectDefinition::NotNullColumns() const {
  const RelationSchema& columns = *BuiltinRelationById(kColumn);
  std::set<int64_t> ids;
  for (const auto& [id, row] : Columns()) {
    if (ColumnOf(columns, row, "parent_column").is_null() &&
        ColumnOf(columns, row, "nulls_allowed") == Datum::Bool(false)) {
      ids.insert(id);
    }
  }
  return ids;
}

std::optional<Row> ObjectDefinition::Comment(const std::string& key) const {
  const auto found = comments.find(key);
  return found == comments.end() ? std::nullopt : std::optional(found->second);
}

Row WithoutIdentity(const RelationSchema& relation, Row row) {
  for (const std::string_view name : kIdentityColumns) {
    if (const std::optional<size_t> column = relation.columns.Find(name)) row.Set(*column, Datum());
  }
  return row;
}

bool HoldsLayout(const RelationSchema& relation) {
  return (IsPartOfDefinition(relation) && !HoldsComments(relation.id)) ||
         relation.id == kPartitionColumn || relation.id == kSortExpression;
}

std::string KeyOfComment(const RelationSchema& relation, const Row& row) {
  assert(HoldsComments(relation.id));
  const std::string column = relation.id == kColumnTag
                                 ? StrCat(IdOf(relation, row, "column_id").value_or(-1))
                             : relation.id == kViewColumnTag ? TextOf(relation, row, "column_name")
                                                             : "";
  return QuotePath(NamePath{column, TextOf(relation, row, "key")});
}

absl::StatusOr<ObjectDefinition> ReadDefinition(const ReadView& view, int64_t object) {
  ObjectDefinition definition;
  VARVE_ASSIGN_OR_RETURN(const std::optional<Naming> naming, LastNaming(view, object));
  if (!naming.has_value() || !naming->is_live) return definition;
  VARVE_ASSIGN_OR_RETURN(std::optional<VersionedRow> row,
                         LastVersion(view, naming->relation, object));
  definition.relation = naming->relation;
  VARVE_ASSIGN_OR_RETURN(definition.space, SpaceOf(view, {naming->relation, object}));
  definition.naming =
      WithoutIdentity(*BuiltinRelationById(naming->relation), std::move(row->values));
  VARVE_ASSIGN_OR_RETURN(definition.path, NamesOfNaming(view, *naming));
  VARVE_RETURN_IF_ERROR(ReadParts(view, Datum::Int64(object), &definition));
  return definition;
}

absl::StatusOr<ObjectDefinition> ReadNamesake(const ReadView& view, const NameIndex& names,
                                              const ObjectDefinition& like) {
  assert(like.exists());
  const std::optional<NamedObject> holder = names.FindByPath(like.space, like.path);
  return holder.has_value() ? ReadDefinition(view, holder->id) : ObjectDefinition();
}

std::string FindReplacedColumn(const ObjectDefinition& known, const ObjectDefinition& now) {
  const std::map<int64_t, Row> old_columns = known.Columns();
  const std::map<int64_t, Row> new_columns = now.Columns();
  std::map<std::string, int64_t> ids;
  for (const auto& [id, row] : new_columns)
    ids[AsciiStrToLower(PathOfColumn(new_columns, id))] = id;
  for (const auto& [id, row] : old_columns) {
    std::string path = PathOfColumn(old_columns, id);
    const auto found = ids.find(AsciiStrToLower(path));
    if (found != ids.end() && found->second != id) return path;
  }
  return "";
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
