#include "sql/dml/changed_rows.h"

#include "base/status.h"
#include "sql/query/expression.h"
#include "sql/query/query_planner.h"
#include "sql/values/literal.h"

namespace varve::sql {

OverlaidNames::OverlaidNames(const QueryNames& names,
                             std::span<const PgQuery__RangeVar* const> references, TableRef table)
    : ForwardedNames(&names), table_(std::move(table)), has_schema_(false) {
  for (const PgQuery__RangeVar* name : references) references_.insert(name->relname);
}

absl::StatusOr<TableRef> OverlaidNames::FindTable(const PgQuery__RangeVar& name) const {
  if (!references_.contains(name.relname)) return ForwardedNames::FindTable(name);
  VARVE_RETURN_IF_ERROR(CheckHasNoAt(name));
  return table_;
}

std::string OverlaidNames::SchemaOf(const PgQuery__RangeVar& name) const {
  return has_schema_ || !references_.contains(name.relname) ? ForwardedNames::SchemaOf(name) : "";
}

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

PgQuery__Node* MakeInteger(NodeArena* arena, int32_t value) {
  PgQuery__Node* node = MakeNode(arena, PG_QUERY__NODE__NODE_A_CONST);
  node->a_const = arena->Make(pg_query__a__const__init);
  node->a_const->val_case = PG_QUERY__A__CONST__VAL_IVAL;
  node->a_const->ival = arena->Make(pg_query__integer__init);
  node->a_const->ival->ival = value;
  return node;
}

PgQuery__Node* MakeColumn(NodeArena* arena, std::initializer_list<std::string_view> name) {
  std::vector<PgQuery__Node*> fields;
  for (const std::string_view part : name) fields.push_back(MakeString(arena, part));
  PgQuery__Node* node = MakeNode(arena, PG_QUERY__NODE__NODE_COLUMN_REF);
  node->column_ref = arena->Make(pg_query__column_ref__init);
  node->column_ref->location = -1;
  node->column_ref->n_fields = fields.size();
  node->column_ref->fields = arena->List(fields);
  return node;
}

PgQuery__Node* MakeCtid(NodeArena* arena, const PgQuery__RangeVar& table) {
  PgQuery__Node* node = MakeColumn(arena, {VisibleNameOf(table), kSystemCtid});
  node->column_ref->location = table.location;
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

absl::Status EvaluateAnyFor(PgQuery__Node* expression, Oid type, const StatementContext& context,
                            const ParameterValues& parameters, Row* values, size_t place) {
  VARVE_ASSIGN_OR_RETURN(const bool is_taken,
                         EvaluateFor(*expression, {type}, "", context, parameters, values, place));
  if (is_taken) return absl::OkStatus();
  NodeArena arena;
  PgQuery__SelectStmt* select = MakeSelect(&arena);
  PgQuery__Node* targets[] = {MakeTarget(&arena, expression)};
  select->n_target_list = 1;
  select->target_list = arena.List(targets);
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<GeneralQuery> query,
                         PlanQuery(*select, context, parameters.types));
  return ForEachBatch(
      *query, *parameters.values, context, [&](const ColumnBatch& batch) -> absl::Status {
        std::string scratch;
        Datum value;
        VARVE_RETURN_IF_ERROR(ConvertValue(query->columns()[0].type, batch.column(0).at(0), {type},
                                           CastContext::kAssignment, *context.format, &scratch,
                                           &value));
        values->Set(place, value);
        return absl::OkStatus();
      });
}

absl::StatusOr<ColumnBatch> ReadWholeResult(const GeneralQuery& query, const Row& parameters,
                                            const StatementContext& context) {
  std::vector<PhysicalType> types;
  for (const ResultColumn& column : query.columns()) types.push_back(PhysicalOf(column.type));
  ColumnBatch all(types);
  VARVE_RETURN_IF_ERROR(ForEachBatch(query, parameters, context, [&](const ColumnBatch& batch) {
    const size_t total = all.num_rows() + batch.num_rows();
    for (size_t i = 0; i < types.size(); ++i) {
      all.mutable_column(i).AppendRange(batch.column(i), 0, batch.num_rows());
    }
    all.SetNumRows(total);
    return absl::OkStatus();
  }));
  return all;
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
