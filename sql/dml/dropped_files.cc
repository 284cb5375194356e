#include "sql/dml/dropped_files.h"

#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "sql/syntax/nodes.h"
#include "sql/transaction/lake_table.h"
#include "sql/transaction/unique_keys.h"
#include "tiers/large_change.h"

namespace varve::sql {
namespace {

std::optional<int64_t> ConstantId(const PgQuery__Node& node, const ParameterValues& parameters) {
  Constant constant;
  const bool is_id = ReadConstant(node, parameters, &constant) &&
                     constant.kind == Constant::Kind::kInteger && constant.integer >= 0;
  return is_id ? std::optional(constant.integer) : std::nullopt;
}

bool TestsForNoEnd(const PgQuery__Node& condition) {
  return condition.node_case == PG_QUERY__NODE__NODE_NULL_TEST &&
         condition.null_test->nulltesttype == PG_QUERY__NULL_TEST_TYPE__IS_NULL &&
         IsBareColumn(condition.null_test->arg, "end_snapshot");
}

// Of `table_id = …` or `table_id IN (…)`. Empty for any other condition.
std::set<int64_t> TablesNamedBy(const PgQuery__Node& condition, const ParameterValues& parameters) {
  if (condition.node_case != PG_QUERY__NODE__NODE_A_EXPR) return {};
  const PgQuery__AExpr& test = *condition.a_expr;
  if (OperatorOf(test) != "=" || !IsBareColumn(test.lexpr, "table_id")) return {};
  std::span<PgQuery__Node* const> values;
  if (test.kind == PG_QUERY__A__EXPR__KIND__AEXPR_OP) {
    values = {&test.rexpr, 1};
  } else if (test.kind == PG_QUERY__A__EXPR__KIND__AEXPR_IN) {
    values = ListOf(test.rexpr->list->n_items, test.rexpr->list->items);
  }
  std::set<int64_t> tables;
  for (const PgQuery__Node* value : values) {
    const std::optional<int64_t> table = ConstantId(*value, parameters);
    if (!table.has_value()) return {};
    tables.insert(*table);
  }
  return tables;
}

// nullopt: it does more than set end_snapshot to a constant.
std::optional<int64_t> AssignedEnd(const PgQuery__UpdateStmt& update,
                                   const ParameterValues& parameters) {
  if (update.n_target_list != 1 || update.n_from_clause > 0 || update.n_returning_list > 0 ||
      update.with_clause != nullptr) {
    return std::nullopt;
  }
  const PgQuery__ResTarget& target = *update.target_list[0]->res_target;
  if (TextOf(target.name) != "end_snapshot" || target.n_indirection > 0) return std::nullopt;
  return ConstantId(*target.val, parameters);
}

}  // namespace

absl::StatusOr<std::optional<uint64_t>> EndDroppedFiles(const PgQuery__UpdateStmt& update,
                                                        const WritableTable& table,
                                                        const ParameterValues& parameters) {
  const auto* const files = dynamic_cast<const LakeTable*>(&table);
  const RelationId id = files == nullptr ? 0 : files->relation()->id;
  if (id != kDataFile && id != kDeleteFile) return std::nullopt;
  const std::optional<int64_t> end = AssignedEnd(update, parameters);
  std::vector<const PgQuery__Node*> conditions = ConjunctsOf(update.where_clause);
  if (!end.has_value() || conditions.size() != 2) return std::nullopt;
  if (TestsForNoEnd(*conditions[1])) std::swap(conditions[0], conditions[1]);
  const std::set<int64_t> tables = TablesNamedBy(*conditions[1], parameters);
  if (!TestsForNoEnd(*conditions[0]) || tables.empty()) return std::nullopt;
  // SERIALIZABLE and users' unique indexes need the rows.
  LakeTransaction& lake = *files->transaction();
  VARVE_ASSIGN_OR_RETURN(const UniqueKeys keys, UniqueKeys::Of(&lake.rows, files->relation()));
  if (lake.reads != nullptr || !keys.indexes().empty()) return std::nullopt;
  return lake.rows.EndFilesAsRange(id, tables, static_cast<SnapshotId>(*end), RowsOfLargeChange());
}

}  // namespace varve::sql
