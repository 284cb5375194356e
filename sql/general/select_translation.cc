// SELECT: its targets, groups and order.

#include <algorithm>

#include "base/status.h"
#include "sql/general/column_name.h"
#include "sql/general/translator.h"
#include "sql/limits/limits.h"
#include "sql/limits/query_guard.h"
#include "sql/syntax/nodes.h"
#include "sql/tables/sort_clause.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

bool IsStarTarget(const PgQuery__Node& target) {
  const PgQuery__Node& value = *target.res_target->val;
  return value.node_case == PG_QUERY__NODE__NODE_COLUMN_REF &&
         IsStar(*value.column_ref->fields[value.column_ref->n_fields - 1]);
}

// Whole numbers in GROUP BY and ORDER BY are places of the result.
std::optional<int32_t> PlaceIn(const PgQuery__Node& node) {
  return node.node_case == PG_QUERY__NODE__NODE_A_CONST &&
                 node.a_const->val_case == PG_QUERY__A__CONST__VAL_IVAL
             ? std::optional(node.a_const->ival->ival)
             : std::nullopt;
}

bool HasGroupingSets(const PgQuery__SelectStmt& select) {
  return std::ranges::count(ListOf(select.n_group_clause, select.group_clause),
                            PG_QUERY__NODE__NODE_GROUPING_SET, &PgQuery__Node::node_case) > 0;
}

std::string_view PlainName(const PgQuery__Node& node) {
  return node.node_case == PG_QUERY__NODE__NODE_COLUMN_REF && node.column_ref->n_fields == 1
             ? StringOf(node.column_ref->fields[0])
             : std::string_view();
}

// The same text with $1, $2, … in the order in which they come. `bound`: what each was before, less
// one.
std::string NumberParameters(std::string_view sql, std::vector<size_t>* bound) {
  std::string text;
  text.reserve(sql.size());
  absl::flat_hash_map<size_t, size_t> numbers;
  bool is_quoted = false;
  for (size_t i = 0; i < sql.size(); ++i) {
    text.push_back(sql[i]);
    is_quoted = is_quoted != (sql[i] == '\'');
    if (sql[i] != '$' || is_quoted) {
      continue;
    }
    size_t number = 0;
    while (i + 1 < sql.size() && sql[i + 1] >= '0' && sql[i + 1] <= '9') {
      number = number * 10 + static_cast<size_t>(sql[++i] - '0');
    }
    const auto [known, is_new] = numbers.try_emplace(number, bound->size() + 1);
    if (is_new) {
      bound->push_back(number - 1);
    }
    StrAppend(&text, known->second);
  }
  return text;
}

bool MayBeCorrelated(const Scope& scope) {
  return scope.outer != nullptr && (scope.outer->from != nullptr || MayBeCorrelated(*scope.outer));
}

std::string CheckedCount(std::string_view clause, std::string_view count, int64_t if_null) {
  if (count.empty()) return StrCat(if_null);
  return StrCat("CASE WHEN ", count, " < 0 THEN error('", clause,
                " must not be negative') ELSE coalesce(", count, ", ", if_null, ") END");
}

}  // namespace

std::string_view Direction(const PgQuery__SortBy& sort) {
  const auto [is_descending, nulls_first] = DirectionOf(sort);
  return is_descending ? (nulls_first ? " DESC NULLS FIRST" : " DESC NULLS LAST")
                       : (nulls_first ? " ASC NULLS FIRST" : " ASC NULLS LAST");
}

Translator::Translator(const QueryNames& names, std::span<const Oid> parameter_types)
    : names_(&names),
      types_{.format = names.Format(),
             .parameters = {parameter_types.begin(), parameter_types.end()}} {
  types_.format.transaction_time = names.TransactionTime();
}

absl::StatusOr<TranslatedQuery> Translator::Translate(const PgQuery__SelectStmt& select) {
  VARVE_ASSIGN_OR_RETURN(Query query, TranslateQuery(select, nullptr));
  if (needs_row_marks_ && !marks_rows_) {
    Translator again(*names_, types_.parameters);
    again.marks_rows_ = true;
    return again.Translate(select);
  }
  if (has_loose_row_ && ComparesRowTexts(query.sql)) {
    return MakeError(sqlstate::kFeatureNotSupported,
                     "comparing rows of a subquery with fields like 1.0 and 1.00 is not supported",
                     "List their fields.");
  }
  // What the client gets has plain forms; numbers and arrays of DuckDB are written as such anyway.
  const bool is_plain = std::all_of(
      query.outputs.begin(), query.outputs.end(),
      [](const Output& o) { return o.value.form != Form::kOid && o.value.form != Form::kRecord; });
  if (!is_plain) {
    std::string targets;
    for (size_t i = 0; i < query.outputs.size(); ++i) {
      Expression value = query.outputs[i].value;
      value.sql = StrCat("q.c", i);
      value.is_constant = false;
      if (value.form == Form::kOid || value.form == Form::kRecord) {
        value = Plain(std::move(value));
      }
      StrAppend(&targets, i == 0 ? "" : ", ", value.sql, " AS c", i);
    }
    query.sql = StrCat("SELECT ", targets, " FROM (", query.sql, ") AS q");
  }
  for (const Output& output : query.outputs) {
    const Expression& value = output.value;
    result_.columns.push_back({.name = std::string(output.name),
                               .type = value.is_unknown() ? PgType{kTextOid} : value.type,
                               .table = value.table,
                               .attribute = value.attribute});
  }
  for (Oid& type : types_.parameters) {
    if (type == kNoType || type == kUnknownOid) {
      type = kTextOid;
    }
  }
  result_.sql = NumberParameters(query.sql, &result_.bound);
  result_.parameters = std::move(types_.parameters);
  return std::move(result_);
}

absl::StatusOr<Expression> Translator::Finish(Expression value, const PgType* wanted) {
  if (wanted != nullptr && wanted->oid != kNoType) {
    return CoerceTo(std::move(value), *wanted);
  }
  if (value.is_unknown()) {
    value.sql = StrCat("CAST(", value.sql, " AS VARCHAR)");
  }
  return value;
}

absl::StatusOr<Translator::Query> Translator::TranslateQuery(const PgQuery__SelectStmt& select,
                                                             Scope* outer, Wanted wanted) {
  if (select.into_clause != nullptr) {
    return MakeError(sqlstate::kFeatureNotSupported, "SELECT … INTO is not allowed here");
  }
  VARVE_RETURN_IF_ERROR(budget_.Visit(&select));
  VARVE_RETURN_IF_ERROR(
      CheckLimit(std::max({select.n_target_list, select.n_group_clause, select.n_sort_clause,
                           select.n_distinct_clause, select.n_window_clause}),
                 kMaxListEntries, "entries in a clause"));
  Scope scope = {.outer = outer};
  std::string with;
  if (select.with_clause != nullptr) {
    VARVE_ASSIGN_OR_RETURN(with, TranslateWith(*select.with_clause, &scope));
  }
  absl::StatusOr<Query> query = select.op != PG_QUERY__SET_OPERATION__SETOP_NONE
                                    ? TranslateSetOperation(select, &scope, wanted)
                                : select.n_values_lists > 0
                                    ? TranslateValues(select, &scope, wanted)
                                    : TranslateSelect(select, &scope, wanted);
  if (query.ok()) {
    query->sql.insert(0, with);
    for (Output& output : query->outputs) {  // outside, a row is its text
      output.value.row_order.clear();
      output.value.has_loose_field = false;
    }
    VARVE_RETURN_IF_ERROR(budget_.CheckLength(query->sql));
  }
  return query;
}

// --- SELECT --------------------------------------------------------------------------------------

absl::Status Translator::AddStar(const PgQuery__ColumnRef& star, Scope* scope,
                                 std::vector<Output>* outputs) {
  const std::vector<ScopeColumn>* columns =
      scope->from == nullptr ? nullptr : &scope->from->columns;
  if (star.n_fields > 1) {
    columns = nullptr;
    const std::string_view name = StringOf(star.fields[star.n_fields - 2]);
    for (const Scope* at = scope; at != nullptr && columns == nullptr; at = at->outer) {
      if (at->from == nullptr) {
        continue;
      }
      VARVE_ASSIGN_OR_RETURN(const ScopeRelation* const relation, FindQualifier(star, *at->from));
      if (relation != nullptr) columns = &relation->columns;
    }
    if (columns == nullptr) {
      return ErrorAt(star.location, sqlstate::kUndefinedTable,
                     StrCat("missing FROM-clause entry for table \"", name, "\""));
    }
  }
  if (columns == nullptr || (columns->empty() && star.n_fields == 1)) {
    return ErrorAt(star.location, sqlstate::kSyntaxError,
                   "SELECT * with no tables specified is not valid");
  }
  VARVE_RETURN_IF_ERROR(CheckLimit(outputs->size() + columns->size(), kMaxListEntries, "columns"));
  for (const ScopeColumn& column : *columns) {
    outputs->push_back({.name = column.name, .value = ReferenceTo(column, *scope, scope, nullptr)});
    Expression& value = outputs->back().value;
    value.ungrouped = scope->groups_by_key || scope->groups.contains(value.sql) ? nullptr : &star;
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<Translator::Output>> Translator::TranslateTargets(
    const PgQuery__SelectStmt& select, Scope* scope, Wanted wanted) {
  std::vector<Output> outputs;
  for (const PgQuery__Node* node : ListOf(select.n_target_list, select.target_list)) {
    const PgQuery__ResTarget& target = *node->res_target;
    if (IsStarTarget(*node)) {
      const size_t first = outputs.size();
      VARVE_RETURN_IF_ERROR(AddStar(*target.val->column_ref, scope, &outputs));
      for (size_t i = first; i < outputs.size(); ++i) {
        VARVE_ASSIGN_OR_RETURN(outputs[i].value, Finish(std::move(outputs[i].value),
                                                        i < wanted.size() ? &wanted[i] : nullptr));
      }
      continue;
    }
    VARVE_ASSIGN_OR_RETURN(Expression value, TranslateExpression(target.val, scope));
    VARVE_ASSIGN_OR_RETURN(
        value, Finish(std::move(value),
                      outputs.size() < wanted.size() ? &wanted[outputs.size()] : nullptr));
    outputs.push_back(
        {.name = TextOf(target.name).empty() ? NameWithoutAs(*target.val) : TextOf(target.name),
         .value = std::move(value)});
  }
  return outputs;
}

absl::StatusOr<std::string> Translator::TranslateGroup(const PgQuery__Node& node,
                                                       const PgQuery__SelectStmt& select,
                                                       Scope* scope) {
  VARVE_RETURN_IF_ERROR(budget_.Visit(&node));
  if (node.node_case == PG_QUERY__NODE__NODE_GROUPING_SET) {
    const PgQuery__GroupingSet& set = *node.grouping_set;
    VARVE_RETURN_IF_ERROR(CheckLimit(set.n_content, kMaxListEntries, "entries in a clause"));
    std::string sql;
    for (const PgQuery__Node* part : ListOf(set.n_content, set.content)) {
      VARVE_ASSIGN_OR_RETURN(const std::string text, TranslateGroup(*part, select, scope));
      StrAppend(&sql, sql.empty() ? "" : ", ", text);
    }
    switch (set.kind) {
      case PG_QUERY__GROUPING_SET_KIND__GROUPING_SET_ROLLUP: return StrCat("ROLLUP (", sql, ")");
      case PG_QUERY__GROUPING_SET_KIND__GROUPING_SET_CUBE: return StrCat("CUBE (", sql, ")");
      case PG_QUERY__GROUPING_SET_KIND__GROUPING_SET_SETS:
        return StrCat("GROUPING SETS (", sql, ")");
      default: return StrCat("(", sql, ")");
    }
  }
  if (node.node_case == PG_QUERY__NODE__NODE_ROW_EXPR) {
    std::string sql;
    for (const PgQuery__Node* part : ListOf(node.row_expr->n_args, node.row_expr->args)) {
      VARVE_ASSIGN_OR_RETURN(const std::string text, TranslateGroup(*part, select, scope));
      StrAppend(&sql, sql.empty() ? "" : ", ", text);
    }
    return StrCat("(", sql, ")");
  }
  const PgQuery__Node* expression = &node;
  const auto targets = ListOf(select.n_target_list, select.target_list);
  if (const std::optional<int32_t> place = PlaceIn(node)) {
    if (*place < 1 || *place > static_cast<int32_t>(select.n_target_list)) {
      return ErrorAt(node.a_const->location, "42P10",
                     StrCat("GROUP BY position ", *place, " is not in select list"));
    }
    expression = select.target_list[*place - 1]->res_target->val;
  } else if (const std::string_view name = PlainName(node); !name.empty()) {
    // Columns go before names of the result.
    const auto& columns = scope->from->columns;
    const bool is_column =
        std::any_of(columns.begin(), columns.end(),
                    [&](const ScopeColumn& column) { return column.name == name; });
    for (const PgQuery__Node* target : ListOf(select.n_target_list, select.target_list)) {
      if (!is_column && TextOf(target->res_target->name) == name) {
        expression = target->res_target->val;
      }
    }
  }
  VARVE_ASSIGN_OR_RETURN(Expression value, TranslateExpression(expression, scope));
  VARVE_ASSIGN_OR_RETURN(value, Finish(std::move(value), nullptr));
  scope->groups.insert(value.sql);
  scope->grouped_nodes[expression] = value;
  // Two subqueries are never the same to DuckDB, but a place is.
  if (KeyOf(value) == value.sql && value.sql.find("(SELECT ") != std::string::npos) {
    for (size_t i = 0; i < targets.size() && !IsStarTarget(*targets[i]); ++i) {
      if (targets[i]->res_target->val == expression) {
        return StrCat(i + 1);
      }
    }
  }
  // DuckDB would take a number for a place.
  return value.is_constant ? StrCat("CAST(", value.sql, " AS VARCHAR)") : KeyOf(value);
}

// A group that is found by its key has the value of one of its rows. That changes the text of each
// larger group that contains it.
absl::Status Translator::NameGroups(bool has_sets, Scope* scope) {
  std::vector<std::pair<const PgQuery__Node*, Expression>> groups(scope->grouped_nodes.begin(),
                                                                  scope->grouped_nodes.end());
  std::ranges::sort(groups, {}, [](const auto& group) {
    return std::pair(group.second.sql.size(), KeyOf(group.second) == group.second.sql);
  });
  for (const auto& [node, group] : groups) {
    std::string value = group.sql;
    if (const std::string key = KeyOf(group); key != value && !group.is_constant) {
      value = StrCat("any_value(", value, ")");
      if (has_sets) value = StrCat("if(grouping(", key, ") = 0, ", value, ", NULL)");
    } else if (scope->group_values.empty()) {
      continue;
    }
    VARVE_ASSIGN_OR_RETURN(const Expression changed, TranslateNode(*node, scope));
    scope->groups.insert({changed.sql, value});
    const Oid type = group.type.oid;
    scope->group_values.insert({{{type, changed.sql}, value}, {{type, group.sql}, value}});
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> Translator::TranslateGroups(const PgQuery__SelectStmt& select,
                                                        Scope* scope) {
  std::vector<std::string> groups;
  for (const PgQuery__Node* node : ListOf(select.n_group_clause, select.group_clause)) {
    VARVE_ASSIGN_OR_RETURN(groups.emplace_back(), TranslateGroup(*node, select, scope));
  }
  VARVE_RETURN_IF_ERROR(NameGroups(HasGroupingSets(select), scope));
  // DuckDB knows grouping columns by their text alone, so it could not make one of these NULL.
  absl::flat_hash_set<std::string_view> texts;
  for (const PgQuery__Node* target :
       ListOf(HasGroupingSets(select) ? select.n_target_list : 0, select.target_list)) {
    const auto grouped = scope->grouped_nodes.find(target->res_target->val);
    if (grouped != scope->grouped_nodes.end() &&
        (grouped->second.is_constant || !texts.insert(grouped->second.sql).second)) {
      return ErrorAt(target->res_target->location, sqlstate::kFeatureNotSupported,
                     "grouping sets over a constant or repeated result column are not supported");
    }
  }
  return groups.empty() ? "" : StrCat(" GROUP BY ", StrJoin(groups, ", "));
}

absl::StatusOr<std::string> Translator::TranslateLimit(const PgQuery__SelectStmt& select,
                                                       std::string order, Scope* scope,
                                                       bool returns_set) {
  const bool with_ties = select.limit_option == PG_QUERY__LIMIT_OPTION__LIMIT_OPTION_WITH_TIES;
  if (with_ties && select.n_distinct_clause > 0) {
    return MakeError(sqlstate::kFeatureNotSupported,
                     "FETCH FIRST … WITH TIES is not supported with DISTINCT");
  }
  std::string limit;
  std::string offset;
  bool is_literal = true;
  for (const PgQuery__Node* node : {select.limit_count, select.limit_offset}) {
    const bool is_null = node == nullptr ||
                         (node->node_case == PG_QUERY__NODE__NODE_A_CONST && node->a_const->isnull);
    if (is_null) {
      continue;
    }
    VARVE_ASSIGN_OR_RETURN(Expression count, TranslateExpression(node, scope));
    VARVE_ASSIGN_OR_RETURN(count, CoerceTo(std::move(count), {kInt8Oid}, CastContext::kAssignment));
    (node == select.limit_count ? limit : offset) = count.sql;
    is_literal &= node->node_case == PG_QUERY__NODE__NODE_A_CONST;
  }
  // DuckDB takes only constants in a correlated subquery. QUALIFY comes before DISTINCT and sets.
  if (!is_literal && MayBeCorrelated(*scope) && !with_ties && !returns_set &&
      order.find(" OVER ") == std::string::npos && select.n_distinct_clause == 0 &&
      select.larg == nullptr) {
    return StrCat(" QUALIFY row_number() OVER (", order, ") - ", CheckedCount("OFFSET", offset, 0),
                  " BETWEEN 1 AND ", CheckedCount("LIMIT", limit, INT64_MAX), order);
  }
  if (with_ties && !limit.empty()) {
    // Whatever is as high up as the last row.
    order = StrCat(" QUALIFY rank() OVER (", order, ") <= ", limit, offset.empty() ? "" : " + ",
                   offset, order);
  } else if (!limit.empty()) {
    StrAppend(&order, " LIMIT ", limit);
  }
  return offset.empty() ? order : StrCat(order, " OFFSET ", offset);
}

absl::StatusOr<std::string> Translator::TranslateOrder(const PgQuery__SelectStmt& select,
                                                       Scope* scope,
                                                       std::span<const Output> outputs,
                                                       bool by_place) {
  std::string sql;
  for (const PgQuery__Node* node : ListOf(select.n_sort_clause, select.sort_clause)) {
    const PgQuery__SortBy& sort = *node->sort_by;
    std::optional<size_t> output;
    if (const std::optional<int32_t> place = PlaceIn(*sort.node)) {
      if (*place < 1 || *place > static_cast<int32_t>(outputs.size())) {
        return ErrorAt(sort.node->a_const->location, "42P10",
                       StrCat("ORDER BY position ", *place, " is not in select list"));
      }
      output = *place - 1;
    } else if (const std::string_view name = PlainName(*sort.node); !name.empty()) {
      // Names of the result go before columns.
      for (size_t i = 0; i < outputs.size(); ++i) {
        if (outputs[i].name == name) {
          if (output.has_value() && outputs[*output].value.sql != outputs[i].value.sql) {
            return ErrorAt(sort.node->column_ref->location, sqlstate::kAmbiguousColumn,
                           StrCat("ORDER BY \"", name, "\" is ambiguous"));
          }
          output = i;
        }
      }
    }
    Expression value;
    if (output.has_value()) {
      value = outputs[*output].value;
      if (by_place) {
        value.sql = StrCat("u.c", *output);
      }
    } else if (by_place) {
      return ErrorAt(sort.location, sqlstate::kFeatureNotSupported,
                     "invalid UNION/INTERSECT/EXCEPT ORDER BY clause",
                     "Add the expression/function to every SELECT, or move the UNION into a FROM "
                     "clause.");
    } else {
      VARVE_ASSIGN_OR_RETURN(value, TranslateExpression(sort.node, scope));
      if (value.ungrouped != nullptr && scope->is_grouped && !scope->groups_by_key) {
        const Output ordered{.name = "", .value = value};
        VARVE_RETURN_IF_ERROR(CheckGrouping(*scope, std::span(&ordered, 1)));
      }
    }
    if (value.is_constant && !by_place && !value.returns_set) {
      continue;  // says nothing, and DuckDB would take a number for a place
    }
    VARVE_ASSIGN_OR_RETURN(const std::string key, SortingOf(value));
    scope->sorts_by_set |= value.returns_set;
    // Rows made in the result are ordered by what was made there, not made anew.
    const bool is_made = value.returns_set && output.has_value() && !by_place;
    StrAppend(&sql, sql.empty() ? " ORDER BY " : ", ", is_made ? StrCat(*output + 1) : key,
              Direction(sort));
  }
  return TranslateLimit(
      select, std::move(sql), scope,
      scope->sorts_by_set || std::ranges::any_of(outputs, [](const Output& output) {
        return output.value.returns_set;
      }));
}

// Whether the primary key of the column's table is grouped by.
bool Translator::GroupsByKey(const Scope& scope, const PgQuery__ColumnRef& column) {
  const auto reference = result_.references.find(&column);
  const SystemContextRef system = Unguarded([&] { return names_->System(); });
  if (reference == result_.references.end() || system == nullptr) {
    return false;
  }
  const int source = reference->second.source;
  const Table& table = *result_.sources[static_cast<size_t>(source)].table;
  const auto relation =
      std::find_if(scope.from->relations.begin(), scope.from->relations.end(),
                   [&](const ScopeRelation& candidate) { return candidate.source == source; });
  if (table.columns().empty() || relation == scope.from->relations.end()) {
    return false;
  }
  for (const SystemSchemaRef& schema : system->schemas) {
    const SystemRelation* described = schema->Find(table.columns()[0].table);
    for (const SystemKey& key : described == nullptr ? std::vector<SystemKey>() : described->keys) {
      const bool is_grouped =
          std::all_of(key.columns.begin(), key.columns.end(), [&](int16_t number) {
            return scope.groups.contains(StrCat("t", relation->relation, ".c", number - 1));
          });
      if (key.is_primary && is_grouped) {
        return true;
      }
    }
  }
  return false;
}

absl::Status Translator::CheckGrouping(const Scope& scope, std::span<const Output> outputs) {
  for (const Output& output : outputs) {
    const PgQuery__ColumnRef* column = output.value.ungrouped;
    if (column == nullptr || GroupsByKey(scope, *column)) {
      continue;
    }
    std::string name;
    for (const PgQuery__Node* field : ListOf(column->n_fields, column->fields)) {
      StrAppend(&name, name.empty() ? "" : ".", IsStar(*field) ? output.name : StringOf(field));
    }
    if (column->n_fields == 1) {
      const auto of =
          std::find_if(scope.from->relations.begin(), scope.from->relations.end(),
                       [&](const ScopeRelation& relation) {
                         return std::any_of(relation.columns.begin(), relation.columns.end(),
                                            [&](const ScopeColumn& c) { return c.name == name; });
                       });
      name = of == scope.from->relations.end() ? name : StrCat(of->name, ".", name);
    }
    return ErrorAt(column->location, sqlstate::kGroupingError,
                   StrCat("column \"", name,
                          "\" must appear in the GROUP BY clause or be used in an "
                          "aggregate function"));
  }
  return absl::OkStatus();
}

absl::StatusOr<Translator::Query> Translator::TranslateSelect(const PgQuery__SelectStmt& select,
                                                              Scope* scope, Wanted wanted) {
  VARVE_ASSIGN_OR_RETURN(const FromItem from,
                         TranslateFrom(ListOf(select.n_from_clause, select.from_clause), scope));
  scope->from = &from;
  for (const PgQuery__Node* window : ListOf(select.n_window_clause, select.window_clause)) {
    scope->windows.push_back(window->window_def);
  }
  ScannedTables tables = from.tables;
  std::string where;
  if (select.where_clause != nullptr) {
    VARVE_ASSIGN_OR_RETURN(where, TranslateRowCondition(*select.where_clause, scope, "WHERE"));
    where.insert(0, " WHERE ");
    for (const EqualColumns& equal : EqualIn(*select.where_clause)) {
      tables.equal.push_back(equal);
    }
    AddConditions(*select.where_clause, tables.scans, tables.equal);
  }
  VARVE_ASSIGN_OR_RETURN(const std::string groups, TranslateGroups(select, scope));
  scope->is_grouped = select.n_group_clause > 0 || select.having_clause != nullptr;

  Query query;
  std::string having;
  std::string order;
  // A second time where columns follow from a primary key that is grouped by.
  for (;;) {
    VARVE_ASSIGN_OR_RETURN(query.outputs, TranslateTargets(select, scope, wanted));
    if (select.having_clause != nullptr) {
      VARVE_ASSIGN_OR_RETURN(having, TranslateCondition(select.having_clause, scope, "HAVING"));
      having.insert(0, " HAVING ");
    }
    VARVE_ASSIGN_OR_RETURN(order, TranslateOrder(select, scope, query.outputs, false));
    const bool is_grouped = scope->is_grouped || scope->has_aggregate;
    const bool has_ungrouped =
        std::any_of(query.outputs.begin(), query.outputs.end(),
                    [](const Output& output) { return output.value.ungrouped != nullptr; });
    if (!is_grouped || !has_ungrouped || scope->groups_by_key) {
      break;
    }
    VARVE_RETURN_IF_ERROR(CheckGrouping(*scope, query.outputs));
    scope->groups_by_key = true;
  }

  // Rows that a condition on the result leaves out must make no difference to the others.
  bool takes_conditions = select.limit_count == nullptr && select.limit_offset == nullptr &&
                          !scope->has_window && !HasGroupingSets(select);

  std::string distinct;
  if (select.n_distinct_clause > 0) {
    distinct = "DISTINCT ";
    // One empty node: all columns.
    std::string on;
    for (const PgQuery__Node* node : ListOf(select.n_distinct_clause, select.distinct_clause)) {
      if (node->node_case == PG_QUERY__NODE__NODE__NOT_SET) {
        continue;
      }
      const std::optional<int32_t> place = PlaceIn(*node);
      Expression value;
      if (place.has_value() && *place > 0 && static_cast<size_t>(*place) <= query.outputs.size()) {
        value = query.outputs[static_cast<size_t>(*place) - 1].value;
      } else {
        const auto named =
            std::find_if(query.outputs.begin(), query.outputs.end(),
                         [&](const Output& output) { return output.name == PlainName(*node); });
        if (named != query.outputs.end()) {
          value = named->value;
        } else {
          VARVE_ASSIGN_OR_RETURN(value, TranslateExpression(node, scope));
        }
      }
      scope->sorts_by_set |= value.returns_set;
      // As in GROUP BY, a constant must not look like one.
      StrAppend(&on, on.empty() ? "" : ", ",
                value.is_constant ? StrCat("CAST(", value.sql, " AS VARCHAR)") : OrderOf(value));
    }
    // With ORDER BY, PostgreSQL makes the rows of a function last, unless it sorts by them.
    const bool expands_later = std::ranges::any_of(
        query.outputs, [](const Output& output) { return output.value.returns_set; });
    if (!on.empty() && select.n_sort_clause > 0 && expands_later && !scope->sorts_by_set) {
      return MakeError(
          sqlstate::kFeatureNotSupported,
          "DISTINCT ON with a set-returning function that it does not sort by is not supported");
    }
    const auto is_keyed = [](const Output& o) { return KeyOf(o.value) != o.value.sql; };
    if (on.empty() && !expands_later && std::ranges::any_of(query.outputs, is_keyed)) {
      for (size_t i = 0; i < query.outputs.size(); ++i) {
        const Output& output = query.outputs[i];
        StrAppend(&on, i == 0 ? "" : ", ", is_keyed(output) ? KeyOf(output.value) : StrCat(i + 1));
      }
    }
    if (!on.empty()) {
      distinct = StrCat("DISTINCT ON (", on, ") ");
      takes_conditions = false;
    }
  }
  std::string targets;
  for (size_t i = 0; i < query.outputs.size(); ++i) {
    StrAppend(&targets, i == 0 ? "" : ", ", query.outputs[i].value.sql, " AS c", i);
  }
  if (targets.empty()) {
    targets = "NULL AS none";  // SELECT without columns gives rows without any
  }
  query.sql = StrCat("SELECT ", distinct, targets, from.sql.empty() ? "" : " FROM ", from.sql,
                     where, groups, having, order);
  if (takes_conditions) {
    query.tables = std::move(tables);
  }
  return query;
}

}  // namespace varve::sql
