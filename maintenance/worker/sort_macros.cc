#include "maintenance/worker/sort_macros.h"

#include <string>
#include <vector>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "maintenance/worker/inlined_staging.h"
#include "maintenance/worker/parquet_files.h"

namespace varve {
namespace {

absl::StatusOr<std::string> TypeNamed(const std::string& in_lake) {
  proto::FoldColumn column;
  column.set_type(in_lake);
  return DuckDbTypeOf(column);
}

absl::StatusOr<std::string> DefinitionOf(const proto::SortMacro::Overload& overload) {
  std::vector<std::string> parameters;
  for (const proto::SortMacro::Parameter& parameter : overload.parameters()) {
    std::string& text = parameters.emplace_back(QuoteSqlName(parameter.name()));
    if (parameter.has_type()) {
      VARVE_ASSIGN_OR_RETURN(const std::string type, TypeNamed(parameter.type()));
      StrAppend(&text, " ", type);
    }
    if (parameter.has_default_type()) {
      VARVE_ASSIGN_OR_RETURN(const std::string type, TypeNamed(parameter.default_type()));
      StrAppend(&text, " := ", QuoteSqlString(parameter.default_value()), "::", type);
    }
  }
  return StrCat("(", StrJoin(parameters, ", "), ") AS (", overload.body(), ")");
}

}  // namespace

absl::Status CreateSortMacros(DuckDbConnection* duckdb, const proto::FoldJob& job) {
  for (const proto::SortMacro& macro : job.sort_macros()) {
    std::vector<std::string> overloads;
    for (const proto::SortMacro::Overload& overload : macro.overloads()) {
      VARVE_ASSIGN_OR_RETURN(overloads.emplace_back(), DefinitionOf(overload));
    }
    const auto create_in = [&](const std::string& schema) {
      return duckdb->Execute(StrCat("CREATE SCHEMA IF NOT EXISTS ", QuoteSqlName(schema),
                                    "; CREATE MACRO IF NOT EXISTS ", QuoteSqlName(schema), ".",
                                    QuoteSqlName(macro.name()), StrJoin(overloads, ", ")));
    };
    VARVE_ASSIGN_OR_RETURN(
        const std::string built_in,
        QueryText(duckdb, StrCat("SELECT 1 FROM duckdb_functions() WHERE internal AND "
                                 "function_name = lower(",
                                 QuoteSqlString(macro.name()), ")")));
    if (!EqualsIgnoreCase(macro.schema(), "main")) VARVE_RETURN_IF_ERROR(create_in(macro.schema()));
    if (built_in.empty()) VARVE_RETURN_IF_ERROR(create_in("main"));
  }
  return absl::OkStatus();
}

}  // namespace varve
