// Commands that a server runs for its clients: `varve ls --server=…` prints what `varve ls
// --catalog=…` would beside the server.
//
//   the client                          the server
//   reads the command line       ─►     reads the same words, and refuses what CheckServed does
//   COPY (SELECT varve.command(…))      runs the program on its catalog, read-only, as a process
//   prints what comes            ◄─     standard output and error, and the exit code
//
// Commands read views of a catalog that is open, with flags that are global to a process: so one
// that runs for a client is a process of its own, which needs no second form of every command.
//
// Thread-safety: free functions.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "tools/command_line.h"

namespace varve {

// Set in the environment of a command that a server runs for a client.
inline constexpr char kServedVariable[] = "VARVE_SERVED";

// Whether a server runs this: a command that reads, or plans, with no flag that names another
// catalog. Usage errors say why not.
absl::Status CheckServed(const CommandLine& line);

// The words of the same command line, in one form: the command, --name=value, --, arguments.
std::vector<std::string> WordsOf(const CommandLine& line);

// Has the server of --server run the command, prints what comes, and returns its exit code.
absl::StatusOr<ExitCode> RunServed(const CommandLine& line);

}  // namespace varve
