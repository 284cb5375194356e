// CREATE USER and its like, so that users can be changed while a server has their catalog.
//
//   CREATE USER ana PASSWORD '…' [IN ROLE reader]     ALTER USER ana PASSWORD '…'     DROP USER ana
//   GRANT writer [ON DATABASE sales] TO ana           REVOKE writer [ON DATABASE sales] FROM ana
//   CREATE ROLE analysts                              GRANT analysts TO ana, ben
//
// psql's \password works: it sends the password as SCRAM keeps it.
//
// Thread-safety: free functions.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "admin/call.h"

namespace varve {

struct AccountStatement {
  enum class Action : uint8_t { kCreate, kAlter, kDrop, kGrant, kRevoke };
  Action action = Action::kCreate;
  std::string user;
  std::optional<ScramVerifier> verifier;
  Role role = Role::kWriter;
  std::string lake;  // empty: all
  bool if_exists = false;
  bool names_role = false;     // else `role` was not written
  bool removes_admin = false;  // NOSUPERUSER
  std::optional<bool> may_log_in;
  std::vector<std::string> groups;
  std::vector<std::string> further_users;
  // Of ALTER ROLE ... SET and RESET, by setting; nullopt: it is reset.
  std::map<std::string, std::optional<absl::Duration>> timeouts = {};

  // What a client is told: "CREATE ROLE".
  std::string_view tag() const;
};

// nullopt: it is another statement. Errors: 42601, 0A000 (an option that there is not), 22023 (the
// password).
absl::StatusOr<std::optional<AccountStatement>> ParseAccountStatement(std::string_view text);

struct UserPlan {
  std::vector<UserEdit> edits;
  std::vector<std::string> warnings;
};
UserPlan PlanAccountStatement(const AccountStatement& statement, std::optional<Role> default_role);

// 0A000 for a REVOKE that would have no effect, because the user also holds `wider`.
absl::Status WiderGrantRemains(const User& user, std::string_view wider);

// Authorizes the statement and commits it at once.
absl::Status RunAccountStatement(const AccountStatement& statement, const admin::Context& context);
// The same, with this process as the caller.
absl::Status RunAccountStatement(const AccountStatement& statement, Catalog* catalog);

}  // namespace varve
