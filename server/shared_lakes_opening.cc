// How a lake of SharedLakes is opened and closed, made and dropped.

#include <algorithm>
#include <cassert>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

#include "admin/served_directory.h"
#include "base/log.h"
#include "base/log_scope.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_log.h"
#include "catalog/lost_commits.h"
#include "replication/log_group.h"
#include "replication/set_aside.h"
#include "replication/shared_log.h"
#include "server/dropped_logs.h"
#include "server/lake_list.h"
#include "server/lake_removal.h"
#include "server/replies.h"
#include "server/shared_lakes.h"
#include "sql/values/sql_error.h"
#include "store/row_store.h"
#include "store/store_health.h"

namespace varve {
namespace {

bool HasDamagedFiles(const std::string& directory) {
  std::vector<LakeSchema> schemas = SchemasIn(directory);
  schemas.emplace_back();
  return std::ranges::any_of(schemas, [&](const LakeSchema& schema) {
    const std::string path = schema.PathIn(directory);
    std::error_code error;
    const bool lacks_rows =
        std::filesystem::exists(path, error) &&
        !std::filesystem::exists(StrCat(path, "/", kRowsDirectory, "/CURRENT"), error) && !error;
    return lacks_rows || absl::IsDataLoss(VerifyRowStoreFiles(path));
  });
}

// What a crash during CREATE DATABASE leaves. Another server may have given the name a log since.
bool IsUnfinishedCreation(const std::string& directory) {
  if (!SchemasIn(directory).empty()) return false;
  const auto catalog = Catalog::Open(directory, {.read_only = true});
  return catalog.ok() && IsBlankCatalog(**catalog);
}

}  // namespace

absl::Status SharedLakes::OpenUsers() {
  SharedCatalogOptions options = options_;
  StrAppend(&options.store, "/", admin::kUsersFolder);
  options.directory = DirectoryOf(admin::kUsersFolder);
  options.can_commit = [this] { return CanCommit(); };
  absl::StatusOr<Set> opened = SharedCatalogSet::OpenLed(options, this);
  // Only this copy can tell a wrong or outdated store, so a person decides on its rebuild.
  if (!opened.ok() && !absl::IsUnavailable(opened.status()) && HasDamagedFiles(options.directory)) {
    return absl::DataLossError(StrCat(
        options.directory, " is damaged: ", MessageOf(opened.status()), ". If ", options_.store,
        " is the current store and has its log, move the directory away, and the next start "
        "rebuilds it"));
  }
  VARVE_ASSIGN_OR_RETURN(users_, std::move(opened));
  list_ = std::make_unique<LakeList>(users_.get());
  users_->SetEvents({.demoted = [this] {
    group_.StopLeading();
    Tell(&Events::demoted);
    group_.Wake();
  }});
  return absl::OkStatus();
}

// What fails here fails again in the lake's first visit, which reports it. But a move must not
// leave a lake behind: other servers would take it for removed.
absl::Status SharedLakes::CompleteCopies(bool moves) {
  // Any lake may lack its log in a new store, or have commits that wait for it.
  const bool needs_all = moves || options_.leaves_log || options_.commit_lag.has_value();
  const std::set<std::string> folders = FindCatalogsIn(options_.directory);
  std::set<std::string> all = folders;
  const std::vector<std::string> listed = Names();
  all.insert(listed.begin(), listed.end());
  std::vector<std::string> chosen;
  for (const std::string& name : all) {
    if (needs_all || !folders.contains(name) ||
        !std::binary_search(listed.begin(), listed.end(), name)) {
      chosen.push_back(name);
    }
  }
  return RunAllAtOnce(chosen.size(), [&](size_t i) {
    const LogScope scope(&chosen[i]);
    const absl::Status opened = Open(chosen[i], Purpose::kVisit).status();
    if (opened.ok()) Close(chosen[i]);
    if (opened.ok() || !moves || IsNoSuchDatabase(opened)) return absl::OkStatus();
    // A damaged lake does not hold up the first upload of the others.
    if (!options_.leaves_log && !std::ranges::binary_search(listed, chosen[i]))
      return absl::IsUnavailable(opened) ? opened : absl::OkStatus();
    return absl::FailedPreconditionError(
        StrCat("the move is incomplete: lake ", chosen[i], ": ", MessageOf(opened),
               ". Repair it, or restore it from the old store, and start with --new-log again "
               "before any other server"));
  });
}

absl::StatusOr<std::shared_ptr<sql::Database>> SharedLakes::Open(const std::string& name,
                                                                 Purpose purpose) {
  assert(Find(name) == nullptr);
  absl::StatusOr<Set> opened = OpenSet(name, purpose);
  if (!opened.ok() && !absl::IsUnavailable(opened.status()) &&
      (HasDamagedFiles(DirectoryOf(name)) ||
       (absl::IsFailedPrecondition(opened.status()) && IsUnfinishedCreation(DirectoryOf(name)))) &&
      SetAside(name).ok()) {
    opened = OpenSet(name, purpose);
  }
  VARVE_ASSIGN_OR_RETURN(const Set lake, std::move(opened));
  const auto demoted = [this] {
    if (group_.leads()) Tell(&Events::demoted);  // else the users' catalog has told it
    group_.Wake();
  };
  lake->SetEvents({.reopened = [this] { Tell(&Events::opened); }, .demoted = demoted});
  {
    const MutexLock lock(&mutex_);
    lakes_[name] = lake;
    if (outdated_.erase(name) > 0) lake->LookSoon();  // news have come meanwhile
  }
  if (lake->is_writer() != users_->is_writer()) group_.Wake();
  return std::make_shared<sql::Database>(lake);
}

absl::StatusOr<SharedLakes::Set> SharedLakes::OpenSet(const std::string& name, Purpose purpose) {
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const LakeList::Names> names, list_->Read());
  VARVE_RETURN_IF_ERROR(DiscardDroppedCopy(name));
  if (names->live.contains(name)) return OpenListed(name, purpose);
  {
    const MutexLock lock(&mutex_);
    closed_.erase(name);
    outdated_.erase(name);
  }
  if (IsWorkingName(name)) {
    return NoSuchDatabase(name, "The ending of this name is reserved for working directories.");
  }
  const bool creates = purpose == Purpose::kCreation;
  if (users_->is_writer() && (creates || !absl::IsNotFound(CheckIsCatalog(DirectoryOf(name))))) {
    VARVE_RETURN_IF_ERROR(users_->CatchUp());  // a successor may have given the name a log
    return users_->is_writer() ? TakeIn(name) : OpenSet(name, purpose);
  }
  return creates ? sql::MakeError(protocol_state::kCannotConnectNow,
                                  StrCat("database \"", name,
                                         "\" does not exist, and this server is a follower"),
                                  "Connect to the writer, which creates it.")
                 : NoSuchDatabase(name, kHowLakesAreMade);
}

absl::StatusOr<SharedLakes::Set> SharedLakes::OpenListed(const std::string& name, Purpose purpose) {
  const bool writes = users_->is_writer();
  SharedCatalogOptions options = OptionsOf(name);
  // A log is joined as a follower: the takeover need not wait for its heartbeat to be overdue.
  options.writes = false;
  bool is_outdated = !writes && !news_->are_coming();
  {
    const MutexLock lock(&mutex_);
    is_outdated |= outdated_.erase(name) > 0;
    if (auto closed = closed_.extract(name)) options.closed = std::move(closed.mapped());
  }
  for (auto& [url, log] : options.closed) log.writes &= writes && !is_outdated;
  const bool resumes = options.closed.contains(options.store);
  if (!resumes) {
    VARVE_ASSIGN_OR_RETURN(const bool has_log, SharedCatalog::Exists(options));
    options.writes = !has_log;
    if (!has_log && !writes) {  // the writer may upload it, or give it up
      return absl::UnavailableError(
          StrCat("lake \"", name, "\" is listed, but has no log at ", options.store));
    }
    if (!has_log && absl::IsNotFound(CheckIsCatalog(options.directory))) {
      VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<ObjectStore> store,
                             options.open_store(options.store));
      VARVE_RETURN_IF_ERROR(SharedLog(store.get(), nullptr, {}).FindStart().status());
      const std::string absent = StrCat("lake \"", name, "\" is neither in ", options_.store,
                                        " nor in ", options_.directory);
      if (options_.leaves_log) {
        return absl::FailedPreconditionError(
            StrCat(absent, "; a start without --new-log removes it from the list of lakes"));
      }
      LogWarning(StrCat(absent, ", and is removed from the list of lakes"));
      VARVE_RETURN_IF_ERROR(list_->Forget(name));
      return purpose == Purpose::kCreation ? TakeIn(name) : NoSuchDatabase(name);
    }
  }
  VARVE_ASSIGN_OR_RETURN(Set lake, SharedCatalogSet::OpenLed(std::move(options), this));
  if (writes ? lake->is_writer() : !(resumes && is_outdated)) {
    if (writes && resumes && purpose != Purpose::kVisit) lake->LookSoon();
    return lake;
  }
  absl::Status aligned = users_->status().store_error;  // a client should not wait for that
  if (aligned.ok()) aligned = group_.AlignRole(lake.get(), writes);
  if (aligned.ok() && writes && lake->is_writer()) aligned = lake->OpenSchemas();
  if (aligned.ok()) return lake;
  if (absl::IsUnavailable(aligned)) {
    lake->LookSoon();
    return lake;
  }
  const bool is_of_incomplete_copy =
      absl::IsDataLoss(aligned) && std::ranges::any_of(lake->Close(), [](const auto& log) {
        return log.second.is_of_copied_store;
      });
  lake.reset();
  if (is_of_incomplete_copy) {
    RemoveCopy(DirectoryOf(name)).IgnoreError();  // so that the next opening checks the store again
    return aligned;
  }
  // From the beginning, it finds out whether the directory is to be made anew.
  return resumes ? OpenListed(name, purpose) : aligned;
}

absl::StatusOr<SharedLakes::Set> SharedLakes::TakeIn(const std::string& name) {
  VARVE_RETURN_IF_ERROR(FinishDrop(name));
  SharedCatalogOptions options = OptionsOf(name);
  options.writes = true;
  std::error_code error;
  const bool is_new = !std::filesystem::exists(options.directory, error) && !error;
  options.leaves_log |= !is_new && IsUnfinishedCreation(options.directory);  // it loses nothing
  absl::StatusOr<Set> lake = SharedCatalogSet::OpenLed(options, this);
  if (!lake.ok()) {
    // Another server may give the name a log, which this blank catalog could never join.
    if (is_new) RemoveCopy(options.directory).IgnoreError();
    return lake.status();
  }
  if (const auto made = (*lake)->of_public().catalog();
      IsBlankCatalog(*made) && made->takes_commits())
    VARVE_RETURN_IF_ERROR(InheritLoss(users_->of_public().catalog().get(), made.get()));
  VARVE_RETURN_IF_ERROR(list_->Add(name));
  return lake;
}

bool SharedLakes::PrepareToClose(const std::string& name) {
  const Set lake = Find(name);
  return lake == nullptr || !lake->ScrubSoon();
}

void SharedLakes::Close(const std::string& name) {
  const Set lake = Find(name);
  assert(lake != nullptr);
  lake->SetEvents({});
  const bool has_written = lake->is_writer();
  ClosedLogs logs = lake->Close();
  const bool is_outdated = has_written ? !users_->is_writer() : users_->is_writer();
  const MutexLock lock(&mutex_);
  lakes_.erase(name);
  closed_[name] = std::move(logs);
  ObjectCache::Counters counted = lake->columnar_cache();
  counted.size = 0;
  cache_of_closed_ += counted;
  if (is_outdated || (!has_written && lake->owes_look())) NoteOutdated(name);
}

absl::Status SharedLakes::SetAside(const std::string& name) {
  const SharedCatalogOptions options = OptionsOf(name);
  VARVE_RETURN_IF_ERROR(SharedCatalogSet::CheckStoreHasAll(options));
  VARVE_RETURN_IF_ERROR(CheckHasOnlyCatalogs(options.directory));  // data files must not move
  VARVE_ASSIGN_OR_RETURN(const std::string aside, varve::SetAside(options.directory));
  LogWarning(StrCat("the copy of lake ", name, " is damaged, and is rebuilt from ", options.store,
                    "; it is kept in ", aside));
  const MutexLock lock(&mutex_);
  closed_.erase(name);
  return absl::OkStatus();
}

// --- Drops ---

absl::Status SharedLakes::Remove(const std::string& name) {
  const std::string url = OptionsOf(name).store;
  proto::DroppedLake dropped;
  {
    const MutexLock lock(&mutex_);
    for (const auto& [log_url, log] : closed_[name]) {
      (*dropped.mutable_ends())[log_url.substr(url.size())] = log.slot;
      if (log_url == url && log.writes) dropped.set_catalog(log.catalog);
    }
  }
  if (dropped.catalog().empty()) {
    return sql::MakeError(
        sql::sqlstate::kObjectNotInPrerequisiteState,
        StrCat("cannot drop database \"", name, "\": this server does not write to it"),
        "Connect to the writer, and try again.");
  }
  const std::shared_ptr<Catalog> users = users_->of_public().catalog();
  VARVE_RETURN_IF_ERROR(list_->Drop(name, dropped));
  if (options_.commit_lag.has_value()) {
    if (const absl::Status sent = users->commit_log().Confirm(&users->store()); !sent.ok()) {
      return absl::UnavailableError(
          StrCat("it is not known whether database \"", name, "\" was dropped: ", MessageOf(sent)));
    }
  }
  // It is gone. What is left of it is removed later, if need be.
  FinishDrop(name).IgnoreError();
  DiscardDroppedCopy(name).IgnoreError();
  return absl::OkStatus();
}

absl::Status SharedLakes::FinishDrop(const std::string& name) {
  return list_->FinishDrop(name, [&](const proto::DroppedLake& dropped) -> absl::Status {
    if (options_.log_retention != absl::ZeroDuration()) {
      VARVE_RETURN_IF_ERROR(KeepDroppedLogs(store_.get(), name, dropped, options_.directory));
    }
    for (const auto& [below, slot] : dropped.ends()) {
      VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<ObjectStore> store,
                             options_.open_store(StrCat(options_.store, "/", name, below)));
      VARVE_RETURN_IF_ERROR(EndLog(store.get(), slot));
    }
    return absl::OkStatus();
  });
}

absl::Status SharedLakes::DiscardDroppedCopy(const std::string& name) {
  const std::string directory = DirectoryOf(name);
  VARVE_ASSIGN_OR_RETURN(const std::optional<proto::DroppedLake> dropped, list_->FindDropped(name));
  if (!dropped.has_value() || !CheckIsCatalog(directory).ok()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const CopyState copy, ReadCopyState(directory));
  if (!IsCopyOfDropped(*dropped, copy.uuid, copy.slot)) return absl::OkStatus();
  // A command has detached it from the log, and it may have commits of its own. Or the drop came
  // just after the download of the first base backup.
  const bool is_detached = copy.slot == 0;
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const LakeList::Names> names, list_->Read());
  if (is_detached && names->live.contains(name)) {
    VARVE_ASSIGN_OR_RETURN(const bool has_log, SharedCatalog::Exists(OptionsOf(name)));
    if (!has_log) return absl::OkStatus();  // it may begin one
  }
  bool has_served = false;
  {
    const MutexLock lock(&mutex_);
    has_served = closed_.erase(name) > 0;
  }
  if (has_served && !is_detached && CheckHasOnlyCatalogs(directory).ok())
    return RemoveCatalogs(options_.directory, name);
  // Somebody may have put it there, as the last copy.
  VARVE_ASSIGN_OR_RETURN(const std::string aside, varve::SetAside(directory));
  LogWarning(StrCat("lake ", name, " has been dropped; this server's copy is kept in ", aside,
                    ", which you may remove. To bring the lake back, restore a checkpoint to ",
                    OptionsOf(name).store));
  return absl::OkStatus();
}

}  // namespace varve
