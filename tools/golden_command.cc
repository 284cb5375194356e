// varve golden: prints a lake's definitions and row counts, or compares them with a file.

#include <gflags/gflags.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <system_error>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "tools/commands.h"
#include "tools/flags.h"
#include "tools/golden_text.h"
#include "tools/lake_reports.h"
#include "tools/schema_flag.h"
#include "tools/served_command.h"
#include "tools/server_flag.h"
#include "tools/stdout.h"

DEFINE_string(check, "", "the golden file to compare with");

namespace varve {
namespace {

absl::StatusOr<ExitCode> FetchGoldenText(std::string* text) {
  if (!IsServed()) {
    VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog, OpenCatalogForReading());
    VARVE_ASSIGN_OR_RETURN(const ReadView view, ChosenView(*catalog));
    absl::StatusOr<std::string> made = GoldenTextOf(view);
    VARVE_RETURN_IF_ERROR(AsRefusal(made.status()));
    *text = *std::move(made);
    return kExitOk;
  }
  std::vector<std::string> words = {"golden"};
  for (const auto& [name, value] : {std::pair("ref", FLAGS_ref),
                                    {"at", FLAGS_at},
                                    {"at_time", FLAGS_at_time},
                                    {"metadata_schema", FLAGS_metadata_schema}}) {
    if (!value.empty()) words.push_back(StrCat("--", name, "=", value));
  }
  VARVE_ASSIGN_OR_RETURN(const auto server, ConnectToServer(ReadingConninfo()));
  return RunWordsOn(server.get(), words, [&](std::string_view bytes) {
    text->append(bytes);
    return absl::OkStatus();
  });
}

absl::StatusOr<std::string> ReadGoldenFile(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::error_code error;
  if (!file || std::filesystem::is_directory(path, error)) {
    return absl::NotFoundError(StrCat("cannot read the golden file '", path, "'"));
  }
  return std::string(std::istreambuf_iterator<char>(file), {});
}

absl::StatusOr<ExitCode> RunGolden(const std::vector<std::string>& /*arguments*/) {
  std::string text;
  VARVE_ASSIGN_OR_RETURN(ExitCode code, FetchGoldenText(&text));
  if (code != kExitOk) return code;
  if (!gflags::GetCommandLineFlagInfoOrDie("check").is_default) {
    VARVE_ASSIGN_OR_RETURN(const std::string expected, ReadGoldenFile(FLAGS_check));
    const std::string difference = GoldenDifference(expected, text);
    if (difference.empty()) return kExitOk;
    text = StrCat("--- ", FLAGS_check, "\n+++ the lake\n", difference);
    code = kExitFindings;
  }
  Stdout out;
  VARVE_RETURN_IF_ERROR(out.Write(text));
  VARVE_RETURN_IF_ERROR(out.Flush());
  return code;
}

}  // namespace

Command GoldenCommand() {
  return {.name = "golden",
          .summary = "print definitions and row counts as stable text, or compare with a file",
          .details =
              "The text has no ids, paths or times, so maintenance does not change it.\n"
              "It covers neither values nor options. Exit code 1: the lake differs from the file.",
          .flags = {kCatalogFlag,
                    kRefFlag,
                    kServerFlag,
                    kAtFlag,
                    kAtTimeFlag,
                    kReadOnlyFlag,
                    {"check", "FILE", "print the differences from this file"}},
          .served = Served::kComparing,
          .run = RunGolden};
}

}  // namespace varve
