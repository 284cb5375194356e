// How a SELECT is answered: by one scan, a native join or a union of those if possible, else by the
// general engine. Either way, data files are pruned by their statistics.
//
// Thread-safety: free functions. Ownership: as GeneralQuery; a query borrows the statement's tree
// and context.
#pragma once

#include <memory>
#include <span>

#include "absl/status/statusor.h"
#include "sql/general/general_engine.h"
#include "sql/query/statement_context.h"
#include "sql/syntax/syntax_tree.h"

namespace varve::sql {

class KeptJoin;

// `kept`: as for PlanJoin.
absl::StatusOr<std::unique_ptr<GeneralQuery>> PlanQuery(
    const PgQuery__SelectStmt& select, const StatementContext& context,
    std::span<const Oid> parameter_types, const std::shared_ptr<KeptJoin>& kept = nullptr);

// Calls `visit(batch)` for all rows of a query.
template <typename Visit>
absl::Status ForEachBatch(const GeneralQuery& query, const Row& parameters,
                          const StatementContext& context, const Visit& visit) {
  absl::StatusOr<std::unique_ptr<BatchReader>> rows = query.Open(parameters, context.is_cancelled);
  if (!rows.ok()) return rows.status();
  ColumnBatch batch;
  for (;;) {
    const absl::StatusOr<bool> has_rows = (*rows)->Next(&batch);
    if (!has_rows.ok()) return has_rows.status();
    if (!*has_rows) return absl::OkStatus();
    const absl::Status status = visit(batch);
    if (!status.ok()) return status;
  }
}

}  // namespace varve::sql
