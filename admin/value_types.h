// The types of the operations' parameters. Every route passes values as text.
//
// Thread-safety: constants and pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/time/time.h"
#include "admin/duration.h"
#include "base/strings.h"

namespace varve::admin {

struct ValueType {
  // The JSON type that a value may have instead of a string.
  enum class Json : uint8_t { kString, kBoolean, kInteger };

  std::string_view noun;      // completes "is no ..."
  std::string_view expected;  // completes "expected ..."
  Json json = Json::kString;
  bool (*accepts)(std::string_view text) = nullptr;  // null: any text
};

std::optional<bool> ParseBoolean(std::string_view text);
std::optional<absl::Time> ParseTime(std::string_view text);
bool IsSnapshotId(std::string_view text);
bool IsCount(std::string_view text);
// The inverse of ParseTime.
std::string FormatTimestamp(absl::Time time);

inline constexpr ValueType kText = {"text", "a string"};
// In clear, or as a SCRAM verifier. Routes keep it out of command lines and statement texts.
inline constexpr ValueType kPassword = {"password", "a string"};
inline constexpr ValueType kBoolean = {
    "boolean", "true or false", ValueType::Json::kBoolean,
    [](std::string_view text) { return ParseBoolean(text).has_value(); }};
inline constexpr ValueType kCount = {"number", "a number", ValueType::Json::kInteger, IsCount};
inline constexpr ValueType kSnapshotId = {"snapshot id; 'varve log' lists the snapshots",
                                          "a snapshot id; 'varve log' lists them",
                                          ValueType::Json::kInteger, IsSnapshotId};
inline constexpr ValueType kTime = {
    "time with its offset", "a time with its offset, as in '2026-11-30 08:40:00+00'",
    ValueType::Json::kString, [](std::string_view text) { return ParseTime(text).has_value(); }};
inline constexpr ValueType kDuration = {
    "duration like 30d, 12h, 90m or 1d12h",
    "a duration of at most a hundred years, like 30d, 12h, 90m or 1d12h", ValueType::Json::kString,
    [](std::string_view text) { return ParseDuration(text).has_value(); }};

}  // namespace varve::admin
