#include "sql/tables/system/object_names.h"

#include <algorithm>
#include <vector>

#include "base/identifier.h"
#include "base/status.h"
#include "base/strings.h"
#include "sql/tables/scalar_function.h"
#include "sql/tables/system/definition_text.h"
#include "sql/tables/system/roles.h"
#include "sql/tables/system/system_relations.h"
#include "sql/tables/system/system_tables.h"
#include "sql/tables/system/system_types.h"
#include "sql/values/literal.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// The parts of public."Orders", folded as SQL folds them.
struct ObjectName {
  std::string schema;
  std::string name;
};

std::optional<ObjectName> ParseName(std::string_view text, size_t max_bytes = kMaxIdentifierBytes) {
  std::vector<std::string> parts(1);
  bool is_quoted = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '"') {
      if (is_quoted && i + 1 < text.size() && text[i + 1] == '"') {
        parts.back().push_back(c);
        ++i;
      } else {
        is_quoted = !is_quoted;
      }
    } else if (c == '.' && !is_quoted) {
      parts.emplace_back();
    } else {
      parts.back().push_back(is_quoted ? c : absl::ascii_tolower(static_cast<unsigned char>(c)));
    }
  }
  if (is_quoted || parts.size() > 3) {  // a database may stand before the schema
    return std::nullopt;
  }
  for (std::string& part : parts) part.resize(TruncateIdentifier(part, max_bytes).size());
  const size_t last = parts.size() - 1;
  return ObjectName{.schema = last > 0 ? parts[last - 1] : std::string(), .name = parts[last]};
}

std::optional<Oid> FindType(const SystemContext& context, std::string_view text) {
  if (const absl::StatusOr<PgType> type = ParsePgType(text); type.ok()) {
    return type->oid;
  }
  const bool is_array = text.ends_with("[]");
  const std::optional<ObjectName> name =
      ParseName(is_array ? text.substr(0, text.size() - 2) : text);
  if (!name.has_value()) {
    return std::nullopt;
  }
  if (const SystemType* type = FindSystemType(name->name); type != nullptr) {
    const bool is_domain = type->type == 'd';
    if (name->schema == (is_domain ? kInformationSchema : kPgCatalog) ||
        (name->schema.empty() && !is_domain)) {
      return is_array ? type->array : type->oid;
    }
  }
  const FoundRelation relation = FindRelation(context, name->schema, name->name);
  if (!relation || relation.index != nullptr) {
    return std::nullopt;
  }
  return is_array ? relation.relation->row_array_type : relation.relation->row_type;
}

// Of several functions of a name the first, as to_regproc would refuse to choose.
std::optional<Oid> FindFunction(std::string_view text) {
  const std::optional<ObjectName> name = ParseName(text.substr(0, text.find('(')));
  if (!name.has_value() || (!name->schema.empty() && name->schema != kPgCatalog)) {
    return std::nullopt;
  }
  for (const ScalarFunction& function : FindScalarFunctions(name->name)) {
    if (function.oid != 0) {
      return function.oid;
    }
  }
  for (const SystemType& type : SystemTypes()) {
    for (const SystemFunction& function : type.functions) {
      if (function.oid != 0 && function.name == name->name) {
        return function.oid;
      }
    }
  }
  return std::nullopt;
}

std::string NameOfFunction(Oid oid) {
  for (const ScalarFunction& function : ScalarFunctions()) {
    if (function.oid == oid) {
      return std::string(function.name);
    }
  }
  for (const SystemType& type : SystemTypes()) {
    for (const SystemFunction& function : type.functions) {
      if (function.oid == oid) {
        return function.name;
      }
    }
  }
  return std::to_string(oid);
}

// A relation, a schema or a role.
std::optional<Oid> FindNamed(const SystemContext& context, Oid type,
                             const std::optional<ObjectName>& parsed) {
  if (!parsed.has_value()) {
    return std::nullopt;
  }
  if (type == kRegclassOid) {
    const FoundRelation relation = FindRelation(context, parsed->schema, parsed->name);
    if (!relation) {
      return std::nullopt;
    }
    return relation.index != nullptr ? relation.index->oid : relation.relation->oid;
  }
  if (type == kRegnamespaceOid) {
    for (const SystemSchema* schema : AllSchemas(context)) {
      if (schema->name() == parsed->name) {
        return schema->oid();
      }
    }
    return std::nullopt;
  }
  for (const Role& role : RolesOf(context)) {
    if (role.name == parsed->name) {
      return role.oid;
    }
  }
  return std::nullopt;
}

}  // namespace

RowType FindRowType(const SystemContext& context, Oid type) {
  for (const SystemSchema* schema : AllSchemas(context)) {
    if (schema->oid() == kPgCatalogOid || schema->oid() == kInformationSchemaOid) {
      for (const SystemRelation& relation : schema->relations()) {
        if (relation.row_type == type || relation.row_array_type == type) {
          return {{schema, &relation}, relation.row_array_type == type};
        }
      }
      continue;
    }
    // Of a lake they have the oid of their relation, and the one after.
    for (const Oid oid : {type, type - 1}) {
      if (const SystemRelation* relation = schema->Find(oid); relation != nullptr) {
        return {{schema, relation}, oid != type};
      }
    }
  }
  return {};
}

std::optional<Oid> FindObject(const SystemContext& context, Oid type, std::string_view name) {
  if (name == "-") {
    return 0;
  }
  if (const std::optional<Oid> oid = ParseNumber<Oid>(name); oid.has_value()) {
    return oid;
  }
  if (type == kRegtypeOid) {
    return FindType(context, name);
  }
  if (type == kRegprocOid || type == kRegprocedureOid) {
    return FindFunction(name);
  }
  // A stored catalog can have longer names than PostgreSQL, and defaults that refer to them.
  const std::optional<Oid> oid = FindNamed(context, type, ParseName(name, SIZE_MAX));
  return oid.has_value() || name.size() <= kMaxIdentifierBytes
             ? oid
             : FindNamed(context, type, ParseName(name));
}

absl::StatusOr<Oid> OidOfObject(const SystemContext& context, Oid type, std::string_view name) {
  if (const std::optional<Oid> oid = FindObject(context, type, name); oid.has_value()) {
    return *oid;
  }
  switch (type) {
    case kRegclassOid:
      return MakeError(sqlstate::kUndefinedTable, StrCat("relation \"", name, "\" does not exist"));
    case kRegtypeOid:
      return MakeError(sqlstate::kUndefinedObject, StrCat("type \"", name, "\" does not exist"));
    case kRegnamespaceOid:
      return MakeError(sqlstate::kInvalidSchemaName,
                       StrCat("schema \"", name, "\" does not exist"));
    case kRegroleOid:
      return MakeError(sqlstate::kUndefinedObject, StrCat("role \"", name, "\" does not exist"));
    default:
      return MakeError(sqlstate::kUndefinedFunction,
                       StrCat("function \"", name, "\" does not exist"));
  }
}

absl::StatusOr<bool> CastObject(const SystemContext& context, Oid from, Oid to, Row* row,
                                size_t place) {
  const Datum value = (*row)[place];
  const bool is_number = value.physical() == PhysicalType::kInt64;
  if (!IsObjectNameType(to) &&
      (!IsObjectNameType(from) || PhysicalOf({.oid = to}) != PhysicalType::kInt64)) {
    return false;
  }
  Oid object = is_number ? static_cast<Oid>(value.int64_value()) : 0;
  if (!is_number) {
    VARVE_ASSIGN_OR_RETURN(object,
                           OidOfObject(context, IsObjectNameType(from) ? from : to, value.bytes()));
  }
  if (IsObjectNameType(to)) {
    row->SetBytes(place, NameOfObject(context, to, object));
  } else {
    row->Set(place, Datum::Int64(object));
  }
  return true;
}

std::string NameOfObject(const SystemContext& context, Oid type, Oid object) {
  if (object == 0) {
    return "-";
  }
  switch (type) {
    case kRegclassOid: {
      const FoundRelation relation = FindRelation(context, object);
      return relation ? NameOf(context, relation) : std::to_string(object);
    }
    case kRegtypeOid: {
      std::string name = NameOfType(context, {.oid = object});
      return name == "???" ? std::to_string(object) : name;
    }
    case kRegnamespaceOid:
      for (const SystemSchema* schema : AllSchemas(context)) {
        if (schema->oid() == object) {
          return QuoteName(schema->name());
        }
      }
      return std::to_string(object);
    case kRegroleOid:
      for (const Role& role : RolesOf(context)) {
        if (role.oid == object) {
          return QuoteName(role.name);
        }
      }
      return std::to_string(object);
    default: return NameOfFunction(object);
  }
}

std::string NameOfType(const SystemContext& context, const PgType& type) {
  std::string name = SystemTypeName(type);
  if (name != "???") {
    return name;
  }
  const RowType row_type = FindRowType(context, type.oid);
  return row_type.relation
             ? StrCat(NameOf(context, row_type.relation), row_type.is_array ? "[]" : "")
             : name;
}

std::string NameOfRole(const SystemContext& context, Oid role) {
  for (const Role& known : RolesOf(context)) {
    if (known.oid == role) {
      return std::string(known.name);
    }
  }
  return StrCat("unknown (OID=", role, ")");
}

}  // namespace varve::sql
