// varve serve: lakes for everything that speaks PostgreSQL's protocol.

#include <gflags/gflags.h>
#include <malloc.h>
#include <signal.h>  // NOLINT(modernize-deprecated-headers): POSIX has more in it than C++
#include <sys/resource.h>
#include <csignal>
#include <system_error>

#include <cstdio>
#include <filesystem>
#include <optional>

#include "absl/cleanup/cleanup.h"
#include "base/huge_pages.h"
#include "base/log.h"
#include "base/periodic_task.h"
#include "base/spill.h"
#include "base/status.h"
#include "base/strings.h"
#include "maintenance/job_folder.h"
#include "maintenance/worker_limits.h"
#include "objects/cancel_requests.h"
#include "server/lake_service.h"
#include "server/server.h"
#include "sql/general/general_engine.h"
#include "sql/limits/limits.h"
#include "sql/limits/machine_resources.h"
#include "sql/limits/transaction_memory.h"
#include "store/shared_memory.h"
#include "tools/commands.h"
#include "tools/flags.h"
#include "tools/serve_config.h"
#include "tools/serve_data_path.h"
#include "tools/serve_flags.h"
#include "web/iceberg/responses.h"
#include "web/iceberg/rest_catalog.h"
#include "web/lake_site.h"
#include "web/listeners.h"
#include "web/site_door.h"

DECLARE_string(config);

namespace varve {
namespace {

// Waits for SIGTERM, SIGINT and SIGHUP. Made before any other thread, which then all leave these to
// us.
class Signals {
 public:
  enum class Request : uint8_t { kNone, kEnd, kReload };

  Signals() {
    sigemptyset(&ending_);
    sigaddset(&ending_, SIGTERM);
    sigaddset(&ending_, SIGINT);
    all_ = ending_;
    sigaddset(&all_, SIGHUP);
    pthread_sigmask(SIG_BLOCK, &all_, nullptr);
  }
  // kNone: no signal came for a second.
  Request Wait() const {
    constexpr timespec kSecond = {.tv_sec = 1, .tv_nsec = 0};
    const int signal = sigtimedwait(&all_, nullptr, &kSecond);
    return signal == SIGHUP ? Request::kReload : signal > 0 ? Request::kEnd : Request::kNone;
  }
  // From now on SIGTERM or SIGINT ends the process as usual.
  void Release() const { pthread_sigmask(SIG_UNBLOCK, &ending_, nullptr); }

 private:
  sigset_t ending_{};
  sigset_t all_{};
};

// A connection takes a file; so as many as the system lets us.
void AllowManyFiles() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) == 0) {
    limit.rlim_cur = limit.rlim_max;
    setrlimit(RLIMIT_NOFILE, &limit);
  }
}

void ReloadCertificate(TlsCertificate* certificate) {
  if (certificate == nullptr) {
    LogInfo("SIGHUP: there is no TLS certificate to reload");
  } else if (const absl::Status reloaded = certificate->Reload(); reloaded.ok()) {
    LogInfo("reloaded the TLS certificate from the path that the server started with");
  } else {
    LogWarning(StrCat("keeping the previous TLS certificate: ", MessageOf(reloaded)));
  }
}

// What stays the same when the catalogs are opened again.
struct Serving : ServeSettings {
  ServeConfig config;
  SiteDoor door;
  bool has_served = false;
};

void ApplyLiveSettings(const LiveSettings& live, LakeService* service, Server* server) {
  live.log.Apply();
  service->SetCreatesOnLogin(live.creates_on_login);
  server->SetSlowStatement(live.slow_statement);
}

void Reload(Serving* serving, LakeService* service, Server* server) {
  const std::string& path = serving->config.path();
  if (path.empty() || server->certificate() != nullptr) ReloadCertificate(server->certificate());
  if (path.empty()) return;
  const absl::StatusOr<ServeConfig::Reloaded> reloaded = serving->config.Reload();
  if (!reloaded.ok()) {
    LogWarning(StrCat("keeping the previous configuration: ", MessageOf(reloaded.status())));
    return;
  }
  serving->live = reloaded->live;
  ApplyLiveSettings(serving->live, service, server);
  LogInfo(StrCat("reloaded ", path, "; applied: ",
                 reloaded->applied.empty() ? "nothing new" : StrJoin(reloaded->applied, ", ")));
  if (!reloaded->need_restart.empty()) {
    LogWarning(StrCat("these changes of ", path,
                      " need a restart: ", StrJoin(reloaded->need_restart, ", ")));
  }
}

// Serves until a signal comes. false: the catalogs have to be opened again.
absl::StatusOr<bool> Serve(Serving* serving, const Signals& signals) {
  LakeServiceOptions& lakes = serving->lakes;
  lakes.creates_on_login = serving->live.creates_on_login;
  serving->server.slow_statement = serving->live.slow_statement;
  PeriodicTask closing_deadline;  // outlives the service
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<LakeService> service, LakeService::Open(lakes));
  // When the catalog is opened again, its lake may have been relocated or dropped on purpose.
  if (!serving->data_path.empty() && !serving->has_served) {
    VARVE_RETURN_IF_ERROR(EnsureLake(*service, serving->data_path));
  }
  absl::StatusOr<std::unique_ptr<Server>> started = Server::Start(service.get(), serving->server);
  VARVE_RETURN_IF_ERROR(AsUsageError(AsRefusal(started.status())));
  std::unique_ptr<Server> server = *std::move(started);
  serving->server.listen = server->address();  // with the port that the system has chosen
  if (!lakes.store.empty() && service->shared()->is_standby()) {
    LogInfo(StrCat("following ", lakes.store));
  }
  const LakeSite site(service.get(), {.authenticates_metrics = serving->authenticates_metrics,
                                      .certificate = server->certificate(),
                                      .server = server.get()});
  serving->door.Open(&site);
  const absl::Cleanup close_door = [serving] { serving->door.Close(); };
  std::optional<iceberg::RestCatalog> catalog;
  if (serving->iceberg.has_value()) catalog.emplace(service.get(), *serving->iceberg);
  const auto rest_catalog = StartListeners(
      &serving->rest_catalog, server->certificate(),
      [&](const HttpRequest& request) { return catalog->Answer(request); },
      {.refuse = [](int status, std::string_view why) { return iceberg::ErrorBody(status, why); }});
  VARVE_RETURN_IF_ERROR(AsUsageError(rest_catalog.status()));
  // What a supervisor waits for.
  std::printf("ready: %s on %s\n",
              lakes.catalog.empty() ? lakes.lakes.c_str() : lakes.catalog.c_str(),
              server->address().c_str());
  std::fflush(stdout);
  if (std::exchange(serving->has_served, true)) LogInfo("the catalog is open again");
  for (Signals::Request request; (request = signals.Wait()) != Signals::Request::kEnd;) {
    if (request == Signals::Request::kReload) Reload(serving, service.get(), server.get());
    if (const std::optional<std::string> reason = service->reason_to_reopen()) {
      LogWarning(StrCat("opening the catalog again: ", *reason));
      // Whoever writes now is not to be passed over.
      lakes.follows = !lakes.store.empty() && !service->shared()->of_public().is_last_writer();
      server->Drain(serving->live.drain);
      return false;
    }
  }
  LogInfo(StrCat("ending: ", server->connections(), " clients have ",
                 absl::FormatDuration(serving->live.drain), " to finish"));
  signals.Release();
  server->Drain(serving->live.drain);
  // Pending commits get their time; after that, a store that hangs is not waited for.
  const absl::Time deadline = SteadyNow() + SharedCatalogOptions().sends_at_end + absl::Seconds(2);
  closing_deadline.Start("closing", absl::Milliseconds(200), [deadline, &lakes] {
    if (lakes.store.empty() || SteadyNow() < deadline) return absl::OkStatus();
    CancelHttpRequests();
    return absl::DeadlineExceededError("giving up on the object store");  // logged once
  });
  // Closing the listeners and the catalogs takes time, for which a standby need not wait.
  service->Detach();
  service->Resign();
  return true;
}

// They hold rows in plain form, and a follower starts no job that would remove them.
void RemoveAbandonedJobFolders(const std::string& catalog, const std::string& lakes) {
  JobFolder::RemoveAbandoned(catalog);
  std::error_code error;
  for (std::filesystem::directory_iterator lake(lakes, error), end; !error && lake != end;
       lake.increment(error)) {
    JobFolder::RemoveAbandoned(lake->path());
  }
}

// What comes before the first lake is opened.
absl::StatusOr<Listeners> Prepare(Serving* serving) {
  absl::StatusOr<Listeners> page = StartListeners(
      &serving->page, serving->server.tls.get(),
      [serving](const HttpRequest& request) { return serving->door.Answer(request); });
  VARVE_RETURN_IF_ERROR(AsUsageError(page.status()));
  // Loaded before the first client waits for it.
  if (const auto engine = sql::GeneralEngine::Get(); !engine.ok()) {
    LogWarning(StrCat("DuckDB cannot attach this lake: ", MessageOf(engine.status())));
  }
  return page;
}

absl::StatusOr<ExitCode> RunServe(const std::vector<std::string>& /*arguments*/) {
  const Signals signals;
  VARVE_RETURN_IF_ERROR(sql::ReserveThreadStacks());
  VARVE_ASSIGN_OR_RETURN(ServeConfig config, ServeConfig::Apply(FLAGS_config));
  VARVE_ASSIGN_OR_RETURN(ServeSettings settings, ChosenServeSettings());
  Serving serving{std::move(settings), std::move(config)};
  serving.live.log.Apply();
  VARVE_RETURN_IF_ERROR(AsUsageError(SetWorkerLimits(serving.workers)));
  SharedStoreMemory::Share(serving.block_cache, serving.write_buffers);
  RemoveAbandonedJobFolders(serving.lakes.catalog, serving.lakes.lakes);
  AllowManyFiles();
  std::signal(SIGXFSZ, SIG_IGN);  // a file size limit is a failed write like any other
  sql::GeneralEngine::LimitMemory(FLAGS_query_memory_mb << 20);
  sql::SetTransactionMemoryLimit(serving.transaction_memory);
  ConfigureSpilling(
      {.directory = serving.lakes.lakes.empty() ? serving.lakes.catalog : serving.lakes.lakes,
       .budget_bytes =
           serving.spill_after != 0 ? serving.spill_after : sql::AvailableMemory() / 8});
  EnableHugePages();
  std::optional<Listeners> page;
  PeriodicTask trimming;  // malloc keeps the free pages in the middle of each thread's heap
  while (true) {
    absl::StatusOr<bool> has_ended;
    try {
      if (!page.has_value()) {
        VARVE_ASSIGN_OR_RETURN(page, Prepare(&serving));
        trimming.Start("returning free memory", absl::Seconds(30), [] {
          malloc_trim(0);
          return absl::OkStatus();
        });
      }
      has_ended = Serve(&serving, signals);
    } catch (const std::system_error& error) {  // of std::thread
      has_ended = absl::ResourceExhaustedError(
          StrCat("cannot start a thread (", error.what(),
                 "); raise the limits on memory and processes (ulimit -d, -v, -u)"));
    }
    if (has_ended.ok() ? *has_ended : !serving.has_served) {
      return has_ended.ok()                ? absl::StatusOr<ExitCode>(kExitOk)
             : serving.lakes.store.empty() ? has_ended.status()
                                           : AsRefusal(AsUsageError(has_ended.status()));
    }
    // A full disk, say, which somebody makes room on: the lake comes back without being asked to.
    if (!has_ended.ok()) {
      LogWarning(StrCat(MessageOf(has_ended.status()), "; trying again"));
      if (signals.Wait() == Signals::Request::kEnd) {
        return kExitOk;
      }
    }
  }
}

}  // namespace

Command ServeCommand() {
  return {
      .name = "serve",
      .summary = "run the catalog server for DuckDB and other PostgreSQL clients",
      .details =
          "DuckDB attaches the lake as a PostgreSQL catalog:\n"
          "  ATTACH 'ducklake:postgres:host=127.0.0.1 port=5477 dbname=lake' AS lake;\n"
          "With --data-path, the server creates a missing lake in DuckLake 1.0, which DuckDB 1.5\n"
          "and later can write, and does not start if the lake has another data path. Without\n"
          "it, the first client creates the lake, with the option DATA_PATH of ATTACH.\n"
          "A missing catalog is created. With --lakes, the database name selects the lake. Until\n"
          "a user exists ('varve user'), only local clients are served, without authentication.\n"
          "The server prints 'ready:' once it accepts connections, flushes and compacts in the\n"
          "background, shuts down gracefully on SIGTERM, and reloads its certificate and its\n"
          "configuration file on SIGHUP.",
      .flags = ServeFlags(),
      .run = RunServe};
}

}  // namespace varve
