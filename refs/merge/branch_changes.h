// The net changes of a branch: its own keys, compared with the fork. The cost follows their number.
//
// Thread-safety: value types and free functions.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/row.h"
#include "catalog/read_view.h"
#include "catalog/ref_set.h"
#include "catalog/row_transaction.h"
#include "relations/inlined_names.h"

namespace varve {

// The three lakes of a merge, each at its last snapshot, and all from one state of main. Main and
// the branch give the same ids, also of relations, to different things.
struct MergeSides {
  std::shared_ptr<const Ref> ref;
  ReadView fork;  // or the past snapshot that the branch starts from
  ReadView branch;
  ReadView main;  // the target; in an update, a branch that has just started from it
  std::shared_ptr<const CatalogState> lake;  // main's state
  // The snapshot that the branch's own follow on main. If it is above main's last one, empty
  // snapshots fill the gap, and the branch's keep their numbers.
  SnapshotId onto = 0;
  SnapshotId start = 0;      // the snapshots to merge follow this one
  int64_t first_own_id = 0;  // of the objects and layouts that the branch has created
  // Objects whose changes up to a snapshot main has from another branch (published.h).
  std::map<int64_t, SnapshotId> published;
  // Main's ids of objects and layouts that it has under another one, or no longer.
  std::map<int64_t, std::optional<int64_t>> twins;
  // In an update: a relative may yet merge some of its snapshots, so what it has taken back counts.
  bool keeps_steps = false;

  // NotFound, also if the branch has another id (ref_id.h); FailedPrecondition: it is a tag.
  static absl::StatusOr<MergeSides> Read(const ReadView& main, std::string_view branch,
                                         std::optional<std::string_view> id = {});

  bool has_diverged() const {
    return ref->has_other_base() || main.last_snapshot() != fork.last_snapshot();
  }
  int64_t snapshot_shift() const {
    return static_cast<int64_t>(onto) - static_cast<int64_t>(start);
  }
  // The state that both sides have changed the object from, with the branch's ids.
  ReadView BaseOf(int64_t object) const;
  // nullopt: it is the branch's own, or main is known to have dropped it.
  std::optional<int64_t> IdOnMain(int64_t object) const;
};

// A version of a row that the branch has added (no `before`), erased (no `after`) or updated.
struct ChangedVersion {
  std::string handle;  // with its ordinal
  SnapshotId begin = 0;
  std::optional<Row> before;
  std::optional<Row> after;
  // The handle, the begin and `before` are those of main's equal row, which gets the end of
  // `after`.
  bool ends_counterpart = false;

  const Row& row() const { return after.has_value() ? *after : *before; }
  RowVersion name() const { return {.handle = handle, .begin = begin}; }
};

struct ChangedRelation {
  RelationRef schema;  // the branch's; the fork's if it is dropped
  std::optional<InlinedName> inlined;
  bool is_created = false;
  bool is_dropped = false;
  std::vector<ChangedVersion> versions;  // in key order

  // Require: the relation has the column.
  std::optional<int64_t> Int(const Row& row, std::string_view column) const;
  std::string_view Text(const Row& row, std::string_view column) const;  // NULL is empty
  // The last part of the column `path`.
  std::string_view FileName(const Row& row) const;
  // Whether there is a row, and it has no end.
  bool IsLive(const std::optional<Row>& row) const;
  // The schema, table, view or macro that the row belongs to, if any.
  std::optional<int64_t> OwnerOf(const Row& row) const;
};

struct BranchChanges {
  std::vector<ChangedRelation> relations;  // DuckLake's and inlined ones, by id
  std::vector<std::string> foreign;        // other tables that were changed, and altered ones
  // Tables of the fork, with the snapshot of their drop (ended_files.h).
  std::map<int64_t, int64_t> dropped_tables;
  bool discards_files = false;  // something was left out, so files may have lost their rows

  // An empty one if the built-in relation is unchanged.
  const ChangedRelation& Of(RelationId relation) const;
  // Null if it is unchanged.
  ChangedRelation* Find(RelationId relation);
};

// Whether a row of the object has changed in one of these relations.
bool ChangesPartOf(const BranchChanges& changes, int64_t object,
                   bool (*is_part)(const RelationSchema&));

// Leaves out what is never merged: the rows of ref_start.h, and the removal of empty inlined tables
// after a flush, which main's next flush repeats.
absl::StatusOr<BranchChanges> ReadBranchChanges(const MergeSides& sides);

// The newest version with this key up to the view's snapshot, also if it has ended.
absl::StatusOr<std::optional<VersionedRow>> LastVersion(const ReadView& view, RelationId relation,
                                                        std::span<const Datum> key);
absl::StatusOr<std::optional<VersionedRow>> LastVersion(const ReadView& view, RelationId relation,
                                                        int64_t id);
// The same with the key of `row`.
absl::StatusOr<std::optional<VersionedRow>> LastVersionLike(const ReadView& view,
                                                            const RelationSchema& relation,
                                                            const Row& row);

}  // namespace varve
