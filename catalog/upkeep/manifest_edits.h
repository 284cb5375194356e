// Changes of a manifest that is being put together. What no longer answers for anything is taken
// out by RemoveEmptyFiles at the end.
//
// Thread-safety: free functions.
#pragma once

#include <cstdint>

#include "relations/relation_directory.h"
#include "tiers/columnar.pb.h"
#include "tiers/handle_range.h"

namespace varve {

// Takes a range of a relation away from the L1 files.
void TakeFromL1(RelationId relation, const HandleRange& range, proto::ColumnarManifest* manifest);
// No file answers for the range any more. Requires: its rows are children of expired rows.
void EraseRange(RelationId relation, const HandleRange& range, proto::ColumnarManifest* manifest);

// Takes a relation away from all files.
void RemoveRelation(RelationId relation, proto::ColumnarManifest* manifest);

// … from one file: small relations share files.
void RemoveTable(uint64_t number, RelationId relation, proto::ColumnarManifest* manifest);

// Takes all relations away from a file.
void RemoveFile(uint64_t number, proto::ColumnarManifest* manifest);

// Takes relations that were dropped away from all files, and off the lists.
void RemoveVanished(const RelationDirectory& directory, proto::ColumnarManifest* manifest);

// Takes out tables that answer for nothing, and files without tables.
void RemoveEmptyFiles(proto::ColumnarManifest* manifest);

// Puts the relation on the lists of incomplete and of unreadable ones: the row store answers until
// a repair makes its files anew.
void AddUnreadable(RelationId relation, proto::ColumnarManifest* manifest);
// Takes it off both lists.
void MarkComplete(RelationId relation, proto::ColumnarManifest* manifest);

}  // namespace varve
