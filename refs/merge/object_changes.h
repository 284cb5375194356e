// What a branch did to each schema, table, view, macro and option.
//
// Thread-safety: value types and free functions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/name_path.h"
#include "catalog/write_notes.h"
#include "refs/merge/branch_changes.h"

namespace varve {

struct BranchChange {
  std::string name;       // "sales.orders"; the last one that it has on the branch
  std::string_view kind;  // "table", "view", "macro", "schema", "option" or "branch"
  Acts branch;
  Acts main;             // since the fork
  std::string conflict;  // why it cannot be merged; empty if it can
  // Net. An update counts as both.
  int64_t rows_added = 0;
  int64_t rows_deleted = 0;
  int64_t files_added = 0;  // data files
  std::string columns;      // see DescribeColumnChanges
  std::string by_rows;      // why a RowMerger must merge this table; empty if it need not
  bool sheds_definition =
      false;  // its rows are merged without the columns and layouts that it had on the way
  bool sheds_steps = false;       // only the net change of its rows is merged
  bool may_hide_changes = false;  // rows that look unchanged may differ in a column of main
  // With sheds_steps: only the steps of these snapshots are joined, into the last of them.
  std::optional<SnapshotInterval> joined_steps;

  // "changed on both sides (branch: insert; main: drop): REASON"
  std::string OnBothSides(std::string_view reason) const;
  // The first reason stays.
  void Refuse(std::string reason);
  void MergeByRows(std::string reason);
};

// "insert, alter"
std::string ActsText(const Acts& acts);

// By the branch's id. An object whose rows were only cleaned up has no acts.
using ObjectChanges = std::map<int64_t, BranchChange>;

// Fills in `name`, `kind` and `branch`.
absl::StatusOr<ObjectChanges> ReadObjectChanges(const MergeSides& sides,
                                                const BranchChanges& changes);

// A version of a schema, table, view or macro.
struct Naming {
  RelationId relation = 0;
  int64_t id = 0;
  int64_t schema = -1;  // that it lies in; -1: none
  std::string name;
  std::string uuid;  // empty for a macro
  SnapshotId begin = 0;
  bool is_live = false;
};
Naming NamingOf(RelationId relation, const Row& row);
// As of the view's snapshot. nullopt: the lake has no version of the object.
absl::StatusOr<std::optional<Naming>> LastNaming(const ReadView& view, int64_t object);
absl::StatusOr<NamePath> NamesOfNaming(const ReadView& view, const Naming& naming);
// What identifies the object on every ref and after every merge; empty if it has no version.
absl::StatusOr<std::string> KeyOfObject(const ReadView& view, int64_t object);
// "sales.orders"
absl::StatusOr<std::string> PathOfNaming(const ReadView& view, const Naming& naming);

}  // namespace varve
