// The subqueries of SourcePlanner that are more than selections.

#include <algorithm>
#include <memory>
#include <utility>

#include "base/status.h"
#include "sql/joins/join_rows.h"
#include "sql/joins/source_planner.h"
#include "sql/limits/cancellation.h"
#include "sql/syntax/nodes.h"
#include "sql/tables/sort_clause.h"

namespace varve::sql {
namespace {

// nullptr unless the item is a subquery of one table, with no clauses but these: DISTINCT, WHERE
// and ORDER BY.
const PgQuery__SelectStmt* QueryOfOneTable(const PgQuery__Node& item) {
  if (item.node_case != PG_QUERY__NODE__NODE_RANGE_SUBSELECT) return nullptr;
  const PgQuery__SelectStmt& select = *item.range_subselect->subquery->select_stmt;
  const bool is_plain = select.op == PG_QUERY__SET_OPERATION__SETOP_NONE &&
                        select.n_from_clause == 1 &&
                        select.from_clause[0]->node_case == PG_QUERY__NODE__NODE_RANGE_VAR &&
                        select.with_clause == nullptr && select.n_group_clause == 0 &&
                        select.having_clause == nullptr && select.limit_count == nullptr &&
                        select.limit_offset == nullptr && select.n_locking_clause == 0 &&
                        select.n_window_clause == 0 && select.into_clause == nullptr;
  return is_plain ? &select : nullptr;
}

void MoveAggregatesTo(size_t source, JoinExpression* value) {
  if (value->kind == JoinExpression::Kind::kAggregate) {
    value->kind = JoinExpression::Kind::kGroupAggregate;
    value->column.source = source;
  }
  for (JoinExpression& operand : value->operands) MoveAggregatesTo(source, &operand);
}

// The result of a query without parameters. Its scans can only choose columns.
class QueryTable : public Table {
 public:
  explicit QueryTable(std::unique_ptr<GeneralQuery> query)
      : Table({query->columns().begin(), query->columns().end()}), query_(std::move(query)) {}

  absl::StatusOr<std::unique_ptr<BatchReader>> Scan(const TableScan& scan) const override {
    if (!scan.terms.empty()) return LeaveToGeneralEngine("it filters a union");
    auto reader = std::make_unique<Reader>();
    VARVE_ASSIGN_OR_RETURN(reader->rows, query_->Open(no_parameters_, CurrentCancellation()));
    reader->columns = scan.columns;
    reader->types = TypesOf(scan);
    return reader;
  }
  absl::StatusOr<std::vector<std::string>> ExplainScan(const TableScan& /*scan*/) const override {
    return query_->Explain(no_parameters_);
  }

 private:
  struct Reader : BatchReader {
    absl::StatusOr<bool> Next(ColumnBatch* batch) override {
      batch->Reset(types);
      VARVE_ASSIGN_OR_RETURN(const bool has_rows, rows->Next(&all));
      if (!has_rows) return false;
      for (size_t i = 0; i < columns.size(); ++i)
        std::swap(batch->mutable_column(i), all.mutable_column(columns[i]));
      batch->SetNumRows(all.num_rows());
      return true;
    }

    std::unique_ptr<BatchReader> rows;
    std::vector<size_t> columns;
    std::vector<PhysicalType> types;
    ColumnBatch all;
  };

  const std::unique_ptr<GeneralQuery> query_;
  const Row no_parameters_;
};

}  // namespace

JoinScope SourcePlanner::AddPartners(const PgQuery__RangeSubselect& item, const JoinScope& left) {
  const PgQuery__SelectStmt& select = *item.subquery->select_stmt;
  const size_t source = plan_.sources.size();
  JoinScope from = AddItem(*select.from_clause[0], Role::kLeft);
  if (from.has_unknown_columns) return Unknown();
  if (item.lateral) from.outer = &left;
  for (const PgQuery__Node* node : ConjunctsOf(select.where_clause)) {
    PlaceAt(binder_.Condition(*node, from), node, source);
  }
  from.outer = nullptr;
  return from;
}

std::optional<JoinScope> SourcePlanner::TryAddGroups(const PgQuery__Node& item,
                                                     const JoinScope& left) {
  const PgQuery__SelectStmt* const select = QueryOfOneTable(item);
  if (select == nullptr || !wants_complete_plan_ || !item.range_subselect->lateral ||
      select->n_distinct_clause > 0 || select->n_sort_clause > 0) {
    return std::nullopt;
  }
  const size_t source = plan_.sources.size();
  const JoinScope from = AddPartners(*item.range_subselect, left);
  if (!plan_.is_complete) return Unknown();
  binder_.AllowAggregates();
  JoinScope targets = TargetsOf(*select, from);
  binder_.AllowAggregates(false);
  JoinSource& groups = plan_.sources[source];
  groups.aggregates = std::exchange(plan_.aggregates, {});
  if (plan_.sources.size() != source + 1 || groups.aggregates.empty() || groups.keys.size() != 1 ||
      !groups.on.empty()) {
    return Unknown();
  }
  for (auto& [name, value] : targets.columns) {
    if (value.DependsOnRow()) return Unknown();
    MoveAggregatesTo(source, &value);
    value = AsComputed(value, kNoSource);
  }
  return WithAlias(std::move(targets), item.range_subselect->alias);
}

std::optional<JoinScope> SourcePlanner::TryAddFirstPartners(const PgQuery__JoinExpr& join,
                                                            const JoinScope& left) {
  const PgQuery__SelectStmt* const select = QueryOfOneTable(*join.rarg);
  if (select == nullptr || !wants_complete_plan_ || select->n_distinct_clause != 1 ||
      select->n_sort_clause == 0 || join.n_using_clause != 1) {
    return std::nullopt;
  }
  const size_t source = plan_.sources.size();
  const JoinScope from = AddPartners(*join.rarg->range_subselect, left);
  if (!plan_.is_complete) return Unknown();
  const JoinScope targets = TargetsOf(*select, from);
  // A name in ORDER BY then means the same among the targets and in the table.
  const auto is_as_stored = [&](const NamedValue& target) {
    const JoinExpression* const stored = from.Find("", target.name);
    return stored != nullptr && *stored == target.value;
  };
  if (!std::ranges::all_of(targets.columns, is_as_stored)) return Unknown();
  std::vector<JoinOrder> order;
  for (const PgQuery__Node* node : ListOf(select->n_sort_clause, select->sort_clause)) {
    const ExpressionBinder::Bound key = binder_.Value(*node->sort_by->node, from);
    if (!key.has_value() || !IsKeyColumn(*key) || node->sort_by->n_use_op > 0) return Unknown();
    const SortDirection direction = DirectionOf(*node->sort_by);
    order.push_back({*key, direction.descending, direction.nulls_first});
  }
  JoinScope scope = WithAlias(targets, join.rarg->range_subselect->alias);
  const JoinExpression* const own = scope.Find("", StringOf(join.using_clause[0]));
  const JoinExpression* const outer = left.Find("", StringOf(join.using_clause[0]));
  if (own == nullptr || outer == nullptr || !IsKeyColumn(*outer) ||
      *own != order.front().expression ||
      binder_.Value(*select->distinct_clause[0], from) != *own) {
    return Unknown();
  }
  plan_.sources[source].preference = std::move(order);
  return scope;
}

// The general engine passes filters and projections on to the arms, so it gets the queries with
// any.
std::optional<JoinScope> SourcePlanner::TryAddUnion(const PgQuery__Node& query) {
  const PgQuery__SelectStmt& outer = *plan_.select;
  if (!wants_complete_plan_ || items_ != 1 || outer.n_from_clause != 1 ||
      outer.where_clause != nullptr || !plan_.parameters.empty() ||
      query.node_case != PG_QUERY__NODE__NODE_SELECT_STMT ||
      query.select_stmt->op == PG_QUERY__SET_OPERATION__SETOP_NONE ||
      !IsStarTarget(*outer.target_list[0]->res_target->val)) {
    return std::nullopt;
  }
  std::unique_ptr<GeneralQuery> planned = binder_.PlanIndependent(query);
  if (planned == nullptr) return std::nullopt;
  return AddSource({.table = {.rows = std::make_shared<QueryTable>(std::move(planned))}});
}

}  // namespace varve::sql
