// Which catalog may delete in a data path (docs/life-of-a-file.md, "Ownership").
//
// The lineage (catalog/lineage.h) and the record (owner_record.h) decide together. A catalog reads
// the record before it deletes. It stores that there is one, and that it has lost only when it
// moves away from the record.
//
// Thread-safety: free functions. A `catalog` may be a ref's, and `view` is of it.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "catalog/catalog.h"
#include "catalog/retention.pb.h"
#include "catalog/row_transaction.h"
#include "catalog/upkeep/file_holders.h"
#include "lake/files/owner_record.h"

namespace varve {

// Whoever deletes stops so long after it has read the record. An adoption waits for that.
inline constexpr absl::Duration kOwnerRecordLease = absl::Seconds(2);

struct FileOwnership {
  enum class Kind : uint8_t {
    kOwner,
    kUnclaimed,  // there is no record, and nothing is inherited
    kUnreached,  // the server cannot reach the data path, or cannot write its record there
    kShared,     // an unrelated lake uses the data path too; the scheduled files are this one's
    kCopy,       // it has inherited files from another catalog, and has not adopted them
    kRelocated,  // another catalog owns a former data path, and the files outside of both
    kFenced,     // another catalog has adopted the lake, or this one was rolled back
    kUnknown,    // there has been a record, which cannot be read now
    kSuccessor,  // an earlier catalog in its place may still need what looks like orphans
    kCopied,     // a copy, served since the last adoption, may have written such files
  };
  Kind kind = Kind::kUnclaimed;
  // The home of another catalog that the record names; for kUnreached, the cause.
  std::string owner;
  // Holds the files that another catalog may need; nullopt: there are none.
  std::optional<FileHolder> holder;

  bool MayDeleteAny() const { return !holder.has_value() || holder->needs != nullptr; }
  bool hides_orphans() const {
    return holder.has_value() || kind == Kind::kSuccessor || kind == Kind::kCopied;
  }
  // Why it deletes less than the owner would; empty if it does not.
  std::string Explanation() const;
  // What ends that state. Requires: there is an explanation.
  std::string Remedy() const;
};

// For a process that may not see the data path, such as the server of a catalog-only lake: the
// lineage then decides alone.
absl::StatusOr<FileOwnership> ReadOwnershipIfSeen(const Catalog& catalog, const ReadView& view);
// For whoever uses the lake's storage: unless it finds the lake's files and a record of its own,
// nothing may be deleted. A catalog that takes commits first writes a record that is missing.
absl::StatusOr<FileOwnership> ReadOwnership(const Catalog& catalog, const ReadView& view);

// ReadOwnership, which also stores that there is a record, and notes the owner's clones beside it.
// Errors: also those of reaching the data path. Requires: the catalog takes commits.
absl::StatusOr<FileOwnership> ClaimDataPath(Catalog* main);

// Writes that record, or notes a catalog that may not among the copies, the first time that it is
// called on an open catalog or after a relocation, and commits nothing. So a lake is known in its
// data path before its first file. A failure is left to ClaimDataPath. Returns whether the record
// was there afterwards.
bool ClaimDataPathOnce(const Catalog& catalog);

// Renews the owner's progress record (progress_record.h), if there have been commits.
// Requires: the catalog takes commits; one call at a time.
absl::Status RecordProgress(Catalog* main);

// For a transaction that moves the data path to `to`, where there may be no record: the catalog
// gains no right to delete by that. Requires: `main` outlives the transaction.
absl::Status CarryOwnership(const Catalog& main, const std::string& to, RowTransaction* rows);

struct Adoption {
  bool was_owner = false;
  std::string former;  // the home of another catalog that the record named
  // Not OK: this process cannot reach the data path, so no record was written.
  absl::Status unreachable;
  absl::Status former_unreachable;  // the same for one of Lineage.former_data_paths
};
// Makes the catalog the owner. When it returns, no former owner is deleting any more.
// FailedPrecondition: the lake has a clone whose files this catalog would not keep.
absl::StatusOr<Adoption> Adopt(Catalog* main);

}  // namespace varve
