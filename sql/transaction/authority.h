// What a session asks its server about rights and other connections. A session without one has
// opened the catalog's files itself, and may do everything.
//
// Thread-safety: CurrentCaller is for the session's thread, between statements; the rest for any.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "admin/caller.h"
#include "lake/inspect/health.h"
#include "sql/tables/system/system_context.h"

namespace varve::sql {

using CallerRef = std::shared_ptr<const admin::Caller>;

class Authority {
 public:
  virtual ~Authority() = default;

  // Cheap. The pointer changes only when the rights have.
  virtual absl::StatusOr<CallerRef> CurrentCaller() = 0;
  // Errors: 42501 (only an admin may ask about another user), 42704.
  virtual absl::StatusOr<admin::Caller> RightsOf(std::string_view user,
                                                 std::string_view database) const = 0;
  // All for an admin of all lakes; else the caller, its groups and PUBLIC. Default roles are as
  // the server limits them.
  virtual absl::StatusOr<Users> KnownUsers() const = 0;
  // The connections that the caller may know of.
  virtual std::vector<SystemSession> Sessions() const = 0;
  // false: it is not among Sessions. Errors: 42501.
  virtual absl::StatusOr<bool> Signal(int32_t pid, BackendSignal signal) const = 0;

  // What the server finds of the health of the connection's lake.
  virtual std::vector<HealthCheck> Findings() const = 0;

  // Those that the caller may connect to, without that of the connection.
  virtual std::vector<std::string> OtherDatabases() const = 0;
  // Errors: 0A000 (the server has only one), 42501, 42602, 42P04.
  virtual absl::Status CreateDatabase(const std::string& name) const = 0;
  // `force`: terminates its sessions. Errors: 0A000, 3D000, 42501, 55000, 55006.
  virtual absl::Status DropDatabase(const std::string& name, bool force) const = 0;
};

}  // namespace varve::sql
