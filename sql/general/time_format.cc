#include "sql/general/time_format.h"

#include <algorithm>
#include <array>
#include <cstdlib>

#include "base/strings.h"
#include "base/temporal.h"
#include "base/text.h"
#include "sql/general/pattern_text.h"
#include "sql/values/datetime_text.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

constexpr std::string_view kMonths[] = {"January",   "February", "March",    "April",
                                        "May",       "June",     "July",     "August",
                                        "September", "October",  "November", "December"};
constexpr std::string_view kRomanMonths[] = {"I",   "II",   "III", "IV", "V",  "VI",
                                             "VII", "VIII", "IX",  "X",  "XI", "XII"};
constexpr std::string_view kDays[] = {"Sunday",   "Monday", "Tuesday", "Wednesday",
                                      "Thursday", "Friday", "Saturday"};

// The words of a pattern, longer ones before their beginnings.
constexpr std::string_view kWords[] = {
    "HH24", "HH12", "HH",   "MI",  "SSSSS", "SSSS", "SS",   "MS",  "US", "Y,YYY", "YYYY",
    "IYYY", "YYY",  "IYY",  "YY",  "IY",    "Y",    "IDDD", "ID",  "IW", "I",     "MONTH",
    "MON",  "MM",   "DAY",  "DDD", "DD",    "DY",   "D",    "WW",  "W",  "CC",    "J",
    "Q",    "A.M.", "P.M.", "AM",  "PM",    "B.C.", "A.D.", "BC",  "AD", "TZH",   "TZM",
    "TZ",   "OF",   "RM",   "FF1", "FF2",   "FF3",  "FF4",  "FF5", "FF6"};

std::string_view WordAt(std::string_view pattern) {
  for (const std::string_view word : kWords) {
    const bool is_name = word.starts_with("MON") || word == "DAY" || word == "DY";
    if (StartsWithFormatWord(pattern, word) ||
        (is_name && pattern.starts_with(word[0]) &&
         pattern.substr(1).starts_with(AsciiStrToLower(word.substr(1))))) {
      return word;
    }
  }
  return {};
}

std::string Padded(int64_t number, size_t width, bool fills) {
  std::string digits = std::to_string(std::abs(number));
  if (fills && digits.size() < width) {
    digits.insert(0, width - digits.size(), '0');
  }
  return number < 0 ? "-" + digits : digits;
}

// In the letters of the pattern: MONTH, Month, month.
std::string Named(std::string_view name, std::string_view as_written, size_t width) {
  std::string text(name);
  const bool is_upper = absl::ascii_isupper(static_cast<unsigned char>(as_written[0]));
  const bool next_upper = !absl::ascii_islower(static_cast<unsigned char>(as_written[1]));
  if (is_upper && next_upper) {
    for (char& c : text) {
      c = absl::ascii_toupper(static_cast<unsigned char>(c));
    }
  } else if (!is_upper) {
    text = AsciiStrToLower(text);
  }
  text.append(width > text.size() ? width - text.size() : 0, ' ');
  return text;
}

std::string OffsetText(int32_t seconds_east, bool fills) {
  const int32_t minutes = std::abs(seconds_east) / 60;
  std::string text = StrCat(seconds_east < 0 ? "-" : "+", Padded(minutes / 60, 2, fills));
  if (minutes % 60 != 0) {
    StrAppend(&text, ":", Padded(minutes % 60, 2, true));
  }
  return text;
}

}  // namespace

CalendarDay CalendarDayOf(int64_t days) {
  CalendarDay day = {.date = CivilFromDays(days)};
  day.day_of_week = static_cast<int>(((days + 4) % 7 + 7) % 7);
  day.day_of_year = static_cast<int>(days - DaysFromCivil(day.date.year, 1, 1)) + 1;
  // A week belongs to the year of its Thursday.
  const int64_t thursday = days - (day.day_of_week + 6) % 7 + 3;
  day.iso_year = CivilFromDays(thursday).year;
  day.iso_week = static_cast<int>((thursday - DaysFromCivil(day.iso_year, 1, 1)) / 7) + 1;
  return day;
}

absl::StatusOr<int64_t> CheckedTimestamp(int128_t micros) {
  if (micros < kFirstPgTimestamp || micros >= kEndOfPgTimestamps - kMicrosPerDay) {
    return MakeError(sqlstate::kDatetimeFieldOverflow, "timestamp out of range");
  }
  return static_cast<int64_t>(micros);
}

std::string FormatTime(int64_t local_micros, std::string_view pattern, std::string_view zone_name,
                       int32_t seconds_east) {
  const int64_t days = FloorDivide(local_micros, kMicrosPerDay);
  const CalendarDay fields = CalendarDayOf(days);
  const int64_t seconds = (local_micros - days * kMicrosPerDay) / 1000000;
  const int64_t hour = seconds / 3600;
  const int64_t fraction = (local_micros - days * kMicrosPerDay) % 1000000;
  const int64_t year = fields.date.year > 0 ? fields.date.year : 1 - fields.date.year;
  const int64_t iso_year = fields.iso_year > 0 ? fields.iso_year : 1 - fields.iso_year;
  const int iso_day = (fields.day_of_week + 6) % 7 + 1;
  const int month = fields.date.month;
  struct Number {
    std::string_view word;
    int64_t value;
    size_t width;
  };
  // clang-format off
  const auto numbers = std::to_array<Number>({
      {"HH24", hour, 2}, {"HH12", (hour + 11) % 12 + 1, 2}, {"HH", (hour + 11) % 12 + 1, 2},
      {"MI", seconds / 60 % 60, 2}, {"SSSSS", seconds, 1}, {"SSSS", seconds, 1},
      {"SS", seconds % 60, 2}, {"MS", fraction / 1000, 3}, {"US", fraction, 6},
      {"YYYY", year, 4}, {"YYY", year % 1000, 3}, {"YY", year % 100, 2}, {"Y", year % 10, 1},
      {"IYYY", iso_year, 4}, {"IYY", iso_year % 1000, 3}, {"IY", iso_year % 100, 2},
      {"I", iso_year % 10, 1}, {"CC", (year + 99) / 100 * (fields.date.year > 0 ? 1 : -1), 2},
      {"Q", (month + 2) / 3, 1}, {"MM", month, 2}, {"IW", fields.iso_week, 2},
      {"WW", (fields.day_of_year + 6) / 7, 2}, {"W", (fields.date.day + 6) / 7, 1},
      {"DDD", fields.day_of_year, 3}, {"IDDD", (fields.iso_week - 1) * 7 + iso_day, 3},
      {"DD", fields.date.day, 2}, {"D", fields.day_of_week + 1, 1}, {"ID", iso_day, 1},
      {"J", days + 2440588, 1}});
  // clang-format on
  std::string out;
  bool fills = true;
  for (size_t i = 0; i < pattern.size();) {
    std::string_view rest = pattern.substr(i);
    // FX only matters for reading. TM translates names, which stay English, and does not pad them.
    if (StartsWithFormatWord(rest, "FM") || StartsWithFormatWord(rest, "TM") ||
        StartsWithFormatWord(rest, "FX")) {
      const bool trims_name = WordAt(rest.substr(2)) == "MONTH" || WordAt(rest.substr(2)) == "DAY";
      fills =
          !StartsWithFormatWord(rest, "FM") && !(StartsWithFormatWord(rest, "TM") && trims_name);
      i += 2;
      continue;
    }
    const std::string_view word = WordAt(rest);
    if (word.empty()) {
      out += TakeFormatLiteral(&rest);
      i = pattern.size() - rest.size();
      fills = true;
      continue;
    }
    const std::string_view as_written = rest.substr(0, word.size());
    std::string number;
    const size_t name_width = fills ? 9 : 0;
    if (const auto* found = std::ranges::find(numbers, word, &Number::word);
        found != numbers.end()) {
      number = Padded(found->value, found->width, fills || word == "MS" || word == "US");
      out += number;
    } else if (word.starts_with("FF")) {
      out += Padded(fraction, 6, true).substr(0, static_cast<size_t>(word[2] - '0'));
    } else if (word == "Y,YYY") {
      number = StrCat(year / 1000, ",", Padded(year % 1000, 3, true));
      out += number;
    } else if (word == "MONTH" || word == "DAY" || word == "MON" || word == "DY") {
      const std::string_view name = word[0] == 'M' ? kMonths[month - 1] : kDays[fields.day_of_week];
      const bool is_whole = word == "MONTH" || word == "DAY";
      out +=
          is_whole ? Named(name, as_written, name_width) : Named(name.substr(0, 3), as_written, 0);
    } else if (word == "AM" || word == "PM") {
      out += Named(hour < 12 ? "AM" : "PM", as_written, 0);
    } else if (word == "A.M." || word == "P.M.") {
      out += Named(hour < 12 ? "A.M." : "P.M.", as_written, 0);
    } else if (word == "B.C." || word == "A.D.") {
      out += Named(fields.date.year > 0 ? "A.D." : "B.C.", as_written, 0);
    } else if (word == "BC" || word == "AD") {
      out += Named(fields.date.year > 0 ? "AD" : "BC", as_written, 0);
    } else if (word == "RM") {
      out += Named(kRomanMonths[fields.date.month - 1], as_written, fills ? 4 : 0);
    } else if (word == "TZ") {
      out += Named(zone_name, as_written, 0);
    } else if (word == "OF") {
      out += OffsetText(seconds_east, fills);
    } else if (word == "TZH") {
      out += OffsetText(seconds_east, true).substr(0, 3);
    } else {
      out += Padded(std::abs(seconds_east) / 60 % 60, 2, true);  // TZM
    }
    i += word.size();
    fills = true;  // FM is for one word
    if (StartsWithFormatWord(pattern.substr(i), "TH")) {
      if (!number.empty()) out += OrdinalSuffix(number, pattern.substr(i, 2));
      i += 2;
    }
  }
  return out;
}

absl::StatusOr<int64_t> ReadTime(std::string_view text, std::string_view pattern) {
  int64_t year = 1;
  int64_t month = 1;
  int64_t day = 1;
  int64_t hour = 0;
  int64_t minute = 0;
  int64_t second = 0;
  int64_t micros = 0;
  bool is_afternoon = false;
  bool has_half = false;
  size_t at = 0;
  const auto read_number = [&](size_t most, int64_t* value) {
    while (at < text.size() && text[at] == ' ') {
      ++at;
    }
    const size_t start = at;
    int64_t number = 0;
    while (at < text.size() && at - start < most &&
           absl::ascii_isdigit(static_cast<unsigned char>(text[at]))) {
      number = number * 10 + (text[at++] - '0');
    }
    *value = number;
    return at > start;
  };
  for (size_t i = 0; i < pattern.size();) {
    std::string_view rest = pattern.substr(i);
    if (StartsWithFormatWord(rest, "FM") || StartsWithFormatWord(rest, "FX") ||
        StartsWithFormatWord(rest, "TM")) {
      i += 2;
      continue;
    }
    const std::string_view word = WordAt(rest);
    if (word.empty()) {
      // A separator skips any separator. Other literals skip as many characters as they have.
      const bool is_separator =
          rest[0] != '"' && !absl::ascii_isalnum(static_cast<unsigned char>(rest[0]));
      const size_t length = TakeFormatLiteral(&rest).size();
      if (at < text.size() &&
          !(is_separator && absl::ascii_isalnum(static_cast<unsigned char>(text[at])))) {
        at += length;
      }
      i = pattern.size() - rest.size();
      continue;
    }
    bool is_read = true;
    if (word == "YYYY")
      is_read = read_number(WordAt(rest.substr(4)).empty() ? 6 : 4, &year);
    else if (word == "YY") {
      is_read = read_number(2, &year);
      year += year < 70 ? 2000 : 1900;
    } else if (word == "MM")
      is_read = read_number(2, &month);
    else if (word == "DD")
      is_read = read_number(2, &day);
    else if (word == "HH24" || word == "HH12" || word == "HH") {
      is_read = read_number(2, &hour);
      has_half |= is_read && word != "HH24";
    } else if (word == "MI")
      is_read = read_number(2, &minute);
    else if (word == "SS")
      is_read = read_number(2, &second);
    else if (word == "US" || word == "MS" || word.starts_with("FF")) {
      const size_t before = at;
      is_read = read_number(6, &micros);
      for (size_t digits = at - before; digits < 6; ++digits) {
        micros *= 10;
      }
      if (word.starts_with("FF")) micros = RoundSeconds({kTimestampOid, word[2] - '0'}, micros);
    } else if (word == "AM" || word == "PM") {
      has_half = true;
      is_afternoon = StartsWithIgnoreCase(text.substr(std::min(at, text.size())), "PM");
      at += 2;
    } else if (word == "MON" || word == "MONTH") {
      is_read = false;
      for (size_t m = 0; m < std::size(kMonths); ++m) {
        const std::string_view name = word == "MON" ? kMonths[m].substr(0, 3) : kMonths[m];
        if (!is_read && StartsWithIgnoreCase(text.substr(std::min(at, text.size())), name)) {
          month = static_cast<int64_t>(m) + 1;
          at += name.size();
          is_read = true;
        }
      }
    } else {
      return MakeError(sqlstate::kFeatureNotSupported,
                       StrCat("\"", word, "\" is not supported when reading times"));
    }
    if (!is_read && at < text.size()) {
      return MakeError(sqlstate::kInvalidDatetimeFormat,
                       StrCat("invalid value \"", text.substr(at), "\" for \"", word, "\""));
    }
    i += word.size();
  }
  if (has_half && hour > 12) {
    return MakeError(sqlstate::kInvalidDatetimeFormat,
                     StrCat("hour \"", hour, "\" is invalid for the 12-hour clock"));
  }
  if (has_half) {
    hour = hour % 12 + (is_afternoon ? 12 : 0);
  }
  const int64_t days =
      DaysFromCivil(year, static_cast<int>(std::min<int64_t>(std::max<int64_t>(month, 1), 12)),
                    static_cast<int>(day));
  const CivilDay back = CivilFromDays(days);
  if (month < 1 || month > 12 || back.month != month || back.day != day || hour > 23 ||
      year > 290'000 || minute > 59 || second > 59) {
    return MakeError("22008", StrCat("date/time field value out of range: \"", text, "\""));
  }
  return days * kMicrosPerDay + ((hour * 60 + minute) * 60 + second) * 1000000 + micros;
}

}  // namespace varve::sql
