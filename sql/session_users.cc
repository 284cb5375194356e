// A session's rights, and the statements about users, privileges and ownership.

#include <algorithm>
#include <utility>

#include "admin/user_edits.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/actor.h"
#include "sql/ddl/account_statement.h"
#include "sql/ddl/grant_statement.h"
#include "sql/lake_function.h"
#include "sql/session_state.h"
#include "sql/syntax/nodes.h"
#include "sql/transaction/chosen_lake.h"
#include "sql/transaction/dump_session.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

void WarnClient(const SessionState& state, std::string_view message) {
  if (state.options.events.notice) state.options.events.notice("WARNING", "01000", message);
}

// The users as the open transaction would leave them.
absl::StatusOr<Users> PendingUsers(const SessionState& state, const admin::Context& context) {
  VARVE_ASSIGN_OR_RETURN(Users users, LoadUsers(*context.users));
  for (const UserEdit& edit : state.transaction->user_edits()) {
    VARVE_RETURN_IF_ERROR(edit.apply(&users));
  }
  return users;
}

// Validates the edits now. They are stored when the transaction commits.
absl::Status StagePlan(const UserPlan& plan, const admin::Context& context,
                       const SessionState& state) {
  VARVE_RETURN_IF_ERROR(admin::Authorize(context.caller, plan.edits));
  // A reader's transactions are all read-only, but it may change its password.
  const bool is_reader = state.options.authority != nullptr && state.options.read_only;
  if (state.is_standby || (state.transaction->options().read_only && !is_reader)) {
    return MakeError(sqlstate::kReadOnlySqlTransaction,
                     "cannot change users in a read-only transaction");
  }
  VARVE_ASSIGN_OR_RETURN(Users users, PendingUsers(state, context));
  for (const UserEdit& edit : plan.edits) VARVE_RETURN_IF_ERROR(edit.apply(&users));
  for (const UserEdit& edit : plan.edits) state.transaction->AddUserEdit(edit);
  for (const std::string& warning : plan.warnings) WarnClient(state, warning);
  return absl::OkStatus();
}

// All roles, memberships and privileges, in a form that can be compared.
std::vector<std::string> ListGrants(const Users& users) {
  std::vector<std::string> all;
  for (const auto& [name, user] : users) {
    for (const UserGrant& grant : user.grants) all.push_back(StrCat(name, " on ", grant.lake));
    for (const std::string& group : user.groups) all.push_back(StrCat(name, " in ", group));
    for (const PrivilegeGrant& grant : user.privileges)
      all.push_back(StrCat(name, " has ", grant.ToText()));
    for (const PrivilegeGrant& grant : user.withheld)
      all.push_back(StrCat(name, " lacks ", grant.ToText()));
    for (const LaterTables& tables : user.later_tables)
      all.push_back(StrCat(name, " gets ", tables.ToText()));
  }
  return all;
}

// A grant may name a lake that does not exist yet, so a misspelled name is not an error. It warns,
// because the user may have meant another lake.
absl::Status StageRevocation(const UserPlan& plan, const admin::Context& context,
                             const SessionState& state) {
  VARVE_ASSIGN_OR_RETURN(const Users before, PendingUsers(state, context));
  VARVE_RETURN_IF_ERROR(StagePlan(plan, context, state));
  VARVE_ASSIGN_OR_RETURN(const Users after, PendingUsers(state, context));
  if (ListGrants(before) == ListGrants(after))
    WarnClient(state, "nothing was revoked: there is no such grant");
  return absl::OkStatus();
}

// Without users there are no rights to change, and a dump of PostgreSQL must still restore.
absl::Status RefuseIfThereAreUsers(const absl::Status& refusal, const SessionState& state) {
  // `varve sql` opens the catalog for writing when it hears that it has to.
  if (refusal.ok() || SqlErrorOf(refusal).state == sqlstate::kReadOnlySqlTransaction)
    return refusal;
  VARVE_ASSIGN_OR_RETURN(const admin::Context context, state.AdminContext());
  VARVE_ASSIGN_OR_RETURN(const Users users, PendingUsers(state, context));
  if (users.size() > users.count(kPublicGrantee)) return refusal;
  WarnClient(state, "owners and privileges are not stored while there are no users");
  return absl::OkStatus();
}

absl::Status CheckNewOwner(const PgQuery__RoleSpec* owner, const SessionState& state) {
  if (owner == nullptr || TextOf(owner->rolename).empty() ||
      TextOf(owner->rolename) == state.options.user) {
    return absl::OkStatus();  // pg_catalog shows the session's user as the owner of everything
  }
  return RefuseIfThereAreUsers(MakeError(sqlstate::kFeatureNotSupported, "objects have no owners",
                                         "Use GRANT, and restore dumps with --no-owner."),
                               state);
}

// LaterTables knows the earlier ones by their names.
absl::Status CheckStaysPrivate(const PgQuery__RenameStmt& rename, const SessionState& state) {
  if (rename.rename_type != PG_QUERY__OBJECT_TYPE__OBJECT_TABLE) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const admin::Context context, state.AdminContext());
  VARVE_ASSIGN_OR_RETURN(Users users, PendingUsers(state, context));
  const std::string_view schema = TextOf(rename.relation->schemaname);
  for (const LaterTables& tables : users[kPublicGrantee].later_tables) {
    const LakeRights rights = {.reads_own_tables_except = tables.earlier};
    if (tables.AppliesIn(context.database) &&
        (schema.empty() || schema == tables.target.metadata_schema) &&
        !rights.ReadsOwnTable(rename.relation->relname) && rights.ReadsOwnTable(rename.newname)) {
      return MakeError(sqlstate::kFeatureNotSupported,
                       StrCat("under another name, the default privileges of PUBLIC would apply to "
                              "table \"",
                              rename.relation->relname, "\""),
                       "Revoke them, rename the table, and grant them again.");
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status SessionState::RefreshCaller() {
  if (options.authority == nullptr) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const CallerRef caller, options.authority->CurrentCaller());
  if (caller != names.caller) {
    names.caller = caller;
    // Branches are created from a session on main.
    options.read_only = caller->lake_role == varve::Role::kReader && caller->privileges.empty() &&
                        !caller->has_grants_on_refs;
    settings.SetDefault("is_superuser", caller->server_role == varve::Role::kAdmin ? "on" : "off");
    if (transaction != nullptr && transaction->SetCaller(caller)) cursors.clear();
  }
  if (caller->may_connect()) return absl::OkStatus();
  return MakeError(sqlstate::kInsufficientPrivilege,
                   StrCat("permission denied for database \"", options.database, "\""),
                   "The user was dropped, or its rights were revoked.");
}

absl::StatusOr<admin::Context> SessionState::AdminContext() const {
  admin::Context context{.caller = admin::Caller::ThisProcess(),
                         .users = names.database->DefaultLake()->catalog};
  if (options.admin_context) VARVE_RETURN_IF_ERROR(options.admin_context(&context));
  return context;
}

absl::Status SessionState::CheckKeepsUser(std::string_view setting, std::string_view value) const {
  const bool sets_role = EqualsIgnoreCase(setting, "role");
  if (value == options.user || (sets_role && value == "none")) return absl::OkStatus();
  const absl::Status refusal =
      MakeError(sqlstate::kFeatureNotSupported, "a session cannot change its user",
                "Connect as that user. The privileges of groups apply without SET ROLE.");
  return sets_role ? refusal : RefuseIfThereAreUsers(refusal, *this);
}

absl::Status SessionState::CheckOwnership(const PgQuery__Node& statement) const {
  switch (statement.node_case) {
    case PG_QUERY__NODE__NODE_ALTER_OWNER_STMT:
      return CheckNewOwner(statement.alter_owner_stmt->newowner, *this);
    case PG_QUERY__NODE__NODE_CREATE_SCHEMA_STMT:
      return CheckNewOwner(statement.create_schema_stmt->authrole, *this);
    case PG_QUERY__NODE__NODE_ALTER_TABLE_STMT:
      for (const PgQuery__Node* command :
           ListOf(statement.alter_table_stmt->n_cmds, statement.alter_table_stmt->cmds)) {
        VARVE_RETURN_IF_ERROR(CheckNewOwner(command->alter_table_cmd->newowner, *this));
      }
      return absl::OkStatus();
    case PG_QUERY__NODE__NODE_RENAME_STMT: return CheckStaysPrivate(*statement.rename_stmt, *this);
    case PG_QUERY__NODE__NODE_DROP_OWNED_STMT:
    case PG_QUERY__NODE__NODE_REASSIGN_OWNED_STMT:
      return MakeError(sqlstate::kFeatureNotSupported, "objects have no owners",
                       "DROP USER also removes the user's privileges.");
    default: return absl::OkStatus();
  }
}

absl::StatusOr<std::string> SessionState::RunUserStatement(const PgQuery__Node& statement,
                                                           std::string_view text) {
  VARVE_ASSIGN_OR_RETURN(const admin::Context context, AdminContext());
  VARVE_ASSIGN_OR_RETURN(const std::optional<AccountStatement> account,
                         ParseAccountStatement(text));
  if (account.has_value()) {
    const auto stage =
        account->action == AccountStatement::Action::kRevoke ? StageRevocation : StagePlan;
    VARVE_RETURN_IF_ERROR(
        stage(PlanAccountStatement(*account, context.default_role), context, *this));
    return std::string(account->tag());
  }
  const bool is_grant = statement.node_case == PG_QUERY__NODE__NODE_GRANT_STMT;
  if (!is_grant && statement.node_case != PG_QUERY__NODE__NODE_ALTER_DEFAULT_PRIVILEGES_STMT) {
    return MakeError(sqlstate::kFeatureNotSupported, "this form of the statement is not supported",
                     "Use CREATE ROLE, DROP ROLE, GRANT role TO user, or REVOKE role FROM user.");
  }
  // Before names are looked up, which would tell what exists.
  VARVE_RETURN_IF_ERROR(
      admin::Authorize(context.caller, varve::Role::kAdmin, admin::Target::kUsers));
  // A grant on a database or a metadata schema needs no choice.
  const std::string search_path(settings.Get("search_path").value_or(""));
  const absl::StatusOr<LakeRef> chosen =
      ChooseLake(*names.database, {.search_path = search_path, .user = options.user});
  const LakeRef lake = chosen.value_or(names.database->DefaultLake());
  const std::vector<std::string> path = SchemasOnSearchPath(*names.database, search_path);
  VARVE_ASSIGN_OR_RETURN(const Users users, PendingUsers(*this, context));
  const absl::StatusOr<UserPlan> plan =
      PlanGrant(statement, {*names.database, context.database, *lake, users, transaction.get(),
                            !path.empty() && path.front() == lake->schema, chosen.status()});
  const PgQuery__GrantStmt& grant =
      is_grant ? *statement.grant_stmt : *statement.alter_default_privileges_stmt->action;
  const auto stage = grant.is_grant ? StagePlan : StageRevocation;
  const absl::Status staged = plan.ok() ? stage(*plan, context, *this) : plan.status();
  VARVE_RETURN_IF_ERROR(RefuseIfThereAreUsers(staged, *this));
  return std::string(!is_grant ? "ALTER DEFAULT PRIVILEGES" : grant.is_grant ? "GRANT" : "REVOKE");
}

absl::Status SessionState::EndGrantsOfDroppedSchemas(const PgQuery__Node& statement) const {
  if (statement.node_case != PG_QUERY__NODE__NODE_DROP_STMT ||
      statement.drop_stmt->remove_type != PG_QUERY__OBJECT_TYPE__OBJECT_SCHEMA ||
      IsDumpSession(settings)) {  // a dump brings the schema back, but has no grants
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const admin::Context context, AdminContext());
  VARVE_ASSIGN_OR_RETURN(Users users, PendingUsers(*this, context));
  // In PostgreSQL, this user would own the schema that it creates next.
  if (const auto caller = users.find(options.user); caller != users.end()) {
    for (const User* own : WithGroups(users, caller->second)) users.erase(std::string(own->name));
  }
  for (const auto& [schema, lake] : transaction->lakes()) {
    if (!lake->is_dropped || lake->was_dropped) continue;
    for (UserEdit& edit : DroppedSchemaEdits(users, context.database, schema)) {
      transaction->AddUserEdit(std::move(edit));
    }
  }
  return absl::OkStatus();
}

absl::Status SessionState::CommitWithUserEdits() {
  VARVE_ASSIGN_OR_RETURN(const admin::Context context, AdminContext());
  VARVE_RETURN_IF_ERROR(admin::Authorize(context.caller, transaction->user_edits()));
  // The users may be in another catalog, so these are two commits. Check the second one first.
  VARVE_ASSIGN_OR_RETURN(const Users before, LoadUsers(*context.users));
  VARVE_ASSIGN_OR_RETURN(const Users after, PendingUsers(*this, context));
  VARVE_RETURN_IF_ERROR(CheckNoLockout(before, after, context.caller.lockout()));
  VARVE_RETURN_IF_ERROR(transaction->Commit(/*wake=*/nullptr));
  const ActorScope actor(context.caller.actor);
  return CommitUserEdits(context.users.get(), transaction->user_edits(), context.caller.lockout());
}

}  // namespace varve::sql
