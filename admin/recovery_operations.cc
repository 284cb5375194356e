// Recovering from mistakes: heal, undrop, restore, retract and relocate.

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "admin/call.h"
#include "admin/relocation_check.h"
#include "base/status.h"
#include "catalog/catalog_state.h"
#include "catalog/ref_state.h"
#include "lake/files/lake_storage.h"
#include "lake/files/other_lakes.h"
#include "lake/files/storage_access.h"
#include "lake/heal/report_table.h"
#include "lake/row_merger.h"
#include "maintenance/file_contents.h"
#include "refs/branch_doubts.h"

namespace varve::admin {
namespace {

constexpr ValueType kSnapshotOrFile = {"commit", "a snapshot id or a file",
                                       ValueType::Json::kInteger};

template <typename Result>
std::vector<Column> ColumnsOf() {
  static const auto& empty = *new ReportTable(TableOf(Result()));
  std::vector<Column> columns;
  for (const std::string& name : empty.columns) {
    columns.push_back({name});
  }
  return columns;
}

template <typename Result>
absl::StatusOr<Report> ReportOf(const absl::StatusOr<Result>& result) {
  VARVE_RETURN_IF_ERROR(result.status());
  ReportTable table = TableOf(*result);
  return Report{.rows = std::move(table.rows), .conclusion = {table.conclusion}};
}

absl::StatusOr<Report> RunHeal(const Call& call, const Context& context, Catalog* catalog) {
  HealingOptions options = {.dry_run = call.is_dry_run(), .stop = context.is_cancelled};
  options.on_progress = [&](uint64_t rows) { context.progress("examining", 0, 0, rows); };
  VARVE_ASSIGN_OR_RETURN(options.choices, ParseChoices(call.Text("choose")));
  VARVE_RETURN_IF_ERROR(WithSqlState(CheckHasLake(*catalog->LatestState()), kNoLake));
  VARVE_RETURN_IF_ERROR(CheckNeedsNoRetraction(catalog, "heal"));
  const bool reads_all = call.Boolean("read_files");
  if (reads_all) VARVE_RETURN_IF_ERROR(CheckMayUseDataPath(context, "read files"));
  const absl::StatusOr<std::vector<FileColumn>> nans = FindUnstatedNans(
      *catalog, context.worker_program, reads_all, [&](uint64_t done, uint64_t total) {
        context.release_turn();
        context.progress("reading files", done, total, 0);
      });
  if (reads_all) VARVE_RETURN_IF_ERROR(nans.status());
  options.unstated_nans = nans.value_or(std::vector<FileColumn>());
  VARVE_ASSIGN_OR_RETURN(Report report, ReportOf(Heal(catalog, options)));
  if (!nans.ok()) {
    report.warnings.push_back(
        StrCat("compacted files were not searched for NaNs: ", MessageOf(nans.status())));
  }
  return report;
}

Verdict HealVerdict(const Report& report) {
  const auto is_healed = [](const std::vector<std::string>& row) { return row[0] == "healed"; };
  return std::ranges::all_of(report.rows, is_healed) ? Verdict::kOk : Verdict::kFindings;
}

// The tag must show a snapshot that the catalog has had too.
absl::StatusOr<ReadView> ViewOfTag(const std::string& name, const Context& context,
                                   const Catalog& catalog) {
  VARVE_ASSIGN_OR_RETURN(const Caller reader, context.CallerOn(name));
  VARVE_RETURN_IF_ERROR(Authorize(reader, Role::kReader));
  const std::shared_ptr<const CatalogState> main = MainOf(catalog).LatestState();
  const auto tag = FindRefOfKind(*main, name, /*is_tag=*/true);
  if (!tag.ok()) return WithoutOtherRefs(tag.status(), name, context);
  const std::shared_ptr<const Ref> branch = catalog.LatestState()->ref;
  const SnapshotId snapshot = (*tag)->snapshot;
  if ((*tag)->shared != snapshot || (branch != nullptr && snapshot > branch->shared)) {
    return absl::FailedPreconditionError(
        StrCat((*tag)->Label(), " shows no snapshot of main",
               branch == nullptr ? "" : StrCat(" that ", branch->Label(), " has")));
  }
  VARVE_ASSIGN_OR_RETURN(std::shared_ptr<const CatalogState> state, ReadRefState(*main, **tag));
  return ReadView(std::move(state), snapshot);
}

// In a catalog-only lake, it refuses the restores that would have to read files.
class MergerWithoutFiles final : public RowMerger {
 public:
  absl::StatusOr<RowMergeResult> Merge(const RowMergeRequest& /*request*/) override {
    return RefuseWithoutStorage("compare its rows");
  }
  absl::Status Upload(const RowMergeResult& /*rows*/) override {
    return RefuseWithoutStorage("write its rows");
  }
  void Keep(const RowMergeResult& /*rows*/) override {}
  void AllowReading(bool /*may_read*/) override {}
};

template <UndoRequest::What what>
absl::StatusOr<Report> RunUndo(const Call& call, const Context& context, Catalog* catalog) {
  std::unique_ptr<RowMerger> rows;
  if (!call.Boolean("metadata_only")) {
    rows = context.worker_program.empty() ? std::make_unique<MergerWithoutFiles>()
                                          : RowMergerFor(context, *catalog);
  }
  UndoRequest request{.what = what,
                      .name = call.Text("name"),
                      .to = call.Number("to_snapshot"),
                      .to_time = call.Time("to_time"),
                      .dry_run = call.is_dry_run(),
                      .replaces = true,
                      .rows = rows.get()};
  if (call.Has("to_tag")) {
    VARVE_ASSIGN_OR_RETURN(request.tag, ViewOfTag(call.Text("to_tag"), context, *catalog));
  }
  VARVE_RETURN_IF_ERROR(CheckNeedsNoRetraction(catalog, "restore"));
  const absl::StatusOr<UndoReport> undo = Undo(catalog, request);
  VARVE_ASSIGN_OR_RETURN(Report report, ReportOf(undo));
  report.warnings = undo->warnings;
  return report;
}

absl::StatusOr<Report> RunRetract(const Call& call, const Context& /*context*/, Catalog* catalog) {
  VARVE_RETURN_IF_ERROR(WithSqlState(CheckHasLake(*catalog->LatestState()), kNoLake));
  const absl::StatusOr<RetractionReport> retraction =
      RetractNamed(catalog, call.Text("commit"),
                   {.rows_only = call.Boolean("rows_only"),
                    .table = call.Text("of_table"),
                    .dry_run = call.is_dry_run()});
  VARVE_ASSIGN_OR_RETURN(Report report, ReportOf(retraction));
  report.warnings = retraction->warnings;
  return report;
}

absl::StatusOr<Report> RunRelocate(const Call& call, const Context& /*context*/, Catalog* catalog) {
  const std::string data_path = call.Text("data_path");
  VARVE_ASSIGN_OR_RETURN(const Relocation planned, Relocate(catalog, data_path, /*dry_run=*/true));
  const bool visits_target = !call.Boolean("skip_check");
  if (planned.from != planned.to && visits_target) {
    VARVE_RETURN_IF_ERROR(CheckRelocationTarget(catalog->Current(), planned));
  }
  VARVE_ASSIGN_OR_RETURN(Report report,
                         ReportOf(Relocate(catalog, data_path, call.is_dry_run(), visits_target)));
  if (visits_target && !call.is_dry_run()) {
    const auto left = CheckFilesLeftOutside(catalog->Current());
    if (!left.ok()) {
      report.warnings.push_back(
          StrCat("files outside the data path were not checked: ", MessageOf(left.status())));
    } else if (left->has_value()) {
      report.warnings.push_back(**left);
    }
    if (const absl::Status alone = CheckHasNoCopy(*catalog, catalog->Current()); !alone.ok())
      report.warnings.push_back(
          StrCat("clean-ups do not know what a copy needs: ", MessageOf(alone)));
  }
  return report;
}

// Adds what undrop and the three restores have in common.
Operation UndoOperation(Operation operation) {
  operation.parameters.push_back(
      {kDryRun.name, &kBoolean, "", "preview the number of rows added and ended"});
  if (operation.name != "undrop")
    operation.parameters.push_back({"to_tag", &kText, "TAG", "the tag to restore"});
  operation.parameters.push_back(
      {"metadata_only", &kBoolean, "", "copy no rows, even if table_changes then fails"});
  operation.role = Role::kWriter;
  operation.columns = ColumnsOf<UndoReport>();
  operation.layout = Layout::kLinesUnlessDryRun;
  operation.on_ref = OnRef::kRuns;
  return operation;
}

}  // namespace

std::vector<Operation> RecoveryOperations() {
  using What = UndoRequest::What;
  const Parameter to = {"to_snapshot", &kSnapshotId, "S", "the snapshot to restore", "to"};
  const Parameter to_time = {"to_time", &kTime, "TIME",
                             "the point in time to restore: '2026-11-30 08:40:00+00'"};
  return {
      {.name = "heal",
       .parameters = {kDryRun,
                      {"choose", &kText, "QUESTION=ANSWER,…",
                       "resolve the repairs listed as 'to decide'"},
                      {"read_files", &kBoolean, "",
                       "look for NaNs in all files, not only in compacted ones"}},
       .role = Role::kWriter,
       .access = Access::kWriteUnlessDryRun,
       .takes_commit_turn = true,
       .is_cancellable = true,
       .columns = ColumnsOf<HealingReport>(),
       .run = RunHeal,
       .verdict = HealVerdict,
       .help = {.summary = "repair inconsistent catalog rows", .details = R"(
Repairs the findings of 'varve verify' that can be fixed without data loss, in one
commit that creates no snapshot. Each repair is printed and recorded in the audit
log. Ambiguous repairs are listed with their options; select one with --choose.
Exit code 1: findings or decisions remain.)"}},
      UndoOperation({.name = "undrop",
                     .parameters = {kName},
                     .run = RunUndo<What::kDropped>,
                     .help = {.arguments = "NAME",
                              .summary = "recover a dropped table, view, macro or schema",
                              .details = R"(
Restores the object from the last snapshot that contained it.)"}}),
      UndoOperation(
          {.name = "restore",
           .parameters = {kName, to, to_time},
           .run = RunUndo<What::kTable>,
           .help = {.arguments = "NAME --to=S",
                    .summary = "restore an object, a schema or the whole lake to a snapshot",
                    .details = R"(
Creates a new snapshot and leaves history unchanged. NAME is that of a table, view or
macro at snapshot S. Renames and drops are reverted, including drops of parent schemas,
and another object that has the name now is dropped. Only the rows that differ change.
To restore a backup, see 'varve checkpoint'.)"}}),
      UndoOperation({.name = "restore_schema",
                     .parameters = {kName, to, to_time},
                     .run = RunUndo<What::kSchema>}),
      UndoOperation(
          {.name = "restore_all", .parameters = {to, to_time}, .run = RunUndo<What::kAll>}),
      {.name = "retract",
       .parameters = {{.name = "commit",
                       .type = &kSnapshotOrFile,
                       .is_positional = true,
                       .is_required = true},
                      {"rows_only", &kBoolean, "", "retract data changes and keep DDL"},
                      {"of_table", &kText, "NAME",
                       "retract only this table's data changes (current name)", "table"},
                      kDryRun},
       .role = Role::kWriter,
       .access = Access::kWriteUnlessDryRun,
       .takes_commit_turn = true,
       .columns = ColumnsOf<RetractionReport>(),
       .run = RunRetract,
       .help = {.arguments = "SNAPSHOT|FILE",
                .summary = "remove one commit from history and keep later ones",
                .details = R"(
Changes all snapshots as if the transaction had been rolled back. FILE selects the
commit that added that file, such as one that a client cannot open. Fails without
changes if a later commit depends on it. Its files are scheduled for deletion.)"},
       .on_ref = OnRef::kRuns},
      {.name = "relocate",
       .parameters = {{.name = "data_path", .is_positional = true, .is_required = true},
                      kDryRun,
                      {"skip_check", &kBoolean, "", "do not look for the files at PATH"}},
       .role = Role::kWriter,
       .takes_commit_turn = true,
       .columns = ColumnsOf<Relocation>(),
       .run = RunRelocate,
       .help = {.arguments = "PATH",
                .summary = "update the data path after moving the lake's files",
                .details = R"(
Changes the data path, and absolute paths under it, at every snapshot. Move or copy
the files yourself, and reattach the clients. PATH is refused if its bucket does not
exist, or if it lacks a sampled file that is still at the old path. Merge or drop all
branches and tags before you move a file; --dry-run checks that. Afterwards,
'varve verify --files' looks for every file.)"}},
  };
}

}  // namespace varve::admin
