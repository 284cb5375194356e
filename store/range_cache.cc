#include "store/range_cache.h"

#include <algorithm>
#include <cassert>
#include <iterator>
#include <utility>
#include <vector>

namespace varve {
namespace {

// The puts and deletes of one family. Iterating fails at any other kind of write.
class PointWrites : public rocksdb::WriteBatch::Handler {
 public:
  using Write = std::pair<std::string_view, std::optional<std::string_view>>;

  explicit PointWrites(uint32_t family_id) : family_id_(family_id) {}
  const std::vector<Write>& writes() const { return writes_; }

  rocksdb::Status PutCF(uint32_t family_id, const rocksdb::Slice& key,
                        const rocksdb::Slice& value) override {
    if (family_id == family_id_) writes_.emplace_back(key.ToStringView(), value.ToStringView());
    return rocksdb::Status::OK();
  }
  rocksdb::Status DeleteCF(uint32_t family_id, const rocksdb::Slice& key) override {
    if (family_id == family_id_) writes_.emplace_back(key.ToStringView(), std::nullopt);
    return rocksdb::Status::OK();
  }

 private:
  const uint32_t family_id_;
  std::vector<Write> writes_;
};

template <typename Ranges>
auto RangeWith(Ranges& ranges, std::string_view key) {
  auto found = ranges.upper_bound(key);
  return found != ranges.begin() && key < (--found)->second.end ? found : ranges.end();
}

}  // namespace

RangeCache::Answer RangeCache::Find(Sequence at, std::string* key, std::string_view upper,
                                    std::string* value) const {
  if (*key >= upper) return Answer::kNoRow;
  const MutexLock lock(&mutex_);
  if (at > sequence_) return Answer::kUnknown;
  for (auto found = RangeWith(ranges_, *key); found != ranges_.end(); ++found) {
    const auto& [start, range] = *found;
    if (start > *key || range.since > at) break;
    if (range.value.has_value() && start == *key) {
      value->assign(*range.value);
      return Answer::kRow;
    }
    if (range.end >= upper) return Answer::kNoRow;
    key->assign(range.end);
  }
  return Answer::kUnknown;
}

void RangeCache::Remember(Sequence at, std::string_view from, std::string_view to,
                          std::optional<std::string_view> value) {
  assert(from <= to);
  const MutexLock lock(&mutex_);
  if (at > sequence_) {
    Forget();
    sequence_ = at;
  }
  if (at < sequence_ || bytes_ >= kMostBytes) return;  // the next write makes room
  if (from < to) AddEmpty(from, to);
  if (!value.has_value() || value->size() > kMostValueBytes || ranges_.contains(to)) return;
  const std::string_view key = Store(to);
  ranges_[key] = {.end = {key.data(), key.size() + 1}, .value = Store(*value), .since = at};
}

void RangeCache::AddEmpty(std::string_view from, std::string_view to) {
  auto first = ranges_.upper_bound(from);
  if (first != ranges_.begin() && from <= std::prev(first)->second.end) {
    if (to <= (--first)->second.end) return;
  } else {
    first = ranges_.try_emplace(first, Store(from));
  }
  const auto last = ranges_.lower_bound(to);
  first->second.end = std::max(Store(to), std::prev(last)->second.end);
  first->second.since = sequence_;
  ranges_.erase(std::next(first), last);
}

void RangeCache::Apply(const rocksdb::WriteBatch& batch, Sequence before, Sequence after) {
  PointWrites changes(family_id_);
  const bool is_followed = after - before == batch.Count() && batch.GetDataSize() <= kMostBytes &&
                           batch.Iterate(&changes).ok();
  const MutexLock lock(&mutex_);
  if (!is_followed || before != sequence_ || bytes_ >= kMostBytes) Forget();
  sequence_ = after;
  for (const auto& [key, value] : changes.writes()) Write(key, value);
}

void RangeCache::Write(std::string_view key, std::optional<std::string_view> value) {
  const auto found = RangeWith(ranges_, key);
  if (found == ranges_.end() || (!value.has_value() && found->first != key)) return;
  const std::string_view start = found->first == key ? found->first : Store(key);
  const std::string_view end = std::exchange(found->second.end, start);
  if (value.has_value() && value->size() > kMostValueBytes) {
    ranges_.erase(start);
    return;
  }
  if (value.has_value()) value = Store(*value);
  ranges_[start] = {.end = end, .value = value, .since = sequence_};
}

std::string_view RangeCache::Store(std::string_view bytes) {
  bytes_ += bytes.size() + 1;
  auto* const copy = static_cast<char*>(arena_.allocate(bytes.size() + 1, 1));
  *std::ranges::copy(bytes, copy).out = '\0';
  return {copy, bytes.size()};
}

void RangeCache::Forget() {
  ranges_.clear();
  arena_.release();
  bytes_ = 0;
}

}  // namespace varve
