#include "replication/catalog_copy.h"

#include <filesystem>
#include <optional>
#include <utility>

#include "absl/time/clock.h"
#include "base/log.h"
#include "base/periodic_task.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/bootstrap.h"
#include "catalog/catalog_set.h"
#include "catalog/catalog_state.h"
#include "catalog/columnar_tier.h"
#include "catalog/lineage.h"
#include "catalog/lost_commits.h"
#include "replication/set_aside.h"
#include "replication/writer_sign.h"
#include "store/open_stores.h"
#include "store/store_health.h"
#include "store/undo_records.h"

namespace varve {
namespace {

using Phase = SharedCommitLog::Phase;

// A directory that is so many bases behind is rebuilt from the newest, which is faster.
constexpr uint64_t kMostBasesToReplay = 20;
// Where the catalogs of other schemas wait while the directory around them is made anew.
constexpr std::string_view kKeptSchemasSuffix = ".kept-schemas";

absl::Status RenameIfThere(const std::string& from, const std::string& to) {
  std::error_code error;
  std::filesystem::rename(from, to, error);
  return error && error != std::errc::no_such_file_or_directory
             ? absl::UnavailableError(StrCat("renaming ", from, " to ", to, ": ", error.message()))
             : absl::OkStatus();
}

// A former writer does not know what its successor has committed. The old store may be lost, and a
// restored backup is behind on purpose.
absl::Status CheckIsNotBehind(const std::shared_ptr<RowStore>& rows, const std::string& followed) {
  VARVE_ASSIGN_OR_RETURN(const bool is_backup, IsFreshCopy(rows));
  if (followed.empty() || is_backup) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const uint64_t slot, SlotReachedBy(rows));
  const absl::StatusOr<std::unique_ptr<ObjectStore>> old = OpenObjectStore(followed);
  if (!old.ok() || !HasLogGrown(old->get(), slot).value_or(false)) return absl::OkStatus();
  return absl::FailedPreconditionError(
      StrCat(followed, " has entries that ", rows->path(),
             " lacks; move with the last writer, or first start this server with the old store"));
}

}  // namespace

// --- Opening ---

CatalogCopy::CatalogCopy(SharedCatalogOptions options, std::unique_ptr<ObjectStore> store)
    : options_(std::move(options)),
      link_(std::make_shared<LogLink>(std::make_unique<WatchedStore>(std::move(store)), options_)) {
  ExpectLake("");
}

absl::StatusOr<std::unique_ptr<CatalogCopy>> CatalogCopy::Connect(SharedCatalogOptions options) {
  while (options.directory.size() > 1 && options.directory.ends_with('/')) {
    options.directory.pop_back();  // other names are made of it
  }
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<ObjectStore> store, options.open_store(options.store));
  return std::unique_ptr<CatalogCopy>(new CatalogCopy(std::move(options), std::move(store)));
}

absl::StatusOr<std::unique_ptr<CatalogCopy>> CatalogCopy::Open(SharedCatalogOptions options) {
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<CatalogCopy> copy, Connect(std::move(options)));
  VARVE_ASSIGN_OR_RETURN(const bool is_resumed, copy->Resume());
  if (is_resumed) return copy;
  if (absl::Status own = CheckIsCatalog(copy->options_.directory); absl::IsDataLoss(own))
    return own;
  VARVE_ASSIGN_OR_RETURN(const bool exists, copy->link_->log->Exists());
  VARVE_RETURN_IF_ERROR(exists ? copy->JoinLog() : copy->BeginLog());
  if (copy->options_.makes_base_at_once) {
    VARVE_RETURN_IF_ERROR(copy->MakeBaseIfDue());
  }
  return copy;
}

absl::StatusOr<std::shared_ptr<Catalog>> CatalogCopy::OpenAt(SharedCatalogOptions options,
                                                             uint64_t slot) {
  VARVE_ASSIGN_OR_RETURN(std::unique_ptr<CatalogCopy> loaded, Connect(std::move(options)));
  VARVE_RETURN_IF_ERROR(loaded->link_->log->LoadBaseFor(slot));
  const std::shared_ptr<CatalogCopy> copy(loaded.release(), [](CatalogCopy* last) {
    const std::string directory = last->options_.directory;
    delete last;
    std::error_code ignored;
    std::filesystem::remove_all(directory, ignored);
  });
  VARVE_RETURN_IF_ERROR(copy->OpenDirectory());
  VARVE_RETURN_IF_ERROR(copy->link_->log->ApplyUpTo(slot));
  return std::shared_ptr<Catalog>(copy, copy->catalog().get());
}

absl::StatusOr<bool> CatalogCopy::Resume() {
  const auto found = options_.closed.find(options_.store);
  if (found == options_.closed.end() || !CheckIsCatalog(options_.directory).ok()) return false;
  const ClosedLog& closed = found->second;
  if (closed.is_of_copied_store) link_->replica.NoteCopiedStore();
  VARVE_RETURN_IF_ERROR(OpenDirectory());
  if (catalog_->uuid() != closed.catalog || !link_->replica.waiting().origin.empty() ||
      link_->replica.position() != LogPosition{.slot = closed.slot, .last = closed.last}) {
    CloseDirectory();
    return false;
  }
  link_->recovery_seconds = absl::ToInt64Seconds(closed.recovery_period);
  link_->log->Resume(closed.writes, closed.newest_base);
  if (closed.writes) commit_log_->BeginWriting();
  return true;
}

absl::Status CatalogCopy::BeginLog() {
  if (!options_.writes || !options_.begins_log) {
    return absl::NotFoundError(StrCat("there is no lake at ", options_.store,
                                      " yet; start the server that writes to it first, or put one "
                                      "there by 'varve import' or 'varve init'"));
  }
  VARVE_RETURN_IF_ERROR(Probe());
  const bool is_blank = !CheckIsCatalog(options_.directory).ok();
  if (is_blank) {
    VARVE_RETURN_IF_ERROR(CreateBlankCatalog(options_.directory));
  }
  VARVE_ASSIGN_OR_RETURN(std::shared_ptr<RowStore> row_store, OpenRows());
  VARVE_ASSIGN_OR_RETURN(const std::string followed, LogFollowedBy(row_store));
  const bool may_leave =
      options_.leaves_log || (options_.moves_with_public && followed != link_->store->url());
  if (!followed.empty() && !may_leave) {
    return absl::FailedPreconditionError(StrCat(
        "there is no lake at ", options_.store, ", and ", options_.directory, " has followed ",
        followed, "; check the URL and the endpoint, or give --new-log to move the lake there"));
  }
  if (followed != link_->store->url()) VARVE_RETURN_IF_ERROR(CheckIsNotBehind(row_store, followed));
  VARVE_RETURN_IF_ERROR(link_->replica.waiting_commits().Forget(row_store.get()));
  VARVE_RETURN_IF_ERROR(SettleLineage(row_store, link_->store->url()));
  VARVE_RETURN_IF_ERROR(OpenCatalog(std::move(row_store)));
  ExpectLake(catalog_->uuid());
  VARVE_ASSIGN_OR_RETURN(const LogPosition start, link_->log->FindStart());
  first_slot_ = start.slot;
  link_->replica.SetEpoch(start.slot);
  VARVE_RETURN_IF_ERROR(link_->replica.Apply("", start));
  const absl::Status begun = link_->log->MakeBase();
  if (!is_blank || !absl::IsFailedPrecondition(begun)) {
    return begun.ok() ? TakeOver() : begun;
  }
  // Another server has started at the same time, and was first.
  CloseDirectory();
  ExpectLake("");
  VARVE_RETURN_IF_ERROR(RemoveCopy(options_.directory));
  return JoinLog();
}

absl::Status CatalogCopy::JoinLog() {
  const std::string& directory = options_.directory;
  const std::string schemas = StrCat(directory, "/", kSchemasDirectory);
  const std::string kept_schemas = StrCat(directory, kKeptSchemasSuffix);
  const uint64_t newest_base = link_->log->newest_base();
  std::string aside;
  while (true) {
    std::optional<uint64_t> loaded_base;
    if (!CheckIsCatalog(directory).ok()) {
      VARVE_RETURN_IF_ERROR(link_->log->LoadBase());
      loaded_base = link_->replica.position().slot;
    }
    VARVE_RETURN_IF_ERROR(RenameIfThere(kept_schemas, schemas));
    VARVE_RETURN_IF_ERROR(OpenDirectory());
    VARVE_RETURN_IF_ERROR(link_->log->CheckPosition());
    const bool skips_entries = link_->replica.waiting().origin.empty() &&
                               newest_base > link_->replica.position().slot +
                                                 kMostBasesToReplay * options_.entries_per_base;
    const absl::Status joined = skips_entries ? link_->log->LoadBase() : CatchUpOrTakeOver();
    if (absl::IsDataLoss(joined) && link_->replica.is_of_copied_store()) {
      CloseDirectory();  // so that the next start checks the copy again
      RemoveCopy(directory).IgnoreError();
      return joined;
    }
    if (!link_->replica.is_left_behind()) {
      return joined.ok() && !aside.empty() ? SettleAside(aside, *catalog_) : joined;
    }
    if (loaded_base == link_->log->newest_base()) {  // another copy would get no further
      return absl::DataLossError(StrCat(
          "the log of ", options_.store, " is damaged: entry ", link_->replica.position().slot,
          " does not follow from the one before; put both back, or recover an earlier state "
          "with 'varve checkpoint create --slot'"));
    }
    // What it lacks has been removed, or it has what the log has not: the directory, which is of
    // this log, is made anew.
    CloseDirectory();
    VARVE_RETURN_IF_ERROR(RenameIfThere(schemas, kept_schemas));
    if (link_->replica.waiting().origin.empty()) {
      VARVE_RETURN_IF_ERROR(RemoveCopy(directory));
    } else {
      VARVE_ASSIGN_OR_RETURN(aside, SetAside(directory));
    }
  }
}

absl::Status CatalogCopy::CatchUpOrTakeOver() {
  VARVE_RETURN_IF_ERROR(CatchUp(/*looks_for_bases=*/true));
  if (!link_->replica.waiting().origin.empty()) {
    return TakeOver();  // nobody else has written since, and they are to go there
  }
  if (options_.writes) {
    VARVE_ASSIGN_OR_RETURN(const bool follows,
                           options_.uses_signs && !options_.is_led ? HasOtherWriter() : false);
    if (!follows) return TakeOver();
  }
  if (link_->replica.is_of_copied_store()) {
    const absl::Status whole = link_->log->CheckHasNoGap(/*is_copy=*/true);
    if (!whole.ok()) LogWarning(MessageOf(whole));
  }
  if (options_.is_led || options_.takes_over_after == absl::InfiniteDuration()) {
    return absl::OkStatus();
  }
  // It would take the silence of a log without a heartbeat for the writer's death.
  VARVE_ASSIGN_OR_RETURN(const std::optional<proto::WriterSign> sign, ReadSign(*link_->store));
  if (!sign.has_value() || sign->leader().empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      StrCat(options_.store,
             " is one lake of a server with --lakes, and fails over with the others; "
             "serve them all, or leave out --take-over-after"));
}

absl::StatusOr<bool> CatalogCopy::HasOtherWriter() {
  VARVE_ASSIGN_OR_RETURN(const std::optional<proto::WriterSign> first,
                         ReadHeartbeat(*link_->store));
  if (!first.has_value() || first->home() == HomeOf(options_.directory)) {
    return false;
  }
  LogInfo(StrCat(first->address(), " has written to ", options_.store, ": looking for ",
                 absl::FormatDuration(2 * options_.heartbeat), " whether it still does"));
  const LogPosition before = link_->replica.position();
  for (const absl::Time until = SteadyNow() + 2 * options_.heartbeat; SteadyNow() < until;) {
    absl::SleepFor(options_.heartbeat / 10);
    VARVE_RETURN_IF_ERROR(CatchUp(/*looks_for_bases=*/false));
    VARVE_ASSIGN_OR_RETURN(const std::optional<proto::WriterSign> now,
                           ReadHeartbeat(*link_->store));
    if (now.has_value() && (now->beat() != first->beat() || link_->replica.position() != before)) {
      LogInfo(StrCat(now->address(), " writes to ", options_.store, ": following it"));
      return true;
    }
  }
  return false;
}

absl::Status CatalogCopy::Probe() {
  if (!is_probed_) {
    VARVE_RETURN_IF_ERROR(link_->log->Probe());
    is_probed_ = true;
  }
  return absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<RowStore>> CatalogCopy::OpenRows() const {
  return RowStore::Open(options_.directory,
                        {.block_cache_bytes = options_.catalog.block_cache_bytes,
                         .file_system = options_.catalog.file_system});
}

absl::Status CatalogCopy::OpenDirectory() {
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<RowStore> row_store, OpenRows());
  VARVE_RETURN_IF_ERROR(link_->replica.ReadPosition(row_store));
  link_->replica.CopyWhole();
  VARVE_RETURN_IF_ERROR(OpenCatalog(row_store));
  ExpectLake(catalog_->uuid());
  return absl::OkStatus();
}

void CatalogCopy::CloseDirectory() {
  link_->replica.Attach(nullptr);
  catalog_.reset();
}

absl::Status CatalogCopy::OpenCatalog(std::shared_ptr<RowStore> row_store) {
  auto commit_log = std::make_shared<SharedCommitLog>(link_, options_.commit_lag);
  CatalogOptions how = options_.catalog;
  how.log = commit_log;
  how.columnar_file_system = link_->objects;
  VARVE_ASSIGN_OR_RETURN(std::shared_ptr<Catalog> catalog,
                         Catalog::Over(std::move(row_store), how));
  link_->replica.Attach(catalog.get());
  const std::lock_guard lock(mutex_);
  commit_log_.swap(commit_log);
  catalog_.swap(catalog);
  return absl::OkStatus();
}

void CatalogCopy::ExpectLake(std::string uuid) {
  link_->log.emplace(
      link_->store.get(), &link_->replica,
      SharedLogOptions{.catalog = std::move(uuid),
                       .patience = options_.patience,
                       .gives_up = [link = link_.get()] { return link->gives_up.load(); },
                       .retention = options_.log_retention,
                       .on_entry = options_.on_entry});
}

// --- What it is now ---

std::shared_ptr<Catalog> CatalogCopy::catalog() const {
  const std::lock_guard lock(mutex_);
  return catalog_;
}

std::shared_ptr<SharedCommitLog> CatalogCopy::commit_log() const {
  const std::lock_guard lock(mutex_);
  return commit_log_;
}

bool CatalogCopy::is_writer() const {
  return commit_log()->phase() == Phase::kWrites;
}

bool CatalogCopy::has_to_reopen() const {
  if (catalog()->store().CheckWritable().ok()) {
    return link_->replica.is_left_behind();
  }
  return CheckStoreIsInPlace(options_.directory).ok() && CheckRoomToReopen(options_.directory).ok();
}

// --- Following ---

absl::Status CatalogCopy::AsFollower(const std::function<absl::Status(SharedLog&)>& work) {
  if (is_writer()) {
    return absl::OkStatus();  // without waiting for a base that is being made
  }
  const std::lock_guard role(role_mutex_);
  const Phase phase = commit_log()->phase();
  if (phase == Phase::kWrites || link_->gives_up) {
    return absl::OkStatus();
  }
  VARVE_RETURN_IF_ERROR(catalog()->store().CheckWritable());
  if (phase == Phase::kHasEnded) {
    VARVE_RETURN_IF_ERROR(FollowAgain());
  }
  const std::lock_guard alone(link_->mutex);
  return work(*link_->log);
}

absl::Status CatalogCopy::FollowAgain() {
  const std::shared_ptr<Catalog> ended = catalog();
  const absl::Status why = commit_log()->why_ended();
  LogWarning(StrCat("no longer writing to ", options_.store, ": ", MessageOf(why)));
  // Commits and compactions that are under way come to their end first: the files of the next
  // writer will have the same numbers.
  const std::lock_guard without_new_files(ended->columnar_tier().maintenance_mutex());
  return ended->WithoutCommits([&] {
    const std::lock_guard alone(link_->mutex);
    return OpenCatalog(ended->LatestState()->store);
  });
}

absl::Status CatalogCopy::CatchUp(bool looks_for_bases) {
  return AsFollower([&](SharedLog& log) {
    // Entries first: a base above them would have the directory made anew, though they are there.
    VARVE_RETURN_IF_ERROR(log.CatchUp(/*looks_for_bases=*/false).status());
    if (!looks_for_bases) return absl::OkStatus();
    VARVE_RETURN_IF_ERROR(log.CatchUp(/*looks_for_bases=*/true).status());
    // A copied store gets its objects in any order.
    return link_->replica.is_of_copied_store() ? absl::OkStatus()
                                               : log.CheckHasNoGap(/*is_copy=*/false);
  });
}

absl::Status CatalogCopy::TakeOverIf(const std::function<absl::Status()>& may_try) {
  bool may_lose_commits = false;
  VARVE_RETURN_IF_ERROR(AsFollower([&](SharedLog& log) {
    VARVE_RETURN_IF_ERROR(Probe());
    VARVE_RETURN_IF_ERROR(log.CatchUp(/*looks_for_bases=*/false).status());
    // The former writer has acknowledged commits before this store had them. Those that wait here
    // show that it was this server.
    may_lose_commits = link_->replica.position().slot > first_slot_ && !log.is_last_writer() &&
                       link_->replica.waiting().origin.empty() &&
                       (options_.commit_lag.has_value() || link_->replica.is_of_copied_store());
    VARVE_ASSIGN_OR_RETURN(const absl::Duration period, log.RetentionPeriod());
    link_->recovery_seconds = absl::ToInt64Seconds(period);
    if (options_.is_led && options_.uses_signs) {
      proto::WriterSign sign;
      sign.set_leader(options_.leader);
      VARVE_RETURN_IF_ERROR(WriteSign(*link_->store, sign));
    }
    // A takeover in a gap would cut off the commits behind it.
    bool may_be_in_gap = !log.is_last_writer();
    const absl::Status taken = log.TakeOver([&]() -> absl::Status {
      if (std::exchange(may_be_in_gap, false))
        VARVE_RETURN_IF_ERROR(log.CheckHasNoGap(link_->replica.is_of_copied_store()));
      return may_try();
    });
    if (std::exchange(asks_for_way_, false)) {
      StopAskingForWay(*link_->store);  // before this process could heed it
    }
    VARVE_RETURN_IF_ERROR(taken);
    if (may_lose_commits) NoteLostCommits(*catalog());
    commit_log()->BeginWriting();
    if (!options_.address.empty()) {
      (options_.is_led ? LogDebug : LogInfo)(StrCat("writing to ", options_.store, " from slot ",
                                                    link_->replica.position().slot, " on"));
    }
    return absl::OkStatus();
  }));
  // After a failure, the first writer tries again.
  if (may_lose_commits) SaveLatestLoss(catalog().get()).IgnoreError();
  return absl::OkStatus();
}

absl::Status CatalogCopy::FollowFlushCleanup(SharedLog& log) {
  return flush_cleanup_.Run(*catalog(),
                            [&] { return log.CatchUp(/*looks_for_bases=*/false).status(); });
}

absl::Status CatalogCopy::AwaitFlushCleanup() {
  VARVE_RETURN_IF_ERROR(CatchUp(/*looks_for_bases=*/false));
  return AsFollower([this](SharedLog& log) { return FollowFlushCleanup(log); });
}

absl::Status CatalogCopy::TakeOver(bool is_planned) {
  std::optional<absl::Time> until;
  return TakeOverIf([&]() -> absl::Status {
    // A flush that commits after this takes the slot, and so leads here again.
    VARVE_RETURN_IF_ERROR(is_planned ? FollowFlushCleanup(*link_->log) : absl::OkStatus());
    if (!until.has_value()) {
      until = SteadyNow() + options_.patience;
      return absl::OkStatus();
    }
    if (SteadyNow() > *until || link_->gives_up) {
      return absl::UnavailableError(
          StrCat("the writer of ", options_.store,
                 " leaves no slot for a takeover, or commits faster than this server replays; stop "
                 "it first"));
    }
    asks_for_way_ = true;
    return AskForWay(*link_->store);
  });
}

absl::Status CatalogCopy::TakeOverAt(uint64_t slot) {
  return TakeOverIf([&] {
    return link_->replica.position().slot == slot ? absl::OkStatus()
                                                  : absl::AbortedError("the log has grown");
  });
}

absl::Status CatalogCopy::WriteOn() {
  return TakeOverIf([this] {
    return link_->log->is_last_writer()
               ? absl::OkStatus()
               : absl::AbortedError("another process has taken over meanwhile");
  });
}

absl::Status CatalogCopy::OpenMissing() {
  return AsFollower([this](SharedLog& /*log*/) { return link_->replica.OpenMissing(); });
}

// --- Writing ---

absl::Status CatalogCopy::LookForSuccessor(bool waits) {
  const auto alone =
      waits ? std::unique_lock(link_->mutex) : std::unique_lock(link_->mutex, std::try_to_lock);
  if (!alone.owns_lock() || !is_writer()) {
    return absl::OkStatus();
  }
  return commit_log()->LookForSuccessor();
}

void CatalogCopy::HoldBackCommits(absl::Time until) {
  commit_log()->HoldBack(until);
}

absl::Status CatalogCopy::Send() {
  const std::lock_guard alone(link_->mutex);
  absl::Status sent = is_writer() ? link_->log->Send() : absl::OkStatus();
  if (!sent.ok()) {
    commit_log()->End(sent);
  }
  return sent;
}

absl::Status CatalogCopy::MakeBaseIfDue() {
  SharedLog& log = *link_->log;
  {
    const std::lock_guard role(role_mutex_);
    if (!is_writer() ||
        link_->replica.position().slot < log.newest_base() + options_.entries_per_base) {
      return absl::OkStatus();
    }
    VARVE_RETURN_IF_ERROR(log.MakeBase());
  }
  VARVE_RETURN_IF_ERROR(log.CleanUp().status());
  VARVE_ASSIGN_OR_RETURN(const std::vector<StoredBase> bases, log.ReadBases());
  return link_->replica.RemoveUnused(bases);
}

absl::Status CatalogCopy::Scrub() {
  SharedLog& log = *link_->log;
  const absl::StatusOr<StoredBase> base = log.ReadBaseThatLeadsTo(link_->replica.position().slot);
  const absl::Status found = base.ok() ? link_->replica.CheckHasRowsOf(*base) : base.status();
  if (!absl::IsDataLoss(found)) return found;
  VARVE_RETURN_IF_ERROR(LookForSuccessor(/*waits=*/true));  // it may have dropped the lake
  const std::lock_guard role(role_mutex_);
  if (!is_writer()) return absl::OkStatus();
  LogWarning(StrCat(MessageOf(found), "; making a new base backup. Earlier states may be lost; ",
                    "check that no lifecycle rule deletes objects of the log"));
  link_->replica.ForgetUploads();
  return log.MakeBase();
}

void CatalogCopy::Close() {
  link_->gives_up = true;
  commit_log()->End(absl::CancelledError("it was closed"));
  link_->replica.waiting_commits().Close();
  // For who reads the directory before it is opened for writing again.
  const std::shared_ptr<Catalog> last = catalog();
  last->WithoutCommits([&] { return ApplyUndoRecords(&last->store()); }).IgnoreError();
}

std::optional<ClosedLog> CatalogCopy::Remains(bool writes) const {
  const std::shared_ptr<Catalog> last = catalog();
  if (link_->replica.is_left_behind() || !last->store().CheckWritable().ok()) return std::nullopt;
  const LogPosition position = link_->replica.position();
  return ClosedLog{.catalog = last->uuid(),
                   .slot = position.slot,
                   .last = position.last,
                   .writes = writes,
                   .newest_base = link_->log->newest_base(),
                   .recovery_period = absl::Seconds(link_->recovery_seconds.load()),
                   .is_of_copied_store = link_->replica.is_of_copied_store() && !writes};
}

}  // namespace varve
