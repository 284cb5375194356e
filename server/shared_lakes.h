// The lakes of a folder and their users (--lakes), replicated through one store.
//
//   URL/.users  the log of the users' catalog, which also lists the lakes
//   URL/LAKE    the log of a lake, with those of its schemas (replication/shared_catalog_set.h)
//
// The users' log leads the group (replication/log_group.h), so a server is the writer of all lakes
// or a standby for all. A lake exists from the commit that lists it, which follows its first base.
//
// Thread-safety: any thread. Ownership: keeps all lakes open; owns its thread; must outlive the use
// of the sets that it hands out.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "replication/log_group.h"
#include "replication/shared_catalog_set.h"

namespace varve {

class SharedLakes : public SharedCatalogSet::Leader {
 public:
  using Set = std::shared_ptr<SharedCatalogSet>;
  // Each is called by one thread at a time, and asks for nothing but lakes() and their members.
  struct Events {
    std::function<void()> opened = [] {};   // there is a new lake, or one has another catalog
    std::function<void()> demoted = [] {};  // the server, or one lake, has ceased to write
  };

  // `options.directory` is the folder. Errors: those of SharedCatalogSet::Open, of any lake.
  static absl::StatusOr<std::unique_ptr<SharedLakes>> Open(SharedCatalogOptions options);
  ~SharedLakes() override;

  // When this returns, those before are called no more.
  void SetEvents(Events events);

  const Set& users() const { return users_; }
  std::map<std::string, Set> lakes() const;
  // Null: it is not open.
  Set Find(const std::string& name) const;
  // Opens a lake that is new in the store or, on the writer, in the folder; with `creates`, makes
  // a missing one. Errors are for clients. Requires: admin::IsLakeName(name).
  absl::Status Require(const std::string& name, bool creates);

  bool leads() const override;
  absl::Status Promote() override { return group_.TakeOver(); }
  // As ReplicatedLog::Resign.
  void Resign() { group_.Resign(/*hands_over=*/true); }

 private:
  using Names = std::set<std::string>;

  explicit SharedLakes(SharedCatalogOptions options) : options_(std::move(options)) {}
  absl::Status OpenUsers();
  SharedCatalogOptions OptionsOf(std::string_view name) const;
  void Tell(std::function<void()> Events::*event);
  absl::StatusOr<Names> ReadNames() const;

  LogGroup::Owner AsOwner();

  // Require, all: the group's change_mutex() is held.
  absl::Status OpenMissing(bool writes);
  absl::Status OpenListed(const std::string& name, bool writes);
  absl::Status TakeInFolders();
  // Gives the lake a log unless it has one, and lists it.
  absl::Status TakeIn(const std::string& name);
  absl::Status EditNames(const std::function<void(Names*)>& edit);
  void Add(const std::string& name, Set lake);

  const SharedCatalogOptions options_;
  LogGroup group_;  // outlives the sets, which wake it

  std::mutex events_mutex_;
  Events events_;

  Set users_;
  mutable std::mutex mutex_;
  std::map<std::string, Set> lakes_;
};

}  // namespace varve
