// Making UUIDs. How they are read and written is in text.h.
//
// Thread-safety: free functions.
#pragma once

#include <string>

namespace varve {

// A random (version 4) UUID in lower case.
std::string RandomUuid();
// The same of version 7, which begins with the time in milliseconds.
std::string TimeOrderedUuid();

}  // namespace varve
