// The commands that are generated from the table of administrative operations (admin/operation.h).
//
// Thread-safety: free functions; RunOperationCommand on one thread, after the flags were set.
#pragma once

#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "admin/call.h"
#include "tools/command_line.h"

namespace varve {

// Requires: the table has an entry with help for this command.
Command OperationCommand(std::string_view name);

// Whether the flag is an argument of the command's operation, and so not a flag of gflags.
bool IsOperationFlag(const Command& command, std::string_view flag);

// The operation that a command line names, with unchecked arguments.
struct OperationRequest {
  const admin::Operation* operation = nullptr;
  std::vector<admin::Argument> arguments;
};
absl::StatusOr<OperationRequest> RequestOf(const CommandLine& line);
// For another command: runs it where the flags say, and prints nothing.
absl::StatusOr<admin::Report> RunOperationRequest(const OperationRequest& request);

// Runs it on the server of --server, on the server that has --catalog open, or in this process.
absl::StatusOr<ExitCode> RunOperationCommand(const CommandLine& line);

}  // namespace varve
