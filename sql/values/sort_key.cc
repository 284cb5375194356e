#include "sql/values/sort_key.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <cmath>
#include <cstdint>
#include <iterator>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "base/coding.h"
#include "base/interval.h"
#include "base/key_codec.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/temporal.h"
#include "sql/values/inet_value.h"
#include "sql/values/json_text.h"

namespace varve::sql {
namespace {

// A byte for sign or infinity, then the place of the first digit, then the digits.
std::string SortKeyOfNumeric(std::string_view text) {
  if (text == "-Infinity") return "\x01";
  if (text == "Infinity") return "\x05";
  if (text == "NaN") return "\x06";
  const bool is_negative = text.starts_with('-');
  std::string digits(text.substr(is_negative ? 1 : 0));
  const size_t point = std::min(digits.find('.'), digits.size());
  digits.erase(point, 1);
  const size_t first = digits.find_first_not_of('0');
  if (first == std::string::npos) return "\x03";
  std::string key;
  PutBigEndian(&key, static_cast<uint32_t>((size_t{1} << 30) + point - first));
  key.append(digits, first, digits.find_last_not_of('0') + 1 - first);
  if (!is_negative) return "\x04" + key;
  key.push_back('\0');  // so that longer numbers come first too
  for (char& byte : key) byte = static_cast<char>(~byte);
  return "\x02" + key;
}

// By type; arrays and objects then by their size, and then member by member.
absl::StatusOr<std::string> SortKeyOfJsonb(std::string_view text) {
  if (text == "[]") return std::string();  // before all scalars, but only at the top
  constexpr auto kTypesInOrder =
      std::to_array<std::string_view>({"null", "string", "number", "boolean", "array", "object"});
  std::string key;
  std::vector<JsonParts::Member> pending = {{.value = text}};
  while (!pending.empty()) {
    const JsonParts::Member member = std::move(pending.back());
    pending.pop_back();
    VARVE_ASSIGN_OR_RETURN(JsonParts parts, SplitJson(member.value));
    AppendKey(Datum::Bytes(member.key), &key);
    key.push_back(
        static_cast<char>(std::ranges::find(kTypesInOrder, parts.type) - kTypesInOrder.begin()));
    if (parts.type == "array" || parts.type == "object") {
      PutBigEndian(&key, static_cast<uint32_t>(parts.members.size()));
      std::move(parts.members.rbegin(), parts.members.rend(), std::back_inserter(pending));
    } else {
      const std::string scalar = parts.type == "number"   ? SortKeyOfNumeric(member.value)
                                 : parts.type == "string" ? parts.string
                                                          : std::string(member.value);
      AppendKey(Datum::Bytes(scalar), &key);
    }
  }
  return key;
}

// Of hours[:minutes[:seconds]].
int64_t MicrosOfClock(std::string_view text) {
  int64_t micros = 0;
  double unit = 3600e6;
  for (const absl::string_view part : absl::StrSplit(ToAbsl(text), ':')) {
    if (double number = 0; absl::SimpleAtod(part, &number)) micros += std::llround(number * unit);
    unit /= 60;
  }
  return micros;
}

// By the time in UTC, and then from east to west.
std::string SortKeyOfTimeTz(std::string_view text) {
  const size_t sign = std::min(text.find_first_of("+-"), text.size());
  const std::string_view zone = text.substr(sign);
  const int64_t west =
      zone.empty() ? 0 : MicrosOfClock(zone.substr(1)) * (zone.starts_with('+') ? -1 : 1);
  std::string key;
  AppendKey(Datum::Int64(MicrosOfClock(text.substr(0, sign)) + west), &key);
  AppendKey(Datum::Int64(west), &key);
  return key;
}

// By family, network, length of the mask, and address.
std::string SortKeyOfInet(std::string_view text) {
  std::string wire;  // family, length of the mask, two more bytes, address
  AppendInetBinary(text, &wire);
  const std::string address = wire.substr(4);
  std::string key(1, wire[0]);
  int bits = static_cast<unsigned char>(wire[1]);
  for (const char byte : address) {
    key += static_cast<char>(byte & (0xFF00 >> std::clamp(bits, 0, 8)));
    bits -= 8;
  }
  return key + wire[1] + address;
}

}  // namespace

bool HasSortKey(Oid type) {
  return type == kNumericOid || type == kJsonbOid || type == kTimeTzOid || type == kInetOid ||
         type == kBpcharOid;
}

absl::StatusOr<std::string> SortKeyOf(Oid type, std::string_view text) {
  assert(HasSortKey(type));
  if (type == kJsonbOid) return SortKeyOfJsonb(text);
  if (type == kInetOid) return SortKeyOfInet(text);
  if (type == kBpcharOid) return std::string(text.substr(0, text.find_last_not_of(' ') + 1));
  return type == kNumericOid ? SortKeyOfNumeric(text) : SortKeyOfTimeTz(text);
}

bool HasSeveralForms(const PgType& type) {
  switch (type.oid) {
    case kFloat4Oid:
    case kFloat8Oid:
    case kIntervalOid:
    case kJsonbOid: return true;
    case kBpcharOid:
    case kNumericOid: return type.modifier == -1;
    default: return false;
  }
}

void AppendEqualityKey(const PgType& type, const Datum& value, std::string* key) {
  if (value.is_null() || !HasSeveralForms(type)) return AppendKey(value, key);
  switch (value.physical()) {
    case PhysicalType::kFloat64:
      return AppendKey(value.float64_value() == 0 ? Datum::Float64(0) : value, key);
    case PhysicalType::kInt128: {
      constexpr int128_t kDaysPerMonth = 30;
      const Interval span = UnpackInterval(value.int128_value());
      return AppendKey(
          Datum::Int128((span.months * kDaysPerMonth + span.days) * kMicrosPerDay + span.micros),
          key);
    }
    default: break;
  }
  const std::string_view text = value.bytes();
  // An imported column may hold a text that is no value of its type.
  const absl::StatusOr<std::string> sort_key = SortKeyOf(type.oid, text);
  AppendKey(Datum::Bytes(sort_key.ok() ? *sort_key : text), key);
}

}  // namespace varve::sql
