#include "lake/protect/file_rules.h"

#include <cstdlib>
#include <optional>
#include <string_view>
#include <utility>

#include "base/log.h"
#include "base/strings.h"

namespace varve {
namespace {

std::optional<FileRule> ReadDisabledRule() {
  constexpr const char* kVariable = "VARVE_TEST_DISABLE_FILE_RULE";
  constexpr std::pair<std::string_view, FileRule> kNames[] = {{"hide", FileRule::kHide},
                                                              {"keeper", FileRule::kKeeper},
                                                              {"skip", FileRule::kSkip},
                                                              {"bucket", FileRule::kBucket}};
  // NOLINTNEXTLINE(concurrency-mt-unsafe): the program never changes its environment
  const char* const value = std::getenv(kVariable);
  if (value == nullptr || *value == '\0') return std::nullopt;
  for (const auto& [name, rule] : kNames) {
    if (name != value) continue;
    LogWarning(StrCat(kVariable, " disables rule '", name, "': clients can destroy or miss data"));
    return rule;
  }
  LogWarning(StrCat(kVariable, " must be hide, keeper, skip or bucket; all rules stay enabled"));
  return std::nullopt;
}

}  // namespace

bool IsEnabled(FileRule rule) {
  static const std::optional<FileRule> disabled = ReadDisabledRule();
  return rule != disabled;
}

}  // namespace varve
