// varve help: what the commands do and how they are called.

#include <absl/base/config.h>
#include <libpq-fe.h>
#include <rocksdb/version.h>
#include <sqlite3.h>
#include <zstd.h>

#include <google/protobuf/stubs/common.h>

#include <algorithm>

#include "base/status.h"
#include "base/strings.h"
#include "base/version.h"
#include "tools/command_line.h"
#include "tools/commands.h"
#include "tools/flags.h"
#include "tools/help.h"
#include "tools/stdout.h"

namespace varve {
namespace {

std::string Padded(std::string_view text, size_t width) {
  std::string padded(text);
  padded.append(text.size() < width ? width - text.size() : 0, ' ');
  return padded;
}

std::string FlagText(const CommandFlag& flag) {
  if (flag.name.size() == 1) {
    return StrCat("-", flag.name, " ", flag.value);
  }
  return StrCat("--", DashedName(flag.name), flag.value.empty() ? "" : "=", flag.value);
}

std::string HelpOfGroups(const std::vector<CommandGroup>& groups) {
  std::string text =
      "varve: a catalog server for DuckLake\n\n"
      "usage: varve COMMAND [ARGUMENTS] [FLAGS]\n";
  size_t width = 0;
  for (const Command& command : Commands()) {
    width = std::max(width, command.name.size());
  }
  for (const CommandGroup& group : groups) {
    StrAppend(&text, "\n", group.title, " commands:\n");
    for (const Command& command : group.commands) {
      StrAppend(&text, "  ", Padded(command.name, width), "  ", command.summary, "\n");
    }
  }
  StrAppend(&text,
            "\n"
            "'varve help COMMAND' shows arguments and flags; 'varve --version' shows versions.\n"
            "Select a catalog with --catalog=PATH or VARVE_CATALOG, or a server with\n"
            "--server=HOST:PORT.\n");
#ifndef VARVE_HAS_SQL
  StrAppend(&text,
            "This program was built without SQL: sql, serve, promote and user are missing.\n");
#endif
  return text;
}

std::string FullHelp() {
  std::string text = StrCat(HelpOfGroups(CommandGroups()), "\nexit codes:\n");
  for (const ExitCodeMeaning& code : kExitCodes) {
    StrAppend(&text, code.code < 10 ? "   " : "  ", static_cast<int>(code.code), "  ", code.meaning,
              "\n");
  }
  return text;
}

absl::StatusOr<ExitCode> RunHelp(const std::vector<std::string>& arguments) {
  std::string text = FLAGS_all ? FullHelp() : ProgramHelp();
  if (!arguments.empty()) {
    if (FLAGS_all) return UsageError("--all and COMMAND are mutually exclusive");
    const Command* command = FindCommand(arguments[0]);
    if (command == nullptr) {
      return UsageError(
          StrCat("unknown command '", arguments[0], "'", NearestCommand(arguments[0])));
    }
    text = CommandHelp(*command);
  }
  Stdout out;
  VARVE_RETURN_IF_ERROR(out.Write(text));
  VARVE_RETURN_IF_ERROR(out.Flush());
  return kExitOk;
}

}  // namespace

std::string ProgramHelp() {
  constexpr std::string_view kDaily[] = {
      "serve", "import",  "export", "ls",      "log",         "sql",        "branch", "merge",
      "tag",   "restore", "undrop", "retract", "maintenance", "checkpoint", "verify"};
  CommandGroup daily{.title = "everyday"};
  for (const std::string_view name : kDaily) {
    if (const Command* command = FindCommand(name)) daily.commands.push_back(*command);
  }
  return StrCat(HelpOfGroups({daily}),
                "'varve help --all' lists all commands, and the exit codes.\n");
}

std::string CommandHelp(const Command& command) {
  std::string text = StrCat("varve ", command.name, ": ", command.summary, "\n\nusage: varve ",
                            command.name, command.arguments.empty() ? "" : " ", command.arguments,
                            command.flags.empty() ? "" : " [FLAGS]", "\n");
  if (!command.details.empty()) {
    StrAppend(&text, "\n", command.details, "\n");
  }
  if (command.flags.empty()) {
    return text;
  }
  StrAppend(&text, "\nflags:\n");
  size_t width = 0;
  for (const CommandFlag& flag : command.flags) {
    width = std::max(width, FlagText(flag).size());
  }
  for (const CommandFlag& flag : command.flags) {
    StrAppend(&text, "  ", Padded(FlagText(flag), width), "  ", flag.help, "\n");
  }
  return text;
}

std::string VersionText() {
  const int pq = PQlibVersion();
  return StrCat("varve ", kVarveVersion, "\nDuckLake catalog 1.1 (reads 0.3 to 1.1)\nRocksDB ",
                ROCKSDB_MAJOR, ".", ROCKSDB_MINOR, ".", ROCKSDB_PATCH, "\nprotobuf ",
                google::protobuf::internal::VersionString(GOOGLE_PROTOBUF_VERSION), "\nabseil ",
                ABSL_LTS_RELEASE_VERSION, "\nzstd ", ZSTD_versionString(), "\nSQLite ",
                sqlite3_libversion(), "\nlibpq ", pq / 10000, ".", pq % 10000, "\n");
}

Command HelpCommand() {
  return {.name = "help",
          .arguments = "[COMMAND]",
          .summary = "list the commands, or describe one",
          .flags = {{"all", "", "list all commands, and the exit codes"}},
          .max_arguments = 1,
          .run = RunHelp};
}

}  // namespace varve
