#include "base/datetime/zone_name.h"

#include <array>
#include <cmath>
#include <cstdlib>
#include <utility>

#include "base/strings.h"
#include "base/text_scanner.h"

namespace varve {
namespace {

constexpr double kSecondsPerHour = 3600;
// PostgreSQL takes no zone further away than a week.
constexpr double kMaxHours = 168;

// Minutes east of UTC, as PostgreSQL has them by default.
constexpr auto kAbbreviations = std::to_array<std::pair<std::string_view, int>>({
    {"HST", -600}, {"AKST", -540}, {"AKDT", -480}, {"PST", -480}, {"PDT", -420}, {"MST", -420},
    {"MDT", -360}, {"CST", -360},  {"CDT", -300},  {"EST", -300}, {"EDT", -240}, {"AST", -240},
    {"NST", -210}, {"ADT", -180},  {"BRT", -180},  {"NDT", -150}, {"Z", 0},      {"WET", 0},
    {"BST", 60},   {"CET", 60},    {"MET", 60},    {"WAT", 60},   {"CEST", 120}, {"MEST", 120},
    {"EET", 120},  {"IST", 120},   {"SAST", 120},  {"EEST", 180}, {"EAT", 180},  {"HKT", 480},
    {"AWST", 480}, {"JST", 540},   {"KST", 540},   {"ACST", 570}, {"AEST", 600}, {"ACDT", 630},
    {"AEDT", 660}, {"NZST", 720},  {"NZDT", 780},
});

// An abbreviation, <anything> or nothing, then hours[:minutes[:seconds]] west of UTC. Rules for
// daylight saving time are not taken.
std::optional<int32_t> ParsePosix(std::string_view text) {
  if (text.starts_with('<')) {
    const size_t close = text.find('>');
    if (close == std::string_view::npos) {
      return std::nullopt;
    }
    text.remove_prefix(close + 1);
  } else {
    const size_t letters = text.find_first_of("+-0123456789");
    if (letters == std::string_view::npos || letters == 1 || letters == 2) {
      return std::nullopt;
    }
    text.remove_prefix(letters);
  }
  TextScanner in(text);
  const bool is_east = in.Take("-");
  if (!is_east) {
    in.Take("+");
  }
  int64_t hours = 0;
  int64_t minutes = 0;
  int64_t seconds = 0;
  if (!in.TakeDigits(1, 3, &hours) || (in.Take(":") && !in.TakeDigits(1, 2, &minutes)) ||
      (in.Take(":") && !in.TakeDigits(1, 2, &seconds)) || !in.empty() || hours > 167 ||
      minutes > 59 || seconds > 59) {
    return std::nullopt;
  }
  const auto west = static_cast<int32_t>(hours * 3600 + minutes * 60 + seconds);
  return is_east ? west : -west;
}

// A zone of the system's database. Names are as it spells them, but for what everybody types in
// capitals or not.
bool LoadZone(const std::string& name, absl::TimeZone* zone) {
  if (name.empty() || name.front() == '/' || name.find("..") != std::string::npos ||
      name.find(':') != std::string::npos) {
    return false;  // no files elsewhere
  }
  return absl::LoadTimeZone(name, zone);
}

// europe/berlin as the database has it: Europe/Berlin.
std::string WithCapitals(std::string_view name) {
  std::string result = AsciiStrToLower(name);
  bool at_word = true;
  for (char& c : result) {
    if (at_word) {
      c = absl::ascii_toupper(static_cast<unsigned char>(c));
    }
    at_word = !absl::ascii_isalpha(static_cast<unsigned char>(c));
  }
  return result;
}

}  // namespace

std::optional<NamedZone> FindZone(std::string_view name) {
  for (const std::string_view utc : {"UTC", "GMT", "Etc/UTC", "UCT", "Zulu"}) {
    if (EqualsIgnoreCase(name, utc)) {
      return NamedZone{.name = std::string(utc)};
    }
  }
  const std::string text(name);
  char* end = nullptr;
  const double hours = std::strtod(text.c_str(), &end);
  if (end != text.c_str() && *end == '\0' && std::abs(hours) < kMaxHours) {
    return NamedZone{.seconds_east = static_cast<int32_t>(std::lround(hours * kSecondsPerHour))};
  }
  for (const std::string& spelling :
       {text, WithCapitals(name), absl::AsciiStrToUpper(ToAbsl(name))}) {
    if (absl::TimeZone loaded; LoadZone(spelling, &loaded)) {
      return NamedZone{.name = spelling, .rules = loaded};
    }
  }
  if (const std::optional<int32_t> east = ParsePosix(name); east.has_value()) {
    return NamedZone{.name = text, .seconds_east = *east};
  }
  return std::nullopt;
}

std::optional<absl::TimeZone> FindZoneOfValue(std::string_view name) {
  for (const auto& [abbreviation, minutes] : kAbbreviations) {
    if (EqualsIgnoreCase(name, abbreviation)) return absl::FixedTimeZone(minutes * 60);
  }
  if (const std::optional<int32_t> east = ParsePosix(name)) return absl::FixedTimeZone(*east);
  const std::optional<NamedZone> zone = FindZone(name);
  if (!zone.has_value() || zone->name.empty()) return std::nullopt;
  return zone->rules.value_or(absl::FixedTimeZone(zone->seconds_east));
}

int32_t OffsetOfLocalTime(const absl::TimeZone& zone, int64_t local_micros) {
  // The zone's clocks read what those of UTC would at that time.
  const absl::CivilSecond civil =
      absl::ToCivilSecond(absl::FromUnixMicros(local_micros), absl::UTCTimeZone());
  const absl::TimeZone::TimeInfo info = zone.At(civil);
  const absl::Time time = info.kind == absl::TimeZone::TimeInfo::REPEATED ? info.post : info.pre;
  return zone
      .At(info.kind == absl::TimeZone::TimeInfo::SKIPPED ? info.trans - absl::Seconds(1) : time)
      .offset;
}

}  // namespace varve
