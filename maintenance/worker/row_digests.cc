#include "maintenance/worker/row_digests.h"

#include <xxhash.h>

#include <array>
#include <bit>
#include <cmath>
#include <span>
#include <string_view>
#include <utility>

#include "base/coding.h"
#include "base/status.h"
#include "base/strings.h"
#include "maintenance/worker/parquet_footer.h"
#include "maintenance/worker/parquet_pages.h"

namespace varve {
namespace {

using parquet::Storage;

// What DuckDB needs for a value besides its bytes, roughly.
constexpr int64_t kBytesOfEntry = 4;

absl::Status AssignTypes(std::span<const parquet::Leaf> leaves, ParquetField* field) {
  if (field->is_collection) {
    field->fields.front().name = field->fields.size() == 1 ? "element" : "key";
    if (field->fields.size() == 2) field->fields.back().name = "value";
  }
  for (ParquetField& inner : field->fields) VARVE_RETURN_IF_ERROR(AssignTypes(leaves, &inner));
  if (!field->fields.empty() || field->type == kVariantType) return absl::OkStatus();
  if (field->leaf < 0 || field->leaf >= std::ssize(leaves) || leaves[field->leaf].type.empty()) {
    return absl::FailedPreconditionError(
        StrCat("its column ", field->name, " has a Parquet type that a rewrite would change"));
  }
  // DuckDB's own name has the coordinate system.
  if (leaves[field->leaf].type != "GEOMETRY") field->type = leaves[field->leaf].type;
  return absl::OkStatus();
}

// In big-endian two's complement, without the bytes that only repeat the sign.
std::string_view ShortestDecimal(std::string_view value, Storage storage, std::string* scratch) {
  if (storage == Storage::kInt32 || storage == Storage::kInt64) {
    value = scratch->assign(value.rbegin(), value.rend());
  }
  while (value.size() > 1 && value[0] == (static_cast<signed char>(value[1]) < 0 ? '\xff' : '\0')) {
    value.remove_prefix(1);
  }
  return value;
}

bool IsNanValue(std::string_view value, Storage storage) {
  if (storage == Storage::kFloat) {
    return std::isnan(std::bit_cast<float>(LoadLittleEndian<uint32_t>(value.data())));
  }
  return storage == Storage::kDouble &&
         std::isnan(std::bit_cast<double>(LoadLittleEndian<uint64_t>(value.data())));
}

bool IsLargeInt32(std::string_view value, const parquet::Leaf& leaf) {
  constexpr int32_t kLarge = 1 << 30;
  if (leaf.storage != Storage::kInt32 || value.empty()) return false;
  const auto number = static_cast<int32_t>(LoadLittleEndian<uint32_t>(value.data()));
  return number >= kLarge || number < (leaf.type.starts_with('U') ? 0 : -kLarge);
}

uint64_t HashOfEntry(uint64_t before, const parquet::Entry& entry, std::string_view value) {
  const std::array<uint64_t, 3> parts = {before, uint64_t{entry.repetition} << 32 | entry.depth,
                                         XXH3_64bits(value.data(), value.size())};
  return XXH3_64bits(parts.data(), sizeof(parts));
}

class RowGroupDigest {
 public:
  RowGroupDigest(parquet::File* file, const parquet::RowGroup* group, FileCensus* census)
      : file_(*file), group_(*group), census_(*census) {}

  absl::StatusOr<DigestedRows> Run(const ParquetLayout& layout) && {
    rows_.first = census_.rows;
    rows_.digests.resize(group_.rows);
    for (const ParquetField& column : layout.columns) VARVE_RETURN_IF_ERROR(Add(column));
    if (layout.has_row_ids) VARVE_RETURN_IF_ERROR(ReadNumbers(layout.row_id_leaf, &rows_.row_ids));
    if (layout.has_snapshots) {
      VARVE_RETURN_IF_ERROR(ReadNumbers(layout.snapshot_leaf, &rows_.snapshots));
    }
    census_.rows += group_.rows;
    return std::move(rows_);
  }

 private:
  bool HasLeaf(int64_t leaf) const { return leaf >= 0 && leaf < std::ssize(file_.leaves()); }

  absl::Status Add(const ParquetField& field) {
    for (const ParquetField& inner : field.fields) VARVE_RETURN_IF_ERROR(Add(inner));
    if (!field.fields.empty() || field.type == kVariantType) return absl::OkStatus();
    if (!HasLeaf(field.leaf)) return parquet::Corrupt("schema");
    const parquet::Leaf& leaf = file_.leaves()[field.leaf];
    const bool is_decimal = leaf.type.starts_with("DECIMAL");
    LeafCensus& census = census_.leaves[field.id];
    census.stored_bytes += group_.chunks[field.leaf].bytes;
    int64_t row = -1;
    uint64_t of_row = 0;  // what the leaf has added to the row's digest so far
    std::string scratch;
    const auto add = [&](const parquet::Entry& entry) {
      if (entry.repetition == 0) {
        ++row;
        of_row = 0;
      }
      if (row < 0 || row >= group_.rows) return false;
      std::string_view value = entry.value.value_or("");
      ++(entry.value.has_value() ? census.values : census.nulls);
      census_.plain_bytes += kBytesOfEntry + std::ssize(value);
      if (entry.depth == 0) return true;
      census_.has_large_int32 |= IsLargeInt32(value, leaf);
      if (is_decimal) value = ShortestDecimal(value, leaf.storage, &scratch);
      census.has_nan |= entry.value.has_value() && IsNanValue(value, leaf.storage);
      const uint64_t longer = HashOfEntry(of_row + static_cast<uint64_t>(field.id), entry, value);
      rows_.digests[row] += longer - std::exchange(of_row, longer);
      return true;
    };
    VARVE_RETURN_IF_ERROR(parquet::ForEachEntry(&file_, leaf, group_.chunks[field.leaf], add));
    return row + 1 == group_.rows ? absl::OkStatus() : parquet::Corrupt("row count");
  }

  absl::Status ReadNumbers(int64_t leaf, std::vector<std::optional<int64_t>>* numbers) {
    if (!HasLeaf(leaf) || file_.leaves()[leaf].storage != Storage::kInt64 ||
        group_.chunks[leaf].entries != group_.rows) {
      return parquet::Corrupt("column of row ids or snapshots");
    }
    numbers->reserve(group_.rows);
    return parquet::ForEachEntry(
        &file_, file_.leaves()[leaf], group_.chunks[leaf], [&](const parquet::Entry& entry) {
          std::optional<int64_t>& number = numbers->emplace_back();
          if (entry.value.has_value()) {
            number = static_cast<int64_t>(LoadLittleEndian<uint64_t>(entry.value->data()));
          }
          return true;
        });
  }

  parquet::File& file_;
  const parquet::RowGroup& group_;
  FileCensus& census_;
  DigestedRows rows_;
};

}  // namespace

absl::Status AssignExactTypes(const std::string& file, std::vector<ParquetField>* columns) {
  VARVE_ASSIGN_OR_RETURN(const parquet::File opened, parquet::File::Open(file));
  for (ParquetField& column : *columns) {
    VARVE_RETURN_IF_ERROR(AssignTypes(opened.leaves(), &column));
  }
  return absl::OkStatus();
}

absl::StatusOr<FileCensus> DigestRows(const std::string& file, const ParquetLayout& layout,
                                      absl::FunctionRef<absl::Status(const DigestedRows&)> visit) {
  VARVE_ASSIGN_OR_RETURN(parquet::File opened, parquet::File::Open(file));
  FileCensus census;
  for (const parquet::RowGroup& group : opened.row_groups()) {
    VARVE_ASSIGN_OR_RETURN(const DigestedRows rows,
                           RowGroupDigest(&opened, &group, &census).Run(layout));
    VARVE_RETURN_IF_ERROR(visit(rows));
  }
  return census;
}

}  // namespace varve
