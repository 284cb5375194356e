// `varve worker`: answers the requests of one job, whose server is at the other end of its standard
// output. It runs DuckDB on users' files and sort expressions, so it limits itself to one thread,
// 1 GB and the job's folder, and ends with its server. Only in builds with SQL.
#pragma once

#include "absl/status/status.h"

namespace varve {

// Returns when the server has gone. FailedPrecondition: no server has started this process.
absl::Status RunWorker();

}  // namespace varve
