// Lets a test switch off one rule of protected_rows.h, to show that it would notice the loss.
//
// VARVE_TEST_DISABLE_FILE_RULE=hide|keeper|skip|bucket is read once. Thread-safety: any thread.
#pragma once

#include <cstdint>

namespace varve {

enum class FileRule : uint8_t { kHide, kKeeper, kSkip, kBucket };

bool IsEnabled(FileRule rule);

}  // namespace varve
