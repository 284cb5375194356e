// JSON as PostgreSQL takes it: json keeps its text, jsonb is written anew.
//
// Pure functions; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace varve::sql {

// Errors: 22P02 with a detail, 54001 for more than kMaxJsonDepth levels.
inline constexpr int kMaxJsonDepth = 4000;
absl::Status CheckJson(std::string_view text);

// Sets `canonical` to what jsonb prints: one blank behind each colon and comma, keys by length and
// bytes, of equal ones the last, numbers as numeric has them. Errors: also 22P05.
absl::Status ParseJsonb(std::string_view text, std::string* canonical);

// The outermost level of a JSON value. The views point into its text.
struct JsonParts {
  struct Member {
    std::string key;  // empty in an array
    std::string_view value;
  };
  std::string_view type;  // as json_typeof names it
  std::string string;     // what a string stands for
  std::vector<Member> members;
};
// Errors: as ParseJsonb.
absl::StatusOr<JsonParts> SplitJson(std::string_view text);

void AppendJsonString(std::string_view text, std::string* out);

}  // namespace varve::sql
