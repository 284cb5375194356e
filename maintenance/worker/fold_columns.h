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

  // Takes the columns that most inputs have, and those of others as long as the job says what a
  // file without them stands for. Returns the inputs that do not fit.
  std::vector<int32_t> Choose(const std::map<int32_t, ParquetLayout>& layouts);

  const std::vector<ParquetField>& fields() const { return fields_; }
  // These require an input that fits. The items of a SELECT from its file:
  std::string SelectList(const ParquetLayout& input) const;
  // What the columns that it lacks add to the digest of each row.
  uint64_t DigestOfMissing(const ParquetLayout& input) const;

 private:
  struct Filler {
    std::string sql;
    uint64_t digest = 0;
  };

  bool TryAdd(const ParquetLayout& input);
  bool CanFill(const ParquetField& column);
  absl::StatusOr<Filler> MakeFiller(const ParquetField& column,
                                    const proto::FoldColumn& stated) const;

  DuckDbConnection* const duckdb_;
  const proto::FoldJob& job_;
  std::vector<ParquetField> fields_;
  std::map<int64_t, Filler> fillers_;  // by id
};

}  // namespace varve
