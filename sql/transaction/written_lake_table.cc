// The part of LakeTable that inserts, updates, deletes and locks rows.

#include "sql/transaction/lake_table.h"

#include <algorithm>
#include <utility>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/changes_made.h"
#include "catalog/row_changes.h"
#include "lake/lost_ids.h"
#include "lake/statistics/repeated_bounds.h"
#include "sql/limits/transaction_memory.h"
#include "sql/transaction/ctid_filter.h"
#include "sql/transaction/lake_definitions.h"
#include "sql/transaction/serializable_commit.h"
#include "sql/transaction/unique_keys.h"
#include "sql/values/catalog_value.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// A transaction that has added a snapshot keeps the commit turn while it changes rows. Otherwise
// one that takes longer than a turn would lose its snapshot id to smaller ones at every try. Any
// other, such as an expiry, has no id to lose, and must not keep writers waiting.
absl::Status AdmitRowChange(const LakeTransaction& transaction) {
  constexpr uint64_t kChangesPerRenewal = 1'024;
  const RowChanges& changes = transaction.rows.row_changes();
  // An update counts as two.
  if (transaction.turn != nullptr && changes.next_change() % kChangesPerRenewal < 2) {
    const RowChanges::OfRelation* const snapshots = changes.Find(kSnapshot);
    if (snapshots != nullptr && !snapshots->added.empty()) transaction.turn->Write();
  }
  return CheckTransactionMemory(changes.bytes());
}

}  // namespace

absl::Status LakeTable::CheckWritable() const {
  if (at_.has_value()) {
    return MakeError(sqlstate::kReadOnlySqlTransaction,
                     StrCat("cannot change ", relation_->name, " at snapshot ", *at_),
                     "Only the latest state can be changed; see \"varve restore\" for the past.");
  }
  return sql::CheckWritable(*transaction_, relation_->name);
}

absl::StatusOr<Row> LakeTable::Store(std::span<const Datum> row) const {
  Row values(relation_->columns.num_columns());
  std::string scratch;
  for (size_t i = 0; i < row.size(); ++i) {
    if (row[i].is_null()) {
      if (!stored(i).nullable) return NotNullViolation(relation_->name, columns()[i].name);
      continue;
    }
    if (is_shown_as_stored_[i]) {
      values.SetBorrowed(stored_columns_[i], row[i]);  // the caller's row outlives this one
      continue;
    }
    Datum value;
    VARVE_RETURN_IF_ERROR(StoreValue(columns()[i].type, row[i], stored(i).type, &scratch, &value));
    values.Set(stored_columns_[i], value);
  }
  return values;
}

// The number of a new snapshot may have been taken since the transaction began: then it is told at
// once, as PostgreSQL does when the other one has committed.
absl::Status LakeTable::CheckSnapshotIsFree(const Datum& id) {
  const LakeRef& lake = transaction_->lake;
  if (transaction_->turn != nullptr) transaction_->turn->Write();
  const auto is_taken = [&] {
    if (id.is_null()) return false;
    const auto snapshot = static_cast<SnapshotId>(id.int64_value());
    return WasSkipped(*lake->catalog, snapshot) ||
           (snapshot > transaction_->rows.base().last_snapshot() &&
            snapshot <= lake->catalog->Written().last_snapshot());
  };
  // Without the turn it could lose at COMMIT, after which DuckDB retries on a new connection.
  if ((transaction_->turn == nullptr || transaction_->turn->IsOver()) && !is_taken()) {
    VARVE_ASSIGN_OR_RETURN(transaction_->turn,
                           transaction_->take_turn(lake, CommitTurn::kLongestTurn));
  }
  VARVE_RETURN_IF_ERROR(SkipLostIds(lake->catalog.get()));
  if (!is_taken()) return absl::OkStatus();
  transaction_->turn.reset();  // it has nothing to write
  return SqlError{.state = std::string(sqlstate::kUniqueViolation),
                  .message =
                      "duplicate key value violates unique constraint "
                      "\"ducklake_snapshot_pkey\"",
                  .detail = StrCat("Key (snapshot_id)=(", id.int64_value(), ") already exists."),
                  .schema = lake->schema,
                  .table = relation_->name,
                  .constraint = "ducklake_snapshot_pkey"}
      .ToStatus();
}

// Clients date a snapshot by now() or clock_timestamp(). That lies before the last one if this
// transaction has waited for it, or if it was made by a writer whose clock is ahead. A time outside
// the transaction is one that they spell out, and stays.
absl::Status LakeTable::KeepTimeGoingForward(Row* snapshot) const {
  const size_t time = *relation_->columns.Find("snapshot_time");
  const ReadView& base = transaction_->rows.base();
  if ((*snapshot)[time].is_null()) return absl::OkStatus();
  const int64_t given = (*snapshot)[time].int64_value();
  const int64_t start = transaction_->start_time;
  if (given < start || given > std::max(start, absl::ToUnixMicros(absl::Now())))
    return absl::OkStatus();
  const Datum id = Datum::Int64(static_cast<int64_t>(base.last_snapshot()));
  VARVE_ASSIGN_OR_RETURN(const std::optional<VersionedRow> last, base.Get(*relation_, {&id, 1}));
  if (last.has_value() && !last->values[time].is_null()) {
    const int64_t before = last->values[time].int64_value();
    if (before >= given && before < INT64_MAX) {
      snapshot->Set(time, Datum::Int64(before + 1));
    }
  }
  return absl::OkStatus();
}

absl::Status LakeTable::Insert(std::span<const Datum> row) {
  VARVE_RETURN_IF_ERROR(CheckWritable());
  if (relation_->id == kSnapshot) VARVE_RETURN_IF_ERROR(CheckSnapshotIsFree(row[primary_key_[0]]));
  VARVE_ASSIGN_OR_RETURN(Row values, Store(row));
  if (relation_->id == kSnapshot) VARVE_RETURN_IF_ERROR(KeepTimeGoingForward(&values));
  if (relation_->id == kSnapshotChanges) {
    const Datum changes = values[*relation_->columns.Find("changes_made")];
    transaction_->flushes_inlined |= !changes.is_null() && ListsInlinedFlush(changes.bytes());
  }
  return WriteRow(values, nullptr,
                  [&] { return transaction_->protected_rows.Insert(relation_, values.values()); });
}

absl::StatusOr<UniqueKeys*> LakeTable::unique_keys() {
  if (unique_keys_ == nullptr) {
    VARVE_ASSIGN_OR_RETURN(UniqueKeys keys, UniqueKeys::Of(&transaction_->rows, relation_));
    unique_keys_ = std::make_shared<UniqueKeys>(std::move(keys));
  }
  return unique_keys_.get();
}

absl::Status LakeTable::WriteRow(const Row& values, const RowVersion* replaced,
                                 absl::FunctionRef<absl::Status()> write) {
  VARVE_RETURN_IF_ERROR(AdmitRowChange(*transaction_));
  VARVE_ASSIGN_OR_RETURN(UniqueKeys* const keys, unique_keys());
  RowLocks& locks = transaction_->row_locks;
  const auto checked = [&] { return keys->Write(values.values(), replaced, &locks, write); };
  absl::Status status = replaced == nullptr
                            ? locks.Insert(relation_, values.values(), checked)
                            : locks.Update(relation_, *replaced, values.values(), checked);
  if (!locks.CheckConflictIsVisible().ok()) {
    status = PreferSerializationFailure(status, *transaction_);
  }
  // To learn that a key is taken is to read, and the transaction may go on.
  if (absl::IsAlreadyExists(status) && transaction_->reads != nullptr) {
    transaction_->reads->Add(*relation_);
  }
  return status.ok() ? status : WithSqlWords(status, *transaction_->lake);
}

// A scan with other conditions on ctids: every row gets one, and is tested.
absl::StatusOr<std::unique_ptr<BatchReader>> LakeTable::ScanByCtid(const TableScan& scan) const {
  std::vector<Term> tests;
  TableScan rest = scan;
  rest.terms.clear();
  for (const Term& term : scan.terms)
    (term.column == kCtidColumn ? tests : rest.terms).push_back(term);
  rest.limit.reset();
  rest.columns.push_back(kCtidColumn);
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<BatchReader> rows, Scan(rest));
  return FilterByCtid(std::move(rows), std::move(tests), scan.limit);
}

absl::StatusOr<std::optional<Row>> LakeTable::Read(int64_t ctid) {
  return ReadRow(ctid);
}

absl::StatusOr<std::optional<Row>> LakeTable::ReadRow(int64_t ctid) const {
  const std::optional<RowVersion> version = transaction_->shown[relation_->id].Find(ctid);
  if (!version.has_value()) return std::nullopt;
  VARVE_ASSIGN_OR_RETURN(std::optional<Row> stored_row,
                         transaction_->permitted.Read(relation_, *version));
  if (!stored_row.has_value() ||
      (stored_row->size() == columns().size() && std::ranges::is_sorted(stored_columns_) &&
       std::ranges::count(is_shown_as_stored_, false) == 0)) {
    return stored_row;
  }
  Row row(columns().size());
  std::string scratch;
  for (size_t i = 0; i < columns().size(); ++i) {
    const Datum& value = (*stored_row)[stored_columns_[i]];
    row.Set(i, value.is_null() || is_shown_as_stored_[i]
                   ? value
                   : ShowValue(stored(i).type, value, columns()[i].type, &scratch));
  }
  return row;
}

absl::StatusOr<bool> LakeTable::HasRow(int64_t ctid) const {
  const std::optional<RowVersion> version = transaction_->shown[relation_->id].Find(ctid);
  if (!version.has_value()) return false;
  const RowTransaction& rows = transaction_->rows;
  if (rows.base().csn() != transaction_->first_base ||
      !transaction_->permitted.rights().reads_all() ||
      RowChanges::IsOwnName(*relation_, version->handle)) {
    VARVE_ASSIGN_OR_RETURN(const std::optional<Row> row, ReadRow(ctid));
    return row.has_value();
  }
  // This very base has shown the row.
  const RowChanges::OfRelation* const changes = rows.row_changes().Find(relation_->id);
  return changes == nullptr || !changes->Removes(version->handle, version->begin);
}

absl::StatusOr<bool> LakeTable::Update(int64_t ctid, std::span<const Datum> row) {
  VARVE_RETURN_IF_ERROR(CheckWritable());
  const std::optional<RowVersion> version = transaction_->shown[relation_->id].Find(ctid);
  if (!version.has_value()) return false;
  VARVE_ASSIGN_OR_RETURN(const Row values, Store(row));
  const RowVersion& old = *version;
  const absl::Status status = WriteRow(
      values, &old, [&] { return transaction_->rows.Update(relation_, old, values.values()); });
  if (absl::IsNotFound(status)) return false;
  VARVE_RETURN_IF_ERROR(status);
  return true;
}

absl::StatusOr<bool> LakeTable::Touch(int64_t ctid, std::span<const Datum> row) {
  VARVE_ASSIGN_OR_RETURN(const Row values, Store(row));
  return IsRedundantUpdate(transaction_->rows, *relation_, values.values())
             ? Lock(ctid, lock_mode::kForNoKeyUpdate, IfLocked::kWait)
             : Update(ctid, row);
}

absl::StatusOr<bool> LakeTable::Delete(int64_t ctid) {
  VARVE_RETURN_IF_ERROR(CheckWritable());
  const std::optional<RowVersion> version = transaction_->shown[relation_->id].Find(ctid);
  if (!version.has_value()) return false;
  const RowVersion& old = *version;
  VARVE_RETURN_IF_ERROR(AdmitRowChange(*transaction_));
  VARVE_RETURN_IF_ERROR(transaction_->row_locks.LockToDelete(relation_, old));
  VARVE_ASSIGN_OR_RETURN(UniqueKeys* const keys, unique_keys());
  VARVE_RETURN_IF_ERROR(keys->LockToDelete(old, &transaction_->row_locks));
  const absl::StatusOr<std::optional<std::string>> skipped =
      transaction_->protected_rows.Delete(relation_, old);
  if (absl::IsNotFound(skipped.status())) return false;
  VARVE_RETURN_IF_ERROR(skipped.status());
  if (skipped->has_value() && transaction_->warn) {
    transaction_->warn(StrCat("a row of ", relation_->name, " was not deleted: ", **skipped));
  }
  return !skipped->has_value();
}

absl::StatusOr<bool> LakeTable::Lock(int64_t ctid, LockModes mode, IfLocked if_locked) const {
  const std::optional<RowVersion> version = transaction_->shown[relation_->id].Find(ctid);
  if (!version.has_value()) return false;
  return transaction_->row_locks.Lock(relation_, *version, mode, if_locked);
}

absl::Status LakeTable::Truncate() {
  VARVE_RETURN_IF_ERROR(CheckWritable());
  VARVE_RETURN_IF_ERROR(transaction_->permitted.CheckReadsAll("TRUNCATE"));
  return transaction_->protected_rows.Truncate(relation_);
}

}  // namespace varve::sql
