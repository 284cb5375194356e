#include "iceberg/cached_table.h"

#include <algorithm>
#include <cassert>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/clock.h"
#include "base/status.h"
#include "catalog/catalog_state.h"
#include "catalog/change_feed.h"
#include "catalog/retained.h"
#include "relations/handle.h"
#include "relations/inlined_names.h"
#include "relations/row_reader.h"

namespace varve::iceberg {
namespace {

// The relations with the table's contents, each with the prefix of its rows.
absl::StatusOr<std::map<RelationId, std::string>> FindContentRows(const ReadView& view,
                                                                  int64_t table) {
  const std::vector<Datum> key = {Datum::Int64(table)};
  std::map<RelationId, std::string> prefixes;
  for (const RelationId id : {kDataFile, kDeleteFile, kInlinedDataTables}) {
    VARVE_RETURN_IF_ERROR(AppendHandlePrefix(*view.relations().FindById(id), key, &prefixes[id]));
  }
  const auto add_whole = [&](std::string_view name) {
    if (const RelationRef relation = view.relations().FindByName(name)) prefixes[relation->id] = "";
  };
  add_whole(InlinedDeleteName(table));
  VARVE_RETURN_IF_ERROR(ForEachRow(view, kInlinedDataTables, {"table_name"}, {.key_prefix = key},
                                   [&](const RowReader& row) { add_whole(row.Text(0)); }));
  return prefixes;
}

}  // namespace

bool CachedTable::has_lost_files() const {
  return std::ranges::any_of(files, [](const auto& file) { return file->is_gone; });
}

absl::StatusOr<bool> CachedTable::HoldsFor(const ReadView& view, int64_t table) const {
  const CatalogState& state = *view.state();
  assert(csn <= state.csn);
  const auto is_retained = [&](SnapshotId id) {
    return CheckReadable(state, id, absl::Now()).ok();
  };
  if (has_lost_files() || state.table_shapes_csn != table_shapes_csn ||
      !std::ranges::all_of(metadata.snapshots, is_retained)) {
    return false;
  }
  VARVE_ASSIGN_OR_RETURN(const auto prefixes, FindContentRows(view, table));
  for (const auto& rows : prefixes) {
    const auto is_of_table = [&](const ChangeRecord& record) {
      return record.handle.starts_with(rows.second);
    };
    VARVE_ASSIGN_OR_RETURN(const bool has_changed,
                           HasChangeSince(state, csn, rows.first, is_of_table));
    if (has_changed) return false;
  }
  return true;
}

}  // namespace varve::iceberg
