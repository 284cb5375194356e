#include "lake/codec/inlined_value.h"

#include <cassert>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <utility>
#include <vector>

#include "base/ducklake_type.h"
#include "base/identifier.h"
#include "base/interval.h"
#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "lake/codec/nested_spelling.h"
#include "lake/codec/nested_text.h"
#include "lake/codec/variant_encoding.h"

namespace varve {
namespace {

constexpr std::string_view kPostgresText = "character varying";

// `depth` makes the parameter of each nested lambda unique.
std::string ReplaceVariantsAt(int depth, const ColumnTree& column, const std::string& value,
                              absl::FunctionRef<std::string(std::string_view)> replace) {
  if (!column.Contains("variant")) return value;
  if (column.kind == ColumnTree::Kind::kLeaf) return replace(value);
  const std::string item = StrCat("_varve_item", depth);
  if (column.kind == ColumnTree::Kind::kList) {
    return StrCat("list_transform(", value, ", lambda ", item, ": ",
                  ReplaceVariantsAt(depth + 1, column.fields.front(), item, replace), ")");
  }
  const bool is_map = column.kind == ColumnTree::Kind::kMap;
  std::vector<std::string> fields;
  for (const ColumnTree& field : column.fields) {
    const size_t position = fields.size() + 1;
    const std::string part =
        StrCat("struct_extract_at(", is_map ? item : value, ", ", position, ")");
    fields.push_back(StrCat(is_map ? StrCat("part", position) : QuoteSqlName(field.name),
                            " := ", ReplaceVariantsAt(depth + 1, field, part, replace)));
  }
  const std::string packed = StrCat("struct_pack(", StrJoin(fields, ", "), ")");
  return is_map ? StrCat("map_from_entries(list_transform(map_entries(", value, "), lambda ", item,
                         ": ", packed, "))")
                : StrCat("CASE WHEN ", value, " IS NOT NULL THEN ", packed, " END");
}

absl::Status UnreadableVariant(const ColumnTree& column) {
  return absl::FailedPreconditionError(
      StrCat("an inlined value of column ", column.name,
             " has a variant that is not in its binary encoding; run `varve verify`"));
}

}  // namespace

bool IsStringType(std::string_view type) {
  return type == "varchar" || type == "json";
}

bool IsBinaryType(std::string_view type) {
  return type == "blob" || type == "variant";
}

ColumnTree WithVariantsAsBlobs(ColumnTree column) {
  if (column.type == "variant") column.type = "blob";
  for (ColumnTree& field : column.fields) field = WithVariantsAsBlobs(std::move(field));
  return column;
}

bool PreventsInlining(std::string_view type, std::string_view column_name) {
  return type == "variant" || type == "geometry" || type == "time_ns" ||
         column_name.size() > kMaxIdentifierBytes;
}

std::string PostgresTypeOf(const Type& stored, std::string_view declared_type) {
  switch (stored.kind()) {
    case TypeKind::kBoolean: return "boolean";
    case TypeKind::kInt8:
    case TypeKind::kInt16: return "smallint";
    case TypeKind::kInt32:
    case TypeKind::kUInt8:
    case TypeKind::kUInt16: return "integer";
    case TypeKind::kInt64:
    case TypeKind::kUInt32: return "bigint";
    case TypeKind::kFloat32: return "real";
    case TypeKind::kFloat64: return "double precision";
    case TypeKind::kDecimal:
      return StrCat("numeric(", static_cast<int>(stored.precision()), ",",
                    static_cast<int>(stored.scale()), ")");
    case TypeKind::kDate: return "date";
    case TypeKind::kTime: return "time without time zone";
    case TypeKind::kTimestamp: return "timestamp without time zone";
    case TypeKind::kTimestampTz: return "timestamp with time zone";
    case TypeKind::kInterval: return "interval";
    case TypeKind::kJson: return "json";
    case TypeKind::kBlob: return "bytea";
    case TypeKind::kUuid: return "uuid";
    case TypeKind::kText: {
      const bool is_time = EqualsIgnoreCase(declared_type, "time with time zone") ||
                           EqualsIgnoreCase(declared_type, "timetz");
      return is_time ? "time with time zone" : std::string(kPostgresText);
    }
    default: return std::string(kPostgresText);
  }
}

std::string PostgresTypeOfInlined(const Type& stored, std::string_view declared_type,
                                  bool is_string) {
  switch (stored.kind()) {
    case TypeKind::kJson: return "bytea";
    case TypeKind::kVarchar: return is_string ? "bytea" : std::string(kPostgresText);
    // PostgreSQL's own types have a narrower range than DuckDB's.
    case TypeKind::kDate:
    case TypeKind::kTimestamp:
    case TypeKind::kTimestampTz: return std::string(kPostgresText);
    default: return PostgresTypeOf(stored, declared_type);
  }
}

std::string PostgresTypeOfInlined(std::string_view type) {
  if (IsBinaryType(type)) return "bytea";
  if (type == "null") return "integer";
  return PostgresTypeOfInlined(HasBounds(type) ? TypeOfColumn(type) : Type(TypeKind::kText), type,
                               IsStringType(type));
}

std::string TextOfInlined(const Type& stored, const Datum& value) {
  assert(!value.is_null());
  return stored.physical() == PhysicalType::kBytes ? std::string(value.bytes())
                                                   : ToText(stored, value);
}

void AppendExactText(const Type& stored, const Datum& value, std::string* out) {
  assert(!value.is_null());
  if (stored.physical() == PhysicalType::kFloat64 && std::isnan(value.float64_value()) &&
      std::signbit(value.float64_value())) {
    out->push_back('-');
  }
  const size_t start = out->size();
  AppendText(stored, value, out);
  if (stored.kind() != TypeKind::kInterval) return;
  constexpr int64_t kMicrosInHour = 3'600'000'000;
  constexpr int64_t kMostClockHours = 999'999'999;
  const Interval interval = UnpackInterval(value.int128_value());
  const int64_t hours = interval.micros / kMicrosInHour;
  if (out->find('+', start) != std::string::npos || std::abs(hours) > kMostClockHours) {
    out->resize(start);
    StrAppend(out, interval.months, " months ", interval.days, " days ", hours, " hours ",
              interval.micros % kMicrosInHour, " microseconds");
  }
}

absl::StatusOr<std::string> PortableValueOf(const ColumnTree& column, const Type& stored,
                                            const Datum& value) {
  assert(!value.is_null());
  std::string portable;
  if (stored.physical() == PhysicalType::kBytes) {
    portable = value.bytes();
  } else {
    AppendExactText(stored, value, &portable);
  }
  if (column.type == "variant") {
    // The client casts a column of text to BLOB, which undoes DuckDB's escapes.
    std::optional<std::string> bytes = stored.kind() == TypeKind::kBlob
                                           ? std::optional(std::move(portable))
                                           : BytesOfBlobText(portable, BlobText::kEscaped);
    if (!bytes.has_value() || !IsEncodedVariant(*bytes)) return UnreadableVariant(column);
    return *std::move(bytes);
  }
  if (column.Contains("variant") && FindFault(column, portable) != NestedFault::kNone) {
    return UnreadableVariant(column);
  }
  return portable;
}

absl::Status CheckReadableByDuckDb1(const ColumnTree& column, std::string_view portable) {
  if (column.kind == ColumnTree::Kind::kLeaf || !HasBracketThatDuckDb1Misreads(portable)) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      StrCat("DuckDB 1.5 would misread an inlined value of column ", column.name,
             ", because a string in it has an unmatched closing bracket; run "
             "ducklake_flush_inlined_data with DuckDB 2.0 first"));
}

absl::StatusOr<std::string> DecodeInlinedSql(const ColumnTree& column, const std::string& value) {
  VARVE_ASSIGN_OR_RETURN(const std::string type, DuckDbTypeOf(WithVariantsAsBlobs(column)));
  return ReplaceVariantsSql(
      column, StrCat("CAST(", value, " AS ", type, ")"),
      [](std::string_view bytes) { return StrCat("variant_bytes_to_variant(", bytes, ")"); });
}

std::string EncodeInlinedSql(const ColumnTree& column, const std::string& value) {
  const std::string encoded = ReplaceVariantsSql(column, value, [](std::string_view variant) {
    const std::string parts =
        StrCat("(variant_to_parquet_variant(", variant, ")::STRUCT(metadata BLOB, value BLOB))");
    return StrCat("if(", variant, " IS NULL, NULL, ", parts, ".metadata || ", parts, ".value)");
  });
  return IsBinaryType(column.type) ? encoded : StrCat("CAST(", encoded, " AS VARCHAR)");
}

std::string ReplaceVariantsSql(const ColumnTree& column, const std::string& value,
                               absl::FunctionRef<std::string(std::string_view variant)> replace) {
  return ReplaceVariantsAt(0, column, value, replace);
}

}  // namespace varve
