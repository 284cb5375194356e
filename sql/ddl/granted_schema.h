// What the name of a schema means in GRANT, REVOKE and ALTER DEFAULT PRIVILEGES.
//
// It may be that of a metadata schema, which stands for a whole lake, and also that of a schema in
// some lake of the database. Then the lake that is first on the search path decides.
//
// Thread-safety: one thread. Ownership: borrows the scope.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/ddl/grant_statement.h"
#include "sql/ddl/revoked_objects.h"

namespace varve::sql {

// As that of a schema in a lake.
ListedName NameOfSchema(std::string_view name);

// false: it is of a schema in the scope's lake, which may not exist. Adds a warning if it could
// have been either. Errors: 42P09 (the search path does not decide).
absl::StatusOr<bool> NamesMetadataSchema(const GrantScope& scope, std::string_view name,
                                         bool is_grant, std::vector<std::string>* warnings);

}  // namespace varve::sql
