// How the catalog is stored: flush, compact, repair and migrate.

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "admin/call.h"
#include "admin/phrases.h"
#include "admin/stop_flag.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/upkeep/compaction.h"
#include "catalog/upkeep/flush.h"
#include "lake/migrate/migration.h"
#include "refs/branch_doubts.h"
#include "store/store_health.h"
#include "tiers/columnar_set.h"

namespace varve::admin {
namespace {

constexpr Column kElapsed = {"elapsed_us", TypeKind::kInt64};
constexpr Column kCompactionColumns[] = {{"relations", TypeKind::kInt64},
                                         {"relations_made", TypeKind::kInt64},
                                         {"segments", TypeKind::kInt64},
                                         {"rows_read", TypeKind::kInt64},
                                         {"rows_written", TypeKind::kInt64},
                                         {"markers_dropped", TypeKind::kInt64},
                                         {"reclaimed", TypeKind::kInt64},
                                         {"l1_files_merged", TypeKind::kInt64},
                                         {"skipped", TypeKind::kInt64},
                                         {"damaged_files", TypeKind::kInt64},
                                         {"bytes_written", TypeKind::kInt64, /*is_byte_size=*/true},
                                         kElapsed};

// The numbers, followed by the time since `begin`.
std::vector<std::string> TimedRow(std::initializer_list<uint64_t> numbers, absl::Time begin) {
  std::vector<std::string> row;
  for (const uint64_t number : numbers) {
    row.push_back(StrCat(number));
  }
  row.push_back(StrCat(absl::ToInt64Microseconds(absl::Now() - begin)));
  return row;
}

absl::StatusOr<Report> RunFlush(const Call& call, const Context& context, Catalog* catalog) {
  StopFlag stop(context);
  FlushOptions options = stop.Attach("flushing", FlushOptions());
  if (const auto kept = call.Number("keep_changes")) {
    VARVE_RETURN_IF_ERROR(CheckNeedsNoRepair(*catalog, "shorten the change feed"));
    options.changes_retention = *kept;
  }
  const absl::Time begin = absl::Now();
  VARVE_ASSIGN_OR_RETURN(const FlushSummary summary, FlushMemory(*catalog, options));
  return Report{.rows = {TimedRow({summary.flushed_csn, summary.rows, summary.bytes}, begin)}};
}

// What was damaged and what was done about it, a line each.
std::vector<std::string> DamageLines(const CompactionSummary& summary) {
  std::vector<std::string> lines;
  for (const CompactionSummary::Damage& damage : summary.damaged) {
    lines.push_back(
        StrCat(kColumnarDirectory, "/", damage.file, " was damaged: ", damage.what, "; ",
               damage.rebuilt.empty() ? "nothing was rebuilt"
                                      : StrCat("rebuilt: ", StrJoin(damage.rebuilt, ", "))));
  }
  // Relations may share the file.
  std::vector<std::pair<std::string, std::vector<std::string>>> skipped;  // why: which
  for (const CompactionSummary::Skipped& one : summary.skipped) {
    const auto same = std::find_if(skipped.begin(), skipped.end(),
                                   [&](const auto& known) { return known.first == one.why; });
    if (same == skipped.end()) {
      skipped.push_back({one.why, {one.relation}});
    } else {
      same->second.push_back(one.relation);
    }
  }
  for (const auto& [why, relations] : skipped) {
    const bool is_one = relations.size() == 1;
    lines.push_back(StrCat("varve: ", FirstOf(relations), is_one ? " was" : " were", " skipped: ",
                           why, "; reads use the row store for ", is_one ? "it" : "them",
                           " until 'varve repair' rebuilds ", is_one ? "its" : "their", " files"));
  }
  return lines;
}

// What a compaction did, in a line; or that there was nothing to do, and what waits for what.
std::string ConclusionOfCompaction(const CompactionSummary& summary, const CatalogState& state) {
  std::vector<std::string> done;
  if (summary.relations_made > 0) {
    done.push_back(StrCat("built columnar files for ", Counted(summary.relations_made, "relation"),
                          " that had none"));
  }
  if (const uint64_t compacted = summary.relations - summary.relations_made; compacted > 0) {
    done.push_back(StrCat("compacted ", Counted(compacted, "relation")));
  }
  if (summary.l1_files_merged > 0) {
    done.push_back(StrCat("merged ", Counted(summary.l1_files_merged, "flushed file")));
  }
  if (!done.empty()) {
    return StrCat(StrJoin(done, ", "), ": ", Counted(summary.rows_written, "row"), " written");
  }
  uint64_t flushed = 0;  // files
  for (const proto::ColumnarFileEntry& file : state.columnar->manifest().files()) {
    flushed += file.level() == 1 ? 1 : 0;
  }
  if (!summary.skipped.empty()) {
    return "";  // what it would have done is said
  }
  return StrCat("nothing to do",
                flushed == 0 ? ""
                             : StrCat(": too few changes; ", Counted(flushed, "flushed file"),
                                      flushed == 1 ? " waits" : " wait", " for more, or --full"),
                HasUnflushedChanges(state) ? "; 'varve flush' writes the later commits" : "");
}

// What a repair did beside what was damaged.
std::string ConclusionOfRepair(const CompactionSummary& summary, const CatalogState& /*state*/) {
  if (summary.relations_made > 0) {
    return StrCat("built columnar files for ", Counted(summary.relations_made, "relation"),
                  " that had none");
  }
  return summary.relations == 0 && summary.damaged.empty()
             ? "no columnar file is damaged or missing; nothing to do"
             : "";
}

struct Work {
  absl::StatusOr<CompactionSummary> (*run)(Catalog& catalog, const CompactionOptions& options);
  std::string_view label;
  std::string (*conclude)(const CompactionSummary& summary, const CatalogState& after);
};

// Works on the relations that the call names, or on those that need it.
absl::StatusOr<Report> RunWork(const Work& work, const Call& call, const Context& context,
                               Catalog* catalog) {
  StopFlag stop(context);
  CompactionOptions options =
      stop.Attach(work.label, CompactionOptions{.full = call.Boolean("full")});
  for (const std::string& name : call.List("relations")) {
    VARVE_ASSIGN_OR_RETURN(const RelationRef relation,
                           catalog->Current().relations().Resolve(name));
    options.relations.push_back(relation->id);
  }
  options.check = options.relations.empty() ? DamageCheck::kAll : DamageCheck::kNone;
  options.on_check = [&](uint64_t done, uint64_t total) {
    context.progress("reading columnar files", done, total, 0);
  };
  const absl::Time begin = absl::Now();
  VARVE_ASSIGN_OR_RETURN(const CompactionSummary summary, work.run(*catalog, options));
  Report report{
      .rows = {TimedRow({summary.relations, summary.relations_made, summary.segments,
                         summary.rows_read, summary.rows_written, summary.markers_dropped,
                         summary.reclaimed, summary.l1_files_merged, summary.skipped.size(),
                         summary.damaged.size(), summary.bytes_written},
                        begin)},
      .conclusion = DamageLines(summary)};
  if (std::string line = work.conclude(summary, *catalog->LatestState()); !line.empty()) {
    report.conclusion.push_back(std::move(line));
  }
  return report;
}

absl::StatusOr<Report> RunCompact(const Call& call, const Context& context, Catalog* catalog) {
  return RunWork({CompactColumns, "compacting", ConclusionOfCompaction}, call, context, catalog);
}

absl::StatusOr<Report> RunRepair(const Call& call, const Context& context, Catalog* catalog) {
  // A columnar file may be the only whole copy of its rows.
  VARVE_RETURN_IF_ERROR(VerifyRowStoreFiles(catalog->store()));
  return RunWork({RebuildColumns, "rebuilding", ConclusionOfRepair}, call, context, catalog);
}

Verdict CompactionVerdict(const Report& report) {
  constexpr size_t kSkipped = 8;
  static_assert(kCompactionColumns[kSkipped].name == "skipped");
  return report.rows.at(0)[kSkipped] == "0" ? Verdict::kOk : Verdict::kDamaged;
}

absl::StatusOr<Report> RunMigrate(const Call& call, const Context& /*context*/, Catalog* catalog) {
  if (!call.Has("to_version") && !call.is_dry_run()) {
    return absl::InvalidArgumentError(
        "a migration cannot be undone, so name its target: --to=1.0, which DuckDB 1.5 and 2.0 can "
        "attach, or --to=1.1, which needs DuckDB 2.0 (in SQL, to_version => '1.1')");
  }
  VARVE_RETURN_IF_ERROR(CheckNeedsNoRetraction(catalog, "migrate"));
  const std::string to =
      call.Has("to_version") ? call.Text("to_version") : std::string(kNewestDuckLake);
  VARVE_ASSIGN_OR_RETURN(
      const MigrationReport migration,
      call.is_dry_run() ? PlanMigration(catalog->Current(), to) : MigrateCatalog(catalog, to));
  Report report{.warnings = migration.warnings};
  if (migration.from == migration.to) {
    report.conclusion = {
        StrCat("the catalog is at DuckLake ", migration.to, " already: there is nothing to do")};
    return report;
  }
  for (const MigrationStep& step : migration.steps) {
    report.rows.push_back({step.version, StrCat(step.count), std::string(step.what)});
  }
  report.conclusion = {StrCat(migration.csn == 0 ? "would be " : "", "migrated from DuckLake ",
                              migration.from, " to ", migration.to)};
  return report;
}

}  // namespace

std::vector<Operation> StorageOperations() {
  const Parameter relations = {.name = "relations", .is_positional = true, .is_list = true};
  const std::vector<Column> summary(std::begin(kCompactionColumns), std::end(kCompactionColumns));
  return {
      {.name = "flush",
       .parameters = {{"keep_changes", &kCount, "N",
                       "flushed commits to keep in the change feed; default: 10000"}},
       .role = Role::kMaintainer,
       .is_cancellable = true,
       .columns = {{"flushed_csn", TypeKind::kInt64},
                   {"rows", TypeKind::kInt64},
                   {"bytes", TypeKind::kInt64, /*is_byte_size=*/true},
                   kElapsed},
       .run = RunFlush,
       .layout = Layout::kRows,
       .help = {.summary = "write recent catalog changes to a columnar file", .details = R"(
Writes the changes since the last flush to one level 1 file and truncates the change
log. 'compact' merges such files into level 2. It is safe to interrupt. A server
flushes automatically.)"}},
      {.name = "compact",
       .parameters = {relations,
                      {"full", &kBoolean, "",
                       "rewrite every range that has flushed or ended rows"}},
       .role = Role::kMaintainer,
       .is_cancellable = true,
       .columns = summary,
       .run = RunCompact,
       .layout = Layout::kRows,
       .verdict = CompactionVerdict,
       .help = {.arguments = "[RELATION…]",
                .summary = "merge the catalog's columnar files and build missing ones",
                .details = R"(
Builds missing files from the row store, and rewrites each level 2 range once about a
quarter of it has changed, dropping expired versions. Run 'flush' first to include
recent changes. It is safe to interrupt. A server compacts automatically.
Exit code 7: a relation with a corrupt file was skipped; run 'varve repair'.)"}},
      {.name = "repair",
       .parameters = {relations},
       .role = Role::kMaintainer,
       .is_cancellable = true,
       .columns = summary,
       .run = RunRepair,
       .layout = Layout::kRows,
       .verdict = CompactionVerdict,
       .help = {.arguments = "[RELATION…]",
                .summary = "rebuild corrupt columnar files from the row store",
                .details = R"(
Checks all columnar files, and rebuilds relations with corrupt or missing files. With
RELATION, rebuilds only those relations, unconditionally. For inconsistent rows, see
'varve heal'.)"}},
      {.name = "migrate",
       .parameters = {{"to_version", &kText, "1.0|1.1",
                       "target version, required; DuckDB before 2.0 needs 1.0", "to"},
                      kDryRun},
       .role = Role::kMaintainer,
       .dry_run_role = Role::kReader,
       .access = Access::kWriteUnlessDryRun,
       .takes_commit_turn = true,
       .columns = {{"version"}, {"count", TypeKind::kInt64}, {"changes"}},
       .run = RunMigrate,
       .layout = Layout::kReportIfRows,
       .help = {.summary = "upgrade the catalog to a newer DuckLake version", .details = R"(
Migrates like AUTOMATIC_MIGRATION in ATTACH and repairs known errors of older
clients, in one atomic commit. Snapshots are kept. It cannot be undone.)"}},
  };
}

}  // namespace varve::admin
