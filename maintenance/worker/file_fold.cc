#include "maintenance/worker/file_fold.h"

#include <algorithm>
#include <cassert>
#include <filesystem>
#include <memory>
#include <optional>
#include <span>

#include "absl/strings/match.h"
#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "maintenance/worker/inlined_partitions.h"
#include "maintenance/worker/output_statistics.h"
#include "maintenance/worker/parquet_format.h"
#include "maintenance/worker/row_ends.h"
#include "maintenance/worker/sort_macros.h"

namespace varve {
namespace {

// table_changes confuses two versions of a row in one file. Older ones share the last file.
constexpr int kMostVersionsApart = 8;

std::string RowKey() {
  return StrCat(kRowIdColumn, ", ", kSnapshotColumn);
}

// Those that a retained snapshot shows.
std::string ShownRows(std::string rows, const proto::FoldJob& job) {
  std::vector<std::string> gaps;
  for (const proto::SnapshotGap& gap : job.gaps()) {
    gaps.push_back(StrCat("(", gap.begin(), ", ", gap.end(), ")"));
  }
  if (!gaps.empty()) {
    StrAppend(&rows, " ANTI JOIN (VALUES ", StrJoin(gaps, ", "),
              ") AS gaps(_varve_from, _varve_to) ON _varve_from <= ", kSnapshotColumn,
              " AND _varve_end <= _varve_to");
  }
  return StrCat("(FROM ", rows, " WHERE _varve_end IS NULL OR _varve_end > greatest(",
                kSnapshotColumn, ", ", job.oldest_snapshot(), "))");
}

}  // namespace

std::string FileFold::SortKeys() const {
  std::string keys;
  for (const std::string& key : job_.sort_keys()) StrAppend(&keys, key, ", ");
  return keys + RowKey();
}

absl::StatusOr<proto::FoldOutput> FileFold::WriteOutput(const std::string& query,
                                                        proto::FoldOutput output) {
  output.set_data_name(NewFileName(""));
  output.set_delete_name(NewFileName("-delete"));
  VARVE_RETURN_IF_ERROR(WriteDataFile(
      duckdb_, StrCat("SELECT ", ColumnList(sources_.columns()), ", ", RowKey(), " ", query),
      sources_.columns(), options_, &output,
      is_merge() ? std::optional(output.data().first_snapshot()) : std::nullopt));
  return output;
}

std::string FileFold::PathOf(const proto::FoldOutput& output) const {
  return StrCat(job_.directory(), output.folder(), output.data_name());
}

absl::Status FileFold::WriteLiveFiles(const std::string& rows, const proto::FoldOutput& model) {
  std::vector<std::string> sides = {"true"};
  if (job_.has_cut()) {
    sides = {StrCat(kSnapshotColumn, " <= ", job_.cut()),
             StrCat(kSnapshotColumn, " > ", job_.cut())};
  }
  for (const std::string& side : sides) {
    VARVE_ASSIGN_OR_RETURN(
        proto::FoldOutput output,
        WriteOutput(StrCat("FROM ", rows, " WHERE _varve_end IS NULL AND ", side,
                           sources_.is_sorted() ? " ORDER BY " + SortKeys() : ""),
                    model));
    if (output.data().rows() > 0) *result_.add_outputs() = std::move(output);
  }
  return absl::OkStatus();
}

// A history file ends with its last row. Its delete file lists the rows that end before.
absl::Status FileFold::WriteHistoryFiles(const std::string& rows, const proto::FoldOutput& model) {
  const int64_t cut = job_.has_cut() ? job_.cut() : -1;
  VARVE_RETURN_IF_ERROR(duckdb_->Execute(StrCat(
      "CREATE TABLE history AS SELECT *, row_number() OVER (PARTITION BY _varve_file ORDER BY ",
      RowKey(), ") - 1 AS _varve_new FROM (SELECT *, 4 * least(", kMostVersionsApart,
      ", row_number() OVER (PARTITION BY ", kRowIdColumn, " ORDER BY ", kSnapshotColumn,
      " DESC)) + (", kSnapshotColumn, " > ", cut, ")::INT + 2 * (_varve_end > ", cut,
      ")::INT AS _varve_file FROM ", rows, " WHERE _varve_end IS NOT NULL)")));
  std::map<int64_t, int64_t> ends;  // by file
  VARVE_RETURN_IF_ERROR(
      duckdb_->Query("SELECT _varve_file, max(_varve_end) FROM history GROUP BY 1",
                     [&](std::span<const SourceValue> row) {
                       ends[row[0].integer] = row[1].integer;
                       return absl::OkStatus();
                     }));
  for (const auto& [file, end] : ends) {
    const std::string of_file = StrCat("FROM history WHERE _varve_file = ", file);
    VARVE_ASSIGN_OR_RETURN(proto::FoldOutput output,
                           WriteOutput(of_file + " ORDER BY _varve_new", model));
    output.set_end(end);
    VARVE_RETURN_IF_ERROR(WriteDeleteFile(
        duckdb_, StrCat("SELECT _varve_new, _varve_end ", of_file, " AND _varve_end < ", end),
        PathOf(output), &output, /*only_snapshot=*/std::nullopt, /*may_be_redated=*/is_merge()));
    *result_.add_outputs() = std::move(output);
  }
  return duckdb_->Execute("DROP TABLE history");
}

absl::Status FileFold::WriteEachPartition(const std::string& rows) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<RowPartition> partitions, FindPartitions(duckdb_, job_));
  for (const auto& [condition, model] : partitions) {
    const std::string part = StrCat("(FROM ", rows, " WHERE ", condition, ")");
    VARVE_RETURN_IF_ERROR(WriteLiveFiles(part, model));
    if (!job_.deletes().empty()) VARVE_RETURN_IF_ERROR(WriteHistoryFiles(part, model));
  }
  return absl::OkStatus();
}

absl::Status FileFold::WriteEachSnapshot(std::string rows) {
  assert(is_merge() && job_.partition_keys().empty());
  VARVE_ASSIGN_OR_RETURN(const std::vector<int64_t> snapshots,
                         QueryNumbers(duckdb_, StrCat("SELECT DISTINCT ", kSnapshotColumn, " FROM ",
                                                      versions_, " ORDER BY 1")));
  if (snapshots.size() > 1) {  // the input is read once
    VARVE_RETURN_IF_ERROR(duckdb_->Execute("CREATE TABLE copied AS FROM " + rows));
    rows = "copied";
  }
  for (const int64_t snapshot : snapshots) {
    proto::FoldOutput model;
    model.mutable_data()->set_first_snapshot(snapshot);
    const std::string part =
        StrCat("(FROM ", rows, " WHERE ", kSnapshotColumn, " = ", snapshot, ")");
    VARVE_RETURN_IF_ERROR(WriteLiveFiles(part, model));
    VARVE_RETURN_IF_ERROR(WriteHistoryFiles(part, model));
  }
  return duckdb_->Execute("DROP TABLE IF EXISTS copied");
}

absl::StatusOr<RowChecksum> FileFold::Inspect(proto::FoldOutput* output) const {
  const std::string& file = output->data_name();
  VARVE_ASSIGN_OR_RETURN(ParquetLayout layout, ReadParquetLayout(duckdb_, file));
  VARVE_RETURN_IF_ERROR(AssignExactTypes(file, &layout.columns));
  if (!std::ranges::equal(layout.columns, sources_.columns(), &ParquetField::HasShapeOf)) {
    return absl::FailedPreconditionError("a rewrite would change the Parquet type of a column");
  }
  RowLifetimes lifetimes{.begin = output->data().first_snapshot(),
                         .partial_max = output->data().last_snapshot()};
  if (output->has_end()) lifetimes.end = output->end();
  if (output->has_deletes()) {
    lifetimes.deletes = StrCat("(SELECT #2, #3 FROM ", ReadParquet({output->delete_name()}), ")");
  }
  VARVE_ASSIGN_OR_RETURN(const ChecksummedFile read,
                         ChecksumRows(duckdb_, file, layout, lifetimes));
  if (read.census.rows != output->data().rows()) return parquet::Corrupt("row count");
  VARVE_RETURN_IF_ERROR(AddOutputStatistics(
      duckdb_, layout.columns, read.census,
      {job_.unbounded_columns().begin(), job_.unbounded_columns().end()}, output));
  return read.checksum;
}

// They are shredded anew, so only their texts can be compared.
absl::Status FileFold::VerifyVariants(const std::string& rows) const {
  std::string hashed;
  for (const ParquetField& column : sources_.columns()) {
    if (!column.HasType(kVariantType)) continue;
    const std::string name = QuoteSqlName(column.name);
    StrAppend(&hashed, column.fields.empty() ? TypedTextOfVariant(name) : name + "::VARCHAR", ", ");
  }
  if (hashed.empty() || result_.outputs().empty()) return absl::OkStatus();
  std::vector<std::string> scans;
  const std::string select = StrCat(
      "SELECT hash(", hashed, is_merge() ? std::string(kRowIdColumn) : RowKey(), ") AS h FROM ");
  for (const proto::FoldOutput& output : result_.outputs()) {
    scans.push_back(select + ReadParquet({output.data_name()}));
  }
  VARVE_ASSIGN_OR_RETURN(const std::string is_same,
                         QueryText(duckdb_, StrCat("SELECT (SELECT sum(h) FROM (", select, rows,
                                                   ")) = (SELECT sum(h) FROM (",
                                                   StrJoin(scans, " UNION ALL "), "))")));
  return is_same == "true" ? absl::OkStatus()
                           : absl::FailedPreconditionError("a rewrite would change a variant");
}

absl::Status FileFold::Verify(const std::string& rows) {
  RowChecksum written;
  for (proto::FoldOutput& output : *result_.mutable_outputs()) {
    VARVE_ASSIGN_OR_RETURN(const RowChecksum of_output, Inspect(&output));
    written += of_output;
  }
  if (written.rows != sources_.checksum().rows) {
    return absl::FailedPreconditionError(
        StrCat("a rewrite would make ", written.rows, " rows of ", sources_.checksum().rows));
  }
  if (written != sources_.checksum()) {
    return absl::FailedPreconditionError("a rewrite would change the bits of a value");
  }
  return VerifyVariants(rows);
}

// A dictionary can confuse values that compare as equal, depending on their hashes. Most do not,
// and they save much space, so only the check rules them out.
absl::Status FileFold::WriteVerified(const std::string& rows) {
  const auto write = [&] {
    return is_merge() ? WriteEachSnapshot(rows) : WriteEachPartition(rows);
  };
  options_ = sources_.SafeCopyOptions();
  VARVE_RETURN_IF_ERROR(write());
  if (absl::Status verified = Verify(rows); !absl::IsFailedPrecondition(verified)) return verified;
  for (const proto::FoldOutput& output : result_.outputs()) {
    std::error_code ignored;  // it goes with the job's folder
    std::filesystem::remove(output.data_name(), ignored);
  }
  result_.clear_outputs();
  DisableDictionaries(&options_);
  VARVE_RETURN_IF_ERROR(write());
  return Verify(rows);
}

// A failure here is the table's, and not that of an input. Rows for which a key raises an error
// stay unsorted, and an erasure does not depend on the order at all.
absl::Status FileFold::PrepareSort(const std::string& rows) {
  if (!sources_.is_sorted()) return absl::OkStatus();
  const std::string query = StrCat("SELECT ", kRowIdColumn, " FROM ", rows,
                                   " WHERE _varve_end IS NULL ORDER BY ", SortKeys(), " LIMIT 1");
  absl::Status bound = CreateSortMacros(duckdb_, job_);
  if (bound.ok()) bound = duckdb_->Execute("DESCRIBE " + query);
  if (!job_.rewrites_all()) VARVE_RETURN_IF_ERROR(bound);
  const absl::Status computed = bound.ok() ? duckdb_->Execute(query) : bound;
  if (!computed.ok() && !absl::StrContains(computed.message(), "Out of Memory"))
    sources_.SkipSort();
  return absl::OkStatus();
}

absl::Status FileFold::WriteOnlyDeletes() {
  for (proto::FoldOutput& output : *result_.mutable_outputs()) {
    VARVE_RETURN_IF_ERROR(
        WriteDeleteFile(duckdb_,
                        StrCat("SELECT pos, snapshot FROM ends WHERE input = ", output.input(),
                               job_.has_cut() ? StrCat(" AND snapshot <= ", job_.cut()) : ""),
                        job_.inputs(output.input()).path(), &output));
  }
  return absl::OkStatus();
}

absl::StatusOr<proto::FoldResult> FileFold::Finish() {
  for (proto::FoldOutput& output : *result_.mutable_outputs()) {
    if (job_.encrypts()) VARVE_RETURN_IF_ERROR(EncryptOutput(duckdb_, &output));
  }
  return result_;
}

absl::StatusOr<proto::FoldResult> FileFold::Run() {
  VARVE_ASSIGN_OR_RETURN(const RejectedInputs rejected,
                         LoadRowEnds(duckdb_, job_.deletes(), job_.oldest_snapshot(), "ends"));
  result_.mutable_rejected()->insert(rejected.begin(), rejected.end());
  if (job_.only_deletes()) {
    for (int32_t i = 0; i < job_.inputs_size(); ++i) {
      if (rejected.contains(i)) continue;
      result_.add_taken(i);
      proto::FoldOutput& output = *result_.add_outputs();
      output.set_input(i);
      output.set_delete_name(NewFileName("-delete"));
    }
    VARVE_RETURN_IF_ERROR(WriteOnlyDeletes());
    return Finish();
  }
  VARVE_RETURN_IF_ERROR(sources_.Choose());
  if (sources_.inputs().empty()) return Finish();
  for (const int32_t input : sources_.inputs()) result_.add_taken(input);
  const std::string all = sources_.RowsOf(sources_.inputs());
  if (const absl::Status prepared = PrepareSort(all); !prepared.ok()) {
    result_.set_obstacle(StrCat("its sort order cannot be computed: ", MessageOf(prepared)));
    return result_;
  }
  const std::string shown = ShownRows(all, job_);
  VARVE_RETURN_IF_ERROR(WriteVerified(shown));
  return Finish();
}

// A row is found again by its id and its snapshot.
absl::Status FileFold::CarryToLiveFiles(const proto::FoldCarry& carry) {
  std::set<int32_t> inputs;
  std::string file_end = "CASE _varve_input WHEN -1 THEN NULL::BIGINT";
  for (const proto::FoldDeletes& deletes : carry.deletes()) {
    inputs.insert(deletes.input());
    if (deletes.has_end()) StrAppend(&file_end, " WHEN ", deletes.input(), " THEN ", deletes.end());
  }
  VARVE_RETURN_IF_ERROR(duckdb_->Execute(StrCat(
      "CREATE OR REPLACE TABLE late AS FROM (SELECT ", RowKey(), ", least(_varve_deleted, ",
      file_end, " END) AS _varve_late FROM ", sources_.RowsOf(inputs),
      " LEFT JOIN later_ends AS later(_varve_input, _varve_pos, _varve_deleted) "
      "USING (_varve_input, _varve_pos) WHERE _varve_end IS NULL) WHERE _varve_late IS NOT NULL")));
  int64_t carried = 0;
  for (proto::FoldOutput& output : *result_.mutable_outputs()) {
    if (output.has_end()) continue;
    VARVE_RETURN_IF_ERROR(WriteDeleteFile(
        duckdb_,
        StrCat("SELECT file_row_number, _varve_late FROM ", ReadParquet({output.data_name()}),
               " JOIN late USING (", RowKey(), ")"),
        PathOf(output), &output));
    carried += output.deletes().rows();
  }
  VARVE_ASSIGN_OR_RETURN(const std::string late, QueryText(duckdb_, "SELECT count(*) FROM late"));
  return late == StrCat(carried)
             ? absl::OkStatus()
             : absl::FailedPreconditionError("a row that was deleted meanwhile has no unique id");
}

absl::StatusOr<proto::FoldResult> FileFold::Carry(const proto::FoldCarry& carry) {
  assert(!carry.deletes().empty());
  VARVE_ASSIGN_OR_RETURN(
      const RejectedInputs rejected,
      LoadRowEnds(duckdb_, carry.deletes(), job_.oldest_snapshot(), "later_ends"));
  if (!rejected.empty()) return absl::FailedPreconditionError(rejected.begin()->second);
  std::vector<int32_t> inputs;
  for (const proto::FoldDeletes& deletes : carry.deletes()) inputs.push_back(deletes.input());
  const std::string of_inputs = StrCat(" WHERE input IN (", StrJoin(inputs, ", "), ")");
  if (job_.only_deletes()) {
    VARVE_RETURN_IF_ERROR(
        duckdb_->Execute("DELETE FROM ends" + of_inputs + "; INSERT INTO ends FROM later_ends"));
    VARVE_RETURN_IF_ERROR(WriteOnlyDeletes());
    return Finish();
  }
  VARVE_ASSIGN_OR_RETURN(const std::string changed,
                         QueryText(duckdb_, "FROM ends" + of_inputs + " EXCEPT FROM later_ends"));
  if (!changed.empty()) return absl::FailedPreconditionError("earlier deletes have changed");
  VARVE_RETURN_IF_ERROR(CarryToLiveFiles(carry));
  return Finish();
}

}  // namespace varve
