#include "base/log.h"

#include <spdlog/spdlog.h>

#include <string>

#include "base/text.h"

namespace varve {
namespace {

void Log(spdlog::level::level_enum level, std::string_view text) {
  if (!spdlog::should_log(level)) return;
  // Lines repeat the names that clients chose, which must not start another line.
  const std::string line = Shown(text, text.size()).text;
  spdlog::log(level, spdlog::string_view_t(line.data(), line.size()));
}

}  // namespace

void LogDebug(std::string_view text) {
  Log(spdlog::level::debug, text);
}

void LogInfo(std::string_view text) {
  Log(spdlog::level::info, text);
}

void LogWarning(std::string_view text) {
  Log(spdlog::level::warn, text);
}

bool LogsDebug() {
  return spdlog::should_log(spdlog::level::debug);
}

}  // namespace varve
