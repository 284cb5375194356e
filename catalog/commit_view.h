// The uncommitted changes of a RowTransaction, with the rows before and after them.
//
// Rows are visited in place and decoded on demand: memory does not grow with their number. Stored
// versions include those that retention has given up but not yet excised. A visitor ends the visit
// by returning an error; visits may be nested.
//
// Thread-safety: one thread. Ownership: borrows all it is made of.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "catalog/catalog_state.h"
#include "catalog/row_changes.h"
#include "catalog/row_transaction.h"
#include "relations/payload_codec.h"
#include "store/version_cursor.h"

namespace varve {

class CommitView;

// One version of a row. Valid during the visitor's call.
class VisitedRow {
 public:
  const RelationSchema& relation() const { return *relation_; }
  SnapshotId begin() const { return version_.begin; }
  SnapshotId end() const { return version_.end; }
  bool is_live() const { return version_.end == kNoEnd; }
  // The handle has an ordinal, and csn is 0, if the row is the transaction's own.
  const StoredVersion& version() const { return version_; }

  // An integer column of the handle, by its position in the key; NULL is -1. Decodes no payload.
  int64_t Key(size_t position) const;

  // Require: the relation has the column. In a loop, an index is faster than a name.
  const Datum& Value(size_t column) const { return values()[column]; }
  const Datum& Value(std::string_view column) const {
    return Value(*relation_->columns.Find(column));
  }
  // NULL is -1.
  int64_t Int(const auto& column) const {
    const Datum& value = Value(column);
    return value.is_null() ? -1 : value.int64_value();
  }
  // NULL is empty.
  std::string_view Text(const auto& column) const {
    const Datum& value = Value(column);
    return value.is_null() ? std::string_view() : value.bytes();
  }
  // A malformed row reads as NULLs, and its visit fails with DataLoss.
  const std::vector<Datum>& values() const;

 private:
  friend class CommitView;
  VisitedRow(const CommitView* view, RelationRef relation)
      : view_(view), relation_(std::move(relation)) {}
  const VisitedRow& Reset(const StoredVersion& version);
  // The error of decoding, which explains whatever the visitor concluded; else `visited`.
  absl::Status Outcome(absl::Status visited) const {
    if (!status_.ok()) return status_;
    return visited;
  }

  const CommitView* view_;
  RelationRef relation_;
  StoredVersion version_;
  mutable DecodedHandle key_;
  mutable DecodedHandle scratch_;
  mutable std::vector<Datum> values_;
  mutable bool has_key_ = false;
  mutable bool has_values_ = false;
  mutable absl::Status status_;
};

class CommitView {
 public:
  enum class Side : uint8_t { kBefore, kAfter };
  // Leading values of a handle whose columns are integers; empty: the whole relation.
  using KeyPrefix = std::initializer_list<int64_t>;
  using Visitor = absl::FunctionRef<absl::Status(const VisitedRow& row)>;
  // An insert has no `before`, a delete no `after`.
  using ChangeVisitor =
      absl::FunctionRef<absl::Status(const VisitedRow* before, const VisitedRow* after)>;

  // `relations_after`: those of `before` with the transaction's edits.
  CommitView(const RowTransaction* transaction, std::shared_ptr<const CatalogState> before,
             std::shared_ptr<const RelationDirectory> relations_after);
  // Against the state that the transaction reads.
  explicit CommitView(const RowTransaction* transaction);
  // A state without changes, for code that reads both. Such a view has no transaction().
  explicit CommitView(const std::shared_ptr<const CatalogState>& state);

  // For row_changes() and relation_edits(). Its scans read its base, which may precede before().
  const RowTransaction& transaction() const { return *transaction_; }
  const std::shared_ptr<const CatalogState>& before() const { return before_; }
  // Relations that the transaction creates have provisional ids.
  const RelationDirectory& relations(Side side) const {
    return side == Side::kBefore ? *before_->directory : *relations_after_;
  }
  SnapshotId last_snapshot(Side side) const {
    return side == Side::kBefore ? before_->last_snapshot : last_snapshot_after_;
  }
  bool adds_snapshot() const { return last_snapshot_after_ > before_->last_snapshot; }
  // … and writes no other, as a client's transaction does.
  bool adds_one_snapshot() const;

  // --- The changes, in key order ---

  // Relations that exist afterwards and have changes.
  std::vector<RelationRef> ChangedRelations() const;
  bool Changes(RelationId relation) const;
  // Truncated, dropped or rebuilt. Its earlier rows are not visited as changes.
  bool Empties(RelationId relation) const;
  // Whether it ends all of a table's files as a range, which the visitors do not show.
  bool EndsRange(RelationId files, int64_t table) const;

  // An update keeps the handle and the begin; any other is a delete and an insert. Updates that
  // change nothing are left out. Costs a point read for each `before`.
  // Errors: Aborted (another transaction has removed a changed row).
  absl::Status ForEachChange(RelationId relation, ChangeVisitor visit) const;
  // Inserted rows and the new values of updated ones. Reads nothing.
  absl::Status ForEachWritten(RelationId relation, Visitor visit) const;
  // Deleted and updated rows, of which only Key() and begin() are known. Reads nothing.
  absl::Status ForEachRemovedKey(RelationId relation, Visitor visit) const;

  // --- The rows: stored ones in key order, then the transaction's. Each call seeks once. ---

  absl::Status ForEachRow(Side side, RelationId relation, KeyPrefix key, VersionSet versions,
                          Visitor visit) const;
  // Stops at the first match.
  absl::StatusOr<bool> AnyRow(Side side, RelationId relation, KeyPrefix key, VersionSet versions,
                              absl::FunctionRef<bool(const VisitedRow&)> matches) const;
  // Encoded handles in [lower, upper); an empty `upper` is the end of the relation.
  absl::Status ForEachRowInRange(Side side, RelationId relation, std::string_view lower,
                                 std::string_view upper, VersionSet versions, Visitor visit) const;

 private:
  friend class VisitedRow;
  // nullptr: none, or the relation is dropped.
  const RowChanges::OfRelation* ChangesOf(RelationId relation) const;
  const RowDecoder& DecoderOf(const RelationRef& relation) const;

  const RowTransaction* transaction_;
  std::shared_ptr<const CatalogState> before_;
  std::shared_ptr<const RelationDirectory> relations_after_;
  SnapshotId last_snapshot_after_;
  mutable std::map<const RelationSchema*, RowDecoder> decoders_;
};

}  // namespace varve
