#include "sql/transaction/commit_follow_ups.h"

#include <utility>

#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

constexpr std::chrono::seconds kWindowAfterCommit(1);
constexpr std::chrono::seconds kWindowAfterFlush(5);
constexpr std::chrono::seconds kWindowAfterFollowUp(2);
constexpr std::chrono::seconds kLongestFlushWindow(20);

}  // namespace

CommitFollowUps::Token CommitFollowUps::RegisterTransaction() const {
  const std::lock_guard lock(mutex_);
  return open_transactions_;
}

void CommitFollowUps::NoteCommit() {
  const std::lock_guard lock(mutex_);
  last_commit_ = Clock::now();
}

absl::Status CommitFollowUps::RunFlush(const std::function<absl::Status()>& commit) {
  std::unique_lock lock(mutex_);
  if (refuses_flushes_) {
    constexpr std::string_view kAdminShutdown = "57P01";
    return MakeError(kAdminShutdown, "nothing was committed: the server is shutting down");
  }
  ++committing_flushes_;
  lock.unlock();
  absl::Status status = commit();
  lock.lock();
  --committing_flushes_;
  if (status.ok()) {
    last_flush_ = last_follow_up_ = Clock::now();
  }
  return status;
}

void CommitFollowUps::NoteStatement(std::string_view text) {
  constexpr size_t kLongestFollowUp = 1'000;
  if (text.substr(0, kLongestFollowUp).find("ducklake_inlined_data_") == std::string_view::npos) {
    return;
  }
  const std::lock_guard lock(mutex_);
  if (const Clock::time_point now = Clock::now(); now < last_flush_ + kLongestFlushWindow) {
    last_follow_up_ = now;
  }
}

std::weak_ptr<const void> CommitFollowUps::WatchOpenTransactions() {
  const std::lock_guard lock(mutex_);
  return std::exchange(open_transactions_, nullptr);
}

void CommitFollowUps::RefuseFlushes() {
  const std::lock_guard lock(mutex_);
  refuses_flushes_ = true;
}

bool CommitFollowUps::HasRecentCommit() const {
  const std::lock_guard lock(mutex_);
  return Clock::now() < last_commit_ + kWindowAfterCommit;
}

bool CommitFollowUps::HasUnfinishedFlush(bool has_clients) const {
  const std::lock_guard lock(mutex_);
  const Clock::time_point now = Clock::now();
  return committing_flushes_ > 0 || now < last_follow_up_ + kWindowAfterFollowUp ||
         (has_clients && now < last_flush_ + kWindowAfterFlush);
}

}  // namespace varve::sql
