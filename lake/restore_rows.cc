#include <algorithm>
#include <cassert>
#include <utility>

#include "absl/container/btree_map.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/files/file_gate.h"
#include "lake/restore.h"
#include "relations/handle.h"

namespace varve {
namespace {

// Whether two rows say the same, whatever their intervals.
bool SameValues(const RelationSchema& relation, const Row& a, const Row& b) {
  for (size_t i = 0; i < a.size(); ++i) {
    if (i != relation.begin_column && i != relation.end_column && !(a[i] == b[i])) {
      return false;
    }
  }
  return true;
}

// A visible row. Clients of 1.0 leave the old name of a table that is altered and renamed in one
// transaction beside the new one: of several rows with a handle it is the newest.
struct VisibleRow {
  Row values;
  SnapshotId begin = 0;
  int rows = 0;  // visible ones with its handle
};
using RowsByHandle = absl::btree_map<std::string, VisibleRow>;

absl::StatusOr<RowsByHandle> ByHandle(const RelationSchema& relation,
                                      std::vector<VersionedRow> rows) {
  RowsByHandle by_handle;
  for (VersionedRow& row : rows) {
    std::string handle;
    VARVE_RETURN_IF_ERROR(AppendHandleOfRow(relation, row.values.values(), &handle));
    VisibleRow& found = by_handle[std::move(handle)];
    if (++found.rows == 1 || row.begin > found.begin) {
      found.values = std::move(row.values);
      found.begin = row.begin;
    }
  }
  return by_handle;
}

absl::Status EndAll(Transaction::State* state, const RelationRef& relation, const VisibleRow& row) {
  for (int i = 0; i < row.rows; ++i) {
    VARVE_RETURN_IF_ERROR(state->rows.End(relation, HandleValues(*relation, row.values)));
  }
  return absl::OkStatus();
}

// A row of the past as one that begins with the transaction.
Row AsNew(const RelationSchema& relation, Row row) {
  row.Set(*relation.begin_column, Datum());
  row.Set(*relation.end_column, Datum());
  return row;
}

}  // namespace

absl::StatusOr<RestorePoint> OpenRestorePoint(Transaction::State* state, SnapshotId snapshot) {
  const std::optional<ReadView>& tag = state->options.tag;
  assert(!tag.has_value() || tag->snapshot() == snapshot);
  absl::StatusOr<ReadView> held = state->catalog->At(snapshot);
  const bool is_of_tag = !held.ok() && tag.has_value() && state->options.row_merger != nullptr;
  if (is_of_tag) held = *tag;
  VARVE_RETURN_IF_ERROR(held.status());
  const ReadView& base = state->rows.base();
  if (snapshot > base.last_snapshot()) {
    return absl::FailedPreconditionError(
        StrCat("snapshot ", snapshot, " was committed after the transaction began at snapshot ",
               base.last_snapshot(), "; begin a new one"));
  }
  state->restored_from.push_back(*std::move(held));
  state->found_files = FileGate::OpenScope(*state->catalog);
  VARVE_ASSIGN_OR_RETURN(FileRevival revival, FileRevival::Open(state->catalog, &base, snapshot));
  return RestorePoint{.snapshot = snapshot,
                      .rows = TransactionRows(is_of_tag ? *tag : ReadView(base.state(), snapshot)),
                      .revival = std::move(revival),
                      .is_of_tag = is_of_tag};
}

absl::StatusOr<std::vector<VersionedRow>> RowsWhere(const TransactionRows& rows,
                                                    const RelationRef& relation,
                                                    std::span<const Datum> prefix,
                                                    const std::optional<NamedValue>& where) {
  std::vector<VersionedRow> found = {};
  VARVE_RETURN_IF_ERROR(
      rows.ForEach(relation, prefix, [&](const VersionedRow& row) -> absl::Status {
        if (!where.has_value() || ColumnOf(*relation, row.values, where->column) == where->value) {
          found.push_back(row);
        }
        return absl::OkStatus();
      }));
  return found;
}

absl::StatusOr<Restored> RestoreRows(Transaction::State* state, const RestorePoint& past,
                                     const RelationRef& relation, std::span<const Datum> prefix,
                                     const std::optional<NamedValue>& where,
                                     const std::function<void(Row*)>& change) {
  VARVE_ASSIGN_OR_RETURN(std::vector<VersionedRow> now_rows,
                         RowsWhere(state->rows, relation, prefix, where));
  VARVE_ASSIGN_OR_RETURN(const RowsByHandle now, ByHandle(*relation, std::move(now_rows)));
  std::vector<VersionedRow> then_rows;
  if (past.rows.relation(relation->id) != nullptr) {
    VARVE_ASSIGN_OR_RETURN(then_rows, RowsWhere(past.rows, relation, prefix, where));
  }
  VARVE_ASSIGN_OR_RETURN(RowsByHandle then, ByHandle(*relation, std::move(then_rows)));
  Restored restored;
  for (const auto& [handle, row] : now) {
    if (!then.contains(handle)) {
      VARVE_RETURN_IF_ERROR(EndAll(state, relation, row));
      restored.went = true;
    }
  }
  for (auto& [handle, row] : then) {
    if (change != nullptr) {
      change(&row.values);
    }
    const auto current = now.find(handle);
    if (current != now.end()) {
      if (current->second.rows == 1 && SameValues(*relation, row.values, current->second.values)) {
        continue;
      }
      VARVE_RETURN_IF_ERROR(EndAll(state, relation, current->second));
    }
    VARVE_RETURN_IF_ERROR(state->rows.Insert(relation, AsNew(*relation, std::move(row.values))));
    restored.came = true;
  }
  return restored;
}

}  // namespace varve
