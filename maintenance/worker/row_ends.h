// The snapshot at which each deleted row of a fold's inputs ends, from delete files, their earlier
// versions and inlined deletes.
//
// Thread-safety: as the connection.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "interchange/duckdb/duckdb_connection.h"
#include "maintenance/fold.pb.h"

namespace varve {

using RejectedInputs = std::map<int32_t, std::string>;  // with the reason

inline constexpr int64_t kNeverEnds = std::numeric_limits<int64_t>::max();

// Makes the table spans (input, pos, since, until, is_inlined): when a position is deleted. Returns
// the inputs with a delete file that cannot be read.
absl::StatusOr<RejectedInputs> LoadDeleteSpans(
    DuckDbConnection* duckdb,
    const google::protobuf::RepeatedPtrField<proto::FoldDeletes>& deletes);

// Makes the table `table` (input, pos, snapshot). Returns the inputs for which one snapshot does
// not describe a row: it is back at a snapshot after `oldest`, or a delete file cannot be read.
absl::StatusOr<RejectedInputs> LoadRowEnds(
    DuckDbConnection* duckdb, const google::protobuf::RepeatedPtrField<proto::FoldDeletes>& deletes,
    int64_t oldest, std::string_view table);

// The result has only positions and snapshots. FailedPrecondition: LoadRowEnds rejects the input.
absl::StatusOr<proto::FoldDeletes> ListDeletes(DuckDbConnection* duckdb,
                                               const proto::ListDeletesJob& job);

}  // namespace varve
