// Whole batches as rows, compared with the plain way: value by value.

#include "sql/values/row_encoder.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/coding.h"
#include "base/strings.h"
#include "tests/base/random_values.h"
#include "tests/seed.h"

namespace varve::sql {
namespace {

std::string FieldsOf(const std::vector<EncodedColumn>& columns, const ColumnBatch& batch,
                     size_t row) {
  std::string fields;
  PutBigEndian<uint16_t>(&fields, static_cast<uint16_t>(columns.size()));
  for (size_t i = 0; i < columns.size(); ++i) {
    const Datum value = batch.column(i).at(row);
    if (value.is_null()) {
      PutBigEndian<uint32_t>(&fields, 0xffffffff);
      continue;
    }
    std::string field;
    AppendValue(columns[i].format, columns[i].type, value, {}, &field);
    PutBigEndian<uint32_t>(&fields, static_cast<uint32_t>(field.size()));
    fields.append(field);
  }
  return fields;
}

std::string Framed(RowFrame frame, const std::string& fields) {
  if (frame == RowFrame::kNone) {
    return fields;
  }
  std::string message = frame == RowFrame::kDataRow ? "D" : "d";
  PutBigEndian<uint32_t>(&message, static_cast<uint32_t>(fields.size() + 4));
  return message + fields;
}

// Values that a type can have, as random datums of its physical type are not always.
Datum ValueOf(Oid type, RandomValues* random) {
  switch (type) {
    case kInt2Oid: return Datum::Int64(static_cast<int16_t>(random->Int64()));
    case kInt4Oid: return Datum::Int64(static_cast<int32_t>(random->Int64()));
    case kDateOid: return Datum::Int64(static_cast<int64_t>(random->Below(1'000'000)) - 500'000);
    case kTimeOid: return Datum::Int64(static_cast<int64_t>(random->Below(86'400'000'000)));
    case kTimestampOid:
    case kTimestampTzOid: return Datum::Int64(random->Int64() >> 10);
    case kNumericOid: return Datum::Bytes("-12.50");
    default: return random->NonNull(PhysicalOf({.oid = type}));
  }
}

TEST(RowEncoderTest, BatchesAreEncodedAsSingleValuesAre) {
  static constexpr Oid kTypes[] = {kBoolOid,      kInt2Oid,        kInt4Oid,   kInt8Oid,
                                   kFloat4Oid,    kFloat8Oid,      kDateOid,   kTimeOid,
                                   kTimestampOid, kTimestampTzOid, kUuidOid,   kByteaOid,
                                   kIntervalOid,  kNumericOid,     kVarcharOid};
  RandomValues random(TestSeed());
  for (int round = 0; round < 200; ++round) {
    std::vector<EncodedColumn> columns(random.Below(6));
    std::vector<PhysicalType> physical;
    for (EncodedColumn& column : columns) {
      column = {.type = {.oid = kTypes[random.Below(std::size(kTypes))]},
                .format = random.OneIn(2) ? WireFormat::kText : WireFormat::kBinary};
      physical.push_back(PhysicalOf(column.type));
    }
    ColumnBatch batch;
    batch.Reset(physical);
    size_t rows = random.Below(random.OneIn(4) ? 2000 : 20);
    for (size_t row = 0; row < rows; ++row) {
      for (size_t i = 0; i < columns.size(); ++i) {
        // Runs without a NULL, with some and with nothing else.
        const bool is_null = random.Below(2) < (round + i + row / 300) % 3;
        batch.mutable_column(i).Append(is_null ? Datum::Null()
                                               : ValueOf(columns[i].type.oid, &random));
      }
    }
    batch.SetNumRows(rows);
    // What a NULL hides must not show.
    if (rows > 0 && !columns.empty()) {
      batch.mutable_column(0).SetNull(random.Below(rows));
    }
    if (random.OneIn(2)) {  // as a partly visible pack comes
      for (size_t i = 0; i < columns.size(); ++i) {
        batch.ShareColumn(i, std::make_shared<const ColumnVector>(batch.column(i)));
      }
      std::vector<uint32_t> selection;
      for (uint32_t row = 0; row < rows; ++row) {
        if (!random.OneIn(3)) selection.push_back(row);
      }
      if (selection.empty() || random.OneIn(2)) {
        batch.Select(selection);
      } else {  // as a sorted result does
        for (uint32_t& row : selection) row = random.Below(rows);
        batch.SelectShared(selection);
      }
      rows = selection.size();
    }
    const auto frame = static_cast<RowFrame>(random.Below(3));
    RowEncoder encoder(columns, frame, {});
    std::string bytes = "before";
    std::vector<size_t> ends;
    encoder.Append(batch, &bytes, &ends);
    ASSERT_EQ(ends.size(), rows);
    std::string expected = "before";
    for (size_t row = 0; row < rows; ++row) {
      expected.append(Framed(frame, FieldsOf(columns, batch, row)));
      ASSERT_EQ(ends[row], expected.size());
    }
    ASSERT_EQ(BytesToHexString(bytes), BytesToHexString(expected));
  }
}

}  // namespace
}  // namespace varve::sql
