#include "sql/locks/session_locks.h"

#include <string>
#include <vector>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "relations/inlined_names.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

constexpr size_t kMaxAdvisoryLocks = 100'000;  // of one session

// DuckDB retries a commit whose error contains the word "concurrent".
absl::Status DeadlockError(const std::vector<int32_t>& cycle) {
  std::string detail;
  for (size_t i = 0; i < cycle.size(); ++i) {
    StrAppend(&detail, i == 0 ? "" : "\n", "Process ", cycle[i],
              " waits for a lock of concurrent process ", cycle[(i + 1) % cycle.size()], ".");
  }
  return SqlError{.state = std::string(kDeadlockDetected),
                  .message = "deadlock detected",
                  .detail = std::move(detail)}
      .ToStatus();
}

bool IsExplicit(const LockRequest& request) {
  return request.row.has_value()
             ? (request.modes & (lock_mode::kKeyWrite | lock_mode::kKeyClaim)) == 0
             : !request.is_for_session && (request.modes & ~lock_mode::kWeak) != 0;
}

LockRequest RequestOf(const SessionLocks::Advisory& lock, bool is_for_session) {
  return {.name = {.key = lock.key}, .modes = lock.mode, .is_for_session = is_for_session};
}

}  // namespace

SessionLocks::SessionLocks(std::shared_ptr<LockTable> table, Options options)
    : owner_(std::move(table), options.pid, std::move(options.wake)),
      warn_(std::move(options.warn)),
      idle_until_stalled_(options.idle_until_stalled) {}

void SessionLocks::BeginAttempt() {
  owner_.StallAt(absl::InfiniteFuture());
  is_in_attempt_ = true;
  must_repeat_ = false;
  is_queued_ = false;
  strong_releases_ = owner_.table().strong_releases();
  calls_before_.merge(calls_of_attempt_);
}

absl::Status SessionLocks::Repeat() {
  must_repeat_ = true;
  return MakeError(kLockNotAvailable, "the statement has to start again because of a lock");
}

void SessionLocks::EndAttempts() {
  if (std::exchange(has_queued_, false)) owner_.LeaveQueue();
  // Only a transaction that expects serialization failures may lose a row it has written.
  if (!rereads_ && !has_explicit_locks_) owner_.StallAt(absl::Now() + idle_until_stalled_);
  is_in_attempt_ = false;
  must_repeat_ = false;
  is_queued_ = false;
  calls_of_attempt_.clear();
  calls_before_.clear();
}

void SessionLocks::NoteHeld(const LockRequest& request) {
  if (!IsExplicit(request)) return;
  (request.modes == lock_mode::kDefinition ? has_redefined_ : has_explicit_locks_) = true;
}

absl::StatusOr<SessionLocks::Taken> SessionLocks::Take(const LockRequest& request, bool waits) {
  using Outcome = LockTable::Owner::Outcome;
  if (is_queued_) return Repeat();
  switch (owner_.Acquire(request, waits && is_in_attempt_)) {
    case Outcome::kHeldAlready: NoteHeld(request); return Taken::kAlready;
    case Outcome::kAcquired: NoteHeld(request); return Taken::kNow;
    case Outcome::kQueued: is_queued_ = has_queued_ = true; return Repeat();
    case Outcome::kDeadlock: must_repeat_ = false; return DeadlockError(owner_.cycle());
    case Outcome::kBusy: break;
  }
  if (!waits) return Taken::kNot;
  return MakeError(sqlstate::kFeatureNotSupported, "waiting for a lock in a view is not supported",
                   "Call the function in the statement itself.");
}

// DuckDB keeps a flush or an expiry open for as long as its user does. These write rows of
// DuckLake's tables, and drop tables of inlined rows. Of two transactions that have written the
// same, the second to commit fails, so only one that expects serialization failures may pass.
bool SessionLocks::MayPassStalled(const LockRequest& request, bool is_lake_row) const {
  const bool is_write = request.row.has_value() ? (request.modes & lock_mode::kKeyWrite) != 0
                                                : request.modes == lock_mode::kRowExclusive ||
                                                      request.modes == lock_mode::kDefinition;
  return is_write && !rereads_ && (is_lake_row || ParseInlinedName(request.name.table).has_value());
}

absl::Status SessionLocks::TakeTable(std::string_view schema, std::string_view table,
                                     LockModes mode, IfLocked if_locked) {
  if (!is_in_attempt_) return absl::OkStatus();
  LockRequest request = {.name = {.schema = schema, .table = table}, .modes = mode};
  request.passes_stalled = MayPassStalled(request, /*is_lake_row=*/false);
  VARVE_ASSIGN_OR_RETURN(const Taken taken, Take(request, if_locked == IfLocked::kWait));
  if (taken == Taken::kNot) {
    return MakeError(kLockNotAvailable,
                     StrCat("could not obtain lock on relation \"", table, "\""));
  }
  // The lock's last holder may have committed after the statement chose its state.
  const bool may_be_stale =
      taken == Taken::kNow && owner_.table().strong_releases() != strong_releases_;
  return may_be_stale && rereads_ ? Repeat() : absl::OkStatus();
}

void SessionLocks::EndTransaction() {
  owner_.EndTransaction();
  has_explicit_locks_ = false;
  has_redefined_ = false;
  job_holds_.clear();
  transaction_advisory_ = 0;
}

// --- Advisory locks ---

bool SessionLocks::SkipsRepeatedCall(const AdvisoryCall& call) {
  const auto found = calls_before_.find(call);
  if (found == calls_before_.end()) return false;
  calls_of_attempt_.insert(calls_before_.extract(found));
  return true;
}

void SessionLocks::NoteCall(const AdvisoryCall& call) {
  if (is_in_attempt_) calls_of_attempt_.insert(call);
}

absl::StatusOr<bool> SessionLocks::TakeAdvisory(const Advisory& lock, bool is_for_session,
                                                bool waits) {
  if (is_for_session && SkipsRepeatedCall({lock, false})) return true;
  if (session_advisory_.size() + transaction_advisory_ >= kMaxAdvisoryLocks) {
    return MakeError(sqlstate::kOutOfMemory,
                     StrCat("a session can hold at most ", kMaxAdvisoryLocks, " advisory locks"));
  }
  VARVE_ASSIGN_OR_RETURN(const Taken taken, Take(RequestOf(lock, is_for_session), waits));
  if (taken == Taken::kNot) return false;
  if (is_for_session) {
    ++session_advisory_[lock];
    NoteCall({lock, false});
  } else if (taken == Taken::kNow) {
    ++transaction_advisory_;
  }
  return true;
}

bool SessionLocks::ReleaseAdvisory(const Advisory& lock) {
  if (SkipsRepeatedCall({lock, true})) return true;
  const auto found = session_advisory_.find(lock);
  if (found == session_advisory_.end()) {
    if (warn_) warn_(StrCat("you don't own a lock of type ", LockModeName(lock.mode)));
    return false;
  }
  if (--found->second == 0) {
    session_advisory_.erase(found);
    owner_.Release(RequestOf(lock, /*is_for_session=*/true));
  }
  NoteCall({lock, true});
  return true;
}

void SessionLocks::ReleaseAllAdvisory() {
  for (const auto& [lock, count] : std::exchange(session_advisory_, {})) {
    owner_.Release(RequestOf(lock, /*is_for_session=*/true));
  }
  calls_of_attempt_.clear();
  calls_before_.clear();
}

}  // namespace varve::sql
