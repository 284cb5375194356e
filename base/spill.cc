#include "base/spill.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cassert>
#include <cerrno>
#include <new>
#include <system_error>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/status/statusor.h"
#include "base/log.h"
#include "base/mutex.h"
#include "base/status.h"
#include "base/strings.h"

namespace varve {
namespace {

// Half of Linux's default limit on the mappings of a process.
constexpr size_t kMaxSpilledBlocks = 32'768;

struct SpillState {
  Mutex mutex;
  SpillOptions options ABSL_GUARDED_BY(mutex);
  uint64_t heap_bytes ABSL_GUARDED_BY(mutex) = 0;
  uint64_t spilled_bytes ABSL_GUARDED_BY(mutex) = 0;
  size_t spilled_blocks ABSL_GUARDED_BY(mutex) = 0;
  bool is_failing ABSL_GUARDED_BY(mutex) = false;
};

SpillState& GlobalSpillState() {
  static SpillState& state = *new SpillState;
  return state;
}

absl::StatusOr<void*> MapTemporaryFile(const std::string& directory, size_t bytes) {
  const auto failure = [](int error) {
    return absl::UnavailableError(std::generic_category().message(error));
  };
  const int file = open(directory.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, S_IRUSR | S_IWUSR);
  if (file < 0) return failure(errno);
  const absl::Cleanup close_file = [file] { close(file); };
  if (const int error = posix_fallocate(file, 0, static_cast<off_t>(bytes))) return failure(error);
  void* const data = mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (data == MAP_FAILED) return failure(errno);
  return data;
}

}  // namespace

void ConfigureSpilling(SpillOptions options) {
  SpillState& state = GlobalSpillState();
  const MutexLock lock(&state.mutex);
  state.options = std::move(options);
}

uint64_t SpilledBytes() {
  SpillState& state = GlobalSpillState();
  const MutexLock lock(&state.mutex);
  return state.spilled_bytes;
}

SpillableBlock::SpillableBlock(size_t bytes) : bytes_(bytes) {
  assert(bytes > 0);
  SpillState& state = GlobalSpillState();
  const MutexLock lock(&state.mutex);
  if (state.heap_bytes + bytes > state.options.budget_bytes) {
    const absl::StatusOr<void*> mapped =
        state.spilled_blocks < kMaxSpilledBlocks
            ? MapTemporaryFile(state.options.directory, bytes)
            : absl::ResourceExhaustedError("too many files are mapped");
    if (!mapped.ok() && !state.is_failing) {
      LogWarning(StrCat("cannot spill to ", state.options.directory, ": ",
                        MessageOf(mapped.status()), "; large changes stay in memory"));
    }
    state.is_failing = !mapped.ok();
    is_spilled_ = mapped.ok();
    data_ = mapped.value_or(nullptr);
  }
  if (!is_spilled_) data_ = ::operator new (bytes, std::align_val_t{kAlignment});
  (is_spilled_ ? state.spilled_bytes : state.heap_bytes) += bytes;
  if (is_spilled_) ++state.spilled_blocks;
}

SpillableBlock::~SpillableBlock() {
  if (is_spilled_) {
    munmap(data_, bytes_);
  } else {
    ::operator delete (data_, std::align_val_t{kAlignment});
  }
  SpillState& state = GlobalSpillState();
  const MutexLock lock(&state.mutex);
  (is_spilled_ ? state.spilled_bytes : state.heap_bytes) -= bytes_;
  if (is_spilled_) --state.spilled_blocks;
}

}  // namespace varve
