#include "sql/query/column_names.h"

#include <vector>

#include "base/strings.h"
#include "relations/relation_directory.h"
#include "sql/general/column_name.h"
#include "sql/syntax/nodes.h"
#include "sql/values/pg_type.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

bool IsQualifierOf(const PgQuery__ColumnRef& reference, std::string_view table_name) {
  return reference.n_fields == 1 ||
         StringOf(reference.fields[reference.n_fields - 2]) == table_name;
}

std::optional<size_t> ResolveColumn(const PgQuery__ColumnRef& reference, const Table& table,
                                    std::string_view table_name) {
  const std::string_view name = LastName(reference.n_fields, reference.fields);
  if (name.empty() || !IsQualifierOf(reference, table_name)) return std::nullopt;
  for (size_t i = 0; i < table.columns().size(); ++i) {
    if (table.columns()[i].name == name) return i;
  }
  return NamesCtid(name) ? std::optional(kCtidColumn) : std::nullopt;
}

absl::Status CheckColumnExists(const PgQuery__ColumnRef& reference, const Table& table,
                               std::string_view table_name, int32_t position) {
  const std::string_view name = LastName(reference.n_fields, reference.fields);
  if (name.empty() || name == table_name || reference.n_fields > 2 ||
      ResolveColumn(reference, table, table_name).has_value()) {
    return absl::OkStatus();
  }
  if (reference.n_fields == 2 && StringOf(reference.fields[0]) != table_name) {
    return MakeErrorAt(
        position, sqlstate::kUndefinedTable,
        StrCat("missing FROM-clause entry for table \"", StringOf(reference.fields[0]), "\""));
  }
  constexpr std::string_view kSystemColumns[] = {"oid", "tableoid", "xmin", "xmax", "cmin", "cmax"};
  for (const std::string_view system : kSystemColumns) {
    if (name == system) return absl::OkStatus();
  }
  std::vector<std::string_view> names;
  for (const ResultColumn& column : table.columns()) names.push_back(column.name);
  const std::string_view nearest = NearestName(name, names);
  return MakeErrorAt(position, sqlstate::kUndefinedColumn,
                     reference.n_fields == 2
                         ? StrCat("column ", table_name, ".", name, " does not exist")
                         : StrCat("column \"", name, "\" does not exist"),
                     nearest.empty() ? ""
                                     : StrCat("Perhaps you meant to reference the column \"",
                                              table_name, ".", nearest, "\"."));
}

std::string NameOfTarget(const PgQuery__Node& expression) {
  return std::string(NameWithoutAs(expression));
}

}  // namespace varve::sql
