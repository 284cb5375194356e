// Digests of a Parquet file's rows, from the stored bits of their values and without DuckDB.
//
// A digest is a sum over the leaves, each with its field id. It does not depend on names, order,
// encodings, on how a decimal is stored, or on which fields are required. A column that is NULL
// adds nothing, as if the file lacked it. Variants are left out, because each file shreds them in
// its own way.
//
// Thread-safety: free functions. Memory: one page, and 40 bytes for each row of a row group.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "maintenance/worker/parquet_files.h"

namespace varve {

struct DigestedRows {
  int64_t first = 0;  // the position of the first in the file
  std::vector<uint64_t> digests;
  // One for each row, if the file has DuckLake's column.
  std::vector<std::optional<int64_t>> row_ids;
  std::vector<std::optional<int64_t>> snapshots;
};

struct LeafCensus {
  int64_t values = 0;
  int64_t nulls = 0;  // and empty lists
  int64_t stored_bytes = 0;
  bool has_nan = false;
};

struct FileCensus {
  int64_t rows = 0;
  int64_t plain_bytes = 0;               // of the values, without encoding or compression
  bool has_large_int32 = false;          // whose difference to another might not fit into 32 bits
  std::map<int64_t, LeafCensus> leaves;  // by field id
};

// Gives each leaf the type with which DuckDB writes its bits back, and the fields of lists and maps
// DuckDB's names. FailedPrecondition names a column without such a type.
absl::Status AssignExactTypes(const std::string& file, std::vector<ParquetField>* columns);

// Visits each row group. FailedPrecondition: the file is corrupt.
absl::StatusOr<FileCensus> DigestRows(const std::string& file, const ParquetLayout& layout,
                                      absl::FunctionRef<absl::Status(const DigestedRows&)> visit);

}  // namespace varve
