#include "sql/transaction/listable_deletes.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/changes_made.h"
#include "catalog/commit_view.h"
#include "catalog/retained.h"
#include "lake/restore_marker.h"
#include "lake/statistics/inlined_values.h"
#include "relations/inlined_names.h"
#include "relations/row_reader.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// A closed range of integers. A side on which nothing limits it is nullopt.
struct IntegerBounds {
  std::optional<int64_t> least;
  std::optional<int64_t> greatest;

  void RaiseTo(int64_t value) { least = std::max(least.value_or(value), value); }
  void LowerTo(int64_t value) { greatest = std::min(greatest.value_or(value), value); }
  bool IsFiniteAndNotEmpty() const { return least && greatest && *least <= *greatest; }
};

// Returns the values of an integer column that the terms allow, however they are spelled.
IntegerBounds BoundsOfColumn(std::span<const Term> terms, size_t column) {
  IntegerBounds bounds;
  for (const Term& term : terms) {
    if (term.column != column) continue;
    std::vector<int64_t> values;
    for (const Datum& constant : term.constants.values()) {
      if (!constant.is_null()) values.push_back(constant.int64_value());
    }
    if (values.empty()) continue;
    const auto [least, greatest] = std::ranges::minmax(values);
    switch (term.op) {
      case Comparison::kEqual:
      case Comparison::kIn:
        bounds.RaiseTo(least);
        bounds.LowerTo(greatest);
        break;
      case Comparison::kGreaterOrEqual: bounds.RaiseTo(least); break;
      case Comparison::kGreater: bounds.RaiseTo(least == INT64_MAX ? least : least + 1); break;
      case Comparison::kLessOrEqual: bounds.LowerTo(least); break;
      case Comparison::kLess: bounds.LowerTo(least == INT64_MIN ? least : least - 1); break;
      case Comparison::kNotEqual:
      case Comparison::kIsNull:
      case Comparison::kIsNotNull: break;
    }
  }
  return bounds;
}

absl::StatusOr<bool> DeletesFrom(const ReadView& view, int64_t table, int64_t snapshot) {
  const auto is_delete = [&](const Action& action) {
    return action.id == table && (action.operation == Operation::kDelete ||
                                  action.operation == Operation::kInlinedDelete);
  };
  return CommitView(view.state())
      .AnyRow(CommitView::Side::kBefore, kSnapshotChanges, {snapshot}, VersionSet::kLive,
              [&](const VisitedRow& row) {
                const auto actions = ParseChangesMade(row.Text("changes_made"));
                return actions.ok() && std::ranges::any_of(*actions, is_delete);
              });
}

// A lease stands at the last snapshot that its holder has read, and a range may begin there.
bool IsCursor(const CatalogState& state, SnapshotId snapshot, absl::Time now) {
  return std::ranges::any_of(*state.pins, [&](const auto& named) {
    const Pin& pin = named.second;
    return pin.snapshot == snapshot && pin.expires.has_value() && !IsExpired(pin, now);
  });
}

absl::Status CheckNoneHaveExpired(const ReadView& view, int64_t table, int64_t first) {
  if (first <= 0) return absl::OkStatus();
  const CatalogState& state = *view.state();
  const auto snapshot = static_cast<SnapshotId>(first);
  const absl::Time now = absl::Now();
  VARVE_ASSIGN_OR_RETURN(const bool has_previous, SnapshotExists(state, snapshot - 1));
  if ((has_previous && IsRetained(state, snapshot - 1, now)) || IsCursor(state, snapshot, now)) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const bool deletes, DeletesFrom(view, table, first));
  if (!deletes) return absl::OkStatus();
  return MakeError(
      sqlstate::kObjectNotInPrerequisiteState,
      StrCat("the rows that snapshot ", first, " has deleted have expired with snapshot ",
             first - 1, ": read the table at snapshot ", first, ", and its changes from ",
             first + 1));
}

// `what` is what the snapshot has done.
absl::Status RefuseDuckDb15(SnapshotId snapshot, std::string_view what) {
  return MakeError(sqlstate::kObjectNotInPrerequisiteState,
                   StrCat("snapshot ", snapshot, " has ", what,
                          ", which DuckDB 1.5 would list wrongly: use DuckDB 2.0, or read the "
                          "table at snapshot ",
                          snapshot, ", and its changes from ", snapshot + 1));
}

absl::Status CheckEndsAreListable(const ReadView& view, int64_t table, int64_t first,
                                  int64_t last) {
  const RelationRef inlined = view.relations().FindByName(InlinedDeleteName(table));
  if (inlined == nullptr || !IsInlinedDeletesRelation(*inlined)) return absl::OkStatus();
  const CommitView lake(view.state());
  const auto check = [&](const VisitedRow& file) -> absl::Status {
    if (std::cmp_less(file.end(), first) || std::cmp_greater(file.end(), last))
      return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(const bool has_inlined_deletes,
                           lake.AnyRow(CommitView::Side::kBefore, inlined->id, {file.Key(1)},
                                       VersionSet::kLive, [](const VisitedRow&) { return true; }));
    return has_inlined_deletes ? RefuseDuckDb15(file.end(), "ended a file with inlined deletes")
                               : absl::OkStatus();
  };
  return lake.ForEachRow(CommitView::Side::kBefore, kDataFile, {table}, VersionSet::kEnded, check);
}

absl::Status CheckFilesChangeOnce(const ReadView& view, int64_t table, int64_t first,
                                  int64_t last) {
  const CommitView lake(view.state());
  const auto is_in_range = [&](SnapshotId snapshot) {
    return std::cmp_greater_equal(snapshot, first) && std::cmp_less_equal(snapshot, last);
  };
  const auto check = [&](const VisitedRow& deletes) {
    const SnapshotId earliest = deletes.begin();
    const SnapshotId latest = deletes.Value("partial_max").is_null()
                                  ? earliest
                                  : static_cast<SnapshotId>(deletes.Int("partial_max"));
    if (!is_in_range(earliest) && !is_in_range(latest)) return absl::OkStatus();
    return lake.ForEachRow(
        CommitView::Side::kBefore, kDataFile, {table, deletes.Int("data_file_id")},
        VersionSet::kBoth, [&](const VisitedRow& file) {
          // A merged file begins with the first of its rows, which need not be a deleted one.
          if (file.begin() == earliest && is_in_range(earliest) &&
              file.Value("partial_max").is_null()) {
            return RefuseDuckDb15(earliest, "changed or deleted rows that it has itself written");
          }
          return file.end() == latest && is_in_range(latest)
                     ? RefuseDuckDb15(latest, "emptied a file in several steps")
                     : absl::OkStatus();
        });
  };
  return lake.ForEachRow(CommitView::Side::kBefore, kDeleteFile, {table}, VersionSet::kBoth, check);
}

absl::Status CheckRestoresAreListable(const ReadView& view, int64_t table, int64_t first,
                                      int64_t last, SnapshotId* culprit) {
  const Term from_first{.column = 0,
                        .op = Comparison::kGreaterOrEqual,
                        .constants = Row(std::array{Datum::Int64(first)})};
  const Term to_last{.column = 0,
                     .op = Comparison::kLessOrEqual,
                     .constants = Row(std::array{Datum::Int64(last)})};
  std::set<SnapshotId> restores;
  VARVE_RETURN_IF_ERROR(
      ForEachRow(view, kSnapshotChanges, {"commit_extra_info"},
                 {.predicate = Predicate({from_first, to_last})}, [&](const RowReader& row) {
                   if (row.Text(0).find(kMetadataRestoreMarker) != std::string_view::npos)
                     restores.insert(row.begin());
                 }));
  if (restores.empty()) return absl::OkStatus();
  const auto check = [&](const VisitedRow& file) -> absl::Status {
    const SnapshotId restore = restores.contains(file.begin()) ? file.begin() : file.end();
    if (!restores.contains(restore)) return absl::OkStatus();
    *culprit = restore;
    return MakeError(sqlstate::kObjectNotInPrerequisiteState,
                     StrCat("snapshot ", restore,
                            " has restored the table by metadata alone, which DuckDB would list "
                            "wrongly: read the table at snapshot ",
                            restore, ", and its changes from ", restore + 1));
  };
  return CommitView(view.state())
      .ForEachRow(CommitView::Side::kBefore, kDataFile, {table}, VersionSet::kBoth, check);
}

// Returns the begins and the data files of the table's deletion vectors that do not date their
// rows.
absl::StatusOr<std::set<std::pair<SnapshotId, int64_t>>> FindUndatedVectors(const ReadView& view,
                                                                            int64_t table) {
  const RelationSchema& deletes = *BuiltinRelationById(kDeleteFile);
  const Term is_vector{.column = *deletes.columns.Find("format"),
                       .constants = Row(std::array{Datum::Bytes("puffin")})};
  std::set<std::pair<SnapshotId, int64_t>> vectors;
  VARVE_RETURN_IF_ERROR(ForEachRow(view, kDeleteFile, {"data_file_id", "partial_max"},
                                   {.rows = ScanRows::kAllVersions,
                                    .predicate = Predicate({is_vector}),
                                    .key_prefix = {Datum::Int64(table)}},
                                   [&](const RowReader& row) {
                                     if (row.IsNull(1)) vectors.emplace(row.begin(), row.Int(0));
                                   }));
  return vectors;
}

absl::Status CheckVectorsAreListable(const ReadView& view, int64_t table, int64_t first,
                                     int64_t last, SnapshotId* culprit) {
  VARVE_ASSIGN_OR_RETURN(const auto vectors, FindUndatedVectors(view, table));
  if (vectors.empty()) return absl::OkStatus();
  const CommitView lake(view.state());
  const RelationRef inlined = view.relations().FindByName(InlinedDeleteName(table));
  const auto is_in_range = [&](const VisitedRow& row) {
    return std::cmp_greater_equal(row.begin(), first) && std::cmp_less_equal(row.begin(), last);
  };
  const auto check = [&](const VisitedRow& replaced) -> absl::Status {
    const int64_t file = replaced.Int("data_file_id");
    if (std::cmp_greater(replaced.end(), last) || !vectors.contains({replaced.end(), file})) {
      return absl::OkStatus();
    }
    const auto refuse = [&](std::string_view remedy) {
      *culprit = std::max(replaced.end(), static_cast<SnapshotId>(first));
      return MakeError(sqlstate::kObjectNotInPrerequisiteState,
                       StrCat("snapshot ", replaced.end(),
                              " has replaced a deletion vector, so DuckDB would list some deletes "
                              "twice: ",
                              remedy));
    };
    if (is_in_range(replaced)) {
      return refuse(StrCat("read the changes up to snapshot ", replaced.end() - 1,
                           ", and then those from ", replaced.end()));
    }
    if (inlined == nullptr || !IsInlinedDeletesRelation(*inlined)) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(const bool has_inlined_deletes,
                           lake.AnyRow(CommitView::Side::kBefore, inlined->id, {file},
                                       VersionSet::kLive, is_in_range));
    return has_inlined_deletes ? refuse("run 'varve maintenance apply' first") : absl::OkStatus();
  };
  return lake.ForEachRow(CommitView::Side::kBefore, kDeleteFile, {table}, VersionSet::kEnded,
                         check);
}

}  // namespace

absl::StatusOr<std::optional<Row>> CheckDeletesAreListable(const ReadView& view,
                                                           const RelationSchema& files,
                                                           const FileScan& scan) {
  assert(files.id == kDataFile);
  const auto place = [&](std::string_view name) { return *files.columns.Find(name); };
  const auto reads = [&](std::string_view name) {
    return std::ranges::count(scan.columns, files.columns.Find(name)) > 0;
  };
  // No client has a use for file_order, so a scan that reads it is one of whole rows.
  if (!reads("path") || !reads("row_id_start") || reads("file_order")) return std::nullopt;
  const IntegerBounds ends = BoundsOfColumn(scan.terms, place("end_snapshot"));
  const IntegerBounds tables = BoundsOfColumn(scan.terms, place("table_id"));
  if (!ends.IsFiniteAndNotEmpty() || !tables.least.has_value() || tables.least != tables.greatest) {
    return std::nullopt;
  }
  const int64_t table = *tables.least;
  auto culprit = static_cast<SnapshotId>(*ends.least);
  absl::Status status = CheckNoneHaveExpired(view, table, *ends.least);
  if (status.ok()) {
    status = CheckRestoresAreListable(view, table, *ends.least, *ends.greatest, &culprit);
  }
  if (status.ok()) {
    status = CheckVectorsAreListable(view, table, *ends.least, *ends.greatest, &culprit);
  }
  const bool is_of_duckdb20 = scan.is_of_duckdb && reads("file_format");
  if (status.ok() && !is_of_duckdb20) {
    status = CheckEndsAreListable(view, table, *ends.least, *ends.greatest);
    if (status.ok()) status = CheckFilesChangeOnce(view, table, *ends.least, *ends.greatest);
  }
  if (status.ok()) return std::nullopt;
  const SqlError error = SqlErrorOf(status);
  if (!is_of_duckdb20 || error.state != sqlstate::kObjectNotInPrerequisiteState) return status;
  Row refusal(files.columns.num_columns());
  for (const char* name : {"begin_snapshot", "record_count", "file_size_bytes", "row_id_start"}) {
    refusal.Set(place(name), Datum::Int64(0));
  }
  refusal.Set(place("data_file_id"), Datum::Int64(INT64_MAX));
  refusal.Set(place("table_id"), Datum::Int64(table));
  refusal.Set(place("end_snapshot"), Datum::Int64(static_cast<int64_t>(culprit)));
  refusal.Set(place("path"), Datum::Bytes(error.message));
  refusal.Set(place("path_is_relative"), Datum::Bool(false));
  const std::string format = StrCat("none, because ", error.message);
  refusal.Set(place("file_format"), Datum::Bytes(format));
  return refusal;
}

}  // namespace varve::sql
