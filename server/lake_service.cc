#include "server/lake_service.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "base/sql_lexer.h"
#include "base/status.h"
#include "base/strings.h"
#include "server/account_statement.h"
#include "server/replies.h"

namespace varve {
namespace {

constexpr std::string_view kUsersFolder = ".users";
constexpr std::string_view kOnlyLake = "lake";

// Names of lakes are names of folders.
bool IsLakeName(std::string_view name) {
  return !name.empty() && name.size() <= kMaxUserName && name[0] != '.' &&
         std::all_of(name.begin(), name.end(), [](char c) {
           return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_' || c == '-' ||
                  c == '.';
         });
}

constexpr absl::Duration kLongestWaitForSnapshot = absl::Seconds(30);

std::shared_ptr<Catalog> PublicCatalog(const sql::Database& database) {
  return database.FindLake(kPublicSchema)->catalog;
}

// The directory of the lake in which a session looks for relations that are named without a schema
// (SessionNames::FindLake).
std::string LakeOf(const sql::Database& database, std::string_view search_path,
                   const std::string& user) {
  for (const std::string& name : SplitSqlNames(search_path, ',').names) {
    std::string_view schema = Trimmed(name);
    if (schema.size() > 1 && schema.front() == '"' && schema.back() == '"') {
      schema = schema.substr(1, schema.size() - 2);
    }
    if (schema == "current") {
      break;  // the public lake as it is now
    }
    const sql::LakeRef lake = database.FindLake(schema == "$user" ? user : schema);
    if (lake != nullptr) {
      return lake->catalog->path();
    }
  }
  return database.FindLake(kPublicSchema)->catalog->path();
}

}  // namespace

std::string UsersCatalogOf(const std::string& lakes) {
  return StrCat(lakes, "/", kUsersFolder);
}

absl::StatusOr<std::unique_ptr<LakeService>> LakeService::Open(const LakeServiceOptions& options) {
  std::unique_ptr<LakeService> service(new LakeService(options));
  if (!options.store.empty()) {
    VARVE_ASSIGN_OR_RETURN(
        service->shared_,
        SharedCatalogSet::Open({.store = options.store,
                                .directory = options.catalog,
                                .catalog = options.catalog_options,
                                .writes = !options.follows,
                                .leaves_log = options.leaves_log,
                                .address = options.address,
                                .takes_over_after = options.takes_over_after,
                                .commit_lag = options.commit_lag,
                                .columnar_cache_bytes = options.columnar_cache_bytes}));
    service->users_ = service->only_ = std::make_shared<sql::Database>(service->shared_);
  } else if (!options.catalog.empty()) {
    VARVE_ASSIGN_OR_RETURN(service->only_, service->OpenDatabase(options.catalog));
    service->users_ = service->only_;
  } else {
    std::error_code error;
    std::filesystem::create_directories(options.lakes, error);
    if (!std::filesystem::is_directory(options.lakes, error)) {
      return absl::NotFoundError(StrCat("'", options.lakes, "' is no folder"));
    }
    VARVE_ASSIGN_OR_RETURN(service->users_, service->OpenDatabase(UsersCatalogOf(options.lakes)));
  }
  return service;
}

LakeService::~LakeService() {
  Detach();
}

absl::StatusOr<std::shared_ptr<sql::Database>> LakeService::OpenDatabase(const std::string& path) {
  return sql::Database::Open(path,
                             {.catalog = options_.catalog_options, .create_if_missing = true});
}

std::shared_ptr<Catalog> LakeService::UsersCatalog() const {
  return PublicCatalog(*users_);
}

bool LakeService::has_users() const {
  const absl::StatusOr<std::vector<User>> users = ListUsers(*UsersCatalog());
  return !users.ok() || !users->empty();  // what cannot be read lets nobody in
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
  return user.has_value() ? std::move(user->verifier) : VerifierOfNobody(request.user);
}

absl::StatusOr<LakeService::Admission> LakeService::Admit(const LoginRequest& request) {
  std::optional<Role> role = Role::kAdmin;
  if (request.is_proven) {
    VARVE_ASSIGN_OR_RETURN(const std::optional<User> user, FindUser(*UsersCatalog(), request.user));
    role = user.has_value() ? user->RoleOn(request.database) : std::nullopt;
  }
  if (!role.has_value()) {
    return sql::MakeError(sql::sqlstate::kInsufficientPrivilege,
                          StrCat("permission denied for database \"", request.database, "\""),
                          StrCat("'varve user grant ", request.user, "' gives it."));
  }
  const auto read_only = request.settings.find("default_transaction_read_only");
  const bool only_reads =
      *role == Role::kReader || (read_only != request.settings.end() && read_only->second == "on");
  VARVE_ASSIGN_OR_RETURN(std::shared_ptr<sql::Database> database,
                         FindDatabase(request.database, /*makes=*/!only_reads));
  return Admission{.database = std::move(database), .role = *role};
}

absl::StatusOr<std::unique_ptr<sql::Session>> LakeService::OpenSession(const LoginRequest& request,
                                                                       sql::SessionEvents events) {
  VARVE_ASSIGN_OR_RETURN(Admission admission, Admit(request));
  const auto name = request.settings.find("application_name");
  return sql::Session::Open(std::move(admission.database),
                            {.user = request.user,
                             .database = request.database,
                             .application_name = name == request.settings.end() ? "" : name->second,
                             .read_only = admission.role == Role::kReader,
                             .backend_pid = request.process,
                             .client = StrCat(request.user, "@", request.address),
                             .events = std::move(events)});
}

absl::Status LakeService::CheckAdmin(const LoginRequest& request, std::string_view what) const {
  if (!request.is_proven) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const std::optional<User> user, FindUser(*UsersCatalog(), request.user));
  return user.has_value() && user->RoleOn("") == Role::kAdmin
             ? absl::OkStatus()
             : sql::MakeError(sql::sqlstate::kInsufficientPrivilege,
                              StrCat("permission denied: only an admin of all lakes ", what));
}

absl::StatusOr<std::string> LakeService::Run(const LoginRequest& request,
                                             const ReplicationStatement& statement) {
  if (shared_ == nullptr) {
    return absl::FailedPreconditionError(
        "this server shares no log: it was started without --store");
  }
  if (statement.action == ReplicationStatement::Action::kPromote) {
    VARVE_RETURN_IF_ERROR(CheckAdmin(request, "promotes a server"));
    VARVE_RETURN_IF_ERROR(shared_->Promote());
  } else {
    VARVE_RETURN_IF_ERROR(
        shared_->WaitFor(statement.schema, statement.awaited, kLongestWaitForSnapshot));
  }
  return "CALL";
}

std::optional<absl::StatusOr<std::string>> LakeService::RunStatement(const LoginRequest& request,
                                                                     std::string_view text) {
  const absl::StatusOr<std::optional<ReplicationStatement>> call = ParseReplicationStatement(text);
  if (!call.ok() || call->has_value()) {
    return call.ok() ? Run(request, **call) : call.status();
  }
  const absl::StatusOr<std::optional<AccountStatement>> statement = ParseAccountStatement(text);
  if (!statement.ok()) {
    return statement.status();
  }
  if (!statement->has_value()) {
    return std::nullopt;
  }
  const AccountStatement& wanted = **statement;
  if (users_->is_standby()) {
    return sql::MakeError(
        sql::sqlstate::kReadOnlySqlTransaction,
        StrCat("cannot execute ", wanted.tag(), ": this server follows another one"));
  }
  const bool is_own =
      wanted.action == AccountStatement::Action::kAlter && wanted.user == request.user;
  if (!is_own) {
    if (absl::Status refused = CheckAdmin(request, "changes users"); !refused.ok()) {
      return refused;
    }
  }
  const absl::Status status = RunAccountStatement(wanted, UsersCatalog().get());
  return status.ok() ? absl::StatusOr<std::string>(std::string(wanted.tag()))
                     : absl::StatusOr<std::string>(status);
}

absl::StatusOr<std::unique_ptr<sql::RunningStatement>> LakeService::StartCommand(
    const LoginRequest& request, ProgramCommand command) {
  if (!options_.run_command) {
    return Service::StartCommand(request, std::move(command));
  }
  VARVE_ASSIGN_OR_RETURN(const Admission admission, Admit(request));  // it may have been taken back
  command.catalog = LakeOf(*admission.database, command.search_path, request.user);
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
  const std::string path = StrCat(options_.lakes, "/", name);
  const std::lock_guard lock(mutex_);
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
      return opened.status();
    }
    database = *std::move(opened);
    TakeIn(database.get());
  }
  return database;
}

std::vector<std::string> LakeService::Lakes() const {
  if (only_ != nullptr) {
    return {std::string(kOnlyLake)};
  }
  std::vector<std::string> names;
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

std::vector<std::pair<std::string, std::shared_ptr<Catalog>>> LakeService::OpenCatalogs() const {
  std::map<std::string, std::shared_ptr<sql::Database>> databases;
  if (only_ != nullptr) {
    databases.emplace(kOnlyLake, only_);
  } else {
    const std::lock_guard lock(mutex_);
    databases = databases_;
  }
  std::vector<std::pair<std::string, std::shared_ptr<Catalog>>> catalogs;
  for (const auto& [name, database] : databases) {
    for (const sql::LakeRef& lake : database->lakes()) {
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

void LakeService::TakeIn(sql::Database* database) {
  if (news_ != nullptr) {
    news_->Watch(PublicCatalog(*database));
    database->SetSessions(offers_.sessions);
  }
}

void LakeService::Attach(Offers offers) {
  const std::lock_guard lock(mutex_);
  offers_ = std::move(offers);
  news_ = std::make_unique<SnapshotNews>([tell = offers_.tell](SnapshotId snapshot) {
    tell({.channel = std::string(kSnapshotChannel), .payload = StrCat(snapshot)});
  });
  if (shared_ != nullptr) {
    // Clients that came for the writer look for it again when they connect, and not before.
    shared_->SetEvents({.reopened = [this] { news_->Watch(PublicCatalog(*only_)); },
                        .demoted = offers_.close_connections});
  }
  if (only_ != nullptr) {
    TakeIn(only_.get());
  }
  const auto all = [this] {
    std::vector<std::shared_ptr<Catalog>> catalogs;
    for (auto& [name, catalog] : OpenCatalogs()) {
      catalogs.push_back(std::move(catalog));
    }
    return catalogs;
  };
  upkeep_ = std::make_unique<Upkeep>(options_.upkeep, [all] {
    std::vector<std::shared_ptr<Catalog>> catalogs = all();
    // What the writer does to its tiers comes to followers with its commits.
    std::erase_if(catalogs, [](const auto& catalog) { return !catalog->takes_commits(); });
    return catalogs;
  });
  if (options_.retracts_abandoned) {
    abandonments_ = std::make_unique<AbandonmentWatch>(all);
  }
}

void LakeService::Detach() {
  if (shared_ != nullptr) {
    shared_->SetEvents({});
  }
  std::unique_ptr<SnapshotNews> news;
  std::unique_ptr<Upkeep> upkeep;
  std::unique_ptr<AbandonmentWatch> abandonments;
  {
    const std::lock_guard lock(mutex_);
    news.swap(news_);
    upkeep.swap(upkeep_);
    abandonments.swap(abandonments_);
    offers_ = {};
    if (only_ != nullptr) {
      only_->SetSessions(nullptr);
    }
    for (const auto& [name, database] : databases_) {
      database->SetSessions(nullptr);
    }
  }
  // They end without the lock, which their threads ask for.
}

}  // namespace varve
