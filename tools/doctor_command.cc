// varve doctor: what a person should know before something goes wrong.

#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>
#include <iterator>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>

#include "admin/file_keepers.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_set.h"
#include "catalog/catalog_state.h"
#include "lake/inspect/health.h"
#include "lake/retract/abandonment_report.h"
#include "lake/retract/doubt_record.h"
#include "objects/file_probe.h"
#include "objects/object_store.h"
#include "refs/branch_doubts.h"
#include "refs/open_refs.h"
#include "replication/set_aside.h"
#include "tools/commands.h"
#include "tools/exit_codes.h"
#include "tools/flags.h"
#include "tools/server_flag.h"
#ifdef VARVE_HAS_SQL
#include "admin/served_directory.h"
#include "admin/users.h"
#include "interchange/postgres/postgres_connection.h"
#include "sql/general/general_engine.h"
#include "tools/directory_server.h"
#include "tools/served_command.h"
#include "tools/store_copy.h"
#endif

namespace varve {
namespace {

HealthCheck CheckFileLimit() {
  constexpr rlim_t kEnough = 4'096;
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);
  const bool is_enough = files.rlim_max >= kEnough;
  return {
      "open files", is_enough ? Health::kGood : Health::kWatch, StrCat("at most ", files.rlim_max),
      is_enough ? ""
                : "a server needs one for each client: raise LimitNOFILE of its unit, or ulimit "
                  "-Hn"};
}

#ifdef VARVE_HAS_SQL
HealthCheck CheckDuckDb() {
  const absl::Status loaded = sql::GeneralEngine::Get().status();
  return {"DuckDB's library", loaded.ok() ? Health::kGood : Health::kBad,
          loaded.ok() ? "found" : std::string(MessageOf(loaded)),
          loaded.ok() ? "" : "DuckDB cannot attach served lakes without it"};
}

bool MayAdminister(const std::string& path) {
  struct stat directory = {};
  return geteuid() == 0 || (stat(path.c_str(), &directory) == 0 && directory.st_uid == geteuid());
}

absl::StatusOr<std::vector<HealthCheck>> AskServer(PostgresConnection* connection) {
  VARVE_ASSIGN_OR_RETURN(
      const PostgresResult rows,
      connection->Query("SELECT about, health, found, advice FROM varve.health"));
  std::vector<HealthCheck> checks;
  checks.reserve(rows.rows());
  for (int i = 0; i < rows.rows(); ++i) {
    const auto health = std::ranges::find(kHealthNames, rows.text(i, 1)) - kHealthNames;
    checks.push_back({std::string(rows.text(i, 0)),
                      std::min(static_cast<Health>(health), Health::kBad),
                      std::string(rows.text(i, 2)), std::string(rows.text(i, 3))});
  }
  return checks;
}

// What only the server that has the catalog open can know.
std::vector<HealthCheck> CheckServer() {
  const absl::StatusOr<std::string> path = CatalogPath();
  const std::optional<DirectoryServer> server =
      path.ok() ? FindDirectoryServer(*path) : std::nullopt;
  if (!server.has_value()) return {};
  const auto connection =
      PostgresConnection::Connect(StrCat(server->conninfo, " connect_timeout=5"));
  if (!connection.ok() && MayAdminister(*path)) {
    return {{"server", Health::kBad, std::string(MessageOf(connection.status())),
             "see the server's log"}};
  }
  absl::StatusOr<std::vector<HealthCheck>> checks =
      connection.ok() ? AskServer(connection->get()) : connection.status();
  if (checks.ok()) return *std::move(checks);
  // It may be of an earlier release, or this user may not own the catalog.
  return {{"server", Health::kWatch, StrCat("not checked: ", MessageOf(checks.status())),
           "see the server's log"}};
}
#endif

// Lists the users who can write to every lake. Admins are expected to.
void CheckUsers(const absl::StatusOr<std::shared_ptr<Catalog>>& catalog,
                std::vector<HealthCheck>* checks) {
  const absl::StatusOr<Users> users = catalog.ok() ? LoadUsers(**catalog) : catalog.status();
  if (!users.ok()) {
    checks->push_back({"users", Health::kWatch, std::string(MessageOf(users.status())), ""});
    return;
  }
  std::vector<std::string> writers;
  bool are_admins = true;
  for (const auto& [name, user] : *users) {
    std::optional<Role> role;
    for (const User* holder : WithGroups(*users, user)) role = std::max(role, holder->RoleOn(""));
    if (!user.can_log_in() || role < Role::kWriter) continue;
    writers.push_back(StrCat(name, " (", kRoleNames[static_cast<size_t>(*role)],
                             user.has_default_role ? " by default)" : ")"));
    are_admins &= role == Role::kAdmin;
  }
  if (writers.empty()) return;
  checks->push_back(
      {"users", are_admins ? Health::kGood : Health::kWatch,
       StrCat("can write everywhere: ", StrJoin(writers, ", ")),
       are_admins ? "" : "if that is not intended: varve user grant NAME --role=none"});
}

// The users of the folder of lakes that a catalog is in. A server's clients are not told of them.
void CheckUsersOfFolder(const std::string& catalog, std::vector<HealthCheck>* checks) {
  const std::string path = StrCat(catalog, "/../", admin::kUsersFolder);
  std::error_code error;
  if (secure_getenv(kServedVariable) == nullptr && std::filesystem::exists(path, error) &&
      !std::filesystem::equivalent(path, catalog, error)) {
    CheckUsers(Catalog::Open(path, {.read_only = true}), checks);
  }
}

// The newest first, which is the order to retract them in.
absl::Status CheckLastCommits(Catalog* catalog, std::vector<HealthCheck>* checks) {
  if (!CheckHasLake(*catalog->LatestState()).ok()) return absl::OkStatus();
  const ReadView view = catalog->Current();
  const DoubtRecord record = ReadDoubtRecord(*catalog);
  VARVE_ASSIGN_OR_RETURN(const std::set<SnapshotId> suspects, SuspectSnapshots(view, record));
  FileProbe files;
  const FileExists exists = [&](const std::string& path) { return files.Exists(path); };
  for (auto snapshot = suspects.rbegin(); snapshot != suspects.rend(); ++snapshot) {
    VARVE_ASSIGN_OR_RETURN(
        const std::optional<Abandonment> found,
        CheckAbandonment(catalog, *snapshot, exists, MayBeUnanswered(view, record, *snapshot)));
    if (found.has_value()) checks->push_back(HealthOn(*catalog, *found));
  }
  const std::shared_ptr<const CatalogState> state = catalog->LatestState();
  for (const auto& [name, ref] : *state->refs) {
    VARVE_ASSIGN_OR_RETURN(const bool has_one, HasAbandonedCommit(*state, *ref, exists));
    if (!has_one) continue;
    VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<Catalog> branch, OpenRef(catalog, name));
    VARVE_RETURN_IF_ERROR(CheckLastCommits(branch.get(), checks));
  }
  return absl::OkStatus();
}

std::string DatabaseDirectoryOf(const std::string& catalog) {
  return SchemaOfDirectory(catalog).number == 0 ? catalog : StrCat(catalog, "/../..");
}

// What keeps the catalog from being opened is a finding as well.
std::vector<HealthCheck> CheckCatalog() {
  const absl::StatusOr<std::shared_ptr<Catalog>> catalog = OpenCatalogForReading();
  if (!catalog.ok()) {
    const bool is_damaged = ExitCodeOf(catalog.status()) == kExitDamaged;
    return {{"catalog", Health::kBad, std::string(MessageOf(catalog.status())),
             is_damaged ? "restore it from a checkpoint: varve checkpoint restore" : ""}};
  }
  std::vector<HealthCheck> checks = {{"catalog", Health::kGood, (*catalog)->path(), ""}};
  absl::StatusOr<std::vector<HealthCheck>> more = CheckHealth((*catalog)->Current());
  if (!more.ok()) {
    return {{"catalog", Health::kBad, std::string(MessageOf(more.status())),
             "varve verify reads all of it"}};
  }
  checks.insert(checks.end(), more->begin(), more->end());
  if (const absl::Status checked = CheckLastCommits(catalog->get(), &checks); !checked.ok()) {
    checks.push_back(
        {"abandoned commits", Health::kWatch, StrCat("not checked: ", MessageOf(checked)), ""});
  }
  const absl::StatusOr<std::optional<HealthCheck>> ownership =
      admin::CheckOwnership(**catalog, /*uses_storage=*/false);
  if (!ownership.ok()) {
    checks.push_back({std::string(admin::kOwnershipCheck), Health::kWatch,
                      StrCat("not checked: ", MessageOf(ownership.status())), ""});
  } else if (ownership->has_value()) {
    checks.push_back(**ownership);
  }
  for (const LakeSchema& schema : SchemasIn((*catalog)->path())) {
    checks.push_back({"metadata schema", Health::kWatch, StrCat("not checked: ", schema.name),
                      StrCat("varve doctor --catalog=", schema.PathIn((*catalog)->path()))});
  }
  const std::string database = DatabaseDirectoryOf((*catalog)->path());
  if (database == (*catalog)->path()) {
    CheckUsers(catalog, &checks);
  } else if (secure_getenv(kServedVariable) == nullptr && CheckIsCatalog(database).ok()) {
    CheckUsers(Catalog::Open(database, {.read_only = true}), &checks);
  }
  CheckUsersOfFolder(database, &checks);
  return checks;
}

// Commits of a server that acknowledges them before its store has them ('varve serve
// --commit=local').
std::vector<HealthCheck> CheckSetAside() {
  std::vector<HealthCheck> checks;
  const absl::StatusOr<std::string> path = CatalogPath();
  if (path.ok() && !IsStoreUrl(*path)) {
    for (const std::string& aside : FindSetAside(*path)) {
      checks.push_back({"lost commits", Health::kWatch, StrCat("kept in ", aside),
                        StrCat("varve changes --catalog=", aside,
                               " shows them at its end; remove it when nobody needs them")});
    }
  }
  return checks;
}

absl::StatusOr<ExitCode> RunDoctor(const std::vector<std::string>& /*arguments*/) {
  VARVE_ASSIGN_OR_RETURN(const OutputFormat format, ChosenFormat());
  if (!FLAGS_lakes.empty()) FLAGS_catalog = StrCat(FLAGS_lakes, "/", admin::kUsersFolder);
  std::vector<HealthCheck> checks = CheckCatalog();
  for (HealthCheck& check : CheckSetAside()) {
    checks.push_back(std::move(check));
  }
  checks.push_back(CheckFileLimit());
#ifdef VARVE_HAS_SQL
  checks.push_back(CheckDuckDb());
  const bool has_ownership =
      std::ranges::count(checks, admin::kOwnershipCheck, &HealthCheck::about) > 0;
  std::ranges::copy_if(CheckServer(), std::back_inserter(checks), [&](const HealthCheck& check) {
    return !has_ownership || check.about != admin::kOwnershipCheck;
  });
#endif
  Stdout out;
  const auto writer =
      MakeResultWriter(format, {{"about"}, {"health"}, {"found"}, {"what to do"}}, &out);
  for (const HealthCheck& check : checks) {
    const std::array<Datum, 4> values = {
        Datum::Bytes(check.about), Datum::Bytes(kHealthNames[static_cast<size_t>(check.health)]),
        Datum::Bytes(check.found), TextUnlessEmpty(check.advice)};
    VARVE_RETURN_IF_ERROR(writer->Row(values));
  }
  VARVE_RETURN_IF_ERROR(writer->Finish());
  VARVE_RETURN_IF_ERROR(out.Flush());
  const bool is_well = std::all_of(checks.begin(), checks.end(), [](const HealthCheck& check) {
    return check.health != Health::kBad;
  });
  return is_well ? kExitOk : kExitFindings;
}

}  // namespace

Command DoctorCommand() {
  return {
      .name = "doctor",
      .summary = "check disk space, clocks, versions, columnar files, pins and last commits",
      .details =
          "A quick health check, which includes the faults that a running server reports. 'watch'\n"
          "is a warning; 'bad' needs action and gives exit code 1. To check every row, use\n"
          "'varve verify'.",
      .flags = {kCatalogFlag,
                {"lakes", "DIR", "check the users of this folder of lakes"},
                kServerFlag,
                kFormatFlag,
                kReadOnlyFlag},
      .served = Served::kReading,
      .run = RunDoctor};
}

}  // namespace varve
