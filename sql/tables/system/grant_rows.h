// Rows of pg_catalog that show users, groups and privileges.
//
// Thread-safety: values and free functions.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sql/tables/system/row_writer.h"

namespace varve::sql {

// PostgreSQL's letters for privileges, by grantee. An empty name is PUBLIC.
using Acl = std::map<std::string, std::string>;

struct GrantFacts {
  struct Account {
    bool can_log_in = false;
    bool is_superuser = false;
    std::set<std::string> member_of = {};
    std::vector<std::string> settings = {};  // "name=value"
  };
  std::map<std::string, Account, std::less<>> accounts;
  std::map<Oid, Acl> on_relations;
  std::map<Oid, Acl> on_schemas;
  std::map<Oid, Acl> on_future_tables;  // by schema
  std::map<std::string, Acl> on_databases;
  // What an Acl cannot say: by table, each text with its grantees.
  std::map<Oid, std::map<std::string, std::set<std::string>>> policies;

  // SystemContext::other_users.
  std::vector<std::string> AccountsBeside(std::string_view user) const;
};

// "{ana=r/boss}". Grantors are not recorded: as for owners, the session's user stands in.
std::string AclText(const Acl& acl, const SystemContext& context);

struct GrantRows {
  std::string_view relation;
  void (*make)(const SystemContext& context, const GrantFacts& grants, RowWriter* rows) = nullptr;
  bool has_other_uses = false;  // most queries of it need no grants
};
// nullptr: the relation shows none.
const GrantRows* FindGrantRows(std::string_view relation);

// relation_rows.cc, server_rows.cc.
void NamespaceRows(const SystemContext& context, const GrantFacts& grants, RowWriter* rows);
void ClassRows(const SystemContext& context, const GrantFacts& grants, RowWriter* rows);
void DatabaseRows(const SystemContext& context, const GrantFacts& grants, RowWriter* rows);

}  // namespace varve::sql
