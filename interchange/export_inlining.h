// Switches inlining off, in an export, for tables whose inlined rows the target cannot hold because
// it reserves the name of a column. PostgreSQL reserves `xmin` and `xmax`, which Varve allows.
//
// Thread-safety: one thread.
#pragma once

#include <functional>
#include <set>
#include <span>
#include <string>

#include "absl/status/statusor.h"
#include "base/datum.h"
#include "catalog/read_view.h"
#include "interchange/export_filter.h"
#include "interchange/export_table_options.h"
#include "interchange/tables/target.h"

namespace varve {

class ExportInlining {
 public:
  // `filter` is null for the whole history. FailedPrecondition: such a table has inlined rows.
  // Suspends the compaction of tables whose flush in the target would delete the wrong rows.
  static absl::StatusOr<ExportInlining> Plan(const ReadView& view, const CatalogTarget& target,
                                             const ExportFilter* filter,
                                             ExportTableOptions* options);

  bool KeepsRelation(const RelationSchema& relation) const {
    return !omitted_.contains(relation.name);
  }
  // `row` has every column of its relation.
  bool KeepsRow(const RelationSchema& relation, std::span<const Datum> row) const;

 private:
  std::set<std::string, std::less<>> omitted_;  // empty relations of inlined rows
};

}  // namespace varve
