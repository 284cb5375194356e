#include "iceberg/table_changes.h"

#include <array>
#include <cassert>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "catalog/change_feed.h"
#include "relations/handle.h"
#include "relations/inlined_names.h"
#include "relations/row_reader.h"

namespace varve::iceberg {

absl::StatusOr<TableChanges> FindTableChanges(const ReadView& view, int64_t table, Csn since,
                                              int64_t first_new_file) {
  const CatalogState& state = *view.state();
  assert(since <= state.csn);
  const std::array key = {Datum::Int64(table), Datum::Int64(first_new_file)};
  std::string of_table;  // in each relation whose key begins with it
  VARVE_RETURN_IF_ERROR(
      AppendHandlePrefix(*BuiltinRelationById(kDataFile), std::span(key).first(1), &of_table));
  std::string first_new;
  VARVE_RETURN_IF_ERROR(AppendHandlePrefix(*BuiltinRelationById(kDataFile), key, &first_new));

  struct Rows {
    RelationId relation = 0;
    std::string prefix;
    TableChanges changes = TableChanges::kNone;
    std::string end = {};  // of the handles; empty: none
  };
  std::vector<Rows> watched = {{kDataFile, of_table, TableChanges::kAny, first_new},
                               {kDeleteFile, of_table, TableChanges::kAny}};
  if (const RelationRef deletes = view.relations().FindByName(InlinedDeleteName(table))) {
    watched.push_back({deletes->id, "", TableChanges::kAny});
  }
  watched.push_back({kDataFile, of_table, TableChanges::kNewFiles});
  watched.push_back({kInlinedDataTables, of_table, TableChanges::kNewFiles});
  VARVE_RETURN_IF_ERROR(ForEachRow(view, kInlinedDataTables, {"table_name"},
                                   {.key_prefix = {key[0]}}, [&](const RowReader& row) {
                                     if (const RelationRef rows =
                                             view.relations().FindByName(row.Text(0)))
                                       watched.push_back({rows->id, "", TableChanges::kNewFiles});
                                   }));
  for (const Rows& rows : watched) {
    const auto matches = [&](const ChangeRecord& record) {
      return record.handle.starts_with(rows.prefix) &&
             (rows.end.empty() || record.handle < rows.end);
    };
    VARVE_ASSIGN_OR_RETURN(const bool has_changed,
                           HasChangeSince(state, since, rows.relation, matches));
    if (has_changed) return rows.changes;
  }
  return state.table_shapes_csn > since ? TableChanges::kNewFiles : TableChanges::kNone;
}

absl::StatusOr<bool> HasCorrectedStatistics(const ReadView& view, int64_t table, Csn since,
                                            int64_t first_new_file) {
  if (since > view.csn()) return true;
  DecodedHandle row;
  return HasChangeSince(*view.state(), since, kFileColumnStats, [&](const ChangeRecord& record) {
    if (record.kind == ChangeKind::kErase) return false;
    if (!DecodeHandle(*BuiltinRelationById(kFileColumnStats), record.handle, &row).ok())
      return true;
    return row.key[0] == Datum::Int64(table) && !row.key[2].is_null() &&
           row.key[2].int64_value() < first_new_file;
  });
}

}  // namespace varve::iceberg
