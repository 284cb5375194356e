// Patterns of PostgreSQL: regular expressions as RE2 reads them, and what formats have in common.
//
// RE2 knows the same language but for a few words: \m, \M and \y (the edges of a word), \Z, the
// prefixes ***= and ***:. Back references and looking ahead it refuses.
//
// Thread-safety: free functions.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace varve::sql {

// Errors: 0A000 for \m or \M unless the pattern asks for a word character beside it.
absl::StatusOr<std::string> RegexForDuckDb(std::string_view pattern);

// For functions that need to know what matched, not only whether.
struct ExtractingRegex {
  std::string text;
  bool is_greedy = true;  // the longest match counts, or else the shortest
};
// Errors: 22023 (the flags); 0A000 where only PostgreSQL's own rules could choose the match.
absl::StatusOr<ExtractingRegex> RegexToExtract(std::string_view pattern, std::string_view flags);

// What SIMILAR TO takes, as a regular expression. Errors: 2200C, 22025.
absl::StatusOr<std::string> RegexOfSimilar(std::string_view pattern, std::string_view escape);

// --- Formats of to_char and its like

// A word counts in capitals or in small letters, not in a mixture.
bool StartsWithFormatWord(std::string_view format, std::string_view word);
// Takes a quoted text or one character. Requires: not empty.
std::string TakeFormatLiteral(std::string_view* format);
// "st" for "21", in the letters of the "TH" or "th" that asks for it.
std::string OrdinalSuffix(std::string_view digits, std::string_view as_written);

}  // namespace varve::sql
