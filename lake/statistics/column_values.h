// Collects what data files and inlined rows hold in one column, as its readers get it: with the
// default where they lack the column, and under the column's latest type.
//
// Rows count only if a retained snapshot shows them together with the column. Unless DuckDB 1.5 may
// read the lake, that must be the latest one; the files of other rows only have their bounds
// checked.
//
// Thread-safety: one thread. Ownership: borrows the column and the scope.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/row.h"
#include "catalog/commit_view.h"
#include "lake/statistics/column_history.h"
#include "lake/statistics/possible_values.h"
#include "lake/statistics/statistics_scope.h"

namespace varve {

struct DataFileFacts {
  static DataFileFacts Of(const VisitedRow& data_file);

  SnapshotInterval interval;
  SnapshotId first_schema = 0;  // the oldest snapshot whose column types it may have
  SnapshotId last_write = 0;    // the newest snapshot whose rows it holds
  int64_t rows = 0;
  int64_t bytes = 0;
  // Above the row ids that the catalog tells. A merged or flushed file can hold higher ones.
  int64_t row_id_end = 0;
  bool embeds_row_ids = false;
  bool has_name_mapping = false;  // it was written by another program, with types of its choice
};

// A rewrite begins its file at a new snapshot, but with the column types of the files that it ends.
// `files`: of one table.
void InheritSchemasOfRewrites(std::span<DataFileFacts* const> files);

class ColumnValues {
 public:
  // How the values of some rows are known. The first is the most serious to get wrong.
  enum class Evidence : uint8_t {
    kLive,        // stated by live rows or their statistics
    kPast,        // the same of rows that have ended
    kUnstated,    // a default, or not known at all
    kFormerType,  // a snapshot shows them with an earlier type
  };
  // Rows that the table's statistics do not allow.
  struct Outliers {
    std::string relation;  // of the first; empty if no row states its values
    std::string key;
    PossibleValues values;     // of all
    bool only_misread = true;  // they lie outside only since their bounds were widened here
  };

  // `allowed`: what the table's statistics allow, if outliers are wanted.
  ColumnValues(const ColumnHistory* column, const StatisticsScope* scope,
               std::optional<PossibleValues> allowed = std::nullopt);

  // `statistics`: its row of ducklake_file_column_stats; null if it has none.
  void AddFile(const DataFileFacts& file, const VisitedRow* statistics);
  // `schema`: a snapshot that has the columns of the row's relation. `text`: nullopt is NULL.
  void AddInlinedValue(const VisitedRow& row, SnapshotId schema,
                       std::optional<std::string_view> text);
  // For a row from before the column.
  void AddDefault(SnapshotInterval row);
  void AddUnreadable(SnapshotInterval row);
  // Call it after the last row.
  void Finish();

  const ColumnHistory& column() const { return column_; }
  const StatisticsScope& scope() const { return scope_; }
  // What the table's statistics must allow.
  const PossibleValues& retained() const { return retained_; }
  // Deleted rows of live files are among them.
  const PossibleValues& live() const { return live_; }
  // Whether the bounds of live() are values of rows.
  bool is_exact() const { return is_exact_ && !is_in_doubt_; }
  // Whether they may well be, although the catalog cannot prove it.
  bool is_only_in_doubt() const { return is_exact_ && is_in_doubt_; }
  // Whether DuckDB 1.5 may read a snapshot that shows the column with an earlier type, with or
  // without rows.
  bool IsShownWithFormerType() const {
    return scope_.duckdb15_reads &&
           VisibilityOf({.begin = 0, .end = kNoEnd}) == Visibility::kFormerType;
  }
  // Whether any row of ducklake_table_column_stats would make DuckDB 1.5 fail in the past.
  bool forbids_statistics() const;
  // The union of the files' extra_stats, if it is a geometry column.
  const std::string& geometries() const { return geometries_; }
  const std::map<Evidence, Outliers>& outliers() const { return outliers_; }
  // Rows of ducklake_file_column_stats whose bounds must change.
  struct WrongBounds {
    enum class Cause : uint8_t { kFormerType, kMisread, kNoValues, kReversed };
    Cause cause = Cause::kFormerType;
    Row before;
    Row after;
  };
  const std::vector<WrongBounds>& wrong_bounds() const { return wrong_bounds_; }

 private:
  enum class Visibility : uint8_t { kNone, kLatestType, kFormerType };
  // Whether a retained snapshot shows the rows with this version of the column.
  bool Shows(const ColumnHistory::Version& version, SnapshotInterval rows) const;
  Visibility VisibilityOf(SnapshotInterval rows) const;
  OwnedBounds WidenMisreadBounds(SnapshotInterval rows, bool has_nans, OwnedBounds bounds) const;
  OwnedBounds KeepIfOfShownTypes(SnapshotInterval rows, OwnedBounds bounds) const;
  OwnedBounds BoundsUnderLatestType(const DataFileFacts& file, const VisitedRow& statistics,
                                    const OwnedBounds& stored) const;
  OwnedBounds BoundsOfAddedFile(const DataFileFacts& file, const OwnedBounds& stated);
  PossibleValues RangeOfFile(const DataFileFacts& file, const VisitedRow& statistics);
  // nullopt: they are values of the type, in order.
  std::optional<WrongBounds::Cause> WhyNoBounds(const VisitedRow& statistics) const;
  void NoteWrongBounds(WrongBounds::Cause cause, const VisitedRow& statistics,
                       const OwnedBounds& right);
  void AddBounds(const OwnedBounds& bounds, SnapshotInterval rows, PossibleValues* range);
  // `source`: null if no row states the values.
  void Add(const PossibleValues& values, SnapshotInterval rows, const VisitedRow* source);
  void NoteOutlier(Evidence evidence, const PossibleValues& values, const VisitedRow* source);

  const ColumnHistory& column_;
  const StatisticsScope& scope_;
  const std::optional<PossibleValues> allowed_;
  const bool was_retyped_;
  PossibleValues retained_;
  PossibleValues live_;
  bool is_exact_ = true;
  bool is_in_doubt_ = false;
  bool is_file_within_ = false;   // the statistics allow the file being added, as it is stored
  bool has_former_rows_ = false;  // a retained snapshot shows some with an earlier type
  std::string geometries_;
  std::map<Evidence, Outliers> outliers_;
  std::vector<WrongBounds> wrong_bounds_;
};

using ValuesByColumn = std::map<int64_t, ColumnValues>;

}  // namespace varve
