// The rows of a transaction that its user may read. Every scan of SQL goes through it
// (docs/decisions/0027-access-control.md). For a user who reads the whole lake it only forwards.
//
// Thread-safety: as RowTransaction; SetRights counts as a change. Ownership: borrows the rows.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "lake/access/object_rights.h"
#include "lake/protect/protected_rows.h"

namespace varve {

class PermittedRows {
 public:
  PermittedRows(const RowTransaction* transaction, const ProtectedRows* rows)
      : transaction_(*transaction), rows_(*rows) {}

  const LakeRights& rights() const { return rights_; }
  void SetRights(LakeRights rights);
  // At the transaction's base.
  absl::StatusOr<std::shared_ptr<const ObjectRights>> Objects() const;

  // Whether the user may read anything, such as the list of snapshots.
  bool may_read() const { return (rights_.anywhere() & ~privilege::kUsage) != 0; }
  // Whether the relation exists for the user.
  bool Shows(const RelationSchema& relation) const;
  // Of a table of the lake.
  absl::StatusOr<bool> MayReadRowsOf(int64_t table) const;
  // PermissionDenied unless the user reads the whole lake: for what cannot be filtered.
  absl::Status CheckReadsAll(std::string_view what) const;

  // As those of RowTransaction. PermissionDenied where a partial answer would mislead: the lists
  // that orphaned files are found with, and a table that is asked for by its id without SELECT.
  absl::StatusOr<std::unique_ptr<RowScan>> Scan(const RelationRef& relation, ScanOptions options,
                                                std::optional<SnapshotId> at = std::nullopt) const;
  absl::StatusOr<std::vector<std::unique_ptr<RowScan>>> ScanInParts(const RelationRef& relation,
                                                                    ScanOptions options,
                                                                    std::optional<SnapshotId> at,
                                                                    size_t most) const;
  absl::StatusOr<std::optional<Row>> Read(const RelationRef& relation,
                                          const RowVersion& version) const;

 private:
  const RowTransaction& transaction_;
  const ProtectedRows& rows_;
  LakeRights rights_ = LakeRights::Unlimited();
  mutable std::mutex mutex_;  // of what follows
  mutable std::shared_ptr<const ObjectRights> objects_;
  mutable Csn objects_base_ = 0;
};

}  // namespace varve
