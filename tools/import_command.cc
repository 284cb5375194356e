// varve import: brings a whole DuckLake catalog in.

#include "interchange/import.h"

#include <gflags/gflags.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <iterator>

#include "absl/strings/ascii.h"
#include "admin/phrases.h"
#include "base/spawn.h"
#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog.h"
#include "catalog/catalog_set.h"
#include "interchange/location.h"
#include "lake/verify/verify.h"
#include "maintenance/client/nan_flags.h"
#include "objects/object_store.h"
#include "tools/commands.h"
#include "tools/flags.h"
#include "tools/import_definitions.h"
#include "tools/lake_reports.h"
#include "tools/new_database.h"
#include "tools/progress.h"
#include "tools/store_copy.h"
#include "tools/tier_output.h"

DEFINE_bool(keep_anomalies, false, "take rows that clash with others");
DEFINE_bool(lake_only, false, "leave other tables and views behind");
DEFINE_string(to_schema, "", "the METADATA_SCHEMA of the new lake");
DEFINE_bool(heal, false, "mend what is broken");
DEFINE_string(choose, "", "what a person decided");

namespace varve {
namespace {

void Show(const ImportProgress& at, Progress* progress) {
  switch (at.phase) {
    case ImportProgress::Phase::kReading:
      progress->Update(at.relation.empty() ? "reading" : StrCat("reading ", at.relation), at.bytes,
                       at.total_bytes, at.rows);
      break;
    case ImportProgress::Phase::kSorting:
      progress->Update("sorting and writing", at.rows, at.total_rows, at.rows);
      break;
    case ImportProgress::Phase::kMakingColumns:
      progress->Update("making columnar files", at.rows, at.total_rows, at.rows);
      break;
  }
}

absl::Status PrintHealing(const ImportSummary& summary) {
  ReportTable report = TableOf(summary.healing);
  std::vector<std::vector<std::string>> rows;
  for (const SourceFault& fault : summary.source_faults) {
    rows.push_back({fault.cure.empty() ? "left" : "healed", "", "", fault.place, fault.what,
                    fault.cure, "no catalog can hold it as it was"});
  }
  std::move(report.rows.begin(), report.rows.end(), std::back_inserter(rows));
  report.rows = std::move(rows);
  if (!summary.source_faults.empty()) {
    report.conclusion =
        StrCat("read ", summary.source_faults.size(), " fault(s) otherwise; ", report.conclusion);
  }
  return PrintReport(report, OutputFormat::kTable);
}

// One line for each object of the source that is not the lake's.
void PrintOtherObjects(const ImportSummary& summary, const std::vector<std::string>& defined) {
  const auto print = [](std::string line) {
    std::ranges::replace_if(line, absl::ascii_iscntrl, ' ');
    std::fprintf(stderr, "%s\n", line.c_str());
  };
  for (const std::string& table : summary.user_tables) {
    print(StrCat("copied table ", QuotedIfNeeded(table)));
  }
  for (const std::string& name : defined) {
    print(StrCat("copied ", name));
  }
  for (const SourceObject& object : summary.left_behind) {
    print(StrCat("left behind ", object.name, ": ", object.reason));
  }
}

// Starts this command again with the newer DuckDB, if that may read what was refused; else returns
// the refusal. Two versions cannot share a process: they have the same symbols, and
// allocation_hooks.cc forwards to one of them.
absl::Status RestartWithNewerDuckDb(const absl::Status& refusal) {
  constexpr char kVariable[] = "VARVE_DUCKDB_LIBRARY";
  const std::string library = NewerDuckDbLibraryFor(refusal);
  // NOLINTBEGIN(concurrency-mt-unsafe): the failed import has left no threads
  const char* const named = std::getenv(kVariable);
  if (library.empty() || (named != nullptr && *named != '\0')) {
    return refusal;
  }
  setenv(kVariable, library.c_str(), /*overwrite=*/1);
  // NOLINTEND(concurrency-mt-unsafe)
  std::vector<std::string> words;
  std::ifstream command_line("/proc/self/cmdline");
  for (std::string word; std::getline(command_line, word, '\0');) {
    words.push_back(word);
  }
  std::vector<char*> arguments(words.size() + 1);
  std::ranges::transform(words, arguments.begin(), [](std::string& word) { return word.data(); });
  execv("/proc/self/exe", arguments.data());
  return absl::ErrnoToStatus(errno, StrCat("cannot restart with ", kVariable, "=", library));
}

// Empty: there is no error.
std::string WarningOfErrorsIn(const std::string& path) {
  std::string first;
  const auto verify = [&]() -> absl::StatusOr<VerifySummary> {
    VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<Catalog> catalog, Catalog::Open(path));
    return Verify(catalog->Current(), {}, [&](const Finding& finding) {
      if (finding.severity == Severity::kError && first.empty()) {
        first = StrCat(finding.relation, " ", finding.key, ": ", finding.message);
      }
    });
  };
  const absl::StatusOr<VerifySummary> summary = verify();
  if (!summary.ok()) {
    return StrCat("warning: the catalog was not verified: ", MessageOf(summary.status()), "\n");
  }
  if (summary->errors == 0) return "";
  return StrCat("warning: the catalog has ", Counted(summary->errors, "error"), ", first ", first,
                "; 'varve verify' lists all, and 'varve heal' repairs them\n");
}

#ifdef VARVE_HAS_SQL
absl::Status SearchFootersForNans(const std::string& path) {
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<Catalog> catalog,
                         Catalog::Open(path, {.memory = MemoryMode::kOnDemand}));
  return CorrectImportedNanFlags(std::string(kThisProgram), catalog.get());
}
#endif

absl::StatusOr<ExitCode> RunImport(const std::vector<std::string>& /*arguments*/) {
  if (FLAGS_from.empty()) {
    return UsageError(
        "import needs --from=SOURCE: csv:DIR, sqlite:FILE, duckdb:FILE or "
        "postgres:CONNINFO[?schema=NAME]");
  }
  VARVE_RETURN_IF_ERROR(CheckPlace("from", FLAGS_from));
  VARVE_ASSIGN_OR_RETURN(const std::string given, CatalogPath());
  Progress progress;
  ImportOptions options;
  options.keep_anomalies = FLAGS_keep_anomalies;
  options.heal = FLAGS_heal;
  options.lake_only = FLAGS_lake_only;
  absl::StatusOr<std::map<std::string, std::string, std::less<>>> choices =
      ParseChoices(FLAGS_choose);
  VARVE_RETURN_IF_ERROR(AsUsageError(choices.status()));
  options.choices = *std::move(choices);
  options.on_progress = [&](const ImportProgress& at) { Show(at, &progress); };
  ImportSummary summary;
  std::vector<std::string> defined;
  std::string warning;
  const std::string schema = FLAGS_to_schema.empty() ? std::string(kPublicSchema) : FLAGS_to_schema;
  const auto import = [&](const std::string& database, const std::string& path) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(summary, ImportCatalog(FLAGS_from, path, options));
    for (SourceObject& definition : summary.definitions) {
      definition.statements.insert(definition.statements.begin(),
                                   "SET LOCAL search_path = " + QuoteSqlName(schema));
    }
    defined = CreateDefinitions(database, summary.definitions, &summary.left_behind);
#ifdef VARVE_HAS_SQL
    VARVE_RETURN_IF_ERROR(SearchFootersForNans(path));
#endif
    if (!FLAGS_heal && !FLAGS_keep_anomalies) warning = WarningOfErrorsIn(path);
    return absl::OkStatus();
  };
  const absl::Status made = MakeCatalogAt(
      given, [&](const std::string& path) { return MakeDatabase(path, schema, import); });
  if (!made.ok()) {
    return RestartWithNewerDuckDb(made);
  }
  progress.Clear();
  std::fprintf(stderr,
               "imported %s rows of %s relations, up to snapshot %llu, from a catalog of version "
               "%s\n",
               WithThousands(summary.load.rows).c_str(), WithThousands(summary.relations).c_str(),
               static_cast<unsigned long long>(summary.load.last_snapshot),
               summary.version.c_str());
  if (summary.load.anomalies > 0 && !FLAGS_heal) {  // healing says what became of each
    std::fprintf(stderr, "kept %s row(s) that clash with others; 'varve verify' lists them\n",
                 WithThousands(summary.load.anomalies).c_str());
  }
  PrintOtherObjects(summary, defined);
  if (FLAGS_to_schema.empty() && !summary.source_schema.empty()) {
    summary.warnings.push_back(StrCat(
        "the lake has moved from schema ", QuoteSqlName(summary.source_schema),
        " to public. Change the clients' METADATA_SCHEMA, or import again with --to-schema"));
  }
  for (const std::string& assumption : summary.warnings) {
    std::fprintf(stderr, "warning: %s\n", assumption.c_str());
  }
  std::fputs(warning.c_str(), stderr);
  PrintColumnsMade(summary.columns);
  if (IsStoreUrl(given)) {
    std::fprintf(stderr, "put into %s\n", given.c_str());
  }
  if (!FLAGS_heal && !summary.source_faults.empty()) {
    std::fputs("the source has another layout than DuckDB's, and was completed\n", stderr);
  }
  if (FLAGS_heal || !summary.source_faults.empty()) {
    VARVE_RETURN_IF_ERROR(PrintHealing(summary));
  }
  return warning.empty() ? kExitOk : kExitFindings;
}

}  // namespace

Command ImportCommand() {
  return {
      .name = "import",
      .arguments = "--from=SOURCE",
      .summary = "import a DuckLake catalog with its history",
      .details =
          "SOURCE is postgres:CONNINFO[?schema=NAME], sqlite:FILE, duckdb:FILE[?schema=NAME] or\n"
          "csv:DIR (one ducklake_….csv per table, from PostgreSQL's COPY or DuckDB's EXPORT "
          "DATABASE).\n"
          "The import is atomic, and data files stay in place. It then builds the columnar\n"
          "files; if that step fails, run 'varve compact'.\n"
          "The exit code is 1 if the new catalog has errors, as 'varve verify' finds them.\n"
          "Other tables and views are copied where possible; the rest is listed as left behind.",
      .flags = {kCatalogFlag,
                {"from", "SOURCE", "the catalog to import"},
                {"to_schema", "NAME",
                 "the lake's METADATA_SCHEMA in the new catalog; default: public"},
                {"heal", "", "repair inconsistent rows; see 'varve heal'"},
                {"choose", "QUESTION=ANSWER,…", "resolve the repairs listed as 'to decide'"},
                {"lake_only", "", "leave the source's other tables and views behind"},
                {"keep_anomalies", "",
                 "accept duplicate keys and overlapping intervals where no key is declared"}},
      .run = RunImport};
}

}  // namespace varve
