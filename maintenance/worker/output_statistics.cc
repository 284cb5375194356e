#include "maintenance/worker/output_statistics.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "base/ducklake_type.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/utf8.h"

namespace varve {
namespace {

constexpr size_t kLongestBound = 256;  // bytes
// Each query parses the whole footer, and holds pages of all its leaves.
constexpr size_t kLeavesPerQuery = 32;

// A prefix. That of a text ends with a whole character.
std::string ShortenMinimum(std::string bytes, bool is_text) {
  if (bytes.size() <= kLongestBound) return bytes;
  size_t size = kLongestBound;
  while (is_text && IsUtf8Continuation(bytes[size])) --size;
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

struct BoundedLeaf {
  std::string type;
  std::string value;  // an expression
  proto::FoldStatistics* statistics = nullptr;

  bool has_text_bounds() const { return type != "BLOB"; }

  std::string ComparedValue() const {
    if (type == "BOOLEAN") return value + "::INTEGER";
    if (type == "BLOB") return StrCat(value, "[1:", kLongestBound + 1, "]");
    if (type == "VARCHAR" || type == "JSON")
      return StrCat("left(", value, "::VARCHAR, ", kLongestBound + 1, ")");
    return statistics->has_contains_nan()
               ? StrCat("CASE WHEN NOT isnan(", value, ") THEN ", value, " END")
               : value;
  }

  void SetBounds(const SourceValue& least, const SourceValue& greatest) const {
    if (least.kind == SourceValue::Kind::kNull) return;
    const bool is_text = has_text_bounds();
    const auto min = Spelt(ShortenMinimum(std::string(least.text), is_text), is_text);
    const auto max = Spelt(ShortenMaximum(std::string(greatest.text), is_text), is_text);
    if (!min.has_value() || !max.has_value()) return;
    statistics->set_min(*min);
    statistics->set_max(*max);
  }
};

absl::Status AddBounds(DuckDbConnection* duckdb, std::span<const BoundedLeaf> leaves,
                       const std::string& rows) {
  assert(!leaves.empty());
  std::vector<std::string> aggregates;
  for (const BoundedLeaf& leaf : leaves) {
    for (const std::string_view function : {"min(", "max("}) {
      aggregates.push_back(
          StrCat(function, leaf.ComparedValue(), leaf.has_text_bounds() ? ")::VARCHAR" : ")"));
    }
  }
  return duckdb->Query(StrCat("SELECT ", StrJoin(aggregates, ", "), " FROM ", rows),
                       [&](std::span<const SourceValue> row) {
                         for (size_t i = 0; i < leaves.size(); ++i)
                           leaves[i].SetBounds(row[2 * i], row[2 * i + 1]);
                         return absl::OkStatus();
                       });
}

}  // namespace

absl::Status AddOutputStatistics(DuckDbConnection* duckdb, const std::vector<ParquetField>& columns,
                                 const FileCensus& census, std::set<int64_t> unbounded,
                                 proto::FoldOutput* output) {
  assert(output->data().rows() == census.rows);
  std::vector<BoundedLeaf> pending;
  const auto add = [&](const ParquetField& field, const FieldValues& values) {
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
    if (!values.of_row.has_value())
      return AddBounds(duckdb, std::array{BoundedLeaf{type, "v", &statistics}}, values.subquery);
    pending.push_back({type, *values.of_row, &statistics});
    return absl::OkStatus();
  };
  for (const ParquetField& column : columns) {
    VARVE_RETURN_IF_ERROR(ForEachField(column, output->data_name(), add));
  }
  for (std::span<const BoundedLeaf> rest = pending; !rest.empty();) {
    const size_t count = std::min(rest.size(), kLeavesPerQuery);
    VARVE_RETURN_IF_ERROR(AddBounds(duckdb, rest.first(count), ReadParquet({output->data_name()})));
    rest = rest.subspan(count);
  }
  return absl::OkStatus();
}

}  // namespace varve
