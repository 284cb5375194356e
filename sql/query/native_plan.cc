#include "sql/query/native_plan.h"

#include <algorithm>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "sql/joins/join_rows.h"
#include "sql/query/expression.h"
#include "sql/query/time_window.h"
#include "sql/tables/scan_conditions.h"
#include "sql/transaction/lake_table.h"
#include "sql/values/literal.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

namespace {

// The place of a column in a scan, which reads each one once.
size_t SlotInScan(size_t column, TableScan* scan) {
  const size_t slot = std::ranges::find(scan->columns, column) - scan->columns.begin();
  if (slot == scan->columns.size()) scan->columns.push_back(column);
  return slot;
}

// Columns of a scan as the query asks for them, with constants between them.
class OutputRows : public BatchReader {
 public:
  struct Column {
    std::optional<size_t> slot;  // in the scan; nullopt: the constant
    PgType from;
    std::optional<PgType> cast;
    Datum constant;  // of the row given
  };
  OutputRows(std::unique_ptr<BatchReader> rows, std::vector<Column> columns,
             std::vector<PhysicalType> types, Row constants, const FormatSettings* format)
      : rows_(std::move(rows)),
        columns_(std::move(columns)),
        types_(std::move(types)),
        constants_(std::move(constants)),
        format_(format) {}

  absl::StatusOr<bool> Next(ColumnBatch* batch) override {
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, rows_->Next(&part_));
    batch->Reset(types_);
    if (!has_rows) return false;
    for (size_t i = 0; i < columns_.size(); ++i) {
      const Column& column = columns_[i];
      if (column.slot.has_value() && !column.cast.has_value()) {
        PassColumn(part_, *column.slot, batch, i);
        continue;
      }
      ColumnVector& out = batch->mutable_column(i);
      if (column.slot.has_value()) {
        VARVE_RETURN_IF_ERROR(ConvertColumn(column.from, part_.column(*column.slot), *column.cast,
                                            CastContext::kExplicit, *format_, &out));
      } else {
        for (size_t row = 0; row < part_.num_rows(); ++row) out.Append(constants_[i]);
      }
    }
    batch->SetNumRows(part_.num_rows());
    return true;
  }

 private:
  std::unique_ptr<BatchReader> rows_;
  std::vector<Column> columns_;
  std::vector<PhysicalType> types_;
  Row constants_;
  const FormatSettings* format_;
  ColumnBatch part_;
};

class NativeQuery : public GeneralQuery {
 public:
  explicit NativeQuery(std::unique_ptr<NativePlan> plan) : plan_(std::move(plan)) {
    for (const ResultColumn& column : plan_->columns) types_.push_back(PhysicalOf(column.type));
  }

  std::span<const ResultColumn> columns() const override { return plan_->columns; }
  std::span<const Oid> parameters() const override {
    return std::span(plan_->parameters).first(plan_->client_parameters);
  }

  absl::StatusOr<std::unique_ptr<BatchReader>> Open(
      const Row& client_parameters, std::function<bool()> cancelled) const override {
    Row values = client_parameters;
    if (!plan_->subqueries.empty()) {
      values = Row(plan_->parameters.size());
      for (size_t i = 0; i < client_parameters.size(); ++i) values.Set(i, client_parameters[i]);
      for (size_t i = 0; i < plan_->subqueries.size(); ++i) {
        VARVE_RETURN_IF_ERROR(ReadOnlyValue(*plan_->subqueries[i], client_parameters, cancelled,
                                            &values, plan_->client_parameters + i));
      }
    }
    const ParameterValues parameters{.types = plan_->parameters, .values = &values};
    if (plan_->table == nullptr) return Constants(parameters);

    uint64_t offset = 0;
    std::optional<uint64_t> limit;
    VARVE_RETURN_IF_ERROR(Bound(plan_->offset, "OFFSET", parameters).Take(&offset));
    VARVE_RETURN_IF_ERROR(Bound(plan_->limit, "LIMIT", parameters).Take(&limit));

    ScanConditions conditions = TakeScanConditions(
        plan_->where, *plan_->table,
        [&](const PgQuery__ColumnRef& reference) { return plan_->Resolve(reference); }, parameters);
    if (!conditions.exact) {
      return absl::UnimplementedError("the conditions need the general engine");
    }
    TableScan scan{.terms = std::move(conditions.terms), .visible_at = conditions.visible_at};
    if (IsAggregate()) return Aggregate(std::move(scan), conditions.never);
    if (conditions.never) return ReadNothing(types_);
    if (plan_->sort.empty() && limit.has_value()) scan.limit = *limit + offset;
    return Rows(std::move(scan), offset, limit, parameters);
  }

  absl::StatusOr<std::vector<std::string>> Explain(const Row& parameters) const override {
    explained_.emplace();
    const absl::Status status = Open(parameters, nullptr).status();
    std::vector<std::string> lines = std::exchange(explained_, std::nullopt).value();
    VARVE_RETURN_IF_ERROR(status);
    if (lines.empty())
      lines.emplace_back(plan_->table == nullptr ? "Constants" : "No scan is needed");
    return lines;
  }

 private:
  // An expression of LIMIT or OFFSET, to be worked out.
  struct BoundExpression {
    absl::StatusOr<Datum> value;
    std::string_view what;
    absl::Status Take(std::optional<uint64_t>* number) const {
      VARVE_RETURN_IF_ERROR(value.status());
      if (value->is_null()) return absl::OkStatus();
      if (value->int64_value() < 0) {
        return MakeError(what == "LIMIT" ? "2201W" : "2201X",
                         StrCat(what, " must not be negative"));
      }
      *number = static_cast<uint64_t>(value->int64_value());
      return absl::OkStatus();
    }
    absl::Status Take(uint64_t* number) const {
      std::optional<uint64_t> some;
      VARVE_RETURN_IF_ERROR(Take(&some));
      *number = some.value_or(0);
      return absl::OkStatus();
    }
  };
  BoundExpression Bound(const PgQuery__Node* expression, std::string_view what,
                        const ParameterValues& parameters) const {
    if (expression == nullptr) return {Datum(), what};
    Row value(1);
    const absl::StatusOr<bool> is_taken =
        EvaluateFor(*expression, {kInt8Oid}, what, *plan_->context, parameters, &value, 0);
    if (!is_taken.ok()) return {is_taken.status(), what};
    if (!*is_taken)
      return {absl::UnimplementedError(StrCat(what, " needs the general engine")), what};
    return {value[0], what};
  }

  absl::StatusOr<std::unique_ptr<BatchReader>> ScanTable(const TableScan& scan) const {
    if (!explained_.has_value()) return plan_->table->Scan(scan);
    VARVE_ASSIGN_OR_RETURN(*explained_, plan_->table->ExplainScan(scan));
    return ReadNothing(types_);
  }

  absl::StatusOr<std::unique_ptr<BatchReader>> Constants(const ParameterValues& parameters) const {
    Row row(types_.size());
    for (size_t i = 0; i < types_.size(); ++i) {
      VARVE_RETURN_IF_ERROR(EvaluateOutput(i, parameters, &row));
    }
    return ReadOneRow(types_, std::move(row));
  }

  absl::Status EvaluateOutput(size_t i, const ParameterValues& parameters, Row* row) const {
    PgType type;
    return Evaluate(*plan_->outputs[i].expression, *plan_->context, parameters, &type, row, i)
        .status();
  }

  PgType TypeOfColumn(size_t column) const {
    return column == kCtidColumn ? PgType{kTidOid} : plan_->table->columns()[column].type;
  }

  bool IsAggregate() const { return plan_->outputs.front().kind >= NativeOutput::Kind::kCount; }

  absl::StatusOr<std::unique_ptr<BatchReader>> Aggregate(TableScan scan, bool never) const {
    Row row(types_.size());
    std::vector<std::optional<size_t>> slots(types_.size());
    bool is_known = scan.terms.empty() && !scan.visible_at.has_value() && !never;
    for (size_t i = 0; i < types_.size(); ++i) {
      const NativeOutput& output = plan_->outputs[i];
      if (output.kind == NativeOutput::Kind::kCount) {
        is_known = false;
      } else if (is_known) {
        const std::optional<Datum> extreme =
            plan_->table->Extreme(output.column, output.kind == NativeOutput::Kind::kMax);
        is_known = extreme.has_value();
        if (is_known) row.Set(i, *extreme);
      }
      if (!output.counts_rows) slots[i] = SlotInScan(output.column, &scan);
    }
    if (is_known) return ReadOneRow(types_, std::move(row));
    std::vector<int64_t> counts(types_.size(), 0);
    row = Row(types_.size());
    if (!never) {
      VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<BatchReader> rows, ScanTable(scan));
      ColumnBatch batch;
      for (;;) {
        VARVE_ASSIGN_OR_RETURN(const bool has_rows, rows->Next(&batch));
        if (!has_rows) break;
        for (size_t i = 0; i < types_.size(); ++i) Add(i, slots[i], batch, &counts[i], &row);
      }
    }
    for (size_t i = 0; i < types_.size(); ++i) {
      if (plan_->outputs[i].kind == NativeOutput::Kind::kCount) row.Set(i, Datum::Int64(counts[i]));
    }
    return ReadOneRow(types_, std::move(row));
  }

  void Add(size_t i, std::optional<size_t> slot, const ColumnBatch& batch, int64_t* count,
           Row* row) const {
    if (!slot.has_value()) {
      *count += static_cast<int64_t>(batch.num_rows());
      return;
    }
    const ColumnVector& column = batch.column(*slot);
    const NativeOutput::Kind kind = plan_->outputs[i].kind;
    if (kind == NativeOutput::Kind::kCount) {
      *count += std::count(column.nulls().begin(), column.nulls().end(), 0);
      return;
    }
    Datum best;  // of this batch
    for (size_t r = 0; r < batch.num_rows(); ++r) {
      if (column.is_null(r)) continue;
      const Datum value = column.at(r);
      if (best.is_null() || (CompareDatums(value, best) == std::strong_ordering::less) ==
                                (kind == NativeOutput::Kind::kMin)) {
        best = value;
      }
    }
    const Datum& so_far = (*row)[i];
    if (!best.is_null() &&
        (so_far.is_null() || (CompareDatums(best, so_far) == std::strong_ordering::less) ==
                                 (kind == NativeOutput::Kind::kMin))) {
      row->Set(i, best);
    }
  }

  absl::StatusOr<std::unique_ptr<BatchReader>> Rows(TableScan scan, uint64_t offset,
                                                    std::optional<uint64_t> limit,
                                                    const ParameterValues& parameters) const {
    std::vector<OutputRows::Column> outputs;
    bool is_plain = true;
    Row constants(types_.size());
    for (size_t i = 0; i < types_.size(); ++i) {
      const NativeOutput& output = plan_->outputs[i];
      OutputRows::Column column;
      if (output.kind == NativeOutput::Kind::kColumn) {
        column.slot = SlotInScan(output.column, &scan);
        column.from = TypeOfColumn(output.column);
        column.cast = output.cast;
        is_plain = is_plain && !output.cast.has_value() && column.slot == i;
      } else {
        VARVE_RETURN_IF_ERROR(EvaluateOutput(i, parameters, &constants));
        is_plain = false;
      }
      outputs.push_back(column);
    }
    std::vector<SortKey> keys;
    const size_t wanted = scan.columns.size();
    for (const SortKey& key : plan_->sort) {
      keys.push_back({SlotInScan(key.column, &scan), key.descending, key.nulls_first});
    }
    std::vector<PhysicalType> scanned;
    for (const size_t column : scan.columns) scanned.push_back(PhysicalOf(TypeOfColumn(column)));
    std::unique_ptr<BatchReader> rows;
    if (!keys.empty() && limit.has_value() &&
        dynamic_cast<const LakeTable*>(plan_->table.get()) != nullptr) {
      VARVE_ASSIGN_OR_RETURN(
          rows, ScanTimeWindow(*plan_->table, plan_->sort.front(), *limit + offset, &scan));
    }
    if (rows == nullptr || explained_.has_value()) {
      VARVE_ASSIGN_OR_RETURN(rows, ScanTable(scan));
    }
    if (!keys.empty()) {
      rows = SortRows(std::move(rows), std::move(keys), std::move(scanned), wanted);
    }
    if (offset > 0 || limit.has_value()) rows = LimitRows(std::move(rows), offset, limit);
    if (!is_plain) {
      rows = std::make_unique<OutputRows>(std::move(rows), std::move(outputs), types_,
                                          std::move(constants), plan_->context->format);
    }
    return rows;
  }

  std::unique_ptr<NativePlan> plan_;
  std::vector<PhysicalType> types_;
  mutable std::optional<std::vector<std::string>> explained_;  // while Explain runs
};

}  // namespace

std::unique_ptr<GeneralQuery> MakeNativeQuery(std::unique_ptr<NativePlan> plan) {
  return std::make_unique<NativeQuery>(std::move(plan));
}

}  // namespace varve::sql
