// The locks of one session, and what its statements do when one is busy.
//
// A statement runs in attempts. It never waits in the middle of one: it joins the lock's queue and
// returns an error. Its session sees must_repeat(), undoes the attempt's changes, waits, and starts
// the statement again. The locks that an attempt has acquired stay.
//
// Thread-safety: one thread at a time. Ownership: shares the lock table.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "sql/locks/lock_table.h"

namespace varve::sql {

inline constexpr std::string_view kLockNotAvailable = "55P03";
inline constexpr std::string_view kDeadlockDetected = "40P01";

class SessionLocks {
 public:
  struct Options {
    int32_t pid = 0;
    std::function<void()> wake;                                    // see LockTable::Owner
    std::function<void(std::string_view message)> warn;            // may be null
    absl::Duration idle_until_stalled = absl::InfiniteDuration();  // between two statements
  };
  SessionLocks(std::shared_ptr<LockTable> table, Options options);

  // For waiting, savepoints and reports.
  LockTable::Owner& owner() { return owner_; }

  // --- Attempts ---

  void BeginAttempt();
  // Whether the statement reads the latest state when it starts again: READ COMMITTED.
  void set_rereads(bool rereads) { rereads_ = rereads; }
  bool rereads() const { return rereads_; }
  // Spoils the attempt, and returns an error to unwind it with. Whatever it returns is dropped.
  absl::Status Repeat();
  bool must_repeat() const { return must_repeat_; }
  bool is_queued() const { return is_queued_; }
  // The statement is over, or will not be started again.
  void EndAttempts();

  // --- Locks of the transaction ---

  enum class Taken : uint8_t { kAlready, kNow, kNot };
  // kNot: only without `waits`. Errors: that of Repeat; 40P01.
  absl::StatusOr<Taken> Take(const LockRequest& request, bool waits);
  // For LockRequest::passes_stalled. `is_lake_row`: it is for a row of a lake's table.
  bool MayPassStalled(const LockRequest& request, bool is_lake_row) const;
  // Does nothing outside of an attempt, where a statement is only described. Errors: also 55P03.
  absl::Status TakeTable(std::string_view schema, std::string_view table, LockModes mode,
                         IfLocked if_locked = IfLocked::kWait);
  // Whether the locks may go as soon as the commit has its place in the log. Those of plain writes
  // may, because the next to take them looks at what is written. Who follows any other lock expects
  // its next query to see the commit.
  bool may_release_early() const { return !has_explicit_locks_ && !has_redefined_; }
  // Keeps a hold on maintenance jobs (maintenance/job_holds.h) until the transaction ends.
  void KeepJobHold(std::shared_ptr<const void> hold) { job_holds_.push_back(std::move(hold)); }
  bool holds_jobs() const { return !job_holds_.empty(); }
  void EndTransaction();

  // --- Advisory locks ---

  struct Advisory {
    AdvisoryKey key;
    LockModes mode = lock_mode::kExclusive;

    auto operator<=>(const Advisory&) const = default;
  };
  // Whether it was taken. Errors: those of Take; 53200.
  absl::StatusOr<bool> TakeAdvisory(const Advisory& lock, bool is_for_session, bool waits);
  // Once for each time it was taken for the session. false, with a warning: it is not held.
  bool ReleaseAdvisory(const Advisory& lock);
  void ReleaseAllAdvisory();

 private:
  // The effects of a session's advisory calls cannot be undone, so the next attempt skips them.
  using AdvisoryCall = std::pair<Advisory, bool /*is_release*/>;
  bool SkipsRepeatedCall(const AdvisoryCall& call);
  void NoteCall(const AdvisoryCall& call);
  void NoteHeld(const LockRequest& request);

  LockTable::Owner owner_;
  const std::function<void(std::string_view message)> warn_;
  const absl::Duration idle_until_stalled_;

  bool is_in_attempt_ = false;
  bool rereads_ = false;
  bool must_repeat_ = false;
  bool is_queued_ = false;
  bool has_queued_ = false;       // in any attempt of the statement
  uint64_t strong_releases_ = 0;  // of the table, when the attempt began
  std::multiset<AdvisoryCall> calls_of_attempt_;
  std::multiset<AdvisoryCall> calls_before_;

  bool has_explicit_locks_ = false;
  bool has_redefined_ = false;  // it holds the lock of a DDL statement
  std::vector<std::shared_ptr<const void>> job_holds_;
  size_t transaction_advisory_ = 0;
  std::map<Advisory, uint64_t> session_advisory_;  // how often each is held
};

}  // namespace varve::sql
