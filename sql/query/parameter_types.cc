#include "sql/query/parameter_types.h"

#include <algorithm>
#include <memory>

#include "base/status.h"
#include "sql/query/query_planner.h"
#include "sql/syntax/message_walk.h"

namespace varve::sql {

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
