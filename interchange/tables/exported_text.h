// The text of a value in an export.
//
// Thread-safety: a free function.
#pragma once

#include <cmath>
#include <cstdint>
#include <string>

#include "base/datum.h"
#include "base/interval.h"
#include "base/strings.h"
#include "base/text.h"
#include "base/type.h"

namespace varve {

// AppendText, except where PostgreSQL's form does not read back as the same value everywhere: it
// drops the sign of a NaN, and DuckDB reads no interval with a "+" or with ten digits of hours.
inline void AppendExportedText(const Type& type, const Datum& value, std::string* out) {
  if (type.physical() == PhysicalType::kFloat64 && std::isnan(value.float64_value()) &&
      std::signbit(value.float64_value())) {
    out->push_back('-');
  }
  const size_t start = out->size();
  AppendText(type, value, out);
  if (type.kind() != TypeKind::kInterval) {
    return;
  }
  constexpr int64_t kMicrosInHour = 3'600'000'000;
  constexpr int64_t kMostClockHours = 999'999'999;
  const Interval interval = UnpackInterval(value.int128_value());
  const int64_t hours = interval.micros / kMicrosInHour;
  if (out->find('+', start) != std::string::npos || std::abs(hours) > kMostClockHours) {
    out->resize(start);
    StrAppend(out, interval.months, " months ", interval.days, " days ", hours, " hours ",
              interval.micros % kMicrosInHour, " microseconds");
  }
}

}  // namespace varve
