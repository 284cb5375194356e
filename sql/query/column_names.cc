#include "sql/query/column_names.h"

#include <vector>

#include "base/strings.h"
#include "relations/relation_directory.h"
#include "sql/general/column_name.h"
#include "sql/syntax/nodes.h"
#include "sql/values/pg_type.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

bool IsQualifierOf(const PgQuery__ColumnRef& reference, const TableQualifier& qualifier) {
  const size_t parts = reference.n_fields;
  return (parts < 2 || StringOf(reference.fields[parts - 2]) == qualifier.name) &&
         (parts < 3 || StringOf(reference.fields[parts - 3]) == qualifier.schema);
}

std::optional<size_t> ResolveColumn(const PgQuery__ColumnRef& reference, const Table& table,
                                    const TableQualifier& qualifier) {
  const std::string_view name = LastName(reference.n_fields, reference.fields);
  if (name.empty() || !IsQualifierOf(reference, qualifier)) return std::nullopt;
  for (size_t i = 0; i < table.columns().size(); ++i) {
    if (table.columns()[i].name == name) return i;
  }
  return NamesCtid(name) ? std::optional(kCtidColumn) : std::nullopt;
}

absl::Status CheckColumnExists(const PgQuery__ColumnRef& reference, const Table& table,
                               const TableQualifier& qualifier, int32_t position) {
  const std::string_view name = LastName(reference.n_fields, reference.fields);
  if (name.empty() || name == qualifier.name || reference.n_fields > 2 ||
      ResolveColumn(reference, table, qualifier).has_value()) {
    return absl::OkStatus();
  }
  if (reference.n_fields == 2 && StringOf(reference.fields[0]) != qualifier.name) {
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
                         ? StrCat("column ", qualifier.name, ".", name, " does not exist")
                         : StrCat("column \"", name, "\" does not exist"),
                     nearest.empty() ? ""
                                     : StrCat("Perhaps you meant to reference the column \"",
                                              qualifier.name, ".", nearest, "\"."));
}

std::string NameOfTarget(const PgQuery__Node& expression) {
  return std::string(NameWithoutAs(expression));
}

}  // namespace varve::sql
