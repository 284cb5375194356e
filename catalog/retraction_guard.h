// Refuses two commits that a retraction (lake/retract/) has made harmful while they were under way,
// and in which DuckLake's clients see no conflict:
//
//   a flush   erases the inlined rows of every table, also where it saw none and so wrote no file
//   a rename  adds a version of a table that never was, without columns: no client loads that lake
//
// A catalog in which nothing was ever retracted takes both, as PostgreSQL does.
//
// Thread-safety: as Commit.
#pragma once

#include "absl/status/status.h"
#include "catalog/commit.h"
#include "catalog/row_changes.h"

namespace varve {

void NoteRetraction(Commit* commit);

// Aborted: the rows make a snapshot that does one of the two.
absl::Status CheckAgainstRetractions(const RowChanges& rows, const Commit& commit);

}  // namespace varve
