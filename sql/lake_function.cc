#include "sql/lake_function.h"

#include <map>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "sql/syntax/nodes.h"
#include "sql/tables/varve/varve_tables.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

constexpr std::string_view kHealing = "heal";
constexpr std::string_view kDropped = "undrop";
constexpr std::string_view kRelocation = "relocate";
constexpr std::string_view kRetraction = "retract";

struct UndoFunction {
  std::string_view name;
  UndoRequest::What what;
};
constexpr UndoFunction kUndoFunctions[] = {
    {kDropped, UndoRequest::What::kDropped},
    {"restore", UndoRequest::What::kTable},
    {"restore_schema", UndoRequest::What::kSchema},
    {"restore_all", UndoRequest::What::kAll},
};

const UndoFunction* FindUndoFunction(std::string_view name) {
  for (const UndoFunction& function : kUndoFunctions) {
    if (EqualsIgnoreCase(function.name, name)) return &function;
  }
  return nullptr;
}

bool IsLakeFunction(std::string_view name) {
  return EqualsIgnoreCase(name, kHealing) || EqualsIgnoreCase(name, kRelocation) ||
         EqualsIgnoreCase(name, kRetraction) || FindUndoFunction(name) != nullptr;
}

// By name; the first without one is called "".
using Arguments = std::map<std::string, std::string, std::less<>>;

absl::StatusOr<Arguments> ArgumentsOf(const PgQuery__FuncCall& call,
                                      const ParameterValues& parameters) {
  Arguments arguments;
  for (const PgQuery__Node* node : ListOf(call.n_args, call.args)) {
    std::string name;
    if (node->node_case == PG_QUERY__NODE__NODE_NAMED_ARG_EXPR) {
      name = AsciiStrToLower(TextOf(node->named_arg_expr->name));
      node = node->named_arg_expr->arg;
    }
    Constant constant;
    if (!ReadConstant(*node, parameters, &constant) || constant.kind == Constant::Kind::kToCome) {
      return MakeError(sqlstate::kInvalidParameterValue,
                       StrCat("arguments of varve.", FunctionOf(call), " must be constants"));
    }
    const std::string text =
        constant.kind == Constant::Kind::kInteger ? StrCat(constant.integer) : constant.text;
    if (constant.kind != Constant::Kind::kNull &&
        !arguments.emplace(std::move(name), text).second) {
      return MakeError(sqlstate::kUndefinedFunction,
                       StrCat("varve.", FunctionOf(call), " takes each argument once"));
    }
  }
  return arguments;
}

std::optional<std::string> Take(std::string_view name, Arguments* arguments) {
  const auto found = arguments->find(name);
  if (found == arguments->end()) return std::nullopt;
  std::string value = std::move(found->second);
  arguments->erase(found);
  return value;
}

absl::Status InvalidValue(std::string_view name, std::string_view value, std::string_view what) {
  return MakeError(sqlstate::kInvalidParameterValue,
                   StrCat(name, " => '", value, "' is no ", what));
}

absl::StatusOr<bool> TakeBool(std::string_view name, Arguments* arguments) {
  const std::optional<std::string> value = Take(name, arguments);
  if (!value.has_value()) return false;
  std::string scratch;
  Datum parsed;
  if (!ParseDatum(TypeKind::kBoolean, *value, BlobText::kHex, &scratch, &parsed).ok()) {
    return InvalidValue(name, *value, "boolean");
  }
  return parsed.bool_value();
}

absl::Status CheckAllTaken(const PgQuery__FuncCall& call, const Arguments& arguments) {
  return arguments.empty()
             ? absl::OkStatus()
             : MakeError(sqlstate::kUndefinedFunction,
                         StrCat("varve.", FunctionOf(call), " has no argument ",
                                arguments.begin()->first.empty() ? "without a name"
                                                                 : arguments.begin()->first));
}

absl::StatusOr<ReportTable> RunHeal(const PgQuery__FuncCall& call, Arguments arguments,
                                    Catalog* catalog) {
  HealingOptions options;
  VARVE_ASSIGN_OR_RETURN(options.dry_run, TakeBool("dry_run", &arguments));
  VARVE_ASSIGN_OR_RETURN(options.choices, ParseChoices(Take("choose", &arguments).value_or("")));
  VARVE_RETURN_IF_ERROR(CheckAllTaken(call, arguments));
  VARVE_ASSIGN_OR_RETURN(const HealingReport report, Heal(catalog, options));
  return TableOf(report);
}

absl::StatusOr<ReportTable> RunRelocate(const PgQuery__FuncCall& call, Arguments arguments,
                                        Catalog* catalog) {
  VARVE_ASSIGN_OR_RETURN(const bool is_dry_run, TakeBool("dry_run", &arguments));
  const std::string data_path = Take("", &arguments).value_or("");
  VARVE_RETURN_IF_ERROR(CheckAllTaken(call, arguments));
  VARVE_ASSIGN_OR_RETURN(const Relocation relocation, Relocate(catalog, data_path, is_dry_run));
  return TableOf(relocation);
}

absl::StatusOr<ReportTable> RunRetract(const PgQuery__FuncCall& call, Arguments arguments,
                                       Catalog* catalog) {
  RetractionOptions options;
  VARVE_ASSIGN_OR_RETURN(options.rows_only, TakeBool("rows_only", &arguments));
  VARVE_ASSIGN_OR_RETURN(options.dry_run, TakeBool("dry_run", &arguments));
  options.table = Take("of_table", &arguments).value_or("");
  const std::string name = Take("", &arguments).value_or("");
  VARVE_RETURN_IF_ERROR(CheckAllTaken(call, arguments));
  VARVE_ASSIGN_OR_RETURN(const RetractionReport report, RetractNamed(catalog, name, options));
  return TableOf(report);
}

absl::StatusOr<ReportTable> RunUndo(const PgQuery__FuncCall& call, const UndoFunction& function,
                                    Arguments arguments, Catalog* catalog) {
  UndoRequest request = {.what = function.what};
  VARVE_ASSIGN_OR_RETURN(request.dry_run, TakeBool("dry_run", &arguments));
  if (function.what != UndoRequest::What::kAll) {
    const std::optional<std::string> name = Take("", &arguments);
    if (!name.has_value()) {
      return MakeError(sqlstate::kUndefinedFunction,
                       StrCat("varve.", function.name, " needs the name of what is to come back"));
    }
    request.name = *name;
  }
  if (function.what != UndoRequest::What::kDropped) {
    if (const std::optional<std::string> to = Take("to_snapshot", &arguments)) {
      request.to = ParseNumber<SnapshotId>(*to);
      if (!request.to.has_value()) return InvalidValue("to_snapshot", *to, "snapshot");
    }
    if (const std::optional<std::string> time = Take("to_time", &arguments)) {
      std::string scratch;
      Datum parsed;
      if (!ParseDatum(TypeKind::kTimestampTz, *time, BlobText::kHex, &scratch, &parsed).ok()) {
        return InvalidValue("to_time", *time, "time with its offset");
      }
      request.to_time = absl::FromUnixMicros(parsed.int64_value());
    }
  }
  VARVE_RETURN_IF_ERROR(CheckAllTaken(call, arguments));
  VARVE_ASSIGN_OR_RETURN(const UndoReport report, Undo(catalog, request));
  return TableOf(report);
}

}  // namespace

const PgQuery__FuncCall* FindLakeFunction(const PgQuery__SelectStmt& select) {
  if (select.n_from_clause != 1 || select.n_target_list != 1 || select.where_clause != nullptr ||
      select.from_clause[0]->node_case != PG_QUERY__NODE__NODE_RANGE_FUNCTION) {
    return nullptr;
  }
  const PgQuery__RangeFunction& function = *select.from_clause[0]->range_function;
  if (function.n_functions != 1) return nullptr;
  const PgQuery__Node& expression = *function.functions[0]->list->items[0];
  if (expression.node_case != PG_QUERY__NODE__NODE_FUNC_CALL) return nullptr;
  const PgQuery__FuncCall& call = *expression.func_call;
  const bool is_ours = call.n_funcname == 2 && StringOf(call.funcname[0]) == kVarveSchema &&
                       IsLakeFunction(FunctionOf(call));
  const PgQuery__Node* const target = select.target_list[0]->res_target->val;
  const bool is_star = target != nullptr && target->node_case == PG_QUERY__NODE__NODE_COLUMN_REF &&
                       target->column_ref->n_fields == 1 && IsStar(*target->column_ref->fields[0]);
  return is_ours && is_star ? &call : nullptr;
}

std::vector<ResultColumn> ColumnsOfLakeFunction(const PgQuery__FuncCall& call) {
  const std::string_view name = FunctionOf(call);
  const ReportTable table = EqualsIgnoreCase(name, kHealing)      ? TableOf(HealingReport())
                            : EqualsIgnoreCase(name, kRelocation) ? TableOf(Relocation())
                            : EqualsIgnoreCase(name, kRetraction) ? TableOf(RetractionReport())
                                                                  : TableOf(UndoReport());
  std::vector<ResultColumn> columns;
  for (const std::string& column : table.columns) {
    columns.push_back({.name = column, .type = {kTextOid}});
  }
  return columns;
}

absl::StatusOr<ReportTable> RunLakeFunction(const PgQuery__FuncCall& call,
                                            const ParameterValues& parameters, Catalog* catalog) {
  VARVE_ASSIGN_OR_RETURN(Arguments arguments, ArgumentsOf(call, parameters));
  if (const UndoFunction* const undo = FindUndoFunction(FunctionOf(call))) {
    return RunUndo(call, *undo, std::move(arguments), catalog);
  }
  if (EqualsIgnoreCase(FunctionOf(call), kRetraction)) {
    return RunRetract(call, std::move(arguments), catalog);
  }
  return EqualsIgnoreCase(FunctionOf(call), kRelocation)
             ? RunRelocate(call, std::move(arguments), catalog)
             : RunHeal(call, std::move(arguments), catalog);
}

}  // namespace varve::sql
