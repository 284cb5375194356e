// The commands, one function each. Each returns the entry of the command table that command.h hands
// out; commands.cc puts them in order.
#pragma once

#include "tools/command.h"

namespace varve {

Command InitCommand();
Command ImportCommand();
Command ExportCommand();
Command LogCommand();
Command LsCommand();
Command FilesCommand();
Command ScanCommand();
Command GetCommand();
Command DiffCommand();
Command ChangesCommand();
Command StatsCommand();
Command MetricsCommand();
Command InspectCommand();
Command DoctorCommand();
Command VerifyCommand();
Command RestoreCommand();
Command PinsCommand();
Command AuditCommand();
Command CheckpointCommand();
Command CloneCommand();
Command AbandonedCommand();
Command SqlCommand();
Command ServeCommand();
Command CompletionCommand();
Command HelpCommand();

}  // namespace varve
