#include "server/shared_lakes.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <regex>
#include <vector>

#include "absl/strings/str_split.h"
#include "admin/served_directory.h"
#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/commit_queue.h"
#include "replication/set_aside.h"
#include "server/replies.h"
#include "sql/values/sql_error.h"
#include "store/row_store.h"

namespace varve {
namespace {

// In the family `default` of the users' catalog: the names of the lakes, one on each line.
constexpr std::string_view kSharedLakesKey = "shared_lakes";

// Of directories that replication and commands make beside a catalog.
bool IsWorkingName(const std::string& name) {
  static const std::regex working(
      R"(.*\.(aside-.*|kept-schemas|shared-log-base|loading|cloning|restoring|making))");
  return std::regex_match(name, working);
}

}  // namespace

absl::StatusOr<std::unique_ptr<SharedLakes>> SharedLakes::Open(SharedCatalogOptions options) {
  std::unique_ptr<SharedLakes> lakes(new SharedLakes(std::move(options)));
  SharedLakes* const self = lakes.get();
  VARVE_RETURN_IF_ERROR(self->OpenUsers());
  self->group_.Configure(self->users_.get(), self->AsOwner());
  VARVE_RETURN_IF_ERROR(self->group_.Align());
  self->group_.Start(StrCat("the lakes of ", self->options_.store), self->options_.poll,
                     [self] { return self->group_.Align(); });
  return lakes;
}

SharedLakes::~SharedLakes() {
  Resign();
  for (const auto& [name, lake] : lakes_) lake->SetEvents({});
  if (users_ != nullptr) users_->SetEvents({});
}

absl::Status SharedLakes::OpenUsers() {
  VARVE_ASSIGN_OR_RETURN(const bool is_of_one, SharedCatalog::Exists(options_.store));
  if (is_of_one) {
    return absl::FailedPreconditionError(
        StrCat(options_.store, " holds a single lake: serve it with --catalog, or give --lakes ",
               "another URL"));
  }
  VARVE_ASSIGN_OR_RETURN(users_, SharedCatalogSet::OpenLed(OptionsOf(admin::kUsersFolder), this));
  users_->SetEvents({.demoted = [this] {
    group_.StopLeading();
    Tell(&Events::demoted);
    group_.Wake();
  }});
  return absl::OkStatus();
}

SharedCatalogOptions SharedLakes::OptionsOf(std::string_view name) const {
  SharedCatalogOptions options = options_;
  StrAppend(&options.store, options.store.ends_with('/') ? "" : "/", name);
  StrAppend(&options.directory, "/", name);
  // A lake keeps its heartbeat, by which commands on its URL know that a server writes to it.
  options.is_led = name != admin::kUsersFolder;
  if (options.is_led) options.takes_over_after = absl::InfiniteDuration();
  return options;
}

void SharedLakes::SetEvents(Events events) {
  const std::lock_guard lock(events_mutex_);
  events_ = std::move(events);
}

void SharedLakes::Tell(std::function<void()> Events::*event) {
  const std::lock_guard lock(events_mutex_);
  (events_.*event)();
}

std::map<std::string, SharedLakes::Set> SharedLakes::lakes() const {
  const std::lock_guard lock(mutex_);
  return lakes_;
}

SharedLakes::Set SharedLakes::Find(const std::string& name) const {
  const std::lock_guard lock(mutex_);
  const auto lake = lakes_.find(name);
  return lake == lakes_.end() ? nullptr : lake->second;
}

void SharedLakes::Add(const std::string& name, Set lake) {
  const auto demoted = [this] {
    if (group_.leads()) Tell(&Events::demoted);  // else the users' catalog has told it
    group_.Wake();
  };
  lake->SetEvents({.reopened = [this] { Tell(&Events::opened); }, .demoted = demoted});
  {
    const std::lock_guard lock(mutex_);
    lakes_[name] = std::move(lake);
  }
  Tell(&Events::opened);
}

// --- The list of lakes ---

absl::StatusOr<SharedLakes::Names> SharedLakes::ReadNames() const {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> stored,
                         users_->of_public().catalog()->LatestState()->GetDefault(kSharedLakesKey));
  const std::string text = stored.value_or("");
  Names names = absl::StrSplit(text, '\n', absl::SkipEmpty());
  if (!std::ranges::all_of(names, admin::IsLakeName)) {
    return absl::DataLossError(StrCat(options_.store, ": the list of lakes is damaged"));
  }
  return names;
}

absl::Status SharedLakes::EditNames(const std::function<void(Names*)>& edit) {
  const std::shared_ptr<Catalog> catalog = users_->of_public().catalog();
  VARVE_RETURN_IF_ERROR(catalog->CheckWritable());  // so nobody else changes the list from here on
  VARVE_ASSIGN_OR_RETURN(Names names, ReadNames());
  edit(&names);
  return catalog->Commit({.prepare = [&](Commit& commit) {
    commit.PutDefault(std::string(kSharedLakesKey), StrJoin(names, "\n"));
    return absl::OkStatus();
  }});
}

// --- Roles ---

bool SharedLakes::leads() const {
  return group_.leads() && users_->is_writer();
}

LogGroup::Owner SharedLakes::AsOwner() {
  const auto list = [this] {
    LogGroup::Members logs;
    for (const auto& [name, lake] : lakes()) logs.push_back(lake);
    return logs;
  };
  return {.members = list,
          .find_role = [this] { return users_->is_writer(); },
          .update_members = [this](bool writes) { return OpenMissing(writes); },
          .finish =
              [this](bool writes) {
                return writes && !group_.leads() ? TakeInFolders() : absl::OkStatus();
              }};
}

// --- Lakes that come ---

absl::Status SharedLakes::OpenMissing(bool writes) {
  VARVE_ASSIGN_OR_RETURN(const Names names, ReadNames());
  std::vector<std::string> missing;
  for (const std::string& name : names) {
    if (Find(name) == nullptr) missing.push_back(name);
  }
  absl::Status status =
      RunAllAtOnce(missing.size(), [&](size_t i) { return OpenListed(missing[i], writes); });
  for (const std::string& name : missing) {
    if (!writes || Find(name) != nullptr || CheckIsCatalog(OptionsOf(name).directory).ok() ||
        SharedCatalog::Exists(OptionsOf(name).store).value_or(true)) {
      continue;
    }
    LogWarning(StrCat("lake \"", name, "\" is neither in ", options_.store, " nor in ",
                      options_.directory, ", and is removed from the list of lakes"));
    status.Update(EditNames([&](Names* listed) { listed->erase(name); }));
  }
  return status;
}

absl::Status SharedLakes::OpenListed(const std::string& name, bool writes) {
  SharedCatalogOptions options = OptionsOf(name);
  VARVE_ASSIGN_OR_RETURN(const bool has_log, SharedCatalog::Exists(options.store));
  // The writer will upload it, or give it up.
  if (!has_log && !(writes && CheckIsCatalog(options.directory).ok())) return absl::OkStatus();
  // A log is joined as a follower: the takeover need not wait for its heartbeat to be overdue.
  options.writes = !has_log;
  options.leaves_log = true;  // with the users' catalog
  VARVE_ASSIGN_OR_RETURN(Set lake, SharedCatalogSet::OpenLed(std::move(options), this));
  Add(name, std::move(lake));
  return absl::OkStatus();
}

absl::Status SharedLakes::TakeInFolders() {
  VARVE_ASSIGN_OR_RETURN(const Names listed, ReadNames());
  absl::Status status;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(options_.directory, error)) {
    const std::string name = entry.path().filename();
    if (admin::IsLakeName(name) && !listed.contains(name) && !IsWorkingName(name) &&
        CheckIsCatalog(entry.path()).ok()) {
      status.Update(TakeIn(name));
    }
  }
  return status;
}

absl::Status SharedLakes::TakeIn(const std::string& name) {
  SharedCatalogOptions options = OptionsOf(name);
  options.writes = true;
  std::error_code error;
  const bool is_new = !std::filesystem::exists(options.directory, error) && !error;
  absl::StatusOr<Set> lake = SharedCatalogSet::OpenLed(options, this);
  if (!lake.ok()) {
    // Another server may give the name a log, which this blank catalog could never join.
    if (is_new) RemoveCopy(options.directory).IgnoreError();
    return lake.status();
  }
  VARVE_RETURN_IF_ERROR(EditNames([&](Names* names) { names->insert(name); }));
  Add(name, *std::move(lake));
  return absl::OkStatus();
}

absl::Status SharedLakes::Require(const std::string& name, bool creates) {
  if (Find(name) != nullptr) return absl::OkStatus();
  VARVE_RETURN_IF_ERROR(users_->CatchUp());  // the client may just have created it on the writer
  const MutexLock lock(group_.change_mutex());
  const bool writes = users_->is_writer();
  VARVE_ASSIGN_OR_RETURN(const Names names, ReadNames());
  if (names.contains(name) && Find(name) == nullptr) {
    VARVE_RETURN_IF_ERROR(OpenListed(name, writes));
  }
  if (Find(name) != nullptr) return absl::OkStatus();
  const std::string missing = StrCat("database \"", name, "\" does not exist");
  if (IsWorkingName(name)) {
    return sql::MakeError(protocol_state::kUndefinedDatabase, missing,
                          "The ending of this name is reserved for working directories.");
  }
  if (writes && (creates || CheckIsCatalog(OptionsOf(name).directory).ok())) return TakeIn(name);
  return creates ? sql::MakeError(protocol_state::kCannotConnectNow,
                                  StrCat(missing, ", and this server is a follower"),
                                  "Connect to the writer, which creates it.")
                 : sql::MakeError(protocol_state::kUndefinedDatabase, missing,
                                  "It is made for a client that may write.");
}

}  // namespace varve
