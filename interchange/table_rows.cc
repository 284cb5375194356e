#include "interchange/table_rows.h"

#include <cassert>
#include <string>
#include <vector>

#include "base/strings.h"
#include "interchange/tables/value_conversion.h"

namespace varve {

absl::Status ReadPlannedRows(
    CatalogSource& source, const TablePlan& plan,
    absl::FunctionRef<absl::Status(std::span<const Datum> values, uint64_t line)> visitor) {
  const Schema& columns = plan.relation.columns;
  assert(plan.source_columns.size() == columns.num_columns());
  std::vector<Datum> values(columns.num_columns());
  std::vector<std::string> scratch(columns.num_columns());
  return source.Read(*plan.table, [&](std::span<const SourceValue> row, uint64_t line) {
    for (size_t i = 0; i < values.size(); ++i) {
      if (!plan.source_columns[i].has_value()) continue;
      const absl::Status status = ConvertValue(row[*plan.source_columns[i]], columns.column(i).type,
                                               source.blob_text(), &scratch[i], &values[i]);
      if (!status.ok()) {
        return absl::InvalidArgumentError(StrCat(plan.table->origin, " ", source.line_noun(), " ",
                                                 line, ", column ", columns.column(i).name, ": ",
                                                 MessageOf(status)));
      }
    }
    return visitor(values, line);
  });
}

}  // namespace varve
