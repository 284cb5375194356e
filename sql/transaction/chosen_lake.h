// The lake that an operation, a command or a view of the schema varve is about.
//
// Thread-safety: any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/transaction/database.h"

namespace varve::sql {

// As in PostgreSQL, names are cut, and unquoted ones are folded to lower case. But one stays as it
// is written if only that schema exists: earlier releases did not fold, and views store their path.
std::vector<std::string> SchemasOnSearchPath(const Database& database,
                                             std::string_view search_path);

struct LakeChoice {
  std::optional<std::string> schema;
  std::string_view search_path;
  std::string_view user;  // for "$user"
};

// That of `schema`, else the first on the search path, else as in catalog/lake_choice.h.
// Errors: 3F000 (no such schema; of one on the path, if there are several lakes),
// 22023 (there are several).
absl::StatusOr<LakeRef> ChooseLake(const Database& database, const LakeChoice& choice = {});

}  // namespace varve::sql
