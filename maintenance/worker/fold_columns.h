// The columns of a fold's outputs, and how each input gives them.
//
// Thread-safety: as the connection. Ownership: borrows the connection and the job.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "interchange/duckdb/duckdb_connection.h"
#include "maintenance/fold.pb.h"
#include "maintenance/worker/parquet_files.h"

namespace varve {

class OutputColumns {
 public:
  OutputColumns(DuckDbConnection* duckdb, const proto::FoldJob* job)
      : duckdb_(duckdb), job_(*job) {}

  // Adds the columns that an input has in its path. Call it before Choose.
  absl::Status ReadPathColumns(int32_t input);

  // Takes the columns that most inputs have, and those of others as long as the job says what a
  // file without them stands for. Returns the inputs that do not fit.
  std::vector<int32_t> Choose(const std::map<int32_t, ParquetLayout>& layouts);

  const std::vector<ParquetField>& fields() const { return fields_; }
  // These require an input that fits. The items of a SELECT from its file:
  std::string SelectList(int32_t input, const ParquetLayout& layout) const;
  // What the columns that its file lacks add to the digest of each row.
  uint64_t DigestOfMissing(int32_t input, const ParquetLayout& layout) const;

 private:
  // The one value of a column in all rows of a file.
  struct Filler {
    ParquetField field;
    std::string sql;
    uint64_t digest = 0;
  };

  // For files all of whose columns were dropped: Parquet needs one.
  void AddAnyFillable();
  bool TryAdd(const std::vector<ParquetField>& input);
  bool CanFill(const ParquetField& column);
  absl::StatusOr<Filler> StageValue(const proto::FoldColumn& stated) const;
  const Filler& FillerOf(int32_t input, int64_t column) const;

  DuckDbConnection* const duckdb_;
  const proto::FoldJob& job_;
  std::vector<ParquetField> fields_;
  std::map<int64_t, Filler> fillers_;                                 // by id
  std::map<std::string, Filler> path_values_;                         // by their description
  std::map<int32_t, std::map<int64_t, const Filler*>> path_columns_;  // by input and id
};

}  // namespace varve
