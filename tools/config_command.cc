// varve config: checks a configuration file of varve serve, and prints what it puts in force.

#include "base/status.h"
#include "tools/commands.h"
#include "tools/serve_config.h"
#include "tools/serve_flags.h"
#include "tools/stdout.h"

namespace varve {
namespace {

absl::StatusOr<ExitCode> RunConfig(const std::vector<std::string>& arguments) {
  VARVE_RETURN_IF_ERROR(ServeConfig::Apply(arguments.front()).status());
  VARVE_RETURN_IF_ERROR(ChosenServeSettings().status());
  Stdout out;
  VARVE_RETURN_IF_ERROR(out.Write(DescribeServeFlags()));
  VARVE_RETURN_IF_ERROR(out.Flush());
  return kExitOk;
}

}  // namespace

Command ConfigCommand() {
  return {
      .name = "config",
      .arguments = "FILE",
      .summary = "check a configuration file of the server, and print all its settings",
      .details =
          "Checks the file as 'varve serve --config=FILE' would, with its certificate, but opens\n"
          "no lake and asks no store. The output has the defaults too, and is such a file itself.",
      .min_arguments = 1,
      .max_arguments = 1,
      .run = RunConfig};
}

}  // namespace varve
