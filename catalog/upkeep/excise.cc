#include "catalog/upkeep/excise.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cassert>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "base/failpoint.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/commit_listener.h"
#include "catalog/commit_queue.h"
#include "catalog/conflict_history.h"
#include "catalog/lake_version.h"
#include "catalog/pins.h"
#include "catalog/restore_guard.h"
#include "catalog/retained.h"
#include "catalog/retention.pb.h"
#include "catalog/upkeep/child_eraser.h"
#include "catalog/upkeep/deferred_work.h"
#include "catalog/upkeep/deletion_queue.h"
#include "catalog/upkeep/file_paths.h"
#include "catalog/upkeep/named_files.h"
#include "catalog/upkeep/prune_replacements.h"
#include "catalog/view_registry.h"

namespace varve {
namespace {

constexpr std::string_view kExciseKey = "excise";
// The csn of the last expiry that has left its rows to an excision.
constexpr std::string_view kExpiredRowsKey = "expired_rows";

// How often an excision begins anew because the change feed was truncated under it.
constexpr int kMaxRestarts = 3;

absl::StatusOr<std::optional<proto::ExciseProgress>> ParseProgress(
    const std::optional<std::string>& text, const std::string& path) {
  if (!text.has_value()) {
    return std::nullopt;
  }
  proto::ExciseProgress progress;
  if (!progress.ParseFromString(*text)) {
    return absl::DataLossError(
        StrCat("catalog ", path, ": the record of the excision under way cannot be read"));
  }
  return progress;
}

ExciseResult ToResult(const proto::ExciseProgress& progress) {
  ExciseResult result{.steps = progress.steps(),
                      .scheduled_files = progress.scheduled_files(),
                      .shared_files = progress.shared_files(),
                      .lost_files = progress.lost_files(),
                      .foreign_files = progress.foreign_files(),
                      .resumed = progress.resumed_by_size() > 0};
  for (const proto::RowCount& count : progress.rows()) {
    result.rows[count.relation()] += count.rows();
  }
  return result;
}

void AddRows(const RowCounts& counts, proto::ExciseProgress* progress) {
  RowCounts sum = counts;
  for (const proto::RowCount& count : progress->rows()) {
    sum[count.relation()] += count.rows();
  }
  progress->clear_rows();
  for (const auto& [relation, rows] : sum) {
    proto::RowCount* const count = progress->add_rows();
    count->set_relation(relation);
    count->set_rows(rows);
  }
}

void CountSnapshot(SnapshotId snapshot, proto::ExciseProgress* progress) {
  progress->set_first_snapshot(progress->has_first_snapshot()
                                   ? std::min<SnapshotId>(progress->first_snapshot(), snapshot)
                                   : snapshot);
  progress->set_last_snapshot(progress->has_last_snapshot()
                                  ? std::max<SnapshotId>(progress->last_snapshot(), snapshot)
                                  : snapshot);
}

std::string Counted(uint64_t n, std::string_view what) {
  return StrCat(n, " ", what, n == 1 ? "" : "s");
}

struct RunningExcisions : CommitListener {
  std::atomic<int> count = 0;
  std::atomic<bool> follows_expiry = false;
};

// A row the walk found, until a step erases it.
struct Victim {
  RelationRef relation;
  std::string handle;
  SnapshotId begin = 0;
  SnapshotId end = kNoEnd;
  bool whole_relation = false;
  uint64_t rows = 1;
  // Data and delete files: the id, and the whole path where it could be composed.
  bool is_file = false;
  int64_t file_id = 0;
  std::optional<std::string> path;
};

class ExciseRun {
 public:
  ExciseRun(Catalog* catalog, const ExciseOptions& options, absl::Time now)
      : catalog_(catalog), options_(options), now_(now), actor_(ThisActor()) {}

  // One pass over what is reclaimable now.
  absl::Status Pass();
  // Writes the audit entry.
  absl::StatusOr<ExciseResult> Close();

  uint64_t rows() const { return rows_; }
  // Whether the pass has failed only because it must begin anew.
  bool is_outdated() const { return is_outdated_; }

 private:
  absl::Status Add(const ReclaimableRow& row);
  absl::StatusOr<bool> TakeChildren(const ReclaimableChildren& children);
  absl::Status BeginStep();
  absl::Status Step();
  void EndStep();
  // `erased`: what the caller erases in this commit, besides the victims.
  absl::Status PrepareStep(Commit* commit, RowCounts erased = {});
  absl::StatusOr<proto::ExciseProgress> LoadProgress(const Commit& commit);
  absl::Status EraseOne(const Victim& victim, Commit* commit, RowCounts* erased_rows,
                        proto::ExciseProgress* progress);
  absl::Status ScheduleFile(const Victim& victim, Commit* commit, proto::ExciseProgress* progress);

  Catalog* catalog_;
  const ExciseOptions& options_;
  const absl::Time now_;
  const std::string actor_;

  std::optional<PathsInUse> paths_;
  std::optional<FileRowReader> data_files_;
  std::optional<FileRowReader> delete_files_;
  std::vector<Victim> victims_;
  uint64_t weight_ = 0;  // of victims_: rows erased and written
  uint64_t unit_ = 0;    // of the last of them
  uint64_t step_rows_ = 0;
  uint64_t rows_ = 0;  // erased by this run
  uint64_t versions_ = 0;
  bool stepped_ = false;
  Csn walked_ = 0;  // the state of the pass
  bool is_outdated_ = false;
};

absl::Status ExciseRun::Pass() {
  is_outdated_ = false;
  // What has expired holds nothing from here on, whatever clocks do.
  if (HasExpiredLeases(*catalog_->LatestState()->pins, now_)) {
    VARVE_RETURN_IF_ERROR(catalog_->Commit({.prepare = [&](Commit& commit) {
      DropExpiredLeases(&commit, now_);
      return absl::OkStatus();
    }}));
  }
  std::shared_ptr<const CatalogState> state;
  do {
    VARVE_RETURN_IF_ERROR(varve::Finish(DeferredWork::kDrops, catalog_, {.stop = options_.stop}));
    state = catalog_->LatestState();
  } while (!HasSettledRows(*state));
  VARVE_ASSIGN_OR_RETURN(const RetainedSnapshots retained, RetainedOf(*catalog_, *state, now_));
  VARVE_ASSIGN_OR_RETURN(paths_, PathsInUse::Find(state, retained));
  // The walk reads the row store, and must not keep flushed MemRowSets alive.
  state = WithMemory(*state, nullptr);
  walked_ = state->csn;
  data_files_.emplace(state->directory->FindById(kDataFile));
  delete_files_.emplace(state->directory->FindById(kDeleteFile));
  victims_.clear();
  weight_ = 0;
  const auto note_progress = [&](uint64_t versions) {
    versions_ = versions;
    if (options_.on_progress != nullptr) options_.on_progress(rows_, versions_);
  };
  VARVE_RETURN_IF_ERROR(
      ForEachReclaimable({.state = state,
                          .sets = {&retained, 1},
                          .on_progress = note_progress,
                          .stop = options_.stop,
                          .take_children = std::bind_front(&ExciseRun::TakeChildren, this)},
                         std::bind_front(&ExciseRun::Add, this)));
  if (!victims_.empty()) VARVE_RETURN_IF_ERROR(Step());
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> expiry,
                         state->GetDefault(kExpiredRowsKey));
  if (!expiry.has_value()) return absl::OkStatus();
  return catalog_->Commit({.prepare = [&](Commit& commit) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const auto last_expiry, commit.GetDefault(kExpiredRowsKey));
    if (last_expiry == expiry) commit.PutDefault(std::string(kExpiredRowsKey), std::nullopt);
    return absl::OkStatus();
  }});
}

absl::Status ExciseRun::Add(const ReclaimableRow& row) {
  if (weight_ >= options_.rows_per_step && (row.unit == 0 || row.unit != unit_)) {
    VARVE_RETURN_IF_ERROR(Step());
  }
  unit_ = row.unit;
  Victim victim{.relation = row.relation,
                .handle = std::string(row.handle),
                .begin = row.begin,
                .end = row.end,
                .whole_relation = row.whole_relation,
                .rows = row.rows};
  if (row.relation->id == kDataFile || row.relation->id == kDeleteFile) {
    FileRowReader& reader = row.relation->id == kDataFile ? *data_files_ : *delete_files_;
    VARVE_ASSIGN_OR_RETURN(const FileRowReader::File file, reader.Read(row));
    victim.is_file = true;
    victim.file_id = file.id;
    victim.path = paths_->directories().Resolve(file.table_id, file.path, file.is_relative);
  }
  // Dropping a relation costs no more than erasing a row, however many it has.
  weight_ += victim.is_file ? 2 : 1;
  victims_.push_back(std::move(victim));
  return absl::OkStatus();
}

absl::StatusOr<bool> ExciseRun::TakeChildren(const ReclaimableChildren& children) {
  // Every range costs a commit, and an entry in the manifest until the next compaction.
  constexpr size_t kShortestRangePerFile = 8;
  if (children.files.empty() || children.files.size() < options_.many_files ||
      catalog_->main() != nullptr) {
    return false;
  }
  if (!victims_.empty()) VARVE_RETURN_IF_ERROR(Step());
  const auto count = [&](size_t rows, Commit* commit) {
    return PrepareStep(commit, {{children.relation->name, rows}});
  };
  return EraseChildren(
      catalog_, children,
      {.rows_per_step = options_.rows_per_step,
       .shortest_range = std::max<size_t>(kShortestRangePerFile * options_.many_files, 2),
       .before_step = std::bind_front(&ExciseRun::BeginStep, this),
       .in_step = count,
       .after_step = std::bind_front(&ExciseRun::EndStep, this)});
}

absl::Status ExciseRun::BeginStep() {
  if (stepped_) {
    VARVE_FAILPOINT("excise/between_steps");
    if (options_.stop != nullptr && options_.stop()) {
      return absl::CancelledError("stopped");
    }
  }
  VARVE_FAILPOINT("excise/before_step");
  // Most of what has come since, outside the lock.
  return paths_->CatchUp(catalog_->LatestState());
}

absl::Status ExciseRun::Step() {
  VARVE_RETURN_IF_ERROR(BeginStep());
  VARVE_RETURN_IF_ERROR(catalog_->Commit(
      {.prepare = [&](Commit& commit) { return PrepareStep(&commit); }, .reads_widely = true}));
  EndStep();
  return absl::OkStatus();
}

void ExciseRun::EndStep() {
  stepped_ = true;
  rows_ += step_rows_;
  victims_.clear();
  weight_ = 0;
  if (options_.on_progress != nullptr) {
    options_.on_progress(rows_, versions_);
  }
}

absl::StatusOr<proto::ExciseProgress> ExciseRun::LoadProgress(const Commit& commit) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> text, commit.GetDefault(kExciseKey));
  VARVE_ASSIGN_OR_RETURN(std::optional<proto::ExciseProgress> progress,
                         ParseProgress(text, catalog_->path()));
  if (!progress.has_value()) {
    progress.emplace();
    progress->set_started(absl::ToUnixMicros(now_));
    progress->set_actor(actor_);
  } else if (!stepped_) {
    progress->add_resumed_by(actor_);
  }
  return *std::move(progress);
}

absl::Status ExciseRun::PrepareStep(Commit* commit, RowCounts erased) {
  // A retraction, or the merge of a branch's undrop, may have revived what the walk has found.
  VARVE_ASSIGN_OR_RETURN(is_outdated_, HasRestoredSince(*commit, walked_));
  if (is_outdated_) return absl::AbortedError("a restore has committed during the excision");
  VARVE_RETURN_IF_ERROR(paths_->CatchUp(commit->base_state()));
  VARVE_ASSIGN_OR_RETURN(proto::ExciseProgress progress, LoadProgress(*commit));
  for (const Victim& victim : victims_) {
    VARVE_RETURN_IF_ERROR(EraseOne(victim, commit, &erased, &progress));
  }
  AddRows(erased, &progress);
  step_rows_ = TotalRows(erased);
  progress.set_steps(progress.steps() + 1);
  commit->PutDefault(std::string(kExciseKey), progress.SerializeAsString());
  return absl::OkStatus();
}

absl::Status ExciseRun::EraseOne(const Victim& victim, Commit* commit, RowCounts* erased_rows,
                                 proto::ExciseProgress* progress) {
  if (victim.relation->id == kSnapshotChanges && IsHeldForConflicts(*catalog_, victim.begin)) {
    return absl::OkStatus();
  }
  if (victim.whole_relation) {
    const absl::Status status = commit->DropRelation(victim.relation->name);
    if (absl::IsNotFound(status)) {
      return absl::OkStatus();
    }
    VARVE_RETURN_IF_ERROR(status);
  } else {
    VARVE_ASSIGN_OR_RETURN(const bool erased, commit->EraseStored(victim.relation, victim.handle,
                                                                  victim.begin, victim.end));
    if (!erased) {
      return absl::OkStatus();
    }
  }
  if (victim.rows > 0) {  // not for the relation of a table that never had inlined rows
    (*erased_rows)[victim.relation->name] += victim.rows;
  }
  if (victim.relation->id == kSnapshot) {
    CountSnapshot(victim.begin, progress);
  }
  return victim.is_file ? ScheduleFile(victim, commit, progress) : absl::OkStatus();
}

absl::Status ExciseRun::ScheduleFile(const Victim& victim, Commit* commit,
                                     proto::ExciseProgress* progress) {
  if (!victim.path.has_value()) {
    progress->set_lost_files(progress->lost_files() + 1);
    return absl::OkStatus();
  }
  if (!paths_->Take(*victim.path)) {
    progress->set_shared_files(progress->shared_files() + 1);
    return absl::OkStatus();
  }
  const RelationRef relation = commit->directory().FindById(kFilesScheduledForDeletion);
  const ScheduledPath path = paths_->directories().ToScheduled(*victim.path);
  if (!paths_->directories().IsOwn(path)) {
    progress->set_foreign_files(progress->foreign_files() + 1);
    return absl::OkStatus();
  }
  VARVE_RETURN_IF_ERROR(
      commit->Put(relation, ScheduledRow(*relation, victim.file_id, path).values()));
  progress->set_scheduled_files(progress->scheduled_files() + 1);
  return absl::OkStatus();
}

absl::StatusOr<ExciseResult> ExciseRun::Close() {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> under_way,
                         catalog_->LatestState()->GetDefault(kExciseKey));
  if (!under_way.has_value()) {
    return ExciseResult();
  }
  VARVE_FAILPOINT("excise/before_audit");
  ExciseResult result;
  VARVE_RETURN_IF_ERROR(catalog_->Commit({.prepare = [&](Commit& commit) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> text, commit.GetDefault(kExciseKey));
    VARVE_ASSIGN_OR_RETURN(const std::optional<proto::ExciseProgress> progress,
                           ParseProgress(text, catalog_->path()));
    if (!progress.has_value()) {
      return absl::OkStatus();  // another excision closed it
    }
    result = ToResult(*progress);
    AuditEntry entry{
        .time = absl::Now(),
        .actor = progress->actor(),
        .action = "excise",
        .rows = result.rows,
        .detail =
            StrCat("retained from ", commit.retain_from(), "; ", Counted(result.steps, "step"),
                   ", ", Counted(result.scheduled_files, "file"), " scheduled for deletion")};
    if (progress->has_first_snapshot()) {
      entry.first_snapshot = progress->first_snapshot();
      entry.last_snapshot = progress->last_snapshot();
    }
    if (result.shared_files > 0) {
      StrAppend(&entry.detail, ", ", result.shared_files, " kept because other rows name them");
    }
    if (result.lost_files > 0) {
      StrAppend(&entry.detail, ", ", result.lost_files, " whose path is not known");
    }
    if (result.foreign_files > 0) {
      StrAppend(&entry.detail, ", ", result.foreign_files, " left to the clone's source lake");
    }
    for (const std::string& actor : progress->resumed_by()) {
      StrAppend(&entry.detail, "; resumed by ", actor);
    }
    commit.PutDefault(std::string(kExciseKey), std::nullopt);
    return AppendAudit(&commit, entry);
  }}));
  return result;
}

absl::Status CompactStore(const RowStore& store) {
  for (const Family family : {Family::kLive, Family::kEnded, Family::kDefault, Family::kChanges}) {
    rocksdb::CompactRangeOptions options;
    options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForce;
    VARVE_RETURN_IF_ERROR(FromRocksDb(
        store.db().CompactRange(options, store.family(family), nullptr, nullptr), "compacting"));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<RetainedSnapshots> RetainedOf(const Catalog& catalog, const CatalogState& state,
                                             absl::Time now) {
  // After the state was taken: see view_registry.h.
  const std::vector<SnapshotId> held = catalog.views().HeldSnapshots();
  VARVE_ASSIGN_OR_RETURN(const bool is_after_expiry, HasExpiredRows(state));
  if (!is_after_expiry) return FindRetained(state, held, now);
  // A client's expiry does not wait for readers: the deletion queue holds their files.
  std::vector<SnapshotId> unexpired;
  for (const SnapshotId snapshot : held) {
    VARVE_ASSIGN_OR_RETURN(const bool exists, SnapshotExists(state, snapshot));
    if (exists) unexpired.push_back(snapshot);
  }
  return FindRetained(state, unexpired, now);
}

absl::StatusOr<ExciseResult> Excise(Catalog* catalog, const ExciseOptions& options) {
  VARVE_RETURN_IF_ERROR(CheckVersionIsKnown(catalog->Current()));
  if (options.rows_per_step < 1 || options.rows_per_step > kMaxRowsPerStep) {
    return absl::InvalidArgumentError(
        StrCat("a step of ", options.rows_per_step, " rows: expected 1 to ", kMaxRowsPerStep));
  }
  if (catalog->store().read_only()) {
    return absl::FailedPreconditionError(StrCat(
        "catalog ", catalog->path(), " is open read-only; open it for writing to change it"));
  }
  std::atomic<int>& running = catalog->listener<RunningExcisions>().count;
  ++running;
  const absl::Cleanup done = [&] { --running; };
  ExciseRun run(catalog, options, absl::Now());
  absl::Status status = run.Pass();
  for (int restarts = 0;
       run.is_outdated() || (absl::IsOutOfRange(status) && restarts++ < kMaxRestarts);) {
    status = run.Pass();
  }
  if (absl::IsCancelled(status)) {
    return absl::CancelledError(
        StrCat("excision stopped after ", run.rows(),
               " rows; they are deleted, and the next excision resumes with the rest"));
  }
  VARVE_RETURN_IF_ERROR(status);
  VARVE_ASSIGN_OR_RETURN(ExciseResult result, run.Close());
  VARVE_RETURN_IF_ERROR(ExciseReplacements(catalog, absl::Now()));
  if (options.compact) {
    VARVE_RETURN_IF_ERROR(CompactStore(catalog->store()));
  }
  return result;
}

bool IsExcising(const Catalog& catalog) {
  return catalog.listener<RunningExcisions>().count > 0;
}

void NoteExpiredRows(Commit* commit) {
  assert(commit->base().ref == nullptr);
  commit->PutDefault(std::string(kExpiredRowsKey), StrCat(commit->csn()));
}

absl::StatusOr<bool> HasExpiredRows(const CatalogState& state) {
  if (state.ref != nullptr) return false;
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> expiry,
                         state.GetDefault(kExpiredRowsKey));
  return expiry.has_value();
}

absl::StatusOr<bool> IsExcisionUnfinished(const CatalogState& state) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> progress, state.GetDefault(kExciseKey));
  return progress.has_value() ? true : HasExpiredRows(state);
}

absl::StatusOr<bool> ExciseExpiredRows(Catalog* catalog, const std::function<bool()>& stop) {
  std::atomic<bool>& is_running = catalog->listener<RunningExcisions>().follows_expiry;
  if (is_running.exchange(true)) return false;
  const absl::Cleanup release = [&] { is_running = false; };
  VARVE_ASSIGN_OR_RETURN(const bool has_rows, HasExpiredRows(*catalog->LatestState()));
  if (has_rows) VARVE_RETURN_IF_ERROR(Excise(catalog, {.stop = stop}).status());
  return true;
}

absl::StatusOr<ExcisePlan> PlanExcise(const Catalog& catalog,
                                      const std::function<void(uint64_t versions)>& on_progress) {
  const std::shared_ptr<const CatalogState> state = catalog.LatestState();
  ExcisePlan plan;
  plan.retain_from = state->retain_from;
  VARVE_ASSIGN_OR_RETURN(const RetainedSnapshots retained,
                         RetainedOf(catalog, *state, absl::Now()));
  plan.retained_snapshots = retained.snapshots().size();
  VARVE_ASSIGN_OR_RETURN(
      std::vector<ReclaimableCounts> counts,
      CountReclaimable({.state = state, .sets = {&retained, 1}, .on_progress = on_progress}));
  plan.reclaimable = std::move(counts.front());
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> text, state->GetDefault(kExciseKey));
  VARVE_ASSIGN_OR_RETURN(const std::optional<proto::ExciseProgress> progress,
                         ParseProgress(text, catalog.path()));
  if (progress.has_value()) {
    plan.interrupted = ToResult(*progress);
  }
  return plan;
}

}  // namespace varve
