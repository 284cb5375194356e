#include "maintenance/partition_keys.h"

#include "base/ducklake_type.h"
#include "base/sql_lexer.h"
#include "base/strings.h"
#include "lake/bucket_hash.h"
#include "lake/partition_transform.h"

namespace varve {

std::optional<std::string> PartitionKeySql(std::string_view transform, std::string_view type,
                                           std::string_view value) {
  using Kind = PartitionTransform::Kind;
  const std::optional<PartitionTransform> parsed = PartitionTransform::Parse(transform);
  // DuckDB's date functions round nanoseconds, and the epoch transforms do not.
  if (!parsed.has_value() || (parsed->is_epoch() && type.ends_with("_ns"))) return std::nullopt;
  const auto part = [&](std::string_view name) { return StrCat(name, "(", value, ")"); };
  const std::string years = StrCat("(", part("year"), " - 1970)");
  const std::string days = StrCat("(make_date(", part("year"), ", ", part("month"), ", ",
                                  part("day"), ") - DATE '1970-01-01')");
  switch (parsed->kind) {
    case Kind::kIdentity: return std::string(value);
    case Kind::kYear: return part("year");
    case Kind::kMonth: return part("month");
    case Kind::kDay: return part("day");
    case Kind::kHour: return part("hour");
    case Kind::kEpochYear: return years;
    case Kind::kEpochMonth: return StrCat(years, " * 12 + ", part("month"), " - 1");
    case Kind::kEpochDay: return days;
    case Kind::kEpochHour: return StrCat(days, " * 24 + ", part("hour"));
    case Kind::kBucket: break;
  }
  const std::optional<Type> hashed = OrderedType(type);
  if (!hashed.has_value() || !HasBuckets(*hashed)) return std::nullopt;
  return StrCat("(SELECT any_value(_varve_hash) FROM ", kHashTable,
                " WHERE _varve_type = ", QuoteSqlString(type), " AND _varve_text = ", value,
                "::VARCHAR) % ", parsed->buckets);
}

}  // namespace varve
