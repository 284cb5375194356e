#include "sql/ddl/public_grants.h"

#include <algorithm>

#include "admin/granted_database.h"
#include "base/strings.h"
#include "catalog/catalog_set.h"
#include "lake/access/row_delta.h"
#include "sql/settings/no_effect.h"

namespace varve::sql {
namespace {

// The privilege without which PUBLIC's others in a database or metadata schema reach nobody.
Privileges GateOf(const PrivilegeTarget& target) {
  if (target.object.has_value()) return 0;
  return target.metadata_schema.empty() ? privilege::kConnect : privilege::kUsage;
}

}  // namespace

absl::Status CheckGrantToPublic(const PrivilegeGrant& grant, const Users& users,
                                std::vector<std::string>* warnings) {
  if (users.contains("public")) {
    return RefuseFeature("a grant to PUBLIC while a user is called public",
                         "In SQL that name means all users. Grant to a group instead.");
  }
  if ((grant.privileges & privilege::kCreate) != 0 && !grant.target.object.has_value()) {
    return RefuseFeature("CREATE on a database or a metadata schema for PUBLIC",
                         "The two amount to the role maintainer. Grant to a group instead.");
  }
  if ((grant.privileges & privilege::kWriting) != 0 &&
      (grant.privileges & privilege::kSelect) == 0) {
    warnings->push_back(
        StrCat("this also shows all users the snapshots, and the definitions and "
               "statistics in ",
               grant.label));
  }
  return absl::OkStatus();
}

absl::StatusOr<LaterTables> LaterTablesFor(const PrivilegeGrant& grant,
                                           const RelationDirectory& relations) {
  constexpr std::string_view kHint = "GRANT ... ON ALL TABLES IN SCHEMA also covers future tables.";
  if (grant.privileges != privilege::kSelect) {
    return RefuseFeature("a default privilege of PUBLIC other than SELECT in a schema with tables",
                         kHint);
  }
  if (relations.FindById(kSnapshot)->absent) {
    return RefuseFeature("a default privilege of PUBLIC in a schema with tables but no lake",
                         kHint);
  }
  LaterTables later{.target = grant.target};
  for (const RelationRef& relation : relations.relations()) {
    if (!IsLakeRelation(*relation)) later.earlier.insert(AsciiStrToLower(relation->name));
  }
  return later;
}

void EndWithholding(const PrivilegeGrant& granted, User* everybody) {
  std::erase_if(everybody->withheld, [&](const PrivilegeGrant& withheld) {
    return withheld.target == granted.target && (withheld.privileges & granted.privileges) != 0;
  });
}

Privileges Withhold(const PrivilegeGrant& revoked, User* everybody) {
  const PrivilegeTarget& target = revoked.target;
  if ((revoked.privileges & privilege::kSelect) != 0 && !target.object.has_value()) {
    std::erase_if(everybody->later_tables, [&](const LaterTables& tables) {
      return GrantCovers(target.database, tables.target.database) &&
             target.metadata_schema == tables.target.metadata_schema;
    });
  }
  const Privileges gate = GateOf(target) & revoked.privileges;
  if (gate == 0) return revoked.privileges;
  for (PrivilegeGrant& held : everybody->privileges) {
    if (GrantCovers(target.database, held.target.database) && !held.target.object.has_value() &&
        target.metadata_schema == held.target.metadata_schema) {
      held.privileges &= ~gate;
    }
  }
  // It has these from the start, or may have them on a ref by a grant on the lake.
  const bool may_remain = gate == privilege::kConnect || target.metadata_schema == kPublicSchema ||
                          IsGrantOnRefs(target.database);
  if (may_remain && std::ranges::count(everybody->withheld, target, &PrivilegeGrant::target) == 0) {
    everybody->withheld.push_back({target, revoked.label, gate});
  }
  return revoked.privileges & ~gate;
}

}  // namespace varve::sql
