// Whether a query of pg_catalog is about a single relation, so that no other needs describing.
//
// DuckDB's postgres extension lists the columns and keys of one table whenever it meets a name that
// it does not know: twice for each table of a flush, and each time after a change of the relations.
//
// Thread-safety: a free function.
#pragma once

#include <string_view>

#include "sql/syntax/syntax_tree.h"

namespace varve::sql {

// The name, if the text is one query whose rows all come from tables and views with that name in
// pg_class, and from their columns, types, keys and comments. Otherwise empty.
std::string_view OnlyRelationListedBy(const SyntaxTree& tree);

}  // namespace varve::sql
