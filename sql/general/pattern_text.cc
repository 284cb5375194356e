#include "sql/general/pattern_text.h"

#include <re2/re2.h>

#include <algorithm>
#include <cassert>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "base/status.h"
#include "base/strings.h"
#include "sql/limits/query_guard.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// An escape, a class in brackets, "(?:", "(?i)", a quantifier with its "?", or one byte.
size_t LengthOfRegexToken(std::string_view rest) {
  size_t length = 1;
  if (rest.starts_with('\\')) {
    length = 2;
  } else if (rest.starts_with("(?")) {
    length = std::min(rest.find_first_of(":)"), rest.size() - 1) + 1;
  } else if (rest.starts_with('[')) {
    length = rest.starts_with("[^") ? 3 : 2;  // a bracket in the first place is a member
    if (rest.substr(length - 1).starts_with("[:") || rest.substr(length - 1).starts_with('\\'))
      --length;
    while (length < rest.size() && rest[length] != ']') {
      const size_t named_end =
          rest.substr(length).starts_with("[:") ? rest.find(":]", length) : std::string_view::npos;
      length = named_end != std::string_view::npos ? named_end + 2
                                                   : length + (rest[length] == '\\' ? 2 : 1);
    }
    ++length;
  } else if (rest.find_first_of("*+?{") == 0) {
    if (rest.starts_with('{')) length = std::min(rest.find('}'), rest.size() - 1) + 1;
    if (rest.substr(length).starts_with('?')) ++length;
  }
  return std::min(length, rest.size());
}

std::vector<std::string_view> RegexTokens(std::string_view regex) {
  std::vector<std::string_view> tokens;
  for (; !regex.empty(); regex.remove_prefix(tokens.back().size())) {
    tokens.push_back(regex.substr(0, LengthOfRegexToken(regex)));
  }
  return tokens;
}

int NestingOf(std::string_view token) {
  return token == ")" ? -1 : token.starts_with('(') && !token.ends_with(')') ? 1 : 0;
}

bool MatchesOnlyWordCharacters(std::string_view atom) {
  if (atom.size() == 1) return absl::ascii_isalnum(atom[0]) || atom == "_";
  if (!atom.starts_with('[')) return atom == "\\w" || atom == "\\d";
  std::string others = "é";
  for (char c = 1; c < 127; ++c) others.append(absl::ascii_isalnum(c) || c == '_' ? 0 : 1, c);
  return Unguarded([&] { return !RE2::PartialMatch(others, RE2(std::string(atom), RE2::Quiet)); });
}

// RE2's \b is either edge of a word. It stands for \M where a word character has to precede it.
// With a `direction` of -1, the same for \m and the character that follows.
bool HasWordAtEachEdge(std::span<const std::string_view> tokens, int direction) {
  // By token: the quantifier of an atom, and that of a group at both its parentheses.
  std::vector<std::string_view> counts(tokens.size());
  std::vector<size_t> open;
  for (size_t i = 0; i < tokens.size(); ++i) {
    if (i + 1 < tokens.size() && tokens[i + 1].find_first_of("*+?{") == 0)
      counts[i] = tokens[i + 1];
    if (NestingOf(tokens[i]) > 0) open.push_back(i);
    if (NestingOf(tokens[i]) < 0 && !open.empty()) {
      counts[open.back()] = counts[i];
      open.pop_back();
    }
  }
  struct Group {
    bool follows_word = false;
    bool starts_after_word = false;  // also when it is repeated
    bool ends_with_word = true;      // in the alternatives so far
  };
  std::vector<Group> groups(1);
  bool is_word = false;
  for (size_t step = 0; step < tokens.size(); ++step) {
    const size_t i = direction > 0 ? step : tokens.size() - 1 - step;
    const bool is_optional = counts[i].find_first_of("*?") == 0 || counts[i].starts_with("{0");
    if (tokens[i] == (direction > 0 ? "\\M" : "\\m")) {
      if (!is_word) return false;
    } else if (NestingOf(tokens[i]) == direction) {
      groups.push_back({is_word, is_word && (counts[i].empty() || counts[i] == "?")});
      is_word = groups.back().starts_after_word;
    } else if (tokens[i] == "|") {
      groups.back().ends_with_word &= std::exchange(is_word, groups.back().starts_after_word);
    } else if (NestingOf(tokens[i]) != 0 && groups.size() > 1) {
      is_word &= groups.back().ends_with_word && (!is_optional || groups.back().follows_word);
      groups.pop_back();
    } else if (tokens[i].find_first_of("*+?{") != 0) {
      is_word = (!is_optional || is_word) && MatchesOnlyWordCharacters(tokens[i]);
    }
  }
  return true;
}

// PostgreSQL makes a whole expression greedy or not: as its first quantifier is, and greedy if it
// has alternatives at its top.
absl::StatusOr<bool> IsGreedy(std::span<const std::string_view> tokens) {
  std::optional<bool> is_greedy;
  bool has_lazy = false;
  bool overrides = false;  // {1,1} gives a group another greediness
  int depth = 0;
  for (const std::string_view& token : tokens) {
    depth += NestingOf(token);
    if (token == "|" && depth == 0) is_greedy = true;
    const bool is_fixed = token.starts_with('{') && token.find(',') == std::string_view::npos;
    if (token.find_first_of("*+?{") != 0 || is_fixed) continue;
    const bool is_lazy = token.size() > 1 && token.ends_with('?');
    has_lazy |= is_lazy;
    const bool is_of_all = &token == &tokens.back() && tokens.front() == "(?:";
    if (!is_greedy.has_value() || (is_of_all && token == "{1,1}")) is_greedy = !is_lazy;
    overrides |= token.starts_with("{1,1}") && !is_of_all;
  }
  if (overrides && has_lazy) {
    return MakeError(
        sqlstate::kFeatureNotSupported,
        "{1,1} together with a non-greedy quantifier is not supported in a regular expression");
  }
  return is_greedy.value_or(true);
}

}  // namespace

absl::StatusOr<std::string> RegexForDuckDb(std::string_view pattern) {
  if (pattern.starts_with("***=")) return RE2::QuoteMeta(std::string(pattern.substr(4)));
  if (pattern.starts_with("***:")) pattern.remove_prefix(4);
  const std::string regex = absl::StrReplaceAll(
      ToAbsl(pattern), {{"\\\\", "\\\\"}, {"[[:<:]]", "\\m"}, {"[[:>:]]", "\\M"}});
  if (regex.find("\\m") != std::string::npos || regex.find("\\M") != std::string::npos) {
    const std::vector<std::string_view> tokens = RegexTokens(regex);
    if (!HasWordAtEachEdge(tokens, 1) || !HasWordAtEachEdge(tokens, -1)) {
      return MakeError(sqlstate::kFeatureNotSupported,
                       "\\m and \\M are supported only beside a word character of the pattern",
                       "Write \\m\\w or \\w\\M, or \\y for either edge of a word.");
    }
  }
  return absl::StrReplaceAll(regex, {{"\\\\", "\\\\"},
                                     {"\\m", "\\b"},
                                     {"\\M", "\\b"},
                                     {"\\y", "\\b"},
                                     {"\\Y", "\\B"},
                                     {"\\b", "\\x08"},
                                     {"\\B", "\\\\"},
                                     {"\\Z", "\\z"}});
}

absl::StatusOr<ExtractingRegex> RegexToExtract(std::string_view pattern, std::string_view flags) {
  bool ignores_case = false;
  bool by_line = false;
  for (const char flag : flags) {
    if (std::string_view("gicnms").find(flag) == std::string_view::npos) {
      const bool exists = std::string_view("bepqtwx").find(flag) != std::string_view::npos;
      return MakeError(exists ? sqlstate::kFeatureNotSupported : sqlstate::kInvalidParameterValue,
                       StrCat(exists ? "unsupported" : "invalid", " regular expression option: \"",
                              std::string(1, flag), "\""));
    }
    if (flag == 'i' || flag == 'c') ignores_case = flag == 'i';
    if (flag == 'n' || flag == 'm' || flag == 's') by_line = flag != 's';
  }
  VARVE_ASSIGN_OR_RETURN(const std::string plain, RegexForDuckDb(pattern));
  ExtractingRegex regex = {.text = StrCat("(?", by_line ? "m" : "s", ignores_case ? "i)" : ")")};
  const std::vector<std::string_view> tokens = RegexTokens(plain);
  for (const std::string_view token : tokens) {
    // By line, a negated class does not match the end of one.
    const bool excludes_newline = by_line && token.starts_with("[^") && token.ends_with(']');
    regex.text += excludes_newline && !token.starts_with("[^]") && !token.starts_with("[^-")
                      ? StrCat("[^\\n", token.substr(2))
                      : std::string(token);
  }
  VARVE_ASSIGN_OR_RETURN(regex.is_greedy, IsGreedy(tokens));
  return regex;
}

bool StartsWithFormatWord(std::string_view format, std::string_view word) {
  return format.starts_with(word) || format.starts_with(AsciiStrToLower(word));
}

std::string TakeFormatLiteral(std::string_view* format) {
  assert(!format->empty());
  const auto take = [&] {
    const char c = format->front();
    format->remove_prefix(1);
    return c;
  };
  if (format->starts_with("\\\"")) {
    take();
    return {take()};
  }
  if (!format->starts_with('"')) return {take()};
  std::string text;
  for (take(); !format->empty();) {
    const char c = take();
    if (c == '"') break;
    text.push_back(c == '\\' && !format->empty() ? take() : c);
  }
  return text;
}

std::string OrdinalSuffix(std::string_view digits, std::string_view as_written) {
  const bool is_teen = digits.size() > 1 && digits[digits.size() - 2] == '1';
  const std::string_view suffix = is_teen                 ? "TH"
                                  : digits.ends_with('1') ? "ST"
                                  : digits.ends_with('2') ? "ND"
                                  : digits.ends_with('3') ? "RD"
                                                          : "TH";
  return as_written == "TH" ? std::string(suffix) : AsciiStrToLower(suffix);
}

absl::StatusOr<std::string> RegexOfSimilar(std::string_view pattern, std::string_view escape) {
  if (escape.size() > 1) {
    return MakeError("22025", "invalid escape string",
                     "Escape string must be empty or one character.");
  }
  std::string regex = "^(?:";
  bool in_brackets = false;
  for (size_t i = 0; i < pattern.size(); ++i) {
    const char c = pattern[i];
    if (!escape.empty() && c == escape[0] && i + 1 < pattern.size()) {
      regex.push_back('\\');
      regex.push_back(pattern[++i]);
    } else if (in_brackets) {
      regex.append(c == '\\' ? 2 : 1, c);
      in_brackets = c != ']';
    } else if (c == '[') {
      regex.push_back(c);
      in_brackets = true;
    } else if (c == '%') {
      regex += ".*";
    } else if (c == '_') {
      regex.push_back('.');
    } else if (c == '(') {
      regex += "(?:";
    } else if (c == '\\' || c == '.' || c == '^' || c == '$') {
      regex.push_back('\\');
      regex.push_back(c);
    } else {
      regex.push_back(c);
    }
  }
  return regex + ")$";
}

}  // namespace varve::sql
