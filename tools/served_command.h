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
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "interchange/postgres/postgres_connection.h"
#include "tools/command_line.h"

namespace varve {

// Set in the environment of a command that a server runs for a client.
inline constexpr char kServedVariable[] = "VARVE_SERVED";

// The only form in which a server runs a command that is Served::kSending: it names no path, and
// the files go to standard output.
std::vector<std::string> WordsToSendFiles();
// The same for the folders of the other metadata schemas, one on each line.
std::vector<std::string> WordsToListSchemas();

// Whether a server runs this: a command that reads, plans or sends files, with no flag that names
// another catalog. Usage errors say why not.
absl::Status CheckServed(const CommandLine& line);

// The words of the same command line, in one form: the command, --name=value, --, arguments.
std::vector<std::string> WordsOf(const CommandLine& line);

// Has the server run the command of `words`, and returns its exit code. Its standard output goes to
// `write`, and its standard error to that of this process.
absl::StatusOr<ExitCode> RunWordsOn(PostgresConnection* server,
                                    const std::vector<std::string>& words,
                                    absl::FunctionRef<absl::Status(std::string_view bytes)> write);

// Has the server of --server run the command, prints what comes, and returns its exit code.
absl::StatusOr<ExitCode> RunServed(const CommandLine& line);

}  // namespace varve
