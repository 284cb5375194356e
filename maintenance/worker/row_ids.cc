#include "maintenance/worker/row_ids.h"

#include <algorithm>
#include <string>
#include <vector>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "maintenance/worker/input_layout.h"
#include "maintenance/worker/row_digests.h"
#include "maintenance/worker/row_ends.h"

namespace varve {
namespace {

// Each row's digest and id, in the order of the file.
absl::StatusOr<std::vector<std::pair<uint64_t, int64_t>>> DigestsAndIds(DuckDbConnection* duckdb,
                                                                        const std::string& file) {
  VARVE_ASSIGN_OR_RETURN(ParquetLayout layout, ReadParquetLayout(duckdb, file));
  VARVE_RETURN_IF_ERROR(AssignExactTypes(file, &layout.columns));
  std::vector<std::pair<uint64_t, int64_t>> rows;
  VARVE_RETURN_IF_ERROR(DigestRows(file, layout, [&](const DigestedRows& group) {
                          for (size_t i = 0; i < group.digests.size(); ++i) {
                            rows.emplace_back(group.digests[i], group.row_ids[i].value_or(-1));
                          }
                          return absl::OkStatus();
                        }).status());
  return rows;
}

absl::StatusOr<proto::FoldFile> CopyWithRenewedIds(DuckDbConnection* duckdb,
                                                   const proto::FoldInput& input,
                                                   ParquetLayout layout) {
  VARVE_RETURN_IF_ERROR(AssignExactTypes(input.file(), &layout.columns));
  if (layout.has_snapshots || std::ranges::any_of(layout.columns, [](const ParquetField& column) {
        return column.HasType(kVariantType);
      })) {
    return absl::FailedPreconditionError("its variants or snapshots cannot be copied bit by bit");
  }
  VARVE_ASSIGN_OR_RETURN(auto expected, DigestsAndIds(duckdb, input.file()));
  for (int64_t id = input.row_id_start(); auto& [digest, row_id] : expected) {
    if (row_id >= kFirstTemporaryRowId) row_id = id;
    ++id;
  }
  std::string query = "SELECT ";
  for (const ParquetField& column : layout.columns) {
    StrAppend(&query, TypedColumn(column), " AS ", QuoteSqlName(column.name), ", ");
  }
  StrAppend(&query, "if(", kRowIdColumn, " < ", kFirstTemporaryRowId, ", ", kRowIdColumn, ", ",
            input.row_id_start(), " + file_row_number) AS ", kRowIdColumn, ", 0 AS ",
            kSnapshotColumn, " FROM ", ReadParquet({input.file()}));
  CopyOptions options;
  for (int attempt = 0; attempt < 2; ++attempt) {
    proto::FoldOutput output;
    output.set_data_name(NewFileName(""));
    VARVE_RETURN_IF_ERROR(
        WriteDataFile(duckdb, query, layout.columns, options, &output, /*only_snapshot=*/0));
    VARVE_ASSIGN_OR_RETURN(const auto written, DigestsAndIds(duckdb, output.data_name()));
    if (written == expected) {
      if (!input.encryption_key().empty()) VARVE_RETURN_IF_ERROR(EncryptOutput(duckdb, &output));
      return output.data();
    }
    DisableDictionaries(&options);
  }
  return absl::FailedPreconditionError("a copy would change the bits of a value");
}

absl::StatusOr<proto::RowIdResult> ListDeletedRows(DuckDbConnection* duckdb,
                                                   const proto::RowIdJob& job,
                                                   const ParquetLayout& layout) {
  google::protobuf::RepeatedPtrField<proto::FoldDeletes> deletes;
  *deletes.Add() = job.deletes();
  VARVE_ASSIGN_OR_RETURN(const RejectedInputs rejected,
                         LoadRowEnds(duckdb, deletes, /*oldest=*/0, "flushed_ends"));
  if (!rejected.empty()) return absl::FailedPreconditionError(rejected.begin()->second);
  const std::string begin =
      layout.has_snapshots ? std::string(kSnapshotColumn) : StrCat(job.input().begin());
  VARVE_ASSIGN_OR_RETURN(
      const std::vector<int64_t> numbers,
      QueryNumbers(duckdb,
                   StrCat("SELECT id, since::BIGINT, snapshot FROM (SELECT ", kRowIdColumn,
                          " AS id, ", begin, " AS since, file_row_number AS pos FROM ",
                          ReadParquet({job.input().file()}), ") JOIN flushed_ends USING (pos)")));
  proto::RowIdResult result;
  for (size_t i = 0; i < numbers.size(); i += 3) {
    result.add_ids(numbers[i]);
    result.add_begins(numbers[i + 1]);
    result.add_ends(numbers[i + 2]);
  }
  return result;
}

}  // namespace

absl::StatusOr<proto::RowIdResult> ReadRowIds(DuckDbConnection* duckdb,
                                              const proto::RowIdJob& job) {
  VARVE_ASSIGN_OR_RETURN(const ParquetLayout layout, ReadInputLayout(duckdb, job.input()));
  if (!layout.has_row_ids) return absl::FailedPreconditionError("it holds no row ids");
  if (!job.renews()) return ListDeletedRows(duckdb, job, layout);
  proto::RowIdResult result;
  VARVE_ASSIGN_OR_RETURN(*result.mutable_renewed(),
                         CopyWithRenewedIds(duckdb, job.input(), layout));
  return result;
}

}  // namespace varve
