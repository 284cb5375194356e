// Lets a test switch off one rule of protected_rows.h, to show that it would notice the loss.
// The installed program never does (tests/lake/switches/switches.cc).
//
// Thread-safety: Disable before any other thread starts; IsEnabled from any thread.
#pragma once

#include <cstdint>

namespace varve {

enum class FileRule : uint8_t { kHide, kKeeper, kSkip, kBucket };

void Disable(FileRule rule);
bool IsEnabled(FileRule rule);

}  // namespace varve
