#include "sql/dml/file_removals.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "base/strings.h"
#include "sql/syntax/nodes.h"
#include "sql/transaction/lake_table.h"

namespace varve::sql {
namespace {

bool IsDataFileId(const PgQuery__Node* node) {
  return node != nullptr && node->node_case == PG_QUERY__NODE__NODE_COLUMN_REF &&
         LastName(node->column_ref->n_fields, node->column_ref->fields) == "data_file_id";
}

void AppendInteger(const Constant& constant, std::vector<int64_t>* ids) {
  const std::optional<int64_t> id = constant.kind == Constant::Kind::kInteger
                                        ? constant.integer
                                        : ParseNumber<int64_t>(constant.text);
  if (id.has_value()) ids->push_back(*id);
}

// `value` is a constant, or a list or an array of constants.
void AppendIntegers(const PgQuery__Node& value, const ParameterValues& parameters,
                    std::vector<int64_t>* ids) {
  std::span<PgQuery__Node* const> items;
  if (value.node_case == PG_QUERY__NODE__NODE_LIST) {
    items = ListOf(value.list->n_items, value.list->items);
  } else if (value.node_case == PG_QUERY__NODE__NODE_A_ARRAY_EXPR) {
    items = ListOf(value.a_array_expr->n_elements, value.a_array_expr->elements);
  } else if (Constant constant; ReadConstant(value, parameters, &constant)) {
    const std::vector<Constant> elements =
        ElementsOfArray(constant.text, kUnknownOid).value_or(std::vector{constant});
    for (const Constant& element : elements) AppendInteger(element, ids);
  }
  for (const PgQuery__Node* item : items) AppendIntegers(*item, parameters, ids);
}

// Finds `data_file_id = …`, `IN (…)` and `= ANY (…)`, also below AND and OR.
void AppendNamedFiles(const PgQuery__Node& condition, const ParameterValues& parameters,
                      std::vector<int64_t>* ids) {
  if (condition.node_case == PG_QUERY__NODE__NODE_BOOL_EXPR) {
    const PgQuery__BoolExpr& junction = *condition.bool_expr;
    if (junction.boolop == PG_QUERY__BOOL_EXPR_TYPE__NOT_EXPR) return;
    for (const PgQuery__Node* operand : ListOf(junction.n_args, junction.args)) {
      AppendNamedFiles(*operand, parameters, ids);
    }
    return;
  }
  if (condition.node_case != PG_QUERY__NODE__NODE_A_EXPR) return;
  const PgQuery__AExpr& comparison = *condition.a_expr;
  const bool is_equality = comparison.kind == PG_QUERY__A__EXPR__KIND__AEXPR_OP ||
                           comparison.kind == PG_QUERY__A__EXPR__KIND__AEXPR_OP_ANY ||
                           comparison.kind == PG_QUERY__A__EXPR__KIND__AEXPR_IN;
  if (!is_equality || OperatorOf(comparison) != "=" || comparison.lexpr == nullptr) return;
  if (IsDataFileId(comparison.lexpr)) AppendIntegers(*comparison.rexpr, parameters, ids);
  if (IsDataFileId(comparison.rexpr)) AppendIntegers(*comparison.lexpr, parameters, ids);
}

}  // namespace

void NoteMissedFiles(const WritableTable& table, const RowRemoval& removal,
                     const ParameterValues& parameters) {
  const auto* const stored = dynamic_cast<const LakeTable*>(&table);
  if (stored == nullptr || stored->relation()->id != kDataFile || removal.where == nullptr) return;
  const auto is_end = [&](size_t column) { return table.columns()[column].name == "end_snapshot"; };
  if (!removal.assigned.empty() && std::ranges::none_of(removal.assigned, is_end)) return;
  std::vector<int64_t> ids;
  AppendNamedFiles(*removal.where, parameters, &ids);
  if (ids.size() > removal.matched_rows) {
    stored->transaction()->rows.NoteFilesToRemove(std::move(ids));
  }
}

}  // namespace varve::sql
