#include "sql/dml/running_statement.h"

#include <algorithm>
#include <cassert>
#include <optional>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "sql/dml/changed_rows.h"
#include "sql/dml/column_defaults.h"
#include "sql/query/query_planner.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

namespace {

absl::Status WrongDelivery() {
  return absl::InternalError("the statement does not deliver its result in this way");
}

class RunningBase : public RunningStatement {
 public:
  RunningBase(std::vector<ResultColumn> columns, StatementEnd end)
      : columns_(std::move(columns)), end_(std::move(end)) {}
  ~RunningBase() override {
    if (end_) end_(absl::CancelledError("given up")).IgnoreError();
  }

  std::span<const ResultColumn> columns() const override { return columns_; }
  absl::StatusOr<bool> Next(ColumnBatch* /*batch*/) override { return WrongDelivery(); }
  absl::StatusOr<bool> NextCopyData(std::string* /*bytes*/,
                                    std::vector<size_t>* /*ends*/) override {
    return WrongDelivery();
  }
  bool is_binary_copy() const override { return false; }
  absl::Status Write(std::string_view /*bytes*/) override { return WrongDelivery(); }

 protected:
  // Tells the session how it went, the first time.
  absl::Status End(const absl::Status& outcome) {
    if (!end_) return outcome;
    const StatementEnd end = std::exchange(end_, nullptr);
    const absl::Status status = end(outcome);
    return status.ok() ? outcome : status;
  }

 private:
  std::vector<ResultColumn> columns_;
  StatementEnd end_;
};

class Nothing : public RunningBase {
 public:
  Nothing(std::string tag, StatementEnd end)
      : RunningBase({}, std::move(end)), tag_(std::move(tag)) {}
  Delivery delivery() const override { return Delivery::kNothing; }
  absl::StatusOr<std::string> Finish() override {
    VARVE_RETURN_IF_ERROR(End(absl::OkStatus()));
    return tag_;
  }

 private:
  std::string tag_;
};

class Rows : public RunningBase {
 public:
  Rows(std::vector<ResultColumn> columns, std::unique_ptr<StatementScope> scope,
       std::unique_ptr<GeneralQuery> query, std::unique_ptr<BatchReader> rows, std::string tag,
       StatementEnd end)
      : RunningBase(std::move(columns), std::move(end)),
        scope_(std::move(scope)),
        query_(std::move(query)),
        rows_(std::move(rows)),
        tag_(std::move(tag)) {}
  // A cursor or portal that is closed before its end is no error.
  ~Rows() override {
    if (tag_ == "SELECT" || tag_ == "COPY") End(absl::OkStatus()).IgnoreError();
  }

  Delivery delivery() const override { return Delivery::kRows; }

  absl::StatusOr<bool> Next(ColumnBatch* batch) override {
    if (rows_ == nullptr) {
      batch->Clear();
      return false;
    }
    absl::StatusOr<bool> has_rows = false;
    if (scope_ != nullptr) {
      const absl::Status status = scope_->check_cancelled();
      if (!status.ok()) has_rows = status;
    }
    if (has_rows.ok()) has_rows = rows_->Next(batch);
    if (!has_rows.ok()) {
      rows_.reset();
      return End(has_rows.status());
    }
    count_ += batch->num_rows();
    if (!*has_rows) rows_.reset();
    return has_rows;
  }

  absl::StatusOr<std::string> Finish() override {
    rows_.reset();
    VARVE_RETURN_IF_ERROR(End(absl::OkStatus()));
    return tag_ == "SELECT" ? StrCat("SELECT ", count_) : tag_;
  }

 protected:
  std::unique_ptr<StatementScope> scope_;
  std::unique_ptr<GeneralQuery> query_;  // goes after its rows
  std::unique_ptr<BatchReader> rows_;
  uint64_t count_ = 0;

 private:
  std::string tag_;
};

std::vector<CopyColumn> CopyColumnsOf(std::span<const ResultColumn> columns) {
  std::vector<CopyColumn> copied;
  for (const ResultColumn& column : columns) copied.push_back({column.name, column.type});
  return copied;
}

class CopyOut : public Rows {
 public:
  CopyOut(std::vector<ResultColumn> columns, std::unique_ptr<StatementScope> scope,
          std::unique_ptr<GeneralQuery> query, std::unique_ptr<BatchReader> rows,
          const CopyOptions& options, StatementEnd end)
      : Rows(columns, nullptr, std::move(query), std::move(rows), "COPY", std::move(end)),
        options_(options),
        writer_(CopyColumnsOf(columns), options, scope->format) {
    scope_ = std::move(scope);
  }

  Delivery delivery() const override { return Delivery::kCopyOut; }
  bool is_binary_copy() const override { return options_.format == CopyFormat::kBinary; }

  bool FrameCopyData() override {
    assert(count_ == 0 && !is_done_);
    writer_ = CopyWriter(CopyColumnsOf(columns()), options_, scope_->format, /*framed=*/true);
    return true;
  }

  absl::StatusOr<bool> NextCopyData(std::string* bytes, std::vector<size_t>* ends) override {
    if (is_done_) return false;
    if (next_row_ == batch_.num_rows()) {
      next_row_ = 0;
      VARVE_ASSIGN_OR_RETURN(const bool has_rows, Next(&batch_));
      if (!has_rows) {
        writer_.Finish(bytes, ends);
        is_done_ = true;
        return true;
      }
    }
    const size_t count = std::min(kMostRows, batch_.num_rows() - next_row_);
    writer_.Append(batch_, next_row_, count, bytes, ends);
    next_row_ += count;
    return true;
  }

  absl::StatusOr<std::string> Finish() override {
    VARVE_RETURN_IF_ERROR(Rows::Finish().status());
    return StrCat("COPY ", count_);
  }

 private:
  // Few enough to stay in the processor's cache while they are encoded and put into messages.
  static constexpr size_t kMostRows = 512;

  CopyOptions options_;
  CopyWriter writer_;
  ColumnBatch batch_;
  size_t next_row_ = 0;  // of the batch
  bool is_done_ = false;
};

class CopyIn : public RunningBase {
 public:
  CopyIn(std::vector<ResultColumn> columns, std::unique_ptr<StatementScope> scope,
         std::shared_ptr<WritableTable> table, std::vector<size_t> places,
         const CopyOptions& options, const PgQuery__SelectStmt* filter, StatementEnd end)
      : RunningBase(columns, std::move(end)),
        scope_(std::move(scope)),
        table_(std::move(table)),
        places_(std::move(places)),
        filter_(filter),
        is_binary_(options.format == CopyFormat::kBinary),
        reader_(CopyReader::Make(table_->name(), CopyColumnsOf(columns), options, scope_->format)) {
    for (const ResultColumn& column : columns) types_.push_back(PhysicalOf(column.type));
    batch_.Reset(types_);
  }

  Delivery delivery() const override { return Delivery::kCopyIn; }
  bool is_binary_copy() const override { return is_binary_; }

  absl::Status Write(std::string_view bytes) override {
    return InsertAfter(is_waiting_ ? absl::OkStatus() : reader_->Read(bytes, &batch_));
  }

  absl::StatusOr<std::string> Finish() override {
    VARVE_RETURN_IF_ERROR(InsertAfter(is_waiting_ ? absl::OkStatus() : reader_->Finish(&batch_)));
    VARVE_RETURN_IF_ERROR(End(absl::OkStatus()));
    return StrCat("COPY ", count_);
  }

 private:
  // A batch that meets a lock is kept for the same call to come again.
  absl::Status InsertAfter(const absl::Status& read) {
    if (!read.ok()) return End(read);
    const uint64_t count = count_;
    const absl::Status status = scope_->run_attempts([&] {
      count_ = count;
      return Insert();
    });
    is_waiting_ = !status.ok() && scope_->names->is_waiting_for_lock();
    if (!status.ok()) return is_waiting_ ? status : End(status);
    batch_.Reset(types_);
    return absl::OkStatus();
  }

  absl::Status Insert() {
    if (!defaults_.has_value()) {
      defaults_.emplace(*table_, scope_->context);
      VARVE_RETURN_IF_ERROR(defaults_->LeaveOut(places_));
    }
    std::shared_ptr<WritableTable> target = table_;
    if (filter_ != nullptr) {
      target = std::make_shared<TemporaryTable>(
          TemporaryTable::Definition{.name = table_->name(), .columns = table_->columns()});
    }
    Row row(table_->columns().size());
    for (size_t r = 0; r < batch_.num_rows(); ++r) {
      if (defaults_->has_left_out()) row = Row(table_->columns().size());
      VARVE_RETURN_IF_ERROR(defaults_->SetLeftOut(&row));
      for (size_t i = 0; i < places_.size(); ++i) {
        row.SetBorrowed(places_[i], batch_.column(i).at(r));
      }
      VARVE_RETURN_IF_ERROR(target->Insert(row.values()));
    }
    if (filter_ == nullptr) {
      count_ += batch_.num_rows();
    } else if (batch_.num_rows() > 0) {
      VARVE_RETURN_IF_ERROR(InsertMatching(target));
    }
    return absl::OkStatus();
  }

  absl::Status InsertMatching(const TableRef& received) {
    StatementContext context = scope_->context;
    const OverlaidNames names(*context.names, *filter_->from_clause[0]->range_var, received);
    context.names = &names;
    VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<GeneralQuery> query,
                           PlanQuery(*filter_, context, {}));
    VARVE_ASSIGN_OR_RETURN(const int64_t count,
                           InsertResultOf(*query, Row(), context, table_.get()));
    count_ += static_cast<uint64_t>(count);
    return absl::OkStatus();
  }

  std::unique_ptr<StatementScope> scope_;
  std::shared_ptr<WritableTable> table_;
  std::vector<size_t> places_;
  const PgQuery__SelectStmt* filter_;
  std::optional<ColumnDefaults> defaults_;  // once there are rows
  bool is_binary_;
  std::unique_ptr<CopyReader> reader_;
  std::vector<PhysicalType> types_;
  ColumnBatch batch_;
  uint64_t count_ = 0;
  bool is_waiting_ = false;
};

std::vector<ResultColumn> ColumnsOf(const GeneralQuery& query) {
  return {query.columns().begin(), query.columns().end()};
}

}  // namespace

std::unique_ptr<RunningStatement> RunNothing(std::string tag, StatementEnd end) {
  return std::make_unique<Nothing>(std::move(tag), std::move(end));
}

std::unique_ptr<RunningStatement> RunRows(std::unique_ptr<StatementScope> scope,
                                          std::unique_ptr<GeneralQuery> query,
                                          std::unique_ptr<BatchReader> rows, std::string tag,
                                          StatementEnd end) {
  std::vector<ResultColumn> columns = ColumnsOf(*query);
  return std::make_unique<Rows>(std::move(columns), std::move(scope), std::move(query),
                                std::move(rows), std::move(tag), std::move(end));
}

std::unique_ptr<RunningStatement> RunStoredRows(std::vector<ResultColumn> columns,
                                                std::unique_ptr<BatchReader> rows, std::string tag,
                                                StatementEnd end) {
  return std::make_unique<Rows>(std::move(columns), nullptr, nullptr, std::move(rows),
                                std::move(tag), std::move(end));
}

std::unique_ptr<RunningStatement> RunCopyOut(std::unique_ptr<StatementScope> scope,
                                             std::unique_ptr<GeneralQuery> query,
                                             std::unique_ptr<BatchReader> rows,
                                             const CopyOptions& options, StatementEnd end) {
  std::vector<ResultColumn> columns = ColumnsOf(*query);
  return std::make_unique<CopyOut>(std::move(columns), std::move(scope), std::move(query),
                                   std::move(rows), options, std::move(end));
}

std::unique_ptr<RunningStatement> RunCopyIn(std::unique_ptr<StatementScope> scope,
                                            std::shared_ptr<WritableTable> table,
                                            std::vector<size_t> columns, const CopyOptions& options,
                                            const PgQuery__SelectStmt* filter, StatementEnd end) {
  std::vector<ResultColumn> described;
  for (const size_t column : columns) described.push_back(table->columns()[column]);
  return std::make_unique<CopyIn>(std::move(described), std::move(scope), std::move(table),
                                  std::move(columns), options, filter, std::move(end));
}

std::unique_ptr<BatchReader> TextRows(const std::vector<std::vector<std::string>>& rows,
                                      size_t columns) {
  ColumnBatch batch(std::vector<PhysicalType>(columns, PhysicalType::kBytes));
  for (const std::vector<std::string>& row : rows) {
    for (size_t i = 0; i < columns; ++i) batch.mutable_column(i).AppendBytes(row[i]);
  }
  batch.SetNumRows(rows.size());
  return ReadBatch(std::move(batch));
}

}  // namespace varve::sql
