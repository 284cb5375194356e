#include "maintenance/worker/iceberg_files.h"

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/uuid.h"
#include "maintenance/position_deletes.h"
#include "maintenance/worker/iceberg_copy.h"
#include "maintenance/worker/parquet_files.h"
#include "maintenance/worker/row_ends.h"

namespace varve {
namespace {

void DescribeFields(const std::vector<ParquetField>& fields,
                    google::protobuf::RepeatedPtrField<proto::FoldColumn>* columns) {
  for (const ParquetField& field : fields) {
    proto::FoldColumn& column = *columns->Add();
    column.set_id(field.id);
    column.set_name(field.name);
    column.set_type(field.fields.empty()       ? field.type
                    : !field.is_collection     ? "struct"
                    : field.fields.size() == 1 ? "list"
                                               : "map");
    DescribeFields(field.fields, column.mutable_fields());
  }
}

absl::Status LoadSpans(DuckDbConnection* duckdb,
                       const google::protobuf::RepeatedPtrField<proto::FoldDeletes>& deletes) {
  VARVE_ASSIGN_OR_RETURN(const RejectedInputs rejected, LoadDeleteSpans(duckdb, deletes));
  return rejected.empty() ? absl::OkStatus()
                          : absl::FailedPreconditionError(rejected.begin()->second);
}

absl::StatusOr<DuckDbCopy> WritePositionDeletes(DuckDbConnection* duckdb,
                                                const proto::IcebergDeletes& job,
                                                const std::string& file) {
  VARVE_RETURN_IF_ERROR(LoadSpans(duckdb, job.inputs()));
  std::vector<std::string> locations;
  for (const std::string& location : job.locations()) locations.push_back(QuoteSqlString(location));
  return duckdb->Copy(StrCat("SELECT DISTINCT [", StrJoin(locations, ", "),
                             "][input + 1] AS file_path, pos FROM spans WHERE since <= ",
                             job.has_cut() ? job.cut() : kNeverEnds, " ORDER BY 1, 2"),
                      file,
                      StrCat("FORMAT parquet, FIELD_IDS {file_path: ", kDeletedPathField,
                             ", pos: ", kDeletedPositionField, "}"));
}

}  // namespace

absl::StatusOr<proto::IcebergResult> RunIcebergJob(DuckDbConnection* duckdb,
                                                   proto::IcebergJob job) {
  proto::IcebergResult result;
  std::error_code ignored;
  if (job.has_footer()) {
    VARVE_ASSIGN_OR_RETURN(ParquetLayout layout, ReadParquetLayout(duckdb, job.footer()));
    VARVE_RETURN_IF_ERROR(AssignStoredTypes(job.footer(), &layout.columns));
    DescribeFields(layout.columns, result.mutable_columns());
    std::filesystem::remove(job.footer(), ignored);
    return result;
  }
  if (job.has_dated()) {
    google::protobuf::RepeatedPtrField<proto::FoldDeletes> deletes;
    *deletes.Add() = job.dated();
    VARVE_RETURN_IF_ERROR(LoadSpans(duckdb, deletes));
    VARVE_ASSIGN_OR_RETURN(const std::vector<int64_t> snapshots,
                           QueryNumbers(duckdb, "SELECT DISTINCT since FROM spans ORDER BY 1"));
    result.mutable_snapshots()->Add(snapshots.begin(), snapshots.end());
    return result;
  }
  const std::string file = RandomUuid();  // DuckDB caches by name
  const std::string staged = RandomUuid();
  if (!job.copy().input().columns().empty()) job.mutable_copy()->mutable_input()->set_file(staged);
  VARVE_ASSIGN_OR_RETURN(const DuckDbCopy written,
                         job.has_deletes() ? WritePositionDeletes(duckdb, job.deletes(), file)
                                           : WriteIcebergCopy(duckdb, job.copy(), file));
  std::filesystem::remove(staged, ignored);
  result.mutable_file()->set_file(file);
  result.mutable_file()->set_rows(static_cast<int64_t>(written.rows));
  result.mutable_file()->set_bytes(static_cast<int64_t>(written.bytes));
  return result;
}

}  // namespace varve
