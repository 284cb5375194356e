// Finds what one commit newly breaks.
//
// An invariant is a function that reports the breaches of a row or an object to a LakeSide. It is
// evaluated after the commit. Only if it reports something is it evaluated before the commit too:
// a breach that was there already is no violation, so a damaged lake stays writable.
//
// Thread-safety: requires the commit lock. Ownership: borrows the view and the index.
#pragma once

#include <cassert>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/functional/function_ref.h"
#include "catalog/commit_view.h"
#include "lake/guard/lake_side.h"

namespace varve {

// Rules of the guard alone; the others are verify's.
inline constexpr std::string_view kLiveFileRule = "live-file";
inline constexpr std::string_view kOneDeleteFileRule = "one-delete-file";
inline constexpr std::string_view kErasedRowRule = "visible-row-erased";

// An insert has no `before`, a delete no `after`.
struct ChangedRow {
  const VisitedRow* before = nullptr;
  const VisitedRow* after = nullptr;

  const VisitedRow& row() const {
    assert(before != nullptr || after != nullptr);
    return after != nullptr ? *after : *before;
  }
  // Whether the row only got an end, or an earlier one.
  bool only_ends() const {
    return before != nullptr && after != nullptr && after->end() < before->end() &&
           after->version().payload == before->version().payload;
  }
};

class InvariantCheck {
 public:
  using Invariant = absl::FunctionRef<void(LakeSide*)>;
  using RowInvariant = absl::FunctionRef<void(LakeSide*, const VisitedRow&)>;

  InvariantCheck(const CommitView* commit, ReverseIndex* index)
      : commit_(*commit),
        before_(commit, CommitView::Side::kBefore, index),
        after_(commit, CommitView::Side::kAfter, index) {}

  const CommitView& commit() const { return commit_; }
  LakeSide& before() { return before_; }
  LakeSide& after() { return after_; }

  void Require(Invariant invariant);
  // `row`: of the lake after the commit. Before it, all rows with its key are evaluated.
  void Require(const VisitedRow& row, RowInvariant invariant);
  // For what is wrong with the change itself.
  void Refuse(Breach breach);
  // Refuses, unless the erased row broke the invariant: then erasing it is a repair.
  void RefuseErasure(const VisitedRow& erased, RowInvariant invariant);

  // Whether the check is decided: nothing more needs to be evaluated.
  bool is_done() const { return violation_.has_value() || is_exempt_; }
  // A violation (violation.h), an error of reading, or OK.
  absl::Status Outcome() const;

  // True the first time it is asked about an object.
  bool IsFirstVisit(RelationId relation, int64_t id) {
    return visited_.emplace(relation, id).second;
  }
  // Whether the commit flushes or compacts the table: it takes rows out of their place, and writes
  // files that hold old rows. These files inherit what was wrong with the rows.
  bool MovesRowsOf(int64_t table);
  bool AddsFilesTo(int64_t table);
  // To another lake (moved_tables.h).
  bool MovesAway(int64_t table);
  bool ChangesColumnsOf(int64_t table);

 private:
  void RefuseNew(std::vector<Breach> found, const std::vector<Breach>& known);
  std::vector<Breach> Evaluate(LakeSide* lake, const VisitedRow& row, RowInvariant invariant);
  bool OnlyInserts() const;
  bool IsBeingLoaded();
  void FindNewFiles();

  const CommitView& commit_;
  LakeSide before_;
  LakeSide after_;
  std::optional<Breach> violation_;
  bool is_exempt_ = false;
  absl::flat_hash_set<std::pair<RelationId, int64_t>> visited_;
  // Sets of tables, each made when it is first needed.
  std::optional<absl::flat_hash_set<int64_t>> with_new_files_;
  std::map<int64_t, bool> moves_away_;
  absl::flat_hash_set<int64_t> moved_;  // made with `with_new_files_`
  std::optional<absl::flat_hash_set<int64_t>> with_changed_columns_;
};

}  // namespace varve
