#include "replication/waiting_commits.h"

#include <rocksdb/iterator.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "replication/log.pb.h"
#include "store/batch_bytes.h"
#include "store/store_format.h"

namespace varve {
namespace {

// Keys of the family `default`, beside those of store/store_format.h.
constexpr std::string_view kWaitingKeyPrefix = "waiting/";  // + number, 20 digits: WaitingCommit
constexpr std::string_view kLoggedKeyPrefix = "logged/";    // + origin: how many of it the log has

constexpr uint64_t kGroupBytes = uint64_t{4} << 20;
constexpr uint64_t kMostBytes = uint64_t{256} << 20;
// How long a commit waits for the store before it is refused.
constexpr absl::Duration kPatience = absl::Seconds(30);

std::string KeyOf(uint64_t number) {
  return SlotName(kWaitingKeyPrefix, number);
}
std::string LoggedKey(std::string_view origin) {
  return StrCat(kLoggedKeyPrefix, origin);
}

// Calls `take` with each that waits, the oldest first.
absl::Status ForEachWaiting(
    const RowStore& row_store,
    const std::function<void(uint64_t number, const proto::WaitingCommit& commit)>& take) {
  const std::unique_ptr<rocksdb::Iterator> it(
      row_store.db().NewIterator(rocksdb::ReadOptions(), row_store.family(Family::kDefault)));
  for (it->Seek(ToSlice(kWaitingKeyPrefix));
       it->Valid() && it->key().starts_with(ToSlice(kWaitingKeyPrefix)); it->Next()) {
    proto::WaitingCommit commit;
    const std::optional<uint64_t> number =
        ParseNumber<uint64_t>(ToView(it->key()).substr(kWaitingKeyPrefix.size()));
    if (!number.has_value() ||
        !commit.ParseFromArray(it->value().data(), static_cast<int>(it->value().size()))) {
      return absl::DataLossError(
          StrCat(row_store.path(), ": a commit that waits for the shared log is damaged"));
    }
    take(*number, commit);
  }
  return FromRocksDb(it->status(), "reading commits that wait for the shared log");
}

absl::StatusOr<uint64_t> GetNumber(const RowStore& row_store, const std::string& key) {
  std::string value;
  const rocksdb::Status got =
      row_store.db().Get(rocksdb::ReadOptions(), row_store.family(Family::kDefault), key, &value);
  if (!got.IsNotFound()) {
    VARVE_RETURN_IF_ERROR(FromRocksDb(got, "reading the catalog"));
  }
  return ParseNumber<uint64_t>(value).value_or(0);
}

}  // namespace

absl::Status WaitingCommits::Read(const RowStore& row_store) {
  const std::lock_guard lock(mutex_);
  commits_.clear();
  origin_.clear();
  first_ = 1;
  bytes_ = 0;
  return ForEachWaiting(row_store, [&](uint64_t number, const proto::WaitingCommit& commit) {
    if (commits_.empty()) {
      origin_ = commit.origin();
      first_ = number;
    }
    commits_.push_back(
        {.bytes = commit.batch().size(), .time = absl::FromUnixMicros(commit.time())});
    bytes_ += commit.batch().size();
  });
}

absl::Status WaitingCommits::Forget(RowStore* row_store) {
  rocksdb::WriteBatch batch;
  VARVE_RETURN_IF_ERROR(ForEachWaiting(*row_store, [&](uint64_t number, const auto& /*commit*/) {
    batch.Delete(row_store->family(Family::kDefault), KeyOf(number)).PermitUncheckedError();
  }));
  return batch.Count() == 0 ? absl::OkStatus() : row_store->Write(&batch, /*sync=*/true);
}

void WaitingCommits::Begin(std::string origin) {
  const std::lock_guard lock(mutex_);
  origin_ = std::move(origin);
  first_ = 1;
  has_ended_ = false;
}

void WaitingCommits::End() {
  const std::lock_guard lock(mutex_);
  has_ended_ = true;
  changed_.notify_all();
}

void WaitingCommits::Close() {
  const std::lock_guard lock(mutex_);
  has_ended_ = is_closed_ = true;
  changed_.notify_all();
}

bool WaitingCommits::is_open() const {
  const std::lock_guard lock(mutex_);
  return !has_ended_;
}

absl::Status WaitingCommits::WaitForRoom(absl::Duration most) const {
  std::unique_lock lock(mutex_);
  const bool has_room = changed_.wait_for(lock, absl::ToChronoNanoseconds(kPatience), [&] {
    return has_ended_ || commits_.empty() || (bytes_ < kMostBytes && LagNow().time < most);
  });
  return has_room
             ? absl::OkStatus()
             : absl::UnavailableError(StrCat(
                   "the shared log is ",
                   absl::FormatDuration(absl::Trunc(LagNow().time, absl::Seconds(1))),
                   " behind, since its store takes nothing: nothing was committed; try again"));
}

absl::Status WaitingCommits::Write(RowStore* row_store, rocksdb::WriteBatch* batch) {
  proto::WaitingCommit commit;
  std::string key;
  {
    const std::lock_guard lock(mutex_);
    if (has_ended_) {
      return absl::AbortedError("another process writes to the shared log now");
    }
    commit.set_origin(origin_);
    key = KeyOf(first_ + commits_.size());
  }
  VARVE_ASSIGN_OR_RETURN(const uint64_t csn, GetNumber(*row_store, std::string(kLastCsnKey)));
  const absl::Time now = absl::Now();
  commit.set_batch(batch->Data());
  commit.set_time(absl::ToUnixMicros(now));
  commit.set_after_csn(csn);
  batch->Put(row_store->family(Family::kDefault), key, commit.SerializeAsString())
      .PermitUncheckedError();
  VARVE_RETURN_IF_ERROR(row_store->Write(batch, /*sync=*/false));
  const std::lock_guard lock(mutex_);
  commits_.push_back({.bytes = commit.batch().size(), .time = now});
  bytes_ += commit.batch().size();
  changed_.notify_all();
  return absl::OkStatus();
}

WaitingGroup WaitingCommits::All() const {
  const std::lock_guard lock(mutex_);
  return commits_.empty() ? WaitingGroup()
                          : WaitingGroup{.origin = origin_, .last = first_ + commits_.size() - 1};
}

absl::StatusOr<WaitingGroup> WaitingCommits::Next(const RowStore& row_store) const {
  WaitingGroup group;
  uint64_t number = 0;
  {
    const std::lock_guard lock(mutex_);
    if (commits_.empty()) {
      return group;
    }
    group.origin = origin_;
    number = first_;
    group.last = first_ - 1;
    uint64_t bytes = 0;
    for (const Commit& commit : commits_) {
      bytes += commit.bytes;
      if (group.last >= first_ && bytes > kGroupBytes) {
        break;
      }
      ++group.last;
    }
  }
  for (; number <= group.last; ++number) {
    std::string value;
    VARVE_RETURN_IF_ERROR(
        FromRocksDb(row_store.db().Get(rocksdb::ReadOptions(), row_store.family(Family::kDefault),
                                       KeyOf(number), &value),
                    "reading a commit that waits for the shared log"));
    proto::WaitingCommit commit;
    if (!commit.ParseFromString(value)) {
      return absl::DataLossError(
          StrCat(row_store.path(), ": a commit that waits for the shared log is damaged"));
    }
    AppendBatch(commit.batch(), &group.batch);
  }
  rocksdb::WriteBatch logged;
  logged
      .Put(row_store.family(Family::kDefault), LoggedKey(group.origin), std::to_string(group.last))
      .PermitUncheckedError();
  AppendBatch(logged.Data(), &group.batch);
  return group;
}

void WaitingCommits::PutLogged(const RowStore& row_store, uint64_t last,
                               rocksdb::WriteBatch* batch) const {
  rocksdb::ColumnFamilyHandle* const family = row_store.family(Family::kDefault);
  const std::lock_guard lock(mutex_);
  batch->Put(family, LoggedKey(origin_), std::to_string(last)).PermitUncheckedError();
  for (uint64_t number = first_; number <= last; ++number) {
    batch->Delete(family, KeyOf(number)).PermitUncheckedError();
  }
}

void WaitingCommits::Remove(uint64_t last) {
  const std::lock_guard lock(mutex_);
  for (; first_ <= last; ++first_) {
    bytes_ -= commits_.front().bytes;
    commits_.pop_front();
    ++sent_;
  }
  changed_.notify_all();
}

bool WaitingCommits::WaitForSome() const {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return is_closed_ || (!has_ended_ && !commits_.empty()); });
  return !is_closed_;
}

bool WaitingCommits::WaitForNone(absl::Duration longest) const {
  std::unique_lock lock(mutex_);
  return changed_.wait_for(lock, absl::ToChronoNanoseconds(longest), [this] {
    return has_ended_ || commits_.empty();
  }) && commits_.empty();
}

bool WaitingCommits::WaitUntilSent(absl::Duration longest) const {
  std::unique_lock lock(mutex_);
  const uint64_t all = sent_ + commits_.size();
  changed_.wait_for(lock, absl::ToChronoNanoseconds(longest),
                    [&] { return has_ended_ || sent_ >= all; });
  return sent_ >= all;
}

WaitingCommits::Lag WaitingCommits::LagNow() const {
  return {.commits = commits_.size(),
          .bytes = bytes_,
          .time = commits_.empty()
                      ? absl::ZeroDuration()
                      : std::max(absl::Now() - commits_.front().time, absl::ZeroDuration()),
          .sent = sent_};
}

WaitingCommits::Lag WaitingCommits::lag() const {
  const std::lock_guard lock(mutex_);
  return LagNow();
}

absl::StatusOr<LostCommits> FindLostCommits(const RowStore& aside, const RowStore& followed) {
  LostCommits lost;
  absl::Status status;
  std::string origin;
  uint64_t logged = 0;
  VARVE_RETURN_IF_ERROR(
      ForEachWaiting(aside, [&](uint64_t number, const proto::WaitingCommit& commit) {
        if (origin.empty()) {
          origin = commit.origin();
          const absl::StatusOr<uint64_t> found = GetNumber(followed, LoggedKey(origin));
          status = found.status();
          logged = found.value_or(0);
        }
        if (number > logged && lost.after_csn == 0) {
          lost.after_csn = commit.after_csn();
        }
      }));
  VARVE_RETURN_IF_ERROR(status);
  VARVE_ASSIGN_OR_RETURN(const uint64_t last, GetNumber(aside, std::string(kLastCsnKey)));
  lost.commits = lost.after_csn == 0 ? 0 : last - lost.after_csn;
  return lost;
}

}  // namespace varve
