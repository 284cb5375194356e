#include "maintenance/worker/iceberg_files.h"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/uuid.h"
#include "maintenance/position_deletes.h"
#include "maintenance/worker/inlined_staging.h"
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

absl::Status WritePositionDeletes(DuckDbConnection* duckdb, const proto::IcebergJob& job,
                                  const std::string& file, proto::IcebergResult* result) {
  google::protobuf::RepeatedPtrField<proto::FoldDeletes> deletes;
  *deletes.Add() = job.deletes();
  VARVE_ASSIGN_OR_RETURN(const RejectedInputs rejected, LoadDeleteSpans(duckdb, deletes));
  if (!rejected.empty()) return absl::FailedPreconditionError(rejected.begin()->second);
  const std::string spans = StrCat("spans WHERE since <= ", job.has_cut() ? job.cut() : kNeverEnds);
  VARVE_ASSIGN_OR_RETURN(
      const DuckDbCopy copy,
      duckdb->Copy(StrCat("SELECT ", QuoteSqlString(job.data_location()),
                          " AS file_path, pos FROM ", spans, " GROUP BY pos ORDER BY pos"),
                   file,
                   StrCat("FORMAT parquet, FIELD_IDS {file_path: ", kDeletedPathField,
                          ", pos: ", kDeletedPositionField, "}")));
  VARVE_ASSIGN_OR_RETURN(const std::vector<int64_t> last,
                         QueryNumbers(duckdb, "SELECT coalesce(max(since), 0) FROM " + spans));
  result->set_rows(static_cast<int64_t>(copy.rows));
  result->set_last_snapshot(last.front());
  return absl::OkStatus();
}

absl::StatusOr<std::string> TakeFile(const std::string& name) {
  std::error_code error;
  const uintmax_t size = std::filesystem::file_size(name, error);
  std::string bytes(error ? 0 : size, '\0');
  if (error || !std::ifstream(name, std::ios::binary).read(bytes.data(), std::ssize(bytes))) {
    return absl::InternalError("the worker cannot read the file that it has written");
  }
  std::filesystem::remove(name, error);
  return bytes;
}

}  // namespace

absl::StatusOr<proto::IcebergResult> RunIcebergJob(DuckDbConnection* duckdb,
                                                   proto::IcebergJob job) {
  proto::IcebergResult result;
  if (job.has_footer()) {
    VARVE_ASSIGN_OR_RETURN(const ParquetLayout layout, ReadParquetLayout(duckdb, job.footer()));
    DescribeFields(layout.columns, result.mutable_columns());
    std::error_code ignored;
    std::filesystem::remove(job.footer(), ignored);
    return result;
  }
  const std::string file = RandomUuid();  // DuckDB caches by name
  if (job.has_deletes()) {
    VARVE_RETURN_IF_ERROR(WritePositionDeletes(duckdb, job, file, &result));
  } else {
    job.mutable_rows()->set_file(file);
    VARVE_RETURN_IF_ERROR(StageInlinedRows(duckdb, job.rows()));
    result.set_rows(job.rows().rows());
    for (const proto::FoldInlinedRow& row : job.rows().inlined_rows()) {
      result.set_last_snapshot(std::max(result.last_snapshot(), row.begin()));
    }
  }
  VARVE_ASSIGN_OR_RETURN(*result.mutable_file(), TakeFile(file));
  return result;
}

}  // namespace varve
