#include "sql/settings/clause_check.h"

#include <algorithm>
#include <span>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "base/strings.h"
#include "sql/settings/no_effect.h"
#include "sql/settings/setting_rules.h"
#include "sql/syntax/nodes.h"

namespace varve::sql {
namespace {

absl::Status IgnoreIf(bool is_present, std::string_view feature) {
  return is_present ? CheckMayIgnore(feature) : absl::OkStatus();
}

absl::Status RefuseIf(bool is_present, std::string_view feature, std::string_view hint) {
  return is_present ? RefuseFeature(feature, hint) : absl::OkStatus();
}

bool IsSwitchedOff(const PgQuery__DefElem& option) {
  const PgQuery__Node* const value = option.arg;
  if (value == nullptr) return false;
  if (value->node_case == PG_QUERY__NODE__NODE_INTEGER) return value->integer->ival == 0;
  const std::string_view word = value->node_case == PG_QUERY__NODE__NODE_TYPE_NAME
                                    ? LastName(value->type_name->n_names, value->type_name->names)
                                    : StringOf(value);
  return !ParseSettingBool(word).value_or(true);
}

absl::Status CheckWithOptions(std::span<PgQuery__Node* const> options, bool is_view = false) {
  for (const PgQuery__Node* node : options) {
    const std::string_view name = TextOf(node->def_elem->defname);
    const bool is_off = IsSwitchedOff(*node->def_elem);
    if ((name == "oids" && is_off) || (name == kViewPathOption && is_view)) continue;
    VARVE_RETURN_IF_ERROR(RefuseIf(name == "security_invoker" && is_off,
                                   "a view with its owner's rights",
                                   "Grant the rights on the tables that it reads."));
    VARVE_RETURN_IF_ERROR(CheckMayIgnore(StrCat("WITH ", name)));
  }
  return absl::OkStatus();
}

absl::Status CheckTableStorage(std::span<PgQuery__Node* const> options, std::string_view method,
                               std::string_view tablespace) {
  VARVE_RETURN_IF_ERROR(IgnoreIf(!method.empty(), StrCat("USING ", method)));
  VARVE_RETURN_IF_ERROR(IgnoreIf(!tablespace.empty(), "TABLESPACE"));
  return CheckWithOptions(options);
}

absl::Status CheckClause(const PgQuery__RangeVar& name, std::string_view database) {
  VARVE_RETURN_IF_ERROR(IgnoreIf(TextOf(name.relpersistence) == "u", "UNLOGGED"));
  return CheckDatabaseName(TextOf(name.catalogname), database);
}

absl::Status CheckClause(const PgQuery__CollateClause& collate) {
  constexpr std::string_view kByteOrders[] = {"C",         "POSIX",  "default",
                                              "ucs_basic", "C.utf8", "C.UTF-8"};
  const std::string_view name = LastName(collate.n_collname, collate.collname);
  if (std::ranges::count(kByteOrders, name) > 0) return absl::OkStatus();
  return RefuseFeature(StrCat("collation \"", name, "\""),
                       "Text is ordered by its bytes, as with COLLATE \"C\".");
}

absl::Status CheckClause(const PgQuery__SelectStmt& select) {
  const auto is_set = [](const PgQuery__Node* node) {
    return node->node_case == PG_QUERY__NODE__NODE_GROUPING_SET;
  };
  return RefuseIf(
      select.group_distinct != 0 &&
          std::ranges::any_of(ListOf(select.n_group_clause, select.group_clause), is_set),
      "GROUP BY DISTINCT with grouping sets", "List each set once in GROUPING SETS.");
}

// The queries are planned in their order, so a later one's name would mean a table.
absl::Status CheckClause(const PgQuery__WithClause& with) {
  absl::flat_hash_set<std::string_view> later;
  for (size_t i = with.recursive != 0 ? with.n_ctes : 0; i-- > 0;) {
    for (const PgQuery__RangeVar* name : TableNamesIn(*with.ctes[i])) {
      VARVE_RETURN_IF_ERROR(
          RefuseIf(TextOf(name->schemaname).empty() && later.contains(TextOf(name->relname)),
                   "a reference to a later query of WITH RECURSIVE", "Define that query first."));
    }
    later.insert(TextOf(with.ctes[i]->common_table_expr->ctename));
  }
  return absl::OkStatus();
}

absl::Status CheckClause(const PgQuery__Constraint& constraint) {
  VARVE_RETURN_IF_ERROR(IgnoreIf(!TextOf(constraint.conname).empty(), "CONSTRAINT name"));
  VARVE_RETURN_IF_ERROR(IgnoreIf(constraint.n_including > 0, "INCLUDE"));
  VARVE_RETURN_IF_ERROR(RefuseIf(constraint.deferrable != 0, "a deferrable constraint",
                                 "Keys are checked as each row is written."));
  VARVE_RETURN_IF_ERROR(RefuseIf(!TextOf(constraint.indexname).empty(), "USING INDEX",
                                 "List the columns of the key."));
  // An identity's options are those of its sequence.
  if (constraint.contype == PG_QUERY__CONSTR_TYPE__CONSTR_IDENTITY) return absl::OkStatus();
  return CheckTableStorage(ListOf(constraint.n_options, constraint.options), "",
                           TextOf(constraint.indexspace));
}

absl::Status CheckClause(const PgQuery__ExplainStmt& explain) {
  for (const PgQuery__Node* node : ListOf(explain.n_options, explain.options)) {
    const std::string_view name = TextOf(node->def_elem->defname);
    if (name == "analyze") {
      VARVE_RETURN_IF_ERROR(RefuseIf(IsSwitchedOff(*node->def_elem), "EXPLAIN (ANALYZE false)",
                                     "EXPLAIN always runs the query."));
    } else if (name == "format") {
      VARVE_RETURN_IF_ERROR(RefuseIf(StringOf(node->def_elem->arg) != "text",
                                     "this format of EXPLAIN", "Use FORMAT TEXT."));
    } else {
      VARVE_RETURN_IF_ERROR(CheckMayIgnore(StrCat("EXPLAIN ", name)));
    }
  }
  return absl::OkStatus();
}

absl::Status CheckClause(const PgQuery__Node& node) {
  switch (node.node_case) {
    case PG_QUERY__NODE__NODE_RES_TARGET:
      return RefuseIf(node.res_target->n_indirection > 0, "assignment to an element or a field",
                      "Assign the whole column.");
    case PG_QUERY__NODE__NODE_FUNC_CALL:
      return RefuseIf(node.func_call->func_variadic != 0, "VARIADIC",
                      "Pass the elements as separate arguments.");
    case PG_QUERY__NODE__NODE_SORT_BY: {
      const std::string_view op = LastName(node.sort_by->n_use_op, node.sort_by->use_op);
      return RefuseIf(!op.empty() && op != "<" && op != "~<~" && op != ">",
                      "ORDER BY USING this operator", "Use ASC or DESC.");
    }
    case PG_QUERY__NODE__NODE_JOIN_EXPR:
      return RefuseIf(node.join_expr->join_using_alias != nullptr, "an alias for USING",
                      "Refer to the join columns without a qualifier.");
    case PG_QUERY__NODE__NODE_RANGE_FUNCTION:
      return RefuseIf(node.range_function->n_coldeflist > 0, "a column definition list",
                      "Give only the names, and cast the columns.");
    case PG_QUERY__NODE__NODE_COMMON_TABLE_EXPR:
      return RefuseIf(node.common_table_expr->search_clause != nullptr ||
                          node.common_table_expr->cycle_clause != nullptr,
                      "WITH ... SEARCH or CYCLE", "Track the depth or the path in a column.");
    case PG_QUERY__NODE__NODE_COLUMN_DEF:
      VARVE_RETURN_IF_ERROR(IgnoreIf(!TextOf(node.column_def->compression).empty(), "COMPRESSION"));
      return RefuseIf(node.column_def->n_fdwoptions > 0, "OPTIONS of a column",
                      "There are no foreign tables.");
    case PG_QUERY__NODE__NODE_CONSTRAINT: return CheckClause(*node.constraint);
    case PG_QUERY__NODE__NODE_EXPLAIN_STMT: return CheckClause(*node.explain_stmt);
    case PG_QUERY__NODE__NODE_DEF_ELEM:
      return IgnoreIf(TextOf(node.def_elem->defname) == "freeze", "COPY FREEZE");
    case PG_QUERY__NODE__NODE_CREATE_STMT: {
      const PgQuery__CreateStmt& create = *node.create_stmt;
      return CheckTableStorage(ListOf(create.n_options, create.options),
                               TextOf(create.access_method), TextOf(create.tablespacename));
    }
    case PG_QUERY__NODE__NODE_VIEW_STMT:
      return CheckWithOptions(ListOf(node.view_stmt->n_options, node.view_stmt->options),
                              /*is_view=*/true);
    case PG_QUERY__NODE__NODE_DO_STMT:
      return RefuseFeature("DO",
                           "There is no PL/pgSQL. Send the block's statements in a transaction.");
    case PG_QUERY__NODE__NODE_VACUUM_STMT:
      return CheckMayIgnore(node.vacuum_stmt->is_vacuumcmd != 0 ? "VACUUM" : "ANALYZE");
    case PG_QUERY__NODE__NODE_REINDEX_STMT: return CheckMayIgnore("REINDEX");
    case PG_QUERY__NODE__NODE_CHECK_POINT_STMT: return CheckMayIgnore("CHECKPOINT");
    case PG_QUERY__NODE__NODE_DISCARD_STMT:
      return IgnoreIf(node.discard_stmt->target == PG_QUERY__DISCARD_MODE__DISCARD_PLANS,
                      "DISCARD PLANS");
    case PG_QUERY__NODE__NODE_CONSTRAINTS_SET_STMT:
      return CheckMayIgnore(node.constraints_set_stmt->n_constraints == 0
                                ? "SET CONSTRAINTS ALL"
                                : "SET CONSTRAINTS by name",
                            "No constraint is deferrable.");
    default: return absl::OkStatus();
  }
}

template <typename T>
const T& MemberAt(const ProtobufCMessage& message, unsigned offset = 0) {
  return *reinterpret_cast<const T*>(reinterpret_cast<const char*>(&message) + offset);
}

// Some clauses also occur without a Node around them.
absl::Status CheckMessage(const ProtobufCMessage& message, std::string_view database) {
  const ProtobufCMessageDescriptor* const type = message.descriptor;
  if (type == &pg_query__node__descriptor) return CheckClause(MemberAt<PgQuery__Node>(message));
  if (type == &pg_query__range_var__descriptor) {
    return CheckClause(MemberAt<PgQuery__RangeVar>(message), database);
  }
  if (type == &pg_query__select_stmt__descriptor) {
    return CheckClause(MemberAt<PgQuery__SelectStmt>(message));
  }
  if (type == &pg_query__with_clause__descriptor) {
    return CheckClause(MemberAt<PgQuery__WithClause>(message));
  }
  if (type == &pg_query__collate_clause__descriptor) {
    return CheckClause(MemberAt<PgQuery__CollateClause>(message));
  }
  if (type == &pg_query__into_clause__descriptor) {
    const auto& into = MemberAt<PgQuery__IntoClause>(message);
    return CheckTableStorage(ListOf(into.n_options, into.options), TextOf(into.access_method),
                             TextOf(into.table_space_name));
  }
  return absl::OkStatus();
}

bool IsLeaf(const ProtobufCMessage& message) {
  if (message.descriptor != &pg_query__node__descriptor) return false;
  const PgQuery__Node__NodeCase kind = MemberAt<PgQuery__Node>(message).node_case;
  return kind == PG_QUERY__NODE__NODE_A_CONST || kind == PG_QUERY__NODE__NODE_COLUMN_REF ||
         kind == PG_QUERY__NODE__NODE_STRING;
}

void PushSubclauses(const ProtobufCMessage& message,
                    std::vector<const ProtobufCMessage*>* pending) {
  const ProtobufCMessageDescriptor& type = *message.descriptor;
  const auto push = [pending](const ProtobufCMessage* item) {
    if (item != nullptr && !IsLeaf(*item)) pending->push_back(item);
  };
  // The fields of a Node are a union of pointers, so the first stands for all.
  const size_t count = &type == &pg_query__node__descriptor ? 1 : type.n_fields;
  for (const ProtobufCFieldDescriptor& field : std::span(type.fields, count)) {
    if (field.type != PROTOBUF_C_TYPE_MESSAGE) continue;
    if (field.label == PROTOBUF_C_LABEL_REPEATED) {
      const auto* const items = MemberAt<const ProtobufCMessage* const*>(message, field.offset);
      std::for_each_n(items, MemberAt<size_t>(message, field.quantifier_offset), push);
    } else {
      push(MemberAt<const ProtobufCMessage*>(message, field.offset));
    }
  }
}

void NoteLocking(const ProtobufCMessage& message, StatementLocking* locking) {
  locking->locks_rows |= message.descriptor == &pg_query__locking_clause__descriptor;
  locking->has_subquery |= message.descriptor == &pg_query__sub_link__descriptor;
  locking->calls_advisory |=
      message.descriptor == &pg_query__func_call__descriptor &&
      FunctionOf(MemberAt<PgQuery__FuncCall>(message)).starts_with("pg_advisory_");
}

}  // namespace

absl::StatusOr<StatementLocking> CheckClauses(const PgQuery__Node& statement,
                                              std::string_view database) {
  StatementLocking locking;
  std::vector<const ProtobufCMessage*> pending = {&statement.base};
  while (!pending.empty()) {
    const ProtobufCMessage& message = *pending.back();
    pending.pop_back();
    VARVE_RETURN_IF_ERROR(CheckMessage(message, database));
    NoteLocking(message, &locking);
    PushSubclauses(message, &pending);
  }
  return locking;
}

bool CallsWindowFunction(const PgQuery__Node* expression) {
  std::vector<const ProtobufCMessage*> pending = {&expression->base};
  while (!pending.empty()) {
    const ProtobufCMessage& message = *pending.back();
    pending.pop_back();
    if (message.descriptor == &pg_query__window_def__descriptor) return true;
    if (message.descriptor != &pg_query__select_stmt__descriptor) PushSubclauses(message, &pending);
  }
  return false;
}

absl::Status CheckDatabaseName(std::string_view named, std::string_view database) {
  return RefuseIf(!named.empty() && named != database, "a cross-database reference",
                  "Connect to that database.");
}

}  // namespace varve::sql
