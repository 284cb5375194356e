// Which files of a table are folded together, and what is left alone (docs/maintenance.md).
//
// Thread-safety: as the view.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "catalog/catalog.h"
#include "catalog/name_index.h"
#include "catalog/upkeep/file_paths.h"
#include "maintenance/fold.pb.h"
#include "maintenance/policy.h"
#include "maintenance/table_files.h"
#include "maintenance/table_residue.h"
#include "mvcc/retention.h"

namespace varve {

struct TablePartitioning {
  int64_t id = 0;
  SnapshotId begin = 0;
  std::vector<proto::FoldPartitionKey> keys;
};

// The inputs of one job, which have the same partition and fitting columns (column_changes.h).
struct FoldPlan {
  int64_t table = 0;
  std::optional<int64_t> schema;
  std::vector<int64_t> files;
  std::optional<InlinedRows> inlined;
  bool only_deletes = false;      // the data files stay, and each gets one delete file
  bool is_scheduled = false;      // it yields to long transactions of writers
  bool erases = false;            // each input is written again, also an ended file
  bool leaves_partition = false;  // a column of its key is left out, and so are value and folder
  std::optional<SnapshotId> cut;
  std::optional<TablePartitioning> partitioning;  // by which `inlined`, the only input, is split
  TablePolicy policy;

  size_t inputs() const { return files.size() + (inlined.has_value() ? 1 : 0); }
  // The job writes a delete file again as it was at `cut`, and changes no row of the lake.
  bool recreates_deletes() const { return only_deletes && cut.has_value(); }
};

struct TableHealth {
  TableName table;
  bool is_paused = false;
  int64_t files = 0;  // live data files
  int64_t small_files = 0;
  int64_t bytes = 0;
  int64_t deleted_rows = 0;  // in live files
  int64_t inlined_rows = 0;
  int64_t inlined_deletes = 0;
  std::vector<FoldPlan> jobs;
  std::string skipped;  // what is left alone, and why
};

class FoldPlanner {
 public:
  enum class Urgency : uint8_t {
    kScheduled,  // work waits until enough of it has piled up; pauses and failures count
    kNow,
  };

  static absl::StatusOr<FoldPlanner> Open(const Catalog* catalog, ReadView view, Urgency urgency,
                                          absl::Time now);

  absl::StatusOr<TableHealth> Survey(const TableName& table) const;
  // The jobs after which the table, which may be dropped, has files that hold the snapshot and
  // nothing later (lake/revived_files.h). FailedPrecondition says what cannot be folded.
  absl::StatusOr<std::vector<FoldPlan>> PlanCut(int64_t table, SnapshotId snapshot) const;
  // The jobs that write these inputs again, whatever the thresholds and `auto_compact` say.
  absl::StatusOr<TableHealth> PlanErasure(const TableName& table,
                                          const TableResidue& residue) const;

 private:
  FoldPlanner(const Catalog* catalog, ReadView view, Urgency urgency, absl::Time now)
      : catalog_(catalog), view_(std::move(view)), urgency_(urgency), now_(now) {}

  // Jobs are smaller than the policy asks where the workers' limits say so.
  FoldPlan ModelJob(const TableName& table, const TablePolicy& policy) const;
  absl::StatusOr<bool> IsDue(const InlinedRows& inlined) const;
  absl::StatusOr<std::optional<TablePartitioning>> ReadPartitioning(int64_t table) const;
  absl::StatusOr<bool> DeletesSpan(const TableFile& file, int64_t table, SnapshotId snapshot) const;

  const Catalog* catalog_;
  ReadView view_;
  Urgency urgency_;
  absl::Time now_;
  LakeOptions options_;
  TableDirectories directories_;
  std::shared_ptr<const RetainedSnapshots> retained_;
};

// Of a table, of the tables of a schema, or (empty) of all. NotFound.
absl::StatusOr<std::vector<TableHealth>> SurveyTables(const Catalog& catalog, std::string_view name,
                                                      FoldPlanner::Urgency urgency, absl::Time now);

}  // namespace varve
