// Makes the program varve_with_switches of varve's own objects. Before main, it reads these
// variables, which the installed program does not know:
//
//   VARVE_FAILPOINT=NAME[:N]             kills the process at that pass (base/failpoint.h)
//   VARVE_TEST_DISABLE_STEP=NAME         skips a correction of the commit pipeline
//   VARVE_TEST_DISABLE_FILE_RULE=NAME    skips hide, keeper, skip or bucket (file_rules.h)
//   VARVE_TEST_LARGE_CHANGE=ROWS         from how many rows a change is a large one
//
// A misspelt value must not look like a run that survived it, so the program does not start.

#include <algorithm>
#include <array>
#include <cstdlib>
#include <iostream>
#include <optional>
#include <string_view>
#include <utility>

#include "base/failpoint.h"
#include "base/strings.h"
#include "lake/protect/file_rules.h"
#include "lake/step_switch.h"
#include "tiers/large_change.h"

namespace varve {
namespace {

bool SetFailpoint(std::string_view value) {
  return ArmFailpointFromText(value).ok();
}

bool SetStep(std::string_view value) {
  SwitchOffStep(value);
  return true;
}

bool SetFileRule(std::string_view value) {
  using NamedRule = std::pair<std::string_view, FileRule>;
  constexpr auto kRules = std::to_array<NamedRule>({{"hide", FileRule::kHide},
                                                    {"keeper", FileRule::kKeeper},
                                                    {"skip", FileRule::kSkip},
                                                    {"bucket", FileRule::kBucket}});
  const auto* const rule = std::ranges::find(kRules, value, &NamedRule::first);
  if (rule != kRules.end()) Disable(rule->second);
  return rule != kRules.end();
}

bool SetLargeChange(std::string_view value) {
  const std::optional<size_t> rows = ParseNumber<size_t>(value);
  if (rows.has_value()) SetRowsOfLargeChange(*rows);
  return rows.has_value();
}

void ReadSwitch(const char* variable, bool (*set)(std::string_view)) {
  const char* const value = std::getenv(variable);  // NOLINT(concurrency-mt-unsafe): before main
  if (value == nullptr || *value == '\0' || set(value)) return;
  std::cerr << variable << ": invalid value '" << value << "'\n";
  std::_Exit(EXIT_FAILURE);
}

bool ReadSwitches() {
  ReadSwitch("VARVE_FAILPOINT", SetFailpoint);
  ReadSwitch("VARVE_TEST_DISABLE_STEP", SetStep);
  ReadSwitch("VARVE_TEST_DISABLE_FILE_RULE", SetFileRule);
  ReadSwitch("VARVE_TEST_LARGE_CHANGE", SetLargeChange);
  return true;
}

[[maybe_unused]] const bool kHasReadSwitches = ReadSwitches();

}  // namespace
}  // namespace varve
