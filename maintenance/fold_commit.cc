#include "maintenance/fold_commit.h"

#include <algorithm>
#include <cassert>
#include <optional>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "lake/commit_pipeline.h"
#include "lake/definitions.h"
#include "lake/guard/guard_mode.h"
#include "lake/protect/released_files.h"
#include "lake/statistics/column_history.h"
#include "lake/widened_float.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

Datum IntIf(bool is_known, int64_t value) {
  return is_known ? Datum::Int64(value) : Datum();
}

class FoldStaging {
 public:
  FoldStaging(const FoldCommit* fold, RowTransaction* rows)
      : fold_(*fold),
        rows_(*rows),
        lake_(rows->base().state()),
        table_(Datum::Int64(fold->plan.table)) {}

  absl::Status Run() {
    VARVE_ASSIGN_OR_RETURN(columns_, ReadColumnHistories(lake_, kBefore, fold_.plan.table));
    const Datum last = Datum::Int64(static_cast<int64_t>(rows_.base().last_snapshot()));
    VARVE_ASSIGN_OR_RETURN(auto snapshot, rows_.base().Get(*Relation(kSnapshot), {&last, 1}));
    assert(snapshot.has_value());
    next_file_ = IdOf(*Relation(kSnapshot), snapshot->values, "next_file_id").value_or(0);
    const bool keeps_data_files =
        !fold_.result.outputs().empty() && fold_.result.outputs(0).has_input();
    for (const auto& [number, file] : fold_.inputs.files) {
      VARVE_RETURN_IF_ERROR(EraseDeletes(file));
      if (!keeps_data_files) VARVE_RETURN_IF_ERROR(EraseDataFile(file.data, file.partition));
    }
    for (const InlinedVersion& row : fold_.inputs.inlined_rows) {
      VARVE_RETURN_IF_ERROR(rows_.Delete(fold_.inputs.inlined_relation, {row.handle, row.begin}));
    }
    for (const proto::FoldOutput& output : fold_.result.outputs()) {
      const int64_t id =
          keeps_data_files ? fold_.inputs.files.at(output.input()).data.id : next_file_++;
      if (!keeps_data_files) VARVE_RETURN_IF_ERROR(AddDataFile(id, output));
      if (output.has_deletes()) VARVE_RETURN_IF_ERROR(AddDeleteFile(id, output));
    }
    if (!released_.empty()) VARVE_RETURN_IF_ERROR(released_.UnscheduleNeeded(&rows_));
    return AddSnapshot(std::move(snapshot->values));
  }

 private:
  static constexpr auto kBefore = CommitView::Side::kBefore;

  RelationRef Relation(RelationId id) const { return rows_.directory()->FindById(id); }

  // Leaves out the columns that this version of DuckLake does not have.
  absl::Status Insert(RelationId id, std::initializer_list<NamedValue> values) {
    const RelationRef relation = Relation(id);
    Row row = RowWith(*relation, values);
    for (size_t i = 0; i < row.size(); ++i) {
      if (relation->IsAbsentColumn(i)) row.Set(i, Datum());
    }
    released_.NoteInsert(*relation, row.values());
    return rows_.Insert(relation, row.values());
  }

  absl::Status EraseAndSchedule(RelationId relation, const StoredFile& file) {
    VARVE_RETURN_IF_ERROR(released_.NoteDelete(*Relation(relation), {file.handle, file.begin}));
    VARVE_RETURN_IF_ERROR(rows_.Delete(Relation(relation), {file.handle, file.begin}));
    const ScheduledPath path = fold_.directories.ToScheduled(file.path);
    return Insert(kFilesScheduledForDeletion,
                  {{"data_file_id", Datum::Int64(file.id)},
                   {"path", Datum::Bytes(path.path)},
                   {"path_is_relative", Datum::Bool(path.is_relative)},
                   {"schedule_start", Datum::Int64(absl::ToUnixMicros(absl::Now()))}});
  }

  absl::Status EraseDeletes(const TableFile& file) {
    for (const StoredFile& deletes : file.delete_files) {
      VARVE_RETURN_IF_ERROR(EraseAndSchedule(kDeleteFile, deletes));
    }
    for (const InlinedDelete& row : file.inlined_deletes) {
      VARVE_RETURN_IF_ERROR(rows_.Delete(rows_.FindRelation(InlinedDeleteName(fold_.plan.table)),
                                         {row.handle, row.begin}));
    }
    return absl::OkStatus();
  }

  // Its rows are keyed by table, a number from 0 to `last`, and file.
  absl::Status EraseParts(RelationId id, int64_t last, int64_t file) {
    const RelationRef relation = Relation(id);
    for (int64_t number = 0; number <= last; ++number) {
      VARVE_RETURN_IF_ERROR(lake_.ForEachRow(
          kBefore, id, {fold_.plan.table, number, file}, VersionSet::kLive,
          [&](const VisitedRow& row) { return rows_.Delete(relation, {row.version().handle}); }));
    }
    return absl::OkStatus();
  }

  absl::Status EraseDataFile(const StoredFile& file, const FilePartition& partition) {
    const int64_t last_key = partition.values.empty() ? -1 : partition.values.rbegin()->first;
    VARVE_RETURN_IF_ERROR(EraseParts(kFilePartitionValue, last_key, file.id));
    for (const RelationId statistics : {kFileColumnStats, kFileVariantStats}) {
      VARVE_RETURN_IF_ERROR(EraseParts(statistics, columns_.rbegin()->first, file.id));
    }
    return EraseAndSchedule(kDataFile, file);
  }

  FilePartition PartitionOf(const proto::FoldOutput& output) const {
    if (!fold_.inputs.files.empty()) return fold_.inputs.files.begin()->second.partition;
    if (!fold_.plan.partitioning.has_value()) return {};
    FilePartition partition{.id = fold_.plan.partitioning->id};
    for (int key = 0; key < output.partition_values_size(); ++key) {
      const proto::FoldValue& value = output.partition_values(key);
      partition.values[key] = value.has_text() ? std::optional(value.text()) : std::nullopt;
    }
    return partition;
  }

  absl::Status AddStatistics(int64_t file, proto::FoldStatistics statistics) {
    const auto column = columns_.find(statistics.column_id());
    if (column == columns_.end()) return absl::OkStatus();
    if (column->second.type().ends_with("int128")) {  // Parquet has doubles for them
      statistics.clear_min();
      statistics.clear_max();
      statistics.clear_contains_nan();
    }
    // The file's begin does not tell that it holds floats, and some snapshots read doubles.
    const bool is_widened =
        statistics.is_float32() &&
        std::ranges::count(column->second.versions, "float64", &ColumnHistory::Version::type) > 0;
    const auto bound = [&](const std::string& text) {
      return is_widened ? AsFloat64(text).value_or(text) : text;
    };
    const std::string min = bound(statistics.min());
    const std::string max = bound(statistics.max());
    return Insert(
        kFileColumnStats,
        {{"data_file_id", Datum::Int64(file)},
         {"table_id", table_},
         {"column_id", Datum::Int64(statistics.column_id())},
         {"column_size_bytes", Datum::Int64(statistics.bytes())},
         {"value_count", IntIf(statistics.has_values(), statistics.values())},
         {"null_count", IntIf(statistics.has_nulls(), statistics.nulls())},
         {"min_value", statistics.has_min() ? Datum::Bytes(min) : Datum()},
         {"max_value", statistics.has_max() ? Datum::Bytes(max) : Datum()},
         {"contains_nan",
          statistics.has_contains_nan() ? Datum::Bool(statistics.contains_nan()) : Datum()}});
  }

  absl::Status AddDataFile(int64_t id, const proto::FoldOutput& output) {
    const proto::FoldFile& file = output.data();
    const ScheduledPath path = fold_.PathOf(output, output.data_name());
    const FilePartition partition = PartitionOf(output);
    VARVE_RETURN_IF_ERROR(Insert(
        kDataFile, {{"data_file_id", Datum::Int64(id)},
                    {"table_id", table_},
                    {"begin_snapshot", Datum::Int64(file.first_snapshot())},
                    {"end_snapshot", IntIf(output.has_end(), output.end())},
                    {"path", Datum::Bytes(path.path)},
                    {"path_is_relative", Datum::Bool(path.is_relative)},
                    {"file_format", Datum::Bytes("parquet")},
                    {"record_count", Datum::Int64(file.rows())},
                    {"file_size_bytes", Datum::Int64(file.bytes())},
                    {"footer_size", Datum::Int64(file.footer_bytes())},
                    {"partition_id", IntIf(partition.id.has_value(), partition.id.value_or(0))},
                    {"partial_max", Datum::Int64(file.last_snapshot())},
                    {"row_group_count", Datum::Int64(file.row_groups())}}));
    for (const auto& [key, value] : partition.values) {
      VARVE_RETURN_IF_ERROR(Insert(kFilePartitionValue, {{"data_file_id", Datum::Int64(id)},
                                                         {"table_id", table_},
                                                         {"partition_key_index", Datum::Int64(key)},
                                                         {"partition_value", TextOrNull(value)}}));
    }
    for (const proto::FoldStatistics& statistics : output.statistics()) {
      VARVE_RETURN_IF_ERROR(AddStatistics(id, statistics));
    }
    return absl::OkStatus();
  }

  absl::Status AddDeleteFile(int64_t data_file, const proto::FoldOutput& output) {
    const proto::FoldFile& file = output.deletes();
    const ScheduledPath path = fold_.PathOf(output, output.delete_name());
    return Insert(kDeleteFile, {{"delete_file_id", Datum::Int64(next_file_++)},
                                {"table_id", table_},
                                {"begin_snapshot", Datum::Int64(file.first_snapshot())},
                                {"end_snapshot", IntIf(output.has_end(), output.end())},
                                {"data_file_id", Datum::Int64(data_file)},
                                {"path", Datum::Bytes(path.path)},
                                {"path_is_relative", Datum::Bool(path.is_relative)},
                                {"format", Datum::Bytes("parquet")},
                                {"delete_count", Datum::Int64(file.rows())},
                                {"file_size_bytes", Datum::Int64(file.bytes())},
                                {"footer_size", Datum::Int64(file.footer_bytes())},
                                {"partial_max", Datum::Int64(file.last_snapshot())},
                                {"row_group_count", Datum::Int64(file.row_groups())}});
  }

  // With these two words, DuckDB refuses every delete that has read the inputs, and no insert.
  absl::Status AddSnapshot(Row last) {
    const RelationRef snapshots = Relation(kSnapshot);
    const Datum id = Datum::Int64(static_cast<int64_t>(rows_.base().last_snapshot()) + 1);
    const int64_t time = std::max(absl::ToUnixMicros(absl::Now()),
                                  IdOf(*snapshots, last, "snapshot_time").value_or(0) + 1);
    SetColumn(*snapshots, {"snapshot_id", id}, &last);
    SetColumn(*snapshots, {"snapshot_time", Datum::Int64(time)}, &last);
    SetColumn(*snapshots, {"next_file_id", Datum::Int64(next_file_)}, &last);
    VARVE_RETURN_IF_ERROR(rows_.Insert(snapshots, last.values()));
    const std::string words =
        StrCat("merge_adjacent:", fold_.plan.table, ",inline_flush:", fold_.plan.table);
    return Insert(kSnapshotChanges, {{"snapshot_id", id},
                                     {"changes_made", Datum::Bytes(words)},
                                     {"author", Datum::Bytes("varve")},
                                     {"commit_message", Datum::Bytes("Fold")}});
  }

  const FoldCommit& fold_;
  RowTransaction& rows_;
  const CommitView lake_;
  const Datum table_;
  ColumnHistories columns_;
  ReleasedFiles released_;
  int64_t next_file_ = 0;
};

}  // namespace

ScheduledPath FoldCommit::PathOf(const proto::FoldOutput& output, const std::string& name) const {
  const std::string path = directory + output.folder() + name;
  const std::string& of_table = directories.directories().at(plan.table);
  const bool is_relative = path.starts_with(of_table);
  return {.path = is_relative ? path.substr(of_table.size()) : path, .is_relative = is_relative};
}

absl::Status CommitFold(const Catalog& catalog, const FoldCommit& fold, RowTransaction* rows) {
  assert(!fold.inputs.empty());
  VARVE_RETURN_IF_ERROR(FoldStaging(&fold, rows).Run());
  VARVE_RETURN_IF_ERROR(RunCommitPipeline(
      catalog, {.origin = CommitOrigin::kFold, .guard = GuardMode::kRefuse}, rows));
  return rows->Commit().status();
}

}  // namespace varve
