#include "maintenance/fold_commit.h"

#include <algorithm>
#include <cassert>
#include <optional>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "base/status.h"
#include "catalog/commit_view.h"
#include "catalog/retained.h"
#include "catalog/snapshot_counters.h"
#include "catalog/upkeep/deletion_queue.h"
#include "catalog/upkeep/excise.h"
#include "lake/commit_pipeline.h"
#include "lake/definitions.h"
#include "lake/fold_snapshot.h"
#include "lake/guard/guard_mode.h"
#include "lake/protect/released_files.h"
#include "lake/statistics/column_history.h"
#include "maintenance/fold_outputs.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

class FoldStaging {
 public:
  FoldStaging(const FoldCommit* fold, RowTransaction* rows)
      : fold_(*fold), rows_(*rows), lake_(rows->base().state()) {}

  absl::Status Run() {
    VARVE_ASSIGN_OR_RETURN(columns_, ReadColumnHistories(lake_, kBefore, fold_.plan.table));
    VARVE_ASSIGN_OR_RETURN(const SnapshotCounters counters,
                           ReadCounters(rows_.base().state(), rows_.base().last_snapshot()));
    next_file_ = std::max<int64_t>(counters.next_file_id, 0);
    const bool keeps_data_files =
        !fold_.result.outputs().empty() && fold_.result.outputs(0).has_input();
    for (const auto& [number, file] : fold_.inputs.files) {
      VARVE_RETURN_IF_ERROR(EraseDeletes(file));
      if (!keeps_data_files) VARVE_RETURN_IF_ERROR(EraseDataFile(file.data, file.partition));
    }
    for (const InlinedVersion& row : fold_.inputs.inlined_rows) {
      VARVE_RETURN_IF_ERROR(rows_.Delete(fold_.inputs.inlined_relation, {row.handle, row.begin}));
    }
    for (const proto::FoldOutput& output : fold_.result.outputs()) {
      const int64_t id =
          keeps_data_files ? fold_.inputs.files.at(output.input()).data.id : next_file_++;
      if (!keeps_data_files) VARVE_RETURN_IF_ERROR(AddDataFile(id, output));
      if (output.has_deletes()) VARVE_RETURN_IF_ERROR(AddDeleteFile(id, output));
      if (output.has_end()) VARVE_RETURN_IF_ERROR(ExciseIfUnseen(output));
    }
    if (!released_.empty()) VARVE_RETURN_IF_ERROR(released_.UnscheduleNeeded(&rows_));
    return InsertNextSnapshot({.next_file_id = next_file_,
                               .changes_made = ChangesOfFold(fold_.plan.table),
                               .author = std::string(kFoldAuthor),
                               .message = "Fold"},
                              &rows_);
  }

 private:
  static constexpr auto kBefore = CommitView::Side::kBefore;

  RelationRef Relation(RelationId id) const { return rows_.directory()->FindById(id); }

  absl::Status EraseAndSchedule(RelationId relation, const StoredFile& file) {
    VARVE_RETURN_IF_ERROR(released_.NoteDelete(*Relation(relation), {file.handle, file.begin}));
    VARVE_RETURN_IF_ERROR(rows_.Delete(Relation(relation), {file.handle, file.begin}));
    const ScheduledPath path = fold_.directories.ToScheduled(file.path);
    const RelationRef queue = Relation(kFilesScheduledForDeletion);
    const Row row = ScheduledRow(*queue, file.id, path);
    released_.NoteInsert(*queue, row.values());
    return rows_.Insert(queue, row.values());
  }

  absl::Status EraseDeletes(const TableFile& file) {
    for (const StoredFile& deletes : file.delete_files) {
      VARVE_RETURN_IF_ERROR(EraseAndSchedule(kDeleteFile, deletes));
    }
    for (const InlinedDelete& row : file.inlined_deletes) {
      VARVE_RETURN_IF_ERROR(rows_.Delete(rows_.FindRelation(InlinedDeleteName(fold_.plan.table)),
                                         {row.handle, row.begin}));
    }
    return absl::OkStatus();
  }

  // Its rows are keyed by table, a number from 0 to `last`, and file.
  absl::Status EraseParts(RelationId id, int64_t last, int64_t file) {
    const RelationRef relation = Relation(id);
    for (int64_t number = 0; number <= last; ++number) {
      VARVE_RETURN_IF_ERROR(lake_.ForEachRow(
          kBefore, id, {fold_.plan.table, number, file}, VersionSet::kLive,
          [&](const VisitedRow& row) { return rows_.Delete(relation, {row.version().handle}); }));
    }
    return absl::OkStatus();
  }

  absl::Status EraseDataFile(const StoredFile& file, const FilePartition& partition) {
    const int64_t last_key = partition.values.empty() ? -1 : partition.values.rbegin()->first;
    VARVE_RETURN_IF_ERROR(EraseParts(kFilePartitionValue, last_key, file.id));
    for (const RelationId statistics : {kFileColumnStats, kFileVariantStats}) {
      VARVE_RETURN_IF_ERROR(EraseParts(statistics, columns_.rbegin()->first, file.id));
    }
    return EraseAndSchedule(kDataFile, file);
  }

  FilePartition PartitionOf(const proto::FoldOutput& output) const {
    if (fold_.plan.leaves_partition) return {};
    if (!fold_.inputs.files.empty()) return fold_.inputs.files.begin()->second.partition;
    if (!fold_.plan.partitioning.has_value()) return {};
    FilePartition partition{.id = fold_.plan.partitioning->id};
    for (int key = 0; key < output.partition_values_size(); ++key) {
      const proto::FoldValue& value = output.partition_values(key);
      partition.values[key] = value.has_text() ? std::optional(value.text()) : std::nullopt;
    }
    return partition;
  }

  absl::Status AddDataFile(int64_t id, const proto::FoldOutput& output) {
    WrittenFile file = DataFileOf(output, fold_.DataPathOf(output), columns_);
    file.partition = PartitionOf(output);
    return InsertDataFile(fold_.plan.table, id, file, &rows_);
  }

  // The snapshots of a history file, or of its deletes, may have expired already.
  absl::Status ExciseIfUnseen(const proto::FoldOutput& output) {
    const CatalogState& state = *rows_.base().state();
    const int64_t begin =
        std::max(output.data().first_snapshot(), output.deletes().first_snapshot());
    VARVE_ASSIGN_OR_RETURN(const NearestSnapshots nearest,
                           NearestRetained(state, begin, absl::Now()));
    if (state.ref != nullptr || std::cmp_less(nearest.above.value_or(kNoEnd), output.end())) {
      return absl::OkStatus();
    }
    rows_.AddCommitStep([](Commit& commit) {
      NoteExpiredRows(&commit);
      return absl::OkStatus();
    });
    return absl::OkStatus();
  }

  absl::Status AddDeleteFile(int64_t data_file, const proto::FoldOutput& output) {
    return InsertDeleteFile(fold_.plan.table, next_file_++, data_file,
                            DeleteFileOf(output, fold_.DeletePathOf(output)), &rows_);
  }

  const FoldCommit& fold_;
  RowTransaction& rows_;
  const CommitView lake_;
  ColumnHistories columns_;
  ReleasedFiles released_;
  int64_t next_file_ = 0;
};

}  // namespace

absl::Status CommitFold(const Catalog& catalog, const FoldCommit& fold, RowTransaction* rows) {
  assert(!fold.inputs.empty());
  VARVE_RETURN_IF_ERROR(FoldStaging(&fold, rows).Run());
  VARVE_RETURN_IF_ERROR(RunCommitPipeline(
      catalog, {.origin = CommitOrigin::kFold, .guard = GuardMode::kRefuse}, rows));
  return rows->Commit().status();
}

}  // namespace varve
