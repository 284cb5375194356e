// The users of a catalog: names, passwords as SCRAM keeps them, and what each may do.
//
// They live in the catalog itself, so they go with it into checkpoints, and not into exports. Every
// change is in the audit log. A catalog without users is served to its own machine only, without
// passwords.
//
// Thread-safety: free functions, from any thread; changes go through the catalog's commit lock.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "admin/privileges.h"
#include "admin/scram.h"
#include "admin/timeout_limits.h"
#include "catalog/catalog.h"

namespace varve {

// Each may do what those before it may.
enum class Role : uint8_t {
  kReader = 0,
  kWriter = 1,
  kMaintainer = 2,  // pins, retention
  kAdmin = 3,       // users
};
inline constexpr std::string_view kRoleNames[] = {"reader", "writer", "maintainer", "admin"};
std::optional<Role> ParseRole(std::string_view name);

struct UserGrant {
  Role role = Role::kReader;
  std::string lake;  // as granted_database.h has it; empty: all
};

// A user, a group or PUBLIC.
struct User {
  std::string name;
  ScramVerifier verifier;
  std::vector<UserGrant> grants;  // one a lake
  absl::Time created;
  std::vector<PrivilegeGrant> privileges;
  std::set<std::string> groups;   // whose roles and privileges it also has
  bool has_default_role = false;  // nobody chose `grants`
  bool has_password = true;
  bool may_log_in = true;
  // Of PUBLIC alone. What PostgreSQL gives it from the start, and was revoked: CONNECT on a
  // database, USAGE on the schema public.
  std::vector<PrivilegeGrant> withheld = {};
  std::vector<LaterTables> later_tables = {};
  TimeoutLimits timeouts = {};  // they replace the server's

  bool can_log_in() const { return has_password && may_log_in; }
  // The highest role on LAKE or LAKE@REF; nullopt: none.
  std::optional<Role> RoleOn(std::string_view lake) const;
};

// PUBLIC is among them, as kPublicGrantee, while anything is granted to it or withheld from it.
using Users = std::map<std::string, User, std::less<>>;
inline constexpr char kPublicGrantee[] = "";  // no user can have this name
inline constexpr char kPublicLabel[] = "PUBLIC";

// Whether clients have to log in: groups alone do not make them.
bool RequiresLogin(const Users& users);
// The user, and the groups that it is in directly or indirectly.
std::vector<const User*> WithGroups(const Users& users, const User& user);

// A change of one user, with its audit entry. user_edits.h makes them.
struct UserEdit {
  std::string action;
  std::string name;
  std::string detail;
  std::function<absl::Status(Users*)> apply;
};
inline constexpr char kSetPasswordAction[] = "set password";
inline constexpr char kEndGrantsAction[] = "end grants";  // of a dropped schema; needs no right

// Whether the author of a change depends on an admin user. The owner of the files does not.
enum class Lockout : uint8_t { kPossible, kImpossible };
// FailedPrecondition if the change removes the last admin, or leaves its author without one.
absl::Status CheckNoLockout(const Users& before, const Users& after, Lockout lockout);

// Applies all edits in one commit, or none. Errors: theirs, and that of CheckNoLockout.
absl::Status CommitUserEdits(Catalog* catalog, const std::vector<UserEdit>& edits,
                             Lockout lockout = Lockout::kImpossible);

// Longest name of a user, in bytes: that of PostgreSQL's names.
inline constexpr size_t kMaxUserName = 63;

// Errors: InvalidArgument (the name), AlreadyExists.
absl::Status AddUser(Catalog* catalog, std::string_view name, const ScramVerifier& verifier,
                     const UserGrant& grant);
// The following: NotFound, with the nearest name.
absl::Status SetPassword(Catalog* catalog, std::string_view name, const ScramVerifier& verifier);
// Replaces the user's grant on that lake; no role takes it away.
absl::Status SetGrant(Catalog* catalog, std::string_view name, std::string_view lake,
                      std::optional<Role> role);
absl::Status DropUser(Catalog* catalog, std::string_view name);

// By name. DataLoss when one cannot be read.
absl::StatusOr<Users> LoadUsers(const Catalog& catalog);
absl::StatusOr<std::vector<User>> ListUsers(const Catalog& catalog);  // without PUBLIC
absl::StatusOr<std::optional<User>> FindUser(const Catalog& catalog, std::string_view name);
absl::StatusOr<User> LoadPublic(const Catalog& catalog);

}  // namespace varve
