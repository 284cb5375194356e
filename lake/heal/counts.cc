// Counts of files. What cannot be is counted anew, or said to be unknown.
#include <optional>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "lake/heal/healing.h"

namespace varve {
namespace {

// Counts that may be NULL: readers do without.
constexpr std::string_view kOptionalCounts[] = {"footer_size", "column_size_bytes", "value_count",
                                                "null_count"};

absl::Status ForgetNegativeCounts(Healing* healing, const RelationRef& relation) {
  if (relation == nullptr || !healing->faults().Has(Rule::kNegativeCount, *relation)) {
    return absl::OkStatus();
  }
  return healing->ForEach(relation, {}, [&](const RowReader& row) -> absl::Status {
    if (!healing->faults().Has(Rule::kNegativeCount, *relation, row.handle())) {
      return absl::OkStatus();
    }
    const FaultyRow faulty = FaultyRow::Of(relation, row);
    VARVE_ASSIGN_OR_RETURN(const Row values, healing->Read(faulty));
    std::vector<NewValue> unknown;
    for (const std::string_view name : kOptionalCounts) {
      const std::optional<size_t> column = relation->columns.Find(name);
      if (column.has_value() && !values[*column].is_null() && values[*column].int64_value() < 0) {
        unknown.push_back({name, Datum()});
      }
    }
    return unknown.empty() ? absl::OkStatus()
                           : healing->Change(Rule::kNegativeCount, faulty, unknown,
                                             "readers do not need the count");
  });
}

// The rows of a data file by what is known of one of its columns: each row has a value or a NULL in
// columns of their own.
absl::StatusOr<std::optional<int64_t>> RecordsByStatistics(const Healing& healing, int64_t table,
                                                           int64_t file) {
  std::vector<int64_t> columns;
  VARVE_RETURN_IF_ERROR(healing.ForEachOf(healing.Find(kColumn), {Datum::Int64(table)},
                                          {"column_id", "parent_column"},
                                          [&](const RowReader& row) {
                                            if (row.IsNull(1)) {
                                              columns.push_back(row.Int(0, -1));
                                            }
                                          }));
  std::optional<int64_t> records;
  for (const int64_t column : columns) {
    VARVE_RETURN_IF_ERROR(
        healing.ForEachOf(healing.Find(kFileColumnStats),
                          {Datum::Int64(table), Datum::Int64(column), Datum::Int64(file)},
                          {"value_count", "null_count"}, [&](const RowReader& row) {
                            if (row.Int(0, -1) >= 0 && row.Int(1, -1) >= 0) {
                              records = row.Int(0) + row.Int(1);
                            }
                          }));
    if (records.has_value()) {
      break;
    }
  }
  return records;
}

absl::Status CorrectRecordCounts(Healing* healing, const RelationRef& files) {
  if (!healing->faults().Has(Rule::kNegativeCount, *files)) {
    return absl::OkStatus();
  }
  return healing->ForEach(
      files, {"table_id", "data_file_id", "record_count"},
      [&](const RowReader& row) -> absl::Status {
        if (row.IsNull(2) || row.Int(2) >= 0) {
          return absl::OkStatus();
        }
        VARVE_ASSIGN_OR_RETURN(const std::optional<int64_t> records,
                               RecordsByStatistics(*healing, row.Int(0, -1), row.Int(1, -1)));
        return records.has_value()
                   ? healing->Change(Rule::kNegativeCount, FaultyRow::Of(files, row),
                                     {{"record_count", Datum::Int64(*records)}},
                                     "taken from a column's value and NULL counts")
                   : absl::OkStatus();
      });
}

}  // namespace

absl::Status CorrectCounts(Healing* healing) {
  const RelationRef files = healing->Find(kDataFile);
  VARVE_RETURN_IF_ERROR(CorrectRecordCounts(healing, files));
  for (const RelationId relation : {kDataFile, kDeleteFile, kFileColumnStats, kFileVariantStats}) {
    VARVE_RETURN_IF_ERROR(ForgetNegativeCounts(healing, healing->Find(relation)));
  }
  const RelationRef statistics = healing->Find(kFileColumnStats);
  if (!healing->faults().Has(Rule::kStatsCountAboveRecords)) {
    return absl::OkStatus();
  }
  return healing->ForEach(statistics, {}, [&](const RowReader& row) {
    return healing->faults().Has(Rule::kStatsCountAboveRecords, *statistics, row.handle())
               ? healing->Change(Rule::kStatsCountAboveRecords, FaultyRow::Of(statistics, row),
                                 {{"value_count", Datum()}, {"null_count", Datum()}},
                                 "the file has fewer rows: the counts are unknown")
               : absl::OkStatus();
  });
}

}  // namespace varve
