// Recovering from mistakes: heal, undrop, restore, retract and relocate.

#include <algorithm>
#include <utility>

#include "admin/call.h"
#include "base/status.h"
#include "catalog/catalog_state.h"
#include "lake/heal/report_table.h"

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
  return ReportOf(Heal(catalog, options));
}

Verdict HealVerdict(const Report& report) {
  const auto is_healed = [](const std::vector<std::string>& row) { return row[0] == "healed"; };
  return std::ranges::all_of(report.rows, is_healed) ? Verdict::kOk : Verdict::kFindings;
}

template <UndoRequest::What what>
absl::StatusOr<Report> RunUndo(const Call& call, const Context& /*context*/, Catalog* catalog) {
  return ReportOf(Undo(catalog, {.what = what,
                                 .name = call.Text("name"),
                                 .to = call.Number("to_snapshot"),
                                 .to_time = call.Time("to_time"),
                                 .dry_run = call.is_dry_run()}));
}

absl::StatusOr<Report> RunRetract(const Call& call, const Context& /*context*/, Catalog* catalog) {
  VARVE_RETURN_IF_ERROR(WithSqlState(CheckHasLake(*catalog->LatestState()), kNoLake));
  return ReportOf(RetractNamed(catalog, call.Text("commit"),
                               {.rows_only = call.Boolean("rows_only"),
                                .table = call.Text("of_table"),
                                .dry_run = call.is_dry_run()}));
}

absl::StatusOr<Report> RunRelocate(const Call& call, const Context& /*context*/, Catalog* catalog) {
  return ReportOf(Relocate(catalog, call.Text("data_path"), call.is_dry_run()));
}

// Adds what undrop and the three restores have in common.
Operation UndoOperation(Operation operation) {
  operation.parameters.push_back(
      {kDryRun.name, &kBoolean, "", "say how many rows would come back and go, and do nothing"});
  operation.role = Role::kWriter;
  operation.takes_commit_turn = true;
  operation.columns = ColumnsOf<UndoReport>();
  operation.layout = Layout::kLinesUnlessDryRun;
  return operation;
}

}  // namespace

std::vector<Operation> RecoveryOperations() {
  using What = UndoRequest::What;
  const Parameter to = {"to_snapshot", &kSnapshotId, "S", "the snapshot to go back to", "to"};
  const Parameter to_time = {"to_time", &kTime, "TIME",
                             "the same by its time: '2026-11-30 08:40:00+00'"};
  return {
      {.name = "heal",
       .parameters = {kDryRun,
                      {"choose", &kText, "QUESTION=ANSWER,…",
                       "answers to what was listed to be decided"}},
       .role = Role::kWriter,
       .access = Access::kWriteUnlessDryRun,
       .takes_commit_turn = true,
       .is_cancellable = true,
       .columns = ColumnsOf<HealingReport>(),
       .run = RunHeal,
       .verdict = HealVerdict,
       .help = {.summary = "mend what a client's bug, a crash or a clean-up has broken",
                .details = R"(
Mends what verify finds and what can be mended without losing anything: all of it in
one commit, which makes no snapshot. Each act is told, and kept in the audit log. What
only a person can decide is listed with its answers; --choose gives them.
Exit code 1: something remains to be decided, or to be mended otherwise.)"}},
      UndoOperation(
          {.name = "undrop",
           .parameters = {kName},
           .run = RunUndo<What::kDropped>,
           .help = {.arguments = "NAME",
                    .summary = "bring back what was dropped: a table, view, macro or schema",
                    .details = R"(
Finds the last snapshot that showed something of this name, and restores it as it
was then.)"}}),
      UndoOperation(
          {.name = "restore",
           .parameters = {kName, to, to_time},
           .run = RunUndo<What::kTable>,
           .help = {.arguments = "TABLE --to=S",
                    .summary = "make a table, a schema or everything what it was at a snapshot",
                    .details = R"(
A new snapshot is made; history stays as it is. TABLE is the name it had at
snapshot S: a table that was renamed since gets its name back, one that was
dropped is there again, with the schemas it was in. Files that are scheduled for
deletion cannot be had back, nor rows out of files that were merged with later
ones: then nothing is changed, and the first snapshot that is possible is named.)"}}),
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
                      {"rows_only", &kBoolean, "",
                       "tables that it created, altered or dropped stay so"},
                      {"of_table", &kText, "NAME", "only what it did to the rows of this table",
                       "table"},
                      kDryRun},
       .role = Role::kWriter,
       .access = Access::kWriteUnlessDryRun,
       .takes_commit_turn = true,
       .columns = ColumnsOf<RetractionReport>(),
       .run = RunRetract,
       .help = {.arguments = "SNAPSHOT|FILE",
                .summary = "take one commit back, and keep the later ones",
                .details = R"(
The lake becomes what it would be had that transaction been rolled back, at every
snapshot. FILE stands for the commit that added it: give the one that a client cannot
open. If a later commit builds on it, that is named, and nothing is changed. No file
is touched.)"}},
      {.name = "relocate",
       .parameters = {{.name = "data_path", .is_positional = true, .is_required = true}, kDryRun},
       .role = Role::kWriter,
       .takes_commit_turn = true,
       .columns = ColumnsOf<Relocation>(),
       .run = RunRelocate,
       .help = {.arguments = "PATH",
                .summary = "say where the lake's files lie, after they were moved",
                .details = R"(
Changes the data path of the lake, and whole paths that lay below it, at every
snapshot. No file is touched: move or copy them yourself. Clients attach anew.)"}},
  };
}

}  // namespace varve::admin
