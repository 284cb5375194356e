// What clients see of a lake's relations.

#include "sql/tables/system/lake_description.h"

#include <algorithm>
#include <iterator>
#include <span>

#include "absl/container/flat_hash_set.h"
#include "base/identifier.h"
#include "base/strings.h"
#include "catalog/duplicate_key.h"
#include "catalog/relation_edits.h"
#include "sql/tables/system/system_context.h"

namespace varve::sql {
namespace {

constexpr Oid kFirstOid = 16384;  // below are PostgreSQL's own
constexpr Oid kPublicSchemaOid = 2200;
constexpr uint32_t kPartsPerRelation = 4;
constexpr uint32_t kRelationsPerLake = uint32_t{1} << 22;

std::vector<SystemColumn> ColumnsOf(const RelationSchema& relation) {
  std::vector<SystemColumn> columns;
  for (size_t i = 0; i < relation.columns.num_columns(); ++i) {
    const ColumnSchema& column = relation.columns.column(i);
    if (!relation.IsAbsentColumn(i)) {
      columns.push_back(
          {.name = column.name, .type = PgTypeOf(column), .not_null = !column.nullable});
    }
  }
  return columns;
}

// The name of a primary key is not stored. Where it is taken, the younger key gets a number.
void NumberPrimaryKeys(std::span<SystemRelation> relations) {
  std::ranges::sort(relations, {}, &SystemRelation::oid);
  absl::flat_hash_set<std::string> taken;
  for (const SystemRelation& relation : relations) {
    taken.insert(relation.name);
    for (const SystemKey& key : relation.keys) {
      if (!key.is_primary) taken.insert(key.name);
    }
  }
  for (SystemRelation& relation : relations) {
    for (SystemKey& key : relation.keys) {
      for (int number = 1; key.is_primary && !taken.insert(key.name).second; ++number)
        key.name = DerivedIdentifier(relation.name, "", StrCat("pkey", number));
    }
  }
}

SystemSchemaRef SchemaOfLake(const LakeDescription& lake, std::vector<SystemRelation> described,
                             std::span<const RelationRef> relations) {
  // A table with a comment or an index comes already described.
  absl::flat_hash_set<std::string> skipped = {std::string(lake.hidden_relation)};
  for (const SystemRelation& relation : described) skipped.insert(relation.name);
  for (const RelationRef& relation : relations) {
    if (!relation->absent && !skipped.contains(relation->name)) {
      described.push_back(DescribeRelation(*relation, lake));
    }
  }
  NumberPrimaryKeys(described);
  const bool is_public = lake.name == "public";
  const Oid oid = is_public ? kPublicSchemaOid : OidOfRelation(lake.number, 0);
  auto schema = std::make_shared<SystemSchema>(oid, lake.name, std::move(described));
  schema->comment = lake.comment.empty() && is_public ? "standard public schema" : lake.comment;
  return schema;
}

}  // namespace

Oid OidOfRelation(uint32_t lake_number, RelationId relation, uint32_t part) {
  // Those that an open transaction has made lie between stored relations and views.
  if (relation >= kFirstProvisionalRelation) relation += kRelationsPerLake / 2;
  return kFirstOid +
         (lake_number * kRelationsPerLake + relation % kRelationsPerLake) * kPartsPerRelation +
         part;
}

Oid OidOfView(uint32_t lake_number, int64_t view) {
  // From the other end than relations.
  return OidOfRelation(lake_number,
                       kRelationsPerLake - static_cast<RelationId>(view % kRelationsPerLake));
}

SystemSchema::SystemSchema(Oid oid, std::string name, std::vector<SystemRelation> relations)
    : oid_(oid), name_(std::move(name)), relations_(std::move(relations)) {
  std::sort(relations_.begin(), relations_.end(),
            [](const SystemRelation& a, const SystemRelation& b) { return a.oid < b.oid; });
  for (size_t i = 0; i < relations_.size(); ++i) {
    SystemRelation& relation = relations_[i];
    by_name_[relation.name] = i;
    if (relation.row_type == 0) {
      relation.row_type = relation.oid;
      relation.row_array_type = relation.oid + 1;
    }
  }
}

const SystemRelation* SystemSchema::Find(std::string_view name) const {
  const auto it = by_name_.find(ToAbsl(name));
  return it == by_name_.end() ? nullptr : &relations_[it->second];
}

const SystemRelation* SystemSchema::Find(Oid oid) const {
  const auto it =
      std::lower_bound(relations_.begin(), relations_.end(), oid,
                       [](const SystemRelation& relation, Oid o) { return relation.oid < o; });
  return it == relations_.end() || it->oid != oid ? nullptr : &*it;
}

SystemRelation DescribeRelation(const RelationSchema& relation, const LakeDescription& lake) {
  SystemRelation described = {
      .oid = OidOfRelation(lake.number, relation.id),
      .name = relation.name,
      .columns = lake.columns_of == nullptr ? ColumnsOf(relation) : lake.columns_of(relation)};
  SystemKey key = {
      .oid = described.oid + 1, .name = PrimaryKeyName(relation.name), .is_primary = true};
  for (const std::string_view name : DeclaredKeyOf(relation)) {
    for (size_t i = 0; i < described.columns.size(); ++i) {
      if (described.columns[i].name == name) {
        described.columns[i].not_null = true;
        key.columns.push_back(static_cast<int16_t>(i + 1));
      }
    }
  }
  if (!key.columns.empty()) {
    described.keys.push_back(std::move(key));
  }
  return described;
}

SystemSchemaRef DescribeLake(const RelationDirectory& relations, const LakeDescription& lake) {
  return SchemaOfLake(lake, lake.views, relations.relations());
}

SystemSchemaRef DescribeLakeWithOnly(std::string_view name, const RelationDirectory& relations,
                                     const LakeDescription& lake) {
  std::vector<SystemRelation> described;
  std::ranges::copy_if(lake.views, std::back_inserter(described),
                       [&](const SystemRelation& view) { return view.name == name; });
  const RelationRef relation = relations.FindByName(name);
  return SchemaOfLake(lake, std::move(described), {&relation, relation != nullptr ? 1U : 0U});
}

SystemSchemaRef LakeDescriptionCache::Get(const std::shared_ptr<const RelationDirectory>& relations,
                                          const LakeDescription& lake) {
  const std::lock_guard lock(mutex_);
  if (schema_ == nullptr || relations_ != relations || definitions_ != lake.definitions) {
    schema_ = DescribeLake(*relations, lake);
    relations_ = relations;
    definitions_ = lake.definitions;
  }
  return schema_;
}

}  // namespace varve::sql
