// regexp_match, regexp_replace and their like. DuckDB's own take the first alternative that fits,
// as Perl does, while PostgreSQL takes the longest match.

#include <re2/re2.h>
#include <numeric>

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "base/utf8.h"
#include "sql/general/function_rules.h"
#include "sql/general/pattern_text.h"
#include "sql/limits/cancellation.h"
#include "sql/limits/limits.h"
#include "sql/limits/query_guard.h"
#include "sql/values/array_text.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

using Arguments = std::span<const Datum>;

// The calls of a statement mostly have one pattern, so each thread keeps the last.
absl::StatusOr<std::shared_ptr<const RE2>> CompileRegex(std::string_view pattern,
                                                        std::string_view flags) {
  VARVE_ASSIGN_OR_RETURN(const ExtractingRegex regex, RegexToExtract(pattern, flags));
  thread_local std::shared_ptr<const RE2> last;
  if (last == nullptr || last->pattern() != regex.text) {
    const QueryGuard::Pause pause;  // RE2 is not exception-safe, and limits its own memory
    RE2::Options options(RE2::Quiet);
    options.set_longest_match(regex.is_greedy);
    last = std::make_shared<const RE2>(regex.text, options);
  }
  if (last->error_code() == RE2::ErrorPatternTooLarge ||
      last->error_code() == RE2::ErrorRepeatSize) {
    return MakeError(sqlstate::kStatementTooComplex, "regular expression is too complex");
  }
  if (!last->ok()) return MakeError("2201B", StrCat("invalid regular expression: ", last->error()));
  return last;
}

// The matches in a text, one after the other.
class RegexMatches {
 public:
  // `arguments` start with the text and the pattern. Those at the other places may be missing.
  struct Places {
    size_t flags = 0;
    size_t start = 0;  // 0: there is no such argument
    bool takes_global = false;
  };
  static absl::StatusOr<RegexMatches> Open(Arguments arguments, const Places& places) {
    const std::string_view flags =
        places.flags < arguments.size() ? arguments[places.flags].bytes() : "";
    RegexMatches matches;
    // An empty text needs an address, or its groups would look unmatched.
    matches.text_ = arguments[0].bytes().empty() ? "" : arguments[0].bytes();
    matches.is_global_ = flags.find('g') != std::string_view::npos;
    if (matches.is_global_ && !places.takes_global) {
      return MakeError(sqlstate::kInvalidParameterValue,
                       "this function does not support the \"global\" option");
    }
    VARVE_ASSIGN_OR_RETURN(matches.regex_, CompileRegex(arguments[1].bytes(), flags));
    matches.groups_.resize(static_cast<size_t>(matches.regex_->NumberOfCapturingGroups()) + 1);
    if (places.start > 0) {
      VARVE_ASSIGN_OR_RETURN(int64_t start, NumberAt(arguments, places.start, "start", 1));
      while (--start > 0 && matches.next_ <= matches.text_.size()) matches.SkipCharacter();
    }
    return matches;
  }

  // An optional argument, which is `least` if it is missing.
  static absl::StatusOr<int64_t> NumberAt(Arguments arguments, size_t place, std::string_view name,
                                          int64_t least) {
    const int64_t number = place < arguments.size() ? arguments[place].int64_value() : least;
    if (number >= least) return number;
    return MakeError(sqlstate::kInvalidParameterValue,
                     StrCat("invalid value for parameter \"", name, "\": ", number));
  }

  // Goes on by `count` matches; false: there are fewer.
  absl::StatusOr<bool> Next(int64_t count = 1) {
    for (; count > 0; --count) {
      VARVE_RETURN_IF_ERROR(CheckCancellation());
      const QueryGuard::Pause pause;
      if (next_ > text_.size() || !Match(next_, text_.size(), RE2::UNANCHORED)) return false;
      if (!regex_->options().longest_match()) Shorten();
      next_ = end(0);
      if (groups_[0].empty()) SkipCharacter();
    }
    return true;
  }

  bool is_global() const { return is_global_; }
  std::string_view text() const { return text_; }
  size_t group_count() const { return groups_.size() - 1; }
  // 0 is the whole match. nullopt: there is no such group, or it took no part.
  std::optional<std::string_view> group(size_t number) const {
    if (number >= groups_.size() || groups_[number].data() == nullptr) return std::nullopt;
    return std::string_view(groups_[number].data(), groups_[number].size());
  }
  // In bytes. Require: the group took part.
  size_t begin(size_t number) const {
    return static_cast<size_t>(groups_[number].data() - text_.data());
  }
  size_t end(size_t number) const { return begin(number) + groups_[number].size(); }

 private:
  bool Match(size_t from, size_t to, RE2::Anchor anchor) {
    return regex_->Match({text_.data(), text_.size()}, from, to, anchor, groups_.data(),
                         static_cast<int>(groups_.size()));
  }

  // Replaces the match by the shortest one that starts at the same place.
  void Shorten() {
    const size_t from = begin(0);
    size_t shortest = end(0);
    for (size_t low = from; low < shortest;) {
      const size_t middle = std::midpoint(low, shortest);
      if (Match(from, middle, RE2::ANCHOR_START)) {
        shortest = end(0);
      } else {
        low = middle + 1;
      }
    }
    Match(from, shortest, RE2::ANCHOR_START);
  }

  void SkipCharacter() {
    ++next_;
    while (next_ < text_.size() && IsUtf8Continuation(text_[next_])) ++next_;
  }

  std::shared_ptr<const RE2> regex_;
  std::string_view text_;
  bool is_global_ = false;
  size_t next_ = 0;  // where the search goes on
  std::vector<re2::StringPiece> groups_;
};

std::string TextOfArray(std::vector<std::optional<std::string>> elements) {
  ArrayValue array = {.elements = std::move(elements)};
  if (!array.elements.empty())
    array.dimensions = {{.size = static_cast<int32_t>(array.elements.size())}};
  std::string text;
  AppendArray(array, &text);
  return text;
}

// The groups of a match, or all of it if the pattern has none.
std::string ArrayOfGroups(const RegexMatches& matches) {
  std::vector<std::optional<std::string>> groups;
  for (size_t i = matches.group_count() > 0 ? 1 : 0; i <= matches.group_count(); ++i) {
    groups.emplace_back(matches.group(i));
  }
  return TextOfArray(std::move(groups));
}

absl::Status RegexpLike(const RunContext& /*run*/, Arguments arguments, ColumnVector* result) {
  VARVE_ASSIGN_OR_RETURN(RegexMatches matches, RegexMatches::Open(arguments, {.flags = 2}));
  VARVE_ASSIGN_OR_RETURN(const bool is_found, matches.Next());
  result->Append(Datum::Bool(is_found));
  return absl::OkStatus();
}

absl::Status RegexpMatch(const RunContext& /*run*/, Arguments arguments, ColumnVector* result) {
  VARVE_ASSIGN_OR_RETURN(RegexMatches matches, RegexMatches::Open(arguments, {.flags = 2}));
  VARVE_ASSIGN_OR_RETURN(const bool is_found, matches.Next());
  is_found ? result->AppendBytes(ArrayOfGroups(matches)) : result->AppendNull();
  return absl::OkStatus();
}

absl::Status RegexpMatches(const RunContext& /*run*/, Arguments arguments, ColumnVector* result) {
  VARVE_ASSIGN_OR_RETURN(RegexMatches matches,
                         RegexMatches::Open(arguments, {.flags = 2, .takes_global = true}));
  std::vector<std::optional<std::string>> rows;
  while (rows.empty() || matches.is_global()) {
    VARVE_ASSIGN_OR_RETURN(const bool is_found, matches.Next());
    if (!is_found) break;
    rows.emplace_back(ArrayOfGroups(matches));
  }
  result->AppendBytes(TextOfArray(std::move(rows)));
  return absl::OkStatus();
}

absl::Status RegexpCount(const RunContext& /*run*/, Arguments arguments, ColumnVector* result) {
  VARVE_ASSIGN_OR_RETURN(RegexMatches matches,
                         RegexMatches::Open(arguments, {.flags = 3, .start = 2}));
  for (int64_t count = 0;; ++count) {
    VARVE_ASSIGN_OR_RETURN(const bool is_found, matches.Next());
    if (is_found) continue;
    result->AppendInt64(count);
    return absl::OkStatus();
  }
}

// Finds the match and the group that regexp_substr and regexp_instr ask for; nullopt: there is
// none.
absl::StatusOr<std::optional<size_t>> FindGroup(Arguments arguments, size_t group_place,
                                                RegexMatches* matches) {
  VARVE_ASSIGN_OR_RETURN(const int64_t count, RegexMatches::NumberAt(arguments, 3, "n", 1));
  VARVE_ASSIGN_OR_RETURN(const int64_t asked,
                         RegexMatches::NumberAt(arguments, group_place, "subexpr", 0));
  VARVE_ASSIGN_OR_RETURN(const bool is_found, matches->Next(count));
  const size_t group = asked == 1 && matches->group_count() == 0 ? 0 : static_cast<size_t>(asked);
  return is_found && matches->group(group).has_value() ? std::optional(group) : std::nullopt;
}

absl::Status RegexpSubstr(const RunContext& /*run*/, Arguments arguments, ColumnVector* result) {
  VARVE_ASSIGN_OR_RETURN(RegexMatches matches,
                         RegexMatches::Open(arguments, {.flags = 4, .start = 2}));
  VARVE_ASSIGN_OR_RETURN(const std::optional<size_t> group, FindGroup(arguments, 5, &matches));
  result->Append(group.has_value() ? Datum::Bytes(*matches.group(*group)) : Datum());
  return absl::OkStatus();
}

// substring(text FROM pattern) gives the first group.
absl::Status SubstringByRegex(const RunContext& run, Arguments arguments, ColumnVector* result) {
  const Datum one = Datum::Int64(1);
  return RegexpSubstr(run, std::array{arguments[0], arguments[1], one, one, Datum::Bytes(""), one},
                      result);
}

absl::Status RegexpInstr(const RunContext& /*run*/, Arguments arguments, ColumnVector* result) {
  VARVE_ASSIGN_OR_RETURN(RegexMatches matches,
                         RegexMatches::Open(arguments, {.flags = 5, .start = 2}));
  VARVE_ASSIGN_OR_RETURN(const int64_t at_end,
                         RegexMatches::NumberAt(arguments, 4, "endoption", 0));
  if (at_end > 1) {
    return MakeError(sqlstate::kInvalidParameterValue,
                     StrCat("invalid value for parameter \"endoption\": ", at_end));
  }
  VARVE_ASSIGN_OR_RETURN(const std::optional<size_t> group, FindGroup(arguments, 6, &matches));
  if (!group.has_value()) {
    result->AppendInt64(0);
    return absl::OkStatus();
  }
  const size_t bytes = at_end == 1 ? matches.end(*group) : matches.begin(*group);
  result->AppendInt64(1 + static_cast<int64_t>(CountCharacters(matches.text().substr(0, bytes))));
  return absl::OkStatus();
}

// \1 to \9 stand for groups, and \& for the match.
absl::Status AppendReplacement(std::string_view replacement, const RegexMatches& matches,
                               std::string* out) {
  for (size_t i = 0; i < replacement.size(); ++i) {
    const char next =
        replacement[i] == '\\' && i + 1 < replacement.size() ? replacement[i + 1] : '\0';
    if (next == '&' || (next >= '1' && next <= '9')) {
      *out += matches.group(next == '&' ? 0 : static_cast<size_t>(next - '0')).value_or("");
      ++i;
    } else {
      out->push_back(replacement[i]);
      if (next == '\\') ++i;
    }
    if (out->size() > kMaxValueBytes)
      return MakeError(sqlstate::kOutOfMemory, "requested length too large");
  }
  return absl::OkStatus();
}

// Behind the replacement stand either flags, or the start, the number of the match and flags.
absl::Status RegexpReplace(const RunContext& /*run*/, Arguments arguments, ColumnVector* result) {
  const bool has_start = arguments.size() > 3 && arguments[3].physical() != PhysicalType::kBytes;
  VARVE_ASSIGN_OR_RETURN(RegexMatches matches,
                         RegexMatches::Open(arguments, {.flags = has_start ? 5U : 3U,
                                                        .start = has_start ? 3U : 0U,
                                                        .takes_global = true}));
  int64_t wanted = matches.is_global() ? 0 : 1;  // 0: all
  if (arguments.size() > 4) {
    VARVE_ASSIGN_OR_RETURN(wanted, RegexMatches::NumberAt(arguments, 4, "n", 0));
  }
  std::string text;
  size_t copied = 0;
  for (bool goes_on = true; goes_on; goes_on = wanted == 0) {
    VARVE_ASSIGN_OR_RETURN(const bool is_found, matches.Next(std::max<int64_t>(wanted, 1)));
    if (!is_found) break;
    text += matches.text().substr(copied, matches.begin(0) - copied);
    VARVE_RETURN_IF_ERROR(AppendReplacement(arguments[2].bytes(), matches, &text));
    copied = matches.end(0);
  }
  result->AppendBytes(text.append(matches.text().substr(copied)));
  return absl::OkStatus();
}

absl::Status RegexpSplit(const RunContext& /*run*/, Arguments arguments, ColumnVector* result) {
  VARVE_ASSIGN_OR_RETURN(RegexMatches matches, RegexMatches::Open(arguments, {.flags = 2}));
  std::vector<std::optional<std::string>> parts;
  size_t taken = 0;
  for (;;) {
    VARVE_ASSIGN_OR_RETURN(const bool is_found, matches.Next());
    if (!is_found) break;
    // An empty match does not split at the ends of the text, or right behind another match.
    if (matches.begin(0) == matches.text().size() || matches.end(0) == taken) continue;
    parts.emplace_back(matches.text().substr(taken, matches.begin(0) - taken));
    taken = matches.end(0);
  }
  parts.emplace_back(matches.text().substr(taken));
  result->AppendBytes(TextOfArray(std::move(parts)));
  return absl::OkStatus();
}

constexpr std::string_view kLongest = "takes the longest match";

constexpr auto kRegexRules = std::to_array<FunctionRule>({
    {"regexp_like", "tt?t", kBoolOid, "", kLongest, RegexpLike},
    {"regexp_match", "tt?t", kTextArrayOid, "", kLongest, RegexpMatch},
    {"regexp_matches", "tt?t", kTextArrayOid, "", kLongest, RegexpMatches, true, false, true},
    {"regexp_count", "tt?it", kInt4Oid, "", kLongest, RegexpCount},
    {"regexp_substr", "tt?iiti", kTextOid, "", kLongest, RegexpSubstr},
    {"substring", "tt", kTextOid, "", kLongest, SubstringByRegex},
    {"regexp_instr", "tt?iiiti", kInt4Oid, "", kLongest, RegexpInstr},
    {"regexp_replace", "ttt?t", kTextOid, "", kLongest, RegexpReplace},
    {"regexp_replace", "ttti?it", kTextOid, "", kLongest, RegexpReplace},
    {"regexp_split_to_array", "tt?t", kTextArrayOid, "", kLongest, RegexpSplit},
    {"regexp_split_to_table", "tt?t", kTextOid, "", kLongest, RegexpSplit, true, false, true},
});

}  // namespace

std::span<const FunctionRule> RegexRules() {
  return kRegexRules;
}

}  // namespace varve::sql
