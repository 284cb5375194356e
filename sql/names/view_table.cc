#include "sql/names/view_table.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/status.h"
#include "sql/general/general_engine.h"

namespace varve::sql {

namespace {

// Rows of a view's query that match, with the columns that are asked for.
class ViewReader : public BatchReader {
 public:
  ViewReader(std::unique_ptr<GeneralQuery> query, std::unique_ptr<BatchReader> rows, TableScan scan)
      : query_(std::move(query)), rows_(std::move(rows)), scan_(std::move(scan)) {
    for (const size_t column : scan_.columns) {
      types_.push_back(PhysicalOf(query_->columns()[column].type));
    }
  }

  absl::StatusOr<bool> Next(ColumnBatch* batch) override {
    batch->Reset(types_);
    while (batch->num_rows() == 0) {
      VARVE_ASSIGN_OR_RETURN(const bool has_rows, rows_->Next(&part_));
      if (!has_rows) return false;
      std::vector<uint32_t> selection;
      for (uint32_t row = 0; row < part_.num_rows(); ++row) {
        const bool matches =
            std::all_of(scan_.terms.begin(), scan_.terms.end(), [&](const Term& term) {
              return Predicate::TermMatches(term, part_.column(term.column).at(row));
            });
        if (matches) selection.push_back(row);
      }
      for (size_t i = 0; i < scan_.columns.size(); ++i) {
        for (const uint32_t row : selection) {
          batch->mutable_column(i).Append(part_.column(scan_.columns[i]).at(row));
        }
      }
      batch->SetNumRows(selection.size());
    }
    return true;
  }

 private:
  std::unique_ptr<GeneralQuery> query_;
  std::unique_ptr<BatchReader> rows_;
  TableScan scan_;
  std::vector<PhysicalType> types_;
  ColumnBatch part_;
};

}  // namespace

ViewTable::ViewTable(std::vector<ResultColumn> columns, std::shared_ptr<const SyntaxTree> tree,
                     std::unique_ptr<const SessionNames> names)
    : Table(std::move(columns)),
      tree_(std::move(tree)),
      names_(std::move(names)),
      view_{.select = tree_->statements()[0]->stmt->select_stmt, .names = names_.get()} {}

absl::StatusOr<TableRef> ViewTable::Make(const ViewDefinition& definition, uint32_t lake_number,
                                         std::shared_ptr<const SyntaxTree> tree,
                                         std::unique_ptr<const SessionNames> names) {
  std::vector<ResultColumn> columns = definition.columns;
  for (ResultColumn& column : columns) column.table = OidOfView(lake_number, definition.id);
  return TableRef(new ViewTable(std::move(columns), std::move(tree), std::move(names)));
}

absl::StatusOr<std::unique_ptr<BatchReader>> ViewTable::Scan(const TableScan& scan) const {
  VARVE_ASSIGN_OR_RETURN(GeneralEngine* const engine, GeneralEngine::Get());
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<GeneralQuery> query,
                         engine->Prepare(*view_.select, *names_, {}));
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<BatchReader> rows, query->Open(Row(), nullptr));
  return std::make_unique<ViewReader>(std::move(query), std::move(rows), scan);
}

}  // namespace varve::sql
