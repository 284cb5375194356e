#include "sql/settings/settings.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <iterator>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "sql/settings/no_effect.h"
#include "sql/settings/setting_rules.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

namespace {

enum class Kind : uint8_t { kText, kBool, kLoginBool, kInteger, kDuration, kFixed };

struct Known {
  std::string_view name;
  std::string_view value;
  Kind kind = Kind::kText;
  std::string_view description = {};
};

// Names, values and kinds are those of PostgreSQL 15's pg_settings.
constexpr std::array kKnown = std::to_array<Known>({
    {"application_name", "", Kind::kText, "Name that the client gives itself."},
    {"bytea_output", "hex"},
    {"check_function_bodies", "on", Kind::kBool},
    {"client_encoding", "UTF8"},
    {"client_min_messages", "notice"},
    {"constraint_exclusion", "partition"},
    {"DateStyle", "ISO, MDY"},
    {"default_table_access_method", "heap"},
    {"default_tablespace", ""},
    {"default_text_search_config", "pg_catalog.english"},
    {"default_transaction_deferrable", "off", Kind::kBool},
    {"default_transaction_isolation", "read committed"},
    {"default_transaction_read_only", "off", Kind::kBool},
    {"enable_hashjoin", "on", Kind::kBool},
    {"enable_indexscan", "on", Kind::kBool},
    {"enable_seqscan", "on", Kind::kBool},
    {"escape_string_warning", "on", Kind::kBool},
    {"extra_float_digits", "1", Kind::kInteger},
    {"geqo", "on", Kind::kBool},
    {"idle_in_transaction_session_timeout", "0", Kind::kDuration},
    {"idle_session_timeout", "0", Kind::kDuration},
    {"in_hot_standby", "off", Kind::kFixed},
    {"integer_datetimes", "on", Kind::kFixed},
    {"IntervalStyle", "postgres"},
    {"is_superuser", "on", Kind::kFixed},
    {"jit", "off", Kind::kBool},
    {"lc_collate", "C.UTF-8", Kind::kFixed},
    {"lc_ctype", "C.UTF-8", Kind::kFixed},
    {"lc_messages", "C.UTF-8"},
    {"lc_monetary", "C.UTF-8"},
    {"lc_numeric", "C.UTF-8"},
    {"lc_time", "C.UTF-8"},
    {"lock_timeout", "0", Kind::kDuration},
    {"max_connections", "1000", Kind::kFixed},
    {"max_identifier_length", "63", Kind::kFixed},
    {"max_index_keys", "32", Kind::kFixed},
    {"password_encryption", "scram-sha-256"},
    {"role", "none", Kind::kFixed},
    {"row_security", "on", Kind::kBool},
    {"search_path", "\"$user\", public"},
    {"server_encoding", "UTF8", Kind::kFixed},
    {"server_version", "15.18", Kind::kFixed},
    {"server_version_num", "150018", Kind::kFixed},
    {"session_authorization", "varve"},
    {"session_replication_role", "origin"},
    {"standard_conforming_strings", "on", Kind::kBool},
    {"statement_timeout", "0", Kind::kDuration, "Most time a statement may take."},
    {"synchronize_seqscans", "on", Kind::kBool},
    {"synchronous_commit", "on"},
    {"temp_buffers", "8MB"},
    {"TimeZone", "UTC"},
    {"transaction_deferrable", "off", Kind::kBool},
    {"transaction_isolation", "read committed"},
    {"transaction_read_only", "off", Kind::kBool},
    {"transaction_timeout", "0", Kind::kDuration},  // of PostgreSQL 17; newer dumps turn it off
    {"varve.create_lake", "on", Kind::kLoginBool, "Whether the login creates a missing lake."},
    {"varve.guard", "off", Kind::kText, "What the commit guard does: refuse, correct, log or off."},
    {"varve.snapshot", "", Kind::kText, "Snapshot that statements read; empty: the latest."},
    {"wal_level", "replica", Kind::kFixed},
    {"work_mem", "4MB"},
    {"xmloption", "content"},
});

const Known* FindKnown(std::string_view lower) {
  const auto found = std::find_if(kKnown.begin(), kKnown.end(), [&](const Known& known) {
    return EqualsIgnoreCase(known.name, lower);
  });
  return found == kKnown.end() ? nullptr : found;
}

// The value as PostgreSQL keeps it; nullopt: it is none.
std::optional<std::string> Normalised(Kind kind, std::string value) {
  const std::string lower = AsciiStrToLower(value);
  switch (kind) {
    case Kind::kBool:
    case Kind::kLoginBool:
      if (const std::optional<bool> is_on = ParseSettingBool(value)) return *is_on ? "on" : "off";
      return std::nullopt;
    case Kind::kInteger:
      if (!ParseNumber<int64_t>(lower).has_value()) return std::nullopt;
      return value;
    case Kind::kDuration: {
      const size_t digits = std::min(lower.find_first_not_of("0123456789"), lower.size());
      const std::string_view unit =
          FromAbsl(absl::StripAsciiWhitespace(ToAbsl(lower).substr(digits)));
      constexpr std::string_view kUnits[] = {"", "us", "ms", "s", "min", "h", "d"};
      if (!ParseNumber<int64_t>(std::string_view(lower).substr(0, digits)).has_value() ||
          std::find(std::begin(kUnits), std::end(kUnits), unit) == std::end(kUnits)) {
        return std::nullopt;
      }
      return SettingOfDuration(DurationOfSetting(lower));
    }
    case Kind::kText:
    case Kind::kFixed: return value;
  }
  return value;
}

absl::Status InvalidSettingValue(std::string_view name, std::string_view value) {
  return MakeError(sqlstate::kInvalidParameterValue,
                   StrCat("invalid value for parameter \"", name, "\": \"", value, "\""));
}

}  // namespace

absl::StatusOr<absl::Duration> ParseDurationSetting(std::string_view name, std::string_view value) {
  const std::optional<std::string> normalised = Normalised(Kind::kDuration, std::string(value));
  if (!normalised.has_value()) return InvalidSettingValue(name, value);
  return DurationOfSetting(*normalised);
}

Settings::Settings(std::function<void(std::string_view, std::string_view)> changed)
    : changed_(std::move(changed)) {
  for (const Known& known : kKnown) {
    values_[AsciiStrToLower(known.name)] = {std::string(known.value), std::string(known.value)};
  }
}

Settings::Values::const_iterator Settings::Find(std::string_view name) const {
  return std::any_of(name.begin(), name.end(), absl::ascii_isupper)
             ? values_.find(AsciiStrToLower(name))
             : values_.find(ToAbsl(name));
}

std::optional<std::string> Settings::Get(std::string_view name) const {
  const auto found = Find(name);
  if (found == values_.end()) return std::nullopt;
  return found->second.value;
}

void Settings::SetDefault(std::string_view name, std::string value) {
  values_[AsciiStrToLower(name)] = {value, value};
}

void Settings::SetLimit(std::string_view name, absl::Duration limit,
                        std::function<void(std::string_view)> warn) {
  assert(limit > absl::ZeroDuration());
  assert(FindKnown(name) != nullptr && FindKnown(name)->kind == Kind::kDuration);
  const std::string shown = SettingOfDuration(limit);
  SetDefault(name, shown);
  limits_[std::string(name)] = {.longest = DurationOfSetting(shown), .warn = std::move(warn)};
}

std::string Settings::WithinLimit(const std::string& key, std::string value) const {
  const auto limit = limits_.find(key);
  if (limit == limits_.end()) return value;
  const absl::Duration timeout = DurationOfSetting(value);
  if (timeout != absl::ZeroDuration() && timeout <= limit->second.longest) return value;
  std::string longest = SettingOfDuration(limit->second.longest);
  limit->second.warn(StrCat(key, " is limited to ", longest,
                            "; an admin can raise the limit with ALTER ROLE ... SET ", key));
  return longest;
}

void Settings::Change(const std::string& key, std::string value) {
  if (in_transaction_ && !before_.has_value()) before_ = values_;
  Value& entry = values_[key];
  if (entry.value == value) return;
  entry.value = std::move(value);
  const Known* known = FindKnown(key);
  if (known != nullptr && changed_) changed_(known->name, entry.value);
}

absl::Status Settings::Set(std::string_view name, std::string value, bool local) {
  const std::string key = AsciiStrToLower(name);
  const Known* known = FindKnown(key);
  if (known == nullptr && key.find('.') == std::string::npos) {
    return MakeError(sqlstate::kUndefinedObject,
                     StrCat("unrecognized configuration parameter \"", name, "\""));
  }
  if (known == nullptr && key.starts_with("varve.")) {
    return RefuseFeature(StrCat("setting \"", name, "\""),
                         "The prefix \"varve\" is reserved. SHOW ALL lists the settings.");
  }
  if (known != nullptr) {
    if (known->kind == Kind::kFixed || (known->kind == Kind::kLoginBool && is_logged_in_)) {
      if (value == Get(key)) return absl::OkStatus();
      return MakeError("55P02", StrCat("parameter \"", known->name, "\" cannot be changed"));
    }
    std::optional<std::string> normalised = Normalised(known->kind, value);
    if (!normalised.has_value()) {
      if (known->kind != Kind::kBool) return InvalidSettingValue(known->name, value);
      return MakeError(sqlstate::kInvalidParameterValue,
                       StrCat("parameter \"", known->name, "\" requires a Boolean value"));
    }
    VARVE_ASSIGN_OR_RETURN(value, ApplySettingRule(known->name, *normalised, *Get(key)));
    value = WithinLimit(key, std::move(value));
  }
  if (local) {
    if (!in_transaction_) return absl::OkStatus();  // no effect
    local_.try_emplace(key, Get(key).value_or(""));
  } else {
    local_.erase(key);
  }
  Change(key, std::move(value));
  return absl::OkStatus();
}

absl::Status Settings::Reset(std::string_view name, bool local) {
  const auto found = Find(name);
  return Set(name, found == values_.end() ? "" : found->second.initial, local);
}

void Settings::EndLogin() {
  for (auto& [key, value] : values_) value.initial = value.value;
  is_logged_in_ = true;
}

void Settings::ResetAll() {
  local_.clear();
  for (const auto& [key, value] : values_) {
    if (value.value != value.initial) Change(key, value.initial);
  }
}

void Settings::BeginTransaction() {
  in_transaction_ = true;
  before_.reset();
  local_.clear();
}

void Settings::EndTransaction(bool committed) {
  if (!std::exchange(in_transaction_, false)) return;
  if (committed) {
    for (auto& [key, value] : local_) Change(key, value);
  } else {
    RollbackTo({});
  }
  local_.clear();
  before_.reset();
}

Settings::Savepoint Settings::Save() const {
  return before_.has_value() ? Savepoint{.values = values_, .local = local_} : Savepoint();
}

void Settings::RollbackTo(const Savepoint& savepoint) {
  if (!before_.has_value()) return;
  const Values& saved = savepoint.values.has_value() ? *savepoint.values : *before_;
  for (const auto& [key, value] : saved) Change(key, value.value);
  absl::erase_if(values_, [&](const auto& entry) { return !saved.contains(entry.first); });
  local_ = savepoint.local;
}

std::vector<SettingInfo> Settings::All() const {
  std::vector<SettingInfo> all;
  for (const auto& [key, value] : std::map<std::string, Value>(values_.begin(), values_.end())) {
    const Known* known = FindKnown(key);
    all.push_back({known != nullptr ? std::string(known->name) : key, value.value,
                   known != nullptr ? std::string(known->description) : ""});
  }
  return all;
}

}  // namespace varve::sql
