// varve compact and varve repair: columnar files of level 2 from those of level 1, or from the row
// store.

#include <gflags/gflags.h>

#include <algorithm>
#include <cstdio>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/upkeep/compaction.h"
#include "catalog/upkeep/flush.h"
#include "tiers/columnar_set.h"
#include "tools/commands.h"
#include "tools/flags.h"
#include "tools/progress.h"
#include "tools/retention_output.h"
#include "tools/tier_output.h"

DEFINE_bool(full, false, "compact all there is");

namespace varve {
namespace {

void PrintLine(const std::string& line) {
  std::fputs(StrCat(line, "\n").c_str(), stderr);
}

// What was damaged, a line each, and what was done. kExitDamaged: something was left as it is.
ExitCode PrintDamage(const CompactionSummary& summary) {
  for (const CompactionSummary::Damage& damage : summary.damaged) {
    PrintLine(StrCat(kColumnarDirectory, "/", damage.file, " was damaged: ", damage.what, "; ",
                     damage.rebuilt.empty()
                         ? "nothing was made anew for it"
                         : StrCat("made anew: ", StrJoin(damage.rebuilt, ", "))));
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
    PrintLine(StrCat("varve: ", FirstOf(relations), is_one ? " was" : " were", " left out: ", why,
                     "; the row store answers for ", is_one ? "it" : "them",
                     " until 'varve repair' makes ", is_one ? "its" : "their", " files anew"));
  }
  return summary.skipped.empty() ? kExitOk : kExitDamaged;
}

// What a compaction did, in a line; or that there was nothing to do, and what waits for what.
std::string ConclusionOfCompaction(const CompactionSummary& summary, const CatalogState& state) {
  std::vector<std::string> done;
  if (summary.relations_made > 0) {
    done.push_back(StrCat("made columnar files of ", Counted(summary.relations_made, "relation"),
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
                flushed == 0
                    ? ""
                    : StrCat(": what changed is too little yet; ", Counted(flushed, "flushed file"),
                             flushed == 1 ? " waits" : " wait", " for more, or --full"),
                HasUnflushedChanges(state) ? "; 'varve flush' takes what was committed since" : "");
}

// What a repair did beside what was damaged.
std::string ConclusionOfRepair(const CompactionSummary& summary, const CatalogState& /*state*/) {
  if (summary.relations_made > 0) {
    return StrCat("made columnar files of ", Counted(summary.relations_made, "relation"),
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

// Does it for the relations named, or those that need it.
absl::StatusOr<ExitCode> RunWork(const Work& work, const std::vector<std::string>& names) {
  VARVE_ASSIGN_OR_RETURN(const OutputFormat format, ChosenFormat());
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog, OpenCatalogForWriting());
  CompactionOptions options;
  for (const std::string& name : names) {
    VARVE_ASSIGN_OR_RETURN(const RelationRef relation, ResolveRelation(catalog->Current(), name));
    options.relations.push_back(relation->id);
  }
  Progress progress;
  options.full = FLAGS_full;
  options.on_progress = ShowRows(work.label, &progress);
  options.check = names.empty() ? DamageCheck::kAll : DamageCheck::kNone;
  options.on_check = [&](uint64_t done, uint64_t total) {
    progress.Update("reading columnar files", done, total, 0);
  };
  const absl::Time begin = absl::Now();
  VARVE_ASSIGN_OR_RETURN(const CompactionSummary summary, work.run(*catalog, options));
  progress.Clear();
  Stdout out;
  VARVE_RETURN_IF_ERROR(
      PrintSummary({{"relations", summary.relations},
                    {"relations_made", summary.relations_made},
                    {"segments", summary.segments},
                    {"rows_read", summary.rows_read},
                    {"rows_written", summary.rows_written},
                    {"markers_dropped", summary.markers_dropped},
                    {"reclaimed", summary.reclaimed},
                    {"l1_files_merged", summary.l1_files_merged},
                    {"skipped", summary.skipped.size()},
                    {"damaged_files", summary.damaged.size()},
                    {"bytes_written", summary.bytes_written, Rendering::kByteSize}},
                   absl::Now() - begin, format, &out));
  VARVE_RETURN_IF_ERROR(out.Flush());
  const ExitCode code = PrintDamage(summary);
  if (const std::string line = work.conclude(summary, *catalog->LatestState()); !line.empty()) {
    PrintLine(line);
  }
  return code;
}

absl::StatusOr<ExitCode> RunCompact(const std::vector<std::string>& arguments) {
  return RunWork({CompactColumns, "compacting", ConclusionOfCompaction}, arguments);
}

absl::StatusOr<ExitCode> RunRepair(const std::vector<std::string>& arguments) {
  return RunWork({RebuildColumns, "rebuilding", ConclusionOfRepair}, arguments);
}

}  // namespace

Command CompactCommand() {
  return {
      .name = "compact",
      .arguments = "[RELATION…]",
      .summary = "make columnar files that are missing, and merge flushed ones into level 2",
      .details =
          "Relations with rows that no columnar file has get theirs from the row store. Rewrites "
          "the ranges of level 2 of which about a quarter has changed, and leaves out\n"
          "versions that no retained snapshot shows. It may be killed at any moment: nothing\n"
          "is lost, and the next compaction starts anew. What was not flushed stays in memory:\n"
          "run 'flush' before. A relation with a damaged file is left out and named, the others\n"
          "are compacted, and the exit code is 7: 'repair' makes its files anew.",
      .flags = {kCatalogFlag,
                kSyncFlag,
                {"full", "",
                 "every range with flushed rows, and every one with ended rows, however few"},
                kFormatFlag},
      .max_arguments = 100,
      .run = RunCompact};
}

Command RepairCommand() {
  return {.name = "repair",
          .arguments = "[RELATION…]",
          .summary = "find damaged columnar files, and make them anew from the row store",
          .details =
              "Without RELATION it reads every byte of all columnar files, names each that is "
              "damaged,\n"
              "and makes the files of the relations concerned anew, and those that are missing.\n"
              "RELATION is made anew whether or not it needs it.",
          .flags = {kCatalogFlag, kSyncFlag, kFormatFlag},
          .max_arguments = 100,
          .run = RunRepair};
}

}  // namespace varve
