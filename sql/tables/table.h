// What a query can read from: relations of a catalog, of the system, temporary ones.
//
// Thread-safety: a Table is immutable and may be scanned by any number of threads at once; a
// BatchReader belongs to one. Ownership: a reader keeps what it reads from.
#pragma once

#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "base/column_batch.h"
#include "mvcc/visibility.h"
#include "relations/predicate.h"
#include "sql/values/pg_type.h"

namespace varve::sql {

struct ResultColumn {
  std::string name;
  PgType type;
  // Where the column comes from unchanged, if it does: pg_class.oid and pg_attribute.attnum.
  Oid table = 0;
  int16_t attribute = 0;
};

// Rows, in batches.
class BatchReader {
 public:
  virtual ~BatchReader() = default;
  // Fills the next batch; false at the end (the batch is then empty).
  virtual absl::StatusOr<bool> Next(ColumnBatch* batch) = 0;
};

// One batch that is there already.
std::unique_ptr<BatchReader> ReadBatch(ColumnBatch batch);

// The system column ctid, which names a version of a row within its transaction: a bigint of block
// << 16 | offset, of type tid. Not among Table::columns().
inline constexpr size_t kCtidColumn = std::numeric_limits<size_t>::max();

// What a query asks of one table.
struct TableScan {
  // Columns to return, in this order, by their place in Table::columns(), or kCtidColumn. Empty:
  // only row counts.
  std::vector<size_t> columns;
  // Rows that must match; all of it is applied. Constants have the physical type of their column.
  std::vector<Term> terms;
  // Only what is visible at this snapshot: `begin_snapshot <= S AND (end_snapshot IS NULL OR
  // end_snapshot > S)`. Only for tables with is_versioned().
  std::optional<SnapshotId> visible_at;
  // The caller needs no more rows than this. A table may still return more.
  std::optional<uint64_t> limit;
  // Whether rows must come in key order.
  bool in_key_order = false;
};

struct ViewQuery;  // general/general_engine.h

class Table {
 public:
  virtual ~Table() = default;
  const std::vector<ResultColumn>& columns() const { return columns_; }
  // Of the batches that the scan returns.
  std::vector<PhysicalType> TypesOf(const TableScan& scan) const;
  // What a view stands for; nullptr: it is a table.
  virtual const ViewQuery* view() const { return nullptr; }
  // Whether it has begin_snapshot and end_snapshot with their meaning.
  virtual bool is_versioned() const { return false; }
  virtual absl::StatusOr<std::unique_ptr<BatchReader>> Scan(const TableScan& scan) const = 0;
  // The same rows in parts that threads can read at the same time, `most` at most. One where that
  // would not be worth it, or not be right.
  virtual absl::StatusOr<std::vector<std::unique_ptr<BatchReader>>> ScanInParts(
      const TableScan& scan, size_t /*most*/) const {
    std::vector<std::unique_ptr<BatchReader>> parts(1);
    absl::StatusOr<std::unique_ptr<BatchReader>> whole = Scan(scan);
    if (!whole.ok()) {
      return whole.status();
    }
    parts.front() = *std::move(whole);
    return parts;
  }
  // What the scan would do, and did: a line each, for EXPLAIN. Runs it.
  virtual absl::StatusOr<std::vector<std::string>> ExplainScan(const TableScan& /*scan*/) const {
    return std::vector<std::string>();
  }
  // The smallest or largest value of a column where the table knows it without a scan; nullopt: it
  // does not.
  virtual std::optional<Datum> Extreme(size_t /*column*/, bool /*is_max*/) const {
    return std::nullopt;
  }

 protected:
  explicit Table(std::vector<ResultColumn> columns) : columns_(std::move(columns)) {}

 private:
  std::vector<ResultColumn> columns_;
};

using TableRef = std::shared_ptr<const Table>;

}  // namespace varve::sql
