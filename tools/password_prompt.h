// Reads a new password from the terminal, or from a line of standard input.
//
// Thread-safety: one thread.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "admin/scram.h"

namespace varve {

// Usage errors: there is none, it is not valid, or its repetition differs.
absl::StatusOr<ScramVerifier> AskForPassword(const std::string& user);

}  // namespace varve
