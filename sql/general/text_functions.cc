// Functions of texts and bytes that DuckDB has not.

#include <algorithm>
#include <array>

#include "base/status.h"
#include "base/strings.h"
#include "sql/general/decimal.h"
#include "sql/general/function_rules.h"
#include "sql/general/number_format.h"
#include "sql/general/pattern_text.h"
#include "sql/limits/limits.h"
#include "sql/tables/system/definition_text.h"
#include "sql/values/character_value.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

using Arguments = std::span<const Datum>;

// Where the character behind the first `count` begins.
size_t BytesOf(std::string_view text, int64_t count) {
  size_t at = 0;
  for (; count > 0 && at < text.size(); --count) {
    ++at;
    while (at < text.size() && (static_cast<uint8_t>(text[at]) & 0xc0) == 0x80) {
      ++at;
    }
  }
  return at;
}

absl::Status InitCap(const RunContext&, Arguments arguments, ColumnVector* result) {
  std::string text(arguments[0].bytes());
  bool in_word = false;
  for (char& c : text) {
    const bool is_letter = absl::ascii_isalnum(static_cast<unsigned char>(c)) || (c & 0x80) != 0;
    c = in_word ? absl::ascii_tolower(static_cast<unsigned char>(c))
                : absl::ascii_toupper(static_cast<unsigned char>(c));
    in_word = is_letter;
  }
  result->AppendBytes(text);
  return absl::OkStatus();
}

// overlay(text PLACING new FROM start FOR count)
absl::Status Overlay(const RunContext&, Arguments arguments, ColumnVector* result) {
  const std::string_view text = arguments[0].bytes();
  const std::string_view placed = arguments[1].bytes();
  const int64_t start = arguments[2].int64_value();
  if (start <= 0) {
    return MakeError("22011", "negative substring length not allowed");
  }
  const int64_t count =
      arguments.size() > 3
          ? arguments[3].int64_value()
          : std::count_if(placed.begin(), placed.end(), [](char c) { return (c & 0xc0) != 0x80; });
  const size_t first = BytesOf(text, start - 1);
  const size_t end = BytesOf(text, start - 1 + std::max<int64_t>(count, 0));
  result->AppendBytes(StrCat(text.substr(0, first), placed, text.substr(end)));
  return absl::OkStatus();
}

absl::Status SplitPart(const RunContext&, Arguments arguments, ColumnVector* result) {
  const std::string_view text = arguments[0].bytes();
  const std::string_view between = arguments[1].bytes();
  int64_t wanted = arguments[2].int64_value();
  if (wanted == 0) {
    return MakeError(sqlstate::kInvalidParameterValue, "field position must not be zero");
  }
  std::vector<std::string_view> parts;
  for (std::string_view rest = text;;) {
    const size_t end = between.empty() ? std::string_view::npos : rest.find(between);
    parts.push_back(rest.substr(0, end));
    if (end == std::string_view::npos) {
      break;
    }
    rest.remove_prefix(end + between.size());
  }
  wanted = wanted < 0 ? static_cast<int64_t>(parts.size()) + wanted : wanted - 1;
  const bool is_there = wanted >= 0 && wanted < static_cast<int64_t>(parts.size());
  result->AppendBytes(is_there ? parts[static_cast<size_t>(wanted)] : std::string_view());
  return absl::OkStatus();
}

absl::Status Chr(const RunContext&, Arguments arguments, ColumnVector* result) {
  const int64_t code = arguments[0].int64_value();
  if (code == 0) {
    return MakeError("54000", "null character not permitted");
  }
  if (code < 0 || code > 0x10ffff || (code >= 0xd800 && code < 0xe000)) {
    return MakeError("54000", StrCat("requested character not valid for encoding: ", code));
  }
  std::string text;
  AppendUtf8(static_cast<uint32_t>(code), &text);
  result->AppendBytes(text);
  return absl::OkStatus();
}

// format('%s %I %L %1$s %%', …)
absl::Status Format(const RunContext&, Arguments arguments, ColumnVector* result) {
  if (arguments[0].is_null()) {
    result->AppendNull();
    return absl::OkStatus();
  }
  const std::string_view pattern = arguments[0].bytes();
  std::string text;
  size_t next = 1;
  for (size_t i = 0; i < pattern.size(); ++i) {
    if (pattern[i] != '%') {
      text.push_back(pattern[i]);
      continue;
    }
    if (++i < pattern.size() && pattern[i] == '%') {
      text.push_back('%');
      continue;
    }
    size_t number = 0;
    const auto read_number = [&] {
      number = 0;
      while (i < pattern.size() && absl::ascii_isdigit(static_cast<unsigned char>(pattern[i]))) {
        number = number * 10 + static_cast<size_t>(pattern[i++] - '0');
      }
    };
    read_number();
    size_t place = next;
    size_t width = number;
    if (i < pattern.size() && pattern[i] == '$') {
      place = number;
      width = 0;
      ++i;
    }
    const bool to_left = i < pattern.size() && pattern[i] == '-';
    if (to_left) {
      ++i;
    }
    if (i < pattern.size() && absl::ascii_isdigit(static_cast<unsigned char>(pattern[i]))) {
      read_number();
      width = number;
    }
    if (i >= pattern.size()) {
      return MakeError(sqlstate::kInvalidParameterValue, "unterminated format() type specifier",
                       "For a single \"%\" use \"%%\".");
    }
    if (place == 0 || place >= arguments.size()) {
      return MakeError(sqlstate::kInvalidParameterValue, "too few arguments for format()");
    }
    next = place + 1;
    const Datum& argument = arguments[place];
    std::string value;
    switch (pattern[i]) {
      case 's': value = argument.is_null() ? "" : argument.bytes(); break;
      case 'I':
        if (argument.is_null()) {
          return MakeError("22004", "null values cannot be formatted as an SQL identifier");
        }
        value = QuoteName(argument.bytes());
        break;
      case 'L': value = argument.is_null() ? "NULL" : QuoteText(argument.bytes()); break;
      default:
        return MakeError(
            sqlstate::kInvalidParameterValue,
            StrCat("unrecognized format() type specifier \"", std::string(1, pattern[i]), "\""),
            "For a single \"%\" use \"%%\".");
    }
    if (width > kMaxValueBytes) {
      return MakeError(sqlstate::kOutOfMemory, "requested length too large");
    }
    if (value.size() < width) {
      value.insert(to_left ? value.size() : 0, width - value.size(), ' ');
    }
    text += value;
  }
  result->AppendBytes(text);
  return absl::OkStatus();
}

absl::Status Encode(const RunContext&, Arguments arguments, ColumnVector* result) {
  const std::string_view bytes = arguments[0].bytes();
  const std::string format = AsciiStrToLower(arguments[1].bytes());
  if (format == "hex") {
    result->AppendBytes(BytesToHexString(bytes));
  } else if (format == "base64") {
    const std::string digits = absl::Base64Escape(ToAbsl(bytes));
    std::string text;
    // Lines of 76 characters.
    for (size_t at = 0; at < digits.size(); at += 76) {
      StrAppend(&text, at == 0 ? "" : "\n", std::string_view(digits).substr(at, 76));
    }
    result->AppendBytes(text);
  } else if (format == "escape") {
    std::string text;
    for (const char c : bytes) {
      const auto byte = static_cast<uint8_t>(c);
      if (byte == 0 || byte >= 0x80) {
        text += {'\\', static_cast<char>('0' + (byte >> 6)),
                 static_cast<char>('0' + (byte >> 3 & 7)), static_cast<char>('0' + (byte & 7))};
      } else {
        text.append(c == '\\' ? 2 : 1, c);
      }
    }
    result->AppendBytes(text);
  } else {
    return MakeError(sqlstate::kInvalidParameterValue,
                     StrCat("unrecognized encoding: \"", arguments[1].bytes(), "\""));
  }
  return absl::OkStatus();
}

absl::Status Decode(const RunContext& run, Arguments arguments, ColumnVector* result) {
  const std::string format = AsciiStrToLower(arguments[1].bytes());
  std::string text(arguments[0].bytes());
  if (format == "base64") {
    text.erase(std::remove_if(text.begin(), text.end(),
                              [](unsigned char c) { return absl::ascii_isspace(c); }),
               text.end());
    std::string bytes;
    if (!absl::Base64Unescape(ToAbsl(text), &bytes)) {
      return MakeError(sqlstate::kInvalidParameterValue, "invalid base64 end sequence");
    }
    result->AppendBytes(bytes);
    return absl::OkStatus();
  }
  if (format != "hex" && format != "escape") {
    return MakeError(sqlstate::kInvalidParameterValue,
                     StrCat("unrecognized encoding: \"", arguments[1].bytes(), "\""));
  }
  std::string scratch;
  Datum value;
  VARVE_RETURN_IF_ERROR(ParseValueText({kByteaOid}, format == "hex" ? "\\x" + text : text,
                                       run.format, &scratch, &value));
  result->Append(value);
  return absl::OkStatus();
}

absl::Status SimilarPattern(const RunContext&, Arguments arguments, ColumnVector* result) {
  const std::string_view escape = arguments.size() > 1 ? arguments[1].bytes() : "\\";
  VARVE_ASSIGN_OR_RETURN(const std::string regex, RegexOfSimilar(arguments[0].bytes(), escape));
  result->AppendBytes(regex);
  return absl::OkStatus();
}

// LIKE … ESCAPE 'x' comes as LIKE like_escape(pattern, 'x'): with a backslash instead.
absl::Status LikePattern(const RunContext&, Arguments arguments, ColumnVector* result) {
  const std::string_view pattern = arguments[0].bytes();
  const std::string_view escape = arguments[1].bytes();
  std::string text;
  for (size_t i = 0; i < pattern.size(); ++i) {
    if (!escape.empty() && pattern.substr(i).starts_with(escape) &&
        i + escape.size() < pattern.size()) {
      i += escape.size();
      text += {'\\', pattern[i]};
    } else {
      text.append(pattern[i] == '\\' ? 2 : 1, pattern[i]);
    }
  }
  result->AppendBytes(text);
  return absl::OkStatus();
}

absl::Status ToCharNumber(const RunContext&, Arguments arguments, ColumnVector* result) {
  VARVE_ASSIGN_OR_RETURN(const std::string text,
                         FormatNumber(Decimal::Parse(arguments[0].bytes()), arguments[1].bytes()));
  result->AppendBytes(text);
  return absl::OkStatus();
}

absl::Status ToNumber(const RunContext&, Arguments arguments, ColumnVector* result) {
  VARVE_ASSIGN_OR_RETURN(const Decimal number,
                         ReadNumber(arguments[0].bytes(), arguments[1].bytes()));
  result->AppendBytes(number.ToText());
  return absl::OkStatus();
}

// convert_to and convert_from. A text and its bytes are the same.
absl::Status ConvertUtf8(const RunContext&, Arguments arguments, ColumnVector* result) {
  const std::string_view encoding = arguments[1].bytes();
  if (!EqualsIgnoreCase(encoding, "utf8") && !EqualsIgnoreCase(encoding, "utf-8")) {
    return MakeError(sqlstate::kFeatureNotSupported, "only the encoding UTF8 is supported");
  }
  VARVE_RETURN_IF_ERROR(CheckEncoding(arguments[0].bytes()));
  result->Append(arguments[0]);
  return absl::OkStatus();
}

constexpr std::string_view kNoSuch = "there is no such function";

constexpr auto kTextRules = std::to_array<FunctionRule>({
    {"initcap", "t", kTextOid, "", kNoSuch, InitCap},
    {"overlay", "tti", kTextOid, "", kNoSuch, Overlay},
    {"overlay", "ttii", kTextOid, "", kNoSuch, Overlay},
    {"split_part", "tti", kTextOid, "", "the part 0 is an error", SplitPart},
    {"chr", "i", kTextOid, "", "the character 0 is an error", Chr},
    {"format", "tw*", kTextOid, "", "another language of patterns", Format, false},
    {"format", "t", kTextOid, "", "another language of patterns", Format, false},
    {"encode", "yt", kTextOid, "", "another function of this name", Encode},
    {"decode", "tt", kByteaOid, "", "another function of this name", Decode},
    {"convert_to", "tt", kByteaOid, "", kNoSuch, ConvertUtf8},
    {"convert_from", "yt", kTextOid, "", kNoSuch, ConvertUtf8},
    {"similar_to_escape", "t", kTextOid, "", kNoSuch, SimilarPattern},
    {"similar_to_escape", "tt", kTextOid, "", kNoSuch, SimilarPattern},
    {"like_escape", "tt", kTextOid, "", kNoSuch, LikePattern},
    {"to_char", "nt", kTextOid, "", kNoSuch, ToCharNumber},
    {"to_number", "tt", kNumericOid, "", kNoSuch, ToNumber},
});

}  // namespace

std::span<const FunctionRule> TextRules() {
  return kTextRules;
}

}  // namespace varve::sql
