// The level and the format of a server's log.
//
// Thread-safety: any thread, also while others log.
#pragma once

#include <spdlog/common.h>

#include <string>

#include "absl/status/statusor.h"

namespace varve {

struct LogSettings {
  spdlog::level::level_enum level = spdlog::level::info;
  bool is_json = false;  // one object on each line, with what base/log_scope.h knows

  // Errors: usage errors.
  static absl::StatusOr<LogSettings> Parse(const std::string& level, const std::string& format);
  void Apply() const;
};

}  // namespace varve
