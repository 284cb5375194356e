#include "golden/row_writer.h"

#include <set>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "catalog/row_transaction.h"
#include "catalog/upkeep/deferred_work.h"
#include "relations/row_reader.h"

namespace varve::golden {
namespace {

using ChangeType = RowChange::Kind;

std::vector<Datum> KeyOfChange(const RowChange& change) {
  std::vector<Datum> key;
  for (const size_t column : change.relation->handle) {
    key.push_back(change.row[change.kind == ChangeType::kPut ? column : key.size()]);
  }
  return key;
}

absl::Status ApplyAsClient(const RowChange& change, RowTransaction* rows) {
  const RelationRef relation = rows->FindRelation(change.relation->name);
  if (change.kind == ChangeType::kInsert) return rows->Insert(relation, change.row.values());
  const ScanOptions versions = {
      .rows = ScanRows::kAllVersions, .key_prefix = KeyOfChange(change), .with_handles = true};
  VARVE_ASSIGN_OR_RETURN(RowReader stored, RowReader::Open(*rows, relation, versions));
  while (stored.valid()) {
    const RowVersion version = {.handle = stored.handle(), .begin = stored.begin()};
    if (change.kind == ChangeType::kPut) {
      return rows->Update(relation, version, change.row.values());
    }
    if (change.kind == ChangeType::kErase &&
        (!relation->begin_column.has_value() || version.begin == change.begin)) {
      return rows->Delete(relation, version);
    }
    if (change.kind == ChangeType::kEnd && IsCurrent(stored.end())) {
      Row ended = stored.Copy();
      ended.Set(*relation->end_column, Datum::Int64(static_cast<int64_t>(change.end)));
      return rows->Update(relation, version, ended.values());
    }
    VARVE_RETURN_IF_ERROR(stored.Next());
  }
  if (change.kind == ChangeType::kPut) return rows->Insert(relation, change.row.values());
  return absl::NotFoundError(StrCat("a row of ", relation->name, " is missing"));
}

absl::StatusOr<bool> EndsInRange(const RowChange& file, RowTransaction* rows) {
  if (file.kind != ChangeType::kEnd) return false;
  const int64_t table = file.row[0].int64_value();
  VARVE_RETURN_IF_ERROR(
      rows->EndFilesAsRange(file.relation->id, {table}, file.end, /*least=*/1).status());
  return CommitView(rows).EndsRange(file.relation->id, table);
}

}  // namespace

absl::Status CommitAsClient(const ChangeSet& changes, Catalog* catalog) {
  VARVE_RETURN_IF_ERROR(Finish(DeferredWork::kDrops, catalog, {.dropped_rows_per_step = 1}));
  RowTransaction rows(catalog);
  for (const std::string& name : changes.dropped()) {
    VARVE_RETURN_IF_ERROR(rows.DropRelation(rows.FindRelation(name)));
  }
  for (const RelationSchema& relation : changes.created()) {
    const auto& columns = relation.columns.columns();
    std::vector<std::string> key;
    for (const size_t column : relation.handle) {
      if (relation.declared_key) key.push_back(columns[column].name);
    }
    VARVE_RETURN_IF_ERROR(
        rows.CreateRelation(relation.name, {columns.begin(), columns.end()}, key).status());
  }
  std::vector<const RowChange*> of_files;  // last, when their tables are dropped
  for (const RowChange& change : changes.changes()) {
    if (change.relation->id == kDataFile || change.relation->id == kDeleteFile) {
      of_files.push_back(&change);
    } else {
      VARVE_RETURN_IF_ERROR(ApplyAsClient(change, &rows));
    }
  }
  for (const RowChange* change : of_files) {
    VARVE_ASSIGN_OR_RETURN(const bool is_ended, EndsInRange(*change, &rows));
    if (!is_ended) VARVE_RETURN_IF_ERROR(ApplyAsClient(*change, &rows));
  }
  VARVE_RETURN_IF_ERROR(rows.ExpandUnlessOnlyDropped());
  return rows.Commit().status();
}

}  // namespace varve::golden
