// The protocol of the shared log against a store that loses, delays and repeats requests, with
// writers, followers and clean-ups that pause and crash between any two of them.
//
// Everything runs on one thread and is decided by one seed: VARVE_TEST_SEED=N repeats a run.
// VARVE_LOG_SCHEDULES: how many schedules.

#include "replication/shared_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <numeric>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "replication/log.pb.h"
#include "tests/environment.h"
#include "tests/objects/support/memory_store.h"
#include "tests/replication/fiber.h"
#include "tests/seed.h"

namespace varve {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// What a replica remembers over crashes: the commits it has applied, and where it stands; and those
// it has acknowledged before the log had them.
class ModelReplica : public Replica {
 public:
  LogPosition position() const override { return disk_.position; }
  absl::Status Apply(std::string_view batch, const LogPosition& next) override {
    Take(batch);
    disk_.position = next;
    return absl::OkStatus();
  }
  absl::Status Load(std::string_view content, const LogPosition& position) override {
    aside_.insert(aside_.end(), disk_.waiting.begin(), disk_.waiting.end());
    disk_ = {.position = position};
    synced_.reset();
    Take(content);
    return absl::OkStatus();
  }
  absl::StatusOr<std::string> MakeBase(LogPosition* position) override {
    if (!disk_.waiting.empty()) {
      return absl::UnavailableError("commits wait");
    }
    *position = disk_.position;
    return StrJoin(disk_.commits, "");
  }

  // Acknowledges a commit.
  void Commit(const std::string& origin, const std::string& commit) {
    disk_.origin = disk_.waiting.empty() ? origin : disk_.origin;
    disk_.waiting.push_back(commit);
    disk_.first = disk_.waiting.size() == 1 ? disk_.next : disk_.first;
    ++disk_.next;
    synced_.reset();
  }
  WaitingGroup waiting() const override {
    return disk_.waiting.empty() ? WaitingGroup()
                                 : WaitingGroup{.origin = disk_.origin, .last = disk_.next - 1};
  }
  absl::StatusOr<WaitingGroup> NextWaiting() override {
    WaitingGroup group;
    if (!disk_.waiting.empty()) {
      const size_t size = std::min<size_t>(disk_.waiting.size(), 3);
      group = {.origin = disk_.origin, .last = disk_.first + size - 1};
      for (size_t i = 0; i < size; ++i) {
        group.batch += disk_.waiting[i];
      }
    }
    return group;
  }
  absl::Status MarkLogged(uint64_t last, const LogPosition& next) override {
    if (!synced_.has_value()) {
      synced_ = disk_;
    }
    for (; disk_.first <= last; ++disk_.first) {
      disk_.commits.push_back(disk_.waiting.front());
      disk_.waiting.pop_front();
    }
    disk_.position = next;
    return absl::OkStatus();
  }
  // What was not synced is lost: where the log has got commits that waited.
  void LosePower() {
    disk_ = synced_.value_or(disk_);
    synced_.reset();
  }

  const std::vector<std::string>& commits() const { return disk_.commits; }
  // Commits that were set aside, and are not in the history up to here.
  std::vector<std::string> Lost() const {
    std::vector<std::string> lost;
    for (const std::string& commit : aside_) {
      if (std::find(disk_.commits.begin(), disk_.commits.end(), commit) == disk_.commits.end()) {
        lost.push_back(commit);
      }
    }
    return lost;
  }

 private:
  struct Disk {
    std::vector<std::string> commits;
    LogPosition position;
    std::string origin;
    std::deque<std::string> waiting;
    uint64_t first = 1;  // the number of the first that waits
    uint64_t next = 1;
  };

  // Commits end with a comma.
  void Take(std::string_view commits) {
    while (!commits.empty()) {
      const size_t end = commits.find(',') + 1;
      disk_.commits.emplace_back(commits.substr(0, end));
      commits.remove_prefix(end);
    }
  }

  Disk disk_;
  std::optional<Disk> synced_;  // if that is another one
  std::vector<std::string> aside_;
};

class Schedule {
 public:
  Schedule(uint64_t seed, SharedLogOptions options) : random_(seed), options_(std::move(options)) {
    options_.catalog = "lake";
    options_.patience = absl::InfiniteDuration();
    options_.pause = absl::ZeroDuration();
    options_.bases_kept = random_() % 2 + 1;
    options_.together = [this](size_t count, const std::function<absl::Status(size_t)>& request) {
      std::vector<size_t> order(count);
      std::iota(order.begin(), order.end(), 0);
      std::shuffle(order.begin(), order.end(), random_);
      for (const size_t i : order) {
        VARVE_RETURN_IF_ERROR(request(i));
      }
      return absl::OkStatus();
    };
  }

  // Runs everybody to the end. Returns what is wrong; empty: nothing.
  std::string Run() {
    {
      ModelReplica nothing;
      SharedLog log(&store_, &nothing, options_);
      log.MakeBase().IgnoreError();
    }
    const int writers = Below(3) + 1;
    for (int i = 0; i < writers; ++i) {
      Begin([this](Actor* actor) { Write(actor); });
    }
    for (int i = Below(3); i > 0; --i) {
      Begin([this](Actor* actor) { Follow(actor); });
    }
    for (int i = Below(3); i > 0; --i) {
      Begin([this](Actor* actor) { CleanUp(actor); });
    }
    while (true) {
      std::vector<Actor*> ready;
      for (const auto& actor : actors_) {
        if (!actor->fiber->is_done()) {
          ready.push_back(actor.get());
        }
      }
      if (ready.empty()) {
        break;
      }
      Deliver(8);
      Actor* const chosen = ready[static_cast<size_t>(Below(static_cast<int>(ready.size())))];
      if (chosen->pause > 0 && ready.size() > 1) {
        --chosen->pause;
        continue;
      }
      chosen->fiber->Resume();
    }
    is_calm_ = true;
    for (const auto& actor : actors_) {
      if (actor->acknowledged.empty()) {
        continue;
      }
      actor->has_crashed = false;
      SharedLog log(actor->line.get(), &actor->disk, options_);
      TakeOver(actor.get(), &log).IgnoreError();
    }
    Deliver(1);
    return Check();
  }

 private:
  struct Actor;

  // The store as one process sees it.
  class Line : public ObjectStore {
   public:
    Line(Schedule* schedule, Actor* actor) : schedule_(*schedule), actor_(*actor) {}
    const std::string& url() const override { return schedule_.store_.url(); }

    absl::StatusOr<bool> Create(std::string_view name, std::string_view bytes) override {
      return Send<bool>([this, key = std::string(name), value = std::string(bytes)] {
        return schedule_.Create(key, value);
      });
    }
    absl::Status Put(std::string_view name, std::string_view bytes) override {
      return schedule_.store_.Put(name, bytes);
    }
    absl::StatusOr<std::optional<std::string>> Get(std::string_view name, uint64_t most) override {
      return Send<std::optional<std::string>>(
          [this, key = std::string(name), most] { return *schedule_.store_.Get(key, most); });
    }
    absl::StatusOr<std::vector<std::string>> List(std::string_view prefix) override {
      return Send<std::vector<std::string>>(
          [this, key = std::string(prefix)] { return *schedule_.store_.List(key); });
    }
    absl::Status Delete(std::string_view name) override {
      return Send<bool>(
                 [this, key = std::string(name)] { return schedule_.store_.Delete(key).ok(); })
          .status();
    }
    absl::Status Upload(std::string_view /*name*/, const std::string& /*file*/) override {
      return absl::UnimplementedError("");
    }
    absl::Status Download(std::string_view /*name*/, const std::string& /*file*/) override {
      return absl::UnimplementedError("");
    }

   private:
    template <typename Answer>
    absl::StatusOr<Answer> Send(const std::function<Answer()>& request) {
      if (schedule_.is_calm_) {
        return request();
      }
      if (schedule_.Below(20) == 0) {
        actor_.pause = schedule_.Below(200);
      }
      actor_.fiber->Yield();
      if (actor_.meanwhile && schedule_.Below(3) == 0) {
        actor_.meanwhile();
      }
      if (actor_.has_crashed || schedule_.Below(40) == 0) {
        actor_.has_crashed = true;
        if (schedule_.Below(2) == 0) {
          schedule_.late_.push_back([request] { static_cast<void>(request()); });
        }
        return absl::CancelledError("crashed");
      }
      switch (schedule_.Below(16)) {
        case 0: return absl::UnavailableError("lost on the way there");
        case 1: request(); return absl::UnavailableError("lost on the way back");
        case 2:  // arrives when nobody waits for it any more, perhaps twice
          schedule_.late_.push_back([request] { static_cast<void>(request()); });
          if (schedule_.Below(2) == 0) {
            schedule_.late_.push_back(schedule_.late_.back());
          }
          return absl::UnavailableError("timed out");
        default: break;
      }
      Answer answer = request();
      actor_.fiber->Yield();  // others come first before it is read
      return answer;
    }

    Schedule& schedule_;
    Actor& actor_;
  };

  struct Actor {
    ModelReplica disk;
    std::unique_ptr<Line> line;
    std::unique_ptr<Fiber> fiber;
    bool has_crashed = false;
    int pause = 0;
    std::vector<std::string> acknowledged;  // before the log had them
    std::function<void()> meanwhile;        // what it does while requests are under way
  };

  int Below(int n) { return static_cast<int>(random_() % static_cast<uint64_t>(n)); }

  void Begin(const std::function<void(Actor*)>& work) {
    Actor* const actor = actors_.emplace_back(std::make_unique<Actor>()).get();
    actor->line = std::make_unique<Line>(this, actor);
    actor->fiber = std::make_unique<Fiber>([work, actor] { work(actor); });
  }

  bool Create(const std::string& name, const std::string& bytes) {
    const bool is_new = *store_.Create(name, bytes);
    if (is_new && name.starts_with("log/")) {
      history_.emplace(name, bytes);  // the first in its slot is what happened
    }
    return is_new;
  }

  // Some of what was under way arrives, in any order.
  void Deliver(int one_in) {
    for (size_t i = 0; i < late_.size();) {
      if (Below(one_in) != 0) {
        ++i;
        continue;
      }
      const std::function<void()> request = std::move(late_[i]);
      late_.erase(late_.begin() + static_cast<std::ptrdiff_t>(i));
      request();
    }
  }

  std::string NewCommit() { return StrCat("c", next_commit_++, ","); }

  absl::Status TakeOver(Actor* actor, SharedLog* log) {
    absl::Status status = log->TakeOver();
    if (status.ok()) {
      for (const std::string& commit : actor->disk.Lost()) {
        reported_.insert(commit);
      }
    }
    return status;
  }

  // Acknowledges commits that are on its disk, and sends them behind.
  void WriteAhead(Actor* actor, SharedLog* log) {
    int left = Below(12);
    const std::string origin = log->writer();
    const auto commit = [&] {
      if (left-- > 0) {
        actor->acknowledged.push_back(NewCommit());
        actor->disk.Commit(origin, actor->acknowledged.back());
      }
    };
    actor->meanwhile = commit;
    while (left > 0 && log->is_writer()) {
      commit();
      log->Send().IgnoreError();
      if (Below(3) == 0 && log->is_writer()) {
        log->MakeBase().IgnoreError();
      }
      if (Below(3) == 0) {
        log->CleanUp().IgnoreError();
      }
    }
    actor->meanwhile = nullptr;
  }

  void Write(Actor* actor) {
    for (int life = Below(3) + 1; life > 0; --life) {
      if (actor->has_crashed && Below(2) == 0) {
        actor->disk.LosePower();
      }
      actor->has_crashed = false;
      SharedLog log(actor->line.get(), &actor->disk, options_);
      for (int turn = Below(2) + 1; turn > 0 && !actor->has_crashed; --turn) {
        if (!TakeOver(actor, &log).ok()) {
          continue;
        }
        if (Below(2) == 0) {
          WriteAhead(actor, &log);
          continue;
        }
        for (int i = Below(4); i > 0 && log.is_writer(); --i) {
          const std::string commit = NewCommit();
          LogPosition next;
          if (!log.Append(commit, &next).ok()) {
            break;
          }
          acknowledged_.insert(commit);
          if (Below(30) == 0) {
            actor->has_crashed = true;  // before it is on the disk
            break;
          }
          actor->disk.Apply(commit, next).IgnoreError();
          if (Below(3) == 0 && log.is_writer()) {
            log.MakeBase().IgnoreError();
          }
          if (Below(3) == 0) {
            log.CleanUp().IgnoreError();
          }
        }
      }
    }
  }

  void Follow(Actor* actor) {
    for (int life = 3; life > 0; --life) {
      actor->has_crashed = false;
      SharedLog log(actor->line.get(), &actor->disk, options_);
      for (int i = Below(6); i > 0; --i) {
        log.CatchUp(Below(3) == 0).IgnoreError();
      }
    }
  }

  void CleanUp(Actor* actor) {
    for (int i = Below(6); i > 0; --i) {
      actor->has_crashed = false;
      SharedLog(actor->line.get(), &actor->disk, options_).CleanUp().IgnoreError();
    }
  }

  static void Add(std::string_view commits, std::vector<std::string>* to) {
    while (!commits.empty()) {
      const size_t end = commits.find(',') + 1;
      to->emplace_back(commits.substr(0, end));
      commits.remove_prefix(end);
    }
  }

  // What was acknowledged before the log had it is there once and in order, or was reported.
  std::string CheckWaiting(const Actor& actor, const std::vector<std::string>& happened) const {
    auto after = happened.begin();
    for (const std::string& commit : actor.acknowledged) {
      const auto found = std::find(after, happened.end(), commit);
      const bool is_there = std::count(happened.begin(), happened.end(), commit) == 1;
      if (is_there == reported_.contains(commit) || is_there != (found != happened.end())) {
        return StrCat(commit, " was acknowledged by its writer alone, ",
                      reported_.contains(commit) ? "reported as lost" : "not reported",
                      ", and the history is ", StrJoin(happened, ""));
      }
      after = is_there ? found + 1 : after;
    }
    return "";
  }

  std::string Check() {
    std::vector<std::string> happened;
    uint64_t slot = 0;
    for (const auto& [name, bytes] : history_) {
      proto::SharedLogEntry entry;
      if (name != SlotName("log/", slot++) || !entry.ParseFromString(bytes)) {
        return StrCat("the history has a gap before ", name);
      }
      Add(entry.batch(), &happened);
    }
    for (const auto& actor : actors_) {
      if (std::string fault = CheckWaiting(*actor, happened); !fault.empty()) {
        return fault;
      }
    }
    for (const std::string& commit : acknowledged_) {
      if (std::count(happened.begin(), happened.end(), commit) != 1) {
        return StrCat(commit, " was acknowledged, and is not once in the history");
      }
    }
    for (const auto& actor : actors_) {
      const std::vector<std::string>& seen = actor->disk.commits();
      if (seen.size() > happened.size() ||
          !std::equal(seen.begin(), seen.end(), happened.begin())) {
        return StrCat("a replica saw ", StrJoin(seen, " "), ", not the beginning of ",
                      StrJoin(happened, " "));
      }
    }
    ModelReplica newcomer;
    SharedLog log(&store_, &newcomer, options_);
    const absl::Status caught_up = log.CatchUp(/*looks_for_bases=*/true).status();
    if (!caught_up.ok() || newcomer.commits() != happened) {
      return StrCat("a newcomer sees ", StrJoin(newcomer.commits(), " "), ", not ",
                    StrJoin(happened, " "), " ", MessageOf(caught_up));
    }
    return CheckEarlierStates();
  }

  // Every slot that is retained leads to what had happened by then.
  std::string CheckEarlierStates() {
    ModelReplica nobody;
    const std::optional<SlotRange> there = *SharedLog(&store_, &nobody, options_).Retained();
    std::vector<std::string> happened;
    uint64_t slot = 0;
    for (const auto& [name, bytes] : history_) {
      proto::SharedLogEntry entry;
      entry.ParseFromString(bytes);
      Add(entry.batch(), &happened);
      ModelReplica restored;
      SharedLog log(&store_, &restored, options_);
      absl::Status status = log.LoadBaseFor(slot);
      const bool is_there = there.has_value() && slot >= there->first && slot <= there->last;
      status.Update(status.ok() ? log.ApplyUpTo(slot) : status);
      if (is_there ? !status.ok() || restored.commits() != happened : !absl::IsNotFound(status)) {
        return StrCat("after slot ", slot, " it was ", StrJoin(happened, " "), ", not ",
                      StrJoin(restored.commits(), " "), " ", MessageOf(status));
      }
      ++slot;
    }
    return there.has_value() && there->last + 1 != slot ? "the last slot is not retained" : "";
  }

  std::mt19937_64 random_;
  SharedLogOptions options_;
  MemoryStore store_;
  std::map<std::string, std::string> history_;
  std::vector<std::function<void()>> late_;
  std::vector<std::unique_ptr<Actor>> actors_;
  std::set<std::string> acknowledged_;
  std::set<std::string> reported_;  // as acknowledged, and not in the log
  bool is_calm_ = false;            // nothing is lost or late any more
  int next_commit_ = 0;
};

// What the first schedule that goes wrong says; empty: none of them does.
std::string FirstFault(uint64_t schedules, const SharedLogOptions& options) {
  for (uint64_t i = 0; i < schedules; ++i) {
    const uint64_t seed = TestSeed() + i;
    std::string fault = Schedule(seed, options).Run();
    if (!fault.empty()) {
      return StrCat("VARVE_TEST_SEED=", seed, ": ", fault);
    }
  }
  return "";
}

TEST(SharedLog, KeepsEveryAcknowledgedCommitOnceAndInOrder) {
  EXPECT_EQ(FirstFault(NumberFromEnvironment("VARVE_LOG_SCHEDULES", 3'000), {}), "");
}

// The schedules find what goes wrong without either rule: so they would find other faults, too.
constexpr uint64_t kEnoughToFail = 2'000'000;

TEST(SharedLog, NeedsItsLookForBasesAfterATakeover) {
  EXPECT_NE(FirstFault(kEnoughToFail, {.looks_for_bases_after_takeover = false}), "");
}

TEST(SharedLog, NeedsItsTakeoversForEver) {
  EXPECT_NE(FirstFault(kEnoughToFail, {.keeps_takeovers = false}), "");
}

// Else it would begin anew after a crash, and set aside commits that could still be sent.
TEST(SharedLog, SendsAfterACrashWhatHadNotGoneUp) {
  MemoryStore store;
  ModelReplica disk;
  SharedLog first(&store, &disk, {});
  ASSERT_TRUE(first.MakeBase().ok());
  ASSERT_TRUE(first.TakeOver().ok());
  for (const std::string_view commit : {"one,", "two,", "three,", "four,"}) {
    disk.Commit(first.writer(), std::string(commit));
  }
  const WaitingGroup sent = *disk.NextWaiting();
  ModelReplica crashed = disk;  // before it knows that these have got there
  ASSERT_TRUE(first.Send().ok());
  ASSERT_EQ(sent.last, 3U);
  ASSERT_TRUE(store.Delete(SlotName(kLogFolder, 2)).ok());
  SharedLog second(&store, &crashed, {});
  ASSERT_TRUE(second.TakeOver().ok());
  EXPECT_THAT(crashed.Lost(), IsEmpty());
  ModelReplica newcomer;
  ASSERT_TRUE(SharedLog(&store, &newcomer, {}).CatchUp(/*looks_for_bases=*/true).ok());
  EXPECT_THAT(newcomer.commits(), ElementsAre("one,", "two,", "three,", "four,"));
}

TEST(SharedLog, NeedsToCompareTheLogWithWhatWaits) {
  EXPECT_NE(FirstFault(kEnoughToFail, {.compares_with_waiting = false}), "");
}

// A takeover that arrives late, in a slot that had been removed, hides from those who are slow what
// was there. One that takes over itself would leave an entry that nobody else can follow.
TEST(SharedLog, DoesNotFollowATakeoverInARemovedSlot) {
  class Interrupted : public MemoryStore {
   public:
    absl::StatusOr<std::optional<std::string>> Get(std::string_view name, uint64_t most) override {
      if (const auto interruption = std::exchange(before_next_get, nullptr)) {
        interruption();
      }
      return MemoryStore::Get(name, most);
    }
    std::function<void()> before_next_get;
  };
  for (const bool takes_over : {false, true}) {
    Interrupted store;
    ModelReplica first;
    ModelReplica slow;
    SharedLog writer(&store, &first, {.bases_kept = 1});
    ASSERT_TRUE(writer.MakeBase().ok());
    ASSERT_TRUE(writer.TakeOver().ok());
    SharedLog follower(&store, &slow, {});
    ASSERT_TRUE(follower.CatchUp(/*looks_for_bases=*/true).ok());
    const LogPosition before = slow.position();
    store.before_next_get = [&] {
      for (const std::string_view commit : {"one,", "two,"}) {
        LogPosition next;
        ASSERT_TRUE(writer.Append(commit, &next).ok());
        ASSERT_TRUE(first.Apply(commit, next).ok());
      }
      ASSERT_TRUE(writer.MakeBase().ok());
      ASSERT_EQ(*writer.CleanUp(), 1U);
      proto::SharedLogEntry late;
      late.set_kind(proto::SharedLogEntry::TAKEOVER);
      late.set_predecessor(before.last);
      ASSERT_TRUE(*store.Create(SlotName("log/", before.slot), late.SerializeAsString()));
    };
    ASSERT_TRUE(takes_over ? follower.TakeOver().ok()
                           : follower.CatchUp(/*looks_for_bases=*/true).ok());
    EXPECT_EQ(slow.commits(), first.commits());
    ModelReplica newcomer;
    EXPECT_TRUE(SharedLog(&store, &newcomer, {}).CatchUp(/*looks_for_bases=*/true).ok());
    EXPECT_EQ(newcomer.position(), slow.position());
    EXPECT_EQ(newcomer.commits(), first.commits());
  }
}

TEST(SharedLog, CatchesUpInFewRoundTripsAndLooksWithOneRequest) {
  MemoryStore store;
  ModelReplica first;
  SharedLog writer(&store, &first, {});
  ASSERT_TRUE(writer.MakeBase().ok());
  ASSERT_TRUE(writer.TakeOver().ok());
  std::vector<std::string> commits;
  for (LogPosition next; commits.size() < 1'000;) {
    ASSERT_TRUE(writer.Append(commits.emplace_back(StrCat(commits.size(), ",")), &next).ok());
  }
  std::vector<size_t> rounds;
  ModelReplica second;
  SharedLog follower(&store, &second, {.together = [&](size_t count, const auto& request) {
    rounds.push_back(count);
    return RunTogether(count, request);
  }});
  ASSERT_TRUE(follower.CatchUp(/*looks_for_bases=*/false).ok());
  EXPECT_EQ(second.commits(), commits);
  EXPECT_LE(rounds.size(), 40U);
  rounds.clear();
  ASSERT_TRUE(follower.CatchUp(/*looks_for_bases=*/false).ok());
  EXPECT_THAT(rounds, ElementsAre(1));
}

TEST(SharedLog, AsksToTakeOverFromAWriterThatOutrunsIt) {
  MemoryStore store;
  ModelReplica first;
  SharedLog writer(&store, &first, {});
  ASSERT_TRUE(writer.MakeBase().ok());
  ASSERT_TRUE(writer.TakeOver().ok());
  constexpr size_t kMostCommits = 100'000;
  std::vector<std::string> commits;
  bool is_paused = false;
  const auto append = [&](size_t count) {
    for (LogPosition next; count > 0 && !is_paused && commits.size() < kMostCommits; --count) {
      EXPECT_TRUE(writer.Append(commits.emplace_back(StrCat(commits.size(), ",")), &next).ok());
    }
  };
  append(1'000);
  ModelReplica second;
  SharedLog follower(&store, &second, {.together = [&](size_t count, const auto& request) {
    append(2 * count);
    return RunTogether(count, request);
  }});

  ASSERT_TRUE(follower
                  .TakeOver([&] {
                    EXPECT_GE(second.commits().size(), 1'000U);
                    is_paused = true;
                    return absl::OkStatus();
                  })
                  .ok());
  EXPECT_LT(commits.size(), kMostCommits);
  EXPECT_EQ(second.commits(), commits);
}

// Of the last entry there is no successor to tell.
TEST(SharedLog, NeverAppliesADamagedBatch) {
  MemoryStore store;
  ModelReplica first;
  SharedLog writer(&store, &first, {});
  LogPosition next;
  ASSERT_TRUE(writer.MakeBase().ok());
  ASSERT_TRUE(writer.TakeOver().ok());
  ASSERT_TRUE(writer.Append("a commit,", &next).ok());
  const std::string name = SlotName(kLogFolder, 1);
  const std::string whole = **store.Get(name, UINT64_MAX);
  for (size_t at = 0; at < whole.size(); ++at) {
    std::string flipped = whole;
    flipped[at] ^= 1;
    for (const std::string& damaged : {flipped, whole.substr(0, at)}) {
      ASSERT_TRUE(store.Put(name, damaged).ok());
      ModelReplica second;
      const bool is_taken = SharedLog(&store, &second, {}).CatchUp(/*looks_for_bases=*/false).ok();
      EXPECT_EQ(StrJoin(second.commits(), ""), is_taken ? "a commit," : "") << "byte " << at;
    }
  }
}

TEST(SharedLog, RefusesAStoreThatIgnoresTheCondition) {
  class Careless : public MemoryStore {
   public:
    absl::StatusOr<bool> Create(std::string_view name, std::string_view bytes) override {
      return Put(name, bytes).ok();
    }
  };
  Careless store;
  ModelReplica replica;
  const absl::Status status = SharedLog(&store, &replica, {}).Probe();
  EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_THAT(std::string(MessageOf(status)), HasSubstr("ignores If-None-Match"));
  MemoryStore good;
  EXPECT_TRUE(SharedLog(&good, &replica, {}).Probe().ok());
  EXPECT_TRUE(good.List("probe/")->empty());
}

TEST(SharedLog, RefusesTheLogOfAnotherLake) {
  MemoryStore store;
  ModelReplica replica;
  SharedLog mine(&store, &replica, {.catalog = "mine"});
  ASSERT_TRUE(mine.MakeBase().ok());
  ASSERT_TRUE(mine.TakeOver().ok());
  ModelReplica other;
  const absl::Status status =
      SharedLog(&store, &other, {.catalog = "theirs"}).CatchUp(/*looks_for_bases=*/false).status();
  EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_THAT(std::string(MessageOf(status)), HasSubstr("holds another lake: mine, not theirs"));
}

}  // namespace
}  // namespace varve
