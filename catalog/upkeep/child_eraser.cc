#include "catalog/upkeep/child_eraser.h"

#include <algorithm>
#include <cassert>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "base/status.h"
#include "catalog/change_feed.h"
#include "catalog/columnar_tier.h"
#include "catalog/commit_queue.h"
#include "catalog/scan_path.h"
#include "catalog/upkeep/flush.h"
#include "catalog/upkeep/manifest_edits.h"
#include "relations/handle.h"
#include "store/bulk_writes.h"
#include "tiers/memory_source.h"

namespace varve {
namespace {

// About as many take as long as one row that goes alone.
constexpr size_t kRowsOfRangePerRow = 20;

// The rows that one commit erases.
struct ChildStep {
  ColumnVector handles{PhysicalType::kBytes};  // ascending
  HandleRange range;                           // no other row in it is to be erased
  bool is_range = false;                       // it has no other row at all
};

// Is given rows in key order, and forms a step of either one long run or scattered rows.
class ChildStepBuilder {
 public:
  ChildStepBuilder(const ChildErasure* erasure, size_t longest_range, std::string lower)
      : erasure_(*erasure), longest_range_(longest_range), lower_(std::move(lower)) {}

  // false: the step is complete.
  bool Add(std::string_view handle) {
    step_.handles.AppendBytes(handle);
    ++run_;
    if (IsOneRun()) return run_ < longest_range_;
    if (run_ < erasure_.shortest_range) return step_.handles.size() < erasure_.rows_per_step;
    step_.handles.Truncate(step_.handles.size() - std::exchange(run_, 0));  // for the next step
    return false;
  }
  bool PassRow() {
    if (IsRange()) return false;
    run_ = 0;
    lower_.reset();
    return step_.handles.size() < erasure_.rows_per_step;
  }

  // nullopt: there was no row to erase.
  std::optional<ChildStep> Finish() && {
    const ColumnVector& handles = step_.handles;
    if (handles.size() == 0) return std::nullopt;
    step_.is_range = IsRange();
    step_.range = {.lower = lower_.value_or(std::string(handles.bytes(0))),
                   .upper = std::string(handles.bytes(handles.size() - 1)) + '\0'};
    return std::move(step_);
  }

 private:
  bool IsOneRun() const { return run_ == step_.handles.size(); }
  bool IsRange() const { return IsOneRun() && run_ >= erasure_.shortest_range; }

  const ChildErasure& erasure_;
  const size_t longest_range_;
  std::optional<std::string> lower_;  // until a row is passed, so that successive ranges touch
  ChildStep step_;
  size_t run_ = 0;  // the last so many handles are neighbours
};

class ChildEraser {
 public:
  ChildEraser(Catalog* catalog, const ReclaimableChildren* children, const ChildErasure* erasure)
      : catalog_(*catalog),
        relation_(*children->relation),
        table_(children->table),
        files_(children->files),
        erasure_(*erasure),
        request_{.relation = children->relation,
                 .range = HandleRange::OfPrefix(children->table),
                 .columns = {relation_.parent_handle.back()},
                 .read_ahead = false} {}

  absl::StatusOr<bool> Run() {
    if (!catalog_.WaitForMemory().ok()) return false;
    while (true) {
      const std::shared_ptr<const CatalogState> state = catalog_.LatestState();
      if (state->memory == nullptr || !state->columnar->IsComplete(relation_.id)) return false;
      const absl::StatusOr<std::optional<ChildStep>> step = ReadStep(*state);
      if (!step.ok()) return false;  // a damaged or unreachable file
      if (!step->has_value()) return true;
      VARVE_RETURN_IF_ERROR(erasure_.before_step());
      if ((*step)->is_range) VARVE_RETURN_IF_ERROR(FlushForRange(*state, (*step)->range));
      VARVE_ASSIGN_OR_RETURN(const bool is_erased, CommitStep(**step, state->csn));
      if (!is_erased) continue;
      request_.range.lower = (*step)->range.upper;
      erasure_.after_step();
    }
  }

 private:
  // Rows mostly come in the order of their files.
  bool IsOfErasedFile(const Datum& file) {
    if (file.is_null()) return false;
    const int64_t id = file.int64_value();
    if (next_file_ > 0 && files_[next_file_ - 1] >= id) next_file_ = 0;
    while (next_file_ < files_.size() && files_[next_file_] < id) ++next_file_;
    return next_file_ < files_.size() && files_[next_file_] == id;
  }

  absl::StatusOr<std::optional<ChildStep>> ReadStep(const CatalogState& state) {
    // Refs keep each row that main erases.
    const size_t longest = erasure_.rows_per_step * (state.refs->empty() ? kRowsOfRangePerRow : 1);
    ChildStepBuilder builder(&erasure_, longest, request_.range.lower);
    const std::unique_ptr<VersionMerger> tiers = MergeTiers(state, request_);
    VersionMerger::Run run;
    for (bool goes_on = true; goes_on;) {
      VARVE_ASSIGN_OR_RETURN(goes_on, tiers->NextBlock(&run));
      for (size_t row = run.from; goes_on && row < run.to; ++row) {
        if (run.block->is_erased(row)) continue;
        goes_on = IsOfErasedFile(run.block->columns.column(0).at(row))
                      ? builder.Add(HandleOfVersionKey(run.block->keys[row]))
                      : builder.PassRow();
      }
    }
    return std::move(builder).Finish();
  }

  // Ranges apply only to files, in the row store (store/bulk_writes.h) and in the tiers.
  absl::Status FlushForRange(const CatalogState& state, const HandleRange& range) {
    if (!std::exchange(has_flushed_store_, true)) {
      VARVE_RETURN_IF_ERROR(FlushLiveKeys(&catalog_.store(), LiveKey(relation_.id, table_)));
    }
    const ScanRequest request{.relation = request_.relation, .range = range};
    for (const MemorySet* set = state.memory.get(); set != nullptr; set = set->older.get()) {
      const auto memory = set->relations.find(relation_.id);
      if (memory == set->relations.end()) continue;
      VersionBlock rows;
      VARVE_ASSIGN_OR_RETURN(const bool has_rows,
                             MemorySource(memory->second, request, {.csn = state.csn}).Next(&rows));
      if (has_rows) return FlushMemory(catalog_).status();
    }
    return absl::OkStatus();
  }

  bool Outdates(const ChangeRecord& change, const ChildStep& step) const {
    if (!step.range.Contains(change.handle)) return false;
    DecodedHandle handle;
    if (step.is_range || !DecodeHandle(relation_, change.handle, &handle).ok()) return true;
    const auto place = std::ranges::find(relation_.handle, request_.columns[0]);
    const Datum& file = handle.key[static_cast<size_t>(place - relation_.handle.begin())];
    return !file.is_null() && std::ranges::binary_search(files_, file.int64_value());
  }

  // false: a commit after `read_at` has changed its rows.
  absl::StatusOr<bool> CommitStep(const ChildStep& step, Csn read_at) {
    bool is_outdated = false;
    const auto prepare = [&](Commit& commit) -> absl::Status {
      const auto outdates = [&](const ChangeRecord& change) { return Outdates(change, step); };
      VARVE_ASSIGN_OR_RETURN(is_outdated,
                             HasChangeSince(commit.base(), read_at, relation_.id, outdates));
      if (is_outdated) return absl::AbortedError("the rows have changed");
      VARVE_RETURN_IF_ERROR(erasure_.in_step(step.handles.size(), &commit));
      return commit.EraseChildren(relation_, step.handles, step.is_range);
    };
    const absl::Status status = step.is_range
                                    ? CommitWithoutRange(step.range, prepare)
                                    : catalog_.Commit({.prepare = prepare, .leads_group = true});
    if (is_outdated) return false;
    VARVE_RETURN_IF_ERROR(status);
    return true;
  }

  absl::Status CommitWithoutRange(const HandleRange& range, const PrepareCommit& prepare) {
    ColumnarTier& tier = catalog_.columnar_tier();
    const std::lock_guard lock(tier.maintenance_mutex());
    proto::ColumnarManifest manifest = catalog_.LatestState()->columnar->manifest();
    EraseRange(relation_.id, range, &manifest);
    return tier.Install(catalog_, std::move(manifest), {}, prepare);
  }

  Catalog& catalog_;
  const RelationSchema& relation_;
  const std::string_view table_;
  const std::span<const int64_t> files_;
  const ChildErasure& erasure_;
  ScanRequest request_;  // of the rows that are left
  size_t next_file_ = 0;
  bool has_flushed_store_ = false;
};

}  // namespace

absl::StatusOr<bool> EraseChildren(Catalog* catalog, const ReclaimableChildren& children,
                                   const ChildErasure& erasure) {
  assert(children.relation->parent == kDataFile && std::ranges::is_sorted(children.files));
  assert(erasure.rows_per_step > 0 && erasure.shortest_range > 0);
  return ChildEraser(catalog, &children, &erasure).Run();
}

}  // namespace varve
