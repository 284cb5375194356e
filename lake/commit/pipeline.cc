// The table of the commit pipeline, and the loop that runs it.

#include <array>
#include <cassert>
#include <utility>

#include "absl/time/clock.h"
#include "base/status.h"
#include "catalog/lineage.h"
#include "catalog/relation_edits.h"
#include "catalog/restore_guard.h"
#include "catalog/row_changes.h"
#include "lake/access/commit_check.h"
#include "lake/client/client_faults.h"
#include "lake/commit/file_steps.h"
#include "lake/commit/first_ids.h"
#include "lake/commit/index_check.h"
#include "lake/commit/staged_commit.h"
#include "lake/commit/statistics_steps.h"
#include "lake/commit_pipeline.h"
#include "lake/files/file_gate.h"
#include "lake/files/ownership.h"
#include "lake/files/storage_access.h"
#include "lake/guard/commit_guard.h"
#include "lake/guard/conflict_rules.h"
#include "lake/guard/hidden_column_law.h"
#include "lake/guard/invariants.h"
#include "lake/guard/row_laws.h"
#include "lake/guard/violation.h"
#include "lake/protect/protected_rows.h"
#include "lake/protect/replaced_files.h"
#include "lake/statistics/client_caches.h"
#include "lake/statistics/repeated_bounds.h"
#include "lake/step_switch.h"

namespace varve {
namespace {

// One commit on its way through the table.
struct PipelineRun {
  const Catalog& catalog;
  const PendingCommit& pending;
  RowTransaction* rows;
  Commit* commit;  // null unless the origin holds the commit lock
  bool is_authorized = false;
  ClientFaults faults{&pending, rows};
};

enum class Stage : uint8_t {
  kCorrect,    // changes the rows that the user has sent
  kAuthorize,  // judges them by the user's rights
  kDerive,     // adds what the server maintains, which needs no right
  kValidate,   // refuses the commit if it would damage the lake
  kAudit,
};
constexpr auto kStageNames =
    std::to_array<std::string_view>({"correct", "authorize", "derive", "validate", "audit"});

constexpr auto kOriginNames = std::to_array<std::string_view>(
    {"client", "dump", "merge", "restore", "retract", "heal", "relocate", "library", "fold"});

// Whether a client's commit skips a step if the guard is in mode log or off.
enum class StepMode : uint8_t { kAlways, kIfCorrecting };

struct CommitStep {
  Stage stage;
  std::string_view name;
  CommitOrigins origins;
  absl::Status (*run)(PipelineRun& run);
  StepMode mode = StepMode::kAlways;
};

// --- The steps ---

template <FaultPhase kPhase>
absl::Status CorrectFaults(PipelineRun& run) {
  return run.faults.Run(kPhase);
}

absl::Status Authorize(PipelineRun& run) {
  const PermittedRows* const permitted = run.pending.permitted;
  if (permitted == nullptr || run.is_authorized) return absl::OkStatus();
  VARVE_RETURN_IF_ERROR(CheckPrivileges(*run.rows, *permitted));
  return CheckHistoryIsKept(run.catalog, *run.rows, permitted->rights());
}

// The corrections that follow need no right, but they may also remove what was not allowed. So a
// commit passes if it is allowed before or after them.
absl::Status AuthorizeAsSent(PipelineRun& run) {
  run.is_authorized = Authorize(run).ok();
  return absl::OkStatus();
}

absl::Status RequireCurrentCounters(PipelineRun& run) {
  if (run.rows->last_snapshot() > run.rows->base().last_snapshot()) {
    run.rows->AddCommitCheck(CheckCountersAreCurrent);
  }
  return absl::OkStatus();
}

absl::Status Validate(PipelineRun& run) {
  return run.pending.is_dry_run ? PreviewGuard(run.pending.guard, *run.rows)
                                : GuardCommit(run.catalog, run.pending.guard, run.rows);
}

// The guard's mode is for what users send. The server's own commits always obey.
absl::Status CheckLaws(PipelineRun& run) {
  const PendingCommit& pending = run.pending;
  const bool is_of_user =
      pending.origin == CommitOrigin::kClient || pending.origin == CommitOrigin::kMerge;
  const GuardMode mode = is_of_user ? pending.guard : GuardMode::kRefuse;
  const CommitView commit(run.rows);
  if (mode == GuardMode::kOff || run.rows->relation_edits().gives_up_lake ||
      ChangesBuiltinRelations(commit) || IsPieceOfSnapshot(commit)) {
    return absl::OkStatus();
  }
  absl::Status found = run.faults.Run(FaultPhase::kRefusal);
  // To change the rows of the past is what a retraction is for.
  if (found.ok() && pending.origin != CommitOrigin::kRetract) found = CheckRowCounts(commit);
  if (found.ok()) found = CheckNothingIsDeletedTwice(commit);
  if (found.ok() && pending.origin != CommitOrigin::kClient) found = CheckReturningColumns(commit);
  if (is_of_user && !pending.is_dry_run) return ReportAtCommit(run.catalog, mode, found, run.rows);
  if (!ViolatedRule(found).has_value()) return found;
  return mode == GuardMode::kRefuse ? RefusalFor(found) : absl::OkStatus();
}

absl::Status ExcludeExpiry(PipelineRun& run) {
  if (!run.pending.restores_from.has_value() || run.pending.is_dry_run) return absl::OkStatus();
  const Csn base = *run.pending.restores_from;
  if (run.commit != nullptr) return GuardRestore(base, run.commit);
  run.rows->AddCommitStep([base](Commit& commit) { return GuardRestore(base, &commit); });
  return absl::OkStatus();
}

absl::Status NoteDrop(PipelineRun& run) {
  if (run.rows->relation_edits().gives_up_lake) ForgetFiles(run.rows, run.commit);
  return absl::OkStatus();
}

absl::Status Claim(PipelineRun& run) {
  const RowChanges& changes = run.rows->row_changes();
  if (run.pending.claims_data_path &&
      (changes.Find(kDataFile) != nullptr || changes.Find(kDeleteFile) != nullptr) &&
      CheckHasLake(*run.rows->base().state()).ok()) {
    const bool has_record = ClaimDataPathOnce(run.catalog);
    VARVE_ASSIGN_OR_RETURN(const bool is_marked, UsesStorage(run.catalog));
    // The answer to this very commit may be lost.
    if (has_record && !is_marked && run.catalog.main() == nullptr) {
      run.rows->AddCommitStep([](Commit& commit) {
        MarkUsesStorage(&commit);
        return absl::OkStatus();
      });
    }
  }
  return absl::OkStatus();
}

// The rows are another catalog's, and so are their files.
absl::Status InheritDump(PipelineRun& run) {
  if (run.catalog.main() != nullptr) return absl::OkStatus();
  run.rows->AddCommitStep([](Commit& commit) {
    InheritByImport(&commit);
    return absl::OkStatus();
  });
  return absl::OkStatus();
}

// A user who removes snapshots is recorded; other commits of clients are in the lake's history.
std::vector<AuditEntry> AuditOfClient(const PipelineRun& run) {
  const RowChanges::OfRelation* const snapshots = run.rows->row_changes().Find(kSnapshot);
  if (run.pending.permitted == nullptr || snapshots == nullptr) return {};
  if (snapshots->emptied != RowChanges::kNever) {
    return {{.time = absl::Now(), .actor = run.pending.actor, .action = "drop lake"}};
  }
  if (snapshots->removed.size() <= snapshots->added.size()) return {};
  return {{.time = absl::Now(),
           .actor = run.pending.actor,
           .action = "expire",
           .rows = {{snapshots->relation->name, snapshots->removed.size()}},
           .detail = "by a client"}};
}

absl::Status Audit(PipelineRun& run) {
  if (run.pending.is_dry_run) return absl::OkStatus();
  std::vector<AuditEntry> entries = run.pending.audit ? run.pending.audit() : AuditOfClient(run);
  if (run.commit != nullptr) return AppendAudit(run.commit, entries);
  run.rows->SetAudit(std::move(entries));
  return absl::OkStatus();
}

absl::Status CompleteExpiry(PipelineRun& run) {
  return run.pending.statements->CompleteExpiry();
}

absl::Status UnscheduleNeeded(PipelineRun& run) {
  return run.pending.statements->UnscheduleNeededFiles();
}

absl::Status ChooseIds(PipelineRun& run) {
  return ChooseFirstIds(run.catalog, run.pending.retired_ids.get(), run.rows);
}

absl::Status StageServerRows(PipelineRun& run) {
  return run.pending.stage_server_rows();
}

absl::Status NoteAddedFiles(PipelineRun& run) {
  return NoteForeignFiles(run.catalog, run.rows);
}

absl::Status AdmitFiles(PipelineRun& run) {
  return AdmitReturningFiles(run.catalog, run.pending, run.rows, run.commit);
}

absl::Status QueueFiles(PipelineRun& run) {
  return QueueLeavingFiles(run.pending, run.rows, run.commit);
}

absl::Status KeepReplaced(PipelineRun& run) {
  return run.pending.is_dry_run ? absl::OkStatus() : KeepReplacedFiles(run.rows, run.commit);
}

absl::Status KeepStatistics(PipelineRun& run) {
  return CorrectStatistics(run.catalog, run.pending, run.rows);
}

absl::Status Announce(PipelineRun& run) {
  return AnnounceStatistics(run.catalog, run.pending, run.rows);
}

absl::Status MarkEditedBounds(PipelineRun& run) {
  return ConflictWithAppends(run.rows);
}

absl::Status CheckConstraints(PipelineRun& run) {
  if (run.pending.check_constraints) return run.pending.check_constraints();
  return check_unique_indexes == nullptr ? absl::OkStatus()
                                         : check_unique_indexes(CommitView(run.rows));
}

absl::Status CheckPathOfNewFiles(PipelineRun& run) {
  return run.pending.statements->CheckNewFiles(run.pending.retired_ids != nullptr);
}

absl::Status CheckPostcondition(PipelineRun& run) {
  const auto& check = run.pending.postcondition;
  return check ? check(CommitView(run.rows)) : absl::OkStatus();
}

// --- The table ---

using enum CommitOrigin;
using enum FaultPhase;
using enum Stage;
using enum StepMode;

constexpr CommitOrigins kFileWriters = {kClient, kMerge,   kRestore, kRetract,
                                        kHeal,   kLibrary, kFold};
constexpr CommitOrigins kAnnouncers = {kClient, kMerge, kRestore, kRetract, kHeal, kFold};
constexpr CommitOrigins kAudited = {kClient, kMerge, kRestore, kRetract, kHeal, kRelocate};
constexpr CommitOrigins kAllButDumps = {kClient, kMerge,    kRestore, kRetract,
                                        kHeal,   kRelocate, kLibrary, kFold};

// NOLINTBEGIN(modernize-use-designated-initializers): one line for each step keeps it a table.
constexpr auto kCommitSteps = std::to_array<CommitStep>({
    {kCorrect, "intent-faults", {kClient}, CorrectFaults<kIntent>},
    {kAuthorize, "rights-as-sent", {kClient}, AuthorizeAsSent},
    {kCorrect, "history-faults", {kClient, kDump, kMerge}, CorrectFaults<kHistory>},
    {kCorrect, "unretained-snapshots", {kClient, kDump}, CompleteExpiry},
    {kCorrect, "needed-files", {kClient, kDump}, UnscheduleNeeded},
    {kAuthorize, "rights", {kClient, kMerge}, Authorize},
    {kDerive, "first-ids", {kClient}, ChooseIds},
    {kDerive, "derived-faults", {kClient, kMerge, kRestore}, CorrectFaults<kDerived>},
    {kDerive, "branch-garbage", {kMerge}, StageServerRows},
    {kDerive, "dropped-lake", {kClient, kDump}, NoteDrop},
    {kDerive, "inheritance", {kDump}, InheritDump},
    {kDerive, "owner-record", {kClient}, Claim},
    {kDerive, "added-files", {kClient, kMerge}, NoteAddedFiles},
    {kDerive, "returning-files", kFileWriters, AdmitFiles, kIfCorrecting},
    {kDerive, "leaving-files", kFileWriters, QueueFiles, kIfCorrecting},
    {kDerive, "replaced-files", {kClient, kMerge, kRestore, kFold}, KeepReplaced},
    {kDerive, "statistics", kFileWriters, KeepStatistics, kIfCorrecting},
    {kDerive, "statistics-cache", kAnnouncers, Announce, kIfCorrecting},
    {kDerive, "edited-bounds", {kClient, kRetract, kHeal}, MarkEditedBounds},
    {kValidate, "unique-indexes", {kClient, kDump, kMerge, kRestore}, CheckConstraints},
    {kValidate, "data-path", {kClient}, CheckPathOfNewFiles},
    {kValidate, "current-counters", {kClient}, RequireCurrentCounters, kIfCorrecting},
    {kValidate, "guard", {kClient, kMerge, kFold}, Validate},
    {kValidate, "laws", kAllButDumps, CheckLaws},
    {kValidate, "postcondition", {kMerge, kRestore}, CheckPostcondition},
    {kValidate, "concurrent-expiry", {kMerge, kRestore, kRetract}, ExcludeExpiry},
    {Stage::kAudit, "audit", kAudited, Audit},
});
// NOLINTEND(modernize-use-designated-initializers)

bool Applies(const CommitStep& step, const PipelineRun& run) {
  const PendingCommit& pending = run.pending;
  if (!step.origins.Has(pending.origin)) return false;
  if (step.mode == kIfCorrecting && pending.origin == kClient &&
      (!CorrectsCommits(pending.guard) || run.rows->relation_edits().gives_up_lake)) {
    return false;
  }
  const bool changes_rows = step.stage == Stage::kCorrect || step.stage == Stage::kDerive;
  return !changes_rows || !IsSwitchedOff(step.name);
}

absl::Status RunCommitSteps(PipelineRun run) {
  [[maybe_unused]] const PendingCommit& pending = run.pending;
  assert((pending.origin == kClient || pending.origin == kDump) ==
         (pending.statements != nullptr && pending.check_constraints != nullptr));
  assert((pending.origin == kMerge) == (pending.stage_server_rows != nullptr));
  for (const CommitStep& step : kCommitSteps) {
    if (Applies(step, run)) VARVE_RETURN_IF_ERROR(step.run(run));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status RunCommitPipeline(const Catalog& catalog, const PendingCommit& pending,
                               RowTransaction* rows) {
  VARVE_RETURN_IF_ERROR(rows->ExpandUnlessOnlyDropped());
  return RunCommitSteps({.catalog = catalog, .pending = pending, .rows = rows, .commit = nullptr});
}

absl::Status RunCommitPipeline(Catalog* catalog, const PendingCommit& pending, Commit* commit) {
  RowTransaction rows(catalog, ReadView(commit->base_state(), commit->base().last_snapshot));
  VARVE_RETURN_IF_ERROR(MirrorCommit(*commit, &rows));
  const uint64_t staged = rows.Savepoint();
  VARVE_RETURN_IF_ERROR(
      RunCommitSteps({.catalog = *catalog, .pending = pending, .rows = &rows, .commit = commit}));
  return CopyCorrections(rows, staged, commit);
}

std::vector<CommitStepInfo> ListCommitSteps() {
  std::vector<CommitStepInfo> listed;
  for (const CommitStep& step : kCommitSteps) {
    CommitStepInfo& info = listed.emplace_back(
        CommitStepInfo{.stage = kStageNames[static_cast<size_t>(step.stage)], .name = step.name});
    for (size_t i = 0; i < kOriginNames.size(); ++i) {
      if (step.origins.Has(static_cast<CommitOrigin>(i))) info.origins.push_back(kOriginNames[i]);
    }
  }
  return listed;
}

}  // namespace varve
