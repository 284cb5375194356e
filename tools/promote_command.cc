// varve promote: makes a server that follows a store the one that writes to it.

#include <gflags/gflags.h>

#include <cstdio>

#include "base/status.h"
#include "tools/commands.h"
#include "tools/flags.h"
#include "tools/lake_reports.h"
#include "tools/server_flag.h"

namespace varve {
namespace {

absl::StatusOr<ExitCode> RunPromote(const std::vector<std::string>& /*arguments*/) {
  if (!IsServed()) {
    return UsageError("promote needs --server=HOST:PORT: the follower that is to write");
  }
  VARVE_RETURN_IF_ERROR(RunOnServer("CALL varve.promote()"));
  std::fprintf(stderr, "the server writes now; whoever did before follows it\n");
  return kExitOk;
}

}  // namespace

Command PromoteCommand() {
  return {
      .name = "promote",
      .summary = "make a following server the one that writes",
      .details =
          "Of servers that share a store ('varve serve --store=URL') one writes. This makes it\n"
          "the one asked, whether the other still runs or not. No commit that the store has is\n"
          "lost: with --commit=local, end the other one first. Its clients look for the new one.",
      .flags = {kServerFlag},
      .run = RunPromote};
}

}  // namespace varve
