// Functions that say what an object is: types, keys, views, comments.

#include <vector>

#include "base/strings.h"
#include "sql/tables/system/definition_text.h"
#include "sql/tables/system/function_family.h"
#include "sql/tables/system/object_names.h"
#include "sql/tables/system/stored_rows.h"
#include "sql/tables/system/system_relations.h"
#include "sql/tables/system/system_types.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// Appends a text, or NULL for an empty one.
absl::Status Return(std::string_view text, ColumnVector* result) {
  if (text.empty()) {
    result->AppendNull();
  } else {
    result->AppendBytes(text);
  }
  return absl::OkStatus();
}

absl::Status FormatTypeOf(const SystemContext& context, Arguments arguments, ColumnVector* result) {
  if (arguments[0].is_null()) {
    return Return("", result);
  }
  PgType type = {.oid = OidOf(arguments[0])};
  if (type.oid == 0) {
    return Return("-", result);
  }
  const bool says_modifier = !arguments[1].is_null();
  if (says_modifier) {
    type.modifier = static_cast<int32_t>(arguments[1].int64_value());
  }
  if (type.oid == kBpcharOid && type.modifier < 0) {
    // character is character(1), so that one without a length has a name of its own.
    return Return(says_modifier ? "bpchar" : "character", result);
  }
  return Return(NameOfType(context, type), result);
}

// It is kept as its text. A sequence that the search path does not show gets its schema.
absl::Status Expression(const SystemContext& context, Arguments arguments, ColumnVector* result) {
  std::string text(arguments[0].bytes());
  const FoundRelation table = FindRelation(context, OidOf(arguments[1]));
  if (!table) {
    return Return(text, result);
  }
  const std::vector<SequenceCall> calls = SequenceCallsIn(text, *table.schema);
  for (auto call = calls.rbegin(); call != calls.rend(); ++call) {
    if (call->schema.empty()) {
      text.replace(call->begin, call->end - call->begin,
                   QuoteText(NameOf(context, {table.schema, call->sequence})));
    }
  }
  return Return(text, result);
}

absl::Status TriggerText(const SystemContext& context, Arguments arguments, ColumnVector* result) {
  const FoundRelation table = FindGuardedTable(context, OidOf(arguments[0]));
  if (!table) {
    return Return("", result);
  }
  const GuardTrigger& trigger = *GuardTriggerOn(table.name());
  const std::string schema =
      IsVisible(context, table) ? "" : StrCat(QuoteName(table.schema->name()), ".");
  return Return(
      StrCat("CREATE TRIGGER ", trigger.name, " BEFORE ", trigger.event, " ON ", schema,
             trigger.table, " FOR EACH ROW EXECUTE FUNCTION ", schema, trigger.name, "()"),
      result);
}

absl::Status AclDefault(const SystemContext& context, Arguments arguments, ColumnVector* result) {
  const std::string_view kind = arguments[0].bytes();
  const std::string acl =
      DefaultAcl(kind.empty() ? '\0' : kind[0], NameOfRole(context, OidOf(arguments[1])));
  if (acl.empty()) {
    return MakeError(sqlstate::kInvalidParameterValue,
                     StrCat("unrecognized object type abbreviation: ", kind));
  }
  return Return(acl, result);
}

absl::Status ConstraintText(const SystemContext& context, Arguments arguments,
                            ColumnVector* result) {
  const FoundRelation found = FindConstraint(context, OidOf(arguments[0]));
  return Return(found ? ConstraintDefinition(found) : std::string(), result);
}

absl::Status IndexText(const SystemContext& context, Arguments arguments, ColumnVector* result) {
  const FoundRelation found = FindRelation(context, OidOf(arguments[0]));
  if (!found || found.index == nullptr) {
    return Return("", result);
  }
  if (arguments.size() == 1) {
    return Return(IndexDefinition(found), result);
  }
  const auto column = static_cast<size_t>(arguments[1].int64_value());
  if (column == 0) {
    const bool is_pretty = arguments[2].bool_value();
    return Return(IndexDefinition(found, !is_pretty || !IsVisible(context, found)), result);
  }
  const std::vector<int16_t>& columns = found.index->columns;
  return Return(
      column > columns.size()
          ? std::string()
          : QuoteName(found.relation->columns[static_cast<size_t>(columns[column - 1]) - 1].name),
      result);
}

absl::Status ViewText(const SystemContext& context, Arguments arguments, ColumnVector* result) {
  const Datum& view = arguments[0];
  const std::optional<Oid> oid = view.physical() == PhysicalType::kInt64
                                     ? OidOf(view)
                                     : FindObject(context, kRegclassOid, view.bytes());
  const FoundRelation found = oid.has_value() ? FindRelation(context, *oid) : FoundRelation{};
  return Return(found ? found.relation->definition : std::string(), result);
}

absl::Status RoleName(const SystemContext& context, Arguments arguments, ColumnVector* result) {
  return Return(NameOfRole(context, OidOf(arguments[0])), result);
}

// obj_description(oid, 'pg_class'); without the second argument of whatever has the oid.
absl::Status ObjectComment(const SystemContext& context, Arguments arguments,
                           ColumnVector* result) {
  const Oid oid = OidOf(arguments[0]);
  const std::string_view in = arguments.size() > 1 ? arguments[1].bytes() : std::string_view();
  for (const SystemSchema* schema : AllSchemas(context)) {
    if ((in.empty() || in == "pg_namespace") && schema->oid() == oid) {
      return Return(schema->comment, result);
    }
    if (const SystemRelation* relation = schema->Find(oid);
        (in.empty() || in == "pg_class") && relation != nullptr) {
      return Return(relation->comment, result);
    }
  }
  return Return("", result);
}

absl::Status ColumnComment(const SystemContext& context, Arguments arguments,
                           ColumnVector* result) {
  const FoundRelation found = FindRelation(context, OidOf(arguments[0]));
  const int64_t column = arguments[1].int64_value();
  const bool is_there = found && found.index == nullptr && column > 0 &&
                        column <= static_cast<int64_t>(found.relation->columns.size());
  return Return(
      is_there ? found.relation->columns[static_cast<size_t>(column) - 1].comment : std::string(),
      result);
}

absl::Status SerialSequence(const SystemContext& context, Arguments arguments,
                            ColumnVector* result) {
  const absl::StatusOr<Oid> oid = OidOfObject(context, kRegclassOid, arguments[0].bytes());
  if (!oid.ok()) {
    return oid.status();
  }
  const FoundRelation table = FindRelation(context, *oid);
  if (!table) return Return("", result);
  const auto column =
      std::ranges::find(table.relation->columns, arguments[1].bytes(), &SystemColumn::name);
  if (column == table.relation->columns.end()) {
    return MakeError(sqlstate::kUndefinedColumn,
                     StrCat("column \"", arguments[1].bytes(), "\" of relation \"",
                            table.relation->name, "\" does not exist"));
  }
  return Return(column->owned_sequence.empty() ? std::string()
                                               : StrCat(QuoteName(table.schema->name()), ".",
                                                        QuoteName(column->owned_sequence)),
                result);
}

const ScalarFunction* FindFunction(Oid oid) {
  for (const ScalarFunction& function : ScalarFunctions()) {
    if (function.oid == oid) {
      return &function;
    }
  }
  return nullptr;
}

absl::Status FunctionArguments(const SystemContext& context, Arguments arguments,
                               ColumnVector* result) {
  const ScalarFunction* function = FindFunction(OidOf(arguments[0]));
  std::vector<std::string> types;
  for (const Oid type : function == nullptr ? std::span<const Oid>() : function->arguments) {
    types.push_back(NameOfType(context, {.oid = type}));
  }
  result->AppendBytes(StrJoin(types, ", "));
  return absl::OkStatus();
}

absl::Status FunctionResult(const SystemContext& context, Arguments arguments,
                            ColumnVector* result) {
  if (FindGuardedTable(context, OidOf(arguments[0]))) {
    return Return("trigger", result);
  }
  const ScalarFunction* function = FindFunction(OidOf(arguments[0]));
  return Return(
      function == nullptr ? std::string() : NameOfType(context, {.oid = function->result}), result);
}

// "23 25" → "integer, text".
absl::Status TypesOfVector(const SystemContext& context, Arguments arguments,
                           ColumnVector* result) {
  std::vector<std::string> types;
  std::string_view rest = arguments[0].bytes();
  while (!rest.empty()) {
    const size_t end = std::min(rest.find(' '), rest.size());
    types.push_back(
        NameOfType(context, {.oid = ParseNumber<Oid>(rest.substr(0, end)).value_or(0)}));
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  result->AppendBytes(StrJoin(types, ", "));
  return absl::OkStatus();
}

// Indexes are ascending btrees with NULLs last.
absl::Status IndexColumnProperty(const SystemContext&, Arguments arguments, ColumnVector* result) {
  const std::string property = AsciiStrToLower(arguments[2].bytes());
  result->AppendBool(property != "desc" && property != "nulls_first" &&
                     property != "distance_orderable");
  return absl::OkStatus();
}

}  // namespace

std::span<const FunctionFamily> DefinitionFunctions() {
  constexpr auto kStable = Volatility::kStable;
  static constexpr FunctionFamily kFunctions[] = {
      {"format_type", "1081 oid int4", kTextOid, FormatTypeOf, kStable, false},
      {"pg_get_expr", "1716 pg_node_tree oid, 2509 pg_node_tree oid bool", kTextOid, Expression},
      {"pg_get_constraintdef", "1387 oid, 2508 oid bool", kTextOid, ConstraintText},
      {"pg_get_indexdef", "1643 oid, 2507 oid int4 bool", kTextOid, IndexText},
      {"pg_get_viewdef", "1641 oid, 2506 oid bool, 3159 oid int4, 1640 text, 2505 text bool",
       kTextOid, ViewText},
      {"pg_get_triggerdef", "1662 oid, 2730 oid bool", kTextOid, TriggerText},
      // Unlike PostgreSQL's it is not immutable: the text of a privilege names its role.
      {"acldefault", "0 char oid", kAclItemArrayOid, AclDefault},
      {"pg_get_userbyid", "1642 oid", kNameOid, RoleName},
      {"pg_get_serial_sequence", "1665 text text", kTextOid, SerialSequence},
      {"obj_description", "1348 oid, 1215 oid name", kTextOid, ObjectComment},
      {"shobj_description", "1993 oid name", kTextOid, ReturnNull},
      {"col_description", "1216 oid int4", kTextOid, ColumnComment},

      {"pg_get_function_arguments", "2162 oid", kTextOid, FunctionArguments},
      {"pg_get_function_identity_arguments", "2232 oid", kTextOid, FunctionArguments},
      {"pg_get_function_result", "2165 oid", kTextOid, FunctionResult},
      {"oidvectortypes", "1349 oidvector", kTextOid, TypesOfVector},
      {"pg_index_column_has_property", "0 oid int4 text, 638 regclass int4 text", kBoolOid,
       IndexColumnProperty},

      {"pg_get_functiondef", "2098 oid", kTextOid, ReturnNull},
      {"pg_get_function_sqlbody", "6197 oid", kTextOid, ReturnNull},
      {"pg_get_function_arg_default", "3808 oid int4", kTextOid, ReturnNull},
      {"pg_get_ruledef", "1573 oid, 2504 oid bool", kTextOid, ReturnNull},
      {"pg_get_partkeydef", "3352 oid", kTextOid, ReturnNull},
      {"pg_get_partition_constraintdef", "3408 oid", kTextOid, ReturnNull},
      {"pg_get_statisticsobjdef", "3415 oid", kTextOid, ReturnNull},
      {"pg_get_statisticsobjdef_columns", "6174 oid", kTextOid, ReturnNull},
  };
  return kFunctions;
}

}  // namespace varve::sql
