// The rights of one connection to a LakeService, kept up to date.
//
// Thread-safety: see sql::Authority. Ownership: the service outlives it.
#pragma once

#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "server/lake_service.h"
#include "sql/transaction/authority.h"

namespace varve {

class ConnectionAuthority : public sql::Authority {
 public:
  ConnectionAuthority(LakeService* service, LoginRequest login, admin::Caller caller)
      : service_(*service),
        login_(std::move(login)),
        caller_(std::make_shared<const admin::Caller>(std::move(caller))) {}

  absl::StatusOr<sql::CallerRef> CurrentCaller() override;
  absl::StatusOr<admin::Caller> RightsOf(std::string_view user,
                                         std::string_view database) const override;
  absl::StatusOr<Users> KnownUsers() const override;
  std::vector<sql::SystemSession> Sessions() const override;
  absl::StatusOr<bool> Signal(int32_t pid, sql::BackendSignal signal) const override;
  std::vector<HealthCheck> Findings() const override { return service_.FindingsFor(login_); }
  std::vector<std::string> OtherDatabases() const override;
  absl::Status CreateDatabase(const std::string& name) const override;
  absl::Status DropDatabase(const std::string& name, bool force) const override;

 private:
  // The caller with its rights on the ref that a session of the same lake is on.
  admin::Caller CallerBeside(const sql::SystemSession& session) const;

  LakeService& service_;
  const LoginRequest login_;
  sql::CallerRef caller_;
  // What `caller_` is at least as new as.
  std::optional<uint64_t> user_commits_;
  std::weak_ptr<const CatalogState> users_state_;
};

}  // namespace varve
