// Statements 1 and 3 of statistics_owner.h: the bounds of a table and of its files.

#include <algorithm>
#include <cassert>
#include <utility>

#include "base/ducklake_type.h"
#include "base/status.h"
#include "base/strings.h"
#include "lake/statistics/statistics_rows.h"
#include "lake/statistics/table_corrector.h"
#include "lake/step_switch.h"
#include "lake/type_conversion.h"

namespace varve {
namespace {

using FaultKind = StatisticsFault::Kind;
using Evidence = ColumnValues::Evidence;

StatisticsFault FaultOfColumn(const Row& statistics, FaultKind kind, std::string message) {
  return {.kind = kind,
          .relation = BuiltinRelationById(kTableColumnStats)->name,
          .key = StrCat("table_id=", statistics[0].int64_value(),
                        " column_id=", statistics[1].int64_value()),
          .message = std::move(message)};
}

StatisticsFault FaultOfUnsoundBounds(const ColumnHistory& column, const Row& statistics,
                                     const PossibleValues& allowed) {
  const std::string_view min = TextOrNullOf(statistics[column_stats::kMin]).value_or("NULL");
  const std::string_view max = TextOrNullOf(statistics[column_stats::kMax]).value_or("NULL");
  if (allowed.is_reversed()) {
    return FaultOfColumn(statistics, FaultKind::kBoundsReversed,
                         StrCat("min_value '", min, "' is above max_value '", max, "'"));
  }
  if (allowed.min().has_value() == statistics[column_stats::kMin].is_null() ||
      allowed.max().has_value() == statistics[column_stats::kMax].is_null()) {
    return FaultOfColumn(statistics, FaultKind::kBoundNotOfType,
                         StrCat("bounds '", min, "' and '", max,
                                "' are no values of the column's type, ", column.type()));
  }
  return FaultOfColumn(statistics, FaultKind::kLiveRowsOutside,
                       "only one bound is known, and DuckDB then finds no value between the two");
}

StatisticsFault FaultOfFormerType(const ColumnHistory& column, const Row& statistics) {
  return FaultOfColumn(statistics, FaultKind::kFormerType,
                       StrCat("a retained snapshot shows column ", column.versions.back().name,
                              " with an earlier type, under which DuckDB misreads its statistics"));
}

StatisticsFault FaultOfOutliers(const ColumnHistory& column, const Row& statistics,
                                const PossibleValues& allowed, Evidence evidence,
                                const ColumnValues::Outliers& outliers) {
  if (evidence == Evidence::kFormerType) {
    StatisticsFault fault = FaultOfFormerType(column, statistics);
    fault.misleads_readers = !allowed.has_nans();
    return fault;
  }
  const std::string& name = column.versions.back().name;
  const auto [kind, rows] =
      evidence == Evidence::kLive ? std::pair(FaultKind::kLiveRowsOutside, "live rows")
      : evidence == Evidence::kPast
          ? std::pair(FaultKind::kPastRowsOutside, "past rows")
          : std::pair(FaultKind::kUnstatedRowsOutside, "rows without the column or its statistics");
  StatisticsFault fault =
      FaultOfColumn(statistics, kind,
                    StrCat(rows, " hold ", outliers.values.Describe(), " in column ", name,
                           ", but the table's statistics allow ", allowed.Describe()));
  if (outliers.only_misread) {
    fault.kind = FaultKind::kMisread;
    fault.misleads_readers = false;
    return fault;
  }
  if (!outliers.relation.empty()) {
    fault.relation = outliers.relation;
    fault.key = outliers.key;
  }
  // DuckDB ignores the bounds of a column that may hold NaNs.
  fault.misleads_readers =
      !allowed.has_nans() || (outliers.values.has_nulls() && !allowed.has_nulls());
  return fault;
}

// DuckDB 1.5 denies the NaNs of all row groups but the last, and the catalog cannot tell which.
std::optional<std::string> VariantWithNans(const ColumnValues& values, const Row& statistics) {
  if (!values.scope().duckdb15_wrote || values.column().type() != "variant") return std::nullopt;
  const std::optional<std::string_view> fields = TextOrNullOf(statistics[column_stats::kExtra]);
  return fields.has_value() ? AllowNansInVariant(*fields) : std::nullopt;
}

std::vector<StatisticsFault> FaultsOfColumn(const ColumnValues& values, const Row& statistics) {
  const ColumnHistory& column = values.column();
  const PossibleValues allowed = AllowedBy(statistics, column.order());
  std::vector<StatisticsFault> faults;
  if (!HasSoundBounds(statistics, allowed, values.scope().duckdb15_reads)) {
    faults.push_back(FaultOfUnsoundBounds(column, statistics, allowed));
  }
  for (const auto& [evidence, outliers] : values.outliers()) {
    faults.push_back(FaultOfOutliers(column, statistics, allowed, evidence, outliers));
  }
  if (VariantWithNans(values, statistics).has_value()) {
    faults.push_back(FaultOfColumn(statistics, FaultKind::kUnstatedRowsOutside,
                                   StrCat("the statistics of column ", column.versions.back().name,
                                          " rule out NaNs, which its files may hold")));
    faults.back().misleads_readers = false;  // unless they do
  }
  if (faults.empty() && !column.order().has_value()) {
    faults.push_back(FaultOfColumn(statistics, FaultKind::kUnstatedRowsOutside,
                                   StrCat("the bounds of column ", column.versions.back().name,
                                          " cannot be compared with those of its rows")));
  } else if (faults.empty()) {
    faults.push_back(FaultOfColumn(statistics, FaultKind::kPastRowsOutside,
                                   StrCat("the statistics of column ", column.versions.back().name,
                                          " do not allow all its rows")));
  }
  for (StatisticsFault& fault : faults) {
    // Every writer compares bounds, so none can do with a text that is no value.
    fault.misleads_readers &= column.decides_filters() || column.answers_aggregates() ||
                              fault.kind == FaultKind::kBoundNotOfType;
  }
  return faults;
}

StatisticsFault FaultOfFileBounds(ColumnValues::WrongBounds::Cause cause,
                                  const ColumnHistory& column) {
  using Cause = ColumnValues::WrongBounds::Cause;
  switch (cause) {
    case Cause::kMisread:
      return {.kind = FaultKind::kMisread,
              .message = "DuckDB skips the file in a filter by one of its bounds",
              .misleads_readers = false};  // in all other filters
    case Cause::kNoValues:
      return {.kind = FaultKind::kBoundNotOfType,
              .message = StrCat("the bounds are no values of the type ", column.type())};
    case Cause::kReversed:
      return {.kind = FaultKind::kBoundsReversed, .message = "min_value is above max_value"};
    case Cause::kFormerType: break;
  }
  return {.kind = FaultKind::kFormerType,
          .message = StrCat("the bounds may not hold both under the type ", column.type(),
                            " and under the column's earlier types")};
}

bool HasExtremesOf(const PossibleValues& answers, const PossibleValues& values) {
  if (answers.has_nans() != values.has_nans()) return false;
  if (!answers.has_nans()) return answers.HasBoundsOf(values);
  // The maximum is NaN, whatever the upper bound says. DuckDB 1.5 may have stored 'nan' there.
  const auto minimum_of = [](const PossibleValues& all) {
    PossibleValues minimum(all.order());
    if (all.min().has_value()) minimum.AddValues(all.min()->text, all.min()->text);
    return minimum;
  };
  return minimum_of(answers).HasBoundsOf(minimum_of(values));
}

bool ComputesBounds(StatisticsAuthor author) {
  return author == StatisticsAuthor::kClient || author == StatisticsAuthor::kLibrary;
}

bool IsRefusedByGuard(const ColumnValues& values, const Row& statistics) {
  const PossibleValues allowed = AllowedBy(statistics, values.retained().order());
  const auto live = values.outliers().find(Evidence::kLive);
  return (live != values.outliers().end() && !live->second.only_misread) ||
         (!HasSoundBounds(statistics, allowed, values.scope().duckdb15_reads) &&
          FaultOfUnsoundBounds(values.column(), statistics, allowed).kind !=
              FaultKind::kLiveRowsOutside);
}

void AllowGeometries(std::optional<std::string_view> geometries, Row* statistics) {
  if (geometries.value_or("").empty()) return;
  statistics->SetBytes(
      column_stats::kExtra,
      UniteGeometries(TextOrNullOf((*statistics)[column_stats::kExtra]).value_or(""), *geometries));
}

// DuckDB 1.5 takes a column without an extent for one without values, and 2.0 for one with any.
bool HasUnknownExtent(const ColumnValues& values, const Row& statistics) {
  return !values.scope().duckdb15_reads && statistics[column_stats::kExtra].is_null();
}

// The server cannot compute these statistics: it does not decode inlined geometries and variants,
// and its own files state none. So it trusts a client whose statistics need only hold for the live
// rows, and otherwise keeps them from narrowing. Those that cannot be combined become unknown.
void KeepExtraStatistics(const ColumnValues& values, const TableChange& change,
                         StatisticsAuthor author, const Row& before, Row* statistics) {
  using column_stats::kExtra;
  const ColumnHistory& column = values.column();
  if (column.type() != "geometry" && column.type() != "variant") return;
  if (!values.scope().duckdb15_reads) {
    if (author == StatisticsAuthor::kClient) return;
    const bool brings_back_rows = author == StatisticsAuthor::kUndo &&
                                  (change.new_rows > 0 || change.unsettled.contains(column.id));
    if (brings_back_rows) statistics->Set(kExtra, Datum());
  }
  const bool is_append = ComputesBounds(author) && !change.removes_files;
  if (column.type() == "geometry" && !HasUnknownExtent(values, before) &&
      !HasUnknownExtent(values, *statistics)) {
    AllowGeometries(TextOrNullOf(before[kExtra]), statistics);
  } else if (!is_append && (*statistics)[kExtra] != before[kExtra]) {
    statistics->Set(kExtra, Datum());
  }
}

}  // namespace

bool TableCorrector::HasStatisticsToCheck(int64_t column) const {
  // Without a row of the table, as in a tag, the bounds of files can still be outdated or misread.
  const ColumnHistory& history = columns_.at(column);
  return stored_.columns.contains(column) || history.was_retyped() || history.may_hold_nans();
}

absl::Status TableCorrector::Scan(const std::set<int64_t>& columns) {
  ValuesByColumn values;
  for (const int64_t id : columns) {
    const ColumnHistory& column = columns_.at(id);
    if (scanned_.contains(id) || IsNestedType(column.type())) continue;
    if (const auto row = stored_.columns.find(id); row != stored_.columns.end()) {
      values.try_emplace(id, &column, &scope_, AllowedBy(row->second, column.order()));
    } else {
      values.try_emplace(id, &column, &scope_);
    }
  }
  VARVE_RETURN_IF_ERROR(census_.Collect(&values));
  for (auto& [id, column] : values) column.Finish();
  scanned_.merge(values);
  return absl::OkStatus();
}

// The bounds of their files hold as they are. So does the table's row, unless it must go for the
// sake of DuckDB 1.5, whatever the values.
std::set<int64_t> TableCorrector::SettleWidenedColumns(const TableChange& change,
                                                       StatisticsAuthor author) {
  std::set<int64_t> unsettled = change.unsettled;
  if (lake_.Changes(kDataFile) || lake_.Changes(kFileColumnStats) ||
      IsSwitchedOff("widened-columns"))
    return unsettled;
  for (const int64_t id : change.retyped) {
    const ColumnHistory& column = columns_.at(id);
    const auto keeps_bounds = [&](const ColumnHistory::Version& version) {
      return ConversionBetween(version.type, column.type()) == Conversion::kExact;
    };
    if (IsNestedType(column.type()) || !std::ranges::all_of(column.versions, keeps_bounds))
      continue;
    ColumnValues values(&column, &scope_, PossibleValues(column.order()));
    values.Finish();
    if (values.forbids_statistics()) scanned_.emplace(id, std::move(values));
    // Other authors may also bring back a dropped column, whose rows then count again.
    if (!scope_.duckdb15_reads && ComputesBounds(author)) unsettled.erase(id);
  }
  return unsettled;
}

std::set<int64_t> TableCorrector::ColumnsToScan(std::set<int64_t> unsettled,
                                                const TableChange& change,
                                                const Stored& before) const {
  std::set<int64_t> columns = std::move(unsettled);
  std::erase_if(columns, [&](int64_t id) { return !HasStatisticsToCheck(id); });
  for (const auto& [id, row] : stored_.columns) {
    const auto old = before.columns.find(id);
    if (old == before.columns.end()) {
      columns.insert(id);
      continue;
    }
    const std::optional<Type> order = columns_.at(id).order();
    const PossibleValues was_allowed = AllowedBy(old->second, order);
    // An append has no reason to narrow: its author has forgotten something.
    const bool may_narrow = change.removes_files || is_hand_edit_;
    const bool may_lose_bounds =
        scope_.duckdb15_reads && was_allowed.is_single_value() && columns_.at(id).was_retyped() &&
        (!columns_.at(id).is_live() || !was_allowed.CoversValues(change.added.at(id).retained()));
    if (!HasSoundBounds(old->second, was_allowed, scope_.duckdb15_reads) || may_lose_bounds ||
        (follows_expiry_ && row != old->second) ||
        (may_narrow && !AllowedBy(row, order).Covers(was_allowed))) {
      columns.insert(id);
    }
  }
  return columns;
}

// Without bounds, a column has either unknown values or only NULLs. Clients assume the second, and
// write the bounds of the rows that they add.
absl::StatusOr<std::map<int64_t, PossibleValues>> TableCorrector::FindFormerValues(
    const TableChange& change, const Stored& before, StatisticsAuthor author) {
  std::map<int64_t, PossibleValues> former;
  std::set<int64_t> get_bounds;
  for (const auto& [id, added] : change.added) {
    const std::optional<Type>& order = added.retained().order();
    const auto row = stored_.columns.find(id);
    if (scanned_.contains(id) || row == stored_.columns.end()) continue;
    const auto old = former.emplace_hint(former.end(), id, AllowedBy(before.columns.at(id), order));
    if (!order.has_value() || old->second.has_bounds()) continue;
    if (AllowedBy(row->second, order).has_bounds() ||
        (!ComputesBounds(author) && added.retained().has_bounds())) {
      get_bounds.insert(id);
    }
  }
  VARVE_ASSIGN_OR_RETURN(const auto had_values, census_before_.WithValues(get_bounds));
  for (const int64_t id : get_bounds) {
    if (!had_values.contains(id)) former.at(id).RemoveValues();
  }
  return former;
}

Row TableCorrector::Covering(const ColumnValues& values, const PossibleValues& needed,
                             bool fills_unknown) const {
  const RelationRef relation =
      lake_.relations(CommitView::Side::kAfter).FindById(kTableColumnStats);
  Row after = CoverValues(stored_.columns.at(values.column().id), needed,
                          {.has_exactness = !relation->IsAbsentColumn(column_stats::kMinIsExact),
                           .needs_both = scope_.duckdb15_reads,
                           .fills_unknown = fills_unknown,
                           .replaces_narrow = values.column().was_retyped()});
  if (!HasUnknownExtent(values, after)) AllowGeometries(values.geometries(), &after);
  if (const std::optional<std::string> fields = VariantWithNans(values, after)) {
    after.SetBytes(column_stats::kExtra, *fields);
  }
  return after;
}

bool TableCorrector::RegainsStatistics(const ColumnHistory& column,
                                       const TableChange& change) const {
  if (!stored_.counts.has_value() || stored_.columns.contains(column.id) || !column.is_live() ||
      !column.order().has_value()) {
    return false;
  }
  return (column.was_retyped() || change.retyped.contains(column.id)) &&
         !ColumnValues(&column, &scope_).IsShownWithFormerType();
}

void TableCorrector::AddColumn(const ColumnValues& values) {
  const ColumnHistory& column = values.column();
  Row& row = stored_.columns[column.id];
  row = Row(
      lake_.relations(CommitView::Side::kAfter).FindById(kTableColumnStats)->columns.num_columns());
  row.Set(0, Datum::Int64(table_));
  row.Set(1, Datum::Int64(column.id));
  row.Set(column_stats::kContainsNull, Datum::Bool(false));
  if (column.may_hold_nans()) row.Set(column_stats::kContainsNan, Datum::Bool(false));
  row = Covering(values, values.retained(), /*fills_unknown=*/true);
  corrections_.push_back({.relation = kTableColumnStats,
                          .after = row,
                          .faults = {FaultOfColumn(row, FaultKind::kFormerType,
                                                   StrCat("no retained snapshot shows column ",
                                                          column.versions.back().name,
                                                          " with another type any more"))}});
}

bool TableCorrector::KeepRowIfAllowed(const ColumnValues& values) {
  const auto row = stored_.columns.find(values.column().id);
  if (row == stored_.columns.end()) return false;
  if (!values.forbids_statistics()) return true;
  corrections_.push_back({.relation = kTableColumnStats,
                          .before = row->second,
                          .faults = {FaultOfFormerType(values.column(), row->second)}});
  stored_.columns.erase(row);
  return false;
}

void TableCorrector::CorrectColumn(const ColumnValues& values, Row after) {
  Row& stored = stored_.columns.at(values.column().id);
  if (after == stored || (is_hand_edit_ && IsRefusedByGuard(values, stored))) return;
  corrections_.push_back({.relation = kTableColumnStats,
                          .before = stored,
                          .after = after,
                          .faults = FaultsOfColumn(values, stored)});
  has_corrected_bounds_ |= values.column().answers_aggregates() &&
                           (after[column_stats::kMin] != stored[column_stats::kMin] ||
                            after[column_stats::kMax] != stored[column_stats::kMax]);
  stored = std::move(after);
}

void TableCorrector::CorrectFiles(const ColumnValues& values) {
  const ColumnHistory& column = values.column();
  for (const auto& [cause, before, after] : values.wrong_bounds()) {
    StatisticsFault fault = FaultOfFileBounds(cause, column);
    const bool is_invalid =
        fault.kind == FaultKind::kBoundNotOfType || fault.kind == FaultKind::kBoundsReversed;
    if (is_hand_edit_ && is_invalid) continue;  // its author hears of it from the guard
    fault.relation = BuiltinRelationById(kFileColumnStats)->name;
    fault.key = StrCat("table_id=", table_, " column_id=", column.id,
                       " data_file_id=", before[0].int64_value());
    corrections_.push_back(
        {.relation = kFileColumnStats, .before = before, .after = after, .faults = {fault}});
  }
}

std::optional<PossibleValues> TableCorrector::AnswersOf(int64_t column) const {
  const ColumnHistory& history = columns_.at(column);
  const Row& statistics = stored_.columns.at(column);
  const bool has_exact_text = history.is_live() && !history.parent.has_value() &&
                              history.type() == "varchar" &&
                              (statistics[column_stats::kMinIsExact] == Datum::Bool(true) ||
                               statistics[column_stats::kMaxIsExact] == Datum::Bool(true));
  if (!history.answers_aggregates() && !has_exact_text) return std::nullopt;
  PossibleValues allowed = AllowedBy(statistics, history.order());
  // Where the row says that there are NaNs, DuckDB 2.0 takes NaN for the maximum.
  const bool may_hide_nans = allowed.has_nans() && statistics[column_stats::kContainsNan].is_null();
  return allowed.has_bounds() && !may_hide_nans ? std::optional(std::move(allowed)) : std::nullopt;
}

// A client of DuckLake 1.1 compares them rightly and allows all live rows. Where the past counts
// too, only a client that adds rows to known bounds has left none out.
absl::Status TableCorrector::ForgetUnorderedBounds(const ColumnHistory& column,
                                                   const TableChange& change, const Row* before,
                                                   StatisticsAuthor author, Row* after) {
  using namespace column_stats;  // NOLINT(google-build-using-namespace)
  const auto has_bounds = [](const Row& row) {
    return !row[kMin].is_null() || !row[kMax].is_null();
  };
  if (column.order().has_value() || is_hand_edit_ || !has_bounds(*after)) return absl::OkStatus();
  if (author == StatisticsAuthor::kClient && !scope_.duckdb15_reads) return absl::OkStatus();
  const bool is_unsettled = change.unsettled.contains(column.id);
  const bool is_same =
      before != nullptr && (*before)[kMin] == (*after)[kMin] && (*before)[kMax] == (*after)[kMax];
  if (is_same && !is_unsettled && change.new_rows == 0) return absl::OkStatus();
  if (ComputesBounds(author) && before != nullptr && has_bounds(*before) && !is_unsettled &&
      (is_same || !change.removes_files)) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const auto had_values, census_before_.WithValues({column.id}));
  if (had_values.empty()) return absl::OkStatus();
  for (const size_t position : {kMin, kMax, kMinIsExact, kMaxIsExact})
    after->Set(position, Datum());
  return absl::OkStatus();
}

absl::StatusOr<bool> TableCorrector::CorrectBounds(const TableChange& change, const Stored& before,
                                                   StatisticsAuthor author) {
  std::set<int64_t> regaining;
  for (const auto& [id, column] : columns_) {
    if (RegainsStatistics(column, change)) regaining.insert(id);
  }
  std::set<int64_t> to_scan = ColumnsToScan(SettleWidenedColumns(change, author), change, before);
  to_scan.insert(regaining.begin(), regaining.end());
  VARVE_RETURN_IF_ERROR(Scan(to_scan));
  for (const int64_t id : regaining) AddColumn(scanned_.at(id));
  VARVE_ASSIGN_OR_RETURN(auto former, FindFormerValues(change, before, author));
  const bool is_client = ComputesBounds(author);
  bool keeps_exact = author != StatisticsAuthor::kLibrary;
  for (const auto& [id, added] : change.added) {
    const auto scanned = scanned_.find(id);
    const ColumnValues& values = scanned == scanned_.end() ? added : scanned->second;
    CorrectFiles(values);
    if (!KeepRowIfAllowed(values)) continue;
    const auto old = before.columns.find(id);
    if (scanned == scanned_.end()) former.at(id).Add(added.retained());
    const PossibleValues& needed = scanned == scanned_.end() ? former.at(id) : values.retained();
    Row after = Covering(values, needed, /*fills_unknown=*/!is_client);
    if (old != before.columns.end()) {
      KeepExtraStatistics(values, change, author, old->second, &after);
    }
    const Row* const old_row = old == before.columns.end() ? nullptr : &old->second;
    VARVE_RETURN_IF_ERROR(ForgetUnorderedBounds(values.column(), change, old_row, author, &after));
    CorrectColumn(values, std::move(after));
    if (const std::optional<PossibleValues> answers = AnswersOf(id)) {
      keeps_exact &=
          scanned == scanned_.end() && added.is_exact() && HasExtremesOf(*answers, needed) &&
          (!needed.has_widened_bound() || AllowedBy(*old_row, needed.order()).has_widened_bound());
    }
  }
  return keeps_exact;
}

absl::StatusOr<bool> TableCorrector::AreBoundsExact(const TableCounts& counts) {
  std::set<int64_t> answering;
  for (const auto& [id, row] : stored_.columns) {
    if (AnswersOf(id).has_value()) answering.insert(id);
  }
  if (answering.empty()) return true;
  if (counts.deleted_rows > 0) return false;
  VARVE_RETURN_IF_ERROR(Scan(answering));
  const auto may_be_exact = [&](int64_t id) {
    const ColumnValues& values = scanned_.at(id);
    return (values.is_exact() || values.is_only_in_doubt()) && !values.live().has_widened_bound() &&
           HasExtremesOf(*AnswersOf(id), values.live());
  };
  if (!std::ranges::all_of(answering, may_be_exact)) return false;
  is_exactness_in_doubt_ =
      std::ranges::any_of(answering, [&](int64_t id) { return !scanned_.at(id).is_exact(); });
  return !is_exactness_in_doubt_;
}

}  // namespace varve
