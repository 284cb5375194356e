#include "sql/transaction/temporary_table.h"

#include <algorithm>
#include <utility>

#include "base/strings.h"
#include "catalog/duplicate_key.h"
#include "sql/transaction/ctid.h"
#include "sql/values/sort_key.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

namespace {

bool AreEqualValues(const PgType& type, const Datum& a, const Datum& b) {
  if (!HasSeveralForms(type)) return a == b;
  std::string keys[2];
  AppendEqualityKey(type, a, &keys[0]);
  AppendEqualityKey(type, b, &keys[1]);
  return keys[0] == keys[1];
}

class TemporaryReader : public BatchReader {
 public:
  TemporaryReader(std::shared_ptr<const TemporaryTable::Rows> rows, TableScan scan,
                  std::vector<PhysicalType> types)
      : rows_(std::move(rows)), scan_(std::move(scan)), types_(std::move(types)) {}

  absl::StatusOr<bool> Next(ColumnBatch* batch) override {
    constexpr size_t kBatchRows = 1024;
    batch->Reset(types_);
    size_t count = 0;
    for (; next_ < rows_->size() && count < kBatchRows && returned_ < scan_.limit.value_or(~0ull);
         ++next_) {
      const std::shared_ptr<const Row>& row = (*rows_)[next_];
      if (row == nullptr || !Matches(*row)) continue;
      for (size_t i = 0; i < scan_.columns.size(); ++i) {
        batch->mutable_column(i).Append(Value(*row, scan_.columns[i]));
      }
      ++count;
      ++returned_;
    }
    batch->SetNumRows(count);
    return count > 0;
  }

 private:
  Datum Value(const Row& row, size_t column) const {
    return column == kCtidColumn ? Datum::Int64(CtidOfPlace(next_)) : row[column];
  }
  bool Matches(const Row& row) const {
    return std::all_of(scan_.terms.begin(), scan_.terms.end(), [&](const Term& term) {
      return Predicate::TermMatches(term, Value(row, term.column));
    });
  }

  std::shared_ptr<const TemporaryTable::Rows> rows_;
  TableScan scan_;
  std::vector<PhysicalType> types_;
  size_t next_ = 0;
  uint64_t returned_ = 0;
};

}  // namespace

TemporaryTable::TemporaryTable(Definition definition)
    : WritableTable(definition.columns), definition_(std::move(definition)) {}

void TemporaryTable::SetRows(std::shared_ptr<const Rows> rows) {
  rows_ = std::move(rows);
}

TemporaryTable::Rows& TemporaryTable::MutableRows() {
  if (rows_.use_count() > 1) rows_ = std::make_shared<Rows>(*rows_);
  return const_cast<Rows&>(*rows_);  // nobody else has it
}

absl::StatusOr<std::unique_ptr<BatchReader>> TemporaryTable::Scan(const TableScan& scan) const {
  return std::make_unique<TemporaryReader>(rows_, scan, TypesOf(scan));
}

absl::Status TemporaryTable::Check(std::span<const Datum> row, int64_t except) const {
  for (size_t i = 0; i < row.size(); ++i) {
    if (row[i].is_null() && is_not_null(i)) {
      return SqlError{
          .state = std::string(sqlstate::kNotNullViolation),
          .message = StrCat("null value in column \"", columns()[i].name, "\" of relation \"",
                            name(), "\" violates not-null constraint"),
          .table = name(),
          .column = columns()[i].name}
          .ToStatus();
    }
  }
  const std::optional<int64_t> holder = FindKey(row);
  if (!holder.has_value() || PlaceOfCtid(*holder) == except) return absl::OkStatus();
  const std::string constraint = PrimaryKeyName(name());
  return SqlError{
      .state = std::string(sqlstate::kUniqueViolation),
      .message = StrCat("duplicate key value violates unique constraint \"", constraint, "\""),
      .table = name(),
      .constraint = constraint}
      .ToStatus();
}

std::optional<int64_t> TemporaryTable::FindKey(std::span<const Datum> row) const {
  if (definition_.primary_key.empty()) return std::nullopt;
  for (size_t place = 0; place < rows_->size(); ++place) {
    const std::shared_ptr<const Row>& other = (*rows_)[place];
    if (other != nullptr && std::ranges::all_of(definition_.primary_key, [&](size_t column) {
          return AreEqualValues(columns()[column].type, (*other)[column], row[column]);
        })) {
      return CtidOfPlace(place);
    }
  }
  return std::nullopt;
}

absl::Status TemporaryTable::Insert(std::span<const Datum> row) {
  const absl::Status status = Check(row, -1);
  if (!status.ok()) return status;
  MutableRows().push_back(std::make_shared<const Row>(row));
  return absl::OkStatus();
}

absl::StatusOr<std::optional<Row>> TemporaryTable::Read(int64_t ctid) {
  const int64_t place = PlaceOfCtid(ctid);
  if (place < 0 || static_cast<size_t>(place) >= rows_->size() || (*rows_)[place] == nullptr) {
    return std::nullopt;
  }
  return *(*rows_)[place];
}

absl::StatusOr<bool> TemporaryTable::Update(int64_t ctid, std::span<const Datum> row) {
  const int64_t place = PlaceOfCtid(ctid);
  if (place < 0 || static_cast<size_t>(place) >= rows_->size() || (*rows_)[place] == nullptr) {
    return false;
  }
  const absl::Status status = Check(row, place);
  if (!status.ok()) return status;
  // As in PostgreSQL, the new version is another row.
  Rows& rows = MutableRows();
  rows[place] = nullptr;
  rows.push_back(std::make_shared<const Row>(row));
  return true;
}

absl::StatusOr<bool> TemporaryTable::Delete(int64_t ctid) {
  const int64_t place = PlaceOfCtid(ctid);
  if (place < 0 || static_cast<size_t>(place) >= rows_->size() || (*rows_)[place] == nullptr) {
    return false;
  }
  MutableRows()[place] = nullptr;
  return true;
}

absl::Status TemporaryTable::Truncate() {
  rows_ = std::make_shared<Rows>();
  return absl::OkStatus();
}

}  // namespace varve::sql
