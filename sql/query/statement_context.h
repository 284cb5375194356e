// Where a statement runs: what its names mean, the time, the settings.
//
// Thread-safety: one thread. Ownership: borrows all of it from the session.
#pragma once

#include <functional>

#include "sql/general/general_engine.h"
#include "sql/syntax/syntax_tree.h"
#include "sql/tables/pruning_obstacle.h"
#include "sql/tables/system/system_context.h"
#include "sql/values/value_format.h"

namespace varve::sql {

struct StatementContext {
  const SyntaxTree* tree = nullptr;
  const QueryNames* names = nullptr;
  const FormatSettings* format = nullptr;
  // For functions of pg_catalog; made when it is first asked for.
  std::function<SystemContextRef()> system;
  std::function<bool()> is_cancelled;
  // Is told why a large list of files was not pruned. May be null.
  std::function<void(PruningObstacle)> note_unpruned;

  int32_t PositionOf(int32_t location) const { return tree->PositionOf(location); }
};

}  // namespace varve::sql
