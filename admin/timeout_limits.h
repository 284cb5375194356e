// The longest timeouts that a session may have: the server's, or those that an admin gave a user.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "absl/time/time.h"

namespace varve {

inline constexpr char kStatementTimeout[] = "statement_timeout";
inline constexpr char kIdleInTransactionTimeout[] = "idle_in_transaction_session_timeout";
inline constexpr char kIdleSessionTimeout[] = "idle_session_timeout";
inline constexpr std::array<std::string_view, 3> kLimitedTimeouts = {
    kStatementTimeout, kIdleInTransactionTimeout, kIdleSessionTimeout};

// By the name of the setting. Zero stands for no limit.
using TimeoutLimits = std::map<std::string, absl::Duration, std::less<>>;

}  // namespace varve
