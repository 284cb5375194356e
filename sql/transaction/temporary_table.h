// A table that lives in memory and belongs to one session: CREATE TEMPORARY TABLE, and the rows of
// a statement that another one reads.
//
// Thread-safety: as WritableTable; scans read the rows as they are when they begin. Ownership: owns
// its rows.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sql/transaction/writable_table.h"

namespace varve::sql {

class TemporaryTable : public WritableTable {
 public:
  enum class OnCommit : uint8_t { kPreserveRows, kDeleteRows, kDrop };
  struct Definition {
    std::string name;
    std::vector<ResultColumn> columns;
    std::vector<bool> not_null;
    std::vector<size_t> primary_key;
    std::vector<std::string> defaults;  // by column; "": none
    OnCommit on_commit = OnCommit::kPreserveRows;
  };
  explicit TemporaryTable(Definition definition);

  OnCommit on_commit() const { return definition_.on_commit; }

  // What a rollback goes back to. Rows are shared until one of the two changes.
  using Rows = std::vector<std::shared_ptr<const Row>>;  // by ctid; null: deleted
  std::shared_ptr<const Rows> rows() const { return rows_; }
  void SetRows(std::shared_ptr<const Rows> rows);

  absl::StatusOr<std::unique_ptr<BatchReader>> Scan(const TableScan& scan) const override;
  const std::string& name() const override { return definition_.name; }
  bool is_not_null(size_t column) const override {
    return column < definition_.not_null.size() && definition_.not_null[column];
  }
  std::span<const size_t> primary_key() const override { return definition_.primary_key; }
  absl::StatusOr<std::string> default_expression(size_t column) const override {
    return column < definition_.defaults.size() ? definition_.defaults[column] : std::string();
  }
  absl::Status Insert(std::span<const Datum> row) override;
  absl::StatusOr<std::optional<Row>> Read(int64_t ctid) override;
  absl::StatusOr<bool> Update(int64_t ctid, std::span<const Datum> row) override;
  absl::StatusOr<bool> Delete(int64_t ctid) override;
  absl::Status Truncate() override;
  // The ctid of the row whose primary key equals that of `row`.
  std::optional<int64_t> FindKey(std::span<const Datum> row) const;

 private:
  Rows& MutableRows();
  absl::Status Check(std::span<const Datum> row, int64_t except) const;

  Definition definition_;
  std::shared_ptr<const Rows> rows_ = std::make_shared<Rows>();
};

}  // namespace varve::sql
