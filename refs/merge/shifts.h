// Renumbers the rows of a branch as if it had begun at main's head: every number that it has taken
// from a counter moves by as much as main's counter is ahead of the branch's start. The start may
// be above main's counter (ref_start.h), so a shift can be negative. The counters of a stacked
// branch jump again where it has left its source, and that jump is taken out too.
//
// Thread-safety: immutable once read.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "refs/merge/branch_changes.h"

namespace varve {

// What gives out the values of a column.
enum class Counter : uint8_t { kNone, kSnapshot, kSchemaVersion, kCatalogId, kFileId, kRowId };

// Of a BIGINT column of DuckLake's relations; nullopt: it is undecided, and cannot be merged.
std::optional<Counter> CounterOfColumn(std::string_view column);

// -1: the table has no statistics.
absl::StatusOr<int64_t> ReadNextRowId(const ReadView& view, int64_t table);

struct Shift {
  int64_t first = 0;  // the first value that is the branch's
  int64_t by = 0;
  // From each of these values on, which follow jumps, another amount replaces `by`.
  std::map<int64_t, int64_t> by_after_jump;

  bool moves() const { return by != 0 || !by_after_jump.empty(); }
  int64_t operator()(int64_t value) const;
};

class Shifts {
 public:
  static absl::StatusOr<Shifts> Read(const MergeSides& sides, const BranchChanges& changes);

  // Requires: not kRowId.
  const Shift& Of(Counter counter) const;
  Shift OfRowIds(int64_t table) const;
  // Of an object or a layout, once it is merged. nullopt: main has dropped its twin.
  std::optional<int64_t> IdOf(int64_t id) const;

  // The name of the relation on main.
  std::string NameOf(const ChangedRelation& relation) const;
  // Errors: InvalidArgument (changes_made cannot be read).
  absl::StatusOr<Row> Apply(const ChangedRelation& relation, Row row) const;

 private:
  absl::Status FindSharedVersions(const MergeSides& sides, const BranchChanges& changes);
  Shift OfSchemaVersion(int64_t table, int64_t schema_version) const;
  std::string NameOf(const InlinedName& name) const;
  absl::Status ApplyToBuiltin(const ChangedRelation& relation, Row* row) const;
  absl::StatusOr<std::string> ApplyToChangesMade(std::string_view text) const;

  std::map<Counter, Shift> counters_;
  std::map<int64_t, std::optional<int64_t>> twins_;
  std::map<int64_t, Shift> row_ids_;  // by table
  // Tables and schema versions from before the fork, under which the branch has made inlined
  // tables.
  std::set<std::pair<int64_t, int64_t>> shared_versions_;
};

}  // namespace varve
