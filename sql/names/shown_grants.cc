#include "sql/names/shown_grants.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "admin/caller.h"
#include "admin/granted_database.h"
#include "admin/user_edits.h"
#include "catalog/catalog_set.h"
#include "sql/settings/settings.h"

namespace varve::sql {
namespace {

std::string AclLetters(Privileges privileges) {
  constexpr std::pair<Privileges, std::string_view> kLetters[] = {
      {privilege::kInsert, "a"},  {privilege::kSelect, "r"}, {privilege::kUpdate, "w"},
      {privilege::kDelete, "dD"}, {privilege::kUsage, "U"},  {privilege::kCreate, "C"},
      {privilege::kConnect, "c"}};
  std::string letters;
  for (const auto& [bit, letter] : kLetters) {
    if ((privileges & bit) != 0) letters += letter;
  }
  return letters;
}

template <typename Key>
void AddToAcl(const User& holder, Privileges privileges, const Key& key, std::map<Key, Acl>* acls) {
  if (privileges != 0) (*acls)[key][holder.name] = AclLetters(privileges);
}

// What it holds itself, without its groups.
admin::Caller OwnRightsOf(const User& holder, std::string_view database) {
  admin::Caller own;
  own.AddGrantsOf(holder, database);
  for (const LaterTables& tables : holder.later_tables) {
    if (tables.AppliesIn(database)) own.later_tables.push_back(tables);
  }
  return own;
}

void DescribeOnTables(const User& holder, const LakeRights& rights, const SystemSchema& schema,
                      GrantFacts* facts) {
  const Privileges on_all = rights.everywhere & privilege::kOnRows;
  const Privileges on_later = rights.reads_own_tables_except.has_value() ? privilege::kSelect : 0;
  AddToAcl(holder, on_all | on_later, schema.oid(), &facts->on_future_tables);
  for (const SystemRelation& relation : schema.relations()) {
    const bool is_later =
        relation.kind == SystemRelationKind::kTable && rights.ReadsOwnTable(relation.name);
    AddToAcl(holder, on_all | (is_later ? on_later : 0), relation.oid, &facts->on_relations);
  }
}

// The lake's own tables are not in pg_class. Privileges on them select rows of ducklake_table, as
// its policies would.
void DescribeInSchema(const User& holder, const admin::Caller& own, const SystemSchema& schema,
                      GrantFacts* facts) {
  const SystemRelation* const tables = schema.Find(BuiltinRelationById(kTable)->name);
  Privileges on_schema = 0;
  for (PrivilegeGrant grant : own.privileges) {
    if (grant.target.metadata_schema != schema.name()) continue;
    if (!grant.target.object.has_value()) {
      on_schema |= grant.privileges & (privilege::kUsage | privilege::kCreate);
      grant.privileges &= privilege::kAlter | privilege::kDrop;  // they have no letters
    }
    if (grant.privileges != 0 && tables != nullptr) {
      facts->policies[tables->oid][grant.ToText()].insert(holder.name);
    }
  }
  AddToAcl(holder, on_schema, schema.oid(), &facts->on_schemas);
  DescribeOnTables(holder, own.RightsIn(schema.name()), schema, facts);
}

void DescribeOnDatabases(const User& holder, const SystemContext& context, GrantFacts* facts) {
  for (const PrivilegeGrant& grant : holder.privileges) {
    if (!grant.target.metadata_schema.empty()) continue;
    const std::string& named = grant.target.database;
    AddToAcl(holder, grant.privileges,
             GrantCovers(named, context.database) ? context.database : named, &facts->on_databases);
  }
}

// PUBLIC has USAGE on the schema public until that is revoked.
void DescribeUsageOfPublic(const Users& users, const SystemContext& context, Oid schema,
                           GrantFacts* facts) {
  const auto everybody = users.find(kPublicGrantee);
  const bool is_withheld =
      everybody != users.end() &&
      std::ranges::any_of(everybody->second.withheld, [&](const PrivilegeGrant& grant) {
        return grant.privileges == privilege::kUsage &&
               GrantCovers(grant.target.database, context.database);
      });
  if (is_withheld) {
    facts->on_schemas.try_emplace(schema);
  } else if (facts->on_schemas.contains(schema)) {
    facts->on_schemas[schema][kPublicGrantee] = AclLetters(privilege::kUsage);
  }
}

}  // namespace

GrantFacts DescribeAccounts(const Users& users) {
  GrantFacts facts;
  for (const auto& [name, user] : users) {
    if (name == kPublicGrantee) continue;
    GrantFacts::Account& account = facts.accounts[name];
    account.can_log_in = user.can_log_in();
    account.is_superuser = std::ranges::any_of(WithGroups(users, user), [](const User* holder) {
      return holder->RoleOn("") == varve::Role::kAdmin;
    });
    account.member_of = user.groups;
    for (const auto& [setting, limit] : user.timeouts) {
      account.settings.push_back(StrCat(setting, "=", SettingOfDuration(limit)));
    }
    for (const UserGrant& grant : user.grants) {
      account.member_of.insert(GroupNameOf(grant));
      facts.accounts.try_emplace(GroupNameOf(grant));
    }
  }
  return facts;
}

GrantFacts DescribeGrants(const Users& users, const SystemContext& context) {
  GrantFacts facts = DescribeAccounts(users);
  for (const auto& [name, holder] : users) {
    DescribeOnDatabases(holder, context, &facts);
    const admin::Caller own = OwnRightsOf(holder, context.database);
    for (const SystemSchemaRef& schema : context.schemas) {
      if (!schema->is_temporary && own.may_connect())
        DescribeInSchema(holder, own, *schema, &facts);
    }
  }
  for (const SystemSchemaRef& schema : context.schemas) {
    if (schema->name() == kPublicSchema)
      DescribeUsageOfPublic(users, context, schema->oid(), &facts);
  }
  return facts;
}

}  // namespace varve::sql
