// Rows of pg_namespace, pg_class, pg_attribute and what else describes relations.

#include <algorithm>

#include "base/strings.h"
#include "sql/tables/system/definition_text.h"
#include "sql/tables/system/grant_rows.h"
#include "sql/tables/system/roles.h"
#include "sql/tables/system/stored_rows.h"
#include "sql/tables/system/system_relations.h"
#include "sql/tables/system/system_rows.h"
#include "sql/tables/system/system_types.h"
#include "sql/values/array_text.h"

namespace varve::sql {
namespace {

constexpr Oid kDatabaseOwner = 6171;  // pg_database_owner, who owns public
constexpr Oid kHeap = 2;              // in pg_am
constexpr Oid kToastSchema = 99;
constexpr Oid kPublicSchema = 2200;

// pg_dump leaves out the privileges that a database begins with.
void InitialPrivilegeRows(const SystemContext& context, RowWriter* rows) {
  rows->Begin();
  rows->Set("objoid", kPgCatalogOid);
  rows->Set("classoid", kPgNamespace);
  rows->Set("privtype", 'i');
  rows->Set("initprivs", DefaultAcl('n', context.user, "U"));
}

// DuckDB estimates rows from pages, and builds the hash table of a join on the side with fewer. So
// the long sides of DuckLake's joins have a page. With two, a client might split a scan into ranges
// of ctid for several connections, whose transactions would number the rows differently.
int PagesOf(const SystemRelation& relation) {
  return relation.name == "ducklake_data_file" || relation.name == "ducklake_column" ||
                 relation.name == "ducklake_snapshot"
             ? 1
             : 0;
}

void AddClass(const SystemSchema& schema, const SystemRelation& relation, const SystemKey* index,
              RowWriter* rows) {
  const bool is_table = relation.kind == SystemRelationKind::kTable;
  const bool is_own = relation.oid < kFirstUserOid;
  const auto keys = relation.keys.size();
  rows->Begin();
  rows->Set("oid", index == nullptr ? relation.oid : index->oid);
  rows->Set("relname", index == nullptr ? relation.name : index->name);
  rows->Set("relnamespace", schema.oid());
  rows->Set("relowner", kSuperuser);
  rows->Set("relpersistence", schema.is_temporary ? 't' : 'p');
  rows->Set("relispopulated", true);
  rows->Set("relreplident", index == nullptr && is_table && !is_own ? 'd' : 'n');
  if (index != nullptr) {
    rows->Set("relpages", 1);
    rows->Set("relkind", 'i');
    rows->Set("relam", kBtree);
    rows->Set("relfilenode", index->oid);
    rows->Set("relnatts", index->columns.size());
    return;
  }
  rows->Set("relkind", static_cast<char>(relation.kind));
  rows->Set("reltype", relation.row_type);
  rows->Set("relpages", PagesOf(relation));
  rows->Set("relnatts", relation.columns.size());
  rows->Set("reltuples", relation.estimated_rows);
  rows->Set("relhasrules", relation.kind == SystemRelationKind::kView);
  // As in PostgreSQL it means "may have": whether a guard is needed takes a scan to tell.
  rows->Set("relhastriggers", is_table && GuardTriggerOn(relation.name) != nullptr);
  rows->Set("relhasindex", keys > 0);
  if (!relation.option.empty()) {
    std::string options;
    AppendArray({.dimensions = {{.size = 1}}, .elements = {relation.option}}, &options);
    rows->Set("reloptions", options);
  }
  if (is_table) {
    rows->Set("relam", kHeap);
    rows->Set("relfilenode", relation.oid);
  }
}

struct AttributeOwner {
  Oid relation = 0;
  bool has_dimensions = true;    // the columns of views do not say them
  bool is_system_table = false;  // texts in them are ordered by their bytes
};

void AddAttribute(const AttributeOwner& owner, const SystemColumn& column, int number,
                  RowWriter* rows) {
  const SystemType* type = FindSystemType(column.type.oid);
  if (type == nullptr) {
    type = FindSystemType(Oid{kTextOid});
  }
  rows->Begin();
  rows->Set("attrelid", owner.relation);
  rows->Set("attname", column.name);
  rows->Set("atttypid", column.type.oid);
  rows->Set("attstattarget", number > 0 ? -1 : 0);
  rows->Set("attlen", type->length);
  rows->Set("attnum", number);
  rows->Set("attndims", type->category == 'A' && owner.has_dimensions ? 1 : 0);
  rows->Set("attcacheoff", -1);
  rows->Set("atttypmod", column.type.modifier);
  rows->Set("attbyval", type->is_by_value());
  rows->Set("attalign", type->align);
  rows->Set("attstorage", type->storage);
  rows->Set("attnotnull", column.not_null);
  rows->Set("atthasdef", HasDefault(column));
  rows->Set("attidentity", IdentityKindOf(column));
  rows->Set("attislocal", true);
  rows->Set("attcollation", type->collation == kDefaultCollation && owner.is_system_table
                                ? kCCollation
                                : type->collation);
}

// What every table has besides its columns.
void AddSystemAttributes(Oid relation, RowWriter* rows) {
  struct Attribute {
    std::string_view name;
    Oid type;
  };
  constexpr auto kAttributes = std::to_array<Attribute>({{"ctid", kTidOid},
                                                         {"xmin", kXidOid},
                                                         {"cmin", kCidOid},
                                                         {"xmax", kXidOid},
                                                         {"cmax", kCidOid},
                                                         {"tableoid", kOidOid}});
  int number = 0;
  for (const Attribute& attribute : kAttributes) {
    --number;
    if (!rows->Excludes("attnum", number)) {
      AddAttribute(
          {relation},
          {.name = std::string(attribute.name), .type = {attribute.type}, .not_null = true}, number,
          rows);
    }
  }
}

void AddAttributes(const SystemRelation& relation, RowWriter* rows) {
  if (!rows->Excludes("attrelid", relation.oid)) {
    if (relation.kind == SystemRelationKind::kTable) {
      AddSystemAttributes(relation.oid, rows);
    }
    const bool is_view = relation.kind == SystemRelationKind::kView;
    const AttributeOwner owner = {.relation = relation.oid,
                                  .has_dimensions = !is_view,
                                  .is_system_table = !is_view && relation.oid < kFirstUserOid};
    int number = 0;
    for (const SystemColumn& column : relation.columns) {
      AddAttribute(owner, column, ++number, rows);
    }
  }
  for (const SystemKey& key : relation.keys) {
    if (rows->Excludes("attrelid", key.oid)) {
      continue;
    }
    int number = 0;
    for (const int16_t place : key.columns) {
      const SystemColumn& column = relation.columns[static_cast<size_t>(place) - 1];
      AddAttribute({key.oid}, {.name = column.name, .type = column.type}, ++number, rows);
    }
  }
}

void AttributeRows(const SystemContext& context, RowWriter* rows) {
  for (const SystemSchema* schema : AllSchemas(context)) {
    for (const SystemRelation& relation : schema->relations()) {
      AddAttributes(relation, rows);
    }
  }
}

// Calls visit(schema, relation, key) for every key and index.
template <typename Visit>
void ForEachKey(const SystemContext& context, const Visit& visit) {
  for (const SystemSchema* schema : AllSchemas(context)) {
    for (const SystemRelation& relation : schema->relations()) {
      for (const SystemKey& key : relation.keys) {
        visit(*schema, relation, key);
      }
    }
  }
}

void IndexRows(const SystemContext& context, RowWriter* rows) {
  ForEachKey(context, [&](const SystemSchema&, const SystemRelation& relation,
                          const SystemKey& key) {
    std::vector<Oid> collations;
    std::vector<Oid> classes;
    for (const int16_t column : key.columns) {
      const Oid type = relation.columns[static_cast<size_t>(column) - 1].type.oid;
      const SystemType* known = FindSystemType(type);
      collations.push_back(known == nullptr ? 0 : known->collation);
      classes.push_back(OperatorClassOf(type));
    }
    rows->Begin();
    rows->Set("indexrelid", key.oid);
    rows->Set("indrelid", relation.oid);
    rows->Set("indnatts", key.columns.size());
    rows->Set("indnkeyatts", key.columns.size());
    rows->Set("indisunique", key.is_unique);
    rows->Set("indnullsnotdistinct", !key.nulls_are_distinct);
    if (!key.condition.empty()) rows->Set("indpred", key.condition);
    rows->Set("indisprimary", key.is_primary);
    rows->Set("indimmediate", true);
    rows->Set("indisvalid", true);
    rows->Set("indisready", true);
    rows->Set("indislive", true);
    rows->Set("indkey", VectorText(key.columns));
    rows->Set("indcollation", VectorText(collations));
    rows->Set("indclass", VectorText(classes));
    rows->Set("indoption",
              VectorText(key.options.empty() ? std::vector<int>(key.columns.size()) : key.options));
  });
}

void ConstraintRows(const SystemContext& context, RowWriter* rows) {
  ForEachKey(context,
             [&](const SystemSchema& schema, const SystemRelation& relation, const SystemKey& key) {
               if (!key.is_constraint) {
                 return;
               }
               rows->Begin();
               rows->Set("oid", key.oid);
               rows->Set("conname", key.name);
               rows->Set("connamespace", schema.oid());
               rows->Set("contype", key.is_primary ? 'p' : 'u');
               rows->Set("convalidated", true);
               rows->Set("conrelid", relation.oid);
               rows->Set("conindid", key.oid);
               rows->Set("confupdtype", ' ');
               rows->Set("confdeltype", ' ');
               rows->Set("confmatchtype", ' ');
               rows->Set("conislocal", true);
               rows->Set("connoinherit", true);
               rows->Set("conkey", ArrayText(key.columns));
             });
}

void DefaultRows(const SystemContext& context, RowWriter* rows) {
  for (const SystemSchema* schema : AllSchemas(context)) {
    for (const SystemRelation& relation : schema->relations()) {
      for (size_t i = 0; i < relation.columns.size(); ++i) {
        const SystemColumn& column = relation.columns[i];
        if (!HasDefault(column)) {
          continue;
        }
        rows->Begin();
        rows->Set("oid", OidOfDefault(relation, i));
        rows->Set("adrelid", relation.oid);
        rows->Set("adnum", i + 1);
        // pg_get_expr gives it back as it stands.
        rows->Set("adbin", ShownDefault(context, *schema, column));
      }
    }
  }
}

// The rule of each view. It has the view's oid.
void RewriteRows(const SystemContext& context, RowWriter* rows) {
  for (const SystemSchemaRef& schema : context.schemas) {
    for (const SystemRelation& view : schema->relations()) {
      if (view.kind != SystemRelationKind::kView) {
        continue;
      }
      rows->Begin();
      rows->Set("oid", view.oid);
      rows->Set("rulename", "_RETURN");
      rows->Set("ev_class", view.oid);
      rows->Set("ev_type", '1');
      rows->Set("ev_enabled", 'O');
      rows->Set("is_instead", true);
      rows->Set("ev_qual", "<>");
      rows->Set("ev_action", view.definition);
    }
  }
}

void DescriptionRows(const SystemContext& context, RowWriter* rows) {
  const auto add = [&](Oid object, Oid in, size_t part, std::string_view text) {
    if (!text.empty()) {
      rows->Begin();
      rows->Set("objoid", object);
      rows->Set("classoid", in);
      rows->Set("objsubid", part);
      rows->Set("description", text);
    }
  };
  add(kToastSchema, kPgNamespace, 0, "reserved schema for TOAST tables");
  for (const SystemSchema* schema : AllSchemas(context)) {
    add(schema->oid(), kPgNamespace, 0, schema->comment);
    for (const SystemRelation& relation : schema->relations()) {
      add(relation.oid, kPgClass, 0, relation.comment);
      for (size_t i = 0; i < relation.columns.size(); ++i) {
        add(relation.oid, kPgClass, i + 1, relation.columns[i].comment);
      }
    }
  }
}

void SequenceRows(const SystemContext& context, RowWriter* rows) {
  for (const SystemSchema* schema : AllSchemas(context)) {
    for (const SystemRelation& relation : schema->relations()) {
      if (relation.kind != SystemRelationKind::kSequence) {
        continue;
      }
      const SystemSequence& sequence = relation.sequence;
      rows->Begin();
      rows->Set("seqrelid", relation.oid);
      rows->Set("seqtypid", sequence.max == INT32_MAX ? Oid{kInt4Oid} : Oid{kInt8Oid});
      rows->Set("seqstart", sequence.start);
      rows->Set("seqincrement", sequence.increment);
      rows->Set("seqmax", sequence.max);
      rows->Set("seqmin", sequence.min);
      rows->Set("seqcache", 1);
      rows->Set("seqcycle", sequence.is_cyclic);
    }
  }
}

// Those of keys and indexes; stored_rows.cc has the others.
void DependRows(const SystemContext& context, RowWriter* rows) {
  ForEachKey(context,
             [&](const SystemSchema&, const SystemRelation& relation, const SystemKey& key) {
               if (relation.oid < kFirstUserOid) {
                 return;
               }
               for (size_t i = 0; i < key.columns.size(); ++i) {
                 rows->Begin();
                 rows->Set("classid", key.is_constraint ? kPgConstraint : kPgClass);
                 rows->Set("objid", key.oid);
                 rows->Set("refclassid", kPgClass);
                 rows->Set("refobjid", relation.oid);
                 rows->Set("refobjsubid", key.columns[i]);
                 rows->Set("deptype", 'a');
               }
               if (key.is_constraint) {
                 rows->Begin();
                 rows->Set("classid", kPgClass);
                 rows->Set("objid", key.oid);
                 rows->Set("refclassid", kPgConstraint);
                 rows->Set("refobjid", key.oid);
                 rows->Set("deptype", 'i');
               }
             });
}

}  // namespace

void NamespaceRows(const SystemContext& context, const GrantFacts& grants, RowWriter* rows) {
  const auto add = [&](Oid oid, std::string_view name) {
    const bool is_public = oid == kPublicSchema;
    rows->Begin();
    rows->Set("oid", oid);
    rows->Set("nspname", name);
    rows->Set("nspowner", is_public ? kDatabaseOwner : kSuperuser);
    if (const auto acl = grants.on_schemas.find(oid); acl != grants.on_schemas.end()) {
      rows->Set("nspacl", AclText(acl->second, context));
    } else if (is_public || oid == kPgCatalogOid || oid == kInformationSchemaOid) {
      // Everybody may use them, their owner may create in them, too.
      rows->Set("nspacl", DefaultAcl('n', is_public ? "pg_database_owner" : context.user, "U"));
    }
  };
  add(kToastSchema, "pg_toast");
  for (const SystemSchema* schema : AllSchemas(context)) {
    add(schema->oid(), schema->name());
  }
}

void ClassRows(const SystemContext& context, const GrantFacts& grants, RowWriter* rows) {
  for (const SystemSchema* schema : AllSchemas(context)) {
    if (rows->Excludes("relnamespace", schema->oid())) {
      continue;
    }
    for (const SystemRelation& relation : schema->relations()) {
      if (!rows->Excludes("relname", relation.name)) {
        AddClass(*schema, relation, nullptr, rows);
        if (const auto acl = grants.on_relations.find(relation.oid);
            acl != grants.on_relations.end()) {
          rows->Set("relacl", AclText(acl->second, context));
        }
        if (grants.policies.contains(relation.oid)) rows->Set("relrowsecurity", true);
      }
      for (const SystemKey& key : relation.keys) {
        if (!rows->Excludes("relname", key.name)) AddClass(*schema, relation, &key, rows);
      }
    }
  }
}

std::span<const SystemRows> RelationRows() {
  static constexpr SystemRows kRows[] = {
      {"pg_attribute", AttributeRows},         {"pg_index", IndexRows},
      {"pg_constraint", ConstraintRows},       {"pg_attrdef", DefaultRows},
      {"pg_description", DescriptionRows},     {"pg_depend", DependRows},
      {"pg_sequence", SequenceRows},           {"pg_rewrite", RewriteRows},
      {"pg_init_privs", InitialPrivilegeRows},
  };
  return kRows;
}

}  // namespace varve::sql
