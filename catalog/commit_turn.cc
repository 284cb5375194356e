#include "catalog/commit_turn.h"

#include <algorithm>
#include <chrono>

#include "absl/time/clock.h"

namespace varve {

namespace {

// How often who waits asks whether it was cancelled.
constexpr absl::Duration kBetweenCancelChecks = absl::Milliseconds(100);
constexpr absl::Duration kLongestPerChange = absl::Microseconds(20);

}  // namespace

std::deque<CommitTurn::Waiting>::iterator CommitTurn::Queue::Find(uint64_t ticket) {
  return std::find_if(waiting.begin(), waiting.end(),
                      [&](const Waiting& other) { return other.ticket == ticket; });
}

void CommitTurn::Queue::Leave(uint64_t ticket) {
  const auto place = Find(ticket);
  if (place == waiting.end()) return;  // it took too long, and the next one went on
  const bool had_turn = place == waiting.begin();
  waiting.erase(place);
  if (!had_turn) return;
  began.reset();
  moved.notify_all();
  if (!waiting.empty() && waiting.front().wake) waiting.front().wake();
}

bool CommitTurn::Queue::HasCome(uint64_t ticket, absl::Duration* pause) {
  if (Find(ticket) == waiting.end()) return true;
  while (waiting.front().ticket != ticket) {
    *pause = kBetweenCancelChecks;
    if (!began.has_value()) return false;
    const Waiting& first = waiting.front();
    const absl::Duration left = *began + first.longest - absl::Now();
    if (left > absl::ZeroDuration()) {
      *pause = std::min(*pause, left);
      return false;
    }
    Leave(first.ticket);
  }
  if (!began.has_value()) began = absl::Now();
  return true;
}

CommitTurn::Token CommitTurn::Join(absl::Duration longest, std::function<void()> wake) {
  const std::lock_guard<std::mutex> lock(queue_->mutex);
  const uint64_t ticket = queue_->next++;
  queue_->waiting.push_back({.ticket = ticket, .longest = longest, .wake = std::move(wake)});
  return std::make_shared<const Turn>(queue_, ticket);
}

CommitTurn::Token CommitTurn::Take(absl::Duration longest,
                                   const std::function<bool()>& is_cancelled) {
  Token turn = Join(longest, nullptr);
  std::unique_lock<std::mutex> lock(queue_->mutex);
  absl::Duration pause;
  while (!queue_->HasCome(turn->ticket_, &pause)) {
    queue_->moved.wait_for(lock, absl::ToChronoMicroseconds(pause));
    if (is_cancelled && is_cancelled()) {
      lock.unlock();
      return nullptr;
    }
  }
  lock.unlock();  // `turn` may go
  return turn;
}

bool CommitTurn::IsWanted() const {
  const std::lock_guard<std::mutex> lock(queue_->mutex);
  return queue_->waiting.size() > 1;
}

CommitTurn::Turn::~Turn() {
  const std::lock_guard<std::mutex> lock(queue_->mutex);
  queue_->Leave(ticket_);
}

bool CommitTurn::Turn::HasCome() const {
  const std::lock_guard<std::mutex> lock(queue_->mutex);
  absl::Duration pause;
  return queue_->HasCome(ticket_, &pause);
}

bool CommitTurn::Turn::IsOver() const {
  const std::lock_guard<std::mutex> lock(queue_->mutex);
  return queue_->Find(ticket_) == queue_->waiting.end();
}

void CommitTurn::Turn::Write(uint64_t changes) const {
  const std::lock_guard<std::mutex> lock(queue_->mutex);
  if (const auto place = queue_->Find(ticket_); place != queue_->waiting.end()) {
    place->longest = kLongestTurn + kLongestPerChange * changes;
    if (place == queue_->waiting.begin()) queue_->began = absl::Now();  // each call renews it
  }
}

}  // namespace varve
