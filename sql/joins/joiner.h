// Joins each batch of the first source with the others, and makes the result of those rows.
//
// Thread-safety: a free function. Ownership: the reader takes the run, and so borrows its plan.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "sql/joins/join_run.h"
#include "sql/joins/source_loader.h"

namespace varve::sql {

// Unimplemented: an expression fails, or the rows are too many. Requires: the plan is complete.
absl::StatusOr<std::unique_ptr<BatchReader>> JoinSources(std::unique_ptr<JoinRun> run,
                                                         LoadedSources loaded);

}  // namespace varve::sql
