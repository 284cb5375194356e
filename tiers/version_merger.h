// Merges the versions of several tiers in key order; of equal keys only the newest image remains.
//
// Versions come as runs: stretches of one source that nothing of another one comes between. A pack
// that stands alone, because no other source has a handle between its first and its last (edges
// included), comes as a run of its own before anything of it was read: whoever takes it may know
// that less than all of it is needed. A pack that nothing newer reaches into, but another pack
// does, can come in several runs of its visible rows: the merge then reads keys of few of them.
// Where any order will do, packs are not merged with each other, and such a pack stands alone.
//
// Unless all versions are asked for, newer images that are no rows of the answer (erased or ended
// ones) do not keep a pack from standing alone: they hide its rows (ColumnarPack::Hide) and do not
// come themselves. Nor do rows beyond the last handle that a pack has in the range.
//
// Thread-safety: one thread. Ownership: owns its sources, and borrows the request.
#pragma once

#include <cstddef>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "tiers/columnar_source.h"
#include "tiers/scan_request.h"
#include "tiers/version_source.h"

namespace varve {

// The lanes of L2.
inline constexpr size_t kLiveLane = 0;
inline constexpr size_t kEndedLane = 1;
inline constexpr size_t kNumLanes = 2;

class VersionMerger {
 public:
  // Merges blocks alone. Newer sources come first.
  explicit VersionMerger(std::vector<std::unique_ptr<VersionSource>> sources);
  // Beside them the packs of both lanes, or of none: they are older than all sources, and no two
  // have one identity. In any order rows of two packs may come as they like; those of sources come
  // in key order all the same, and behind all rows of packs with a smaller key, before all with a
  // larger one. When all versions are asked for, those that no snapshot shows included, packs
  // do not come in several runs but as blocks.
  VersionMerger(std::vector<std::unique_ptr<VersionSource>> sources,
                std::vector<std::unique_ptr<ColumnarSource>> lanes, const ScanRequest& request);
  ~VersionMerger();
  VersionMerger(const VersionMerger&) = delete;
  VersionMerger& operator=(const VersionMerger&) = delete;

  // A pack that a few newer rows reach into then comes in runs of its visible rows too, instead of
  // being read whole. For a caller that handles Run::rows in any relation.
  void CutPacksAtNewerRows() { cuts_at_newer_rows_ = cuts_packs_; }

  // Called on destruction with the number of rows that were read as blocks.
  void ReportBlockRowsTo(std::function<void(uint64_t)> report) { report_ = std::move(report); }

  static constexpr size_t kNoLane = std::numeric_limits<size_t>::max();

  // It lives until the next call.
  struct Run {
    // The rows [from, to) of a block.
    const VersionBlock* block = nullptr;
    size_t from = 0;
    size_t to = 0;
    // Or rows of a pack: with `rows` those, which are visible (ColumnarPack::VisibleRows), else
    // the pack stands alone and was not read; its rows are [0, bounds().rows).
    ColumnarPack* pack = nullptr;
    std::optional<std::span<const uint32_t>> rows;
    size_t lane = kNoLane;  // of the pack; kNoLane: it comes from a source
  };
  // false: there are no more.
  absl::StatusOr<bool> Next(Run* run);
  // The same, with every pack read into a block. Requires: all versions are asked for.
  absl::StatusOr<bool> NextBlock(Run* run);

  bool has_lanes() const { return !inputs_.empty() && inputs_.back().lane != kNoLane; }
  // Packs that had to be merged because they did not stand alone.
  uint64_t packs_merged() const { return packs_merged_; }

 private:
  struct Input {
    enum class State : uint8_t {
      kBlock,    // it has the rows of the block from `next` on
      kPending,  // it stands on a pack that was not read
      kChosen,   // it has `rows` of a pack from `next` on
      kDone,
    };
    bool has_rows() const {
      return (state == State::kBlock && next < block.num_rows()) ||
             (state == State::kChosen && next < rows.size());
    }
    // What it comes with next: a version key, or the first handle of a pending pack, which sorts
    // before the keys of its versions.
    std::string_view position() const;
    std::string_view handle() const;
    bool is_lane() const { return packs != nullptr; }
    // On to another of its rows.
    void GoTo(size_t row);

    std::unique_ptr<VersionSource> source;  // or …
    std::unique_ptr<ColumnarSource> packs;  // … a lane of L2
    size_t lane = kNoLane;
    ColumnarPack* pack = nullptr;  // that the lane stands on
    State state = State::kBlock;
    VersionBlock block;
    std::span<const uint32_t> rows;
    std::string key;  // of rows[next], for kChosen
    size_t next = 0;  // the first row that was not merged yet; kPending: that may be hidden
  };

  // Sees to it that the input has something, unless it is done.
  absl::Status Fill(Input* input);
  // Whether the input goes on behind the pack.
  static bool ComesBehind(const Input& other, const PackBounds& pack);
  bool StandsAlone(const Input& pending) const;
  // Whether none of the sources, which are newer, has a handle of the pack's: then its images are
  // the newest ones, and those that are not visible need not be merged.
  bool IsUnhidden(const Input& pending) const;
  bool HasFewNewerRows(const Input& pending) const;
  // Takes rows from the sources while they reach into the pack and only hide older images.
  absl::Status ApplyRemovals(const Input& pending);
  // The source with the smallest key, of equal ones the newest; null: all are done.
  Input* FirstSource();
  bool IsRowOfAnswer(const VersionBlock& block, size_t row) const;
  // Hides the version in the pending pack that has it. false: a lane may have it elsewhere.
  absl::StatusOr<bool> HideInLanes(std::string_view key);
  absl::StatusOr<bool> HideInPack(Input* pending, std::string_view key);
  absl::Status ChooseRows(Input* pending);
  absl::Status ChooseRowsBeside(const Input& pending);
  absl::Status ReadBlock(Input* pending);
  absl::Status TakeRows(Input* first, Run* run);

  const bool in_any_order_ = false;
  const bool cuts_packs_ = false;
  bool cuts_at_newer_rows_ = false;
  const ScanRequest* const request_ = nullptr;  // null: there are no lanes
  std::vector<Input> inputs_;
  std::string scratch_;      // a key
  VersionBlock pack_block_;  // of NextBlock
  uint64_t packs_merged_ = 0;
  uint64_t block_rows_ = 0;
  std::function<void(uint64_t)> report_;
};

}  // namespace varve
