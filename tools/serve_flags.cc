#include "tools/serve_flags.h"

#include <gflags/gflags.h>
#include <unistd.h>

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_split.h"
#include "base/spawn.h"
#include "base/status.h"
#include "base/strings.h"
#include "objects/object_store.h"
#include "relations/relation_directory.h"
#include "server/listen_address.h"
#include "sql/limits/machine_resources.h"
#include "tools/command_process.h"
#include "tools/flags.h"
#include "tools/serve_data_path.h"
#include "web/iceberg/rest_catalog.h"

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
DEFINE_bool(detach, false, "serve the local copy of a replicated lake without its store");
DEFINE_string(catalog_only, "false", "lakes whose storage the server does not use");
DEFINE_string(database_aliases, "", "further database names of the catalog");
DEFINE_bool(retract_abandoned, true, "retract commits whose clients have deleted their files");
DEFINE_bool(write_delete_files, true, "rewrite the delete files that DuckDB 1.5 misdates");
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
DEFINE_string(advertise, "", "where other servers and commands are told to find this one");
DEFINE_string(close_after, "1m", "time without clients after which a lake is closed");
DEFINE_bool(create_on_login, false, "a login makes a missing lake");
DEFINE_uint32(lake_memory_mb, 1024, "caches and write buffers of all lakes");
DEFINE_string(config, "", "TOML file with these flags");
DEFINE_string(log_format, "text", "how lines are logged");
DEFINE_string(log_level, "info", "what is logged");
DEFINE_uint64(slow_ms, 1'000, "statements that take so long are logged");

namespace varve {
namespace {

absl::StatusOr<absl::Duration> DurationOf(std::string_view flag, const std::string& value) {
  return value.empty() ? absl::ZeroDuration() : ParseDurationFlag(flag, value);
}

absl::StatusOr<ServerOptions> ChosenServerOptions() {
  if (FLAGS_max_connections == 0) return UsageError("--max-connections=0 would admit no client");
  if (FLAGS_max_message_mb == 0) return UsageError("--max-message-mb=0 would admit no statement");
  for (const auto& [flag, size] : {std::pair("--max-message-mb", FLAGS_max_message_mb),
                                   {"--message-memory-mb", FLAGS_message_memory_mb},
                                   {"--columnar-cache-mb", FLAGS_columnar_cache_mb}}) {
    if (size > (UINT64_MAX >> 20)) return UsageError(StrCat(flag, "=", size, " is too large"));
  }
  ServerOptions options{.listen = FLAGS_listen,
                        .max_connections = FLAGS_max_connections,
                        .max_message = FLAGS_max_message_mb << 20,
                        .message_memory = FLAGS_message_memory_mb != 0
                                              ? FLAGS_message_memory_mb << 20
                                              : std::min<uint64_t>(ServerOptions().message_memory,
                                                                   sql::AvailableMemory() / 4),
                        .certificate = FLAGS_tls_certificate,
                        .private_key = FLAGS_tls_key};
  for (const auto& [flag, address] :
       {std::pair("--https", FLAGS_https), {"--iceberg-https", FLAGS_iceberg_https}}) {
    if (address.empty()) continue;
    if (FLAGS_tls_certificate.empty()) {
      return UsageError(StrCat(flag, " needs --tls-certificate and --tls-key"));
    }
  }
  const bool has_port = FLAGS_listen != kNoListenAddress;
  if (!has_port && !FLAGS_store.empty()) return UsageError("--store needs an address in --listen");
  std::set<std::string> addresses;
  for (const std::string& address : {has_port ? FLAGS_listen : "", FLAGS_http, FLAGS_https,
                                     FLAGS_iceberg, FLAGS_iceberg_https}) {
    if (address.empty()) continue;
    VARVE_RETURN_IF_ERROR(AsUsageError(ParseListenAddress(address).status()));
    if (!addresses.insert(address).second && !address.ends_with(":0"))
      return UsageError(StrCat("two services cannot both listen on ", address));
  }
  if (!options.certificate.empty() || !options.private_key.empty()) {
    auto loaded = TlsCertificate::Load(options.certificate, options.private_key);
    VARVE_RETURN_IF_ERROR(AsUsageError(loaded.status()));
    options.tls = *std::move(loaded);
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

bool IsWildcardHost(std::string_view host) {
  return host.empty() || host == "*" || host == "0.0.0.0" || host == "[::]" || host == "::";
}

// Where other machines reach a server that listens at this address.
std::string AdvertisedAddress(const std::string& listen) {
  const size_t colon = std::min(listen.rfind(':'), listen.size());
  if (!IsWildcardHost(listen.substr(0, colon))) return listen;
  std::array<char, 256> name{};
  ::gethostname(name.data(), name.size() - 1);
  return StrCat(name.data(), listen.substr(colon));
}

std::set<std::string, std::less<>> NamesIn(const std::string& list) {
  const std::vector<std::string> names = absl::StrSplit(list, ',', absl::SkipEmpty());
  return {names.begin(), names.end()};
}

absl::Status CheckLakeNames(std::string_view flag,
                            const std::set<std::string, std::less<>>& names) {
  const auto wrong = std::ranges::find_if_not(names, admin::IsLakeName);
  if (wrong == names.end()) return absl::OkStatus();
  return UsageError(
      StrCat("--", flag, ": '", *wrong, "' is no name of letters, digits, '_', '-' and '.'"));
}

absl::Status ChooseUseOfStorage(LakeServiceOptions* options) {
  const bool is_catalog_only = FLAGS_catalog_only == "true";
  if (!is_catalog_only) options->worker_program = kThisProgram;
  if (!is_catalog_only && FLAGS_catalog_only != "false") {
    if (options->lakes.empty()) return UsageError("--catalog-only takes names only with --lakes");
    options->catalog_only_lakes = NamesIn(FLAGS_catalog_only);
    VARVE_RETURN_IF_ERROR(CheckLakeNames("catalog-only", options->catalog_only_lakes));
  }
  options->retracts_abandoned = FLAGS_retract_abandoned;
  options->forbids_new_files = FLAGS_forbid_new_files;
  options->writes_delete_files = FLAGS_write_delete_files && !FLAGS_forbid_new_files;
  options->deletes_orphans = FLAGS_maintain == "orphans";
  options->maintains = options->deletes_orphans || FLAGS_maintain == "true";
  if (!options->maintains && FLAGS_maintain != "false") {
    return UsageError(StrCat("--maintain=", FLAGS_maintain, ": expected no value, or orphans"));
  }
  const auto is_asked_for = [](const char* flag) {
    const gflags::CommandLineFlagInfo info = gflags::GetCommandLineFlagInfoOrDie(flag);
    return !info.is_default && info.current_value == "true";
  };
  const bool writes = options->maintains || is_asked_for("write_delete_files");
  if (FLAGS_forbid_new_files && writes) {
    return UsageError("--forbid-new-files excludes --maintain and --write-delete-files");
  }
  if (is_catalog_only && (writes || is_asked_for("retract_abandoned") || !FLAGS_iceberg.empty() ||
                          !FLAGS_iceberg_https.empty())) {
    return UsageError(
        "--catalog-only excludes what needs the lakes' files: --maintain, --write-delete-files, "
        "--retract-abandoned and the Iceberg catalog");
  }
  return absl::OkStatus();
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
  if (!FLAGS_store.empty() && !IsStoreUrl(FLAGS_store)) {
    return AsUsageError(OpenObjectStore(FLAGS_store).status());
  }
  options.store = FLAGS_store;
  options.follows = FLAGS_follow;
  VARVE_RETURN_IF_ERROR(ChooseUseOfStorage(&options));
  options.database_aliases = NamesIn(FLAGS_database_aliases);
  if (!options.database_aliases.empty() && !options.lakes.empty()) {
    return UsageError("--database-aliases needs --catalog: with --lakes, a name is a lake's own");
  }
  VARVE_RETURN_IF_ERROR(CheckLakeNames("database-aliases", options.database_aliases));
  options.detaches = FLAGS_detach;
  if (options.detaches && !options.store.empty()) return UsageError("--detach excludes --store");
  options.leaves_log = FLAGS_new_log;
  options.address = FLAGS_advertise.empty() ? AdvertisedAddress(FLAGS_listen) : FLAGS_advertise;
  if (const std::optional<HostAndPort> given = SplitAddress(FLAGS_advertise);
      !FLAGS_advertise.empty() && (!given.has_value() || IsWildcardHost(given->host) ||
                                   ParseNumber<uint16_t>(given->port).value_or(0) == 0)) {
    return UsageError(StrCat("--advertise=", FLAGS_advertise, ": expected HOST:PORT, of one host"));
  }
  VARVE_ASSIGN_OR_RETURN(options.close_after, ParseDurationFlag("close-after", FLAGS_close_after));
  options.run_command = StartCommandProcess;
  options.columnar_cache_bytes = FLAGS_columnar_cache_mb << 20;
  if (options.store.empty() && (FLAGS_follow || !FLAGS_take_over_after.empty())) {
    return UsageError("--follow and --take-over-after need --store=URL, where the log is");
  }
  if (options.store.empty() && FLAGS_new_log) {
    return UsageError("--new-log needs --store=URL, where the log is to be");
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

absl::StatusOr<std::string> ChosenServedDataPath() {
  if (FLAGS_data_path.empty()) return "";
  if (!FLAGS_lakes.empty()) {
    return UsageError(
        "--data-path is the folder of one lake, so it needs --catalog. With --lakes, create each "
        "lake by ATTACH … (DATA_PATH '…')");
  }
  return ResolveDataPath(FLAGS_data_path);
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

absl::StatusOr<LiveSettings> ChosenLiveSettings() {
  LiveSettings live{.slow_statement = absl::Milliseconds(FLAGS_slow_ms),
                    .creates_on_login = FLAGS_create_on_login};
  VARVE_ASSIGN_OR_RETURN(live.log, LogSettings::Parse(FLAGS_log_level, FLAGS_log_format));
  VARVE_ASSIGN_OR_RETURN(live.drain, DurationOf("drain", FLAGS_drain));
  return live;
}

}  // namespace

absl::StatusOr<ServeSettings> ChosenServeSettings() {
  constexpr uint32_t kLeastLakeMemoryMb = 64;
  if (FLAGS_lake_memory_mb < kLeastLakeMemoryMb) {
    return UsageError(StrCat("--lake-memory-mb=", FLAGS_lake_memory_mb, ": expected at least ",
                             kLeastLakeMemoryMb));
  }
  const uint64_t lake_memory = uint64_t{FLAGS_lake_memory_mb} << 20;
  ServeSettings settings{.page = {"the page", {"--http", FLAGS_http}, {"--https", FLAGS_https}},
                         .authenticates_metrics = FLAGS_metrics_auth,
                         .rest_catalog = {"the Iceberg catalog",
                                          {"--iceberg", FLAGS_iceberg},
                                          {"--iceberg-https", FLAGS_iceberg_https}},
                         .workers = {.memory_bytes = int64_t{FLAGS_worker_memory_mb} << 20,
                                     .scratch = FLAGS_worker_scratch,
                                     .scratch_bytes = int64_t{FLAGS_worker_scratch_mb} << 20,
                                     .folds = FLAGS_workers},
                         .transaction_memory = FLAGS_transaction_memory_mb << 20,
                         .spill_after = FLAGS_spill_after_mb << 20,
                         .block_cache = lake_memory / 4 * 3,
                         .write_buffers = lake_memory / 2};
  VARVE_RETURN_IF_ERROR(AsUsageError(CheckWorkerLimits(settings.workers)));
  VARVE_ASSIGN_OR_RETURN(settings.live, ChosenLiveSettings());
  VARVE_ASSIGN_OR_RETURN(settings.server, ChosenServerOptions());
  VARVE_ASSIGN_OR_RETURN(settings.lakes, ChosenLakes());
  VARVE_ASSIGN_OR_RETURN(settings.data_path, ChosenServedDataPath());
  VARVE_ASSIGN_OR_RETURN(settings.iceberg, ChosenIceberg());
  settings.lakes.memrowset_bytes = lake_memory / 4;
  if (settings.iceberg.has_value())
    settings.lakes.more_jobs.push_back(iceberg::SweepJob(*settings.iceberg));
  return settings;
}

std::vector<CommandFlag> ServeFlags() {
  return {
      {"config", "FILE", "read these flags from a TOML file; those given here take precedence"},
      kCatalogFlag,
      {"data_path", "PATH", "create a missing lake, with its files in this folder or bucket"},
      {"lakes", "DIR", "serve every lake in this folder, instead of --catalog"},
      {"close_after", "DURATION",
       "with --lakes: close a lake that has had no client for so long; default: 1m"},
      {"create_on_login", "", "with --lakes: let a writer's login create a missing lake"},
      {"database_aliases", "NAME,…", "with --catalog: its database names besides lake"},
      {"catalog_only", "", "do not use the lakes' storage; =NAME,…: only for these lakes"},
      {"store", "URL", "replicate the commit log to an s3://, az:// or file: URL"},
      {"follow", "", "start as a follower (read replica)"},
      {"new_log", "", "move a replicated lake to this empty store"},
      {"detach", "", "serve the local copy of a replicated lake without its store, for good"},
      {"take_over_after", "DURATION",
       "take over when the writer stops, or is overdue by DURATION; default: never"},
      {"keep_log", "DURATION", "how far back point-in-time recovery reaches; default: 7d"},
      {"columnar_cache_mb", "N",
       "cache for columnar files in the store; 0: download all; default: 1024"},
      {"commit", "shared|local",
       "synchronous (shared, the default) or asynchronous (local) replication"},
      {"commit_lag", "DURATION", "with --commit=local: maximum replication lag; default: 1m"},
      {"retract_abandoned", "", "retract commits whose clients deleted their files; default: true"},
      {"maintain", "", "fold small files, expire snapshots, delete old files; =orphans: those too"},
      {"write_delete_files", "",
       "rewrite the delete files that DuckDB 1.5 misdates; default: true"},
      {"forbid_new_files", "", "add no Parquet files to the data path, not even in a merge"},
      {"workers", "N", "folds that run at a time; default: 1"},
      {"worker_memory_mb", "N", "memory of each worker process; default: 1024"},
      {"worker_scratch", "DIR", "folder for the workers' files; default: the catalog's"},
      {"worker_scratch_mb", "N", "space of each fold there; default: 8192"},
      {"listen", "HOST:PORT", "address for clients, or none; default: 127.0.0.1:5477"},
      {"advertise", "HOST:PORT", "where other servers reach this one; default: as --listen"},
      {"http", "HOST:PORT", "address for the web interface, HTTP API and metrics"},
      {"https", "HOST:PORT", "the same with TLS, also for other machines"},
      {"iceberg", "HOST:PORT", "address for the Iceberg REST catalog; it writes into data paths"},
      {"iceberg_https", "HOST:PORT", "the same with TLS, also for other machines"},
      {"iceberg_lease", "DURATION", "how long a loaded Iceberg table stays readable; default: 1h"},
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
      {"lake_memory_mb", "N", "caches and write buffers of all lakes; default: 1024"},
      {"query_memory_mb", "N", "query memory; default: a quarter of available memory"},
      {"spill_after_mb", "N", "large changes spill beyond it; default: an eighth of memory"},
      {"transaction_memory_mb", "N", "for one transaction's changes; default: half of memory"},
      {"statement_timeout", "DURATION", "cancel statements that run longer"},
      {"idle_transaction_timeout", "DURATION",
       "close connections that are idle in a transaction for longer"},
      {"login_timeout", "DURATION", "authentication timeout; default: 30s"},
      {"drain", "DURATION", "grace period for clients at shutdown; default: 30s"},
      {"log_level", "LEVEL", "trace, debug, info, warn, error, off; default: info"},
      {"log_format", "text|json", "json has a time zone, the lake and the user; default: text"},
      {"slow_ms", "N", "log statements that take N ms or more; 0: none; default: 1000"}};
}

}  // namespace varve
