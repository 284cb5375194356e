// Leaves unknown bounds out of an export. DuckDB takes them for "no values so far", and its next
// insert replaces them by those of its own rows; a server corrects that
// (docs/decisions/0037-statistics.md). It never adds a row that is missing.
//
// Thread-safety: immutable.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>

#include "absl/status/statusor.h"
#include "base/datum.h"
#include "catalog/read_view.h"

namespace varve {

class ExportStatistics {
 public:
  // `is_of_past`: all bounds are unknown, since they are stored for the latest snapshot only.
  // The tables in `unstable` get none either (checkpoint_forecast.h).
  static absl::StatusOr<ExportStatistics> Plan(const ReadView& view, bool is_of_past,
                                               const std::set<int64_t>& unstable);

  // Whether a row, with every column of its relation, is kept; if so, makes it the exported one.
  bool Adapt(const RelationSchema& relation, std::span<Datum> row) const;

 private:
  struct Table {
    std::set<int64_t> omitted;  // columns
    bool keeps_any = false;
  };
  std::map<int64_t, Table> tables_;
};

}  // namespace varve
