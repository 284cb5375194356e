// PostgreSQL fixes what a query sees when its portal is bound, which may be long before the first
// fetch.
#pragma once

#include "sql/query/statement.h"

namespace varve::sql {

// Whether it is a query of tables whose start changes no row, so that it may start before Execute.
bool OpensAtBind(const Statement& statement);

}  // namespace varve::sql
