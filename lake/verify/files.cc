// The data files and delete files of one table.
#include <algorithm>

#include "base/status.h"
#include "base/strings.h"
#include "lake/verify/name_clashes.h"
#include "lake/verify/predicates.h"
#include "lake/verify/tables.h"

namespace varve {
namespace {

// Clients leave what they wrote to a table in the transaction that dropped it: such a file begins
// where its table ends.
void CheckInsideTable(VerifyRun* run, const RowReader& rows, const TableContext& table) {
  const ObjectLifetimes& tables = table.catalog->tables;
  const std::vector<Lifetime>& lifetimes = tables.Of(table.table);
  if (BeginsAndEndsInside(LifetimeOf(rows), lifetimes)) {
    return;
  }
  CheckInsideParent(run, rows, "table", rows.IntOrNull(0), tables,
                    CameWithTheDrop(rows.begin(), lifetimes) ? Severity::kNote : Severity::kError);
}

// partial_max is the highest snapshot whose rows a merged file holds; the file begins at the
// lowest.
void CheckPartialMax(VerifyRun* run, const RowReader& rows, std::optional<int64_t> partial_max) {
  if (!partial_max.has_value()) {
    return;
  }
  // It may lie beyond the last snapshot: an export of an older one holds merged files whole.
  if (*partial_max < static_cast<int64_t>(rows.begin())) {
    run->Report(Rule::kPartialMaxOutOfRange, rows.relation().name, rows.Key(),
                StrCat("partial_max is ", *partial_max, ", below the file's begin ", rows.begin()));
  }
}

void CheckFormat(VerifyRun* run, const RowReader& rows, std::optional<std::string_view> format) {
  if (format.has_value() && !IsKnownFormat(rows.relation().id, *format)) {
    run->Report(Rule::kUnknownFormat, rows.relation().name, rows.Key(),
                StrCat("format '", *format, "' is not supported by DuckLake 1.0"));
  }
}

// Row ids of a file are row_id_start and up, one a row, unless the file holds several versions of a
// row (merged files, which then say each row's id themselves).
void CheckRowIds(VerifyRun* run, const RowReader& rows, const TableContext& table) {
  const std::optional<int64_t> start = rows.IntOrNull(3);
  if (!start.has_value() || !table.next_row_id.has_value()) {
    return;
  }
  const int64_t end = RowIdEnd(rows.relation(), *start, rows.IntOrNull(2).value_or(0),
                               rows.IntOrNull(6).has_value());
  if (end > *table.next_row_id) {
    run->Report(Rule::kRowIdBeyondNext, rows.relation().name, rows.Key(),
                StrCat("row ids up to ", end - 1, " are not below next_row_id of the table, ",
                       *table.next_row_id, "; they will be reused"));
  }
}

void CheckReferences(VerifyRun* run, const RowReader& rows, const TableContext& table) {
  if (const std::optional<int64_t> partitioning = rows.IntOrNull(4); partitioning.has_value()) {
    const auto it = table.catalog->table_of_partitioning.find(*partitioning);
    if (it == table.catalog->table_of_partitioning.end() || it->second != table.table) {
      // DuckDB writes no row for a partitioning that one transaction sets, uses and replaces, and
      // reads the file as unpartitioned. Harm is done only if the id is or will be another one's.
      const bool is_unused = it == table.catalog->table_of_partitioning.end() &&
                             *partitioning < table.catalog->next_catalog_id;
      run->ReportAs(
          is_unused ? Severity::kNote : Severity::kError, Rule::kDanglingReference,
          rows.relation().name, rows.Key(),
          StrCat("partition_id ", *partitioning, " is not a partitioning of table ", table.table));
    }
  }
  if (const std::optional<int64_t> mapping = rows.IntOrNull(5);
      mapping.has_value() && !table.catalog->mappings.Contains(*mapping)) {
    run->Report(Rule::kDanglingReference, rows.relation().name, rows.Key(),
                StrCat("mapping_id ", *mapping, " is not in ducklake_column_mapping"));
  }
}

struct DeletesOfFile {
  int64_t data_file = 0;
  Lifetime lifetime;
  std::string key;
};

// A data file has at most one delete file at any snapshot: a new one replaces, and so ends, the
// old.
void CheckOneDeleteFile(VerifyRun* run, const std::string& relation,
                        std::vector<DeletesOfFile>* files) {
  std::stable_sort(files->begin(), files->end(),
                   [](const DeletesOfFile& a, const DeletesOfFile& b) {
                     return a.data_file != b.data_file ? a.data_file < b.data_file
                                                       : a.lifetime.begin < b.lifetime.begin;
                   });
  const DeletesOfFile* longest = nullptr;
  for (const DeletesOfFile& file : *files) {
    if (longest == nullptr || longest->data_file != file.data_file) {
      longest = &file;
      continue;
    }
    if (IntervalsOverlap(longest->lifetime.begin, longest->lifetime.end, file.lifetime.begin,
                         file.lifetime.end)) {
      run->Report(Rule::kDeleteFilesOverlap, relation, file.key,
                  StrCat("data file ", file.data_file, " has another delete file, ", longest->key,
                         ", at snapshot ", file.lifetime.begin));
    }
    if (file.lifetime.end > longest->lifetime.end) {
      longest = &file;
    }
  }
}

void CheckAgainstDataFile(VerifyRun* run, const RowReader& rows, int64_t data_file,
                          const TableContext& table) {
  const FileVersion* file = table.File(data_file);
  const std::vector<Lifetime> lifetime =
      file == nullptr ? std::vector<Lifetime>() : std::vector<Lifetime>{file->lifetime};
  if (const auto snapshot = run->axis().FirstUncovered(LifetimeOf(rows), lifetime);
      snapshot.has_value()) {
    // Clients leave the delete file of a data file whose last rows they delete.
    const bool outlives_it = file != nullptr && *snapshot >= file->lifetime.end;
    run->ReportAs(
        outlives_it ? Severity::kNote : Severity::kError, Rule::kOutsideParent,
        rows.relation().name, rows.Key(),
        StrCat("the row is visible at snapshot ", *snapshot, ", data file ", data_file,
               " of table ", table.table, file == nullptr ? " never existed" : " is not"));
  }
  const std::optional<int64_t> deleted = rows.IntOrNull(3);
  if (file != nullptr && deleted.has_value() && file->record_count.has_value() &&
      *deleted > *file->record_count) {
    run->Report(Rule::kDeleteCountAboveRecords, rows.relation().name, rows.Key(),
                StrCat("delete_count is ", *deleted, ", data file ", data_file, " has ",
                       *file->record_count, " rows"));
  }
}

}  // namespace

absl::Status CheckDataFiles(VerifyRun* run, RowReader* rows, TableContext* table) {
  NameClashes orders;
  while (IsOf(*rows, table->table)) {
    CheckInsideTable(run, *rows, *table);
    CheckRowIds(run, *rows, *table);
    CheckReferences(run, *rows, *table);
    CheckPartialMax(run, *rows, rows->IntOrNull(6));
    CheckFormat(run, *rows, rows->TextOrNull(8));
    const int64_t id = rows->IntOrNull(1).value_or(-1);
    if (IsCurrent(rows->end()) && rows->IntOrNull(7).has_value()) {
      orders.Add("", StrCat(*rows->IntOrNull(7)), id, *rows);
    }
    table->files.push_back({id, LifetimeOf(*rows), rows->IntOrNull(2)});
    VARVE_RETURN_IF_ERROR(rows->Next());
  }
  // file_order is informational: a note.
  orders.Report(run, Rule::kFileOrderRepeated);
  if (!table->files.empty() && !table->has_stats && table->catalog->tables.IsLive(table->table)) {
    run->Report(Rule::kTableStatsMissing, run->view().relations().FindById(kTableStats)->name,
                StrCat("table_id=", table->table),
                "the table has data files, but no statistics; row ids would be reused");
  }
  return absl::OkStatus();
}

absl::Status CheckDeleteFiles(VerifyRun* run, RowReader* rows, const TableContext& table) {
  std::vector<DeletesOfFile> files;
  const std::string relation = rows->relation().name;
  while (IsOf(*rows, table.table)) {
    CheckInsideTable(run, *rows, table);
    CheckPartialMax(run, *rows, rows->IntOrNull(4));
    CheckFormat(run, *rows, rows->TextOrNull(5));
    if (const std::optional<int64_t> data_file = rows->IntOrNull(2); data_file.has_value()) {
      CheckAgainstDataFile(run, *rows, *data_file, table);
      files.push_back({*data_file, LifetimeOf(*rows), rows->Key()});
    }
    VARVE_RETURN_IF_ERROR(rows->Next());
  }
  CheckOneDeleteFile(run, relation, &files);
  return absl::OkStatus();
}

absl::Status CheckPartitionValues(VerifyRun* run, RowReader* rows, const TableContext& table) {
  while (IsOf(*rows, table.table)) {
    if (const auto file = rows->IntOrNull(1); file.has_value() && table.File(*file) == nullptr) {
      run->Report(Rule::kOrphan, rows->relation().name, rows->Key(),
                  StrCat("table ", table.table, " has no data file ", *file));
    }
    VARVE_RETURN_IF_ERROR(rows->Next());
  }
  return absl::OkStatus();
}

}  // namespace varve
