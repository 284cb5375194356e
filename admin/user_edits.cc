#include "admin/user_edits.h"

#include <algorithm>
#include <cassert>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "admin/granted_database.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "relations/relation_directory.h"

namespace varve {
namespace {

absl::Status CheckName(std::string_view name) {
  const bool is_printable = std::none_of(
      name.begin(), name.end(), [](char c) { return static_cast<unsigned char>(c) < 0x20; });
  if (name.empty() || name.size() > kMaxUserName || !IsValidUtf8(name) || !is_printable) {
    return absl::InvalidArgumentError(StrCat("'", Shown(name, kMaxUserName).text,
                                             "' is no name for a user: expected 1 to ",
                                             kMaxUserName, " bytes of text"));
  }
  return absl::OkStatus();
}

std::string DescribeGrant(Role role, std::string_view lake) {
  return StrCat(kRoleNames[static_cast<size_t>(role)], lake.empty() ? "" : " of ", lake);
}

absl::Status CheckUserExists(const Users& users, std::string_view name) {
  if (name != kPublicGrantee && users.contains(name)) return absl::OkStatus();
  std::vector<std::string_view> names;
  for (const auto& [known, user] : users) {
    if (known != kPublicGrantee) names.push_back(known);
  }
  return absl::NotFoundError(StrCat("there is no user '", name, "'", DidYouMean(name, names)));
}

UserEdit EditOfOne(std::string action, const std::string& name, std::string detail,
                   std::function<absl::Status(User*)> change) {
  return {std::move(action), name, std::move(detail),
          [name, change = std::move(change)](Users* users) -> absl::Status {
            VARVE_RETURN_IF_ERROR(CheckUserExists(*users, name));
            return change(&users->at(name));
          }};
}

}  // namespace

UserEdit AddUserEdit(User user) {
  user.created = absl::Now();
  const std::string detail =
      user.grants.empty() ? "" : DescribeGrant(user.grants.front().role, user.grants.front().lake);
  return {"add user", user.name, detail, [user](Users* users) -> absl::Status {
            VARVE_RETURN_IF_ERROR(CheckName(user.name));
            for (const UserGrant& grant : user.grants) {
              VARVE_RETURN_IF_ERROR(CheckGrantedDatabase(grant.lake));
            }
            if (users->emplace(user.name, user).second) return absl::OkStatus();
            return absl::AlreadyExistsError(StrCat("there is a user '", user.name, "' already"));
          }};
}

UserEdit DropUserEdit(const std::string& name, bool if_exists) {
  return {"drop user", name, "", [name, if_exists](Users* users) -> absl::Status {
            if (!if_exists) VARVE_RETURN_IF_ERROR(CheckUserExists(*users, name));
            if (name != kPublicGrantee) users->erase(name);
            for (auto& [other, user] : *users) user.groups.erase(name);
            return absl::OkStatus();
          }};
}

UserEdit PasswordEdit(const std::string& name, const ScramVerifier& verifier) {
  return EditOfOne(kSetPasswordAction, name, "", [verifier](User* user) {
    user->verifier = verifier;
    user->has_password = true;
    return absl::OkStatus();
  });
}

UserEdit LoginEdit(const std::string& name, bool may_log_in) {
  return EditOfOne("alter user", name, may_log_in ? "login" : "nologin", [may_log_in](User* user) {
    user->may_log_in = may_log_in;
    return absl::OkStatus();
  });
}

UserEdit TimeoutEdit(const std::string& name, const std::string& setting,
                     std::optional<absl::Duration> limit) {
  assert(std::ranges::count(kLimitedTimeouts, setting) == 1);
  std::string detail = limit.has_value()
                           ? StrCat("set ", setting, "=", absl::FormatDuration(*limit))
                           : StrCat("reset ", setting);
  return EditOfOne("alter user", name, std::move(detail), [setting, limit](User* user) {
    user->timeouts.erase(setting);
    if (limit.has_value()) user->timeouts.emplace(setting, *limit);
    return absl::OkStatus();
  });
}

UserEdit NoSuperuserEdit(const std::string& name) {
  return EditOfOne("alter user", name, "nosuperuser", [](User* user) {
    std::erase_if(user->grants, [](const UserGrant& grant) {
      return grant.role == Role::kAdmin && grant.lake.empty();
    });
    return absl::OkStatus();
  });
}

UserEdit GrantEdit(const std::string& name, std::string detail,
                   std::function<absl::Status(User*)> change) {
  return EditOfOne("grant", name, std::move(detail), [change = std::move(change)](User* user) {
    if (std::exchange(user->has_default_role, false)) user->grants.clear();
    return change(user);
  });
}

UserEdit PublicGrantEdit(std::string detail, std::function<absl::Status(User*)> change) {
  return {"grant", kPublicGrantee, std::move(detail),
          [change = std::move(change)](Users* users) -> absl::Status {
            User& everybody =
                users->emplace(kPublicGrantee, User{.created = absl::Now(), .has_password = false})
                    .first->second;
            VARVE_RETURN_IF_ERROR(change(&everybody));
            if (everybody.privileges.empty() && everybody.later_tables.empty() &&
                everybody.withheld.empty()) {
              users->erase(kPublicGrantee);
            }
            return absl::OkStatus();
          }};
}

std::vector<UserEdit> DroppedSchemaEdits(const Users& users, std::string_view database,
                                         const std::string& schema) {
  assert(!schema.empty());
  const auto is_on_schema = [database = std::string(database), schema](const auto& held) {
    const PrivilegeTarget& target = held.target;
    return target.metadata_schema == schema && !target.object.has_value() &&
           GrantCovers(database, target.database);
  };
  const auto remove = [is_on_schema](User* user) {
    std::erase_if(user->privileges, is_on_schema);
    std::erase_if(user->later_tables, is_on_schema);
    return absl::OkStatus();
  };
  const std::string detail = StrCat("on the dropped schema ", schema);
  std::vector<UserEdit> edits;
  for (const auto& [name, user] : users) {
    if (std::ranges::any_of(user.privileges, is_on_schema) ||
        std::ranges::any_of(user.later_tables, is_on_schema)) {
      edits.push_back(name == kPublicGrantee ? PublicGrantEdit(detail, remove)
                                             : GrantEdit(name, detail, remove));
      edits.back().action = kEndGrantsAction;
    }
  }
  return edits;
}

UserEdit MovePrivilegesEdit(const std::string& name, const PrivilegeGrant& grant,
                            const LakeObject& to) {
  return {"grant", name, grant.ToText(), [name, from = grant.target, to](Users* users) {
            const auto user = users->find(name);
            if (user == users->end()) return absl::OkStatus();
            std::vector<PrivilegeGrant>& grants = user->second.privileges;
            const auto moved = std::ranges::find(grants, from, &PrivilegeGrant::target);
            if (moved == grants.end()) return absl::OkStatus();
            PrivilegeTarget target = from;
            target.object = to;
            if (const auto held = std::ranges::find(grants, target, &PrivilegeGrant::target);
                held != grants.end()) {
              held->privileges |= moved->privileges;
              grants.erase(moved);
            } else {
              moved->target = std::move(target);
            }
            return absl::OkStatus();
          }};
}

UserEdit RoleEdit(const std::string& name, const std::string& lake, std::optional<Role> role) {
  const std::string detail = role.has_value() ? DescribeGrant(*role, lake)
                                              : StrCat("nothing", lake.empty() ? "" : " of ", lake);
  return GrantEdit(name, detail, [lake, role](User* user) -> absl::Status {
    const bool is_held = std::ranges::count(user->grants, lake, &UserGrant::lake) > 0;
    if (role.has_value() || !is_held) VARVE_RETURN_IF_ERROR(CheckGrantedDatabase(lake));
    std::erase_if(user->grants, [&](const UserGrant& grant) { return grant.lake == lake; });
    if (role.has_value()) user->grants.push_back({.role = *role, .lake = lake});
    return absl::OkStatus();
  });
}

UserEdit MembershipEdit(const std::string& name, const std::string& group, bool is_member) {
  UserEdit edit = GrantEdit(name, StrCat(is_member ? "" : "not a ", "member of ", group),
                            [group, is_member](User* user) {
                              user->groups.erase(group);
                              if (is_member) user->groups.insert(group);
                              return absl::OkStatus();
                            });
  edit.apply = [name, group, is_member, apply = edit.apply](Users* users) -> absl::Status {
    VARVE_RETURN_IF_ERROR(CheckUserExists(*users, group));
    if (is_member &&
        std::ranges::count(WithGroups(*users, users->at(group)), name, &User::name) > 0) {
      return absl::InvalidArgumentError(
          StrCat("role '", group, "' is a member of role '", name, "'"));
    }
    return apply(users);
  };
  return edit;
}

std::string GroupNameOf(const UserGrant& grant) {
  return DescribeGrant(grant.role, grant.lake.empty() ? "all lakes" : grant.lake);
}

std::string GiveDefaultRole(std::optional<Role> role, const std::string& lake, User* user) {
  if (!role.has_value()) {
    return StrCat("user '", user->name, "' has no rights until some are granted");
  }
  user->grants = {{.role = *role, .lake = lake}};
  user->has_default_role = true;
  return StrCat("user '", user->name, "' was given no role, so it is a ",
                GroupNameOf(user->grants.front()), " until the first GRANT or REVOKE names it");
}

absl::Status AddUser(Catalog* catalog, std::string_view name, const ScramVerifier& verifier,
                     const UserGrant& grant) {
  return CommitUserEdits(
      catalog, {AddUserEdit({.name = std::string(name), .verifier = verifier, .grants = {grant}})});
}

absl::Status SetPassword(Catalog* catalog, std::string_view name, const ScramVerifier& verifier) {
  return CommitUserEdits(catalog, {PasswordEdit(std::string(name), verifier)});
}

absl::Status SetGrant(Catalog* catalog, std::string_view name, std::string_view lake,
                      std::optional<Role> role) {
  return CommitUserEdits(catalog, {RoleEdit(std::string(name), std::string(lake), role)});
}

absl::Status DropUser(Catalog* catalog, std::string_view name) {
  return CommitUserEdits(catalog, {DropUserEdit(std::string(name))});
}

}  // namespace varve
