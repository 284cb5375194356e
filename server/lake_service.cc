#include "server/lake_service.h"

#include <algorithm>
#include <cassert>
#include <filesystem>
#include <utility>

#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/actor.h"
#include "lake/access/commit_check.h"
#include "lake/retract/commits_in_doubt.h"
#include "refs/branch_doubts.h"
#include "refs/open_refs.h"
#include "refs/ref_name.h"
#include "server/connection_authority.h"
#include "server/replies.h"
#include "sql/lake_function.h"
#include "store/row_store.h"
#include "store/store_health.h"

namespace varve {
namespace {

using admin::IsLakeName;
using admin::kUsersFolder;

constexpr std::string_view kOnlyLake = "lake";
// After its last client has left. An open ref keeps its caches, and a snapshot of the row store.
constexpr absl::Duration kRefsStayOpenFor = absl::Minutes(1);

std::shared_ptr<Catalog> PublicCatalog(const sql::Database& database) {
  return database.FindLake(kPublicSchema)->catalog;
}

// Before retention or a client can remove what the previous writer's last commits replaced.
void NoteRoleOf(const Catalog& catalog) {
  catalog.listener<CommitsInDoubt>().NoteRole(catalog);
}

// LAKE@REF names a branch or tag.
bool IsReservedName(std::string_view database) {
  return database.find('@') != std::string_view::npos;
}

absl::Status PrepareFolderOfLakes(const std::string& lakes) {
  std::error_code error;
  std::filesystem::create_directories(lakes, error);
  if (!std::filesystem::is_directory(lakes, error)) {
    return absl::NotFoundError(StrCat("'", lakes, "' is no folder"));
  }
  for (const auto& entry : std::filesystem::directory_iterator(lakes, error)) {
    if (IsReservedName(entry.path().filename().string()) && CheckIsCatalog(entry.path()).ok()) {
      LogWarning(StrCat(entry.path().string(),
                        " is not served: '@' is reserved in names of lakes; rename the folder"));
    }
  }
  return absl::OkStatus();
}

// A client that means a ref must never get the lake itself.
absl::StatusOr<std::shared_ptr<sql::Database>> OpenDatabaseOfRef(sql::Database* main,
                                                                 std::string_view database,
                                                                 const admin::Context& context) {
  const DatabaseName split = DatabaseName::Split(database);
  const std::string_view name = split.ref;
  absl::StatusOr<std::shared_ptr<sql::Database>> ref =
      main->OpenRef(split.id.has_value() ? StrCat(name, "~", *split.id) : std::string(name));
  if (!absl::IsNotFound(ref.status())) return ref;
  return sql::MakeError(protocol_state::kUndefinedDatabase,
                        StrCat("database \"", database, "\" does not exist: ",
                               MessageOf(admin::WithoutOtherRefs(ref.status(), name, context))),
                        "'varve branch list' and 'varve tag list' show those there are.");
}

bool HasLoginSetting(const LoginRequest& request, std::string_view name, std::string_view value) {
  const auto setting = request.settings.find(name);
  return setting != request.settings.end() && setting->second == value;
}

}  // namespace

std::string UsersCatalogOf(const std::string& lakes) {
  return StrCat(lakes, "/", kUsersFolder);
}

absl::StatusOr<std::unique_ptr<LakeService>> LakeService::Open(const LakeServiceOptions& options) {
  std::unique_ptr<LakeService> service(new LakeService(options));
  if (!options.store.empty()) {
    VARVE_RETURN_IF_ERROR(service->OpenStore());
  } else if (!options.catalog.empty()) {
    VARVE_ASSIGN_OR_RETURN(service->only_, service->OpenDatabase(options.catalog));
    service->users_ = service->only_;
  } else {
    VARVE_RETURN_IF_ERROR(PrepareFolderOfLakes(options.lakes));
    VARVE_ASSIGN_OR_RETURN(service->users_, service->OpenDatabase(UsersCatalogOf(options.lakes)));
  }
  service->StartHealthMonitor();
  return service;
}

void LakeService::StartHealthMonitor() {
  const auto open_lakes = [this] {
    std::map<std::string, std::shared_ptr<sql::Database>> databases = OpenDatabases();
    if (only_ == nullptr) databases.emplace(kUsersFolder, users_);
    std::map<std::string, HealthMonitor::Catalogs> lakes;
    for (const auto& [name, database] : databases) {
      for (const sql::LakeRef& lake : database->lakes()) lakes[name].push_back(lake->catalog);
    }
    return lakes;
  };
  const auto replication = [this](const std::string& lake) -> std::optional<SharedCatalog::Status> {
    if (shared_ == nullptr) return std::nullopt;
    const SharedLakes::Set own = shared_lakes_ == nullptr ? nullptr : shared_lakes_->Find(lake);
    SharedCatalog::Status status =
        ReplicationStatus(own == nullptr ? SharedCatalogSet::Sets() : SharedCatalogSet::Sets{own});
    status.standbys = failsafe_.running_standbys();
    return status;
  };
  monitor_ = std::make_unique<HealthMonitor>(
      HealthMonitor::Sources{.open_lakes = open_lakes, .replication = replication});
}

SharedCatalog::Status LakeService::ReplicationStatus(const SharedCatalogSet::Sets& lakes) const {
  assert(shared_ != nullptr);
  SharedCatalog::Status status = shared_->status(lakes);
  status.is_writer = shared_->accepts_writes();
  return status;
}

bool LakeService::is_follower() const {
  return shared_ != nullptr && !shared_->of_public().is_last_writer();
}

std::string LakeService::LakeOf(const LoginRequest& request) const {
  return std::string(only_ != nullptr ? kOnlyLake : DatabaseName::Split(request.database).lake);
}

std::vector<HealthCheck> LakeService::FindingsFor(const LoginRequest& request) const {
  return monitor_->FindingsOn(LakeOf(request));
}

void LakeService::NoteFailure(const LoginRequest& request, const absl::Status& error) {
  if (!IsRowStoreDamage(error)) return;
  const std::string name = LakeOf(request);
  std::vector<std::string> paths;
  for (const auto& [schema, catalog] :
       OpenCatalogs([&](const std::string&lake, std::string_view) { return lake == name; })) {
    paths.push_back(catalog->path());
  }
  if (!paths.empty()) monitor_->ReportDamage(name, std::move(paths), error);
}

absl::Status LakeService::OpenStore() {
  SharedCatalogOptions how = {.store = options_.store,
                              .directory = options_.catalog,
                              .catalog = options_.catalog_options,
                              .writes = !options_.follows,
                              .leaves_log = options_.leaves_log,
                              .address = options_.address,
                              .takes_over_after = options_.takes_over_after,
                              .commit_lag = options_.commit_lag,
                              .log_retention = options_.log_retention,
                              .columnar_cache_bytes = options_.columnar_cache_bytes,
                              .is_failsafe_active = [this] { return failsafe_.is_active(); }};
  if (options_.lakes.empty()) {
    VARVE_ASSIGN_OR_RETURN(shared_, SharedCatalogSet::Open(std::move(how)));
    users_ = only_ = std::make_shared<sql::Database>(shared_);
    return absl::OkStatus();
  }
  VARVE_RETURN_IF_ERROR(PrepareFolderOfLakes(options_.lakes));
  how.directory = options_.lakes;
  VARVE_ASSIGN_OR_RETURN(shared_lakes_, SharedLakes::Open(std::move(how)));
  shared_ = shared_lakes_->users();
  users_ = std::make_shared<sql::Database>(shared_);
  return absl::OkStatus();
}

void LakeService::TakeInSharedLakes() {
  const std::lock_guard lock(mutex_);
  for (const auto& [name, lake] : shared_lakes_->lakes()) {
    std::shared_ptr<sql::Database>& database = databases_[name];
    if (database == nullptr) database = std::make_shared<sql::Database>(lake);
    TakeIn(database.get(), name);
  }
}

SharedCatalogSet::Sets LakeService::SharedBeside() const {
  SharedCatalogSet::Sets sets;
  if (shared_lakes_ != nullptr) {
    for (const auto& [name, lake] : shared_lakes_->lakes()) sets.push_back(lake);
  }
  return sets;
}

std::optional<std::string> LakeService::reason_to_reopen() const {
  if ((shared_ != nullptr && shared_->is_left_behind()) ||
      std::ranges::any_of(SharedBeside(), &SharedCatalogSet::is_left_behind)) {
    return StrCat("the local copy cannot follow ", options_.store, ", and is rebuilt from it");
  }
  return monitor_->reason_to_reopen();
}

void LakeService::Resign() {
  if (shared_lakes_ != nullptr) {
    shared_lakes_->Resign();
  } else if (shared_ != nullptr) {
    shared_->Resign(/*hands_over=*/true);
  }
}

LakeService::~LakeService() {
  Detach();
  monitor_.reset();
  sweeper_.Stop();
  SweepProvisionalLakes().IgnoreError();  // a blank lake that stays does no harm
}

absl::StatusOr<std::shared_ptr<sql::Database>> LakeService::OpenDatabase(const std::string& path) {
  return sql::Database::Open(path,
                             {.catalog = options_.catalog_options, .create_if_missing = true});
}

std::shared_ptr<Catalog> LakeService::UsersCatalog() const {
  return PublicCatalog(*users_);
}

bool LakeService::has_users() const {
  const absl::StatusOr<Users> users = LoadUsers(*UsersCatalog());
  return !users.ok() || RequiresLogin(*users);  // what cannot be read lets nobody in
}

absl::StatusOr<std::optional<ScramVerifier>> LakeService::VerifierFor(const LoginRequest& request,
                                                                      bool is_local) {
  if (!has_users() || (options_.trusts_this_machine && is_local)) {
    if (is_local) {
      return std::nullopt;
    }
    return sql::MakeError(protocol_state::kInvalidAuthorization,
                          "there are no users yet: connect from the server's own machine");
  }
  VARVE_ASSIGN_OR_RETURN(std::optional<User> user, FindUser(*UsersCatalog(), request.user));
  return user.has_value() && user->can_log_in() ? std::move(user->verifier)
                                                : VerifierOfNobody(request.user);
}

std::optional<Service::Directory> LakeService::directory() const {
  return only_ != nullptr ? Directory{options_.catalog, admin::ServedAs::kCatalog}
                          : Directory{options_.lakes, admin::ServedAs::kLakes};
}

absl::StatusOr<admin::Caller> LakeService::CallerOf(const LoginRequest& request) const {
  if (request.peer.has_value()) {
    // What it could do to the files if no server had them open.
    const auto role_on = [&](std::string_view folder) {
      const std::string path =
          only_ != nullptr ? options_.catalog : StrCat(options_.lakes, "/", folder);
      return admin::HasOwnerRights(request.peer->uid, path) ? std::optional(Role::kAdmin)
                                                            : std::nullopt;
    };
    return admin::Caller{.actor = ProcessActor(request.peer->uid, request.peer->pid),
                         .lake_role = role_on(DatabaseName::Split(request.database).lake),
                         .server_role = role_on(kUsersFolder)};
  }
  admin::Caller caller;
  if (request.is_proven) {
    VARVE_ASSIGN_OR_RETURN(caller, admin::LoadCaller(*UsersCatalog(), request.user,
                                                     request.database, options_.default_role));
    if (request.user_created.value_or(caller.user_created) != caller.user_created) caller = {};
  } else {  // VerifierFor asked for no password
    caller.lake_role = caller.server_role = Role::kAdmin;
    caller.is_anonymous = !options_.trusts_this_machine;
  }
  caller.actor = StrCat(request.user, "@", request.address);
  return caller;
}

absl::StatusOr<admin::Context> LakeService::ContextOf(const LoginRequest& request) const {
  VARVE_ASSIGN_OR_RETURN(admin::Caller caller, CallerOf(request));
  DatabaseName name = DatabaseName::Split(request.database);
  if (only_ != nullptr) name.lake = "";
  const SharedLakes::Set lake =
      shared_lakes_ == nullptr ? nullptr : shared_lakes_->Find(std::string(name.lake));
  return admin::Context{.caller = std::move(caller),
                        .users = UsersCatalog(),
                        .replication = lake != nullptr ? lake.get() : shared_.get(),
                        .default_role = options_.default_role,
                        .database = name.WithRef(name.ref),
                        .guard = options_.guard,
                        .retention = options_.retention,
                        .worker_program = options_.worker_program,
                        .may_write_files = options_.maintains || options_.may_write_files,
                        .forbids_new_files = options_.forbids_new_files,
                        .caller_on = [this, request](std::string_view ref) {
                          LoginRequest elsewhere = request;
                          elsewhere.database = DatabaseName::Split(request.database).WithRef(ref);
                          return CallerOf(elsewhere);
                        }};
}

absl::StatusOr<LakeService::Admission> LakeService::Admit(const LoginRequest& request) {
  VARVE_ASSIGN_OR_RETURN(const admin::Caller caller, CallerOf(request));
  const Role role = caller.RoleIn(kPublicSchema).value_or(Role::kReader);
  if (request.peer.has_value() && !caller.may_connect()) {
    return sql::MakeError(sql::sqlstate::kInsufficientPrivilege,
                          "permission denied: you do not own the catalog's directory",
                          "Log in with --server=HOST:PORT.");
  }
  if (!caller.may_connect()) {
    return sql::MakeError(sql::sqlstate::kInsufficientPrivilege,
                          StrCat("permission denied for database \"", request.database, "\""),
                          StrCat("'varve user grant ", request.user, "' gives it."));
  }
  const bool is_read_only = HasLoginSetting(request, "default_transaction_read_only", "on");
  // Over the network, the users' catalog is open only for a backup.
  if (request.database == kUsersFolder &&
      (request.peer.has_value() || (is_read_only && caller.server_role == Role::kAdmin))) {
    return Admission{.database = users_, .role = role, .caller = caller};
  }
  const DatabaseName name = DatabaseName::Split(request.database);
  const bool writes = caller.may_create_schemas() && !is_read_only;
  // Nothing is removed from a store, so there a login never makes a maintenance database.
  const bool makes = (IsMaintenanceDatabase(name.lake) ? options_.store.empty() : writes) &&
                     name.is_main() && !request.peer.has_value() &&
                     !HasLoginSetting(request, admin::kCreateLakeSetting, "off");
  VARVE_ASSIGN_OR_RETURN(std::shared_ptr<sql::Database> database,
                         VisitDatabase(std::string(name.lake), makes));
  if (!name.is_main()) {
    VARVE_ASSIGN_OR_RETURN(const admin::Context context, ContextOf(request));
    VARVE_ASSIGN_OR_RETURN(database, OpenDatabaseOfRef(database.get(), request.database, context));
  }
  return Admission{.database = std::move(database), .role = role, .caller = caller};
}

absl::StatusOr<std::unique_ptr<sql::Session>> LakeService::OpenSession(const LoginRequest& request,
                                                                       sql::SessionEvents events) {
  VARVE_ASSIGN_OR_RETURN(Admission admission, Admit(request));
  const auto name = request.settings.find("application_name");
  const auto admin_context = [this, request](admin::Context* context) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(*context, ContextOf(request));
    return absl::OkStatus();
  };
  return sql::Session::Open(
      std::move(admission.database),
      {.user = request.user,
       .database = request.database,
       .application_name = name == request.settings.end() ? "" : name->second,
       .backend_pid = request.process,
       .client = StrCat(request.user, "@", request.address),
       .events = std::move(events),
       .admin_context = admin_context,
       .authority =
           std::make_shared<ConnectionAuthority>(this, request, std::move(admission.caller)),
       .guard = options_.guard,
       .timeout_limits = request.timeout_limits,
       .worker_program =
           options_.maintains || options_.may_write_files ? options_.worker_program : ""});
}

bool LakeService::IsSameLake(std::string_view a, std::string_view b) const {
  return only_ != nullptr || DatabaseName::Split(a).lake == DatabaseName::Split(b).lake;
}

void LakeService::Identify(LoginRequest* request) const {
  request->user_created = CallerOf(*request).value_or(admin::Caller()).user_created;
  const std::optional<User> user = FindUser(*UsersCatalog(), request->user).value_or(std::nullopt);
  if (!user.has_value()) return;
  for (const auto& [setting, limit] : user->timeouts) request->timeout_limits[setting] = limit;
}

std::shared_ptr<void> LakeService::NoteListener(const LoginRequest& request) {
  const DatabaseName name = DatabaseName::Split(request.database);
  const std::lock_guard lock(mutex_);
  if (name.is_main() || news_ == nullptr) return nullptr;
  return news_->WatchRef(only_ != nullptr ? kOnlyLake : name.lake, name.ref);
}

bool LakeService::MayReceive(const LoginRequest& request, const Notification& notification) const {
  if (!IsSameLake(request.database, notification.database) ||
      DatabaseName::Split(request.database).ref != DatabaseName::Split(notification.database).ref) {
    return false;
  }
  const admin::Caller caller = CallerOf(request).value_or(admin::Caller());
  return notification.process == 0 ? caller.RightsIn(kPublicSchema).anywhere() != 0
                                   : caller.may_connect();
}

absl::StatusOr<std::unique_ptr<sql::RunningStatement>> LakeService::StartCommand(
    const LoginRequest& request, ProgramCommand command) {
  if (!options_.run_command) {
    return Service::StartCommand(request, std::move(command));
  }
  VARVE_ASSIGN_OR_RETURN(const Admission admission, Admit(request));  // it may have been taken back
  const sql::LakeRef lake =
      sql::LakeOnSearchPath(*admission.database, command.search_path, request.user);
  // The process reads the files, so nothing can be hidden from it.
  VARVE_RETURN_IF_ERROR(
      admin::Authorize({.lake_role = admission.caller.RoleIn(lake->schema)}, Role::kReader));
  command.catalog = MainOf(*lake->catalog).path();
  command.actor = admission.caller.actor;
  // The files of the catalog that stores the users hold their password verifiers.
  const bool stores_users = command.catalog == UsersCatalog()->path();
  command.may_copy_files = admin::Authorize(
      admission.caller, Role::kAdmin, stores_users ? admin::Target::kUsers : admin::Target::kLake);
  if (lake->catalog->main() != nullptr) command.ref = DatabaseName::Split(request.database).ref;
  return options_.run_command(std::move(command));
}

absl::StatusOr<std::shared_ptr<sql::Database>> LakeService::FindDatabase(const std::string& name,
                                                                         bool makes) {
  if (only_ != nullptr) {
    return only_;
  }
  if (!IsLakeName(name)) {
    return sql::MakeError(protocol_state::kUndefinedDatabase,
                          StrCat("database \"", name, "\" does not exist"),
                          "Lakes are called by letters, digits, '_', '-' and '.'.");
  }
  if (shared_lakes_ != nullptr) {
    VARVE_RETURN_IF_ERROR(shared_lakes_->Require(name, makes));
    std::unique_lock lock(mutex_);
    if (!databases_.contains(name)) {  // the thread that opened it has not told us yet
      lock.unlock();
      TakeInSharedLakes();
      lock.lock();
    }
    return databases_.at(name);
  }
  const std::string path = StrCat(options_.lakes, "/", name);
  std::unique_lock lock(mutex_);
  left_.wait(lock, [&] { return !leaving_.contains(name); });
  std::error_code error;
  if (!makes && !databases_.contains(name) && !std::filesystem::exists(path, error)) {
    return sql::MakeError(protocol_state::kUndefinedDatabase,
                          StrCat("database \"", name, "\" does not exist"),
                          "It is made for a client that may write.");
  }
  std::shared_ptr<sql::Database>& database = databases_[name];
  if (database == nullptr) {
    absl::StatusOr<std::shared_ptr<sql::Database>> opened = OpenDatabase(path);
    if (!opened.ok()) {
      databases_.erase(name);
      if (absl::IsDataLoss(opened.status())) monitor_->ReportDamage(name, {path}, opened.status());
      return opened.status();
    }
    database = *std::move(opened);
    TakeIn(database.get(), name);
  }
  return database;
}

std::vector<std::string> LakeService::Lakes() const {
  if (only_ != nullptr) {
    return {std::string(kOnlyLake)};
  }
  std::vector<std::string> names;
  if (shared_lakes_ != nullptr) {
    for (const auto& [name, lake] : shared_lakes_->lakes()) names.push_back(name);
    return names;
  }
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(options_.lakes, error)) {
    std::string name = entry.path().filename();
    if (IsLakeName(name) && entry.is_directory(error)) {
      names.push_back(std::move(name));
    }
  }
  std::sort(names.begin(), names.end());
  return names;
}

std::map<std::string, std::shared_ptr<sql::Database>> LakeService::OpenDatabases() const {
  if (only_ != nullptr) return {{std::string(kOnlyLake), only_}};
  const std::lock_guard lock(mutex_);
  return databases_;
}

std::vector<std::pair<std::string, std::shared_ptr<Catalog>>> LakeService::OpenCatalogs(
    const LakeFilter& filter) const {
  std::vector<std::pair<std::string, std::shared_ptr<Catalog>>> catalogs;
  for (const auto& [name, database] : OpenDatabases()) {
    for (const sql::LakeRef& lake : database->lakes()) {
      if (filter && !filter(name, lake->schema)) continue;
      const bool is_first = lake->schema == kPublicSchema;
      catalogs.emplace_back(is_first ? name : StrCat(name, ".", lake->schema), lake->catalog);
    }
  }
  return catalogs;
}

std::vector<sql::SystemSession> LakeService::Sessions() const {
  const std::lock_guard lock(mutex_);
  return offers_.sessions ? offers_.sessions() : std::vector<sql::SystemSession>();
}

void LakeService::Signal(int32_t process, sql::BackendSignal signal) const {
  const std::lock_guard lock(mutex_);
  if (offers_.signal) offers_.signal(process, signal);
}

void LakeService::TakeIn(sql::Database* database, std::string_view name) {
  if (news_ != nullptr) {
    news_->Watch(PublicCatalog(*database), std::string(name));
    database->SetSessions(offers_.sessions);
    for (const sql::LakeRef& lake : database->lakes()) NoteRoleOf(*lake->catalog);
  }
}

void LakeService::Attach(Offers offers) {
  if (shared_lakes_ != nullptr) {  // without the lock, which the events take
    shared_lakes_->SetEvents(
        {.opened = [this] { TakeInSharedLakes(); }, .demoted = offers.close_connections});
    TakeInSharedLakes();
  }
  if (shared_ != nullptr) {
    failsafe_.Start({.status = [this] { return ReplicationStatus(SharedBeside()); },
                     .is_last_writer = [this] { return !is_follower(); },
                     .on_stepping_down = offers.close_connections});
  }
  const std::lock_guard lock(mutex_);
  offers_ = std::move(offers);
  news_ = std::make_unique<SnapshotNews>(
      [tell = offers_.tell](const std::string& lake, SnapshotId snapshot) {
        tell({.channel = std::string(kSnapshotChannel),
              .payload = StrCat(snapshot),
              .database = lake});
      },
      offers_.has_listeners);
  if (shared_ != nullptr && only_ != nullptr) {
    // Clients that came for the writer look for it again when they connect, and not before.
    shared_->SetEvents({.reopened = [this] { news_->Watch(PublicCatalog(*only_)); },
                        .demoted = offers_.close_connections});
  }
  if (only_ != nullptr) {
    TakeIn(only_.get(), kOnlyLake);
  }
  for (const auto& [name, database] : databases_) TakeIn(database.get(), name);
  const auto all = [this] {
    std::vector<std::shared_ptr<Catalog>> catalogs;
    for (auto& [name, catalog] : OpenCatalogs()) {
      NoteRoleOf(*catalog);
      if (options_.maintains) NoteExpiryByServer(*catalog);
      catalogs.push_back(std::move(catalog));
    }
    return catalogs;
  };
  tiers_ = std::make_unique<TierKeeper>([all] {
    std::vector<std::shared_ptr<Catalog>> catalogs = all();
    for (const auto& catalog : catalogs) CloseIdleRefs(*catalog, kRefsStayOpenFor);
    // What the writer does to its tiers comes to followers with its commits.
    std::erase_if(catalogs, [](const auto& catalog) { return !catalog->takes_commits(); });
    return catalogs;
  });
  jobs_ = std::make_unique<JobRunner>(ServerJobs({.retention = options_.retention,
                                                  .worker_program = options_.worker_program,
                                                  .maintains = options_.maintains,
                                                  .deletes_orphans = options_.deletes_orphans},
                                                 &abandonments_),
                                      all);
}

void LakeService::Detach() {
  failsafe_.Stop();
  if (shared_lakes_ != nullptr) {
    shared_lakes_->SetEvents({});
  } else if (shared_ != nullptr) {
    shared_->SetEvents({});
  }
  std::unique_ptr<SnapshotNews> news;
  std::unique_ptr<TierKeeper> tiers;
  std::unique_ptr<JobRunner> jobs;
  {
    const std::lock_guard lock(mutex_);
    news.swap(news_);
    tiers.swap(tiers_);
    jobs.swap(jobs_);
    offers_ = {};
    if (only_ != nullptr) {
      only_->SetSessions(nullptr);
    }
    for (const auto& [name, database] : databases_) {
      database->SetSessions(nullptr);
    }
  }
  // They end without the lock, which their threads ask for.
  if (jobs == nullptr) return;
  jobs.reset();
  for (const auto& [name, catalog] : OpenCatalogs()) {
    RecordDoubts(*catalog);
    for (const auto& branch : BranchesThatAreOpen(*catalog)) RecordDoubts(*branch);
  }
}

}  // namespace varve
