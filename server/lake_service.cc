#include "server/lake_service.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <filesystem>
#include <utility>

#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/actor.h"
#include "lake/access/commit_check.h"
#include "lake/retract/commits_in_doubt.h"
#include "refs/open_refs.h"
#include "refs/ref_name.h"
#include "server/connection_authority.h"
#include "server/local_lakes.h"
#include "server/replies.h"
#include "server/retired_ids.h"
#include "sql/lake_function.h"
#include "sql/transaction/chosen_lake.h"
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

// For what cannot fail, or has no way to name one.
sql::LakeRef ChosenOrPublic(const sql::Database& database) {
  return sql::ChooseLake(database).value_or(database.DefaultLake());
}

SnapshotNews::Catalogs CatalogsBySchema(const sql::Database& database) {
  SnapshotNews::Catalogs catalogs;
  for (const sql::LakeRef& lake : database.lakes()) catalogs.emplace(lake->schema, lake->catalog);
  return catalogs;
}

// In the form in which the program sends its flags. The process refuses any other.
std::optional<std::string> SchemaNamedBy(const ProgramCommand& command) {
  constexpr std::string_view kFlag = "--metadata_schema=";
  std::optional<std::string> schema;
  for (const std::string& word : command.words) {
    if (word == "--") break;
    if (word.starts_with(kFlag)) schema = word.substr(kFlag.size());
  }
  return schema;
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
    service->source_ =
        std::make_unique<LocalLakes>(options.lakes, options.catalog_options, options.detaches);
  }
  if (service->source_ != nullptr) service->OpenPool();
  service->StartHealthMonitor();
  return service;
}

void LakeService::OpenPool() {
  const auto opened = [this](const std::string& name, sql::Database* database) {
    const auto retired = ReadRetiredIds(*UsersCatalog(), name);
    if (!retired.ok()) LogWarning(MessageOf(retired.status()));
    database->SetRetiredIds(retired.value_or(nullptr));
    const std::lock_guard lock(mutex_);
    TakeIn(database, name);
    if (jobs_ != nullptr) jobs_->Wake();
  };
  const auto closing = [this](const std::string& name) {
    const std::lock_guard lock(mutex_);
    if (news_ != nullptr) news_->Forget(name);
    if (tiers_ != nullptr) tiers_->Wake();
  };
  pool_ = std::make_unique<LakePool>(
      source_.get(), options_.close_after,
      LakePool::Hooks{.opened = opened,
                      .closing = closing,
                      .end_sessions = [this](const std::string& name) { EndSessionsOf(name); }});
}

void LakeService::EndSessionsOf(const std::string& lake) const {
  for (const sql::SystemSession& session : Sessions()) {
    if (IsSameLake(session.database, lake)) Signal(session.pid, sql::BackendSignal::kTerminate);
  }
}

void LakeService::StartHealthMonitor() {
  const auto all_lakes = [this] {
    LakePool::State state = PoolState();
    if (only_ == nullptr) state.open.emplace(kUsersFolder, users_);
    HealthMonitor::Lakes lakes;
    for (const auto& [name, database] : state.open) {
      for (const sql::LakeRef& lake : database->lakes()) lakes.open[name].push_back(lake->catalog);
    }
    for (auto& [name, closed] : state.closed) lakes.closed[name] = std::move(closed.faults);
    return lakes;
  };
  const auto reopen = [this](const std::string& lake, bool is_damaged) {
    if (pool_ == nullptr || lake == kUsersFolder || (is_damaged && !source_->can_rebuild()))
      return false;
    pool_->Reopen(lake, is_damaged);
    return true;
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
      HealthMonitor::Sources{.lakes = all_lakes, .replication = replication, .reopen = reopen});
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

std::string LakeService::WorkerProgramOf(std::string_view lake) const {
  return options_.catalog_only_lakes.contains(lake) ? "" : options_.worker_program;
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
  // The fault of one lake's log does not count.
  how.has_stepped_down = [this] {
    return failsafe_.is_in_doubt() && !shared_->status().store_error.ok();
  };
  if (options_.lakes.empty()) {
    VARVE_ASSIGN_OR_RETURN(shared_, SharedCatalogSet::Open(std::move(how)));
    users_ = only_ = std::make_shared<sql::Database>(shared_);
    return absl::OkStatus();
  }
  VARVE_RETURN_IF_ERROR(PrepareFolderOfLakes(options_.lakes));
  how.directory = options_.lakes;
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<SharedLakes> lakes, SharedLakes::Open(std::move(how)));
  shared_lakes_ = lakes.get();
  source_ = std::move(lakes);
  shared_ = shared_lakes_->users();
  users_ = std::make_shared<sql::Database>(shared_);
  return absl::OkStatus();
}

void LakeService::TakeInOpenLakes() {
  const std::lock_guard lock(mutex_);
  for (const auto& [name, database] : OpenDatabases()) TakeIn(database.get(), name);
}

SharedCatalog::Status LakeService::log_status() const {
  assert(shared_ != nullptr);
  return shared_lakes_ != nullptr ? shared_lakes_->status() : shared_->status();
}

ObjectCache::Counters LakeService::columnar_cache() const {
  assert(shared_ != nullptr);
  return shared_lakes_ != nullptr ? shared_lakes_->columnar_cache() : shared_->columnar_cache();
}

SharedCatalogSet::Sets LakeService::SharedBeside() const {
  SharedCatalogSet::Sets sets;
  if (shared_lakes_ != nullptr) {
    for (const auto& [name, lake] : shared_lakes_->lakes()) sets.push_back(lake);
  }
  return sets;
}

std::optional<std::string> LakeService::reason_to_reopen() const {
  if (shared_ != nullptr && shared_->is_left_behind()) {
    return StrCat("the local copy cannot follow ", options_.store, ", and is rebuilt from it");
  }
  return monitor_->reason_to_reopen();
}

void LakeService::Resign() {
  monitor_->StopLooking();
  if (shared_lakes_ != nullptr) {
    shared_lakes_->Resign();
  } else if (shared_ != nullptr) {
    shared_->Resign(/*hands_over=*/true);
  }
}

LakeService::~LakeService() {
  if (monitor_ == nullptr) return;  // it has failed to open
  LakeService::Detach();
  monitor_.reset();
  sweeper_.Stop();
  SweepProvisionalLakes().IgnoreError();  // a blank lake that stays does no harm
}

absl::StatusOr<std::shared_ptr<sql::Database>> LakeService::OpenDatabase(const std::string& path) {
  return OpenLocalDatabase(path, options_.catalog_options, options_.detaches);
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
                        .worker_program = WorkerProgramOf(LakeOf(request)),
                        .forbids_new_files = options_.forbids_new_files,
                        .caller_on =
                            [this, request](std::string_view ref) {
                              LoginRequest elsewhere = request;
                              elsewhere.database =
                                  DatabaseName::Split(request.database).WithRef(ref);
                              return CallerOf(elsewhere);
                            },
                        .ref_id = std::optional<std::string>(name.id)};
}

absl::StatusOr<LakeService::Admission> LakeService::Admit(const LoginRequest& request) {
  absl::StatusOr<Admission> admission = AdmitNow(request);
  // The client may just have created the lake, the ref or the right on the writer.
  if (admission.ok() || !is_follower() || !CatchUpFor(request).ok()) return admission;
  return AdmitNow(request);
}

absl::Status LakeService::CatchUpFor(const LoginRequest& request) {
  VARVE_RETURN_IF_ERROR(shared_->status().store_error);  // a client should not wait for that
  VARVE_RETURN_IF_ERROR(shared_->CatchUp());
  const DatabaseName name = DatabaseName::Split(request.database);
  VARVE_ASSIGN_OR_RETURN(const admin::Caller caller, CallerOf(request));
  if (shared_lakes_ == nullptr || name.is_main() || !caller.may_connect()) return absl::OkStatus();
  const std::string lake(name.lake);
  VARVE_ASSIGN_OR_RETURN(const auto in_use, FindDatabase(lake, /*makes=*/false));
  return shared_lakes_->Find(lake)->CatchUp();
}

absl::StatusOr<LakeService::Admission> LakeService::AdmitNow(const LoginRequest& request) {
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
  // A command on the Unix socket has named the catalog by its directory.
  if (only_ != nullptr && !request.peer.has_value() && name.lake != kOnlyLake &&
      !options_.database_aliases.contains(name.lake)) {
    return NoSuchDatabase(std::string(name.lake),
                          "This server has the database lake, and lake@NAME for its branches and "
                          "tags. The flag --database-aliases gives it further names.");
  }
  const bool writes = caller.may_create_schemas() && !is_read_only;
  // With a store, a maintenance database stays, so not everybody may make one.
  const bool may_make = IsMaintenanceDatabase(name.lake)
                            ? options_.store.empty() || (writes && !creates_on_login_)
                            : writes && creates_on_login_;
  const bool makes = may_make && name.is_main() && !request.peer.has_value() &&
                     !HasLoginSetting(request, admin::kCreateLakeSetting, "off");
  auto visited = VisitDatabase(std::string(name.lake), makes);
  if (!visited.ok() && is_follower() && source_ != nullptr && source_->Contains(LakeOf(request))) {
    // So libpq tries its next host.
    return sql::MakeError(protocol_state::kCannotConnectNow,
                          std::string(MessageOf(visited.status())),
                          "This server is a follower, and the writer has a copy of its own.");
  }
  VARVE_ASSIGN_OR_RETURN(std::shared_ptr<sql::Database> database, std::move(visited));
  if (!name.is_main()) {
    VARVE_ASSIGN_OR_RETURN(const admin::Context context, ContextOf(request));
    VARVE_ASSIGN_OR_RETURN(const auto ref,
                           OpenDatabaseOfRef(database.get(), request.database, context));
    // Its lake is in use for as long as it is.
    database = {
        std::make_shared<std::array<std::shared_ptr<sql::Database>, 2>>(std::array{database, ref}),
        ref.get()};
  }
  return Admission{.database = std::move(database), .role = role, .caller = caller};
}

absl::StatusOr<std::unique_ptr<sql::Session>> LakeService::OpenSession(const LoginRequest& request,
                                                                       sql::SessionEvents events) {
  absl::StatusOr<Admission> admitted = Admit(request);
  // Only at this state does libpq try its next host, which may be the writer.
  if (IsNoSuchDatabase(admitted.status()) && is_follower() &&
      (options_.commit_lag.has_value() || !shared_->status().store_error.ok())) {
    return sql::MakeError(protocol_state::kCannotConnectNow,
                          std::string(MessageOf(admitted.status())),
                          "This server is a follower, and the writer may know of it.");
  }
  VARVE_ASSIGN_OR_RETURN(Admission admission, std::move(admitted));
  const auto name = request.settings.find("application_name");
  const auto admin_context = [this, request](admin::Context* context) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(*context, ContextOf(request));
    return absl::OkStatus();
  };
  return sql::Session::Open(std::move(admission.database),
                            {.user = request.user,
                             .database = request.database,
                             .application_name = name == request.settings.end() ? "" : name->second,
                             .backend_pid = request.process,
                             .client = StrCat(request.user, "@", request.address),
                             .events = std::move(events),
                             .admin_context = admin_context,
                             .authority = std::make_shared<ConnectionAuthority>(
                                 this, request, std::move(admission.caller)),
                             .guard = options_.guard,
                             .timeout_limits = request.timeout_limits,
                             .worker_program = WorkerProgramOf(LakeOf(request)),
                             .writes_delete_files = options_.writes_delete_files,
                             .is_remote = !request.is_local});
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

absl::StatusOr<std::unique_ptr<sql::RunningStatement>> LakeService::StartCommand(
    const LoginRequest& request, ProgramCommand command) {
  if (!options_.run_command) {
    return Service::StartCommand(request, std::move(command));
  }
  VARVE_ASSIGN_OR_RETURN(const Admission admission, Admit(request));  // it may have been taken back
  VARVE_ASSIGN_OR_RETURN(const sql::LakeRef lake,
                         sql::ChooseLake(*admission.database, {.schema = SchemaNamedBy(command),
                                                               .search_path = command.search_path,
                                                               .user = request.user}));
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
    return NoSuchDatabase(name, "Lakes are called by letters, digits, '_', '-' and '.'.");
  }
  return pool_->Use(name, makes);
}

std::vector<std::string> LakeService::Lakes() const {
  return only_ != nullptr ? std::vector{std::string(kOnlyLake)} : source_->Names();
}

std::map<std::string, std::shared_ptr<sql::Database>> LakeService::OpenDatabases() const {
  if (only_ != nullptr) return {{std::string(kOnlyLake), only_}};
  return pool_->open();
}

LakePool::State LakeService::PoolState() const {
  return only_ != nullptr ? LakePool::State{.open = OpenDatabases()} : pool_->state();
}

std::vector<CatalogMetrics> LakeService::Metrics(const LakeFilter& filter) const {
  const LakePool::State state = PoolState();
  std::vector<CatalogMetrics> all;
  for (const auto& [name, database] : state.open) {
    for (const sql::LakeRef& lake : database->lakes()) {
      if (!filter || filter(name, lake->schema)) all.push_back(CatalogMetrics::Of(name, *lake));
    }
  }
  for (const auto& [name, closed] : state.closed) {
    if (closed.remains == nullptr) continue;
    for (const ClosedLake::OfCatalog& catalog : closed.remains->catalogs) {
      if (!filter || filter(name, catalog.metrics.schema)) all.push_back(catalog.metrics);
    }
  }
  return WithDistinctLabels(std::move(all));
}

std::map<std::string, LakeService::LakeState> LakeService::LakeStates() const {
  const LakePool::State state = PoolState();
  std::map<std::string, LakeState> all;
  for (const auto& [name, database] : state.open) {
    all[name] = {.is_open = true,
                 .last_snapshot = ChosenOrPublic(*database)->catalog->LatestState()->last_snapshot};
  }
  for (const auto& [name, closed] : state.closed) {
    if (closed.remains != nullptr)
      all[name].last_snapshot = closed.remains->catalogs.front().metrics.last_snapshot;
  }
  return all;
}

std::vector<std::pair<std::string, std::shared_ptr<Catalog>>> LakeService::OpenCatalogs(
    const LakeFilter& filter) const {
  std::vector<std::pair<std::string, std::shared_ptr<Catalog>>> catalogs;
  for (const auto& [name, database] : OpenDatabases()) {
    for (const sql::LakeRef& lake : database->lakes()) {
      if (filter && !filter(name, lake->schema)) continue;
      catalogs.emplace_back(LabelOfCatalog(name, lake->schema), lake->catalog);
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
    news_->WatchDatabase(name, CatalogsBySchema(*database));
    database->SetSessions(offers_.sessions);
    for (const sql::LakeRef& lake : database->lakes()) NoteRoleOf(*lake->catalog);
  }
}

void LakeService::Attach(Offers offers) {
  if (shared_lakes_ != nullptr) {  // without the lock, which the events take
    shared_lakes_->SetEvents(
        {.opened = [this] { TakeInOpenLakes(); }, .demoted = offers.close_connections});
  }
  if (shared_ != nullptr) {
    failsafe_.Start({.status = [this] { return ReplicationStatus(SharedBeside()); },
                     .is_last_writer = [this] { return !is_follower(); },
                     .on_stepping_down = offers.close_connections});
  }
  const std::lock_guard lock(mutex_);
  offers_ = std::move(offers);
  news_ = std::make_unique<SnapshotNews>(
      [tell = offers_.tell](const std::string& lake, const std::string& schema,
                            SnapshotId snapshot) {
        tell({.channel = std::string(kSnapshotChannel),
              .payload = StrCat(snapshot),
              .database = lake,
              .schema = schema});
      },
      offers_.has_listeners);
  if (shared_ != nullptr && only_ != nullptr) {
    // Clients that came for the writer look for it again when they connect, and not before.
    shared_->SetEvents(
        {.reopened = [this] { news_->WatchDatabase(kOnlyLake, CatalogsBySchema(*only_)); },
         .demoted = offers_.close_connections});
  }
  for (const auto& [name, database] : OpenDatabases()) TakeIn(database.get(), name);
  const auto all = [this] {
    std::vector<JobRunner::LakeCatalog> catalogs;
    for (const auto& [name, database] : OpenDatabases()) {
      for (const sql::LakeRef& lake : database->lakes()) {
        NoteRoleOf(*lake->catalog);
        if (options_.maintains) NoteExpiryByServer(*lake->catalog);
        catalogs.push_back({.lake = name,
                            .catalog = lake->catalog,
                            .uses_storage = !WorkerProgramOf(name).empty()});
      }
    }
    return catalogs;
  };
  const auto written = [this, all] {
    TakeInOpenLakes();  // one may have got its lake in another schema
    std::vector<std::shared_ptr<Catalog>> catalogs;
    for (JobRunner::LakeCatalog& lake : all()) {
      CloseIdleRefs(*lake.catalog, kRefsStayOpenFor);
      // What the writer does to its tiers comes to followers with its commits.
      if (lake.catalog->takes_commits()) catalogs.push_back(std::move(lake.catalog));
    }
    return catalogs;
  };
  tiers_ = std::make_unique<TierKeeper>(written, options_.memrowset_bytes);
  std::vector<Job> jobs = ServerJobs({.retention = options_.retention,
                                      .worker_program = options_.worker_program,
                                      .maintains = options_.maintains,
                                      .deletes_orphans = options_.deletes_orphans,
                                      .retracts_abandoned = options_.retracts_abandoned},
                                     &abandonments_);
  jobs.insert(jobs.end(), options_.more_jobs.begin(), options_.more_jobs.end());
  jobs_ = std::make_unique<JobRunner>(std::move(jobs), all);
  if (pool_ != nullptr) pool_->Start();
}

void LakeService::Detach() {
  failsafe_.Stop();
  if (pool_ != nullptr) pool_->Stop();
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
    for (const auto& [name, database] : OpenDatabases()) database->SetSessions(nullptr);
  }
  // They end without the lock, which their threads ask for.
  if (jobs == nullptr) return;
  jobs.reset();
  for (const auto& [name, catalog] : OpenCatalogs()) RecordAllDoubts(*catalog);
}

}  // namespace varve
