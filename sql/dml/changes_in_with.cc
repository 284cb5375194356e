#include "sql/dml/changes_in_with.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "base/strings.h"
#include "sql/dml/changed_rows.h"
#include "sql/dml/late_reads.h"
#include "sql/dml/modification.h"
#include "sql/settings/no_effect.h"
#include "sql/syntax/message_walk.h"
#include "sql/syntax/nodes.h"
#include "sql/transaction/temporary_table.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

namespace {

bool IsChange(const PgQuery__Node& query) {
  return query.node_case == PG_QUERY__NODE__NODE_INSERT_STMT ||
         query.node_case == PG_QUERY__NODE__NODE_UPDATE_STMT ||
         query.node_case == PG_QUERY__NODE__NODE_DELETE_STMT;
}

PgQuery__WithClause* WithOf(const PgQuery__Node& statement) {
  switch (statement.node_case) {
    case PG_QUERY__NODE__NODE_SELECT_STMT: return statement.select_stmt->with_clause;
    case PG_QUERY__NODE__NODE_INSERT_STMT: return statement.insert_stmt->with_clause;
    case PG_QUERY__NODE__NODE_UPDATE_STMT: return statement.update_stmt->with_clause;
    case PG_QUERY__NODE__NODE_DELETE_STMT: return statement.delete_stmt->with_clause;
    default: return nullptr;
  }
}

// The same statement with another WITH; null: none.
PgQuery__Node* WithOther(const PgQuery__Node& statement, PgQuery__WithClause* with,
                         NodeArena* arena) {
  PgQuery__Node* copy = arena->Copy(statement);
  switch (statement.node_case) {
    case PG_QUERY__NODE__NODE_SELECT_STMT:
      copy->select_stmt = arena->Copy(*statement.select_stmt);
      copy->select_stmt->with_clause = with;
      break;
    case PG_QUERY__NODE__NODE_INSERT_STMT:
      copy->insert_stmt = arena->Copy(*statement.insert_stmt);
      copy->insert_stmt->with_clause = with;
      break;
    case PG_QUERY__NODE__NODE_UPDATE_STMT:
      copy->update_stmt = arena->Copy(*statement.update_stmt);
      copy->update_stmt->with_clause = with;
      break;
    default:
      copy->delete_stmt = arena->Copy(*statement.delete_stmt);
      copy->delete_stmt->with_clause = with;
  }
  return copy;
}

const PgQuery__RangeVar& TargetOf(const PgQuery__Node& change) {
  return change.node_case == PG_QUERY__NODE__NODE_INSERT_STMT   ? *change.insert_stmt->relation
         : change.node_case == PG_QUERY__NODE__NODE_UPDATE_STMT ? *change.update_stmt->relation
                                                                : *change.delete_stmt->relation;
}

// The references that mean a change in the statement's WITH, unless an inner WITH has its name too.
// No query up to it sees it: with RECURSIVE, CheckClauses refuses that. A target is always a table.
std::vector<const PgQuery__RangeVar*> ReferencesTo(const PgQuery__CommonTableExpr& named,
                                                   const PgQuery__Node& statement) {
  const PgQuery__WithClause& with = *WithOf(statement);
  absl::flat_hash_set<const ProtobufCMessage*> skipped;
  if (IsChange(statement)) skipped.insert(&TargetOf(statement).base);
  bool is_later = false;
  for (const PgQuery__Node* node : ListOf(with.n_ctes, with.ctes)) {
    const PgQuery__CommonTableExpr& other = *node->common_table_expr;
    if (!is_later) skipped.insert(&other.base);
    if (IsChange(*other.ctequery)) skipped.insert(&TargetOf(*other.ctequery).base);
    is_later |= &other == &named;
  }
  std::vector<const PgQuery__RangeVar*> references;
  WalkMessages(statement.base, [&](const ProtobufCMessage& message) {
    if (skipped.contains(&message)) return false;
    if (message.descriptor != &pg_query__range_var__descriptor) return true;
    const auto& name = reinterpret_cast<const PgQuery__RangeVar&>(message);
    if (NamesQuery(name, named)) references.push_back(&name);
    return false;
  });
  return references;
}

class ChangesInWith {
 public:
  ChangesInWith(const PgQuery__Node* statement, StatementScope* scope, std::vector<Oid>* types)
      : statement_(*statement), scope_(scope), types_(types) {}

  absl::StatusOr<const PgQuery__Node*> Run() {
    if (!HasChangesInWith(statement_)) return &statement_;
    PgQuery__WithClause* const with = WithOf(statement_);
    for (PgQuery__Node* named : ListOf(with->n_ctes, with->ctes)) {
      if (IsChange(*named->common_table_expr->ctequery)) {
        VARVE_RETURN_IF_ERROR(RunOne(*named->common_table_expr, *with));
      } else {
        queries_.push_back(named);
      }
    }
    const PgQuery__Node* rest = WithOther(statement_, QueriesSoFar(*with), &scope_->arena);
    VARVE_RETURN_IF_ERROR(CheckReadsNoChanged(*rest));
    return rest;
  }

 private:
  // The named queries before this place, as a WITH of their own.
  PgQuery__WithClause* QueriesSoFar(const PgQuery__WithClause& with) {
    if (queries_.empty()) return nullptr;
    PgQuery__WithClause* copy = scope_->arena.Copy(with);
    copy->n_ctes = queries_.size();
    copy->ctes = scope_->arena.List(queries_);
    return copy;
  }

  absl::Status RunOne(const PgQuery__CommonTableExpr& named, const PgQuery__WithClause& with) {
    const PgQuery__Node* change = named.ctequery;
    PgQuery__WithClause* const outer = QueriesSoFar(with);
    if (WithOf(*change) == nullptr) {
      change = WithOther(*change, outer, &scope_->arena);
    } else if (std::ranges::any_of(TableNamesIn(*change),
                                   [&](const auto* read) { return NamesQueryOf(outer, *read); })) {
      return RefuseFeature("reading an outer WITH in a change with its own", "Use one WITH.");
    }
    VARVE_RETURN_IF_ERROR(CheckReadsNoChanged(*change));
    ModificationContext context{.statement = scope_->context,
                                .names = *scope_->names,
                                .parameter_types = types_ != nullptr
                                                       ? std::span<const Oid>(*types_)
                                                       : scope_->statement->parameters(),
                                .parameters = types_ != nullptr ? nullptr : &scope_->parameters};
    Modification result;
    if (types_ != nullptr) {
      std::vector<Oid> found = *types_;
      VARVE_ASSIGN_OR_RETURN(result.columns, DescribeModification(*change, context, &found));
      *types_ = std::move(found);
    } else {
      VARVE_ASSIGN_OR_RETURN(result, change->node_case == PG_QUERY__NODE__NODE_INSERT_STMT
                                         ? RunInsert(*change->insert_stmt, context)
                                     : change->node_case == PG_QUERY__NODE__NODE_UPDATE_STMT
                                         ? RunUpdate(*change->update_stmt, context)
                                         : RunDelete(*change->delete_stmt, context));
    }
    changed_.push_back(&TargetOf(*change));
    if (!result.columns.empty()) return Name(named, std::move(result));
    if (ReferencesTo(named, statement_).empty()) return absl::OkStatus();
    return MakeError(sqlstate::kFeatureNotSupported,
                     StrCat("WITH query \"", named.ctename, "\" does not have a RETURNING clause"));
  }

  // Makes what was returned a table to the rest.
  absl::Status Name(const PgQuery__CommonTableExpr& named, Modification result) {
    for (size_t i = 0; i < std::min(named.n_aliascolnames, result.columns.size()); ++i) {
      result.columns[i].name = StringOf(named.aliascolnames[i]);
    }
    auto rows = std::make_shared<TemporaryTable>(
        TemporaryTable::Definition{.name = named.ctename, .columns = result.columns});
    ColumnBatch batch;
    while (result.returned != nullptr) {
      VARVE_ASSIGN_OR_RETURN(const bool has_rows, result.returned->Next(&batch));
      if (!has_rows) break;
      for (size_t r = 0; r < batch.num_rows(); ++r) {
        Row row(result.columns.size());
        for (size_t i = 0; i < row.size(); ++i) row.SetBorrowed(i, batch.column(i).at(r));
        VARVE_RETURN_IF_ERROR(rows->Insert(row.values()));
      }
    }
    scope_->overlaid_names.push_back(std::make_unique<OverlaidNames>(
        *scope_->context.names, ReferencesTo(named, statement_), std::move(rows)));
    scope_->context.names = scope_->overlaid_names.back().get();
    return absl::OkStatus();
  }

  absl::Status CheckReadsNoChanged(const PgQuery__Node& statement) const {
    const PgQuery__RangeVar* const filled = statement.node_case == PG_QUERY__NODE__NODE_INSERT_STMT
                                                ? statement.insert_stmt->relation
                                                : nullptr;
    for (const PgQuery__RangeVar* table : TableNamesIn(statement)) {
      if (table == filled) continue;
      for (const PgQuery__RangeVar* changed : changed_) {
        VARVE_RETURN_IF_ERROR(CheckIsUnchanged(*table, *changed, *scope_->context.names));
      }
    }
    return absl::OkStatus();
  }

  const PgQuery__Node& statement_;
  StatementScope* scope_;
  std::vector<Oid>* types_;
  std::vector<PgQuery__Node*> queries_;  // those of WITH that only read
  std::vector<const PgQuery__RangeVar*> changed_;
};

}  // namespace

bool HasChangesInWith(const PgQuery__Node& statement) {
  const PgQuery__WithClause* const with = WithOf(statement);
  return with != nullptr &&
         std::ranges::any_of(ListOf(with->n_ctes, with->ctes), [](const PgQuery__Node* named) {
           return IsChange(*named->common_table_expr->ctequery);
         });
}

absl::StatusOr<const PgQuery__Node*> RunChangesInWith(const PgQuery__Node& statement,
                                                      StatementScope* scope,
                                                      std::vector<Oid>* types) {
  return ChangesInWith(&statement, scope, types).Run();
}

}  // namespace varve::sql
