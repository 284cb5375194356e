#include "sql/query/sequence_calls.h"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/sql_lexer.h"
#include "base/strings.h"
#include "sql/syntax/message_walk.h"
#include "sql/syntax/nodes.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// In lower case, without its schema. Empty: it may be any.
std::string SequenceNamedBy(const PgQuery__FuncCall& call) {
  if (call.n_args == 0) return "";
  const PgQuery__Node* name = call.args[0];
  while (name->node_case == PG_QUERY__NODE__NODE_TYPE_CAST) name = name->type_cast->arg;
  if (name->node_case != PG_QUERY__NODE__NODE_A_CONST ||
      name->a_const->val_case != PG_QUERY__A__CONST__VAL_SVAL)
    return "";
  const std::vector<std::string> parts =
      SplitSqlNames(TextOf(name->a_const->sval->sval), '.').names;
  return parts.empty() ? "" : AsciiStrToLower(parts.back());
}

}  // namespace

absl::Status CheckSequenceCalls(const PgQuery__SelectStmt& select) {
  std::set<std::string> advanced;
  std::set<std::string> asked;
  bool has_rows = false;
  WalkMessages(select.base, [&](const ProtobufCMessage& message) {
    if (message.descriptor == &pg_query__select_stmt__descriptor) {
      has_rows |= reinterpret_cast<const PgQuery__SelectStmt&>(message).n_from_clause > 0;
    } else if (message.descriptor == &pg_query__func_call__descriptor) {
      const auto& call = reinterpret_cast<const PgQuery__FuncCall&>(message);
      const std::string_view name = FunctionOf(call);
      has_rows |= name == "generate_series" || name == "unnest";
      if (name == "nextval" || name == "setval") advanced.insert(SequenceNamedBy(call));
      if (name == "currval" || name == "lastval") asked.insert(SequenceNamedBy(call));
    }
    return true;
  });
  const auto may_be_advanced = [&](const std::string& sequence) {
    return sequence.empty() ? !advanced.empty()
                            : advanced.contains(sequence) || advanced.contains("");
  };
  if (!has_rows || std::ranges::none_of(asked, may_be_advanced)) return absl::OkStatus();
  return MakeError(sqlstate::kFeatureNotSupported,
                   "currval or lastval of a sequence that the same query advances is not supported",
                   "Call nextval in a subquery, and use its column twice.");
}

}  // namespace varve::sql
