#include "maintenance/worker/file_inspection.h"

#include <algorithm>
#include <string>
#include <vector>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "maintenance/worker/input_layout.h"
#include "maintenance/worker/parquet_files.h"
#include "maintenance/worker/row_ends.h"

namespace varve {
namespace {

using DeletesOfInputs = google::protobuf::RepeatedPtrField<proto::FoldDeletes>;

class FileInspection {
 public:
  FileInspection(DuckDbConnection* duckdb, const proto::InspectJob* job)
      : duckdb_(duckdb), job_(*job), file_(ReadParquet({job->input().file()})) {}

  absl::StatusOr<proto::InspectResult> Run() && {
    VARVE_ASSIGN_OR_RETURN(const ParquetLayout layout, ReadMappedLayout(duckdb_, job_.input()));
    VARVE_ASSIGN_OR_RETURN(const auto rows, QueryNumbers(duckdb_, "SELECT count(*) FROM " + file_));
    result_.set_rows(rows.front());
    VARVE_RETURN_IF_ERROR(ReadDeletes());
    for (const ParquetField& column : layout.columns) {
      const auto inspect = [&](const ParquetField& field, const FieldValues& values) {
        return Inspect(field, values.subquery, &field == &column);
      };
      VARVE_RETURN_IF_ERROR(ForEachField(column, job_.input().file(), inspect));
    }
    return std::move(result_);
  }

 private:
  // Leaves the table `deleted` with the positions that the last snapshot does not show.
  absl::Status ReadDeletes() {
    DeletesOfInputs one;
    *one.Add() = job_.deletes();
    one[0].clear_files();
    VARVE_RETURN_IF_ERROR(LoadDeleteSpans(duckdb_, one).status());
    VARVE_RETURN_IF_ERROR(
        duckdb_->Execute("CREATE OR REPLACE TABLE deleted AS SELECT pos FROM spans"));
    for (const proto::FoldDeletes::File& file : job_.deletes().files()) {
      one[0].Clear();
      proto::FoldDeletes::File& whole = *one[0].add_files() = file;
      whole.clear_end();
      proto::InspectResult::DeleteFile& found = *result_.add_delete_files();
      VARVE_ASSIGN_OR_RETURN(const RejectedInputs rejected, LoadDeleteSpans(duckdb_, one));
      if (!rejected.empty()) {
        found.set_error(rejected.begin()->second);
        continue;
      }
      VARVE_ASSIGN_OR_RETURN(
          const std::vector<int64_t> counts,
          QueryNumbers(duckdb_, StrCat("SELECT count(*), count(*) FILTER (pos < 0 OR pos >= ",
                                       result_.rows(), ") FROM spans")));
      found.set_positions(counts[0]);
      found.set_outside(counts[1]);
      if (file.has_end()) continue;
      VARVE_ASSIGN_OR_RETURN(
          const std::vector<int64_t> repeated,
          QueryNumbers(duckdb_, "SELECT count(*) FROM spans SEMI JOIN deleted USING (pos)"));
      found.set_repeated(repeated.front());
      VARVE_RETURN_IF_ERROR(duckdb_->Execute("INSERT INTO deleted SELECT pos FROM spans"));
    }
    return absl::OkStatus();
  }

  // `values` has them in its column v.
  absl::Status Inspect(const ParquetField& field, const std::string& values, bool is_top_level) {
    const auto stated = std::ranges::find(job_.columns(), field.id, &proto::InspectJob::Column::id);
    const proto::InspectJob::Column column =
        stated == job_.columns().end() ? proto::InspectJob::Column() : *stated;
    proto::InspectResult::Column found;
    found.set_id(field.id);
    if (is_top_level && column.forbids_null()) {
      VARVE_ASSIGN_OR_RETURN(
          const std::vector<int64_t> nulls,
          QueryNumbers(duckdb_, StrCat("SELECT count(*) FROM (SELECT v IS NULL AS is_null, "
                                       "row_number() OVER () - 1 AS pos FROM ",
                                       values, ") ANTI JOIN deleted USING (pos) WHERE is_null")));
      found.set_forbidden_nulls(nulls.front());
    }
    if (field.fields.empty() && !job_.only_forbidden_nulls()) {
      VARVE_RETURN_IF_ERROR(CountValues(field, column, values, &found));
      if (!is_top_level) found.clear_nulls();
    }
    *result_.add_columns() = std::move(found);
    return absl::OkStatus();
  }

  // The hash makes DuckDB decode every value, whatever the footer says of them.
  absl::Status CountValues(const ParquetField& leaf, const proto::InspectJob::Column& stated,
                           const std::string& values, proto::InspectResult::Column* found) {
    const bool is_float = leaf.type == "FLOAT" || leaf.type == "DOUBLE";
    const std::string is_nan = is_float ? "isnan(v)" : "false";
    const auto beyond = [&](std::string_view sign, bool is_stated, const std::string& bound) {
      return is_stated ? StrCat("v ", sign, " TRY(cast_to_type(", QuoteSqlString(bound), ", v))")
                       : std::string("false");
    };
    VARVE_ASSIGN_OR_RETURN(
        const std::vector<int64_t> counts,
        QueryNumbers(duckdb_,
                     StrCat("SELECT count(*) FILTER (v IS NULL), count(*) FILTER (", is_nan,
                            "), count(*) FILTER (NOT ", is_nan, " AND (",
                            beyond("<", stated.has_min(), stated.min()), " OR ",
                            beyond(">", stated.has_max(), stated.max()),
                            ")), coalesce(bit_xor(hash(v)) % 2, 0)::BIGINT FROM ", values)));
    found->set_nulls(counts[0]);
    found->set_nans(counts[1]);
    found->set_outside(counts[2]);
    return absl::OkStatus();
  }

  DuckDbConnection* const duckdb_;
  const proto::InspectJob& job_;
  const std::string file_;
  proto::InspectResult result_;
};

}  // namespace

absl::StatusOr<proto::InspectResult> InspectFile(DuckDbConnection* duckdb,
                                                 const proto::InspectJob& job) {
  return FileInspection(duckdb, &job).Run();
}

}  // namespace varve
