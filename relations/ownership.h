// Which object the rows of each built-in relation belong to, as entities.proto declares it.
//
// A kind of owner is the relation that lists such objects: kSchema, kTable, kView, kMacro or
// kColumnMapping. Relations of inlined rows name their table instead (inlined_names.h).
//
// Thread-safety: free functions; what they return never changes.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "relations/relation.h"

namespace varve {

struct Ownership {
  RelationId relation = 0;
  // Empty if the rows belong to the whole lake. A schema, table, view or macro owns its own rows.
  std::vector<RelationId> kinds;
  // The column that holds the owner's id.
  std::string_view column;
  // Whether that column leads the key, so that the rows of one owner can be looked up.
  bool is_keyed_by_owner = false;
};

// Requires: a built-in relation.
const Ownership& OwnershipOf(RelationId relation);
// The index of Ownership::column, or nullopt if the rows belong to the whole lake.
std::optional<size_t> OwnerColumnOf(const RelationSchema& relation);

// The relations whose rows belong to an object of this kind, other than the kind's own, by id.
std::span<const Ownership> PartsOf(RelationId kind);
// Those of them whose rows have a begin and an end. Dropping the object ends these rows.
std::span<const Ownership> VersionedPartsOf(RelationId kind);
// Whether the relation is a versioned part of some kind.
bool IsVersionedPart(RelationId relation);

// Rows such as a file's statistics or the columns of a mapping are details of one other row, and
// mean nothing without it. Returns the relation of that row, or nullopt for all other relations.
std::optional<RelationId> WholeOf(RelationId relation);
// The relations for which WholeOf returns this one, by id.
std::span<const RelationId> DetailsOf(RelationId relation);

// The columns that describe a schema, table, view or macro.
struct ObjectColumns {
  RelationId relation = 0;
  std::string_view id;
  std::string_view uuid;  // empty for macros, which have none
  std::string_view name;
  std::string_view schema;  // the schema that contains it
};
std::span<const ObjectColumns> ObjectRelations();
// Requires: one of ObjectRelations.
const ObjectColumns& ObjectColumnsOf(RelationId relation);

}  // namespace varve
