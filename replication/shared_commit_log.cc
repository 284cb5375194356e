#include "replication/shared_commit_log.h"

#include <algorithm>
#include <utility>

#include "base/periodic_task.h"
#include "base/status.h"
#include "base/strings.h"
#include "store/batch_bytes.h"
#include "store/undo_records.h"

namespace varve {
namespace {

// An undo record costs a read for each key, which for large batches outweighs the wait for the
// store. Where that begins has not been measured.
constexpr size_t kMostTentativeBytes = size_t{4} << 20;
// Of what an entry takes, the part that the next one waits for more commits.
constexpr int64_t kPartForGathering = 3;
constexpr absl::Duration kLongestGathering = absl::Milliseconds(30);
constexpr absl::Duration kLongestConfirmation = absl::Seconds(10);

}  // namespace

void SharedCommitLog::BeginWriting() {
  if (lag_.has_value()) {
    link_->replica.waiting_commits().Begin(link_->log->writer());
  }
  link_->replica.SetEpoch(link_->replica.position().slot);
  phase_ = Phase::kWrites;
}

void SharedCommitLog::End(const absl::Status& why) {
  const std::lock_guard lock(mutex_);
  if (phase_ != Phase::kHasEnded) {
    why_ended_ = why;
    link_->replica.waiting_commits().End();
    phase_ = Phase::kHasEnded;
    ended_.notify_all();
    link_->on_end();
  }
}

absl::Status SharedCommitLog::EndOnError(absl::Status status) {
  if (!status.ok()) {
    End(status);
  }
  return status;
}

absl::Status SharedCommitLog::why_ended() const {
  const std::lock_guard lock(mutex_);
  return why_ended_;
}

absl::Status SharedCommitLog::CheckWritable() const {
  const Phase phase = phase_;
  if (phase == Phase::kWrites) {
    return absl::OkStatus();
  }
  if (phase == Phase::kFollows && link_->log->is_last_writer()) {
    // Without the URL, which may contain a word on which DuckDB retries.
    return absl::UnavailableError("nothing was committed: the object store is unreachable");
  }
  return phase == Phase::kFollows
             ? absl::FailedPreconditionError(StrCat("this catalog follows ", link_->store->url(),
                                                    "; write to the server that leads"))
             : absl::AbortedError(StrCat("nothing was committed: ", MessageOf(why_ended())));
}

absl::Status SharedCommitLog::LookForSuccessor() {
  VARVE_RETURN_IF_ERROR(link_->log->LookForSuccessor());
  if (!link_->log->is_writer()) End(absl::AbortedError("a concurrent writer has taken over"));
  return absl::OkStatus();
}

absl::Status SharedCommitLog::Confirm(RowStore* /*row_store*/) {
  VARVE_RETURN_IF_ERROR(CheckWritable());
  const WaitingCommits& waiting = link_->replica.waiting_commits();
  // Only the writer gets them into the log, and under load the sender keeps the link.
  if (waiting.lag().commits > 0) {
    return waiting.WaitUntilSent(kLongestConfirmation)
               ? absl::OkStatus()
               : absl::UnavailableError("the latest commits have not reached the shared log");
  }
  const std::lock_guard alone(link_->mutex);
  VARVE_RETURN_IF_ERROR(LookForSuccessor());
  return CheckWritable();
}

void SharedCommitLog::HoldBack(absl::Time until) {
  const std::lock_guard lock(mutex_);
  held_until_ = until;
}

absl::Status SharedCommitLog::WaitForRoom() {
  {
    std::unique_lock lock(mutex_);
    while (phase_ == Phase::kWrites && SteadyNow() < held_until_) {
      ended_.wait_for(lock, absl::ToChronoNanoseconds(held_until_ - SteadyNow()));
    }
  }
  return lag_.has_value() ? link_->replica.waiting_commits().WaitForRoom(*lag_) : absl::OkStatus();
}

absl::Status SharedCommitLog::AddColumnarFile(uint64_t number, uint64_t bytes) {
  VARVE_RETURN_IF_ERROR(CheckWritable());
  // With a lag nothing waits for the store, and the file goes there with its commit.
  return lag_.has_value() ? absl::OkStatus() : link_->replica.KeepColumnar(number, bytes).status();
}

absl::Duration SharedCommitLog::GatheringTime() const {
  return phase_ == Phase::kWrites
             ? std::min(absl::Microseconds(entry_microseconds_ / kPartForGathering),
                        kLongestGathering)
             : absl::ZeroDuration();
}

absl::Status SharedCommitLog::Append(RowStore* row_store, rocksdb::WriteBatch* batch, Csn csn) {
  VARVE_RETURN_IF_ERROR(CheckWritable());
  if (lag_.has_value()) {
    return EndOnError(link_->replica.waiting_commits().Write(row_store, batch));
  }
  bool is_small = false;
  {
    const std::lock_guard lock(mutex_);
    unsent_.push_back({.csn = csn, .batch = batch->Data()});
    unsent_bytes_ += batch->GetDataSize();
    is_small = unsent_bytes_ <= kMostTentativeBytes;
  }
  const absl::StatusOr<bool> is_tentative =
      is_small ? AddUndoRecord(*row_store, csn, batch) : false;
  VARVE_RETURN_IF_ERROR(EndOnError(is_tentative.status()));
  if (*is_tentative) {
    return EndOnError(row_store->Write(batch, /*sync=*/false));
  }
  VARVE_RETURN_IF_ERROR(Send(row_store, csn, batch));
  return row_store->CheckWritable().ok()
             ? absl::OkStatus()
             : absl::UnavailableError(
                   "the commit is in the store, but this disk has failed to take it");
}

absl::Status SharedCommitLog::Sync(RowStore* row_store, Csn csn) {
  if (lag_.has_value()) {
    return EndOnError(row_store->SyncLog());
  }
  rocksdb::WriteBatch nothing;
  return Send(row_store, csn, &nothing);
}

absl::Status SharedCommitLog::Send(RowStore* row_store, Csn csn, rocksdb::WriteBatch* local) {
  const std::lock_guard lock(send_mutex_);
  if (csn > logged_ && phase_ == Phase::kWrites) {
    const std::lock_guard alone(link_->mutex);
    EndOnError(AppendEntry(row_store, csn, local)).IgnoreError();
  }
  if (csn <= logged_) {
    return absl::OkStatus();
  }
  // DuckLake's clients try again if the text has a word like "conflict" or "concurrent". So where
  // that could double a commit, it has no words of the store's.
  if (csn <= in_doubt_) {
    return absl::UnavailableError(
        "it is not known whether the commit was made: the store gave no clear answer");
  }
  return CheckWritable();
}

absl::Status SharedCommitLog::AppendEntry(RowStore* row_store, Csn csn,
                                          rocksdb::WriteBatch* local) {
  VARVE_RETURN_IF_ERROR(CheckWritable());  // who had the link before may have seen a successor
  std::string batches;
  {
    const std::lock_guard lock(mutex_);
    for (; !unsent_.empty() && unsent_.front().csn <= csn; unsent_.pop_front()) {
      AppendBatch(unsent_.front().batch, &batches);
      unsent_bytes_ -= unsent_.front().batch.size();
      RemoveUndoRecord(*row_store, unsent_.front().csn, local);
    }
  }
  LogReplica& replica = link_->replica;
  VARVE_ASSIGN_OR_RETURN(const std::string entry, replica.Wrap(std::move(batches)));
  LogPosition next;
  const absl::Time begin = SteadyNow();
  if (absl::Status appended = link_->log->Append(entry, &next); !appended.ok()) {
    in_doubt_ = absl::IsAborted(appended) ? 0 : csn;
    return appended;
  }
  entry_microseconds_ = absl::ToInt64Microseconds(SteadyNow() - begin);
  logged_ = csn;
  replica.AddPosition(*row_store, next, local);
  // The store has it: what this disk loses, it gets from there.
  VARVE_RETURN_IF_ERROR(row_store->Write(local, /*sync=*/false));
  replica.SetPosition(next);
  return absl::OkStatus();
}

}  // namespace varve
