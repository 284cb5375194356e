// Waiting for others that commit, where the session's caller has something better to do.
#include <algorithm>
#include <utility>

#include "base/strings.h"
#include "sql/session_implementation.h"
#include "sql/syntax/nodes.h"
#include "sql/values/sql_error.h"

namespace varve::sql {

namespace {

class TurnWait : public Wait {
 public:
  TurnWait(SessionState* state, SessionState::TurnInHand turn)
      : state_(*state), turn_(std::move(turn)) {}
  absl::StatusOr<bool> IsOver() override {
    VARVE_RETURN_IF_ERROR(state_.CheckCancelled());
    if (!turn_.turn->HasCome()) return false;
    state_.turn_in_hand = std::move(turn_);
    return true;
  }
  const WaitEvent* event() const override {
    static constexpr WaitEvent kEvent = {"IPC", "CommitTurn"};
    return &kEvent;
  }

 private:
  SessionState& state_;
  SessionState::TurnInHand turn_;
};

// Unless it is attached READ_ONLY, or helps another connection to scan.
constexpr std::string_view kBeginOfDuckDb = "BEGIN TRANSACTION ISOLATION LEVEL REPEATABLE READ";

class GateWait : public Wait {
 public:
  explicit GateWait(SessionState* state) : state_(*state) {}
  absl::StatusOr<bool> IsOver() override {
    VARVE_RETURN_IF_ERROR(state_.CheckCancelled());
    return state_.gates.TryEnter(state_.options.events.wake);
  }
  const WaitEvent* event() const override {
    static constexpr WaitEvent kEvent = {"IPC", "Maintenance"};
    return &kEvent;
  }

 private:
  SessionState& state_;
};

class PublicationWait : public Wait {
 public:
  explicit PublicationWait(SessionTransaction::Written written) : written_(std::move(written)) {}
  absl::StatusOr<bool> IsOver() override {
    if (!written_->IsOver()) return false;
    VARVE_RETURN_IF_ERROR(WithoutRetryWords(written_->status()));
    return true;
  }
  const WaitEvent* event() const override {
    static constexpr WaitEvent kEvent = {"IO", "WALSync"};
    return &kEvent;
  }

 private:
  SessionTransaction::Written written_;
};

// The relation that rows are added to; null: there is none.
const PgQuery__RangeVar* TargetOf(const PgQuery__Node* node) {
  if (node == nullptr) return nullptr;
  if (node->node_case == PG_QUERY__NODE__NODE_INSERT_STMT) return node->insert_stmt->relation;
  return node->node_case == PG_QUERY__NODE__NODE_COPY_STMT && node->copy_stmt->is_from != 0
             ? node->copy_stmt->relation
             : nullptr;
}

// The number after its last snapshot is taken. The sooner it hears that, the sooner it retries.
bool HasLostRace(const SessionTransaction& transaction, const LakeTransaction& in_lake) {
  return transaction.options().isolation != Isolation::kReadCommitted &&
         in_lake.rows.base().last_snapshot() < in_lake.lake->catalog->Written().last_snapshot();
}

}  // namespace

absl::StatusOr<CommitTurn::Token> SessionState::TakeTurn(const LakeRef& lake,
                                                         absl::Duration longest) {
  if (turn_in_hand.lake == lake) return std::exchange(turn_in_hand, {}).turn;
  CommitTurn::Token turn = lake->turn->Take(longest, [this] { return !CheckCancelled().ok(); });
  if (turn == nullptr) {
    return MakeError(sqlstate::kQueryCanceled,
                     "canceling statement while it waits for the turn to commit");
  }
  return turn;
}

// It goes by the looks of a statement. One that turns out to need the turn all the same waits for
// it as it runs.
std::unique_ptr<Wait> SessionImplementation::WaitBefore(const Statement& statement) {
  const std::string_view text = statement.text();
  if (state_.transaction == nullptr && EqualsIgnoreCase(text, kBeginOfDuckDb)) {
    for (const LakeRef& lake : state_.names.database->lakes())
      state_.gates.NoteIntent(*lake->catalog);
  }
  if (state_.options.events.wake && state_.transaction == nullptr &&
      !state_.gates.TryEnter(state_.options.events.wake)) {
    state_.receipt.NoteStatement(text);  // a writer that the fold waits for may be waiting for it
    StartClock();
    return std::make_unique<GateWait>(&state_);
  }
  if (state_.options.events.wake && !state_.is_failed && EqualsIgnoreCase(text, "COMMIT")) {
    StartClock();
    return WaitForCommitsInDoubt(&state_);
  }
  if (!state_.options.events.wake || state_.is_failed || state_.turn_in_hand.turn != nullptr ||
      text.find("ducklake_") == std::string_view::npos) {
    return nullptr;
  }
  const PgQuery__Node* const node = static_cast<const ParsedStatement&>(statement).node();
  const PgQuery__RangeVar* const target = TargetOf(node);
  const std::vector<LakeRef>& lakes = state_.names.database->lakes();
  const LakeRef lake = lakes.size() == 1 ? lakes.front()
                       : target == nullptr
                           ? nullptr
                           : state_.names.database->FindLake(TextOf(target->schemaname));
  if (lake == nullptr) return nullptr;
  const LakeTransaction* const open = [&]() -> const LakeTransaction* {
    if (state_.transaction == nullptr) return nullptr;
    const auto found = state_.transaction->lakes().find(lake->schema);
    return found == state_.transaction->lakes().end() ? nullptr : found->second.get();
  }();
  const bool adds_snapshot = target != nullptr && TextOf(target->relname) == "ducklake_snapshot";
  // A retry has the turn already, and would lose it meanwhile. The DELETE reports any error.
  if (adds_snapshot && open != nullptr && !state_.races.is_retrying()) {
    const SyntaxTree& message = *static_cast<const ParsedStatement&>(statement).tree();
    const SessionNames names(&state_.names, state_.transaction.get(), &message);
    state_.flushed_rows.ReadAhead(message, names).IgnoreError();
  }
  const bool writes_snapshot =
      adds_snapshot && (open == nullptr || ((open->turn == nullptr || open->turn->IsOver()) &&
                                            !HasLostRace(*state_.transaction, *open)));
  const absl::Duration reading = std::max(state_.races.reading_turn(), CommitTurn::kLongestReading);
  const bool reads_first =
      (open == nullptr && state_.races.reading_turn() > absl::ZeroDuration() &&
       TakesTurnToRead(*lake->catalog, state_.races.is_retrying())) ||
      (state_.transaction != nullptr && state_.transaction->BeginsPreparedCommit(node));
  if (!writes_snapshot && !reads_first) return nullptr;
  StartClock();
  auto wait = std::make_unique<TurnWait>(
      &state_, SessionState::TurnInHand{
                   .lake = lake,
                   .turn = lake->turn->Join(reads_first ? reading : CommitTurn::kLongestTurn,
                                            state_.options.events.wake)});
  const absl::StatusOr<bool> is_over = wait->IsOver();
  return is_over.ok() && *is_over ? nullptr : std::move(wait);
}

std::unique_ptr<Wait> SessionImplementation::WaitAfter() {
  if (state_.written == nullptr) return nullptr;
  auto wait = std::make_unique<PublicationWait>(std::exchange(state_.written, {}));
  const absl::StatusOr<bool> is_over = wait->IsOver();
  return is_over.ok() && *is_over ? nullptr : std::move(wait);
}

}  // namespace varve::sql
