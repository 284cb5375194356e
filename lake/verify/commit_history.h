// What the remaining snapshots tell of past commits: what each did to a table, and which one wrote
// a file. A file's begin_snapshot does not say that, because clients backdate files.
//
// Thread-safety: immutable once read. Ownership: borrows the view. Memory: 16 bytes a snapshot.
#pragma once

#include <bitset>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/action.h"
#include "catalog/read_view.h"

namespace varve {

// What a snapshot's changes_made lists for one table.
class ListedOperations {
 public:
  ListedOperations() = default;  // the list has expired, or cannot be parsed
  explicit ListedOperations(std::bitset<kNumOperations> listed) : listed_(listed) {}

  bool Has(Operation operation) const {
    return listed_.has_value() && listed_->test(static_cast<size_t>(operation));
  }
  bool MayHave(Operation operation) const { return !listed_.has_value() || Has(operation); }

 private:
  std::optional<std::bitset<kNumOperations>> listed_;
};

class CommitHistory {
 public:
  static absl::StatusOr<CommitHistory> Read(const ReadView& view);

  absl::StatusOr<ListedOperations> Listed(SnapshotId snapshot, int64_t table) const;

  // The snapshot that handed out a file id is one of these; several if some have expired.
  struct Writer {
    SnapshotId earliest = 0;
    SnapshotId latest = kNoEnd;
    bool is_known() const { return earliest == latest; }
  };
  Writer WriterOf(int64_t file_id) const;

 private:
  explicit CommitHistory(const ReadView* view) : view_(view) {}

  const ReadView* view_;
  std::vector<std::pair<SnapshotId, int64_t>> next_file_ids_;  // ascending in both
};

}  // namespace varve
