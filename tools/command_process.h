// The program as a process that runs one command for a client of `varve serve` (served_command.h).
//
// It gets the command line, a catalog to read and two pipes: no other file, no socket, and of the
// environment only where libraries are; the keys of the object store only if it has to read there.
// It ends with the statement: when the client cancels, goes away, or may take no longer.
//
// Thread-safety: any thread; what is returned belongs to one.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "server/program_command.h"
#include "sql/session.h"

namespace varve {

// Errors: those of ReadCommandLine and CheckServed; 53300: too many of them run.
absl::StatusOr<std::unique_ptr<sql::RunningStatement>> StartCommandProcess(ProgramCommand command);

}  // namespace varve
