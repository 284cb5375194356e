#include "maintenance/worker/output_statistics.h"

#include <cassert>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "base/ducklake_type.h"
#include "base/status.h"
#include "base/strings.h"

namespace varve {
namespace {

constexpr size_t kLongestBound = 256;  // bytes

// A prefix. That of a text ends with a whole character.
std::string ShortenMinimum(std::string bytes, bool is_text) {
  constexpr uint8_t kTopBits = 0xc0;
  constexpr uint8_t kOfContinuation = 0x80;
  if (bytes.size() <= kLongestBound) return bytes;
  size_t size = kLongestBound;
  while (is_text && (static_cast<uint8_t>(bytes[size]) & kTopBits) == kOfContinuation) --size;
  bytes.resize(size);
  return bytes;
}

// A prefix whose last byte is raised; nullopt: none can be.
std::optional<std::string> ShortenMaximum(std::string bytes, bool is_text) {
  if (bytes.size() <= kLongestBound) return bytes;
  const uint8_t highest = is_text ? INT8_MAX : UINT8_MAX;
  bytes.resize(kLongestBound);
  while (!bytes.empty() && static_cast<uint8_t>(bytes.back()) >= highest) bytes.pop_back();
  if (bytes.empty()) return std::nullopt;
  ++bytes.back();
  return bytes;
}

std::optional<std::string> Spelt(std::optional<std::string> bytes, bool is_text) {
  if (!bytes.has_value()) return std::nullopt;
  if (!is_text) return absl::AsciiStrToUpper(absl::BytesToHexString(*bytes));
  return bytes->find('\0') == std::string::npos ? bytes : std::nullopt;
}

absl::Status AddBounds(DuckDbConnection* duckdb, const std::string& type, const std::string& values,
                       proto::FoldStatistics* statistics) {
  const bool is_text = type != "BLOB";
  const std::string value = type == "BOOLEAN" ? "v::INTEGER"
                            : type == "VARCHAR" || type == "JSON"
                                ? StrCat("left(v::VARCHAR, ", kLongestBound + 1, ")")
                            : type == "BLOB" ? StrCat("v[1:", kLongestBound + 1, "]")
                                             : "v";
  const std::string_view cast = is_text ? "::VARCHAR" : "";
  return duckdb->Query(
      StrCat("SELECT min(", value, ")", cast, ", max(", value, ")", cast, " FROM ", values,
             statistics->has_contains_nan() ? " WHERE NOT isnan(v)" : ""),
      [&](std::span<const SourceValue> row) {
        if (row[0].kind == SourceValue::Kind::kNull) return absl::OkStatus();
        const auto min = Spelt(ShortenMinimum(std::string(row[0].text), is_text), is_text);
        const auto max = Spelt(ShortenMaximum(std::string(row[1].text), is_text), is_text);
        if (min.has_value() && max.has_value()) {
          statistics->set_min(*min);
          statistics->set_max(*max);
        }
        return absl::OkStatus();
      });
}

}  // namespace

absl::Status AddOutputStatistics(DuckDbConnection* duckdb, const std::vector<ParquetField>& columns,
                                 const FileCensus& census, std::set<int64_t> unbounded,
                                 proto::FoldOutput* output) {
  assert(output->data().rows() == census.rows);
  const auto add = [&](const ParquetField& field, const std::string& values) {
    if (unbounded.contains(field.id)) {
      for (const ParquetField& inner : field.fields) unbounded.insert(inner.id);
    }
    const auto counted = census.leaves.find(field.id);
    const std::string& type = field.type;
    if (counted == census.leaves.end() || type.starts_with("GEOMETRY")) return absl::OkStatus();
    const LeafCensus& leaf = counted->second;
    proto::FoldStatistics& statistics = *output->add_statistics();
    statistics.set_column_id(field.id);
    statistics.set_is_float32(type == "FLOAT");
    statistics.set_has_zone(field.has_zone());
    if (type.starts_with("DECIMAL")) {
      statistics.set_decimal_scale(TypeOfColumn(TypeToStore(type)).scale());
    }
    statistics.set_bytes(leaf.stored_bytes);
    statistics.set_values(leaf.values);
    statistics.set_nulls(leaf.nulls);
    if (unbounded.contains(field.id)) return absl::OkStatus();
    if (type == "FLOAT" || type == "DOUBLE") statistics.set_contains_nan(leaf.has_nan);
    if (leaf.values == 0 || type == "INTERVAL" || type == "TIMETZ") return absl::OkStatus();
    return AddBounds(duckdb, type, values, &statistics);
  };
  for (const ParquetField& column : columns) {
    VARVE_RETURN_IF_ERROR(ForEachField(column, output->data_name(), add));
  }
  return absl::OkStatus();
}

}  // namespace varve
