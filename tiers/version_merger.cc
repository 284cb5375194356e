#include "tiers/version_merger.h"

#include <algorithm>
#include <utility>

#include "base/status.h"
#include "tiers/memory_format.h"

namespace varve {
namespace {

// The first of `count` rows from `from` on whose key is not below `limit`. Runs are mostly long or
// of one row, so the steps double. Requires: the keys ascend; the row `from` is below.
template <typename KeyOf>
size_t EndOfRun(size_t count, size_t from, std::string_view limit, const KeyOf& key_of) {
  size_t step = 1;
  size_t low = from;
  while (low + step < count && key_of(low + step) < limit) {
    low += step;
    step *= 2;
  }
  size_t high = std::min(low + step, count);
  ++low;
  while (low < high) {
    const size_t middle = low + (high - low) / 2;
    key_of(middle) < limit ? low = middle + 1 : high = middle;
  }
  return low;
}

bool IsBehind(std::string_view handle, const PackBounds& pack) {
  return pack.last_is_in_pack ? handle > pack.last : handle >= pack.last;
}

}  // namespace

std::string_view VersionMerger::Input::position() const {
  switch (state) {
    case State::kPending: return pack->bounds().first;
    case State::kChosen: return key;
    default: return block.keys[next];
  }
}

std::string_view VersionMerger::Input::handle() const {
  return state == State::kPending ? std::string_view(pack->bounds().first)
                                  : HandleOfVersionKey(position());
}

void VersionMerger::Input::GoTo(size_t row) {
  next = row;
  if (state == State::kChosen && next < rows.size()) {
    key.clear();
    pack->AppendKey(rows[next], &key);
  }
}

VersionMerger::VersionMerger(std::vector<std::unique_ptr<VersionSource>> sources)
    : VersionMerger(std::move(sources), {}, {}) {}

VersionMerger::VersionMerger(std::vector<std::unique_ptr<VersionSource>> sources,
                             std::vector<std::unique_ptr<ColumnarSource>> lanes,
                             const ScanRequest& request)
    : in_any_order_(request.options.order == ScanOrder::kAny),
      cuts_packs_(!request.all_versions()),
      request_(lanes.empty() ? nullptr : &request) {
  inputs_.reserve(sources.size() + lanes.size());
  for (std::unique_ptr<VersionSource>& source : sources) {
    inputs_.emplace_back().source = std::move(source);
  }
  for (size_t lane = 0; lane < lanes.size(); ++lane) {
    inputs_.emplace_back().packs = std::move(lanes[lane]);
    inputs_.back().lane = lane;
  }
}

VersionMerger::~VersionMerger() {
  if (report_) {
    report_(block_rows_);
  }
}

absl::Status VersionMerger::Fill(Input* input) {
  using State = Input::State;
  while (input->state != State::kDone && input->state != State::kPending && !input->has_rows()) {
    input->next = 0;
    bool more = false;
    if (input->is_lane()) {
      VARVE_ASSIGN_OR_RETURN(input->pack, input->packs->NextPack());
      more = input->pack != nullptr;
    } else {
      VARVE_ASSIGN_OR_RETURN(more, input->source->Next(&input->block));
      block_rows_ += input->block.num_rows();
    }
    input->state = !more ? State::kDone : input->is_lane() ? State::kPending : State::kBlock;
  }
  return absl::OkStatus();
}

bool VersionMerger::ComesBehind(const Input& other, const PackBounds& pack) {
  return IsBehind(other.handle(), pack);
}

bool VersionMerger::StandsAlone(const Input& pending) const {
  return std::all_of(inputs_.begin(), inputs_.end(), [&](const Input& other) {
    return &other == &pending || other.state == Input::State::kDone ||
           (in_any_order_ && other.is_lane()) || ComesBehind(other, pending.pack->bounds());
  });
}

bool VersionMerger::IsUnhidden(const Input& pending) const {
  return std::all_of(inputs_.begin(), inputs_.end(), [&](const Input& other) {
    return other.is_lane() || other.state == Input::State::kDone ||
           ComesBehind(other, pending.pack->bounds());
  });
}

// A guess, from the sources' current blocks. Each such row ends a run, which costs as much as
// copying so many rows of the pack.
bool VersionMerger::HasFewNewerRows(const Input& pending) const {
  constexpr size_t kRowsPerRun = 64;
  const PackBounds& pack = pending.pack->bounds();
  return std::ranges::all_of(inputs_, [&](const Input& other) {
    if (other.is_lane() || other.state == Input::State::kDone) return true;
    const size_t row = other.next + std::max<size_t>(pack.rows / kRowsPerRun, 2);
    return row >= other.block.num_rows() ||
           IsBehind(HandleOfVersionKey(other.block.keys[row]), pack);
  });
}

VersionMerger::Input* VersionMerger::FirstSource() {
  Input* first = nullptr;
  for (Input& input : inputs_) {
    if (!input.is_lane() && input.state != Input::State::kDone &&
        (first == nullptr || input.position() < first->position())) {
      first = &input;
    }
  }
  return first;
}

bool VersionMerger::IsRowOfAnswer(const VersionBlock& block, size_t row) const {
  return !block.is_erased(row) &&
         (request_->by_interval() ? IsVisible(block.begins[row], block.ends[row], *request_->at)
                                  : !request_->IsLeftOut(block.begins[row], block.ends[row]));
}

absl::StatusOr<bool> VersionMerger::HideInPack(Input* pending, std::string_view key) {
  ColumnarPack& pack = *pending->pack;
  VARVE_RETURN_IF_ERROR(pack.ReadKeys());
  const auto key_of = [&](size_t row) {
    scratch_.clear();
    pack.AppendKey(row, &scratch_);
    return std::string_view(scratch_);
  };
  const size_t rows = pack.bounds().rows;
  size_t& row = pending->next;
  if (row < rows && key_of(row) < key) {
    row = EndOfRun(rows, row, key, key_of);
  }
  if (row == rows || key_of(row) != key) {
    return false;
  }
  pack.Hide(row++);
  return true;
}

absl::StatusOr<bool> VersionMerger::HideInLanes(std::string_view key) {
  bool is_nowhere = true;
  for (Input& lane : inputs_) {
    if (!lane.is_lane() || lane.state == Input::State::kDone || lane.position() > key) {
      continue;
    }
    if (lane.state != Input::State::kPending ||
        IsBehind(HandleOfVersionKey(key), lane.pack->bounds())) {
      is_nowhere = false;
      continue;
    }
    VARVE_ASSIGN_OR_RETURN(const bool is_hidden, HideInPack(&lane, key));
    if (is_hidden) {
      return true;  // L2 has each version once
    }
  }
  return is_nowhere;
}

absl::Status VersionMerger::ApplyRemovals(const Input& pending) {
  for (Input* newest = FirstSource();
       newest != nullptr && !ComesBehind(*newest, pending.pack->bounds()) &&
       !IsRowOfAnswer(newest->block, newest->next);
       newest = FirstSource()) {
    const std::string_view key = newest->position();
    VARVE_ASSIGN_OR_RETURN(const bool is_applied, HideInLanes(key));
    if (!is_applied) {
      break;
    }
    for (Input& older : inputs_) {
      if (&older != newest && !older.is_lane() && older.state != Input::State::kDone &&
          older.position() == key) {
        older.GoTo(older.next + 1);
        VARVE_RETURN_IF_ERROR(Fill(&older));
      }
    }
    newest->GoTo(newest->next + 1);
    VARVE_RETURN_IF_ERROR(Fill(newest));
  }
  return absl::OkStatus();
}

absl::Status VersionMerger::ChooseRows(Input* pending) {
  ++packs_merged_;
  VARVE_ASSIGN_OR_RETURN(pending->rows, pending->pack->VisibleRows());
  if (!pending->rows.empty()) {
    VARVE_RETURN_IF_ERROR(pending->pack->ReadKeys());
  }
  pending->state = Input::State::kChosen;
  pending->GoTo(0);
  return absl::OkStatus();
}

// Other packs may reach into this one with invisible rows alone.
absl::Status VersionMerger::ChooseRowsBeside(const Input& pending) {
  for (Input& other : inputs_) {
    while (&other != &pending && other.state == Input::State::kPending &&
           !ComesBehind(other, pending.pack->bounds()) && IsUnhidden(other)) {
      VARVE_RETURN_IF_ERROR(ChooseRows(&other));
      VARVE_RETURN_IF_ERROR(Fill(&other));
    }
  }
  return absl::OkStatus();
}

absl::Status VersionMerger::ReadBlock(Input* pending) {
  ++packs_merged_;
  VARVE_RETURN_IF_ERROR(pending->pack->ReadBlock(&pending->block));
  block_rows_ += pending->block.num_rows();
  pending->state = Input::State::kBlock;
  pending->next = 0;
  return absl::OkStatus();
}

absl::Status VersionMerger::TakeRows(Input* first, Run* run) {
  const bool is_block = first->state == Input::State::kBlock;
  size_t end = is_block ? first->block.num_rows() : first->rows.size();
  for (Input& other : inputs_) {
    if (&other == first || other.state == Input::State::kDone ||
        (in_any_order_ && first->is_lane() && other.is_lane())) {
      continue;
    }
    if (other.state != Input::State::kPending && other.position() == first->position()) {
      other.GoTo(other.next + 1);  // an older image
      VARVE_RETURN_IF_ERROR(Fill(&other));
      if (other.state == Input::State::kDone) {
        continue;
      }
    }
    if (end == first->next + 1) {
      continue;
    }
    end = is_block ? EndOfRun(end, first->next, other.position(),
                              [&](size_t row) { return first->block.keys[row]; })
                   : EndOfRun(end, first->next, other.position(), [&](size_t row) {
                       scratch_.clear();
                       first->pack->AppendKey(first->rows[row], &scratch_);
                       return std::string_view(scratch_);
                     });
  }
  const size_t from = first->next;
  *run = {.lane = first->lane};
  if (is_block) {
    run->block = &first->block;
    run->from = from;
    run->to = end;
  } else {
    run->to = end - from;
    run->pack = first->pack;
    run->rows = first->rows.subspan(from, end - from);
  }
  first->GoTo(end);
  return absl::OkStatus();
}

absl::StatusOr<bool> VersionMerger::NextBlock(Run* run) {
  assert(!cuts_packs_);
  VARVE_ASSIGN_OR_RETURN(const bool has_rows, Next(run));
  if (has_rows && run->pack != nullptr) {
    VARVE_RETURN_IF_ERROR(run->pack->ReadBlock(&pack_block_));
    *run = {.block = &pack_block_, .from = 0, .to = pack_block_.num_rows()};
  }
  return has_rows;
}

absl::StatusOr<bool> VersionMerger::Next(Run* run) {
  while (true) {
    Input* first = nullptr;
    for (Input& input : inputs_) {
      VARVE_RETURN_IF_ERROR(Fill(&input));
      // Of equal keys that of the newer source, which comes first, is taken.
      if (input.state != Input::State::kDone &&
          (first == nullptr || input.position() < first->position())) {
        first = &input;
      }
    }
    if (first == nullptr) {
      return false;
    }
    if (first->state != Input::State::kPending) {
      VARVE_RETURN_IF_ERROR(TakeRows(first, run));
      return true;
    }
    if (cuts_packs_ && !IsUnhidden(*first)) {
      VARVE_RETURN_IF_ERROR(first->pack->NarrowToRange());
      VARVE_RETURN_IF_ERROR(ApplyRemovals(*first));
    }
    const bool may_cut = cuts_packs_ && IsUnhidden(*first);
    if (may_cut && !StandsAlone(*first)) {
      VARVE_RETURN_IF_ERROR(ChooseRowsBeside(*first));
    }
    if (StandsAlone(*first)) {
      *run = {.to = first->pack->bounds().rows, .pack = first->pack, .lane = first->lane};
      first->state = Input::State::kChosen;  // with no rows left
      first->rows = {};
      first->next = 0;
      return true;
    }
    VARVE_RETURN_IF_ERROR(may_cut || (cuts_at_newer_rows_ && HasFewNewerRows(*first))
                              ? ChooseRows(first)
                              : ReadBlock(first));
  }
}

}  // namespace varve
