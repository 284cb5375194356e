#include "sql/locking_clauses.h"

#include <algorithm>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "sql/dml/changed_rows.h"
#include "sql/limits/limits.h"
#include "sql/locking_query.h"
#include "sql/settings/no_effect.h"
#include "sql/syntax/nodes.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

template <typename Field>
Field& FieldOfMessage(ProtobufCMessage* message, unsigned offset = 0) {
  return *reinterpret_cast<Field*>(reinterpret_cast<char*>(message) + offset);
}

// Copies a tree by what protobuf-c says of its types, and replaces the locking queries in the copy.
class LockingClauses {
 public:
  explicit LockingClauses(StatementScope* scope) : scope_(*scope) {}

  // Points `slot` to the copy.
  absl::Status Rewrite(ProtobufCMessage** slot) {
    if (*slot == nullptr || (*slot)->descriptor == &pg_query__a__const__descriptor) {
      return absl::OkStatus();
    }
    VARVE_RETURN_IF_ERROR(CheckStack());
    ProtobufCMessage* const message = *slot = scope_.arena.CopyMessage(**slot);
    const ProtobufCMessageDescriptor* const type = message->descriptor;
    if (type == &pg_query__with_clause__descriptor) {
      return RewriteWith(&FieldOfMessage<PgQuery__WithClause>(message));
    }
    const Surroundings outer = surroundings_;
    surroundings_.may_be_correlated |=
        type == &pg_query__sub_link__descriptor ||
        (type == &pg_query__range_subselect__descriptor &&
         FieldOfMessage<PgQuery__RangeSubselect>(message).lateral != 0);
    VARVE_RETURN_IF_ERROR(RewriteFields(message));
    if (type == &pg_query__select_stmt__descriptor) {
      VARVE_RETURN_IF_ERROR(ReplaceIfLocking(&FieldOfMessage<PgQuery__SelectStmt>(message)));
    }
    surroundings_ = outer;
    return absl::OkStatus();
  }

 private:
  struct Surroundings {
    std::vector<PgQuery__Node*> named;  // the queries of WITH that can be read here
    bool is_recursive = false;
    bool may_be_correlated = false;
  };

  absl::Status RewriteFields(ProtobufCMessage* message) {
    const ProtobufCMessageDescriptor& type = *message->descriptor;
    // The fields of a Node are a union of pointers, so the first stands for all.
    if (&type == &pg_query__node__descriptor) return RewriteField(type.fields[0], message);
    for (const bool is_with : {true, false}) {  // the other fields can read what WITH names
      for (const ProtobufCFieldDescriptor& field : std::span(type.fields, type.n_fields)) {
        if (field.type == PROTOBUF_C_TYPE_MESSAGE &&
            (field.descriptor == &pg_query__with_clause__descriptor) == is_with) {
          VARVE_RETURN_IF_ERROR(RewriteField(field, message));
        }
      }
    }
    return absl::OkStatus();
  }

  absl::Status RewriteField(const ProtobufCFieldDescriptor& field, ProtobufCMessage* message) {
    if (field.label != PROTOBUF_C_LABEL_REPEATED) {
      return Rewrite(&FieldOfMessage<ProtobufCMessage*>(message, field.offset));
    }
    auto& items = FieldOfMessage<PgQuery__Node**>(message, field.offset);
    const size_t count = FieldOfMessage<size_t>(message, field.quantifier_offset);
    if (count > 0) items = scope_.arena.List(ListOf(count, items));
    for (PgQuery__Node*& item : std::span(items, count)) VARVE_RETURN_IF_ERROR(RewriteNode(&item));
    return absl::OkStatus();
  }

  absl::Status RewriteNode(PgQuery__Node** node) {
    ProtobufCMessage* message = &(*node)->base;
    VARVE_RETURN_IF_ERROR(Rewrite(&message));
    *node = &FieldOfMessage<PgQuery__Node>(message);
    return absl::OkStatus();
  }

  absl::Status RewriteWith(PgQuery__WithClause* with) {
    with->ctes = scope_.arena.List(ListOf(with->n_ctes, with->ctes));
    surroundings_.is_recursive |= with->recursive != 0;
    for (PgQuery__Node*& named : std::span(with->ctes, with->n_ctes)) {
      VARVE_RETURN_IF_ERROR(RewriteNode(&named));
      surroundings_.named.push_back(named);
    }
    return absl::OkStatus();
  }

  // The named queries that `select` reads, directly or through each other; null: none.
  absl::StatusOr<PgQuery__WithClause*> WithFor(PgQuery__SelectStmt* select) {
    PgQuery__Node* const query = MakeNode(&scope_.arena, PG_QUERY__NODE__NODE_SELECT_STMT);
    query->select_stmt = select;
    std::vector<const PgQuery__RangeVar*> read = TableNamesIn(*query);
    std::vector<PgQuery__Node*> needed;
    for (auto it = surroundings_.named.rbegin(); it != surroundings_.named.rend(); ++it) {
      const PgQuery__CommonTableExpr& named = *(*it)->common_table_expr;
      const auto is_named = [&](const PgQuery__RangeVar* name) { return NamesQuery(*name, named); };
      if (std::erase_if(read, is_named) == 0) continue;
      if (named.ctequery->node_case != PG_QUERY__NODE__NODE_SELECT_STMT) {
        return RefuseFeature("a locking query that reads the result of a change in WITH",
                             "Use two statements in a transaction.");
      }
      needed.insert(needed.begin(), *it);
      std::ranges::copy(TableNamesIn(**it), std::back_inserter(read));
    }
    if (needed.empty()) return nullptr;
    PgQuery__WithClause* const with = scope_.arena.Make(pg_query__with_clause__init);
    with->n_ctes = needed.size();
    with->ctes = scope_.arena.List(needed);
    with->recursive = static_cast<protobuf_c_boolean>(surroundings_.is_recursive);
    return with;
  }

  absl::Status Explained(const absl::Status& error) const {
    SqlError cause = SqlErrorOf(error);
    if (!surroundings_.may_be_correlated ||
        (cause.state != sqlstate::kUndefinedColumn && cause.state != sqlstate::kUndefinedTable)) {
      return error;
    }
    return SqlError{.state = std::string(sqlstate::kFeatureNotSupported),
                    .message = "a locking clause in a correlated subquery is not supported",
                    .detail = StrCat("In the subquery alone, ", cause.message, "."),
                    .hint = "Lock the rows with a join, or in a statement of their own.",
                    .position = cause.position}
        .ToStatus();
  }

  absl::Status ReplaceIfLocking(PgQuery__SelectStmt* select) {
    if (select->n_locking_clause == 0) return absl::OkStatus();
    PgQuery__SelectStmt* const alone = scope_.arena.Copy(*select);
    alone->with_clause = nullptr;
    VARVE_ASSIGN_OR_RETURN(alone->with_clause, WithFor(alone));
    absl::StatusOr<LockedRows> rows = RunLockingQuery(*alone, &scope_);
    if (!rows.ok()) return Explained(rows.status());
    PgQuery__SelectStmt* const result = QueryOf(*std::move(rows));
    result->into_clause = select->into_clause;
    result->with_clause = select->with_clause;  // changes in it are still to be made
    *select = *result;
    return absl::OkStatus();
  }

  // Makes the rows a table to the rest of the statement.
  PgQuery__SelectStmt* QueryOf(LockedRows rows) {
    NodeArena* const arena = &scope_.arena;
    std::vector<PgQuery__Node*> targets;
    for (size_t i = 0; i < rows.names.size(); ++i) {
      targets.push_back(MakeTarget(arena, MakeColumn(arena, {rows.table->columns()[i].name})));
      targets.back()->res_target->name = arena->Text(rows.names[i]);
    }
    PgQuery__RangeVar* const name = arena->Make(pg_query__range_var__init);
    name->relname = arena->Text(StrCat("locked rows ", scope_.overlaid_names.size()));
    name->location = -1;
    scope_.overlaid_names.push_back(
        std::make_unique<OverlaidNames>(*scope_.context.names, *name, std::move(rows.table)));
    scope_.context.names = scope_.overlaid_names.back().get();
    PgQuery__Node* from = MakeTable(arena, *name);
    PgQuery__SelectStmt* const select = MakeSelect(arena);
    select->n_target_list = targets.size();
    select->target_list = arena->List(targets);
    select->n_from_clause = 1;
    select->from_clause = arena->List(std::span(&from, 1));
    return select;
  }

  StatementScope& scope_;
  Surroundings surroundings_;
};

bool AsksToAnalyze(const PgQuery__ExplainStmt& explain) {
  return std::ranges::any_of(
      ListOf(explain.n_options, explain.options),
      [](const PgQuery__Node* option) { return TextOf(option->def_elem->defname) == "analyze"; });
}

}  // namespace

absl::StatusOr<const PgQuery__Node*> RunLockingClauses(const PgQuery__Node& statement,
                                                       StatementScope* scope) {
  switch (statement.node_case) {
    case PG_QUERY__NODE__NODE_VIEW_STMT:
      return RefuseFeature("a locking clause in a view", "Lock the rows in the statement itself.");
    case PG_QUERY__NODE__NODE_PREPARE_STMT: return &statement;  // EXECUTE locks
    case PG_QUERY__NODE__NODE_EXPLAIN_STMT:
      if (!AsksToAnalyze(*statement.explain_stmt)) return &statement;
      break;
    default: break;
  }
  ProtobufCMessage* rest = &scope->arena.Copy(statement)->base;
  VARVE_RETURN_IF_ERROR(LockingClauses(scope).Rewrite(&rest));
  return &FieldOfMessage<PgQuery__Node>(rest);
}

}  // namespace varve::sql
