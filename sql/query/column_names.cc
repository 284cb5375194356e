#include "sql/query/column_names.h"

#include <vector>

#include "base/strings.h"
#include "relations/relation_directory.h"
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
  switch (expression.node_case) {
    case PG_QUERY__NODE__NODE_COLUMN_REF: {
      const PgQuery__ColumnRef& reference = *expression.column_ref;
      return std::string(LastName(reference.n_fields, reference.fields));
    }
    case PG_QUERY__NODE__NODE_FUNC_CALL: return std::string(FunctionOf(*expression.func_call));
    case PG_QUERY__NODE__NODE_TYPE_CAST: {
      const std::string name = NameOfTarget(*expression.type_cast->arg);
      if (name != "?column?") return name;
      const PgQuery__TypeName& type = *expression.type_cast->type_name;
      return std::string(LastName(type.n_names, type.names));
    }
    case PG_QUERY__NODE__NODE_COALESCE_EXPR: return "coalesce";
    case PG_QUERY__NODE__NODE_CASE_EXPR: return "case";
    case PG_QUERY__NODE__NODE_SQLVALUE_FUNCTION:
      switch (expression.sqlvalue_function->op) {
        case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_DATE: return "current_date";
        case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_TIMESTAMP: return "current_timestamp";
        case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_ROLE: return "current_role";
        case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_USER: return "current_user";
        case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_USER: return "user";
        case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_SESSION_USER: return "session_user";
        case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_CATALOG: return "current_catalog";
        case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_SCHEMA: return "current_schema";
        default: return "?column?";
      }
    default: return "?column?";
  }
}

}  // namespace varve::sql
