// The log of failed logins, for every protocol.
//
// Thread-safety: any thread.
#pragma once

#include <string_view>

#include "server/login.h"

namespace varve {

// Logs a warning with the request's address or local process, its user and its database:
//
//   failed login from 10.0.0.7: user "ana", database "lake": password authentication failed
//
// The address precedes all that the client chose, so that tools that ban addresses can trust it.
// `cause` may repeat the client's text, but must not hold a password.
void LogFailedLogin(const LoginRequest& request, std::string_view cause);

}  // namespace varve
