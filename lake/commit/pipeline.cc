// The table of the commit pipeline, and the loop that runs it.

#include <array>
#include <cassert>
#include <initializer_list>
#include <utility>

#include "absl/time/clock.h"
#include "base/status.h"
#include "catalog/lineage.h"
#include "catalog/relation_edits.h"
#include "catalog/restore_guard.h"
#include "catalog/row_changes.h"
#include "lake/access/commit_check.h"
#include "lake/commit/changes_list.h"
#include "lake/commit/current_inlined_table.h"
#include "lake/commit/dropped_tables.h"
#include "lake/commit/ended_tags.h"
#include "lake/commit/file_steps.h"
#include "lake/commit/first_ids.h"
#include "lake/commit/initial_defaults.h"
#include "lake/commit/inlined_schema_version.h"
#include "lake/commit/inlined_structs.h"
#include "lake/commit/outliving_deletes.h"
#include "lake/commit/raised_schema_version.h"
#include "lake/commit/relative_paths.h"
#include "lake/commit/row_id_ranges.h"
#include "lake/commit/staged_commit.h"
#include "lake/commit/statistics_steps.h"
#include "lake/commit/used_column_ids.h"
#include "lake/commit_pipeline.h"
#include "lake/files/file_gate.h"
#include "lake/files/ownership.h"
#include "lake/guard/commit_guard.h"
#include "lake/guard/conflict_rules.h"
#include "lake/guard/flush_positions.h"
#include "lake/guard/flush_rules.h"
#include "lake/guard/hidden_column_law.h"
#include "lake/guard/invariants.h"
#include "lake/guard/nested_values.h"
#include "lake/guard/row_laws.h"
#include "lake/guard/unread_deletes.h"
#include "lake/guard/violation.h"
#include "lake/protect/delete_history.h"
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
  absl::Status contradiction;  // between a client's changes_made and its rows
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

class Origins {
 public:
  constexpr Origins(std::initializer_list<CommitOrigin> origins) {
    for (const CommitOrigin origin : origins) bits_ |= 1U << static_cast<unsigned>(origin);
  }
  constexpr bool Has(CommitOrigin origin) const {
    return (bits_ >> static_cast<unsigned>(origin) & 1U) != 0;
  }

 private:
  unsigned bits_ = 0;
};

struct CommitStep {
  Stage stage;
  std::string_view name;
  Origins origins;
  absl::Status (*run)(PipelineRun& run);
  // With the guard in mode log or off, a client's commit skips it.
  bool needs_guard = false;
};

// --- The steps that are more than one call ---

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

absl::Status ReconcileChanges(PipelineRun& run) {
  if (run.pending.guard == GuardMode::kOff || run.rows->relation_edits().gives_up_lake) {
    return absl::OkStatus();
  }
  return ReconcileChangesList(CorrectsCommits(run.pending.guard), run.rows, &run.contradiction);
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
  absl::Status found = run.contradiction;
  if (found.ok() && pending.read_relations != nullptr) {
    found = CheckDeletesWereRead(commit, *pending.read_relations);
  }
  if (found.ok() && pending.origin == CommitOrigin::kClient) found = CheckFlushPositions(commit);
  // To change the rows of the past is what a retraction is for.
  if (found.ok() && pending.origin != CommitOrigin::kRetract) found = CheckRowCounts(commit);
  if (found.ok()) found = CheckNothingIsDeletedTwice(commit);
  if (found.ok() && pending.origin == CommitOrigin::kClient) found = CheckNestedValues(commit);
  if (found.ok()) {
    found = pending.origin == CommitOrigin::kClient ? CheckCompactionKeepsColumns(commit)
                                                    : CheckReturningColumns(commit);
  }
  if (found.ok() && pending.check_uncounted_nulls) found = pending.check_uncounted_nulls();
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
    ClaimDataPathOnce(run.catalog);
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

// --- The table ---

using enum CommitOrigin;

constexpr auto kCommitSteps = std::to_array<CommitStep>({
    // First, because it can move an object to another schema, where the user needs other rights.
    {.stage = Stage::kCorrect,
     .name = "changes-made",
     .origins = {kClient},
     .run = ReconcileChanges},
    {.stage = Stage::kCorrect,
     .name = "whole-flush",
     .origins = {kClient},
     .run = [](PipelineRun& run) { return CompleteFlush(run.rows); },
     .needs_guard = true},
    {.stage = Stage::kCorrect,
     .name = "redundant-deletes",
     .origins = {kClient},
     .run = [](PipelineRun& run) { return DropRedundantDeletes(run.rows); },
     .needs_guard = true},
    {.stage = Stage::kCorrect,
     .name = "relative-paths",
     .origins = {kClient},
     .run = [](PipelineRun& run) { return CorrectRelativePaths(run.rows); },
     .needs_guard = true},
    {.stage = Stage::kCorrect,
     .name = "ended-tags",
     .origins = {kClient},
     .run = [](PipelineRun& run) { return CorrectEndsOfTags(run.rows); },
     .needs_guard = true},
    {.stage = Stage::kAuthorize,
     .name = "rights-as-sent",
     .origins = {kClient},
     .run = AuthorizeAsSent},
    {.stage = Stage::kCorrect,
     .name = "initial-defaults",
     .origins = {kClient},
     .run = [](PipelineRun& run) { return KeepInitialDefaults(run.rows); },
     .needs_guard = true},
    {.stage = Stage::kCorrect,
     .name = "inlined-structs",
     .origins = {kClient},
     .run = [](PipelineRun& run) { return RespellInlinedStructs(run.rows); },
     .needs_guard = true},
    {.stage = Stage::kCorrect,
     .name = "backdated-deletes",
     .origins = {kClient, kDump},
     .run = [](PipelineRun& run) { return run.pending.statements->CorrectBackdatedDeletes(); }},
    {.stage = Stage::kCorrect,
     .name = "deletion-vectors",
     .origins = {kClient, kMerge},
     .run = [](PipelineRun& run) { return KeepDeleteHistory(run.rows); },
     .needs_guard = true},
    {.stage = Stage::kCorrect,
     .name = "dropped-tables",
     .origins = {kClient},
     .run = [](PipelineRun& run) { return EndLateFilesOfDrops(run.rows); },
     .needs_guard = true},
    {.stage = Stage::kCorrect,
     .name = "unretained-snapshots",
     .origins = {kClient, kDump},
     .run = [](PipelineRun& run) { return run.pending.statements->CompleteExpiry(); }},
    {.stage = Stage::kCorrect,
     .name = "needed-files",
     .origins = {kClient, kDump},
     .run = [](PipelineRun& run) { return run.pending.statements->UnscheduleNeededFiles(); }},

    {.stage = Stage::kAuthorize, .name = "rights", .origins = {kClient, kMerge}, .run = Authorize},

    {.stage = Stage::kDerive,
     .name = "first-ids",
     .origins = {kClient},
     .run =
         [](PipelineRun& run) {
           return ChooseFirstIds(run.catalog, run.pending.retired_ids.get(), run.rows);
         }},
    {.stage = Stage::kDerive,
     .name = "schema-version",
     .origins = {kClient},
     .run = [](PipelineRun& run) { return RaiseSchemaVersion(run.rows); },
     .needs_guard = true},
    {.stage = Stage::kDerive,
     .name = "inlined-schema-version",
     .origins = {kClient, kMerge},
     .run = [](PipelineRun& run) { return AddInlinedSchemaVersions(run.rows); },
     .needs_guard = true},
    {.stage = Stage::kDerive,
     .name = "current-inlined-table",
     .origins = {kClient, kRestore},
     .run = [](PipelineRun& run) { return AddCurrentInlinedTables(run.rows); },
     .needs_guard = true},
    {.stage = Stage::kDerive,
     .name = "used-column-ids",
     .origins = {kClient},
     .run = [](PipelineRun& run) { return ReserveUsedColumnIds(run.rows); },
     .needs_guard = true},
    {.stage = Stage::kDerive,
     .name = "dated-deletes",
     .origins = {kClient},
     .run =
         [](PipelineRun& run) {
           return run.pending.date_deletes ? run.pending.date_deletes() : absl::OkStatus();
         },
     .needs_guard = true},
    {.stage = Stage::kDerive,
     .name = "branch-garbage",
     .origins = {kMerge},
     .run = [](PipelineRun& run) { return run.pending.stage_server_rows(); }},
    {.stage = Stage::kDerive,
     .name = "outliving-deletes",
     .origins = {kClient},
     .run = [](PipelineRun& run) { return EraseOutlivingDeletes(run.rows); },
     .needs_guard = true},
    {.stage = Stage::kDerive, .name = "dropped-lake", .origins = {kClient, kDump}, .run = NoteDrop},
    {.stage = Stage::kDerive, .name = "inheritance", .origins = {kDump}, .run = InheritDump},
    {.stage = Stage::kDerive, .name = "owner-record", .origins = {kClient}, .run = Claim},
    {.stage = Stage::kDerive,
     .name = "added-files",
     .origins = {kClient, kMerge},
     .run = [](PipelineRun& run) { return NoteForeignFiles(run.catalog, run.rows); }},
    {.stage = Stage::kDerive,
     .name = "returning-files",
     .origins = {kClient, kMerge, kRestore, kRetract, kHeal, kLibrary, kFold},
     .run =
         [](PipelineRun& run) {
           return AdmitReturningFiles(run.catalog, run.pending, run.rows, run.commit);
         },
     .needs_guard = true},
    {.stage = Stage::kDerive,
     .name = "leaving-files",
     .origins = {kClient, kMerge, kRestore, kRetract, kHeal, kLibrary, kFold},
     .run = [](PipelineRun& run) { return QueueLeavingFiles(run.pending, run.rows, run.commit); },
     .needs_guard = true},
    {.stage = Stage::kDerive,
     .name = "replaced-files",
     .origins = {kClient, kMerge, kRestore, kFold},
     .run =
         [](PipelineRun& run) {
           return run.pending.is_dry_run ? absl::OkStatus()
                                         : KeepReplacedFiles(run.rows, run.commit);
         }},
    {.stage = Stage::kDerive,
     .name = "row-id-ranges",
     .origins = {kClient},
     .run = [](PipelineRun& run) { return SeparateRowIdRanges(run.rows); },
     .needs_guard = true},
    {.stage = Stage::kDerive,
     .name = "nan-flags",
     .origins = {kClient},
     .run =
         [](PipelineRun& run) {
           return run.pending.correct_nan_flags ? run.pending.correct_nan_flags()
                                                : absl::OkStatus();
         },
     .needs_guard = true},
    {.stage = Stage::kDerive,
     .name = "statistics",
     .origins = {kClient, kMerge, kRestore, kRetract, kHeal, kLibrary, kFold},
     .run = [](PipelineRun& run) { return CorrectStatistics(run.catalog, run.pending, run.rows); },
     .needs_guard = true},
    {.stage = Stage::kDerive,
     .name = "statistics-cache",
     .origins = {kClient, kMerge, kRestore, kRetract, kHeal, kFold},
     .run = [](PipelineRun& run) { return AnnounceStatistics(run.catalog, run.pending, run.rows); },
     .needs_guard = true},
    {.stage = Stage::kDerive,
     .name = "edited-bounds",
     .origins = {kClient, kRetract, kHeal},
     .run = [](PipelineRun& run) { return ConflictWithAppends(run.rows); }},

    {.stage = Stage::kValidate,
     .name = "unique-indexes",
     .origins = {kClient, kDump},
     .run = [](PipelineRun& run) { return run.pending.check_constraints(); }},
    {.stage = Stage::kValidate,
     .name = "data-path",
     .origins = {kClient},
     .run = [](PipelineRun& run) { return run.pending.statements->CheckNewFiles(); }},
    {.stage = Stage::kValidate,
     .name = "current-counters",
     .origins = {kClient},
     .run = RequireCurrentCounters,
     .needs_guard = true},
    {.stage = Stage::kValidate,
     .name = "guard",
     .origins = {kClient, kMerge, kFold},
     .run = Validate},
    {.stage = Stage::kValidate,
     .name = "laws",
     .origins = {kClient, kMerge, kRestore, kRetract, kHeal, kRelocate, kLibrary, kFold},
     .run = CheckLaws},
    {.stage = Stage::kValidate,
     .name = "postcondition",
     .origins = {kMerge, kRestore},
     .run =
         [](PipelineRun& run) {
           const auto& check = run.pending.postcondition;
           return check ? check(CommitView(run.rows)) : absl::OkStatus();
         }},
    {.stage = Stage::kValidate,
     .name = "concurrent-expiry",
     .origins = {kMerge, kRestore, kRetract},
     .run = ExcludeExpiry},

    {.stage = Stage::kAudit,
     .name = "audit",
     .origins = {kClient, kMerge, kRestore, kRetract, kHeal, kRelocate},
     .run = Audit},
});

bool Applies(const CommitStep& step, const PipelineRun& run) {
  const PendingCommit& pending = run.pending;
  if (!step.origins.Has(pending.origin)) return false;
  if (step.needs_guard && pending.origin == kClient &&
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
