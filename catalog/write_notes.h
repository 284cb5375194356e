// What main has done since a branch was created. Expiry erases ducklake_snapshot_changes and the
// change feed is truncated, so while a lake has refs its commits leave notes in `default`:
//
//   noted/ID/ACT    the last commit that did this to the schema, table, view or macro
//   noted/any       the last commit that changed any row or relation
//
// Restores and retractions are noted by the snapshots that they make. Heal makes none, so it calls
// NoteAct.
//
// Thread-safety: free functions; those that take a commit need the commit lock.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string_view>

#include "absl/status/statusor.h"
#include "catalog/commit.h"
#include "catalog/footprint.h"

namespace varve {

// The kinds of action that a merge tells apart. Their names are stored.
enum class Act : uint8_t {
  kCreate,
  kRestore,
  kInsert,
  kDelete,
  kAlter,
  kRename,
  kFlush,
  kCompact,
  kRepair,  // heal, or rows that no snapshot accounts for
  kSet,     // of an option
  kDrop,
};
using Acts = std::set<Act>;
std::string_view NameOf(Act act);

// By object. Creations are left out: changes_made gives no id for them, nor for renames.
std::map<int64_t, Acts> ActsOf(const Footprint& snapshot);

// These do nothing in a lake without branches or tags.
void NoteAct(Commit* commit, int64_t object, Act act);
void NoteActs(Commit* commit, const Footprint& snapshot);
void NoteAnyChange(Commit* commit);

// What commits after `csn` did. Requires: a ref has existed since then.
absl::StatusOr<Acts> ActsSince(const StoreSnapshot& main, int64_t object, Csn csn);
absl::StatusOr<bool> HasChangedSince(const StoreSnapshot& main, Csn csn);

// Removes all notes if no ref is left. Requires: the commit leads its group.
absl::Status RemoveUnneededNotes(Commit* commit);

}  // namespace varve
