// A new database whose lake is in a metadata schema.
//
// Thread-safety: a free function.
#pragma once

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"

namespace varve {

// Makes the database at `path`, whole or not at all. `make` gets the database's working
// directory, and makes the schema's catalog at `catalog`.
absl::Status MakeDatabase(
    const std::string& path, const std::string& schema,
    absl::FunctionRef<absl::Status(const std::string& database, const std::string& catalog)> make);

}  // namespace varve
