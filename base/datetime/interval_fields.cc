#include "base/datetime/interval_fields.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>
#include <limits>
#include <string>
#include <type_traits>
#include <utility>

#include "base/int128.h"
#include "base/temporal.h"
#include "base/text_scanner.h"

namespace varve {
namespace {

constexpr int64_t kMicrosPerMinute = 60 * kMicrosPerSecond;
constexpr int64_t kMicrosPerHour = 60 * kMicrosPerMinute;
constexpr double kDaysPerMonth = 30;

// What a unit counts; `scale` of them.
enum class Field : uint8_t { kMonths, kDays, kMicros };

struct Unit {
  std::string_view names;  // between blanks; a plural has an s behind one of them
  Field field;
  int64_t scale;
};

constexpr auto kUnits = std::to_array<Unit>({
    {"us usec microsecond", Field::kMicros, 1},
    {"ms msec millisecond", Field::kMicros, 1000},
    {"s sec second", Field::kMicros, kMicrosPerSecond},
    {"m min minute", Field::kMicros, kMicrosPerMinute},
    {"h hr hour", Field::kMicros, kMicrosPerHour},
    {"d day", Field::kDays, 1},
    {"w week", Field::kDays, 7},
    {"mon month", Field::kMonths, 1},
    {"y yr year", Field::kMonths, 12},
    {"dec decade", Field::kMonths, 120},
    {"c cent century centurie", Field::kMonths, 1200},
    {"mil millennium millennia", Field::kMonths, 12'000},
});
constexpr size_t kSecond = 2;
constexpr size_t kMinute = 3;
constexpr size_t kHour = 4;
constexpr size_t kDay = 5;
constexpr size_t kWeek = 6;
constexpr size_t kMonth = 7;
constexpr size_t kYear = 8;

size_t UnitOf(IntervalField field) {
  constexpr std::array kPlaces = {kSecond, kMinute, kHour, kDay, kMonth, kYear};
  return kPlaces[static_cast<size_t>(field)];
}

// The place in kUnits. Requires: lower case.
std::optional<size_t> FindUnit(std::string_view word) {
  for (size_t i = 0; i < kUnits.size(); ++i) {
    std::string_view rest = kUnits[i].names;
    while (!rest.empty()) {
      const size_t end = std::min(rest.find(' '), rest.size());
      const std::string_view name = rest.substr(0, end);
      if (word == name || (name.size() > 1 && word.size() == name.size() + 1 &&
                           word.starts_with(name) && word.back() == 's')) {
        return i;
      }
      rest.remove_prefix(std::min(end + 1, rest.size()));
    }
  }
  return std::nullopt;
}

struct Amount {
  int128_t whole = 0;
  double fraction = 0;  // with the sign of the whole
};

class IntervalParser {
 public:
  IntervalParser(std::string_view text, const IntervalSyntax& syntax)
      : in_(text), syntax_(syntax) {}

  IntervalFault Parse(Interval* interval) {
    IntervalFault fault = in_.Take("p") ? ParseIso() : ParseFields();
    if (fault == IntervalFault::kNone) {
      fault = Finish(interval);
    }
    return fault;
  }

 private:
  bool SkipBlanks() {
    bool any = false;
    while (in_.SkipSpaces() || in_.Take(",") || in_.Take("\t")) {
      any = true;
    }
    return any;
  }

  IntervalFault ParseFields() {
    if (in_.Take("@")) {
      SkipBlanks();
    }
    if (in_.empty()) {
      return IntervalFault::kMalformed;
    }
    while (!in_.empty()) {
      if (has_fields_ && in_.Take("ago")) {
        SkipBlanks();
        is_ago_ = true;
        continue;
      }
      const IntervalFault fault = ParseField();
      if (fault != IntervalFault::kNone) {
        return fault;
      }
      // A number may follow a unit directly: 1d12h.
      if (!SkipBlanks() && !in_.empty() && !ends_in_unit_) {
        return IntervalFault::kMalformed;
      }
    }
    return IntervalFault::kNone;
  }

  IntervalFault ParseField() {
    has_fields_ = true;
    ends_in_unit_ = false;
    bool is_negative = in_.Take("-");
    if (is_negative || in_.Take("+")) {
      in_.SkipSpaces();
    }
    if (in_.PeekBehindDigits() == ':') {
      return ParseClock(is_negative);
    }
    Amount number;
    IntervalFault fault = TakeNumber(is_negative, &number);
    if (fault != IntervalFault::kNone) {
      return fault;
    }
    if (in_.Take("-")) {  // years-months
      Amount months;
      fault = TakeNumber(is_negative, &months);
      if (fault != IntervalFault::kNone || months.whole > 11 || months.whole < -11) {
        return fault != IntervalFault::kNone ? fault : IntervalFault::kOutOfRange;
      }
      fault = Add(kYear, number);
      return fault == IntervalFault::kNone ? Add(kMonth, months) : fault;
    }
    const bool has_blanks = SkipBlanks();
    const std::string_view word = in_.TakeLetters();
    if (word.empty()) {
      if (in_.empty()) {
        return syntax_.default_unit.has_value() ? Add(UnitOf(*syntax_.default_unit), number)
                                                : IntervalFault::kMalformed;
      }
      // "1 2:03:04": days before a time of day.
      is_negative = in_.Take("-");
      if (!is_negative) {
        in_.Take("+");
      }
      if (!has_blanks || in_.PeekBehindDigits() != ':') {
        return IntervalFault::kMalformed;
      }
      fault = Add(kDay, number);
      return fault == IntervalFault::kNone ? ParseClock(is_negative) : fault;
    }
    // PostgreSQL reads any other word, with the digits behind it, as one field.
    constexpr auto kEndBeforeDigits =
        std::to_array<std::string_view>({"s", "m", "h", "d", "mon", "y", "dec"});
    ends_in_unit_ = syntax_.is_lenient || std::ranges::count(kEndBeforeDigits, word) > 0;
    const std::optional<size_t> unit = FindUnit(word);
    return unit.has_value() ? Add(*unit, number) : IntervalFault::kMalformed;
  }

  // hours:minutes[:seconds[.fraction]], minutes:seconds.fraction.
  IntervalFault ParseClock(bool is_negative) {
    int64_t hours = 0;
    int64_t minutes = 0;
    Amount seconds;
    if (!in_.TakeDigits(1, 18, &hours) || !in_.Take(":") || !in_.TakeDigits(1, 18, &minutes)) {
      return IntervalFault::kMalformed;
    }
    if (in_.Take(":")) {
      if (const IntervalFault fault = TakeNumber(false, &seconds); fault != IntervalFault::kNone) {
        return fault;
      }
    } else if (in_.PeekBehindDigits() == '.' || syntax_.clock_starts_at_minutes) {
      seconds.whole = minutes;
      minutes = std::exchange(hours, 0);
      seconds.fraction = TakeFraction();
    }
    if (minutes > 59 || seconds.whole > 60) {
      return IntervalFault::kOutOfRange;
    }
    const bool is_known = seen_[kHour] || seen_[kMinute] || seen_[kSecond];
    seen_[kHour] = seen_[kMinute] = seen_[kSecond] = true;
    const int128_t micros = static_cast<int128_t>(hours) * kMicrosPerHour +
                            minutes * kMicrosPerMinute + seconds.whole * kMicrosPerSecond +
                            std::llrint(seconds.fraction * kMicrosPerSecond);
    micros_ += is_negative ? -micros : micros;
    return is_known ? IntervalFault::kMalformed : IntervalFault::kNone;
  }

  IntervalFault TakeNumber(bool is_negative, Amount* number) {
    const char behind = in_.PeekBehindDigits();
    int64_t digits = 0;
    if (!in_.TakeDigits(behind == '.' ? 0 : 1, 18, &digits)) {
      return IntervalFault::kMalformed;
    }
    number->whole = digits;
    while (in_.TakeDigits(1, 1, &digits)) {  // microseconds can have 19
      number->whole = number->whole * 10 + digits;
      if (number->whole > std::numeric_limits<uint64_t>::max()) {
        return IntervalFault::kOutOfRange;
      }
    }
    number->fraction = TakeFraction();
    if (is_negative) {
      number->whole = -number->whole;
      number->fraction = -number->fraction;
    }
    return IntervalFault::kNone;
  }

  // A point and digits, if they come next.
  double TakeFraction() {
    if (!in_.Take(".")) {
      return 0;
    }
    std::string digits = "0.";
    for (int64_t digit = 0; in_.TakeDigits(1, 1, &digit);) {
      digits.push_back(static_cast<char>('0' + digit));
    }
    return std::strtod(digits.c_str(), nullptr);
  }

  // Years, months, weeks and days behind the P; hours, minutes and seconds behind the T.
  IntervalFault ParseIso() {
    bool is_time = false;
    bool has_any = false;
    while (!in_.empty()) {
      if (!is_time && in_.Take("t")) {
        is_time = true;
      }
      const bool is_negative = in_.Take("-");
      if (!is_negative) {
        in_.Take("+");
      }
      Amount number;
      IntervalFault fault = TakeNumber(is_negative, &number);
      if (fault != IntervalFault::kNone) {
        return fault;
      }
      static constexpr std::array<std::pair<std::string_view, size_t>, 4> kDateUnits = {
          {{"y", kYear}, {"m", kMonth}, {"w", kWeek}, {"d", kDay}}};
      static constexpr std::array<std::pair<std::string_view, size_t>, 4> kTimeUnits = {
          {{"h", kHour}, {"m", kMinute}, {"s", kSecond}, {"s", kSecond}}};
      fault = IntervalFault::kMalformed;
      for (const auto& [letter, unit] : is_time ? kTimeUnits : kDateUnits) {
        if (fault == IntervalFault::kMalformed && in_.Take(letter)) {
          fault = Add(unit, number);
          break;
        }
      }
      if (fault != IntervalFault::kNone) {
        return fault;
      }
      has_any = true;
    }
    return has_any ? IntervalFault::kNone : IntervalFault::kMalformed;
  }

  // A fraction goes on in the next smaller unit: half a month is 15 days.
  IntervalFault Add(size_t unit, const Amount& number) {
    if (std::exchange(seen_[unit], true) && !syntax_.is_lenient) {
      return IntervalFault::kMalformed;
    }
    const int64_t scale = kUnits[unit].scale;
    const int128_t whole = number.whole * scale;
    const double fraction = number.fraction * static_cast<double>(scale);
    switch (kUnits[unit].field) {
      case Field::kMonths:
        months_ += whole;
        if (unit == kMonth) {
          AddDays(fraction * kDaysPerMonth);
        } else {
          months_ += std::llrint(fraction);
        }
        break;
      case Field::kDays:
        days_ += whole;
        AddDays(fraction);
        break;
      case Field::kMicros: micros_ += whole + std::llrint(fraction); break;
    }
    return IntervalFault::kNone;
  }
  void AddDays(double days) {
    const double whole = std::trunc(days);
    days_ += static_cast<int64_t>(whole);
    micros_ += std::llrint((days - whole) * kMicrosPerDay);
  }

  IntervalFault Finish(Interval* interval) const {
    const int sign = is_ago_ ? -1 : 1;
    const auto narrow = [&](int128_t sum, auto* field) {
      using T = std::remove_pointer_t<decltype(field)>;
      sum *= sign;
      *field = static_cast<T>(sum);
      return sum >= std::numeric_limits<T>::min() && sum <= std::numeric_limits<T>::max();
    };
    return narrow(months_, &interval->months) && narrow(days_, &interval->days) &&
                   narrow(micros_, &interval->micros)
               ? IntervalFault::kNone
               : IntervalFault::kOutOfRange;
  }

  TextScanner in_;
  IntervalSyntax syntax_;
  std::array<bool, kUnits.size()> seen_{};
  bool has_fields_ = false;
  bool ends_in_unit_ = false;  // the last field
  bool is_ago_ = false;
  int128_t months_ = 0;
  int128_t days_ = 0;
  int128_t micros_ = 0;
};

}  // namespace

IntervalFault ParseIntervalFields(std::string_view text, const IntervalSyntax& syntax,
                                  Interval* interval) {
  return IntervalParser(text, syntax).Parse(interval);
}

std::optional<Interval> ParseAge(std::string_view text) {
  const std::string lower = AsciiStrToLower(Trimmed(text));
  const bool is_iso = lower.starts_with('p');
  for (size_t at = text.find('M'); !is_iso && at != std::string_view::npos;
       at = text.find('M', at + 1)) {
    if (at + 1 == text.size() || !absl::ascii_isalpha(static_cast<unsigned char>(text[at + 1]))) {
      return std::nullopt;
    }
  }
  Interval interval;
  if (ParseIntervalFields(lower, {.is_lenient = true}, &interval) != IntervalFault::kNone) {
    return std::nullopt;
  }
  return interval;
}

}  // namespace varve
