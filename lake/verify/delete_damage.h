// Deletes that two racing commits have lost or repeated, as far as the catalog shows it. Verify
// reports what is found here, and heal repairs it.
//
// Positions inside delete files are not in the catalog. The evidence is in the counts, in the
// snapshots at which rows begin and end, and in what those snapshots list (commit_history.h).
//
// Thread-safety: free functions. Memory: one table's files.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "catalog/read_view.h"
#include "lake/verify/snapshot_axis.h"

namespace varve {

// The inlined deletes of one data file that were made at snapshots `first` to `last`.
struct InlinedDeleteRange {
  int64_t data_file = 0;
  SnapshotId first = 0;
  SnapshotId last = 0;
  int64_t count = 0;
  std::string key;  // of one of them
};

// They have no effect: their data file had ended, or a merge has erased it.
struct StrandedDeletes {
  InlinedDeleteRange deletes;
  SnapshotId file_end = kNoEnd;  // kNoEnd: the table has no such file
};

// They name positions that the data file's delete file may have, too. DuckDB ignores all deletes
// after a position that it meets twice.
struct RepeatedDeletes {
  enum class Evidence : uint8_t {
    kRace,     // a DELETE wrote the file without seeing them; the rows may differ
    kLikely,   // a flush wrote it, or a DELETE that lost several races
    kCertain,  // a flush took them in
  };
  InlinedDeleteRange deletes;
  int64_t delete_file = 0;
  Evidence evidence = Evidence::kRace;
};

// A rewrite that wrote more rows than its sources have left after their deletes.
struct StaleRewrite {
  SnapshotId snapshot = 0;
  int64_t surplus_rows = 0;
  std::vector<int64_t> sources;
  std::vector<int64_t> outputs;  // not empty
  // Whether the sources can replace the outputs again: nothing has changed the outputs since.
  bool is_reversible = false;
};

struct DeleteDamage {
  int64_t table = 0;
  RelationRef inlined;  // its inlined deletes; nullptr: it has none
  std::vector<StaleRewrite> rewrites;
  std::vector<StrandedDeletes> stranded;  // without those of a stale rewrite's sources
  std::vector<RepeatedDeletes> repeated;
  // Of files that do not exist, where expiry may have removed them: it leaves such rows.
  std::vector<InlinedDeleteRange> orphans;
};

// For messages, on one line.
std::string TextOf(const StrandedDeletes& stranded);
std::string TextOf(const RepeatedDeletes& repeated);
std::string TextOf(const StaleRewrite& rewrite);

// Visits every table that has deletes. Of a dropped table only orphans are looked for.
absl::Status ForEachDeleteDamage(const ReadView& view, const SnapshotAxis& retained,
                                 absl::FunctionRef<absl::Status(const DeleteDamage&)> visit);

}  // namespace varve
