// The inputs of a row merge, as tables of a worker's database. A place is a position in an input.
//
// Thread-safety: as the connection. Ownership: borrows all, and keeps tables in the connection.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "interchange/duckdb/duckdb_connection.h"
#include "maintenance/fold.pb.h"
#include "maintenance/worker/parquet_files.h"
#include "maintenance/worker/row_values.h"

namespace varve {

// Of a table that pairs two places of a row.
inline constexpr std::string_view kPairColumns =
    " (row_id BIGINT, a_input BIGINT, a_pos BIGINT, input BIGINT, pos BIGINT)";

// Of the places `a` and `z`.
inline constexpr std::string_view kIsSamePlace =
    "(a.pos = z.pos AND (SELECT path FROM sources s WHERE s.input = a.input) = "
    "(SELECT path FROM sources s WHERE s.input = z.input))";

class RowPlaces {
 public:
  RowPlaces(DuckDbConnection* duckdb, const proto::MergeJob* job)
      : duckdb_(duckdb), job_(*job), values_(duckdb, job, &layouts_) {}

  // Makes the tables `sources`, `spans` and `places`, and the macros of row ids.
  absl::Status LoadInputs();
  // Into the table `places`: those rows of an input that meet a condition.
  absl::Status LoadPlaces(int32_t input, const std::string& condition);

  // Null: the file is not there.
  const ParquetLayout* LayoutOf(int32_t input) const;
  const RowValues& values() const { return values_; }

 private:
  DuckDbConnection* const duckdb_;
  const proto::MergeJob& job_;
  std::map<int32_t, ParquetLayout> layouts_;
  RowValues values_;
};

}  // namespace varve
