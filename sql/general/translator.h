// A SELECT as PostgreSQL means it, written so that DuckDB does the same.
//
// Names and types are resolved here, by PostgreSQL's rules, from the statement's tree alone. What
// comes out is a text in which every relation is a call of varve_scan, every column has a number
// for a name, and every operator and function is the one of DuckDB, or of C++, that gives
// PostgreSQL's answer for these types (function_rules.h, operator_translation.cc).
//
// Thread-safety: none; a translator serves one statement.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/status/statusor.h"
#include "sql/general/coercion.h"
#include "sql/general/expression.h"
#include "sql/general/general_engine.h"
#include "sql/general/scope.h"
#include "sql/general/translation_budget.h"
#include "sql/tables/scan_conditions.h"

namespace varve::sql {

// One relation of the statement, with what its conditions ask of it.
struct TranslatedSource {
  TableRef table;
  // Conditions whose rows alone matter; `is_padded`: the relation may be filled up with NULLs by an
  // outer join before they are checked.
  struct Condition {
    const PgQuery__Node* node = nullptr;
    bool is_padded = false;
    // Columns of other tables that are equal to one of this, which conditions on them are true of,
    // too.
    std::vector<std::pair<ScanColumn, size_t>> equal;
  };
  std::vector<Condition> conditions;
  // What refers to begin and end of a versioned table in conditions. DuckDB has columns of their
  // own for these (scan_function.cc): where conditions say nothing but "visible at S", nobody has
  // to read begins and ends for them.
  std::vector<const PgQuery__ColumnRef*> lifetime_references;
};

struct TranslatedQuery {
  std::string sql;  // with kRunMark in it
  std::vector<ResultColumn> columns;
  std::vector<Oid> parameters;
  // What $1, $2, … of `sql` are, by their places in `parameters`: DuckDB wants all numbers up to
  // the last one, and a statement need not have them.
  std::vector<size_t> bound;
  std::vector<TranslatedSource> sources;
  std::vector<TableRef> views;  // whose trees the conditions may be in
  // What the columns in conditions are: the source and its column.
  absl::flat_hash_map<const PgQuery__ColumnRef*, ScanColumn> references;
};

// " ASC NULLS LAST": always said, as both have defaults of their own.
std::string_view Direction(const PgQuery__SortBy& sort);

class Translator {
 public:
  Translator(const QueryNames& names, std::span<const Oid> parameter_types);

  // Errors: those of PostgreSQL, with their SQLSTATE and position.
  absl::StatusOr<TranslatedQuery> Translate(const PgQuery__SelectStmt& select);

 private:
  struct Output {
    std::string_view name;
    Expression value;  // its type and form; its text only where it is not a column of a subquery
  };
  struct Query {
    std::string sql;  // whose columns are c0, c1, …
    std::vector<Output> outputs;
    // Empty where a condition on the result is none on the tables: behind a LIMIT.
    ScannedTables tables = {};
  };
  // What a query's columns are to become: other arms of a UNION, the left side of IN. 0: as they
  // are.
  using Wanted = std::span<const PgType>;

  // --- select_translation.cc, set_translation.cc
  absl::StatusOr<Query> TranslateQuery(const PgQuery__SelectStmt& select, Scope* outer,
                                       Wanted wanted = {});
  absl::StatusOr<Query> TranslateSelect(const PgQuery__SelectStmt& select, Scope* scope,
                                        Wanted wanted);
  absl::StatusOr<Query> TranslateValues(const PgQuery__SelectStmt& select, Scope* scope,
                                        Wanted wanted);
  absl::StatusOr<Query> TranslateSetOperation(const PgQuery__SelectStmt& select, Scope* scope,
                                              Wanted wanted);
  // Applies one set operation to its translated left side.
  absl::StatusOr<Query> AddArm(Query left, const PgQuery__SelectStmt& select, Scope* scope,
                               Wanted wanted, bool is_last);
  absl::StatusOr<Query> FitArm(Query query, const PgQuery__SelectStmt& arm, Scope* scope,
                               Wanted wanted);
  absl::StatusOr<std::string> TranslateWith(const PgQuery__WithClause& with, Scope* scope);
  absl::StatusOr<NamedQuery> TranslateRecursive(const PgQuery__CommonTableExpr& named, Scope* scope,
                                                std::string* sql);
  absl::StatusOr<std::vector<Output>> TranslateTargets(const PgQuery__SelectStmt& select,
                                                       Scope* scope, Wanted wanted);
  absl::Status AddStar(const PgQuery__ColumnRef& star, Scope* scope, std::vector<Output>* outputs);
  absl::StatusOr<std::string> TranslateGroups(const PgQuery__SelectStmt& select, Scope* scope);
  absl::Status NameGroups(bool has_sets, Scope* scope);
  absl::StatusOr<std::string> TranslateGroup(const PgQuery__Node& node,
                                             const PgQuery__SelectStmt& select, Scope* scope);
  // ORDER BY, LIMIT and OFFSET. `by_place`: the query is a set operation, of which only the outputs
  // can be named.
  absl::StatusOr<std::string> TranslateOrder(const PgQuery__SelectStmt& select, Scope* scope,
                                             std::span<const Output> outputs, bool by_place);
  absl::StatusOr<std::string> TranslateLimit(const PgQuery__SelectStmt& select, std::string order,
                                             Scope* scope, bool returns_set);
  absl::Status CheckGrouping(const Scope& scope, std::span<const Output> outputs);
  bool GroupsByKey(const Scope& scope, const PgQuery__ColumnRef& column);
  // A value as a query gives it. What is of no type yet becomes a text, but stays unknown: another
  // arm of a UNION may give it a type.
  absl::StatusOr<Expression> Finish(Expression value, const PgType* wanted);

  // --- from_translation.cc
  absl::StatusOr<FromItem> TranslateFrom(std::span<PgQuery__Node* const> items, Scope* scope);
  absl::StatusOr<FromItem> TranslateFromItem(const PgQuery__Node& item, Scope* scope);
  absl::StatusOr<FromItem> TranslateRelation(const PgQuery__RangeVar& name, Scope* scope);
  absl::StatusOr<FromItem> TranslateView(const TableRef& view, const PgQuery__RangeVar& name);
  absl::StatusOr<FromItem> TranslateSubquery(const PgQuery__RangeSubselect& subquery, Scope* scope);
  absl::StatusOr<FromItem> TranslateFunction(const PgQuery__RangeFunction& function, Scope* scope);
  absl::StatusOr<FromItem> TranslateJoin(const PgQuery__JoinExpr& join, Scope* scope);
  absl::Status MergeColumns(const PgQuery__JoinExpr& join, const FromItem& left,
                            const FromItem& right, std::string* condition, FromItem* joined);
  FromItem ScanOf(TableRef table, std::string_view name, const PgQuery__Alias* alias);
  FromItem RelationOf(std::string sql, std::vector<ScopeColumn> columns, std::string_view name,
                      const PgQuery__Alias* alias);
  std::vector<ScopeColumn> ColumnsOf(std::span<const Output> outputs);
  // The relation of a subquery, whose columns may be those of tables.
  FromItem RelationOf(const Query& query, std::string sql, std::vector<ScopeColumn> columns,
                      std::string_view name, const PgQuery__Alias* alias);

  // --- condition_placement.cc
  // The column of a table that this text of a value stands for.
  std::optional<ScanColumn> ScanColumnOf(std::string_view sql) const;
  Oid TypeOf(const ScanColumn& column) const;
  // What a condition says to be equal.
  std::vector<EqualColumns> EqualIn(const PgQuery__Node& condition) const;
  void AddEqual(const ScanColumn& a, const ScanColumn& b, std::vector<EqualColumns>* equal) const;
  // Hands conditions on to the scans they may speak of; `equal`: columns that are where it is true.
  void AddConditions(const PgQuery__Node& condition, std::span<const ScannedTables::Scan> scans,
                     std::span<const EqualColumns> equal);

  // --- expression_translation.cc, subquery_translation.cc, column_translation.cc
  absl::StatusOr<Expression> TranslateExpression(const PgQuery__Node* node, Scope* scope);
  absl::StatusOr<Expression> TranslateNode(const PgQuery__Node& node, Scope* scope);
  // Notes the subqueries in a condition of which only matters whether they are true, not whether
  // they are false or NULL.
  void NoteTruths(const PgQuery__Node& condition);
  absl::StatusOr<std::string> TranslateCondition(const PgQuery__Node* node, Scope* scope,
                                                 std::string_view what);
  // The same of WHERE and ON, whose rows may be those of tables.
  absl::StatusOr<std::string> TranslateRowCondition(const PgQuery__Node& node, Scope* scope,
                                                    std::string_view what);
  absl::StatusOr<Expression> TranslateConstant(const PgQuery__AConst& constant);
  absl::StatusOr<Expression> TranslateColumn(const PgQuery__ColumnRef& column, Scope* scope);
  absl::StatusOr<Expression> TranslateParameter(const PgQuery__ParamRef& parameter);
  absl::StatusOr<Expression> TranslateCase(const PgQuery__CaseExpr& node, Scope* scope);
  absl::StatusOr<Expression> TranslateSubLink(const PgQuery__SubLink& link, Scope* scope);
  absl::StatusOr<Expression> TranslateArray(const PgQuery__AArrayExpr& array, Scope* scope);
  absl::StatusOr<Expression> TranslateIndirection(const PgQuery__AIndirection& node, Scope* scope);
  absl::StatusOr<Expression> TranslateValueFunction(const PgQuery__SQLValueFunction& function);
  absl::StatusOr<std::vector<Expression>> TranslateList(std::span<PgQuery__Node* const> nodes,
                                                        Scope* scope);
  // Coerces all to their common type, and gives that.
  absl::StatusOr<PgType> Unify(std::vector<Expression>* expressions, std::string_view what);
  // The same for the type in which Compare takes the first and each other, which have one type.
  absl::Status UnifyToCompare(std::vector<Expression>* operands);
  // Whether the first is among the others, once these have `type`.
  absl::StatusOr<Expression> TestList(std::vector<Expression> operands, Oid type);
  void ReferToLifetime(const ScopeColumn& column, const ScanColumn& scanned,
                       const PgQuery__ColumnRef* reference, Expression* expression);
  Expression ReferenceTo(const ScopeColumn& column, const Scope& at, Scope* scope,
                         const PgQuery__ColumnRef* reference);
  // Empty if it has none.
  std::string SchemaOf(const ScopeRelation& relation) const;
  // The relation that qualifies the reference. Null: it is not in `from`. 42P09: two are.
  absl::StatusOr<const ScopeRelation*> FindQualifier(const PgQuery__ColumnRef& reference,
                                                     const FromItem& from);
  absl::Status UnknownColumn(const PgQuery__ColumnRef& column, const Scope& scope);
  absl::StatusOr<Expression> RowOf(std::span<const Expression> fields, int32_t location);
  // The row of a relation is NULL where an outer join has none.
  Expression UnlessPadded(const ScopeRelation& relation, Expression row);
  absl::StatusOr<std::string> AsShown(Expression value);

  // --- operator_translation.cc, calculation_translation.cc
  absl::StatusOr<Expression> TranslateOperator(const PgQuery__AExpr& node, Scope* scope);
  absl::StatusOr<Expression> TranslateIn(const PgQuery__AExpr& node,
                                         std::span<PgQuery__Node* const> items, Scope* scope);
  absl::StatusOr<Expression> TranslateAnyOf(const PgQuery__AExpr& node, Scope* scope);
  absl::StatusOr<Expression> Operate(std::string_view op, Expression left, Expression right,
                                     int32_t location);
  absl::StatusOr<Expression> OperateOnOne(std::string_view op, Expression operand,
                                          int32_t location);
  absl::StatusOr<Expression> Compare(std::string_view op, Expression left, Expression right,
                                     int32_t location);
  absl::StatusOr<Expression> CompareRows(std::string_view op, const PgQuery__RowExpr& left,
                                         const PgQuery__RowExpr& right, Scope* scope,
                                         int32_t location);
  absl::StatusOr<Expression> Calculate(std::string_view op, Expression left, Expression right,
                                       int32_t location);
  absl::StatusOr<Expression> CalculateWithTime(std::string_view op, Expression left,
                                               Expression right, int32_t location);
  absl::StatusOr<Expression> Concatenate(Expression left, Expression right, int32_t location);
  absl::StatusOr<Expression> Match(std::string_view op, Expression text, Expression pattern,
                                   int32_t location);
  static absl::Status NoFunction(std::string_view name, std::span<const Expression> arguments,
                                 int32_t location);
  absl::Status NoOperator(std::string_view op, const Expression* left, const Expression& right,
                          int32_t location);

  // --- function_translation.cc, special_functions.cc, aggregate_translation.cc
  absl::StatusOr<Expression> TranslateCall(const PgQuery__FuncCall& call, Scope* scope);
  absl::StatusOr<Expression> TranslateAggregate(const PgQuery__FuncCall& call,
                                                std::string_view name, Scope* scope, bool* found);
  absl::StatusOr<std::string> TranslateWindow(const PgQuery__WindowDef& window, Scope* scope);
  absl::StatusOr<std::string> TranslateSort(std::span<PgQuery__Node* const> sort, Scope* scope);
  // Calls the function of this name that fits the arguments, wherever it is defined.
  absl::StatusOr<Expression> CallFunction(std::string_view name, std::vector<Expression> arguments,
                                          int32_t location);
  absl::StatusOr<std::optional<Expression>> CallByRule(std::string_view name,
                                                       std::vector<Expression>* arguments,
                                                       int32_t location);
  absl::StatusOr<std::optional<Expression>> CallSpecially(std::string_view name,
                                                          std::vector<Expression>* arguments,
                                                          int32_t location);
  absl::StatusOr<std::string> AsJson(Expression value, bool is_key);
  absl::StatusOr<std::optional<Expression>> RowAsJson(const PgQuery__Node& node, bool is_binary,
                                                      Scope* scope);
  absl::StatusOr<std::optional<Expression>> CallJson(std::string_view name,
                                                     std::vector<Expression>* arguments);
  absl::StatusOr<std::optional<Expression>> FinishJson(Expression json, bool is_binary);
  absl::StatusOr<std::optional<Expression>> SearchArray(std::string_view name, Expression array,
                                                        Expression wanted);
  absl::StatusOr<std::optional<Expression>> CallSystem(std::string_view name,
                                                       std::vector<Expression>* arguments);
  absl::StatusOr<std::optional<Expression>> CallDuckDb(std::string_view name,
                                                       std::vector<Expression> arguments,
                                                       int32_t location);

  absl::StatusOr<Expression> CoerceTo(Expression expression, const PgType& type,
                                      CastContext cast = CastContext::kImplicit) {
    return Coerce(std::move(expression), type, cast, &types_);
  }
  // A text that lives as long as the translator.
  std::string_view Keep(std::string text) { return texts_.emplace_back(std::move(text)); }

  const QueryNames* names_;  // of the statement, or of the view at hand
  TypeContext types_;
  TranslationBudget budget_;
  TranslatedQuery result_;
  std::deque<std::string> texts_;
  int relations_ = 0;  // how many there are so far, of any kind
  // What the columns of relations are, by the relation's number and the column's place; missing or
  // of source -1: no columns of tables.
  std::vector<std::vector<ScanColumn>> scan_columns_;
  int named_queries_ = 0;
  int expression_depth_ = 0;
  absl::flat_hash_set<const PgQuery__SubLink*> truths_;
  bool is_in_condition_ = false;  // of WHERE or ON, outside its subqueries
  bool has_loose_row_ = false;    // see Expression::has_loose_field
  bool needs_row_marks_ = false;  // by UnlessPadded
  bool marks_rows_ = false;       // each relation has a column is_there
};

}  // namespace varve::sql
