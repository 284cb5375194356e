// The order in which DateStyle reads the fields of an ambiguous date such as 01/02/03.
#pragma once

#include <cstdint>
#include <string_view>

namespace varve::sql {

enum class DateOrder : uint8_t { kMdy, kDmy, kYmd };

// `date_style` is the setting as SHOW gives it: "ISO, DMY".
constexpr DateOrder DateOrderOf(std::string_view date_style) {
  if (date_style.ends_with("DMY")) return DateOrder::kDmy;
  return date_style.ends_with("YMD") ? DateOrder::kYmd : DateOrder::kMdy;
}

}  // namespace varve::sql
