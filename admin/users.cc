#include "admin/users.h"

#include <rocksdb/iterator.h>

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "admin/users.pb.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "catalog/audit.h"
#include "catalog/catalog_state.h"
#include "catalog/commit.h"
#include "catalog/commit_queue.h"
#include "relations/relation_directory.h"

namespace varve {
namespace {

constexpr std::string_view kKeyPrefix = "user/";

std::string Serialize(const User& user) {
  proto::StoredUser stored;
  stored.set_verifier(user.verifier.ToText());
  for (const UserGrant& grant : user.grants) {
    proto::StoredGrant* const entry = stored.add_grants();
    entry->set_role(static_cast<uint32_t>(grant.role));
    entry->set_lake(grant.lake);
  }
  stored.set_created(absl::ToUnixMicros(user.created));
  return stored.SerializeAsString();
}

absl::StatusOr<User> Parse(std::string_view name, std::string_view value) {
  proto::StoredUser stored;
  const absl::Status damaged = absl::DataLossError(StrCat("the user '", name, "' cannot be read"));
  if (!stored.ParseFromArray(value.data(), static_cast<int>(value.size()))) {
    return damaged;
  }
  absl::StatusOr<ScramVerifier> verifier = ScramVerifier::Parse(stored.verifier());
  if (!verifier.ok()) {
    return damaged;
  }
  User user{.name = std::string(name),
            .verifier = *std::move(verifier),
            .created = absl::FromUnixMicros(stored.created())};
  for (const proto::StoredGrant& grant : stored.grants()) {
    if (grant.role() >= std::size(kRoleNames)) {
      return damaged;
    }
    user.grants.push_back({.role = static_cast<Role>(grant.role()), .lake = grant.lake()});
  }
  return user;
}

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

// Changes a user in one audited commit. `change` gets what is stored, if anything, and returns what
// shall be, if anything, having filled in the audit entry's detail.
using Change = std::function<absl::StatusOr<std::optional<User>>(std::optional<User> user,
                                                                 std::string* detail)>;
absl::Status ChangeUser(Catalog* catalog, std::string_view name, std::string_view action,
                        const Change& change) {
  return catalog->Commit({.prepare = [&](Commit& commit) -> absl::Status {
    const std::string key = StrCat(kKeyPrefix, name);
    VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> stored, commit.GetDefault(key));
    std::optional<User> user;
    if (stored.has_value()) {
      VARVE_ASSIGN_OR_RETURN(user, Parse(name, *stored));
    }
    std::string detail;
    VARVE_ASSIGN_OR_RETURN(const std::optional<User> changed, change(std::move(user), &detail));
    commit.PutDefault(
        key, changed.has_value() ? std::optional<std::string>(Serialize(*changed)) : std::nullopt);
    return AppendAudit(&commit, {.time = absl::Now(),
                                 .actor = ThisActor(),
                                 .action = std::string(action),
                                 .object = std::string(name),
                                 .detail = std::move(detail)});
  }});
}

absl::Status NoSuchUser(const Catalog& catalog, std::string_view name) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<User> users, ListUsers(catalog));
  std::vector<std::string_view> names;
  for (const User& user : users) {
    names.push_back(user.name);
  }
  return absl::NotFoundError(StrCat("there is no user '", name, "'", DidYouMean(name, names)));
}

}  // namespace

std::optional<Role> ParseRole(std::string_view name) {
  const auto* const found = std::find(std::begin(kRoleNames), std::end(kRoleNames), name);
  return found == std::end(kRoleNames)
             ? std::nullopt
             : std::optional<Role>(static_cast<Role>(found - std::begin(kRoleNames)));
}

std::optional<Role> User::RoleOn(std::string_view lake) const {
  std::optional<Role> highest;
  for (const UserGrant& grant : grants) {
    if ((grant.lake.empty() || grant.lake == lake) && (!highest || *highest < grant.role)) {
      highest = grant.role;
    }
  }
  return highest;
}

absl::Status AddUser(Catalog* catalog, std::string_view name, const ScramVerifier& verifier,
                     const UserGrant& grant) {
  VARVE_RETURN_IF_ERROR(CheckName(name));
  return ChangeUser(
      catalog, name, "add user",
      [&](const std::optional<User>& user,
          std::string* detail) -> absl::StatusOr<std::optional<User>> {
        if (user.has_value()) {
          return absl::AlreadyExistsError(StrCat("there is a user '", name, "' already"));
        }
        *detail = DescribeGrant(grant.role, grant.lake);
        return User{.name = std::string(name),
                    .verifier = verifier,
                    .grants = {grant},
                    .created = absl::Now()};
      });
}

absl::Status SetPassword(Catalog* catalog, std::string_view name, const ScramVerifier& verifier) {
  return ChangeUser(catalog, name, "set password",
                    [&](std::optional<User> user,
                        std::string* /*detail*/) -> absl::StatusOr<std::optional<User>> {
                      if (!user.has_value()) {
                        return NoSuchUser(*catalog, name);
                      }
                      user->verifier = verifier;
                      return user;
                    });
}

absl::Status SetGrant(Catalog* catalog, std::string_view name, std::string_view lake,
                      std::optional<Role> role) {
  return ChangeUser(
      catalog, name, "grant",
      [&](std::optional<User> user, std::string* detail) -> absl::StatusOr<std::optional<User>> {
        if (!user.has_value()) {
          return NoSuchUser(*catalog, name);
        }
        std::erase_if(user->grants, [&](const UserGrant& grant) { return grant.lake == lake; });
        if (role.has_value()) {
          user->grants.push_back({.role = *role, .lake = std::string(lake)});
        }
        *detail = role.has_value() ? DescribeGrant(*role, lake)
                                   : StrCat("nothing", lake.empty() ? "" : " of ", lake);
        return user;
      });
}

absl::Status DropUser(Catalog* catalog, std::string_view name) {
  return ChangeUser(catalog, name, "drop user",
                    [&](const std::optional<User>& user,
                        std::string* /*detail*/) -> absl::StatusOr<std::optional<User>> {
                      if (!user.has_value()) {
                        return NoSuchUser(*catalog, name);
                      }
                      return std::nullopt;
                    });
}

absl::StatusOr<std::vector<User>> ListUsers(const Catalog& catalog) {
  const std::shared_ptr<const CatalogState> state = catalog.LatestState();
  std::vector<User> users;
  const std::unique_ptr<rocksdb::Iterator> it(state->store->db().NewIterator(
      state->read_options(), state->store->family(Family::kDefault)));
  for (it->Seek(ToSlice(kKeyPrefix)); it->Valid() && ToView(it->key()).starts_with(kKeyPrefix);
       it->Next()) {
    VARVE_ASSIGN_OR_RETURN(User user,
                           Parse(ToView(it->key()).substr(kKeyPrefix.size()), ToView(it->value())));
    users.push_back(std::move(user));
  }
  VARVE_RETURN_IF_ERROR(FromRocksDb(it->status(), "reading the users"));
  return users;
}

absl::StatusOr<std::optional<User>> FindUser(const Catalog& catalog, std::string_view name) {
  const std::shared_ptr<const CatalogState> state = catalog.LatestState();
  std::string value;
  const rocksdb::Status status =
      state->store->db().Get(state->read_options(), state->store->family(Family::kDefault),
                             ToSlice(StrCat(kKeyPrefix, name)), &value);
  if (status.IsNotFound()) {
    return std::nullopt;
  }
  VARVE_RETURN_IF_ERROR(FromRocksDb(status, "reading a user"));
  return Parse(name, value);
}

}  // namespace varve
