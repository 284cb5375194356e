// The relations that clients can ask about: those of the context and PostgreSQL's own.
//
// Thread-safety: free functions. What they return points into the context, or into constants.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "sql/tables/system/system_context.h"

namespace varve::sql {

inline constexpr Oid kPgCatalogOid = 11;
inline constexpr Oid kInformationSchemaOid = 13207;
inline constexpr Oid kFirstUserOid = 16384;

// pg_catalog and information_schema of PostgreSQL 15, as schemas like others. Columns have the
// types that pg_attribute gives them, domains among them.
const SystemSchema& PgCatalogSchema();
const SystemSchema& InformationSchema();

// Columns as postgres_facts.h writes them: "oid: oid; name: relname; _text: reloptions?".
std::vector<SystemColumn> ParseSystemColumns(std::string_view text, bool are_nullable);

// Both, and those of the context.
std::vector<const SystemSchema*> AllSchemas(const SystemContext& context);

// A relation, or an index of one.
struct FoundRelation {
  const SystemSchema* schema = nullptr;  // null: there is none
  const SystemRelation* relation = nullptr;
  const SystemKey* index = nullptr;  // null: the relation itself is meant

  explicit operator bool() const { return schema != nullptr; }
  std::string_view name() const { return index == nullptr ? relation->name : index->name; }
};
FoundRelation FindRelation(const SystemContext& context, Oid oid);
// `schema` empty: along the search path, with pg_catalog and an unlisted pg_temp before it.
FoundRelation FindRelation(const SystemContext& context, std::string_view schema,
                           std::string_view name);
// The constraint with this oid; `index` is its key.
FoundRelation FindConstraint(const SystemContext& context, Oid oid);

// Whether the relation is what its name alone means.
bool IsVisible(const SystemContext& context, const FoundRelation& relation);

// The names of schemas in the order they are looked through.
std::vector<std::string_view> EffectiveSearchPath(const SystemContext& context);

}  // namespace varve::sql
