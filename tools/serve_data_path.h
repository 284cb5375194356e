// The flag --data-path of varve serve. It states where the served lake keeps its files: the server
// creates a missing lake there, and does not start with a lake that is elsewhere.
//
// Thread-safety: free functions.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace varve {

class LakeService;

// Returns the flag's value as a lake stores it, with a slash at its end. A URL or an absolute path
// is otherwise left as it is, because clients compare it with their DATA_PATH as text. A relative
// path becomes absolute, because each client has a working directory of its own.
// Errors: usage errors.
absl::StatusOr<std::string> ResolveDataPath(const std::string& typed);

// Creates a lake in the schema public if the catalog has none in any schema. A follower cannot do
// that, and logs a warning. Requires: the service has a single catalog and no clients yet, and
// `data_path` comes from ResolveDataPath. Errors: a usage error if there are lakes and none has
// this data path, and those of PrepareNewDataPath and CreateLakeIn.
absl::Status EnsureLake(const LakeService& service, const std::string& data_path);

}  // namespace varve
