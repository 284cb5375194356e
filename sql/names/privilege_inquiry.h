// Answers has_table_privilege and its relatives for a session on a server.
//
// Thread-safety: any thread, while the session's statement runs.
#pragma once

#include "absl/status/statusor.h"
#include "sql/names/session_names.h"

namespace varve::sql {

// Requires: the session has an authority. Errors: 22023 (the privilege), 3F000 and 42P01 (also for
// a hidden object), and those of Authority::RightsOf.
absl::StatusOr<bool> HasPrivilege(const SessionNames::State& session, const SystemContext& context,
                                  const PrivilegeInquiry& inquiry);

}  // namespace varve::sql
