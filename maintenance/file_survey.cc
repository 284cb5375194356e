#include "maintenance/file_survey.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/status.h"
#include "lake/statistics/inlined_values.h"
#include "lake/step_switch.h"
#include "lake/table_statistics.h"
#include "relations/inlined_names.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

struct SurveyedDeletes {
  int64_t rows = 0;
  bool are_notable = false;
};
using DeletesByFile = absl::flat_hash_map<int64_t, SurveyedDeletes>;

ScanOptions RowsOfTableInAnyOrder(int64_t table) {
  return {.key_prefix = {Datum::Int64(table)}, .order = ScanOrder::kAny, .with_intervals = false};
}

absl::StatusOr<DeletesByFile> SurveyDeletes(const ReadView& view, int64_t table) {
  DeletesByFile deletes;
  const auto add = [&](const RowReader& row) {
    SurveyedDeletes& of_file = deletes[row.Int(0)];
    of_file.rows = SaturatingSum(of_file.rows, std::max<int64_t>(row.Int(1), 0));
    of_file.are_notable |=
        (row.Text(2) != "parquet" && row.Text(2) != "puffin") || !row.Bool(3, true);
  };
  VARVE_RETURN_IF_ERROR(ForEachRow(view, kDeleteFile,
                                   {"data_file_id", "delete_count", "format", "path_is_relative"},
                                   RowsOfTableInAnyOrder(table), add));
  const RelationRef inlined = view.relations().FindByName(InlinedDeleteName(table));
  if (inlined == nullptr || !IsInlinedDeletesRelation(*inlined)) return deletes;
  VARVE_RETURN_IF_ERROR(ForEachRow(view, inlined, {"file_id"}, {}, [&](const RowReader& row) {
    deletes[row.Int(0)].are_notable = true;
  }));
  return deletes;
}

}  // namespace

absl::StatusOr<FileSurvey> SurveyFiles(const ReadView& view, int64_t table,
                                       const TablePolicy& policy) {
  assert(view.snapshot() == view.last_snapshot());
  VARVE_ASSIGN_OR_RETURN(const DeletesByFile deletes, SurveyDeletes(view, table));
  enum Column : uint8_t { kId, kBytes, kRows, kFormat, kIsRelative, kMapping, kPartialMax };
  const bool takes_all = IsSwitchedOff("file-survey");
  bool has_sample = false;  // one of the others tells whether their folder can be read
  FileSurvey survey;
  const auto add = [&](const RowReader& row) {
    const auto found = deletes.find(row.Int(kId));
    const SurveyedDeletes deleted = found == deletes.end() ? SurveyedDeletes() : found->second;
    const bool may_be_undated = found != deletes.end() && !row.IsNull(kPartialMax);
    if (takes_all || IsSmallFile(row.Int(kBytes), policy.target_bytes) || deleted.are_notable ||
        may_be_undated || IsMostlyDeleted(deleted.rows, row.Int(kRows), policy.deleted_share) ||
        row.Text(kFormat) != "parquet" || !row.Bool(kIsRelative, true) || !row.IsNull(kMapping) ||
        !std::exchange(has_sample, true)) {
      survey.notable.push_back(row.Int(kId));
      return;
    }
    ++survey.other_files;
    survey.other_bytes = SaturatingSum(survey.other_bytes, row.Int(kBytes));
    survey.other_deleted_rows = SaturatingSum(survey.other_deleted_rows, deleted.rows);
  };
  VARVE_RETURN_IF_ERROR(ForEachRow(view, kDataFile,
                                   {"data_file_id", "file_size_bytes", "record_count",
                                    "file_format", "path_is_relative", "mapping_id", "partial_max"},
                                   RowsOfTableInAnyOrder(table), add));
  std::ranges::sort(survey.notable);
  return survey;
}

}  // namespace varve
