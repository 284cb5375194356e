#include "sql/dml/returning.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/status.h"
#include "sql/query/query_planner.h"
#include "sql/query/row_streams.h"
#include "sql/settings/no_effect.h"
#include "sql/syntax/nodes.h"

namespace varve::sql {

namespace {

using NodeList = std::span<PgQuery__Node* const>;

// The name of a column that stands behind those of a joined table: "end of u".
constexpr std::string_view kEndOf = "end of ";

// The names that the items of FROM give to their relations.
struct JoinedNames {
  explicit JoinedNames(NodeList from) {
    for (const PgQuery__Node* item : from) Add(*item);
  }

  void Add(const PgQuery__Node& item) {
    switch (item.node_case) {
      case PG_QUERY__NODE__NODE_RANGE_VAR:
        return Add(item.range_var->alias, TextOf(item.range_var->relname));
      case PG_QUERY__NODE__NODE_RANGE_SUBSELECT: return Add(item.range_subselect->alias, "");
      case PG_QUERY__NODE__NODE_RANGE_FUNCTION: return Add(item.range_function->alias, "");
      case PG_QUERY__NODE__NODE_JOIN_EXPR: break;
      default: return Add(nullptr, "");
    }
    const PgQuery__JoinExpr& join = *item.join_expr;
    if (join.alias != nullptr) return Add(join.alias, "");
    make_up_star &= join.is_natural == 0 && join.n_using_clause == 0;
    Add(*join.larg);
    Add(*join.rarg);
  }

  void Add(const PgQuery__Alias* alias, std::string_view name) {
    if (alias != nullptr) name = TextOf(alias->aliasname);
    if (!name.empty()) names.push_back(name);
    make_up_star &= !name.empty();
  }

  std::vector<std::string_view> names;
  bool make_up_star = true;  // * means their columns, one relation after the other
};

bool IsBareStar(const PgQuery__Node* target) {
  const PgQuery__Node& value = *target->res_target->val;
  return value.node_case == PG_QUERY__NODE__NODE_COLUMN_REF && IsStar(*value.column_ref->fields[0]);
}

PgQuery__Node* MakeReference(NodeArena* arena, std::string_view table, PgQuery__Node* column) {
  PgQuery__Node* node = MakeNode(arena, PG_QUERY__NODE__NODE_COLUMN_REF);
  node->column_ref = arena->Make(pg_query__column_ref__init);
  node->column_ref->location = -1;
  PgQuery__Node* fields[] = {MakeString(arena, table), column};
  node->column_ref->n_fields = 2;
  node->column_ref->fields = arena->List(fields);
  return node;
}

// a.ctid = b.ctid
PgQuery__Node* MakeSameRow(NodeArena* arena, std::string_view a, std::string_view b) {
  PgQuery__Node* node = MakeNode(arena, PG_QUERY__NODE__NODE_A_EXPR);
  node->a_expr = arena->Make(pg_query__a__expr__init);
  node->a_expr->kind = PG_QUERY__A__EXPR__KIND__AEXPR_OP;
  PgQuery__Node* name[] = {MakeString(arena, "=")};
  node->a_expr->n_name = 1;
  node->a_expr->name = arena->List(name);
  node->a_expr->lexpr = MakeReference(arena, a, MakeString(arena, kSystemCtid));
  node->a_expr->rexpr = MakeReference(arena, b, MakeString(arena, kSystemCtid));
  node->a_expr->location = -1;
  return node;
}

}  // namespace

absl::Status CheckMayReturnJoined(NodeList targets, const PgQuery__RangeVar& changed,
                                  NodeList from) {
  if (targets.empty()) return absl::OkStatus();
  const JoinedNames joined(from);
  std::set<std::string_view> seen = {VisibleNameOf(changed)};
  for (const std::string_view name : joined.names) {
    if (seen.insert(name).second) continue;
    return RefuseFeature(StrCat("RETURNING with two tables called \"", name, "\""),
                         "Give one of them an alias.");
  }
  if (joined.make_up_star || std::ranges::none_of(targets, IsBareStar)) return absl::OkStatus();
  return RefuseFeature("RETURNING * with a join by USING or NATURAL, or an unnamed function",
                       "List the columns, or give it an alias.");
}

std::vector<PgQuery__Node*> TargetsOfJoined(NodeList from, NodeArena* arena) {
  const JoinedNames joined(from);
  std::vector<PgQuery__Node*> targets;
  for (const std::string_view name : joined.names) {
    PgQuery__Node* star = MakeNode(arena, PG_QUERY__NODE__NODE_A_STAR);
    star->a_star = arena->Make(pg_query__a__star__init);
    targets.push_back(MakeTarget(arena, MakeReference(arena, name, star)));
    PgQuery__Node* end = MakeNode(arena, PG_QUERY__NODE__NODE_A_CONST);
    end->a_const = arena->Make(pg_query__a__const__init);
    end->a_const->isnull = 1;
    targets.push_back(MakeTarget(arena, end));
    targets.back()->res_target->name = arena->Text(StrCat(kEndOf, name));
  }
  return targets;
}

std::vector<JoinedTable> JoinedTablesOf(std::span<const ResultColumn> columns) {
  std::vector<JoinedTable> joined;
  size_t first = 0;
  for (size_t i = 0; i < columns.size(); ++i) {
    if (!columns[i].name.starts_with(kEndOf)) continue;
    joined.push_back({.name = columns[i].name.substr(kEndOf.size()),
                      .columns = {columns.begin() + static_cast<std::ptrdiff_t>(first),
                                  columns.begin() + static_cast<std::ptrdiff_t>(i)},
                      .first = first});
    first = i + 1;
  }
  return joined;
}

Returning::Returning(NodeList targets, const PgQuery__RangeVar& name, const WritableTable& table,
                     const ModificationContext& context)
    : targets_(targets), name_(name), context_(context) {
  if (targets.empty()) return;
  rows_ = std::make_shared<TemporaryTable>(
      TemporaryTable::Definition{.name = table.name(), .columns = table.columns()});
}

void Returning::Join(std::vector<JoinedTable> joined) {
  joined_ = std::move(joined);
  for (const JoinedTable& table : joined_) {
    joined_rows_.push_back(std::make_shared<TemporaryTable>(
        TemporaryTable::Definition{.name = table.name, .columns = table.columns}));
  }
}

absl::Status Returning::Add(std::span<const Datum> row, std::span<const Datum> others) {
  for (size_t i = 0; i < joined_.size(); ++i) {
    VARVE_RETURN_IF_ERROR(
        joined_rows_[i]->Insert(others.subspan(joined_[i].first, joined_[i].columns.size())));
  }
  return rows_->Insert(row);
}

absl::Status Returning::Finish(Modification* result) {
  if (!is_wanted()) return absl::OkStatus();
  NodeArena arena;
  PgQuery__SelectStmt* select = MakeSelect(&arena);
  select->n_target_list = targets_.size();
  select->target_list = arena.List(targets_);
  std::vector<PgQuery__Node*> from = {MakeTable(&arena, name_)};
  std::vector<PgQuery__Node*> same_rows;
  std::deque<OverlaidNames> names;
  names.emplace_back(*context_.statement.names, name_, rows_);
  const std::string_view own_name = VisibleNameOf(name_);
  for (size_t i = 0; i < joined_.size(); ++i) {
    PgQuery__RangeVar joined = PG_QUERY__RANGE_VAR__INIT;
    joined.relname = arena.Text(joined_[i].name);
    joined.location = -1;
    from.push_back(MakeTable(&arena, joined));
    same_rows.push_back(MakeSameRow(&arena, own_name, joined_[i].name));
    names.emplace_back(names.back(), *from.back()->range_var, joined_rows_[i]);
  }
  select->n_from_clause = from.size();
  select->from_clause = arena.List(from);
  if (!same_rows.empty()) {
    PgQuery__Node* where = MakeNode(&arena, PG_QUERY__NODE__NODE_BOOL_EXPR);
    where->bool_expr = arena.Make(pg_query__bool_expr__init);
    where->bool_expr->boolop = PG_QUERY__BOOL_EXPR_TYPE__AND_EXPR;
    where->bool_expr->n_args = same_rows.size();
    where->bool_expr->args = arena.List(same_rows);
    select->where_clause = where;
    // A join may bring them in any order.
    PgQuery__Node* sort = MakeNode(&arena, PG_QUERY__NODE__NODE_SORT_BY);
    sort->sort_by = arena.Make(pg_query__sort_by__init);
    sort->sort_by->sortby_dir = PG_QUERY__SORT_BY_DIR__SORTBY_DEFAULT;
    sort->sort_by->sortby_nulls = PG_QUERY__SORT_BY_NULLS__SORTBY_NULLS_DEFAULT;
    sort->sort_by->node = MakeReference(&arena, own_name, MakeString(&arena, kSystemCtid));
    select->n_sort_clause = 1;
    select->sort_clause = arena.List(std::span(&sort, 1));
  }
  StatementContext statement = context_.statement;
  statement.names = &names.back();
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<GeneralQuery> query,
                         PlanQuery(*select, statement, context_.parameter_types));
  result->columns.assign(query->columns().begin(), query->columns().end());
  parameters_.assign(query->parameters().begin(), query->parameters().end());
  if (context_.parameters == nullptr) return absl::OkStatus();
  std::vector<ColumnBatch> batches;
  VARVE_RETURN_IF_ERROR(
      ForEachBatch(*query, *context_.parameters, statement, [&](ColumnBatch& batch) {
        batches.push_back(std::move(batch));
        batch = ColumnBatch();
        return absl::OkStatus();
      }));
  result->returned = ReadBatches(std::move(batches));
  return absl::OkStatus();
}

}  // namespace varve::sql
