// The text form of values: what PostgreSQL's input and output functions do.

#include <algorithm>
#include <limits>
#include <optional>

#include "base/int128.h"
#include "base/interval.h"
#include "base/number_text.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "sql/values/array_text.h"
#include "sql/values/character_value.h"
#include "sql/values/datetime_text.h"
#include "sql/values/float_text.h"
#include "sql/values/inet_value.h"
#include "sql/values/interval_text.h"
#include "sql/values/json_text.h"
#include "sql/values/numeric_text.h"
#include "sql/values/sql_error.h"
#include "sql/values/value_format.h"

namespace varve::sql {
namespace {

// --- Output --------------------------------------------------------------------------------------

// Printable ASCII as it is, the rest as \ooo.
void AppendEscapedBytea(std::string_view bytes, std::string* out) {
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '\\') {
      out->append("\\\\");
    } else if (byte >= 0x20 && byte < 0x7f) {
      out->push_back(c);
    } else {
      out->push_back('\\');
      out->push_back(static_cast<char>('0' + (byte >> 6)));
      out->push_back(static_cast<char>('0' + (byte >> 3 & 7)));
      out->push_back(static_cast<char>('0' + (byte & 7)));
    }
  }
}

// A "char" is any byte; what is no ASCII shows as \ooo.
void AppendChar(std::string_view byte, std::string* out) {
  if (!byte.empty() && static_cast<unsigned char>(byte.front()) >= 0x80) {
    AppendEscapedBytea(byte.substr(0, 1), out);
  } else {
    out->append(byte);
  }
}

// --- Input ---------------------------------------------------------------------------------------

std::string SqlNameOf(const PgType& type) {
  return std::string(FindPgType(type.oid)->sql_name);
}

absl::Status Malformed(const PgType& type, std::string_view text) {
  return MakeError(sqlstate::kInvalidTextRepresentation,
                   StrCat("invalid input syntax for type ", SqlNameOf(type), ": \"", text, "\""));
}

absl::Status OutOfRange(const PgType& type, std::string_view text) {
  return MakeError(sqlstate::kNumericValueOutOfRange,
                   StrCat("value \"", text, "\" is out of range for type ", SqlNameOf(type)));
}

// Any beginning that only one of the words has.
std::optional<bool> ParseBool(std::string_view text) {
  const std::string word = AsciiStrToLower(Trimmed(text));
  if (word == "1" || word == "on") {
    return true;
  }
  if (word == "0" || word == "of" || word == "off") {
    return false;
  }
  for (const auto& [name, value] : {std::pair("true", true), std::pair("false", false),
                                    std::pair("yes", true), std::pair("no", false)}) {
    if (!word.empty() && std::string_view(name).starts_with(word)) {
      return value;
    }
  }
  return std::nullopt;
}

absl::Status ParseIntegerOf(const PgType& type, std::string_view text, int64_t* value) {
  int64_t least = std::numeric_limits<int64_t>::min();
  int64_t most = std::numeric_limits<int64_t>::max();
  bool wraps = false;  // unsigned types take negative numbers of their width
  switch (type.oid) {
    case kInt2Oid:
      least = std::numeric_limits<int16_t>::min();
      most = std::numeric_limits<int16_t>::max();
      break;
    case kInt4Oid:
      least = std::numeric_limits<int32_t>::min();
      most = std::numeric_limits<int32_t>::max();
      break;
    case kOidOid:
    case kXidOid:
    case kCidOid:
      least = std::numeric_limits<int32_t>::min();
      most = std::numeric_limits<uint32_t>::max();
      wraps = true;
      break;
    default: break;
  }
  switch (ParseInteger(Trimmed(text), least, most, value)) {
    case TextFault::kNone:
      *value = wraps ? static_cast<int64_t>(static_cast<uint32_t>(*value)) : *value;
      return absl::OkStatus();
    case TextFault::kOutOfRange: return OutOfRange(type, text);
    default: return Malformed(type, text);
  }
}

absl::Status ParseFloat(const PgType& type, std::string_view text, double* value) {
  const std::string_view trimmed = Trimmed(text);
  switch (type.oid == kFloat4Oid ? ParseFloat32(trimmed, value) : ParseFloat64(trimmed, value)) {
    case TextFault::kNone: return absl::OkStatus();
    case TextFault::kOutOfRange:
      return MakeError(sqlstate::kNumericValueOutOfRange,
                       StrCat("\"", text, "\" is out of range for type ", SqlNameOf(type)));
    default: return Malformed(type, text);
  }
}

int HexValue(char c) {
  const char lower = absl::ascii_tolower(static_cast<unsigned char>(c));
  return c >= '0' && c <= '9' ? c - '0' : lower >= 'a' && lower <= 'f' ? lower - 'a' + 10 : -1;
}

// Braces around it, digits of either case, and a hyphen behind any four of them, or none.
absl::Status ParseUuid(const PgType& type, std::string_view text, int128_t* value) {
  std::string_view rest = text;
  if (rest.starts_with('{') && rest.ends_with('}')) {
    rest = rest.substr(1, rest.size() - 2);
  }
  uint128_t bits = 0;
  int digits = 0;
  for (size_t i = 0; i < rest.size(); ++i) {
    if (rest[i] == '-' && digits > 0 && digits < 32 && digits % 4 == 0 && rest[i - 1] != '-') {
      continue;
    }
    const int digit = HexValue(rest[i]);
    if (digit < 0 || ++digits > 32) {
      return Malformed(type, text);
    }
    bits = bits << 4 | static_cast<uint128_t>(digit);
  }
  if (digits != 32) {
    return Malformed(type, text);
  }
  *value = static_cast<int128_t>(bits ^ kInt128SignBit);
  return absl::OkStatus();
}

absl::Status ParseHexBytea(std::string_view text, std::string* bytes) {
  std::string result;  // the text may lie in `bytes`
  result.reserve(text.size() / 2);
  int high = -1;
  for (size_t i = 0; i < text.size(); ++i) {
    if (high < 0 && absl::ascii_isspace(static_cast<unsigned char>(text[i]))) {
      continue;
    }
    const int digit = HexValue(text[i]);
    if (digit < 0) {
      size_t end = i + 1;  // the whole character
      while (end < text.size() && (static_cast<unsigned char>(text[end]) & 0xc0) == 0x80) {
        ++end;
      }
      return MakeError(sqlstate::kInvalidParameterValue,
                       StrCat("invalid hexadecimal digit: \"", text.substr(i, end - i), "\""));
    }
    if (high < 0) {
      high = digit;
    } else {
      result.push_back(static_cast<char>(high << 4 | digit));
      high = -1;
    }
  }
  if (high >= 0) {
    return MakeError(sqlstate::kInvalidParameterValue,
                     "invalid hexadecimal data: odd number of digits");
  }
  *bytes = std::move(result);
  return absl::OkStatus();
}

absl::Status ParseBytea(const PgType& type, std::string_view text, std::string* bytes) {
  if (text.starts_with("\\x")) {
    return ParseHexBytea(text.substr(2), bytes);
  }
  std::string result;
  const auto octal = [&](size_t at, char most) {
    return at < text.size() && text[at] >= '0' && text[at] <= most;
  };
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\\') {
      result.push_back(text[i]);
    } else if (i + 1 < text.size() && text[i + 1] == '\\') {
      result.push_back(text[++i]);
    } else if (octal(i + 1, '3') && octal(i + 2, '7') && octal(i + 3, '7')) {
      result.push_back(static_cast<char>((text[i + 1] - '0') << 6 | (text[i + 2] - '0') << 3 |
                                         (text[i + 3] - '0')));
      i += 3;
    } else {
      return MakeError(sqlstate::kInvalidTextRepresentation,
                       StrCat("invalid input syntax for type ", SqlNameOf(type)));
    }
  }
  *bytes = std::move(result);
  return absl::OkStatus();
}

// "(block,offset)".
// As PostgreSQL does, takes what stands in the parentheses, whatever is around them: DuckDB's
// client sends '(0,5)' in quotes.
absl::Status ParseTid(const PgType& type, std::string_view text, int64_t* value) {
  const size_t open = text.find('(');
  const size_t comma = text.find(',', std::min(open, text.size()));
  const size_t close = text.find(')', std::min(comma, text.size()));
  if (close != std::string_view::npos) {
    const auto block = ParseNumber<uint32_t>(text.substr(open + 1, comma - open - 1));
    const auto offset = ParseNumber<uint16_t>(text.substr(comma + 1, close - comma - 1));
    if (block.has_value() && offset.has_value()) {
      *value = int64_t{*block} << 16 | *offset;
      return absl::OkStatus();
    }
  }
  return Malformed(type, text);
}

absl::Status ParseIntervalOf(const PgType& type, std::string_view text, int128_t* value) {
  Interval interval;
  VARVE_RETURN_IF_ERROR(ParsePgInterval(type, text, &interval));
  *value = PackInterval(interval);
  return absl::OkStatus();
}

// Every element by the input and output function of its type.
absl::Status ParseArrayOf(const PgType& type, std::string_view text, const FormatSettings& settings,
                          std::string* scratch) {
  const PgType element{.oid = FindPgType(type.oid)->element, .modifier = type.modifier};
  ArrayValue array;
  VARVE_RETURN_IF_ERROR(ParseArray(text, &array));
  std::string buffer;
  for (std::optional<std::string>& value : array.elements) {
    if (value.has_value()) {
      Datum datum;
      VARVE_RETURN_IF_ERROR(ParseValueText(element, *value, settings, &buffer, &datum));
      std::string canonical;
      AppendValueText(element, datum, settings, &canonical);
      *value = std::move(canonical);
    }
  }
  std::string result;
  AppendArray(array, &result);
  *scratch = std::move(result);
  return absl::OkStatus();
}

// Numbers between blanks.
absl::Status ParseVector(const PgType& type, std::string_view text, std::string* scratch) {
  const PgType element{.oid = FindPgType(type.oid)->element};
  std::string result;
  std::string_view rest = Trimmed(text);
  while (!rest.empty()) {
    const size_t end = std::min(rest.find(' '), rest.size());
    int64_t number = 0;
    VARVE_RETURN_IF_ERROR(ParseIntegerOf(element, rest.substr(0, end), &number));
    StrAppend(&result, result.empty() ? "" : " ", number);
    rest = Trimmed(rest.substr(end));
  }
  *scratch = std::move(result);
  return absl::OkStatus();
}

// Of a type whose datum is bytes.
absl::Status ParseBytes(const PgType& type, std::string_view text, const FormatSettings& settings,
                        std::string* scratch, std::string_view* value) {
  const auto is_octal = [&](size_t at, char most) { return text[at] >= '0' && text[at] <= most; };
  if (type.oid == kCharOid && text.size() == 4 && text[0] == '\\' && is_octal(1, '3') &&
      is_octal(2, '7') && is_octal(3, '7')) {
    const absl::Status status = ParseBytea(type, text, scratch);
    if (text == "\\000") scratch->clear();  // the empty datum stands for the zero
    *value = *scratch;
    return status;
  }
  if (IsCharacterType(type.oid)) {
    VARVE_RETURN_IF_ERROR(CheckEncoding(text));
    *value = text;
    return FitCharacters(type, TooLong::kError, scratch, value);
  }
  absl::Status status;
  switch (type.oid) {
    case kJsonOid:
      VARVE_RETURN_IF_ERROR(CheckEncoding(text));
      *value = text;
      return CheckJson(text);
    case kJsonbOid:
      VARVE_RETURN_IF_ERROR(CheckEncoding(text));
      status = ParseJsonb(text, scratch);
      break;
    case kByteaOid: status = ParseBytea(type, text, scratch); break;
    case kNumericOid: status = ParseNumeric(type, std::string(text), scratch); break;
    case kInetOid: status = ParseInet(std::string(text), scratch); break;
    case kInt2VectorOid:
    case kOidVectorOid: status = ParseVector(type, text, scratch); break;
    case kTimeTzOid: {
      TimeTz time;
      status = ParseTimeTz(type, text, {settings.time_zone, settings.transaction_time}, &time);
      if (status.ok()) {
        scratch->clear();
        AppendPgTimeTz(time, scratch);
      }
      break;
    }
    default:
      if (!FindPgType(type.oid)->is_array()) {
        *value = text;
        return CheckEncoding(text);
      }
      status = ParseArrayOf(type, text, settings, scratch);
  }
  *value = *scratch;
  return status;
}

}  // namespace

void AppendValueText(const PgType& type, const Datum& value, const FormatSettings& settings,
                     std::string* out) {
  switch (type.oid) {
    case kBoolOid: out->push_back(value.bool_value() ? 't' : 'f'); return;
    case kInt2Oid:
    case kInt4Oid:
    case kInt8Oid:
    case kOidOid:
    case kXidOid:
    case kCidOid: AppendInteger(value.int64_value(), out); return;
    case kTidOid:
      StrAppend(out, "(", value.int64_value() >> 16, ",", value.int64_value() & 0xffff, ")");
      return;
    case kFloat4Oid:
      AppendFloat4(static_cast<float>(value.float64_value()), settings.extra_float_digits, out);
      return;
    case kFloat8Oid: AppendFloat8(value.float64_value(), settings.extra_float_digits, out); return;
    case kDateOid: AppendPgDate(value.int64_value(), out); return;
    case kTimeOid: AppendText(TypeKind::kTime, value, out); return;
    case kTimestampOid: AppendPgTimestamp(value.int64_value(), out); return;
    case kTimestampTzOid: AppendPgTimestampTz(value.int64_value(), settings.time_zone, out); return;
    case kIntervalOid: AppendText(TypeKind::kInterval, value, out); return;
    case kUuidOid: AppendText(TypeKind::kUuid, value, out); return;
    case kCharOid: AppendChar(value.bytes(), out); return;
    case kByteaOid:
      settings.escape_bytea ? AppendEscapedBytea(value.bytes(), out)
                            : AppendText(TypeKind::kBlob, value, out);
      return;
    default: out->append(value.bytes()); return;
  }
}

absl::Status ParseValueText(const PgType& type, std::string_view text,
                            const FormatSettings& settings, std::string* scratch, Datum* value) {
  switch (PhysicalOf(type)) {
    case PhysicalType::kBool: {
      const std::optional<bool> truth = ParseBool(text);
      if (!truth.has_value()) {
        return Malformed(type, text);
      }
      *value = Datum::Bool(*truth);
      return absl::OkStatus();
    }
    case PhysicalType::kInt64: {
      int64_t number = 0;
      switch (type.oid) {
        case kDateOid:
        case kTimeOid:
        case kTimestampOid:
        case kTimestampTzOid:
          VARVE_RETURN_IF_ERROR(ParseDateTime(
              type, text, {settings.time_zone, settings.transaction_time, settings.date_order},
              &number));
          break;
        case kTidOid: VARVE_RETURN_IF_ERROR(ParseTid(type, text, &number)); break;
        default: VARVE_RETURN_IF_ERROR(ParseIntegerOf(type, text, &number));
      }
      *value = Datum::Int64(number);
      return absl::OkStatus();
    }
    case PhysicalType::kInt128: {
      int128_t number = 0;
      VARVE_RETURN_IF_ERROR(type.oid == kUuidOid ? ParseUuid(type, text, &number)
                                                 : ParseIntervalOf(type, text, &number));
      *value = Datum::Int128(number);
      return absl::OkStatus();
    }
    case PhysicalType::kFloat64: {
      double number = 0;
      VARVE_RETURN_IF_ERROR(ParseFloat(type, text, &number));
      *value = Datum::Float64(number);
      return absl::OkStatus();
    }
    case PhysicalType::kBytes: {
      std::string_view bytes;
      VARVE_RETURN_IF_ERROR(ParseBytes(type, text, settings, scratch, &bytes));
      *value = Datum::Bytes(bytes);
      return absl::OkStatus();
    }
  }
  return absl::OkStatus();
}

}  // namespace varve::sql
