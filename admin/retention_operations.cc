// Expiring snapshots, and deleting the rows that only they showed.

#include "admin/call.h"
#include "admin/phrases.h"
#include "admin/stop_flag.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "catalog/catalog_state.h"
#include "catalog/upkeep/compaction.h"
#include "catalog/upkeep/excise.h"
#include "catalog/upkeep/expire.h"
#include "catalog/upkeep/flush.h"
#include "catalog/upkeep/gc.h"
#include "maintenance/policy.h"
#include "refs/branch_doubts.h"
#include "store/row_store.h"
#include "tiers/columnar_set.h"

namespace varve::admin {
namespace {

constexpr ValueType kSnapshotCount = {"number", "a number of snapshots", ValueType::Json::kInteger,
                                      IsCount};
constexpr ValueType kFeedRetention = {
    "retention", "a number of commits, a duration like 30d, or all", ValueType::Json::kInteger,
    [](std::string_view text) {
      return text == "all" || IsCount(text) || ParseDuration(text).has_value();
    }};

// "5", "5 to 9" or, with gaps, "4 of 5 to 9".
std::string SnapshotRange(const std::vector<SnapshotId>& snapshots) {
  if (snapshots.size() == 1) {
    return StrCat(snapshots.front());
  }
  const bool complete = snapshots.back() - snapshots.front() + 1 == snapshots.size();
  return StrCat(complete ? "" : "within ", snapshots.front(), " to ", snapshots.back());
}

std::vector<std::vector<std::string>> RowsOfCounts(const RowCounts& counts) {
  std::vector<std::vector<std::string>> rows;
  for (const auto& [relation, count] : counts) {
    rows.push_back({relation, StrCat(count)});
  }
  return rows;
}

// About how many versions a search for reclaimable rows visits.
uint64_t EstimateVersions(const Catalog& catalog) {
  const RowStore& store = *catalog.LatestState()->store;
  uint64_t ended = 0;
  store.db().GetIntProperty(store.family(Family::kEnded), "rocksdb.estimate-num-keys", &ended);
  return ended;
}

std::function<void(uint64_t)> CountingProgress(const Context& context, const Catalog& catalog) {
  return [&context, total = EstimateVersions(catalog)](uint64_t versions) {
    context.progress("counting", versions, total, 0);
  };
}

// --- gc ---

absl::StatusOr<GcRequest> GcRequestOf(const Call& call, const Catalog& catalog) {
  GcRequest request{.keep_last = call.Number("keep_last"),
                    .older_than = call.Duration("older_than"),
                    .retain_from = call.Number("retain_from"),
                    .changes = {.commits = call.Number("changes_retention"),
                                .duration = call.Duration("changes_retention")}};
  if (request.keep_last.has_value() || request.older_than.has_value() ||
      request.retain_from.has_value() || !request.changes.keeps_all()) {
    return request;
  }
  VARVE_ASSIGN_OR_RETURN(const LakeOptions options, LakeOptions::Read(catalog.Current()));
  const auto age = options.Age("expire_older_than", request.now);
  if (!age.ok()) {
    return WithSqlState(
        absl::InvalidArgumentError(
            StrCat(MessageOf(age.status()), "; give --keep-last, --older-than or --retain-from")),
        kInvalidLakeSetting);
  }
  if (!age->has_value()) {
    return absl::InvalidArgumentError(
        "give --keep-last=N, --older-than=30d or --retain-from=S, or set expire_older_than in the "
        "lake");
  }
  request.older_than = **age;
  return request;
}

std::vector<std::string> Remarks(const GcPlan& plan, bool applied) {
  std::vector<std::string> remarks;
  if (plan.floor == plan.floor_before) {
    remarks.push_back(StrCat("nothing to expire: snapshots are retained from ", plan.floor));
  } else {
    remarks.push_back(StrCat("snapshots ", applied ? "are" : "would be", " retained from ",
                             plan.floor, ", ", applied ? "were" : "now", " from ",
                             plan.floor_before));
    remarks.push_back(plan.given_up.empty()
                          ? std::string("no snapshot expires")
                          : StrCat(Counted(plan.given_up.size(), "snapshot"),
                                   applied ? " can" : " could",
                                   " no longer be read: ", SnapshotRange(plan.given_up)));
  }
  for (const HeldBack& held : plan.held_back) {
    remarks.push_back(
        StrCat(held.what, " holds snapshot ", held.snapshot,
               held.expires.has_value() ? StrCat(" until ", FormatTimestamp(*held.expires)) : ""));
  }
  if (plan.changes_from != plan.changes_before) {
    remarks.push_back(StrCat("the change feed ", applied ? "begins" : "would begin", " at csn ",
                             plan.changes_from, ", ", applied ? "before" : "now", " at ",
                             plan.changes_before));
  }
  return remarks;
}

absl::StatusOr<Report> RunGcPlan(const Call& call, const Context& context, Catalog* catalog) {
  VARVE_ASSIGN_OR_RETURN(const GcRequest request, GcRequestOf(call, *catalog));
  VARVE_ASSIGN_OR_RETURN(const GcPlan plan,
                         PlanGc(*catalog, request, CountingProgress(context, *catalog)));
  Report report{.preface = Remarks(plan, /*applied=*/false),
                .rows = RowsOfCounts(plan.becoming.rows)};
  if (!plan.already.rows.empty()) {
    report.conclusion = {
        StrCat(Counted(TotalRows(plan.already.rows), "row"), " can be excised already")};
  }
  return report;
}

absl::StatusOr<Report> RunGcApply(const Call& call, const Context& /*context*/, Catalog* catalog) {
  VARVE_ASSIGN_OR_RETURN(const GcRequest request, GcRequestOf(call, *catalog));
  VARVE_RETURN_IF_ERROR(CheckNeedsNoRepair(*catalog, "give up history"));
  VARVE_ASSIGN_OR_RETURN(const GcPlan plan, ApplyGc(catalog, request));
  return Report{
      .preface = Remarks(plan, /*applied=*/true),
      .rows = {{StrCat(plan.floor_before), StrCat(plan.floor), StrCat(plan.given_up.size()),
                StrCat(plan.held_back.size()), StrCat(plan.changes_from)}}};
}

// --- excise and expire ---

absl::StatusOr<ExciseOptions> ExciseOptionsOf(const Call& call, const Context& context,
                                              const Catalog& catalog) {
  const uint64_t step = call.Number("step_rows").value_or(ExciseOptions().rows_per_step);
  if (step < 1 || step > kMaxRowsPerStep) {
    return absl::InvalidArgumentError(
        StrCat("--step-rows=", step, ": expected 1 to ", kMaxRowsPerStep));
  }
  return ExciseOptions{
      .rows_per_step = static_cast<uint32_t>(step),
      .stop = context.is_cancelled,
      .on_progress =
          [&context, total = EstimateVersions(catalog)](uint64_t rows, uint64_t versions) {
            context.progress("excising", versions, total, rows);
          },
      .compact = call.Boolean("compact")};
}

Report ExcisionReport(const ExciseResult& result) {
  if (result.rows.empty()) {
    return {.conclusion = {"nothing to remove"}};
  }
  std::string remark = StrCat("removed ", Counted(TotalRows(result.rows), "row"), " in ",
                              Counted(result.steps, "step"), "; scheduled ",
                              Counted(result.scheduled_files, "file"), " for deletion");
  if (result.resumed) {
    StrAppend(&remark, "; this includes an interrupted earlier run");
  }
  if (result.shared_files > 0) {
    StrAppend(&remark, "; ", Counted(result.shared_files, "file"), " kept for other rows");
  }
  if (result.lost_files > 0) {
    StrAppend(&remark, "; ", Counted(result.lost_files, "file"),
              " of missing tables: check for orphaned files");
  }
  if (result.foreign_files > 0) {
    StrAppend(&remark, "; ", Counted(result.foreign_files, "file"),
              " left to the clone's source lake");
  }
  return {.rows = RowsOfCounts(result.rows), .conclusion = {remark}};
}

absl::StatusOr<Report> RunExcisePlan(const Call& /*call*/, const Context& context,
                                     Catalog* catalog) {
  VARVE_ASSIGN_OR_RETURN(const ExcisePlan plan,
                         PlanExcise(*catalog, CountingProgress(context, *catalog)));
  const ReclaimableCounts& counts = plan.reclaimable;
  const std::string work = counts.rows.empty()
                               ? "nothing to remove"
                               : StrCat(Counted(TotalRows(counts.rows), "row"), " to remove, ",
                                        Counted(counts.files, "file"), " to delete");
  Report report{.rows = RowsOfCounts(counts.rows),
                .conclusion = {StrCat(work, "; ", Counted(plan.retained_snapshots, "snapshot"),
                                      " retained, from ", plan.retain_from, " on")}};
  if (plan.interrupted.has_value()) {
    report.conclusion.push_back(StrCat("an excision was interrupted after ",
                                       Counted(TotalRows(plan.interrupted->rows), "row"),
                                       "; 'excise apply' resumes it"));
  }
  return report;
}

absl::StatusOr<Report> RunExciseApply(const Call& call, const Context& context, Catalog* catalog) {
  VARVE_ASSIGN_OR_RETURN(const ExciseOptions options, ExciseOptionsOf(call, context, *catalog));
  VARVE_RETURN_IF_ERROR(CheckNeedsNoRepair(*catalog, "excise rows"));
  VARVE_ASSIGN_OR_RETURN(const ExciseResult result, Excise(catalog, options));
  if (call.Boolean("now") && !catalog->LatestState()->columnar->manifest().files().empty()) {
    StopFlag stop(context);
    VARVE_RETURN_IF_ERROR(FlushMemory(*catalog, stop.Attach("flushing", FlushOptions())).status());
    VARVE_RETURN_IF_ERROR(
        CompactColumns(
            *catalog,
            stop.Attach("compacting", CompactionOptions{.full = true, .replaces_all_files = true}))
            .status());
  }
  return ExcisionReport(result);
}

absl::StatusOr<Report> RunExpire(const Call& call, const Context& context, Catalog* catalog) {
  std::vector<SnapshotId> snapshots;
  for (const std::string& id : call.List("snapshots")) {
    snapshots.push_back(*ParseNumber<SnapshotId>(id));
  }
  if (call.is_dry_run()) {
    VARVE_ASSIGN_OR_RETURN(const ExpirePlan plan,
                           PlanExpire(*catalog, snapshots, CountingProgress(context, *catalog)));
    return Report{.rows = RowsOfCounts(plan.reclaimable.rows),
                  .conclusion = {StrCat(
                      Counted(plan.snapshots.size(), "snapshot"),
                      " would expire: ", SnapshotRange(plan.snapshots), "; ",
                      Counted(TotalRows(plan.reclaimable.rows), "row"), " would be removed, ",
                      Counted(plan.reclaimable.files, "file"), " scheduled for deletion")}};
  }
  VARVE_ASSIGN_OR_RETURN(const ExciseOptions options, ExciseOptionsOf(call, context, *catalog));
  VARVE_RETURN_IF_ERROR(CheckNeedsNoRepair(*catalog, "expire snapshots"));
  VARVE_ASSIGN_OR_RETURN(const ExciseResult result, Expire(catalog, snapshots, options));
  return ExcisionReport(result);
}

}  // namespace

std::vector<Operation> RetentionOperations() {
  const std::vector<Parameter> gc = {
      {"keep_last", &kSnapshotCount, "N", "keep the newest N snapshots"},
      {"older_than", &kDuration, "DURATION",
       "keep the snapshots that were current within this time (30d, 1d12h)"},
      {"retain_from", &kSnapshotId, "S", "keep snapshot S and those after it"},
      {"changes_retention", &kFeedRetention, "N|DURATION",
       "truncate the change feed to N commits or a duration; default: all"}};
  const Parameter step_rows = {"step_rows", &kCount, "N",
                               "remove at most N rows in one commit; default: 10000"};
  const Parameter compact = {"compact", &kBoolean, "",
                             "then compact the row store to erase the rows from disk"};
  const std::vector<Parameter> excise = {
      step_rows,
      compact,
      {"now", &kBoolean, "", "then rewrite the columnar files; default: leave it to compaction"}};
  const std::vector<Column> counts = {{"relation"}, {"rows", TypeKind::kInt64}};
  return {
      {.name = "gc_plan",
       .parameters = gc,
       .role = Role::kReader,
       .access = Access::kRead,
       .columns = {{"relation"}, {"becoming_reclaimable", TypeKind::kInt64}},
       .run = RunGcPlan,
       .help = {.arguments = "plan|apply",
                .summary = "expire old snapshots by a retention policy",
                .details = R"(
'plan' previews the expired snapshots, the holds on them and the reclaimable rows.
'apply' raises the retention horizon, which cannot be undone. Active readers and
pinned snapshots are unaffected, and no rows are deleted until 'varve excise'. The
default policy is the lake's expire_older_than option.)"}},
      {.name = "gc_apply",
       .parameters = gc,
       .role = Role::kMaintainer,
       .columns = {{"retained_from_before", TypeKind::kInt64},
                   {"retained_from", TypeKind::kInt64},
                   {"given_up", TypeKind::kInt64},
                   {"held_back", TypeKind::kInt64},
                   {"feed_from_csn", TypeKind::kInt64}},
       .run = RunGcApply,
       .layout = Layout::kSummary},
      {.name = "excise_plan",
       .parameters = excise,
       .role = Role::kReader,
       .access = Access::kRead,
       .columns = counts,
       .run = RunExcisePlan,
       .help = {.arguments = "plan|apply",
                .summary = "delete catalog rows that no retained snapshot needs",
                .details = R"(
'plan' counts the rows. 'apply' deletes them in steps, between which other commits
proceed, and writes an audit entry. The next run resumes an interrupted one. Data and
delete files are scheduled for deletion unless a remaining row has the same path.)"}},
      {.name = "excise_apply",
       .parameters = excise,
       .role = Role::kMaintainer,
       .is_cancellable = true,
       .columns = counts,
       .run = RunExciseApply},
      {.name = "expire",
       .parameters = {{.name = "snapshots",
                       .type = &kSnapshotId,
                       .is_positional = true,
                       .is_required = true,
                       .is_list = true},
                      kDryRun,
                      step_rows,
                      compact},
       .role = Role::kMaintainer,
       .dry_run_role = Role::kReader,
       .access = Access::kWriteUnlessDryRun,
       .is_cancellable = true,
       .columns = counts,
       .run = RunExpire,
       .help = {.arguments = "SNAPSHOT…",
                .summary = "expire snapshots by id and delete their catalog rows",
                .details = R"(
Expires the snapshots atomically, then deletes rows like 'excise apply'. Fails
without changes if one of them is pinned or is the latest.)"}},
  };
}

}  // namespace varve::admin
