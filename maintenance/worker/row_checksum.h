// The checksum by which a fold compares its outputs with its inputs: over the rows that a retained
// snapshot shows, each with the bits of its values, its id, its begin and its end.
//
// DuckDB, which writes the outputs, only reads the delete files here.
//
// Thread-safety: as the connection.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "interchange/duckdb/duckdb_connection.h"
#include "maintenance/worker/parquet_files.h"
#include "maintenance/worker/row_digests.h"

namespace varve {

struct RowChecksum {
  int64_t rows = 0;
  uint64_t sum = 0;

  RowChecksum& operator+=(const RowChecksum& other) {
    rows += other.rows;
    sum += other.sum;
    return *this;
  }
  friend bool operator==(const RowChecksum&, const RowChecksum&) = default;
};

// What the catalog says, or will say, of a file's rows.
struct RowLifetimes {
  int64_t begin = 0;
  int64_t partial_max = 0;
  std::optional<int64_t> row_id_start;
  std::optional<int64_t> end;
  std::string deletes;  // a subquery for (position, snapshot); empty: there are none
  // If not empty, it replaces all of the above: a subquery for (position, row id, begin, end).
  std::string versions;
  int64_t oldest_snapshot = 0;      // rows that end by then do not count
  std::map<int64_t, int64_t> gaps;  // ends by begins; nor do rows that live within one
};

struct ChecksummedFile {
  RowChecksum checksum;
  FileCensus census;
};

// `missing` is added to each row's digest. FailedPrecondition: the file is corrupt.
absl::StatusOr<ChecksummedFile> ChecksumRows(DuckDbConnection* duckdb, const std::string& file,
                                             const ParquetLayout& layout,
                                             const RowLifetimes& lifetimes, uint64_t missing = 0);

}  // namespace varve
