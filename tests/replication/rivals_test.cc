// Whole catalogs, with their threads, that take a log from each other while clients commit, through
// a store that loses, delays and repeats requests. The seed chooses faults and takeovers, the
// system the order of threads; schedules that can be repeated are in shared_log_test.cc.
//
// VARVE_TAKEOVERS: how many.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <mutex>
#include <random>
#include <shared_mutex>
#include <thread>

#include "catalog/upkeep/compaction.h"
#include "catalog/upkeep/flush.h"
#include "tests/catalog/support/catalog_fixture.h"
#include "tests/environment.h"
#include "tests/replication/processes.h"
#include "tests/seed.h"

namespace varve {
namespace {

class Rivals : public Processes {
 protected:
  struct Rival {
    SharedCatalogOptions options;
    std::shared_mutex restart;
    std::atomic<bool> restarts = false;
    Process process;
  };

  size_t Below(size_t n) {
    const std::lock_guard lock(mutex_);
    return random_() % n;
  }

  bool Disturb(const StoreRequest& request) {
    std::function<void()> late;
    const size_t fate = Below(request.name.starts_with("log/") ? 25 : 200);
    {
      const std::lock_guard lock(mutex_);
      late = fate >= 20 ? std::exchange(late_, nullptr) : nullptr;
      if (fate == 0 && request.CreatesEntry()) {
        late_ = request.deliver;
      }
    }
    if (late != nullptr) {
      late();
    }
    absl::SleepFor(absl::Microseconds(Below(1'000)));
    if (fate == 2) {
      request.deliver();  // the answer is that to its repetition
    }
    return fate != 0 && StoreLine::Passes(request) && fate != 1;
  }

  // Adds a word, and a snapshot that is numbered after the last one.
  void CommitOnce(Catalog& catalog) {
    const std::string word = StrCat("<", next_word_++, ">");
    const absl::Status status = catalog.Commit({.prepare = [&](Commit& commit) {
      VARVE_RETURN_IF_ERROR(AddWord(commit, word));
      return commit.Apply(
          ChangesOf(commit.directory(), StrCat("snapshot ", commit.last_snapshot() + 1)));
    }});
    const std::string seen = WordsIn(catalog);
    EXPECT_TRUE(!status.ok() || seen.find(word) != std::string::npos) << word;
    const std::lock_guard lock(mutex_);
    outcomes_[word] = status;
    acknowledged_ += status.ok() ? 1 : 0;
    // Whatever anybody has read is a beginning of one history.
    EXPECT_TRUE(seen.starts_with(longest_) || longest_.starts_with(seen));
    longest_ = std::max(longest_, seen);
  }

  void BeClient(Rival& rival) {
    while (!is_over_) {
      absl::SleepFor(absl::Microseconds(Below(2'000)));
      if (rival.restarts || acknowledged_ >= allowed_) {
        continue;
      }
      const std::shared_lock lock(rival.restart);
      const std::shared_ptr<Catalog> catalog = rival.process->catalog();
      if (!catalog->takes_commits()) {
        continue;
      }
      CommitOnce(*catalog);
      if (Below(30) == 0 && FlushMemory(*catalog).ok()) {
        CompactColumns(*catalog, {.full = true}).IgnoreError();
      }
    }
  }

  static void Restart(Rival& rival) {
    rival.restarts = true;
    const std::lock_guard lock(rival.restart);
    for (rival.process.reset(); rival.process == nullptr;) {
      absl::StatusOr<Process> opened = SharedCatalog::Open(rival.options);
      // A base may go, with its files, while it is loaded.
      if (!absl::IsUnavailable(opened.status()) && !absl::IsNotFound(opened.status())) {
        rival.process = std::move(opened).value();
      }
    }
    rival.restarts = false;
  }

  std::mutex mutex_;  // of the next four
  std::mt19937_64 random_{TestSeed()};
  std::function<void()> late_;
  std::map<std::string, absl::Status> outcomes_;
  std::string longest_;
  std::atomic<uint64_t> next_word_ = 0;
  std::atomic<uint64_t> acknowledged_ = 0;
  std::atomic<uint64_t> allowed_ = 0;  // else a writer that keeps winning makes the test endless
  std::atomic<bool> is_over_ = false;
  std::array<Rival, 3> rivals_;
};

TEST_F(Rivals, EndWithTheSameBytesAndHaveToldEveryoneTheTruth) {
  CopyNewCatalog(dir_ / "0");
  Start("0", true).reset();
  std::vector<std::thread> clients;
  for (size_t i = 0; i < rivals_.size(); ++i) {
    Rival& rival = rivals_[i];
    rival.options = OptionsOf(StrCat(i), false);
    rival.options.poll = absl::Milliseconds(10);
    rival.options.patience = absl::ZeroDuration();
    rival.options.entries_per_base = 25;
    Restart(rival);
    lines_[StrCat(i)].Set([this](const StoreRequest& request) { return Disturb(request); });
    for (int client = 0; client < 4; ++client) {
      clients.emplace_back([this, &rival] { BeClient(rival); });
    }
  }
  for (uint64_t left = NumberFromEnvironment("VARVE_TAKEOVERS", 30); left > 0;) {
    Rival& rival = rivals_[Below(rivals_.size())];
    if (rival.process->has_to_reopen() || Below(8) == 0) {
      Restart(rival);
    }
    if (rival.process->Promote().ok()) {
      --left;
      allowed_ = acknowledged_ + 100;
    }
    const uint64_t enough = std::min<uint64_t>(acknowledged_ + Below(30), allowed_);
    WaitUntil([&] { return acknowledged_ >= enough || !rival.process->is_writer(); });
  }
  is_over_ = true;
  for (std::thread& client : clients) {
    client.join();
  }
  for (size_t i = 0; i < rivals_.size(); ++i) {
    rivals_[i].process.reset();
    lines_[StrCat(i)].Set(StoreLine::Passes);
  }

  const Process newcomer = Start("new", false);
  const std::string history = WordsIn(*newcomer->catalog());
  EXPECT_TRUE(history.starts_with(longest_));
  EXPECT_GT(acknowledged_, 0U);
  for (const auto& [word, outcome] : outcomes_) {
    EXPECT_EQ(history.find(word), history.rfind(word)) << word << " is there twice";
    if (!absl::IsUnavailable(outcome)) {
      EXPECT_EQ(history.find(word) != std::string::npos, outcome.ok()) << word << ": " << outcome;
    }
  }
  ASSERT_TRUE(newcomer->catalog()->WaitForMemory().ok());
  for (Rival& rival : rivals_) {
    Restart(rival);
    const std::shared_ptr<Catalog> catalog = rival.process->catalog();
    EXPECT_TRUE(PairsIn(*catalog) == PairsIn(*newcomer->catalog())) << catalog->path();
    ASSERT_TRUE(catalog->WaitForMemory().ok());
    // Columnar files are compared with the rows by that.
    EXPECT_EQ(FindingsIn(catalog->Current()), FindingsIn(newcomer->catalog()->Current()));
  }
}

}  // namespace
}  // namespace varve
