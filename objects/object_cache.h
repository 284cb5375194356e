// Reads objects by ranges, and keeps what was read on the local disk, within a budget.
//
// For objects that never change and are named by their content: where the parts of two names behind
// the last '/' are equal, so are the bytes. An object is cut into blocks of 64 KiB. Those that are
// missing come in one request where they lie side by side, or nearly so, and in several at once
// where not. Each becomes a file of the directory:
//
//   CONTENT.NUMBER    the block's bytes | XXH3-64 of them and of the file's name (8)
//
// It is written under a working name and synced by nobody: a file that a crash left half written
// does not match its checksum, and counts as missing. Its time is that of its last use. When the
// files outgrow the budget, the least recently used ones go; so any process may use the directory
// beside others, and files may vanish at any moment.
//
// A store that could not be reached is left alone for some seconds, for longer each time; an object
// that was not there or was damaged for a minute: who reads here has another way, and is not to
// wait for the same error again.
//
// Thread-safety: any thread; none waits for another one's requests. Ownership: shares the store.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "objects/object_store.h"

namespace varve {

struct ObjectCacheOptions {
  std::string directory;  // made when there is something to keep
  uint64_t budget = 0;    // bytes of files in it
  // After the store could not be reached; doubles up to sixteen times that.
  absl::Duration rest = absl::Seconds(5);
  absl::Duration rest_of_object = absl::Minutes(1);  // after it was not there, or damaged
};

// Where bytes of an object go.
struct ObjectRange {
  uint64_t offset = 0;
  size_t size = 0;
  char* to = nullptr;
};

class ObjectCache {
 public:
  static constexpr uint64_t kBlockSize = uint64_t{64} << 10;

  ObjectCache(std::shared_ptr<ObjectStore> store, ObjectCacheOptions options)
      : store_(std::move(store)), options_(std::move(options)) {}

  // Reads ranges of an object of this size. Requires: they lie in it. Errors: NotFound, DataLoss
  // (the object is shorter), and those of the store.
  absl::Status Read(const std::string& object, uint64_t object_size,
                    std::span<const ObjectRange> ranges);

  // Removes what is kept of an object that is no longer needed.
  void Remove(const std::string& object, uint64_t object_size);
  // What came of the object is damaged: it goes, and is asked for again after a minute.
  void Drop(const std::string& object, uint64_t object_size);

  struct Counters {
    uint64_t requests = 0;
    uint64_t bytes = 0;   // that came
    uint64_t hits = 0;    // blocks that were here
    uint64_t misses = 0;  // … that were not
    uint64_t size = 0;    // of the files

    Counters& operator+=(const Counters& other) {
      requests += other.requests;
      bytes += other.bytes;
      hits += other.hits;
      misses += other.misses;
      size += other.size;
      return *this;
    }
  };
  Counters counters();

 private:
  struct Source {
    const std::string& object;
    uint64_t size;
    std::span<const ObjectRange> ranges;
  };
  // Consecutive blocks: [first, end).
  struct Run {
    uint64_t first = 0;
    uint64_t end = 0;
  };

  std::string PathOf(const Source& source, uint64_t block) const;
  // The block as it is kept; nullopt: it is not, or not whole.
  std::optional<std::string> Find(const Source& source, uint64_t block) const;
  void Keep(const Source& source, uint64_t block, std::string_view bytes);
  absl::Status Fetch(const Source& source, const Run& run);
  absl::Status CheckIsWorthAsking(const std::string& object);
  void Note(const std::string& object, const absl::Status& status);
  // Lists the files; removes the least recently used ones if they are too many.
  void MakeRoom();

  const std::shared_ptr<ObjectStore> store_;
  const ObjectCacheOptions options_;
  std::atomic<uint64_t> requests_ = 0;
  std::atomic<uint64_t> bytes_ = 0;
  std::atomic<uint64_t> hits_ = 0;
  std::atomic<uint64_t> misses_ = 0;
  std::atomic<uint64_t> size_ = 0;  // as of the last listing, and what was kept since
  std::atomic<uint64_t> kept_since_ = 0;
  std::atomic<bool> is_listed_ = false;
  std::mutex listing_;

  std::mutex mutex_;  // of what follows
  absl::Time store_rests_until_ = absl::InfinitePast();
  int failures_ = 0;  // since an answer came
  std::map<std::string, absl::Time, std::less<>> object_rests_until_;
};

}  // namespace varve
