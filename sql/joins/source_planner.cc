#include "sql/joins/source_planner.h"

#include <algorithm>
#include <cassert>
#include <functional>
#include <iterator>
#include <utility>

#include "sql/general/column_name.h"
#include "sql/limits/limits.h"
#include "sql/syntax/message_walk.h"
#include "sql/syntax/nodes.h"

namespace varve::sql {
namespace {

using PartKind = JoinExpression::Kind;

// A CTE is planned again for each use, so this also bounds the time of planning.
constexpr size_t kMostFromItems = 128;

// nullptr: it does more than to choose rows and compute columns.
const PgQuery__SelectStmt* SelectionOf(const PgQuery__Node& node) {
  if (node.node_case != PG_QUERY__NODE__NODE_SELECT_STMT) return nullptr;
  const PgQuery__SelectStmt& select = *node.select_stmt;
  if (select.op != PG_QUERY__SET_OPERATION__SETOP_NONE || select.n_values_lists > 0 ||
      select.n_distinct_clause > 0 || select.n_group_clause > 0 || select.n_sort_clause > 0 ||
      select.having_clause != nullptr || select.limit_count != nullptr ||
      select.limit_offset != nullptr || select.n_locking_clause > 0 || select.n_window_clause > 0 ||
      select.into_clause != nullptr) {
    return nullptr;
  }
  // A call may be one of an aggregate, unless a column stands beside it.
  bool has_column = false;
  bool has_call = false;
  bool has_window = false;
  for (const PgQuery__Node* target : ListOf(select.n_target_list, select.target_list)) {
    const PgQuery__Node& value = *target->res_target->val;
    if (value.node_case == PG_QUERY__NODE__NODE_COLUMN_REF) {
      has_column = true;
      continue;
    }
    has_window |= AnyMessage<PgQuery__FuncCall>(value.base, pg_query__func_call__descriptor,
                                                [&](const PgQuery__FuncCall& call) {
                                                  has_call = true;
                                                  return call.over != nullptr;
                                                });
  }
  return has_window || (has_call && !has_column) ? nullptr : &select;
}

// The key that a condition is between the source and an earlier one, if it is one.
std::optional<JoinKey> KeyOfSource(const JoinExpression& condition, size_t source) {
  if (condition.kind != PartKind::kCompare || condition.op != Comparison::kEqual ||
      !std::ranges::all_of(condition.operands, IsKeyColumn)) {
    return std::nullopt;
  }
  JoinColumn own = condition.operands[0].column;
  JoinColumn outer = condition.operands[1].column;
  if (own.source < outer.source) std::swap(own, outer);
  if (own.source != source || outer.source == source) return std::nullopt;
  return JoinKey{.column = own.column, .outer = outer};
}

}  // namespace

SourcePlanner::SourcePlanner(JoinPlan* plan, bool wants_complete_plan)
    : plan_(*plan),
      wants_complete_plan_(wants_complete_plan),
      binder_(plan, {.add_member = std::bind_front(&SourcePlanner::AddMember, this),
                     .may_read_with = [this](const PgQuery__Node& query) {
                       return !ctes_.empty() &&
                              std::ranges::any_of(TableNamesIn(query), [&](const auto* name) {
                                return FindCte(*name).has_value();
                              });
                     }}) {}

JoinScope SourcePlanner::Unknown() {
  plan_.is_complete = false;
  return {.has_unknown_columns = true};
}

// --- WITH ---

void SourcePlanner::AddWith(const PgQuery__WithClause& with) {
  const size_t first = ctes_.size();
  for (const PgQuery__Node* node : ListOf(with.n_ctes, with.ctes)) {
    const PgQuery__CommonTableExpr& cte = *node->common_table_expr;
    plan_.is_complete &=
        with.n_ctes <= kMostFromItems &&
        std::ranges::none_of(std::span(ctes_).subspan(first), [&](const Cte& other) {
          return TextOf(other.definition->ctename) == TextOf(cte.ctename);
        });
    ctes_.push_back({.definition = &cte, .is_recursive = with.recursive != 0});
  }
}

std::optional<size_t> SourcePlanner::FindCte(const PgQuery__RangeVar& name) const {
  for (size_t i = ctes_.size(); i-- > 0 && TextOf(name.schemaname).empty();) {
    if (ctes_[i].is_visible && TextOf(ctes_[i].definition->ctename) == TextOf(name.relname)) {
      return i;
    }
  }
  return std::nullopt;
}

bool SourcePlanner::uses_all_ctes() const {
  return std::ranges::all_of(ctes_, &Cte::is_used);
}

// --- FROM ---

JoinScope SourcePlanner::AddQuery(const PgQuery__SelectStmt& select) {
  const size_t first = plan_.sources.size();
  JoinScope scope;
  for (const PgQuery__Node* item : ListOf(select.n_from_clause, select.from_clause)) {
    JoinScope next = AddBeside(*item, scope);
    scope = Joined(std::move(scope), std::move(next));
  }
  for (const PgQuery__Node* node : ConjunctsOf(select.where_clause)) {
    Place(binder_.Condition(*node, scope), node, first);
  }
  return scope;
}

JoinScope SourcePlanner::Joined(JoinScope left, JoinScope right) {
  for (JoinScope::Item& item : right.items) {
    plan_.is_complete &= std::ranges::count(left.items, item.alias, &JoinScope::Item::alias) == 0;
    left.items.push_back(std::move(item));
  }
  std::ranges::move(right.columns, std::back_inserter(left.columns));
  left.has_unknown_columns |= right.has_unknown_columns;
  return left;
}

JoinScope SourcePlanner::Renamed(JoinScope scope, std::span<PgQuery__Node* const> names) {
  if (names.empty()) return scope;
  if (scope.has_unknown_columns || names.size() > scope.columns.size()) return Unknown();
  for (size_t i = 0; i < names.size(); ++i) scope.columns[i].name = StringOf(names[i]);
  return scope;
}

JoinScope SourcePlanner::AddItem(const PgQuery__Node& node, Role role) {
  if (++items_ > kMostFromItems || !CheckStack().ok() ||
      (wants_complete_plan_ && !plan_.is_complete)) {
    return Unknown();
  }
  JoinScope scope;
  std::string_view name;
  const PgQuery__Alias* alias = nullptr;
  if (node.node_case == PG_QUERY__NODE__NODE_JOIN_EXPR) {
    return role == Role::kInner ? AddJoin(*node.join_expr) : AddUnknownJoin(*node.join_expr);
  }
  if (node.node_case == PG_QUERY__NODE__NODE_RANGE_VAR) {
    scope = AddNamed(*node.range_var, role);
    name = TextOf(node.range_var->relname);
    alias = node.range_var->alias;
  } else if (node.node_case == PG_QUERY__NODE__NODE_RANGE_SUBSELECT &&
             (!node.range_subselect->lateral || wants_complete_plan_)) {
    // LATERAL means nothing unless the subquery refers to the items before it. Those are not in its
    // scope here, so such a reference makes the plan incomplete.
    scope = AddSelection(*node.range_subselect->subquery, role);
    alias = node.range_subselect->alias;
  } else {
    return Unknown();
  }
  return WithAlias(std::move(scope), alias, name);
}

JoinScope SourcePlanner::AddBeside(const PgQuery__Node& item, const JoinScope& left) {
  std::optional<JoinScope> groups = TryAddGroups(item, left);
  return groups.has_value() ? *std::move(groups) : AddItem(item, Role::kInner);
}

JoinScope SourcePlanner::WithAlias(JoinScope scope, const PgQuery__Alias* alias,
                                   std::string_view name) {
  if (alias != nullptr)
    scope = Renamed(std::move(scope), ListOf(alias->n_colnames, alias->colnames));
  scope.items = {
      {.alias = alias != nullptr ? TextOf(alias->aliasname) : name, .columns = scope.columns}};
  return scope;
}

JoinExpression SourcePlanner::AsComputed(const JoinExpression& value, size_t source) {
  return {.kind = PartKind::kComputed,
          .type = value.type,
          .operands = {value},
          .column = {.source = source}};
}

bool SourcePlanner::IsStarTarget(const PgQuery__Node& value) {
  return value.node_case == PG_QUERY__NODE__NODE_COLUMN_REF &&
         IsStar(*value.column_ref->fields[value.column_ref->n_fields - 1]);
}

JoinScope SourcePlanner::AddNamed(const PgQuery__RangeVar& name, Role role) {
  if (const std::optional<size_t> place = FindCte(name)) {
    if (ctes_[*place].is_recursive || plan_.context.tree->AtOf(name) != nullptr) return Unknown();
    ctes_[*place].is_used = true;
    const PgQuery__CommonTableExpr& cte = *ctes_[*place].definition;
    // Its query sees only the CTEs before it.
    std::vector<size_t> hidden;
    for (size_t i = *place; i < ctes_.size(); ++i) {
      if (std::exchange(ctes_[i].is_visible, false)) hidden.push_back(i);
    }
    const size_t first = plan_.sources.size();
    JoinScope scope = AddSelection(*cte.ctequery, role);
    for (JoinSource& source : std::span(plan_.sources).subspan(first)) {
      source.ctes.push_back(TextOf(name.relname));
    }
    for (const size_t i : hidden) ctes_[i].is_visible = true;
    return Renamed(std::move(scope), ListOf(cte.n_aliascolnames, cte.aliascolnames));
  }
  absl::StatusOr<std::optional<JoinTable>> table = plan_.context.find_table(name);
  status_.Update(table.status());
  if (!table.ok() || !table->has_value()) return Unknown();
  return AddSource({.name = &name, .table = **std::move(table), .role = role});
}

JoinScope SourcePlanner::AddSource(JoinSource source) {
  const size_t number = plan_.sources.size();
  plan_.sources.push_back(std::move(source));
  const std::vector<ResultColumn>& columns = plan_.sources.back().table.rows->columns();
  JoinScope scope;
  scope.columns.reserve(columns.size());
  for (size_t i = 0; i < columns.size(); ++i) {
    scope.columns.push_back({columns[i].name, {.type = columns[i].type, .column = {number, i}}});
  }
  return scope;
}

JoinScope SourcePlanner::AddSelection(const PgQuery__Node& query, Role role) {
  if (std::optional<JoinScope> all = TryAddUnion(query)) return *std::move(all);
  const PgQuery__SelectStmt* const select = SelectionOf(query);
  if (select == nullptr || (role != Role::kInner && select->n_from_clause != 1)) return Unknown();
  const size_t outer_ctes = ctes_.size();
  if (select->with_clause != nullptr) AddWith(*select->with_clause);
  const size_t source = plan_.sources.size();
  const JoinScope from =
      role == Role::kInner ? AddQuery(*select) : AddItem(*select->from_clause[0], role);
  const bool is_known = role == Role::kInner || !from.has_unknown_columns;
  if (role != Role::kInner && is_known) {
    for (const PgQuery__Node* node : ConjunctsOf(select->where_clause)) {
      PlaceAt(binder_.Condition(*node, from), node, source);
    }
  }
  JoinScope result = is_known ? TargetsOf(*select, from) : Unknown();
  for (NamedValue& column : result.columns) {
    const JoinExpression& value = column.value;
    if (value.kind == PartKind::kOpaque ||
        (value.kind == PartKind::kColumn && value.type == plan_.ColumnAt(value.column).type)) {
      continue;
    }
    column.value = AsComputed(value, role == Role::kInner ? kNoSource : source);
  }
  for (Cte& cte : std::span(ctes_).subspan(outer_ctes)) cte.is_visible = false;
  return result;
}

JoinScope SourcePlanner::AddJoin(const PgQuery__JoinExpr& join) {
  const bool is_right = join.jointype == PG_QUERY__JOIN_TYPE__JOIN_RIGHT;
  const bool is_outer = is_right || join.jointype == PG_QUERY__JOIN_TYPE__JOIN_LEFT;
  if ((!is_outer && join.jointype != PG_QUERY__JOIN_TYPE__JOIN_INNER) || join.is_natural ||
      join.alias != nullptr || join.join_using_alias != nullptr) {
    return AddUnknownJoin(join);
  }
  const size_t first = plan_.sources.size();
  JoinScope left = AddItem(is_right ? *join.rarg : *join.larg, Role::kInner);
  const size_t source = plan_.sources.size();
  JoinScope right = [&] {
    if (!is_outer) return AddBeside(*join.rarg, left);
    if (is_right) return AddItem(*join.larg, Role::kLeft);
    std::optional<JoinScope> firsts = TryAddFirstPartners(join, left);
    return firsts.has_value() ? *std::move(firsts) : AddItem(*join.rarg, Role::kLeft);
  }();
  const bool has_source = !right.has_unknown_columns;
  const auto place = [&](JoinExpression condition, const PgQuery__Node* node) {
    if (!is_outer) {
      Place(std::move(condition), node, first);
    } else if (has_source) {
      PlaceAt(std::move(condition), node, source);
    }
  };
  for (JoinExpression& equal : MergeColumns(join, &left, &right)) place(std::move(equal), nullptr);
  if (is_right) {
    const auto unmerged = left.columns.begin() + static_cast<ptrdiff_t>(join.n_using_clause);
    left.columns.insert(unmerged, right.columns.begin(), right.columns.end());
    right.columns.clear();
  }
  JoinScope both = Joined(std::move(left), std::move(right));
  for (const PgQuery__Node* node : ConjunctsOf(join.quals)) {
    place(binder_.Condition(*node, both), node);
  }
  return both;
}

// The merged columns come first, and have the values of the side that is kept whole.
std::vector<JoinExpression> SourcePlanner::MergeColumns(const PgQuery__JoinExpr& join,
                                                        JoinScope* left, JoinScope* right) {
  const auto take = [](JoinScope* side, std::string_view name) -> ExpressionBinder::Bound {
    const JoinExpression* const found = side->Find("", name);
    ExpressionBinder::Bound value = found == nullptr ? std::nullopt : std::optional(*found);
    std::erase_if(side->columns, [&](const NamedValue& column) { return column.name == name; });
    return value;
  };
  std::vector<NamedValue> merged;
  std::vector<JoinExpression> conditions;
  for (const PgQuery__Node* node : ListOf(join.n_using_clause, join.using_clause)) {
    const ExpressionBinder::Bound a = take(left, StringOf(node));
    const ExpressionBinder::Bound b = take(right, StringOf(node));
    const ExpressionBinder::Bound equal = a.has_value() && b.has_value() && a->type == b->type
                                              ? binder_.Compare(a, Comparison::kEqual, b)
                                              : std::nullopt;
    conditions.push_back(equal.has_value() ? *equal : binder_.Opaque(kBoolOid));
    merged.push_back({StringOf(node), a.has_value() ? *a : binder_.Opaque(kNoType)});
  }
  left->columns.insert(left->columns.begin(), merged.begin(), merged.end());
  return conditions;
}

// Its tables are noted, but nothing that it says of them restricts the plan's rows.
JoinScope SourcePlanner::AddUnknownJoin(const PgQuery__JoinExpr& join) {
  plan_.is_complete = false;
  AddItem(*join.larg, Role::kUnknown);
  AddItem(*join.rarg, Role::kUnknown);
  return Unknown();
}

std::optional<size_t> SourcePlanner::AddMember(const PgQuery__SubLink& link, const JoinScope& outer,
                                               bool tells_null) {
  const bool is_exists = link.sub_link_type == PG_QUERY__SUB_LINK_TYPE__EXISTS_SUBLINK;
  const bool is_in = link.sub_link_type == PG_QUERY__SUB_LINK_TYPE__ANY_SUBLINK &&
                     (link.n_oper_name == 0 || StringOf(link.oper_name[0]) == "=");
  const PgQuery__SelectStmt* const select = SelectionOf(*link.subselect);
  if ((!is_exists && !is_in) || select == nullptr || select->n_from_clause != 1 ||
      select->with_clause != nullptr || is_in_member_) {
    return std::nullopt;
  }
  const size_t source = plan_.sources.size();
  const size_t aggregates = plan_.aggregates.size();
  is_in_member_ = true;
  JoinScope from = AddItem(*select->from_clause[0], Role::kMember);
  from.outer = &outer;
  const bool is_known = !from.has_unknown_columns;
  for (const PgQuery__Node* node : ConjunctsOf(is_known ? select->where_clause : nullptr)) {
    PlaceAt(binder_.Condition(*node, from), node, source);
  }
  from.outer = nullptr;
  const JoinScope targets = TargetsOf(*select, from);
  is_in_member_ = false;
  if (!is_known || plan_.aggregates.size() != aggregates) return std::nullopt;
  if (is_exists) return source;
  const ExpressionBinder::Bound probe = binder_.Value(*link.testexpr, outer);
  JoinSource& member = plan_.sources[source];
  if (targets.columns.size() != 1 || !IsKeyColumn(targets.columns.front().value) ||
      !probe.has_value() || !IsKeyColumn(*probe) || (tells_null && !member.keys.empty())) {
    return std::nullopt;
  }
  member.keys.push_back(
      {.column = targets.columns.front().value.column.column, .outer = probe->column});
  member.tells_null = tells_null;
  return source;
}

JoinScope SourcePlanner::TargetsOf(const PgQuery__SelectStmt& select, const JoinScope& scope) {
  JoinScope targets;
  for (const PgQuery__Node* node : ListOf(select.n_target_list, select.target_list)) {
    const PgQuery__Node& value = *node->res_target->val;
    if (IsStarTarget(value)) {
      const PgQuery__ColumnRef& star = *value.column_ref;
      const std::vector<NamedValue>* const columns =
          scope.ColumnsOf(star.n_fields > 1 ? StringOf(star.fields[0]) : "");
      if (columns == nullptr || columns->empty() || star.n_fields > 2) return Unknown();
      targets.columns.insert(targets.columns.end(), columns->begin(), columns->end());
      targets.has_unknown_columns |= scope.has_unknown_columns;
    } else {
      const std::string_view name = TextOf(node->res_target->name);
      ExpressionBinder::Bound bound = binder_.Output(value, scope);
      targets.columns.push_back({name.empty() ? NameWithoutAs(value) : name,
                                 bound.has_value() ? *std::move(bound) : binder_.Opaque(kNoType)});
    }
    if (targets.columns.size() > kMaxListEntries) return Unknown();
  }
  return targets;
}

// --- Conditions ---

void SourcePlanner::Place(JoinExpression condition, const PgQuery__Node* node, size_t first) {
  for (size_t source = first; source < plan_.sources.size(); ++source) {
    if (plan_.sources[source].role == Role::kInner && TakeForSource(&condition, node, source))
      return;
  }
  plan_.conditions.push_back(std::move(condition));
}

void SourcePlanner::PlaceAt(JoinExpression condition, const PgQuery__Node* node, size_t source) {
  assert(plan_.sources[source].role != Role::kInner);
  if (TakeForSource(&condition, node, source)) return;
  JoinSource& matched = plan_.sources[source];
  if (matched.role == Role::kLeft && !condition.Has(PartKind::kMember)) {
    matched.on.push_back(std::move(condition));
  } else {
    matched.filters.push_back({.expression = binder_.Opaque(kBoolOid)});
  }
}

bool SourcePlanner::TakeForSource(JoinExpression* condition, const PgQuery__Node* node,
                                  size_t source) {
  const bool is_about_others = condition->Has([&](const JoinExpression& part) {
    return part.kind == PartKind::kOpaque ||
           (part.source() != kNoSource && part.source() != source);
  });
  if (!is_about_others) {
    plan_.sources[source].filters.push_back({.expression = std::move(*condition), .node = node});
    return true;
  }
  const std::optional<JoinKey> key = KeyOfSource(*condition, source);
  if (key.has_value()) plan_.sources[source].keys.push_back(*key);
  return key.has_value();
}

}  // namespace varve::sql
