#include "sql/transaction/lake_table.h"

#include <algorithm>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/row_changes.h"
#include "lake/codec/inlined_value.h"
#include "lake/guard/violation.h"
#include "lake/retract/commits_in_doubt.h"
#include "lake/statistics/column_history_cache.h"
#include "lake/statistics/inlined_values.h"
#include "relations/inlined_names.h"
#include "sql/tables/scan_conditions.h"
#include "sql/tables/system/system_context.h"
#include "sql/transaction/ctid_filter.h"
#include "sql/transaction/lake_definitions.h"
#include "sql/transaction/listable_deletes.h"
#include "sql/transaction/unique_keys.h"
#include "sql/transaction/visible_order.h"
#include "sql/values/catalog_value.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

namespace {

std::vector<ResultColumn> ColumnsOf(const RelationSchema& relation,
                                    const LakeTransactionRef& transaction,
                                    InlinedColumns inlined_columns) {
  const LakeDescription lake = DescriptionOf(transaction, inlined_columns);
  const Oid oid = OidOfRelation(lake.number, relation.id);
  std::vector<SystemColumn> described = lake.columns_of(relation);
  std::vector<ResultColumn> columns;
  columns.reserve(described.size());
  for (SystemColumn& column : described) {
    columns.push_back({.name = std::move(column.name),
                       .type = column.type,
                       .table = oid,
                       .attribute = static_cast<int16_t>(columns.size() + 1)});
  }
  return columns;
}

// Rows of a scan as clients see them.
class LakeReader : public BatchReader {
 public:
  struct Column {
    bool is_ctid = false;
    bool is_same = true;  // shown as it is stored
    Type stored;
    PgType shown;
  };

  LakeReader(LakeTransactionRef transaction, RelationId relation, std::unique_ptr<RowScan> scan,
             std::vector<Column> columns, std::optional<SnapshotId> visible_at)
      : transaction_(std::move(transaction)),
        relation_(relation),
        scan_(std::move(scan)),
        columns_(std::move(columns)),
        visible_at_(visible_at),
        is_plain_(std::all_of(columns_.begin(), columns_.end(), [](const Column& column) {
          return !column.is_ctid && column.is_same;
        })) {
    for (const Column& column : columns_) types_.push_back(PhysicalOf(column.shown));
  }

  absl::StatusOr<bool> Next(ColumnBatch* batch) override {
    for (;;) {
      VARVE_ASSIGN_OR_RETURN(const bool has_rows, scan_->Next(&rows_));
      if (!has_rows) {
        batch->Reset(types_);
        return false;
      }
      if (visible_at_.has_value()) KeepVisible();
      if (rows_.num_rows() > 0) break;
    }
    if (is_plain_) {
      std::swap(*batch, rows_.columns);
      return true;
    }
    batch->Reset(types_);
    size_t next = 0;
    for (size_t i = 0; i < columns_.size(); ++i) {
      const Column& column = columns_[i];
      if (column.is_ctid) {
        ShownVersions& shown = transaction_->shown[relation_];
        ColumnVector& numbers = batch->mutable_column(i);
        for (size_t row = 0; row < rows_.num_rows(); ++row) {
          numbers.AppendInt64(shown.NumberOf(rows_.handles[row], rows_.begins[row]));
        }
      } else if (column.is_same) {
        const size_t slot = next++;
        if (rows_.columns.shared_column(slot) != nullptr) {
          batch->ShareColumn(i, rows_.columns.shared_column(slot));
        } else {
          std::swap(batch->mutable_column(i), rows_.columns.mutable_column(slot));
        }
      } else {
        ShowColumn(column.stored, rows_.columns.column(next++), column.shown,
                   &batch->mutable_column(i));
      }
    }
    batch->SetNumRows(rows_.num_rows());
    return true;
  }

 private:
  void KeepVisible() {
    selection_.clear();
    for (uint32_t row = 0; row < rows_.num_rows(); ++row) {
      if (rows_.begins[row] <= *visible_at_ && *visible_at_ < rows_.ends[row]) {
        selection_.push_back(row);
      }
    }
    if (selection_.size() < rows_.num_rows()) rows_.Select(selection_);
  }

  LakeTransactionRef transaction_;
  RelationId relation_;
  std::unique_ptr<RowScan> scan_;
  std::vector<Column> columns_;
  std::optional<SnapshotId> visible_at_;
  bool is_plain_;
  std::vector<PhysicalType> types_;
  ScanBatch rows_;
  std::vector<uint32_t> selection_;
};

constexpr size_t kInlinedSystemColumns = 3;  // row id, begin and end

// nullopt: it depends on the schema version.
std::optional<bool> AlwaysHoldsText(const LakeTransaction& transaction, int64_t table,
                                    std::string_view name) {
  const auto columns = transaction.lake->catalog->listener<ColumnHistoryCache>().ReadStored(
      transaction.rows.base().state(), table);
  if (!columns.ok()) return std::nullopt;
  bool has_text = false;
  bool has_other = false;
  for (const auto& [id, column] : **columns) {
    for (const ColumnHistory::Version& version : column.versions) {
      if (column.parent.has_value() || !EqualsIgnoreCase(version.name, name)) continue;
      (IsStringType(version.type) ? has_text : has_other) = true;
    }
  }
  return has_text && has_other ? std::nullopt : std::optional(has_text);
}

// Every read of a table begins with the list of its files.
absl::Status AwaitDeletesInDoubt(const LakeTransaction& transaction, const RelationSchema& relation,
                                 std::span<const Term> terms) {
  if (relation.id != kDataFile) return absl::OkStatus();
  for (const Term& term : terms) {
    if (term.column != relation.handle[0] || term.op != Comparison::kEqual ||
        term.constants[0].is_null()) {
      continue;
    }
    auto& doubts = transaction.lake->catalog->listener<CommitsInDoubt>();
    return WithSqlWords(
        doubts.AwaitDeletes(transaction.rows.base(), term.constants[0].int64_value()),
        *transaction.lake);
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status WithSqlWords(const absl::Status& status, const Lake& lake) {
  if (absl::IsAborted(status) && SqlErrorOf(status).state != kDeadlockDetected) {
    return MakeError(sqlstate::kSerializationFailure, std::string(MessageOf(status)));
  }
  if (std::optional<std::string> rule = ViolatedRule(status)) {
    constexpr std::string_view kIntegrityConstraintViolation = "23000";
    return SqlError{.state = std::string(kIntegrityConstraintViolation),
                    .message = std::string(MessageOf(status)),
                    .schema = lake.schema,
                    .constraint = *std::move(rule)}
        .ToStatus();
  }
  const std::optional<DuplicateKey> key = DuplicateKeyOf(status);
  if (!key.has_value()) return status;
  return SqlError{.state = std::string(sqlstate::kUniqueViolation),
                  .message = std::string(MessageOf(status)),
                  .detail = key->detail,
                  .schema = lake.schema,
                  .table = key->table,
                  .constraint = key->constraint}
      .ToStatus();
}

absl::Status CheckWritable(const LakeTransaction& transaction, std::string_view table) {
  if (const auto& ref = transaction.rows.base().state()->ref; ref != nullptr && ref->is_tag) {
    return MakeError(sqlstate::kReadOnlySqlTransaction, "a tag is read-only; write to a branch");
  }
  if (!transaction.is_read_only &&
      (transaction.permitted.rights().anywhere() & privilege::kWriting) == 0) {
    return MakeError(sqlstate::kInsufficientPrivilege,
                     table.empty()
                         ? StrCat("permission denied for schema ", transaction.lake->schema)
                         : StrCat("permission denied for table ", table));
  }
  return transaction.is_read_only
             ? MakeError(sqlstate::kReadOnlySqlTransaction,
                         "cannot execute a statement that writes in a read-only transaction")
             : absl::OkStatus();
}

absl::Status NotNullViolation(const std::string& table, const std::string& column) {
  return SqlError{.state = std::string(sqlstate::kNotNullViolation),
                  .message = StrCat("null value in column \"", column, "\" of relation \"", table,
                                    "\" violates not-null constraint"),
                  .table = table,
                  .column = column}
      .ToStatus();
}

LakeDescription DescriptionOf(const LakeTransactionRef& transaction,
                              InlinedColumns inlined_columns) {
  LakeDescription description{.name = transaction->lake->schema,
                              .number = transaction->lake->number};
  // A description may outlive the transaction it was made in, but is not asked then.
  description.columns_of = [lake = transaction.get(),
                            inlined_columns](const RelationSchema& relation) {
    const std::optional<InlinedName> inlined = ParseInlinedName(relation.name);
    std::vector<SystemColumn> columns;
    columns.reserve(relation.columns.num_columns());
    // No columns, which FindInLake reports, rather than columns in a wrong order.
    for (const size_t i : VisibleColumns(lake->rows, relation).value_or(std::vector<size_t>())) {
      const ColumnSchema& column = relation.columns.column(i);
      SystemColumn& shown = columns.emplace_back(SystemColumn{
          .name = column.name, .type = PgTypeOf(column), .not_null = !column.nullable});
      if (inlined.has_value() && !inlined->has_deletes() && i >= kInlinedSystemColumns &&
          (inlined_columns == InlinedColumns::kDuckDb ||
           column.declared_type != FormatType(shown.type))) {
        shown.type = PgTypeOfInlined(column, lake->HoldsText(relation, i));
      }
    }
    return columns;
  };
  return description;
}

bool LakeTransaction::HoldsText(const RelationSchema& relation, size_t position) const {
  const ColumnSchema& column = relation.columns.column(position);
  const int64_t table_id = ParseInlinedName(relation.name)->table_id;
  // Only of these the lake has to be asked what they mean.
  if (column.type.kind() != TypeKind::kVarchar && column.type.kind() != TypeKind::kJson) {
    return false;
  }
  if (const std::optional<bool> always = AlwaysHoldsText(*this, table_id, column.name))
    return *always;
  if (!IsInlinedRowsRelation(relation)) return false;
  const auto stored = StoredColumnsOf(CommitView(rows.base().state()), relation);
  return stored.ok() && std::ranges::any_of(*stored, [&](const StoredTree& one) {
           return one.position == position && IsStringType(one.tree.type);
         });
}

LakeTable::LakeTable(LakeTransactionRef transaction, RelationRef relation,
                     std::optional<SnapshotId> at, InlinedColumns inlined_columns)
    : WritableTable(ColumnsOf(*relation, transaction, inlined_columns)),
      transaction_(std::move(transaction)),
      relation_(std::move(relation)),
      at_(at) {
  stored_columns_.reserve(columns().size());
  for (const ResultColumn& shown : columns()) {
    size_t i = stored_columns_.size();
    if (relation_->columns.column(i).name != shown.name) i = *relation_->columns.Find(shown.name);
    is_shown_as_stored_.push_back(IsSameDatum(relation_->columns.column(i).type, shown.type));
    stored_columns_.push_back(i);
  }
  for (const size_t column : PrimaryKeyOf(*relation_)) {
    const auto found = std::find(stored_columns_.begin(), stored_columns_.end(), column);
    primary_key_.push_back(found - stored_columns_.begin());
  }
}

bool LakeTable::is_versioned() const {
  return !at_.has_value() && relation_->versioning == Versioning::kInterval;
}

bool LakeTable::is_not_null(size_t column) const {
  return !stored(column).nullable;
}

absl::StatusOr<std::string> LakeTable::default_expression(size_t column) const {
  if (definitions_ == nullptr) {
    VARVE_ASSIGN_OR_RETURN(definitions_, LakeDefinitions::Read(transaction_));
  }
  return definitions_->DefaultOf(relation_->name, columns()[column].name);
}

std::optional<Datum> LakeTable::Extreme(size_t column, bool is_max) const {
  if (at_.has_value() || !is_max || !transaction_->permitted.may_read() ||
      relation_->id != kSnapshot || columns()[column].name != "snapshot_id") {
    return std::nullopt;
  }
  if (transaction_->reads != nullptr) transaction_->reads->Add(*relation_);
  const std::optional<SnapshotId> last = transaction_->rows.last_snapshot();
  return last.has_value() ? Datum::Int64(static_cast<int64_t>(*last)) : Datum();
}

absl::StatusOr<LakeTable::Plan> LakeTable::PlanScan(const TableScan& scan) const {
  Plan plan;
  plan.options.rows = ScanRows::kRetainedVersions;
  plan.options.columns.emplace();
  plan.options.with_intervals = false;
  plan.options.limit = scan.limit;
  plan.options.order = scan.in_key_order ? ScanOrder::kKey : ScanOrder::kAny;
  for (const size_t column : scan.columns) {
    if (column == kCtidColumn) {
      plan.options.with_handles = true;
      plan.options.with_intervals = true;
    } else {
      plan.options.columns->push_back(stored_columns_[column]);
    }
  }
  if (!scan.in_key_order && !scan.columns.empty() && IsShort()) {
    std::vector<size_t>& columns = *plan.options.columns;
    plan.order = AgeOrder{.num_columns = columns.size(), .limit = scan.limit};
    plan.options.with_intervals = true;
    plan.options.limit.reset();
    if (relation_->unique_column.has_value()) {
      const auto id = std::find(columns.begin(), columns.end(), *relation_->unique_column);
      plan.order->id_column = id - columns.begin();
      if (id == columns.end()) columns.push_back(*relation_->unique_column);
    }
  }
  std::vector<Term> terms;
  std::string scratch;
  for (const Term& term : scan.terms) {
    Term mine{.column = stored_columns_[term.column], .op = term.op, .constants = term.constants};
    if (!is_shown_as_stored_[term.column]) {
      for (size_t i = 0; i < term.constants.size(); ++i) {
        Datum value;
        VARVE_RETURN_IF_ERROR(StoreValue(columns()[term.column].type, term.constants[i],
                                         stored(term.column).type, &scratch, &value));
        mine.constants.Set(i, value);
      }
    }
    terms.push_back(std::move(mine));
  }
  VARVE_RETURN_IF_ERROR(AwaitDeletesInDoubt(*transaction_, *relation_, terms));
  if (relation_->id == kDataFile) {
    const FileScan files = {.columns = *plan.options.columns,
                            .terms = terms,
                            .is_of_duckdb = transaction_->is_duckdb && !plan.options.with_handles};
    VARVE_ASSIGN_OR_RETURN(plan.refusal,
                           CheckDeletesAreListable(transaction_->rows.base(), *relation_, files));
  }
  plan.options.predicate = Predicate(std::move(terms));
  if (at_.has_value()) {
    plan.options.rows = ScanRows::kVisible;
    plan.at = at_;
  } else if (scan.visible_at.has_value()) {
    plan.options.rows = ScanRows::kVisible;
    plan.at = scan.visible_at;
    if (!transaction_->rows.base().state()->draft_reach.has_value() &&
        transaction_->rows.row_changes().relations().empty()) {
      // What is visible above the last snapshot is visible at it, unless rows came before theirs.
      plan.at = std::min(*plan.at, transaction_->rows.last_snapshot().value_or(0));
    }
  }
  if (transaction_->reads != nullptr) transaction_->reads->Add(*relation_, plan.options);
  return plan;
}

// Whether columnar files have no more rows of it than fit into a batch: then intervals, which clean
// reads do without, cost nothing.
bool LakeTable::IsShort() const {
  const RelationColumns* const files =
      transaction_->rows.base().state()->columnar->Find(relation_->id);
  if (files == nullptr) return true;
  uint64_t rows = 0;
  for (const ColumnarPart& part : files->l1) rows += part.table->num_rows();
  for (const ColumnarSegment& segment : files->segments) rows += segment.rows();
  return rows <= ScanOptions().batch_rows;
}

absl::StatusOr<std::unique_ptr<RowScan>> LakeTable::OpenScan(const TableScan& scan,
                                                             Plan* plan) const {
  VARVE_ASSIGN_OR_RETURN(*plan, PlanScan(scan));
  absl::StatusOr<std::unique_ptr<RowScan>> rows =
      transaction_->permitted.Scan(relation_, plan->options, plan->at);
  if (!at_.has_value() && scan.visible_at.has_value() && absl::IsNotFound(rows.status())) {
    // The snapshot is not there (any more), but the condition still means something.
    plan->options.rows = ScanRows::kRetainedVersions;
    plan->options.with_intervals = true;
    plan->options.limit.reset();
    plan->test_visible_at = scan.visible_at;
    rows = transaction_->permitted.Scan(relation_, plan->options);
  }
  if (!rows.ok() || !plan->order.has_value()) return rows;
  if (plan->test_visible_at.has_value()) plan->order->limit.reset();
  return OldestFirst(*std::move(rows), *plan->order);
}

// Rows named by their ctids, found one by one. `names` is one of the scan's terms.
absl::StatusOr<std::unique_ptr<BatchReader>> LakeTable::ReadNamed(const Term& names,
                                                                  const TableScan& scan) const {
  const bool needs_values = scan.terms.size() > 1 || std::ranges::count(scan.columns, kCtidColumn) <
                                                         std::ssize(scan.columns);
  ColumnBatch batch(TypesOf(scan));
  size_t count = 0;
  for (const int64_t ctid : CtidsNamedBy(names)) {
    if (count == scan.limit) break;
    std::optional<Row> row;
    if (needs_values) {
      VARVE_ASSIGN_OR_RETURN(row, ReadRow(ctid));
    } else {
      VARVE_ASSIGN_OR_RETURN(const bool is_there, HasRow(ctid));
      if (is_there) row.emplace();
    }
    const auto value_of = [&](size_t column) {
      return column == kCtidColumn ? Datum::Int64(ctid) : (*row)[column];
    };
    const auto matches = [&](const Term& term) {
      return &term == &names || Predicate::TermMatches(term, value_of(term.column));
    };
    if (!row.has_value() || !std::ranges::all_of(scan.terms, matches)) continue;
    for (size_t c = 0; c < scan.columns.size(); ++c) {
      batch.mutable_column(c).Append(value_of(scan.columns[c]));
    }
    ++count;
  }
  batch.SetNumRows(count);
  return ReadBatch(std::move(batch));
}

absl::StatusOr<std::unique_ptr<BatchReader>> LakeTable::Scan(const TableScan& scan) const {
  for (const Term& term : scan.terms) {
    if (term.column != kCtidColumn) continue;
    if ((term.op == Comparison::kEqual || term.op == Comparison::kIn) &&
        !scan.visible_at.has_value() && !at_.has_value()) {
      return ReadNamed(term, scan);
    }
    return ScanByCtid(scan);
  }
  Plan plan;
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<RowScan> rows, OpenScan(scan, &plan));
  if (!plan.refusal.has_value()) return ReaderOf(scan, std::move(rows), plan.test_visible_at);
  ColumnBatch batch(TypesOf(scan));
  for (size_t i = 0; i < scan.columns.size(); ++i) {
    batch.mutable_column(i).Append((*plan.refusal)[stored_columns_[scan.columns[i]]]);
  }
  batch.SetNumRows(1);
  return ReadBatch(std::move(batch));
}

absl::StatusOr<std::vector<std::unique_ptr<BatchReader>>> LakeTable::ScanInParts(
    const TableScan& scan, size_t most) const {
  // Ctids are numbered by the transaction, which is one thread's.
  const bool has_ctids =
      std::ranges::count(scan.columns, kCtidColumn) > 0 ||
      std::ranges::any_of(scan.terms, [](const Term& t) { return t.column == kCtidColumn; });
  if (has_ctids) {
    return Table::ScanInParts(scan, most);
  }
  VARVE_ASSIGN_OR_RETURN(Plan plan, PlanScan(scan));
  if (plan.order.has_value() || plan.refusal.has_value()) {
    return Table::ScanInParts(scan, most);
  }
  absl::StatusOr<std::vector<std::unique_ptr<RowScan>>> parts =
      transaction_->permitted.ScanInParts(relation_, std::move(plan.options), plan.at, most);
  if (absl::IsNotFound(parts.status())) {
    return Table::ScanInParts(scan, most);  // the snapshot is not there: see OpenScan
  }
  VARVE_RETURN_IF_ERROR(parts.status());
  std::vector<std::unique_ptr<BatchReader>> readers;
  for (std::unique_ptr<RowScan>& part : *parts) {
    readers.push_back(ReaderOf(scan, std::move(part), std::nullopt));
  }
  return readers;
}

std::unique_ptr<BatchReader> LakeTable::ReaderOf(const TableScan& scan,
                                                 std::unique_ptr<RowScan> rows,
                                                 std::optional<SnapshotId> test_visible_at) const {
  std::vector<LakeReader::Column> shown;
  for (const size_t column : scan.columns) {
    if (column == kCtidColumn) {
      shown.push_back({.is_ctid = true, .stored = TypeKind::kInt64, .shown = {kTidOid}});
    } else {
      shown.push_back({.is_same = is_shown_as_stored_[column],
                       .stored = stored(column).type,
                       .shown = columns()[column].type});
    }
  }
  return std::make_unique<LakeReader>(transaction_, relation_->id, std::move(rows),
                                      std::move(shown), test_visible_at);
}

absl::StatusOr<std::vector<std::string>> LakeTable::ExplainScan(const TableScan& scan) const {
  VARVE_RETURN_IF_ERROR(transaction_->permitted.CheckReadsAll("EXPLAIN"));  // it counts hidden rows
  Plan plan;
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<RowScan> rows, OpenScan(scan, &plan));
  ScanBatch batch;
  for (;;) {
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, rows->Next(&batch));
    if (!has_rows) break;
  }
  const ScanStats& stats = rows->stats();
  const ColumnarScanCounters& packs = stats.columnar;
  std::vector<std::string> lines;
  lines.push_back(StrCat("Scan of ", relation_->name,
                         plan.at.has_value() ? StrCat(" at snapshot ", *plan.at)
                                             : std::string(", all retained versions")));
  std::string conditions;
  for (const Term& term : scan.terms) {
    StrAppend(&conditions, conditions.empty() ? "" : " and ",
              TextOfTerm(term, columns()[term.column]));
  }
  if (!conditions.empty()) lines.push_back(StrCat("  conditions: ", conditions));
  lines.push_back(StrCat("  path: ", stats.path == ScanPath::kMemory     ? "memory"
                                     : stats.path == ScanPath::kColumnar ? "columnar"
                                                                         : "row store"));
  if (!stats.fell_back.empty()) lines.push_back(StrCat("  fell back: ", stats.fell_back));
  lines.push_back(StrCat("  rows: ", stats.rows_returned));
  if (stats.path == ScanPath::kColumnar) {
    lines.push_back(StrCat("  packs: ", packs.packs_clean, " clean, ", packs.packs_normal,
                           " normal, ", packs.packs_skipped, " skipped"));
    for (size_t i = 0; i < packs.rejected.size(); ++i) {
      if (packs.rejected[i] == 0) continue;
      lines.push_back(StrCat("    not clean, ",
                             CleanReadRejectionName(static_cast<CleanReadRejection>(i)), ": ",
                             packs.rejected[i]));
    }
    lines.push_back(
        StrCat("  bytes: ", packs.bytes_read, ", of handles and versions ", packs.mvcc_bytes_read));
  }
  return lines;
}

}  // namespace varve::sql
