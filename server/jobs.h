// The table of a server's background jobs (docs/maintenance.md, "Background jobs").
//
// Flushes, compactions of columnar files and heartbeats have threads of their own.
//
// Thread-safety: a free function.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "lake/inspect/health.h"
#include "maintenance/retention_policy.h"
#include "server/abandonment_watch.h"
#include "server/job_runner.h"

namespace varve {

struct JobOptions {
  RetentionFlags retention;
  std::string worker_program;  // required with `maintains`
  bool maintains = false;
  bool deletes_orphans = false;
  bool retracts_abandoned = false;
};

// Borrows the watch.
std::vector<Job> ServerJobs(const JobOptions& options, AbandonmentWatch* abandonments);

// What the job of that name has last found (admin::CheckOwnership).
std::optional<HealthCheck> KnownOwnership(const Catalog& main);

}  // namespace varve
