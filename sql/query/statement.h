// A statement as its session's caller holds it: parsed, and while it runs.
//
// Thread-safety: that of the session. Ownership: neither may outlive the session.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/column_batch.h"
#include "sql/tables/table.h"
#include "sql/values/pg_type.h"

namespace varve::sql {

// A statement that was parsed and, when it is first asked what it returns, planned.
class Statement {
 public:
  virtual ~Statement() = default;
  virtual std::string_view text() const = 0;
  // Types of $1, $2, …, found out from their use where the client did not say.
  virtual std::span<const Oid> parameters() const = 0;
  virtual std::span<const ResultColumn> columns() const = 0;
  // Rows need not have columns: SELECT FROM t.
  virtual bool returns_rows() const { return !columns().empty(); }
};
using StatementRef = std::shared_ptr<const Statement>;

enum class Delivery : uint8_t {
  kNothing,  // a tag only
  kRows,
  kCopyOut,  // rows as bytes of COPY … TO STDOUT
  kCopyIn,   // takes bytes of COPY … FROM STDIN
};

// A statement at work. Thread-safety: that of its session. Destroying it before Finish gives the
// statement up.
class RunningStatement {
 public:
  virtual ~RunningStatement() = default;
  virtual Delivery delivery() const = 0;
  virtual std::span<const ResultColumn> columns() const = 0;
  // kRows: the next batch; false at the end.
  virtual absl::StatusOr<bool> Next(ColumnBatch* batch) = 0;
  // kCopyOut: appends rows as they go over the wire and where each ends in `bytes`; false at the
  // end.
  virtual absl::StatusOr<bool> NextCopyData(std::string* bytes, std::vector<size_t>* ends) = 0;
  // Before the first NextCopyData: makes that append whole CopyData messages. false: it cannot.
  virtual bool FrameCopyData() { return false; }
  // kCopyOut, kCopyIn: whether the format is binary; its columns are columns().
  virtual bool is_binary_copy() const = 0;
  // kCopyIn: takes bytes, cut anywhere.
  virtual absl::Status Write(std::string_view bytes) = 0;
  // Ends it, whether or not all rows were taken, and returns what PostgreSQL tells of it:
  // "SELECT 3", "INSERT 0 1". Of the last statement of a message: commits first, if the transaction
  // is not the client's own.
  virtual absl::StatusOr<std::string> Finish() = 0;
};

}  // namespace varve::sql
