// A lake before or after a commit, as the invariants read it, and the breaches they find in it.
//
// A read that fails yields no rows and leaves its error in status(), which outranks any breach.
// What is known of tables and snapshots is cached for the commit.
//
// Thread-safety: requires the commit lock. Ownership: borrows the view and the index.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/functional/function_ref.h"
#include "catalog/commit_view.h"
#include "catalog/snapshot_counters.h"
#include "lake/guard/reverse_index.h"
#include "lake/inlined_shape.h"
#include "lake/verify/rules.h"
#include "lake/verify/snapshot_axis.h"
#include "lake/verify/value_bounds.h"
#include "store/version_seeker.h"

namespace varve {

struct Breach {
  std::string_view rule;
  // Also its identity across the commit, so it names objects, not their versions (violation.h).
  std::string what;
  RelationId missing = 0;  // the relation that lacks a row, if that is the breach
  bool is_past = false;    // it is that of a row that has ended
};

// A column over all its versions, with its row of ducklake_table_column_stats.
struct ColumnFacts {
  BoundReader reader;
  std::string live_name;
  bool is_live = false;
  bool is_field = false;    // lies in a nested column
  bool has_fields = false;  // is one
  std::optional<std::string> min;
  std::optional<std::string> max;
  bool rules_out_nulls = false;
  bool has_range = false;
  BoundValues range;  // min and max
};

struct GuardedFile {
  bool is_live = false;
  int64_t record_count = -1;
};

class LakeSide {
 public:
  using Side = CommitView::Side;
  using KeyPrefix = CommitView::KeyPrefix;
  using Visitor = absl::FunctionRef<void(const VisitedRow&)>;
  using Predicate = absl::FunctionRef<bool(const VisitedRow&)>;

  LakeSide(const CommitView* commit, Side side, ReverseIndex* index)
      : commit_(*commit), side_(side), index_(*index) {}

  const absl::Status& status() const { return status_; }
  const RelationDirectory& relations() const { return commit_.relations(side_); }
  SnapshotId last_snapshot() const { return commit_.last_snapshot(side_); }
  // Whether the commit adds this snapshot. Never so before it.
  bool IsNew(SnapshotId snapshot) const {
    return snapshot > commit_.last_snapshot(Side::kBefore) && snapshot <= last_snapshot();
  }

  // --- Rows ---

  void ForEach(RelationId relation, KeyPrefix key, Visitor visit,
               VersionSet versions = VersionSet::kBoth);
  // Rows that the commit inserts or updates; none before it.
  void ForEachWritten(RelationId relation, Visitor visit);
  // Rows that the commit deletes or updates, of which only the key is known.
  void ForEachRemovedKey(RelationId relation, Visitor visit);
  // Rows whose first key column is at least `first`.
  void ForEachFrom(RelationId relation, int64_t first, Visitor visit);
  // Rows with the key of `row`, which may be of the other side.
  void ForEachWithKeyOf(const VisitedRow& row, Visitor visit,
                        VersionSet versions = VersionSet::kBoth);
  // Candidates for the probe, except those with the id `but`.
  void ForEachCandidate(const IndexProbe& probe, Visitor visit, int64_t but = -1);
  bool Any(RelationId relation, KeyPrefix key, Predicate matches,
           VersionSet versions = VersionSet::kBoth);
  bool Has(RelationId relation, KeyPrefix key = {}, VersionSet versions = VersionSet::kBoth);
  // Whether a table is or was visible.
  bool HasTables();
  // Whether kDataFile or kDeleteFile has a row with this id, in any table.
  bool HasFile(RelationId relation, int64_t id);
  // … or with this id or a higher one. Looks only at files from before the commit.
  bool KeepsFileFrom(RelationId relation, int64_t id);

  // --- Time ---

  // Of the rows with this key; normalized.
  std::vector<Lifetime> Lifetimes(RelationId relation, KeyPrefix key);
  const std::vector<Lifetime>& TableLifetimes(int64_t table);
  // Whether a retained snapshot lies in the interval.
  bool IsShown(Lifetime interval);
  // … in `interval` and in none of `others`, which are normalized.
  bool IsShownOutside(Lifetime interval, const std::vector<Lifetime>& others);
  // … in `interval` and in one of `others`.
  bool IsShownInside(Lifetime interval, const std::vector<Lifetime>& others);

  // --- Counters and statistics ---

  std::optional<SnapshotCounters> CountersAt(SnapshotId snapshot);
  const SnapshotCounters& counters();  // of the last snapshot
  // Those of all snapshots.
  const absl::flat_hash_set<int64_t>& SchemaVersionsInUse();
  // nullopt: the table has no statistics. NULL is -1.
  std::optional<int64_t> NextRowId(int64_t table);
  const std::map<int64_t, ColumnFacts>& Columns(int64_t table);
  std::optional<GuardedFile> File(int64_t table, int64_t data_file);
  // Saves File the look-up of a row at hand.
  void NoteFile(const VisitedRow& data_file);
  // -1: there is none.
  int64_t LastSchemaVersionOf(int64_t table);
  // Requires: this is the side after the commit.
  InlinedShape InlinedShapeOf(int64_t table, int64_t schema_version);
  int64_t TableOfPartitioning(int64_t partition_id);
  bool HasMapping(int64_t mapping_id);

  // Gives the index the data files that the commit adds. Call last, if the commit is allowed.
  void StageNewFiles();

  // --- Breaches ---

  void Report(Breach breach) { breaches_.push_back(std::move(breach)); }
  void Report(Rule rule, std::string what, RelationId missing = 0) {
    Report({.rule = InfoOf(rule).name, .what = std::move(what), .missing = missing});
  }
  std::vector<Breach> TakeBreaches() { return std::exchange(breaches_, {}); }

 private:
  // The first retained snapshot at or after `from`; kNoEnd if there is none.
  SnapshotId NextRetained(SnapshotId from);
  void ForEachInRange(RelationId relation, std::string_view lower, std::string_view upper,
                      VersionSet versions, Visitor visit);
  // The highest value of a column among the rows with this first key; cached by relation and key.
  int64_t Highest(RelationId relation, int64_t key, std::string_view column);
  bool HasHandle(RelationId relation, std::string_view handle);

  const CommitView& commit_;
  const Side side_;
  ReverseIndex& index_;
  absl::Status status_;
  std::vector<Breach> breaches_;

  IndexEntries written_;  // the commit's rows of `indexed_`
  absl::flat_hash_set<RelationId> indexed_;
  absl::btree_map<SnapshotId, SnapshotId> next_retained_;
  std::map<RelationId, VersionSeeker> file_ids_;  // an expiry asks for them in order
  std::optional<SnapshotCounters> counters_;
  absl::flat_hash_set<int64_t> schema_versions_;  // empty: not read yet
  std::map<int64_t, std::vector<Lifetime>> table_lifetimes_;
  std::map<int64_t, std::optional<int64_t>> next_row_ids_;
  std::map<int64_t, std::map<int64_t, ColumnFacts>> columns_;
  absl::flat_hash_map<std::pair<int64_t, int64_t>, std::optional<GuardedFile>> files_;
  std::map<std::pair<RelationId, int64_t>, int64_t> highest_;
};

inline Lifetime LifetimeOf(const VisitedRow& row) {
  return {row.begin(), row.end()};
}

inline bool LifetimesOverlap(Lifetime a, Lifetime b) {
  return IntervalsOverlap(a.begin, a.end, b.begin, b.end);
}

// The columns min_value and max_value, which is the next one.
BoundTexts BoundsAt(const VisitedRow& row, size_t min_column);

// "ducklake_column (table_id=3, column_id=2)". Key columns that hold text are left out.
std::string RowLabel(const VisitedRow& row);

// The index of a built-in relation's column; for use in loops.
size_t BuiltinColumn(RelationId relation, std::string_view name);

}  // namespace varve
