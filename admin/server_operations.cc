// Users and replication.

#include <utility>

#include "absl/time/clock.h"
#include "admin/call.h"
#include "admin/ended_grants.h"
#include "admin/user_edits.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "replication/shared_catalog_set.h"

namespace varve::admin {
namespace {

constexpr absl::Duration kLongestWaitForSnapshot = absl::Seconds(30);

constexpr ValueType kRoleOrNone = {
    "role", "reader, writer, maintainer or admin", ValueType::Json::kString,
    [](std::string_view text) { return text == "none" || ParseRole(text).has_value(); }};

absl::StatusOr<Report> RunUserEdit(const UserEdit& edit, const Context& context, Catalog* users) {
  VARVE_RETURN_IF_ERROR(CommitUserEdits(users, {edit}, context.caller.lockout()));
  return Report{.rows = {{edit.name}}};
}

absl::StatusOr<Report> RunUserAdd(const Call& call, const Context& context, Catalog* users) {
  User user = {.name = call.Text("name")};
  VARVE_ASSIGN_OR_RETURN(user.verifier, ToScramVerifier(call.Text("password")));
  std::vector<std::string> warnings;
  if (!call.Has("role")) {
    warnings.push_back(GiveDefaultRole(context.default_role, call.Text("lake"), &user));
  } else if (const std::optional<Role> role = ParseRole(call.Text("role"))) {
    user.grants.push_back({.role = *role, .lake = call.Text("lake")});
  }
  VARVE_ASSIGN_OR_RETURN(Report report, RunUserEdit(AddUserEdit(user), context, users));
  report.warnings = std::move(warnings);
  return report;
}

absl::StatusOr<Report> RunUserPasswd(const Call& call, const Context& context, Catalog* users) {
  VARVE_ASSIGN_OR_RETURN(const ScramVerifier verifier, ToScramVerifier(call.Text("password")));
  return RunUserEdit(PasswordEdit(call.Text("name"), verifier), context, users);
}

absl::StatusOr<Report> RunUserGrant(const Call& call, const Context& context, Catalog* users) {
  const std::string name = call.Text("name");
  const std::optional<Role> role = ParseRole(call.Text("role"));
  VARVE_ASSIGN_OR_RETURN(Report report,
                         RunUserEdit(RoleEdit(name, call.Text("lake"), role), context, users));
  VARVE_ASSIGN_OR_RETURN(const Caller user, LoadCaller(*users, name, call.Text("lake")));
  if (user.lake_role > role) {
    report.warnings.push_back(StrCat("user '", name, "' keeps the role ",
                                     kRoleNames[static_cast<size_t>(*user.lake_role)],
                                     ", which it has by a wider grant or through a group"));
  }
  return report;
}

absl::StatusOr<Report> RunUserDrop(const Call& call, const Context& context, Catalog* users) {
  return RunUserEdit(DropUserEdit(call.Text("name")), context, users);
}

absl::StatusOr<Report> RunUserList(const Call& /*call*/, const Context& /*context*/,
                                   Catalog* users) {
  VARVE_ASSIGN_OR_RETURN(std::vector<User> all, ListUsers(*users));
  EndedGrants ended(users->path());
  const auto has_ended = [&](const PrivilegeGrant& grant) { return ended.HasEnded(grant); };
  Report report;
  for (User& user : all) {
    std::erase_if(user.privileges, has_ended);
    const std::string created = FormatTimestamp(user.created);
    if (user.grants.empty() && user.groups.empty() && user.privileges.empty()) {
      report.rows.push_back({user.name, "", "", created, ""});
    }
    for (const UserGrant& grant : user.grants) {
      report.rows.push_back({user.name, std::string(kRoleNames[static_cast<size_t>(grant.role)]),
                             grant.lake, created, ""});
    }
    for (const std::string& group : user.groups) {
      report.rows.push_back({user.name, StrCat("member of ", group), "", created, ""});
    }
    for (const PrivilegeGrant& grant : user.privileges) {
      report.rows.push_back({user.name, grant.ToText(), grant.target.database, created,
                             grant.target.metadata_schema});
    }
  }
  VARVE_ASSIGN_OR_RETURN(User everybody, LoadPublic(*users));
  std::erase_if(everybody.privileges, has_ended);
  const auto add = [&](std::string text, const PrivilegeTarget& target) {
    report.rows.push_back({kPublicLabel, std::move(text), target.database,
                           FormatTimestamp(everybody.created), target.metadata_schema});
  };
  for (const PrivilegeGrant& grant : everybody.privileges) add(grant.ToText(), grant.target);
  for (const LaterTables& tables : everybody.later_tables) add(tables.ToText(), tables.target);
  for (const PrivilegeGrant& grant : everybody.withheld) {
    add(StrCat("no ", grant.ToText()), grant.target);
  }
  return report;
}

absl::StatusOr<SharedCatalogSet*> ReplicationOf(const Context& context) {
  if (context.replication == nullptr) {
    return absl::FailedPreconditionError(
        "this server is not replicated: it was started without --store");
  }
  return context.replication;
}

absl::StatusOr<Report> RunPromote(const Call& /*call*/, const Context& context,
                                  Catalog* /*catalog*/) {
  VARVE_ASSIGN_OR_RETURN(SharedCatalogSet* const replication, ReplicationOf(context));
  VARVE_RETURN_IF_ERROR(replication->Promote());
  return Report{.rows = {{"writer"}}, .conclusion = {"promoted to writer"}};
}

// A ref counts its own snapshots and commits, of which the log knows nothing.
absl::Status WaitForRef(const Context& context, std::string_view schema,
                        const SharedCatalog::Awaited& awaited) {
  constexpr absl::Duration kPollInterval = absl::Milliseconds(200);
  for (const absl::Time until = absl::Now() + kLongestWaitForSnapshot;;
       absl::SleepFor(kPollInterval)) {
    VARVE_RETURN_IF_ERROR(context.replication->WaitFor(schema, {}, kLongestWaitForSnapshot));
    VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> ref, context.open_lake());
    const ReadView view = ref->Current();
    if (view.snapshot() >= awaited.snapshot && view.csn() >= awaited.csn) return absl::OkStatus();
    if (absl::Now() > until) {
      return absl::DeadlineExceededError(StrCat(
          "after ", absl::FormatDuration(kLongestWaitForSnapshot), ", ", view.state()->ref->Label(),
          " is still at snapshot ", view.snapshot(), " and csn ", view.csn()));
    }
  }
}

absl::Status WaitForOtherSchemas(SharedCatalogSet* replication) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<LakeSchema> others,
                         SharedCatalogSet::OtherSchemas(*replication->members()->front().catalog));
  for (const LakeSchema& other : others) {
    const absl::Status waited = replication->WaitFor(other.name, {}, kLongestWaitForSnapshot);
    if (!absl::IsNotFound(waited)) VARVE_RETURN_IF_ERROR(waited);  // else it has been dropped
  }
  return absl::OkStatus();
}

absl::StatusOr<Report> RunWaitFor(const Call& call, const Context& context, Catalog* /*catalog*/) {
  VARVE_ASSIGN_OR_RETURN(SharedCatalogSet* const replication, ReplicationOf(context));
  const bool is_for_all = !call.Has("schema") && !call.Has("snapshot") && !call.Has("csn");
  std::string schema = is_for_all ? std::string(kPublicSchema) : context.metadata_schema;
  if (call.Has("schema")) schema = call.Text("schema");
  const SharedCatalog::Awaited awaited = {.snapshot = call.Number("snapshot").value_or(0),
                                          .csn = call.Number("csn").value_or(0)};
  const bool is_on_ref = [&] {  // holds no catalog, which the wait may have to open anew
    const std::shared_ptr<Catalog> lake = context.open_lake().value_or(nullptr);
    return lake != nullptr && lake->main() != nullptr;
  }();
  VARVE_RETURN_IF_ERROR(
      is_on_ref ? WaitForRef(context, is_for_all ? context.metadata_schema : schema, awaited)
                : replication->WaitFor(schema, awaited, kLongestWaitForSnapshot));
  if (is_for_all) VARVE_RETURN_IF_ERROR(WaitForOtherSchemas(replication));
  return Report{.rows = {{schema}}};
}

// Adds what the operations that change a user have in common.
Operation UserChange(Operation operation) {
  operation.role = Role::kAdmin;
  operation.target = Target::kUsers;
  operation.columns = {{"name"}};
  operation.layout = Layout::kLines;
  return operation;
}

}  // namespace

std::vector<Operation> ServerOperations() {
  const Parameter password = {.name = "password", .type = &kPassword, .is_required = true};
  const Parameter lake = {
      "lake", &kText, "NAME",
      "grant the role on this lake, or on LAKE@PATTERN, only; default: all lakes"};
  return {
      UserChange({.name = "user_add",
                  .parameters = {kName,
                                 {"role", &kRoleOrNone, "ROLE",
                                  "reader, writer, maintainer or admin; default for add: writer"},
                                 lake,
                                 password},
                  .run = RunUserAdd,
                  .help = {.arguments = "add|passwd|grant|drop|list [NAME]",
                           .summary = "manage users for authentication and access control",
                           .details = R"(
add, passwd     prompt for the password, or read a line from standard input
grant           set the role, for one lake with --lake; --role=none revokes it
drop, list      remove a user; show users and their grants
A reader can read, a writer can also write, a maintainer can also pin and expire
snapshots, and an admin can do everything. Once a user exists, clients must
authenticate.)"}}),
      UserChange({.name = "user_passwd",
                  .parameters = {kName, password},
                  .is_allowed_on_self = true,
                  .run = RunUserPasswd}),
      UserChange(
          {.name = "user_grant",
           .parameters = {kName, {.name = "role", .type = &kRoleOrNone, .is_required = true}, lake},
           .run = RunUserGrant}),
      UserChange({.name = "user_drop", .parameters = {kName}, .run = RunUserDrop}),
      {.name = "user_list",
       .role = Role::kAdmin,
       .target = Target::kUsers,
       .access = Access::kRead,
       .columns =
           {{"name"}, {"role"}, {"lake"}, {"created", TypeKind::kTimestampTz}, {"metadata_schema"}},
       .run = RunUserList,
       .layout = Layout::kRows},
      {.name = "promote",
       .role = Role::kAdmin,
       .target = Target::kServer,
       .access = Access::kRead,
       .columns = {{"role"}},
       .run = RunPromote,
       .layout = Layout::kLines,
       .help = {.summary = "make a follower the writer (manual failover)", .details = R"(
Applies to replicated servers ('varve serve --store=URL'), whether or not the old
writer is running. Its clients reconnect to the new one. No commit in the store is
lost. With --commit=local, stop the old writer first to upload its pending commits.)"}},
      {.name = "wait_for",
       .parameters = {{.name = "snapshot", .type = &kSnapshotId, .is_positional = true},
                      {"csn", &kCount},
                      {"schema"}},
       .role = Role::kReader,
       .target = Target::kReplication,
       .access = Access::kRead,
       .columns = {{"schema"}},
       .run = RunWaitFor},
  };
}

}  // namespace varve::admin
