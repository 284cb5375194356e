#include "lake/file_rows.h"

#include <algorithm>
#include <cassert>
#include <initializer_list>

#include "absl/time/clock.h"
#include "base/status.h"
#include "lake/definitions.h"
#include "lake/transaction_rows.h"

namespace varve {
namespace {

Datum NumberOrNull(std::optional<int64_t> value) {
  return value.has_value() ? Datum::Int64(*value) : Datum();
}

// Leaves out the columns that this version of DuckLake does not have.
Row PresentColumns(const RelationSchema& relation, std::initializer_list<NamedValue> values) {
  Row row = RowWith(relation, values);
  for (size_t i = 0; i < row.size(); ++i) {
    if (relation.IsAbsentColumn(i)) row.Set(i, Datum());
  }
  return row;
}

absl::Status InsertNamed(RelationId id, std::initializer_list<NamedValue> values,
                         RowTransaction* rows) {
  const RelationRef relation = rows->directory()->FindById(id);
  return rows->Insert(relation, PresentColumns(*relation, values).values());
}

absl::Status InsertNamed(RelationId id, std::initializer_list<NamedValue> values,
                         TransactionRows* rows) {
  const RelationRef relation = rows->relation(id);
  return rows->Insert(relation, PresentColumns(*relation, values));
}

Datum PartialMaxOf(const WrittenFile& file) {
  return file.has_snapshots ? Datum::Int64(file.last_snapshot) : Datum();
}

}  // namespace

template <typename Rows>
absl::Status InsertDataFile(int64_t table, int64_t id, const WrittenFile& file, Rows* rows) {
  assert(file.first_snapshot <= file.last_snapshot);
  const NamedValue of_table{"table_id", Datum::Int64(table)};
  const NamedValue of_file{"data_file_id", Datum::Int64(id)};
  VARVE_RETURN_IF_ERROR(InsertNamed(kDataFile,
                                    {of_file,
                                     of_table,
                                     {"begin_snapshot", Datum::Int64(file.first_snapshot)},
                                     {"end_snapshot", NumberOrNull(file.end)},
                                     {"path", Datum::Bytes(file.path.path)},
                                     {"path_is_relative", Datum::Bool(file.path.is_relative)},
                                     {"file_format", Datum::Bytes("parquet")},
                                     {"record_count", Datum::Int64(file.rows)},
                                     {"file_size_bytes", Datum::Int64(file.bytes)},
                                     {"footer_size", Datum::Int64(file.footer_bytes)},
                                     {"partition_id", NumberOrNull(file.partition.id)},
                                     {"encryption_key", TextOrNull(file.encryption_key)},
                                     {"partial_max", PartialMaxOf(file)},
                                     {"row_group_count", Datum::Int64(file.row_groups)}},
                                    rows));
  for (const auto& [key, value] : file.partition.values) {
    VARVE_RETURN_IF_ERROR(InsertNamed(kFilePartitionValue,
                                      {of_file,
                                       of_table,
                                       {"partition_key_index", Datum::Int64(key)},
                                       {"partition_value", TextOrNull(value)}},
                                      rows));
  }
  for (const ColumnStatistics& column : file.statistics) {
    VARVE_RETURN_IF_ERROR(InsertNamed(
        kFileColumnStats,
        {of_file,
         of_table,
         {"column_id", Datum::Int64(column.column_id)},
         {"column_size_bytes", NumberOrNull(column.column_size_bytes)},
         {"value_count", NumberOrNull(column.value_count)},
         {"null_count", NumberOrNull(column.null_count)},
         {"min_value", TextOrNull(column.min_value)},
         {"max_value", TextOrNull(column.max_value)},
         {"contains_nan", column.contains_nan ? Datum::Bool(*column.contains_nan) : Datum()}},
        rows));
  }
  return absl::OkStatus();
}

template <typename Rows>
absl::Status InsertDeleteFile(int64_t table, int64_t id, int64_t data_file, const WrittenFile& file,
                              Rows* rows) {
  assert(file.first_snapshot <= file.last_snapshot && file.statistics.empty());
  return InsertNamed(kDeleteFile,
                     {{"delete_file_id", Datum::Int64(id)},
                      {"table_id", Datum::Int64(table)},
                      {"begin_snapshot", Datum::Int64(file.first_snapshot)},
                      {"end_snapshot", NumberOrNull(file.end)},
                      {"data_file_id", Datum::Int64(data_file)},
                      {"path", Datum::Bytes(file.path.path)},
                      {"path_is_relative", Datum::Bool(file.path.is_relative)},
                      {"format", Datum::Bytes("parquet")},
                      {"delete_count", Datum::Int64(file.rows)},
                      {"file_size_bytes", Datum::Int64(file.bytes)},
                      {"footer_size", Datum::Int64(file.footer_bytes)},
                      {"encryption_key", TextOrNull(file.encryption_key)},
                      {"partial_max", PartialMaxOf(file)},
                      {"row_group_count", Datum::Int64(file.row_groups)}},
                     rows);
}

template absl::Status InsertDataFile(int64_t, int64_t, const WrittenFile&, RowTransaction*);
template absl::Status InsertDataFile(int64_t, int64_t, const WrittenFile&, TransactionRows*);
template absl::Status InsertDeleteFile(int64_t, int64_t, int64_t, const WrittenFile&,
                                       RowTransaction*);
template absl::Status InsertDeleteFile(int64_t, int64_t, int64_t, const WrittenFile&,
                                       TransactionRows*);

std::vector<ColumnSchema> InlinedDeleteColumns() {
  return {{.name = "file_id", .type = TypeKind::kInt64},
          {.name = "row_id", .type = TypeKind::kInt64},
          {.name = "begin_snapshot", .type = TypeKind::kInt64}};
}

absl::Status InsertNextSnapshot(const NextSnapshot& snapshot, RowTransaction* rows) {
  const RelationRef snapshots = rows->directory()->FindById(kSnapshot);
  const Datum last_id = Datum::Int64(static_cast<int64_t>(rows->base().last_snapshot()));
  VARVE_ASSIGN_OR_RETURN(auto last, rows->base().Get(*snapshots, {&last_id, 1}));
  if (!last.has_value()) {
    return absl::FailedPreconditionError("the last snapshot has no row; see 'varve heal'");
  }
  Row& row = last->values;
  const NamedValue id{"snapshot_id", Datum::Int64(last_id.int64_value() + 1)};
  const int64_t time = std::max(absl::ToUnixMicros(absl::Now()),
                                IdOf(*snapshots, row, "snapshot_time").value_or(0) + 1);
  SetColumn(*snapshots, id, &row);
  SetColumn(*snapshots, {"snapshot_time", Datum::Int64(time)}, &row);
  SetColumn(*snapshots, {"next_file_id", Datum::Int64(snapshot.next_file_id)}, &row);
  VARVE_RETURN_IF_ERROR(rows->Insert(snapshots, row.values()));
  // DuckDB joins the changes of several snapshots with commas, and cannot parse an empty one.
  const Datum changes =
      snapshot.changes_made.empty() ? Datum() : Datum::Bytes(snapshot.changes_made);
  return InsertNamed(kSnapshotChanges,
                     {id,
                      {"changes_made", changes},
                      {"author", snapshot.author.empty() ? Datum() : Datum::Bytes(snapshot.author)},
                      {"commit_message", Datum::Bytes(snapshot.message)}},
                     rows);
}

}  // namespace varve
