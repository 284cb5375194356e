// The changes that can be made to users and groups. CommitUserEdits (users.h) stores them.
//
// An edit of a missing user fails with NotFound, and names the nearest one.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "admin/users.h"

namespace varve {

// Fails with InvalidArgument (the name) or AlreadyExists.
UserEdit AddUserEdit(User user);
UserEdit DropUserEdit(const std::string& name, bool if_exists = false);
UserEdit PasswordEdit(const std::string& name, const ScramVerifier& verifier);
UserEdit LoginEdit(const std::string& name, bool may_log_in);
// `setting` is one of kLimitedTimeouts. Without a limit, the server's applies again.
UserEdit TimeoutEdit(const std::string& name, const std::string& setting,
                     std::optional<absl::Duration> limit);
// Takes the role admin of all lakes away, if the user has it.
UserEdit NoSuperuserEdit(const std::string& name);

// A GRANT or REVOKE. The first one that names a user takes its default role away.
UserEdit GrantEdit(const std::string& name, std::string detail,
                   std::function<absl::Status(User*)> change);
// The same for PUBLIC, which no other edit can name.
UserEdit PublicGrantEdit(std::string detail, std::function<absl::Status(User*)> change);
// Moves what a user, or PUBLIC, holds on the target to another object.
UserEdit MovePrivilegesEdit(const std::string& name, const PrivilegeGrant& grant,
                            const LakeObject& to);
// Remove what the users hold on a metadata schema as a whole, also on the refs of the database.
// Privileges on objects go by their UUIDs, and stay.
std::vector<UserEdit> DroppedSchemaEdits(const Users& users, std::string_view database,
                                         const std::string& schema);
// Replaces the role on a lake (empty: on all lakes); no role takes it away.
UserEdit RoleEdit(const std::string& name, const std::string& lake, std::optional<Role> role);
// Fails with InvalidArgument if a group would contain itself.
UserEdit MembershipEdit(const std::string& name, const std::string& group, bool is_member);

// Has grown when CommitUserEdits returns, for any catalog of this process.
uint64_t UserCommitCount();

// "reader of shop", "writer of all lakes".
std::string GroupNameOf(const UserGrant& grant);

// Gives a new user the role that nobody chose for it. Returns the warning for its creator.
std::string GiveDefaultRole(std::optional<Role> role, const std::string& lake, User* user);

}  // namespace varve
