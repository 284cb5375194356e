// What one side of a merge has made of a table's rows, and where the target has the rows that it
// ends (docs/decisions/0034-merge.md). Rows are followed by the ids that they have or get there.
// One that moves to another file with the same values has not changed. DuckDB's merge of a sorted
// table makes rows exchange their ids; they are then followed by their values.
//
// Thread-safety: as the connection. Ownership: borrows all, and keeps tables in the connection.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "interchange/duckdb/duckdb_connection.h"
#include "maintenance/fold.pb.h"
#include "maintenance/worker/parquet_files.h"
#include "maintenance/worker/row_places.h"
#include "maintenance/worker/target_rows.h"

namespace varve {

class RowComparison {
 public:
  RowComparison(DuckDbConnection* duckdb, const proto::MergeJob* job)
      : duckdb_(duckdb), job_(*job), places_(duckdb, job), target_(duckdb, job, &places_) {}

  // Fills in the counts, `unlocated` and the conflicts. If the changes are to be written, returns
  // true and leaves these tables, with the target's numbers:
  //   own (input, pos, has_new_id, row_id, since, until)  the versions that the side adds
  //   cuts (input, pos, snapshot)                         the rows of the target that end
  //   spans                                               see LoadDeleteSpans
  absl::StatusOr<bool> Run(proto::MergeResult* result);

  // Null: the file is not there.
  const ParquetLayout* LayoutOf(int32_t input) const { return places_.LayoutOf(input); }

 private:
  absl::Status LoadTwins();
  absl::Status FindStoredVersions();
  absl::Status RenumberShuffledRows();
  absl::Status CountByValues(proto::MergeResult* result);
  absl::Status FindMoves();
  absl::Status JoinEqualVersions();
  absl::Status Count(proto::MergeResult* result);
  absl::Status Renumber();

  DuckDbConnection* const duckdb_;
  const proto::MergeJob& job_;
  RowPlaces places_;
  TargetRows target_;
};

}  // namespace varve
