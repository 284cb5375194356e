#include "sql/tables/table.h"

#include <utility>

namespace varve::sql {

namespace {

class OneBatch : public BatchReader {
 public:
  explicit OneBatch(ColumnBatch batch) : batch_(std::move(batch)) {}
  absl::StatusOr<bool> Next(ColumnBatch* batch) override {
    std::swap(*batch, batch_);
    batch_.Clear();
    return batch->num_rows() > 0;
  }

 private:
  ColumnBatch batch_;
};

}  // namespace

std::unique_ptr<BatchReader> ReadBatch(ColumnBatch batch) {
  return std::make_unique<OneBatch>(std::move(batch));
}

std::vector<PhysicalType> Table::TypesOf(const TableScan& scan) const {
  std::vector<PhysicalType> types;
  for (const size_t column : scan.columns) {
    types.push_back(column == kCtidColumn ? PhysicalType::kInt64
                                          : PhysicalOf(columns()[column].type));
  }
  return types;
}

}  // namespace varve::sql
