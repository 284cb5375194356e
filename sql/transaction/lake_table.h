// A relation of a lake as a table of SQL: every retained version a row, begin_snapshot and
// end_snapshot columns like others.
//
// Thread-safety: see WritableTable. Ownership: shares what its transaction reads.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "catalog/row_transaction.h"
#include "lake/access/permitted_rows.h"
#include "lake/protect/protected_rows.h"
#include "sql/locks/row_locks.h"
#include "sql/transaction/database.h"
#include "sql/transaction/oldest_first.h"
#include "sql/transaction/read_set.h"
#include "sql/transaction/shown_versions.h"
#include "sql/transaction/writable_table.h"

namespace varve::sql {

// Waits for the turn to commit to the lake, which is lost after `longest`. 57014: cancelled.
using TakeCommitTurn =
    std::function<absl::StatusOr<CommitTurn::Token>(const LakeRef& lake, absl::Duration longest)>;

// A session's transaction in one lake.
struct LakeTransaction {
  LakeTransaction(LakeRef in, bool read_only, ReadView base, CommitTurn::Token with = nullptr)
      : lake(std::move(in)),
        rows(lake->catalog.get(), std::move(base)),
        is_read_only(read_only),
        turn(std::move(with)) {}
  LakeTransaction(const LakeRef& in, bool read_only)
      : LakeTransaction(in, read_only, in->catalog->Current()) {}

  LakeRef lake;
  RowTransaction rows;
  const Csn first_base = rows.base().csn();
  const SnapshotId first_snapshot = rows.base().last_snapshot();
  std::unique_ptr<ReadSet> reads;  // null unless it is SERIALIZABLE
  // Statements insert and delete through the first, and read through the second.
  ProtectedRows protected_rows{lake->catalog.get(), &rows};
  PermittedRows permitted{&rows, &protected_rows};
  RowLocks row_locks{lake->catalog.get(), lake->schema, &rows};
  std::function<void(std::string_view message)> warn;  // sends the client a warning; may be null
  bool is_read_only;
  bool is_duckdb = false;
  CommitTurn::Token turn;  // once it writes a snapshot, or from its beginning
  TakeCommitTurn take_turn;
  int64_t start_time = 0;        // what now() says, in microseconds
  bool is_dropped = false;       // DROP SCHEMA: the lake goes when the transaction commits
  bool was_dropped = false;      // The schema public had been dropped when the transaction began.
  bool flushes_inlined = false;  // its snapshot says so
  absl::flat_hash_map<RelationId, ShownVersions> shown;

  // Whether a column of inlined rows is a varchar or json of its table.
  bool HoldsText(const RelationSchema& relation, size_t position) const;
};
using LakeTransactionRef = std::shared_ptr<LakeTransaction>;

// What a RowTransaction refuses, in PostgreSQL's terms: a key that is taken, rows that others have
// changed.
absl::Status WithSqlWords(const absl::Status& status, const Lake& lake);

// 25006 in a read-only transaction; 42501, which names `table` if given, for a user who may not
// write at all.
absl::Status CheckWritable(const LakeTransaction& transaction, std::string_view table = "");

// 23502.
absl::Status NotNullViolation(const std::string& table, const std::string& column);

// The types of the user's columns in tables of inlined rows.
enum class InlinedColumns : uint8_t {
  kDeclared,  // as a client declared them in PostgreSQL's types; without such a declaration,
              // kDuckDb
  kDuckDb,    // as DuckDB would declare them in PostgreSQL: texts as bytea, dates as varchar
};

// How clients see the lake's relations.
LakeDescription DescriptionOf(const LakeTransactionRef& transaction,
                              InlinedColumns inlined_columns = InlinedColumns::kDeclared);

class LakeDefinitions;  // lake_definitions.h
class UniqueKeys;       // unique_keys.h

class LakeTable : public WritableTable {
 public:
  // `at`: the rows visible at that snapshot, which cannot be written; nullopt: all versions.
  LakeTable(LakeTransactionRef transaction, RelationRef relation, std::optional<SnapshotId> at,
            InlinedColumns inlined_columns = InlinedColumns::kDeclared);

  const RelationRef& relation() const { return relation_; }
  const LakeTransactionRef& transaction() const { return transaction_; }
  std::optional<SnapshotId> at() const { return at_; }

  bool is_versioned() const override;
  absl::StatusOr<std::unique_ptr<BatchReader>> Scan(const TableScan& scan) const override;
  absl::StatusOr<std::vector<std::unique_ptr<BatchReader>>> ScanInParts(const TableScan& scan,
                                                                        size_t most) const override;
  absl::StatusOr<std::vector<std::string>> ExplainScan(const TableScan& scan) const override;
  std::optional<Datum> Extreme(size_t column, bool is_max) const override;

  const std::string& name() const override { return relation_->name; }
  bool is_not_null(size_t column) const override;
  std::span<const size_t> primary_key() const override { return primary_key_; }
  absl::StatusOr<std::string> default_expression(size_t column) const override;
  absl::Status Insert(std::span<const Datum> row) override;
  absl::StatusOr<std::optional<Row>> Read(int64_t ctid) override;
  absl::StatusOr<bool> Update(int64_t ctid, std::span<const Datum> row) override;
  absl::StatusOr<bool> Touch(int64_t ctid, std::span<const Datum> row) override;
  absl::StatusOr<bool> Delete(int64_t ctid) override;
  absl::Status Truncate() override;
  absl::StatusOr<bool> Lock(int64_t ctid, LockModes mode, IfLocked if_locked) const override;
  absl::Status CheckConflictIsVisible() const override {
    return transaction_->row_locks.CheckConflictIsVisible();
  }

  // A row as the relation stores it.
  absl::StatusOr<Row> Store(std::span<const Datum> row) const;
  // Owned by this table, which serves one statement.
  absl::StatusOr<UniqueKeys*> unique_keys();

 private:
  // What a scan asks the relation for.
  struct Plan {
    ScanOptions options;
    std::optional<SnapshotId> at;
    // Rows must still be tested for being visible at this snapshot: it is not retained itself.
    std::optional<SnapshotId> test_visible_at;
    std::optional<AgeOrder> order;  // that the rows are to be put in
    std::optional<Row> refusal;     // If set, it replaces the rows (listable_deletes.h).
  };
  bool IsShort() const;
  absl::StatusOr<Plan> PlanScan(const TableScan& scan) const;
  absl::StatusOr<std::unique_ptr<RowScan>> OpenScan(const TableScan& scan, Plan* plan) const;
  std::unique_ptr<BatchReader> ReaderOf(const TableScan& scan, std::unique_ptr<RowScan> rows,
                                        std::optional<SnapshotId> test_visible_at) const;
  absl::StatusOr<std::unique_ptr<BatchReader>> ReadNamed(const Term& names,
                                                         const TableScan& scan) const;
  absl::StatusOr<std::unique_ptr<BatchReader>> ScanByCtid(const TableScan& scan) const;
  absl::StatusOr<std::optional<Row>> ReadRow(int64_t ctid) const;
  // Whether ReadRow would find the row; mostly without reading it.
  absl::StatusOr<bool> HasRow(int64_t ctid) const;
  absl::Status CheckWritable() const override;
  // UniqueKeys::Write, with errors as SQL says them.
  absl::Status WriteRow(const Row& values, const RowVersion* replaced,
                        absl::FunctionRef<absl::Status()> write);
  absl::Status CheckSnapshotIsFree(const Datum& id);
  absl::Status KeepTimeGoingForward(Row* snapshot) const;
  const ColumnSchema& stored(size_t column) const {
    return relation_->columns.column(stored_columns_[column]);
  }

  LakeTransactionRef transaction_;
  RelationRef relation_;
  std::optional<SnapshotId> at_;
  std::vector<size_t> stored_columns_;  // by place in columns(): the relation's column
  std::vector<bool> is_shown_as_stored_;
  std::vector<size_t> primary_key_;
  mutable std::shared_ptr<const LakeDefinitions> definitions_;  // once they are asked for
  std::shared_ptr<UniqueKeys> unique_keys_;                     // likewise
};

}  // namespace varve::sql
