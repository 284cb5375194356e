#include "sql/locks/lock_table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <random>
#include <span>
#include <string_view>
#include <thread>
#include <vector>

#include "tests/seed.h"

namespace varve::sql {
namespace {

using LockOutcome = LockTable::Owner::Outcome;

LockRequest OnTable(std::string_view table, LockModes modes) {
  return {.name = {.schema = "public", .table = table}, .modes = modes};
}

LockRequest OnRow(uint64_t row, LockModes modes) {
  return {.name = {.schema = "public", .table = "t"}, .row = row, .modes = modes};
}

class LockTableTest : public ::testing::Test {
 protected:
  static LockOutcome Ask(LockTable::Owner& owner, const LockRequest& request) {
    return owner.Acquire(request, /*may_queue=*/true);
  }
  static bool IsReserved(LockTable::Owner& owner) { return owner.AwaitGrant(absl::ZeroDuration()); }

  std::shared_ptr<LockTable> table_ = std::make_shared<LockTable>();
  int wakes_ = 0;
  LockTable::Owner a_{table_, 1, nullptr};
  LockTable::Owner b_{table_, 2, [this] { ++wakes_; }};
  LockTable::Owner c_{table_, 3, nullptr};
};

TEST(LockModesTest, ConflictsAreMutual) {
  for (LockModes one = 1; one <= lock_mode::kKeyWrite; one *= 2) {
    for (LockModes other = 1; other <= lock_mode::kKeyWrite; other *= 2) {
      EXPECT_EQ((ConflictsOf(one) & other) != 0, (ConflictsOf(other) & one) != 0) << one << other;
    }
  }
}

TEST_F(LockTableTest, AReleasedLockIsReservedForTheFirstWaiter) {
  const LockRequest row = OnRow(7, lock_mode::kForUpdate);
  ASSERT_EQ(Ask(a_, row), LockOutcome::kAcquired);
  ASSERT_EQ(Ask(b_, row), LockOutcome::kQueued);
  ASSERT_EQ(Ask(c_, row), LockOutcome::kQueued);
  a_.EndTransaction();
  EXPECT_EQ(wakes_, 1);
  EXPECT_EQ(a_.Acquire(row, /*may_queue=*/false), LockOutcome::kBusy);
  EXPECT_FALSE(IsReserved(c_));
  b_.LeaveQueue();
  EXPECT_TRUE(IsReserved(c_));
  EXPECT_EQ(Ask(c_, row), LockOutcome::kAcquired);
}

TEST_F(LockTableTest, TheWaitThatClosesACycleFails) {
  ASSERT_EQ(Ask(a_, OnRow(1, lock_mode::kForUpdate)), LockOutcome::kAcquired);
  ASSERT_EQ(Ask(b_, OnTable("u", lock_mode::kShare)), LockOutcome::kAcquired);
  ASSERT_EQ(Ask(c_, OnRow(3, lock_mode::kKeyWrite)), LockOutcome::kAcquired);
  ASSERT_EQ(Ask(a_, OnTable("u", lock_mode::kRowExclusive)), LockOutcome::kQueued);
  ASSERT_EQ(Ask(b_, OnRow(3, lock_mode::kKeyWrite)), LockOutcome::kQueued);
  EXPECT_EQ(Ask(c_, OnRow(1, lock_mode::kForShare)), LockOutcome::kDeadlock);
  EXPECT_THAT(c_.cycle(), ::testing::ElementsAre(3, 1, 2));
}

TEST_F(LockTableTest, ACycleThroughAQueueIsSolvedByPassing) {
  ASSERT_EQ(Ask(a_, OnTable("t", lock_mode::kRead)), LockOutcome::kAcquired);
  ASSERT_EQ(Ask(c_, OnTable("u", lock_mode::kExclusive)), LockOutcome::kAcquired);
  ASSERT_EQ(Ask(b_, OnTable("t", lock_mode::kAccessExclusive)), LockOutcome::kQueued);
  ASSERT_EQ(Ask(c_, OnTable("t", lock_mode::kRead)), LockOutcome::kQueued);
  EXPECT_EQ(Ask(a_, OnTable("u", lock_mode::kExclusive)), LockOutcome::kQueued);
  EXPECT_TRUE(IsReserved(c_));
}

// Counts who is inside each lock, apart from the table. Data races on `guarded` are for
// ThreadSanitizer to find.
struct WatchedLock {
  std::atomic<int> sharers = 0;
  std::atomic<int> writers = 0;
  int64_t guarded = 0;
  std::atomic<int64_t> writes = 0;

  void Enter(bool is_exclusive) {
    if (is_exclusive) {
      EXPECT_EQ(writers++ + sharers, 0);
      ++guarded;
      ++writes;
    } else {
      ++sharers;
      EXPECT_EQ(writers, 0);
      EXPECT_EQ(guarded, writes);
    }
  }
};
using WatchedLocks = std::array<WatchedLock, 6>;

// Two rows, two tables and two advisory keys.
LockRequest RequestForWatched(size_t lock, bool is_exclusive) {
  const LockModes modes = is_exclusive ? lock_mode::kAccessExclusive : lock_mode::kAccessShare;
  if (lock < 2) return OnRow(lock, modes);
  if (lock < 4) return OnTable(lock == 2 ? "t" : "u", modes);
  return {.name = {.key = {.value = static_cast<int64_t>(lock), .parts = 1}}, .modes = modes};
}

void RunLockingTransaction(LockTable::Owner* owner, WatchedLocks* locks, std::mt19937_64* random) {
  std::array<size_t, 6> order = {0, 1, 2, 3, 4, 5};
  std::shuffle(order.begin(), order.end(), *random);
  std::vector<std::atomic<int>*> entered;
  for (const size_t lock : std::span(order).first(3)) {
    const bool is_exclusive = (*random)() % 2 == 0;
    const LockRequest request = RequestForWatched(lock, is_exclusive);
    const std::optional<size_t> savepoint =
        (*random)() % 4 == 0 ? std::optional(owner->Savepoint()) : std::nullopt;
    LockOutcome outcome = owner->Acquire(request, /*may_queue=*/(*random)() % 8 != 0);
    if (outcome == LockOutcome::kQueued && (*random)() % 8 != 0) {
      ASSERT_TRUE(owner->AwaitGrant(absl::Minutes(5))) << "a deadlock was missed, or a wake-up";
      outcome = owner->Acquire(request, /*may_queue=*/true);
      ASSERT_EQ(outcome, LockOutcome::kAcquired);
    }
    if (outcome != LockOutcome::kAcquired) break;
    WatchedLock& watched = (*locks)[lock];
    watched.Enter(is_exclusive);
    entered.push_back(is_exclusive ? &watched.writers : &watched.sharers);
    std::this_thread::yield();
    if (savepoint.has_value()) {
      --*entered.back();
      entered.pop_back();
      owner->RollbackTo(*savepoint);
    }
  }
  for (std::atomic<int>* inside : entered) --*inside;
  owner->EndTransaction();
}

TEST_F(LockTableTest, ThreadsExcludeEachOtherAndAllFinish) {
  WatchedLocks locks;
  std::vector<std::thread> threads;
  for (int32_t pid = 10; pid < 16; ++pid) {
    threads.emplace_back([&, pid, seed = TestSeed()] {
      std::mt19937_64 random(seed + pid);
      LockTable::Owner owner(table_, pid, nullptr);
      for (int i = 0; i < 500; ++i) {
        RunLockingTransaction(&owner, &locks, &random);
        EXPECT_THAT(table_->BlockersOf(pid), ::testing::IsEmpty());
        for (const LockStatus& line : table_->List()) EXPECT_NE(line.pid, pid);
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  for (const WatchedLock& lock : locks) EXPECT_GT(lock.guarded, 0);
  EXPECT_THAT(table_->List(), ::testing::IsEmpty());
}

}  // namespace
}  // namespace varve::sql
