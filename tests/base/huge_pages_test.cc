#include "base/huge_pages.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <memory>

namespace varve {
namespace {

TEST(HugePagesTest, ALargeBufferBeginsAtAHugePageAndHasAllItsBytes) {
  EnableHugePages();
  for (const size_t bytes :
       {kLeastHugeBufferBytes, kHugePageBytes, kHugePageBytes + 1, 4 * kHugePageBytes - 1}) {
    const std::unique_ptr<void, decltype(&std::free)> buffer(AllocateLargeBuffer(bytes), std::free);
    ASSERT_NE(buffer, nullptr);
    EXPECT_EQ(reinterpret_cast<uintptr_t>(buffer.get()) % kHugePageBytes, 0) << bytes;
    std::memset(buffer.get(), 1, bytes);
  }
}

}  // namespace
}  // namespace varve
