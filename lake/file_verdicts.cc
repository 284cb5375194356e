#include "lake/file_verdicts.h"

#include <algorithm>
#include <utility>

namespace varve {

void FileVerdicts::AddChunk(std::span<const int64_t> ids) {
  if (!ids.empty()) {
    chunks_.push_back({.ids = ids, .first = num_files_});
    num_files_ += ids.size();
  }
}

void FileVerdicts::AddFiles(std::vector<int64_t> ids) {
  AddChunk(owned_.emplace_back(std::move(ids)));
}

void FileVerdicts::AddFiles(std::shared_ptr<const ColumnVector> ids) {
  AddChunk(shared_.emplace_back(std::move(ids))->int64s());
}

void FileVerdicts::ClearFiles() {
  chunks_.clear();
  shared_.clear();
  owned_.clear();
  num_files_ = 0;
}

void FileVerdicts::Start() {
  verdicts_.assign(num_files_, kSaysNothing);
  chunk_ = 0;
  next_ = 0;
}

bool FileVerdicts::MoveTo(int64_t id) {
  while (chunk_ < chunks_.size() && chunks_[chunk_].ids.back() < id) {
    ++chunk_;
    next_ = 0;
  }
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
    const Chunk& chunk = chunks_[chunk_];
    // Mostly the rows are those of the next files, with rows of ended files between them.
    uint8_t* const of_files = verdicts_.data() + chunk.first;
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

std::vector<int64_t> FileVerdicts::Remaining() const {
  // Most files are pruned, so whole blocks are compared first.
  static const std::vector<uint8_t> kNoMatches(256, kNoMatch);
  std::vector<int64_t> remaining;
  for (const Chunk& chunk : chunks_) {
    const uint8_t* const verdicts = verdicts_.data() + chunk.first;
    for (size_t block = 0; block < chunk.ids.size(); block += kNoMatches.size()) {
      const size_t end = std::min(block + kNoMatches.size(), chunk.ids.size());
      if (std::equal(verdicts + block, verdicts + end, kNoMatches.begin())) continue;
      for (size_t i = block; i < end; ++i) {
        if (verdicts[i] != kNoMatch) remaining.push_back(chunk.ids[i]);
      }
    }
  }
  return remaining;
}

}  // namespace varve
