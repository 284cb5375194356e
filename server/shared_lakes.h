// The lakes of a folder and their users (--lakes), replicated through one store.
//
//   URL/.users  the log of the users' catalog, which also lists the lakes (lake_list.h)
//   URL/LAKE    the log of a lake, with those of its schemas (replication/shared_catalog_set.h)
//
// The users' log leads the group (replication/log_group.h), so a server is the writer of all lakes
// or a standby for all. It has the only heartbeat, which tells followers which lakes have changed
// (replication/log_news.h). A lake exists from the commit that lists it, which follows its first
// base, to the commit that drops it, which precedes the end of its log.
//
// A failover takes over the open lakes. The others are taken over when they are opened; until then
// their own logs fence their writers.
//
// Thread-safety: as LakeSource. Ownership: must outlive the use of the sets that it hands out.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "objects/counted_store.h"
#include "replication/log_group.h"
#include "replication/log_news.h"
#include "replication/shared_catalog_set.h"
#include "server/lake_source.h"

namespace varve {

class LakeList;

class SharedLakes : public LakeSource, public SharedCatalogSet::Leader {
 public:
  using Set = std::shared_ptr<SharedCatalogSet>;
  // Each is called by one thread at a time, and asks for nothing but lakes() and their members.
  struct Events {
    std::function<void()> opened = [] {};   // a lake has another catalog
    std::function<void()> demoted = [] {};  // the server, or one lake, has ceased to write
  };

  // `options.directory` is the folder. When it returns, the folder and the store both have each
  // lake that is not damaged. Errors: those of SharedCatalogSet::Open, of the users.
  static absl::StatusOr<std::unique_ptr<SharedLakes>> Open(SharedCatalogOptions options);
  ~SharedLakes() override;

  // When this returns, those before are called no more.
  void SetEvents(Events events);

  const Set& users() const { return users_; }
  // Those that are open.
  std::map<std::string, Set> lakes() const;
  // Null: it is not open.
  Set Find(const std::string& name) const;
  // Of all logs, with what closed ones have counted.
  SharedCatalog::Status status() const;
  ObjectCache::Counters columnar_cache() const;

  std::vector<std::string> Names() const override;
  bool Contains(const std::string& name) const override;
  News TakeNews() override;
  absl::StatusOr<std::shared_ptr<sql::Database>> Open(const std::string& name,
                                                      Purpose purpose) override;
  Activity ActivityOf(const std::string& name) const override;
  bool PrepareToClose(const std::string& name) override;
  void Close(const std::string& name) override;
  bool is_reachable() const override { return users_->status().store_error.ok(); }
  bool can_rebuild() const override { return true; }
  absl::Status SetAside(const std::string& name) override;
  absl::Status Remove(const std::string& name) override;

  bool leads() const override;
  absl::Status Promote() override { return group_.TakeOver(); }
  // As ReplicatedLog::Resign.
  void Resign();

 private:
  SharedLakes(SharedCatalogOptions options, std::unique_ptr<ObjectStore> store);
  absl::Status OpenUsers();
  absl::Status CompleteCopies(bool moves);
  SharedCatalogOptions OptionsOf(const std::string& name);
  std::string DirectoryOf(std::string_view name) const;
  SharedCatalogSet::Sets OpenSets() const;
  void Tell(std::function<void()> Events::*event);
  bool CanCommit() const;

  // --- For a move to another store, which takes this server's copies for complete ---
  absl::Status NoteCatchingUp();
  absl::Status NoteIfCaughtUp();

  // --- In line with the users' log; each requires the group's change_mutex() ---
  absl::Status FollowList(bool writes);
  void FollowNews(bool writes);
  // Its log may have entries that this server lacks.
  void NoteOutdated(const std::string& name) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  // --- Opening (shared_lakes_opening.cc) ---
  absl::StatusOr<Set> OpenSet(const std::string& name, Purpose purpose);
  absl::StatusOr<Set> OpenListed(const std::string& name, Purpose purpose);
  // Gives the lake a log unless it has one, and lists it.
  absl::StatusOr<Set> TakeIn(const std::string& name);

  // --- Drops ---
  absl::Status DiscardDroppedCopy(const std::string& name);
  absl::Status FinishDrop(const std::string& name);

  const std::shared_ptr<CountedStore> store_;
  const std::shared_ptr<LogNews> news_;
  const SharedCatalogOptions options_;
  LogGroup group_;  // outlives the sets, which wake it

  Mutex events_mutex_;
  Events events_ ABSL_GUARDED_BY(events_mutex_);

  Set users_;
  std::unique_ptr<LakeList> list_;
  // Guarded by the group's change_mutex().
  std::shared_ptr<const void> followed_list_;
  std::set<std::string> followed_names_;
  bool was_writer_ = false;
  bool is_catching_up_ = true;  // it is not known to have taken over all lakes
  std::string last_checked_;
  absl::Time next_check_ = absl::InfinitePast();

  mutable Mutex mutex_;
  std::map<std::string, Set> lakes_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, ClosedLogs> closed_ ABSL_GUARDED_BY(mutex_);
  std::set<std::string> outdated_ ABSL_GUARDED_BY(mutex_);  // of those that are not open
  News untaken_ ABSL_GUARDED_BY(mutex_);
  ObjectCache::Counters cache_of_closed_ ABSL_GUARDED_BY(mutex_);

  PeriodicTask drops_;
};

}  // namespace varve
