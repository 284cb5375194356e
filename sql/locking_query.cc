#include "sql/locking_query.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <string_view>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "relations/inlined_names.h"
#include "sql/dml/changed_rows.h"
#include "sql/dml/late_reads.h"
#include "sql/query/expression.h"
#include "sql/query/query_planner.h"
#include "sql/settings/clause_check.h"
#include "sql/settings/no_effect.h"
#include "sql/syntax/nodes.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

constexpr int64_t kNoRowLimit = std::numeric_limits<int64_t>::max();

// What the clauses ask of one table.
struct RowLocking {
  LockModes mode = 0;  // 0: nothing
  IfLocked if_locked = IfLocked::kWait;
};

RowLocking RowLockingOf(const PgQuery__LockingClause& clause) {
  RowLocking locking;
  switch (clause.strength) {
    case PG_QUERY__LOCK_CLAUSE_STRENGTH__LCS_FORKEYSHARE:
      locking.mode = lock_mode::kForKeyShare;
      break;
    case PG_QUERY__LOCK_CLAUSE_STRENGTH__LCS_FORSHARE: locking.mode = lock_mode::kForShare; break;
    case PG_QUERY__LOCK_CLAUSE_STRENGTH__LCS_FORNOKEYUPDATE:
      locking.mode = lock_mode::kForNoKeyUpdate;
      break;
    default: locking.mode = lock_mode::kForUpdate;
  }
  if (clause.wait_policy == PG_QUERY__LOCK_WAIT_POLICY__LockWaitSkip) {
    locking.if_locked = IfLocked::kSkip;
  } else if (clause.wait_policy == PG_QUERY__LOCK_WAIT_POLICY__LockWaitError) {
    locking.if_locked = IfLocked::kFail;
  }
  return locking;
}

std::string_view WordsOfLocking(LockModes mode) {
  switch (mode) {
    case lock_mode::kForKeyShare: return "FOR KEY SHARE";
    case lock_mode::kForShare: return "FOR SHARE";
    case lock_mode::kForNoKeyUpdate: return "FOR NO KEY UPDATE";
    default: return "FOR UPDATE";
  }
}

// Every DuckLake writer updates DuckLake's tables, whichever of the lake's tables it has rights on.
absl::Status CheckMayLockRows(const LakeTable& table, std::string_view words) {
  const LakeTransaction& lake = *table.transaction();
  if (lake.is_read_only) {
    return MakeError(sqlstate::kReadOnlySqlTransaction,
                     StrCat("cannot execute SELECT ", words, " in a read-only transaction"));
  }
  VARVE_RETURN_IF_ERROR(static_cast<const WritableTable&>(table).CheckWritable());
  const bool is_ducklakes =
      !table.relation()->dynamic || ParseInlinedName(table.name()).has_value();
  return is_ducklakes || (lake.permitted.rights().everywhere & privilege::kUpdate) != 0
             ? absl::OkStatus()
             : MakeError(sqlstate::kInsufficientPrivilege,
                         StrCat("permission denied for table ", table.name()));
}

class LockingQuery {
 public:
  LockingQuery(const PgQuery__SelectStmt& select, StatementScope* scope)
      : select_(select),
        scope_(*scope),
        words_(WordsOfLocking(RowLockingOf(*select.locking_clause[0]->locking_clause).mode)) {}

  absl::StatusOr<LockedRows> Run() {
    VARVE_RETURN_IF_ERROR(CheckShape());
    for (const PgQuery__Node* item : ListOf(select_.n_from_clause, select_.from_clause)) {
      VARVE_RETURN_IF_ERROR(AddSource(*item, /*is_nullable=*/false));
    }
    VARVE_RETURN_IF_ERROR(CheckNamedAreFound());
    PgQuery__SelectStmt* const query = QueryWithCtids();
    const bool skips = std::ranges::any_of(
        sources_, [](const Source& source) { return source.locking.if_locked == IfLocked::kSkip; });
    if (!skips && select_.limit_offset == nullptr) return Fetch(*query);
    // Skipped rows count for neither LIMIT nor OFFSET, and the rows that OFFSET drops are locked.
    if (select_.limit_option == PG_QUERY__LIMIT_OPTION__LIMIT_OPTION_WITH_TIES) {
      return NotAllowed("WITH TIES and SKIP LOCKED or OFFSET");
    }
    VARVE_ASSIGN_OR_RETURN(offset_, CountOf(select_.limit_offset, "OFFSET", 0));
    VARVE_ASSIGN_OR_RETURN(limit_, CountOf(select_.limit_count, "LIMIT", kNoRowLimit));
    return FetchUntilEnough(query);
  }

 private:
  struct Source {
    const PgQuery__RangeVar* name = nullptr;
    std::shared_ptr<const LakeTable> table;
    RowLocking locking;
  };

  absl::Status NotAllowed(std::string_view with) const {
    return MakeError(sqlstate::kFeatureNotSupported, StrCat(words_, " is not allowed with ", with));
  }

  absl::Status CheckShape() const {
    if (select_.op != PG_QUERY__SET_OPERATION__SETOP_NONE) {
      return NotAllowed("UNION/INTERSECT/EXCEPT");
    }
    if (select_.n_values_lists > 0) return NotAllowed("VALUES");
    if (select_.n_distinct_clause > 0) return NotAllowed("DISTINCT clause");
    if (select_.n_group_clause > 0) return NotAllowed("GROUP BY clause");
    if (select_.having_clause != nullptr) return NotAllowed("HAVING clause");
    const bool has_window = std::ranges::any_of(ListOf(select_.n_target_list, select_.target_list),
                                                CallsWindowFunction);
    return has_window ? NotAllowed("window functions") : absl::OkStatus();
  }

  // The strongest of the clauses that apply to an item of FROM. `only_named`: by OF.
  RowLocking LockingFor(std::string_view name, bool only_named) {
    RowLocking strongest;
    for (const PgQuery__Node* node : ListOf(select_.n_locking_clause, select_.locking_clause)) {
      const PgQuery__LockingClause& clause = *node->locking_clause;
      bool applies = clause.n_locked_rels == 0 && !only_named;
      for (const PgQuery__Node* of : ListOf(clause.n_locked_rels, clause.locked_rels)) {
        if (TextOf(of->range_var->relname) != name) continue;
        applies = true;
        found_.push_back(of);
      }
      if (!applies) continue;
      const RowLocking locking = RowLockingOf(clause);
      strongest = {std::max(strongest.mode, locking.mode),
                   std::max(strongest.if_locked, locking.if_locked)};
    }
    return strongest;
  }

  absl::Status CheckNamedAreFound() const {
    for (const PgQuery__Node* node : ListOf(select_.n_locking_clause, select_.locking_clause)) {
      const PgQuery__LockingClause& clause = *node->locking_clause;
      for (const PgQuery__Node* of : ListOf(clause.n_locked_rels, clause.locked_rels)) {
        const int32_t position = scope_.context.PositionOf(of->range_var->location);
        if (!TextOf(of->range_var->schemaname).empty()) {
          return MakeErrorAt(position, sqlstate::kSyntaxError,
                             StrCat(words_, " must specify unqualified relation names"));
        }
        if (std::ranges::count(found_, of) == 0) {
          return MakeErrorAt(position, sqlstate::kUndefinedTable,
                             StrCat("relation \"", of->range_var->relname, "\" in ", words_,
                                    " clause not found in FROM clause"));
        }
      }
    }
    return absl::OkStatus();
  }

  absl::Status RefuseSource(std::string_view kind) const {
    return RefuseFeature(StrCat(words_, " on ", kind),
                         "Name the tables to lock with OF, or put the clause on a query that reads "
                         "them directly.");
  }

  absl::Status AddSource(const PgQuery__Node& item, bool is_nullable) {
    if (item.node_case == PG_QUERY__NODE__NODE_RANGE_VAR) {
      return AddTable(*item.range_var, is_nullable);
    }
    if (item.node_case == PG_QUERY__NODE__NODE_RANGE_SUBSELECT) {
      const PgQuery__Alias* const alias = item.range_subselect->alias;
      const bool is_locked =
          LockingFor(alias == nullptr ? "" : alias->aliasname, /*only_named=*/false).mode != 0;
      return is_locked && !TableNamesIn(item).empty() ? RefuseSource("a subquery in FROM")
                                                      : absl::OkStatus();
    }
    if (item.node_case != PG_QUERY__NODE__NODE_JOIN_EXPR) return absl::OkStatus();  // a function
    const PgQuery__JoinExpr& join = *item.join_expr;
    const auto is_outer = [&](PgQuery__JoinType type) {
      return is_nullable || join.jointype == type ||
             join.jointype == PG_QUERY__JOIN_TYPE__JOIN_FULL;
    };
    const size_t before = sources_.size();
    VARVE_RETURN_IF_ERROR(AddSource(*join.larg, is_outer(PG_QUERY__JOIN_TYPE__JOIN_RIGHT)));
    VARVE_RETURN_IF_ERROR(AddSource(*join.rarg, is_outer(PG_QUERY__JOIN_TYPE__JOIN_LEFT)));
    return join.alias != nullptr && sources_.size() > before ? RefuseSource("a join with an alias")
                                                             : absl::OkStatus();
  }

  absl::Status AddTable(const PgQuery__RangeVar& name, bool is_nullable) {
    const bool is_named_query = NamesQueryOf(select_.with_clause, name);
    const RowLocking locking = LockingFor(VisibleNameOf(name), is_named_query);
    if (locking.mode == 0) return absl::OkStatus();
    if (is_named_query || is_nullable) {
      return MakeError(
          sqlstate::kFeatureNotSupported,
          StrCat(words_, " cannot be applied to ",
                 is_named_query ? "a WITH query" : "the nullable side of an outer join"));
    }
    VARVE_ASSIGN_OR_RETURN(const TableRef found, scope_.names->FindWithoutLock(name));
    if (dynamic_cast<const TemporaryTable*>(found.get()) != nullptr) return absl::OkStatus();
    auto table = std::dynamic_pointer_cast<const LakeTable>(found);
    if (table == nullptr) return RefuseSource("a view or a system table");
    VARVE_RETURN_IF_ERROR(CheckMayLockRows(*table, words_));
    VARVE_RETURN_IF_ERROR(scope_.names->Lock(*table, lock_mode::kRowShare));
    sources_.push_back({.name = &name, .table = std::move(table), .locking = locking});
    return absl::OkStatus();
  }

  PgQuery__SelectStmt* QueryWithCtids() {
    NodeArena* const arena = &scope_.arena;
    std::vector<PgQuery__Node*> targets(select_.target_list,
                                        select_.target_list + select_.n_target_list);
    for (const Source& source : sources_) {
      targets.push_back(MakeTarget(arena, MakeCtid(arena, *source.name)));
      targets.back()->res_target->name = arena->Text(StrCat("row to lock ", targets.size()));
    }
    PgQuery__SelectStmt* const query = arena->Copy(select_);
    query->n_target_list = targets.size();
    query->target_list = arena->List(targets);
    query->n_locking_clause = 0;
    query->into_clause = nullptr;
    return query;
  }

  absl::StatusOr<int64_t> CountOf(PgQuery__Node* expression, std::string_view clause,
                                  int64_t otherwise) {
    if (expression == nullptr) return otherwise;
    Row value(1);
    VARVE_RETURN_IF_ERROR(EvaluateAnyFor(
        expression, kInt8Oid, scope_.context,
        {.types = scope_.statement->parameters(), .values = &scope_.parameters}, &value, 0));
    if (value[0].is_null()) return otherwise;
    if (value[0].int64_value() >= 0) return value[0].int64_value();
    return MakeError(clause == "LIMIT" ? "2201W" : "2201X",
                     StrCat(clause, " must not be negative"));
  }

  // Asks for more candidates as long as too many of them are skipped.
  absl::StatusOr<LockedRows> FetchUntilEnough(PgQuery__SelectStmt* query) {
    constexpr int64_t kMostCandidates = 1 << 24;
    constexpr int64_t kSpare = 16;
    constexpr int64_t kGrowth = 8;
    query->limit_offset = nullptr;
    query->limit_option = PG_QUERY__LIMIT_OPTION__LIMIT_OPTION_COUNT;
    for (int64_t asked =
             std::min(limit_, kMostCandidates) + std::min(offset_, kMostCandidates) + kSpare;
         asked < kMostCandidates; asked *= kGrowth) {
      query->limit_count = MakeInteger(&scope_.arena, static_cast<int32_t>(asked));
      VARVE_ASSIGN_OR_RETURN(LockedRows rows, Fetch(*query));
      if (candidates_ < asked || std::ssize(*rows.table->rows()) == limit_) return rows;
    }
    query->limit_count = nullptr;
    query->limit_option = PG_QUERY__LIMIT_OPTION__LIMIT_OPTION_DEFAULT;
    return Fetch(*query);
  }

  absl::StatusOr<LockedRows> Fetch(const PgQuery__SelectStmt& select) {
    const absl::StatusOr<std::unique_ptr<GeneralQuery>> query =
        PlanQuery(select, scope_.context, scope_.statement->parameters());
    if (!query.ok()) {
      const bool aggregates = SqlErrorOf(query.status()).state == sqlstate::kGroupingError;
      return aggregates ? NotAllowed("aggregate functions") : query.status();
    }
    // All rows first: a scan may number ctids on another thread.
    VARVE_ASSIGN_OR_RETURN(const ColumnBatch batch,
                           ReadWholeResult(**query, scope_.parameters, scope_.context));
    candidates_ = static_cast<int64_t>(batch.num_rows());
    LockedRows result;
    std::vector<ResultColumn> columns((*query)->columns().begin(), (*query)->columns().end());
    columns.resize(columns.size() - sources_.size());
    for (ResultColumn& column : columns) {
      result.names.push_back(std::exchange(column.name, StrCat("c", result.names.size())));
    }
    result.table = std::make_shared<TemporaryTable>(
        TemporaryTable::Definition{.name = "locked rows", .columns = std::move(columns)});
    VARVE_RETURN_IF_ERROR(LockAndKeep(batch, result.table.get()));
    return result;
  }

  absl::Status LockAndKeep(const ColumnBatch& batch, TemporaryTable* kept) const {
    Row row(kept->columns().size());
    int64_t locked = 0;
    for (size_t r = 0; r < batch.num_rows() && limit_ > 0 && locked - offset_ < limit_; ++r) {
      VARVE_RETURN_IF_ERROR(scope_.check_cancelled());
      bool is_locked = true;
      for (size_t i = 0; i < sources_.size() && is_locked; ++i) {
        const Source& source = sources_[i];
        VARVE_ASSIGN_OR_RETURN(is_locked,
                               source.table->Lock(batch.column(row.size() + i).int64s()[r],
                                                  source.locking.mode, source.locking.if_locked));
      }
      if (!is_locked || ++locked <= offset_) continue;
      for (size_t i = 0; i < row.size(); ++i) row.SetBorrowed(i, batch.column(i).at(r));
      VARVE_RETURN_IF_ERROR(kept->Insert(row.values()));
    }
    return absl::OkStatus();
  }

  const PgQuery__SelectStmt& select_;
  StatementScope& scope_;
  const std::string_view words_;  // for errors
  std::vector<Source> sources_;
  std::vector<const PgQuery__Node*> found_;  // of the names behind OF
  // Those that the query does not apply itself.
  int64_t offset_ = 0;
  int64_t limit_ = kNoRowLimit;
  int64_t candidates_ = 0;  // that the last Fetch has read
};

}  // namespace

absl::StatusOr<LockedRows> RunLockingQuery(const PgQuery__SelectStmt& select,
                                           StatementScope* scope) {
  return LockingQuery(select, scope).Run();
}

}  // namespace varve::sql
