#include "maintenance/worker/file_fold.h"

#include <algorithm>
#include <cassert>
#include <memory>
#include <optional>
#include <span>

#include "base/status.h"
#include "base/strings.h"
#include "maintenance/worker/inlined_partitions.h"
#include "maintenance/worker/input_layout.h"
#include "maintenance/worker/row_ends.h"

namespace varve {
namespace {

// table_changes confuses two versions of a row in one file. Older ones share the last file.
constexpr int kMostVersionsApart = 8;

bool HaveSameNames(const google::protobuf::RepeatedPtrField<proto::FoldColumn>& columns,
                   const std::vector<ParquetField>& fields) {
  return std::ranges::all_of(columns, [&](const proto::FoldColumn& column) {
    const auto field = std::ranges::find(fields, column.id(), &ParquetField::id);
    return field != fields.end() && field->name == column.name() &&
           HaveSameNames(column.fields(), field->fields);
  });
}

void KeepOnlyFields(const google::protobuf::RepeatedField<int64_t>& ids,
                    std::vector<ParquetField>* fields) {
  std::erase_if(*fields,
                [&](const ParquetField& field) { return std::ranges::count(ids, field.id) == 0; });
  for (ParquetField& field : *fields) KeepOnlyFields(ids, &field.fields);
}

std::string RowKey() {
  return StrCat(kRowIdColumn, ", ", kSnapshotColumn);
}

}  // namespace

void FileFold::Reject(int32_t input, std::string_view reason) {
  result_.mutable_rejected()->insert({input, std::string(reason)});
  layouts_.erase(input);
}

// The catalog does not always tell the columns of a file. Those that most inputs have are taken.
void FileFold::ChooseInputs() {
  for (int32_t i = 0; i < job_.inputs_size(); ++i) {
    if (result_.rejected().contains(i)) continue;
    if (absl::StatusOr<ParquetLayout> layout = ReadInputLayout(duckdb_, job_.inputs(i));
        layout.ok()) {
      if (!job_.only_columns().empty()) KeepOnlyFields(job_.only_columns(), &layout->columns);
      layouts_[i] = *std::move(layout);
    } else {
      Reject(i, MessageOf(layout.status()));
    }
  }
  std::vector<std::pair<const std::vector<ParquetField>*, int>> counts;
  for (const auto& entry : layouts_) {
    const std::vector<ParquetField>& columns = entry.second.columns;
    const auto found =
        std::ranges::find_if(counts, [&](const auto& count) { return *count.first == columns; });
    ++(found == counts.end() ? counts.emplace_back(&columns, 0) : *found).second;
  }
  if (counts.empty()) return;
  columns_ = *std::ranges::max_element(counts, {}, [](auto count) { return count.second; })->first;
  for (int32_t i = 0; i < job_.inputs_size(); ++i) {
    if (layouts_.contains(i) && layouts_.at(i).columns != columns_) {
      Reject(i, "its Parquet columns differ from those of the other files");
    }
  }
}

absl::Status FileFold::LoadInputs() {
  std::map<int32_t, int64_t> ends;
  for (const proto::FoldDeletes& deletes : job_.deletes()) {
    if (deletes.has_end()) ends[deletes.input()] = deletes.end();
  }
  std::vector<std::string> values;
  for (const auto& [i, layout] : layouts_) {
    const proto::FoldInput& input = job_.inputs(i);
    values.push_back(StrCat("(", i, ", ", input.begin(), ", ",
                            std::max(input.begin(), input.partial_max()), ", ",
                            input.has_row_id_start() ? StrCat(input.row_id_start()) : "NULL", ", ",
                            ends.contains(i) ? StrCat(ends.at(i)) : "NULL", ")"));
  }
  return duckdb_->Execute(
      StrCat("CREATE OR REPLACE TABLE inputs (_varve_input BIGINT, _varve_first BIGINT, "
             "_varve_last BIGINT, "
             "_varve_start BIGINT, _varve_file_end BIGINT); INSERT INTO inputs VALUES ",
             StrJoin(values, ", ")));
}

// Readers filter a file by its rows' snapshots only between its begin and its partial_max.
std::string FileFold::RowsOf(const std::set<int32_t>& inputs) const {
  assert(!inputs.empty());
  std::map<std::pair<bool, bool>, std::vector<int32_t>> alike;
  for (const int32_t i : inputs) {
    alike[{layouts_.at(i).has_row_ids, layouts_.at(i).has_snapshots}].push_back(i);
  }
  const std::string columns =
      job_.only_columns().empty() ? ColumnList(columns_) : NarrowedColumnList(columns_);
  std::vector<std::string> scans;
  for (const auto& [has, members] : alike) {
    std::vector<std::string> files;
    for (const int32_t i : members) files.push_back(job_.inputs(i).file());
    scans.push_back(StrCat("SELECT ", columns, ", ", has.first ? kRowIdColumn : "NULL::BIGINT",
                           " AS _varve_id, ", has.second ? kSnapshotColumn : "0::BIGINT",
                           " AS _varve_stamp, [", StrJoin(members, ", "),
                           "][file_index::BIGINT + 1]::BIGINT AS _varve_input, "
                           "file_row_number AS _varve_pos FROM ",
                           ReadParquet(files)));
  }
  if (!versions_.empty()) {
    return StrCat("(SELECT ", ColumnList(columns_), ", ", RowKey(),
                  ", _varve_input, _varve_pos, _varve_end FROM (", scans.front(), ") JOIN ",
                  versions_, " USING (_varve_pos))");
  }
  return StrCat("(SELECT ", ColumnList(columns_),
                ", coalesce(_varve_id, _varve_start + _varve_pos) AS ", kRowIdColumn,
                ", greatest(_varve_first, least(_varve_stamp, _varve_last)) AS ", kSnapshotColumn,
                ", _varve_input, _varve_pos, least(_varve_deleted, _varve_file_end) AS _varve_end "
                "FROM (",
                StrJoin(scans, " UNION ALL "),
                ") JOIN inputs USING (_varve_input) LEFT JOIN ends "
                "AS ends(_varve_input, _varve_pos, _varve_deleted) "
                "USING (_varve_input, _varve_pos))");
}

std::string FileFold::SortKeys() const {
  std::string keys;
  for (const std::string& key : job_.sort_keys()) StrAppend(&keys, key, ", ");
  return keys + RowKey();
}

absl::StatusOr<proto::FoldOutput> FileFold::WriteOutput(const std::string& query,
                                                        proto::FoldOutput output) {
  output.set_data_name(NewFileName(""));
  output.set_delete_name(NewFileName("-delete"));
  const CopyOptions options(job_.copy_options().begin(), job_.copy_options().end());
  VARVE_RETURN_IF_ERROR(
      WriteDataFile(duckdb_, StrCat("SELECT ", ColumnList(columns_), ", ", RowKey(), " ", query),
                    columns_, options, &output));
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
  const bool sorts = !job_.sort_keys().empty() && HaveSameNames(job_.sorted_columns(), columns_);
  for (const std::string& side : sides) {
    VARVE_ASSIGN_OR_RETURN(proto::FoldOutput output,
                           WriteOutput(StrCat("FROM ", rows, " WHERE _varve_end IS NULL AND ", side,
                                              sorts ? " ORDER BY " + SortKeys() : ""),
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
        PathOf(output), &output));
    *result_.add_outputs() = std::move(output);
  }
  return duckdb_->Execute("DROP TABLE history");
}

// Reads the outputs as a client would: each row with its id, its begin and its end.
absl::Status FileFold::Verify(const std::string& rows) {
  const auto add_checksum = [&](std::string_view side, const std::string& source) {
    return duckdb_->Execute(StrCat("INSERT INTO sums SELECT '", side, "', count(*), sum(hash(",
                                   ColumnList(columns_), ", ", RowKey(), ", _varve_end)) FROM ",
                                   source));
  };
  VARVE_RETURN_IF_ERROR(duckdb_->Execute(
      "CREATE OR REPLACE TABLE sums (side VARCHAR, size BIGINT, checksum HUGEINT)"));
  VARVE_RETURN_IF_ERROR(add_checksum("inputs", rows));
  for (const proto::FoldOutput& output : result_.outputs()) {
    const std::string deletes =
        output.has_deletes()
            ? StrCat("(SELECT #2, #3 FROM ", ReadParquet({output.delete_name()}), ")")
            : "(SELECT NULL::BIGINT, NULL::BIGINT WHERE false)";
    VARVE_RETURN_IF_ERROR(add_checksum(
        "outputs",
        StrCat("(SELECT *, coalesce(_varve_deleted, ",
               output.has_end() ? StrCat(output.end()) : "NULL", ") AS _varve_end FROM ",
               ReadParquet({output.data_name()}), " LEFT JOIN ", deletes,
               " AS deletes(_varve_pos, _varve_deleted) ON _varve_pos = file_row_number)")));
  }
  const auto total = [&](std::string_view side) {
    return QueryText(duckdb_, StrCat("SELECT (coalesce(sum(size), 0), sum(checksum)) FROM sums "
                                     "WHERE side = '",
                                     side, "'"));
  };
  VARVE_ASSIGN_OR_RETURN(const std::string of_inputs, total("inputs"));
  VARVE_ASSIGN_OR_RETURN(const std::string of_outputs, total("outputs"));
  if (of_inputs == of_outputs) return absl::OkStatus();
  return absl::FailedPreconditionError(StrCat("the rows and checksum of the outputs, ", of_outputs,
                                              ", are not those of the inputs, ", of_inputs));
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
  for (const auto& [input, reason] : rejected) Reject(input, reason);
  if (job_.only_deletes()) {
    for (int32_t i = 0; i < job_.inputs_size(); ++i) {
      if (rejected.contains(i)) continue;
      proto::FoldOutput& output = *result_.add_outputs();
      output.set_input(i);
      output.set_delete_name(NewFileName("-delete"));
    }
    VARVE_RETURN_IF_ERROR(WriteOnlyDeletes());
    return Finish();
  }
  ChooseInputs();
  if (layouts_.empty()) return Finish();
  VARVE_RETURN_IF_ERROR(LoadInputs());
  std::set<int32_t> inputs;
  int64_t stated_rows = 0;
  for (const auto& [i, layout] : layouts_) {
    inputs.insert(i);
    stated_rows += job_.inputs(i).rows();
  }
  const std::string all = RowsOf(inputs);
  VARVE_ASSIGN_OR_RETURN(const std::string rows, QueryText(duckdb_, "SELECT count(*) FROM " + all));
  if (versions_.empty() && rows != StrCat(stated_rows)) {
    return absl::FailedPreconditionError(
        StrCat("the files have ", rows, " rows, but the catalog says ", stated_rows));
  }
  const std::string shown =
      StrCat("(FROM ", all, " WHERE _varve_end IS NULL OR _varve_end > greatest(", kSnapshotColumn,
             ", ", job_.oldest_snapshot(), "))");
  VARVE_ASSIGN_OR_RETURN(const std::vector<RowPartition> partitions, FindPartitions(duckdb_, job_));
  for (const auto& [condition, model] : partitions) {
    const std::string part = StrCat("(FROM ", shown, " WHERE ", condition, ")");
    VARVE_RETURN_IF_ERROR(WriteLiveFiles(part, model));
    if (!job_.deletes().empty() || !versions_.empty()) {
      VARVE_RETURN_IF_ERROR(WriteHistoryFiles(part, model));
    }
  }
  VARVE_RETURN_IF_ERROR(Verify(shown));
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
      file_end, " END) AS _varve_late FROM ", RowsOf(inputs),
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
