#include "admin/users.h"

#include <rocksdb/iterator.h>

#include <algorithm>
#include <atomic>
#include <iterator>
#include <memory>
#include <utility>

#include "admin/granted_database.h"
#include "admin/user_edits.h"
#include "admin/users.pb.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/audit.h"
#include "catalog/catalog_state.h"
#include "catalog/commit.h"
#include "catalog/commit_queue.h"

namespace varve {
namespace {

constexpr std::string_view kKeyPrefix = "user/";
constexpr std::string_view kPublicKey = "public-grants";

std::atomic<uint64_t> user_commit_count = 0;

using StoredPrivilegeList = google::protobuf::RepeatedPtrField<proto::StoredPrivileges>;

std::string StoredKeyOf(std::string_view name) {
  return name == kPublicGrantee ? std::string(kPublicKey) : StrCat(kKeyPrefix, name);
}

void StorePrivileges(const std::vector<PrivilegeGrant>& grants, StoredPrivilegeList* stored) {
  for (const PrivilegeGrant& grant : grants) {
    proto::StoredPrivileges* const entry = stored->Add();
    entry->set_database(grant.target.database);
    entry->set_metadata_schema(grant.target.metadata_schema);
    entry->set_label(grant.label);
    entry->set_privileges(grant.privileges);
    if (grant.target.object.has_value()) {
      entry->set_object_id(grant.target.object->id);
      entry->set_object_uuid(grant.target.object->uuid);
    }
  }
}

std::vector<PrivilegeGrant> ParsePrivileges(const StoredPrivilegeList& stored) {
  std::vector<PrivilegeGrant> grants;
  for (const proto::StoredPrivileges& entry : stored) {
    PrivilegeTarget target = {.database = entry.database(),
                              .metadata_schema = entry.metadata_schema()};
    if (entry.has_object_id()) target.object = LakeObject{entry.object_id(), entry.object_uuid()};
    grants.push_back({std::move(target), entry.label(), entry.privileges()});
  }
  return grants;
}

std::string SerializePublic(const User& everybody) {
  proto::StoredPublic stored;
  StorePrivileges(everybody.privileges, stored.mutable_privileges());
  StorePrivileges(everybody.withheld, stored.mutable_withheld());
  for (const LaterTables& tables : everybody.later_tables) {
    proto::StoredLaterTables* const entry = stored.add_later_tables();
    entry->set_database(tables.target.database);
    entry->set_metadata_schema(tables.target.metadata_schema);
    for (const std::string& name : tables.earlier) entry->add_earlier(name);
  }
  stored.set_created(absl::ToUnixMicros(everybody.created));
  return stored.SerializeAsString();
}

absl::StatusOr<std::optional<User>> ReadPublic(const CatalogState& state) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> value, state.GetDefault(kPublicKey));
  if (!value.has_value()) return std::nullopt;
  proto::StoredPublic stored;
  if (!stored.ParseFromString(*value)) {
    return absl::DataLossError("the privileges of PUBLIC cannot be read");
  }
  User everybody{.created = absl::FromUnixMicros(stored.created()),
                 .privileges = ParsePrivileges(stored.privileges()),
                 .has_password = false,
                 .withheld = ParsePrivileges(stored.withheld())};
  for (const proto::StoredLaterTables& entry : stored.later_tables()) {
    everybody.later_tables.push_back({{entry.database(), entry.metadata_schema()},
                                      {entry.earlier().begin(), entry.earlier().end()}});
  }
  return everybody;
}

std::string Serialize(const User& user) {
  if (user.name == kPublicGrantee) return SerializePublic(user);
  proto::StoredUser stored;
  if (user.has_password) stored.set_verifier(user.verifier.ToText());
  stored.set_no_password(!user.has_password);
  stored.set_no_login(!user.may_log_in);
  stored.set_has_default_role(user.has_default_role);
  for (const std::string& group : user.groups) stored.add_groups(group);
  StorePrivileges(user.privileges, stored.mutable_privileges());
  for (const UserGrant& grant : user.grants) {
    proto::StoredGrant* const entry = stored.add_grants();
    entry->set_role(static_cast<uint32_t>(grant.role));
    entry->set_lake(grant.lake);
  }
  for (const auto& [setting, limit] : user.timeouts) {
    proto::StoredTimeout* const entry = stored.add_timeouts();
    entry->set_setting(setting);
    entry->set_milliseconds(absl::ToInt64Milliseconds(limit));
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
  absl::StatusOr<ScramVerifier> verifier =
      stored.no_password() ? ScramVerifier() : ScramVerifier::Parse(stored.verifier());
  if (!verifier.ok()) {
    return damaged;
  }
  User user{.name = std::string(name),
            .verifier = *std::move(verifier),
            .created = absl::FromUnixMicros(stored.created()),
            .privileges = ParsePrivileges(stored.privileges()),
            .groups = {stored.groups().begin(), stored.groups().end()},
            .has_default_role = stored.has_default_role(),
            .has_password = !stored.no_password(),
            .may_log_in = !stored.no_login()};
  for (const proto::StoredGrant& grant : stored.grants()) {
    if (grant.role() >= std::size(kRoleNames)) {
      return damaged;
    }
    user.grants.push_back({.role = static_cast<Role>(grant.role()), .lake = grant.lake()});
  }
  for (const proto::StoredTimeout& timeout : stored.timeouts()) {
    user.timeouts.emplace(timeout.setting(), absl::Milliseconds(timeout.milliseconds()));
  }
  return user;
}

absl::StatusOr<Users> ReadUsers(const CatalogState& state) {
  Users users;
  const std::unique_ptr<rocksdb::Iterator> it(
      state.store->db().NewIterator(state.read_options(), state.store->family(Family::kDefault)));
  for (it->Seek(ToSlice(kKeyPrefix)); it->Valid() && ToView(it->key()).starts_with(kKeyPrefix);
       it->Next()) {
    VARVE_ASSIGN_OR_RETURN(const User user,
                           Parse(ToView(it->key()).substr(kKeyPrefix.size()), ToView(it->value())));
    users.emplace(user.name, user);
  }
  VARVE_RETURN_IF_ERROR(FromRocksDb(it->status(), "reading the users"));
  VARVE_ASSIGN_OR_RETURN(std::optional<User> everybody, ReadPublic(state));
  if (everybody.has_value()) users.emplace(kPublicGrantee, *std::move(everybody));
  return users;
}

bool HasAdmin(const Users& users) {
  return std::ranges::any_of(users, [&](const auto& entry) {
    return entry.second.can_log_in() &&
           std::ranges::any_of(WithGroups(users, entry.second), [](const User* holder) {
             return holder->RoleOn("") == Role::kAdmin;
           });
  });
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
    if (GrantCovers(grant.lake, lake) && (!highest || *highest < grant.role)) {
      highest = grant.role;
    }
  }
  return highest;
}

bool RequiresLogin(const Users& users) {
  return std::ranges::any_of(users, [](const auto& entry) { return entry.second.has_password; });
}

std::vector<const User*> WithGroups(const Users& users, const User& user) {
  std::vector<const User*> holders = {&user};
  for (size_t i = 0; i < holders.size(); ++i) {
    for (const std::string& name : holders[i]->groups) {
      const auto group = users.find(name);
      if (group != users.end() && std::ranges::count(holders, &group->second) == 0) {
        holders.push_back(&group->second);
      }
    }
  }
  return holders;
}

absl::Status CheckNoLockout(const Users& before, const Users& after, Lockout lockout) {
  if (HasAdmin(after)) return absl::OkStatus();
  if (HasAdmin(before) && (lockout == Lockout::kPossible || RequiresLogin(after))) {
    return absl::FailedPreconditionError(
        "this would remove the last admin of all lakes; make another user an admin first");
  }
  if (lockout == Lockout::kPossible && !RequiresLogin(before) && RequiresLogin(after)) {
    return absl::FailedPreconditionError(
        "the first user must be an admin, or nobody could manage users: add SUPERUSER or "
        "--role=admin");
  }
  return absl::OkStatus();
}

absl::Status CommitUserEdits(Catalog* catalog, const std::vector<UserEdit>& edits,
                             Lockout lockout) {
  const auto prepare = [&](Commit& commit) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const Users before, ReadUsers(commit.base()));
    Users after = before;
    std::vector<AuditEntry> audit;
    for (const UserEdit& edit : edits) {
      const bool existed = after.contains(edit.name);
      VARVE_RETURN_IF_ERROR(edit.apply(&after));
      if (!existed && !after.contains(edit.name)) continue;
      audit.push_back({.time = absl::Now(),
                       .actor = ThisActor(),
                       .action = edit.action,
                       .object = edit.name == kPublicGrantee ? kPublicLabel : edit.name,
                       .detail = edit.detail});
    }
    VARVE_RETURN_IF_ERROR(CheckNoLockout(before, after, lockout));
    for (const auto& [name, user] : before) {
      if (!after.contains(name)) commit.PutDefault(StoredKeyOf(name), std::nullopt);
    }
    for (const auto& [name, user] : after) {
      std::string stored = Serialize(user);
      if (!before.contains(name) || Serialize(before.at(name)) != stored) {
        commit.PutDefault(StoredKeyOf(name), std::move(stored));
      }
    }
    return AppendAudit(&commit, audit);
  };
  absl::Status status = catalog->Commit({.prepare = prepare, .reads_widely = true});
  ++user_commit_count;
  return status;
}

uint64_t UserCommitCount() {
  return user_commit_count;
}

absl::StatusOr<Users> LoadUsers(const Catalog& catalog) {
  return ReadUsers(*catalog.LatestState());
}

absl::StatusOr<std::vector<User>> ListUsers(const Catalog& catalog) {
  VARVE_ASSIGN_OR_RETURN(Users users, LoadUsers(catalog));
  users.erase(kPublicGrantee);
  std::vector<User> list;
  for (auto& [name, user] : users) list.push_back(std::move(user));
  return list;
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

absl::StatusOr<User> LoadPublic(const Catalog& catalog) {
  VARVE_ASSIGN_OR_RETURN(std::optional<User> everybody, ReadPublic(*catalog.LatestState()));
  return std::move(everybody).value_or(User{.has_password = false});
}

}  // namespace varve
