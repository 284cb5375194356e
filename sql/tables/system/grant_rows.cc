#include "sql/tables/system/grant_rows.h"

#include <algorithm>

#include "base/strings.h"
#include "sql/tables/system/definition_text.h"
#include "sql/tables/system/roles.h"
#include "sql/tables/system/system_relations.h"
#include "sql/values/array_text.h"

namespace varve::sql {
namespace {

class ListedRoles {
 public:
  ListedRoles(const SystemContext& context, const GrantFacts& grants)
      : names_(grants.AccountsBeside(context.user)), roles_(RolesOf(context, names_)) {
    for (Role& role : roles_) {
      oids_.emplace(role.name, role.oid);
      const auto account = grants.accounts.find(role.name);
      if (account == grants.accounts.end() || role.oid == kSuperuser) continue;
      role.is_user = account->second.can_log_in;
      role.is_superuser = account->second.is_superuser;
    }
  }

  const std::vector<Role>& roles() const { return roles_; }
  // 0: PUBLIC.
  Oid OidOf(std::string_view name) const { return oids_.contains(name) ? oids_.at(name) : 0; }

 private:
  const std::vector<std::string> names_;
  std::vector<Role> roles_;
  std::map<std::string_view, Oid> oids_;
};

void SetUserSettings(const GrantFacts& grants, const Role& role, std::string_view column,
                     RowWriter* rows) {
  const auto account = grants.accounts.find(role.name);
  if (account == grants.accounts.end() || account->second.settings.empty()) return;
  rows->Set(column, StrCat("{", StrJoin(account->second.settings, ","), "}"));
}

template <bool kMasksPassword>
void RoleRows(const SystemContext& context, const GrantFacts& grants, RowWriter* rows) {
  const ListedRoles listed(context, grants);
  for (const Role& role : listed.roles()) {
    rows->Begin();
    rows->Set("oid", role.oid);
    rows->Set("rolname", role.name);
    rows->Set("rolsuper", role.is_superuser);
    rows->Set("rolinherit", true);
    rows->Set("rolcreaterole", role.is_superuser);
    rows->Set("rolcreatedb", role.is_superuser);
    rows->Set("rolcanlogin", role.is_user);
    rows->Set("rolreplication", role.is_superuser);
    rows->Set("rolbypassrls", role.is_superuser);
    rows->Set("rolconnlimit", -1);
    if (kMasksPassword) {
      rows->Set("rolpassword", "********");
      SetUserSettings(grants, role, "rolconfig", rows);
    }
  }
}

void UserRows(const SystemContext& context, const GrantFacts& grants, RowWriter* rows) {
  const ListedRoles listed(context, grants);
  for (const Role& role : listed.roles()) {
    if (!role.is_user) continue;
    rows->Begin();
    rows->Set("usename", role.name);
    rows->Set("usesysid", role.oid);
    rows->Set("usecreatedb", role.is_superuser);
    rows->Set("usesuper", role.is_superuser);
    rows->Set("userepl", role.is_superuser);
    rows->Set("usebypassrls", role.is_superuser);
    rows->Set("passwd", "********");
    SetUserSettings(grants, role, "useconfig", rows);
  }
}

void MembershipRows(const SystemContext& context, const GrantFacts& grants, RowWriter* rows) {
  const ListedRoles listed(context, grants);
  for (const auto& [name, account] : grants.accounts) {
    for (const std::string& group : account.member_of) {
      rows->Begin();
      rows->Set("roleid", listed.OidOf(group));
      rows->Set("member", listed.OidOf(name));
      rows->Set("grantor", kSuperuser);
    }
  }
}

void PolicyRows(const SystemContext& context, const GrantFacts& grants, RowWriter* rows) {
  const ListedRoles listed(context, grants);
  Oid oid = kFirstUserOid;
  for (const auto& [table, policies] : grants.policies) {
    for (const auto& [text, grantees] : policies) {
      std::vector<Oid> roles;
      for (const std::string& grantee : grantees) roles.push_back(listed.OidOf(grantee));
      if (grantees.contains("")) roles = {0};
      rows->Begin();
      rows->Set("oid", oid++);
      rows->Set("polname", text);
      rows->Set("polrelid", table);
      rows->Set("polcmd", '*');
      rows->Set("polpermissive", true);
      rows->Set("polroles", ArrayText(roles));
    }
  }
}

void DefaultAclRows(const SystemContext& context, const GrantFacts& grants, RowWriter* rows) {
  for (const auto& [schema, acl] : grants.on_future_tables) {
    rows->Begin();
    rows->Set("oid", schema);
    rows->Set("defaclrole", kSuperuser);
    rows->Set("defaclnamespace", schema);
    rows->Set("defaclobjtype", 'r');
    rows->Set("defaclacl", AclText(acl, context));
  }
}

}  // namespace

std::vector<std::string> GrantFacts::AccountsBeside(std::string_view user) const {
  std::vector<std::string> names;
  for (const auto& [name, account] : accounts) {
    if (name != user) names.push_back(name);
  }
  return names;
}

std::string AclText(const Acl& acl, const SystemContext& context) {
  ArrayValue items;
  for (const auto& [grantee, letters] : acl) {
    items.elements.emplace_back(AclItem(grantee, letters, context.user));
  }
  if (!acl.empty()) items.dimensions.push_back({.size = static_cast<int32_t>(acl.size())});
  std::string text;
  AppendArray(items, &text);
  return text;
}

const GrantRows* FindGrantRows(std::string_view relation) {
  static constexpr GrantRows kRows[] = {
      {"pg_class", ClassRows, true},       {"pg_namespace", NamespaceRows, true},
      {"pg_database", DatabaseRows, true}, {"pg_authid", RoleRows<false>},
      {"pg_roles", RoleRows<true>},        {"pg_user", UserRows},
      {"pg_auth_members", MembershipRows}, {"pg_policy", PolicyRows},
      {"pg_default_acl", DefaultAclRows}};
  const auto* const found = std::ranges::find(kRows, relation, &GrantRows::relation);
  return found == std::end(kRows) ? nullptr : found;
}

}  // namespace varve::sql
