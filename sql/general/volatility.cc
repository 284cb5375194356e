#include "sql/general/volatility.h"

#include <algorithm>
#include <string>

#include "base/strings.h"
#include "sql/syntax/message_walk.h"
#include "sql/syntax/nodes.h"
#include "sql/tables/scalar_function.h"

namespace varve::sql {

bool IsVolatile(const PgQuery__Node& expression) {
  return AnyMessage<PgQuery__FuncCall>(
      expression.base, pg_query__func_call__descriptor, [](const PgQuery__FuncCall& call) {
        const std::string name = AsciiStrToLower(FunctionOf(call));
        return name == "clock_timestamp" || name == "random" || name == "gen_random_uuid" ||
               std::ranges::count(FindScalarFunctions(name), Volatility::kVolatile,
                                  &ScalarFunction::volatility) > 0;
      });
}

}  // namespace varve::sql
