// ducklake-sdk's Ducklake.delete() lists the tables, deletes every file in the data path, and only
// then drops the tables. To refuse the drop would be too late, so the listing is refused.
//
// Thread-safety: as the transaction.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "sql/transaction/chosen_lake.h"
#include "sql/transaction/session_transaction.h"

namespace varve::sql {

// As that client prepares it.
inline constexpr std::string_view kListingBeforeDeletion =
    "SELECT tablename FROM pg_tables WHERE schemaname = current_schema()";

// Errors: 55000 if the transaction could not drop the chosen lake.
absl::Status CheckMayDeleteLake(const Database& database, const LakeChoice& choice,
                                SessionTransaction* transaction);

}  // namespace varve::sql
