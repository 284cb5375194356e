// varve verify: checks a catalog against its invariants.

#include "lake/verify/verify.h"

#include <gflags/gflags.h>

#include <cstdio>

#include "base/spawn.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_set.h"
#include "catalog/catalog_state.h"
#include "maintenance/file_contents.h"
#include "tiers/columnar_set.h"
#include "tools/commands.h"
#include "tools/file_checks.h"
#include "tools/findings.h"
#include "tools/flags.h"
#include "tools/progress.h"
#include "tools/served_command.h"
#include "tools/server_flag.h"

DEFINE_bool(files, false, "check that data and delete files exist");
DEFINE_bool(read_files, false, "compare the contents of data and delete files with the catalog");

namespace varve {
namespace {

absl::Status ReadFiles([[maybe_unused]] const Catalog& catalog,
                       [[maybe_unused]] const ReadView& view,
                       [[maybe_unused]] const std::function<void(const Finding&)>& report,
                       [[maybe_unused]] VerifySummary* summary) {
#ifdef VARVE_HAS_SQL
  Progress progress;
  return VerifyFileContents(
      catalog, view, kThisProgram,
      [&](uint64_t done, uint64_t total) { progress.Update("reading files", done, total, 0); },
      report, summary);
#else
  return UsageError("--read-files needs a build with SQL");
#endif
}

absl::StatusOr<ExitCode> RunVerify(const std::vector<std::string>& /*arguments*/) {
  VARVE_RETURN_IF_ERROR(ChosenFormat().status());
  // The server would read, with its own rights, whatever files a writer has named.
  if (FLAGS_read_files && secure_getenv(kServedVariable) != nullptr) {
    return UsageError("--read-files needs --catalog, on a machine that can read the files");
  }
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog, OpenCatalogForReading());
  VARVE_RETURN_IF_ERROR(CheckHasLake(*catalog->LatestState()));
  // Without columnar files there is nothing MemRowSets are needed for.
  if (!catalog->LatestState()->columnar->manifest().files().empty()) {
    if (const absl::Status memory = catalog->WaitForMemory(); !memory.ok()) {
      std::fputs(
          StrCat("columnar files are not compared with the row store: ", MessageOf(memory), "\n")
              .c_str(),
          stderr);
    }
  }
  const ReadView view = catalog->Current();
  if (const size_t refs = view.state()->refs->size(); refs > 0 && catalog->main() == nullptr) {
    std::fputs(StrCat("checking main only; give --ref=NAME for each of its branches and tags (",
                      refs, ")\n")
                   .c_str(),
               stderr);
  }
  if (!SchemasIn(catalog->path()).empty()) {
    std::fputs("checking public only; give --metadata-schema=NAME for a lake in another schema\n",
               stderr);
  }
  FileExists exists;
  if (FLAGS_files || FLAGS_read_files) {
    VARVE_ASSIGN_OR_RETURN(exists, LookForFilesOfState(view, /*is_strict=*/true));
  }
  return PrintFindings(
      [&](VerifyOptions options, const auto& report) -> absl::StatusOr<VerifySummary> {
        options.file_exists = exists;
        VARVE_ASSIGN_OR_RETURN(VerifySummary summary, Verify(view, options, report));
        if (FLAGS_read_files) VARVE_RETURN_IF_ERROR(ReadFiles(*catalog, view, report, &summary));
        return summary;
      });
}

}  // namespace

Command VerifyCommand() {
  return {
      .name = "verify",
      .summary = "check the integrity of the catalog and its storage",
      .details =
          "An error is a violated invariant, and a note is an anomaly that real catalogs\n"
          "contain. See docs/verify-rules.md. Exit code 1: errors were found.",
      .flags = {kCatalogFlag,
                kRefFlag,
                kServerFlag,
                kFormatFlag,
                kReadOnlyFlag,
                {"files", "",
                 "also report rows whose data or delete files are missing (on disk or in buckets)"},
                {"read_files", "", "also read those files, and compare rows, bounds and NOT NULL"}},
      .served = Served::kReading,
      .run = RunVerify};
}

}  // namespace varve
