#include "sql/query/parameter_types.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "sql/query/query_planner.h"
#include "sql/syntax/message_walk.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// Without those that the statement declares itself.
std::vector<const PgQuery__ParamRef*> ParametersIn(const PgQuery__Node& statement,
                                                   std::string_view text) {
  std::vector<const PgQuery__ParamRef*> parameters;
  if (text.find('$') == std::string_view::npos ||
      statement.node_case == PG_QUERY__NODE__NODE_PREPARE_STMT ||
      statement.node_case == PG_QUERY__NODE__NODE_CREATE_FUNCTION_STMT) {
    return parameters;
  }
  WalkMessages(statement.base, [&](const ProtobufCMessage& message) {
    if (message.descriptor == &pg_query__param_ref__descriptor)
      parameters.push_back(reinterpret_cast<const PgQuery__ParamRef*>(&message));
    return true;
  });
  return parameters;
}

}  // namespace

bool HasUntypedParameter(const ProtobufCMessage& part, std::span<const Oid> types) {
  bool is_found = false;
  if (types.empty()) return false;
  WalkMessages(part, [&](const ProtobufCMessage& message) {
    if (message.descriptor == &pg_query__param_ref__descriptor) {
      const auto place =
          static_cast<size_t>(reinterpret_cast<const PgQuery__ParamRef&>(message).number) - 1;
      is_found |= place < types.size() && types[place] == kNoType;
    }
    return !is_found;
  });
  return is_found;
}

size_t CountParameters(const PgQuery__Node& statement, std::string_view text) {
  size_t count = 0;
  for (const PgQuery__ParamRef* parameter : ParametersIn(statement, text)) {
    if (std::in_range<uint16_t>(parameter->number))
      count = std::max<size_t>(count, parameter->number);
  }
  return count;
}

absl::Status CheckParametersAreGiven(const PgQuery__Node& statement, std::string_view text,
                                     size_t count, const SyntaxTree& tree) {
  for (const PgQuery__ParamRef* parameter : ParametersIn(statement, text)) {
    if (parameter->number >= 1 && std::cmp_less_equal(parameter->number, count)) continue;
    return MakeErrorAt(tree.PositionOf(parameter->location), sqlstate::kUndefinedParameter,
                       StrCat("there is no parameter $", parameter->number));
  }
  return absl::OkStatus();
}

void TakeInferredTypes(std::span<const Oid> planned, std::span<Oid> types) {
  for (size_t i = 0; i < std::min(planned.size(), types.size()); ++i) {
    if (types[i] == kNoType && planned[i] != kTextOid) types[i] = planned[i];
  }
}

absl::Status InferParameterTypes(const PgQuery__SelectStmt& select, const StatementContext& context,
                                 std::span<Oid> types) {
  if (!HasUntypedParameter(select.base, types)) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<GeneralQuery> query,
                         PlanQuery(select, context, types));
  TakeInferredTypes(query->parameters(), types);
  return absl::OkStatus();
}

}  // namespace varve::sql
