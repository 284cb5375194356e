// A state of the catalog: what all read views taken at one csn share.
//
// Thread-safety: a value; a state that was published never changes. Ownership: shares what it is
// made of, and keeps the store open.
#pragma once

#include <memory>
#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "catalog/pin_set.h"
#include "catalog/range_end.h"
#include "catalog/ref_set.h"
#include "mvcc/visibility.h"
#include "relations/relation_directory.h"
#include "store/row_store.h"
#include "tiers/columnar_set.h"
#include "tiers/memory_set.h"

namespace varve {

struct CatalogState : StoreSnapshot {
  Csn csn = 0;
  SnapshotId last_snapshot = 0;
  SnapshotId retain_from = 0;
  // Set while rows reach up to this snapshot, which is not there: a client or a restored dump makes
  // a lake, or rows of the next snapshot came before it. Rows without an end need not have begun
  // then, and none is given up, retained or not.
  std::optional<SnapshotId> draft_reach;
  std::shared_ptr<const PinSet> pins;  // never null
  // The branches and tags; never null.
  std::shared_ptr<const RefSet> refs = std::make_shared<const RefSet>();
  // The one whose state this is; null: main's.
  std::shared_ptr<const Ref> ref;
  std::shared_ptr<const RelationDirectory> directory;
  // The last commit known to have changed a schema, table, view or macro.
  Csn names_csn = 0;
  // … a relation that ShapesTables.
  Csn table_shapes_csn = 0;
  // What was changed since the last flush; null: not in memory (yet), the row store answers.
  std::shared_ptr<const MemorySet> memory;
  // The columnar files; null only while a catalog is being opened.
  std::shared_ptr<const ColumnarSet> columnar;
  // Those whose rows are not all written yet.
  RangeEnds range_ends;
};

// Whether transactions read from the relation what rows and files of a table have to be like
// (lake/table_shape.h): where tables are, their columns and partitionings, and the lake's settings.
constexpr bool ShapesTables(RelationId relation) {
  switch (relation) {
    case kMetadata:
    case kSchema:
    case kTable:
    case kColumn:
    case kPartitionInfo:
    case kPartitionColumn: return true;
    default: return false;
  }
}

// OK when there is a lake to be read and written: a snapshot, and every relation that all versions
// of DuckLake have. FailedPrecondition: it has not been made yet, or was dropped.
absl::Status CheckHasLake(const CatalogState& state);

// Reads the state the store has now, without memory and columnar files. DataLoss: it is damaged.
absl::StatusOr<std::shared_ptr<const CatalogState>> ReadState(std::shared_ptr<RowStore> store);
// … that it had at the snapshot.
absl::StatusOr<std::shared_ptr<const CatalogState>> ReadState(StoreSnapshot rows);

// The same state with other memory.
std::shared_ptr<const CatalogState> WithMemory(const CatalogState& state,
                                               std::shared_ptr<const MemorySet> memory);
// … with other columnar files.
std::shared_ptr<const CatalogState> WithColumnar(const CatalogState& state,
                                                 std::shared_ptr<const ColumnarSet> columnar);

}  // namespace varve
