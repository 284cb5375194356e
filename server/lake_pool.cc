#include "server/lake_pool.h"

#include <algorithm>
#include <cassert>
#include <system_error>
#include <utility>

#include "absl/time/clock.h"
#include "base/log.h"
#include "base/log_scope.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/upkeep/background_work.h"
#include "server/job_schedules.h"
#include "server/replies.h"

namespace varve {
namespace {

constexpr absl::Duration kBetweenPoolLooks = absl::Milliseconds(200);
// An open lake takes about 25 descriptors.
constexpr int kMostRecentLakes = 24;
constexpr int kMostVisits = 8;
// A client that has just left may be about to connect again.
constexpr absl::Duration kShortestRest = absl::Seconds(1);
// A lake stays open for a job that is due so soon, unless others wait for their visit.
constexpr absl::Duration kWorthStayingOpen = absl::Seconds(10);
constexpr absl::Duration kLongestVisitWhileOthersWait = absl::Seconds(30);
constexpr absl::Duration kLongestPauseAfterFailedOpening = absl::Minutes(1);
// A lock is given up within this time, and an outage of the whole store is noticed.
constexpr absl::Duration kUnavailableIsFaultAfter = absl::Seconds(10);
// As long as PostgreSQL waits for other sessions to end.
constexpr absl::Duration kSessionsEndWithin = absl::Seconds(5);
constexpr absl::Duration kFilesCloseWithin = absl::Seconds(30);
constexpr absl::Duration kBetweenHolderCounts = absl::Milliseconds(2);

absl::Time NextJobOf(const sql::Database& database) {
  absl::Time first = absl::InfiniteFuture();
  for (const sql::LakeRef& lake : database.lakes()) {
    first = std::min(first, lake->catalog->listener<JobSchedules>().NextStart(*lake->catalog));
  }
  return first;
}

bool HasRunningJob(const sql::Database& database) {
  return std::ranges::any_of(database.lakes(), [](const sql::LakeRef& lake) {
    return lake->catalog->listener<BackgroundWork>().is_running();
  });
}

void SetIdle(const sql::Database& database, bool is_idle) {
  for (const sql::LakeRef& lake : database.lakes())
    lake->catalog->listener<JobSchedules>().SetIdle(is_idle);
}

Csn SumOfCsns(const sql::Database& database) {
  Csn sum = 0;
  for (const sql::LakeRef& lake : database.lakes()) sum += lake->catalog->LatestState()->csn;
  return sum;
}

// Is the last to let go of its row stores, so that they can be opened again when it returns.
void CloseFiles(std::shared_ptr<sql::Database> database) {
  std::vector<std::shared_ptr<RowStore>> stores;
  for (const sql::LakeRef& lake : database->lakes())
    stores.push_back(lake->catalog->LatestState()->store);
  database.reset();
  const absl::Time deadline = SteadyNow() + kFilesCloseWithin;
  for (std::shared_ptr<RowStore>& store : stores) {
    while (store.use_count() > 1 && SteadyNow() < deadline) absl::SleepFor(kBetweenHolderCounts);
    if (store.use_count() > 1)
      LogWarning(StrCat(store->path(), " is still being read, and closes later"));
    store.reset();
  }
}

LakeFaults FaultsOfOpening(const absl::Status& error) {
  return {{absl::IsDataLoss(error) ? Fault::kCorruption : Fault::kOpenFailed,
           std::string(MessageOf(error))}};
}

}  // namespace

LakePool::LakePool(LakeSource* source, absl::Duration close_after, Hooks hooks)
    : source_(*source), close_after_(close_after), hooks_(std::move(hooks)) {
  assert(hooks_.opened && hooks_.closing && hooks_.end_sessions);
}

void LakePool::Start() {
  const auto repeat = [this](bool (LakePool::*step)()) {
    return [this, step] {
      while (!is_stopped_ && (this->*step)()) {
      }
      return absl::OkStatus();
    };
  };
  for (PeriodicTask& task : closers_)
    task.Start("closing lakes", kBetweenPoolLooks, repeat(&LakePool::CloseOne));
  for (PeriodicTask& task : visitors_)
    task.Start("visiting lakes", kBetweenPoolLooks, repeat(&LakePool::VisitOne));
}

void LakePool::Stop() {
  is_stopped_ = true;
  for (PeriodicTask& task : closers_) task.Stop();
  for (PeriodicTask& task : visitors_) task.Stop();
}

// --- For clients ---

absl::StatusOr<std::shared_ptr<sql::Database>> LakePool::Use(const std::string& name,
                                                             bool creates) {
  const MonitorLock lock(&mutex_);
  const auto lake = Await(name);
  Entry& entry = lake->second;
  if (entry.database != nullptr && entry.database->is_standby()) {
    Survey();  // it may have been dropped just before this server took over
    if (entry.must_reopen && !entry.is_in_use()) {
      entry.is_claimed = true;
      Close(lake);
      entry.is_claimed = false;  // the opening claims it before the lock is released
    }
  }
  if (entry.database == nullptr) {
    VARVE_RETURN_IF_ERROR(
        Open(lake, creates ? LakeSource::Purpose::kCreation : LakeSource::Purpose::kClient));
  }
  entry.last_use = SteadyNow();
  const auto held =
      std::make_shared<std::pair<std::shared_ptr<char>, std::shared_ptr<sql::Database>>>(
          entry.users, entry.database);
  return std::shared_ptr<sql::Database>(held, entry.database.get());
}

bool LakePool::IsInUse(const std::string& name) const {
  const MonitorLock lock(&mutex_);
  const auto lake = entries_.find(name);
  return lake != entries_.end() && lake->second.is_in_use();
}

void LakePool::Reopen(const std::string& name, bool is_damaged) {
  const MonitorLock lock(&mutex_);
  const auto lake = entries_.find(name);
  if (lake == entries_.end() || lake->second.database == nullptr) return;
  lake->second.must_reopen = true;
  lake->second.is_damaged |= is_damaged;
}

absl::Status LakePool::Remove(const std::string& name, Check check,
                              absl::FunctionRef<absl::Status()> evict) {
  const MonitorLock lock(&mutex_);
  const auto lake = Await(name);
  if (lake->second.database == nullptr)
    VARVE_RETURN_IF_ERROR(Open(lake, LakeSource::Purpose::kClient));
  lake->second.is_claimed = true;
  const sql::Database& database = *lake->second.database;
  absl::Status status = mutex_.Without([&] {
    VARVE_RETURN_IF_ERROR(check(database));
    return evict();
  });
  if (status.ok() && !AwaitUsers(lake)) {
    status = sql::MakeError(protocol_state::kObjectInUse,
                            StrCat("database \"", name, "\" is being accessed by other users"),
                            "DROP DATABASE ... WITH (FORCE) terminates their sessions.");
  }
  if (status.ok()) status = mutex_.Without([&] { return check(database); });
  if (status.ok()) {
    Close(lake);
    status = mutex_.Without([&] { return source_.Remove(name); });
  }
  Release(lake);
  if (status.ok()) entries_.erase(lake);
  return status;
}

std::map<std::string, std::shared_ptr<sql::Database>> LakePool::open() const {
  std::map<std::string, std::shared_ptr<sql::Database>> open;
  const MonitorLock lock(&mutex_);
  for (const auto& [name, entry] : entries_) {
    if (entry.database != nullptr) open.emplace(name, entry.database);
  }
  return open;
}

LakePool::State LakePool::state() const {
  State state;
  const MonitorLock lock(&mutex_);
  for (const auto& [name, entry] : entries_) {
    if (entry.database != nullptr) {
      state.open.emplace(name, entry.database);
    } else if (entry.remains != nullptr || !entry.faults.empty()) {
      state.closed.emplace(name, Closed{.remains = entry.remains, .faults = entry.faults});
    }
  }
  return state;
}

// --- Opening and closing ---

LakePool::Place LakePool::Await(const std::string& name) {
  while (true) {
    const auto lake = entries_.try_emplace(name).first;
    if (!lake->second.is_claimed) return lake;
    mutex_.Wait();
  }
}

void LakePool::Release(Place lake) {
  lake->second.is_claimed = false;
  mutex_.NotifyAll();
}

absl::Status LakePool::Open(Place lake, LakeSource::Purpose purpose) {
  const std::string name = lake->first;
  const LogScope scope(&name);
  Entry& entry = lake->second;
  assert(!entry.is_claimed && entry.database == nullptr);
  entry.is_claimed = true;
  entry.is_outdated = false;
  bool has_changed = false;
  bool is_there = true;
  bool is_reachable = true;
  const auto open = [&,
                     remains = entry.remains]() -> absl::StatusOr<std::shared_ptr<sql::Database>> {
    absl::StatusOr<std::shared_ptr<sql::Database>> opened;
    try {
      opened = source_.Open(name, purpose);
    } catch (const std::system_error& error) {  // of std::thread
      opened = absl::ResourceExhaustedError(StrCat("cannot start a thread: ", error.what()));
    }
    if (!opened.ok()) {
      is_there = !IsNoSuchDatabase(opened.status()) && source_.Contains(name);
      is_reachable = source_.is_reachable();
      return opened;
    }
    has_changed = remains != nullptr && !remains->HandOver(**opened);
    SetIdle(**opened, purpose == LakeSource::Purpose::kVisit);
    hooks_.opened(name, opened->get());
    return opened;
  };
  const absl::StatusOr<std::shared_ptr<sql::Database>> opened = mutex_.Without(open);
  if (!opened.ok()) {
    if (entry.back_off == absl::ZeroDuration() || !is_reachable) entry.failing_since = SteadyNow();
    const bool may_pass = absl::IsUnavailable(opened.status()) &&
                          SteadyNow() - entry.failing_since < kUnavailableIsFaultAfter;
    entry.faults = may_pass ? LakeFaults() : FaultsOfOpening(opened.status());
    entry.back_off =
        std::clamp(2 * entry.back_off, absl::Seconds(1), kLongestPauseAfterFailedOpening);
    entry.next_visit = SteadyNow() + entry.back_off;
    Release(lake);
    if (!is_there) entries_.erase(lake);
    return opened.status();
  }
  entry.database = *opened;
  entry.remains.reset();
  entry.faults.clear();
  entry.back_off = absl::ZeroDuration();
  entry.opened = SteadyNow();
  entry.followed_csns = SumOfCsns(**opened);
  if (has_changed && (*opened)->is_standby()) entry.last_use = entry.opened;
  mutex_.Without([&] { hooks_.opened(name, opened->get()); });
  Release(lake);
  return absl::OkStatus();
}

bool LakePool::AwaitUsers(Place lake) {
  assert(lake->second.is_claimed);
  const absl::Time deadline = SteadyNow() + kSessionsEndWithin;
  while (lake->second.is_in_use() && SteadyNow() < deadline) mutex_.Wait(kBetweenHolderCounts);
  return !lake->second.is_in_use();
}

void LakePool::Close(Place lake) {
  const std::string& name = lake->first;
  const LogScope scope(&name);
  Entry& entry = lake->second;
  assert(entry.is_claimed && !entry.is_in_use());
  std::shared_ptr<sql::Database> database = entry.database;
  entry.remains = mutex_.Without(
      [&] { return std::make_shared<const ClosedLake>(ClosedLake::Of(name, *database)); });
  entry.database.reset();
  entry.next_visit = NextJobOf(*database);
  // The jobs may not have seen what its last client has left.
  if (IsRecent(entry))
    entry.next_visit = std::min(entry.next_visit, SteadyNow() + kWorthStayingOpen);
  entry.last_use = absl::InfinitePast();
  entry.is_outdated |= std::exchange(entry.must_reopen, false);
  mutex_.Without([&, is_damaged = std::exchange(entry.is_damaged, false)] {
    hooks_.closing(name);
    source_.Close(name);
    CloseFiles(std::move(database));
    const absl::Status moved = is_damaged ? source_.SetAside(name) : absl::OkStatus();
    if (!moved.ok()) LogWarning(StrCat("cannot rebuild lake ", name, ": ", MessageOf(moved)));
  });
}

// --- In the background ---

void LakePool::Survey() {
  const LakeSource::News news = source_.TakeNews();
  for (const std::string& name : news.to_visit) {
    Entry& entry = entries_[name];
    if (entry.database == nullptr || entry.is_claimed) entry.is_outdated = true;
  }
  for (auto& [name, entry] : entries_) {
    if (entry.database == nullptr) continue;
    entry.must_reopen |= news.to_reopen.contains(name);
    const Csn csns = SumOfCsns(*entry.database);
    // A standby keeps the lakes open that the writer's clients use, which makes a failover quick.
    const bool has_followed =
        std::exchange(entry.followed_csns, csns) != csns && entry.database->is_standby();
    if (entry.is_in_use() || has_followed) entry.last_use = SteadyNow();
    SetIdle(*entry.database, !IsRecent(entry));
  }
}

std::optional<LakePool::Place> LakePool::FirstDue() {
  std::optional<Place> first;
  absl::Time first_time = SteadyNow();
  for (auto lake = entries_.begin(); lake != entries_.end(); ++lake) {
    const Entry& entry = lake->second;
    if (entry.database != nullptr || entry.is_claimed) continue;
    // By its last opening, so that none is passed over for ever.
    const absl::Time time =
        entry.is_outdated ? entry.opened : std::max(entry.next_visit, entry.opened);
    if (time <= first_time && (!first.has_value() || time < first_time)) {
      first = lake;
      first_time = time;
    }
  }
  return first;
}

bool LakePool::VisitOne() {
  const MonitorLock lock(&mutex_);
  const auto visits = std::ranges::count_if(entries_, [&](const auto& lake) {
    const Entry& entry = lake.second;
    return (entry.database != nullptr || entry.is_claimed) && !entry.is_in_use() &&
           !IsRecent(entry);
  });
  const std::optional<Place> lake = visits < kMostVisits ? FirstDue() : std::nullopt;
  if (lake.has_value()) Open(*lake, LakeSource::Purpose::kVisit).IgnoreError();  // it is a fault
  return lake.has_value();
}

std::optional<LakePool::Place> LakePool::ChooseToClose() {
  const absl::Time now = SteadyNow();
  const bool do_others_wait = FirstDue().has_value();
  std::optional<Place> oldest;
  int recent = 0;
  for (auto lake = entries_.begin(); lake != entries_.end(); ++lake) {
    const Entry& entry = lake->second;
    if (entry.database == nullptr || entry.is_claimed) continue;
    if (entry.must_reopen) return lake;
    if (entry.is_in_use()) continue;
    recent += IsRecent(entry) ? 1 : 0;
    const LakeSource::Activity activity = source_.ActivityOf(lake->first);
    if (activity == LakeSource::Activity::kSending || HasRunningJob(*entry.database)) continue;
    if (IsRecent(entry)) {
      if (entry.last_use < (oldest.has_value() ? (*oldest)->second.last_use : now - kShortestRest))
        oldest = lake;
      continue;
    }
    if (entry.last_use >= entry.opened && !source_.PrepareToClose(lake->first)) continue;
    const absl::Time next =
        activity == LakeSource::Activity::kNone ? NextJobOf(*entry.database) : now;
    if (do_others_wait ? next > now || now - entry.opened > kLongestVisitWhileOthersWait
                       : next > now + kWorthStayingOpen) {
      return lake;
    }
  }
  return recent > kMostRecentLakes ? oldest : std::nullopt;
}

bool LakePool::CloseOne() {
  const MonitorLock lock(&mutex_);
  Survey();
  const std::optional<Place> chosen = ChooseToClose();
  if (!chosen.has_value()) return false;
  const auto lake = *chosen;
  lake->second.is_claimed = true;
  if (lake->second.is_in_use()) mutex_.Without([&] { hooks_.end_sessions(lake->first); });
  const bool is_free = AwaitUsers(lake);
  if (is_free) Close(lake);
  Release(lake);
  for (PeriodicTask& visitor : visitors_) visitor.Wake();
  return is_free;
}

}  // namespace varve
