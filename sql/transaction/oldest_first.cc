#include "sql/transaction/oldest_first.h"

#include <algorithm>
#include <limits>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"

namespace varve::sql {
namespace {

class OldestFirstScan : public RowScan {
 public:
  OldestFirstScan(std::unique_ptr<RowScan> rows, AgeOrder order)
      : rows_(std::move(rows)),
        order_(order),
        left_(order.limit.value_or(std::numeric_limits<uint64_t>::max())) {}

  absl::StatusOr<bool> Next(ScanBatch* batch) override {
    if (left_ == 0) {
      batch->Clear();
      return false;
    }
    if (!has_second_) {
      VARVE_ASSIGN_OR_RETURN(const bool has_rows, rows_->Next(batch));
      if (!has_rows) return false;
    } else {
      std::swap(*batch, second_);
      has_second_ = false;
    }
    if (is_first_) {
      is_first_ = false;
      VARVE_ASSIGN_OR_RETURN(has_second_, rows_->Next(&second_));
      if (!has_second_) Sort(batch);
    }
    if (batch->columns.num_columns() > order_.num_columns) {
      batch->columns.DropColumnsFrom(order_.num_columns);
    }
    if (batch->num_rows() > left_) batch->Truncate(left_);
    left_ -= batch->num_rows();
    return true;
  }

  const ScanStats& stats() const override { return rows_->stats(); }

 private:
  void Sort(ScanBatch* batch) const {
    if (batch->num_rows() < 2) return;
    const auto age = [&](uint32_t row) {
      return order_.id_column.has_value() ? batch->columns.column(*order_.id_column).int64s()[row]
                                          : static_cast<int64_t>(batch->begins[row]);
    };
    const auto is_older = [&](uint32_t a, uint32_t b) { return age(a) < age(b); };
    std::vector<uint32_t> order(batch->num_rows());
    std::iota(order.begin(), order.end(), 0);
    if (std::is_sorted(order.begin(), order.end(), is_older)) return;
    std::stable_sort(order.begin(), order.end(), is_older);

    std::vector<PhysicalType> types;
    for (size_t i = 0; i < batch->columns.num_columns(); ++i) {
      types.push_back(batch->columns.column(i).type());
    }
    ScanBatch sorted;
    sorted.columns.Reset(types);
    for (size_t i = 0; i < types.size(); ++i) {
      for (const uint32_t row : order) {
        sorted.columns.mutable_column(i).Append(batch->columns.column(i).at(row));
      }
    }
    sorted.columns.SetNumRows(order.size());
    for (const uint32_t row : order) {
      sorted.begins.push_back(batch->begins[row]);
      sorted.ends.push_back(batch->ends[row]);
      if (!batch->handles.empty()) sorted.handles.push_back(std::move(batch->handles[row]));
    }
    std::swap(*batch, sorted);
  }

  const std::unique_ptr<RowScan> rows_;
  const AgeOrder order_;
  uint64_t left_;
  bool is_first_ = true;
  bool has_second_ = false;
  ScanBatch second_;  // read ahead
};

}  // namespace

std::unique_ptr<RowScan> OldestFirst(std::unique_ptr<RowScan> rows, AgeOrder order) {
  return std::make_unique<OldestFirstScan>(std::move(rows), order);
}

}  // namespace varve::sql
