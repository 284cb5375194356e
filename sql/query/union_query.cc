#include "sql/query/union_query.h"

#include <algorithm>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "sql/joins/expression_binder.h"
#include "sql/limits/limits.h"
#include "sql/query/row_streams.h"
#include "sql/syntax/nodes.h"
#include "sql/syntax/type_resolution.h"
#include "sql/tables/sort_clause.h"

namespace varve::sql {
namespace {

// All arms are opened at once.
constexpr size_t kMostUnionArms = 16;

class UnionReader : public BatchReader {
 public:
  UnionReader(std::vector<std::unique_ptr<BatchReader>> arms, std::vector<PhysicalType> types)
      : arms_(std::move(arms)), types_(std::move(types)) {}

  absl::StatusOr<bool> Next(ColumnBatch* batch) override {
    batch->Reset(types_);
    for (; next_ < arms_.size(); ++next_) {
      VARVE_ASSIGN_OR_RETURN(const bool has_rows, arms_[next_]->Next(&part_));
      if (!has_rows) continue;
      for (size_t i = 0; i < types_.size(); ++i) {
        if (part_.column(i).type() == types_[i]) {
          PassColumn(part_, i, batch, i);
          continue;
        }
        // The arm has taken its NULL for a text.
        for (size_t row = 0; row < part_.num_rows(); ++row) batch->mutable_column(i).AppendNull();
      }
      batch->SetNumRows(part_.num_rows());
      return true;
    }
    return false;
  }

 private:
  std::vector<std::unique_ptr<BatchReader>> arms_;
  const std::vector<PhysicalType> types_;
  size_t next_ = 0;
  ColumnBatch part_;
};

struct UnionPlan {
  std::vector<std::unique_ptr<GeneralQuery>> arms;
  std::vector<ResultColumn> columns;
  std::vector<SortKey> order;
  std::optional<uint64_t> limit;
};

class UnionQuery : public GeneralQuery {
 public:
  explicit UnionQuery(UnionPlan plan) : plan_(std::move(plan)) {}

  std::span<const ResultColumn> columns() const override { return plan_.columns; }
  std::span<const Oid> parameters() const override { return plan_.arms.front()->parameters(); }

  absl::StatusOr<std::unique_ptr<BatchReader>> Open(
      const Row& parameters, std::function<bool()> cancelled) const override {
    std::vector<std::unique_ptr<BatchReader>> arms;
    for (const std::unique_ptr<GeneralQuery>& arm : plan_.arms) {
      VARVE_ASSIGN_OR_RETURN(arms.emplace_back(), arm->Open(parameters, cancelled));
    }
    std::vector<PhysicalType> types;
    for (const ResultColumn& column : plan_.columns) types.push_back(PhysicalOf(column.type));
    std::unique_ptr<BatchReader> rows = std::make_unique<UnionReader>(std::move(arms), types);
    if (!plan_.order.empty()) rows = SortRows(std::move(rows), plan_.order, types, types.size());
    if (plan_.limit.has_value()) rows = LimitRows(std::move(rows), 0, plan_.limit);
    return rows;
  }

  absl::StatusOr<std::vector<std::string>> Explain(const Row& parameters) const override {
    std::vector<std::string> lines = {"Native union of these queries"};
    for (const std::unique_ptr<GeneralQuery>& arm : plan_.arms) {
      VARVE_ASSIGN_OR_RETURN(const std::vector<std::string> of_arm, arm->Explain(parameters));
      for (const std::string& line : of_arm) lines.push_back("  " + line);
    }
    return lines;
  }

 private:
  const UnionPlan plan_;
};

bool IsUnionAll(const PgQuery__SelectStmt& select) {
  return select.op == PG_QUERY__SET_OPERATION__SETOP_UNION && select.all &&
         select.with_clause == nullptr && select.limit_offset == nullptr &&
         select.limit_option != PG_QUERY__LIMIT_OPTION__LIMIT_OPTION_WITH_TIES;
}

// The type of an arm's column, which is unknown if it is written as NULL or as a quoted literal.
// nullopt: it may be one, but a * hides which column that is.
std::optional<Literal> TypeInArm(const PgQuery__SelectStmt& arm, const GeneralQuery& query,
                                 size_t column) {
  const std::span<PgQuery__Node* const> targets = ListOf(arm.n_target_list, arm.target_list);
  const auto is_constant = [](const PgQuery__Node* target) {
    return target->res_target->val->node_case == PG_QUERY__NODE__NODE_A_CONST;
  };
  if (targets.size() != query.columns().size()) {
    if (std::ranges::any_of(targets, is_constant)) return std::nullopt;
  } else if (is_constant(targets[column])) {
    return ReadLiteral(*targets[column]->res_target->val->a_const);
  }
  return Literal{.type = query.columns()[column].type.oid};
}

// nullopt: there is none, or the values of some arm are not those of that type as they are.
std::optional<PgType> TypeOfUnion(std::span<const PgQuery__SelectStmt* const> arms,
                                  const UnionPlan& plan, size_t column) {
  PgType common = plan.arms.front()->columns()[column].type;
  std::vector<Oid> stored;  // the types of the values that are not NULL
  for (size_t i = 0; i < arms.size(); ++i) {
    const std::optional<Literal> written = TypeInArm(*arms[i], *plan.arms[i], column);
    if (!written.has_value()) return std::nullopt;
    const PgType& type = plan.arms[i]->columns()[column].type;
    const std::optional<Oid> next = CommonTypeOf(i == 0 ? kUnknownOid : common.oid, written->type);
    if (!next.has_value()) return std::nullopt;
    // PostgreSQL resolves two arms at a time.
    if (type != common || next != common.oid)
      common = {i > 0 && next == kUnknownOid ? kTextOid : *next};
    if (written->type != kUnknownOid || !written->value.is_null()) stored.push_back(type.oid);
  }
  const auto needs_no_cast = [&](Oid type) {
    return type == common.oid || (FamilyOf(type) == FamilyOf(common.oid) &&
                                  (common.oid == kTextOid || common.oid == kVarcharOid ||
                                   common.oid == kInt8Oid || common.oid == kInt4Oid));
  };
  return std::ranges::all_of(stored, needs_no_cast) ? std::optional(common) : std::nullopt;
}

bool TakeUnionOrder(const PgQuery__SelectStmt& select, UnionPlan* plan) {
  for (const PgQuery__Node* node : ListOf(select.n_sort_clause, select.sort_clause)) {
    const std::optional<size_t> place = SortedOutput(*node->sort_by->node, plan->columns);
    if (!place.has_value() || *place >= plan->columns.size() || node->sort_by->n_use_op > 0) {
      return false;
    }
    const Oid family = FamilyOf(plan->columns[*place].type.oid);
    if (family != kInt8Oid && family != kTextOid) return false;
    const SortDirection direction = DirectionOf(*node->sort_by);
    plan->order.push_back({*place, direction.descending, direction.nulls_first});
  }
  const PgQuery__Node* const limit = select.limit_count;
  if (limit == nullptr) return true;
  if (limit->node_case != PG_QUERY__NODE__NODE_A_CONST ||
      limit->a_const->val_case != PG_QUERY__A__CONST__VAL_IVAL || limit->a_const->ival->ival < 0) {
    return false;
  }
  plan->limit = limit->a_const->ival->ival;
  return true;
}

}  // namespace

absl::StatusOr<std::unique_ptr<GeneralQuery>> PlanUnion(const PgQuery__SelectStmt& select,
                                                        ArmPlanner plan_arm) {
  if (!IsUnionAll(select) || !CheckStack().ok()) return nullptr;
  std::vector<const PgQuery__SelectStmt*> arms = {select.larg, select.rarg};
  while (IsUnionAll(*arms.front()) && arms.front()->n_sort_clause == 0 &&
         arms.front()->limit_count == nullptr) {
    if (arms.size() == kMostUnionArms) return nullptr;
    const PgQuery__SelectStmt& left = *arms.front();
    arms.front() = left.rarg;
    arms.insert(arms.begin(), left.larg);
  }
  UnionPlan plan;
  for (const PgQuery__SelectStmt* arm : arms) {
    VARVE_ASSIGN_OR_RETURN(plan.arms.emplace_back(), plan_arm(*arm));
    if (plan.arms.back() == nullptr ||
        plan.arms.back()->columns().size() != plan.arms.front()->columns().size()) {
      return nullptr;
    }
  }
  for (const ResultColumn& column : plan.arms.front()->columns()) {
    const std::optional<PgType> type = TypeOfUnion(arms, plan, plan.columns.size());
    if (!type.has_value()) return nullptr;
    plan.columns.push_back({.name = column.name, .type = *type});
  }
  if (!TakeUnionOrder(select, &plan)) return nullptr;
  return std::make_unique<UnionQuery>(std::move(plan));
}

}  // namespace varve::sql
