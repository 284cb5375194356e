// DuckDB takes any failure of its probe for a table's inlined deletes, such as a lost connection,
// for "there are none", and remembers that. What it then changes in those files would bring rows
// back.
//
// Thread-safety: as the view.
#pragma once

#include <set>
#include <string>

#include "absl/status/status.h"
#include "catalog/commit_view.h"

namespace varve {

// Returns a violation (violation.h) if the commit deletes from or replaces a data file with inlined
// deletes whose relation is not in `read`, the names of all that the client has read.
absl::Status CheckDeletesWereRead(const CommitView& commit, const std::set<std::string>& read);

}  // namespace varve
