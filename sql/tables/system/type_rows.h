// What pg_type says of a type, for others that show the same.
//
// Thread-safety: a free function of constants.
#pragma once

#include "sql/tables/system/system_context.h"
#include "sql/tables/system/system_types.h"

namespace varve::sql {

// pg_catalog or information_schema.
const SystemSchema& SchemaOfType(const SystemType& type);

}  // namespace varve::sql
