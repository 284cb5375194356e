#include "base/datetime/datetime_fields.h"

#include <array>
#include <cmath>
#include <cstdlib>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/datetime/zone_name.h"
#include "base/strings.h"
#include "base/temporal.h"
#include "base/text.h"

namespace varve {
namespace {

using Fault = DateTimeFault;
using Fields = DateTimeFields;

// 1..12; 0: no month. Requires: lower case.
int MonthOf(std::string_view word) {
  static constexpr std::array<std::string_view, 12> kMonths = {
      "january", "february", "march",     "april",   "may",      "june",
      "july",    "august",   "september", "october", "november", "december"};
  for (size_t i = 0; i < kMonths.size(); ++i) {
    if (word == kMonths[i] || word == kMonths[i].substr(0, 3) || (i == 8 && word == "sept")) {
      return static_cast<int>(i) + 1;
    }
  }
  return 0;
}

bool IsWeekday(std::string_view word) {
  static constexpr std::array<std::string_view, 7> kDays = {
      "monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"};
  for (const std::string_view day : kDays) {
    if (word == day || word == day.substr(0, 3)) {
      return true;
    }
  }
  return false;
}

class DatetimeParser {
 public:
  DatetimeParser(std::string_view text, const DateTimeSyntax& syntax)
      : text_(text), syntax_(syntax) {}

  Fault Parse(Fields* fields) {
    while (SkipSpaces(), at_ < text_.size()) {
      const Fault fault = ParseField(fields);
      if (fault != Fault::kNone) {
        return fault;
      }
    }
    return Finish(fields);
  }

 private:
  struct Number {
    int64_t value = 0;
    size_t digits = 0;
  };

  char Peek(size_t ahead = 0) const {
    return at_ + ahead < text_.size() ? text_[at_ + ahead] : '\0';
  }
  bool Take(char c) {
    if (Peek() != c) {
      return false;
    }
    ++at_;
    return true;
  }
  void SkipSpaces() {
    // DuckDB writes "0044-03-15 (BC)".
    while (IsSpace(Peek()) || Peek() == ',' || Peek() == '(' || Peek() == ')') {
      ++at_;
    }
  }
  // false: no digits, or more than any field has.
  bool TakeNumber(Number* number) {
    const size_t begin = at_;
    int64_t value = 0;
    while (IsDigit(Peek()) && at_ - begin <= 17) {
      value = value * 10 + (text_[at_++] - '0');
    }
    *number = {.value = value, .digits = at_ - begin};
    return number->digits > 0 && !IsDigit(Peek());
  }
  std::string_view TakeWord() {
    const size_t begin = at_;
    while (IsLetter(Peek())) {
      ++at_;
    }
    return text_.substr(begin, at_ - begin);
  }
  // What stands behind the digits that come next.
  char PeekBehindDigits() const {
    size_t ahead = 0;
    while (IsDigit(Peek(ahead))) {
      ++ahead;
    }
    return Peek(ahead);
  }

  Fault ParseField(Fields* fields) {
    const char c = Peek();
    if (IsDigit(c)) {
      const char behind = PeekBehindDigits();
      if (behind == ':') {
        return ParseClock(fields);
      }
      if (behind == '-' || behind == '/' || (behind == '.' && !has_date_)) {
        return ParseDate(behind);
      }
      return ParseNumber(fields);
    }
    if ((c == '+' || c == '-') && fields->micros.has_value()) {
      return ParseOffset(fields);
    }
    return IsLetter(c) ? ParseWord(fields) : Fault::kMalformed;
  }

  // 2026-11-30, 11/30/2026, 30-Nov-2026, 2026-Nov-30.
  Fault ParseDate(char separator) {
    if (has_date_) {
      return Fault::kMalformed;
    }
    for (int part = 0; part < 3; ++part) {
      if (part > 0 && !Take(separator)) {
        return Fault::kMalformed;
      }
      if (IsLetter(Peek())) {
        const int month = MonthOf(TakeWord());
        if (month == 0 || month_ != 0) {
          return Fault::kMalformed;
        }
        month_ = month;
      } else if (Number number; TakeNumber(&number)) {
        numbers_.push_back(number);
      } else {
        return Fault::kMalformed;
      }
    }
    has_date_ = true;
    if (Peek() == 't' && IsDigit(Peek(1))) {
      ++at_;
    }
    return Fault::kNone;
  }

  // Digits alone: 20261130, 083706 behind a date, or a part of "Nov 30 2026".
  Fault ParseNumber(Fields* fields) {
    Number number;
    if (!TakeNumber(&number)) {
      return Fault::kMalformed;
    }
    const int64_t value = number.value;
    if (!has_date_ && numbers_.empty() && month_ == 0 && number.digits == 8) {
      numbers_ = {{value / 10'000, 4}, {value / 100 % 100, 2}, {value % 100, 2}};
      has_date_ = true;
      if (Peek() == 't' && IsDigit(Peek(1))) {
        ++at_;
      }
      return Fault::kNone;
    }
    if ((has_date_ || syntax_.is_time) && !fields->micros.has_value() &&
        (number.digits == 6 || number.digits == 4)) {
      const int64_t clock = number.digits == 4 ? value * 100 : value;
      return SetClock(clock / 10'000, clock / 100 % 100, clock % 100, fields);
    }
    if (has_date_ || numbers_.size() == 2) {
      return Fault::kMalformed;
    }
    numbers_.push_back(number);
    return Fault::kNone;
  }

  Fault ParseClock(Fields* fields) {
    Number hours;
    Number minutes;
    Number seconds;
    if (fields->micros.has_value() || !TakeNumber(&hours) || !Take(':') || !TakeNumber(&minutes) ||
        (Take(':') && !TakeNumber(&seconds))) {
      return Fault::kMalformed;
    }
    return SetClock(hours.value, minutes.value, seconds.value, fields);
  }

  // Also takes the fraction of the second.
  Fault SetClock(int64_t hours, int64_t minutes, int64_t seconds, Fields* fields) {
    int64_t fraction = 0;
    if (Peek() == '.') {
      std::string digits = "0.";
      for (++at_; IsDigit(Peek()); ++at_) {
        digits.push_back(text_[at_]);
      }
      fraction = std::llrint(std::strtod(digits.c_str(), nullptr) * kMicrosPerSecond);
    }
    if (hours > 24 || minutes > 59 || seconds > 60 ||
        (hours == 24 && (minutes > 0 || seconds > 0 || fraction > 0))) {
      return Fault::kFieldRange;
    }
    fields->micros = (hours * 3600 + minutes * 60 + seconds) * kMicrosPerSecond + fraction;
    return Fault::kNone;
  }

  // +01, -0330, +05:30, +00:53:28.
  Fault ParseOffset(Fields* fields) {
    const bool negative = Take('-');
    if (!negative) {
      Take('+');
    }
    Number hours;
    Number minutes;
    Number seconds;
    if (fields->seconds_east.has_value() || !TakeNumber(&hours)) {
      return Fault::kMalformed;
    }
    if (Take(':')) {
      if (!TakeNumber(&minutes) || (Take(':') && !TakeNumber(&seconds))) {
        return Fault::kMalformed;
      }
    } else if (hours.digits > 2) {
      minutes.value = hours.value % 100;
      hours.value /= 100;
    }
    if (hours.value > 15 || minutes.value > 59 || seconds.value > 59) {
      return Fault::kZoneRange;
    }
    const auto magnitude =
        static_cast<int32_t>(hours.value * 3600 + minutes.value * 60 + seconds.value);
    fields->seconds_east = negative ? -magnitude : magnitude;
    return Fault::kNone;
  }

  Fault ParseWord(Fields* fields) {
    const size_t begin = at_;
    const std::string_view word = TakeWord();
    if (const int month = MonthOf(word); month != 0 && month_ == 0 && !has_date_) {
      month_ = month;
      return Fault::kNone;
    }
    if (word == "bc" || word == "ad") {
      before_christ_ = word == "bc";
      return Fault::kNone;
    }
    if ((word == "am" || word == "pm") && fields->micros.has_value()) {
      constexpr int64_t kNoon = kMicrosPerDay / 2;
      constexpr int64_t kOneOClock = kNoon + kMicrosPerDay / 24;
      if (*fields->micros >= kOneOClock) {
        return Fault::kFieldRange;
      }
      *fields->micros = *fields->micros % kNoon + (word == "pm" ? kNoon : 0);
      return Fault::kNone;
    }
    if (word == "t" && has_date_ && IsDigit(Peek())) {
      return Fault::kNone;
    }
    if (IsWeekday(word)) {
      return Fault::kNone;
    }
    // A zone's name: Europe/Berlin, EST5, Etc/GMT-3.
    while (at_ < text_.size() && !IsSpace(Peek())) {
      ++at_;
    }
    const std::string_view name = text_.substr(begin, at_ - begin);
    if (fields->seconds_east.has_value() || fields->zone.has_value()) {
      return Fault::kMalformed;
    }
    if (name == "z" || name == "utc" || name == "gmt" || name == "zulu") {
      fields->seconds_east = 0;
      return Fault::kNone;
    }
    fields->zone = FindZoneOfValue(name);
    if (!fields->zone.has_value()) {
      fields->unknown_zone = name;
      // Only what has the look of a zone's name is told of as one.
      return name.find('/') == std::string_view::npos ? Fault::kMalformed : Fault::kUnknownZone;
    }
    return Fault::kNone;
  }

  // Puts the date together.
  Fault Finish(Fields* fields) const {
    if (numbers_.empty() && month_ == 0) {
      return fields->micros.has_value() && !before_christ_ ? Fault::kNone : Fault::kMalformed;
    }
    if (numbers_.size() + (month_ == 0 ? 0 : 1) != 3) {
      return Fault::kMalformed;
    }
    const bool year_first = numbers_[0].digits > 2 ||
                            (syntax_.year_first && (month_ == 0 || numbers_.back().digits <= 2));
    Number year = year_first ? numbers_[0] : numbers_.back();
    int64_t month = month_;
    int64_t day = year_first ? numbers_.back().value : numbers_[0].value;
    if (month_ == 0) {
      month = year_first ? numbers_[1].value : numbers_[0].value;
      day = year_first ? numbers_[2].value : numbers_[1].value;
      if (!year_first && syntax_.day_first) std::swap(month, day);
    }
    if (year.digits <= 2 && !before_christ_) {
      year.value += year.value < 70 ? 2000 : 1900;
    }
    if (year.digits > 7 || year.value == 0) {
      return Fault::kFieldRange;
    }
    if (month < 1 || month > 12 || day < 1 || day > 31) {
      return Fault::kMonthRange;
    }
    const int64_t civil_year = before_christ_ ? 1 - year.value : year.value;
    fields->day = DaysFromCivil(civil_year, static_cast<int>(month), static_cast<int>(day));
    return CivilFromDays(*fields->day).month == month ? Fault::kNone : Fault::kFieldRange;
  }

  std::string_view text_;
  DateTimeSyntax syntax_;
  size_t at_ = 0;
  std::vector<Number> numbers_;  // of the date, in their order
  int month_ = 0;                // given by name
  bool has_date_ = false;        // numbers_ and month_ are complete
  bool before_christ_ = false;
};

}  // namespace

std::optional<int32_t> DateTimeFields::OffsetOf(int64_t local_micros) const {
  return zone.has_value() && !seconds_east.has_value() ? OffsetOfLocalTime(*zone, local_micros)
                                                       : seconds_east;
}

DateTimeFault ParseDateTimeFields(std::string_view text, const DateTimeSyntax& syntax,
                                  DateTimeFields* fields) {
  return DatetimeParser(text, syntax).Parse(fields);
}

std::optional<int64_t> DaysFromToday(std::string_view word) {
  if (word == "today") return 0;
  if (word == "tomorrow") return 1;
  if (word == "yesterday") return -1;
  return std::nullopt;
}

}  // namespace varve
