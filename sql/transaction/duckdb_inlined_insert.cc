#include "sql/transaction/duckdb_inlined_insert.h"

#include <optional>
#include <string_view>
#include <vector>

#include "relations/inlined_names.h"
#include "sql/syntax/long_values.h"
#include "sql/syntax/nodes.h"
#include "sql/transaction/lake_table.h"

namespace varve::sql {
namespace {

bool IsHexLiteral(std::string_view text) {
  return text.starts_with("\\x") && text.size() % 2 == 0 &&
         text.find_first_not_of("0123456789abcdef", 2) == std::string_view::npos;
}

bool IsSpelledAsByDuckDb(const PgQuery__Node& value, Oid column_type) {
  if (value.node_case == PG_QUERY__NODE__NODE_TYPE_CAST) {
    const PgQuery__TypeName& type = *value.type_cast->type_name;
    return column_type == kVarcharOid && LastName(type.n_names, type.names) == "varchar";
  }
  return value.node_case == PG_QUERY__NODE__NODE_A_CONST &&
         (value.a_const->isnull != 0 || (value.a_const->val_case == PG_QUERY__A__CONST__VAL_SVAL &&
                                         IsHexLiteral(TextOf(value.a_const->sval->sval))));
}

// `type`: DuckDB's for the column.
bool IsColumnSpelledAsByDuckDb(const PgQuery__InsertStmt& insert, const SyntaxTree& tree,
                               size_t column, Oid type) {
  const PgQuery__SelectStmt& values = *insert.select_stmt->select_stmt;
  for (const PgQuery__Node* row : ListOf(values.n_values_lists, values.values_lists)) {
    if (column >= row->list->n_items || !IsSpelledAsByDuckDb(*row->list->items[column], type)) {
      return false;
    }
  }
  ValuesReader cut_rows(tree.CutRowsOf(insert));
  for (std::vector<PlainConstant> row; cut_rows.Next(&row);) {
    if (column >= row.size() ||
        (row[column].kind != PlainConstant::Kind::kNull && !IsHexLiteral(row[column].text))) {
      return false;
    }
  }
  return true;
}

}  // namespace

std::shared_ptr<WritableTable> AdaptToDuckDbInsert(std::shared_ptr<WritableTable> table,
                                                   const PgQuery__InsertStmt& insert,
                                                   const SyntaxTree& tree) {
  const auto* const declared = dynamic_cast<const LakeTable*>(table.get());
  if (declared == nullptr || !ParseInlinedName(table->name()).has_value() || insert.n_cols > 0 ||
      insert.n_returning_list > 0 || TextOf(insert.relation->schemaname).empty() ||
      insert.select_stmt == nullptr || insert.select_stmt->select_stmt->n_values_lists == 0) {
    return table;
  }
  const RowTransaction& rows = declared->transaction()->rows;
  if (rows.last_snapshot().value_or(0) <= rows.base().last_snapshot()) {
    return table;
  }
  auto adapted = std::make_shared<LakeTable>(declared->transaction(), declared->relation(),
                                             std::nullopt, InlinedColumns::kDuckDb);
  bool differs = false;
  for (size_t i = 0; i < table->columns().size(); ++i) {
    const Oid type = adapted->columns()[i].type.oid;
    const Oid declared_type = table->columns()[i].type.oid;
    if (type == declared_type || (type == kVarcharOid && declared_type == kTextOid)) {
      continue;
    }
    if (!IsColumnSpelledAsByDuckDb(insert, tree, i, type)) {
      return table;
    }
    differs = true;
  }
  return differs ? adapted : table;
}

}  // namespace varve::sql
