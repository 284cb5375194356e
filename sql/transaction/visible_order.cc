#include "sql/transaction/visible_order.h"

#include <algorithm>
#include <optional>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "relations/ducklake_version.h"

namespace varve::sql {
namespace {

// The stored order, but with a column of an older version where that version had it.
std::vector<size_t> DuckLakeOrder(const RelationSchema& relation) {
  std::vector<size_t> order;
  order.reserve(relation.columns.num_columns());
  for (size_t i = 0; i < relation.columns.num_columns(); ++i) {
    if (relation.IsAbsentColumn(i)) continue;
    const ColumnSchema& column = relation.columns.column(i);
    const RetiredColumn* const retired = relation.dynamic || column.field < kFirstExtraField
                                             ? nullptr
                                             : FindRetiredColumn(relation, column.name);
    const std::optional<size_t> next =
        retired == nullptr ? std::nullopt : relation.columns.Find(retired->before);
    order.insert(next.has_value() ? std::ranges::find(order, *next) : order.end(), i);
  }
  return order;
}

// The named columns, then the others: those that a migration has added since.
std::vector<size_t> OrderByNames(const RelationSchema& relation,
                                 std::span<const std::string> names) {
  std::vector<size_t> order = DuckLakeOrder(relation);
  auto next = order.begin();
  for (const std::string& name : names) {
    const auto found = std::find(next, order.end(), relation.columns.Find(name));
    if (found != order.end()) std::rotate(next++, found, found + 1);
  }
  return order;
}

}  // namespace

absl::StatusOr<std::vector<size_t>> VisibleColumns(const RowTransaction& rows,
                                                   const RelationSchema& relation) {
  if (relation.dynamic) return DuckLakeOrder(relation);
  VARVE_ASSIGN_OR_RETURN(const std::string text, ReadColumnOrder(rows, relation.name));
  std::vector<std::string> names;
  SqlLexer lexer(text);
  for (SqlToken token = lexer.Next(); token.kind != SqlToken::Kind::kEnd; token = lexer.Next()) {
    if (token.kind == SqlToken::Kind::kQuotedName) names.push_back(token.text);
  }
  return OrderByNames(relation, names);
}

absl::Status SetVisibleOrder(const LakeTransactionRef& transaction, const RelationSchema& relation,
                             std::span<const ResultColumn> columns) {
  if (relation.dynamic) return absl::OkStatus();  // it is stored as declared
  std::vector<std::string> names;
  for (const ResultColumn& column : columns) names.push_back(column.name);
  const std::vector<size_t> order = OrderByNames(relation, names);
  std::string text;
  if (order != DuckLakeOrder(relation)) {
    for (const size_t i : order) {
      StrAppend(&text, text.empty() ? "" : ", ", QuoteSqlName(relation.columns.column(i).name));
    }
  }
  VARVE_ASSIGN_OR_RETURN(const std::string kept, ReadColumnOrder(transaction->rows, relation.name));
  return text == kept ? absl::OkStatus() : KeepColumnOrder(transaction, relation.name, text);
}

}  // namespace varve::sql
