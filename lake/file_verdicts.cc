#include "lake/file_verdicts.h"

#include <algorithm>
#include <cassert>
#include <optional>
#include <utility>

#include "absl/container/inlined_vector.h"

namespace varve {

void FileVerdicts::AddChunk(std::span<const int64_t> ids,
                            std::shared_ptr<const ColumnVector> shared) {
  if (!ids.empty()) {
    chunks_.push_back({.ids = ids, .shared = std::move(shared)});
    num_files_ += ids.size();
  }
}

void FileVerdicts::AddFiles(std::vector<int64_t> ids) {
  AddChunk(owned_.emplace_back(std::move(ids)), nullptr);
}

void FileVerdicts::AddFiles(std::shared_ptr<const ColumnVector> ids) {
  const std::span<const int64_t> values = ids->int64s();
  AddChunk(values, std::move(ids));
}

void FileVerdicts::ClearFiles() {
  chunks_.clear();
  owned_.clear();
  num_files_ = 0;
}

void FileVerdicts::Start() {
  for (Chunk& chunk : chunks_) {
    chunk.verdicts.clear();
    chunk.excluded.clear();
  }
  chunk_ = 0;
  next_ = 0;
}

void FileVerdicts::SkipChunksBefore(int64_t id) {
  while (chunk_ < chunks_.size() && chunks_[chunk_].ids.back() < id) {
    ++chunk_;
    next_ = 0;
  }
}

bool FileVerdicts::MoveTo(int64_t id) {
  SkipChunksBefore(id);
  if (chunk_ == chunks_.size()) {
    return false;
  }
  const std::span<const int64_t> ids = chunks_[chunk_].ids;
  if (ids[next_] < id) {
    ++next_;  // mostly it is the next one
  }
  if (ids[next_] < id) {
    next_ = static_cast<size_t>(
        std::lower_bound(ids.begin() + static_cast<std::ptrdiff_t>(next_), ids.end(), id) -
        ids.begin());
  }
  return true;
}

void FileVerdicts::Add(std::span<const int64_t> ids, std::span<const uint8_t> verdicts) {
  for (size_t i = 0; i < ids.size();) {
    if (!MoveTo(ids[i])) {
      return;
    }
    Chunk& chunk = chunks_[chunk_];
    chunk.verdicts.resize(chunk.ids.size(), kSaysNothing);
    // The last file of an excluded pack may have another row.
    if (!chunk.excluded.empty() && next_ < chunk.excluded.back().to) {
      assert(next_ + 1 == chunk.excluded.back().to);
      chunk.verdicts[--chunk.excluded.back().to] = kNoMatch;
    }
    // Mostly the rows are those of the next files, with rows of ended files between them.
    uint8_t* const of_files = chunk.verdicts.data();
    const std::span<const int64_t> files = chunk.ids;
    size_t next = next_;
    for (; i < ids.size(); ++i) {
      if (ids[i] > files[next]) {
        if (next + 1 == files.size() || ids[i] > files[next + 1]) break;
        ++next;
      }
      if (ids[i] == files[next]) of_files[next] = std::max(of_files[next], verdicts[i]);
    }
    next_ = next;
  }
}

bool FileVerdicts::TryExclude(const IdPack& ids) {
  SkipChunksBefore(ids.first);
  absl::InlinedVector<IdRange, 4> ranges;  // of the chunks from the current one on
  for (size_t i = chunk_; i < chunks_.size() && chunks_[i].ids.front() <= ids.last; ++i) {
    if (chunks_[i].shared == nullptr) return false;
    const std::optional<IdRange> covered = FindCoveredFiles(ids, chunks_[i].shared);
    if (!covered.has_value()) return false;
    ranges.push_back(*covered);
  }
  for (size_t i = 0, first = chunk_; i < ranges.size(); ++i) {
    if (ranges[i].from == ranges[i].to) continue;
    chunk_ = first + i;
    next_ = ranges[i].to - 1;
    chunks_[chunk_].excluded.push_back(ranges[i]);
  }
  return !ranges.empty();
}

void FileVerdicts::AppendRemaining(const Chunk& chunk, IdRange range, Verdict other,
                                   std::vector<int64_t>* remaining) {
  if (chunk.verdicts.empty()) {
    remaining->insert(remaining->end(), chunk.ids.data() + range.from, chunk.ids.data() + range.to);
    return;
  }
  constexpr size_t kBlockFiles = 256;  // which mostly have one verdict
  const uint8_t* const verdicts = chunk.verdicts.data();
  const auto stays = [&](size_t i) { return verdicts[i] != kNoMatch && verdicts[i] != other; };
  for (size_t block = range.from; block < range.to; block += kBlockFiles) {
    const size_t end = std::min(block + kBlockFiles, range.to);
    if (!std::equal(verdicts + block + 1, verdicts + end, verdicts + block)) {
      for (size_t i = block; i < end; ++i) {
        if (stays(i)) remaining->push_back(chunk.ids[i]);
      }
    } else if (stays(block)) {
      remaining->insert(remaining->end(), chunk.ids.data() + block, chunk.ids.data() + end);
    }
  }
}

bool FileVerdicts::HasFileIn(int64_t first, int64_t last) {
  return MoveTo(first) && chunks_[chunk_].ids[next_] <= last;
}

std::vector<int64_t> FileVerdicts::Without(Verdict other) const {
  std::vector<int64_t> remaining;
  for (const Chunk& chunk : chunks_) {
    size_t from = 0;
    for (const IdRange& excluded : chunk.excluded) {
      AppendRemaining(chunk, {from, excluded.from}, other, &remaining);
      from = excluded.to;
    }
    AppendRemaining(chunk, {from, chunk.ids.size()}, other, &remaining);
  }
  return remaining;
}

}  // namespace varve
