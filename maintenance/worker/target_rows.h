// Finds the rows that one side of a merge ends or brings back in the target, and tells whether the
// target has changed them too.
//
// Thread-safety: as the connection. Ownership: borrows all, and keeps tables in the connection.
#pragma once

#include "absl/status/statusor.h"
#include "interchange/duckdb/duckdb_connection.h"
#include "maintenance/fold.pb.h"
#include "maintenance/worker/row_places.h"

namespace varve {

class TargetRows {
 public:
  TargetRows(DuckDbConnection* duckdb, const proto::MergeJob* job, RowPlaces* places)
      : duckdb_(duckdb), job_(*job), places_(*places) {}

  // Fills `located`, and makes `revived`, `sought`, `live` and `forgotten`. Requires: RowComparison
  // has made `versions`, `ended`, `taken_back` and `new_ids`. The other methods require this one.
  absl::Status Locate();
  absl::Status RemoveAgreedChanges();
  // Whether ids that DuckDB has changed leave open which of the target's rows are meant.
  absl::StatusOr<bool> IsAmbiguous();

 private:
  absl::Status LocateByValues();
  absl::StatusOr<bool> MayConfuseRows();
  absl::StatusOr<bool> MayRepeatRevivedRows();

  DuckDbConnection* const duckdb_;
  const proto::MergeJob& job_;
  RowPlaces& places_;
};

}  // namespace varve
