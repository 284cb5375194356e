// A view of a lake: a query under a name.
//
// Queries take it apart: the general engine plans the view's own query in its place, so that
// conditions and projections reach the tables it reads. Only what DuckDB reads itself (FROM v)
// scans it like a table.
//
// Thread-safety: as Table. Ownership: owns the tree of its query; borrows the session's state.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "sql/names/session_names.h"
#include "sql/transaction/lake_definitions.h"

namespace varve::sql {

class ViewTable : public Table {
 public:
  // `names`: of the view's query.
  static absl::StatusOr<TableRef> Make(const ViewDefinition& definition, uint32_t lake_number,
                                       std::shared_ptr<const SyntaxTree> tree,
                                       std::unique_ptr<const SessionNames> names);

  const ViewQuery* view() const override { return &view_; }
  absl::StatusOr<std::unique_ptr<BatchReader>> Scan(const TableScan& scan) const override;

 private:
  ViewTable(std::vector<ResultColumn> columns, std::shared_ptr<const SyntaxTree> tree,
            std::unique_ptr<const SessionNames> names);

  std::shared_ptr<const SyntaxTree> tree_;
  std::unique_ptr<const SessionNames> names_;
  ViewQuery view_;
};

}  // namespace varve::sql
