#include "lake/client/client_faults.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <string>

#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "catalog/lake_version.h"
#include "catalog/relation_edits.h"
#include "catalog/row_changes.h"
#include "lake/client/backdated_deletes.h"
#include "lake/client/changes_list.h"
#include "lake/client/client_kind.h"
#include "lake/client/compacted_columns.h"
#include "lake/client/current_inlined_table.h"
#include "lake/client/delete_history.h"
#include "lake/client/dropped_tables.h"
#include "lake/client/ended_tags.h"
#include "lake/client/file_checks.h"
#include "lake/client/flush_positions.h"
#include "lake/client/flushed_values.h"
#include "lake/client/initial_defaults.h"
#include "lake/client/inlined_schema_version.h"
#include "lake/client/inlined_structs.h"
#include "lake/client/nested_values.h"
#include "lake/client/outliving_deletes.h"
#include "lake/client/partition_values.h"
#include "lake/client/raised_schema_version.h"
#include "lake/client/redundant_deletes.h"
#include "lake/client/relative_paths.h"
#include "lake/client/row_id_ranges.h"
#include "lake/client/unread_deletes.h"
#include "lake/client/used_column_ids.h"
#include "lake/client/whole_flush.h"
#include "lake/client/widenings.h"
#include "lake/guard/guard_mode.h"
#include "lake/guard/violation.h"
#include "lake/step_switch.h"

namespace varve {
namespace {

// What an entry works on.
struct FaultContext {
  const PendingCommit& pending;
  RowTransaction* rows;
  absl::Status* contradiction;
};

// As a trigger, this stands for any table of inlined rows or deletes.
constexpr RelationId kAnyInlinedTable = kFirstDynamicRelation;

struct ClientFault {
  std::string_view name;
  std::string_view clients;  // those that are known to have the fault
  FaultPhase phase;
  FaultScope scope = FaultScope::kProvenByRows;
  // The entry runs only if the commit changes one of these relations. Unused places are 0.
  std::array<RelationId, 4> triggers;
  std::string_view after = {};  // the entry whose result it reads
  // Some of the server's own commits copy or rebuild a client's rows, and need the same care,
  // whatever the scope and the mode are.
  CommitOrigins origins = {CommitOrigin::kClient};
  // A client's commit under a lower mode skips it. Refusals are judged by the guard's own mode.
  GuardMode least_mode = GuardMode::kCorrect;
  absl::Status (*run)(const FaultContext& context);
};

template <absl::Status (*kCorrect)(RowTransaction*)>
absl::Status OnRows(const FaultContext& context) {
  return kCorrect(context.rows);
}

template <absl::Status (*kCheck)(const CommitView&)>
absl::Status OnCommit(const FaultContext& context) {
  return kCheck(CommitView(context.rows));
}

absl::Status ReconcileChanges(const FaultContext& context) {
  return ReconcileChangesList(CorrectsCommits(context.pending.guard), context.rows,
                              context.contradiction);
}

absl::Status ReportContradiction(const FaultContext& context) {
  return *context.contradiction;
}

template <Misdating kMisdating>
absl::Status DateDeletes(const FaultContext& context) {
  ClientFileChecks* const files = context.pending.files;
  return files == nullptr ? absl::OkStatus() : files->DateDeletes(kMisdating, context.rows);
}

template <absl::Status (ClientFileChecks::*kCorrect)(RowTransaction*)>
absl::Status CorrectByFiles(const FaultContext& context) {
  ClientFileChecks* const files = context.pending.files;
  return files == nullptr ? absl::OkStatus() : (files->*kCorrect)(context.rows);
}

absl::Status RequireNoUncountedNulls(const FaultContext& context) {
  ClientFileChecks* const files = context.pending.files;
  const bool client_has_looked = context.pending.client == ClientKind::kDuckDb20;
  return files == nullptr ? absl::OkStatus()
                          : files->CheckUncountedNulls(*context.rows, client_has_looked);
}

absl::Status RequirePositionsOfFlush(const FaultContext& context) {
  VARVE_RETURN_IF_ERROR(CheckFlushPositions(CommitView(context.rows)));
  ClientFileChecks* const files = context.pending.files;
  return files == nullptr ? absl::OkStatus() : files->CheckFlushedDeletes(*context.rows);
}

absl::Status RequireReadDeletes(const FaultContext& context) {
  const auto* const read = context.pending.read_relations;
  return read == nullptr ? absl::OkStatus() : CheckDeletesWereRead(CommitView(context.rows), *read);
}

// DuckDB checks a lake's version only when it attaches. If it stays attached across a migration, it
// goes on creating inlined tables in the old form, which no newer client can read.
absl::Status RequireVersionOfDuckDb15(const FaultContext& context) {
  VARVE_ASSIGN_OR_RETURN(const std::string version, LakeVersion(context.rows->base()));
  if (version.empty() || IsOpenToDuckDb15(version)) return absl::OkStatus();
  return InvalidCommit("outdated-client",
                       "the lake was migrated to a version that DuckDB 1.5 cannot write",
                       "attach it with DuckDB 2.0 or later");
}

// The entries run in this order.
constexpr auto kClientFaults = std::to_array<ClientFault>({
    {.name = "changes-made",
     .clients = "other clients",
     .phase = FaultPhase::kIntent,
     .triggers = {kSnapshot},
     .least_mode = GuardMode::kLog,
     .run = ReconcileChanges},
    {.name = "whole-flush",
     .clients = "DuckDB 1.5",
     .phase = FaultPhase::kIntent,
     .triggers = {kDeleteFile},
     .run = OnRows<CompleteFlush>},
    {.name = "redundant-deletes",
     .clients = "DuckDB 1.5",
     .phase = FaultPhase::kIntent,
     .triggers = {kAnyInlinedTable},
     .run = OnRows<DropRedundantDeletes>},
    {.name = "relative-paths",
     .clients = "DuckDB 1.5 and 2.0, ducklake-sdk",
     .phase = FaultPhase::kIntent,
     .triggers = {kSchema, kTable, kDataFile, kDeleteFile},
     .run = OnRows<CorrectRelativePaths>},
    {.name = "partition-values",
     .clients = "DuckDB 1.5",
     .phase = FaultPhase::kIntent,
     .triggers = {kFilePartitionValue},
     .run = OnRows<AssignRepeatedPartitionValues>},
    {.name = "ended-tags",
     .clients = "DuckDB 1.5.2",
     .phase = FaultPhase::kIntent,
     .triggers = {kTag, kColumnTag, kView},
     .run = OnRows<CorrectEndsOfTags>},

    {.name = "initial-defaults",
     .clients = "DuckDB 1.5 and 2.0",
     .phase = FaultPhase::kHistory,
     .triggers = {kColumn},
     .run = OnRows<KeepInitialDefaults>},
    {.name = "inlined-structs",
     .clients = "DuckDB 1.5",
     .phase = FaultPhase::kHistory,
     .scope = FaultScope::kSentByDuckDb15,
     .triggers = {kAnyInlinedTable},
     .run = OnRows<RespellInlinedStructs>},
    {.name = "unreadable-values",
     .clients = "DuckDB 1.5, other clients",
     .phase = FaultPhase::kHistory,
     .triggers = {kAnyInlinedTable},
     .after = "inlined-structs",
     .run = OnRows<RespellUnreadableValues>},
    {.name = "backdated-deletes",
     .clients = "DuckDB 1.5",
     .phase = FaultPhase::kHistory,
     .triggers = {kDeleteFile},
     .after = "whole-flush",
     .origins = {CommitOrigin::kClient, CommitOrigin::kDump},
     .least_mode = GuardMode::kOff,
     .run = OnRows<CorrectBackdatedDeletes>},
    {.name = "deletion-vectors",
     .clients = "DuckDB 1.5",
     .phase = FaultPhase::kHistory,
     .triggers = {kDeleteFile},
     .after = "backdated-deletes",
     .origins = {CommitOrigin::kClient, CommitOrigin::kMerge},
     .run = OnRows<KeepDeleteHistory>},
    {.name = "dropped-tables",
     .clients = "DuckDB 1.5 and 2.0",
     .phase = FaultPhase::kHistory,
     .triggers = {kTable},
     .run = OnRows<EndLateFilesOfDrops>},

    {.name = "schema-version",
     .clients = "ducklake-dataframe",
     .phase = FaultPhase::kDerived,
     .triggers = {kSnapshotChanges},
     .after = "changes-made",
     .run = OnRows<RaiseSchemaVersion>},
    {.name = "inlined-schema-version",
     .clients = "DuckDB 1.5",
     .phase = FaultPhase::kDerived,
     .triggers = {kInlinedDataTables, kTable},
     .after = "schema-version",
     .origins = {CommitOrigin::kClient, CommitOrigin::kMerge},
     .run = OnRows<AddInlinedSchemaVersions>},
    {.name = "current-inlined-table",
     .clients = "DuckDB 1.5",
     .phase = FaultPhase::kDerived,
     .scope = FaultScope::kOpenToDuckDb15,
     .triggers = {kSchemaVersions},
     .after = "inlined-schema-version",
     .origins = {CommitOrigin::kClient, CommitOrigin::kRestore},
     .run = OnRows<AddCurrentInlinedTables>},
    // A transaction that has altered a table raises its schema version, even if nothing remains.
    {.name = "used-column-ids",
     .clients = "DuckDB 1.5",
     .phase = FaultPhase::kDerived,
     .triggers = {kSchemaVersions},
     .after = "inlined-schema-version",
     .run = OnRows<ReserveUsedColumnIds>},
    {.name = "first-delete-dates",
     .clients = "DuckDB 1.5",
     .phase = FaultPhase::kDerived,
     .scope = FaultScope::kOpenToDuckDb15,
     .triggers = {kDeleteFile},
     .after = "deletion-vectors",
     .run = DateDeletes<Misdating::kFirstDelete>},
    {.name = "overtaken-delete-dates",
     .clients = "DuckDB 1.5",
     .phase = FaultPhase::kDerived,
     .triggers = {kDeleteFile},
     .after = "deletion-vectors",
     .run = DateDeletes<Misdating::kOvertakenDelete>},
    {.name = "outliving-deletes",
     .clients = "ducklake-sdk",
     .phase = FaultPhase::kDerived,
     .triggers = {kDataFile},
     .run = OnRows<EraseOutlivingDeletes>},
    {.name = "row-id-ranges",
     .clients = "DuckDB 1.5",
     .phase = FaultPhase::kDerived,
     .scope = FaultScope::kOpenToDuckDb15,
     .triggers = {kDataFile},
     .run = OnRows<SeparateRowIdRanges>},
    {.name = "nan-flags",
     .clients = "DuckDB 1.5",
     .phase = FaultPhase::kDerived,
     .scope = FaultScope::kSentByDuckDb15,
     .triggers = {kFileColumnStats},
     .run = CorrectByFiles<&ClientFileChecks::CorrectNanFlags>},
    {.name = "temporary-row-ids",
     .clients = "DuckDB 1.5 and 2.0",
     .phase = FaultPhase::kDerived,
     .triggers = {kDataFile},
     .after = "row-id-ranges",
     .run = CorrectByFiles<&ClientFileChecks::RenewRowIds>},

    {.name = "outdated-client",
     .clients = "DuckDB 1.5",
     .phase = FaultPhase::kRefusal,
     .scope = FaultScope::kSentByDuckDb15,
     .triggers = {kSnapshot},
     .run = RequireVersionOfDuckDb15},
    {.name = kContradictionRule,
     .clients = "other clients",
     .phase = FaultPhase::kRefusal,
     .triggers = {kSnapshot},
     .after = "changes-made",
     .run = ReportContradiction},
    {.name = "whole-flush",
     .clients = "DuckDB 1.5",
     .phase = FaultPhase::kRefusal,
     .scope = FaultScope::kSentByDuckDb15,
     .triggers = {kDeleteFile},
     .after = "whole-flush",
     .run = OnCommit<CheckFlushIsWhole>},
    {.name = "unread-deletes",
     .clients = "DuckDB 1.5",
     .phase = FaultPhase::kRefusal,
     .scope = FaultScope::kSentByDuckDb15,
     .triggers = {kDataFile, kDeleteFile},
     .run = RequireReadDeletes},
    {.name = kFlushPositionsRule,
     .clients = "DuckDB 1.5",
     .phase = FaultPhase::kRefusal,
     .scope = FaultScope::kSentByDuckDb15,
     .triggers = {kDataFile},
     .run = RequirePositionsOfFlush},
    {.name = kFlushedValuesRule,
     .clients = "DuckDB 1.5 and 2.0",
     .phase = FaultPhase::kRefusal,
     .triggers = {kDataFile},
     .run = OnCommit<CheckFlushKeepsValues>},
    {.name = kSortedMergeRule,
     .clients = "DuckDB 1.5",
     .phase = FaultPhase::kRefusal,
     .scope = FaultScope::kSentByDuckDb15,
     .triggers = {kDataFile},
     .run = OnCommit<CheckSortedMergeKeepsRowIds>},
    {.name = kLostDefaultRule,
     .clients = "DuckDB 1.5",
     .phase = FaultPhase::kRefusal,
     .scope = FaultScope::kSentByDuckDb15,
     .triggers = {kColumn},
     .run = OnCommit<CheckWideningKeepsDefaults>},
    {.name = kWidenedFloatRule,
     .clients = "DuckDB 1.5 and 2.0",
     .phase = FaultPhase::kRefusal,
     .triggers = {kColumn},
     .run = OnCommit<CheckWideningKeepsFloats>},
    {.name = "nested-value-unreadable",
     .clients = "DuckDB 1.5 and 2.0, other clients",
     .phase = FaultPhase::kRefusal,
     .triggers = {kAnyInlinedTable},
     .after = "unreadable-values",
     .run = OnCommit<CheckNestedValues>},
    {.name = "hidden-column",
     .clients = "DuckDB 1.5 and 2.0",
     .phase = FaultPhase::kRefusal,
     .triggers = {kDataFile},
     .run = OnCommit<CheckCompactionKeepsColumns>},
    {.name = "null-in-not-null-column",
     .clients = "DuckDB 1.5",
     .phase = FaultPhase::kRefusal,
     .triggers = {kColumn},
     .run = RequireNoUncountedNulls},
});

constexpr bool FollowsItsPredecessor(const ClientFault& fault) {
  return fault.after.empty() ||
         std::ranges::find(kClientFaults.data(), &fault, fault.after, &ClientFault::name) != &fault;
}
static_assert(std::ranges::all_of(kClientFaults, FollowsItsPredecessor));
static_assert(std::ranges::is_sorted(kClientFaults, {}, &ClientFault::phase));

bool IsTriggered(const ClientFault& fault, const RowChanges& changes) {
  return std::ranges::any_of(changes.relations(), [&](const auto& entry) {
    const RelationId changed = entry.second.relation->dynamic ? kAnyInlinedTable : entry.first;
    return std::ranges::find(fault.triggers, changed) != fault.triggers.end();
  });
}

bool IsEnabled(const ClientFault& fault, const PendingCommit& pending) {
  if (!fault.origins.Has(pending.origin)) return false;
  if (fault.phase == FaultPhase::kRefusal) return true;
  return (pending.origin != CommitOrigin::kClient || pending.guard >= fault.least_mode) &&
         !IsSwitchedOff(fault.name);
}

absl::StatusOr<bool> IsInScope(FaultScope scope, const PendingCommit& pending,
                               const ReadView& lake) {
  if (scope == FaultScope::kProvenByRows || pending.origin != CommitOrigin::kClient) return true;
  if (scope == FaultScope::kSentByDuckDb15) return pending.client == ClientKind::kDuckDb15;
  VARVE_ASSIGN_OR_RETURN(const std::string version, LakeVersion(lake));
  return IsOpenToDuckDb15(version);
}

}  // namespace

absl::Status ClientFaults::Run(FaultPhase phase) {
  assert(phase >= phase_);
  phase_ = phase;
  if (rows_.relation_edits().gives_up_lake) return absl::OkStatus();
  const FaultContext context = {
      .pending = pending_, .rows = &rows_, .contradiction = &contradiction_};
  for (const ClientFault& fault : kClientFaults) {
    if (fault.phase != phase || !IsEnabled(fault, pending_) ||
        !IsTriggered(fault, rows_.row_changes())) {
      continue;
    }
    VARVE_ASSIGN_OR_RETURN(const bool is_in_scope, IsInScope(fault.scope, pending_, rows_.base()));
    if (!is_in_scope) continue;
    const uint64_t first_change = rows_.row_changes().next_change();
    VARVE_RETURN_IF_ERROR(fault.run(context));
    if (rows_.row_changes().next_change() != first_change) {
      LogDebug(StrCat("the correction ", fault.name, " has changed a commit"));
    }
  }
  return absl::OkStatus();
}

std::vector<ClientFaultInfo> ListClientFaults() {
  std::vector<ClientFaultInfo> listed;
  listed.reserve(kClientFaults.size());
  for (const ClientFault& fault : kClientFaults) {
    listed.push_back({.name = fault.name, .clients = fault.clients, .scope = fault.scope});
  }
  return listed;
}

}  // namespace varve
