#include "lake/statistics/column_values.h"

#include <algorithm>
#include <cassert>

#include "base/ducklake_type.h"
#include "lake/statistics/float_bounds.h"
#include "lake/statistics/statistics_rows.h"
#include "lake/table_statistics.h"
#include "relations/handle.h"

namespace varve {
namespace {

SnapshotInterval IntervalOfRow(const VisitedRow& row) {
  return {.begin = row.begin(), .end = row.end()};
}

std::optional<std::string> OwnedText(const Datum& value) {
  return value.is_null() ? std::nullopt : std::optional(std::string(value.bytes()));
}

Row WithFileBounds(Row statistics, const OwnedBounds& bounds) {
  const auto set = [&](const std::optional<std::string>& text, size_t column, size_t exactness) {
    if (OwnedText(statistics[column]) == text) return;
    statistics.Set(column, text.has_value() ? Datum::Bytes(*text) : Datum());
    if (!statistics[exactness].is_null()) {
      statistics.Set(exactness, text.has_value() ? Datum::Bool(false) : Datum());
    }
  };
  set(bounds.min, file_stats::kMin, file_stats::kMinIsExact);
  set(bounds.max, file_stats::kMax, file_stats::kMaxIsExact);
  return statistics;
}

// Only clients of DuckLake 1.1 say of a bound whether it is exact. Unlike DuckDB 1.5, they state
// the bounds of a new file in the type that its column has when they commit.
bool HasMarkedBounds(const VisitedRow& statistics) {
  return statistics.Value(file_stats::kMinIsExact) == Datum::Bool(true) &&
         statistics.Value(file_stats::kMaxIsExact) == Datum::Bool(true);
}

// An added file, and a fold of it, may hold finer timestamps than its column. Readers round the
// values, but DuckDB 2.0 compares the bounds unrounded. Rounded bounds would not hold either,
// because the finer values show again once the column is widened.
bool IsFinerThanColumn(const ColumnHistory& column, const DataFileFacts& file, const Datum& bound) {
  constexpr size_t kMillisecondDigits = 3;
  const auto is_too_coarse = [&](const ColumnHistory::Version& version) {
    const bool has_seconds = version.type == "timestamp_s";
    if ((!has_seconds && version.type != "timestamp_ms") || version.interval.end <= file.last_write)
      return false;
    const std::string_view text = bound.bytes();
    const size_t point = text.find('.');
    if (point == std::string_view::npos) return false;
    const std::string_view digits =
        text.substr(point + 1, text.find_first_not_of("0123456789", point + 1) - point - 1);
    return digits.find_first_not_of('0', has_seconds ? 0 : kMillisecondDigits) !=
           std::string_view::npos;
  };
  return !bound.is_null() && std::ranges::any_of(column.versions, is_too_coarse);
}

// Returns false if the file is older than the column's change from an exact number to a float.
bool MayHoldFloats(const ColumnHistory& column, const DataFileFacts& file) {
  return std::ranges::any_of(column.versions, [&](const ColumnHistory::Version& version) {
    return version.type.starts_with("float") &&
           (version.interval.begin <= file.last_write || &version == &column.versions.front());
  });
}

}  // namespace

DataFileFacts DataFileFacts::Of(const VisitedRow& data_file) {
  assert(data_file.relation().id == kDataFile);
  const int64_t partial_max = data_file.Int("partial_max");
  const int64_t first_row_id = data_file.Int("row_id_start");
  DataFileFacts file{
      .interval = IntervalOfRow(data_file),
      // The transaction that wrote the file may have changed a type before or after it did.
      .first_schema = std::max<SnapshotId>(data_file.begin(), 1) - 1,
      .last_write = std::max<SnapshotId>(data_file.begin(), std::max<int64_t>(partial_max, 0)),
      .rows = std::max<int64_t>(data_file.Int("record_count"), 0),
      .bytes = std::max<int64_t>(data_file.Int("file_size_bytes"), 0),
      .embeds_row_ids = partial_max >= 0 || first_row_id < 0,
      .has_name_mapping = !data_file.Value("mapping_id").is_null()};
  if (first_row_id >= 0) {
    // A flushed file can hold several versions of a row.
    file.row_id_end = SaturatingSum(
        first_row_id, file.embeds_row_ids ? std::min<int64_t>(file.rows, 1) : file.rows);
  }
  return file;
}

void InheritSchemasOfRewrites(std::span<DataFileFacts* const> files) {
  std::map<SnapshotId, SnapshotId> oldest;  // by the snapshot that ends files
  for (const DataFileFacts* file : files) {
    if (IsCurrent(file->interval.end)) continue;
    SnapshotId& schema = oldest.try_emplace(file->interval.end, file->first_schema).first->second;
    schema = std::min(schema, file->first_schema);
  }
  for (DataFileFacts* file : files) {
    const auto ended = oldest.find(file->interval.begin);
    if (ended != oldest.end()) file->first_schema = std::min(file->first_schema, ended->second);
  }
}

ColumnValues::ColumnValues(const ColumnHistory* column, const StatisticsScope* scope,
                           std::optional<PossibleValues> allowed)
    : column_(*column),
      scope_(*scope),
      allowed_(std::move(allowed)),
      was_retyped_(column->was_retyped()),
      retained_(column->order()),
      live_(retained_) {}

bool ColumnValues::Shows(const ColumnHistory::Version& version, SnapshotInterval rows) const {
  const SnapshotInterval both = {.begin = std::max(rows.begin, version.interval.begin),
                                 .end = std::min(rows.end, version.interval.end)};
  return both.begin < both.end && scope_.is_shown(both);
}

ColumnValues::Visibility ColumnValues::VisibilityOf(SnapshotInterval rows) const {
  Visibility visibility = Visibility::kNone;
  for (auto version = column_.versions.rbegin(); version != column_.versions.rend(); ++version) {
    if (!Shows(*version, rows)) continue;
    if (!was_retyped_) return Visibility::kLatestType;
    if (version->type != column_.type()) return Visibility::kFormerType;
    visibility = Visibility::kLatestType;
  }
  return visibility;
}

void ColumnValues::NoteOutlier(Evidence evidence, const PossibleValues& values,
                               const VisitedRow* source) {
  if (!allowed_.has_value() || allowed_->Covers(values)) return;
  const auto [entry, is_first] =
      outliers_.try_emplace(evidence, Outliers{.values = PossibleValues(values.order())});
  Outliers& outliers = entry->second;
  if (is_first && source != nullptr) {
    const RelationSchema& relation = source->relation();
    outliers.relation = relation.name;
    outliers.key = HandleToText(relation, HandleWithoutOrdinal(relation, source->version().handle));
  }
  outliers.values.Add(values);
  outliers.only_misread &= is_file_within_;
}

void ColumnValues::Add(const PossibleValues& values, SnapshotInterval rows,
                       const VisitedRow* source) {
  const Visibility visibility = VisibilityOf(rows);
  if (visibility == Visibility::kNone) return;
  const bool is_live = IsCurrent(rows.end) && column_.is_live();
  if (!is_live && !scope_.duckdb15_reads) return;
  retained_.Add(values);
  if (is_live) live_.Add(values);
  const bool lacks_bound = values.has_values() && values.order() && !(values.min() && values.max());
  if (source == nullptr || lacks_bound) {
    NoteOutlier(Evidence::kUnstated, values, nullptr);
  } else {
    NoteOutlier(is_live ? Evidence::kLive : Evidence::kPast, values, source);
  }
  has_former_rows_ |= scope_.duckdb15_reads && visibility == Visibility::kFormerType;
}

// DuckDB 1.5 gives the table's statistics the column's latest type at every snapshot. It then
// compares the bits of bounds and constants of different types, and fails on conditions such as IS
// NULL even without bounds. Only of a float can the row say that it is to be ignored, by allowing
// NaNs.
bool ColumnValues::forbids_statistics() const {
  return has_former_rows_ && column_.decides_filters() && !column_.may_hold_nans();
}

// A live double that has a single value keeps its bounds nevertheless. They then decide every
// filter of the present, which DuckDB would otherwise round to a float to read the older files.
void ColumnValues::Finish() {
  // DuckDB misreads the row also where such a snapshot shows no rows.
  has_former_rows_ |= allowed_.has_value() && was_retyped_ && IsShownWithFormerType();
  const bool keeps_bounds =
      column_.is_live() && column_.is_widened_double() && retained_.is_single_value();
  if (!has_former_rows_ || keeps_bounds) return;
  PossibleValues unknown(retained_.order());
  unknown.AddValues({}, {});
  unknown.AddNan();
  retained_.Add(unknown);
  NoteOutlier(Evidence::kFormerType, unknown, nullptr);
}

void ColumnValues::AddBounds(const OwnedBounds& bounds, SnapshotInterval rows,
                             PossibleValues* range) {
  if (!bounds.is_exact && IsCurrent(rows.end)) is_exact_ = false;
  range->AddValues(bounds.min, bounds.max);
}

// A widened bound leaves `is_exact` alone: it matters only where it is one of the whole table.
OwnedBounds ColumnValues::WidenMisreadBounds(SnapshotInterval rows, bool has_nans,
                                             OwnedBounds bounds) const {
  if (!scope_.duckdb15_reads || !column_.may_hold_nans() || column_.is_repeated || !bounds.min ||
      !bounds.max)
    return bounds;
  // A snapshot reads the bounds with its own type. The wider margin of a float also serves a
  // double.
  for (const std::string_view type : {"float32", "float64"}) {
    const auto reads_rows = [&](const ColumnHistory::Version& version) {
      return version.type == type && Shows(version, rows);
    };
    if (type != column_.type() && std::ranges::none_of(column_.versions, reads_rows)) continue;
    const TypeKind kind = TypeOfColumn(type).kind();
    bounds.min = WidenMisreadBound(kind, *bounds.min, /*is_max=*/false);
    bounds.max = WidenMisreadBound(kind, *bounds.max, /*is_max=*/true);
    if (has_nans && bounds.min && bounds.max)
      bounds.max = MaxBesideNans(kind, *bounds.min, *bounds.max);
    if (!bounds.min || !bounds.max) return {.is_exact = false};
  }
  return bounds;
}

// DuckDB 2.0 lets the catalog cast a file's bounds to the type that its snapshot shows, and the
// query fails if they are no values of it. A bound that was widened as a double is no integer.
OwnedBounds ColumnValues::KeepIfOfShownTypes(SnapshotInterval rows, OwnedBounds bounds) const {
  for (const ColumnHistory::Version& version : column_.versions) {
    if (version.type == column_.type() || !Shows(version, rows)) continue;
    const std::optional<Type> type = OrderedType(version.type);
    const auto is_value = [&](const std::optional<std::string>& bound) {
      std::string scratch;
      Datum value;
      return !bound.has_value() || ParseBound(*type, *bound, &scratch, &value).ok();
    };
    if (type.has_value() && !(is_value(bounds.min) && is_value(bounds.max))) {
      return {.is_exact = false};
    }
  }
  return bounds;
}

OwnedBounds ColumnValues::BoundsUnderLatestType(const DataFileFacts& file,
                                                const VisitedRow& statistics,
                                                const OwnedBounds& stored) const {
  const auto is_later_change = [&](const ColumnHistory::Version& version) {
    return version.interval.end > file.last_write && version.type != column_.type();
  };
  // The text of a float cannot be told from that of a double, so only the writer can vouch for it.
  // It cannot for a rewrite, which keeps the types of the files that it replaces.
  const bool is_rewrite = file.first_schema + 1 < file.interval.begin;
  const bool is_vouched_for = column_.may_hold_nans() && HasMarkedBounds(statistics) &&
                              !is_rewrite &&
                              std::ranges::none_of(column_.versions, is_later_change);
  if (!was_retyped_ || is_vouched_for) return stored;
  return column_.UnderLatestType(file.first_schema, file.last_write, stored);
}

// DuckDB 1.5 states the bounds of an added file in the file's own type, which the catalog does not
// record. The bound 0.1 in a column of doubles may thus stand for the float 0.10000000149011612.
OwnedBounds ColumnValues::BoundsOfAddedFile(const DataFileFacts& file, const OwnedBounds& stated) {
  OwnedBounds bounds = column_.OfAddedFile(stated);
  const bool is_ambiguous = column_.may_hold_nans() && !bounds.is_exact;
  if (!is_ambiguous || scope_.duckdb15_wrote) return bounds;
  is_in_doubt_ |= IsCurrent(file.interval.end);
  return stated;
}

PossibleValues ColumnValues::RangeOfFile(const DataFileFacts& file, const VisitedRow& statistics) {
  using namespace file_stats;  // NOLINT(google-build-using-namespace)
  const std::vector<Datum>& row = statistics.values();
  PossibleValues range(retained_.order());
  if (row[kNullCount] != Datum::Int64(0)) range.AddNull();
  const bool has_only_nulls = row[kValueCount] == Datum::Int64(0) ||
                              (!column_.is_repeated && row[kNullCount] == Datum::Int64(file.rows));
  if (has_only_nulls && row[kMin].is_null() && row[kMax].is_null()) return range;
  if (row[kContainsNan] != Datum::Bool(false)) range.AddNan();
  // DuckDB 2.0 answers max() with NaN, but the flag is also set where NaNs are only possible.
  is_in_doubt_ |= range.has_nans() && IsCurrent(file.interval.end);
  const bool has_latest_type =
      !was_retyped_ || file.first_schema >= column_.versions.back().interval.begin;
  if (const auto cause = has_latest_type ? WhyNoBounds(statistics) : std::nullopt) {
    NoteWrongBounds(*cause, statistics, {});
    AddBounds({.is_exact = false}, file.interval, &range);
    return range;
  }
  const bool is_finer =
      IsFinerThanColumn(column_, file, row[kMin]) || IsFinerThanColumn(column_, file, row[kMax]);
  if (was_retyped_ || column_.may_hold_nans() || file.has_name_mapping || is_finer) {
    const OwnedBounds stored = {.min = OwnedText(row[kMin]), .max = OwnedText(row[kMax])};
    const OwnedBounds retyped =
        KeepIfOfShownTypes(file.interval, BoundsUnderLatestType(file, statistics, stored));
    const bool may_have_other_type = file.has_name_mapping && !HasMarkedBounds(statistics);
    const bool has_nans = range.has_nans() && MayHoldFloats(column_, file);
    const OwnedBounds widened = WidenMisreadBounds(
        file.interval, has_nans, may_have_other_type ? BoundsOfAddedFile(file, retyped) : retyped);
    const OwnedBounds bounds =
        is_finer ? OwnedBounds{.is_exact = false} : KeepIfOfShownTypes(file.interval, widened);
    if (bounds.min != stored.min || bounds.max != stored.max) {
      const bool is_outdated = retyped.min != stored.min || retyped.max != stored.max;
      PossibleValues as_stored = range;
      as_stored.AddValues(stored.min, stored.max);
      is_file_within_ = !is_outdated && allowed_.has_value() && allowed_->Covers(as_stored);
      NoteWrongBounds(is_outdated ? WrongBounds::Cause::kFormerType : WrongBounds::Cause::kMisread,
                      statistics, bounds);
    }
    if (bounds != stored) {
      AddBounds(bounds, file.interval, &range);
      return range;
    }
  }
  range.AddValues(TextOrNullOf(row[kMin]), TextOrNullOf(row[kMax]));
  return range;
}

std::optional<ColumnValues::WrongBounds::Cause> ColumnValues::WhyNoBounds(
    const VisitedRow& statistics) const {
  if (!retained_.order().has_value()) return std::nullopt;
  const Datum& min = statistics.Value(file_stats::kMin);
  const Datum& max = statistics.Value(file_stats::kMax);
  PossibleValues range(retained_.order());
  range.AddValues(TextOrNullOf(min), TextOrNullOf(max));
  if (range.min().has_value() == min.is_null() || range.max().has_value() == max.is_null()) {
    return WrongBounds::Cause::kNoValues;
  }
  return range.is_reversed() ? std::optional(WrongBounds::Cause::kReversed) : std::nullopt;
}

void ColumnValues::NoteWrongBounds(WrongBounds::Cause cause, const VisitedRow& statistics,
                                   const OwnedBounds& right) {
  const Row before(statistics.values());
  wrong_bounds_.push_back(
      {.cause = cause, .before = before, .after = WithFileBounds(before, right)});
}

void ColumnValues::AddFile(const DataFileFacts& file, const VisitedRow* statistics) {
  if (file.rows == 0 || VisibilityOf(file.interval) == Visibility::kNone) {
    // A transaction that widens a column, inserts and drops the column never records the wider
    // type.
    if (statistics != nullptr && file.interval.begin >= column_.versions.back().interval.end &&
        WhyNoBounds(*statistics).has_value()) {
      NoteWrongBounds(WrongBounds::Cause::kFormerType, *statistics, {});
    }
    return;
  }
  if (statistics == nullptr) {
    // A later file may lack the column too, or only its statistics.
    const bool is_older = file.last_write < column_.versions.front().interval.begin;
    is_older ? AddDefault(file.interval) : AddUnreadable(file.interval);
    return;
  }
  Add(RangeOfFile(file, *statistics), file.interval, statistics);
  is_file_within_ = false;
  if (const Datum& extra = statistics->Value(file_stats::kExtra);
      !extra.is_null() && column_.type() == "geometry") {
    geometries_ = UniteGeometries(geometries_, extra.bytes());
  }
}

void ColumnValues::AddInlinedValue(const VisitedRow& row, SnapshotId schema,
                                   std::optional<std::string_view> text) {
  PossibleValues range(retained_.order());
  const ColumnHistory::Version* const written = was_retyped_ ? column_.At(schema) : nullptr;
  if (!text.has_value()) {
    range.AddNull();
  } else {
    range.AddValue(*text);
  }
  if (range.has_values() && written != nullptr && written->type != column_.type()) {
    range.RemoveValues();
    const OwnedBounds value = {.min = std::string(*text), .max = std::string(*text)};
    AddBounds(column_.UnderLatestType(schema, schema, value), IntervalOfRow(row), &range);
  }
  Add(range, IntervalOfRow(row), &row);
}

void ColumnValues::AddDefault(SnapshotInterval row) {
  if (column_.parent_has_default) {
    AddUnreadable(row);
    return;
  }
  PossibleValues range(retained_.order());
  for (const ColumnHistory::Version& version : column_.versions) {
    // Some clients write no default as the text NULL, and the struct around a field may be NULL.
    const std::string text = version.initial_default.value_or("NULL");
    if (text == "NULL" || column_.parent.has_value()) range.AddNull();
    if (!version.initial_default.has_value() || (text == "NULL" && column_.type() != "varchar")) {
      continue;
    }
    if (version.type == column_.type()) {
      range.AddValue(text);
    } else {
      AddBounds(column_.UnderLatestType(0, kMaxSnapshotId, {.min = text, .max = text}), row,
                &range);
    }
  }
  Add(range, row, nullptr);
}

void ColumnValues::AddUnreadable(SnapshotInterval row) {
  PossibleValues range(retained_.order());
  range.AddAnything();
  Add(range, row, nullptr);
}

}  // namespace varve
