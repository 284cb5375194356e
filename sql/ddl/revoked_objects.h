// The objects whose privileges a REVOKE removes.
//
// Privileges belong to objects, but a user revokes them by name. A table that was replaced, renamed
// or dropped can still be read under that name by time travel and on refs, and an undrop brings it
// back. So a REVOKE applies to everything that has ever had the name.
//
// Thread-safety: one thread. Ownership: borrows the scope.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "lake/access/object_rights.h"
#include "sql/ddl/grant_statement.h"

namespace varve::sql {

// A schema, table or view as a statement names it.
struct ListedName {
  RelationId kind = kTable;  // kSchema, or kTable for tables and views
  std::string last_part;
  std::vector<std::string> paths;  // the ways to read the name, each a PathText
  std::string label;               // as PrivilegeGrant has it
  NameBearers bearers;
};

// Fills in `bearers` from the scope's lake, from its refs, and from the labels of grants, which
// outlive the objects that have expired.
absl::Status FindBearers(const GrantScope& scope, std::span<ListedName> names);

}  // namespace varve::sql
