// What queries are put together of: WITH, UNION and its like, VALUES.

#include <algorithm>
#include <utility>

#include "base/status.h"
#include "sql/general/translator.h"
#include "sql/general/volatility.h"
#include "sql/limits/limits.h"
#include "sql/syntax/message_walk.h"
#include "sql/syntax/nodes.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

std::string_view SetOperator(const PgQuery__SelectStmt& select) {
  switch (select.op) {
    case PG_QUERY__SET_OPERATION__SETOP_INTERSECT: return "INTERSECT";
    case PG_QUERY__SET_OPERATION__SETOP_EXCEPT: return "EXCEPT";
    default: return "UNION";
  }
}

bool HasOrderOrLimit(const PgQuery__SelectStmt& select) {
  return select.n_sort_clause > 0 || select.limit_count != nullptr ||
         select.limit_offset != nullptr;
}

// Whether the left side is the same set operation without clauses of its own: a UNION b UNION c.
bool ContinuesChain(const PgQuery__SelectStmt& select) {
  const PgQuery__SelectStmt& left = *select.larg;
  return left.op == select.op && left.all == select.all && left.with_clause == nullptr &&
         !HasOrderOrLimit(left);
}

// Of a query in WITH RECURSIVE, which need not be.
bool IsRecursive(const PgQuery__CommonTableExpr& named) {
  const PgQuery__SelectStmt& select = *named.ctequery->select_stmt;
  const auto is_own = [&](const PgQuery__RangeVar& name) { return NamesQuery(name, named); };
  return select.op != PG_QUERY__SET_OPERATION__SETOP_NONE &&
         AnyMessage<PgQuery__RangeVar>(select.rarg->base, pg_query__range_var__descriptor, is_own);
}

// "u.c0, u.c1"
std::string ColumnNames(size_t count, std::string_view relation = "") {
  std::string sql;
  for (size_t i = 0; i < count; ++i) {
    StrAppend(&sql, i == 0 ? "" : ", ", relation, relation.empty() ? "c" : ".c", i);
  }
  return sql;
}

// Adds what tells equal rows as `k`, and which of them a row is as `n`.
std::string NumberEqualRows(std::string_view query, std::string_view keys) {
  return StrCat("(SELECT *, row(", keys, ") AS k, row_number() OVER (PARTITION BY ", keys,
                ") AS n FROM (", query, ") AS u)");
}

}  // namespace

// --- WITH ----------------------------------------------------------------------------------------

absl::StatusOr<std::string> Translator::TranslateWith(const PgQuery__WithClause& with,
                                                      Scope* scope) {
  VARVE_RETURN_IF_ERROR(CheckLimit(with.n_ctes, kMaxWithQueries, "queries in WITH"));
  std::string sql = with.recursive ? "WITH RECURSIVE " : "WITH ";
  for (const PgQuery__Node* node : ListOf(with.n_ctes, with.ctes)) {
    const PgQuery__CommonTableExpr& named = *node->common_table_expr;
    if (named.ctequery->node_case != PG_QUERY__NODE__NODE_SELECT_STMT) {
      return ErrorAt(named.location, sqlstate::kFeatureNotSupported,
                     "data-modifying statements in WITH are not supported here");
    }
    const PgQuery__SelectStmt& select = *named.ctequery->select_stmt;
    StrAppend(&sql, sql.back() == ' ' && scope->queries.empty() ? "" : ", ");
    if (with.recursive && IsRecursive(named)) {
      VARVE_ASSIGN_OR_RETURN(NamedQuery query, TranslateRecursive(named, scope, &sql));
      scope->queries.push_back(std::move(query));
      continue;
    }
    VARVE_ASSIGN_OR_RETURN(Query query, TranslateQuery(select, scope));
    NamedQuery named_query{.name = TextOf(named.ctename),
                           .sql_name = StrCat("w", ++named_queries_),
                           .columns = ColumnsOf(query.outputs)};
    for (size_t i = 0; i < named_query.columns.size(); ++i) {
      if (named_query.columns[i].type.oid == kUnknownOid) {
        named_query.columns[i].type = {kTextOid};
      }
      if (i < named.n_aliascolnames) {
        named_query.columns[i].name = StringOf(named.aliascolnames[i]);
      }
    }
    const std::string_view materialized =
        named.ctematerialized == PG_QUERY__CTEMATERIALIZE__CTEMaterializeAlways ||
                IsVolatile(*named.ctequery)
            ? "MATERIALIZED "
        : named.ctematerialized == PG_QUERY__CTEMATERIALIZE__CTEMaterializeNever
            ? "NOT MATERIALIZED "
            : "";
    StrAppend(&sql, named_query.sql_name, " AS ", materialized, "(", query.sql, ")");
    scope->queries.push_back(std::move(named_query));
  }
  return sql + " ";
}

// a UNION ALL b, where b reads what a gave and what b gave before. The types are those of a.
absl::StatusOr<NamedQuery> Translator::TranslateRecursive(const PgQuery__CommonTableExpr& named,
                                                          Scope* scope, std::string* sql) {
  const PgQuery__SelectStmt& select = *named.ctequery->select_stmt;
  if (select.op != PG_QUERY__SET_OPERATION__SETOP_UNION || select.with_clause != nullptr ||
      HasOrderOrLimit(select)) {
    return ErrorAt(named.location, sqlstate::kFeatureNotSupported,
                   "a recursive query must be a UNION without its own WITH, ORDER BY or LIMIT");
  }
  VARVE_ASSIGN_OR_RETURN(Query first, TranslateQuery(*select.larg, scope));
  std::vector<PgType> types;
  for (Output& output : first.outputs) {
    if (output.value.is_unknown()) {
      output.value.type = {kTextOid};
    }
    types.push_back({output.value.type.oid});
  }
  // The columns in the forms that every later row has, too.
  VARVE_ASSIGN_OR_RETURN(first, FitArm(std::move(first), *select.larg, scope, types));
  NamedQuery query{.name = TextOf(named.ctename),
                   .sql_name = StrCat("w", ++named_queries_),
                   .columns = ColumnsOf(first.outputs)};
  for (size_t i = 0; i < query.columns.size(); ++i) {
    query.columns[i].form = Form::kPlain;
    if (i < named.n_aliascolnames) {
      query.columns[i].name = StringOf(named.aliascolnames[i]);
    }
  }
  Scope inner = {.outer = scope, .queries = {query}};
  VARVE_ASSIGN_OR_RETURN(Query next, TranslateQuery(*select.rarg, &inner, types));
  if (next.outputs.size() != types.size()) {
    return MakeError(sqlstate::kSyntaxError,
                     "each UNION query must have the same number of columns");
  }
  VARVE_ASSIGN_OR_RETURN(next, FitArm(std::move(next), *select.rarg, &inner, types));
  StrAppend(sql, query.sql_name, "(", ColumnNames(query.columns.size()), ") AS (", first.sql,
            " UNION ", select.all ? "ALL " : "", next.sql, ")");
  std::string keys;
  for (const ScopeColumn& column : query.columns) {
    const Expression value = {.sql = StrCat("c", column.place), .type = column.type};
    StrAppend(&keys, keys.empty() ? "" : ", ", KeyOf(value));
  }
  if (!select.all && keys != ColumnNames(query.columns.size())) {
    // DuckDB has kept equal rows whose texts differ.
    const std::string all = std::exchange(query.sql_name, StrCat("w", ++named_queries_));
    StrAppend(sql, ", ", query.sql_name, " AS (FROM ", all,
              " WHERE (SELECT if(count(*) = ", "count(DISTINCT row(", keys,
              ")), true, error('recursive UNION of values like 1.0 ",
              "and 1.00 is not supported')) FROM ", all, "))");
  }
  return query;
}

// --- UNION, INTERSECT, EXCEPT --------------------------------------------------------------------

// One side, with the columns as plain values of the wanted types. `query`: the arm as it was
// translated before these were known.
absl::StatusOr<Translator::Query> Translator::FitArm(Query query, const PgQuery__SelectStmt& arm,
                                                     Scope* scope, Wanted wanted) {
  bool fits = true;
  for (size_t i = 0; i < query.outputs.size(); ++i) {
    fits = fits && query.outputs[i].value.type.oid == wanted[i].oid;
  }
  // Quoted constants are read as what is wanted. A set operation has made texts of its own already;
  // to go through it again would double the work with each level.
  if (!fits && arm.op == PG_QUERY__SET_OPERATION__SETOP_NONE) {
    VARVE_ASSIGN_OR_RETURN(query, TranslateQuery(arm, scope, wanted));
  }
  std::string targets;
  bool is_same = true;
  for (size_t i = 0; i < query.outputs.size(); ++i) {
    Expression value = query.outputs[i].value;
    value.sql = StrCat("a.c", i);
    value.is_constant = false;
    const Expression before = value;
    if (value.type.oid != wanted[i].oid) {
      value.type = value.is_unknown() ? PgType{kTextOid} : value.type;
      VARVE_ASSIGN_OR_RETURN(value, CoerceTo(std::move(value), wanted[i], CastContext::kExplicit));
    }
    value = Plain(std::move(value));
    is_same = is_same && value.sql == before.sql;
    StrAppend(&targets, i == 0 ? "" : ", ", value.sql, " AS c", i);
    query.outputs[i].value = std::move(value);
  }
  query.sql = is_same ? StrCat("(", query.sql, ")")
                      : StrCat("(SELECT ", targets, " FROM (", query.sql, ") AS a)");
  return query;
}

absl::StatusOr<Translator::Query> Translator::TranslateSetOperation(
    const PgQuery__SelectStmt& select, Scope* scope, Wanted wanted) {
  std::vector<const PgQuery__SelectStmt*> chain = {&select};
  while (ContinuesChain(*chain.back())) {
    chain.push_back(chain.back()->larg);
  }
  VARVE_ASSIGN_OR_RETURN(Query query, TranslateQuery(*chain.back()->larg, scope));
  for (size_t i = chain.size(); i-- > 0;) {
    VARVE_ASSIGN_OR_RETURN(
        query, AddArm(std::move(query), *chain[i], scope, i == 0 ? wanted : Wanted(), i == 0));
  }
  return query;
}

absl::StatusOr<Translator::Query> Translator::AddArm(Query left, const PgQuery__SelectStmt& select,
                                                     Scope* scope, Wanted wanted, bool is_last) {
  const std::string_view op = SetOperator(select);
  VARVE_ASSIGN_OR_RETURN(Query right, TranslateQuery(*select.rarg, scope));
  if (left.outputs.size() != right.outputs.size()) {
    return MakeError(sqlstate::kSyntaxError,
                     StrCat("each ", op, " query must have the same number of columns"));
  }
  std::vector<PgType> types;
  for (size_t i = 0; i < left.outputs.size(); ++i) {
    const Expression* const both[] = {&left.outputs[i].value, &right.outputs[i].value};
    const bool is_unknown = both[0]->is_unknown() && both[1]->is_unknown();
    if (is_unknown && i < wanted.size() && wanted[i].oid != kNoType) {
      types.push_back(wanted[i]);
    } else {
      VARVE_ASSIGN_OR_RETURN(types.emplace_back(), CommonType(both, op));
    }
  }
  Query query = std::move(left);
  const bool keeps_types = std::equal(
      types.begin(), types.end(), query.outputs.begin(),
      [](const PgType& type, const Output& output) { return type.oid == output.value.type.oid; });
  if (!keeps_types || !ContinuesChain(select)) {
    VARVE_ASSIGN_OR_RETURN(query, FitArm(std::move(query), *select.larg, scope, types));
  }
  VARVE_ASSIGN_OR_RETURN(const Query other, FitArm(std::move(right), *select.rarg, scope, types));
  std::string keys;
  for (size_t i = 0; i < types.size(); ++i) {
    query.outputs[i].value = {.sql = StrCat("u.c", i), .type = types[i], .is_constant = false};
    StrAppend(&keys, i == 0 ? "" : ", ", KeyOf(query.outputs[i].value));
  }
  query.tables = {};
  const std::string columns = ColumnNames(types.size(), "u");
  if (op == "UNION" || keys == columns) {
    StrAppend(&query.sql, " ", op, select.all ? " ALL " : " ", other.sql);
  } else {
    query.sql =
        StrCat("(SELECT ", columns, " FROM ", NumberEqualRows(query.sql, keys), " AS u ",
               op == "EXCEPT" ? "ANTI JOIN " : "SEMI JOIN ", NumberEqualRows(other.sql, keys),
               " AS r ON u.k IS NOT DISTINCT FROM r.k AND u.n = r.n",
               select.all ? ")" : " WHERE u.n = 1)");
  }
  const bool merges_equal = is_last && op == "UNION" && !select.all && keys != columns;
  if (merges_equal || HasOrderOrLimit(select)) {
    VARVE_ASSIGN_OR_RETURN(const std::string order,
                           TranslateOrder(select, scope, query.outputs, true));
    query.sql = StrCat("SELECT ", merges_equal ? StrCat("DISTINCT ON (", keys, ") ") : "", columns,
                       " FROM (", query.sql, ") AS u", order);
  }
  return query;
}

absl::StatusOr<Translator::Query> Translator::TranslateValues(const PgQuery__SelectStmt& select,
                                                              Scope* scope, Wanted wanted) {
  std::vector<std::vector<Expression>> rows;
  for (const PgQuery__Node* row : ListOf(select.n_values_lists, select.values_lists)) {
    VARVE_ASSIGN_OR_RETURN(rows.emplace_back(),
                           TranslateList(ListOf(row->list->n_items, row->list->items), scope));
    if (rows.back().size() != rows[0].size()) {
      return MakeError(sqlstate::kSyntaxError, "VALUES lists must all be the same length");
    }
  }
  Query query;
  for (size_t column = 0; column < rows[0].size(); ++column) {
    std::vector<const Expression*> values;
    for (const std::vector<Expression>& row : rows) {
      values.push_back(&row[column]);
    }
    const bool is_unknown = std::all_of(
        values.begin(), values.end(), [](const Expression* value) { return value->is_unknown(); });
    PgType type;
    if (column < wanted.size() && wanted[column].oid != kNoType) {
      type = wanted[column];
    } else {
      VARVE_ASSIGN_OR_RETURN(type, CommonType(values, "VALUES"));
    }
    for (std::vector<Expression>& row : rows) {
      VARVE_ASSIGN_OR_RETURN(Expression value, CoerceTo(std::move(row[column]), type));
      row[column] = Plain(std::move(value));
    }
    Expression value = NullOf(is_unknown && wanted.empty() ? PgType{kUnknownOid} : type);
    query.outputs.push_back(
        {.name = Keep(StrCat("column", column + 1)), .value = std::move(value)});
  }
  query.sql = "VALUES ";
  for (size_t i = 0; i < rows.size(); ++i) {
    StrAppend(&query.sql, i == 0 ? "(" : ", (");
    for (size_t column = 0; column < rows[i].size(); ++column) {
      StrAppend(&query.sql, column == 0 ? "" : ", ", rows[i][column].sql);
    }
    query.sql.push_back(')');
  }
  VARVE_ASSIGN_OR_RETURN(const std::string order,
                         TranslateOrder(select, scope, query.outputs, true));
  query.sql = StrCat("SELECT * FROM (", query.sql, ") AS u(", ColumnNames(query.outputs.size()),
                     ")", order);
  return query;
}

}  // namespace varve::sql
