#include "lake/statistics/misread_values.h"

#include <cassert>
#include <cstdint>
#include <set>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "lake/nested_spelling.h"
#include "lake/statistics/nested_text.h"

namespace varve {
namespace {

bool LooksNested(const VisitedRow& row, size_t position) {
  // kText: as imported from a DuckDB file, under the lake's own type.
  const TypeKind stored = row.relation().columns.column(position).type.kind();
  return (stored == TypeKind::kVarchar || stored == TypeKind::kText) &&
         (row.Text(position).starts_with('[') || row.Text(position).starts_with('{'));
}

bool HasNestedText(const VisitedRow& row) {
  for (size_t position = 0; position < row.relation().columns.num_columns(); ++position) {
    if (LooksNested(row, position)) return true;
  }
  return false;
}

void CollectJsonElements(const ColumnTree& column, std::set<int64_t>* ids) {
  for (const ColumnTree& field : column.fields) {
    if (column.kind == ColumnTree::Kind::kList && field.type == "json") ids->insert(field.id);
    CollectJsonElements(field, ids);
  }
}

// DuckDB reads a JSON[] as one JSON array, so only elements that it writes without quotes survive.
bool HasMisreadJsonList(const ColumnTree& column, std::string_view text) {
  std::set<int64_t> elements;
  CollectJsonElements(column, &elements);
  if (elements.empty()) return false;
  bool is_misread = false;
  ForEachLeafValue(column, text, [&](int64_t leaf, std::optional<std::string_view> value) {
    is_misread |= elements.contains(leaf) && value != "true" && value != "false" &&
                  !ParseNumber<double>(value.value_or("")).has_value();
  });
  return is_misread;
}

// nullopt: DuckDB reads it.
std::optional<MisreadValue> Inspect(const StoredTree& column, std::string_view text,
                                    bool is_inserted) {
  MisreadValue value{.position = column.position};
  if (column.tree.kind == ColumnTree::Kind::kStruct) {
    value.respelled = RespellStruct(text, is_inserted);
  }
  value.cause = value.respelled.has_value() ? "its fields are written as SQL constants"
                                            : WhyCastMisreads(text);
  if (value.cause.empty() && HasMisreadJsonList(column.tree, text)) {
    value.cause = "a JSON[] in it has an element that is neither a number nor a boolean";
  }
  return value.cause.empty() ? std::nullopt : std::optional(std::move(value));
}

}  // namespace

absl::StatusOr<std::vector<MisreadValue>> MisreadValueFinder::In(const VisitedRow& row,
                                                                 bool is_inserted) {
  std::vector<MisreadValue> found;
  if (!columns_.has_value()) {
    if (!HasNestedText(row)) return found;
    assert(IsInlinedRowsRelation(row.relation()));
    VARVE_ASSIGN_OR_RETURN(columns_, StoredColumnsOf(lake_, row.relation()));
  }
  for (const StoredTree& column : *columns_) {
    if (column.tree.kind == ColumnTree::Kind::kLeaf || !LooksNested(row, column.position)) continue;
    if (std::optional<MisreadValue> value =
            Inspect(column, row.Text(column.position), is_inserted)) {
      found.push_back(*std::move(value));
    }
  }
  return found;
}

}  // namespace varve
