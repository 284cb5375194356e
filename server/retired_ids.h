// Keeps, in the users' catalog, the highest counters of the dropped lakes of a name
// (lake/commit/first_ids.h).
//
// Thread-safety: any thread.
#pragma once

#include <memory>
#include <string_view>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "sql/transaction/database.h"

namespace varve {

// Null: there are none.
absl::StatusOr<std::shared_ptr<const SnapshotCounters>> ReadRetiredIds(const Catalog& users,
                                                                       std::string_view lake);

// Requires: nobody commits to `database` any more.
absl::Status RetireIds(Catalog* users, std::string_view lake, const sql::Database& database);

}  // namespace varve
