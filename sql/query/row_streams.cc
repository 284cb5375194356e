#include "sql/query/row_streams.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "base/status.h"

namespace varve::sql {

namespace {

class OneRow : public BatchReader {
 public:
  OneRow(std::vector<PhysicalType> types, Row row)
      : types_(std::move(types)), row_(std::move(row)) {}
  absl::StatusOr<bool> Next(ColumnBatch* batch) override {
    batch->Reset(types_);
    if (done_) return false;
    done_ = true;
    for (size_t i = 0; i < types_.size(); ++i) batch->mutable_column(i).Append(row_[i]);
    batch->SetNumRows(1);
    return true;
  }

 private:
  std::vector<PhysicalType> types_;
  Row row_;
  bool done_ = false;
};

class NoRows : public BatchReader {
 public:
  explicit NoRows(std::vector<PhysicalType> types) : types_(std::move(types)) {}
  absl::StatusOr<bool> Next(ColumnBatch* batch) override {
    batch->Reset(types_);
    return false;
  }

 private:
  std::vector<PhysicalType> types_;
};

class StoredBatches : public BatchReader {
 public:
  explicit StoredBatches(std::vector<ColumnBatch> batches) : batches_(std::move(batches)) {}
  absl::StatusOr<bool> Next(ColumnBatch* batch) override {
    if (next_ == batches_.size()) {
      batch->Clear();
      return false;
    }
    *batch = std::move(batches_[next_++]);
    return true;
  }

 private:
  std::vector<ColumnBatch> batches_;
  size_t next_ = 0;
};

class SortedRows : public BatchReader {
 public:
  SortedRows(std::unique_ptr<BatchReader> rows, std::vector<SortKey> keys,
             std::vector<PhysicalType> types, size_t columns)
      : rows_(std::move(rows)),
        keys_(std::move(keys)),
        types_(std::move(types)),
        columns_(columns) {}

  absl::StatusOr<bool> Next(ColumnBatch* batch) override {
    if (rows_ == nullptr) {
      batch->Reset(std::span(types_).first(columns_));
      return false;
    }
    ColumnBatch all(types_);
    ColumnBatch part;
    std::vector<uint32_t> selection;
    for (size_t rows = 0;;) {
      VARVE_ASSIGN_OR_RETURN(const bool has_rows, rows_->Next(&part));
      if (!has_rows) break;
      rows += part.num_rows();
      for (size_t i = 0; i < types_.size(); ++i) {
        all.mutable_column(i).AppendRange(part.column(i), 0, part.num_rows());
      }
      all.SetNumRows(rows);
    }
    rows_.reset();
    selection.resize(all.num_rows());
    std::iota(selection.begin(), selection.end(), 0);
    std::stable_sort(selection.begin(), selection.end(),
                     [&](uint32_t a, uint32_t b) { return Precedes(all, a, b); });
    batch->Reset(std::span(types_).first(columns_));
    for (size_t i = 0; i < columns_; ++i) {
      batch->mutable_column(i).AppendSelected(all.column(i), selection);
    }
    batch->SetNumRows(selection.size());
    return !selection.empty();
  }

 private:
  bool Precedes(const ColumnBatch& rows, uint32_t a, uint32_t b) const {
    for (size_t i = 0; i < keys_.size(); ++i) {
      const ColumnVector& column = rows.column(keys_[i].column);
      const bool a_null = column.is_null(a);
      const bool b_null = column.is_null(b);
      if (a_null || b_null) {
        if (a_null == b_null) continue;
        return a_null == keys_[i].nulls_first;
      }
      const std::strong_ordering order = CompareDatums(column.at(a), column.at(b));
      if (order != std::strong_ordering::equal) {
        return (order == std::strong_ordering::less) != keys_[i].descending;
      }
    }
    return false;
  }

  std::unique_ptr<BatchReader> rows_;
  std::vector<SortKey> keys_;
  std::vector<PhysicalType> types_;
  size_t columns_;  // behind them: what only the order needs
};

class LimitedRows : public BatchReader {
 public:
  LimitedRows(std::unique_ptr<BatchReader> rows, uint64_t offset, std::optional<uint64_t> limit)
      : rows_(std::move(rows)), offset_(offset), limit_(limit) {}

  absl::StatusOr<bool> Next(ColumnBatch* batch) override {
    for (;;) {
      if (limit_ == uint64_t{0}) {
        batch->Clear();
        return false;
      }
      VARVE_ASSIGN_OR_RETURN(const bool has_rows, rows_->Next(batch));
      if (!has_rows) return false;
      if (offset_ >= batch->num_rows()) {
        offset_ -= batch->num_rows();
        continue;
      }
      if (offset_ > 0) {
        std::vector<uint32_t> kept(batch->num_rows() - offset_);
        std::iota(kept.begin(), kept.end(), static_cast<uint32_t>(offset_));
        batch->Select(kept);
        offset_ = 0;
      }
      if (limit_.has_value()) {
        if (batch->num_rows() > *limit_) batch->Truncate(*limit_);
        *limit_ -= batch->num_rows();
      }
      return true;
    }
  }

 private:
  std::unique_ptr<BatchReader> rows_;
  uint64_t offset_;
  std::optional<uint64_t> limit_;
};

}  // namespace

void PassColumn(const ColumnBatch& rows, size_t from, ColumnBatch* batch, size_t to) {
  if (rows.shared_column(from) != nullptr) {
    batch->ShareColumn(to, rows.shared_column(from));
  } else {
    batch->mutable_column(to).AppendRange(rows.column(from), 0, rows.num_rows());
  }
}

std::unique_ptr<BatchReader> ReadOneRow(std::vector<PhysicalType> types, Row row) {
  return std::make_unique<OneRow>(std::move(types), std::move(row));
}

std::unique_ptr<BatchReader> ReadNothing(std::vector<PhysicalType> types) {
  return std::make_unique<NoRows>(std::move(types));
}

std::unique_ptr<BatchReader> ReadBatches(std::vector<ColumnBatch> batches) {
  return std::make_unique<StoredBatches>(std::move(batches));
}

std::unique_ptr<BatchReader> SortRows(std::unique_ptr<BatchReader> rows, std::vector<SortKey> keys,
                                      std::vector<PhysicalType> types, size_t columns) {
  return std::make_unique<SortedRows>(std::move(rows), std::move(keys), std::move(types), columns);
}

std::unique_ptr<BatchReader> LimitRows(std::unique_ptr<BatchReader> rows, uint64_t offset,
                                       std::optional<uint64_t> limit) {
  return std::make_unique<LimitedRows>(std::move(rows), offset, limit);
}

}  // namespace varve::sql
