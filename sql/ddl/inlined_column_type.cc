#include "sql/ddl/inlined_column_type.h"

#include <algorithm>
#include <cassert>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "lake/statistics/inlined_values.h"
#include "sql/ddl/new_table.h"
#include "sql/dml/changed_rows.h"
#include "sql/query/expression.h"
#include "sql/query/query_planner.h"
#include "sql/syntax/message_walk.h"
#include "sql/syntax/nodes.h"
#include "sql/transaction/temporary_table.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// The rows of the table `name`, with `value` (null: the column) at `place`, in the types of
// `columns`.
absl::StatusOr<std::vector<Row>> ReadConverted(const PgQuery__RangeVar& name,
                                               const std::vector<ResultColumn>& columns,
                                               size_t place, PgQuery__Node* value,
                                               const StatementContext& context) {
  NodeArena arena;
  std::vector<PgQuery__Node*> targets;
  std::vector<size_t> all;
  for (size_t i = 0; i < columns.size(); ++i) {
    targets.push_back(MakeTarget(
        &arena, i == place && value != nullptr ? value : MakeColumn(&arena, {columns[i].name})));
    all.push_back(i);
  }
  PgQuery__Node* from = MakeTable(&arena, name);
  PgQuery__SelectStmt* const select = MakeSelect(&arena);
  select->n_target_list = targets.size();
  select->target_list = targets.data();
  select->n_from_clause = 1;
  select->from_clause = &from;
  VARVE_ASSIGN_OR_RETURN(const auto query, PlanQuery(*select, context, {}));
  if (query->columns().size() != columns.size() || !query->parameters().empty()) {
    return NotSupported("this expression in USING");
  }
  const TemporaryTable wanted({.name = name.relname, .columns = columns});
  VARVE_ASSIGN_OR_RETURN(Assignment assignment,
                         Assignment::Make(query->columns(), targets, wanted, all, context));
  std::vector<Row> rows;
  VARVE_RETURN_IF_ERROR(ForEachBatch(*query, Row(), context, [&](ColumnBatch& batch) {
    for (size_t r = 0; r < batch.num_rows(); ++r) {
      Row& row = rows.emplace_back(columns.size());
      for (const size_t i : all) VARVE_RETURN_IF_ERROR(assignment.Convert(batch, i, r, &row, i));
    }
    return absl::OkStatus();
  }));
  return rows;
}

// A function that returns a set would add or remove rows.
bool HaveSameRows(const std::vector<Row>& before, const std::vector<Row>& after, size_t converted) {
  return std::ranges::equal(before, after, [converted](const Row& one, const Row& other) {
    for (size_t i = 0; i < one.size(); ++i) {
      if (i != converted && one[i] != other[i]) return false;
    }
    return true;
  });
}

// PostgreSQL evaluates every USING of a statement on the old row, while these run one by one.
bool ReadsOnly(std::string_view column, const PgQuery__Node& value) {
  return !AnyMessage<PgQuery__ColumnRef>(
      value.base, pg_query__column_ref__descriptor, [&](const PgQuery__ColumnRef& read) {
        return read.n_fields != 1 || read.fields[0]->node_case != PG_QUERY__NODE__NODE_STRING ||
               StringOf(read.fields[0]) != column;
      });
}

}  // namespace

absl::StatusOr<RelationRef> AlterInlinedColumnType(const LakeTable& table,
                                                   const PgQuery__RangeVar& name,
                                                   const PgQuery__AlterTableCmd& command,
                                                   const DefinitionContext& context) {
  assert(command.subtype == PG_QUERY__ALTER_TABLE_TYPE__AT_AlterColumnType);
  const RelationRef& relation = table.relation();
  const PgQuery__ColumnDef& definition = *command.def->column_def;
  const std::optional<size_t> found = relation->columns.Find(TextOf(command.name));
  if (!found.has_value()) {
    return MakeError(sqlstate::kUndefinedColumn,
                     StrCat("column \"", command.name, "\" does not exist"));
  }
  const size_t place = *found;
  if (!IsInlinedRowsRelation(*relation) || !relation->in_payload[place] || relation->declared_key ||
      !std::ranges::equal(table.columns(), relation->columns.columns(), {}, &ResultColumn::name,
                          &ColumnSchema::name)) {
    return NotSupported("ALTER COLUMN TYPE, except of a user's column of inlined rows,");
  }
  if (definition.coll_clause != nullptr ||
      (definition.raw_default != nullptr && !ReadsOnly(command.name, *definition.raw_default))) {
    return NotSupported("ALTER COLUMN TYPE with COLLATE, or with another column in USING,");
  }
  std::vector<ResultColumn> shown = table.columns();
  VARVE_ASSIGN_OR_RETURN(shown[place].type, ResolveType(*definition.type_name, context.statement));
  VARVE_ASSIGN_OR_RETURN(
      const std::vector<Row> rows,
      ReadConverted(name, shown, place, definition.raw_default, context.statement));
  VARVE_ASSIGN_OR_RETURN(const std::vector<Row> old_rows,
                         ReadConverted(name, table.columns(), place, nullptr, context.statement));
  if (!HaveSameRows(old_rows, rows, place))
    return NotSupported("a USING that changes the set of rows");
  std::vector<ColumnSchema> stored = relation->columns.columns();
  stored[place] = StoredColumn(shown[place], !stored[place].nullable, context);
  RowTransaction& transaction = table.transaction()->rows;
  VARVE_RETURN_IF_ERROR(transaction.DropRelation(relation));
  VARVE_ASSIGN_OR_RETURN(RelationRef altered,
                         transaction.CreateRelation(relation->name, std::move(stored), {}));
  LakeTable rewritten(table.transaction(), altered, std::nullopt);
  if (!std::ranges::equal(rewritten.columns(), shown, {}, &ResultColumn::type,
                          &ResultColumn::type)) {
    return NotSupported(StrCat("an inlined column of type ", FormatType(shown[place].type)));
  }
  for (const Row& row : rows) VARVE_RETURN_IF_ERROR(rewritten.Insert(row.values()));
  return altered;
}

}  // namespace varve::sql
