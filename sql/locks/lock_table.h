// Who holds and who waits for the locks of one database (docs/decisions/0030-locks.md).
//
// An object is a table or an advisory key. The rows of a table are locked within its object: each
// owner keeps a set of 64-bit row fingerprints there (row_lock_set.h), which is released in one
// step.
//
// Nothing here blocks but Owner::AwaitGrant. A request that has to wait joins its object's queue.
// When its time has come the lock is reserved for it, and its owner is woken and asks again.
//
// Invariants: no two owners hold or have reserved conflicting modes, unless one has passed the
// other while that had stalled; an owner is in at most one queue; the waits form no cycle.
//
// Thread-safety: any thread, under one mutex. Ownership: shared by its owners.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "sql/locks/lock_modes.h"
#include "sql/locks/row_lock_set.h"

namespace varve::sql {

// pg_advisory_lock(a) and pg_advisory_lock(a, b) have separate key spaces.
struct AdvisoryKey {
  int64_t value = 0;
  int32_t parts = 0;  // 1 or 2; 0: no key

  auto operator<=>(const AdvisoryKey&) const = default;
};

// A table or an advisory key. Borrows its texts.
struct LockName {
  std::string_view schema;
  std::string_view table;
  AdvisoryKey key;

  bool operator==(const LockName&) const = default;
  template <typename Hash>
  friend Hash AbslHashValue(Hash hash, const LockName& name) {
    return Hash::combine(std::move(hash), name.schema, name.table, name.key.value);
  }
};

struct LockRequest {
  LockName name;
  std::optional<uint64_t> row;  // a fingerprint; nullopt: the object itself
  LockModes modes = 0;
  bool is_for_session = false;  // it outlives the transaction; not for rows
  bool passes_stalled = false;  // holders that have stalled do not block it
};

// A line of pg_locks.
struct LockStatus {
  std::string schema;
  std::string table;
  AdvisoryKey key;
  bool is_row = false;
  int32_t pid = 0;
  std::string_view mode;
  bool is_granted = false;
};

class LockTable {
 public:
  class Owner;

  // Every request that waits, and every lock that is held but for those on rows.
  std::vector<LockStatus> List() const;
  // Those that the owner with this pid waits for, in ascending order.
  std::vector<int32_t> BlockersOf(int32_t pid) const;
  // Grows whenever a table lock that is not weak is released.
  uint64_t strong_releases() const { return strong_releases_; }

 private:
  struct Object;
  // What one owner holds of one object.
  struct Holding {
    Owner* owner = nullptr;
    Object* object = nullptr;
    LockModes transaction = 0;
    LockModes session = 0;
    RowLockSet rows;

    LockModes ModesOf(const std::optional<uint64_t>& row) const;
  };
  struct Object {
    std::string schema;
    std::string table;
    AdvisoryKey key;
    std::vector<Holding*> holdings;
    std::vector<Owner*> queue;

    LockName name() const { return {schema, table, key}; }
  };
  struct Claim {
    Object* object = nullptr;
    std::optional<uint64_t> row;
    LockModes modes = 0;
    bool passes_stalled = false;
    bool is_reserved = false;
    bool skips_queue = false;  // its place in the queue would be a deadlock
  };
  enum class Obstacles : uint8_t { kHolders, kHoldersAndQueue };
  // `is_holder` false: it is only earlier in the queue.
  using BlockerTest = absl::FunctionRef<bool(Owner* blocker, bool is_holder)>;
  struct WaitEdge {
    Owner* waiter = nullptr;
    bool is_for_holder = false;
  };

  // All of these require that `mutex_` is held.
  Object* FindOrAdd(const LockName& name);
  static Claim ClaimOf(Object* object, const LockRequest& request);
  static bool AnyBlocker(const Owner& owner, const Claim& claim, BlockerTest test);
  static bool IsBlocked(const Owner& owner, const Claim& claim);
  // Reserves the lock for those who need wait no longer, and removes an object that is unused.
  void Advance(Object* object);
  // Appends the waits that lead from `from` to `to`, last first; false: there are none.
  static bool FindPath(Owner* from, const Owner* to, Obstacles obstacles,
                       absl::flat_hash_set<const Owner*>* seen, std::vector<WaitEdge>* path);
  // Empty: the owner's wait is in no cycle.
  static std::vector<WaitEdge> FindCycle(Owner* owner, Obstacles obstacles);
  // Lets waiters pass those before them, until the owner's wait is in no cycle. Requires: every
  // such cycle has a wait that is only for a place in a queue.
  void Untangle(Owner* owner);

  mutable std::mutex mutex_;
  absl::flat_hash_map<LockName, std::unique_ptr<Object>> objects_;
  std::atomic<uint64_t> strong_releases_ = 0;
};

// A session as the lock table knows it. Its destructor releases everything.
class LockTable::Owner {
 public:
  // `wake` may be null. It is called from any thread under the table's mutex, and should only pass
  // the news on.
  Owner(std::shared_ptr<LockTable> table, int32_t pid, std::function<void()> wake);
  ~Owner();
  Owner(const Owner&) = delete;
  Owner& operator=(const Owner&) = delete;

  const LockTable& table() const { return *table_; }

  enum class Outcome : uint8_t {
    kHeldAlready,
    kAcquired,
    kBusy,      // only without `may_queue`
    kQueued,    // in the place of an earlier request, if there was one
    kDeadlock,  // it is in no queue; see cycle()
  };
  Outcome Acquire(const LockRequest& request, bool may_queue);
  // The pids of the last deadlock: each waits for the next, and the last for the first.
  const std::vector<int32_t>& cycle() const { return cycle_; }

  // Whether the queued request is reserved within `patience`; Acquire then takes it.
  bool AwaitGrant(absl::Duration patience);
  // What the queued request is for.
  enum class Awaited : uint8_t { kNothing, kTable, kRow, kAdvisory };
  Awaited awaited() const;
  // Gives up the queued request, reserved or not.
  void LeaveQueue();

  // From `time` on it counts as stalled. Nobody is woken then: a waiter notices in AwaitGrant.
  void StallAt(absl::Time time) { stalls_at_ = absl::ToUnixMicros(time); }

  void Release(const LockRequest& request);
  // For RollbackTo, which releases what the transaction has acquired since.
  size_t Savepoint();
  void RollbackTo(size_t savepoint);
  // Releases all but the session's locks.
  void EndTransaction();

 private:
  friend class LockTable;
  struct Acquired {
    Holding* holding = nullptr;
    uint64_t row = 0;
    LockModes modes = 0;
    bool is_row = false;
  };

  // All of these require that the table's mutex is held.
  Outcome Enqueue(const LockRequest& request);
  Holding* FindHolding(const Object* object);  // null: none
  void Hold(Object* object, const LockRequest& request);
  void Clear(Holding* holding, const std::optional<uint64_t>& row, LockModes modes);
  void Dequeue();
  // After a release: lets waiters go on, and forgets the holding if it has nothing left.
  void Settle(Holding* holding);

  const std::shared_ptr<LockTable> table_;
  const int32_t pid_;
  const std::function<void()> wake_;
  std::vector<int32_t> cycle_;
  std::atomic<int64_t> stalls_at_ = absl::ToUnixMicros(absl::InfiniteFuture());
  // Under the table's mutex:
  std::condition_variable reserved_;
  absl::flat_hash_map<const Object*, std::unique_ptr<Holding>> holdings_;
  Holding* recent_ = nullptr;  // the one of them that got the last lock
  std::optional<Claim> queued_;
  // Since the transaction's first savepoint; it points to holdings, so none is forgotten meanwhile.
  std::optional<std::deque<Acquired>> undo_;
};

}  // namespace varve::sql
