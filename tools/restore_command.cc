// varve restore, whose flags choose among the operations restore, restore_schema and restore_all.

#include <gflags/gflags.h>

#include <algorithm>

#include "base/strings.h"
#include "tools/commands.h"
#include "tools/flags.h"
#include "tools/operation_command.h"

DEFINE_string(schema, "", "the schema to restore");

namespace varve {
namespace {

absl::StatusOr<const admin::Operation*> ChooseRestore(CommandLine* line) {
  if (line->arguments.size() + (FLAGS_schema.empty() ? 0 : 1) + (FLAGS_all ? 1 : 0) != 1) {
    return UsageError("restore needs one of a table, --schema=NAME and --all");
  }
  const auto has = [&](std::string_view flag) {
    return std::ranges::count(line->flags, flag, &CommandLine::Flag::name) > 0;
  };
  if (int{has("to")} + int{has("to_time")} + int{has("to_tag")} != 1) {
    return UsageError(
        "restore needs --to=S, the target snapshot, --to-time=TIME or --to-tag=TAG; for a dropped "
        "object, use "
        "'varve undrop'");
  }
  if (!FLAGS_schema.empty()) {
    line->arguments = {FLAGS_schema};
    return admin::FindOperation("restore_schema");
  }
  return admin::FindOperation(FLAGS_all ? "restore_all" : "restore");
}

}  // namespace

Command RestoreCommand() {
  Command command = OperationCommand("restore");
  command.flags.insert(std::ranges::find(command.flags, admin::kDryRun.name, &CommandFlag::name),
                       {{"schema", "NAME", "restore this schema and its contents"},
                        {"all", "", "restore all schemas"}});
  command.choose_operation = ChooseRestore;
  return command;
}

}  // namespace varve
