#include "sql/general/pattern_text.h"

#include <algorithm>
#include <cassert>
#include <optional>
#include <span>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// An escape, a class in brackets, "(?", a quantifier with its "?", or one byte.
size_t LengthOfRegexToken(std::string_view rest) {
  size_t length = 1;
  if (rest.starts_with('\\') || rest.starts_with("(?")) {
    length = 2;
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

// PostgreSQL makes a whole expression greedy or not: as its first quantifier is, and greedy if it
// has alternatives at its top.
absl::StatusOr<bool> IsGreedy(std::span<const std::string_view> tokens) {
  std::optional<bool> is_greedy;
  bool has_lazy = false;
  bool overrides = false;  // {1,1} gives a group another greediness
  int depth = 0;
  for (const std::string_view& token : tokens) {
    depth += token.starts_with('(') ? 1 : token == ")" ? -1 : 0;
    if (token == "|" && depth == 0) is_greedy = true;
    const bool is_fixed = token.starts_with('{') && token.find(',') == std::string_view::npos;
    if (token.find_first_of("*+?{") != 0 || is_fixed) continue;
    const bool is_lazy = token.size() > 1 && token.ends_with('?');
    has_lazy |= is_lazy;
    const bool is_of_all = &token == &tokens.back() && tokens.front() == "(?";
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

std::string RegexForDuckDb(std::string_view pattern) {
  std::string regex;
  if (pattern.starts_with("***=")) {
    for (const char c : pattern.substr(4)) {
      if (std::string_view("\\.+*?()|[]{}^$").find(c) != std::string_view::npos) {
        regex.push_back('\\');
      }
      regex.push_back(c);
    }
    return regex;
  }
  if (pattern.starts_with("***:")) {
    pattern.remove_prefix(4);
  }
  for (size_t i = 0; i < pattern.size(); ++i) {
    const std::string_view rest = pattern.substr(i);
    if (rest.starts_with("[[:<:]]") || rest.starts_with("[[:>:]]")) {
      regex += "\\b";
      i += 6;
      continue;
    }
    if (pattern[i] != '\\' || i + 1 == pattern.size()) {
      regex.push_back(pattern[i]);
      continue;
    }
    switch (const char letter = pattern[++i]) {
      case 'm':
      case 'M':
      case 'y': regex += "\\b"; break;
      case 'Y': regex += "\\B"; break;
      case 'b': regex += "\\x08"; break;
      case 'B': regex += "\\\\"; break;
      case 'Z': regex += "\\z"; break;
      default: regex.push_back('\\'); regex.push_back(letter);
    }
  }
  return regex;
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
  const std::string plain = RegexForDuckDb(pattern);
  ExtractingRegex regex = {.text = StrCat("(?", by_line ? "m" : "s", ignores_case ? "i)" : ")")};
  std::vector<std::string_view> tokens;
  for (std::string_view rest = plain; !rest.empty();) {
    const std::string_view token = rest.substr(0, LengthOfRegexToken(rest));
    rest.remove_prefix(token.size());
    tokens.push_back(token);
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
