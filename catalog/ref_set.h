// The branches and tags of a catalog, as its state lists them. refs/ has what is done with them.
//
// Thread-safety: value types; the RefSet of a state never changes.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "mvcc/visibility.h"

namespace varve {

// What a ref has in common with the other refs of its family (refs/ancestry.h). Own snapshots are
// counted from 1 along a stack of branches, and the own rows of each table from 0, because an
// update gives them other ids. These numbers are their ordinals.
struct RefAncestry {
  using RowCounts = std::map<std::string, int64_t>;  // by table
  // The snapshots up to `until` that no earlier run covers were committed on one branch.
  struct Run {
    Csn line = 0;
    uint64_t until = 0;
    RowCounts rows;  // the ordinals that it had given out
  };
  // Main has the snapshots up to `until` from another branch, but for the changes to some objects.
  struct Publication {
    uint64_t until = 0;
    std::set<std::string> except;
  };
  // An update has kept only the net change that the snapshots from `first` to `last` made to an
  // object. None of them but the last can be a merge base.
  struct Joined {
    uint64_t first = 0;
    uint64_t last = 0;
    std::string name;
  };
  // The rows with the ordinals [begin, end) have the ids from `id` on, on main.
  struct RowSpan {
    int64_t begin = 0;
    int64_t end = 0;
    int64_t id = 0;
  };
  using RowSpans = std::map<std::string, std::vector<RowSpan>>;  // by table; they do not overlap

  Csn line = 0;  // identifies the branch across its updates
  std::vector<Run> inherited;
  uint64_t skipped = 0;   // those before its first own snapshot
  uint64_t squashed = 0;  // how many of these that snapshot contains
  std::vector<Publication> published;
  // The objects that its updates have left out, with the last snapshot that lacks their changes.
  std::map<std::string, int64_t> discarded;
  std::vector<Joined> joined;
  RowCounts skipped_rows;  // those before its first own row
  RowSpans merged_rows;    // by other branches, since its last update
};

struct Ref {
  std::string name;
  bool is_tag = false;
  Csn fork = 0;  // main's last commit before it was created; no other ref ever has the same
  SnapshotId snapshot = 0;  // the one that it was created at
  // Main's tiers at the base. Main keeps these files, and its changes after `flushed_csn`.
  Csn flushed_csn = 0;
  std::vector<uint64_t> columnar_files;
  std::string owner;
  absl::Time created;
  std::optional<absl::Time> expires;
  // The commit of main whose rows it shows. From another ref, it has that one's.
  Csn base = fork;
  SnapshotId shared = snapshot;  // the last one that it has in common with main
  // Its own snapshots follow this one. It is `shared`, or an empty one above all that earlier
  // branches of the name had (refs/ref_start.h).
  SnapshotId start = snapshot;
  Csn family = fork;           // the same for refs that have own snapshots in common
  std::string merge_obstacle;  // why neither it nor a branch of it can be merged; empty: they can
  RefAncestry ancestry = {.line = fork};
  // It starts from a past snapshot, and keeps that state as its merge base.
  bool keeps_base = false;

  // Whether its changes are not simply all that it has written since the fork.
  bool has_other_base() const { return keeps_base || !ancestry.published.empty(); }
  // Programs of format 2 would misread it, or merge it.
  bool is_derived() const {
    return base != fork || (!is_tag && (!merge_obstacle.empty() || has_other_base()));
  }
  std::string_view kind() const { return is_tag ? "tag" : "branch"; }
  // "branch 'load-17'"
  std::string Label() const;
};

// By name.
using RefSet = std::map<std::string, std::shared_ptr<const Ref>, std::less<>>;

// Ascending.
std::vector<Csn> ForksOf(const RefSet& refs);
std::vector<Csn> BasesOf(const RefSet& refs);

}  // namespace varve
