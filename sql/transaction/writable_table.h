// A table that INSERT, UPDATE and DELETE work on.
//
// Rows come and go as clients see them: a datum for each of Table::columns(), of its PgType. A row
// is named by its ctid, which a scan gives (kCtidColumn) and which is valid within the transaction.
//
// Thread-safety: one thread; scans as for Table.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/row.h"
#include "sql/locks/lock_modes.h"
#include "sql/tables/table.h"

namespace varve::sql {

class WritableTable : public Table {
 public:
  // As messages and tags name it.
  virtual const std::string& name() const = 0;
  // By column: whether NULL is refused.
  virtual bool is_not_null(size_t column) const = 0;
  // The primary key, by column; empty: there is none.
  virtual std::span<const size_t> primary_key() const = 0;
  // The expression of a column's DEFAULT, in SQL; empty: it has none.
  virtual absl::StatusOr<std::string> default_expression(size_t column) const = 0;

  // What refuses a statement even if it changes no row: 25006.
  virtual absl::Status CheckWritable() const { return absl::OkStatus(); }
  // Errors: AlreadyExists with a SqlError of 23505; 23502 for a NULL that cannot be.
  virtual absl::Status Insert(std::span<const Datum> row) = 0;
  // nullopt: this transaction has changed or deleted the row since it was named.
  virtual absl::StatusOr<std::optional<Row>> Read(int64_t ctid) = 0;
  // false: likewise. A statement that meets a row twice changes it once.
  virtual absl::StatusOr<bool> Update(int64_t ctid, std::span<const Datum> row) = 0;
  // The same where `row` equals what Read gave.
  virtual absl::StatusOr<bool> Touch(int64_t ctid, std::span<const Datum> row) {
    return Update(ctid, row);
  }
  virtual absl::StatusOr<bool> Delete(int64_t ctid) = 0;
  virtual absl::Status Truncate() = 0;

  // Of a table that other sessions can change; see RowLocks, whose errors all changes may have.
  virtual absl::StatusOr<bool> Lock(int64_t /*ctid*/, LockModes /*mode*/,
                                    IfLocked /*if_locked*/) const {
    return true;
  }
  virtual absl::Status CheckConflictIsVisible() const { return absl::OkStatus(); }

 protected:
  using Table::Table;
};

}  // namespace varve::sql
