#include "relations/ownership.h"

#include <algorithm>
#include <cassert>
#include <map>
#include <string>

#include "relations/entities.pb.h"
#include "relations/options.pb.h"

namespace varve {
namespace {

// What is declared for one relation, and what the declarations of the others say about it.
struct Declarations {
  Ownership ownership;
  std::optional<RelationId> whole;
  std::vector<Ownership> parts;
  std::vector<Ownership> versioned_parts;
  std::vector<RelationId> details;
};

// Its texts point into the protobuf descriptors, which live as long as the process.
struct OwnershipTable {
  std::map<RelationId, Declarations> relations;
  std::vector<ObjectColumns> objects;
};

RelationId IdOfShortName(std::string_view name) {
  const auto found = std::ranges::find(BuiltinRelations(), name, &RelationSchema::short_name);
  assert(found != BuiltinRelations().end());
  return (*found)->id;
}

void Declare(const proto::RelationOptions& options, OwnershipTable* table) {
  const RelationSchema& relation = *BuiltinRelationById(options.id());
  Declarations& declared = table->relations[relation.id];
  Ownership& ownership = declared.ownership;
  ownership.relation = relation.id;
  ownership.column = options.owner().column();
  ownership.is_keyed_by_owner = relation.columns.Find(ownership.column) == relation.handle.front();
  for (const std::string& kind : options.owner().kind()) {
    ownership.kinds.push_back(IdOfShortName(kind));
  }
  for (const RelationId kind : ownership.kinds) {
    if (kind == relation.id) continue;
    table->relations[kind].parts.push_back(ownership);
    if (relation.versioning == Versioning::kInterval) {
      table->relations[kind].versioned_parts.push_back(ownership);
    }
    // A mapping has no lifetime, so it cannot be declared as a parent.
    if (kind == kColumnMapping) declared.whole = kind;
  }
  if (relation.versioning == Versioning::kViaParent) declared.whole = relation.parent;
  if (declared.whole.has_value()) table->relations[*declared.whole].details.push_back(relation.id);
  if (options.has_object()) {
    table->objects.push_back({.relation = relation.id,
                              .id = ownership.column,
                              .uuid = options.object().uuid(),
                              .name = options.object().name(),
                              .schema = options.object().schema()});
  }
}

const OwnershipTable& DeclaredOwnership() {
  static const OwnershipTable& table = *new OwnershipTable([] {
    OwnershipTable loaded;
    const google::protobuf::FileDescriptor& file = *proto::Table::descriptor()->file();
    for (int i = 0; i < file.message_type_count(); ++i) {
      Declare(file.message_type(i)->options().GetExtension(proto::relation), &loaded);
    }
    return loaded;
  }());
  return table;
}

const Declarations& DeclarationsOf(RelationId relation) {
  const auto found = DeclaredOwnership().relations.find(relation);
  assert(found != DeclaredOwnership().relations.end());
  return found->second;
}

}  // namespace

const Ownership& OwnershipOf(RelationId relation) {
  return DeclarationsOf(relation).ownership;
}

std::optional<size_t> OwnerColumnOf(const RelationSchema& relation) {
  const std::string_view column = OwnershipOf(relation.id).column;
  return column.empty() ? std::nullopt : relation.columns.Find(column);
}

std::span<const Ownership> PartsOf(RelationId kind) {
  return DeclarationsOf(kind).parts;
}

std::span<const Ownership> VersionedPartsOf(RelationId kind) {
  return DeclarationsOf(kind).versioned_parts;
}

bool IsVersionedPart(RelationId relation) {
  if (relation >= kFirstDynamicRelation) return false;
  return std::ranges::any_of(OwnershipOf(relation).kinds, [&](RelationId kind) {
    return std::ranges::count(VersionedPartsOf(kind), relation, &Ownership::relation) > 0;
  });
}

std::optional<RelationId> WholeOf(RelationId relation) {
  return relation < kFirstDynamicRelation ? DeclarationsOf(relation).whole : std::nullopt;
}

std::span<const RelationId> DetailsOf(RelationId relation) {
  return DeclarationsOf(relation).details;
}

std::span<const ObjectColumns> ObjectRelations() {
  return DeclaredOwnership().objects;
}

const ObjectColumns& ObjectColumnsOf(RelationId relation) {
  const std::span<const ObjectColumns> objects = ObjectRelations();
  const auto found = std::ranges::find(objects, relation, &ObjectColumns::relation);
  assert(found != objects.end());
  return *found;
}

}  // namespace varve
