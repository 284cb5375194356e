// Makes the deletes of an export safe for DuckDB's flush of inlined deletes. That overlooks delete
// files which have ended, and writes a second one for the same snapshots, which then show the data
// file twice. A server corrects such a flush (lake/client/backdated_deletes.h, delete_history.h).
//
//   a delete file that ends with its data file    loses its end, so that the flush merges it
//   one that was replaced                         all deletes of its data file become inlined
//
// Thread-safety: one thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <span>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "base/datum.h"
#include "catalog/read_view.h"
#include "interchange/export_table_options.h"

namespace varve {

// Reads the deletes of a data file from storage: their snapshots, by position.
using DeleteReader =
    std::function<absl::StatusOr<std::map<int64_t, int64_t>>(int64_t table, int64_t data_file)>;

class ExportDeletes {
 public:
  // `read` may be empty. Suspends the compaction of tables whose deletes it cannot read.
  static absl::StatusOr<ExportDeletes> Plan(const ReadView& view, const DeleteReader& read,
                                            ExportTableOptions* options);

  // Whether a row, with every column of its relation, is kept; if so, makes it the exported one.
  bool Adapt(const RelationSchema& relation, std::span<Datum> row) const;
  absl::Status ForEachAddedRow(const RelationSchema& relation,
                               absl::FunctionRef<absl::Status(std::span<const Datum>)> visit) const;

 private:
  absl::Status PlanTable(const ReadView& view, int64_t table, const RelationRef& inlined,
                         const DeleteReader& read, ExportTableOptions* options);

  std::set<int64_t> reopened_;       // delete files
  std::set<int64_t> inlined_files_;  // data files
  // By relation of inlined deletes, data file and position: the snapshot.
  std::map<RelationId, std::map<int64_t, std::map<int64_t, int64_t>>> inlined_;
};

}  // namespace varve
