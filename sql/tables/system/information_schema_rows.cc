// Rows of information_schema: what the SQL standard says of relations, as PostgreSQL says it.

#include "base/strings.h"
#include "sql/tables/system/definition_text.h"
#include "sql/tables/system/system_relations.h"
#include "sql/tables/system/system_rows.h"
#include "sql/tables/system/system_types.h"

namespace varve::sql {
namespace {

constexpr int kMaxBytesOfCharacter = 4;  // in UTF-8
constexpr int kMaxBytesOfText = 1 << 30;

std::string_view YesOrNo(bool value) {
  return value ? "YES" : "NO";
}

template <typename Visit>
void ForEachRelation(const SystemContext& context, const Visit& visit) {
  for (const SystemSchema* schema : AllSchemas(context)) {
    for (const SystemRelation& relation : schema->relations()) {
      visit(*schema, relation);
    }
  }
}

void CatalogNameRows(const SystemContext& context, RowWriter* rows) {
  rows->Begin();
  rows->Set("catalog_name", context.database);
}

void SchemataRows(const SystemContext& context, RowWriter* rows) {
  const auto add = [&](std::string_view name, std::string_view owner) {
    rows->Begin();
    rows->Set("catalog_name", context.database);
    rows->Set("schema_name", name);
    rows->Set("schema_owner", owner);
  };
  add("pg_toast", context.user);
  for (const SystemSchema* schema : AllSchemas(context)) {
    add(schema->name(), schema->name() == "public" ? "pg_database_owner" : context.user);
  }
}

void StandardTableRows(const SystemContext& context, RowWriter* rows) {
  ForEachRelation(context, [&](const SystemSchema& schema, const SystemRelation& relation) {
    if (relation.kind == SystemRelationKind::kSequence) {
      return;
    }
    const bool is_table = relation.kind == SystemRelationKind::kTable;
    rows->Begin();
    rows->Set("table_catalog", context.database);
    rows->Set("table_schema", schema.name());
    rows->Set("table_name", relation.name);
    rows->Set("table_type", !is_table             ? "VIEW"
                            : schema.is_temporary ? "LOCAL TEMPORARY"
                                                  : "BASE TABLE");
    rows->Set("is_insertable_into", YesOrNo(is_table));
    rows->Set("is_typed", "NO");
    if (schema.is_temporary) {
      rows->Set("commit_action", "PRESERVE");
    }
  });
}

void ViewRowsOfStandard(const SystemContext& context, RowWriter* rows) {
  ForEachRelation(context, [&](const SystemSchema& schema, const SystemRelation& relation) {
    if (relation.kind != SystemRelationKind::kView) {
      return;
    }
    rows->Begin();
    rows->Set("table_catalog", context.database);
    rows->Set("table_schema", schema.name());
    rows->Set("table_name", relation.name);
    rows->Set("view_definition", relation.definition);
    rows->Set("check_option", "NONE");
    for (const char* column : {"is_updatable", "is_insertable_into", "is_trigger_updatable",
                               "is_trigger_deletable", "is_trigger_insertable_into"}) {
      rows->Set(column, "NO");
    }
  });
}

// What information_schema says of numbers and times; modifiers as pg_attribute has them.
void SetPrecision(const PgType& type, RowWriter* rows) {
  const auto number = [&](int precision, int radix, std::optional<int> scale) {
    rows->Set("numeric_precision", precision);
    rows->Set("numeric_precision_radix", radix);
    rows->Set("numeric_scale", scale);
  };
  switch (type.oid) {
    case kInt2Oid: number(16, 2, 0); break;
    case kInt4Oid: number(32, 2, 0); break;
    case kInt8Oid: number(64, 2, 0); break;
    case kFloat4Oid: number(24, 2, std::nullopt); break;
    case kFloat8Oid: number(53, 2, std::nullopt); break;
    case kNumericOid:
      if (const std::optional<NumericLimits> limits = LimitsOfNumeric(type); limits.has_value()) {
        number(limits->precision, 10, limits->scale);
      } else {
        rows->Set("numeric_precision_radix", 10);
      }
      break;
    case kDateOid: rows->Set("datetime_precision", 0); break;
    case kTimeOid:
    case kTimeTzOid:
    case kTimestampOid:
    case kTimestampTzOid:
    case kIntervalOid: rows->Set("datetime_precision", SecondDigits(type).value_or(6)); break;
    case kTextOid:
    case kBpcharOid:
    case kVarcharOid:
      if (const std::optional<int32_t> length = MaxCharacters(type); length.has_value()) {
        rows->Set("character_maximum_length", *length);
        rows->Set("character_octet_length", *length * kMaxBytesOfCharacter);
      } else {
        rows->Set("character_octet_length", kMaxBytesOfText);
      }
      break;
    default: break;
  }
}

void AddColumn(const SystemContext& context, const SystemSchema& schema,
               const SystemRelation& relation, size_t place, RowWriter* rows) {
  const SystemColumn& column = relation.columns[place];
  const SystemType* declared = FindSystemType(column.type.oid);
  const bool is_domain = declared != nullptr && declared->type == 'd';
  const PgType type = is_domain ? declared->base_type : column.type;
  const SystemType* base = is_domain ? FindSystemType(type.oid) : declared;
  const bool is_table = relation.kind == SystemRelationKind::kTable;
  rows->Begin();
  rows->Set("table_catalog", context.database);
  rows->Set("table_schema", schema.name());
  rows->Set("table_name", relation.name);
  rows->Set("column_name", column.name);
  rows->Set("ordinal_position", place + 1);
  if (HasDefault(column)) {
    rows->Set("column_default", ShownDefault(context, schema, column));
  }
  rows->Set("is_nullable", YesOrNo(!column.not_null));
  rows->Set("data_type", base != nullptr && base->category == 'A'
                             ? std::string("ARRAY")
                             : SystemTypeName({.oid = type.oid}));
  SetPrecision(type, rows);
  if (declared != nullptr && declared->collation != 0 && declared->collation != kDefaultCollation) {
    rows->Set("collation_catalog", context.database);
    rows->Set("collation_schema", "pg_catalog");
    rows->Set("collation_name", "C");
  }
  if (is_domain) {
    rows->Set("domain_catalog", context.database);
    rows->Set("domain_schema", "information_schema");
    rows->Set("domain_name", declared->name);
  }
  rows->Set("udt_catalog", context.database);
  rows->Set("udt_schema", "pg_catalog");
  rows->Set("udt_name", base == nullptr ? std::string_view("text") : base->name);
  rows->Set("dtd_identifier", std::to_string(place + 1));
  rows->Set("is_self_referencing", "NO");
  const char identity = IdentityKindOf(column);
  rows->Set("is_identity", YesOrNo(identity != '\0'));
  if (identity != '\0') {
    rows->Set("identity_generation", identity == 'a' ? "ALWAYS" : "BY DEFAULT");
  }
  rows->Set("identity_cycle", "NO");
  rows->Set("is_generated", "NEVER");
  rows->Set("is_updatable", YesOrNo(is_table));
}

void ColumnRows(const SystemContext& context, RowWriter* rows) {
  ForEachRelation(context, [&](const SystemSchema& schema, const SystemRelation& relation) {
    if (relation.kind == SystemRelationKind::kSequence ||
        rows->Excludes("table_schema", schema.name()) ||
        rows->Excludes("table_name", relation.name)) {
      return;
    }
    for (size_t i = 0; i < relation.columns.size(); ++i) {
      AddColumn(context, schema, relation, i, rows);
    }
  });
}

// Calls visit(schema, relation, key) for every constraint.
template <typename Visit>
void ForEachConstraint(const SystemContext& context, const Visit& visit) {
  ForEachRelation(context, [&](const SystemSchema& schema, const SystemRelation& relation) {
    for (const SystemKey& key : relation.keys) {
      if (key.is_constraint) {
        visit(schema, relation, key);
      }
    }
  });
}

// The standard has NOT NULL as a constraint with a name.
template <typename Visit>
void ForEachNotNull(const SystemContext& context, const Visit& visit) {
  ForEachRelation(context, [&](const SystemSchema& schema, const SystemRelation& relation) {
    for (size_t i = 0; i < relation.columns.size(); ++i) {
      if (relation.columns[i].not_null) {
        visit(schema, relation, relation.columns[i],
              StrCat(schema.oid(), "_", relation.oid, "_", i + 1, "_not_null"));
      }
    }
  });
}

void TableConstraintRows(const SystemContext& context, RowWriter* rows) {
  const auto add = [&](const SystemSchema& schema, const SystemRelation& relation,
                       std::string_view name, std::string_view type) {
    rows->Begin();
    rows->Set("constraint_catalog", context.database);
    rows->Set("constraint_schema", schema.name());
    rows->Set("constraint_name", name);
    rows->Set("table_catalog", context.database);
    rows->Set("table_schema", schema.name());
    rows->Set("table_name", relation.name);
    rows->Set("constraint_type", type);
    rows->Set("is_deferrable", "NO");
    rows->Set("initially_deferred", "NO");
    rows->Set("enforced", "YES");
  };
  ForEachConstraint(context, [&](const SystemSchema& schema, const SystemRelation& relation,
                                 const SystemKey& key) {
    add(schema, relation, key.name, key.is_primary ? "PRIMARY KEY" : "UNIQUE");
    if (!key.is_primary) {
      rows->Set("nulls_distinct", key.nulls_are_distinct ? "YES" : "NO");
    }
  });
  ForEachNotNull(
      context, [&](const SystemSchema& schema, const SystemRelation& relation, const SystemColumn&,
                   std::string_view name) { add(schema, relation, name, "CHECK"); });
}

void CheckConstraintRows(const SystemContext& context, RowWriter* rows) {
  ForEachNotNull(context, [&](const SystemSchema& schema, const SystemRelation&,
                              const SystemColumn& column, std::string_view name) {
    rows->Begin();
    rows->Set("constraint_catalog", context.database);
    rows->Set("constraint_schema", schema.name());
    rows->Set("constraint_name", name);
    rows->Set("check_clause", StrCat(column.name, " IS NOT NULL"));
  });
}

void KeyColumnRows(const SystemContext& context, RowWriter* rows) {
  ForEachConstraint(context, [&](const SystemSchema& schema, const SystemRelation& relation,
                                 const SystemKey& key) {
    for (size_t i = 0; i < key.columns.size(); ++i) {
      rows->Begin();
      rows->Set("constraint_catalog", context.database);
      rows->Set("constraint_schema", schema.name());
      rows->Set("constraint_name", key.name);
      rows->Set("table_catalog", context.database);
      rows->Set("table_schema", schema.name());
      rows->Set("table_name", relation.name);
      rows->Set("column_name", relation.columns[static_cast<size_t>(key.columns[i]) - 1].name);
      rows->Set("ordinal_position", i + 1);
    }
  });
}

void ConstraintColumnRows(const SystemContext& context, RowWriter* rows) {
  ForEachConstraint(context, [&](const SystemSchema& schema, const SystemRelation& relation,
                                 const SystemKey& key) {
    for (const int16_t column : key.columns) {
      rows->Begin();
      rows->Set("table_catalog", context.database);
      rows->Set("table_schema", schema.name());
      rows->Set("table_name", relation.name);
      rows->Set("column_name", relation.columns[static_cast<size_t>(column) - 1].name);
      rows->Set("constraint_catalog", context.database);
      rows->Set("constraint_schema", schema.name());
      rows->Set("constraint_name", key.name);
    }
  });
}

void PrivilegeRows(const SystemContext& context, RowWriter* rows) {
  ForEachRelation(context, [&](const SystemSchema& schema, const SystemRelation& relation) {
    if (relation.kind == SystemRelationKind::kSequence) {
      return;
    }
    for (const std::string_view privilege :
         {"INSERT", "SELECT", "UPDATE", "DELETE", "TRUNCATE", "REFERENCES", "TRIGGER"}) {
      const PrivilegeInquiry inquiry = {.user = context.user,
                                        .object = std::to_string(relation.oid),
                                        .privileges = std::string(privilege)};
      if (!context.is_superuser && !context.has_privilege(context, inquiry).value_or(false)) {
        continue;
      }
      rows->Begin();
      rows->Set("grantor", context.user);
      rows->Set("grantee", context.user);
      rows->Set("table_catalog", context.database);
      rows->Set("table_schema", schema.name());
      rows->Set("table_name", relation.name);
      rows->Set("privilege_type", privilege);
      rows->Set("is_grantable", YesOrNo(context.is_superuser));
      rows->Set("with_hierarchy", YesOrNo(privilege == "SELECT"));
    }
  });
}

void CharacterSetRows(const SystemContext& context, RowWriter* rows) {
  rows->Begin();
  rows->Set("character_set_name", "UTF8");
  rows->Set("character_repertoire", "UCS");
  rows->Set("form_of_use", "UTF8");
  rows->Set("default_collate_catalog", context.database);
  rows->Set("default_collate_schema", "pg_catalog");
  rows->Set("default_collate_name", "C");
}

void StandardSequenceRows(const SystemContext& context, RowWriter* rows) {
  ForEachRelation(context, [&](const SystemSchema& schema, const SystemRelation& relation) {
    if (relation.kind != SystemRelationKind::kSequence) {
      return;
    }
    rows->Begin();
    rows->Set("sequence_catalog", context.database);
    rows->Set("sequence_schema", schema.name());
    rows->Set("sequence_name", relation.name);
    rows->Set("data_type", "bigint");
    rows->Set("numeric_precision", 64);
    rows->Set("numeric_precision_radix", 2);
    rows->Set("numeric_scale", 0);
    rows->Set("start_value", "1");
    rows->Set("minimum_value", "1");
    rows->Set("maximum_value", std::to_string(INT64_MAX));
    rows->Set("increment", "1");
    rows->Set("cycle_option", "NO");
  });
}

void EnabledRoleRows(const SystemContext& context, RowWriter* rows) {
  rows->Begin();
  rows->Set("role_name", context.user);
}

}  // namespace

std::span<const SystemRows> InformationSchemaRows() {
  static constexpr SystemRows kRows[] = {
      {"information_schema_catalog_name", CatalogNameRows},
      {"schemata", SchemataRows},
      {"tables", StandardTableRows},
      {"views", ViewRowsOfStandard},
      {"columns", ColumnRows},
      {"table_constraints", TableConstraintRows},
      {"check_constraints", CheckConstraintRows},
      {"key_column_usage", KeyColumnRows},
      {"constraint_column_usage", ConstraintColumnRows},
      {"table_privileges", PrivilegeRows},
      {"role_table_grants", PrivilegeRows},
      {"character_sets", CharacterSetRows},
      {"sequences", StandardSequenceRows},
      {"enabled_roles", EnabledRoleRows},
  };
  return kRows;
}

}  // namespace varve::sql
