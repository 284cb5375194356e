#include "lake/differing_files.h"

#include <string>
#include <string_view>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/commit_view.h"
#include "catalog/upkeep/file_paths.h"
#include "catalog/upkeep/path_aliases.h"
#include "lake/step_switch.h"
#include "relations/inlined_names.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

// The columnar tier has all live rows, but may lack ended ones.
ReadView LatestViewOf(const TableState& state) {
  return {state.view.state(), state.view.last_snapshot()};
}

ScanOptions ScanOfTableFiles(const TableState& state) {
  return {.key_prefix = {Datum::Int64(state.table)}, .with_intervals = false};
}

absl::Status ForEachStoredFileRow(const TableState& state, RelationId relation,
                                  CommitView::KeyPrefix key, VersionSet versions,
                                  absl::FunctionRef<void(const VisitedRow&)> visit) {
  return CommitView(state.view.state())
      .ForEachRow(CommitView::Side::kBefore, relation, key, versions, [&](const VisitedRow& row) {
        visit(row);
        return absl::OkStatus();
      });
}

absl::Status AddLiveFilesAbove(const TableState& state, RelationId relation,
                               std::string_view column, int64_t bound, std::set<int64_t>* files) {
  const Datum constant = Datum::Int64(bound);
  ScanOptions options = ScanOfTableFiles(state);
  options.predicate =
      Predicate({Term{.column = *BuiltinRelationById(relation)->columns.Find(column),
                      .op = Comparison::kGreater,
                      .constants = Row(std::span(&constant, 1))}});
  return ForEachRow(LatestViewOf(state), relation, {"data_file_id"}, std::move(options),
                    [&](const RowReader& row) { files->insert(row.Int(0, -1)); });
}

// With all that have inlined deletes, which are few.
absl::Status AddFilesChangedLater(const TableState& state, int64_t first_new_file,
                                  std::set<int64_t>* files) {
  const SnapshotId snapshot = state.view.snapshot();
  for (const RelationId relation : kFileRelations) {
    for (const std::string_view column : {"begin_snapshot", "partial_max"}) {
      VARVE_RETURN_IF_ERROR(
          AddLiveFilesAbove(state, relation, column, static_cast<int64_t>(snapshot), files));
    }
    if (state.view.is_current()) continue;
    VARVE_RETURN_IF_ERROR(ForEachStoredFileRow(state, relation, {state.table}, VersionSet::kEnded,
                                               [&](const VisitedRow& row) {
                                                 if (row.end() > snapshot)
                                                   files->insert(row.Int("data_file_id"));
                                               }));
  }
  VARVE_RETURN_IF_ERROR(
      AddLiveFilesAbove(state, kDeleteFile, "delete_file_id", first_new_file - 1, files));
  const RelationRef inlined = state.view.relations().FindByName(InlinedDeleteName(state.table));
  if (inlined == nullptr || !inlined->begin_column.has_value()) return absl::OkStatus();
  return ForEachStoredFileRow(state, inlined->id, {}, VersionSet::kBoth,
                              [&](const VisitedRow& row) { files->insert(row.Key(0)); });
}

// Walks the live rows of both side by side.
absl::Status AddUnequalLiveFiles(const TableState& one, const TableState& other,
                                 RelationId relation, std::set<int64_t>* files) {
  const bool is_data = relation == kDataFile;
  const auto open = [&](const TableState& state) {
    return RowReader::Open(LatestViewOf(state), state.view.relations().FindById(relation),
                           {is_data ? "data_file_id" : "delete_file_id",
                            is_data ? "row_id_start" : "data_file_id", "path"},
                           ScanOfTableFiles(state));
  };
  VARVE_ASSIGN_OR_RETURN(RowReader a, open(one));
  VARVE_ASSIGN_OR_RETURN(RowReader b, open(other));
  while (a.valid() || b.valid()) {
    if (a.valid() && b.valid() && a.Int(0, -1) == b.Int(0, -1) && a.Int(1, -1) == b.Int(1, -1) &&
        a.Text(2) == b.Text(2)) {
      VARVE_RETURN_IF_ERROR(a.Next());
      VARVE_RETURN_IF_ERROR(b.Next());
      continue;
    }
    RowReader& lower = !b.valid() || (a.valid() && a.Int(0, -1) < b.Int(0, -1)) ? a : b;
    files->insert(lower.Int(is_data ? 0 : 1, -1));
    VARVE_RETURN_IF_ERROR(lower.Next());
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<FileChoice> FindDifferingFiles(const TableState& one, const TableState& other,
                                              int64_t first_new_file) {
  if (IsSwitchedOff("differing-files")) return std::nullopt;
  std::set<int64_t> files;
  for (const TableState* const state : {&one, &other}) {
    const CatalogState& stored = *state->view.state();
    if (stored.draft_reach.has_value() || !stored.range_ends.empty()) return std::nullopt;
    VARVE_RETURN_IF_ERROR(AddFilesChangedLater(*state, first_new_file, &files));
  }
  if (one.view.state() != other.view.state() || one.table != other.table) {
    for (const RelationId relation : kFileRelations)
      VARVE_RETURN_IF_ERROR(AddUnequalLiveFiles(one, other, relation, &files));
  }
  return files.contains(-1) ? std::nullopt : FileChoice(std::move(files));  // a row without an id
}

absl::Status AddNamesakes(const TableState& one, const TableState& other, FileChoice* files) {
  if (!files->has_value() || (*files)->empty()) return absl::OkStatus();
  absl::flat_hash_set<std::string> names;
  for (const TableState* const state : {&one, &other}) {
    for (const int64_t id : **files) {
      VARVE_RETURN_IF_ERROR(ForEachStoredFileRow(
          *state, kDataFile, {state->table, id}, VersionSet::kBoth,
          [&](const VisitedRow& row) { names.insert(std::string(FileNameOf(row.Text("path")))); }));
    }
  }
  const auto add = [&](int64_t id, std::string_view path) {
    if (names.contains(ToAbsl(FileNameOf(path)))) (*files)->insert(id);
  };
  VARVE_RETURN_IF_ERROR(ForEachRow(LatestViewOf(one), kDataFile, {"data_file_id", "path"},
                                   ScanOfTableFiles(one),
                                   [&](const RowReader& row) { add(row.Int(0), row.Text(1)); }));
  return ForEachStoredFileRow(one, kDataFile, {one.table}, VersionSet::kEnded,
                              [&](const VisitedRow& row) { add(row.Key(1), row.Text("path")); });
}

}  // namespace varve
