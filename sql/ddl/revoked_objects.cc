#include "sql/ddl/revoked_objects.h"

#include <memory>

#include "admin/granted_database.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/ref_state.h"

namespace varve::sql {
namespace {

absl::Status AddBearersIn(const ReadView& view, std::span<ListedName> names) {
  VARVE_ASSIGN_OR_RETURN(const ObjectRights objects,
                         ObjectRights::Load(view, LakeRights::Unlimited()));
  for (ListedName& name : names) {
    for (const std::string& path : name.paths) objects.AddBearers(name.kind, path, &name.bearers);
  }
  return absl::OkStatus();
}

void AddBearersOfLabel(const GrantScope& scope, ListedName* name) {
  for (const auto& [user_name, user] : scope.users) {
    for (const PrivilegeGrant& held : user.privileges) {
      const PrivilegeTarget& target = held.target;
      if (target.object.has_value() && target.metadata_schema == scope.lake.schema &&
          GrantCovers(scope.database_name, target.database) &&
          EqualsIgnoreCase(held.label, name->label)) {
        name->bearers.named.Add(*target.object);
      }
    }
  }
}

}  // namespace

absl::Status FindBearers(const GrantScope& scope, std::span<ListedName> names) {
  if (names.empty()) return absl::OkStatus();
  const ReadView view = scope.lake.catalog->Current();
  VARVE_RETURN_IF_ERROR(AddBearersIn(view, names));
  // Through a ref, only the grants on that ref are revoked.
  if (view.state()->ref == nullptr) {
    for (const auto& [ref_name, ref] : *view.state()->refs) {
      VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const CatalogState> state,
                             ReadRefState(*view.state(), *ref));
      VARVE_RETURN_IF_ERROR(AddBearersIn(ReadView(state, state->last_snapshot), names));
    }
  }
  for (ListedName& name : names) AddBearersOfLabel(scope, &name);
  return absl::OkStatus();
}

}  // namespace varve::sql
