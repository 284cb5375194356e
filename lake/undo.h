// Undoing what people did, by the names they know: a table that was dropped is there again, and a
// table, a schema or the whole lake is what it was.
//
// Thread-safety: free functions; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "catalog/catalog.h"
#include "catalog/name_index.h"
#include "lake/transaction.h"

namespace varve {

struct UndoRequest {
  enum class What : uint8_t {
    kTable,    // or a view or a macro
    kSchema,   // with all that was in it
    kAll,      // all schemas
    kDropped,  // a table, view, macro or schema, as it last was
  };
  What what = What::kTable;
  // As people write it (catalog/name_index.h), and as it was called then. kAll: none.
  std::string name;
  // When it was right: a snapshot, or the latest one at a time. kDropped: neither.
  std::optional<SnapshotId> to;
  std::optional<absl::Time> to_time;
  // Says what would be done, and does nothing.
  bool dry_run = false;
  std::optional<ReadView> tag;  // in place of `to`; it must be of this catalog's history
  bool replaces = false;        // kTable, kSchema: another object that has the name is dropped
  RowMerger* rows = nullptr;    // as in TransactionOptions
};

struct UndoReport {
  std::string object;                  // `table "sales"."orders"`
  SnapshotId to = 0;                   // which it is as it was at
  std::optional<SnapshotId> snapshot;  // that was made; nullopt: a dry run, or nothing to do
  std::vector<RowsChanged> changes;    // empty: it is as it was
  std::vector<std::string> drops;
  std::vector<std::string> warnings;
};

// Errors: InvalidArgument and NotFound for names and snapshots, AlreadyExists when another object
// has the name now, FailedPrecondition when files cannot be had back (the message says which later
// snapshot is possible, if one is), Aborted after many conflicts. Requires: the caller does not
// have the commit turn.
absl::StatusOr<UndoReport> Undo(Catalog* catalog, const UndoRequest& request);

absl::Status DropNamedObject(const NamedObject& object, Transaction* transaction);

}  // namespace varve
