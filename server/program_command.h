// A command of the program, which a client has run on the lake it is connected to:
//
//   COPY (SELECT varve.command('ls', 'tables', '--format=csv')) TO STDOUT
//
// Its standard output comes as the data of the COPY, each line of its standard error as a notice,
// and its exit code as the tag: "EXIT 0". So `varve ls --server` prints what `varve ls --catalog`
// does, and psql can ask for it as well.
//
// The server knows no commands. Who starts it says how they are run (LakeServiceOptions), and sees
// to it that they only read.
//
// Thread-safety: free functions.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/session.h"

namespace varve {

struct ProgramCommand {
  std::vector<std::string> words;  // as on a command line, behind the program's name
  std::string search_path;         // of the session
  std::string catalog;             // the directory of the lake
  std::string ref;                 // the branch or tag of the connection; empty: main
  // They live as long as the command runs, and are called on the thread that takes its output.
  std::function<void(std::string_view line)> notice;
  // Whether it is to end: it was canceled, took too long, or the client has gone.
  std::function<bool()> has_to_end;
  std::string actor;  // the client, for the log
  // OK if the client may have the catalog's files, with all that they hold.
  absl::Status may_copy_files = absl::PermissionDeniedError("permission denied for backups");
};

// Starts a command. What it returns delivers by COPY.
using RunProgramCommand =
    std::function<absl::StatusOr<std::unique_ptr<sql::RunningStatement>>(ProgramCommand command)>;

// The words of the call, if the statement is one; nullopt: it is another one.
std::optional<std::vector<std::string>> ParseProgramCommand(std::string_view statement);

}  // namespace varve
