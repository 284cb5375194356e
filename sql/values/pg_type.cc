#include "sql/values/pg_type.h"

#include <algorithm>
#include <array>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_split.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/codec/inlined_value.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// Modifiers of types of variable length count the four bytes of the length before it.
constexpr int32_t kHeaderBytes = 4;
constexpr int32_t kMaxCharacters = 10'485'760;
constexpr int32_t kMaxNumericDigits = 1000;
constexpr int32_t kMaxSecondDigits = 6;

// An interval's modifier: the fields it keeps << 16 | digits of the fraction.
constexpr int32_t kAllFields = 0x7fff;
constexpr int32_t kAnyPrecision = 0xffff;

// Bits of the fields of an interval, and how a declaration names their sets.
constexpr int32_t kMonthBit = 1 << 1;
constexpr int32_t kYearBit = 1 << 2;
constexpr int32_t kDayBit = 1 << 3;
constexpr int32_t kHourBit = 1 << 10;
constexpr int32_t kMinuteBit = 1 << 11;
constexpr int32_t kSecondBit = 1 << 12;
struct IntervalFields {
  int32_t mask;
  std::string_view name;
};
constexpr auto kIntervalFields = std::to_array<IntervalFields>({
    {kAllFields, ""},
    {kYearBit, " year"},
    {kMonthBit, " month"},
    {kDayBit, " day"},
    {kHourBit, " hour"},
    {kMinuteBit, " minute"},
    {kSecondBit, " second"},
    {kYearBit | kMonthBit, " year to month"},
    {kDayBit | kHourBit, " day to hour"},
    {kDayBit | kHourBit | kMinuteBit, " day to minute"},
    {kDayBit | kHourBit | kMinuteBit | kSecondBit, " day to second"},
    {kHourBit | kMinuteBit, " hour to minute"},
    {kHourBit | kMinuteBit | kSecondBit, " hour to second"},
    {kMinuteBit | kSecondBit, " minute to second"},
});

std::string IntervalModifierText(int32_t modifier) {
  const int32_t mask = modifier >> 16 & kAllFields;
  const int32_t precision = modifier & kAnyPrecision;
  std::string text;
  for (const IntervalFields& fields : kIntervalFields) {
    if (fields.mask == mask) {
      text = fields.name;
    }
  }
  return precision == kAnyPrecision ? text : StrCat(text, "(", precision, ")");
}

bool IsTimeOfDayOrTimestamp(Oid type) {
  return type == kTimeOid || type == kTimeTzOid || type == kTimestampOid || type == kTimestampTzOid;
}

absl::Status InvalidModifier(std::string message) {
  return MakeError(sqlstate::kInvalidParameterValue, std::move(message));
}

absl::StatusOr<int32_t> CharacterModifier(std::string_view type, std::span<const int32_t> args) {
  if (args.size() != 1) {
    return InvalidModifier("invalid type modifier");
  }
  if (args[0] < 1) {
    return InvalidModifier(StrCat("length for type ", type, " must be at least 1"));
  }
  if (args[0] > kMaxCharacters) {
    return InvalidModifier(StrCat("length for type ", type, " cannot exceed ", kMaxCharacters));
  }
  return args[0] + kHeaderBytes;
}

absl::StatusOr<int32_t> NumericModifier(std::span<const int32_t> args) {
  if (args.size() > 2) {
    return InvalidModifier("invalid NUMERIC type modifier");
  }
  const int32_t precision = args[0];
  const int32_t scale = args.size() == 2 ? args[1] : 0;
  if (precision < 1 || precision > kMaxNumericDigits) {
    return InvalidModifier(
        StrCat("NUMERIC precision ", precision, " must be between 1 and ", kMaxNumericDigits));
  }
  if (scale < -kMaxNumericDigits || scale > kMaxNumericDigits) {
    return InvalidModifier(StrCat("NUMERIC scale ", scale, " must be between -", kMaxNumericDigits,
                                  " and ", kMaxNumericDigits));
  }
  return (precision << 16 | (scale & 0x7ff)) + kHeaderBytes;
}

// PostgreSQL warns of more digits than it keeps, and keeps those.
absl::StatusOr<int32_t> SecondDigitsModifier(Oid type, std::span<const int32_t> args) {
  if (args.size() != 1) {
    return InvalidModifier("invalid type modifier");
  }
  if (args[0] < 0) {
    const bool is_timestamp = type == kTimestampOid || type == kTimestampTzOid;
    const bool with_zone = type == kTimeTzOid || type == kTimestampTzOid;
    return InvalidModifier(StrCat(is_timestamp ? "TIMESTAMP(" : "TIME(", args[0], ")",
                                  with_zone ? " WITH TIME ZONE" : "",
                                  " precision must not be negative"));
  }
  return std::min(args[0], kMaxSecondDigits);
}

absl::StatusOr<int32_t> IntervalModifier(std::span<const int32_t> args) {
  if (args.size() > 2) {
    return InvalidModifier("invalid INTERVAL type modifier");
  }
  if (std::none_of(kIntervalFields.begin(), kIntervalFields.end(),
                   [&](const IntervalFields& fields) { return fields.mask == args[0]; })) {
    return InvalidModifier("invalid INTERVAL type modifier");
  }
  if (args.size() == 1) {
    return args[0] == kAllFields ? -1 : args[0] << 16 | kAnyPrecision;
  }
  if (args[1] < 0) {
    return InvalidModifier(StrCat("INTERVAL(", args[1], ") precision must not be negative"));
  }
  return args[0] << 16 | std::min(args[1], kMaxSecondDigits);
}

// A declaration taken apart: "Timestamp (6)  WITH time zone[]" is "timestamp with time zone", {6}
// and an array.
struct Declaration {
  std::string name;
  std::vector<int32_t> arguments;
  bool is_array = false;
};

std::optional<Declaration> TakeTypeApart(std::string_view text) {
  Declaration result;
  std::string name(text);
  std::replace_if(
      name.begin(), name.end(),
      [](char c) { return absl::ascii_isspace(static_cast<unsigned char>(c)); }, ' ');
  absl::StripTrailingAsciiWhitespace(&name);
  while (name.ends_with(']')) {  // integer[3][] is integer[] as well
    const size_t open = name.rfind('[');
    if (open == std::string::npos) {
      return std::nullopt;
    }
    result.is_array = true;
    name.resize(open);
  }
  if (const size_t open = name.find('('); open != std::string::npos) {
    const size_t close = name.find(')', open);
    if (close == std::string::npos) {
      return std::nullopt;
    }
    for (const absl::string_view part :
         absl::StrSplit(ToAbsl(std::string_view(name).substr(open + 1, close - open - 1)), ',')) {
      const std::optional<int32_t> argument =
          ParseNumber<int32_t>(FromAbsl(absl::StripAsciiWhitespace(part)));
      if (!argument.has_value()) {
        return std::nullopt;
      }
      result.arguments.push_back(*argument);
    }
    name = StrCat(name.substr(0, open), " ", name.substr(close + 1));
  }
  absl::RemoveExtraAsciiWhitespace(&name);
  result.name = AsciiStrToLower(name);
  constexpr std::string_view kSystemSchema = "pg_catalog.";
  if (result.name.starts_with(kSystemSchema)) {
    result.name.erase(0, kSystemSchema.size());
  }
  return result;
}

// What a name alone means in SQL; settles the arguments that are part of the name.
const PgTypeInfo* FindDeclared(Declaration* declaration) {
  std::vector<int32_t>& arguments = declaration->arguments;
  std::string_view name = declaration->name;
  if (name == "char" || name == "character") {
    if (arguments.empty()) {
      arguments.push_back(1);
    }
    return FindPgType(kBpcharOid);
  }
  if (name == "float" && arguments.size() == 1) {  // binary digits
    const bool fits_real = arguments[0] <= 24;
    arguments.clear();
    return FindPgType(fits_real ? kFloat4Oid : kFloat8Oid);
  }
  if (name.size() > 2 && name.front() == '"' && name.back() == '"') {
    name = name.substr(1, name.size() - 2);
  }
  constexpr std::string_view kInterval = "interval";
  for (const IntervalFields& fields : kIntervalFields) {
    // "interval" alone has no modifier.
    if (name.starts_with(kInterval) && name.substr(kInterval.size()) == fields.name &&
        (!fields.name.empty() || !arguments.empty())) {
      arguments.insert(arguments.begin(), fields.mask);
      return FindPgType(kIntervalOid);
    }
  }
  return FindPgType(name);
}

// ParsePgType for the types of stored columns, which every statement asks for again.
std::optional<PgType> ParseColumnType(const std::string& declaration) {
  constexpr size_t kMostKept = 256;
  thread_local absl::flat_hash_map<std::string, std::optional<PgType>> kept;
  if (const auto found = kept.find(declaration); found != kept.end()) return found->second;
  if (kept.size() == kMostKept) kept.clear();
  const absl::StatusOr<PgType> type = ParsePgType(declaration);
  return kept[declaration] = type.ok() ? std::optional(*type) : std::nullopt;
}

PgType TypeOfStorage(const std::string& declaration) {
  return ParseColumnType(declaration).value_or(PgType{.oid = kVarcharOid});
}

}  // namespace

PhysicalType PhysicalOf(const PgType& type) {
  return FindPgType(type.oid)->physical;
}

std::string FormatType(const PgType& type) {
  const PgTypeInfo& info = *FindPgType(type.oid);
  if (info.is_array()) {
    return StrCat(FormatType({.oid = info.element, .modifier = type.modifier}), "[]");
  }
  if (type.modifier < 0) {
    return std::string(type.oid == kBpcharOid ? info.name : info.sql_name);
  }
  if (const auto characters = MaxCharacters(type); characters.has_value()) {
    return StrCat(info.sql_name, "(", *characters, ")");
  }
  if (const auto limits = LimitsOfNumeric(type); limits.has_value()) {
    return StrCat("numeric(", limits->precision, ",", limits->scale, ")");
  }
  if (type.oid == kIntervalOid) {
    return StrCat("interval", IntervalModifierText(type.modifier));
  }
  if (IsTimeOfDayOrTimestamp(type.oid)) {  // "timestamp(3) with time zone"
    const size_t first_word = info.sql_name.find(' ');
    return StrCat(info.sql_name.substr(0, first_word), "(", type.modifier, ")",
                  info.sql_name.substr(first_word));
  }
  return std::string(info.sql_name);
}

absl::StatusOr<PgType> ParsePgType(std::string_view declaration) {
  std::optional<Declaration> parts = TakeTypeApart(declaration);
  const PgTypeInfo* type = parts.has_value() ? FindDeclared(&*parts) : nullptr;
  if (type == nullptr || (parts->is_array && type->array == kNoType)) {
    return MakeError(sqlstate::kUndefinedObject,
                     StrCat("type \"", declaration, "\" does not exist"));
  }
  VARVE_ASSIGN_OR_RETURN(const int32_t modifier, ModifierOf(type->oid, parts->arguments));
  return PgType{.oid = parts->is_array ? type->array : type->oid, .modifier = modifier};
}

absl::StatusOr<int32_t> ModifierOf(Oid type, std::span<const int32_t> arguments) {
  if (arguments.empty()) {
    return -1;
  }
  const PgTypeInfo* info = FindPgType(type);
  if (info != nullptr && info->is_array()) {
    return ModifierOf(info->element, arguments);
  }
  switch (type) {
    case kVarcharOid: return CharacterModifier("varchar", arguments);
    case kBpcharOid: return CharacterModifier("char", arguments);
    case kNumericOid: return NumericModifier(arguments);
    case kTimeOid:
    case kTimeTzOid:
    case kTimestampOid:
    case kTimestampTzOid: return SecondDigitsModifier(type, arguments);
    case kIntervalOid: return IntervalModifier(arguments);
    default:
      return MakeError(sqlstate::kSyntaxError,
                       StrCat("type modifier is not allowed for type \"",
                              info != nullptr ? info->name : "unknown", "\""));
  }
}

std::optional<int32_t> MaxCharacters(const PgType& type) {
  if ((type.oid != kVarcharOid && type.oid != kBpcharOid) || type.modifier < kHeaderBytes) {
    return std::nullopt;
  }
  return type.modifier - kHeaderBytes;
}

std::optional<NumericLimits> LimitsOfNumeric(const PgType& type) {
  if (type.oid != kNumericOid || type.modifier < kHeaderBytes) {
    return std::nullopt;
  }
  const int32_t packed = type.modifier - kHeaderBytes;
  // The scale has eleven bits, the highest of which is its sign.
  return NumericLimits{.precision = packed >> 16 & 0xffff,
                       .scale = ((packed & 0x7ff) ^ 0x400) - 0x400};
}

std::optional<int32_t> SecondDigits(const PgType& type) {
  if (type.modifier < 0) {
    return std::nullopt;
  }
  if (type.oid == kIntervalOid) {
    const int32_t precision = type.modifier & kAnyPrecision;
    return precision == kAnyPrecision ? std::nullopt : std::optional<int32_t>(precision);
  }
  return IsTimeOfDayOrTimestamp(type.oid) ? std::optional<int32_t>(type.modifier) : std::nullopt;
}

PgType PgTypeOf(const ColumnSchema& column) {
  if (!column.declared_type.empty()) {
    const std::optional<PgType> declared = ParseColumnType(column.declared_type);
    // An array's text may be that of DuckDB, "[1, 2]", which is none of PostgreSQL's arrays.
    if (declared.has_value() && FindPgType(declared->oid)->element == kNoType &&
        PhysicalOf(*declared) == column.type.physical()) {
      return *declared;
    }
  }
  return TypeOfStorage(PostgresTypeOf(column.type, column.declared_type));
}

PgType PgTypeOfInlined(const ColumnSchema& column, bool holds_text) {
  return TypeOfStorage(PostgresTypeOfInlined(column.type, column.declared_type, holds_text));
}

}  // namespace varve::sql
