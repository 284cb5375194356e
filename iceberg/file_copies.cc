#include "iceberg/file_copies.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/ducklake_type.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "iceberg/refusal.h"
#include "maintenance/fold_inputs.h"
#include "maintenance/hive_path.h"
#include "relations/row_reader.h"

namespace varve::iceberg {
namespace {

bool IsServedAsStored(const ColumnTree& columns, const ColumnTree& stored,
                      const TableSchema& schema) {
  return std::ranges::all_of(columns, [&](const proto::FoldColumn& column) {
    // ClickHouse skips a file by the statistics under a column's name.
    const auto namesake = std::ranges::find(stored, column.name(), &proto::FoldColumn::name);
    if (namesake != stored.end() && namesake->id() != column.id()) return false;
    const auto found = std::ranges::find(stored, column.id(), &proto::FoldColumn::id);
    if (found == stored.end()) return !column.has_initial_default();
    if (!column.has_served_type())
      return IsServedAsStored(column.fields(), found->fields(), schema);
    const Type type = TypeFromDeclaration(found->type());
    return IsStoredAsServed(type) && ToIcebergType(type) == schema.fields.at(column.id()).type;
  });
}

}  // namespace

void AddSchemaToKey(const TableSchema& schema, FileKey* key) {
  for (const proto::FoldColumn& column : schema.columns) key->Add(column.SerializeAsString());
}

// A file's begin does not tell its columns: merges and restores register old files anew.
absl::StatusOr<bool> FileCopies::IsNeeded(const TableFile& file, const TableSchema& schema) {
  if (file.mapping.has_value() || schema.has_converted_type) return true;
  VARVE_ASSIGN_OR_RETURN(const bool has_had_added_files, HasHadAddedFiles());
  if (!schema.was_retyped && !schema.has_reused_name && !has_had_added_files) {
    VARVE_ASSIGN_OR_RETURN(const bool is_complete, HasStatisticsOfDefaults(file.data, schema));
    if (is_complete) return false;
  }
  VARVE_ASSIGN_OR_RETURN(const ColumnTree* const stored, ColumnsOf(file.data));
  return !IsServedAsStored(schema.columns, *stored, schema);
}

// They may have narrower types than their columns, and so has what a fold, a merge or a restore
// writes of their rows. Their mappings stay for as long as the table does.
absl::StatusOr<bool> FileCopies::HasHadAddedFiles() {
  if (!has_had_added_files_.has_value()) {
    bool is_mapped = false;
    VARVE_RETURN_IF_ERROR(
        ForEachRow(load_.view, kColumnMapping, {"table_id"}, {.rows = ScanRows::kAllVersions},
                   [&](const RowReader& row) { is_mapped |= row.Int(0) == load_.table; }));
    has_had_added_files_ = is_mapped;
  }
  return *has_had_added_files_;
}

// DuckDB 2.0 also gives statistics to a column that its transaction has added after writing the
// file. Only their size shows whether the column is stored.
absl::StatusOr<bool> FileCopies::HasStatisticsOfDefaults(const StoredFile& file,
                                                         const TableSchema& schema) const {
  for (const int64_t column : schema.with_default) {
    VARVE_ASSIGN_OR_RETURN(
        const bool is_stored,
        CommitView(load_.view.state())
            .AnyRow(CommitView::Side::kBefore, kFileColumnStats, {load_.table, column, file.id},
                    VersionSet::kLive,
                    [](const VisitedRow& row) { return row.Int("column_size_bytes") > 0; }));
    if (!is_stored) return false;
  }
  return true;
}

absl::StatusOr<const ColumnTree*> FileCopies::ColumnsOf(const StoredFile& file) {
  std::shared_ptr<const ColumnTree>& footer = load_.facts.columns[{file.path, file.bytes}];
  if (footer == nullptr) {
    VARVE_ASSIGN_OR_RETURN(ColumnTree columns, load_.worker.ReadColumns(file));
    std::string text;
    for (const proto::FoldColumn& column : columns) column.AppendToString(&text);
    footer = distinct_footers_.emplace(text, std::make_shared<ColumnTree>(std::move(columns)))
                 .first->second;
  }
  return footer.get();
}

absl::Status FileCopies::DescribeAddedFile(const TableFile& file, const TableSchema& schema,
                                           proto::FoldInput* input) const {
  if (!file.mapping.has_value()) return absl::OkStatus();
  VARVE_RETURN_IF_ERROR(DescribeMapping(load_.view, *file.mapping, input).status());
  const auto add_path_column = [&](const RowReader& row) -> absl::Status {
    if (!row.Bool(2)) return absl::OkStatus();
    proto::FoldColumn& column = *input->add_path_columns();
    column.set_id(row.Int(1));
    const auto field = schema.fields.find(column.id());
    if (field == schema.fields.end()) return absl::OkStatus();
    if (!field->second.type.has_value())
      return Refusal(StrCat("the partition ", row.Text(0), " has a nested type"), kCopyTable);
    const auto value = HiveValueOf(file.data.path, row.Text(0), *field->second.type);
    if (!value.ok()) return Refusal(MessageOf(value.status()), kCopyTable);
    if (value->has_value()) column.set_initial_default(**value);
    return absl::OkStatus();
  };
  return ForEachRow(load_.view, kNameMapping, {"source_name", "target_field_id", "is_partition"},
                    {.rows = ScanRows::kAllVersions, .key_prefix = {Datum::Int64(*file.mapping)}},
                    add_path_column);
}

absl::Status FileCopies::Ensure(const TableFile& file, const TableSchema& schema,
                                const CopiedSnapshots& snapshots, Entry* entry) const {
  proto::IcebergCopy copy;
  copy.mutable_input()->set_path(file.data.path);
  VARVE_RETURN_IF_ERROR(DescribeAddedFile(file, schema, copy.mutable_input()));
  if (snapshots.after.has_value()) copy.set_after(static_cast<int64_t>(*snapshots.after));
  if (snapshots.until.has_value()) copy.set_until(static_cast<int64_t>(*snapshots.until));
  // With the id, because deletes name a copy by its path, and a file can be added twice.
  FileKey key(".copy");
  key.Add(copy.SerializeAsString()).Add(file.data.id).Add(file.data.bytes);
  // The copies of release 0.5 have NULL for a field that is read from the path.
  for (const proto::FoldColumn& column : copy.input().path_columns()) {
    const auto field = schema.fields.find(column.id());
    if (field != schema.fields.end() && field->second.parent != kNoParent) key.Add(column.id());
  }
  AddSchemaToKey(schema, &key);
  return load_.Ensure(
      key,
      [&] {
        *copy.mutable_columns() = schema.columns;
        return load_.worker.WriteCopy(std::move(copy));
      },
      entry);
}

}  // namespace varve::iceberg
