// What short reads have found in one column family: rows, and ranges without any. Writes update it,
// so a commit finds here what the one before it has read, and seeks neither memtables nor files.
//
// It relies only on a sequence number always showing the same rows. A write that it was not told of
// leaves a gap in the numbers, and then it forgets everything.
//
// Thread-safety: any thread. Ownership: of its RowStore.
#pragma once

#include <rocksdb/types.h>
#include <rocksdb/write_batch.h>

#include <cstddef>
#include <cstdint>
#include <memory_resource>
#include <optional>
#include <string>
#include <string_view>

#include "absl/container/btree_map.h"
#include "base/mutex.h"

namespace varve {

class RangeCache {
 public:
  using Sequence = rocksdb::SequenceNumber;
  enum class Answer : uint8_t { kRow, kNoRow, kUnknown };

  static constexpr size_t kMostBytes = 512 << 10;  // of keys and values
  static constexpr size_t kMostValueBytes = 4 << 10;

  explicit RangeCache(uint32_t family_id) : family_id_(family_id) {}

  // Looks for the first row from `*key` on and before `upper`. kRow: `*key` and `*value` are its.
  // kUnknown: there is none before the new `*key`.
  Answer Find(Sequence at, std::string* key, std::string_view upper, std::string* value) const;

  // No key lies from `from` on and before `to`. With a value, `to` is a row.
  // Requires: from <= to.
  void Remember(Sequence at, std::string_view from, std::string_view to,
                std::optional<std::string_view> value = std::nullopt);

  // The batch was written. The numbers are the database's last ones before and after that.
  void Apply(const rocksdb::WriteBatch& batch, Sequence before, Sequence after);

 private:
  // Of the keys from its start to before `end`, only the start may be a row.
  struct Range {
    std::string_view end;
    std::optional<std::string_view> value;
    Sequence since = 0;  // it holds from then on, up to `sequence_`
  };

  void AddEmpty(std::string_view from, std::string_view to) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Write(std::string_view key, std::optional<std::string_view> value)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // A copy, which a zero byte follows.
  std::string_view Store(std::string_view bytes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Forget() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const uint32_t family_id_;
  mutable Mutex mutex_;
  Sequence sequence_ ABSL_GUARDED_BY(mutex_) = 0;
  absl::btree_map<std::string_view, Range> ranges_ ABSL_GUARDED_BY(mutex_);  // by start; disjoint
  std::pmr::monotonic_buffer_resource arena_ ABSL_GUARDED_BY(mutex_);
  size_t bytes_ ABSL_GUARDED_BY(mutex_) = 0;  // in the arena
};

}  // namespace varve
