// Blocks of memory for large changes, within one budget for the process.
//
// Beyond the budget a block is a mapping of a temporary file, which the kernel writes out and
// evicts when memory is short. The file has no name, so a crash leaves nothing behind. Its space is
// allocated beforehand; if that fails, the block is on the heap, and a warning is logged.
//
// Thread-safety: any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>

namespace varve {

struct SpillOptions {
  std::string directory;
  uint64_t budget_bytes = std::numeric_limits<uint64_t>::max();
};

// For the blocks that are allocated from now on.
void ConfigureSpilling(SpillOptions options);

// Of the blocks that are in files now.
uint64_t SpilledBytes();

class SpillableBlock {
 public:
  static constexpr size_t kAlignment = 64;

  explicit SpillableBlock(size_t bytes);
  ~SpillableBlock();
  SpillableBlock(const SpillableBlock&) = delete;
  SpillableBlock& operator=(const SpillableBlock&) = delete;

  void* data() const { return data_; }

 private:
  const size_t bytes_;
  void* data_ = nullptr;
  bool is_spilled_ = false;
};

}  // namespace varve
