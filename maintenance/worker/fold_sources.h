// The inputs that a fold takes, and their rows as SQL.
//
// Thread-safety: as the connection. Ownership: borrows the connection, the job and the result.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "interchange/duckdb/duckdb_connection.h"
#include "maintenance/fold.pb.h"
#include "maintenance/worker/fold_columns.h"
#include "maintenance/worker/parquet_files.h"
#include "maintenance/worker/row_checksum.h"

namespace varve {

class FoldSources {
 public:
  // `versions` is as for FileFold. `result` gets the inputs that are rejected or deferred.
  FoldSources(DuckDbConnection* duckdb, const proto::FoldJob* job, std::string versions,
              proto::FoldResult* result)
      : duckdb_(duckdb),
        job_(*job),
        versions_(std::move(versions)),
        result_(*result),
        columns_(duckdb, job) {}

  // Reads every row of the inputs that the result does not reject already.
  // Requires: the table `ends` of LoadRowEnds.
  absl::Status Choose();

  std::set<int32_t> inputs() const;
  const std::vector<ParquetField>& columns() const { return columns_.fields(); }
  bool is_sorted() const;
  void SkipSort() { skips_sort_ = true; }
  const RowChecksum& checksum() const { return checksum_; }
  // The job's, without the encodings that DuckDB would get wrong for these values.
  CopyOptions SafeCopyOptions() const;

  // The rows of these inputs, with their row id, their snapshot and the _varve_ columns.
  std::string RowsOf(const std::set<int32_t>& inputs) const;

 private:
  void Reject(int32_t input, std::string_view reason);
  void Defer(int32_t input);
  absl::StatusOr<ParquetLayout> ReadLayout(const proto::FoldInput& input) const;
  const proto::FoldDeletes* DeletesOf(int32_t input) const;
  absl::StatusOr<ChecksummedFile> ReadRows(int32_t input) const;
  int64_t MostPlainBytes(const FileCensus& census) const;
  bool OnlyJoinsOthers(int32_t input) const;
  void TakeWhatFits();
  absl::Status LoadInputs() const;

  DuckDbConnection* const duckdb_;
  const proto::FoldJob& job_;
  const std::string versions_;
  proto::FoldResult& result_;
  std::map<int32_t, ParquetLayout> layouts_;  // of the inputs that are taken
  OutputColumns columns_;
  RowChecksum checksum_;
  bool has_large_int32_ = false;
  bool skips_sort_ = false;
};

}  // namespace varve
