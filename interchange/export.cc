#include "interchange/export.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "base/ducklake_type.h"
#include "base/failpoint.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "catalog/duplicate_key.h"
#include "catalog/lake_version.h"
#include "catalog/retained.h"
#include "catalog/upkeep/deletion_queue.h"
#include "interchange/checkpoint_forecast.h"
#include "interchange/clone_rows.h"
#include "interchange/export_buckets.h"
#include "interchange/export_filter.h"
#include "interchange/export_inlining.h"
#include "interchange/export_paths.h"
#include "interchange/export_statistics.h"
#include "interchange/export_table_options.h"
#include "interchange/export_version.h"
#include "interchange/location.h"
#include "interchange/table_names.h"
#include "interchange/tables/file_guard.h"
#include "interchange/tables/guard_functions.h"
#include "interchange/tables/source_database.h"
#include "lake/hidden_columns.h"
#include "lake/migrate/migration.h"
#include "lake/shared_paths.h"
#include "lake/statistics/inlined_values.h"
#include "relations/ducklake_version.h"
#include "relations/inlined_names.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

constexpr uint64_t kRowsBetweenReports = 4096;

// The columns to write, in order: those the catalog has, extra ones behind, except that a column of
// an older version stands where it stood there.
std::vector<size_t> ColumnsToWrite(const RelationSchema& relation) {
  std::vector<size_t> columns;
  for (size_t i = 0; i < relation.columns.num_columns(); ++i) {
    if (relation.IsAbsentColumn(i)) {
      continue;
    }
    const std::string& name = relation.columns.column(i).name;
    const RetiredColumn* retired = relation.dynamic ? nullptr : FindRetiredColumn(relation, name);
    const std::optional<size_t> before =
        retired == nullptr ? std::nullopt : relation.columns.Find(retired->before);
    columns.insert(
        before.has_value() ? std::find(columns.begin(), columns.end(), *before) : columns.end(), i);
  }
  return columns;
}

// Returns whether the lake's rows describe a type that a client can load. A column of another type
// is exported as its inlined table declares it.
bool IsLoadable(const ColumnTree& column) {
  if (column.kind == ColumnTree::Kind::kLeaf) {
    return IsClientColumnType(column.type) && column.type != "unknown";
  }
  return !column.fields.empty() && std::ranges::all_of(column.fields, IsLoadable) &&
         DuckDbTypeOf(column).ok();
}

TargetTable DescribeTable(const RelationSchema& relation, const std::vector<size_t>& columns,
                          const std::vector<StoredTree>& lake_columns) {
  TargetTable table{.name = relation.name, .primary_key = DeclaredKeyOf(relation)};
  const std::optional<InlinedName> inlined =
      relation.dynamic ? ParseInlinedName(relation.name) : std::nullopt;
  const bool has_inlined_rows = inlined.has_value() && inlined->schema_version.has_value();
  for (const size_t i : columns) {
    const ColumnSchema& column = relation.columns.column(i);
    TargetColumn target{.name = column.name,
                        .type = column.type,
                        .declared_type = column.declared_type,
                        .not_null = !column.nullable,
                        .is_builtin = !relation.dynamic && column.field < kFirstExtraField};
    target.is_inlined = has_inlined_rows && !relation.IsHandleColumn(i) &&
                        relation.begin_column != i && relation.end_column != i;
    const auto known = std::ranges::find(lake_columns, i, &StoredTree::position);
    if (known != lake_columns.end() && IsLoadable(known->tree)) target.lake_column = known->tree;
    table.columns.push_back(std::move(target));
  }
  return table;
}

// A catalog that comes from PostgreSQL declares bytes as BYTEA, every other one can go to DuckDB.
BlobText BlobTextFor(const RelationDirectory& relations) {
  for (const RelationRef& relation : relations.relations()) {
    for (const ColumnSchema& column : relation->columns.columns()) {
      if (EqualsIgnoreCase(column.declared_type, "bytea")) {
        return BlobText::kHex;
      }
    }
  }
  return BlobText::kEscaped;
}

// Handles of the rows that would make a client of the export delete a file that is still needed.
absl::StatusOr<std::set<std::string>> UnsafeRowsOf(const ReadView& view,
                                                   const RelationSchema& relation) {
  std::set<std::string> handles;
  if (relation.id == kFilesScheduledForDeletion) {
    // Exports carry no pins.
    VARVE_ASSIGN_OR_RETURN(const std::vector<QueuedFile> queue,
                           ReadQueueWithHolds(view, /*holders=*/{}));
    for (const QueuedFile& file : queue) {
      if (file.hold != FileHold::kNone) handles.insert(file.handle);
    }
  }
  return handles;
}

// What is written otherwise than stored, so that a client needs no server to correct it.
struct Corrections {
  ExportDeletes deletes;  // none for a state, which has no ended rows
  ExportInlining inlining;
  ExportStatistics statistics;
  ExportBuckets buckets;
  ExportTableOptions table_options;
};

// For a clone. DuckDB 1.5 ends with an internal error if a partition has files of both lakes.
absl::Status SuspendPartitionedTables(const ReadView& view, ExportTableOptions* options) {
  std::set<int64_t> tables;
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kDataFile, {"table_id", "partition_id"}, {}, [&](const RowReader& file) {
        if (!file.IsNull(1)) tables.insert(file.Int(0));
      }));
  for (const int64_t table : tables) {
    options->SuspendCompaction(
        table,
        "DuckDB 1.5 cannot compact a partition that has files of both lakes; "
        "switch it on if only Varve or DuckDB 2.0 compacts the clone");
  }
  return absl::OkStatus();
}

// Also names, in `summary`, what the user has to know of them.
absl::StatusOr<Corrections> PlanCorrections(const ReadView& view, const ExportOptions& options,
                                            const ExportVersion& version,
                                            const CatalogTarget& target, const ExportFilter* filter,
                                            ExportSummary* summary) {
  Corrections plan;
  if (options.history) {
    VARVE_ASSIGN_OR_RETURN(plan.deletes,
                           ExportDeletes::Plan(view, options.read_deletes, &plan.table_options));
  }
  VARVE_ASSIGN_OR_RETURN(plan.inlining,
                         ExportInlining::Plan(view, target, filter, &plan.table_options));
  VARVE_ASSIGN_OR_RETURN(
      const CheckpointForecast forecast,
      ForecastCheckpoint(view, options.history, options.last_inherited_snapshot));
  for (const int64_t table : forecast.renumbered) {
    plan.table_options.SuspendCompaction(
        table,
        "a flush and a merge could give its inlined rows the ids of other rows; to avoid that, run "
        "ducklake_flush_inlined_data here, and export again");
  }
  VARVE_ASSIGN_OR_RETURN(
      plan.statistics,
      ExportStatistics::Plan(view,
                             {.history = options.history, .admits_duckdb15 = version.is_older()},
                             forecast.narrowed));
  VARVE_ASSIGN_OR_RETURN(plan.buckets, options.history ? ExportBuckets::PlanHistory(
                                                             view, options.last_inherited_snapshot)
                                                       : ExportBuckets::PlanState(view));
  for (const int64_t table : plan.buckets.tables()) {
    VARVE_ASSIGN_OR_RETURN(summary->tables_without_buckets.emplace_back(),
                           LastNameOfTable(view, table));
  }
  VARVE_ASSIGN_OR_RETURN(const std::vector<TableWithHiddenColumn> hiding,
                         FindTablesWithHiddenColumns(view, version.text()));
  for (const TableWithHiddenColumn& table : hiding) {
    plan.table_options.SuspendCompaction(
        table.id,
        "its compaction would lose values of a column; before you switch it on, write its rows "
        "again by an UPDATE that sets a column to itself (hidden-column)");
  }
  if (!options.clone_data_path.empty() && IsOpenToDuckDb15(version.text())) {
    VARVE_RETURN_IF_ERROR(SuspendPartitionedTables(view, &plan.table_options));
  }
  for (const auto& [table, reason] : plan.table_options.suspensions()) {
    VARVE_ASSIGN_OR_RETURN(std::string name, LastNameOfTable(view, table));
    summary->tables_without_compaction.emplace_back(std::move(name), reason);
  }
  return plan;
}

class Exporter {
 public:
  Exporter(const ReadView& view, const ExportOptions& options, const ExportVersion& version,
           CatalogTarget& target, ExportFilter* filter, CloneRows* clone,
           const Corrections& corrections, ExportPaths* paths, ExportSummary* summary)
      : view_(view),
        options_(options),
        version_(version),
        target_(target),
        filter_(filter),
        clone_(clone),
        corrections_(corrections),
        paths_(*paths),
        summary_(*summary) {}

  absl::Status Write(const RelationRef& relation) {
    VARVE_ASSIGN_OR_RETURN(const RelationRef described, version_.Describe(relation));
    const std::vector<size_t> columns = ColumnsToWrite(*described);
    std::vector<StoredTree> lake_columns;
    if (IsInlinedRowsRelation(*relation)) {
      VARVE_ASSIGN_OR_RETURN(lake_columns, StoredColumnsOf(CommitView(view_.state()), *relation));
    }
    if (!described->absent) {
      VARVE_RETURN_IF_ERROR(target_.BeginTable(DescribeTable(*described, columns, lake_columns)));
    }
    ScanOptions scan_options;
    scan_options.rows =
        filter_ == nullptr ? ScanRows::kAllVersions : ExportFilter::RowsToScan(*relation);
    VARVE_ASSIGN_OR_RETURN(const std::set<std::string> unsafe, UnsafeRowsOf(view_, *relation));
    scan_options.with_handles = !unsafe.empty();
    VARVE_ASSIGN_OR_RETURN(RowReader rows, RowReader::Open(view_, relation, scan_options));
    std::vector<Datum> row(relation->columns.num_columns());
    while (rows.valid()) {
      for (size_t i = 0; i < row.size(); ++i) {
        row[i] = rows.value(i);
      }
      bool is_kept = (unsafe.empty() || !unsafe.contains(rows.handle())) &&
                     !IsOfExpiredSnapshot(*relation, row) &&
                     corrections_.inlining.KeepsRow(*relation, row) &&
                     corrections_.table_options.KeepsRow(*relation, row) &&
                     corrections_.deletes.Adapt(*relation, row) &&
                     corrections_.statistics.Adapt(*relation, row);
      if (is_kept && filter_ != nullptr) {
        VARVE_ASSIGN_OR_RETURN(
            is_kept, filter_->Adapt(*relation, {.begin = rows.begin(), .end = rows.end()}, row));
      }
      paths_.Adapt(*relation, row);
      if (is_kept && (clone_ == nullptr || clone_->Adapt(*relation, row))) {
        corrections_.buckets.Adapt(*relation, row);
        VARVE_RETURN_IF_ERROR(version_.Adapt(*relation, row));
        if (target_.inlined_storage().has_value()) {
          VARVE_RETURN_IF_ERROR(version_.CheckInlinedValues(*relation, lake_columns, row));
        }
        if (!described->absent) {
          VARVE_RETURN_IF_ERROR(WriteRow(*relation, columns, row));
        }
      }
      VARVE_RETURN_IF_ERROR(rows.Next());
    }
    const auto add = [&](std::span<const Datum> added) {
      return WriteRow(*relation, columns, added);
    };
    VARVE_RETURN_IF_ERROR(corrections_.deletes.ForEachAddedRow(*relation, add));
    VARVE_RETURN_IF_ERROR(corrections_.table_options.ForEachAddedRow(*relation, add));
    if (clone_ != nullptr && relation->id == kMetadata) {
      clone_->SetOrigin(*relation, row);
      VARVE_RETURN_IF_ERROR(WriteRow(*relation, columns, row));
      clone_->SetReadablePaths(*relation, row);
      VARVE_RETURN_IF_ERROR(WriteRow(*relation, columns, row));
    }
    summary_.relations += described->absent ? 0 : 1;
    return absl::OkStatus();
  }

  // The files that several rows name, and what keeps them from clients (tables/file_guard.h).
  absl::Status GuardFiles() {
    const TableDirectories& directories = paths_.directories();
    SharedFileIds shared;
    // Of the files that it begins with, a clone deletes none.
    if (clone_ == nullptr) {
      const auto is_exported = [&](const NamedFile& file) {
        return filter_ == nullptr || IsVisible(file.interval, view_.snapshot());
      };
      VARVE_ASSIGN_OR_RETURN(shared, FindSharedFileIds(view_, directories, is_exported));
    }
    VARVE_ASSIGN_OR_RETURN(const bool has_moved_tables, HasMovedTables(view_));
    const FileGuard guard = {.is_clone = clone_ != nullptr || directories.is_clone(),
                             .has_shared_files = !shared.empty(),
                             .has_moved_tables = has_moved_tables};
    if (guard.has_shared_files) {
      VARVE_RETURN_IF_ERROR(WriteSharedFiles(shared));
    }
    return guard.any() ? target_.GuardFiles(guard) : absl::OkStatus();
  }

 private:
  // Maintenance has had no regard for such a snapshot, so it may show wrong rows.
  bool IsOfExpiredSnapshot(const RelationSchema& relation, std::span<const Datum> row) const {
    if (relation.id != kSnapshot && relation.id != kSnapshotChanges) return false;
    const auto snapshot =
        static_cast<SnapshotId>(row[*relation.columns.Find("snapshot_id")].int64_value());
    return snapshot != view_.snapshot() && !IsRetained(*view_.state(), snapshot, now_);
  }

  absl::Status WriteRow(const RelationSchema& relation, std::span<const size_t> columns,
                        std::span<const Datum> row) {
    written_.clear();
    for (const size_t column : columns) {
      written_.push_back(row[column]);
    }
    VARVE_RETURN_IF_ERROR(target_.AddRow(written_));
    if (++summary_.rows % kRowsBetweenReports == 0 && options_.on_progress) {
      options_.on_progress({.relation = relation.name, .rows = summary_.rows});
    }
    return absl::OkStatus();
  }

  absl::Status WriteSharedFiles(const SharedFileIds& shared) {
    VARVE_RETURN_IF_ERROR(target_.BeginTable(
        {.name = std::string(kSharedFilesTable),
         .columns = {{.name = "path", .type = TypeKind::kVarchar, .is_builtin = true},
                     {.name = "file_id", .type = TypeKind::kInt64, .is_builtin = true}}}));
    std::set<int64_t> rows;
    for (const auto& [path, ids] : shared) {
      for (const int64_t id : ids) {
        rows.insert(id);
        const Datum row[] = {Datum::Bytes(path), Datum::Int64(id)};
        VARVE_RETURN_IF_ERROR(target_.AddRow(row));
      }
    }
    summary_.shared_files = rows.size();
    return absl::OkStatus();
  }

  const ReadView& view_;
  const absl::Time now_ = absl::Now();
  const ExportOptions& options_;
  const ExportVersion& version_;
  CatalogTarget& target_;
  ExportFilter* filter_;  // nullptr: the whole history
  CloneRows* clone_;      // nullptr: the same lake
  const Corrections& corrections_;
  ExportPaths& paths_;
  ExportSummary& summary_;
  std::vector<Datum> written_;
};

}  // namespace

absl::StatusOr<ExportSummary> ExportCatalog(const ReadView& view, std::string_view to,
                                            const ExportOptions& options) {
  VARVE_ASSIGN_OR_RETURN(const std::string of_catalog, LakeVersion(view));
  VARVE_ASSIGN_OR_RETURN(const ExportVersion version,
                         ExportVersion::Choose(of_catalog, options.ducklake_version));
  const CsvDialect dialect = {
      .blob_text = options.for_duckdb ? BlobText::kEscaped : BlobTextFor(view.relations()),
      .has_lake_types = options.for_duckdb};
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<CatalogTarget> target,
                         OpenTarget(to, version.text(), dialect));
  std::optional<ExportFilter> filter;
  if (!options.history) {
    VARVE_ASSIGN_OR_RETURN(filter, ExportFilter::AtSnapshotOf(view));
  }
  std::optional<CloneRows> clone;
  if (!options.clone_data_path.empty()) {
    VARVE_ASSIGN_OR_RETURN(clone, CloneRows::Make(view, options.clone_data_path));
  }
  ExportFilter* const state = filter.has_value() ? &*filter : nullptr;
  ExportSummary summary;
  VARVE_ASSIGN_OR_RETURN(const Corrections corrections,
                         PlanCorrections(view, options, version, *target, state, &summary));
  VARVE_ASSIGN_OR_RETURN(TableDirectories directories, TableDirectories::Load(view.state()));
  ExportPaths paths(std::move(directories));
  Exporter exporter(view, options, version, *target, state, clone.has_value() ? &*clone : nullptr,
                    corrections, &paths, &summary);
  for (const RelationRef& relation : view.relations().relations()) {
    // What a restored dump of an export brought along is written anew.
    if (IsMadeByExport(relation->name) || !corrections.inlining.KeepsRelation(*relation)) continue;
    if (!relation->absent && (!filter.has_value() || filter->KeepsRelation(*relation))) {
      VARVE_RETURN_IF_ERROR(exporter.Write(relation));
    }
  }
  VARVE_RETURN_IF_ERROR(exporter.GuardFiles());
  VARVE_FAILPOINT("export/before_finish");
  VARVE_RETURN_IF_ERROR(target->Finish());
  return summary;
}

}  // namespace varve
