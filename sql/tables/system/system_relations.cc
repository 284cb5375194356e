#include "sql/tables/system/system_relations.h"

#include <algorithm>
#include <sstream>
#include <string>

#include "base/strings.h"
#include "sql/tables/system/postgres_facts.h"
#include "sql/tables/system/system_tables.h"
#include "sql/tables/system/system_types.h"

namespace varve::sql {
namespace {

// pg_statistic[], the only row type that a column of a system relation has.
constexpr Oid kPgStatisticArray = 10'028;

// "pg_class_oid_index 2662: oid", behind the word that says what kind of key it is.
SystemKey ParseKey(const SystemRelation& relation, std::string_view kind,
                   std::istringstream* words) {
  SystemKey key = {.is_primary = kind == "primary",
                   .is_unique = kind != "index",
                   .is_constraint = kind != "index"};
  char colon = 0;
  *words >> key.name >> key.oid >> colon;
  for (std::string name; *words >> name;) {
    for (size_t i = 0; i < relation.columns.size(); ++i) {
      if (relation.columns[i].name == name) {
        key.columns.push_back(static_cast<int16_t>(i + 1));
      }
    }
  }
  return key;
}

// Reads what postgres_facts.h describes.
std::vector<SystemRelation> ParseRelations(std::string_view text, SystemRelationKind kind) {
  std::vector<SystemRelation> relations;
  std::string columns;  // the lines that say them
  const auto end_columns = [&] {
    if (!columns.empty()) {
      relations.back().columns = ParseSystemColumns(columns, kind == SystemRelationKind::kView);
      columns.clear();
    }
  };
  std::istringstream lines{std::string(text)};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string word;
    words >> word;
    if (word == "primary" || word == "unique" || word == "index") {
      end_columns();
      relations.back().keys.push_back(ParseKey(relations.back(), word, &words));
    } else if (line.starts_with(' ')) {
      columns += line;
    } else if (!line.empty()) {
      end_columns();
      SystemRelation relation = {.name = word, .kind = kind};
      words >> relation.oid;
      if (!(words >> relation.row_type >> relation.row_array_type)) {
        relation.row_type = relation.oid + 2;
        relation.row_array_type = relation.oid + 1;
      }
      relations.push_back(std::move(relation));
    }
  }
  end_columns();
  return relations;
}

std::vector<SystemRelation> Concat(std::vector<SystemRelation> a, std::vector<SystemRelation> b) {
  std::move(b.begin(), b.end(), std::back_inserter(a));
  return a;
}

struct OwnSchemas {
  SystemSchema pg_catalog{kPgCatalogOid, std::string(kPgCatalog),
                          Concat(ParseRelations(kPostgresTables, SystemRelationKind::kTable),
                                 ParseRelations(kPostgresViews, SystemRelationKind::kView))};
  SystemSchema information_schema{
      kInformationSchemaOid, std::string(kInformationSchema),
      Concat(ParseRelations(kInformationSchemaTables, SystemRelationKind::kTable),
             ParseRelations(kInformationSchemaViews, SystemRelationKind::kView))};
  OwnSchemas() { pg_catalog.comment = "system catalog schema"; }
};

const OwnSchemas& Own() {
  static const OwnSchemas& schemas = *new OwnSchemas;
  return schemas;
}

const SystemKey* FindKey(const SystemRelation& relation, Oid oid) {
  const auto it = std::find_if(relation.keys.begin(), relation.keys.end(),
                               [&](const SystemKey& key) { return key.oid == oid; });
  return it == relation.keys.end() ? nullptr : &*it;
}

FoundRelation FindIndex(const SystemSchema& schema, Oid oid) {
  // A lake's primary key has the oid after that of its table.
  if (const SystemRelation* table = schema.Find(oid - 1); table != nullptr) {
    if (const SystemKey* key = FindKey(*table, oid); key != nullptr) {
      return {&schema, table, key};
    }
  }
  for (const SystemRelation& relation : schema.relations()) {
    if (const SystemKey* key = FindKey(relation, oid); key != nullptr) {
      return {&schema, &relation, key};
    }
  }
  return {};
}

FoundRelation FindIn(const SystemSchema& schema, std::string_view name) {
  if (const SystemRelation* relation = schema.Find(name); relation != nullptr) {
    return {&schema, relation};
  }
  for (const SystemRelation& relation : schema.relations()) {
    for (const SystemKey& key : relation.keys) {
      if (key.name == name) {
        return {&schema, &relation, &key};
      }
    }
  }
  return {};
}

const SystemSchema* FindSchema(const SystemContext& context, std::string_view name) {
  for (const SystemSchema* schema : AllSchemas(context)) {
    if (schema->name() == name || (name == "pg_temp" && schema->is_temporary)) {
      return schema;
    }
  }
  return nullptr;
}

}  // namespace

std::vector<SystemColumn> ParseSystemColumns(std::string_view text, bool are_nullable) {
  std::vector<SystemColumn> columns;
  std::istringstream words{std::string(text)};
  Oid type = 0;
  for (std::string word; words >> word;) {
    if (word.ends_with(':')) {
      word.pop_back();
      // Arrays of rows are the one kind that the facts do not list.
      const SystemType* const found = FindSystemType(word);
      type = found != nullptr ? found->oid : kPgStatisticArray;
      continue;
    }
    if (word.ends_with(';')) {
      word.pop_back();
    }
    const bool is_nullable = word.ends_with('?');
    if (is_nullable) {
      word.pop_back();
    }
    columns.push_back(
        {.name = word, .type = {.oid = type}, .not_null = !is_nullable && !are_nullable});
  }
  return columns;
}

const SystemSchema& PgCatalogSchema() {
  return Own().pg_catalog;
}
const SystemSchema& InformationSchema() {
  return Own().information_schema;
}

std::vector<const SystemSchema*> AllSchemas(const SystemContext& context) {
  std::vector<const SystemSchema*> schemas = {&PgCatalogSchema(), &InformationSchema()};
  for (const SystemSchemaRef& schema : context.schemas) {
    schemas.push_back(schema.get());
  }
  return schemas;
}

FoundRelation FindRelation(const SystemContext& context, Oid oid) {
  for (const SystemSchema* schema : AllSchemas(context)) {
    if (const SystemRelation* relation = schema->Find(oid); relation != nullptr) {
      return {schema, relation};
    }
  }
  for (const SystemSchema* schema : AllSchemas(context)) {
    if (const FoundRelation found = FindIndex(*schema, oid); found) {
      return found;
    }
  }
  return {};
}

FoundRelation FindRelation(const SystemContext& context, std::string_view schema,
                           std::string_view name) {
  if (!schema.empty()) {
    const SystemSchema* found = FindSchema(context, schema);
    return found == nullptr ? FoundRelation{} : FindIn(*found, name);
  }
  for (const std::string_view candidate : EffectiveSearchPath(context)) {
    const SystemSchema* found = FindSchema(context, candidate);
    if (const FoundRelation relation = found == nullptr ? FoundRelation{} : FindIn(*found, name);
        relation) {
      return relation;
    }
  }
  return {};
}

FoundRelation FindConstraint(const SystemContext& context, Oid oid) {
  for (const SystemSchema* schema : AllSchemas(context)) {
    const FoundRelation found = FindIndex(*schema, oid);
    if (found && found.index->is_constraint) {
      return found;
    }
  }
  return {};
}

std::vector<std::string_view> EffectiveSearchPath(const SystemContext& context) {
  std::vector<std::string_view> path;
  const std::vector<std::string>& named = context.search_path;
  if (std::find(named.begin(), named.end(), kPgCatalog) == named.end()) {
    path.push_back(kPgCatalog);
  }
  const size_t before = context.schemas_before_temporary;
  const auto place = static_cast<ptrdiff_t>(before == 0 ? 0 : path.size() + before);
  path.insert(path.end(), named.begin(), named.end());
  if (const SystemSchema* const temporary = FindSchema(context, "pg_temp"))
    path.insert(path.begin() + place, temporary->name());
  return path;
}

bool IsVisible(const SystemContext& context, const FoundRelation& relation) {
  for (const std::string_view name : EffectiveSearchPath(context)) {
    if (name == relation.schema->name()) {
      return true;
    }
    const SystemSchema* before = FindSchema(context, name);
    if (before != nullptr && before->Find(relation.name()) != nullptr) {
      return false;
    }
  }
  return false;
}

}  // namespace varve::sql
