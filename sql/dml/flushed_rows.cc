#include "sql/dml/flushed_rows.h"

#include <algorithm>
#include <cassert>
#include <memory>
#include <utility>

#include "base/status.h"
#include "catalog/commit_view.h"
#include "lake/statistics/inlined_values.h"
#include "relations/inlined_names.h"
#include "sql/limits/transaction_memory.h"
#include "sql/syntax/nodes.h"
#include "sql/tables/constant.h"
#include "sql/transaction/unique_keys.h"
#include "tiers/large_change.h"

namespace varve::sql {
namespace {

// Returns n if the condition is `column <= n`.
std::optional<SnapshotId> UpperBoundIn(const PgQuery__Node& condition, std::string_view column) {
  if (condition.node_case != PG_QUERY__NODE__NODE_A_EXPR) return std::nullopt;
  const PgQuery__AExpr& test = *condition.a_expr;
  Constant bound;
  if (test.kind != PG_QUERY__A__EXPR__KIND__AEXPR_OP || OperatorOf(test) != "<=" ||
      !IsBareColumn(test.lexpr, column) || !ReadConstant(*test.rexpr, {}, &bound) ||
      bound.kind != Constant::Kind::kInteger || bound.integer < 0) {
    return std::nullopt;
  }
  return static_cast<SnapshotId>(bound.integer);
}

// Returns the operands if the condition joins exactly two by `junction`, and otherwise none.
std::span<PgQuery__Node* const> PairIn(const PgQuery__Node& condition,
                                       PgQuery__BoolExprType junction) {
  if (condition.node_case != PG_QUERY__NODE__NODE_BOOL_EXPR ||
      condition.bool_expr->boolop != junction || condition.bool_expr->n_args != 2) {
    return {};
  }
  return ListOf(condition.bool_expr->n_args, condition.bool_expr->args);
}

// Returns n if the condition is `column IS NULL OR column <= n`.
std::optional<SnapshotId> UpperBoundOrNullIn(const PgQuery__Node& condition,
                                             std::string_view column) {
  const auto either = PairIn(condition, PG_QUERY__BOOL_EXPR_TYPE__OR_EXPR);
  if (either.empty() || either[0]->node_case != PG_QUERY__NODE__NODE_NULL_TEST ||
      either[0]->null_test->nulltesttype != PG_QUERY__NULL_TEST_TYPE__IS_NULL ||
      !IsBareColumn(either[0]->null_test->arg, column)) {
    return std::nullopt;
  }
  return UpperBoundIn(*either[1], column);
}

// `stored`: a column of the table's relation.
Term SnapshotTerm(const LakeTable& table, size_t stored, Comparison op, SnapshotId snapshot) {
  const auto column = std::ranges::find(
      table.columns(), table.relation()->columns.column(stored).name, &ResultColumn::name);
  assert(column != table.columns().end());
  Term term = {.column = static_cast<size_t>(column - table.columns().begin()),
               .op = op,
               .constants = Row(1)};
  term.constants.Set(0, Datum::Int64(static_cast<int64_t>(snapshot)));
  return term;
}

// As the statement would find them, with the session's rights and without expired rows. With
// `ends_after`, only those count that were deleted after that snapshot.
absl::StatusOr<uint64_t> CountFlushedRows(const LakeTable& table, SnapshotId up_to,
                                          std::optional<SnapshotId> ends_after = std::nullopt) {
  const RelationSchema& relation = *table.relation();
  TableScan scan = {
      .terms = {SnapshotTerm(table, *relation.begin_column, Comparison::kLessOrEqual, up_to)}};
  if (ends_after.has_value()) {
    scan.terms.push_back(
        SnapshotTerm(table, *relation.end_column, Comparison::kGreater, *ends_after));
  }
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<BatchReader> rows, table.Scan(scan));
  uint64_t count = 0;
  for (ColumnBatch batch;; count += batch.num_rows()) {
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, rows->Next(&batch));
    if (!has_rows) return count;
  }
}

// The last flushed snapshot. nullopt: the statement has another form, or must see each row.
absl::StatusOr<std::optional<SnapshotId>> BoundOfFlush(const PgQuery__DeleteStmt& deletion,
                                                       const LakeTable& table) {
  const RelationRef& relation = table.relation();
  LakeTransaction& lake = *table.transaction();
  const PgQuery__Node* const where = deletion.where_clause;
  if (!IsInlinedRowsRelation(*relation) || deletion.n_using_clause > 0 ||
      deletion.n_returning_list > 0 || deletion.with_clause != nullptr || where == nullptr ||
      lake.rows.base().relations().FindById(relation->id) != relation) {
    return std::nullopt;
  }
  const auto both = PairIn(*where, PG_QUERY__BOOL_EXPR_TYPE__AND_EXPR);
  const std::optional<SnapshotId> up_to = UpperBoundIn(
      both.empty() ? *where : *both[0], relation->columns.column(*relation->begin_column).name);
  if (!up_to.has_value()) return std::nullopt;
  // SERIALIZABLE and users' unique indexes need the rows.
  VARVE_ASSIGN_OR_RETURN(const UniqueKeys keys, UniqueKeys::Of(&lake.rows, relation));
  if (lake.reads != nullptr || !keys.indexes().empty()) return std::nullopt;
  if (both.empty()) return up_to;
  const std::optional<SnapshotId> last_end =
      UpperBoundOrNullIn(*both[1], relation->columns.column(*relation->end_column).name);
  if (!last_end.has_value()) return std::nullopt;
  VARVE_ASSIGN_OR_RETURN(const uint64_t spared, CountFlushedRows(table, *up_to, last_end));
  return spared == 0 ? up_to : std::nullopt;
}

// Null: the transaction has not changed the table.
const RowChanges::OfRelation* ChangesOfTable(const LakeTable& table) {
  const auto* const changes = table.transaction()->rows.row_changes().Find(table.relation()->id);
  return changes == nullptr || changes->empty() ? nullptr : changes;
}

}  // namespace

absl::StatusOr<PreparedErasure*> FlushedRows::Find(const LakeTable& table, SnapshotId up_to) {
  const auto found = by_table_.find(table.name());
  if (found == by_table_.end()) return nullptr;
  VARVE_ASSIGN_OR_RETURN(const bool is_valid,
                         found->second.IsValidFor(*table.transaction()->rows.base().state(),
                                                  table.relation()->id, up_to));
  if (is_valid) return &found->second;
  by_table_.erase(found);
  return nullptr;
}

absl::StatusOr<PreparedErasure*> FlushedRows::Prepare(const LakeTable& table, SnapshotId up_to,
                                                      uint64_t count) {
  VARVE_ASSIGN_OR_RETURN(PreparedErasure* const known, Find(table, up_to));
  if (known != nullptr || !IsLargeChange(count) ||
      !CheckTransactionMemory(RowChanges::BytesToRemove(count)).ok()) {
    return known;
  }
  const LakeTransaction& lake = *table.transaction();
  if (lake.turn != nullptr && CommitView(&lake.rows).adds_snapshot()) lake.turn->Write(count);
  VARVE_ASSIGN_OR_RETURN(std::optional<PreparedErasure> read,
                         PreparedErasure::Read(*lake.rows.base().state(), table.relation(), up_to));
  if (!read.has_value()) return nullptr;
  return &by_table_.emplace(table.name(), *std::move(read)).first->second;
}

absl::Status FlushedRows::ReadAhead(const SyntaxTree& message, const SessionNames& names) {
  for (const PgQuery__RawStmt* statement : message.statements()) {
    if (statement->stmt->node_case != PG_QUERY__NODE__NODE_DELETE_STMT) continue;
    const PgQuery__DeleteStmt& deletion = *statement->stmt->delete_stmt;
    if (!ParseInlinedName(TextOf(deletion.relation->relname)).has_value()) continue;
    VARVE_ASSIGN_OR_RETURN(const TableRef found, names.FindWithoutLock(*deletion.relation));
    const auto* const table = dynamic_cast<const LakeTable*>(found.get());
    if (table == nullptr) continue;
    VARVE_RETURN_IF_ERROR(CheckWritable(*table->transaction()));
    VARVE_ASSIGN_OR_RETURN(const std::optional<SnapshotId> up_to, BoundOfFlush(deletion, *table));
    if (!up_to.has_value()) continue;
    VARVE_ASSIGN_OR_RETURN(uint64_t count, CountFlushedRows(*table, *up_to));
    if (const auto* const changes = ChangesOfTable(*table)) count += changes->removed.size();
    VARVE_RETURN_IF_ERROR(Prepare(*table, *up_to, count).status());
    VARVE_RETURN_IF_ERROR(table->transaction()->rows.PrepareToRemove(count));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::optional<uint64_t>> FlushedRows::Erase(const PgQuery__DeleteStmt& deletion,
                                                           const WritableTable& table) {
  const auto* const inlined = dynamic_cast<const LakeTable*>(&table);
  if (inlined == nullptr) return std::nullopt;
  RowTransaction& rows = inlined->transaction()->rows;
  VARVE_ASSIGN_OR_RETURN(const std::optional<SnapshotId> up_to, BoundOfFlush(deletion, *inlined));
  // It takes no row locks: the snapshot id orders it with other writers.
  if (!up_to.has_value() || !CommitView(&rows).adds_snapshot()) return std::nullopt;
  PreparedErasure* erasure = nullptr;
  uint64_t count = 0;
  if (const RowChanges::OfRelation* const changes = ChangesOfTable(*inlined)) {
    VARVE_ASSIGN_OR_RETURN(erasure, Find(*inlined, *up_to));
    if (erasure == nullptr || !erasure->Equals(*changes)) return std::nullopt;
  } else {
    VARVE_ASSIGN_OR_RETURN(count, CountFlushedRows(*inlined, *up_to));
    VARVE_ASSIGN_OR_RETURN(erasure, Prepare(*inlined, *up_to, count));
    // It has every stored row, of which the statement may see fewer.
    if (erasure == nullptr || erasure->size() != count) return std::nullopt;
  }
  VARVE_RETURN_IF_ERROR(
      rows.Erase(inlined->relation(), std::move(by_table_.extract(table.name()).mapped())));
  VARVE_RETURN_IF_ERROR(CheckTransactionMemory(rows.row_changes().bytes()));
  return count;
}

}  // namespace varve::sql
