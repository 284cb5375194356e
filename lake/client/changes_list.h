// Makes a client's changes_made agree with its rows. Other clients find conflicts by that list.
//
// - Entries that DuckDB cannot read are removed, and those that the rows imply are added.
// - A stray schema_id (named_objects.h) is corrected if the object's files stay where they are.
// - Any other contradiction means that the client is broken: which side it meant is unknown.
//
// Thread-safety: as the transaction.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "catalog/row_transaction.h"

namespace varve {

inline constexpr std::string_view kContradictionRule = "changes-contradict-rows";

// Does nothing unless the commit adds exactly one snapshot to a lake. Without `corrects` it changes
// no row. `contradiction` becomes a violation (guard/violation.h) if one remains.
absl::Status ReconcileChangesList(bool corrects, RowTransaction* rows, absl::Status* contradiction);

}  // namespace varve
