// The commit of a SERIALIZABLE transaction: validates its read sets (read_set.h).
//
// Thread-safety: as the transaction.
#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <string>

#include "absl/status/statusor.h"
#include "sql/transaction/lake_table.h"

namespace varve::sql {

// Adds a commit check to the lake that is changed. Lakes have no common snapshot or commit order,
// so a transaction in several validates all now, and holds the returned lock until it has
// committed. Does nothing at other isolation levels. Errors: 40001.
absl::StatusOr<std::unique_lock<std::mutex>> ValidateReads(
    const std::map<std::string, LakeTransactionRef, std::less<>>& lakes);

// As in PostgreSQL, a transaction that saw that a key was free and then lost it gets a
// serialization failure instead of `refusal`, a duplicate key.
absl::Status PreferSerializationFailure(const absl::Status& refusal, const LakeTransaction& lake);

}  // namespace varve::sql
