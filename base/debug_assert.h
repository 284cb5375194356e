// An assertion for inner loops. Every build checks assert; only the debug, sanitizer and fuzz
// builds check this one.
#pragma once

#include <cassert>

#ifdef VARVE_DEBUG_ASSERTIONS
#define VARVE_DEBUG_ASSERT(condition) assert(condition)
#else
#define VARVE_DEBUG_ASSERT(condition) static_cast<void>(false && (condition))
#endif
