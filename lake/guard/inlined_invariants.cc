// Inlined rows, inlined deletes, and the list of inlined tables.
#include <algorithm>
#include <limits>
#include <optional>
#include <string>

#include "base/strings.h"
#include "lake/codec/inlined_value.h"
#include "lake/guard/invariant_parts.h"
#include "lake/inlined_shape.h"
#include "relations/inlined_names.h"

namespace varve {
namespace {

void InspectListing(LakeSide* lake, const VisitedRow& listing) {
  if (lake->relations().FindByName(listing.Text("table_name")) == nullptr) {
    lake->Report(Rule::kInlinedTableMissing,
                 StrCat(RowLabel(listing), " names an inlined table that does not exist"));
  }
}

bool IsListedInlinedTable(LakeSide* lake, int64_t table, std::string_view name) {
  return lake->Any(kInlinedDataTables, {table}, [&](const VisitedRow& listing) {
    return EqualsIgnoreCase(listing.Text("table_name"), name);
  });
}

// Older inlined tables may have other columns under the same names.
bool IsNewestInlinedTable(LakeSide* lake, int64_t table, const RelationSchema& relation) {
  const std::optional<InlinedName> name = ParseInlinedName(relation.name);
  return name.has_value() && lake->LastSchemaVersionOf(table) <= name->schema_version;
}

// Only a lake from PostgreSQL or an earlier release has no inlined table for its current columns.
void RequireCurrentShape(InvariantCheck* check, int64_t table, const RelationSchema& relation) {
  if (IsNewestInlinedTable(&check->after(), table, relation) ||
      !check->IsFirstVisit(relation.id, table)) {
    return;
  }
  const int64_t version = *ParseInlinedName(relation.name)->schema_version;
  // A writer that passes over a newer one has chosen these columns.
  if (check->after().Any(kInlinedDataTables, {table},
                         [&](const VisitedRow& listing) { return listing.Key(1) > version; })) {
    return;
  }
  const InlinedShape shape = check->after().InlinedShapeOf(table, version);
  if (shape.made_for.empty() || shape.TakesInserts()) return;
  // No newer one can exist, and rows of the current columns would not fit: these are a branch's.
  const auto width = [](const std::vector<ShapeColumn>& columns) {
    return std::ranges::count_if(columns, [](const ShapeColumn& one) { return one.parent < 0; });
  };
  if (std::ranges::any_of(shape.current, &ShapeColumn::prevents_inlining) &&
      width(shape.current) > width(shape.made_for))
    return;
  check->Refuse({.rule = InfoOf(Rule::kInlinedColumnsDiffer).name,
                 .what = StrCat("the new rows would be misread, because ", relation.name,
                                " was made for earlier columns of table ", table,
                                "; to replace it, rename a column and rename it back")});
}

void OnInlinedRowErased(InvariantCheck* check, int64_t table, const VisitedRow& row) {
  LakeSide& after = check->after();
  if (ReplacesRowsOf(check, table) ||
      !after.IsShownInside(LifetimeOf(row), after.TableLifetimes(table)) ||
      !IsListedInlinedTable(&check->before(), table, row.relation().name)) {
    return;
  }
  bool remains = false;
  after.ForEachWithKeyOf(row, [&](const VisitedRow& other) {
    remains = remains || LifetimesOverlap(LifetimeOf(row), LifetimeOf(other));
  });
  if (!remains || !IsListedInlinedTable(&after, table, row.relation().name)) {
    check->RefuseErasure(row, [&](LakeSide* lake, const VisitedRow& erased) {
      InspectKey(lake, erased);
      InspectInlinedRowId(lake, table, erased);
    });
  }
}

}  // namespace

void OnInlinedListing(InvariantCheck* check, const ChangedRow& change) {
  if (change.after != nullptr) check->Require(*change.after, InspectListing);
  if (change.before == nullptr) return;
  const int64_t table = change.before->Key(0);
  const RelationRef rows =
      check->before().relations().FindByName(change.before->Text("table_name"));
  if (rows != nullptr && rows->dynamic && rows->end_column.has_value() &&
      !IsListedInlinedTable(&check->after(), table, rows->name)) {
    check->before().ForEach(rows->id, {},
                            [&](const VisitedRow& row) { OnInlinedRowErased(check, table, row); });
  }
}

void OnInlinedTableGone(InvariantCheck* check, const RelationSchema& relation) {
  const InlinedName name = *ParseInlinedName(relation.name);
  check->after().ForEach(kInlinedDataTables, {name.table_id}, [&](const VisitedRow& listing) {
    check->Require(listing, InspectListing);
  });
  check->before().ForEach(relation.id, {}, [&](const VisitedRow& row) {
    (name.has_deletes() ? OnInlinedDelete : OnInlinedRow)(check, name.table_id, {.before = &row});
  });
}

void InspectInlinedRowId(LakeSide* lake, int64_t table, const VisitedRow& row) {
  InspectRowIds(lake, row, table,
                std::min(row.Key(0), std::numeric_limits<int64_t>::max() - 1) + 1);
}

void InspectInlinedBounds(LakeSide* lake, int64_t table, const VisitedRow& row) {
  const RelationSchema& relation = row.relation();
  if (!row.is_live() || !IsNewestInlinedTable(lake, table, relation)) return;
  for (const auto& [id, column] : lake->Columns(table)) {
    if (!column.is_live || column.is_field || column.has_fields) continue;
    const std::optional<size_t> position = relation.columns.Find(column.live_name);
    if (!position.has_value() || !relation.in_payload[*position]) continue;
    const Datum& value = row.Value(*position);
    std::optional<std::string> text;
    if (!value.is_null()) text = TextOfInlined(relation.columns.column(*position).type, value);
    if (ExceedsTableBounds(column, {.min = text, .max = text}, value.is_null())) {
      lake->Report(Rule::kTableBoundsTooNarrow,
                   StrCat("column ", id, " of ", RowLabel(row),
                          " lies outside ducklake_table_column_stats"));
    }
  }
}

void RequireOfInlinedRows(InvariantCheck* check, int64_t table,
                          InvariantCheck::RowInvariant invariant) {
  LakeSide& lake = check->after();
  lake.ForEach(kInlinedDataTables, {table}, [&](const VisitedRow& listing) {
    const RelationRef rows = lake.relations().FindByName(listing.Text("table_name"));
    if (rows == nullptr || !ParseInlinedName(rows->name) || !rows->end_column.has_value()) return;
    lake.ForEach(rows->id, {}, [&](const VisitedRow& row) { check->Require(row, invariant); });
  });
}

void OnInlinedRow(InvariantCheck* check, int64_t table, const ChangedRow& change) {
  if (check->is_done() || change.only_ends()) return;
  if (change.after == nullptr) {
    OnInlinedRowErased(check, table, *change.before);
    return;
  }
  if (check->after().IsNew(change.after->begin()) && !check->ChangesColumnsOf(table)) {
    RequireCurrentShape(check, table, change.after->relation());
  }
  check->Require(*change.after, [&](LakeSide* lake, const VisitedRow& row) {
    InspectInlinedRowId(lake, table, row);
    // Rows that get a new column's default are not in its statistics.
    if (!check->ChangesColumnsOf(table)) InspectInlinedBounds(lake, table, row);
  });
}

void OnInlinedDelete(InvariantCheck* check, int64_t table, const ChangedRow& change) {
  if (check->is_done()) return;
  const int64_t data_file = change.row().Key(0);
  LakeSide& after = check->after();
  if (change.after != nullptr) {
    if (after.IsNew(change.after->begin())) RequireLiveFile(check, table, data_file);
    return;
  }
  // A flush has put it into a delete file, or a compaction has left the row out.
  if (DeleteFilesCover(&after, table, data_file, LifetimeOf(*change.before)) ||
      !after.IsShownInside(LifetimeOf(*change.before),
                           after.Lifetimes(kDataFile, {table, data_file}))) {
    return;
  }
  bool remains = false;
  after.ForEachWithKeyOf(*change.before, [&](const VisitedRow&) { remains = true; });
  if (!remains) check->RefuseErasure(*change.before, InspectValues);
}

}  // namespace varve
