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

// Whether a prepared statement is that listing, by that client's driver or through PgBouncer.
bool IsListingBeforeDeletion(std::string_view name, std::string_view text);

// Errors: 55000 if the transaction could not drop the chosen lake, or others need its files.
absl::Status CheckMayDeleteLake(const Database& database, const LakeChoice& choice,
                                SessionTransaction* transaction);

}  // namespace varve::sql
