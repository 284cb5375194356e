#include "sql/settings/setting_rules.h"

#include <algorithm>
#include <initializer_list>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/guard/guard_mode.h"
#include "sql/settings/no_effect.h"
#include "sql/values/sql_error.h"
#include "sql/values/time_zone.h"

namespace varve::sql {
namespace {

using Choices = std::initializer_list<std::string_view>;
using StoredValue = absl::StatusOr<std::string>;

struct SettingChange {
  std::string_view name;
  std::string_view value;
  std::string_view current;

  absl::Status Invalid(std::string_view hint) const {
    return MakeError(sqlstate::kInvalidParameterValue,
                     StrCat("invalid value for parameter \"", name, "\": \"", value, "\""),
                     std::string(hint));
  }
  absl::Status Unsupported(std::string_view hint) const {
    return RefuseFeature(StrCat(name, " = ", QuoteSqlString(value)), hint);
  }
};

bool IsChoice(std::string_view word, Choices choices) {
  return std::ranges::any_of(
      choices, [&](std::string_view choice) { return EqualsIgnoreCase(word, choice); });
}

StoredValue ChoiceRule(const SettingChange& change, Choices choices) {
  if (IsChoice(change.value, choices)) return AsciiStrToLower(change.value);
  return change.Invalid(StrCat("Available values: ", StrJoin(choices, ", "), "."));
}

StoredValue AnyValueRule(const SettingChange& change) {
  return std::string(change.value);
}

StoredValue ByteaRule(const SettingChange& change) {
  return ChoiceRule(change, {"escape", "hex"});
}

StoredValue MessageLevelRule(const SettingChange& change) {
  return ChoiceRule(change, {"debug5", "debug4", "debug3", "debug2", "debug1", "debug", "log",
                             "info", "notice", "warning", "error"});
}

StoredValue IsolationRule(const SettingChange& change) {
  return ChoiceRule(change,
                    {"serializable", "repeatable read", "read committed", "read uncommitted"});
}

StoredValue EncodingRule(const SettingChange& change) {
  // PostgreSQL drops punctuation from the names of encodings.
  std::string name(change.value);
  std::erase_if(name, [](char c) { return !IsLetter(c) && !IsDigit(c); });
  if (IsChoice(name, {"utf8", "unicode"})) return std::string("UTF8");
  if (IsChoice(name, {"sqlascii"})) return std::string("SQL_ASCII");  // asks for no conversion
  return change.Unsupported("Connect with client_encoding=UTF8, or set PGCLIENTENCODING=UTF8.");
}

StoredValue DateStyleRule(const SettingChange& change) {
  std::string style(change.current);
  for (const std::string& part : SplitSqlNames(change.value, ',').names) {
    const std::string_view word = Trimmed(part);
    if (IsChoice(word, {"mdy", "us", "noneuro", "noneuropean", "default"})) {
      style = "ISO, MDY";
    } else if (IsChoice(word, {"dmy", "euro", "european"})) {
      style = "ISO, DMY";
    } else if (IsChoice(word, {"ymd"})) {
      style = "ISO, YMD";
    } else if (IsChoice(word, {"sql", "postgres", "german"})) {
      return change.Unsupported("Dates are written in the ISO style; to_char gives others.");
    } else if (!IsChoice(word, {"iso"})) {
      return change.Invalid("Available values: ISO, with MDY, DMY or YMD.");
    }
  }
  return style;
}

StoredValue FloatDigitsRule(const SettingChange& change) {
  const std::optional<int> digits = ParseNumber<int>(change.value);
  if (!digits.has_value() || *digits < -15 || *digits > 3) {
    return change.Invalid("The range is -15 to 3.");
  }
  return StrCat(*digits);
}

StoredValue LocaleRule(const SettingChange& change) {
  const std::string_view language = change.value.substr(0, change.value.find('.'));
  // In what Varve prints, en_US differs from C only by its currency symbol.
  if (IsChoice(language, {"", "C", "POSIX"}) ||
      (language == "en_US" && change.name != "lc_monetary")) {
    return std::string(change.value);
  }
  return change.Unsupported("Use the C locale.");
}

StoredValue TimeZoneRule(const SettingChange& change) {
  VARVE_ASSIGN_OR_RETURN(const TimeZone zone, TimeZone::Parse(change.value));
  return zone.name();
}

StoredValue SnapshotRule(const SettingChange& change) {
  if (!change.value.empty() && !ParseNumber<uint64_t>(change.value).has_value()) {
    return change.Invalid("It is the number of a snapshot, or empty for the latest.");
  }
  return std::string(change.value);
}

StoredValue GuardModeRule(const SettingChange& change) {
  std::string name = AsciiStrToLower(change.value);
  if (!ParseGuardMode(name).has_value()) return change.Invalid("Use refuse, correct, log or off.");
  return name;
}

struct SettingRule {
  std::string_view name;
  StoredValue (*apply)(const SettingChange& change) = AnyValueRule;
};

// The settings that take effect. Add one here once something reads it.
constexpr SettingRule kSettingRules[] = {
    {"application_name"},
    {"bytea_output", ByteaRule},
    {"client_encoding", EncodingRule},
    {"client_min_messages", MessageLevelRule},
    {"DateStyle", DateStyleRule},
    {"default_transaction_isolation", IsolationRule},
    {"default_transaction_read_only"},
    {"extra_float_digits", FloatDigitsRule},
    {"idle_in_transaction_session_timeout"},
    {"idle_session_timeout"},
    {"lc_messages", LocaleRule},
    {"lc_monetary", LocaleRule},
    {"lc_numeric", LocaleRule},
    {"lc_time", LocaleRule},
    {"lock_timeout"},
    {"search_path"},
    {"statement_timeout"},
    {"TimeZone", TimeZoneRule},
    {"transaction_isolation", IsolationRule},
    {"transaction_read_only"},
    {"varve.create_lake"},
    {"varve.guard", GuardModeRule},
    {"varve.snapshot", SnapshotRule},
};

}  // namespace

std::optional<bool> ParseSettingBool(std::string_view value) {
  if (IsChoice(value, {"on", "true", "yes", "1", "t"})) return true;
  if (IsChoice(value, {"off", "false", "no", "0", "f"})) return false;
  return std::nullopt;
}

absl::StatusOr<std::string> ApplySettingRule(std::string_view name, std::string_view value,
                                             std::string_view current) {
  const SettingChange change{.name = name, .value = value, .current = current};
  for (const SettingRule& rule : kSettingRules) {
    if (rule.name == name) return rule.apply(change);
  }
  if (WhyNoEffect(StrCat("SET ", name)).has_value()) return std::string(value);
  if (EqualsIgnoreCase(value, current)) return std::string(current);
  return change.Unsupported(StrCat("The only supported value is ", QuoteSqlString(current), "."));
}

bool IsNoticeWanted(std::string_view severity, std::string_view minimum) {
  if (severity == "INFO") return true;  // always sent, as in PostgreSQL
  return minimum != "error" && (minimum != "warning" || severity == "WARNING");
}

}  // namespace varve::sql
