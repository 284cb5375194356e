// A DuckDB in memory, to which files are attached, with errors as Status.
//
// Values go in and out as integers, texts and bytes; statements cast them to the types they need.
//
// Thread-safety: none. Ownership: a DuckDbRows must not outlive its connection.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "interchange/tables/source.h"

namespace varve {

// What COPY says of the file that it has written.
struct DuckDbCopy {
  uint64_t rows = 0;
  uint64_t bytes = 0;
  uint64_t footer_bytes = 0;
};

class DuckDbConnection {
 public:
  // Errors: FailedPrecondition, which says how to get the library.
  static absl::StatusOr<std::unique_ptr<DuckDbConnection>> Open();
  // Makes this process use DuckDB 2.0 where that is installed. Too late after the first Open.
  static absl::Status PreferNewerRelease();
  ~DuckDbConnection();
  DuckDbConnection(const DuckDbConnection&) = delete;
  DuckDbConnection& operator=(const DuckDbConnection&) = delete;

  // "1.5.6"
  std::string_view version() const;

  // Runs one statement whose rows nobody wants. Errors: Internal with DuckDB's words.
  absl::Status Execute(const std::string& sql);
  // Calls the visitor with every row. Requires: all columns are BIGINT, VARCHAR or BLOB. Errors:
  // those of Execute, and the first one the visitor returns.
  absl::Status Query(const std::string& sql,
                     absl::FunctionRef<absl::Status(std::span<const SourceValue> row)> visitor);
  // Writes the rows of a query to one file. `options`: those of COPY, at least one.
  absl::StatusOr<DuckDbCopy> Copy(const std::string& query, const std::string& file,
                                  const std::string& options);

 private:
  friend class DuckDbRows;
  struct State;
  explicit DuckDbConnection(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

// Rows for DuckDB. Statements read those that were added since Clear from the table varve_rows with
// the columns c0, c1, …
class DuckDbRows {
 public:
  enum class Column : uint8_t { kInteger, kText, kBytes };  // BIGINT, VARCHAR, BLOB

  // One at a time for a connection.
  static absl::StatusOr<std::unique_ptr<DuckDbRows>> Create(DuckDbConnection* connection,
                                                            std::vector<Column> columns);
  ~DuckDbRows();
  DuckDbRows(const DuckDbRows&) = delete;
  DuckDbRows& operator=(const DuckDbRows&) = delete;

  // The values of the next row, each set once, column by column in any order; NULL if it is not.
  // Require: the column's type; text is UTF-8.
  void SetInteger(size_t column, int64_t value);
  void SetBytes(size_t column, std::string_view bytes);
  absl::Status EndRow();

  // Makes all rows visible to statements.
  absl::Status Flush();
  // … and takes them away again.
  absl::Status Clear();
  uint64_t size() const { return size_; }

 private:
  struct State;
  explicit DuckDbRows(std::unique_ptr<State> state);
  absl::Status SendChunk();

  std::unique_ptr<State> state_;
  uint64_t size_ = 0;
};

}  // namespace varve
