// The commits of a served catalog whose clients may not have got the answer, and so may delete
// their files (abandoned_commits.h). Until that is settled, they must stay retractable: dependent
// commits (dependents.h) wait, and retention keeps what they replaced.
//
//   unanswered ── the client goes on ──► forgotten; a flush only after its follow-up queries
//       │
//       │ the connection breaks or stays silent; the commit is a previous writer's
//       ▼
//   in doubt ── its files stay ──► forgotten after some hours; dependents wait only at first
//       │
//       ▼
//   abandoned: dependents are refused until it is retracted
//
// Only a look at the files ends the protection, so dependents are also refused while the storage
// does not answer. If a commit is abandoned and cannot be retracted, they go on. But nobody may
// erase what the commit has replaced, because a restore needs that.
//
// This class asks no storage. The server does, and reports here (server/abandonment_watch.h).
//
// Thread-safety: any thread. Ownership: the catalog's (Catalog::listener); each `catalog` argument
// is that one.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "catalog/lasting_listener.h"
#include "catalog/row_transaction.h"
#include "lake/retract/abandonment_report.h"
#include "lake/retract/doubt_record.h"

namespace varve {

class Dependents;

class CommitsInDoubt : public LastingListener {
 public:
  using Clock = std::chrono::steady_clock;
  using Id = uint64_t;

  // Takes over the previous writer's last commits if the catalog has begun to take commits, and
  // forgets all if it has ceased to. Otherwise cheap.
  void NoteRole(const Catalog& catalog);

  // --- For the session that commits ---

  struct Committer {
    // Only DuckDB is known to send a statement right after the answer. Nobody waits for others.
    bool is_duckdb = false;
    bool flushes = false;
  };
  // Call before the commit. nullopt: it adds no file that a client would delete.
  std::optional<Id> Add(const Catalog& catalog, const RowTransaction& transaction, Committer who);
  void NoteFailed(Id id);
  void NoteAnswered(Id id);
  // DuckDB has finished the first transaction after its flush.
  void NoteFollowedUp(Id id);
  void NoteDisconnected(Id id);
  // A query has failed that may be the follow-up of any recent flush.
  void NoteFailedFollowUp();

  // --- For sessions that commit later ---

  // The unsettled commits that the transaction builds on.
  absl::StatusOr<std::vector<Id>> FindDependencies(const RowTransaction& transaction);
  // If so, calls `wake` when one is answered. Other ends of the wait have to be polled for.
  bool MustWaitFor(std::span<const Id> ids, const std::function<void()>& wake);
  // The snapshot of one that is abandoned, and can be retracted.
  std::optional<SnapshotId> FindAbandoned(std::span<const Id> ids) const;
  // The snapshot of one whose files could not be looked for.
  std::optional<SnapshotId> FindUnseen(std::span<const Id> ids) const;
  // The snapshot of one that may yet need a repair, so that its history must not be erased.
  std::optional<SnapshotId> FindUnrepaired(std::span<const Id> ids) const;

  // Waits until the commits up to a snapshot are settled, or nobody waits for them any more.
  void AwaitUpTo(SnapshotId last);

  // --- For sessions that read ---

  // Waits while the view has an unsettled commit that deleted rows of the table. Otherwise a DELETE
  // could miss rows that a retraction brings back. Aborted: such a commit was retracted after the
  // view was taken.
  absl::Status AwaitDeletes(const ReadView& view, int64_t table);

  // --- For the server ---

  struct Check {
    Id id = 0;
    SnapshotId snapshot = 0;
    Clock::time_point begun;
    bool may_be_unanswered = true;  // see doubt_record.h
  };
  // The commits whose files are to be looked for now, the newest first.
  std::vector<Check> DueChecks();
  // `found`: nullopt if it is not abandoned. Returns whether that is news.
  bool NoteChecked(const Catalog& catalog, const Check& check, std::optional<Abandonment> found);
  // The storage cannot be asked, so waiting is of no use. If it `may_recover`, the commit stays
  // protected until a check succeeds.
  void NoteCheckFailed(const Check& check, bool may_recover);
  void NoteRetracted(SnapshotId snapshot, SnapshotId by);

  // The newest first.
  std::vector<Abandonment> Abandoned() const;
  // Zero while a commit holds others back, or holds retention.
  absl::Duration TimeToNextCheck() const;
  // If one does, all are inherited anew from the record, as after a restart.
  void NoteClosing() override;
  // For the next start. nullopt: there is nothing to record.
  // `keeps_inherited`: also those of the previous writer that have passed their first checks.
  std::optional<DoubtRecord> Record(const Catalog& catalog, bool keeps_inherited = false) const;

 private:
  enum class Stage : uint8_t { kUnanswered, kFollowUp, kInDoubt };
  struct Entry {
    SnapshotId snapshot = 0;
    Stage stage = Stage::kUnanswered;
    Committer who;
    bool is_inherited = true;  // from a previous writer
    bool may_be_unanswered = true;
    bool has_failed_check = false;  // the last one
    bool may_define = true;         // false: it is known to change no definition
    Clock::time_point added = Clock::now();
    // Dependents wait until then; in doubt, until a check that began then.
    std::optional<Clock::time_point> held_until;
    std::shared_ptr<const void> retention;  // a reader from before the commit (view_registry.h)
    Clock::time_point retained_until;       // at least
    Clock::time_point next_check;
    Clock::duration pause{};
    std::optional<Abandonment> abandonment;
    SnapshotId retracted_by = 0;                   // 0: it is not retracted
    std::shared_ptr<const Dependents> dependents;  // of no commit yet; null: not read yet
    std::vector<std::function<void()>> waiters;

    bool Holds(Clock::time_point now) const;
    bool IsDormant() const {
      return stage == Stage::kInDoubt && !held_until.has_value() && retention == nullptr &&
             !abandonment.has_value();
    }
    bool Refuses() const { return abandonment.has_value() && abandonment->obstacle.empty(); }
    bool NeedsHistory() const;
    bool IsUnseen() const { return has_failed_check && !abandonment.has_value() && NeedsHistory(); }
    void Doubt();
    void Release();
    void ScheduleCheck(Clock::time_point checked);
  };
  absl::Status Inherit(const Catalog& catalog);
  std::optional<SnapshotId> Find(std::span<const Id> ids, bool (Entry::*is_wanted)() const) const;
  // Does nothing if the entry is gone. `change` returns whether it stays.
  void Update(Id id, const std::function<bool(Entry&)>& change);

  std::mutex role_mutex_;  // taken before mutex_
  std::atomic<bool> is_writer_ = false;
  mutable std::mutex mutex_;  // of what follows
  std::map<Id, Entry> entries_;
  Id next_id_ = 1;
};

}  // namespace varve
