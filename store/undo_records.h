// How batches that are in the row store, and not in the shared log yet, are taken back.
//
// Each carries its undo record: a batch that restores what it has overwritten, under undo/CSN in
// the family `default`. The write that says that the log has the batch removes the record. So at
// every moment, also after a crash and in a checkpoint, the row store with all its records applied
// is exactly the log up to its stored position.
//
// Thread-safety: free functions; nobody commits beside AddUndoRecord and ApplyUndoRecords.
#pragma once

#include <rocksdb/write_batch.h>
#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "mvcc/visibility.h"
#include "store/row_store.h"

namespace varve {

// Adds its undo record to the batch that is written next, and ends with `csn`. false: it stays as
// it is, for it deletes a range, which may hold any number of rows.
absl::StatusOr<bool> AddUndoRecord(const RowStore& row_store, Csn csn, rocksdb::WriteBatch* batch);
// Adds to `batch` that the one of this csn stays.
void RemoveUndoRecord(const RowStore& row_store, Csn csn, rocksdb::WriteBatch* batch);

// Takes back all batches that have a record, in one write.
absl::Status ApplyUndoRecords(RowStore* row_store);
// Another value after each time that some were. Of this row store alone: it is in no log.
inline constexpr std::string_view kUndoneKey = "undone";

// The newest batch that has a record, of those up to `csn`.
absl::StatusOr<std::optional<Csn>> NewestTentative(const StoreSnapshot& rows, Csn csn = UINT64_MAX);

// For who reads beside the writer: waits until all that these rows have is in the log (true), or
// some of it may have been taken back. Unavailable: neither has happened within `longest`.
absl::StatusOr<bool> WaitUntilLogged(const StoreSnapshot& rows, absl::Duration longest);

}  // namespace varve
