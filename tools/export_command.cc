// varve export: writes a catalog out in a form it can be imported from.

#include "interchange/export.h"

#include <gflags/gflags.h>

#include <cstdio>
#include <set>

#include "base/spawn.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/action.h"
#include "catalog/catalog_state.h"
#include "catalog/commit_view.h"
#include "interchange/csv/csv_target.h"
#include "lake/hidden_columns.h"
#include "lake/protect/bucket_rows.h"
#include "maintenance/delete_lister.h"
#include "relations/row_reader.h"
#include "tools/commands.h"
#include "tools/flags.h"
#include "tools/progress.h"
#include "tools/store_copy.h"

DEFINE_string(for, "", "who reads the export");

namespace varve {
namespace {

// Only this server refuses the compaction that would lose their values.
absl::Status WarnOfHiddenColumns(const ReadView& view) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<TableWithHiddenColumn> tables,
                         FindTablesWithHiddenColumns(CommitView(view.state())));
  for (const TableWithHiddenColumn& table : tables) {
    std::fprintf(stderr,
                 "warning: a compaction or CHECKPOINT through the export would lose values of a "
                 "restored column of table %s; first write its rows again, by an UPDATE that sets "
                 "a column to itself (hidden-column)\n",
                 ShownName(table.name).c_str());
  }
  return absl::OkStatus();
}

// Only this server lists their files under every bucket.
absl::Status WarnOfBuckets(Catalog* catalog, const ReadView& view) {
  VARVE_ASSIGN_OR_RETURN(const std::set<int64_t> tables,
                         FindTablesOutsideBuckets(RowTransaction(catalog)));
  return ForEachRow(view, kTable, {"table_id", "table_name"}, {}, [&](const RowReader& row) {
    if (!tables.contains(row.Int(0))) return;
    std::fprintf(
        stderr,
        "warning: through the export, DuckDB's filters miss the rows of table %s that are older "
        "than its buckets; first copy its rows into an empty partitioned table "
        "(bucket-over-rows)\n",
        ShownName(row.Text(1)).c_str());
  });
}

absl::StatusOr<ExitCode> RunExport(const std::vector<std::string>& /*arguments*/) {
  if (FLAGS_to.empty()) {
    return UsageError(
        "export needs --to=TARGET: csv:DIR, sqlite:FILE, duckdb:FILE or "
        "postgres:CONNINFO[?schema=NAME]");
  }
  VARVE_RETURN_IF_ERROR(CheckPlace("to", FLAGS_to));
  if (FLAGS_history && (!FLAGS_at.empty() || !FLAGS_at_time.empty())) {
    return UsageError("--history exports every snapshot; it excludes --at and --at-time");
  }
  if (!FLAGS_for.empty() && FLAGS_for != "duckdb") {
    return UsageError(StrCat("--for=", FLAGS_for, ": expected duckdb"));
  }
  if (!FLAGS_for.empty() && !FLAGS_to.starts_with("csv:")) {
    return UsageError("--for applies only to --to=csv:DIR");
  }
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog, OpenCatalogForReading());
  VARVE_ASSIGN_OR_RETURN(const ReadView view, ChosenView(*catalog));
  Progress progress;
  ExportOptions options;
  options.history = FLAGS_history;
  options.clone_data_path = FLAGS_data_path;
  options.ducklake_version = FLAGS_ducklake_version;
  options.for_duckdb = !FLAGS_for.empty();
  options.on_progress = [&](const ExportProgress& at) {
    progress.Update(StrCat("writing ", at.relation), 0, 0, at.rows);
  };
#ifdef VARVE_HAS_SQL
  DeleteLister lister(catalog.get(), view, kThisProgram);
  options.read_deletes = [&](int64_t table, int64_t file) { return lister.List(table, file); };
#endif
  const absl::StatusOr<ExportSummary> summary = ExportCatalog(view, FLAGS_to, options);
  progress.Clear();
  VARVE_RETURN_IF_ERROR(AsRefusal(AsUsageError(summary.status())));
  const std::string what = FLAGS_history ? std::string("the whole history")
                                         : StrCat("the state at snapshot ", view.snapshot());
  std::fprintf(stderr, "exported %s: %s rows of %s relations\n", what.c_str(),
               WithThousands(summary->rows).c_str(), WithThousands(summary->relations).c_str());
  if (summary->shared_files > 0 && EqualsIgnoreCase(FLAGS_to.substr(0, 4), "csv:")) {
    std::fprintf(stderr,
                 "%s rows share their files with others: run %s before a DuckLake client expires "
                 "snapshots\n",
                 WithThousands(summary->shared_files).c_str(),
                 std::string(kFileGuardScript).c_str());
  }
  if (summary->first_safe_to_flush > 0) {
    std::fprintf(stderr,
                 "warning: a flush or CHECKPOINT through the export would show rows twice before "
                 "snapshot %s, because delete files could not be read (%s); expire the earlier "
                 "snapshots there first\n",
                 StrCat(summary->first_safe_to_flush).c_str(), summary->flush_obstacle.c_str());
  }
  VARVE_RETURN_IF_ERROR(WarnOfHiddenColumns(view));
  VARVE_RETURN_IF_ERROR(WarnOfBuckets(catalog.get(), view));
  // A clone cleans up only in its own data path.
  if (const size_t refs = view.state()->refs->size(); refs > 0 && FLAGS_data_path.empty()) {
    std::fprintf(stderr,
                 "warning: the lake's branches and tags (%zu) are not exported; a clean-up or "
                 "CHECKPOINT through the export would delete their files\n",
                 refs);
  }
  VARVE_RETURN_IF_ERROR(PrintOtherSchemas(*catalog, *CatalogPath()));
  return kExitOk;
}

}  // namespace

Command ExportCommand() {
  return {
      .name = "export",
      .arguments = "--to=TARGET",
      .summary = "export the catalog at a snapshot or with its whole history",
      .details =
          "TARGET is csv:DIR, sqlite:FILE, duckdb:FILE or postgres:CONNINFO[?schema=NAME], and\n"
          "must be new. Importing an export with --history reproduces the catalog. Otherwise one\n"
          "snapshot is exported, as if all others had expired.\n"
          "The export shares the lake's data files, so write to only one of the two, or make it\n"
          "a clone with --data-path (see 'varve clone').",
      .flags = {kCatalogFlag,
                {"to", "TARGET", "the export target"},
                kAtFlag,
                kAtTimeFlag,
                {"history", "", "every version of every row"},
                {"for", "duckdb", "write CSV for DuckDB's IMPORT DATABASE"},
                {"data_path", "PATH", "export a clone that writes new files to PATH"},
                {"ducklake_version", "1.0",
                 "1.0 for DuckDB before 2.0; default: the catalog's version"},
                kReadOnlyFlag},
      .run = RunExport};
}

}  // namespace varve
