#include "sql/commit_receipt.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <thread>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "lake/retract/commits_in_doubt.h"
#include "lake/retract/pending_commit.h"
#include "sql/session_state.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

// Null: it changes none.
LakeTransactionRef ChangedLakeOf(const SessionTransaction& transaction) {
  for (const auto& [schema, lake] : transaction.lakes()) {
    if (lake->rows.has_changes() && !lake->is_dropped) return lake;
  }
  return nullptr;
}

class DoubtWait : public Wait {
 public:
  // Null: the session's transaction builds on no unsettled commit.
  static absl::StatusOr<std::unique_ptr<DoubtWait>> Make(SessionState* session) {
    if (session->options.events.follow_ups == nullptr || session->transaction == nullptr) {
      return nullptr;
    }
    LakeTransactionRef lake = ChangedLakeOf(*session->transaction);
    if (lake == nullptr) return nullptr;
    const Catalog& catalog = *lake->lake->catalog;
    auto& doubts = catalog.listener<CommitsInDoubt>();
    doubts.NoteRole(catalog);
    VARVE_ASSIGN_OR_RETURN(std::vector<CommitsInDoubt::Id> ids,
                           doubts.FindDependencies(lake->rows));
    if (ids.empty()) return nullptr;
    return std::make_unique<DoubtWait>(session, std::move(lake), std::move(ids));
  }

  DoubtWait(SessionState* session, LakeTransactionRef lake, std::vector<CommitsInDoubt::Id> ids)
      : session_(*session), lake_(std::move(lake)), ids_(std::move(ids)) {}

  absl::StatusOr<bool> IsOver() override { return IsOverElseWake(session_.options.events.wake); }

  absl::Status Block() {
    while (true) {
      VARVE_ASSIGN_OR_RETURN(const bool is_over, IsOverElseWake(nullptr));
      if (is_over) return absl::OkStatus();
      std::this_thread::sleep_for(std::chrono::milliseconds(2));
    }
  }

  absl::Status CheckNoneIsAbandoned() const {
    const std::optional<SnapshotId> abandoned = doubts().FindAbandoned(ids_);
    if (!abandoned.has_value()) return CheckAllowsRepair();
    const std::shared_ptr<const Ref> ref = lake_->lake->catalog->LatestState()->ref;
    return MakeError(sqlstate::kObjectNotInPrerequisiteState,
                     StrCat("nothing was committed: the transaction builds on snapshot ",
                            *abandoned, ", whose files are gone; run 'varve retract ", *abandoned,
                            ref == nullptr ? "" : StrCat(" --ref=", ref->name),
                            "', then the transaction again"));
  }

 private:
  CommitsInDoubt& doubts() const { return lake_->lake->catalog->listener<CommitsInDoubt>(); }

  absl::Status CheckAllowsRepair() const {
    const std::optional<SnapshotId> snapshot =
        EditsHistory(lake_->rows) ? doubts().FindUnrepaired(ids_) : doubts().FindUnseen(ids_);
    if (!snapshot.has_value()) return absl::OkStatus();
    return MakeError(
        sqlstate::kObjectNotInPrerequisiteState,
        StrCat("nothing was committed: the transaction would prevent the repair of snapshot ",
               *snapshot,
               ", whose files are gone or cannot be checked now; 'varve doctor' says what to do"));
  }

  absl::StatusOr<bool> IsOverElseWake(const std::function<void()>& wake) {
    if (!doubts().MustWaitFor(ids_, wake)) return true;
    VARVE_RETURN_IF_ERROR(session_.CheckCancelled());
    // An answer that is merely on its way is not worth losing the snapshot id for.
    constexpr std::chrono::milliseconds kWaitInTurn(50);
    if (CommitsInDoubt::Clock::now() > begun_ + kWaitInTurn) lake_->turn.reset();
    return false;
  }

  SessionState& session_;
  const LakeTransactionRef lake_;
  const std::vector<CommitsInDoubt::Id> ids_;
  const CommitsInDoubt::Clock::time_point begun_ = CommitsInDoubt::Clock::now();
};

}  // namespace

void CommitReceipt::Pending::Tell(void (CommitsInDoubt::*note)(uint64_t)) const {
  if (const std::shared_ptr<Catalog> open = catalog.lock()) {
    (open->listener<CommitsInDoubt>().*note)(id);
  }
}

void CommitReceipt::NoteCommitting(const SessionTransaction& transaction) {
  const LakeTransactionRef lake = ChangedLakeOf(transaction);
  if (lake == nullptr) return;
  const std::shared_ptr<Catalog>& catalog = lake->lake->catalog;
  const CommitsInDoubt::Committer who{.is_duckdb = client_.is_duckdb(),
                                      .flushes = lake->flushes_inlined};
  if (const auto id = catalog->listener<CommitsInDoubt>().Add(*catalog, lake->rows, who)) {
    unanswered_ = {.catalog = catalog, .id = *id, .is_flush = who.flushes};
  }
}

absl::Status CommitReceipt::NoteOutcome(const absl::Status& outcome) {
  if (!outcome.ok() && unanswered_.has_value()) {
    // If it was written all the same, the catalog takes no more commits: the next writer checks it.
    unanswered_->Tell(&CommitsInDoubt::NoteFailed);
    unanswered_.reset();
  }
  return WithoutRetryWords(outcome);
}

void CommitReceipt::NoteStatement(std::string_view text) {
  if (unanswered_.has_value()) {
    unanswered_->Tell(&CommitsInDoubt::NoteAnswered);
    if (unanswered_->is_flush) {
      flush_ = unanswered_;
      awaits_follow_up_ = true;
    }
    unanswered_.reset();
  } else if (awaits_follow_up_ && has_committed_ && flush_.has_value()) {
    flush_->Tell(&CommitsInDoubt::NoteFollowedUp);
    awaits_follow_up_ = false;
  }
  client_.NoteStatement(text);
  if (!client_.is_duckdb()) return;
  if (has_committed_ || text.starts_with("BEGIN")) names_inlined_ = names_snapshots_ = false;
  has_committed_ = text == "COMMIT";
  constexpr size_t kLongestFollowUpQuery = 1'000;
  const auto names = [head = text.substr(0, kLongestFollowUpQuery)](std::string_view table) {
    return head.find(table) != std::string_view::npos;
  };
  names_snapshots_ = names_snapshots_ || names("ducklake_snapshot");
  names_inlined_ = !names_snapshots_ && (names_inlined_ || names("ducklake_inlined_data_"));
}

void CommitReceipt::NoteError(const Database& database, bool lacks_rights) const {
  if (!names_inlined_ && !lacks_rights) return;
  for (const LakeRef& lake : database.lakes()) {
    lake->catalog->listener<CommitsInDoubt>().NoteFailedFollowUp();
  }
}

void CommitReceipt::NoteTerminate() {
  NoteStatement("");
  if (flush_.has_value()) flush_->Tell(&CommitsInDoubt::NoteFollowedUp);
  *this = {};
}

void CommitReceipt::NoteSessionEnd(const Database& database) {
  if (unanswered_.has_value()) unanswered_->Tell(&CommitsInDoubt::NoteDisconnected);
  if (flush_.has_value()) flush_->Tell(&CommitsInDoubt::NoteDisconnected);
  NoteError(database, /*lacks_rights=*/false);
}

std::unique_ptr<Wait> WaitForCommitsInDoubt(SessionState* session) {
  // PassCommitsInDoubt meets the same error, and ends the transaction.
  std::unique_ptr<Wait> wait = DoubtWait::Make(session).value_or(nullptr);
  return wait == nullptr || wait->IsOver().value_or(false) ? nullptr : std::move(wait);
}

absl::Status PassCommitsInDoubt(SessionState* session, bool refuses) {
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<DoubtWait> wait, DoubtWait::Make(session));
  if (wait == nullptr) return absl::OkStatus();
  VARVE_RETURN_IF_ERROR(wait->Block());
  return refuses ? wait->CheckNoneIsAbandoned() : absl::OkStatus();
}

absl::Status WithoutRetryWords(const absl::Status& error) {
  if (error.ok()) return error;
  const std::string state = SqlErrorOf(error).state;
  // The classes "insufficient resources", "system error" and "internal error".
  if (!state.starts_with("53") && !state.starts_with("58") && !state.starts_with("XX")) {
    return error;
  }
  constexpr auto kRetryWords =
      std::to_array<std::string_view>({"conflict", "concurrent", "unique", "primary key"});
  const std::string text = AsciiStrToLower(MessageOf(error));
  if (std::ranges::none_of(kRetryWords, [&](std::string_view word) {
        return text.find(word) != std::string::npos;
      })) {
    return error;
  }
  LogWarning(StrCat("a commit failed: ", MessageOf(error)));
  return MakeError(state, "it is not known whether the commit was made: see the server's log");
}

}  // namespace varve::sql
