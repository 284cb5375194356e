#include "sql/values/interval_text.h"

#include <array>
#include <optional>

#include "base/datetime/interval_fields.h"
#include "base/strings.h"
#include "base/temporal.h"
#include "sql/values/datetime_text.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// The smallest field that a type keeps, by FormatType's name for it.
std::optional<IntervalField> LastField(const PgType& type) {
  const std::string name = FormatType(type);
  const std::string_view fields = std::string_view(name).substr(0, name.find('('));
  constexpr std::array<std::string_view, 6> kNames = {"second", "minute", "hour",
                                                      "day",    "month",  "year"};
  for (size_t i = 0; i < kNames.size(); ++i) {
    if (fields.ends_with(kNames[i])) {
      return static_cast<IntervalField>(i);
    }
  }
  return std::nullopt;
}

}  // namespace

absl::Status ParsePgInterval(const PgType& type, std::string_view text, Interval* interval) {
  const std::string lower = AsciiStrToLower(FromAbsl(absl::StripAsciiWhitespace(ToAbsl(text))));
  const std::optional<IntervalField> last = type.modifier < 0 ? std::nullopt : LastField(type);
  const IntervalSyntax syntax = {
      .default_unit = last.value_or(IntervalField::kSecond),
      .clock_starts_at_minutes =
          last.has_value() && FormatType(type).starts_with("interval minute to")};
  switch (ParseIntervalFields(lower, syntax, interval)) {
    case IntervalFault::kNone: break;
    case IntervalFault::kOutOfRange:
      return MakeError(sqlstate::kIntervalFieldOverflow,
                       StrCat("interval field value out of range: \"", text, "\""));
    case IntervalFault::kMalformed:
      return MakeError(sqlstate::kInvalidDatetimeFormat,
                       StrCat("invalid input syntax for type interval: \"", text, "\""));
  }
  FitInterval(type, interval);
  return absl::OkStatus();
}

void FitInterval(const PgType& type, Interval* interval) {
  if (type.modifier < 0) {
    return;
  }
  if (const std::optional<IntervalField> last = LastField(type); last.has_value()) {
    if (*last >= IntervalField::kMonth) {
      interval->days = 0;
      interval->months -= *last == IntervalField::kYear ? interval->months % 12 : 0;
    }
    if (*last != IntervalField::kSecond) {
      const int64_t unit = (*last == IntervalField::kHour ? 3600 : 60) * kMicrosPerSecond;
      interval->micros -= *last >= IntervalField::kDay ? interval->micros : interval->micros % unit;
    }
  }
  interval->micros = RoundSeconds(type, interval->micros);
}

}  // namespace varve::sql
