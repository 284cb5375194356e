// Lets a test switch off one correction of the commit pipeline, to show that it would notice the
// loss. VARVE_TEST_DISABLE_STEP=NAME is read once.
//
// Thread-safety: any thread.
#pragma once

#include <string_view>

namespace varve {

// Logs a warning the first time that it returns true.
bool IsSwitchedOff(std::string_view step);

}  // namespace varve
