#include "server/health_monitor.h"

#include <unistd.h>
#include <algorithm>
#include <cassert>
#include <regex>
#include <utility>

#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "base/log.h"
#include "base/log_scope.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_set.h"
#include "catalog/catalog_state.h"
#include "catalog/upkeep/background_work.h"
#include "server/jobs.h"
#include "store/durable_file.h"
#include "store/open_stores.h"
#include "store/store_health.h"

namespace varve {
namespace {

constexpr absl::Duration kBetweenHealthLooks = absl::Milliseconds(500);
// Damage that no checksum shows would otherwise reopen the catalogs at every failing read.
constexpr absl::Duration kBetweenGuessedReopenings = absl::Minutes(1);

void AddReplicationFaults(const SharedCatalog::Status& status, LakeFaults* faults) {
  // A follower that cannot write to its disk has stopped listening to the writer.
  const bool follows =
      !faults->contains(Fault::kDiskFull) && !faults->contains(Fault::kWriteFailed);
  if (!status.store_error.ok()) {
    faults->emplace(Fault::kStoreUnreachable, MessageOf(status.store_error));
  } else if (status.is_writer_overdue && follows) {
    faults->emplace(Fault::kNoWriter,
                    StrCat("no heartbeat from ",
                           status.writer_address.empty() ? "any writer" : status.writer_address,
                           " for ", absl::ToInt64Seconds(status.writer_silent_for), " s"));
  }
}

// Every user of the lake reads the findings, also one without rights on that metadata schema.
std::string WithoutSchemaNames(const std::string& cause) {
  static const std::regex& schema = *new std::regex(StrCat("/", kSchemasDirectory, "/[^/ :]+"));
  return std::regex_replace(cause, schema, StrCat("/", kSchemasDirectory, "/..."));
}

std::vector<HealthCheck> FindingsOf(const LakeFaults& faults,
                                    const std::optional<SharedCatalog::Status>& replication) {
  std::vector<HealthCheck> checks;
  for (const auto& [fault, cause] : faults) {
    const FaultInfo& info = InfoOf(fault);
    checks.push_back({std::string(info.name), Health::kBad, WithoutSchemaNames(cause),
                      std::string(info.remedy)});
  }
  if (faults.empty()) checks.push_back({"server", Health::kGood, "no faults", ""});
  if (replication.has_value()) {
    const std::string& writer = replication->writer_address;
    const std::string standbys =
        replication->standbys.empty()
            ? ""
            : StrCat("; followers at ", absl::StrJoin(replication->standbys, ", "));
    checks.push_back({"role", Health::kGood,
                      replication->is_writer ? StrCat("writer, at ", writer, standbys)
                      : writer.empty()       ? "follower"
                                             : StrCat("follower of ", writer),
                      ""});
  }
  return checks;
}

void LogChanges(const std::string& lake, const LakeFaults& before, const LakeFaults& now) {
  const LogScope scope(&lake);
  for (const auto& [fault, cause] : now) {
    if (!before.contains(fault)) LogWarning(DescribeFault(lake, fault, cause));
  }
  for (const auto& [fault, cause] : before) {
    if (!now.contains(fault)) LogInfo(StrCat("lake ", lake, ": ", InfoOf(fault).name, " cleared"));
  }
}

// Opening would fail otherwise, and end the reads that still work.
absl::Status CheckCanWriteIn(const std::string& path) {
  VARVE_RETURN_IF_ERROR(CheckStoreIsInPlace(path));
  const std::string probe = StrCat(path, "/", kRowsDirectory, "/PROBE");
  absl::Status written = WriteDurableFile(probe, "probe");
  ::unlink(probe.c_str());
  return written;
}

}  // namespace

std::string DescribeFault(const std::string& lake, Fault fault, const std::string& cause) {
  const FaultInfo& info = InfoOf(fault);
  return StrCat("lake ", lake, ": ", info.name, ": ", cause, "; remedy: ", info.remedy);
}

HealthMonitor::HealthMonitor(Sources sources) : sources_(std::move(sources)) {
  Look();
  looks_.Start("checking health", kBetweenHealthLooks, [this] {
    Look();
    return absl::OkStatus();
  });
  damage_checks_.Start("checking damaged files", kBetweenHealthLooks, [this] {
    CheckDamage();
    return absl::OkStatus();
  });
}

ServerHealth HealthMonitor::health() const {
  const MutexLock lock(&mutex_);
  return health_;
}

std::vector<HealthCheck> HealthMonitor::FindingsOn(const std::string& lake) {
  {
    const MutexLock lock(&mutex_);
    if (const auto known = findings_.find(lake); known != findings_.end()) return known->second;
  }
  Look();  // the lake has just been opened
  const MutexLock lock(&mutex_);
  return findings_[lake];
}

std::optional<std::string> HealthMonitor::reason_to_reopen() const {
  const MutexLock lock(&mutex_);
  return reason_to_reopen_;
}

bool HealthMonitor::AskToReopen(const std::string& lake, std::string reason) {
  if (sources_.reopen(lake, /*is_damaged=*/false)) {
    LogWarning(StrCat("opening lake ", lake, " again: ", reason));
    return true;
  }
  const MutexLock lock(&mutex_);
  reason_to_reopen_ = std::move(reason);
  return false;
}

void HealthMonitor::ReportDamage(const std::string& lake, std::vector<std::string> paths,
                                 const absl::Status& error) {
  assert(absl::IsDataLoss(error) && !paths.empty());
  const MutexLock lock(&mutex_);
  damage_.try_emplace(lake,
                      Damage{.paths = std::move(paths), .cause = std::string(MessageOf(error))});
}

void HealthMonitor::CheckCatalog(const std::string& lake, const Catalog& catalog,
                                 LakeFaults* faults) {
  const std::shared_ptr<RowStore> store = catalog.LatestState()->store;
  absl::Status writes = CheckWrites(store.get());
  if (writes.ok()) writes = ReplaceDeletedLog(store.get());
  const absl::Status space =
      writes.ok() ? CheckDiskSpace(catalog.path()) : CheckRoomToReopen(catalog.path());
  if (!space.ok()) {
    faults->try_emplace(Fault::kDiskFull, MessageOf(space));
  } else if (!writes.ok()) {
    faults->try_emplace(Fault::kWriteFailed, MessageOf(writes));
  }
  if (IsRowStoreDamage(writes)) {
    ReportDamage(lake, {catalog.path()}, writes);
  } else if (!writes.ok() && space.ok() && CheckCanWriteIn(catalog.path()).ok()) {
    AskToReopen(lake,
                StrCat("a write to ", catalog.path(), " failed, and its disk takes writes again"));
  }
  // These jobs fail too when nothing can be written.
  const absl::Status jobs = catalog.listener<BackgroundWork>().Check(absl::Now());
  if (IsRowStoreDamage(jobs)) {
    ReportDamage(lake, {catalog.path()}, jobs);
  } else if (!jobs.ok() && writes.ok() && space.ok()) {
    faults->try_emplace(Fault::kBackgroundWork, MessageOf(jobs));
  }
}

void HealthMonitor::Look() {
  const MutexLock one_at_a_time(&look_mutex_);
  const auto [lakes, closed] = sources_.lakes();
  std::map<std::string, std::optional<SharedCatalog::Status>> replication;
  ServerHealth now;
  for (const auto& [lake, catalogs] : lakes) {
    const auto& status = replication[lake] = sources_.replication(lake);
    LakeFaults& faults = now.lakes[lake];
    for (const auto& catalog : catalogs) CheckCatalog(lake, *catalog, &faults);
    if (!status.has_value()) continue;
    now.is_writer = status->is_writer;
    AddReplicationFaults(*status, &faults);
  }
  const auto users = now.lakes.find(std::string(admin::kUsersFolder));
  // The catalog of users is always open, and has the same disk, store and writer as closed lakes.
  const LakeFaults of_server = users == now.lakes.end() ? LakeFaults() : users->second;
  const MutexLock lock(&mutex_);
  for (const auto& [lake, of_opening] : closed) {
    LakeFaults& faults = now.lakes[lake] = of_opening;
    if (of_server.contains(Fault::kDiskFull))
      faults.try_emplace(Fault::kOpenFailed, "it is closed, and the disk is too full to open it");
    for (const Fault shared : {Fault::kStoreUnreachable, Fault::kNoWriter}) {
      if (const auto fault = of_server.find(shared); fault != of_server.end())
        faults.insert(*fault);
    }
    // A job that has failed is tried again in a visit.
    const LakeFaults& before = health_.lakes[lake];
    if (const auto job = before.find(Fault::kBackgroundWork); job != before.end())
      faults.insert(*job);
  }
  for (const auto& [lake, damage] : damage_) now.lakes[lake][Fault::kCorruption] = damage.cause;
  for (const auto& [lake, faults] : now.lakes) LogChanges(lake, health_.lakes[lake], faults);
  findings_.clear();
  for (const auto& [lake, status] : replication) {
    findings_[lake] = FindingsOf(now.lakes[lake], status);
    for (const auto& catalog : lakes.at(lake)) {
      std::optional<HealthCheck> ownership = KnownOwnership(*catalog);
      if (!ownership.has_value()) continue;
      ownership->found = WithoutSchemaNames(ownership->found);
      findings_[lake].push_back(*std::move(ownership));
    }
  }
  health_ = std::move(now);
}

void HealthMonitor::CheckDamage() {
  std::map<std::string, Damage> reported;
  {
    const MutexLock lock(&mutex_);
    reported = damage_;
  }
  for (auto& [lake, damage] : reported) {
    const absl::Time begin = SteadyNow();
    if (begin < damage.next_check) continue;
    absl::Status files;
    for (const std::string& path : damage.paths) {
      const absl::Status verified = VerifyRowStoreFiles(path);
      if (!absl::IsNotFound(verified)) files.Update(verified);  // else the lake has been removed
    }
    // An open row store goes on reading the file that has been replaced.
    if (files.ok() && (damage.is_confirmed || begin - started_ > kBetweenGuessedReopenings) &&
        sources_.lakes().open.contains(lake) &&
        !AskToReopen(lake, StrCat("the files of lake ", lake, " are intact again"))) {
      continue;
    }
    const bool is_settled =
        files.ok() || (absl::IsDataLoss(files) && sources_.reopen(lake, /*is_damaged=*/true));
    const MutexLock lock(&mutex_);
    if (is_settled) {
      damage_.erase(lake);
      continue;
    }
    damage.is_confirmed = true;
    damage.next_check = SteadyNow() + 10 * (SteadyNow() - begin);  // leaves the disk to clients
    damage_[lake] = damage;
  }
}

}  // namespace varve
