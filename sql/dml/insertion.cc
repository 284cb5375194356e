// INSERT: rows of constants, rows of a query, and what becomes of those whose key is there.
#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "sql/dml/assigned_values.h"
#include "sql/dml/changed_rows.h"
#include "sql/dml/column_defaults.h"
#include "sql/dml/conflict_target.h"
#include "sql/dml/late_reads.h"
#include "sql/dml/returning.h"
#include "sql/query/expression.h"
#include "sql/query/query_planner.h"
#include "sql/settings/no_effect.h"
#include "sql/transaction/duckdb_inlined_insert.h"
#include "sql/transaction/lake_table.h"
#include "sql/values/literal.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

namespace {

using NodeList = std::span<PgQuery__Node* const>;

bool IsPlainValues(const PgQuery__SelectStmt& select) {
  return select.n_values_lists > 0 && select.n_sort_clause == 0 && select.limit_count == nullptr &&
         select.limit_offset == nullptr && select.with_clause == nullptr;
}

struct ByValues {
  bool operator()(const Row& a, const Row& b) const {
    return std::ranges::lexicographical_compare(
        a.values(), b.values(),
        [](const Datum& x, const Datum& y) { return CompareDatums(x, y) < 0; });
  }
};

class Inserter {
 public:
  Inserter(const PgQuery__InsertStmt& insert, const ModificationContext& context)
      : insert_(insert), context_(context) {}

  absl::StatusOr<Modification> Run() {
    if (insert_.with_clause != nullptr && insert_.select_stmt != nullptr &&
        insert_.select_stmt->select_stmt->with_clause != nullptr) {
      return MakeError(sqlstate::kFeatureNotSupported, "INSERT with two WITH clauses");
    }
    VARVE_ASSIGN_OR_RETURN(table_, context_.names.FindWritable(*insert_.relation));
    VARVE_RETURN_IF_ERROR(table_->CheckWritable());
    table_ = AdaptToDuckDbInsert(std::move(table_), insert_, *context_.statement.tree);
    VARVE_ASSIGN_OR_RETURN(
        columns_, TargetColumns(ListOf(insert_.n_cols, insert_.cols), *table_, context_.statement));
    returning_.emplace(ListOf(insert_.n_returning_list, insert_.returning_list), *insert_.relation,
                       *table_, context_);
    defaults_.emplace(*table_, context_.statement);
    if (insert_.on_conflict_clause != nullptr) {
      VARVE_RETURN_IF_ERROR(CheckConflictTarget(*insert_.on_conflict_clause, table_.get()));
    }
    VARVE_RETURN_IF_ERROR(CheckReturning(insert_, *context_.statement.names));
    if (insert_.override != PG_QUERY__OVERRIDING_KIND__OVERRIDING_SYSTEM_VALUE) {
      VARVE_ASSIGN_OR_RETURN(generated_, GeneratedColumnsOf(*table_));
    }
    if (insert_.override == PG_QUERY__OVERRIDING_KIND__OVERRIDING_USER_VALUE) {
      return RefuseFeature("OVERRIDING USER VALUE", "Leave the identity columns out.");
    }
    if (insert_.select_stmt == nullptr) {
      columns_.clear();  // DEFAULT VALUES
      VARVE_RETURN_IF_ERROR(defaults_->LeaveOut(columns_));
      VARVE_RETURN_IF_ERROR(AddNew(Row(table_->columns().size())));
    } else if (IsPlainValues(*insert_.select_stmt->select_stmt)) {
      VARVE_RETURN_IF_ERROR(InsertValues(*insert_.select_stmt->select_stmt));
    } else {
      VARVE_RETURN_IF_ERROR(InsertQuery());
    }
    VARVE_RETURN_IF_ERROR(returning_->Finish(&result_));
    return std::move(result_);
  }

 private:
  absl::Status InsertValues(const PgQuery__SelectStmt& values) {
    // Lists may be shorter than the table.
    const size_t length = values.values_lists[0]->list->n_items;
    if (insert_.n_cols == 0 && length < columns_.size()) columns_.resize(length);
    VARVE_RETURN_IF_ERROR(defaults_->LeaveOut(columns_));
    bool has_subquery = false;
    // All lists are checked before a default takes a number from a sequence.
    for (const PgQuery__Node* node : ListOf(values.n_values_lists, values.values_lists)) {
      const NodeList items = ListOf(node->list->n_items, node->list->items);
      if (items.size() > table_->columns().size() ||
          (insert_.n_cols > 0 && items.size() > columns_.size())) {
        return MakeError(sqlstate::kSyntaxError, "INSERT has more expressions than target columns");
      }
      if (items.size() < columns_.size() && insert_.n_cols > 0) {
        return MakeError(sqlstate::kSyntaxError, "INSERT has more target columns than expressions");
      }
      if (items.size() != columns_.size()) {
        return MakeError(sqlstate::kSyntaxError, "VALUES lists must all be the same length");
      }
      for (size_t i = 0; i < items.size(); ++i) {
        if (items[i]->node_case == PG_QUERY__NODE__NODE_SET_TO_DEFAULT) continue;
        VARVE_RETURN_IF_ERROR(CheckAssignable(*table_, generated_, columns_[i]));
        has_subquery |=
            items[i]->node_case != PG_QUERY__NODE__NODE_A_CONST && !TableNamesIn(*items[i]).empty();
      }
    }
    std::vector<Row> waiting;  // a subquery must not see them
    for (const PgQuery__Node* node : ListOf(values.n_values_lists, values.values_lists)) {
      const NodeList items = ListOf(node->list->n_items, node->list->items);
      Row row(table_->columns().size());
      std::vector<size_t> others;  // items that need a query
      for (size_t i = 0; i < items.size(); ++i) {
        if (items[i]->node_case == PG_QUERY__NODE__NODE_SET_TO_DEFAULT) {
          VARVE_RETURN_IF_ERROR(defaults_->Set(columns_[i], &row));
          continue;
        }
        const ResultColumn& column = table_->columns()[columns_[i]];
        VARVE_ASSIGN_OR_RETURN(const bool is_taken,
                               EvaluateFor(*items[i], column.type, column.name, context_.statement,
                                           ParametersOf(context_), &row, columns_[i]));
        if (!is_taken) others.push_back(i);
      }
      if (!others.empty()) VARVE_RETURN_IF_ERROR(AskForItems(items, others, &row));
      VARVE_RETURN_IF_ERROR(defaults_->SetLeftOut(&row));
      if (has_subquery) {
        waiting.push_back(std::move(row));
      } else {
        VARVE_RETURN_IF_ERROR(Add(std::move(row)));
      }
    }
    for (Row& row : waiting) VARVE_RETURN_IF_ERROR(Add(std::move(row)));
    return InsertCutRows(context_.statement.tree->CutRowsOf(insert_));
  }

  // Rows of plain constants that have no nodes.
  absl::Status InsertCutRows(std::string_view rows) {
    ValuesReader reader(rows);
    std::vector<PlainConstant> constants;
    std::string scratch;
    while (reader.Next(&constants)) {
      if (constants.size() != columns_.size()) {
        return MakeError(sqlstate::kSyntaxError, "VALUES lists must all be the same length");
      }
      Row row(table_->columns().size());
      for (size_t i = 0; i < constants.size(); ++i) {
        VARVE_RETURN_IF_ERROR(CheckAssignable(*table_, generated_, columns_[i]));
        VARVE_RETURN_IF_ERROR(SetConstant(constants[i], columns_[i], &scratch, &row));
      }
      VARVE_RETURN_IF_ERROR(AddNew(std::move(row)));
    }
    return absl::OkStatus();
  }

  absl::Status SetConstant(const PlainConstant& constant, size_t column, std::string* scratch,
                           Row* row) const {
    const PgType& type = table_->columns()[column].type;
    // A quoted text is of the column's type; a number or truth value is converted to it.
    PgType from{kUnknownOid};
    Datum value = Datum::Bytes(constant.text);
    switch (constant.kind) {
      case PlainConstant::Kind::kNull: return absl::OkStatus();
      case PlainConstant::Kind::kText: break;
      case PlainConstant::Kind::kBool:
        from = {kBoolOid};
        value = Datum::Bool(constant.is_true);
        break;
      case PlainConstant::Kind::kNumber:
        from = {kNumericOid};
        if (const auto integer = ParseNumber<int64_t>(constant.text)) {
          from = {kInt8Oid};
          value = Datum::Int64(*integer);
        }
        break;
    }
    if (from.oid == type.oid && type.modifier < 0) {
      row->Set(column, value);
      return absl::OkStatus();
    }
    if (!HasCast(from.oid, type.oid, CastContext::kAssignment)) {
      return NoAssignmentCast(table_->columns()[column].name, type, from, 0);
    }
    Datum converted;
    VARVE_RETURN_IF_ERROR(ConvertValue(from, value, type, CastContext::kAssignment,
                                       *context_.statement.format, scratch, &converted));
    row->Set(column, converted);
    return absl::OkStatus();
  }

  // SELECT the items that are no constants.
  absl::Status AskForItems(NodeList items, std::span<const size_t> others, Row* row) {
    NodeArena arena;
    PgQuery__SelectStmt* select = MakeSelect(&arena);
    std::vector<PgQuery__Node*> targets;
    std::vector<size_t> columns;
    for (const size_t i : others) {
      targets.push_back(MakeTarget(&arena, items[i]));
      columns.push_back(columns_[i]);
    }
    select->n_target_list = targets.size();
    select->target_list = arena.List(targets);
    select->with_clause = insert_.with_clause;
    VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<GeneralQuery> query,
                           PlanQuery(*select, context_.statement, context_.parameter_types));
    VARVE_ASSIGN_OR_RETURN(
        Assignment assignment,
        Assignment::Make(query->columns(), targets, *table_, columns, context_.statement));
    size_t rows = 0;
    VARVE_RETURN_IF_ERROR(ForEachBatch(
        *query, *context_.parameters, context_.statement, [&](const ColumnBatch& batch) {
          rows += batch.num_rows();
          for (size_t i = 0; i < columns.size(); ++i) {
            VARVE_RETURN_IF_ERROR(assignment.Convert(batch, i, 0, row, columns[i]));
          }
          return absl::OkStatus();
        }));
    return rows == 1
               ? absl::OkStatus()
               : RefuseFeature("a set-returning function in VALUES", "Use INSERT ... SELECT.");
  }

  absl::Status InsertQuery() {
    if (!context_.statement.tree->CutRowsOf(insert_).empty()) {
      return RefuseFeature("ORDER BY, LIMIT or OFFSET after a long VALUES list",
                           "Use INSERT ... SELECT * FROM (VALUES ...) AS v.");
    }
    PgQuery__SelectStmt select = *insert_.select_stmt->select_stmt;
    if (insert_.with_clause != nullptr &&
        std::exchange(select.with_clause, insert_.with_clause) != nullptr) {
      return RefuseFeature("WITH both before INSERT and before its query", "Use one WITH.");
    }
    VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<GeneralQuery> query,
                           PlanQuery(select, context_.statement, context_.parameter_types));
    if (query->columns().size() > columns_.size()) {
      return MakeError(sqlstate::kSyntaxError, "INSERT has more expressions than target columns");
    }
    if (query->columns().size() < columns_.size()) {
      if (insert_.n_cols > 0) {
        return MakeError(sqlstate::kSyntaxError, "INSERT has more target columns than expressions");
      }
      columns_.resize(query->columns().size());
    }
    VARVE_ASSIGN_OR_RETURN(
        Assignment assignment,
        Assignment::Make(query->columns(), ListOf(select.n_target_list, select.target_list),
                         *table_, columns_, context_.statement));
    for (const size_t column : columns_) {
      VARVE_RETURN_IF_ERROR(CheckAssignable(*table_, generated_, column));
    }
    // All rows first: the query may read the table.
    std::vector<Row> rows;
    VARVE_RETURN_IF_ERROR(ForEachBatch(
        *query, *context_.parameters, context_.statement, [&](const ColumnBatch& batch) {
          for (size_t r = 0; r < batch.num_rows(); ++r) {
            Row row(table_->columns().size());
            for (size_t i = 0; i < columns_.size(); ++i) {
              VARVE_RETURN_IF_ERROR(assignment.Convert(batch, i, r, &row, columns_[i]));
            }
            rows.push_back(std::move(row));
          }
          return absl::OkStatus();
        }));
    VARVE_RETURN_IF_ERROR(defaults_->LeaveOut(columns_));
    for (Row& row : rows) VARVE_RETURN_IF_ERROR(AddNew(std::move(row)));
    return absl::OkStatus();
  }

  // Adds a row whose left out columns are to get their defaults.
  absl::Status AddNew(Row row) {
    VARVE_RETURN_IF_ERROR(defaults_->SetLeftOut(&row));
    return Add(std::move(row));
  }

  absl::Status Add(Row row) {
    if (insert_.on_conflict_clause != nullptr) {
      if (const auto* const stored = dynamic_cast<const LakeTable*>(table_.get())) {
        VARVE_ASSIGN_OR_RETURN(const Row values, stored->Store(row.values()));
        VARVE_RETURN_IF_ERROR(stored->transaction()->row_locks.AwaitSnapshotOutcome(
            stored->relation(), values.values()));
      }
    }
    const absl::Status status = table_->Insert(row.values());
    if (!status.ok() && insert_.on_conflict_clause != nullptr &&
        SqlErrorOf(status).state == sqlstate::kUniqueViolation) {
      VARVE_RETURN_IF_ERROR(table_->CheckConflictIsVisible());
      return SettleConflict(row, status);
    }
    VARVE_RETURN_IF_ERROR(status);
    return NoteWritten(row);
  }

  absl::Status NoteWritten(const Row& row) {
    ++result_.rows;
    if (insert_.on_conflict_clause != nullptr &&
        insert_.on_conflict_clause->action == PG_QUERY__ON_CONFLICT_ACTION__ONCONFLICT_UPDATE) {
      written_.insert(row);
    }
    return returning_->is_wanted() ? returning_->Add(row.values()) : absl::OkStatus();
  }

  // ON CONFLICT: the row that is there already stays, or is changed.
  absl::Status SettleConflict(const Row& row, const absl::Status& violation) {
    const PgQuery__OnConflictClause& clause = *insert_.on_conflict_clause;
    VARVE_ASSIGN_OR_RETURN(const std::optional<int64_t> in_index,
                           FindIndexConflict(clause, table_.get(), row, violation));
    if (clause.action == PG_QUERY__ON_CONFLICT_ACTION__ONCONFLICT_NOTHING) return absl::OkStatus();
    if (in_index.has_value()) return UpdateOnConflict(*in_index, row);
    TableScan scan{.columns = {kCtidColumn}};
    for (const size_t column : table_->primary_key()) {
      Row constants(1);
      constants.Set(0, row[column]);
      scan.terms.push_back(
          {.column = column, .op = Comparison::kEqual, .constants = std::move(constants)});
    }
    VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<BatchReader> rows, table_->Scan(scan));
    ColumnBatch batch;
    VARVE_ASSIGN_OR_RETURN(const bool has_row, rows->Next(&batch));
    if (!has_row) {
      return MakeError(sqlstate::kSerializationFailure,
                       "could not serialize access due to concurrent update");
    }
    return UpdateOnConflict(batch.column(0).int64s()[0], row);
  }

  absl::Status UpdateOnConflict(int64_t ctid, const Row& row) {
    const PgQuery__OnConflictClause& clause = *insert_.on_conflict_clause;
    VARVE_ASSIGN_OR_RETURN(std::optional<Row> old, table_->Read(ctid));
    if (!old.has_value() || written_.contains(*old)) {
      return MakeError(sqlstate::kCardinalityViolation,
                       "ON CONFLICT DO UPDATE command cannot affect row a second time",
                       "Ensure that no rows proposed for insertion within the same command have "
                       "duplicate constrained values.");
    }
    VARVE_ASSIGN_OR_RETURN(const std::optional<Row> changed, Changed(clause, *old, row));
    if (!changed.has_value()) {  // as in PostgreSQL, the row is locked all the same
      return table_->Lock(ctid, lock_mode::kForNoKeyUpdate, IfLocked::kWait).status();
    }
    VARVE_RETURN_IF_ERROR(table_->Update(ctid, changed->values()).status());
    return NoteWritten(*changed);
  }

  // SELECT what DO UPDATE sets, FROM the row there is and `excluded`. nullopt: its WHERE says no.
  absl::StatusOr<std::optional<Row>> Changed(const PgQuery__OnConflictClause& clause,
                                             const Row& old, const Row& proposed) {
    const PgQuery__RangeVar* const written = result_.rows > 0 ? insert_.relation : nullptr;
    for (const NodeList parts :
         {ListOf(clause.n_target_list, clause.target_list), NodeList(&clause.where_clause, 1)}) {
      VARVE_RETURN_IF_ERROR(
          CheckLateReads(parts, written, insert_.with_clause, *context_.statement.names));
    }
    const PgQuery__RangeVar& target = *insert_.relation;
    NodeArena arena;
    VARVE_ASSIGN_OR_RETURN(const AssignedValues set,
                           AssignedValuesOf(ListOf(clause.n_target_list, clause.target_list),
                                            *table_, context_.statement, &arena));
    std::vector<PgQuery__Node*> targets;
    for (PgQuery__Node* value : set.values) targets.push_back(MakeTarget(&arena, value));
    for (PgQuery__Node* count : set.row_counts) targets.push_back(MakeTarget(&arena, count));
    PgQuery__SelectStmt* select = MakeSelect(&arena);
    select->n_target_list = targets.size();
    select->target_list = arena.List(targets);
    select->where_clause = clause.where_clause;
    PgQuery__RangeVar excluded = PG_QUERY__RANGE_VAR__INIT;
    excluded.relname = arena.Text("excluded");
    excluded.location = -1;
    const std::vector<PgQuery__Node*> from = WithSubqueries(
        {MakeTable(&arena, target), MakeTable(&arena, excluded)}, set.subqueries, &arena);
    select->n_from_clause = from.size();
    select->from_clause = arena.List(from);
    const auto table_of = [&](const Row& row) {
      auto table = std::make_shared<TemporaryTable>(
          TemporaryTable::Definition{.name = table_->name(), .columns = table_->columns()});
      table->Insert(row.values()).IgnoreError();  // nothing is checked
      return table;
    };
    const OverlaidNames with_old(*context_.statement.names, target, table_of(old));
    const OverlaidNames with_both(with_old, excluded, table_of(proposed));
    StatementContext statement = context_.statement;
    statement.names = &with_both;

    VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<GeneralQuery> query,
                           PlanQuery(*select, statement, context_.parameter_types));
    VARVE_ASSIGN_OR_RETURN(Assignment assignment,
                           Assignment::Make(query->columns().first(set.columns.size()),
                                            std::span(targets).first(set.columns.size()), *table_,
                                            set.columns, statement));
    std::optional<Row> changed;
    VARVE_RETURN_IF_ERROR(
        ForEachBatch(*query, *context_.parameters, statement, [&](const ColumnBatch& batch) {
          VARVE_RETURN_IF_ERROR(CheckRowCounts(batch, set.columns.size(), set.row_counts.size()));
          changed = old;
          for (size_t i = 0; i < set.columns.size(); ++i) {
            VARVE_RETURN_IF_ERROR(assignment.Convert(batch, i, 0, &*changed, set.columns[i]));
          }
          return absl::OkStatus();
        }));
    return changed;
  }

  const PgQuery__InsertStmt& insert_;
  const ModificationContext& context_;
  std::shared_ptr<WritableTable> table_;
  std::vector<size_t> columns_;
  std::vector<size_t> generated_;
  std::optional<ColumnDefaults> defaults_;
  std::optional<Returning> returning_;
  // For DO UPDATE. A row that conflicts has a unique key, so its values identify it.
  std::set<Row, ByValues> written_;
  Modification result_;
};

}  // namespace

absl::StatusOr<Modification> RunInsert(const PgQuery__InsertStmt& insert,
                                       const ModificationContext& context) {
  return Inserter(insert, context).Run();
}

}  // namespace varve::sql
