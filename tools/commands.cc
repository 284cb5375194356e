#include "tools/commands.h"

#include <algorithm>

#include "relations/relation_directory.h"
#include "tools/operation_command.h"
#include "tools/schema_flag.h"

namespace varve {
namespace {

std::vector<Command> CommandsOf(const std::vector<CommandGroup>& groups) {
  std::vector<Command> commands;
  for (const CommandGroup& group : groups) {
    commands.insert(commands.end(), group.commands.begin(), group.commands.end());
  }
  return commands;
}

void AddSchemaFlag(Command& command) {
  constexpr std::string_view kOnNoLake[] = {"init", "import", "sql", "serve", "config", "user"};
  const auto catalog = std::ranges::find(command.flags, "catalog", &CommandFlag::name);
  if (catalog != command.flags.end() && std::ranges::count(kOnNoLake, command.name) == 0) {
    command.flags.push_back(kSchemaFlag);
  }
}

std::vector<CommandGroup> AllGroups() {
  std::vector<CommandGroup> groups = {
      {"setup", {InitCommand(), ImportCommand(), ExportCommand(), OperationCommand("migrate")}},
      {"browsing",
       {LogCommand(), LsCommand(), FilesCommand(), ScanCommand(), GetCommand(), DiffCommand(),
        ChangesCommand()}},
      {"diagnostic",
       {StatsCommand(), MetricsCommand(), InspectCommand(), DoctorCommand(), VerifyCommand(),
        GoldenCommand()}},
      {"columnar storage",
       {OperationCommand("flush"), OperationCommand("compact"), OperationCommand("repair")}},
      {"recovery",
       {OperationCommand("heal"), RestoreCommand(), OperationCommand("undrop"),
        OperationCommand("retract"), AbandonedCommand()}},
      {"branch and tag",
       {OperationCommand("branch"), OperationCommand("merge"), OperationCommand("unmerge"),
        OperationCommand("tag")}},
      {"retention",
       {OperationCommand("pin"), OperationCommand("unpin"), PinsCommand(), OperationCommand("gc"),
        OperationCommand("excise"), OperationCommand("expire"), OperationCommand("maintenance"),
        OperationCommand("erase"), OperationCommand("why"), AuditCommand()}},
      {"backup and copy",
       {CheckpointCommand(), CloneCommand(), OperationCommand("adopt"),
        OperationCommand("relocate")}},
#ifdef VARVE_HAS_SQL
      {"SQL and server",
       {SqlCommand(), ServeCommand(), ConfigCommand(), OperationCommand("promote"),
        OperationCommand("user"), OperationCommand("iceberg")}},
#endif
  };
  // An operation without a place above is still a command, and is listed in the last group.
  std::vector<Command> commands = CommandsOf(groups);
  CommandGroup& other = groups.emplace_back(CommandGroup{.title = "other"});
  for (const admin::Operation& operation : admin::Operations()) {
    if (!operation.help.summary.empty() &&
        std::ranges::count(commands, operation.command(), &Command::name) == 0) {
      commands.push_back(OperationCommand(operation.command()));
      other.commands.push_back(commands.back());
    }
  }
  other.commands.insert(other.commands.end(), {CompletionCommand(), HelpCommand()});
  for (CommandGroup& group : groups) std::ranges::for_each(group.commands, AddSchemaFlag);
  return groups;
}

}  // namespace

const std::vector<CommandGroup>& CommandGroups() {
  static const auto& groups = *new std::vector<CommandGroup>(AllGroups());
  return groups;
}

const std::vector<Command>& Commands() {
  static const auto& commands = *new std::vector<Command>(CommandsOf(CommandGroups()));
  return commands;
}

const Command* FindCommand(std::string_view name) {
  for (const Command& command : Commands()) {
    if (command.name == name) {
      return &command;
    }
  }
  return nullptr;
}

std::string NearestCommand(std::string_view name) {
  std::vector<std::string_view> names;
  for (const Command& command : Commands()) {
    names.push_back(command.name);
  }
  return DidYouMean(name, names);
}

}  // namespace varve
