// The varve program: reads the command line, runs a command, turns its error into one line and an
// exit code.

#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include <malloc.h>
#include <algorithm>
#include <csignal>
#include <cstdio>
#include <exception>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "maintenance/worker/worker.h"
#include "sql/transaction/index_enforcement.h"
#include "tools/command_line.h"
#include "tools/display_width.h"
#include "tools/help.h"
#include "tools/operation_command.h"
#include "tools/schema_flag.h"
#include "tools/served_command.h"
#include "tools/server_flag.h"
#include "tools/stdout.h"
#include "tools/vendored_openssl.h"

namespace varve {
namespace {

absl::StatusOr<ExitCode> PrintText(const std::string& text) {
  Stdout out;
  VARVE_RETURN_IF_ERROR(out.Write(text));
  VARVE_RETURN_IF_ERROR(out.Flush());
  return kExitOk;
}

absl::StatusOr<ExitCode> RunCommand(const std::vector<std::string>& words) {
#ifdef VARVE_HAS_SQL
  if (words.size() == 1 && words.front() == "worker") {
    VARVE_RETURN_IF_ERROR(RunWorker());
    return kExitOk;
  }
#endif
  VARVE_ASSIGN_OR_RETURN(CommandLine line, ParseCommandLine(words));
  if (line.version) {
    return PrintText(VersionText());
  }
  if (line.help) {
    return PrintText(line.command == nullptr ? ProgramHelp() : CommandHelp(*line.command));
  }
  if (line.command == nullptr) {
    return UsageError("no command was given; 'varve help' lists them");
  }
  VARVE_RETURN_IF_ERROR(CheckOneCatalog());
  // A backup is of all lakes, unless it is told otherwise.
  if (!IsServed() && line.command->served != Served::kSending &&
      std::ranges::count(line.command->flags, kSchemaFlag.name, &CommandFlag::name) > 0) {
    VARVE_RETURN_IF_ERROR(SelectLake(TakeSchemaFlag(&line)));
  }
  if (line.command->choose_operation != nullptr) {
    return RunOperationCommand(line);
  }
  if (IsServed() && line.command->served == Served::kReading) {
    return RunServed(line);
  }
  return line.command->run(line.arguments);
}

int Main(const std::vector<std::string>& words) {
#ifdef VARVE_HAS_SQL
  sql::EnforceUniqueIndexesInAllCommits();
#endif
  // Writing to a pipe whose reader has gone is an error to be handled, not a signal to die from.
  std::signal(SIGPIPE, SIG_IGN);
  IsolateVendoredOpenSsl();
  // Standard output is for results; what the library logs goes where errors go.
  spdlog::set_default_logger(spdlog::stderr_logger_mt("varve"));
  spdlog::set_pattern("varve: %v");
  const absl::StatusOr<ExitCode> result = RunCommand(words);
  if (result.ok()) {
    return *result;
  }
  if (IsOutputClosed(result.status())) {
    return kExitOk;
  }
  std::fprintf(stderr, "varve: %s\n", OneLine(MessageOf(result.status())).c_str());
  return ExitCodeOf(result.status());
}

}  // namespace
}  // namespace varve

int main(int argc, char** argv) {
  // Memtables and MemRowSets come in blocks of 1 MiB. By default glibc keeps such blocks after a
  // flush, in the heap of each thread that has written.
  mallopt(M_MMAP_THRESHOLD, 1'000'000);   // NOLINT(concurrency-mt-unsafe): no other thread runs yet
  mallopt(M_TRIM_THRESHOLD, 16'000'000);  // NOLINT(concurrency-mt-unsafe)
  try {
    return varve::Main(std::vector<std::string>(argv + 1, argv + argc));
  } catch (const std::exception& error) {  // out of memory, from the standard library
    std::fprintf(stderr, "varve: %s\n", error.what());
    return varve::kExitFailure;
  }
}
