// The Parquet work of a fold (docs/maintenance.md, "The fold"), in the current directory.
//
// Thread-safety: as the connection. Ownership: borrows the connection, and keeps tables in it.
#pragma once

#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "interchange/duckdb/duckdb_connection.h"
#include "maintenance/fold.pb.h"
#include "maintenance/worker/fold_sources.h"
#include "maintenance/worker/row_checksum.h"

namespace varve {

class FileFold {
 public:
  // `versions`, if any, is a subquery that says which rows of the job's only input are written, and
  // how: (_varve_pos, the row id, the snapshot, _varve_end). Each data file then has the rows of
  // one snapshot and does not store it, so that a merge can renumber it in the catalog alone.
  FileFold(DuckDbConnection* duckdb, proto::FoldJob job, const std::string& versions = "")
      : duckdb_(duckdb),
        job_(std::move(job)),
        versions_(versions),
        sources_(duckdb, &job_, versions, &result_) {}
  FileFold(const FileFold&) = delete;
  FileFold& operator=(const FileFold&) = delete;

  // Writes the outputs, and checks them against the inputs.
  absl::StatusOr<proto::FoldResult> Run();
  // The same result, with the late deletes in the delete files of the live outputs. Each call
  // replaces those of the one before. Requires: Run has succeeded.
  absl::StatusOr<proto::FoldResult> Carry(const proto::FoldCarry& carry);

 private:
  bool is_merge() const { return !versions_.empty(); }
  absl::Status PrepareSort(const std::string& rows);
  std::string SortKeys() const;
  absl::Status WriteLiveFiles(const std::string& rows, const proto::FoldOutput& model);
  absl::Status WriteHistoryFiles(const std::string& rows, const proto::FoldOutput& model);
  absl::Status WriteEachPartition(const std::string& rows);
  absl::Status WriteEachSnapshot(std::string rows);
  absl::Status WriteOnlyDeletes();
  absl::StatusOr<proto::FoldResult> Finish();
  // Reads it as a client would, and gives it its statistics.
  absl::StatusOr<RowChecksum> Inspect(proto::FoldOutput* output) const;
  absl::Status VerifyVariants(const std::string& rows) const;
  absl::Status Verify(const std::string& rows);
  absl::Status WriteVerified(const std::string& rows);
  absl::Status CarryToLiveFiles(const proto::FoldCarry& carry);
  absl::StatusOr<proto::FoldOutput> WriteOutput(const std::string& query, proto::FoldOutput output);
  std::string PathOf(const proto::FoldOutput& output) const;

  DuckDbConnection* const duckdb_;
  const proto::FoldJob job_;
  const std::string versions_;
  proto::FoldResult result_;
  FoldSources sources_;
  CopyOptions options_;
};

}  // namespace varve
