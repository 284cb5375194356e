#include "server/connection_authority.h"

#include <algorithm>
#include <map>

#include "admin/user_edits.h"
#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "refs/ref_name.h"
#include "server/replies.h"
#include "sql/values/sql_error.h"

namespace varve {

absl::StatusOr<sql::CallerRef> ConnectionAuthority::CurrentCaller() {
  if (!login_.is_proven) return caller_;  // its rights do not come from a stored user
  // Only with a shared log can another process change the users.
  const uint64_t commits = UserCommitCount();
  if (service_.shared() == nullptr && user_commits_ == commits) return caller_;
  const std::shared_ptr<const CatalogState> state = service_.UsersCatalog()->LatestState();
  if (users_state_.lock() != state) {
    VARVE_ASSIGN_OR_RETURN(admin::Caller caller, service_.CallerOf(login_));
    if (caller != *caller_) caller_ = std::make_shared<const admin::Caller>(std::move(caller));
    users_state_ = state;
  }
  user_commits_ = commits;
  return caller_;
}

absl::StatusOr<admin::Caller> ConnectionAuthority::RightsOf(std::string_view user,
                                                            std::string_view database) const {
  if (user == login_.user) {
    if (database == login_.database) return *caller_;
    LoginRequest elsewhere = login_;
    elsewhere.database = database;
    return service_.CallerOf(elsewhere);
  }
  VARVE_RETURN_IF_ERROR(admin::Authorize(*caller_, Role::kAdmin, admin::Target::kUsers));
  VARVE_ASSIGN_OR_RETURN(admin::Caller other, service_.CallerOf({.user = std::string(user),
                                                                 .database = std::string(database),
                                                                 .is_proven = true}));
  if (other.user.empty() && user == "public") {
    VARVE_ASSIGN_OR_RETURN(const User everybody, LoadPublic(*service_.UsersCatalog()));
    other.AddGrantsOfPublic(everybody, database);
  } else if (other.user.empty()) {
    return sql::MakeError(sql::sqlstate::kUndefinedObject,
                          StrCat("role \"", user, "\" does not exist"));
  }
  return other;
}

absl::StatusOr<Users> ConnectionAuthority::KnownUsers() const {
  VARVE_ASSIGN_OR_RETURN(const admin::Context context, service_.ContextOf(login_));
  VARVE_ASSIGN_OR_RETURN(Users users, LoadUsers(*context.users));
  for (auto& [name, user] : users) {
    if (!user.has_default_role) continue;
    if (!context.default_role.has_value()) user.grants.clear();
    for (UserGrant& grant : user.grants) grant.role = std::min(grant.role, *context.default_role);
  }
  if (caller_->server_role == Role::kAdmin) return users;
  std::erase_if(users, [&](const auto& entry) {
    return entry.first != kPublicGrantee && entry.first != caller_->user &&
           !caller_->groups.contains(entry.first);
  });
  return users;
}

admin::Caller ConnectionAuthority::CallerBeside(const sql::SystemSession& session) const {
  const std::string_view ref = DatabaseName::Split(session.database).ref;
  return RightsOf(login_.user, DatabaseName::Split(login_.database).WithRef(ref))
      .value_or(admin::Caller());
}

std::vector<sql::SystemSession> ConnectionAuthority::Sessions() const {
  std::vector<sql::SystemSession> sessions = service_.Sessions();
  if (caller_->server_role == Role::kAdmin) return sessions;
  std::map<std::string, admin::Caller> by_database;
  std::erase_if(sessions, [&](const sql::SystemSession& session) {
    if (!service_.IsSameLake(session.database, login_.database)) return true;
    const auto [entry, is_new] = by_database.try_emplace(session.database);
    if (is_new) entry->second = CallerBeside(session);
    return !entry->second.may_connect();
  });
  for (sql::SystemSession& session : sessions) {
    if (by_database[session.database].lake_role != Role::kAdmin && session.user != login_.user) {
      session.query = "<insufficient privilege>";
      session.client_address.clear();
      session.client_port = -1;
    }
  }
  return sessions;
}

absl::StatusOr<bool> ConnectionAuthority::Signal(int32_t pid, sql::BackendSignal signal) const {
  const std::vector<sql::SystemSession> sessions = Sessions();
  const auto target = std::ranges::find(sessions, pid, &sql::SystemSession::pid);
  if (target == sessions.end()) return false;
  VARVE_ASSIGN_OR_RETURN(
      const admin::Caller owner,
      service_.CallerOf({.user = target->user, .database = target->database, .is_proven = true}));
  // PostgreSQL's rule, with the admin of a lake in the place of pg_signal_backend.
  if (owner.server_role == Role::kAdmin || owner.user.empty()) {
    VARVE_RETURN_IF_ERROR(admin::Authorize(*caller_, Role::kAdmin, admin::Target::kServer));
  } else if (owner.user != caller_->user && !caller_->groups.contains(owner.user)) {
    VARVE_RETURN_IF_ERROR(admin::Authorize(CallerBeside(*target), Role::kAdmin));
  }
  service_.Signal(pid, signal);
  return true;
}

std::vector<std::string> ConnectionAuthority::OtherDatabases() const {
  std::vector<std::string> names = service_.NamedLakes();
  std::erase_if(names, [&](const std::string& name) {
    return name == login_.database ||
           !RightsOf(login_.user, name).value_or(admin::Caller()).may_connect();
  });
  return names;
}

absl::Status ConnectionAuthority::CreateDatabase(const std::string& name) const {
  VARVE_RETURN_IF_ERROR(service_.CheckServesFolder("CREATE DATABASE"));
  VARVE_ASSIGN_OR_RETURN(const admin::Caller caller, RightsOf(login_.user, name));
  if (!caller.may_create_schemas() && caller.server_role != Role::kAdmin) {
    return sql::MakeError(sql::sqlstate::kInsufficientPrivilege,
                          "permission denied to create database",
                          "It needs the role writer on that name, or on all lakes.");
  }
  return service_.CreateLake(name);
}

absl::Status ConnectionAuthority::DropDatabase(const std::string& name, bool force) const {
  VARVE_RETURN_IF_ERROR(service_.CheckServesFolder("DROP DATABASE"));
  VARVE_ASSIGN_OR_RETURN(const admin::Caller caller, RightsOf(login_.user, name));
  if (std::max(caller.lake_role, caller.server_role) != Role::kAdmin) {
    return sql::MakeError(sql::sqlstate::kInsufficientPrivilege,
                          StrCat("permission denied to drop database \"", name, "\""),
                          "It needs the role admin on that lake.");
  }
  if (DatabaseName::Split(login_.database).lake == name) {
    return sql::MakeError(protocol_state::kObjectInUse, "cannot drop the currently open database");
  }
  LoginRequest there = login_;
  there.database = name;
  const ConnectionAuthority authority(&service_, std::move(there), caller);
  VARVE_RETURN_IF_ERROR(service_.DropLake(name, [&]() -> absl::Status {
    if (!force) return absl::OkStatus();
    for (const sql::SystemSession& session : authority.Sessions()) {
      if (!service_.IsSameLake(session.database, name)) continue;
      VARVE_RETURN_IF_ERROR(authority.Signal(session.pid, sql::BackendSignal::kTerminate).status());
    }
    return absl::OkStatus();
  }));
  LogInfo(StrCat(caller.actor, " dropped the lake ", name));
  return absl::OkStatus();
}

}  // namespace varve
