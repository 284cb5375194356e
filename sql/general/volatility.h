// Thread-safety: a pure function.
#pragma once

#include <pg_query/pg_query.pb-c.h>

namespace varve::sql {

// Whether it calls a function that may give another value each time, such as nextval or random.
bool IsVolatile(const PgQuery__Node& expression);

}  // namespace varve::sql
