// The commands, one function each. Each returns the entry of the command table that command.h hands
// out; commands.cc puts them in order.
#pragma once

#include <string_view>
#include <vector>

#include "tools/command.h"

namespace varve {

// Related commands, which help lists under the heading "TITLE commands:".
struct CommandGroup {
  std::string_view title;
  std::vector<Command> commands;
};

// All commands by group, in the order of Commands().
const std::vector<CommandGroup>& CommandGroups();

Command InitCommand();
Command ImportCommand();
Command ExportCommand();
Command LogCommand();
Command LsCommand();
Command GoldenCommand();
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
Command ConfigCommand();
Command CompletionCommand();
Command HelpCommand();

}  // namespace varve
