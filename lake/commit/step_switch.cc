#include "lake/commit/step_switch.h"

#include <atomic>
#include <cassert>
#include <cstdlib>

#include "base/log.h"
#include "base/strings.h"

namespace varve {

bool IsSwitchedOff(std::string_view step) {
  assert(!step.empty());
  constexpr const char* kVariable = "VARVE_TEST_DISABLE_STEP";
  // NOLINTNEXTLINE(concurrency-mt-unsafe): the program never changes its environment
  static const char* const disabled = std::getenv(kVariable);
  if (disabled == nullptr || step != disabled) return false;
  static std::atomic_flag has_warned;
  if (!has_warned.test_and_set()) {
    LogWarning(StrCat(kVariable, " disables '", step, "': readers can get wrong answers"));
  }
  return true;
}

}  // namespace varve
