// The inputs of a fold as one state of the catalog has them, and as the worker is told of them.
//
// Thread-safety: value types and free functions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "catalog/read_view.h"
#include "catalog/upkeep/file_paths.h"
#include "maintenance/fold.pb.h"
#include "maintenance/fold_plan.h"
#include "maintenance/job_folder.h"
#include "maintenance/table_files.h"

namespace varve {

struct InlinedVersion {
  std::string handle;
  SnapshotId begin = 0;
  SnapshotId end = kNoEnd;

  friend bool operator==(const InlinedVersion&, const InlinedVersion&) = default;
};

struct FoldInputs {
  Csn csn = 0;                         // at which they were first read
  std::map<int32_t, TableFile> files;  // by their number in the job
  int32_t inlined_input = -1;          // likewise
  RelationRef inlined_relation;
  std::vector<InlinedVersion> inlined_rows;

  bool empty() const { return files.empty() && inlined_rows.empty(); }
  void Remove(int32_t input);
};

// These tell the worker of an input. The caller names its file in the job's folder.
void DescribeFile(const TableFile& file, proto::FoldInput* input);
// Of an added file. Returns false if some columns are in the file's path, and not in the file.
absl::StatusOr<bool> DescribeMapping(const ReadView& view, int64_t mapping,
                                     proto::FoldInput* input);
// Those others.
void DescribePathColumns(const TableFile& file, proto::FoldInput* input);
// `download` fetches a delete file by its full path, and returns its name in the job's folder.
absl::Status DescribeDeletes(
    const TableFile& file,
    absl::FunctionRef<absl::StatusOr<std::string>(const std::string& path)> download,
    proto::FoldDeletes* deletes);
// Downloads a file with its deletes into `folder`, and describes all but its columns.
absl::Status DescribeInspection(const ReadView& view, const TableFile& file, JobFolder* folder,
                                proto::InspectJob* job);
// Also appends the chosen rows to `versions`. Returns false if there were too many to take all.
absl::StatusOr<bool> DescribeInlinedRows(const ReadView& view, const InlinedRows& inlined,
                                         absl::FunctionRef<bool(const VisitedRow&)> is_chosen,
                                         proto::FoldInput* input,
                                         std::vector<InlinedVersion>* versions);
proto::FoldDeletes DescribeEnds(const std::vector<InlinedVersion>& versions);
// Those that a snapshot shows, below `parent`.
void DescribeColumns(const ColumnHistories& columns, SnapshotId snapshot,
                     google::protobuf::RepeatedPtrField<proto::FoldColumn>* described,
                     std::optional<int64_t> parent = std::nullopt);

// Adds the inputs to `job`, without their files and deletes. Aborted: a planned file is gone.
absl::StatusOr<FoldInputs> ReadFoldInputs(const ReadView& view, const TableDirectories& directories,
                                          const FoldPlan& plan, proto::FoldJob* job);

// The same inputs with the deletes that they have in a later state. Aborted: anything else of them
// has changed.
absl::StatusOr<FoldInputs> RereadFoldInputs(const ReadView& view,
                                            const TableDirectories& directories,
                                            const FoldPlan& plan, const FoldInputs& first);

}  // namespace varve
