#include "sql/changed_rows.h"

#include "base/status.h"
#include "sql/query_planner.h"
#include "sql/values/literal.h"

namespace varve::sql {

PgQuery__Node* MakeNode(NodeArena* arena, PgQuery__Node__NodeCase node_case) {
  PgQuery__Node* node = arena->Make(pg_query__node__init);
  node->node_case = node_case;
  return node;
}

PgQuery__Node* MakeTarget(NodeArena* arena, PgQuery__Node* value) {
  PgQuery__Node* node = MakeNode(arena, PG_QUERY__NODE__NODE_RES_TARGET);
  node->res_target = arena->Make(pg_query__res_target__init);
  node->res_target->val = value;
  return node;
}

PgQuery__Node* MakeString(NodeArena* arena, std::string_view text) {
  PgQuery__Node* node = MakeNode(arena, PG_QUERY__NODE__NODE_STRING);
  node->string = arena->Make(pg_query__string__init);
  node->string->sval = arena->Text(text);
  return node;
}

PgQuery__Node* MakeTable(NodeArena* arena, const PgQuery__RangeVar& name) {
  PgQuery__Node* node = MakeNode(arena, PG_QUERY__NODE__NODE_RANGE_VAR);
  node->range_var = arena->Copy(name);
  return node;
}

PgQuery__SelectStmt* MakeSelect(NodeArena* arena) {
  PgQuery__SelectStmt* select = arena->Make(pg_query__select_stmt__init);
  select->op = PG_QUERY__SET_OPERATION__SETOP_NONE;
  select->limit_option = PG_QUERY__LIMIT_OPTION__LIMIT_OPTION_DEFAULT;
  return select;
}

absl::StatusOr<Assignment> Assignment::Make(std::span<const ResultColumn> from,
                                            std::span<PgQuery__Node* const> targets,
                                            const WritableTable& table,
                                            std::span<const size_t> columns,
                                            const StatementContext& context) {
  Assignment assignment;
  for (size_t i = 0; i < columns.size(); ++i) {
    const PgType to = table.columns()[columns[i]].type;
    PgType type = from[i].type;
    // A quoted constant takes the type of its column.
    if (targets.size() == from.size()) {
      const PgQuery__Node& value = *targets[i]->res_target->val;
      if (value.node_case == PG_QUERY__NODE__NODE_A_CONST && type.oid == kTextOid) {
        type = {kUnknownOid};
      }
    }
    if (!HasCast(type.oid, to.oid, CastContext::kAssignment)) {
      return NoAssignmentCast(table.columns()[columns[i]].name, to, type, 0);
    }
    assignment.from_.push_back(type);
    assignment.to_.push_back(to);
  }
  assignment.format_ = context.format;
  return assignment;
}

absl::Status Assignment::ConvertAt(const ColumnBatch& batch, size_t at, size_t i, size_t row,
                                   Row* values, size_t place) {
  const Datum value = batch.column(at).at(row);
  if (from_[i] == to_[i] || value.is_null()) {
    values->Set(place, value);
    return absl::OkStatus();
  }
  Datum converted;
  VARVE_RETURN_IF_ERROR(ConvertValue(from_[i], value, to_[i], CastContext::kAssignment, *format_,
                                     &scratch_, &converted));
  values->Set(place, converted);
  return absl::OkStatus();
}

absl::StatusOr<int64_t> InsertResultOf(const GeneralQuery& query, const Row& parameters,
                                       const StatementContext& context, WritableTable* table) {
  int64_t count = 0;
  Row row(table->columns().size());
  VARVE_RETURN_IF_ERROR(ForEachBatch(query, parameters, context, [&](const ColumnBatch& batch) {
    for (size_t r = 0; r < batch.num_rows(); ++r, ++count) {
      for (size_t i = 0; i < row.size(); ++i) row.SetBorrowed(i, batch.column(i).at(r));
      VARVE_RETURN_IF_ERROR(table->Insert(row.values()));
    }
    return absl::OkStatus();
  }));
  return count;
}

}  // namespace varve::sql
