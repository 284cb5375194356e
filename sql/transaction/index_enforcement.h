// Subjects merges and restores to the unique indexes of their lake (unique_keys.cc).
//
// Thread-safety: call it before any other thread starts.
#pragma once

namespace varve::sql {

void EnforceUniqueIndexesInAllCommits();

}  // namespace varve::sql
