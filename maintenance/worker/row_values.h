// Whether two stored rows have the same values, whatever columns their files were written with.
//
// Columns that all files store alike are compared by their bits, as in a fold (row_digests.h). The
// others have to be converted or filled in first, and are then compared as text.
//
// Thread-safety: as the connection.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "interchange/duckdb/duckdb_connection.h"
#include "maintenance/fold.pb.h"
#include "maintenance/worker/parquet_files.h"

namespace varve {

using FoldColumns = google::protobuf::RepeatedPtrField<proto::FoldColumn>;

class RowValues {
 public:
  // Borrows all. `layouts` has the inputs whose files are there.
  RowValues(DuckDbConnection* duckdb, const proto::MergeJob* job,
            const std::map<int32_t, ParquetLayout>* layouts)
      : duckdb_(duckdb), job_(*job), layouts_(*layouts) {}

  // The positions of inlined rows that the input's file does not hold exactly. They are compared
  // by their stored text, and equal no row of a file.
  std::set<int64_t>* InexactRowsOf(int32_t input) { return &inexact_rows_[input]; }

  // `pairs` is a query for (row_id, a_input, a_pos, input, pos). Adds those to the table `into`
  // that are equal when both are read with `columns`. Requires: the table `sources` (input, path).
  absl::Status AddEqualPairs(const std::string& pairs, const FoldColumns& columns,
                             std::string_view into) const;

  // Makes the table digests (input, pos, digest) for the rows of a query for (input, pos). Rows of
  // files that are not there get none.
  absl::Status Digest(const std::string& rows, const FoldColumns& columns) const;

 private:
  // The layouts of the inputs, with only the columns that they store alike.
  std::map<int32_t, ParquetLayout> StoredAlike(const std::vector<int32_t>& inputs,
                                               const FoldColumns& columns) const;
  uint64_t DigestOfInexact(int32_t input, int64_t position) const;
  // Adds the rows of the table `wanted` to `digests`.
  absl::Status DigestInput(int32_t input, const ParquetLayout& alike, FoldColumns columns) const;

  DuckDbConnection* const duckdb_;
  const proto::MergeJob& job_;
  const std::map<int32_t, ParquetLayout>& layouts_;
  std::map<int32_t, std::set<int64_t>> inexact_rows_;
};

}  // namespace varve
