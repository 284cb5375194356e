#include "lake/step_switch.h"

#include <cassert>

namespace varve {
namespace {

constinit std::string_view switched_off_step;

}  // namespace

void SwitchOffStep(std::string_view step) {
  switched_off_step = step;
}

bool IsSwitchedOff(std::string_view step) {
  assert(!step.empty());
  return step == switched_off_step;
}

}  // namespace varve
