#include "sql/values/literal.h"

#include <bit>
#include <cmath>
#include <limits>
#include <optional>

#include "base/coding.h"
#include "base/interval.h"
#include "base/status.h"
#include "base/strings.h"
#include "sql/values/array_text.h"
#include "sql/values/character_value.h"
#include "sql/values/datetime_text.h"
#include "sql/values/interval_text.h"
#include "sql/values/numeric_text.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

bool IsInfinite(int64_t time) {
  return time == kInfinity || time == kMinusInfinity;
}

std::string_view SqlNameOf(Oid type) {
  return FindPgType(type)->sql_name;
}

// --- Numbers -------------------------------------------------------------------------------------

bool IsInteger(Oid type) {
  return type == kInt2Oid || type == kInt4Oid || type == kInt8Oid || type == kOidOid;
}
bool IsFloat(Oid type) {
  return type == kFloat4Oid || type == kFloat8Oid;
}
bool IsNumber(Oid type) {
  return IsInteger(type) || IsFloat(type) || type == kNumericOid;
}

absl::Status IntegerOutOfRange(Oid type) {
  return MakeError(sqlstate::kNumericValueOutOfRange,
                   StrCat(type == kOidOid ? "OID" : SqlNameOf(type), " out of range"));
}

// `from_int4`: an oid takes the bits of an int4.
absl::Status FitInteger(Oid type, bool from_int4, int64_t* value) {
  const auto is_within = [&](int64_t least, int64_t most) {
    return *value >= least && *value <= most;
  };
  bool fits = true;
  switch (type) {
    case kInt2Oid:
      fits = is_within(std::numeric_limits<int16_t>::min(), std::numeric_limits<int16_t>::max());
      break;
    case kInt4Oid:
      fits = is_within(std::numeric_limits<int32_t>::min(), std::numeric_limits<int32_t>::max());
      break;
    case kOidOid:
      if (from_int4) {
        *value = static_cast<uint32_t>(*value);
      }
      fits = is_within(0, std::numeric_limits<uint32_t>::max());
      break;
    default: break;
  }
  return fits ? absl::OkStatus() : IntegerOutOfRange(type);
}

absl::Status IntegerOfNumeric(std::string_view text, Oid to, int64_t* value) {
  if (text == "NaN" || text.ends_with("Infinity")) {
    return MakeError(
        sqlstate::kFeatureNotSupported,
        StrCat("cannot convert ", text == "NaN" ? "NaN" : "infinity", " to ", SqlNameOf(to)));
  }
  std::string rounded(text);
  RoundNumeric(&rounded);
  const std::optional<int64_t> number = ParseNumber<int64_t>(rounded);
  if (!number.has_value()) {
    return IntegerOutOfRange(to);
  }
  *value = *number;
  return absl::OkStatus();
}

absl::Status ConvertNumber(Oid from, const Datum& value, Oid to, const FormatSettings& settings,
                           std::string* scratch, Datum* result) {
  if (to == kNumericOid) {
    std::string text = IsFloat(from) ? NumericOfFloat(value.float64_value(), from == kFloat4Oid)
                                     : StrCat(value.int64_value());
    *scratch = std::move(text);
    *result = Datum::Bytes(*scratch);
    return absl::OkStatus();
  }
  if (IsInteger(to)) {
    int64_t number = 0;
    if (IsInteger(from)) {
      number = value.int64_value();
    } else if (from == kNumericOid) {
      VARVE_RETURN_IF_ERROR(IntegerOfNumeric(value.bytes(), to, &number));
    } else {
      constexpr double kEnd = 9223372036854775808.0;  // of int64
      const double rounded = std::nearbyint(value.float64_value());
      if (!(rounded >= -kEnd && rounded < kEnd)) {
        return IntegerOutOfRange(to);
      }
      number = static_cast<int64_t>(rounded);
    }
    VARVE_RETURN_IF_ERROR(FitInteger(to, from == kInt4Oid || from == kInt2Oid, &number));
    *result = Datum::Int64(number);
    return absl::OkStatus();
  }
  if (from == kNumericOid) {
    return ParseValueText({.oid = to}, value.bytes(), settings, scratch, result);
  }
  double number =
      IsInteger(from) ? static_cast<double>(value.int64_value()) : value.float64_value();
  if (to == kFloat4Oid) {
    const auto narrow =
        IsInteger(from) ? static_cast<float>(value.int64_value()) : static_cast<float>(number);
    if ((std::isinf(narrow) && !std::isinf(number)) || (narrow == 0 && number != 0)) {
      return MakeError(
          sqlstate::kNumericValueOutOfRange,
          StrCat("value out of range: ", std::isinf(narrow) ? "overflow" : "underflow"));
    }
    number = narrow;
  }
  *result = Datum::Float64(number);
  return absl::OkStatus();
}

// --- Dates and times -----------------------------------------------------------------------------

bool IsDateOrTimestamp(Oid type) {
  return type == kDateOid || type == kTimestampOid || type == kTimestampTzOid;
}

// Between dates and timestamps, and from them to times of day.
absl::Status ConvertTimestamp(Oid from, int64_t value, Oid to, const TimeZone& zone,
                              std::string* scratch, Datum* result) {
  int64_t local = value;  // microseconds on the session's clocks
  if (from == kDateOid && !IsInfinite(value)) {
    if (value > kEndOfPgTimestamps / kMicrosPerDay) {
      return MakeError(sqlstate::kDatetimeFieldOverflow, "date out of range for timestamp");
    }
    local = value * kMicrosPerDay;
  } else if (from == kTimestampTzOid && !IsInfinite(value)) {
    local += zone.OffsetAt(value) * kMicrosPerSecond;
  }
  const int64_t day = FloorDivide(local, kMicrosPerDay);
  switch (to) {
    case kDateOid: *result = Datum::Int64(IsInfinite(local) ? local : day); return absl::OkStatus();
    case kTimestampOid: *result = Datum::Int64(local); return absl::OkStatus();
    case kTimestampTzOid:
      *result = Datum::Int64(
          IsInfinite(local) ? local : local - zone.OffsetOfLocal(local) * kMicrosPerSecond);
      return absl::OkStatus();
    default: break;
  }
  if (IsInfinite(local)) {
    *result = Datum::Null();
    return absl::OkStatus();
  }
  const int64_t time = local - day * kMicrosPerDay;
  if (to == kTimeOid) {
    *result = Datum::Int64(time);
    return absl::OkStatus();
  }
  scratch->clear();
  AppendPgTimeTz({.micros = time, .seconds_east = zone.OffsetAt(value)}, scratch);
  *result = Datum::Bytes(*scratch);
  return absl::OkStatus();
}

// --- Everything else -----------------------------------------------------------------------------

// The text that a cast to text gives, which is not always that of the output function.
void AppendCastText(const PgType& from, const Datum& value, const FormatSettings& settings,
                    std::string* out) {
  if (from.oid == kBoolOid) {
    out->append(value.bool_value() ? "true" : "false");
    return;
  }
  AppendValueText(from, value, settings, out);
  if (from.oid == kBpcharOid) {
    out->resize(out->find_last_not_of(' ') + 1);
  } else if (from.oid == kInetOid && out->find('/') == std::string::npos) {
    out->append(out->find(':') == std::string::npos ? "/32" : "/128");
  }
}

absl::Status ConvertArray(const PgType& from, std::string_view text, const PgType& to,
                          CastContext context, const FormatSettings& settings,
                          std::string* scratch) {
  const PgType element{.oid = FindPgType(from.oid)->element};
  const PgType to_element{.oid = FindPgType(to.oid)->element, .modifier = to.modifier};
  ArrayValue array;
  VARVE_RETURN_IF_ERROR(ParseArray(text, &array));
  std::string read;
  std::string converted;
  for (std::optional<std::string>& value : array.elements) {
    if (!value.has_value()) {
      continue;
    }
    Datum datum;
    VARVE_RETURN_IF_ERROR(ParseValueText(element, *value, settings, &read, &datum));
    VARVE_RETURN_IF_ERROR(
        ConvertValue(element, datum, to_element, context, settings, &converted, &datum));
    std::string printed;
    AppendValueText(to_element, datum, settings, &printed);
    value = std::move(printed);
  }
  std::string result;
  AppendArray(array, &result);
  *scratch = std::move(result);
  return absl::OkStatus();
}

// To the type without its modifier.
absl::Status ConvertType(const PgType& from, const Datum& value, Oid to, CastContext context,
                         const FormatSettings& settings, std::string* scratch, Datum* result) {
  if (from.oid == to) {
    *result = value;
    return absl::OkStatus();
  }
  if (from.oid == kUnknownOid || from.oid == kNoType) {
    return ParseValueText({.oid = to}, value.bytes(), settings, scratch, result);
  }
  if (IsNumber(from.oid) && IsNumber(to)) {
    return ConvertNumber(from.oid, value, to, settings, scratch, result);
  }
  if (from.oid == kInt4Oid && to == kBoolOid) {
    *result = Datum::Bool(value.int64_value() != 0);
    return absl::OkStatus();
  }
  if (from.oid == kBoolOid && to == kInt4Oid) {
    *result = Datum::Int64(value.bool_value() ? 1 : 0);
    return absl::OkStatus();
  }
  if (from.oid == kCharOid && to == kInt4Oid) {
    const std::string_view byte = value.bytes();
    *result = Datum::Int64(byte.empty() ? 0 : static_cast<int8_t>(byte.front()));
    return absl::OkStatus();
  }
  if (from.oid == kInt4Oid && to == kCharOid) {
    const int64_t number = value.int64_value();
    if (number < std::numeric_limits<int8_t>::min() ||
        number > std::numeric_limits<int8_t>::max()) {
      return MakeError(sqlstate::kNumericValueOutOfRange, "\"char\" out of range");
    }
    scratch->assign(number == 0 ? 0 : 1, static_cast<char>(number));
    *result = Datum::Bytes(*scratch);
    return absl::OkStatus();
  }
  if ((from.oid == kInt2VectorOid && to == kInt2ArrayOid) ||
      (from.oid == kOidVectorOid && to == kOidArrayOid)) {  // "1 2" as "{1,2}"
    *scratch = StrCat("{", value.bytes(), "}");
    std::replace(scratch->begin(), scratch->end(), ' ', ',');
    *result = Datum::Bytes(*scratch);
    return absl::OkStatus();
  }
  if (IsObjectNameType(from.oid) != IsObjectNameType(to) &&
      (IsInteger(from.oid) || IsInteger(to))) {  // their binary form is the oid
    std::string oid;
    if (IsInteger(from.oid)) {
      int64_t number = value.int64_value();
      VARVE_RETURN_IF_ERROR(FitInteger(kOidOid, from.oid != kInt8Oid, &number));
      PutBigEndian<uint32_t>(&oid, static_cast<uint32_t>(number));
      return ParseValueBinary({.oid = to}, oid, settings, scratch, result);
    }
    AppendValueBinary(from, value, settings, &oid);
    *result = Datum::Int64(LoadBigEndian<uint32_t>(oid.data()));
    return absl::OkStatus();
  }
  if (IsDateOrTimestamp(from.oid) &&
      (IsDateOrTimestamp(to) || to == kTimeOid || to == kTimeTzOid)) {
    return ConvertTimestamp(from.oid, value.int64_value(), to, settings.time_zone, scratch, result);
  }
  if (from.oid == kTimeOid && to == kIntervalOid) {
    *result = Datum::Int128(PackInterval({.micros = value.int64_value()}));
    return absl::OkStatus();
  }
  if (from.oid == kIntervalOid && to == kTimeOid) {
    const int64_t micros = UnpackInterval(value.int128_value()).micros;
    *result = Datum::Int64(micros - FloorDivide(micros, kMicrosPerDay) * kMicrosPerDay);
    return absl::OkStatus();
  }
  if (FindPgType(from.oid)->is_array() && FindPgType(to)->is_array()) {
    VARVE_RETURN_IF_ERROR(
        ConvertArray(from, value.bytes(), {.oid = to}, context, settings, scratch));
    *result = Datum::Bytes(*scratch);
    return absl::OkStatus();
  }
  std::string text;
  AppendCastText(from, value, settings, &text);
  if (IsCharacterType(to) && to != kCharOid) {
    *scratch = std::move(text);
    *result = Datum::Bytes(*scratch);
    return absl::OkStatus();
  }
  // A text may be read in place, so it must outlive this function.
  std::string parsed;
  VARVE_RETURN_IF_ERROR(ParseValueText({.oid = to}, text, settings, &parsed, result));
  if (!result->is_null() && result->physical() == PhysicalType::kBytes) {
    *scratch = result->bytes();
    *result = Datum::Bytes(*scratch);
  }
  return absl::OkStatus();
}

// Makes a value of the type without modifier one with it.
absl::Status ApplyModifier(const PgType& type, CastContext context, const FormatSettings& settings,
                           std::string* scratch, Datum* value) {
  switch (type.oid) {
    case kVarcharOid:
    case kBpcharOid:
    case kNameOid:
    case kCharOid: {
      std::string_view text = value->bytes();
      VARVE_RETURN_IF_ERROR(
          FitCharacters(type, context == CastContext::kExplicit ? TooLong::kCut : TooLong::kError,
                        scratch, &text));
      *value = Datum::Bytes(text);
      return absl::OkStatus();
    }
    default: break;
  }
  if (type.modifier < 0) {
    return absl::OkStatus();
  }
  switch (type.oid) {
    case kNumericOid: {
      std::string text(value->bytes());
      VARVE_RETURN_IF_ERROR(FitNumeric(type, &text));
      *scratch = std::move(text);
      *value = Datum::Bytes(*scratch);
      return absl::OkStatus();
    }
    case kTimeOid:
    case kTimestampOid:
    case kTimestampTzOid:
      *value = Datum::Int64(RoundSeconds(type, value->int64_value()));
      return absl::OkStatus();
    case kIntervalOid: {
      Interval interval = UnpackInterval(value->int128_value());
      FitInterval(type, &interval);
      *value = Datum::Int128(PackInterval(interval));
      return absl::OkStatus();
    }
    default: break;
  }
  if (FindPgType(type.oid)->is_array()) {
    VARVE_RETURN_IF_ERROR(ConvertArray({.oid = type.oid}, std::string(value->bytes()), type,
                                       context, settings, scratch));
    *value = Datum::Bytes(*scratch);
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status ConvertValue(const PgType& from, const Datum& value, const PgType& to,
                          CastContext context, const FormatSettings& settings, std::string* scratch,
                          Datum* result) {
  if (value.is_null() || (from == to && to.modifier < 0)) {
    *result = value;
    return absl::OkStatus();
  }
  if (!HasCast(from.oid, to.oid, context)) {
    return MakeError(sqlstate::kCannotCoerce,
                     StrCat("cannot cast type ", FormatType({.oid = from.oid}), " to ",
                            FormatType({.oid = to.oid})));
  }
  Datum converted;
  VARVE_RETURN_IF_ERROR(ConvertType(from, value, to.oid, context, settings, scratch, &converted));
  if (!converted.is_null()) {
    VARVE_RETURN_IF_ERROR(ApplyModifier(to, context, settings, scratch, &converted));
  }
  *result = converted;
  return absl::OkStatus();
}

absl::Status ConvertColumn(const PgType& from, const ColumnVector& values, const PgType& to,
                           CastContext context, const FormatSettings& settings,
                           ColumnVector* result) {
  if (from == to) {
    result->AppendRange(values, 0, values.size());
    return absl::OkStatus();
  }
  std::string scratch;
  Datum converted;
  for (size_t row = 0; row < values.size(); ++row) {
    VARVE_RETURN_IF_ERROR(
        ConvertValue(from, values.at(row), to, context, settings, &scratch, &converted));
    result->Append(converted);
  }
  return absl::OkStatus();
}

}  // namespace varve::sql
