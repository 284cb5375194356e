#include "sql/dml/modification.h"

#include <algorithm>
#include <cassert>
#include <deque>
#include <map>
#include <numeric>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "base/strings.h"
#include "relations/relation_directory.h"
#include "sql/dml/assigned_values.h"
#include "sql/dml/changed_rows.h"
#include "sql/dml/dropped_files.h"
#include "sql/dml/file_removals.h"
#include "sql/dml/flushed_rows.h"
#include "sql/dml/late_reads.h"
#include "sql/dml/returning.h"
#include "sql/dml/values_join.h"
#include "sql/general/expression.h"
#include "sql/general/volatility.h"
#include "sql/query/expression.h"
#include "sql/query/parameter_types.h"
#include "sql/query/query_planner.h"
#include "sql/syntax/nodes.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

namespace {

using NodeList = std::span<PgQuery__Node* const>;

// Rows to change, found before any is changed.
struct FoundRows {
  std::vector<int64_t> ctids;
  // What they are set to; empty for DELETE. Rows that get only constants share an entry.
  struct Values {
    size_t end = 0;  // of the rows that get them, in `ctids`
    Row row;
  };
  std::deque<Values> values;
  // For RETURNING: what was joined to each.
  std::vector<JoinedTable> joined;
  std::vector<Row> others;
  std::span<const Datum> OthersOf(size_t i) const {
    return others.empty() ? std::span<const Datum>() : others[i].values();
  }
};

class RowFinder {
 public:
  RowFinder(const PgQuery__RangeVar& name, const WritableTable& table,
            const ModificationContext& context)
      : name_(name), table_(table), context_(context) {}

  // SELECT ctid, values FROM the table, `from` WHERE `where`. `with_others`: also what was joined.
  absl::Status Find(NodeList from, PgQuery__Node* where, PgQuery__WithClause* with,
                    const AssignedValues& set, bool with_others, FoundRows* found) {
    NodeArena arena;
    // Constants need no query.
    Row constants(set.columns.size());
    std::vector<size_t> asked;
    std::vector<PgQuery__Node*> targets = {MakeTarget(&arena, MakeCtid(&arena, name_))};
    for (size_t i = 0; i < set.columns.size(); ++i) {
      const ResultColumn& column = table_.columns()[set.columns[i]];
      VARVE_ASSIGN_OR_RETURN(
          const bool is_taken,
          IsVolatile(*set.values[i])
              ? absl::StatusOr<bool>(false)
              : EvaluateFor(*set.values[i], column.type, column.name, context_.statement,
                            ParametersOf(context_), &constants, i));
      if (!is_taken) {
        asked.push_back(i);
        targets.push_back(MakeTarget(&arena, set.values[i]));
      }
    }
    for (PgQuery__Node* count : set.row_counts) targets.push_back(MakeTarget(&arena, count));
    const size_t first_other = targets.size();
    if (with_others) {
      const std::vector<PgQuery__Node*> others = TargetsOfJoined(from, &arena);
      targets.insert(targets.end(), others.begin(), others.end());
    }
    PgQuery__SelectStmt* select = MakeQuery(&arena, targets, from, set.subqueries, where, with);
    VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<GeneralQuery> query,
                           PlanQuery(*select, context_.statement, context_.parameter_types));
    found->joined = JoinedTablesOf(query->columns().subspan(first_other));
    if (context_.parameters == nullptr) return absl::OkStatus();
    std::vector<size_t> columns;
    for (const size_t i : asked) columns.push_back(set.columns[i]);
    VARVE_ASSIGN_OR_RETURN(Assignment assignment,
                           Assignment::Make(query->columns().subspan(1, asked.size()),
                                            std::span(targets).subspan(1, asked.size()), table_,
                                            columns, context_.statement));
    return ForEachBatch(*query, *context_.parameters, context_.statement, [&](ColumnBatch& batch) {
      const std::span<const int64_t> ctids = batch.column(0).int64s();
      found->ctids.insert(found->ctids.end(), ctids.begin(), ctids.end());
      for (size_t r = 0; r < batch.num_rows() && !found->joined.empty(); ++r) {
        Row& others = found->others.emplace_back(batch.num_columns() - first_other);
        for (size_t i = 0; i < others.size(); ++i) {
          others.Set(i, batch.column(first_other + i).at(r));
        }
      }
      if (set.columns.empty()) return absl::OkStatus();
      VARVE_RETURN_IF_ERROR(CheckRowCounts(batch, 1 + asked.size(), set.row_counts.size()));
      if (asked.empty()) {
        found->values.push_back({.end = found->ctids.size(), .row = constants});
        return absl::OkStatus();
      }
      const size_t first = found->ctids.size() - batch.num_rows();
      for (size_t r = 0; r < batch.num_rows(); ++r) {
        Row values = constants;
        for (size_t i = 0; i < asked.size(); ++i) {
          VARVE_RETURN_IF_ERROR(assignment.ConvertAt(batch, i + 1, i, r, &values, asked[i]));
        }
        found->values.push_back({.end = first + r + 1, .row = std::move(values)});
      }
      return absl::OkStatus();
    });
  }

  // As Find for each of the rows. false: one join is cheaper, and `found` is unchanged.
  absl::StatusOr<bool> FindEach(std::span<const ValuesJoinRow> rows,
                                const std::vector<size_t>& columns, FoundRows* found) {
    constexpr size_t kMostComputedRows = 100;  // each may be a query of the general engine
    VARVE_ASSIGN_OR_RETURN(const std::vector<Row> values, ConstantsOf(rows, columns));
    if (rows.empty() || (values.empty() && rows.size() > kMostComputedRows)) return false;
    if (!values.empty()) {
      VARVE_ASSIGN_OR_RETURN(const bool is_done, FindInOneScan(rows, values, found));
      if (is_done) return true;
    }
    for (const ValuesJoinRow& row : rows) {
      VARVE_RETURN_IF_ERROR(
          Find({}, row.where, nullptr, {.columns = columns, .values = row.values}, false, found));
    }
    return true;
  }

  // The same select, planned for its columns and parameters alone. `values` follow the ctid.
  absl::StatusOr<std::unique_ptr<GeneralQuery>> Plan(NodeArena* arena, NodeList values,
                                                     NodeList from, NodeList subqueries,
                                                     PgQuery__Node* where,
                                                     PgQuery__WithClause* with) {
    std::vector<PgQuery__Node*> targets = {MakeTarget(arena, MakeCtid(arena, name_))};
    targets.insert(targets.end(), values.begin(), values.end());
    return PlanQuery(*MakeQuery(arena, targets, from, subqueries, where, with), context_.statement,
                     context_.parameter_types);
  }

 private:
  // What the rows set their columns to; empty unless all are constants.
  absl::StatusOr<std::vector<Row>> ConstantsOf(std::span<const ValuesJoinRow> rows,
                                               std::span<const size_t> columns) const {
    std::vector<Row> values(rows.size(), Row(columns.size()));
    for (size_t row = 0; row < rows.size(); ++row) {
      for (size_t i = 0; i < columns.size(); ++i) {
        const ResultColumn& column = table_.columns()[columns[i]];
        VARVE_ASSIGN_OR_RETURN(
            const bool is_constant,
            EvaluateFor(*rows[row].values[i], column.type, column.name, context_.statement,
                        ParametersOf(context_), &values[row], i));
        if (!is_constant) return std::vector<Row>();
      }
    }
    return values;
  }

  // false: the rows are not of that kind, and `found` is unchanged.
  absl::StatusOr<bool> FindInOneScan(std::span<const ValuesJoinRow> rows,
                                     std::span<const Row> values, FoundRows* found) {
    assert(rows.size() == values.size());
    NodeArena arena;
    const std::optional<CombinedLookup> lookup = CombineLookups(rows, &arena);
    if (!lookup.has_value() || context_.parameters == nullptr) return false;
    PgQuery__Node* const key = MakeTarget(&arena, lookup->column);
    const auto query = Plan(&arena, {&key, 1}, {}, {}, lookup->where, nullptr);
    VARVE_RETURN_IF_ERROR(query.status());
    if (!IsIntegerType((*query)->columns().back().type.oid)) return false;
    std::multimap<int64_t, int64_t> ctids;  // by key
    VARVE_RETURN_IF_ERROR(
        ForEachBatch(**query, *context_.parameters, context_.statement, [&](ColumnBatch& batch) {
          for (size_t row = 0; row < batch.num_rows(); ++row)
            ctids.emplace(batch.column(1).int64s()[row], batch.column(0).int64s()[row]);
          return absl::OkStatus();
        }));
    for (size_t row = 0; row < rows.size(); ++row) {
      for (auto [match, end] = ctids.equal_range(lookup->keys[row]); match != end; ++match)
        found->ctids.push_back(match->second);
      found->values.push_back({.end = found->ctids.size(), .row = values[row]});
    }
    return true;
  }

  PgQuery__SelectStmt* MakeQuery(NodeArena* arena, NodeList targets, NodeList from,
                                 NodeList subqueries, PgQuery__Node* where,
                                 PgQuery__WithClause* with) const {
    PgQuery__SelectStmt* select = MakeSelect(arena);
    select->n_target_list = targets.size();
    select->target_list = arena->List(targets);
    std::vector<PgQuery__Node*> tables = {MakeTable(arena, name_)};
    if (NamesQueryOf(with, name_)) {  // which does not hide the changed table
      tables.front()->range_var->schemaname =
          arena->Text(context_.statement.names->SchemaOf(name_));
    }
    tables.insert(tables.end(), from.begin(), from.end());
    tables = WithSubqueries(std::move(tables), subqueries, arena);
    select->n_from_clause = tables.size();
    select->from_clause = arena->List(tables);
    select->where_clause = where;
    select->with_clause = with;
    return select;
  }

  const PgQuery__RangeVar& name_;
  const WritableTable& table_;
  const ModificationContext& context_;
};

// The parts that UPDATE and DELETE have in common.
struct ChangeClauses {
  const PgQuery__RangeVar& name;
  NodeList set;
  NodeList from;
  PgQuery__Node* where = nullptr;
  PgQuery__WithClause* with = nullptr;
  NodeList returned;
};

// Describes a statement, and infers the types of its parameters clause by clause.
class Describer {
 public:
  Describer(const ModificationContext& context, std::vector<Oid>* types)
      : context_{.statement = context.statement, .names = context.names, .parameter_types = *types},
        types_(*types) {}

  absl::StatusOr<std::vector<ResultColumn>> Describe(const PgQuery__InsertStmt& insert) {
    VARVE_ASSIGN_OR_RETURN(table_, context_.names.FindWritable(*insert.relation));
    VARVE_ASSIGN_OR_RETURN(
        const std::vector<size_t> columns,
        TargetColumns(ListOf(insert.n_cols, insert.cols), *table_, context_.statement));
    if (insert.select_stmt != nullptr) {
      PgQuery__SelectStmt select = *insert.select_stmt->select_stmt;
      if (insert.with_clause != nullptr) select.with_clause = insert.with_clause;
      VARVE_RETURN_IF_ERROR(select.n_values_lists > 0 ? InferFromValues(select, columns)
                                                      : InferFromSelect(select, columns));
    }
    if (insert.on_conflict_clause != nullptr &&
        HasUntypedParameter(insert.on_conflict_clause->base, types_)) {
      VARVE_RETURN_IF_ERROR(InferFromConflict(*insert.on_conflict_clause, *insert.relation));
    }
    return Returned(ListOf(insert.n_returning_list, insert.returning_list), *insert.relation, {});
  }

  absl::StatusOr<std::vector<ResultColumn>> Describe(const ChangeClauses& change) {
    VARVE_ASSIGN_OR_RETURN(table_, context_.names.FindWritable(change.name));
    VARVE_ASSIGN_OR_RETURN(const AssignedValues set,
                           AssignedValuesOf(change.set, *table_, context_.statement, &arena_));
    RowFinder finder(change.name, *table_, context_);
    const std::vector<PgQuery__Node*> others =
        TargetsOfJoined(change.returned.empty() ? NodeList() : change.from, &arena_);
    VARVE_ASSIGN_OR_RETURN(
        const std::unique_ptr<GeneralQuery> rows,
        finder.Plan(&arena_, others, change.from, {}, change.where, change.with));
    TakeInferredTypes(rows->parameters(), types_);
    const std::vector<PgQuery__Node*> untyped = InferFromColumns(set.values, set.columns);
    if (!untyped.empty() || !set.subqueries.empty()) {
      VARVE_ASSIGN_OR_RETURN(
          const std::unique_ptr<GeneralQuery> values,
          finder.Plan(&arena_, untyped, change.from, set.subqueries, nullptr, change.with));
      TakeInferredTypes(values->parameters(), types_);
    }
    return Returned(change.returned, change.name, JoinedTablesOf(rows->columns().subspan(1)));
  }

 private:
  // A parameter that is a whole value gets the type of its column. Returns targets for the values
  // that still have untyped parameters in them.
  std::vector<PgQuery__Node*> InferFromColumns(NodeList values, std::span<const size_t> columns) {
    std::vector<PgQuery__Node*> untyped;
    for (size_t i = 0; i < std::min(values.size(), columns.size()); ++i) {
      if (!HasUntypedParameter(values[i]->base, types_)) continue;
      if (values[i]->node_case == PG_QUERY__NODE__NODE_PARAM_REF) {
        types_[static_cast<size_t>(values[i]->param_ref->number) - 1] =
            table_->columns()[columns[i]].type.oid;
      } else {
        untyped.push_back(MakeTarget(&arena_, values[i]));
      }
    }
    return untyped;
  }

  PgQuery__SelectStmt* SelectOf(NodeList targets) {
    PgQuery__SelectStmt* select = MakeSelect(&arena_);
    select->n_target_list = targets.size();
    select->target_list = arena_.List(targets);
    return select;
  }

  absl::Status InferFromValues(const PgQuery__SelectStmt& values, std::span<const size_t> columns) {
    for (const PgQuery__Node* row : ListOf(values.n_values_lists, values.values_lists)) {
      const std::vector<PgQuery__Node*> untyped =
          InferFromColumns(ListOf(row->list->n_items, row->list->items), columns);
      if (untyped.empty()) continue;
      PgQuery__SelectStmt* select = SelectOf(untyped);
      select->with_clause = values.with_clause;
      VARVE_RETURN_IF_ERROR(InferParameterTypes(*select, context_.statement, types_));
    }
    return absl::OkStatus();
  }

  absl::Status InferFromSelect(const PgQuery__SelectStmt& select, std::span<const size_t> columns) {
    VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<GeneralQuery> query,
                           PlanQuery(select, context_.statement, types_));
    TakeInferredTypes(query->parameters(), types_);
    if (query->columns().size() != select.n_target_list) return absl::OkStatus();  // it has a *
    std::vector<PgQuery__Node*> values;
    for (const PgQuery__Node* target : ListOf(select.n_target_list, select.target_list)) {
      values.push_back(target->res_target->val);
    }
    InferFromColumns(values, columns);
    return absl::OkStatus();
  }

  // DO UPDATE sees the row that is there and `excluded`.
  absl::Status InferFromConflict(const PgQuery__OnConflictClause& clause,
                                 const PgQuery__RangeVar& name) {
    VARVE_ASSIGN_OR_RETURN(const AssignedValues set,
                           AssignedValuesOf(ListOf(clause.n_target_list, clause.target_list),
                                            *table_, context_.statement, &arena_));
    PgQuery__RangeVar excluded = PG_QUERY__RANGE_VAR__INIT;
    excluded.relname = arena_.Text("excluded");
    excluded.location = -1;
    const auto empty = std::make_shared<TemporaryTable>(
        TemporaryTable::Definition{.name = table_->name(), .columns = table_->columns()});
    const OverlaidNames with_old(*context_.statement.names, name, empty);
    const OverlaidNames with_both(with_old, excluded, empty);
    StatementContext statement = context_.statement;
    statement.names = &with_both;

    std::vector<PgQuery__Node*> targets = InferFromColumns(set.values, set.columns);
    targets.push_back(MakeTarget(&arena_, MakeInteger(&arena_, 1)));  // a query needs a column
    PgQuery__SelectStmt* select = SelectOf(targets);
    const std::vector<PgQuery__Node*> from = WithSubqueries(
        {MakeTable(&arena_, name), MakeTable(&arena_, excluded)}, set.subqueries, &arena_);
    select->n_from_clause = from.size();
    select->from_clause = arena_.List(from);
    select->where_clause = clause.where_clause;
    return InferParameterTypes(*select, statement, types_);
  }

  absl::StatusOr<std::vector<ResultColumn>> Returned(NodeList targets,
                                                     const PgQuery__RangeVar& name,
                                                     std::vector<JoinedTable> joined) {
    Modification result;
    Returning returning(targets, name, *table_, context_);
    returning.Join(std::move(joined));
    VARVE_RETURN_IF_ERROR(returning.Finish(&result));
    TakeInferredTypes(returning.parameters(), types_);
    return std::move(result.columns);
  }

  const ModificationContext context_;  // its parameter_types are `types_`
  const std::span<Oid> types_;
  std::shared_ptr<WritableTable> table_;
  NodeArena arena_;
};

}  // namespace

absl::StatusOr<std::vector<size_t>> TargetColumns(NodeList names, const WritableTable& table,
                                                  const StatementContext& context) {
  std::vector<size_t> columns;
  if (names.empty()) {
    columns.resize(table.columns().size());
    std::iota(columns.begin(), columns.end(), 0);
    return columns;
  }
  for (const PgQuery__Node* node : names) {
    const bool is_target = node->node_case == PG_QUERY__NODE__NODE_RES_TARGET;
    const std::string_view name = is_target ? TextOf(node->res_target->name) : StringOf(node);
    // Only for errors: it counts characters from the start of the whole batch of statements.
    const auto position = [&] {
      return is_target ? context.PositionOf(node->res_target->location) : 0;
    };
    size_t column = 0;
    while (column < table.columns().size() && table.columns()[column].name != name) ++column;
    if (column == table.columns().size()) {
      std::vector<std::string_view> known;
      for (const ResultColumn& candidate : table.columns()) known.push_back(candidate.name);
      const std::string_view nearest = NearestName(name, known);
      return MakeErrorAt(
          position(), sqlstate::kUndefinedColumn,
          StrCat("column \"", name, "\" of relation \"", table.name(), "\" does not exist"),
          nearest.empty() ? "" : StrCat("Perhaps you meant \"", nearest, "\"."));
    }
    if (std::find(columns.begin(), columns.end(), column) != columns.end()) {
      return MakeErrorAt(position(), sqlstate::kDuplicateColumn,
                         StrCat("column \"", name, "\" specified more than once"));
    }
    columns.push_back(column);
  }
  return columns;
}

absl::StatusOr<Modification> RunUpdate(const PgQuery__UpdateStmt& update,
                                       const ModificationContext& context) {
  VARVE_RETURN_IF_ERROR(CheckReturning(update, *context.statement.names));
  VARVE_RETURN_IF_ERROR(CheckMayReturnJoined(ListOf(update.n_returning_list, update.returning_list),
                                             *update.relation,
                                             ListOf(update.n_from_clause, update.from_clause)));
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<WritableTable> table,
                         context.names.FindWritable(*update.relation));
  VARVE_RETURN_IF_ERROR(table->CheckWritable());
  NodeArena arena;
  VARVE_ASSIGN_OR_RETURN(const AssignedValues set,
                         AssignedValuesOf(ListOf(update.n_target_list, update.target_list), *table,
                                          context.statement, &arena));
  VARVE_ASSIGN_OR_RETURN(const std::optional<uint64_t> ended,
                         EndDroppedFiles(update, *table, ParametersOf(context)));
  if (ended.has_value()) return Modification{.rows = static_cast<int64_t>(*ended)};
  RowFinder finder(*update.relation, *table, context);
  FoundRows found;
  const std::vector<ValuesJoinRow> joined =
      SplitValuesJoin(update, *table, *context.statement.names, &arena);
  VARVE_ASSIGN_OR_RETURN(const bool is_found, finder.FindEach(joined, set.columns, &found));
  if (!is_found) {
    VARVE_RETURN_IF_ERROR(finder.Find(ListOf(update.n_from_clause, update.from_clause),
                                      update.where_clause, update.with_clause, set,
                                      update.n_returning_list > 0, &found));
  }
  NoteMissedFiles(
      *table,
      {.where = update.where_clause, .assigned = set.columns, .matched_rows = found.ctids.size()},
      ParametersOf(context));
  Modification result;
  Returning returning(ListOf(update.n_returning_list, update.returning_list), *update.relation,
                      *table, context);
  returning.Join(found.joined);
  absl::flat_hash_set<int64_t> touched;  // these may have kept their ctids
  for (size_t i = 0; i < found.ctids.size(); ++i) {
    VARVE_ASSIGN_OR_RETURN(std::optional<Row> row, table->Read(found.ctids[i]));
    if (!row.has_value() || touched.contains(found.ctids[i])) continue;  // matched twice
    while (found.values.front().end <= i) found.values.pop_front();
    bool is_same = true;
    for (size_t c = 0; c < set.columns.size(); ++c) {
      is_same = is_same && (*row)[set.columns[c]] == found.values.front().row[c];
      row->SetBorrowed(set.columns[c], found.values.front().row[c]);
    }
    VARVE_ASSIGN_OR_RETURN(const bool is_changed,
                           is_same ? table->Touch(found.ctids[i], row->values())
                                   : table->Update(found.ctids[i], row->values()));
    if (!is_changed) continue;
    if (is_same) touched.insert(found.ctids[i]);
    ++result.rows;
    if (returning.is_wanted()) {
      VARVE_RETURN_IF_ERROR(returning.Add(row->values(), found.OthersOf(i)));
    }
  }
  VARVE_RETURN_IF_ERROR(returning.Finish(&result));
  return result;
}

absl::StatusOr<Modification> RunDelete(const PgQuery__DeleteStmt& deletion,
                                       const ModificationContext& context) {
  VARVE_RETURN_IF_ERROR(CheckReturning(deletion, *context.statement.names));
  VARVE_RETURN_IF_ERROR(CheckMayReturnJoined(
      ListOf(deletion.n_returning_list, deletion.returning_list), *deletion.relation,
      ListOf(deletion.n_using_clause, deletion.using_clause)));
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<WritableTable> table,
                         context.names.FindWritable(*deletion.relation));
  VARVE_RETURN_IF_ERROR(table->CheckWritable());
  if (context.flushed_rows != nullptr) {
    VARVE_ASSIGN_OR_RETURN(const std::optional<uint64_t> erased,
                           context.flushed_rows->Erase(deletion, *table));
    if (erased.has_value()) return Modification{.rows = static_cast<int64_t>(*erased)};
  }
  FoundRows found;
  VARVE_RETURN_IF_ERROR(RowFinder(*deletion.relation, *table, context)
                            .Find(ListOf(deletion.n_using_clause, deletion.using_clause),
                                  deletion.where_clause, deletion.with_clause, {},
                                  deletion.n_returning_list > 0, &found));
  NoteMissedFiles(*table, {.where = deletion.where_clause, .matched_rows = found.ctids.size()},
                  ParametersOf(context));
  Modification result;
  Returning returning(ListOf(deletion.n_returning_list, deletion.returning_list),
                      *deletion.relation, *table, context);
  returning.Join(found.joined);
  for (size_t i = 0; i < found.ctids.size(); ++i) {
    std::optional<Row> row;
    if (returning.is_wanted()) {
      VARVE_ASSIGN_OR_RETURN(row, table->Read(found.ctids[i]));
    }
    VARVE_ASSIGN_OR_RETURN(const bool is_deleted, table->Delete(found.ctids[i]));
    if (!is_deleted) continue;
    ++result.rows;
    if (row.has_value()) VARVE_RETURN_IF_ERROR(returning.Add(row->values(), found.OthersOf(i)));
  }
  VARVE_RETURN_IF_ERROR(returning.Finish(&result));
  return result;
}

absl::StatusOr<std::vector<ResultColumn>> DescribeModification(const PgQuery__Node& statement,
                                                               const ModificationContext& context,
                                                               std::vector<Oid>* types) {
  Describer describer(context, types);
  if (statement.node_case == PG_QUERY__NODE__NODE_INSERT_STMT) {
    return describer.Describe(*statement.insert_stmt);
  }
  if (statement.node_case == PG_QUERY__NODE__NODE_UPDATE_STMT) {
    const PgQuery__UpdateStmt& update = *statement.update_stmt;
    return describer.Describe(
        ChangeClauses{.name = *update.relation,
                      .set = ListOf(update.n_target_list, update.target_list),
                      .from = ListOf(update.n_from_clause, update.from_clause),
                      .where = update.where_clause,
                      .with = update.with_clause,
                      .returned = ListOf(update.n_returning_list, update.returning_list)});
  }
  const PgQuery__DeleteStmt& deletion = *statement.delete_stmt;
  return describer.Describe(
      ChangeClauses{.name = *deletion.relation,
                    .from = ListOf(deletion.n_using_clause, deletion.using_clause),
                    .where = deletion.where_clause,
                    .with = deletion.with_clause,
                    .returned = ListOf(deletion.n_returning_list, deletion.returning_list)});
}

}  // namespace varve::sql
