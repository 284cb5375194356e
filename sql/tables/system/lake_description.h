// Describing one relation of a lake, at a cost that does not depend on how many it has.
//
// Thread-safety: a free function. Ownership: the result is shared and borrows nothing.
#pragma once

#include <string>
#include <string_view>

#include "relations/relation_directory.h"
#include "sql/tables/system/system_context.h"

namespace varve::sql {

// As DescribeLake, with nothing but the table or view of this name, if there is one.
SystemSchemaRef DescribeLakeWithOnly(std::string_view name, const RelationDirectory& relations,
                                     const LakeDescription& lake);

}  // namespace varve::sql
