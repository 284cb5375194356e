// varve export: writes a catalog out in a form it can be imported from.

#include "interchange/export.h"

#include <gflags/gflags.h>

#include <algorithm>
#include <cstdio>

#include "base/log.h"
#include "base/spawn.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/action.h"
#include "catalog/catalog_set.h"
#include "catalog/catalog_state.h"
#include "catalog/commit_view.h"
#include "catalog/lineage.h"
#include "catalog/upkeep/file_paths.h"
#include "interchange/csv/csv_target.h"
#include "interchange/location.h"
#include "maintenance/delete_lister.h"
#include "tools/commands.h"
#include "tools/flags.h"
#include "tools/progress.h"
#include "tools/schema_flag.h"
#include "tools/source_holds.h"
#include "tools/store_copy.h"

DEFINE_string(for, "", "who reads the export");
DEFINE_bool(without_refs, false, "export although branches and tags stay behind");

namespace varve {
namespace {

// The rows of an import keep the number of their commit in every copy of the catalog. Those of a
// clone have that number too, but may have been written on a server.
absl::StatusOr<SnapshotId> LastLoadedSnapshot(const std::shared_ptr<const CatalogState>& state) {
  VARVE_ASSIGN_OR_RETURN(const TableDirectories directories, TableDirectories::Load(state));
  SnapshotId last = 0;
  if (directories.is_clone()) return last;
  VARVE_RETURN_IF_ERROR(CommitView(state).ForEachRow(CommitView::Side::kBefore, kSnapshot, {},
                                                     VersionSet::kLive, [&](const VisitedRow& row) {
                                                       if (row.version().csn == kBulkLoadCsn)
                                                         last = std::max(last, row.begin());
                                                       return absl::OkStatus();
                                                     }));
  return last;
}

// 0: the catalog is no import, nor a copy of one.
absl::StatusOr<SnapshotId> LastInheritedSnapshot(const Catalog& catalog) {
  VARVE_ASSIGN_OR_RETURN(const proto::Lineage lineage, ReadLineage(catalog));
  if (!lineage.is_import()) return LastLoadedSnapshot(catalog.LatestState());
  const absl::StatusOr<ReadView> then =
      catalog.AtTime(absl::FromUnixMicros(lineage.inherited_until()));
  return then.ok() ? then->snapshot() : 0;  // else all of that time have expired
}

void WarnOfCorrections(const ExportSummary& summary) {
  for (const std::string& table : summary.tables_without_buckets) {
    std::fprintf(stderr,
                 "warning: clients of the export see table %s without the bucket partitioning "
                 "under which DuckDB would miss its older rows; an import restores it "
                 "(bucket-over-rows)\n",
                 ShownName(table).c_str());
  }
  for (const auto& [table, reason] : summary.tables_without_compaction) {
    std::fprintf(stderr, "warning: the export has auto_compact off for table %s: %s\n",
                 ShownName(table).c_str(), reason.c_str());
  }
}

// A clone cleans up only in its own data path.
absl::Status CheckLeavesNoRefs(const ReadView& view) {
  const size_t refs = view.state()->refs->size();
  if (refs == 0 || !FLAGS_data_path.empty() || FLAGS_without_refs) return absl::OkStatus();
  const std::string danger =
      StrCat("the lake's branches and tags (", refs, ") are not exported, so a clean-up or ",
             "CHECKPOINT through the export would delete their files");
  // No client can attach CSV files.
  if (EqualsIgnoreCase(FLAGS_to.substr(0, 4), "csv:")) {
    LogWarning(danger);
    return absl::OkStatus();
  }
  return AsRefusal(absl::FailedPreconditionError(
      StrCat(danger, "; merge or drop them, export a clone with --data-path, or give ",
             "--without-refs")));
}

absl::Status CheckExportFlags() {
  if (!FLAGS_data_path.empty() && IsHoldRequired()) {
    return UsageError("--hold excludes --data-path: a tag keeps the files of a clone");
  }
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
  return AsRefusal(AsUsageError(PreferNewerDuckDbFor(FLAGS_to)));
}

absl::Status ExportChosenView() {
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog, OpenCatalogForReading());
  VARVE_ASSIGN_OR_RETURN(const ReadView view, ChosenView(*catalog));
  VARVE_RETURN_IF_ERROR(CheckLeavesNoRefs(view));
  Progress progress;
  ExportOptions options;
  options.history = FLAGS_history;
  options.clone_data_path = FLAGS_data_path;
  options.ducklake_version = FLAGS_ducklake_version;
  options.for_duckdb = !FLAGS_for.empty();
  VARVE_ASSIGN_OR_RETURN(options.last_inherited_snapshot, LastInheritedSnapshot(*catalog));
  options.on_progress = [&](const ExportProgress& at) {
    progress.Update(StrCat("writing ", at.relation), 0, 0, at.rows);
  };
#ifdef VARVE_HAS_SQL
  DeleteLister lister(catalog.get(), view, kThisProgram);
  options.read_deletes = [&](int64_t table, int64_t file) { return lister.List(table, file); };
#endif
  const std::optional<std::string> in_schema =
      SelectedSchema() == kPublicSchema ? FLAGS_to : WithDefaultSchema(FLAGS_to, SelectedSchema());
  const absl::StatusOr<ExportSummary> summary =
      ExportCatalog(view, in_schema.value_or(FLAGS_to), options);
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
  if (!in_schema.has_value()) {
    std::fputs(
        "warning: the export does not keep the lake's schema; attach it without METADATA_SCHEMA, "
        "or import it with --to-schema\n",
        stderr);
  }
  WarnOfCorrections(*summary);
  VARVE_RETURN_IF_ERROR(PrintOtherSchemas(*catalog, *CatalogPath()));
  return FLAGS_data_path.empty() ? absl::OkStatus() : TagOriginOfClone(view);
}

absl::StatusOr<ExitCode> RunExport(const std::vector<std::string>& /*arguments*/) {
  VARVE_RETURN_IF_ERROR(CheckExportFlags());
  SourceHold hold("export");
  std::vector<std::string> held;
  if (FLAGS_data_path.empty()) {
    VARVE_ASSIGN_OR_RETURN(held, hold.Place());
  }
  if (const absl::Status exported = ExportChosenView(); !exported.ok()) {
    hold.Release();
    return exported;
  }
  for (const std::string& line : held) std::fputs(StrCat(line, "\n").c_str(), stderr);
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
                kHoldFlag,
                {"without_refs", "", "export although branches and tags stay behind"},
                {"read_only", "", "write nothing to the catalog, not even the hold"}},
      .run = RunExport};
}

}  // namespace varve
