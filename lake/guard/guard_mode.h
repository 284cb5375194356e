// What the commit guard (commit_guard.h) does about a violation.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace varve {

enum class GuardMode : uint8_t {
  kOff,     // checks nothing
  kLog,     // logs and counts it, and commits the rows as they were sent
  kRefuse,  // logs and counts it, and fails the commit
};

constexpr std::string_view GuardModeName(GuardMode mode) {
  if (mode == GuardMode::kOff) return "off";
  return mode == GuardMode::kLog ? "log" : "refuse";
}

constexpr std::optional<GuardMode> ParseGuardMode(std::string_view name) {
  for (const GuardMode mode : {GuardMode::kOff, GuardMode::kLog, GuardMode::kRefuse}) {
    if (name == GuardModeName(mode)) return mode;
  }
  return std::nullopt;
}

}  // namespace varve
