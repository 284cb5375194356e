// What a subcommand of the program is: how it is called, what it does, and the function that does
// it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "tools/exit_codes.h"

namespace varve {

namespace admin {
struct Operation;
}  // namespace admin
struct CommandLine;

// A flag as one command understands it. Its value lives in a gflags flag of the same name; two
// commands may read one flag in different ways (--from of import and of diff).
struct CommandFlag {
  std::string_view name;   // as gflags has it: "at_time"; shown and accepted as "at-time" too
  std::string_view value;  // what stands for the value in the usage: "TIME"; empty: a switch
  std::string_view help;
};

// Whether a server runs the command for varve.command().
enum class Served : uint8_t {
  kNot,        // nothing, or the command asks it by itself
  kReading,    // it runs the command beside its catalog (served_command.h)
  kPlanning,   // … where the command only says what it would do: 'plan', --dry-run
  kComparing,  // … without --check: the command asks by itself, and reads that file
  kSending,    // it sends the catalog's files to the command, which asks for them by itself
};

struct Command {
  std::string_view name;
  std::string_view arguments;  // "RELATION KEY…"
  std::string_view summary;    // one line, lower case, no full stop
  std::string_view details;    // paragraphs for `varve help NAME`
  std::vector<CommandFlag> flags;
  size_t min_arguments = 0;
  size_t max_arguments = 0;
  // Other than kNot: the command opens the catalog by OpenCatalogForReading, and neither a flag nor
  // an argument names a file, but for --catalog and --check.
  Served served = Served::kNot;
  // Prints results to standard output. The code is the program's exit code.
  absl::StatusOr<ExitCode> (*run)(const std::vector<std::string>& arguments) = nullptr;
  // Instead of `run` (operation_command.h): finds the operation, and leaves its arguments in
  // `line`.
  absl::StatusOr<const admin::Operation*> (*choose_operation)(CommandLine* line) = nullptr;
};

// All commands, in the order help lists them.
const std::vector<Command>& Commands();

// nullptr when there is none of that name.
const Command* FindCommand(std::string_view name);

// "; did you mean 'scan'?"
std::string NearestCommand(std::string_view name);

}  // namespace varve
