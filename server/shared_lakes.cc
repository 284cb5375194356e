#include "server/shared_lakes.h"

#include <algorithm>
#include <cassert>
#include <filesystem>
#include <iterator>
#include <system_error>
#include <utility>

#include "admin/served_directory.h"
#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "objects/store_folder.h"
#include "replication/log_retention.h"
#include "replication/set_aside.h"
#include "server/dropped_logs.h"
#include "server/lake_list.h"
#include "server/store_move.h"
#include "store/durable_file.h"
#include "store/store_health.h"

namespace varve {
namespace {

constexpr absl::Duration kBetweenAttemptsToFinishDrops = absl::Seconds(5);

// So that each log's URL is the store's own and a folder.
SharedCatalogOptions WithinStore(SharedCatalogOptions options, std::shared_ptr<ObjectStore> store,
                                 std::shared_ptr<LogNews> news) {
  options.store = store->url();
  options.open_store = [store = std::move(store)](std::string_view url) {
    assert(url.starts_with(store->url()));
    return std::make_unique<StoreFolder>(store, url.substr(store->url().size() + 1));
  };
  options.news = std::move(news);
  return options;
}

absl::StatusOr<bool> HasBeenDropped(const LakeList& list, const std::string& name,
                                    const SharedCatalogSet& lake) {
  VARVE_ASSIGN_OR_RETURN(const auto dropped, list.FindDropped(name));
  return dropped.has_value() && IsCopyOfDropped(*dropped, lake.of_public().catalog()->uuid(),
                                                lake.of_public().status().slot);
}

}  // namespace

SharedLakes::SharedLakes(SharedCatalogOptions options, std::unique_ptr<ObjectStore> store)
    : store_(std::make_shared<CountedStore>(std::move(store))),
      news_(std::make_shared<LogNews>([this] { group_.Wake(); })),
      options_(WithinStore(std::move(options), store_, news_)) {}

absl::StatusOr<std::unique_ptr<SharedLakes>> SharedLakes::Open(SharedCatalogOptions options) {
  VARVE_ASSIGN_OR_RETURN(const bool is_of_one, SharedCatalog::Exists(options));
  if (is_of_one) {
    return absl::FailedPreconditionError(
        StrCat(options.store, " holds a single lake: serve it with --catalog, or give --lakes ",
               "another URL"));
  }
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<ObjectStore> store, options.open_store(options.store));
  std::unique_ptr<SharedLakes> lakes(new SharedLakes(std::move(options), std::move(store)));
  SharedLakes* const self = lakes.get();
  VARVE_ASSIGN_OR_RETURN(const bool moves, BeginMove(self->options_, self->store_.get()));
  const uint64_t slot =
      ReadCopyState(self->DirectoryOf(admin::kUsersFolder)).value_or(CopyState()).slot;
  VARVE_RETURN_IF_ERROR(self->OpenUsers());
  // The last writer has found no entry before its own takeover.
  if (slot == 0 || self->users_->status().slot != slot + 1)
    VARVE_RETURN_IF_ERROR(self->NoteCatchingUp());
  self->group_.Configure(
      self->users_.get(),
      {.members =
           [self] {
             LogGroup::Members members;
             for (const auto& [name, lake] : self->lakes()) {
               // A takeover would go on with the log of a dropped lake that is still open here.
               if (lake->is_writer() || !HasBeenDropped(*self->list_, name, *lake).value_or(false))
                 members.push_back(lake);
             }
             return members;
           },
       .find_role = [self] { return self->users_->is_writer(); },
       .update_members = [self](bool writes) { return self->FollowList(writes); },
       .finish =
           [self](bool writes) {
             self->FollowNews(writes);
             return writes ? self->NoteIfCaughtUp() : self->NoteCatchingUp();
           }});
  VARVE_RETURN_IF_ERROR(self->group_.Align());
  self->group_.Start(StrCat("the lakes of ", self->options_.store), self->options_.poll,
                     [self] { return self->group_.Align(); });
  VARVE_RETURN_IF_ERROR(self->CompleteCopies(moves));
  if (moves) VARVE_RETURN_IF_ERROR(FinishMove(self->store_.get()));
  self->drops_.Start(
      "removing the logs of dropped lakes", kBetweenAttemptsToFinishDrops,
      [self, next_removal = absl::InfinitePast()]() mutable -> absl::Status {
        VARVE_ASSIGN_OR_RETURN(const auto names, self->list_->Read());
        absl::Status status;
        for (const std::string& name : names->dropping) {
          if (self->leads()) status.Update(self->FinishDrop(name));
        }
        if (self->leads() && absl::Now() >= next_removal) {
          const absl::Duration period = self->options_.log_retention.value_or(kDefaultLogRetention);
          next_removal = absl::Now() + std::clamp(period, absl::Seconds(5), absl::Hours(1));
          status.Update(RemoveDroppedLogs(self->store_.get(), absl::Now() - period));
        }
        return status;
      });
  return lakes;
}

SharedLakes::~SharedLakes() {
  Resign();
  for (const auto& [name, lake] : lakes()) lake->SetEvents({});
  if (users_ != nullptr) users_->SetEvents({});
}

void SharedLakes::Resign() {
  drops_.Stop();
  group_.Resign(/*hands_over=*/true);
}

std::string SharedLakes::DirectoryOf(std::string_view name) const {
  return StrCat(options_.directory, "/", name);
}

SharedCatalogOptions SharedLakes::OptionsOf(const std::string& name) {
  SharedCatalogOptions options = options_;
  StrAppend(&options.store, "/", name);
  options.directory = DirectoryOf(name);
  options.is_led = true;
  options.leader = admin::kUsersFolder;
  options.takes_over_after = absl::InfiniteDuration();
  options.on_entry = [this, name] {
    if (news_->NoteEntry(name, SteadyNow())) users_->LookSoon();
  };
  return options;
}

// Only a full disk counts: another fault of one lake could pass all from server to server for ever.
bool SharedLakes::CanCommit() const {
  for (const Set& lake : OpenSets()) {
    const CatalogSet::Members members = lake->members();
    for (const CatalogSet::Member& member : *members) {
      Catalog& catalog = *member.catalog;
      if (!catalog.store().CheckWritable().ok() && !CheckRoomToReopen(catalog.path()).ok())
        return false;
    }
  }
  return CheckDiskSpace(DirectoryOf(admin::kUsersFolder)).ok();
}

void SharedLakes::SetEvents(Events events) {
  const MutexLock lock(&events_mutex_);
  events_ = std::move(events);
}

void SharedLakes::Tell(std::function<void()> Events::*event) {
  const MutexLock lock(&events_mutex_);
  (events_.*event)();
}

// --- What there is ---

std::map<std::string, SharedLakes::Set> SharedLakes::lakes() const {
  const MutexLock lock(&mutex_);
  return lakes_;
}

SharedCatalogSet::Sets SharedLakes::OpenSets() const {
  SharedCatalogSet::Sets sets;
  for (auto& [name, lake] : lakes()) sets.push_back(std::move(lake));
  return sets;
}

SharedLakes::Set SharedLakes::Find(const std::string& name) const {
  const MutexLock lock(&mutex_);
  const auto lake = lakes_.find(name);
  return lake == lakes_.end() ? nullptr : lake->second;
}

SharedCatalog::Status SharedLakes::status() const {
  SharedCatalog::Status all = users_->status(OpenSets());
  all.writes = store_->writes();
  all.reads = store_->reads();
  all.lists = store_->lists();
  all.deletes = store_->deletes();
  return all;
}

ObjectCache::Counters SharedLakes::columnar_cache() const {
  const MutexLock lock(&mutex_);
  ObjectCache::Counters all = cache_of_closed_;
  all += users_->columnar_cache();
  for (const auto& [name, lake] : lakes_) all += lake->columnar_cache();
  return all;
}

std::vector<std::string> SharedLakes::Names() const {
  const auto names = list_->Read().value_or(std::make_shared<const LakeList::Names>());
  return {names->live.begin(), names->live.end()};
}

bool SharedLakes::Contains(const std::string& name) const {
  const auto names = list_->Read();
  return !names.ok() || (*names)->live.contains(name) ||
         (leads() && !absl::IsNotFound(CheckIsCatalog(DirectoryOf(name))));
}

LakeSource::Activity SharedLakes::ActivityOf(const std::string& name) const {
  const Set lake = Find(name);
  if (lake == nullptr) return Activity::kNone;
  if (lake->is_writer() && lake->status().waiting_commits > 0) return Activity::kSending;
  return lake->owes_look() || (leads() && !lake->is_writer()) ? Activity::kCatchingUp
                                                              : Activity::kNone;
}

LakeSource::News SharedLakes::TakeNews() {
  const MutexLock lock(&mutex_);
  for (const auto& [name, lake] : lakes_) {
    if (lake->is_left_behind()) untaken_.to_reopen.insert(name);
  }
  return std::exchange(untaken_, {});
}

// --- Moving to another store ---

absl::Status SharedLakes::NoteCatchingUp() {
  is_catching_up_ = true;
  const std::string file = DirectoryOf(kCatchingUpFile);
  std::error_code error;
  return std::filesystem::exists(file, error) ? absl::OkStatus() : WriteDurableFile(file, "");
}

absl::Status SharedLakes::NoteIfCaughtUp() {
  if (!is_catching_up_) return absl::OkStatus();
  const std::map<std::string, Set> open = lakes();
  for (const std::string& name : followed_names_) {
    if (const auto lake = open.find(name); lake != open.end()) {
      if (!lake->second->is_writer()) return absl::OkStatus();
      continue;
    }
    const MutexLock lock(&mutex_);
    const auto closed = closed_.find(name);
    if (closed == closed_.end() || closed->second.empty() || outdated_.contains(name) ||
        !std::ranges::all_of(closed->second, [](const auto& log) { return log.second.writes; })) {
      return absl::OkStatus();
    }
  }
  std::error_code error;
  std::filesystem::remove(DirectoryOf(kCatchingUpFile), error);
  if (error) return absl::ErrnoToStatus(error.value(), StrCat("removing ", kCatchingUpFile));
  is_catching_up_ = false;
  LogInfo("this server has taken over all lakes");
  return absl::OkStatus();
}

// --- In line with the users' log ---

bool SharedLakes::leads() const {
  return group_.leads() && users_->is_writer();
}

void SharedLakes::NoteOutdated(const std::string& name) {
  if (const auto open = lakes_.find(name); open != lakes_.end()) {
    open->second->LookSoon();
  } else {
    outdated_.insert(name);
    untaken_.to_visit.insert(name);
  }
}

absl::Status SharedLakes::FollowList(bool writes) {
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const LakeList::Names> names, list_->Read());
  if (std::exchange(followed_list_, names) == names) return absl::OkStatus();
  std::vector<std::string> changed;
  std::set_symmetric_difference(names->live.begin(), names->live.end(), followed_names_.begin(),
                                followed_names_.end(), std::back_inserter(changed));
  followed_names_ = names->live;
  if (writes && was_writer_) return absl::OkStatus();  // it has made the changes
  for (const auto& [name, lake] : lakes()) {
    VARVE_ASSIGN_OR_RETURN(const bool is_dropped, HasBeenDropped(*list_, name, *lake));
    if (is_dropped) {
      const MutexLock lock(&mutex_);
      untaken_.to_reopen.insert(name);
    }
  }
  const MutexLock lock(&mutex_);
  for (const std::string& name : changed) NoteOutdated(name);
  return absl::OkStatus();
}

void SharedLakes::FollowNews(bool writes) {
  const LogNews::Grown grown = news_->Take();
  const bool has_new_role = std::exchange(was_writer_, writes) != writes;
  const std::set<std::string> folders =
      has_new_role && writes ? FindCatalogsIn(options_.directory) : std::set<std::string>();
  const MutexLock lock(&mutex_);
  for (const std::string& name : grown.are_all || has_new_role ? followed_names_ : grown.logs) {
    if (admin::IsLakeName(name)) NoteOutdated(name);
  }
  untaken_.to_visit.insert(folders.begin(), folders.end());
  // A command of an earlier release does not see the heartbeat, and may take a lake over.
  if (writes && !lakes_.empty() && SteadyNow() >= next_check_) {
    auto next = lakes_.upper_bound(last_checked_);
    if (next == lakes_.end()) next = lakes_.begin();
    next->second->LookSoon();
    last_checked_ = next->first;
    next_check_ = SteadyNow() + options_.heartbeat;
  }
}

}  // namespace varve
