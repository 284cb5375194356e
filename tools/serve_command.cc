// varve serve: lakes for everything that speaks PostgreSQL's protocol.

#include <gflags/gflags.h>
#include <signal.h>  // NOLINT(modernize-deprecated-headers): POSIX has more in it than C++
#include <spdlog/spdlog.h>
#include <sys/resource.h>
#include <unistd.h>
#include <array>
#include <csignal>
#include <system_error>

#include <cstdio>
#include <filesystem>
#include <optional>

#include "base/log.h"
#include "base/spawn.h"
#include "base/spill.h"
#include "base/status.h"
#include "base/strings.h"
#include "maintenance/job_folder.h"
#include "maintenance/worker_limits.h"
#include "objects/cancel_requests.h"
#include "server/lake_service.h"
#include "server/listen_address.h"
#include "server/server.h"
#include "sql/general/general_engine.h"
#include "sql/limits/limits.h"
#include "sql/limits/machine_resources.h"
#include "sql/limits/transaction_memory.h"
#include "tools/command_process.h"
#include "tools/commands.h"
#include "tools/flags.h"
#include "tools/store_copy.h"
#include "web/iceberg/responses.h"
#include "web/iceberg/rest_catalog.h"
#include "web/lake_site.h"
#include "web/listeners.h"

DEFINE_string(listen, "127.0.0.1:5477", "where clients reach the server");
DEFINE_string(http, "", "where the page, its data and metrics are");
DEFINE_string(https, "", "the same with TLS");
DEFINE_string(iceberg, "", "address of the Iceberg REST catalog");
DEFINE_string(iceberg_https, "", "the same with TLS");
DEFINE_string(iceberg_lease, "", "how long a table that an engine has loaded stays readable");
DEFINE_string(keep_log, "", "how far back the shared log reaches");
DEFINE_string(keep_last, "", "snapshots to keep");
DEFINE_string(older_than, "", "age of the snapshots to give up");
DEFINE_string(store, "", "object store whose log the catalog shares");
DEFINE_bool(follow, false, "another server writes to the store");
DEFINE_bool(new_log, false, "move a lake that has had a log to an empty store");
DEFINE_string(take_over_after, "", "silence of the writer after which a follower writes");
DEFINE_uint64(columnar_cache_mb, varve::LakeServiceOptions().columnar_cache_bytes >> 20,
              "what is kept on this disk of columnar files in the store");
DEFINE_string(commit, "shared", "when a commit is acknowledged");
DEFINE_string(commit_lag, "", "how far the store may be behind");
DEFINE_bool(retract_abandoned, false, "retract commits whose clients have deleted their files");
DEFINE_bool(write_delete_files, false, "let merges write delete files into the data path");
DEFINE_bool(forbid_new_files, false, "keep merges and restores from adding files to the data path");
DEFINE_string(maintain, "false", "fold files, expire snapshots and delete files");
DEFINE_uint32(workers, varve::WorkerLimits().folds, "folds at a time");
DEFINE_uint32(worker_memory_mb, varve::WorkerLimits().memory_bytes >> 20, "memory of each worker");
DEFINE_string(worker_scratch, "", "folder for the workers' files");
DEFINE_uint32(worker_scratch_mb, varve::WorkerLimits().scratch_bytes >> 20, "space of each worker");
DEFINE_string(guard, "refuse", "what to do about commits that would damage a lake");
DEFINE_uint64(max_connections, varve::ServerOptions().max_connections, "clients at a time");
DEFINE_uint64(max_message_mb, varve::ServerOptions().max_message >> 20, "longest statement");
DEFINE_uint64(message_memory_mb, 0, "memory for the statements of all clients");
DEFINE_uint64(spill_after_mb, 0, "memory for all large changes, beyond which they spill to disk");
DEFINE_uint64(transaction_memory_mb, 0, "memory for the changes of one transaction");
DEFINE_string(statement_timeout, "", "longest time a statement may take");
DEFINE_string(idle_transaction_timeout, "", "longest time a transaction may stand idle");
DEFINE_string(login_timeout, "30s", "time a client has to log in");
DEFINE_string(drain, "30s", "time for what runs when the server is asked to end");
DEFINE_string(tls_certificate, "", "PEM file of the server's certificate");
DEFINE_string(tls_key, "", "PEM file of its private key");
DEFINE_bool(trust_this_machine, false, "ask clients of this machine for no password");
DEFINE_string(default_role, "writer", "role of users that were created without one");
DEFINE_bool(metrics_auth, false, "require a login for /metrics");
DEFINE_string(log_level, "info", "what is logged");
DEFINE_uint64(slow_ms, 1'000, "statements that take so long are logged");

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

absl::Status SetUpLog() {
  const spdlog::level::level_enum level = spdlog::level::from_str(FLAGS_log_level);
  if (level == spdlog::level::off && FLAGS_log_level != "off") {
    return UsageError(StrCat("--log-level=", FLAGS_log_level,
                             ": expected trace, debug, info, warn, error or off"));
  }
  spdlog::set_level(level);
  spdlog::set_pattern("%Y-%m-%d %H:%M:%S.%e %l: %v");
  return absl::OkStatus();
}

absl::StatusOr<absl::Duration> DurationOf(std::string_view flag, const std::string& value) {
  return value.empty() ? absl::ZeroDuration() : ParseDurationFlag(flag, value);
}

absl::StatusOr<ServerOptions> ChosenServerOptions() {
  ServerOptions options{.listen = FLAGS_listen,
                        .max_connections = FLAGS_max_connections,
                        .max_message = FLAGS_max_message_mb << 20,
                        .message_memory = FLAGS_message_memory_mb != 0
                                              ? FLAGS_message_memory_mb << 20
                                              : std::min<uint64_t>(ServerOptions().message_memory,
                                                                   sql::AvailableMemory() / 4),
                        .slow_statement = absl::Milliseconds(FLAGS_slow_ms),
                        .certificate = FLAGS_tls_certificate,
                        .private_key = FLAGS_tls_key};
  for (const auto& [flag, address] :
       {std::pair("--https", FLAGS_https), {"--iceberg-https", FLAGS_iceberg_https}}) {
    if (address.empty()) continue;
    if (FLAGS_tls_certificate.empty()) {
      return UsageError(StrCat(flag, " needs --tls-certificate and --tls-key"));
    }
    VARVE_RETURN_IF_ERROR(AsUsageError(ParseListenAddress(address).status()));
  }
  VARVE_ASSIGN_OR_RETURN(options.limits.login, DurationOf("login-timeout", FLAGS_login_timeout));
  VARVE_ASSIGN_OR_RETURN(options.limits.timeouts.statement,
                         DurationOf("statement-timeout", FLAGS_statement_timeout));
  VARVE_ASSIGN_OR_RETURN(options.limits.timeouts.idle_in_transaction,
                         DurationOf("idle-transaction-timeout", FLAGS_idle_transaction_timeout));
  return options;
}

// nullopt: commits are acknowledged when the store has them.
absl::StatusOr<std::optional<absl::Duration>> ChosenCommitLag() {
  constexpr absl::Duration kDefault = absl::Minutes(1);
  if (FLAGS_commit != "shared" && FLAGS_commit != "local") {
    return UsageError(StrCat("--commit=", FLAGS_commit, ": expected shared or local",
                             DidYouMean(FLAGS_commit, {"shared", "local"})));
  }
  if (FLAGS_commit == "shared") {
    return FLAGS_commit_lag.empty()
               ? absl::StatusOr<std::optional<absl::Duration>>(std::nullopt)
               : UsageError(
                     "--commit-lag needs --commit=local: else no commit is ahead of the store");
  }
  if (FLAGS_store.empty()) {
    return UsageError("--commit=local needs --store=URL, where the log is");
  }
  return FLAGS_commit_lag.empty() ? kDefault : ParseDurationFlag("commit-lag", FLAGS_commit_lag);
}

// Where other machines reach a server that listens at this address.
std::string AdvertisedAddress(const std::string& listen) {
  const size_t colon = std::min(listen.rfind(':'), listen.size());
  const std::string host = listen.substr(0, colon);
  if (!host.empty() && host != "*" && host != "0.0.0.0" && host != "[::]") return listen;
  std::array<char, 256> name{};
  ::gethostname(name.data(), name.size() - 1);
  return StrCat(name.data(), listen.substr(colon));
}

absl::StatusOr<LakeServiceOptions> ChosenLakes() {
  LakeServiceOptions options{.lakes = FLAGS_lakes, .trusts_this_machine = FLAGS_trust_this_machine};
  options.default_role = ParseRole(FLAGS_default_role);
  if (FLAGS_default_role != "none" && options.default_role.value_or(Role::kAdmin) > Role::kWriter) {
    return UsageError(
        StrCat("--default-role=", FLAGS_default_role, ": expected none, reader or writer"));
  }
  if (options.lakes.empty()) {
    VARVE_ASSIGN_OR_RETURN(options.catalog, CatalogPath());
  }
  if (IsStoreUrl(options.catalog)) {
    return UsageError(
        StrCat("a server has a copy of its own: varve serve --catalog=DIRECTORY --store=",
               options.catalog));
  }
  const std::optional<GuardMode> guard = ParseGuardMode(FLAGS_guard);
  if (!guard.has_value()) {
    return UsageError(StrCat("--guard=", FLAGS_guard, ": expected refuse, correct, log or off"));
  }
  options.guard = *guard;
  options.store = FLAGS_store;
  options.follows = FLAGS_follow;
  options.retracts_abandoned = FLAGS_retract_abandoned;
  options.may_write_files = FLAGS_write_delete_files;
  options.worker_program = kThisProgram;
  options.deletes_orphans = FLAGS_maintain == "orphans";
  options.maintains = options.deletes_orphans || FLAGS_maintain == "true";
  if (!options.maintains && FLAGS_maintain != "false") {
    return UsageError(StrCat("--maintain=", FLAGS_maintain, ": expected no value, or orphans"));
  }
  if (FLAGS_forbid_new_files && (options.maintains || options.may_write_files)) {
    return UsageError("--forbid-new-files excludes --maintain and --write-delete-files");
  }
  options.forbids_new_files = FLAGS_forbid_new_files;
  options.leaves_log = FLAGS_new_log;
  options.address = AdvertisedAddress(FLAGS_listen);
  options.run_command = StartCommandProcess;
  options.columnar_cache_bytes = FLAGS_columnar_cache_mb << 20;
  if (options.store.empty() && (FLAGS_follow || !FLAGS_take_over_after.empty())) {
    return UsageError("--follow and --take-over-after need --store=URL, where the log is");
  }
  if (!FLAGS_keep_log.empty()) {
    if (options.store.empty()) return UsageError("--keep-log needs --store=URL, where the log is");
    VARVE_ASSIGN_OR_RETURN(options.log_retention, ParseDurationFlag("keep-log", FLAGS_keep_log));
  }
  VARVE_ASSIGN_OR_RETURN(options.commit_lag, ChosenCommitLag());
  if (!FLAGS_take_over_after.empty()) {
    VARVE_ASSIGN_OR_RETURN(options.takes_over_after,
                           ParseDurationFlag("take-over-after", FLAGS_take_over_after));
  }
  VARVE_ASSIGN_OR_RETURN(options.catalog_options.sync, ChosenSyncMode());
  if (!FLAGS_keep_last.empty()) {
    options.retention.keep_last = ParseNumber<uint64_t>(FLAGS_keep_last);
    if (options.retention.keep_last.value_or(0) == 0) {
      return UsageError(
          StrCat("--keep-last=", FLAGS_keep_last, ": expected a number of snapshots"));
    }
  }
  if (!FLAGS_older_than.empty()) {
    VARVE_ASSIGN_OR_RETURN(options.retention.older_than,
                           ParseDurationFlag("older-than", FLAGS_older_than));
  }
  if (options.retention.keep_last.has_value() && options.retention.older_than.has_value()) {
    return UsageError("--keep-last and --older-than exclude each other; give one of them");
  }
  return options;
}

void ReloadCertificate(TlsCertificate* certificate) {
  if (certificate == nullptr) {
    LogInfo("SIGHUP: there is no TLS certificate to reload");
  } else if (const absl::Status reloaded = certificate->Reload(); reloaded.ok()) {
    LogInfo("reloaded the TLS certificate");
  } else {
    LogWarning(StrCat("keeping the previous TLS certificate: ", MessageOf(reloaded)));
  }
}

// nullopt: there is no Iceberg catalog.
absl::StatusOr<std::optional<iceberg::ServeOptions>> ChosenIceberg() {
  if (FLAGS_iceberg.empty() && FLAGS_iceberg_https.empty()) {
    if (FLAGS_iceberg_lease.empty()) return std::nullopt;
    return UsageError("--iceberg-lease needs --iceberg or --iceberg-https");
  }
  iceberg::ServeOptions options = {.worker_program = std::string(kThisProgram)};
  if (FLAGS_iceberg_lease.empty()) return options;
  VARVE_ASSIGN_OR_RETURN(options.lease, ParseDurationFlag("iceberg-lease", FLAGS_iceberg_lease));
  if (options.lease < absl::Seconds(1) || options.lease > absl::Hours(48)) {
    return UsageError(StrCat("--iceberg-lease=", FLAGS_iceberg_lease, ": expected 1s to 2d"));
  }
  return options;
}

// What stays the same when the catalogs are opened again.
struct Serving {
  LakeServiceOptions lakes;
  ServerOptions server;
  SiteAddresses page = {"the page", {"--http", FLAGS_http}, {"--https", FLAGS_https}};
  SiteAddresses rest_catalog = {"the Iceberg catalog",
                                {"--iceberg", FLAGS_iceberg},
                                {"--iceberg-https", FLAGS_iceberg_https}};
  std::optional<iceberg::ServeOptions> iceberg;
  absl::Duration drain;
  bool has_served = false;
};

// Serves until a signal comes. false: the catalogs have to be opened again.
absl::StatusOr<bool> Serve(Serving* serving, const Signals& signals) {
  LakeServiceOptions& lakes = serving->lakes;
  PeriodicTask closing_deadline;  // outlives the service
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<LakeService> service, LakeService::Open(lakes));
  absl::StatusOr<std::unique_ptr<Server>> started = Server::Start(service.get(), serving->server);
  VARVE_RETURN_IF_ERROR(AsUsageError(AsRefusal(started.status())));
  std::unique_ptr<Server> server = *std::move(started);
  serving->server.listen = server->address();  // with the port that the system has chosen
  if (lakes.store.empty()) {
    for (const auto& [name, catalog] : service->OpenCatalogs()) {
      WarnOfLeavingLog(*catalog);
    }
  } else if (service->shared()->is_standby()) {
    LogInfo(StrCat("following ", lakes.store));
  }
  const LakeSite site(service.get(), {.authenticates_metrics = FLAGS_metrics_auth});
  const auto answer = [&](const HttpRequest& request) { return site.Answer(request); };
  const auto page = StartListeners(&serving->page, server->certificate(), answer);
  VARVE_RETURN_IF_ERROR(AsUsageError(page.status()));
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
    if (request == Signals::Request::kReload) ReloadCertificate(server->certificate());
    if (const std::optional<std::string> reason = service->reason_to_reopen()) {
      LogWarning(StrCat("opening the catalog again: ", *reason));
      // Whoever writes now is not to be passed over.
      lakes.follows = !lakes.store.empty() && !service->shared()->of_public().is_last_writer();
      server->Drain(serving->drain);
      return false;
    }
  }
  LogInfo(StrCat("ending: ", server->connections(), " clients have ",
                 absl::FormatDuration(serving->drain), " to finish"));
  signals.Release();
  server->Drain(serving->drain);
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

absl::StatusOr<ExitCode> RunServe(const std::vector<std::string>& /*arguments*/) {
  VARVE_RETURN_IF_ERROR(sql::ReserveThreadStacks());
  VARVE_RETURN_IF_ERROR(SetUpLog());
  Serving serving;
  VARVE_ASSIGN_OR_RETURN(serving.server, ChosenServerOptions());
  VARVE_ASSIGN_OR_RETURN(serving.lakes, ChosenLakes());
  VARVE_ASSIGN_OR_RETURN(serving.drain, DurationOf("drain", FLAGS_drain));
  VARVE_ASSIGN_OR_RETURN(serving.iceberg, ChosenIceberg());
  VARVE_RETURN_IF_ERROR(SetWorkerLimits({.memory_bytes = int64_t{FLAGS_worker_memory_mb} << 20,
                                         .scratch = FLAGS_worker_scratch,
                                         .scratch_bytes = int64_t{FLAGS_worker_scratch_mb} << 20,
                                         .folds = FLAGS_workers}));
  RemoveAbandonedJobFolders(serving.lakes.catalog, serving.lakes.lakes);
  const Signals signals;
  AllowManyFiles();
  std::signal(SIGXFSZ, SIG_IGN);  // a file size limit is a failed write like any other
  sql::GeneralEngine::LimitMemory(FLAGS_query_memory_mb << 20);
  sql::SetTransactionMemoryLimit(FLAGS_transaction_memory_mb << 20);
  ConfigureSpilling(
      {.directory = serving.lakes.lakes.empty() ? serving.lakes.catalog : serving.lakes.lakes,
       .budget_bytes =
           FLAGS_spill_after_mb != 0 ? FLAGS_spill_after_mb << 20 : sql::AvailableMemory() / 8});
  // Loaded before the first client waits for it.
  if (const auto engine = sql::GeneralEngine::Get(); !engine.ok()) {
    LogWarning(StrCat("DuckDB cannot attach this lake: ", MessageOf(engine.status())));
  }
  while (true) {
    absl::StatusOr<bool> has_ended;
    try {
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
          "  ATTACH 'ducklake:postgres:host=127.0.0.1 port=5477 dbname=lake' AS lake\n"
          "    (DATA_PATH '/var/tmp/lake-data/');\n"
          "For a lake you want to keep, use a permanent absolute path or a bucket URL.\n"
          "A missing catalog is created. With --lakes, the database name selects the lake. Until\n"
          "a user exists ('varve user'), only local clients are served, without authentication.\n"
          "The server prints 'ready:' once it accepts connections, flushes and compacts in the\n"
          "background, shuts down gracefully on SIGTERM, and reloads its certificate on SIGHUP.",
      .flags =
          {kCatalogFlag,
           {"lakes", "DIR", "serve every lake in this folder, instead of --catalog"},
           {"store", "URL", "replicate the commit log to an s3://, az:// or file: URL"},
           {"follow", "", "start as a follower (read replica)"},
           {"new_log", "", "move a replicated lake to this empty store"},
           {"take_over_after", "DURATION",
            "take over when the writer stops, or is overdue by DURATION; default: never"},
           {"keep_log", "DURATION", "how far back point-in-time recovery reaches; default: 7d"},
           {"columnar_cache_mb", "N",
            "cache for columnar files in the store; 0: download all; default: 1024"},
           {"commit", "shared|local",
            "synchronous (shared, the default) or asynchronous (local) replication"},
           {"commit_lag", "DURATION", "with --commit=local: maximum replication lag; default: 1m"},
           {"retract_abandoned", "",
            "retract commits whose clients lost the answer and deleted their files"},
           {"maintain", "",
            "fold small files, expire snapshots, delete old files; =orphans: those too"},
           {"write_delete_files", "",
            "write into the data path also to date clients' deletes, and to split files"},
           {"forbid_new_files", "", "keep merges and restores from adding files to the data path"},
           {"workers", "N", "folds that run at a time; default: 1"},
           {"worker_memory_mb", "N", "memory of each worker process; default: 1024"},
           {"worker_scratch", "DIR", "folder for the workers' files; default: the catalog's"},
           {"worker_scratch_mb", "N", "space of each fold there; default: 8192"},
           {"listen", "HOST:PORT", "address for clients; default: 127.0.0.1:5477"},
           {"http", "HOST:PORT", "address for the web interface, HTTP API and metrics"},
           {"https", "HOST:PORT", "the same with TLS, also for other machines"},
           {"iceberg", "HOST:PORT",
            "address for the Iceberg REST catalog; it writes into data paths"},
           {"iceberg_https", "HOST:PORT", "the same with TLS, also for other machines"},
           {"iceberg_lease", "DURATION",
            "how long a loaded Iceberg table stays readable; default: 1h"},
           kSyncFlag,
           {"guard", "refuse|correct|log|off", "commits that would damage a lake; default: refuse"},
           {"keep_last", "N", "expire all but the newest N snapshots, every hour"},
           {"older_than", "DURATION",
            "expire snapshots replaced longer ago than this (30d), every hour"},
           {"trust_this_machine", "", "skip authentication for local clients"},
           {"default_role", "ROLE", "for users without a role: none, reader, writer"},
           {"metrics_auth", "", "require a login for /metrics"},
           {"tls_certificate", "FILE", "enable TLS and require it for remote clients"},
           {"tls_key", "FILE", "the private key of the certificate"},
           {"max_connections", "N", "connection limit; default: 1000"},
           {"max_message_mb", "N", "statement size limit; default: 256"},
           {"message_memory_mb", "N", "total memory for large statements; default: up to 1024"},
           {"query_memory_mb", "N", "query memory; default: a quarter of available memory"},
           {"spill_after_mb", "N", "large changes spill beyond it; default: an eighth of memory"},
           {"transaction_memory_mb", "N", "for one transaction's changes; default: half of memory"},
           {"statement_timeout", "DURATION", "cancel statements that run longer"},
           {"idle_transaction_timeout", "DURATION",
            "close connections that are idle in a transaction for longer"},
           {"login_timeout", "DURATION", "authentication timeout; default: 30s"},
           {"drain", "DURATION", "grace period for clients at shutdown; default: 30s"},
           {"log_level", "LEVEL", "trace, debug, info, warn, error, off; default: info"},
           {"slow_ms", "N", "log statements that take N ms or more; 0: none; default: 1000"}},
      .run = RunServe};
}

}  // namespace varve
