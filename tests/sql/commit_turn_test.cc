#include "sql/transaction/commit_turn.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <string_view>
#include <thread>
#include <vector>

#include "absl/time/clock.h"
#include "tests/sql/session_fixture.h"

namespace varve::sql {
namespace {

using ::testing::ElementsAre;
using ::testing::StartsWith;

constexpr absl::Duration kLong = absl::Hours(1);

TEST(CommitTurnTest, ComesInTheOrderOfAsking) {
  CommitTurn turn;
  CommitTurn::Token first = turn.Take(kLong, nullptr);
  EXPECT_FALSE(turn.IsWanted());
  std::vector<int> order;
  std::vector<std::thread> others;
  for (int i = 0; i < 3; ++i) {
    std::atomic<bool> asks = false;
    others.emplace_back([&, i] {
      // Asked when it begins to wait: the one before it waits by then.
      const CommitTurn::Token token = turn.Take(kLong, [&, said = false]() mutable {
        if (!said) asks = said = true;
        return false;
      });
      order.push_back(i);
    });
    while (!asks) std::this_thread::yield();
  }
  EXPECT_TRUE(turn.IsWanted());
  first.reset();
  for (std::thread& other : others) other.join();
  EXPECT_THAT(order, ElementsAre(0, 1, 2));
  EXPECT_FALSE(turn.IsWanted());
}

TEST(CommitTurnTest, WhoHasItTooLongLosesIt) {
  CommitTurn turn;
  const CommitTurn::Token first = turn.Take(absl::Milliseconds(1), nullptr);
  const CommitTurn::Token second = turn.Take(kLong, nullptr);
  EXPECT_NE(second, nullptr);
  first->Write();  // too late: nothing happens
  EXPECT_FALSE(turn.IsWanted());
}

TEST(CommitTurnTest, AWriterKeepsItByWritingOn) {
  CommitTurn turn;
  const CommitTurn::Token first = turn.Take(CommitTurn::kLongestTurn, nullptr);
  absl::SleepFor(CommitTurn::kLongestTurn);
  first->Write();
  EXPECT_FALSE(turn.Join(kLong, nullptr)->HasCome());
}

TEST(CommitTurnTest, ALargeCommitKeepsItLonger) {
  CommitTurn turn;
  const CommitTurn::Token first = turn.Take(CommitTurn::kLongestTurn, nullptr);
  first->Write(/*changes=*/10'000'000);
  absl::SleepFor(CommitTurn::kLongestTurn);
  EXPECT_FALSE(turn.Join(kLong, nullptr)->HasCome());
}

// However short turns are: whoever waits for one gets it, also if it takes notice too late.
TEST(CommitTurnTest, NobodyIsForgotten) {
  CommitTurn turn;
  std::atomic<int> turns = 0;
  std::vector<std::thread> threads;
  for (int thread = 0; thread < 8; ++thread) {
    threads.emplace_back([&] {
      for (int i = 0; i < 300; ++i) {
        const CommitTurn::Token token = turn.Take(absl::Nanoseconds(1), nullptr);
        std::this_thread::yield();
        turns += token != nullptr ? 1 : 0;
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(turns, 8 * 300);
  EXPECT_FALSE(turn.IsWanted());
}

TEST(CommitTurnTest, WhoIsCancelledDoesNotStandInTheWay) {
  CommitTurn turn;
  CommitTurn::Token first = turn.Take(kLong, nullptr);
  EXPECT_EQ(turn.Take(kLong, [] { return true; }), nullptr);
  EXPECT_FALSE(turn.IsWanted());
  first.reset();
  EXPECT_NE(turn.Take(kLong, nullptr), nullptr);
}

class SessionTurn : public SessionFixture {
 protected:
  // Whether a session has the turn of the lake.
  bool IsTaken() const {
    const std::shared_ptr<CommitTurn> turn = database_->FindLake("public")->turn;
    return turn->Take(kLong, [] { return true; }) == nullptr;
  }
};

TEST_F(SessionTurn, WhoLostItsNumberTakesTheTurnBeforeItReadsAgain) {
  constexpr std::string_view kRead = "BEGIN; SELECT max(snapshot_id) FROM ducklake_snapshot";
  constexpr std::string_view kWrite = "INSERT INTO ducklake_snapshot VALUES (1, now(), 0, 1, 0)";
  Run(kRead);
  EXPECT_FALSE(IsTaken());
  const std::unique_ptr<Session> other = NewSession();
  EXPECT_THAT(RunOn(other.get(), kWrite), ElementsAre("INSERT 0 1"));
  EXPECT_THAT(Run(kWrite), ElementsAre(StartsWith("ERROR 23505")));
  Run("ROLLBACK");
  // What connection pools ask before they use a connection again.
  Run("SELECT 1");
  Run("DISCARD ALL");
  EXPECT_FALSE(IsTaken());
  Run(kRead);
  EXPECT_TRUE(IsTaken());
  Run("ROLLBACK");
  EXPECT_FALSE(IsTaken());
}

TEST_F(SessionTurn, WhoeverWaitsCanBeCancelled) {
  constexpr std::string_view kWrite =
      "BEGIN; INSERT INTO ducklake_snapshot VALUES (1, now(), 0, 1, 0)";
  Run(kWrite);
  EXPECT_TRUE(IsTaken());
  const std::unique_ptr<Session> other = NewSession();
  std::atomic<bool> has_ended = false;
  std::thread cancelling([&] {
    while (!has_ended) {
      other->Cancel();
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
  });
  std::vector<std::string> lines;
  while (lines.empty() || !lines.back().starts_with("ERROR 57014")) {
    lines = RunOn(other.get(), "INSERT INTO ducklake_snapshot VALUES (1, now(), 0, 1, 0)");
  }
  has_ended = true;
  cancelling.join();
  EXPECT_TRUE(IsTaken());
}

TEST(CommitRacesTest, EachLostOneMakesTheTurnLonger) {
  CommitRaces races;
  EXPECT_EQ(races.reading_turn(), absl::ZeroDuration());
  races.NoteLost();
  EXPECT_EQ(races.reading_turn(), CommitTurn::kLongestReading);
  races.NoteLost();
  races.NoteLost();
  EXPECT_EQ(races.reading_turn(), 4 * CommitTurn::kLongestReading);
  for (int i = 0; i < 1'000; ++i) races.NoteLost();
  EXPECT_EQ(races.reading_turn(), CommitTurn::kLongestTurn);
  races.NoteWon(/*is_wanted=*/true);
  EXPECT_EQ(races.reading_turn(), CommitTurn::kLongestReading);
}

TEST(CommitRacesTest, WhoIsAloneForLongRacesAgain) {
  CommitRaces races;
  races.NoteLost();
  for (int i = 0; i < 15; ++i) races.NoteWon(/*is_wanted=*/false);
  EXPECT_EQ(races.reading_turn(), CommitTurn::kLongestReading);
  races.NoteWon(/*is_wanted=*/true);
  for (int i = 0; i < 15; ++i) races.NoteWon(/*is_wanted=*/false);
  EXPECT_EQ(races.reading_turn(), CommitTurn::kLongestReading);
  races.NoteWon(/*is_wanted=*/false);
  EXPECT_EQ(races.reading_turn(), absl::ZeroDuration());
}

}  // namespace
}  // namespace varve::sql
