// The users of a catalog: names, passwords as SCRAM keeps them, and what each may do.
//
// They live in the catalog itself, so they go with it into checkpoints, and not into exports. Every
// change is in the audit log. A catalog without users is served to its own machine only, without
// passwords.
//
// Thread-safety: free functions, from any thread; changes go through the catalog's commit lock.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "admin/scram.h"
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
  std::string lake;  // the database's name; empty: all
};

struct User {
  std::string name;
  ScramVerifier verifier;
  std::vector<UserGrant> grants;  // one a lake
  absl::Time created;

  // The highest role on this lake; nullopt: none.
  std::optional<Role> RoleOn(std::string_view lake) const;
};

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
absl::StatusOr<std::vector<User>> ListUsers(const Catalog& catalog);
absl::StatusOr<std::optional<User>> FindUser(const Catalog& catalog, std::string_view name);

}  // namespace varve
