// The `changes` family: what each commit did, row by row, in csn order.
//
// One entry holds changes of one relation in one commit; large ones are cut into chunks. An entry's
// value is a sequence of records:
//
//   kind u8 | handle length varint | handle | begin varint | image | pre-image
//
//   kind                            image
//   1 insert, 2 update              end + 1 varint (0: none) | payload length varint | payload
//   3 erase                         nothing
//   4 the relation is dropped       nothing (handle empty, begin 0)
//   5 the commit itself             nothing (handle empty; begin: the last snapshot with the
//                                   commit)
//
// The image is the whole version after the commit. Records of kind 2 and 3 with 128 added have a
// pre-image, the whole version before the commit:
//
//   csn varint of the commit that wrote it | end + 1 varint | payload length + 1 varint | payload
//
// A payload length of 0 there says that the payload is the image's. A MemRowSet that has not got
// the version begins with the pre-image (tiers/), and a retraction puts it back (lake/retract/).
// Older programs left it out where memory had the version. A row that is erased by its key alone
// has an empty one with the commit's own csn, which no reader sees.
//
// The two highest bits of a chunk's number give its ChunkRole. A program that ignores them reads
// the same rows, so they need no format version.
//
// Each commit's entries begin with its own, under relation number 0, even if it changed no row: so
// it can be told of any csn which snapshot was the last then. A bulk load writes that entry alone.
//
// Thread-safety: none.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "mvcc/visibility.h"
#include "store/store_format.h"
#include "store/version_group.h"

namespace varve {

enum class ChangeKind : uint8_t {
  kInsert = 1,
  kUpdate = 2,
  kErase = 3,
  kDropRelation = 4,
  kCommit = 5,
};

enum class ChunkRole : uint8_t {
  kRows,
  // Of a RangeEnd (catalog/range_end.h): its first row, in the commit that makes it, and the other
  // rows, in the commits that write them.
  kRangeEndHead,
  kRangeEndRest,
  // Rows that the commit's manifest takes out of the columnar files, and that memory has not got.
  kErasedRange,
};
inline constexpr int kChunkRoleShift = 30;
constexpr ChunkRole RoleOfChunk(uint32_t chunk) {
  return static_cast<ChunkRole>(chunk >> kChunkRoleShift);
}
constexpr uint32_t FirstChunkOf(ChunkRole role) {
  return static_cast<uint32_t>(role) << kChunkRoleShift;
}

// The relation number of the entry of a commit itself.
inline constexpr RelationId kCommitEntry = 0;

// A version as it was before a change.
struct PreImage {
  Csn csn = 0;  // of the commit that wrote it
  SnapshotId end = kNoEnd;
  std::string_view payload;
};

struct ChangeRecord {
  ChangeKind kind = ChangeKind::kInsert;
  std::string_view handle;
  SnapshotId begin = 0;
  SnapshotId end = kNoEnd;
  std::string_view payload;
  std::optional<PreImage> before;
};

// Collects the records of one commit.
class ChangeRecorder {
 public:
  // For the records that follow.
  void SetRole(ChunkRole role) { role_ = role; }
  // With its pre-image, if the store has the version.
  void Record(const VersionGroup& group, const GroupVersion& version);
  // A version is there now, or is another one than it was; `handle` with its ordinal. `before`
  // null: without a pre-image.
  void RecordImage(ChangeKind kind, RelationId relation, std::string_view handle,
                   const SnapshotInterval& interval, std::string_view payload,
                   const PreImage* before);
  void RecordEnd(RelationId relation, const StoredVersion& version, SnapshotId end);
  // A stored version is erased; `handle` with its ordinal. `before` null: without a pre-image.
  void RecordErase(RelationId relation, std::string_view handle, SnapshotId begin,
                   const PreImage* before);
  void DropRelation(RelationId relation);
  // The entries to write: keys of the `changes` family with their values, in key order.
  // `last_snapshot`: the last one with the commit.
  std::vector<std::pair<std::string, std::string>> Finish(Csn csn, SnapshotId last_snapshot);

 private:
  std::string* Open(RelationId relation);
  ChunkRole role_ = ChunkRole::kRows;
  std::map<std::pair<RelationId, ChunkRole>, std::vector<std::string>> chunks_;
};

// Appends the record of a live version that gets an end.
void AppendEndRecord(const StoredVersion& version, SnapshotId end, std::string* out);

// The value of a commit's own entry.
std::string CommitEntry(SnapshotId last_snapshot);

// Reads the records of an entry's value. DataLoss when malformed. The records borrow from `value`.
absl::StatusOr<std::vector<ChangeRecord>> ParseChanges(std::string_view value);

}  // namespace varve
