// The types that PostgreSQL's clients know, and how their values sit in memory.
//
// A value of a result is a Datum, as everywhere; what it means is said by the type's oid. Types
// that the catalog has too keep its representation (base/type.h): bool; int2, int4, int8, oid, xid
// and cid as int64; float4 and float8; date, time, timestamp and timestamptz with their infinities;
// interval; uuid; bytea as its bytes. A tid is the int64 block << 16 | offset. Everything else is
// the text that PostgreSQL prints: numeric ("12.50", "NaN"), json, arrays ("{1,2}"), name,
// regclass, texts themselves.
//
// The facts (oids, names, lengths, categories, functions) are those of pg_type in PostgreSQL 15.
//
// Thread-safety: values and free functions.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/schema.h"
#include "base/type.h"

namespace varve::sql {

using Oid = uint32_t;

// The oids of PostgreSQL's own types (pg_type.dat of PostgreSQL 15); arrays have oids of their own.
enum TypeOid : Oid {
  kNoType = 0,
  kBoolOid = 16,
  kByteaOid = 17,
  kCharOid = 18,  // "char", one byte
  kNameOid = 19,
  kInt8Oid = 20,
  kInt2Oid = 21,
  kInt2VectorOid = 22,
  kInt4Oid = 23,
  kRegprocOid = 24,
  kTextOid = 25,
  kOidOid = 26,
  kTidOid = 27,
  kXidOid = 28,
  kCidOid = 29,
  kOidVectorOid = 30,
  kJsonOid = 114,
  kPgNodeTreeOid = 194,
  kFloat4Oid = 700,
  kFloat8Oid = 701,
  kUnknownOid = 705,
  kInetOid = 869,
  kAclItemOid = 1033,
  kAclItemArrayOid = 1034,
  kBpcharOid = 1042,
  kVarcharOid = 1043,
  kDateOid = 1082,
  kTimeOid = 1083,
  kTimestampOid = 1114,
  kTimestampTzOid = 1184,
  kIntervalOid = 1186,
  kTimeTzOid = 1266,
  kNumericOid = 1700,
  kRegprocedureOid = 2202,
  kRegoperOid = 2203,
  kRegoperatorOid = 2204,
  kRegclassOid = 2205,
  kRegtypeOid = 2206,
  kRecordOid = 2249,
  kCstringOid = 2275,
  kAnyOid = 2276,
  kAnyArrayOid = 2277,
  kVoidOid = 2278,
  kTriggerOid = 2279,
  kInternalOid = 2281,
  kAnyElementOid = 2283,
  kUuidOid = 2950,
  kJsonbOid = 3802,
  kRegnamespaceOid = 4089,
  kRegroleOid = 4096,
  kBoolArrayOid = 1000,
  kByteaArrayOid = 1001,
  kCharArrayOid = 1002,
  kNameArrayOid = 1003,
  kInt2ArrayOid = 1005,
  kInt4ArrayOid = 1007,
  kTextArrayOid = 1009,
  kVarcharArrayOid = 1015,
  kInt8ArrayOid = 1016,
  kFloat4ArrayOid = 1021,
  kFloat8ArrayOid = 1022,
  kOidArrayOid = 1028,
  kTimestampArrayOid = 1115,
  kDateArrayOid = 1182,
  kTimestampTzArrayOid = 1185,
  kNumericArrayOid = 1231,
  kUuidArrayOid = 2951,
};

struct PgType {
  Oid oid = kTextOid;
  // What the type was declared with, as pg_attribute.atttypmod has it: 4 + n for varchar(n),
  // 4 + (precision << 16 | scale) for numeric. -1: nothing.
  int32_t modifier = -1;

  friend bool operator==(const PgType&, const PgType&) = default;
};

// What is known of a type besides its oid.
struct PgTypeInfo {
  Oid oid = kNoType;
  std::string_view name;      // pg_type.typname: "int8"
  std::string_view sql_name;  // as format_type says it: "bigint"
  int16_t length = -1;        // pg_type.typlen: -1 for what varies, -2 for C strings
  PhysicalType physical = PhysicalType::kBytes;  // of its Datum
  // The catalog's type of the same representation; nullopt: there is none, the Datum is the text
  // that PostgreSQL prints (of a tid, see above).
  std::optional<Type> value_type;
  Oid element = kNoType;  // of an array
  Oid array = kNoType;    // the type of arrays of this
  char category = 'U';    // pg_type.typcategory
  char kind = 'b';        // pg_type.typtype: b a base type, p a pseudo-type
  // What the names of its functions begin with: "int8" for int8in, int8out, int8recv and int8send.
  std::string_view functions;

  // int2vector and oidvector, which have elements too, print without braces.
  bool is_array() const { return name.starts_with('_'); }
};

// All types known here, by oid.
std::span<const PgTypeInfo> PgTypes();
// nullptr: no such type here.
const PgTypeInfo* FindPgType(Oid oid);
// By typname or, where no typname is meant, by SQL spelling, case-insensitively: "int8", "bigint",
// "character varying", "_text", "text[]". So "char" is the type of one byte, as it is in syntax
// trees and between double quotes; ParsePgType reads it as SQL does.
const PgTypeInfo* FindPgType(std::string_view name);

// Requires of both: FindPgType(type.oid) knows it.
PhysicalType PhysicalOf(const PgType& type);
// "character varying(10)", "numeric(12,2)", "bigint".
std::string FormatType(const PgType& type);

// A type as SQL spells it, with its modifiers: the inverse of FormatType, and "varchar(10)",
// "pg_catalog.int4", "timestamp(3) with time zone", "decimal(12,2)[]". Errors: 42704, and those of
// ModifierOf.
absl::StatusOr<PgType> ParsePgType(std::string_view declaration);
// The modifier for what stands in parentheses behind a type's name; as in syntax trees, an interval
// has its fields before the precision. None: -1. Errors: 22023, 42601.
absl::StatusOr<int32_t> ModifierOf(Oid type, std::span<const int32_t> arguments);
// The limits that a modifier sets; nullopt: none. Characters of varchar and bpchar:
std::optional<int32_t> MaxCharacters(const PgType& type);
// Digits of a numeric, all of them and those behind the point (negative: rounded before it).
struct NumericLimits {
  int32_t precision = 0;
  int32_t scale = 0;
};
std::optional<NumericLimits> LimitsOfNumeric(const PgType& type);
// Digits of a second's fraction that times, timestamps and intervals keep, 0..6.
std::optional<int32_t> SecondDigits(const PgType& type);

// The type under which a catalog column is shown: what PostgreSQL would declare for it. Types that
// PostgreSQL has not (unsigned, nested ones) are shown as texts.
PgType PgTypeOf(const ColumnSchema& column);
// … a user's column in a table of inlined rows, for which DuckLake's clients expect the storage
// types they declare themselves: texts as bytea, dates and timestamps as varchar. `holds_text`: the
// lake knows the column as varchar or json (lake/codec/inlined_value.h).
PgType PgTypeOfInlined(const ColumnSchema& column, bool holds_text);

}  // namespace varve::sql
