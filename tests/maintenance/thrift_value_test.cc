#include "maintenance/worker/thrift_value.h"

#include <optional>
#include <string>
#include <string_view>

#include "gtest/gtest.h"

namespace varve {
namespace {

using namespace std::string_view_literals;

// {1: 3, 10: true, 20: "xy", 21: [{1: -1}], 22: [true, false], 300: 1}
constexpr std::string_view kThriftSample =
    "\x15\x06\x91\xa8\x02xy\x19\x1c\x16\x01\x00\x19\x21\x01\x02\x04\xd8\x04\x02\x00"sv;

std::optional<ThriftValue> ParseThrift(std::string_view bytes) {
  return ThriftValue::ReadStruct(&bytes);
}

TEST(ThriftValueTest, KeepsTheFieldsThatAreNotChanged) {
  std::optional<ThriftValue> value = ParseThrift(kThriftSample);
  ASSERT_TRUE(value.has_value());
  EXPECT_EQ(value->Integer(300), 1);
  EXPECT_EQ(value->Integer(20), std::nullopt);
  ASSERT_EQ(value->List(21).size(), 1);
  value->List(21).front().ReplaceInteger(1, 64);
  value->Erase(10);
  std::string bytes;
  value->AppendTo(&bytes);
  EXPECT_EQ(bytes,
            "\x15\x06\x08\x28\x02xy\x19\x1c\x16\x80\x01\x00\x19\x21\x01\x02\x04\xd8\x04\x02\x00"sv);
}

TEST(ThriftValueTest, RefusesTruncatedAndEndlessValues) {
  for (size_t size = 0; size < kThriftSample.size(); ++size) {
    EXPECT_FALSE(ParseThrift(kThriftSample.substr(0, size)).has_value()) << size;
  }
  EXPECT_FALSE(ParseThrift(std::string(1'000'000, '\x1c')).has_value());
  EXPECT_FALSE(ParseThrift("\x19\xf1\xff\xff\xff\xff\xff\x7f\x00"sv).has_value());
}

}  // namespace
}  // namespace varve
