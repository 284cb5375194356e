// The flags of varve serve, checked and turned into options. Nothing here changes a file.
//
// Thread-safety: as flags.h; the main thread may change those of LiveSettings.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "iceberg/served_tables.h"
#include "maintenance/worker_limits.h"
#include "server/lake_service.h"
#include "server/server.h"
#include "tools/command.h"
#include "tools/server_log.h"
#include "web/listeners.h"

namespace varve {

std::vector<CommandFlag> ServeFlags();

// What can change while the server runs.
struct LiveSettings {
  static constexpr auto kFlags = std::to_array<std::string_view>(
      {"log_level", "log_format", "slow_ms", "drain", "create_on_login"});

  LogSettings log;
  absl::Duration slow_statement;
  absl::Duration drain;
  bool creates_on_login = false;
};

struct ServeSettings {
  LiveSettings live;
  LakeServiceOptions lakes;
  std::string data_path;  // from ResolveDataPath; empty: a client creates the lake
  ServerOptions server;
  SiteAddresses page;
  bool authenticates_metrics = false;
  SiteAddresses rest_catalog;
  std::optional<iceberg::ServeOptions> iceberg;
  WorkerLimits workers;
  // In bytes. Zero: the default.
  uint64_t transaction_memory = 0;
  uint64_t spill_after = 0;
  // In bytes, of all lakes together.
  uint64_t block_cache = 0;
  uint64_t write_buffers = 0;
};
// Errors: usage errors.
absl::StatusOr<ServeSettings> ChosenServeSettings();

}  // namespace varve
