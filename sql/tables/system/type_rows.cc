// Rows of pg_type, pg_proc and what else describes types and functions.

#include "sql/tables/system/type_rows.h"

#include <algorithm>
#include <map>
#include <vector>

#include "base/identifier.h"
#include "base/strings.h"
#include "sql/tables/scalar_function.h"
#include "sql/tables/system/definition_text.h"
#include "sql/tables/system/roles.h"
#include "sql/tables/system/stored_rows.h"
#include "sql/tables/system/system_relations.h"
#include "sql/tables/system/system_rows.h"
#include "sql/tables/system/system_types.h"

namespace varve::sql {
namespace {

constexpr Oid kInternalLanguage = 12;

// btree operator classes: those that indexes of the types below use.
struct OperatorClass {
  Oid oid;
  std::string_view name;
  Oid type;
};
constexpr auto kOperatorClasses =
    std::to_array<OperatorClass>({{10003, "bool_ops", kBoolOid},
                                  {10006, "bytea_ops", kByteaOid},
                                  {10007, "char_ops", kCharOid},
                                  {3122, "date_ops", kDateOid},
                                  {3123, "float8_ops", kFloat8Oid},
                                  {10012, "float4_ops", kFloat4Oid},
                                  {1979, "int2_ops", kInt2Oid},
                                  {1978, "int4_ops", kInt4Oid},
                                  {3124, "int8_ops", kInt8Oid},
                                  {10022, "interval_ops", kIntervalOid},
                                  {10028, "name_ops", kNameOid},
                                  {3125, "numeric_ops", kNumericOid},
                                  {1981, "oid_ops", kOidOid},
                                  {10032, "oidvector_ops", kOidVectorOid},
                                  {3126, "text_ops", kTextOid},
                                  {10038, "time_ops", kTimeOid},
                                  {3127, "timestamptz_ops", kTimestampTzOid},
                                  {3128, "timestamp_ops", kTimestampOid},
                                  {10065, "uuid_ops", kUuidOid}});

void OperatorClassRows(const SystemContext&, RowWriter* rows) {
  for (const OperatorClass& known : kOperatorClasses) {
    rows->Begin();
    rows->Set("oid", known.oid);
    rows->Set("opcmethod", kBtree);
    rows->Set("opcname", known.name);
    rows->Set("opcnamespace", kPgCatalogOid);
    rows->Set("opcowner", kSuperuser);
    rows->Set("opcintype", known.type);
    rows->Set("opcdefault", true);
  }
}

std::string_view SubscriptFunction(const SystemType& type) {
  if (type.is_array() || type.name == "int2vector" || type.name == "oidvector") {
    return "array_subscript_handler";
  }
  if (type.name == "jsonb") {
    return "jsonb_subscript_handler";
  }
  return type.element == 0 ? "-" : "raw_array_subscript_handler";
}

std::string_view AnalyzeFunction(const SystemType& type) {
  if (type.is_array()) {
    return "array_typanalyze";
  }
  switch (type.type) {
    case 'r': return "range_typanalyze";
    case 'm': return "multirange_typanalyze";
    default: return type.name == "tsvector" ? "ts_typanalyze" : "-";
  }
}

void AddType(const SystemType& type, Oid schema, Oid relation, RowWriter* rows) {
  const SystemType* element = type.is_array() ? FindSystemType(type.element) : nullptr;
  const SystemType& declared = element == nullptr ? type : *element;
  rows->Begin();
  rows->Set("oid", type.oid);
  rows->Set("typname", type.name);
  rows->Set("typnamespace", schema);
  rows->Set("typowner", kSuperuser);
  rows->Set("typlen", type.length);
  rows->Set("typbyval", type.is_by_value());
  rows->Set("typtype", type.type);
  rows->Set("typcategory", type.category);
  rows->Set("typispreferred", type.is_preferred);
  rows->Set("typisdefined", true);
  rows->Set("typdelim", declared.name == "box" ? ';' : ',');
  rows->Set("typrelid", relation);
  rows->Set("typsubscript", SubscriptFunction(type));
  rows->Set("typelem", type.element);
  rows->Set("typarray", type.array);
  rows->Set("typinput", type.functions[0].name);
  rows->Set("typoutput", type.functions[1].name);
  rows->Set("typreceive", type.functions[2].name);
  rows->Set("typsend", type.functions[3].name);
  rows->Set("typmodin",
            declared.has_modifiers() ? StrCat(declared.name, "typmodin") : std::string("-"));
  rows->Set("typmodout",
            declared.has_modifiers() ? StrCat(declared.name, "typmodout") : std::string("-"));
  rows->Set("typanalyze", AnalyzeFunction(type));
  rows->Set("typalign", type.align);
  rows->Set("typstorage", type.storage);
  rows->Set("typbasetype", type.base_type.oid);
  rows->Set("typtypmod", type.base_type.modifier);
  rows->Set("typcollation", type.collation);
  if (type.name == "time_stamp") {
    rows->Set("typdefault", "CURRENT_TIMESTAMP(2)");
  }
}

void TypeRows(const SystemContext& context, RowWriter* rows) {
  for (const SystemType& type : SystemTypes()) {
    AddType(type, SchemaOfType(type).oid(), 0, rows);
  }
  const std::array<SystemFunction, 4> of_records = FindSystemType(Oid{kRecordOid})->functions;
  const std::array<SystemFunction, 4> of_arrays = FindSystemType(Oid{kTextArrayOid})->functions;
  for (const SystemSchema* schema : AllSchemas(context)) {
    for (const SystemRelation& relation : schema->relations()) {
      if (relation.kind == SystemRelationKind::kSequence) {
        continue;  // sequences have no row type
      }
      AddType({.oid = relation.row_type,
               .name = relation.name,
               .type = 'c',
               .category = 'C',
               .align = 'd',
               .array = relation.row_array_type,
               .functions = of_records},
              schema->oid(), relation.oid, rows);
      AddType({.oid = relation.row_array_type,
               .name = std::string(TruncateIdentifier(StrCat("_", relation.name))),
               .category = 'A',
               .align = 'd',
               .element = relation.row_type,
               .functions = of_arrays},
              schema->oid(), 0, rows);
    }
  }
}

void RangeRows(const SystemContext&, RowWriter* rows) {
  struct Range {
    Oid type;
    Oid subtype;
    Oid multirange;
    Oid operator_class;
    std::string_view canonical;
    std::string_view difference;
  };
  constexpr auto kRanges = std::to_array<Range>(
      {{3904, kInt4Oid, 4451, 1978, "int4range_canonical", "int4range_subdiff"},
       {3906, kNumericOid, 4532, 3125, "-", "numrange_subdiff"},
       {3908, kTimestampOid, 4533, 3128, "-", "tsrange_subdiff"},
       {3910, kTimestampTzOid, 4534, 3127, "-", "tstzrange_subdiff"},
       {3912, kDateOid, 4535, 3122, "daterange_canonical", "daterange_subdiff"},
       {3926, kInt8Oid, 4536, 3124, "int8range_canonical", "int8range_subdiff"}});
  for (const Range& range : kRanges) {
    rows->Begin();
    rows->Set("rngtypid", range.type);
    rows->Set("rngsubtype", range.subtype);
    rows->Set("rngmultitypid", range.multirange);
    rows->Set("rngsubopc", range.operator_class);
    rows->Set("rngcanonical", range.canonical);
    rows->Set("rngsubdiff", range.difference);
  }
}

void AddFunction(Oid oid, std::string_view name, std::span<const Oid> arguments, Oid result,
                 char volatility, bool is_strict, RowWriter* rows) {
  rows->Begin();
  rows->Set("oid", oid);
  rows->Set("proname", name);
  rows->Set("pronamespace", kPgCatalogOid);
  rows->Set("proowner", kSuperuser);
  rows->Set("prolang", kInternalLanguage);
  rows->Set("procost", 1);
  rows->Set("prosupport", "-");
  rows->Set("prokind", 'f');
  rows->Set("proisstrict", is_strict);
  rows->Set("provolatile", volatility);
  rows->Set("proparallel", 's');
  rows->Set("pronargs", arguments.size());
  rows->Set("prorettype", result);
  rows->Set("proargtypes", VectorText(arguments));
  rows->Set("prosrc", name);
}

// The functions of types, which clients know types by, and those that can be called here beside
// what the engine knows itself.
void FunctionRows(const SystemContext&, RowWriter* rows) {
  std::map<Oid, std::string_view> of_types;  // several types may share one
  for (const SystemType& type : SystemTypes()) {
    for (const SystemFunction& function : type.functions) {
      if (function.oid != 0) {
        of_types[function.oid] = function.name;
      }
    }
  }
  for (const auto& [oid, name] : of_types) {
    const bool reads_text = name.ends_with("in");
    const bool reads_bytes = name.ends_with("recv");
    const SystemType* type = nullptr;
    for (const SystemType& candidate : SystemTypes()) {
      for (const SystemFunction& function : candidate.functions) {
        type = type == nullptr && function.oid == oid ? &candidate : type;
      }
    }
    const Oid argument = reads_text    ? Oid{kCstringOid}
                         : reads_bytes ? Oid{kInternalOid}
                                       : type->oid;
    const Oid result = reads_text || reads_bytes ? type->oid
                       : name.ends_with("send")  ? Oid{kByteaOid}
                                                 : Oid{kCstringOid};
    AddFunction(oid, name, {&argument, 1}, result, 'i', true, rows);
  }
  for (const ScalarFunction& function : ScalarFunctions()) {
    if (function.oid != 0 && !of_types.contains(function.oid)) {
      AddFunction(function.oid, function.name, function.arguments, function.result,
                  static_cast<char>(function.volatility), function.is_strict, rows);
    }
  }
}

void LanguageRows(const SystemContext&, RowWriter* rows) {
  struct Language {
    Oid oid;
    std::string_view name;
    bool is_trusted;
    Oid validator;
  };
  constexpr auto kLanguages = std::to_array<Language>(
      {{12, "internal", false, 2246},
       {13, "c", false, 2247},
       {14, "sql", true, 2248},
       {kPlpgsqlLanguage, "plpgsql", true, 0}});  // that of the guard triggers
  for (const Language& language : kLanguages) {
    rows->Begin();
    rows->Set("oid", language.oid);
    rows->Set("lanname", language.name);
    rows->Set("lanowner", kSuperuser);
    rows->Set("lanispl", language.oid == kPlpgsqlLanguage);
    rows->Set("lanpltrusted", language.is_trusted);
    rows->Set("lanvalidator", language.validator);
  }
}

}  // namespace

const SystemSchema& SchemaOfType(const SystemType& type) {
  const SystemType* element = FindSystemType(type.element);
  const bool is_domain = type.type == 'd' || (element != nullptr && element->type == 'd');
  return is_domain ? InformationSchema() : PgCatalogSchema();
}

Oid OperatorClassOf(Oid type) {
  if (type == kVarcharOid) {
    return OperatorClassOf(kTextOid);
  }
  const auto* found = std::find_if(kOperatorClasses.begin(), kOperatorClasses.end(),
                                   [&](const OperatorClass& known) { return known.type == type; });
  return found == kOperatorClasses.end() ? 0 : found->oid;
}

std::span<const SystemRows> RowsOfTypes() {
  static constexpr SystemRows kRows[] = {
      {"pg_type", TypeRows},         {"pg_range", RangeRows},           {"pg_proc", FunctionRows},
      {"pg_language", LanguageRows}, {"pg_opclass", OperatorClassRows},
  };
  return kRows;
}

}  // namespace varve::sql
