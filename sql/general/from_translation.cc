// FROM: relations, subqueries, functions and joins.

#include <algorithm>

#include "admin/operation.h"
#include "base/status.h"
#include "sql/general/translator.h"
#include "sql/limits/limits.h"
#include "sql/limits/query_guard.h"
#include "sql/syntax/nodes.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// The texts of a function's arguments that are constants.
std::optional<std::vector<std::string>> ConstantsOf(const PgQuery__FuncCall& call) {
  std::vector<std::string> texts;
  for (const PgQuery__Node* node : ListOf(call.n_args, call.args)) {
    Constant constant;
    if (!ReadConstant(*node, {}, &constant)) {
      return std::nullopt;
    }
    texts.push_back(constant.kind == Constant::Kind::kInteger ? StrCat(constant.integer)
                                                              : constant.text);
  }
  return texts;
}

// The columns of pg_options_to_table, of the elements "name=value" of its argument.
constexpr std::string_view kOptionColumns[] = {"option_name", "option_value"};
std::vector<Expression> SplitOptions(const Expression& option) {
  std::vector<Expression> parts = {option, option};
  parts[0].sql = StrCat("regexp_extract(", option.sql, ", '^[^=]*')");
  parts[1].sql = StrCat("list_extract(regexp_extract_all(", option.sql, ", '(?s)=(.*)', 1), 1)");
  return parts;
}

}  // namespace

std::vector<ScopeColumn> Translator::ColumnsOf(std::span<const Output> outputs) {
  std::vector<ScopeColumn> columns;
  for (const Output& output : outputs) {
    const Expression& value = output.value;
    columns.push_back({.name = output.name,
                       .place = static_cast<int>(columns.size()),
                       .type = value.type,
                       .form = value.form,
                       .scale = value.scale,
                       .table = value.table,
                       .attribute = value.attribute});
  }
  return columns;
}

// A relation of its own number, whose text ends with its name.
FromItem Translator::RelationOf(std::string sql, std::vector<ScopeColumn> columns,
                                std::string_view name, const PgQuery__Alias* alias) {
  const int number = ++relations_;
  budget_.AddColumns(columns.size());
  for (ScopeColumn& column : columns) {
    column.relation = number;
    column.merged.clear();
  }
  if (alias != nullptr) {
    name = TextOf(alias->aliasname);
    for (size_t i = 0; i < std::min(alias->n_colnames, columns.size()); ++i) {
      columns[i].name = StringOf(alias->colnames[i]);
    }
  }
  FromItem item;
  if (marks_rows_) sql = StrCat("(SELECT *, true AS is_there FROM ", sql, ")");
  item.sql = StrCat(sql, " AS t", number);
  item.columns = columns;
  item.relations.push_back({.name = name, .relation = number, .columns = std::move(columns)});
  return item;
}

FromItem Translator::RelationOf(const Query& query, std::string sql,
                                std::vector<ScopeColumn> columns, std::string_view name,
                                const PgQuery__Alias* alias) {
  FromItem item = RelationOf(std::move(sql), std::move(columns), name, alias);
  item.tables = query.tables;
  if (query.tables.scans.empty()) {
    return item;
  }
  std::vector<ScanColumn> scan_columns;
  for (const Output& output : query.outputs) {
    const std::optional<ScanColumn> scanned = ScanColumnOf(output.value.sql);
    const bool is_same = scanned.has_value() && TypeOf(*scanned) == output.value.type.oid;
    scan_columns.push_back(is_same ? *scanned : ScanColumn());
  }
  scan_columns_.resize(static_cast<size_t>(relations_) + 1);
  scan_columns_.back() = std::move(scan_columns);
  return item;
}

FromItem Translator::ScanOf(TableRef table, std::string_view name, const PgQuery__Alias* alias) {
  const auto source = static_cast<int>(result_.sources.size());
  std::vector<ScopeColumn> columns;
  columns.reserve(table->columns().size());
  for (const ResultColumn& column : table->columns()) {
    columns.push_back({.name = column.name,
                       .place = static_cast<int>(columns.size()),
                       .type = column.type,
                       .table = column.table,
                       .attribute = column.attribute});
  }
  result_.sources.push_back({.table = std::move(table)});
  FromItem item =
      RelationOf(StrCat("varve_scan(", std::string_view(&kRunMark, 1), ", ", source, ")"),
                 std::move(columns), name, alias);
  item.relations[0].source = source;
  item.tables.scans = {{.source = source}};
  scan_columns_.resize(static_cast<size_t>(relations_) + 1);
  for (size_t i = 0; i < item.columns.size(); ++i) {
    scan_columns_.back().push_back({source, i});
  }
  if (const auto lifetime =
          LifetimeColumnsOf(*result_.sources[static_cast<size_t>(source)].table)) {
    scan_columns_.back().push_back({source, lifetime->begin});
    scan_columns_.back().push_back({source, lifetime->end});
  }
  return item;
}

absl::StatusOr<FromItem> Translator::TranslateRelation(const PgQuery__RangeVar& name,
                                                       Scope* scope) {
  const std::string_view schema = TextOf(name.schemaname);
  const std::string_view relation = TextOf(name.relname);
  if (schema.empty()) {
    for (const Scope* at = scope; at != nullptr; at = at->outer) {
      const auto query = std::find_if(at->queries.rbegin(), at->queries.rend(),
                                      [&](const NamedQuery& q) { return q.name == relation; });
      if (query != at->queries.rend()) {
        VARVE_RETURN_IF_ERROR(names_->CheckHasNoAt(name));
        return RelationOf(query->sql_name, query->columns, relation, name.alias);
      }
    }
  }
  VARVE_ASSIGN_OR_RETURN(TableRef table, Unguarded([&] { return names_->FindTable(name); }));
  VARVE_ASSIGN_OR_RETURN(FromItem item, table->view() != nullptr
                                            ? TranslateView(table, name)
                                            : ScanOf(std::move(table), relation, name.alias));
  if (name.alias == nullptr) item.relations[0].table = &name;
  return item;
}

// A view is a subquery whose names are its own.
absl::StatusOr<FromItem> Translator::TranslateView(const TableRef& view,
                                                   const PgQuery__RangeVar& name) {
  result_.views.push_back(view);
  VARVE_RETURN_IF_ERROR(
      CheckLimit(result_.views.size(), kMaxViewReferences, "references to views"));
  const QueryNames* const before = std::exchange(names_, view->view()->names);
  absl::StatusOr<Query> query = TranslateQuery(*view->view()->select, nullptr);
  names_ = before;
  if (!query.ok()) {
    // Places in the view's text are none of the statement's.
    SqlError error = SqlErrorOf(query.status());
    error.position = 0;
    if (error.context.empty()) {
      error.context = StrCat("view \"", TextOf(name.relname), "\"");
    }
    return error.ToStatus();
  }
  std::vector<ScopeColumn> columns;
  for (const ResultColumn& column : view->columns()) {
    const auto output = std::find_if(query->outputs.begin(), query->outputs.end(),
                                     [&](const Output& o) { return o.name == column.name; });
    if (output == query->outputs.end()) {
      return MakeError(sqlstate::kUndefinedColumn,
                       StrCat("what view \"", TextOf(name.relname), "\" reads has no column \"",
                              column.name, "\" any more"),
                       "Use CREATE OR REPLACE VIEW to define it anew.");
    }
    if (output->value.is_unknown()) {
      output->value.type = {kTextOid};
    }
    ScopeColumn& shown = columns.emplace_back(ColumnsOf(std::span(&*output, 1))[0]);
    shown.place = static_cast<int>(output - query->outputs.begin());
    shown.table = column.table;
    shown.attribute = column.attribute;
  }
  return RelationOf(*query, StrCat("(", query->sql, ")"), std::move(columns), TextOf(name.relname),
                    name.alias);
}

absl::StatusOr<FromItem> Translator::TranslateSubquery(const PgQuery__RangeSubselect& subquery,
                                                       Scope* scope) {
  // Only LATERAL sees what stands before it in FROM.
  Scope without_from = {.outer = scope->outer, .queries = scope->queries};
  VARVE_ASSIGN_OR_RETURN(Query query, TranslateQuery(*subquery.subquery->select_stmt,
                                                     subquery.lateral ? scope : &without_from));
  for (Output& output : query.outputs) {
    if (output.value.is_unknown()) {
      output.value.type = {kTextOid};
    }
  }
  return RelationOf(query, StrCat(subquery.lateral ? "LATERAL (" : "(", query.sql, ")"),
                    ColumnsOf(query.outputs), "", subquery.alias);
}

absl::StatusOr<FromItem> Translator::TranslateFunction(const PgQuery__RangeFunction& function,
                                                       Scope* scope) {
  // ROWS FROM (a(), b()) gives a column each, side by side.
  std::vector<Output> outputs;
  std::string targets;
  std::string series;
  for (const PgQuery__Node* node : ListOf(function.n_functions, function.functions)) {
    const PgQuery__Node& expression = *node->list->items[0];
    const bool is_call = expression.node_case == PG_QUERY__NODE__NODE_FUNC_CALL;
    const std::string_view name = is_call ? FunctionOf(*expression.func_call) : "";
    if (is_call && function.n_functions == 1) {
      const PgQuery__FuncCall& call = *expression.func_call;
      const std::string_view schema = call.n_funcname > 1 ? StringOf(call.funcname[0]) : "";
      if (schema == "varve" && admin::FindOperation(name) != nullptr) {
        return MakeError(sqlstate::kFeatureNotSupported,
                         StrCat("varve.", name, " must be the only source of a SELECT or COPY"));
      }
      if (const std::optional<std::vector<std::string>> constants = ConstantsOf(call)) {
        absl::StatusOr<TableRef> table =
            Unguarded([&] { return names_->FindTableFunction(schema, name, *constants); });
        if (table.ok()) {
          return ScanOf(*std::move(table), name, function.alias);
        }
        if (SqlErrorOf(table.status()).state != sqlstate::kUndefinedFunction) {
          return table.status();
        }
      }
    }
    std::vector<Expression> values;
    const bool is_options = name == "pg_options_to_table" && expression.func_call->n_args == 1;
    if (is_options) {
      VARVE_ASSIGN_OR_RETURN(Expression options,
                             TranslateExpression(expression.func_call->args[0], scope));
      VARVE_ASSIGN_OR_RETURN(options, CoerceTo(std::move(options), {kTextArrayOid}));
      VARVE_ASSIGN_OR_RETURN(options, CallFunction("unnest", {std::move(options)}, -1));
      values = SplitOptions(options);
    } else if (name == "unnest" && expression.func_call->n_args > 1) {
      // Several arrays side by side.
      const PgQuery__FuncCall& call = *expression.func_call;
      for (const PgQuery__Node* argument : ListOf(call.n_args, call.args)) {
        VARVE_ASSIGN_OR_RETURN(Expression array, TranslateExpression(argument, scope));
        VARVE_ASSIGN_OR_RETURN(values.emplace_back(),
                               CallFunction(name, {std::move(array)}, call.location));
      }
    } else {
      VARVE_ASSIGN_OR_RETURN(values.emplace_back(), TranslateExpression(&expression, scope));
    }
    if (name == "generate_series" && function.n_functions == 1 && values[0].is_constant &&
        IsIntegerType(values[0].type.oid) &&
        values[0].sql.find_first_of("$\x01") == std::string::npos &&
        values[0].sql.find("NULL") == std::string::npos) {
      // Between constants DuckDB makes the numbers one by one, not all of them first.
      const PgQuery__FuncCall& call = *expression.func_call;
      for (const PgQuery__Node* argument : ListOf(call.n_args, call.args)) {
        VARVE_ASSIGN_OR_RETURN(Expression number, TranslateExpression(argument, scope));
        VARVE_ASSIGN_OR_RETURN(number, CoerceTo(std::move(number), {values[0].type.oid}));
        if (argument == call.args[call.n_args - 1] && call.n_args == 3 &&
            (number.sql == "0" || number.sql == "CAST(0 AS BIGINT)")) {
          return ErrorAt(call.location, sqlstate::kInvalidParameterValue,
                         "step size cannot equal zero");
        }
        StrAppend(&series, series.empty() ? " FROM generate_series(" : ", ", number.sql);
      }
      series += ")";
      values[0].sql = StrCat("CAST(generate_series AS ",
                             values[0].type.oid == kInt8Oid ? "BIGINT)" : "INTEGER)");
    }
    // A function of one column has its alias as the column's name, too.
    const bool is_only =
        function.alias != nullptr && function.n_functions == 1 && values.size() == 1;
    for (Expression& value : values) {
      VARVE_ASSIGN_OR_RETURN(value, Finish(std::move(value), nullptr));
      StrAppend(&targets, targets.empty() ? "" : ", ", value.sql, " AS c", outputs.size());
      const std::string_view own = is_options ? kOptionColumns[&value - values.data()] : name;
      outputs.push_back(
          {.name = is_only ? TextOf(function.alias->aliasname) : own, .value = std::move(value)});
    }
  }
  std::string sql = StrCat("SELECT ", targets, series);
  if (function.ordinality) {
    sql = StrCat("SELECT *, row_number() OVER () AS c", outputs.size(), " FROM (", sql, ")");
    outputs.push_back({.name = "ordinality", .value = NullOf({kInt8Oid})});
  }
  return RelationOf(StrCat("LATERAL (", sql, ")"), ColumnsOf(outputs), outputs[0].name,
                    function.alias);
}

// NATURAL and USING: the condition, and the columns with two made one, which come first.
absl::Status Translator::MergeColumns(const PgQuery__JoinExpr& join, const FromItem& left,
                                      const FromItem& right, std::string* condition,
                                      FromItem* joined) {
  std::vector<ScopeColumn>* const columns = &joined->columns;
  std::vector<std::string_view> names;
  const auto find = [](const FromItem& item, std::string_view name) {
    return std::find_if(item.columns.begin(), item.columns.end(),
                        [&](const ScopeColumn& column) { return column.name == name; });
  };
  if (join.is_natural) {
    for (const ScopeColumn& column : left.columns) {
      if (find(right, column.name) != right.columns.end()) {
        names.push_back(column.name);
      }
    }
  } else {
    for (const PgQuery__Node* name : ListOf(join.n_using_clause, join.using_clause)) {
      names.push_back(StringOf(name));
    }
  }
  for (const std::string_view name : names) {
    const auto a = find(left, name);
    const auto b = find(right, name);
    if (a == left.columns.end() || b == right.columns.end()) {
      return ErrorAt(-1, sqlstate::kUndefinedColumn,
                     StrCat("column \"", name, "\" specified in USING clause does not exist in ",
                            a == left.columns.end() ? "left" : "right", " table"));
    }
    VARVE_ASSIGN_OR_RETURN(const Expression equal, Compare("=", a->value(), b->value(), -1));
    StrAppend(condition, condition->empty() ? "" : " AND ", equal.sql);
    const std::optional<ScanColumn> scanned[] = {ScanColumnOf(a->sql()), ScanColumnOf(b->sql())};
    if (scanned[0].has_value() && scanned[1].has_value()) {
      AddEqual(*scanned[0], *scanned[1], &joined->tables.equal);
    }
    ScopeColumn merged = join.jointype == PG_QUERY__JOIN_TYPE__JOIN_RIGHT ? *b : *a;
    if (join.jointype == PG_QUERY__JOIN_TYPE__JOIN_FULL) {
      std::vector<Expression> both = {a->value(), b->value()};
      VARVE_ASSIGN_OR_RETURN(merged.type, Unify(&both, "JOIN/USING"));
      merged.merged = StrCat("coalesce(", both[0].sql, ", ", both[1].sql, ")");
      merged.form = both[0].form;
    }
    columns->push_back(std::move(merged));
  }
  for (const FromItem* item : {&left, &right}) {
    for (const ScopeColumn& column : item->columns) {
      if (std::find(names.begin(), names.end(), column.name) == names.end()) {
        columns->push_back(column);
      }
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<FromItem> Translator::TranslateJoin(const PgQuery__JoinExpr& join, Scope* scope) {
  VARVE_ASSIGN_OR_RETURN(const FromItem left, TranslateFromItem(*join.larg, scope));
  // LATERAL on the right side sees the left one.
  FromItem seen;
  if (scope->from != nullptr) {
    seen = *scope->from;
  }
  seen.relations.insert(seen.relations.end(), left.relations.begin(), left.relations.end());
  seen.columns.insert(seen.columns.end(), left.columns.begin(), left.columns.end());
  const FromItem* const before = scope->from;
  scope->from = &seen;
  absl::StatusOr<FromItem> right_or = TranslateFromItem(*join.rarg, scope);
  scope->from = before;
  VARVE_ASSIGN_OR_RETURN(const FromItem right, std::move(right_or));

  // The side that is kept whole, whatever the condition says of its rows.
  const bool keeps_left = join.jointype == PG_QUERY__JOIN_TYPE__JOIN_LEFT ||
                          join.jointype == PG_QUERY__JOIN_TYPE__JOIN_FULL;
  const bool keeps_right = join.jointype == PG_QUERY__JOIN_TYPE__JOIN_RIGHT ||
                           join.jointype == PG_QUERY__JOIN_TYPE__JOIN_FULL;
  FromItem item;
  for (const FromItem* side : {&left, &right}) {
    const bool is_padded = side == &left ? keeps_right : keeps_left;
    for (const ScopeRelation& relation : side->relations) {
      item.relations.emplace_back(relation).is_padded |= is_padded;
    }
    item.tables.Add(side->tables);
    for (auto& scan : std::span(item.tables.scans).last(side->tables.scans.size())) {
      scan.is_padded |= is_padded;
    }
  }
  std::string condition;
  if (join.is_natural || join.n_using_clause > 0) {
    VARVE_RETURN_IF_ERROR(MergeColumns(join, left, right, &condition, &item));
  } else {
    item.columns = left.columns;
    item.columns.insert(item.columns.end(), right.columns.begin(), right.columns.end());
  }
  if (join.quals != nullptr) {
    Scope inner = {.outer = scope->outer, .from = &item, .queries = scope->queries};
    VARVE_ASSIGN_OR_RETURN(condition, TranslateRowCondition(*join.quals, &inner, "JOIN/ON"));
    const std::vector<EqualColumns> stated = EqualIn(*join.quals);
    std::vector<EqualColumns> equal = item.tables.equal;
    equal.insert(equal.end(), stated.begin(), stated.end());
    if (!keeps_left) {
      AddConditions(*join.quals, left.tables.scans, equal);
    }
    if (!keeps_right) {
      AddConditions(*join.quals, right.tables.scans, equal);
    }
    // Of rows that an outer join keeps it is true only where both sides have one.
    const auto is_left = [&](const ScanColumn& column) {
      return std::any_of(left.tables.scans.begin(), left.tables.scans.end(),
                         [&](const auto& scan) { return scan.source == column.source; });
    };
    for (const EqualColumns& pair : stated) {
      if ((!keeps_left && !keeps_right) || is_left(pair.first) != is_left(pair.second)) {
        item.tables.equal.push_back(pair);
      }
    }
  }
  const std::string_view kind = keeps_left    ? (keeps_right ? " FULL" : " LEFT")
                                : keeps_right ? " RIGHT"
                                              : "";
  item.sql = condition.empty() && kind.empty()
                 ? StrCat("(", left.sql, " CROSS JOIN ", right.sql, ")")
                 : StrCat("(", left.sql, kind, " JOIN ", right.sql, " ON ",
                          condition.empty() ? "true" : condition, ")");
  if (join.alias != nullptr) {
    // The join under one name, which hides those in it.
    std::vector<ScopeColumn> columns = item.columns;
    for (ScopeColumn& column : columns) {
      column.merged = column.sql();
    }
    for (size_t i = 0; i < std::min(join.alias->n_colnames, columns.size()); ++i) {
      columns[i].name = StringOf(join.alias->colnames[i]);
    }
    item.columns = columns;
    item.relations = {{.name = TextOf(join.alias->aliasname), .columns = std::move(columns)}};
  }
  return item;
}

absl::StatusOr<FromItem> Translator::TranslateFromItem(const PgQuery__Node& item, Scope* scope) {
  VARVE_RETURN_IF_ERROR(budget_.Visit(&item));
  if (item.node_case != PG_QUERY__NODE__NODE_JOIN_EXPR) {
    VARVE_RETURN_IF_ERROR(
        CheckLimit(++scope->joined_relations, kMaxJoinedRelations, "joined relations"));
  }
  switch (item.node_case) {
    case PG_QUERY__NODE__NODE_RANGE_VAR: return TranslateRelation(*item.range_var, scope);
    case PG_QUERY__NODE__NODE_RANGE_SUBSELECT:
      return TranslateSubquery(*item.range_subselect, scope);
    case PG_QUERY__NODE__NODE_RANGE_FUNCTION: return TranslateFunction(*item.range_function, scope);
    case PG_QUERY__NODE__NODE_JOIN_EXPR: return TranslateJoin(*item.join_expr, scope);
    default:
      return MakeError(sqlstate::kFeatureNotSupported,
                       "TABLESAMPLE, XMLTABLE and JSON_TABLE are not supported");
  }
}

absl::StatusOr<FromItem> Translator::TranslateFrom(std::span<PgQuery__Node* const> items,
                                                   Scope* scope) {
  FromItem all;
  for (const PgQuery__Node* node : items) {
    // What stands before is there for LATERAL and functions.
    scope->from = &all;
    absl::StatusOr<FromItem> item = TranslateFromItem(*node, scope);
    scope->from = nullptr;
    if (!item.ok()) {
      return item.status();
    }
    for (const ScopeRelation& relation : item->relations) {
      for (const ScopeRelation& other : all.relations) {
        if (!relation.name.empty() && relation.name == other.name &&
            SchemaOf(relation) == SchemaOf(other)) {
          return ErrorAt(-1, "42712",
                         StrCat("table name \"", relation.name, "\" specified more than once"));
        }
      }
    }
    StrAppend(&all.sql, all.sql.empty() ? "" : ", ", item->sql);
    all.relations.insert(all.relations.end(), item->relations.begin(), item->relations.end());
    all.columns.insert(all.columns.end(), item->columns.begin(), item->columns.end());
    all.tables.Add(item->tables);
  }
  return all;
}

}  // namespace varve::sql
