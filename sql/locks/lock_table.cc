#include "sql/locks/lock_table.h"

#include <algorithm>

#include "absl/time/clock.h"

namespace varve::sql {

LockModes LockTable::Holding::ModesOf(const std::optional<uint64_t>& row) const {
  if (!row.has_value()) return transaction | session;
  return rows.ModesOf(*row);
}

LockTable::Object* LockTable::FindOrAdd(const LockName& name) {
  if (const auto found = objects_.find(name); found != objects_.end()) return found->second.get();
  auto object = std::make_unique<Object>(Object{
      .schema = std::string(name.schema), .table = std::string(name.table), .key = name.key});
  const LockName own_name = object->name();
  return objects_.emplace(own_name, std::move(object)).first->second.get();
}

LockTable::Claim LockTable::ClaimOf(Object* object, const LockRequest& request) {
  return {.object = object,
          .row = request.row,
          .modes = request.modes,
          .passes_stalled = request.passes_stalled};
}

bool LockTable::AnyBlocker(const Owner& owner, const Claim& claim, BlockerTest test) {
  const LockModes conflicts = ConflictsOf(claim.modes);
  for (const Holding* holding : claim.object->holdings) {
    if (holding->owner == &owner || (holding->ModesOf(claim.row) & conflicts) == 0) continue;
    const bool is_passed =
        claim.passes_stalled && holding->owner->stalls_at_ <= absl::ToUnixMicros(absl::Now());
    if (!is_passed && test(holding->owner, /*is_holder=*/true)) return true;
  }
  // As in PostgreSQL, a row that its holders allow is not refused because others wait for it.
  bool is_earlier = !claim.row.has_value() && !claim.skips_queue;
  for (Owner* waiter : claim.object->queue) {
    const Claim& other = *waiter->queued_;
    if (waiter == &owner) {
      is_earlier = is_earlier && &other != &claim;
    } else if (other.row == claim.row && (other.modes & conflicts) != 0 &&
               (other.is_reserved || is_earlier) && test(waiter, other.is_reserved)) {
      return true;
    }
  }
  return false;
}

bool LockTable::IsBlocked(const Owner& owner, const Claim& claim) {
  return AnyBlocker(owner, claim, [](Owner* /*blocker*/, bool /*is_holder*/) { return true; });
}

void LockTable::Advance(Object* object) {
  for (Owner* waiter : object->queue) {
    Claim& claim = *waiter->queued_;
    if (claim.is_reserved || IsBlocked(*waiter, claim)) continue;
    claim.is_reserved = true;
    waiter->reserved_.notify_one();
    if (waiter->wake_) waiter->wake_();
  }
  if (object->holdings.empty() && object->queue.empty()) {
    objects_.erase(objects_.find(object->name()));
  }
}

// --- Deadlocks ---

bool LockTable::FindPath(Owner* from, const Owner* to, Obstacles obstacles,
                         absl::flat_hash_set<const Owner*>* seen, std::vector<WaitEdge>* path) {
  if (!from->queued_.has_value() || from->queued_->is_reserved || !seen->insert(from).second) {
    return false;
  }
  return AnyBlocker(*from, *from->queued_, [&](Owner* blocker, bool is_holder) {
    if (!is_holder && obstacles == Obstacles::kHolders) return false;
    if (blocker != to && !FindPath(blocker, to, obstacles, seen, path)) return false;
    path->push_back({.waiter = from, .is_for_holder = is_holder});
    return true;
  });
}

std::vector<LockTable::WaitEdge> LockTable::FindCycle(Owner* owner, Obstacles obstacles) {
  absl::flat_hash_set<const Owner*> seen;
  std::vector<WaitEdge> cycle;
  FindPath(owner, owner, obstacles, &seen, &cycle);
  std::reverse(cycle.begin(), cycle.end());
  return cycle;
}

void LockTable::Untangle(Owner* owner) {
  for (std::vector<WaitEdge> cycle = FindCycle(owner, Obstacles::kHoldersAndQueue); !cycle.empty();
       cycle = FindCycle(owner, Obstacles::kHoldersAndQueue)) {
    Claim& claim = *std::ranges::find(cycle, false, &WaitEdge::is_for_holder)->waiter->queued_;
    claim.skips_queue = true;
    Advance(claim.object);
  }
}

// --- Reports ---

std::vector<LockStatus> LockTable::List() const {
  std::vector<LockStatus> lines;
  const std::lock_guard lock(mutex_);
  for (const auto& [name, object] : objects_) {
    LockStatus line{.schema = object->schema, .table = object->table, .key = object->key};
    line.is_granted = true;
    for (const Holding* holding : object->holdings) {
      line.pid = holding->owner->pid_;
      for (unsigned left = holding->ModesOf(std::nullopt); left != 0; left &= left - 1) {
        line.mode = LockModeName(static_cast<LockModes>(left));
        lines.push_back(line);
      }
    }
    for (const Owner* waiter : object->queue) {
      line.is_row = waiter->queued_->row.has_value();
      line.pid = waiter->pid_;
      line.mode = LockModeName(waiter->queued_->modes);
      line.is_granted = waiter->queued_->is_reserved;
      lines.push_back(line);
    }
  }
  return lines;
}

std::vector<int32_t> LockTable::BlockersOf(int32_t pid) const {
  std::vector<int32_t> pids;
  const std::lock_guard lock(mutex_);
  for (const auto& [name, object] : objects_) {
    for (const Owner* waiter : object->queue) {
      if (waiter->pid_ != pid || waiter->queued_->is_reserved) continue;
      AnyBlocker(*waiter, *waiter->queued_, [&](Owner* blocker, bool /*is_holder*/) {
        pids.push_back(blocker->pid_);
        return false;
      });
    }
  }
  std::sort(pids.begin(), pids.end());
  pids.erase(std::unique(pids.begin(), pids.end()), pids.end());
  return pids;
}

// --- Owners ---

LockTable::Owner::Owner(std::shared_ptr<LockTable> table, int32_t pid, std::function<void()> wake)
    : table_(std::move(table)), pid_(pid), wake_(std::move(wake)) {}

LockTable::Owner::~Owner() {
  {
    const std::lock_guard lock(table_->mutex_);
    for (const auto& [object, holding] : holdings_) holding->session = 0;
  }
  EndTransaction();
}

LockTable::Owner::Outcome LockTable::Owner::Acquire(const LockRequest& request, bool may_queue) {
  const std::lock_guard lock(table_->mutex_);
  Object* const object = recent_ != nullptr && recent_->object->name() == request.name
                             ? recent_->object
                             : table_->FindOrAdd(request.name);
  const Holding* const holding = FindHolding(object);
  if (holding != nullptr && (request.modes & ~holding->ModesOf(request.row)) == 0) {
    if (!request.row.has_value()) Hold(object, request);  // it may be for the other duration
    return Outcome::kHeldAlready;
  }
  const bool is_reserved = queued_.has_value() && queued_->is_reserved &&
                           queued_->object == object && queued_->row == request.row &&
                           (request.modes & ~queued_->modes) == 0;
  if (!is_reserved && IsBlocked(*this, ClaimOf(object, request))) {
    return may_queue ? Enqueue(request) : Outcome::kBusy;
  }
  Hold(object, request);
  if (is_reserved) Dequeue();
  return Outcome::kAcquired;
}

LockTable::Owner::Outcome LockTable::Owner::Enqueue(const LockRequest& request) {
  Dequeue();
  Object* const object = table_->FindOrAdd(request.name);
  queued_ = ClaimOf(object, request);
  object->queue.push_back(this);
  // Only a new wait can close a cycle, so its owner is the victim.
  if (const std::vector<WaitEdge> cycle = FindCycle(this, Obstacles::kHolders); !cycle.empty()) {
    cycle_.clear();
    for (const WaitEdge& edge : cycle) cycle_.push_back(edge.waiter->pid_);
    Dequeue();
    return Outcome::kDeadlock;
  }
  table_->Untangle(this);
  if (IsBlocked(*this, *queued_) && !queued_->is_reserved) return Outcome::kQueued;
  Hold(object, request);
  Dequeue();
  return Outcome::kAcquired;
}

LockTable::Holding* LockTable::Owner::FindHolding(const Object* object) {
  if (recent_ != nullptr && recent_->object == object) return recent_;
  const auto found = holdings_.find(object);
  return found == holdings_.end() ? nullptr : found->second.get();
}

void LockTable::Owner::Hold(Object* object, const LockRequest& request) {
  Holding* holding = FindHolding(object);
  if (holding == nullptr) {
    auto made = std::make_unique<Holding>(Holding{.owner = this, .object = object});
    holding = object->holdings.emplace_back(made.get());
    holdings_[object] = std::move(made);
  }
  recent_ = holding;
  LockModes& of_object = request.is_for_session ? holding->session : holding->transaction;
  const LockModes held = request.row.has_value() ? holding->rows.ModesOf(*request.row) : of_object;
  const auto added = static_cast<LockModes>(request.modes & ~held);
  if (request.row.has_value()) {
    holding->rows.Set(*request.row, held | added);
  } else {
    of_object |= added;
  }
  if (undo_.has_value() && added != 0 && !request.is_for_session) {
    undo_->push_back({.holding = holding,
                      .row = request.row.value_or(0),
                      .modes = added,
                      .is_row = request.row.has_value()});
  }
}

bool LockTable::Owner::AwaitGrant(absl::Duration patience) {
  std::unique_lock lock(table_->mutex_);
  if (queued_.has_value() && queued_->passes_stalled) table_->Advance(queued_->object);
  const auto is_over = [this] { return !queued_.has_value() || queued_->is_reserved; };
  return patience == absl::ZeroDuration()
             ? is_over()
             : reserved_.wait_for(lock, absl::ToChronoMicroseconds(patience), is_over);
}

LockTable::Owner::Awaited LockTable::Owner::awaited() const {
  const std::lock_guard lock(table_->mutex_);
  if (!queued_.has_value()) return Awaited::kNothing;
  if (queued_->row.has_value()) return Awaited::kRow;
  return queued_->object->key.parts == 0 ? Awaited::kTable : Awaited::kAdvisory;
}

void LockTable::Owner::LeaveQueue() {
  const std::lock_guard lock(table_->mutex_);
  Dequeue();
}

void LockTable::Owner::Dequeue() {
  if (!queued_.has_value()) return;
  Object* const object = queued_->object;
  std::erase(object->queue, this);
  queued_.reset();
  table_->Advance(object);
}

void LockTable::Owner::Clear(Holding* holding, const std::optional<uint64_t>& row,
                             LockModes modes) {
  if (!row.has_value()) {
    if (holding->object->key.parts == 0 && (modes & ~lock_mode::kWeak) != 0) {
      ++table_->strong_releases_;
    }
    holding->transaction &= ~modes;
  } else {
    holding->rows.Set(*row, holding->rows.ModesOf(*row) & ~modes);
  }
}

void LockTable::Owner::Settle(Holding* holding) {
  Object* const object = holding->object;
  if (holding->ModesOf(std::nullopt) == 0 && holding->rows.empty() && !undo_.has_value()) {
    std::erase(object->holdings, holding);
    holdings_.erase(object);
    recent_ = nullptr;
  }
  table_->Advance(object);
}

void LockTable::Owner::Release(const LockRequest& request) {
  const std::lock_guard lock(table_->mutex_);
  const auto object = table_->objects_.find(request.name);
  if (object == table_->objects_.end()) return;
  const auto holding = holdings_.find(object->second.get());
  if (holding == holdings_.end()) return;
  if (request.is_for_session) {
    holding->second->session &= ~request.modes;
  } else {
    Clear(holding->second.get(), request.row, request.modes);
  }
  Settle(holding->second.get());
}

size_t LockTable::Owner::Savepoint() {
  const std::lock_guard lock(table_->mutex_);
  if (!undo_.has_value()) undo_.emplace();
  return undo_->size();
}

void LockTable::Owner::RollbackTo(size_t savepoint) {
  const std::lock_guard lock(table_->mutex_);
  absl::flat_hash_set<Object*> changed;
  for (; undo_.has_value() && undo_->size() > savepoint; undo_->pop_back()) {
    const Acquired& last = undo_->back();
    Clear(last.holding, last.is_row ? std::optional(last.row) : std::nullopt, last.modes);
    changed.insert(last.holding->object);
  }
  for (Object* object : changed) table_->Advance(object);
}

void LockTable::Owner::EndTransaction() {
  std::vector<RowLockSet> rows;  // freed outside of the mutex
  const std::lock_guard lock(table_->mutex_);
  Dequeue();
  undo_.reset();
  for (auto it = holdings_.begin(); it != holdings_.end();) {
    Holding* const holding = (it++)->second.get();
    if (!holding->rows.empty()) rows.push_back(std::exchange(holding->rows, {}));
    Clear(holding, std::nullopt, holding->transaction);
    Settle(holding);
  }
}

}  // namespace varve::sql
