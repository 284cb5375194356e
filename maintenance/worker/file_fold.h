// The Parquet work of a fold (docs/maintenance.md, "The fold"), in the current directory.
//
// Thread-safety: as the connection. Ownership: borrows the connection, and keeps tables in it.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "interchange/duckdb/duckdb_connection.h"
#include "maintenance/fold.pb.h"
#include "maintenance/worker/parquet_files.h"

namespace varve {

class FileFold {
 public:
  // `versions`, if any, is a subquery that says which rows of the job's only input are written, and
  // how: (_varve_pos, the row id, the snapshot, _varve_end).
  FileFold(DuckDbConnection* duckdb, proto::FoldJob job, std::string versions = "")
      : duckdb_(duckdb), job_(std::move(job)), versions_(std::move(versions)) {}

  // Writes the outputs, and checks them against the inputs.
  absl::StatusOr<proto::FoldResult> Run();
  // The same result, with the late deletes in the delete files of the live outputs. Each call
  // replaces those of the one before. Requires: Run has succeeded.
  absl::StatusOr<proto::FoldResult> Carry(const proto::FoldCarry& carry);

 private:
  void Reject(int32_t input, std::string_view reason);
  void ChooseInputs();
  absl::Status LoadInputs();
  // The rows of these inputs, with their row id, their snapshot and the _varve_ columns.
  std::string RowsOf(const std::set<int32_t>& inputs) const;
  std::string SortKeys() const;
  absl::Status WriteLiveFiles(const std::string& rows, const proto::FoldOutput& model);
  absl::Status WriteHistoryFiles(const std::string& rows, const proto::FoldOutput& model);
  absl::Status WriteOnlyDeletes();
  absl::StatusOr<proto::FoldResult> Finish();
  absl::Status Verify(const std::string& rows);
  absl::Status CarryToLiveFiles(const proto::FoldCarry& carry);
  absl::StatusOr<proto::FoldOutput> WriteOutput(const std::string& query, proto::FoldOutput output);
  std::string PathOf(const proto::FoldOutput& output) const;

  DuckDbConnection* const duckdb_;
  const proto::FoldJob job_;
  const std::string versions_;
  std::map<int32_t, ParquetLayout> layouts_;  // of the inputs that are used
  std::vector<ParquetField> columns_;         // of all of them
  proto::FoldResult result_;
};

}  // namespace varve
