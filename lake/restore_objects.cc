// Restoring tables, views and macros.

#include <algorithm>
#include <cassert>
#include <optional>
#include <utility>
#include <vector>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_view.h"
#include "lake/columns.h"
#include "lake/files.h"
#include "lake/hidden_columns.h"
#include "lake/inlined_columns.h"
#include "lake/inlined_relations.h"
#include "lake/known_bounds.h"
#include "lake/layouts.h"
#include "lake/restore.h"
#include "lake/type_conversion.h"
#include "relations/ownership.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

// The object's own row, with its schema's present id. A table's files stay where they are, though
// that schema may have another directory.
absl::StatusOr<Restored> RestorePlace(Transaction::State* state, const RestorePoint& past,
                                      const LiveObject& then, int64_t schema_id) {
  const RelationRef& relation = state->relation(then.relation);
  NullableText path;
  if (then.relation == kTable && schema_id != then.schema_id) {
    VARVE_ASSIGN_OR_RETURN(const std::optional<LiveObject> from,
                           TryFindLive(past.rows, kSchema, then.schema_id));
    VARVE_ASSIGN_OR_RETURN(const LiveObject to, FindLive(*state, kSchema, schema_id));
    if (from.has_value()) {
      VARVE_ASSIGN_OR_RETURN(path, PathAfterMove(*state, then, *from, to));
    }
  }
  const Datum key[] = {Datum::Int64(then.id)};
  return RestoreRows(state, past, relation, key, std::nullopt, [&](Row* row) {
    SetColumn(*relation, {"schema_id", Datum::Int64(schema_id)}, row);
    if (path.has_value()) {
      SetColumn(*relation, {"path", Datum::Bytes(*path)}, row);
      SetColumn(*relation, {"path_is_relative", Datum::Bool(false)}, row);
    }
  });
}

// What the footprint says of an object that was, and now is, somewhere.
struct PlaceOperations {
  Operation create;
  Operation rename;
};

// Notes that the restored object got a name or a schema. `was_there`: before it was restored.
absl::Status NotePlace(Transaction::State* state, const LiveObject& then, bool was_there,
                       const PlaceOperations& operations) {
  VARVE_ASSIGN_OR_RETURN(const LiveObject object, FindLive(*state, then.relation, then.id));
  state->footprint.Add(ActionOn(object, was_there ? operations.rename : operations.create));
  return absl::OkStatus();
}

// A layout that the transaction itself made goes with its keys.
absl::Status EndOwnLayout(Transaction::State* state, RelationId relation, int64_t table_id) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<int64_t> id, LayoutOf(*state, relation, table_id));
  return id.has_value() && IsProvisional(*id) ? EndLayout(state, relation, table_id)
                                              : absl::OkStatus();
}

// Clients write the inlined rows of a table's history to files some day, with bounds of what is in
// them, and cannot read the table any more where these are no values of its column's type.
absl::Status CheckInlinedHistoryFits(const Transaction::State& state, const RestorePoint& past,
                                     const LiveObject& table, const TableColumn& was,
                                     const TableColumn& is) {
  const ReadView& base = state.rows.base();
  std::vector<std::pair<int64_t, RelationRef>> registered;
  VARVE_RETURN_IF_ERROR(
      ForEachRow(base, kInlinedDataTables, {"schema_version", "table_name"},
                 {.key_prefix = {Datum::Int64(table.id)}}, [&](const RowReader& row) {
                   registered.emplace_back(row.Int(0), base.relations().FindByName(row.Text(1)));
                 }));
  for (const auto& [schema_version, relation] : registered) {
    if (relation == nullptr) {
      continue;
    }
    VARVE_ASSIGN_OR_RETURN(const std::vector<InlinedColumn> columns,
                           ColumnsOfInlinedRows(base, table.id, schema_version, *relation));
    const auto inlined =
        std::find_if(columns.begin(), columns.end(),
                     [&](const InlinedColumn& column) { return column.column_id == is.id; });
    if (inlined == columns.end()) {
      continue;
    }
    const ColumnSchema& stored = relation->columns.column(inlined->position);
    bool fits = true;
    VARVE_RETURN_IF_ERROR(ForEachRow(
        base, relation, {stored.name}, {.rows = ScanRows::kAllVersions}, [&](const RowReader& row) {
          const Datum value[] = {row.value(0)};
          fits = fits && (value[0].is_null() ||
                          !BoundsOfInlined(value, stored.type, is.type).min_value.has_value() ||
                          BoundsOfInlined(value, stored.type, was.type).min_value.has_value());
        }));
    if (!fits) {
      return absl::FailedPreconditionError(
          StrCat(ObjectText(table), " cannot be restored to snapshot ", past.snapshot, ": column ",
                 QuoteSqlName(is.name), " was ", was.type,
                 " there, and inlined rows of its history have ", is.type,
                 " values that do not fit that type; flush them first in DuckDB: CALL "
                 "ducklake_flush_inlined_data"));
    }
  }
  return absl::OkStatus();
}

// Sets `is_retyped` if a column gets another type.
absl::StatusOr<Restored> RestoreColumns(Transaction::State* state, const RestorePoint& past,
                                        const LiveObject& then, bool* is_retyped) {
  VARVE_ASSIGN_OR_RETURN(const TableColumns before, TableColumns::Load(*state, then.id));
  const int64_t table_id = then.id;
  const Datum of_table[] = {Datum::Int64(table_id)};
  VARVE_ASSIGN_OR_RETURN(const Restored restored,
                         RestoreRows(state, past, state->relation(kColumn), of_table));
  if (restored.any()) {
    VARVE_ASSIGN_OR_RETURN(const TableColumns after, TableColumns::Load(*state, table_id));
    for (const TableColumn& column : after.all()) {
      const TableColumn* const old = before.Find(column.id);
      if (old != nullptr && old->type != column.type) {
        *is_retyped = true;
        VARVE_RETURN_IF_ERROR(CheckInlinedHistoryFits(*state, past, then, column, *old));
        if (ConversionBetween(old->type, column.type) != Conversion::kNarrowing) continue;
        state->inexact_restores.push_back(StrCat(
            "column ", QuoteSqlName(column.name), " of ", ObjectText(then), " is ", column.type,
            " again; table_changes fails on ", old->type, " values that do not fit"));
      }
    }
  }
  return restored;
}

absl::Status EndEveryInlinedRow(Transaction::State* state,
                                const std::vector<RelationRef>& relations) {
  for (const RelationRef& relation : relations) {
    VARVE_ASSIGN_OR_RETURN(const std::vector<VersionedRow> rows, state->rows.Rows(relation, {}));
    for (const VersionedRow& row : rows) {
      VARVE_RETURN_IF_ERROR(state->rows.End(relation, HandleValues(*relation, row.values)));
    }
  }
  return absl::OkStatus();
}

// A drop ends a table's files but not its inlined rows. Readers of changes would miss their return,
// so they end where the table did. No snapshot since has shown them.
absl::Status EndInlinedRowsAtDrop(Transaction::State* state, int64_t table_id,
                                  const std::vector<RelationRef>& relations) {
  const Datum id[] = {Datum::Int64(table_id)};
  VARVE_ASSIGN_OR_RETURN(const std::vector<VersionedRow> versions,
                         state->rows.base().Versions(*state->relation(kTable), id));
  if (versions.empty()) return absl::OkStatus();  // only a tag has it
  const SnapshotId dropped = std::ranges::max(versions, {}, &VersionedRow::end).end;
  assert(!IsCurrent(dropped));
  for (const RelationRef& relation : relations) {
    VARVE_ASSIGN_OR_RETURN(std::vector<VersionedRow> rows, state->rows.Rows(relation, {}));
    for (VersionedRow& row : rows) {
      if (row.begin >= dropped) {  // written by the transaction that dropped it
        VARVE_RETURN_IF_ERROR(state->rows.End(relation, HandleValues(*relation, row.values)));
        continue;
      }
      VARVE_RETURN_IF_ERROR(
          state->rows.Erase(relation, HandleValues(*relation, row.values), row.begin));
      row.values.Set(*relation->end_column, Datum::Int64(static_cast<int64_t>(dropped)));
      VARVE_RETURN_IF_ERROR(state->rows.Insert(relation, std::move(row.values)));
    }
  }
  return absl::OkStatus();
}

// Returns whether an inlined table came back: DuckDB drops all but the newest after a flush.
absl::StatusOr<bool> RestoreFlushedRows(Transaction::State* state, int64_t table_id,
                                        const std::vector<RowsOfRelation>& flushed) {
  bool has_new_relation = false;
  for (const auto& [erased, rows] : flushed) {
    RelationRef relation = state->rows.FindRelation(erased->name);
    if (relation == nullptr) {
      VARVE_ASSIGN_OR_RETURN(relation, RecreateInlinedRelation(state, *erased));
      has_new_relation = true;
    }
    state->inlined_relations.try_emplace(relation->id, InlinedRelation{.table_id = table_id});
    for (Row row : rows) {
      row.Set(*relation->begin_column, Datum());
      row.Set(*relation->end_column, Datum());
      VARVE_RETURN_IF_ERROR(state->rows.Insert(relation, std::move(row)));
    }
  }
  return has_new_relation;
}

// Without a row merger. Sets `has_new_relation` as RestoreFlushedRows does.
absl::StatusOr<RestoredContents> RestoreOldFiles(Transaction::State* state,
                                                 const RestorePoint& past, const LiveObject& then,
                                                 bool* has_new_relation) {
  VARVE_ASSIGN_OR_RETURN(const RestoredFiles files, RestoreFiles(state, past, then));
  if (files.renews_table) {
    VARVE_ASSIGN_OR_RETURN(const std::vector<RelationRef> relations,
                           InlinedRelationsOf(*state, then.id));
    VARVE_RETURN_IF_ERROR(EndEveryInlinedRow(state, relations));
  }
  VARVE_ASSIGN_OR_RETURN(Restored inlined, RestoreInlinedRows(state, past, then.id));
  VARVE_ASSIGN_OR_RETURN(*has_new_relation, RestoreFlushedRows(state, then.id, files.flushed_rows));
  inlined.came |= !files.flushed_rows.empty();
  return RestoredContents{.files = files, .inlined = inlined};
}

// The files of a tag have the ids of dropped columns inside, which must not be given out again, and
// the earlier types of others.
absl::Status RestoreFormerColumns(Transaction::State* state, const RestorePoint& past,
                                  int64_t table) {
  const RelationRef& relation = state->relation(kColumn);
  const auto restore = [&](const VisitedRow& version) -> absl::Status {
    Row row(version.values());
    VARVE_ASSIGN_OR_RETURN(const auto shown, past.rows.Get(relation, HandleValues(*relation, row)));
    if (shown.has_value()) {
      row.Set(*relation->end_column, Datum::Int64(static_cast<int64_t>(version.begin())));
      SetColumn(*relation, {"column_name", ColumnOf(*relation, shown->values, "column_name")},
                &row);
    }
    return state->rows.Insert(relation, std::move(row));
  };
  return CommitView(past.rows.base().state())
      .ForEachRow(CommitView::Side::kBefore, kColumn, {table}, VersionSet::kEnded, restore);
}

// Rows without an end of their own are erased when the last snapshot that shows them expires.
absl::Status RestoreExpiredDetails(Transaction::State* state, const RestorePoint& past,
                                   const LiveObject& then) {
  if (!past.is_of_tag) return absl::OkStatus();
  const Datum id = Datum::Int64(then.id);
  VARVE_ASSIGN_OR_RETURN(const auto versions,
                         state->rows.base().Versions(*state->relation(then.relation), {&id, 1}));
  std::vector<RelationId> details = {kPartitionColumn, kSortExpression, kMacroImpl,
                                     kMacroParameters};
  if (versions.empty() && then.relation == kTable) {
    details.insert(details.end(), {kTableStats, kMetadata});
    VARVE_RETURN_IF_ERROR(RestoreFormerColumns(state, past, then.id));
    // Attached clients remember that it has had inlined deletes.
    VARVE_RETURN_IF_ERROR(RelationForInlinedDeletes(state, then.id).status());
  }
  for (const RelationId detail : details) {
    const RelationRef& relation = state->relation(detail);
    VARVE_ASSIGN_OR_RETURN(
        std::vector<VersionedRow> rows,
        RowsWhere(past.rows, relation, {}, NamedValue{OwnershipOf(detail).column, id}));
    for (VersionedRow& row : rows) {
      VARVE_ASSIGN_OR_RETURN(const auto stored,
                             state->rows.Get(relation, HandleValues(*relation, row.values)));
      if (!stored.has_value())
        VARVE_RETURN_IF_ERROR(state->rows.Put(relation, std::move(row.values)));
    }
  }
  return absl::OkStatus();
}

// What hides a column that returns (lake/hidden_columns.h). Its rows must begin anew.
struct HidingRows {
  std::set<int64_t> files;
  std::map<std::string, std::set<SnapshotId>> inlined;
};

absl::StatusOr<HidingRows> FindHidingRows(const ReadView& now, const ReadView& then,
                                          int64_t table) {
  constexpr auto kStored = CommitView::Side::kBefore;
  const CommitView present(now.state());
  const CommitView past(then.state());
  VARVE_ASSIGN_OR_RETURN(const auto columns, HiddenColumns::Read(&present, kStored, table));
  VARVE_ASSIGN_OR_RETURN(const auto restored, HiddenColumns::Read(&past, kStored, table));
  const std::set<int64_t> shown = columns.ShownAt(now.snapshot());
  HidingRows hiding;
  if (shown.empty()) return hiding;  // all rows return with the table
  std::set<int64_t> returning = restored.ShownAt(then.snapshot());
  for (const int64_t column : shown) returning.erase(column);
  VARVE_ASSIGN_OR_RETURN(hiding.files, columns.FindLiveFilesHiding(returning));
  VARVE_ASSIGN_OR_RETURN(hiding.inlined, columns.FindInlinedRowsHiding(returning));
  return hiding;
}

// Those of them that the restore has left.
absl::Status RenewInlinedRows(Transaction::State* state, int64_t table, const HidingRows& hiding,
                              Restored* inlined) {
  for (const auto& [name, begins] : hiding.inlined) {
    const RelationRef relation = state->rows.FindRelation(name);
    if (relation == nullptr) continue;
    state->inlined_relations.try_emplace(relation->id, InlinedRelation{.table_id = table});
    VARVE_ASSIGN_OR_RETURN(std::vector<VersionedRow> rows, state->rows.Rows(relation, {}));
    for (VersionedRow& row : rows) {
      if (!begins.contains(row.begin)) continue;
      VARVE_RETURN_IF_ERROR(state->rows.End(relation, HandleValues(*relation, row.values)));
      row.values.Set(*relation->begin_column, Datum());
      VARVE_RETURN_IF_ERROR(state->rows.Insert(relation, std::move(row.values)));
      inlined->came = inlined->went = true;
    }
  }
  return absl::OkStatus();
}

absl::Status RestoreTable(Transaction::State* state, const RestorePoint& past,
                          const LiveObject& then, int64_t schema_id) {
  if (state->dropped_tables.contains(then.id)) {
    return absl::FailedPreconditionError(
        StrCat(ObjectText(then),
               " has been dropped in this transaction; commit before restoring "
               "it, or begin a new one"));
  }
  const Datum id[] = {Datum::Int64(then.id)};
  const NamedValue of_table = {"table_id", id[0]};
  VARVE_ASSIGN_OR_RETURN(const std::optional<LiveObject> now,
                         TryFindLive(state->rows, kTable, then.id));
  VARVE_ASSIGN_OR_RETURN(const Restored place, RestorePlace(state, past, then, schema_id));
  // What decides how rows lie in files, and what does not.
  bool is_retyped = false;
  VARVE_ASSIGN_OR_RETURN(Restored schema, RestoreColumns(state, past, then, &is_retyped));
  Restored remarks;
  for (const RelationId relation : {kPartitionInfo, kSortInfo}) {
    VARVE_RETURN_IF_ERROR(EndOwnLayout(state, relation, then.id));
    VARVE_ASSIGN_OR_RETURN(const Restored layout,
                           RestoreRows(state, past, state->relation(relation), {}, of_table));
    (relation == kPartitionInfo ? schema : remarks).Add(layout);
  }
  for (const RelationId relation : {kTag, kColumnTag}) {
    VARVE_ASSIGN_OR_RETURN(const Restored tags,
                           RestoreRows(state, past, state->relation(relation), id));
    remarks.Add(tags);
  }
  VARVE_RETURN_IF_ERROR(RestoreExpiredDetails(state, past, then));
  if (!now.has_value()) {
    VARVE_ASSIGN_OR_RETURN(const std::vector<RelationRef> relations,
                           InlinedRelationsOf(*state, then.id));
    VARVE_RETURN_IF_ERROR(EndInlinedRowsAtDrop(state, then.id, relations));
  }
  VARVE_ASSIGN_OR_RETURN(const HidingRows hiding,
                         FindHidingRows(state->rows.base(), past.rows.base(), then.id));
  VARVE_ASSIGN_OR_RETURN(std::optional<RestoredContents> contents,
                         RestoreByRows(state, past, then, is_retyped, hiding.files));
  bool has_new_relation = false;
  if (!contents.has_value()) {
    VARVE_ASSIGN_OR_RETURN(contents, RestoreOldFiles(state, past, then, &has_new_relation));
  }
  VARVE_RETURN_IF_ERROR(RenewInlinedRows(state, then.id, hiding, &contents->inlined));
  schema.came |= has_new_relation;  // clients cache the list by schema version
  if (place.any()) {
    VARVE_RETURN_IF_ERROR(
        NotePlace(state, then, now.has_value(),
                  {.create = Operation::kCreateTable, .rename = Operation::kRenameTable}));
  }
  if (place.any() || schema.any()) {
    state->altered_tables.insert(then.id);
  }
  if (now.has_value() && (schema.any() || remarks.any())) {
    state->footprint.Add(ActionOn(then, Operation::kAlterTable));
  }
  if (now.has_value() && (place.any() || schema.any() || remarks.any() || contents->files.any() ||
                          contents->inlined.any())) {
    return NoteRestoredContents(state, then, *contents);
  }
  return absl::OkStatus();
}

absl::Status RestoreView(Transaction::State* state, const RestorePoint& past,
                         const LiveObject& then, int64_t schema_id) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<LiveObject> now,
                         TryFindLive(state->rows, kView, then.id));
  VARVE_ASSIGN_OR_RETURN(const Restored place, RestorePlace(state, past, then, schema_id));
  const Datum id[] = {Datum::Int64(then.id)};
  VARVE_ASSIGN_OR_RETURN(Restored tags, RestoreRows(state, past, state->relation(kTag), id));
  VARVE_ASSIGN_OR_RETURN(const Restored column_tags,
                         RestoreRows(state, past, state->relation(kViewColumnTag), id));
  tags.Add(column_tags);
  if (place.any()) {
    VARVE_RETURN_IF_ERROR(RenewViewColumnTags(state, then.id));
    VARVE_RETURN_IF_ERROR(
        NotePlace(state, then, now.has_value(),
                  {.create = Operation::kCreateView, .rename = Operation::kRenameView}));
  }
  if (now.has_value() && tags.any()) {
    state->footprint.Add(ActionOn(then, Operation::kAlterView));
  }
  return absl::OkStatus();
}

// Implementations and parameters are there while the macro is.
absl::Status RestoreMacro(Transaction::State* state, const RestorePoint& past,
                          const LiveObject& then, int64_t schema_id) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<LiveObject> now,
                         TryFindLive(state->rows, kMacro, then.id));
  VARVE_ASSIGN_OR_RETURN(const Restored place, RestorePlace(state, past, then, schema_id));
  if (!place.any()) {
    return absl::OkStatus();
  }
  VARVE_RETURN_IF_ERROR(RestoreExpiredDetails(state, past, then));
  const RelationRef& implementations = state->relation(kMacroImpl);
  const Datum id[] = {Datum::Int64(then.id)};
  VARVE_ASSIGN_OR_RETURN(const std::vector<VersionedRow> rows, past.rows.Rows(implementations, id));
  const bool is_table_macro =
      !rows.empty() && TextOf(*implementations, rows.front().values, "type") == "table";
  const Operation create =
      is_table_macro ? Operation::kCreateTableMacro : Operation::kCreateScalarMacro;
  return NotePlace(state, then, now.has_value(), {.create = create, .rename = create});
}

}  // namespace

absl::StatusOr<Restored> RestoreInlinedRows(Transaction::State* state, const RestorePoint& past,
                                            int64_t table_id) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<RelationRef> relations,
                         InlinedRelationsOf(*state, table_id));
  Restored restored;
  for (const RelationRef& relation : relations) {
    VARVE_ASSIGN_OR_RETURN(const Restored rows, RestoreRows(state, past, relation, {}));
    restored.Add(rows);
    state->inlined_relations.try_emplace(relation->id, InlinedRelation{.table_id = table_id});
  }
  return restored;
}

absl::Status NoteRestoredContents(Transaction::State* state, const LiveObject& table,
                                  const RestoredContents& contents) {
  VARVE_ASSIGN_OR_RETURN(const std::vector<RelationRef> relations,
                         InlinedRelationsOf(*state, table.id));
  const auto note = [&](Operation operation) {
    Action action = ActionOn(table, operation);
    action.all_files = true;
    state->footprint.Add(std::move(action));
  };
  note(Operation::kDelete);
  if (contents.files.came) note(Operation::kInsert);
  if (!relations.empty() || state->rows.FindRelation(InlinedDeleteName(table.id)) != nullptr) {
    note(Operation::kInlinedDelete);
  }
  if (contents.inlined.came) note(Operation::kInlinedInsert);
  return absl::OkStatus();
}

absl::Status RestoreObject(Transaction::State* state, const RestorePoint& past,
                           const LiveObject& then, int64_t schema_id) {
  switch (then.relation) {
    case kTable: return RestoreTable(state, past, then, schema_id);
    case kView: return RestoreView(state, past, then, schema_id);
    default: return RestoreMacro(state, past, then, schema_id);
  }
}

absl::Status CheckRestoredName(const Transaction::State& state, RelationId relation, int64_t id) {
  VARVE_ASSIGN_OR_RETURN(const LiveObject object, FindLive(state, relation, id));
  VARVE_ASSIGN_OR_RETURN(const NameSpace space, SpaceOf(state, {relation, id}));
  const absl::Status free = ExpectFree(state, space, ActionOn(object, Operation::kCreateTable),
                                       NameIndex::Object{.relation = relation, .id = id});
  return free.ok()
             ? free
             : absl::Status(free.code(), ToAbsl(StrCat(ObjectText(object),
                                                       " cannot be restored: ", MessageOf(free),
                                                       "; rename or drop that first")));
}

}  // namespace varve
