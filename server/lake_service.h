// Lakes behind a server: one, under the name "lake" and its aliases, or every one in a folder under
// its own. LAKE@REF names a branch or tag.
//
// Thread-safety: any thread. Ownership: owns the catalogs; a session keeps its own open.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "admin/call.h"
#include "base/periodic_task.h"
#include "lake/guard/guard_mode.h"
#include "replication/log_retention.h"
#include "replication/shared_catalog_set.h"
#include "server/abandonment_watch.h"
#include "server/failsafe.h"
#include "server/health_monitor.h"
#include "server/jobs.h"
#include "server/lake_pool.h"
#include "server/service.h"
#include "server/shared_lakes.h"
#include "server/snapshot_news.h"
#include "server/tier_keeper.h"
#include "sql/transaction/database.h"

namespace varve {

struct LakeServiceOptions {
  // The directory of one catalog, or a folder of them. Exactly one of the two is given. What is
  // missing or empty becomes a blank catalog, in which a client can create its lake.
  std::string catalog;
  std::string lakes;
  CatalogOptions catalog_options = {.memrowset_budget_bytes = 0};  // TierKeeper flushes
  // The object store with the log of the catalog, or those of the lakes; empty: none.
  std::string store;
  bool follows = false;     // begins as a follower, not as the writer
  bool leaves_log = false;  // see SharedCatalogOptions
  absl::Duration takes_over_after = absl::InfiniteDuration();
  std::optional<absl::Duration> commit_lag;  // as SharedCatalogOptions has it
  std::string address;                       // where clients reach this server
  uint64_t columnar_cache_bytes = SharedCatalogOptions().columnar_cache_bytes;
  // Clients on this machine need no password, also where there are users.
  bool trusts_this_machine = false;
  RetentionFlags retention;
  bool retracts_abandoned = false;  // see abandonment_watch.h
  // Runs commands of the program that clients ask for; null: none are run.
  RunProgramCommand run_command;
  // What a user that was created without a role has; nullopt: nothing.
  std::optional<Role> default_role = Role::kWriter;
  GuardMode guard = GuardMode::kOff;
  bool writes_delete_files = true;  // as in sql::SessionOptions
  bool forbids_new_files = false;   // merges, restores and cuts otherwise add some
  // The path of varve, for Parquet work. Without it, all lakes are catalog-only
  // (lake/files/storage_access.h). `maintains` requires it.
  std::string worker_program;
  std::set<std::string, std::less<>> catalog_only_lakes = {};
  // Further database names of `catalog`.
  std::set<std::string, std::less<>> database_aliases = {};
  bool detaches = false;  // without a store, it serves a catalog that has followed a log
  bool maintains = false;
  bool deletes_orphans = false;
  absl::Duration log_retention = kDefaultLogRetention;  // for point-in-time recovery
  // Of `lakes`: after so long without a client, one is closed.
  absl::Duration close_after = absl::Minutes(1);
  bool creates_on_login = false;
  uint64_t memrowset_bytes = uint64_t{256} << 20;  // of all lakes together
  std::vector<Job> more_jobs = {};
};

// Where the users of a folder of lakes are kept: a catalog of its own, which is no lake.
std::string UsersCatalogOf(const std::string& lakes);

class LakeService : public Service {
 public:
  // Errors: those of Catalog::Open.
  static absl::StatusOr<std::unique_ptr<LakeService>> Open(const LakeServiceOptions& options);
  ~LakeService() override;

  // The lakes there are, by name; a single one is called "lake".
  std::vector<std::string> Lakes() const;
  // A lake, and what a client may do with it.
  struct Admission {
    std::shared_ptr<sql::Database> database;
    Role role = Role::kReader;  // to show; `caller` decides
    admin::Caller caller;
  };
  // Opens the lake if need be, or makes it, unless the client only reads. Errors are told to it.
  absl::StatusOr<Admission> Admit(const LoginRequest& request);
  // Without a ref, and whatever a client of --catalog calls it.
  std::string LakeOf(const LoginRequest& request) const;
  // The worker for the lake's files; empty if the lake is catalog-only.
  std::string WorkerProgramOf(std::string_view lake) const;
  // Where users are looked up.
  std::shared_ptr<Catalog> UsersCatalog() const;
  // Who the client is, with the roles that it has now.
  absl::StatusOr<admin::Caller> CallerOf(const LoginRequest& request) const;
  // Whether two database names mean the same lake, or refs of it.
  bool IsSameLake(std::string_view a, std::string_view b) const;
  // For the client's administrative operations, which sql::RunOperation runs.
  absl::StatusOr<admin::Context> ContextOf(const LoginRequest& request) const;
  // The catalogs that are open, by the names of their lakes; with a filter, those that it accepts.
  using LakeFilter = std::function<bool(const std::string& lake, std::string_view schema)>;
  std::vector<std::pair<std::string, std::shared_ptr<Catalog>>> OpenCatalogs(
      const LakeFilter& filter = nullptr) const;

  // Of all lakes that have been open since the start.
  std::vector<CatalogMetrics> Metrics(const LakeFilter& filter = nullptr) const;
  struct LakeState {
    bool is_open = false;
    SnapshotId last_snapshot = 0;  // of public
  };
  std::map<std::string, LakeState> LakeStates() const;
  void SetCreatesOnLogin(bool creates) { creates_on_login_ = creates; }

  // The set that has the users, and whose role is the server's. nullptr: there is no store.
  const SharedCatalogSet* shared() const { return shared_.get(); }
  // The other sets that are open, of a folder of lakes.
  SharedCatalogSet::Sets SharedBeside() const;
  // Of all logs. Require: there is a store.
  SharedCatalog::Status log_status() const;
  ObjectCache::Counters columnar_cache() const;
  // Whether a catalog cannot follow its log or be written before the service is opened again.
  bool has_to_reopen() const { return reason_to_reopen().has_value(); }
  std::optional<std::string> reason_to_reopen() const;
  // Stops replicating, and lets a standby take over at once. Requires: no client is served any
  // more.
  void Resign();
  // With --lakes, the users' catalog counts as a lake named admin::kUsersFolder.
  ServerHealth health() const { return monitor_->health(); }
  // Of the lake that a connection is to.
  std::vector<HealthCheck> FindingsFor(const LoginRequest& request) const;

  // --- CREATE DATABASE and DROP DATABASE (lake_statements.cc); the caller checks the rights ---
  // 0A000 with a single catalog.
  absl::Status CheckServesFolder(std::string_view statement) const;
  // The lakes that have names of their own, so none with a single catalog.
  std::vector<std::string> NamedLakes() const;
  // Errors: 42602, 42P04.
  absl::Status CreateLake(const std::string& name);
  // Removes its catalogs. Calls `evict` while logins to it wait, and then gives its sessions a few
  // seconds to end. Errors: 3D000, 55000, 55006, and those of `evict`.
  absl::Status DropLake(const std::string& name, absl::FunctionRef<absl::Status()> evict);

  // Who is connected, to whichever lake.
  std::vector<sql::SystemSession> Sessions() const;
  void Signal(int32_t process, sql::BackendSignal signal) const;

  bool has_users() const override;
  bool is_follower() const override;
  std::optional<Directory> directory() const override;
  absl::StatusOr<std::optional<ScramVerifier>> VerifierFor(const LoginRequest& request,
                                                           bool is_local) override;
  absl::StatusOr<std::unique_ptr<sql::Session>> OpenSession(const LoginRequest& request,
                                                            sql::SessionEvents events) override;
  void Identify(LoginRequest* request) const override;
  void NoteFailure(const LoginRequest& request, const absl::Status& error) override;
  std::unique_ptr<SnapshotSubscription> SubscribeToSnapshots(
      const LoginRequest& request, const std::string& search_path) override;
  bool MayReceive(const LoginRequest& request, const Notification& notification) const override;
  absl::StatusOr<std::unique_ptr<sql::RunningStatement>> StartCommand(
      const LoginRequest& request, ProgramCommand command) override;
  void Attach(Offers offers) override;
  void Detach() override;

 private:
  explicit LakeService(const LakeServiceOptions& options)
      : options_(options), creates_on_login_(options.creates_on_login) {}

  // The lake of this name, which is opened if need be; `makes`: or made.
  absl::StatusOr<std::shared_ptr<sql::Database>> FindDatabase(const std::string& name, bool makes);
  absl::StatusOr<std::shared_ptr<sql::Database>> OpenDatabase(const std::string& path);
  absl::Status OpenStore();
  void StartHealthMonitor();
  // Of the set that has the users, and of these. Requires: there is a store.
  SharedCatalog::Status ReplicationStatus(const SharedCatalogSet::Sets& lakes) const;
  // By the names of their lakes.
  std::map<std::string, std::shared_ptr<sql::Database>> OpenDatabases() const;
  LakePool::State PoolState() const;
  void OpenPool();
  // By what this server knows.
  absl::StatusOr<Admission> AdmitNow(const LoginRequest& request);
  // Of a follower: applies the log entries that a login depends on.
  absl::Status CatchUpFor(const LoginRequest& request);
  // Watches the newest catalog of each open lake.
  void TakeInOpenLakes();
  void EndSessionsOf(const std::string& lake) const;
  // FindDatabase for a login. Tools connect to `postgres` or `template1` to work on other
  // databases; if that makes the lake, it is removed when the last of them leaves it blank.
  absl::StatusOr<std::shared_ptr<sql::Database>> VisitDatabase(const std::string& name, bool makes);
  bool IsMaintenanceDatabase(std::string_view name) const;
  absl::Status SweepProvisionalLakes();
  // Requires: mutex_ is held.
  void TakeIn(sql::Database* database, std::string_view name);

  const LakeServiceOptions options_;
  std::atomic<bool> creates_on_login_;
  Failsafe failsafe_;  // outlives the sets, which ask it; runs while the service is attached
  std::unique_ptr<LakeSource> source_;   // with a folder
  SharedLakes* shared_lakes_ = nullptr;  // the same, with a store
  std::unique_ptr<LakePool> pool_;       // of the source
  std::shared_ptr<SharedCatalogSet> shared_;
  std::shared_ptr<sql::Database> only_;   // of options_.catalog
  std::shared_ptr<sql::Database> users_;  // that one, or one of their own
  std::mutex creation_mutex_;  // of `provisional_`, and of creating a lake; taken before `mutex_`
  std::set<std::string> provisional_;  // the lakes that VisitDatabase has made
  std::once_flag sweeper_started_;
  PeriodicTask sweeper_;
  mutable std::mutex mutex_;  // of what follows; taken before the pool's
  Offers offers_;
  std::unique_ptr<SnapshotNews> news_;
  std::unique_ptr<TierKeeper> tiers_;
  AbandonmentWatch abandonments_;  // of the jobs
  std::unique_ptr<JobRunner> jobs_;
  std::unique_ptr<HealthMonitor> monitor_;  // set by Open; last, because it reads the others
};

}  // namespace varve
