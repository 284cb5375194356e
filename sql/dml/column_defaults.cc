#include "sql/dml/column_defaults.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "sql/dml/changed_rows.h"
#include "sql/query/expression.h"
#include "sql/query/query_planner.h"
#include "sql/syntax/deparse.h"
#include "sql/syntax/nodes.h"
#include "sql/tables/system/definition_text.h"
#include "sql/values/literal.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

namespace {

// How many rows a query is asked for at once, where an expression needs one.
constexpr size_t kRowsAtOnce = 1000;

bool HasSubquery(std::string_view expression) {
  SqlLexer lexer(expression);
  for (SqlToken token = lexer.Next(); token.kind != SqlToken::Kind::kEnd; token = lexer.Next()) {
    if (token.IsWord("select")) return true;
  }
  return false;
}

bool IsNullConstant(const PgQuery__Node& node) {
  return node.node_case == PG_QUERY__NODE__NODE_A_CONST && node.a_const->isnull;
}

bool IsStringConstant(const PgQuery__Node& node) {
  return node.node_case == PG_QUERY__NODE__NODE_A_CONST &&
         node.a_const->val_case == PG_QUERY__A__CONST__VAL_SVAL;
}

// Whether the session's time zone or date order decides on the value of the expression.
bool IsTimeConstant(const PgQuery__Node& node, Oid type) {
  const bool is_cast = node.node_case == PG_QUERY__NODE__NODE_TYPE_CAST;
  return IsStringConstant(is_cast ? *node.type_cast->arg : node) &&
         (type == kDateOid || type == kTimestampOid || type == kTimestampTzOid ||
          type == kTimeTzOid);
}

// Puts its schema before each sequence of nextval, since a writer may have another search path.
std::string WithSchemasOfSequences(std::string expression, const QueryNames& names) {
  std::vector<SequenceName> sequences = SequenceNamesIn(expression);
  std::ranges::reverse(sequences);
  for (SequenceName& sequence : sequences) {
    PgQuery__RangeVar name = PG_QUERY__RANGE_VAR__INIT;
    name.relname = sequence.name.data();
    name.location = -1;
    const std::string schema = sequence.schema.empty() ? names.SchemaOf(name) : "";
    if (schema.empty()) continue;
    expression.replace(sequence.begin, sequence.end - sequence.begin,
                       QuoteSqlString(StrCat(QuoteName(schema), ".", QuoteName(sequence.name))));
  }
  return expression;
}

}  // namespace

absl::StatusOr<std::string> DeparseExpression(const PgQuery__Node& expression) {
  NodeArena arena;
  PgQuery__Node* targets[] = {MakeTarget(&arena, const_cast<PgQuery__Node*>(&expression))};
  PgQuery__Node* select = MakeNode(&arena, PG_QUERY__NODE__NODE_SELECT_STMT);
  select->select_stmt = MakeSelect(&arena);
  select->select_stmt->n_target_list = 1;
  select->select_stmt->target_list = arena.List(targets);
  VARVE_ASSIGN_OR_RETURN(std::string text, Deparse(*select));
  text.erase(0, std::string_view("SELECT ").size());
  return text;
}

absl::StatusOr<std::string> DefaultTextOf(const PgQuery__Node& expression,
                                          const ResultColumn& column,
                                          const StatementContext& context) {
  if (IsNullConstant(expression)) return std::string();
  VARVE_ASSIGN_OR_RETURN(std::string text, DeparseExpression(expression));
  if (HasSubquery(text)) {
    return MakeError(sqlstate::kFeatureNotSupported, "cannot use subquery in DEFAULT expression");
  }
  Row value(1);
  VARVE_ASSIGN_OR_RETURN(const bool is_taken,
                         EvaluateFor(expression, {column.type.oid}, column.name, context,
                                     ParameterValues(), &value, 0));
  if (!is_taken) {
    // An aggregate cannot stand beside a column.
    VARVE_ASSIGN_OR_RETURN(
        const std::shared_ptr<const SyntaxTree> tree,
        SyntaxTree::Parse(StrCat("SELECT ", text,
                                 ", \"a row\" FROM pg_catalog.generate_series(1, 2) "
                                 "AS rows(\"a row\")")));
    const absl::StatusOr<std::unique_ptr<GeneralQuery>> query =
        PlanQuery(*tree->statements()[0]->stmt->select_stmt, context, {});
    const std::string state = query.ok() ? "" : SqlErrorOf(query.status()).state;
    if (state == sqlstate::kUndefinedColumn) {
      return MakeError(sqlstate::kFeatureNotSupported,
                       "cannot use column reference in DEFAULT expression");
    }
    if (state == sqlstate::kGroupingError) {
      return MakeError(state, "aggregate functions are not allowed in DEFAULT expressions");
    }
    VARVE_RETURN_IF_ERROR(query.status());
    const PgType& type = (*query)->columns()[0].type;
    if (!HasCast(type.oid, column.type.oid, CastContext::kAssignment)) {
      return NoAssignmentCast(column.name, column.type, type, 0);
    }
  }
  const bool is_time = is_taken && IsTimeConstant(expression, column.type.oid);
  if (is_time) {
    text.clear();
    AppendValueText(column.type, value[0], *context.format, &text);
    text = QuoteSqlString(text);
  }
  if (is_time || IsStringConstant(expression))
    StrAppend(&text, "::", FormatType({column.type.oid}));
  return WithSchemasOfSequences(std::move(text), *context.names);
}

// The values of one column.
class ColumnDefaults::Source {
 public:
  Source(const WritableTable& table, size_t column, const StatementContext& context)
      : table_(table), column_(column), context_(context) {}

  absl::Status Set(Row* row) {
    if (!expression_.has_value()) {
      VARVE_ASSIGN_OR_RETURN(text_, table_.default_expression(column_));
      VARVE_ASSIGN_OR_RETURN(expression_, DefaultExpression::Parse(text_));
    }
    if (expression_->node == nullptr) return absl::OkStatus();
    if (!needs_query_) {
      const ResultColumn& column = table_.columns()[column_];
      static const Row& no_parameters = *new Row;
      VARVE_ASSIGN_OR_RETURN(const bool is_taken,
                             EvaluateFor(*expression_->node, column.type, column.name, context_,
                                         {.values = &no_parameters}, row, column_));
      if (is_taken) return absl::OkStatus();
      needs_query_ = true;
    }
    if (next_ == values_.size()) VARVE_RETURN_IF_ERROR(Ask());
    row->Set(column_, values_[next_++][0]);
    return absl::OkStatus();
  }

 private:
  // Asks for the values of the next rows.
  absl::Status Ask() {
    VARVE_ASSIGN_OR_RETURN(
        const std::shared_ptr<const SyntaxTree> tree,
        SyntaxTree::Parse(
            StrCat("SELECT ", text_, " FROM pg_catalog.generate_series(1, ", kRowsAtOnce, ")")));
    const PgQuery__SelectStmt& select = *tree->statements()[0]->stmt->select_stmt;
    VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<GeneralQuery> query,
                           PlanQuery(select, context_, {}));
    const size_t columns[] = {column_};
    VARVE_ASSIGN_OR_RETURN(
        Assignment assignment,
        Assignment::Make(query->columns(), ListOf(select.n_target_list, select.target_list), table_,
                         columns, context_));
    values_.clear();
    next_ = 0;
    VARVE_RETURN_IF_ERROR(ForEachBatch(*query, Row(), context_, [&](const ColumnBatch& batch) {
      for (size_t r = 0; r < batch.num_rows(); ++r) {
        VARVE_RETURN_IF_ERROR(assignment.Convert(batch, 0, r, &values_.emplace_back(1), 0));
      }
      return absl::OkStatus();
    }));
    return values_.empty() ? absl::InternalError("a default has no value") : absl::OkStatus();
  }

  const WritableTable& table_;
  const size_t column_;
  const StatementContext& context_;
  std::string text_;
  std::optional<DefaultExpression> expression_;
  bool needs_query_ = false;
  std::vector<Row> values_;  // of a query
  size_t next_ = 0;
};

ColumnDefaults::ColumnDefaults(const WritableTable& table, const StatementContext& context)
    : table_(table), context_(context), sources_(table.columns().size()) {}

ColumnDefaults::~ColumnDefaults() = default;

absl::Status ColumnDefaults::LeaveOut(std::span<const size_t> given) {
  left_out_.clear();
  for (size_t column = 0; column < sources_.size(); ++column) {
    if (std::find(given.begin(), given.end(), column) != given.end()) continue;
    VARVE_ASSIGN_OR_RETURN(const std::string expression, table_.default_expression(column));
    if (!expression.empty()) left_out_.push_back(column);
  }
  return absl::OkStatus();
}

absl::Status ColumnDefaults::SetLeftOut(Row* row) {
  for (const size_t column : left_out_) VARVE_RETURN_IF_ERROR(Set(column, row));
  return absl::OkStatus();
}

absl::Status ColumnDefaults::Set(size_t column, Row* row) {
  if (sources_[column] == nullptr) {
    sources_[column] = std::make_unique<Source>(table_, column, context_);
  }
  return sources_[column]->Set(row);
}

}  // namespace varve::sql
