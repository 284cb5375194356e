// Runs an administrative operation on a server, through its SQL function (sql/lake_function.h).
//
// Thread-safety: one thread.
#pragma once

#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "admin/call.h"

namespace varve {

// Returns the report or the error that admin::Run gave there. `is_cancelled` is polled meanwhile.
absl::StatusOr<admin::Report> CallOnServer(const std::string& conninfo, const admin::Call& call,
                                           const std::function<bool()>& is_cancelled);

}  // namespace varve
