// What the commit guard (commit_guard.h) does about a violation.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace varve {

// Each does more than the one before.
enum class GuardMode : uint8_t {
  kOff,      // checks nothing
  kLog,      // logs and counts it, and commits the rows as they were sent
  kCorrect,  // corrects the rows; logs and counts what remains, and commits
  kRefuse,   // corrects the rows; logs and counts what remains, and fails the commit
};
inline constexpr auto kGuardModeNames =
    std::to_array<std::string_view>({"off", "log", "correct", "refuse"});

constexpr std::string_view GuardModeName(GuardMode mode) {
  return kGuardModeNames[static_cast<size_t>(mode)];
}

constexpr std::optional<GuardMode> ParseGuardMode(std::string_view name) {
  for (size_t mode = 0; mode < kGuardModeNames.size(); ++mode) {
    if (name == kGuardModeNames[mode]) return static_cast<GuardMode>(mode);
  }
  return std::nullopt;
}

constexpr bool CorrectsCommits(GuardMode mode) {
  return mode >= GuardMode::kCorrect;
}

}  // namespace varve
