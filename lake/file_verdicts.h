// The files of a table, and what rows of statistics say of them: both ascend by the file's id, so
// they are walked side by side.
//
// Thread-safety: one thread. Ownership: shares columns of ids, and owns copies of others.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <span>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "base/column_batch.h"
#include "lake/id_coverage.h"

namespace varve {

// What a row of statistics says of its file. Of several rows of one file the larger verdict counts.
enum Verdict : uint8_t {
  kSaysNothing = 0,
  kNoMatch = 1,
  kMayMatch = 2,
  kPasses = 3,    // the row is known to satisfy the query's condition on it
  kRepeated = 4,  // it is not the file's first row
};

class FileVerdicts {
 public:
  // Requires: ids ascend, from call to call.
  void AddFiles(std::vector<int64_t> ids);
  // … of all rows of a column of int64, none of them NULL.
  void AddFiles(std::shared_ptr<const ColumnVector> ids);
  void ClearFiles();
  uint64_t num_files() const { return num_files_; }

  // Before the first verdict, and to begin again.
  void Start();
  // The verdicts of rows of statistics: verdicts[i] is that of a row of the file ids[i]. Files that
  // are not there are passed over. Requires: after Start; ids ascend, from call to call, and may
  // repeat.
  void Add(std::span<const int64_t> ids, std::span<const uint8_t> verdicts);

  // Gives kNoMatch for all rows of `ids`, without reading them if it has met these
  // packs before. false: nothing was done, since an id repeats or is NULL, a file among them has
  // no row, or the files are not in shared columns. Requires: as Add; no earlier row has these ids.
  bool TryExclude(const IdPack& ids);

  // The files, ascending, but for those of which every row of statistics, and there is one, says
  // that nothing matches.
  std::vector<int64_t> Remaining() const { return Without(kNoMatch); }
  // Those of them whose verdict is not kPasses.
  std::vector<int64_t> Undecided() const { return Without(kPasses); }
  // Whether a file lies in [first, last]. Requires: as Add.
  bool HasFileIn(int64_t first, int64_t last);

 private:
  // Some of the files.
  struct Chunk {
    std::span<const int64_t> ids;
    std::shared_ptr<const ColumnVector> shared;  // null: `owned_` has the ids
    std::vector<uint8_t> verdicts;               // empty until a row speaks of one
    absl::InlinedVector<IdRange, 2> excluded;    // ascending; their verdicts do not count
  };
  void AddChunk(std::span<const int64_t> ids, std::shared_ptr<const ColumnVector> shared);
  // The files whose verdict is neither this one nor kNoMatch.
  std::vector<int64_t> Without(Verdict other) const;
  static void AppendRemaining(const Chunk& chunk, IdRange range, Verdict other,
                              std::vector<int64_t>* remaining);
  void SkipChunksBefore(int64_t id);
  // Moves to the first file at or behind `id`; false if there is none.
  bool MoveTo(int64_t id);

  std::vector<Chunk> chunks_;
  std::deque<std::vector<int64_t>> owned_;
  size_t num_files_ = 0;
  // No row that comes is of a file before this one.
  size_t chunk_ = 0;
  size_t next_ = 0;  // in the chunk
};

}  // namespace varve
