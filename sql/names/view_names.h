// A view's query for a session with another search path, such as pg_dump's empty one.
//
// Thread-safety: as the session.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "sql/transaction/lake_table.h"
#include "sql/transaction/session_transaction.h"

namespace varve::sql {

// The schemas that a value of search_path names.
using SchemasOfPath = std::function<std::vector<std::string>(std::string_view search_path)>;
// The schema that `current` and `varve` are about with that value; null: public.
using LakeOfPath = std::function<std::string(std::string_view search_path)>;

// Puts schemas before the table names in the views of `description` that were created with another
// search path than `session_path`. A view of `current` or `varve` also shows its path as an option,
// since no name tells which lake it reads.
absl::Status QualifyViews(const LakeTransactionRef& lake, SessionTransaction* transaction,
                          std::string_view session_path, const SchemasOfPath& schemas_of,
                          LakeDescription* description, const LakeOfPath& lake_of);

}  // namespace varve::sql
