// varve metrics: numbers for monitoring, in the text form of Prometheus.

#include "base/status.h"
#include "lake/inspect/metrics_text.h"
#include "tools/commands.h"
#include "tools/flags.h"
#include "tools/server_flag.h"

namespace varve {
namespace {

absl::StatusOr<ExitCode> RunMetrics(const std::vector<std::string>& /*arguments*/) {
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> catalog, OpenCatalogForReading());
  VARVE_RETURN_IF_ERROR(catalog->WaitForMemory());
  Stdout out;
  VARVE_RETURN_IF_ERROR(out.Write(MetricsText(catalog->Current())));
  VARVE_RETURN_IF_ERROR(out.Flush());
  return kExitOk;
}

}  // namespace

Command MetricsCommand() {
  return {
      .name = "metrics",
      .summary = "print storage metrics in Prometheus text format",
      .details =
          "Gauges describe the catalog's current state. Counters and histograms cover only this\n"
          "command's process; for a server's, scrape its /metrics endpoint.",
      .flags = {kCatalogFlag, kServerFlag, kReadOnlyFlag},
      .served = Served::kReading,
      .run = RunMetrics};
}

}  // namespace varve
