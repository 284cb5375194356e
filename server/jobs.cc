#include "server/jobs.h"

#include <algorithm>
#include <cassert>
#include <ctime>
#include <utility>

#include "absl/time/clock.h"
#include "admin/file_keepers.h"
#include "base/log.h"
#include "base/mutex.h"
#include "base/status.h"
#include "base/steady_time.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/commit_listener.h"
#include "catalog/commit_log.h"
#include "catalog/lasting_listener.h"
#include "catalog/lineage.h"
#include "catalog/upkeep/deferred_work.h"
#include "catalog/upkeep/excise.h"
#include "catalog/upkeep/prune_replacements.h"
#include "catalog/upkeep/recovery_period.h"
#include "lake/files/ownership.h"
#include "lake/files/storage_access.h"
#include "lake/lost_ids.h"
#include "maintenance/client/nan_flags.h"
#include "maintenance/fold_runner.h"
#include "maintenance/maintenance.h"
#include "refs/lifecycle.h"
#include "store/small_files.h"
#include "store/store_format.h"

namespace varve {
namespace {

constexpr absl::Duration kOften = absl::Seconds(5);
constexpr absl::Duration kHourly = absl::Hours(1);
constexpr absl::Duration kDaily = absl::Hours(24);
constexpr absl::Duration kLongestFoldRound = absl::Seconds(30);

auto Every(absl::Duration period) {
  return [period](const Catalog& /*catalog*/) { return period; };
}

bool HasSnapshots(const Catalog& catalog) {
  return catalog.LatestState()->last_snapshot > 0;
}

absl::Duration ProcessorTimeOfThread() {
  timespec used{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return absl::DurationFromTimespec(used);
}

// Paces a job that looks at the whole lake: not if nothing has changed, and in at most a twentieth
// of a processor. Only the job's thread uses it.
class SurveyPace {
 public:
  bool Begin(const Catalog& catalog, bool has_work = false) {
    constexpr absl::Duration kBetweenIdleSurveys = absl::Minutes(1);  // inlined rows grow old
    const Csn csn = catalog.LatestState()->csn;
    const absl::Time now = SteadyNow();
    const bool is_idle = !has_work && csn == surveyed_ && now - begun_ < kBetweenIdleSurveys;
    if (now < not_before_ || is_idle) return false;
    surveyed_ = csn;
    begun_ = now;
    used_before_ = ProcessorTimeOfThread();
    return true;
  }
  // Job::idle_period, which is `usual` once it has seen the lake as it is.
  absl::Duration IdlePeriod(const Catalog& catalog, absl::Duration usual) const {
    return catalog.LatestState()->csn == surveyed_ || !HasSnapshots(catalog) ? usual
                                                                             : absl::ZeroDuration();
  }
  void End(absl::Duration working = absl::ZeroDuration()) {
    constexpr int kIdleFactor = 20;
    const absl::Duration used = ProcessorTimeOfThread() - used_before_;  // without timeouts
    not_before_ = SteadyNow() + kIdleFactor * std::min(used, SteadyNow() - begun_ - working);
  }

 private:
  Csn surveyed_ = 0;
  absl::Duration used_before_;
  absl::Time begun_ = absl::InfinitePast();
  absl::Time not_before_ = absl::InfinitePast();
};

// --- Maintenance ---

MaintenanceRequest IdleRequest(const JobOptions& options, const JobRun& run) {
  return {.worker_program = options.worker_program,
          .urgency = FoldPlanner::Urgency::kScheduled,
          .folds = false,
          .expires = false,
          .narrows = false,
          .deletes = false,
          .retention = options.retention,
          .obeys_options = options.maintains,
          .is_cancelled = run.is_cancelled};
}

// The first failure among the events, else Aborted if one is postponed.
absl::Status OutcomeOf(const std::vector<MaintenanceEvent>& events) {
  absl::Status postponed;
  for (const MaintenanceEvent& event : events) {
    if (event.outcome == MaintenanceOutcome::kPostponed)
      postponed = absl::AbortedError(event.detail);
    if (event.outcome != MaintenanceOutcome::kFailed) continue;
    return absl::FailedPreconditionError(StrCat("cannot ", event.action_name(),
                                                event.table.empty() ? "" : " ", event.table, ": ",
                                                event.detail));
  }
  return postponed;
}

absl::Status MaintainBy(const MaintenanceRequest& request, Catalog* catalog) {
  if (!HasSnapshots(*catalog)) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const auto events, MaintainLake(catalog, request));
  for (const MaintenanceEvent& event : events) {
    if (event.action == MaintenanceAction::kExpire && event.outcome == MaintenanceOutcome::kDone) {
      LogInfo(StrCat(catalog->path(), " keeps snapshots from ", catalog->LatestState()->retain_from,
                     " on; ", event.detail));
    }
  }
  return OutcomeOf(events);
}

struct FoldSurveys : LastingListener {
  SurveyPace pace;
  std::string failure;  // stands while its table is set aside
};

absl::Status FoldLake(const JobOptions& options, const JobRun& run) {
  auto& surveys = run.catalog->listener<FoldSurveys>();
  const bool may_retry = !surveys.failure.empty() &&
                         !run.catalog->listener<MaintenanceJournal>().HasFailingTable(absl::Now());
  if (HasSnapshots(*run.catalog) &&
      surveys.pace.Begin(*run.catalog, may_retry || HasWaitingFolds(*run.catalog))) {
    MaintenanceRequest request = IdleRequest(options, run);
    request.folds = true;
    request.deadline = absl::Now() + kLongestFoldRound;
    const absl::StatusOr<std::vector<MaintenanceEvent>> events = MaintainLake(run.catalog, request);
    absl::Duration working;
    for (const MaintenanceEvent& event : events.value_or(std::vector<MaintenanceEvent>())) {
      working += event.took;
    }
    surveys.pace.End(working);
    const absl::Status outcome = events.ok() ? OutcomeOf(*events) : events.status();
    const bool has_failed = !outcome.ok() && !absl::IsAborted(outcome) && !run.is_cancelled();
    if (has_failed) {
      surveys.failure = MessageOf(outcome);
    } else if (!run.catalog->listener<MaintenanceJournal>().HasFailingTable(absl::Now())) {
      surveys.failure.clear();
    }
  }
  return surveys.failure.empty() ? absl::OkStatus()
                                 : absl::FailedPreconditionError(surveys.failure);
}

struct NarrowingSurveys : CommitListener {
  SurveyPace pace;
};

absl::Status NarrowLake(const JobOptions& options, const JobRun& run) {
  SurveyPace& pace = run.catalog->listener<NarrowingSurveys>().pace;
  if (!pace.Begin(*run.catalog)) return absl::OkStatus();
  MaintenanceRequest request = IdleRequest(options, run);
  request.narrows = true;
  absl::Status outcome = MaintainBy(request, run.catalog);
  pace.End();
  return outcome;
}

absl::Duration TimeToFirstExpiryOfRef(const Catalog& catalog) {
  absl::Duration least = kHourly;
  const std::shared_ptr<const RefSet> refs = catalog.LatestState()->refs;
  for (const auto& [name, ref] : *refs) {
    least = std::min(least, ref->expires.value_or(absl::InfiniteFuture()) - absl::Now());
  }
  return least;
}

// --- Ownership ---

struct OwnershipSurveys : LastingListener {
  SurveyPace pace;
  std::string logged;
  absl::Time next_line = absl::InfinitePast();
  absl::Duration between_lines = absl::Seconds(1);
  Mutex mutex;
  std::optional<HealthCheck> found ABSL_GUARDED_BY(mutex);
};

// A commit would take a follower's directory off its log.
absl::StatusOr<bool> MayCommitUnasked(const Catalog& catalog) {
  VARVE_ASSIGN_OR_RETURN(const auto position, catalog.LatestState()->GetDefault(kLogPositionKey));
  return !position.has_value() || !catalog.commit_log().url().empty();
}

// The command import has done this for its own catalogs, but a dump arrives through the server.
absl::Status CheckImportedFiles(const JobOptions& options, const JobRun& run) {
  VARVE_ASSIGN_OR_RETURN(const bool may_commit, MayCommitUnasked(*run.catalog));
  if (!may_commit) return absl::OkStatus();
  return CorrectImportedNanFlags(run.uses_storage ? options.worker_program : "", run.catalog);
}

absl::Status RecordProgressOfOwner(const JobRun& run) {
  VARVE_ASSIGN_OR_RETURN(const bool may_commit, MayCommitUnasked(*run.catalog));
  return may_commit ? RecordProgress(run.catalog) : absl::OkStatus();
}

absl::Status WatchOwnership(const JobRun& run) {
  Catalog* const catalog = run.catalog;
  constexpr absl::Duration kLongestBetweenLines = absl::Hours(1);
  auto& surveys = catalog->listener<OwnershipSurveys>();
  const std::shared_ptr<const CatalogState> state = catalog->LatestState();
  if (!CheckHasLake(*state).ok() || !surveys.pace.Begin(*catalog)) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const bool may_commit, MayCommitUnasked(*catalog));
  VARVE_ASSIGN_OR_RETURN(const proto::Lineage lineage,
                         may_commit ? SaveLineage(catalog) : ReadLineage(*catalog));
  // The check below reports a failure.
  if (run.uses_storage && may_commit) ClaimDataPath(catalog).IgnoreError();
  if (!run.uses_storage && may_commit) VARVE_RETURN_IF_ERROR(ClearUsesStorage(catalog));
  std::optional<HealthCheck> found;
  if (run.uses_storage || lineage.awaits_adoption() || lineage.recorded_csn() > 0) {
    VARVE_ASSIGN_OR_RETURN(found, admin::CheckOwnership(*catalog, run.uses_storage));
  }
  surveys.pace.End();
  const MutexLock lock(&surveys.mutex);
  if (found.has_value() && found->found != surveys.logged && SteadyNow() >= surveys.next_line) {
    LogWarning(StrCat(catalog->path(), ": ", found->found, "; ", found->advice));
    surveys.logged = found->found;
    surveys.next_line = SteadyNow() + surveys.between_lines;
    surveys.between_lines = std::min(2 * surveys.between_lines, kLongestBetweenLines);
  }
  surveys.found = std::move(found);
  return absl::OkStatus();
}

}  // namespace

std::vector<Job> ServerJobs(const JobOptions& options, AbandonmentWatch* abandonments) {
  assert(!options.maintains || !options.worker_program.empty());
  const auto by_policy = [options](const Catalog& catalog) {
    const absl::StatusOr<RetentionPolicy> policy =
        RetentionPolicy::Read(catalog.Current(), options.retention, options.maintains, absl::Now());
    return std::max(kOften, policy.ok() ? policy->time_between_runs : kOften);
  };
  const auto maintain = [options](auto choose) {
    return [options, choose](const JobRun& run) {
      MaintenanceRequest request = IdleRequest(options, run);
      choose(&request);
      return MaintainBy(request, run.catalog);
    };
  };
  const OrphanAction on_orphans =
      options.deletes_orphans ? OrphanAction::kDelete : OrphanAction::kCount;
  const std::vector<std::pair<bool, Job>> table = {
      {true,
       {.name = "expiry of branches and tags",
        .period = Every(kOften),
        .idle_period = TimeToFirstExpiryOfRef,
        .destroys = true,
        .run = [](const JobRun& run) { return MaintainRefs(run.catalog); }}},
      {true,
       {.name = "pruning of replaced files",
        .period = Every(absl::Minutes(5)),
        .destroys = true,
        .run = [](const JobRun& run) { return PruneReplacements(run.catalog, absl::Now()); }}},
      {true,
       {.name = "publication of the recovery period",
        .period = Every(kOften),
        .run = [](const JobRun& run) { return PublishRecoveryPeriod(run.catalog); }}},
      {true,
       {.name = "skipping of lost ids",  // for clients that only read, after a takeover
        .period = Every(absl::ZeroDuration()),
        .run =
            [](const JobRun& run) {
              return run.catalog->commit_log().url().empty() ? absl::OkStatus()
                                                             : SkipLostIds(run.catalog);
            }}},
      {true,
       {.name = "completion of drops",
        .period = Every(kOften),
        .run =
            [](const JobRun& run) {
              return Finish(DeferredWork::kDrops, run.catalog, {.stop = run.is_cancelled});
            }}},
      {true,
       {.name = "excision of expired rows",
        .period = Every(kOften),
        .destroys = true,
        .run =
            [](const JobRun& run) {
              return Finish(DeferredWork::kExpiry, run.catalog,
                            {.stop = run.is_cancelled, .waits = false});
            }}},
      {true,
       {.name = "merging of small row store files",
        .period = Every(kOften),
        .runs_on_followers = true,
        .run =
            [](const JobRun& run) {
              const std::shared_ptr<RowStore> store = run.catalog->LatestState()->store;
              return store->read_only() ? absl::OkStatus() : MergeSmallFiles(store.get());
            }}},
      {true,
       {.name = "search for NaNs in imported files",
        .lane = Lane::kFiles,
        .period = Every(absl::Seconds(2)),
        .idle_period = Every(kDaily),
        .run = [options](const JobRun& run) { return CheckImportedFiles(options, run); }}},
      {true,
       {.name = "ownership",
        .lane = Lane::kFiles,
        .period = Every(absl::Seconds(2)),
        .idle_period =
            [](const Catalog& catalog) {
              return catalog.listener<OwnershipSurveys>().pace.IdlePeriod(catalog, kDaily);
            },
        .run = WatchOwnership}},
      {true,
       {.name = "recording of the owner's progress",
        .lane = Lane::kFiles,
        .period = Every(absl::Minutes(1)),
        .idle_period = Every(kDaily),
        .needs_storage = true,
        .runs_at_stop = true,
        .run = RecordProgressOfOwner}},
      {options.maintains || !options.retention.empty(),
       {.name = "retention",
        .lane = Lane::kFiles,
        .period = by_policy,
        .idle_period = Every(absl::ZeroDuration()),
        .destroys = true,
        .has_own_journal = true,
        .run = maintain([](MaintenanceRequest* request) { request->expires = true; })}},
      {options.maintains,
       {.name = "folding",
        .lane = Lane::kFiles,
        .period = Every(kOften),
        .idle_period =
            [](const Catalog& catalog) {
              return HasWaitingFolds(catalog)
                         ? absl::ZeroDuration()
                         : catalog.listener<FoldSurveys>().pace.IdlePeriod(catalog, kHourly);
            },
        .longest_back_off = kOften,  // a table that fails is set aside, and the others go on
        .destroys = true,
        .needs_storage = true,
        .has_own_journal = true,
        .run = [options](const JobRun& run) { return FoldLake(options, run); }}},
      {options.maintains,
       {.name = "narrowing of bounds",
        .lane = Lane::kFiles,
        .period = by_policy,
        .idle_period = Every(absl::ZeroDuration()),
        .destroys = true,
        .has_own_journal = true,
        .run = [options](const JobRun& run) { return NarrowLake(options, run); }}},
      {options.maintains,
       {.name = "deletion of files",
        .lane = Lane::kFiles,
        .period = by_policy,
        .idle_period = Every(absl::ZeroDuration()),
        .destroys = true,
        .needs_storage = true,
        .has_own_journal = true,
        .run = maintain([](MaintenanceRequest* request) { request->deletes = true; })}},
      {options.maintains,
       {.name = "search for orphans",
        .lane = Lane::kFiles,
        .period = Every(kDaily),
        .first_delay = absl::Minutes(10),
        .longest_back_off = kDaily,
        .destroys = true,
        .needs_storage = true,
        .has_own_journal = true,
        .run = maintain(
            [on_orphans](MaintenanceRequest* request) { request->orphans = on_orphans; })}},
      {true,
       {.name = "search for abandoned commits",
        .lane = Lane::kWatch,
        .period = Every(absl::ZeroDuration()),
        .idle_period =
            [](const Catalog& catalog) { return std::min(kHourly, TimeToNextDoubt(catalog)); },
        .runs_on_followers = true,
        .run =
            [abandonments, retracts = options.retracts_abandoned](const JobRun& run) {
              abandonments->Watch(run.catalog, retracts && run.uses_storage, run.is_cancelled);
              return absl::OkStatus();
            }}},
  };
  std::vector<Job> jobs;
  for (const auto& [is_on, job] : table) {
    if (is_on) jobs.push_back(job);
  }
  return jobs;
}

std::optional<HealthCheck> KnownOwnership(const Catalog& main) {
  auto& surveys = main.listener<OwnershipSurveys>();
  const MutexLock lock(&surveys.mutex);
  return surveys.found;
}

}  // namespace varve
