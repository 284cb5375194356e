#include "sql/general/duckdb_values.h"

#include <algorithm>
#include <limits>
#include <span>
#include <vector>

#include "base/interval.h"
#include "base/number_text.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "sql/values/array_text.h"
#include "sql/values/sql_error.h"
#include "sql/values/value_format.h"

namespace varve::sql {
namespace {

// Both ends of time: the largest number and its negative, in DuckDB; the smallest number, in Varve.
template <typename T>
T TimeToDuckDb(int64_t value) {
  if (value == std::numeric_limits<int64_t>::max()) {
    return std::numeric_limits<T>::max();
  }
  if (value == std::numeric_limits<int64_t>::min()) {
    return -std::numeric_limits<T>::max();
  }
  return static_cast<T>(value);
}

template <typename T>
int64_t TimeFromDuckDb(T value) {
  if (value == std::numeric_limits<T>::max()) {
    return std::numeric_limits<int64_t>::max();
  }
  if (value == -std::numeric_limits<T>::max()) {
    return std::numeric_limits<int64_t>::min();
  }
  return value;
}

template <typename T, typename Values, typename Convert>
void CopyNumbers(const Values& values, size_t from, size_t count, void* data,
                 const Convert& convert) {
  T* const to = static_cast<T*>(data);
  for (size_t i = 0; i < count; ++i) {
    to[i] = convert(values[from + i]);
  }
}

duckdb_hugeint HugeIntOf(int128_t value) {
  return {.lower = static_cast<uint64_t>(value), .upper = static_cast<int64_t>(value >> 64)};
}
int128_t Int128Of(const duckdb_hugeint& value) {
  return static_cast<int128_t>(static_cast<uint128_t>(static_cast<uint64_t>(value.upper)) << 64 |
                               value.lower);
}

// Texts up to this length stand in the vector itself (duckdb.h).
constexpr uint32_t kMostInlined = 12;

std::string_view TextOf(const duckdb_string_t& text) {
  return text.value.inlined.length <= kMostInlined
             ? std::string_view(text.value.inlined.inlined, text.value.inlined.length)
             : std::string_view(text.value.pointer.ptr, text.value.pointer.length);
}

// What a vector of DuckDB holds, read as integers whatever their width.
class Integers {
 public:
  Integers(duckdb_type type, const void* data) : type_(type), data_(data) {}

  int128_t operator[](size_t row) const {
    switch (type_) {
      case DUCKDB_TYPE_BOOLEAN: return At<bool>(row) ? 1 : 0;
      case DUCKDB_TYPE_TINYINT: return At<int8_t>(row);
      case DUCKDB_TYPE_SMALLINT: return At<int16_t>(row);
      case DUCKDB_TYPE_INTEGER: return At<int32_t>(row);
      case DUCKDB_TYPE_BIGINT: return At<int64_t>(row);
      case DUCKDB_TYPE_UTINYINT: return At<uint8_t>(row);
      case DUCKDB_TYPE_USMALLINT: return At<uint16_t>(row);
      case DUCKDB_TYPE_UINTEGER: return At<uint32_t>(row);
      case DUCKDB_TYPE_UBIGINT: return At<uint64_t>(row);
      default: return Int128Of(At<duckdb_hugeint>(row));
    }
  }

 private:
  template <typename T>
  T At(size_t row) const {
    return static_cast<const T*>(data_)[row];
  }

  duckdb_type type_;
  const void* data_;
};

bool IsValid(const uint64_t* validity, size_t row) {
  return validity == nullptr || (validity[row / 64] >> (row % 64) & 1) != 0;
}

template <typename Append>
void EachRow(const uint64_t* validity, size_t count, ColumnVector* values, const Append& append) {
  for (size_t row = 0; row < count; ++row) {
    if (IsValid(validity, row)) {
      append(row);
    } else {
      values->AppendNull();
    }
  }
}

absl::Status CopyList(const DuckDbLibrary& library, duckdb_vector vector, size_t count,
                      const PgType& type, ColumnVector* values) {
  const PgTypeInfo* info = FindPgType(type.oid);
  const PgType element{info == nullptr || info->element == kNoType ? Oid{kTextOid} : info->element};
  duckdb_vector child = library.list_vector_get_child(vector);
  ColumnVector elements(PhysicalOf(element));
  VARVE_RETURN_IF_ERROR(
      CopyFromDuckDb(library, child, library.list_vector_get_size(vector), element, &elements));
  const auto* entries = static_cast<const duckdb_list_entry*>(library.vector_get_data(vector));
  std::string text;
  EachRow(library.vector_get_validity(vector), count, values, [&](size_t row) {
    ArrayValue array;
    const duckdb_list_entry& entry = entries[row];
    if (entry.length > 0) {
      array.dimensions.push_back({.size = static_cast<int32_t>(entry.length)});
    }
    for (size_t i = entry.offset; i < entry.offset + entry.length; ++i) {
      std::optional<std::string>& to = array.elements.emplace_back();
      if (!elements.is_null(i)) {
        AppendValueText(element, elements.at(i), FormatSettings(), &to.emplace());
      }
    }
    text.clear();
    AppendArray(array, &text);
    values->AppendBytes(text);
  });
  return absl::OkStatus();
}

// Whether CopyFromDuckDb can put values of type `from` into such a column.
bool CanCopy(duckdb_type from, PhysicalType to) {
  switch (from) {
    case DUCKDB_TYPE_SQLNULL: return true;
    case DUCKDB_TYPE_LIST:
    case DUCKDB_TYPE_VARCHAR:
    case DUCKDB_TYPE_BLOB: return to == PhysicalType::kBytes;
    case DUCKDB_TYPE_FLOAT:
    case DUCKDB_TYPE_DOUBLE: return to == PhysicalType::kFloat64;
    case DUCKDB_TYPE_DATE:
    case DUCKDB_TYPE_TIME:
    case DUCKDB_TYPE_TIMESTAMP:
    case DUCKDB_TYPE_TIMESTAMP_TZ: return to == PhysicalType::kInt64;
    case DUCKDB_TYPE_INTERVAL:
    case DUCKDB_TYPE_UUID: return to == PhysicalType::kInt128;
    case DUCKDB_TYPE_BOOLEAN:
    case DUCKDB_TYPE_TINYINT:
    case DUCKDB_TYPE_SMALLINT:
    case DUCKDB_TYPE_INTEGER:
    case DUCKDB_TYPE_BIGINT:
    case DUCKDB_TYPE_HUGEINT:
    case DUCKDB_TYPE_UTINYINT:
    case DUCKDB_TYPE_USMALLINT:
    case DUCKDB_TYPE_UINTEGER:
    case DUCKDB_TYPE_UBIGINT:
    case DUCKDB_TYPE_DECIMAL:
      return to == PhysicalType::kBool || to == PhysicalType::kInt64 || to == PhysicalType::kBytes;
    default: return false;
  }
}

// Frees a logical type at the end of its scope.
class TypeOfVector {
 public:
  TypeOfVector(const DuckDbLibrary& library, duckdb_vector vector)
      : library_(library), type_(library.vector_get_column_type(vector)) {}
  ~TypeOfVector() { library_.destroy_logical_type(&type_); }
  TypeOfVector(const TypeOfVector&) = delete;
  TypeOfVector& operator=(const TypeOfVector&) = delete;

  duckdb_type id() const { return library_.get_type_id(type_); }
  duckdb_logical_type get() const { return type_; }

 private:
  const DuckDbLibrary& library_;
  duckdb_logical_type type_;
};

}  // namespace

duckdb_type DuckDbTypeOf(Oid type) {
  switch (type) {
    case kBoolOid: return DUCKDB_TYPE_BOOLEAN;
    case kInt2Oid: return DUCKDB_TYPE_SMALLINT;
    case kInt4Oid: return DUCKDB_TYPE_INTEGER;
    case kInt8Oid:
    case kOidOid:
    case kXidOid:
    case kCidOid:
    case kTidOid: return DUCKDB_TYPE_BIGINT;
    case kFloat4Oid: return DUCKDB_TYPE_FLOAT;
    case kFloat8Oid: return DUCKDB_TYPE_DOUBLE;
    case kDateOid: return DUCKDB_TYPE_DATE;
    case kTimeOid: return DUCKDB_TYPE_TIME;
    case kTimestampOid: return DUCKDB_TYPE_TIMESTAMP;
    case kTimestampTzOid: return DUCKDB_TYPE_TIMESTAMP_TZ;
    case kIntervalOid: return DUCKDB_TYPE_INTERVAL;
    case kUuidOid: return DUCKDB_TYPE_UUID;
    case kByteaOid: return DUCKDB_TYPE_BLOB;
    default: return DUCKDB_TYPE_VARCHAR;
  }
}

std::string_view DuckDbTypeName(Oid type) {
  switch (DuckDbTypeOf(type)) {
    case DUCKDB_TYPE_BOOLEAN: return "BOOLEAN";
    case DUCKDB_TYPE_SMALLINT: return "SMALLINT";
    case DUCKDB_TYPE_INTEGER: return "INTEGER";
    case DUCKDB_TYPE_BIGINT: return "BIGINT";
    case DUCKDB_TYPE_FLOAT: return "FLOAT";
    case DUCKDB_TYPE_DOUBLE: return "DOUBLE";
    case DUCKDB_TYPE_DATE: return "DATE";
    case DUCKDB_TYPE_TIME: return "TIME";
    case DUCKDB_TYPE_TIMESTAMP: return "TIMESTAMP";
    case DUCKDB_TYPE_TIMESTAMP_TZ: return "TIMESTAMPTZ";
    case DUCKDB_TYPE_INTERVAL: return "INTERVAL";
    case DUCKDB_TYPE_UUID: return "UUID";
    case DUCKDB_TYPE_BLOB: return "BLOB";
    default: return "VARCHAR";
  }
}

PgType PgTypeOfDuckDb(const DuckDbLibrary& library, duckdb_logical_type type) {
  switch (library.get_type_id(type)) {
    case DUCKDB_TYPE_BOOLEAN: return {kBoolOid};
    case DUCKDB_TYPE_TINYINT:
    case DUCKDB_TYPE_UTINYINT:
    case DUCKDB_TYPE_SMALLINT: return {kInt2Oid};
    case DUCKDB_TYPE_USMALLINT:
    case DUCKDB_TYPE_INTEGER: return {kInt4Oid};
    case DUCKDB_TYPE_UINTEGER:
    case DUCKDB_TYPE_BIGINT: return {kInt8Oid};
    case DUCKDB_TYPE_UBIGINT:
    case DUCKDB_TYPE_HUGEINT:
    case DUCKDB_TYPE_DECIMAL: return {kNumericOid};
    case DUCKDB_TYPE_FLOAT: return {kFloat4Oid};
    case DUCKDB_TYPE_DOUBLE: return {kFloat8Oid};
    case DUCKDB_TYPE_DATE: return {kDateOid};
    case DUCKDB_TYPE_TIME: return {kTimeOid};
    case DUCKDB_TYPE_TIMESTAMP: return {kTimestampOid};
    case DUCKDB_TYPE_TIMESTAMP_TZ: return {kTimestampTzOid};
    case DUCKDB_TYPE_INTERVAL: return {kIntervalOid};
    case DUCKDB_TYPE_UUID: return {kUuidOid};
    case DUCKDB_TYPE_BLOB: return {kByteaOid};
    case DUCKDB_TYPE_VARCHAR:
    case DUCKDB_TYPE_SQLNULL: return {kTextOid};
    case DUCKDB_TYPE_LIST: {
      duckdb_logical_type child = library.list_type_child_type(type);
      const bool is_flat = library.get_type_id(child) != DUCKDB_TYPE_LIST;
      const PgTypeInfo* element = FindPgType(PgTypeOfDuckDb(library, child).oid);
      library.destroy_logical_type(&child);
      return {is_flat && element != nullptr ? element->array : Oid{kNoType}};
    }
    default: return {kNoType};
  }
}

void CopyToDuckDb(const DuckDbLibrary& library, const ColumnVector& values, size_t from,
                  size_t count, Oid type, LongTexts long_texts, duckdb_vector vector) {
  void* const data = library.vector_get_data(vector);
  const auto same = [](auto value) { return value; };
  switch (DuckDbTypeOf(type)) {
    case DUCKDB_TYPE_BOOLEAN:
      CopyNumbers<bool>(values.bools(), from, count, data, [](uint8_t v) { return v != 0; });
      break;
    case DUCKDB_TYPE_SMALLINT:
      CopyNumbers<int16_t>(values.int64s(), from, count, data, same);
      break;
    case DUCKDB_TYPE_INTEGER: CopyNumbers<int32_t>(values.int64s(), from, count, data, same); break;
    case DUCKDB_TYPE_BIGINT:
    case DUCKDB_TYPE_TIME:
      std::copy_n(values.int64s().begin() + static_cast<ptrdiff_t>(from), count,
                  static_cast<int64_t*>(data));
      break;
    case DUCKDB_TYPE_FLOAT: CopyNumbers<float>(values.float64s(), from, count, data, same); break;
    case DUCKDB_TYPE_DOUBLE: CopyNumbers<double>(values.float64s(), from, count, data, same); break;
    case DUCKDB_TYPE_DATE:
      CopyNumbers<int32_t>(values.int64s(), from, count, data, TimeToDuckDb<int32_t>);
      break;
    case DUCKDB_TYPE_TIMESTAMP:
    case DUCKDB_TYPE_TIMESTAMP_TZ:
      CopyNumbers<int64_t>(values.int64s(), from, count, data, TimeToDuckDb<int64_t>);
      break;
    case DUCKDB_TYPE_INTERVAL:
      CopyNumbers<duckdb_interval>(values.int128s(), from, count, data, [](int128_t packed) {
        const Interval interval = UnpackInterval(packed);
        return duckdb_interval{interval.months, interval.days, interval.micros};
      });
      break;
    case DUCKDB_TYPE_UUID:
      CopyNumbers<duckdb_hugeint>(values.int128s(), from, count, data, HugeIntOf);
      break;
    default:
      for (size_t i = 0; i < count; ++i) {
        if (values.is_null(from + i)) {
          continue;
        }
        const std::string_view bytes = values.bytes(from + i);
        duckdb_string_t& text = static_cast<duckdb_string_t*>(data)[i];
        if (bytes.size() > kMostInlined) {
          // What is no UTF-8 the library refuses.
          if (long_texts == LongTexts::kCopied || !IsValidUtf8(bytes)) {
            library.vector_assign_string_element_len(vector, i, bytes.data(), bytes.size());
            continue;
          }
          text.value.pointer.length = static_cast<uint32_t>(bytes.size());
          std::copy_n(bytes.data(), sizeof(text.value.pointer.prefix), text.value.pointer.prefix);
          text.value.pointer.ptr = const_cast<char*>(bytes.data());  // NOLINT: it is only read
          continue;
        }
        text = {};
        text.value.inlined.length = static_cast<uint32_t>(bytes.size());
        std::copy(bytes.begin(), bytes.end(), text.value.inlined.inlined);
      }
  }
  const std::span<const uint8_t> nulls = values.nulls().subspan(from, count);
  if (std::find_if(nulls.begin(), nulls.end(), [](uint8_t is_null) { return is_null != 0; }) ==
      nulls.end()) {
    return;
  }
  library.vector_ensure_validity_writable(vector);
  uint64_t* const validity = library.vector_get_validity(vector);
  for (size_t i = 0; i < count; ++i) {
    if (nulls[i] != 0) {
      validity[i / 64] &= ~(uint64_t{1} << (i % 64));
    }
  }
}

absl::Status CopyFromDuckDb(const DuckDbLibrary& library, duckdb_vector vector, size_t count,
                            const PgType& type, ColumnVector* values) {
  const TypeOfVector vector_type(library, vector);
  const duckdb_type id = vector_type.id();
  if (!CanCopy(id, values->type())) {
    return MakeError(sqlstate::kInternalError, StrCat("a column of type ", FormatType(type),
                                                      " came back as type ", id, " of DuckDB"));
  }
  const void* const data = library.vector_get_data(vector);
  const uint64_t* const validity = library.vector_get_validity(vector);
  switch (id) {
    case DUCKDB_TYPE_LIST: return CopyList(library, vector, count, type, values);
    case DUCKDB_TYPE_SQLNULL:
      for (size_t row = 0; row < count; ++row) {
        values->AppendNull();
      }
      return absl::OkStatus();
    case DUCKDB_TYPE_VARCHAR:
    case DUCKDB_TYPE_BLOB: {
      const auto* texts = static_cast<const duckdb_string_t*>(data);
      EachRow(validity, count, values,
              [&](size_t row) { values->AppendBytes(TextOf(texts[row])); });
      return absl::OkStatus();
    }
    case DUCKDB_TYPE_FLOAT:
      EachRow(validity, count, values,
              [&](size_t row) { values->AppendFloat64(static_cast<const float*>(data)[row]); });
      return absl::OkStatus();
    case DUCKDB_TYPE_DOUBLE:
      EachRow(validity, count, values,
              [&](size_t row) { values->AppendFloat64(static_cast<const double*>(data)[row]); });
      return absl::OkStatus();
    case DUCKDB_TYPE_DATE:
      EachRow(validity, count, values, [&](size_t row) {
        values->AppendInt64(TimeFromDuckDb(static_cast<const int32_t*>(data)[row]));
      });
      return absl::OkStatus();
    case DUCKDB_TYPE_TIMESTAMP:
    case DUCKDB_TYPE_TIMESTAMP_TZ:
      EachRow(validity, count, values, [&](size_t row) {
        values->AppendInt64(TimeFromDuckDb(static_cast<const int64_t*>(data)[row]));
      });
      return absl::OkStatus();
    case DUCKDB_TYPE_TIME:
      EachRow(validity, count, values,
              [&](size_t row) { values->AppendInt64(static_cast<const int64_t*>(data)[row]); });
      return absl::OkStatus();
    case DUCKDB_TYPE_INTERVAL:
      EachRow(validity, count, values, [&](size_t row) {
        const auto& interval = static_cast<const duckdb_interval*>(data)[row];
        values->AppendInt128(PackInterval({interval.months, interval.days, interval.micros}));
      });
      return absl::OkStatus();
    case DUCKDB_TYPE_UUID:
      EachRow(validity, count, values, [&](size_t row) {
        values->AppendInt128(Int128Of(static_cast<const duckdb_hugeint*>(data)[row]));
      });
      return absl::OkStatus();
    case DUCKDB_TYPE_BIGINT:
      if (values->type() == PhysicalType::kInt64) {
        EachRow(validity, count, values,
                [&](size_t row) { values->AppendInt64(static_cast<const int64_t*>(data)[row]); });
        return absl::OkStatus();
      }
      break;
    default: break;
  }

  // Whole numbers and decimals.
  duckdb_type width = id;
  uint8_t scale = 0;
  if (id == DUCKDB_TYPE_DECIMAL) {
    width = library.decimal_internal_type(vector_type.get());
    scale = library.decimal_scale(vector_type.get());
  }
  const Integers integers(width, data);
  switch (values->type()) {
    case PhysicalType::kBool:
      EachRow(validity, count, values, [&](size_t row) { values->AppendBool(integers[row] != 0); });
      return absl::OkStatus();
    case PhysicalType::kInt64:
      EachRow(validity, count, values,
              [&](size_t row) { values->AppendInt64(static_cast<int64_t>(integers[row])); });
      return absl::OkStatus();
    default: {
      std::string text;
      EachRow(validity, count, values, [&](size_t row) {
        text.clear();
        AppendDecimal(integers[row], scale, &text);
        values->AppendBytes(text);
      });
      return absl::OkStatus();
    }
  }
}

}  // namespace varve::sql
