#include "tools/operation_command.h"

#include <algorithm>
#include <limits>
#include <map>
#include <string>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "relations/relation_directory.h"
#include "tools/flags.h"
#include "tools/server_flag.h"

namespace varve {
namespace {

// "plan" of gc_plan; empty if the name is the command's.
std::string_view ActionOf(const admin::Operation& operation) {
  return operation.name.substr(std::min(operation.command().size() + 1, operation.name.size()));
}

void AddFlag(const CommandFlag& flag, Command* command) {
  if (std::ranges::find(command->flags, flag.name, &CommandFlag::name) == command->flags.end()) {
    command->flags.push_back(flag);
  }
}

void AddFlagsOf(const admin::Operation& operation, Command* command) {
  const bool has_catalog = operation.target != admin::Target::kServer;
  if (has_catalog) {
    AddFlag(kCatalogFlag, command);
  }
  AddFlag(kServerFlag, command);
  if (has_catalog) {
    AddFlag(kSyncFlag, command);
  }
  if (operation.target == admin::Target::kUsers) {
    AddFlag({"lakes", "DIR", "manage the users of this directory of lakes, instead of --catalog"},
            command);
  }
  for (const admin::Parameter& parameter : operation.parameters) {
    if (!parameter.help.empty()) {
      AddFlag({parameter.flag_name(), parameter.placeholder, parameter.help}, command);
    }
  }
  AddFlag(kFormatFlag, command);
}

// The operation of the command's name, or the one whose action the first argument is.
absl::StatusOr<const admin::Operation*> ChooseByAction(CommandLine* line) {
  const std::string_view command = line->command->name;
  if (const admin::Operation* const only = admin::FindOperation(command)) {
    return only;
  }
  const std::string action = line->arguments.front();
  line->arguments.erase(line->arguments.begin());
  if (const admin::Operation* const named = admin::FindOperation(StrCat(command, "_", action))) {
    return named;
  }
  std::vector<std::string_view> actions;
  for (const admin::Operation& operation : admin::Operations()) {
    if (operation.command() == command) {
      actions.push_back(ActionOf(operation));
    }
  }
  return UsageError(StrCat("varve ", command, " knows ",
                           StrJoin(std::span(actions).first(actions.size() - 1), ", "), " and ",
                           actions.back(), ", not '", action, "'", DidYouMean(action, actions)));
}

}  // namespace

Command OperationCommand(std::string_view name) {
  constexpr size_t kAny = std::numeric_limits<size_t>::max();
  Command command{.name = name, .min_arguments = kAny, .choose_operation = ChooseByAction};
  const size_t actions = admin::FindOperation(name) == nullptr ? 1 : 0;
  for (const admin::Operation& operation : admin::Operations()) {
    if (operation.command() != name) {
      continue;
    }
    if (command.summary.empty()) {
      command.arguments = operation.help.arguments;
      command.summary = operation.help.summary;
      command.details = Trimmed(operation.help.details);
    }
    AddFlagsOf(operation, &command);
    const admin::Parameter* const positional = operation.FindParameter("");
    const bool is_required = positional != nullptr && positional->is_required;
    const size_t most = positional == nullptr ? actions : positional->is_list ? kAny : actions + 1;
    command.min_arguments = std::min(command.min_arguments, actions + (is_required ? 1 : 0));
    command.max_arguments = std::max(command.max_arguments, most);
    if (operation.dry_run_role.value_or(operation.role) == Role::kReader) {
      command.served = Served::kPlanning;
    }
  }
  return command;
}

bool IsOperationFlag(const Command& command, std::string_view flag) {
  return std::ranges::any_of(admin::Operations(), [&](const admin::Operation& operation) {
    return operation.command() == command.name && operation.FindFlag(flag) != nullptr;
  });
}

absl::StatusOr<OperationRequest> RequestOf(const CommandLine& line) {
  CommandLine rest = line;
  OperationRequest request;
  VARVE_ASSIGN_OR_RETURN(request.operation, line.command->choose_operation(&rest));
  const std::string words = StrCat("varve ", line.command->name, " ", ActionOf(*request.operation));
  const admin::Parameter* const positional = request.operation->FindParameter("");
  if (positional == nullptr && !rest.arguments.empty()) {
    return UsageError(StrCat(words, " takes no name"));
  }
  if (positional != nullptr && positional->is_required && rest.arguments.empty()) {
    return UsageError(StrCat(words, " needs the ", positional->name, " of a ", line.command->name));
  }
  for (std::string& argument : rest.arguments) {
    request.arguments.push_back({.value = std::move(argument)});
  }
  std::map<std::string_view, std::string> values;  // the last one of a flag counts
  for (const CommandLine::Flag& flag : rest.flags) {
    if (const admin::Parameter* const parameter = request.operation->FindFlag(flag.name)) {
      values[parameter->name] = flag.value;
    } else if (IsOperationFlag(*line.command, flag.name)) {
      return UsageError(StrCat(words, " takes no --", DashedName(flag.name)));
    }
  }
  for (auto& [name, value] : values) {
    request.arguments.push_back({std::string(name), std::move(value)});
  }
  return request;
}

}  // namespace varve
