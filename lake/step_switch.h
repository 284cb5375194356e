// Lets a test switch off one correction, to show that it would notice the loss, or one shortcut, to
// compare it with the plain path. The installed program never does
// (tests/lake/switches/switches.cc).
//
// Thread-safety: SwitchOffStep before any other thread starts; IsSwitchedOff from any thread.
#pragma once

#include <string_view>

namespace varve {

// Borrows the name for the life of the process.
void SwitchOffStep(std::string_view step);
bool IsSwitchedOff(std::string_view step);

}  // namespace varve
