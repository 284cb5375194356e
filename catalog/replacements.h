// The rows that merges, flushes and repeated deletes have erased, kept where no client sees them.
//
// Such a commit replaces files or inlined rows by files that begin in the past and hold the rows of
// several snapshots. A *replacement* records that for one table, so that the lake at an earlier
// snapshot can be put together from files that hold nothing later. It has two keys in `default`:
//
//   replacement/ | table u64 | last snapshot u64 | first replacing file u64     proto::Replacement
//   erased/      | the same                                                     proto::ErasedRows
//
// A replacement is a hint: a retraction or a release that knows nothing of it may have changed the
// lake since, so its reader checks that the files are still there. A branch has its own, and
// inherits none.
//
// Thread-safety: free functions; those that take a commit need the commit lock.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/row.h"
#include "catalog/commit.h"
#include "catalog/replacements.pb.h"
#include "columnar/encoding/compression.h"
#include "relations/relation_directory.h"
#include "store/store_format.h"

namespace varve {

// Precedes serialized rows that have compressed versions. It is no protobuf tag, so release 0.4,
// which would overlook those, refuses the rows.
inline constexpr char kCompressedRowsMark = '\0';

// Requires: the replacement has a replacing file.
void PutReplacement(Commit* commit, const proto::Replacement& replacement,
                    const proto::ErasedRows& rows);
// The same with the rows serialized.
void PutReplacement(Commit* commit, const proto::Replacement& replacement, std::string rows);
void DropReplacement(Commit* commit, const proto::Replacement& replacement);
// Requires: the commit leads its group.
absl::Status DropAllReplacements(Commit* commit);

// The readers fail with DataLoss if what is stored is malformed.

// By table, the oldest first.
absl::StatusOr<std::vector<proto::Replacement>> ReadReplacements(const StoreSnapshot& store);
// Those of one table that were committed after a snapshot, the oldest first.
absl::StatusOr<std::vector<proto::Replacement>> ReadReplacementsAfter(const StoreSnapshot& store,
                                                                      int64_t table,
                                                                      SnapshotId snapshot);
// No version of the result is compressed. NotFound: the replacement has been dropped.
absl::StatusOr<proto::ErasedRows> ReadErasedRows(const StoreSnapshot& store,
                                                 const proto::Replacement& replacement);

// An entry without versions.
proto::ErasedRelation DescribeErased(const RelationSchema& relation);
void AddErasedVersion(const StoredVersion& version, proto::ErasedRelation* erased);
// The same for a serialized entry, since a flush may have millions.
void AppendErasedVersion(const StoredVersion& version, std::string* erased);
// Appends what AppendErasedVersion has written to a serialized entry, compressed where that helps.
void AppendCompressedVersions(std::string_view versions, Compressor* compressor,
                              std::string* erased);
absl::StatusOr<proto::ErasedRelation> EncodeErasedRows(const RelationSchema& relation,
                                                       std::span<const Row> rows);

struct RowsOfRelation {
  RelationRef relation;  // the id of an inlined table means nothing
  std::vector<Row> rows;
};
absl::StatusOr<std::vector<RowsOfRelation>> DecodeErasedRows(const RelationDirectory& relations,
                                                             const proto::ErasedRows& erased);

}  // namespace varve
