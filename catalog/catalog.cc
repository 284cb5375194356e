#include "catalog/catalog.h"

#include <map>
#include <mutex>
#include <optional>
#include <typeindex>
#include <utility>

#include "absl/time/time.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "catalog/actor.h"
#include "catalog/catalog_memory.h"
#include "catalog/catalog_state.h"
#include "catalog/columnar_tier.h"
#include "catalog/commit_listener.h"
#include "catalog/commit_log.h"
#include "catalog/commit_queue.h"
#include "catalog/committers.h"
#include "catalog/lasting_listener.h"
#include "catalog/lineage.h"
#include "catalog/lost_commits.h"
#include "catalog/recent_commits.h"
#include "catalog/ref_is_gone.h"
#include "catalog/ref_state.h"
#include "catalog/retained.h"
#include "catalog/store_follower.h"
#include "catalog/view_registry.h"
#include "relations/row_reader.h"
#include "store/log_marker.h"
#include "store/log_syncer.h"
#include "store/row_store.h"
#include "store/store_format.h"
#include "store/undo_records.h"

namespace varve {
namespace {

// Whether nothing that a reader beside the writer has found is taken back.
absl::StatusOr<bool> WillStay(const StoreSnapshot& rows, absl::Duration longest) {
  const bool waits = rows.store->read_only() && longest > absl::ZeroDuration() &&
                     !IsCheckpoint(rows.store->path());
  return waits ? WaitUntilLogged(rows, longest) : true;
}

}  // namespace

struct Catalog::State {
  State(const std::shared_ptr<RowStore>& row_store, const CatalogOptions& options,
        std::shared_ptr<CommitLog> log, Catalog* main_catalog = nullptr)
      : main(main_catalog),
        path(row_store->path()),
        read_only(row_store->read_only() && main == nullptr),
        waits_for_log(options.waits_for_log),
        columnar(options.columnar_file_system != nullptr ? options.columnar_file_system
                                                         : row_store->options().file_system,
                 main == nullptr ? path : main->path()),
        queue(options.sync, std::move(log),
              {.current = [this] { return Current(); },
               // Whoever sees the commits finds them in memory and with the listeners.
               .complete =
                   [this](CatalogState* next, const CommitGroup& commits) {
                     memory.Apply(commits.changes(), next);
                     Note(commits.footprints());
                     recent_commits->Add(commits.footprints());
                   },
               .publish =
                   [this](std::shared_ptr<const CatalogState> next) {
                     const Csn csn = next->csn;
                     Publish(std::move(next));
                     // Who has begun in between has the commits in its base.
                     recent_commits->Publish(csn);
                     if (syncer != nullptr) {
                       syncer->Note();
                     }
                   }}) {}

  ~State() { memory.Stop(); }

  Catalog* const main;
  const std::string path;
  const bool read_only;
  const absl::Duration waits_for_log;
  std::string uuid;
  ColumnarTier columnar;

  mutable ViewRegistry views;
  CommitQueue queue;
  std::mutex follower_mutex;
  std::unique_ptr<StoreFollower> follower;       // open read-only
  std::shared_ptr<const CatalogState> followed;  // what the follower gave last
  std::shared_ptr<RecentCommits> recent_commits = std::make_shared<RecentCommits>();
  std::unique_ptr<LogSyncer> syncer;

  mutable std::mutex current_mutex;
  std::shared_ptr<const CatalogState> current;

  std::mutex listeners_mutex;
  const std::shared_ptr<LastingListeners> lasting = std::make_shared<LastingListeners>();
  std::map<std::type_index, std::shared_ptr<CommitListener>> listeners = {
      {typeid(LastingListeners), lasting}};

  CatalogMemory memory{{
      .latest = [this] { return Current(); },
      .exclusively =
          [this](const std::function<absl::Status()>& work) {
            if (!read_only) {
              return queue.RunExclusively(work);
            }
            const std::lock_guard<std::mutex> lock(follower_mutex);
            return work();
          },
      .publish = [this](std::shared_ptr<const CatalogState> state) { Publish(std::move(state)); },
  }};

  std::shared_ptr<const CatalogState> Current() const {
    const std::lock_guard<std::mutex> lock(current_mutex);
    return current;
  }
  // A view of the last snapshot of the state that `choose` gives.
  template <typename Choose>
  ReadView ViewOf(const Choose& choose) const {
    std::shared_ptr<const CatalogState> state;
    ViewRegistry::Token token = *views.HoldWith([&]() -> absl::StatusOr<ViewRegistry::Held> {
      state = choose();
      return ViewRegistry::Held{.snapshot = HeadSnapshotOf(*state), .csn = state->csn};
    });
    const SnapshotId last = HeadSnapshotOf(*state);
    return ReadView(std::move(state), last, std::move(token));
  }
  void Note(const std::vector<CommitFootprint>& commits) {
    const std::lock_guard<std::mutex> lock(listeners_mutex);
    for (const auto& [type, listener] : listeners) {
      listener->Note(commits);
    }
  }
  void Publish(std::shared_ptr<const CatalogState> state) {
    {
      const std::lock_guard<std::mutex> lock(current_mutex);
      current.swap(state);
    }
    const std::lock_guard<std::mutex> lock(listeners_mutex);
    for (const auto& [type, listener] : listeners) {
      listener->NotePublished();
    }
  }
};

Catalog::Catalog(std::unique_ptr<State> state) : state_(std::move(state)) {}
Catalog::~Catalog() = default;

absl::StatusOr<std::unique_ptr<Catalog>> Catalog::Open(const std::string& path,
                                                       const CatalogOptions& options) {
  const bool may_lack_commits = !options.read_only && options.sync != SyncMode::kAlways &&
                                WasLogInUseBeforeBoot(StrCat(path, "/", kRowsDirectory));
  while (true) {
    VARVE_ASSIGN_OR_RETURN(std::shared_ptr<RowStore> store,
                           RowStore::Open(path, {.read_only = options.read_only,
                                                 .block_cache_bytes = options.block_cache_bytes,
                                                 .file_system = options.file_system}));
    if (may_lack_commits) VARVE_RETURN_IF_ERROR(NoteLostCommits(store.get()));
    VARVE_ASSIGN_OR_RETURN(const bool stays, WillStay(TakeSnapshot(store), options.waits_for_log));
    if (stays) {
      VARVE_ASSIGN_OR_RETURN(std::unique_ptr<Catalog> catalog, Over(std::move(store), options));
      if (!options.read_only) {
        catalog->StartMaintenance(options);
      }
      return catalog;
    }
  }
}

absl::StatusOr<std::unique_ptr<Catalog>> Catalog::Over(std::shared_ptr<RowStore> store,
                                                       const CatalogOptions& options) {
  if (!store->read_only()) {
    VARVE_RETURN_IF_ERROR(ApplyUndoRecords(store.get()));
  }
  std::shared_ptr<CommitLog> log = options.log;
  if (log == nullptr) {
    VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> position,
                           TakeSnapshot(store).GetDefault(kLogPositionKey));
    log = std::make_shared<LocalCommitLog>(/*leaves_shared_log=*/position.has_value());
    // After a failure it is judged anew at each use. A directory that may yet rejoin its log must
    // stay as it is.
    if (!store->read_only() && !position.has_value()) SettleLineage(store).IgnoreError();
  }
  auto state = std::make_unique<State>(store, options, std::move(log));
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> uuid,
                         TakeSnapshot(store).GetDefault(kUuidKey));
  if (!uuid.has_value()) {
    return absl::DataLossError(StrCat("catalog ", state->path,
                                      ": its identity is missing; restore it from "
                                      "a copy, or import it again"));
  }
  state->uuid = *uuid;
  VARVE_ASSIGN_OR_RETURN(state->current, ReadState(store));
  VARVE_ASSIGN_OR_RETURN(state->current, state->columnar.WithFiles(state->current, nullptr));
  if (!state->read_only) {
    VARVE_RETURN_IF_ERROR(MatchFormatToRefs(*state->current));
    state->columnar.RemoveOrphans(*state->current->columnar);
  }
  if (state->read_only) {
    state->follower = std::make_unique<StoreFollower>(state->current);
    state->followed = state->current;
  } else if (options.sync == SyncMode::kInterval) {
    state->syncer = std::make_unique<LogSyncer>(std::move(store), options.sync_interval);
  }
  if (options.memory == MemoryMode::kAfterOpening) {
    state->memory.Start();
  }
  return std::unique_ptr<Catalog>(new Catalog(std::move(state)));
}

absl::StatusOr<std::unique_ptr<Catalog>> Catalog::OfRef(RefParts parts) {
  const State& main = *parts.main->state_;
  // Its log returns when main's commit is durable.
  const CatalogOptions options = {.sync = SyncMode::kOff,
                                  .columnar_file_system = main.columnar.shared_file_system()};
  auto state =
      std::make_unique<State>(parts.state->store, options, std::move(parts.log), parts.main);
  state->uuid = main.uuid;
  VARVE_ASSIGN_OR_RETURN(state->current,
                         state->columnar.WithFiles(parts.state, main.Current()->columnar.get()));
  if (parts.memory_at_fork == nullptr) {
    state->memory.Start();
  } else {
    state->memory.BuildOn(std::move(parts.memory_at_fork));
    VARVE_RETURN_IF_ERROR(state->memory.Wait());  // only its own changes are left to read
  }
  return std::unique_ptr<Catalog>(new Catalog(std::move(state)));
}

Catalog* Catalog::main() const {
  return state_->main;
}

ReadView Catalog::Current() const {
  return state_->ViewOf([this] { return state_->Current(); });
}

ReadView Catalog::Written() const {
  return state_->ViewOf([this] { return state_->queue.Written(); });
}

absl::Status Catalog::WaitForPublication(const ReadView& view) {
  return state_->queue.WaitForPublication(view.state());
}

absl::StatusOr<ReadView> Catalog::At(SnapshotId snapshot) const {
  const absl::Time now = absl::Now();
  std::shared_ptr<const CatalogState> state;
  VARVE_ASSIGN_OR_RETURN(ViewRegistry::Token token,
                         state_->views.HoldWith([&]() -> absl::StatusOr<ViewRegistry::Held> {
                           state = state_->Current();
                           VARVE_RETURN_IF_ERROR(CheckReadable(*state, snapshot, now));
                           return ViewRegistry::Held{.snapshot = snapshot, .csn = state->csn};
                         }));
  return ReadView(std::move(state), snapshot, std::move(token));
}

absl::StatusOr<ReadView> Catalog::AtTime(absl::Time time) const {
  const ReadView current = Current();
  const int64_t wanted = absl::ToUnixMicros(time);
  const absl::Time now = absl::Now();
  // Times are made strictly increasing here, but catalogs of other origin may have ties and clocks
  // set back: the latest time at or before the wanted one counts, and of equal times the later id.
  std::optional<std::pair<int64_t, int64_t>> best;      // time, id
  std::optional<std::pair<int64_t, int64_t>> earliest;  // for the message
  VARVE_RETURN_IF_ERROR(ForEachRow(
      current, kSnapshot, {"snapshot_time", "snapshot_id"}, {}, [&](const RowReader& row) {
        const std::pair<int64_t, int64_t> here(row.Int(0), row.Int(1));
        if (row.IsNull(0) ||
            !IsRetained(*current.state(), static_cast<SnapshotId>(here.second), now)) {
          return;
        }
        if (!earliest.has_value() || here < *earliest) {
          earliest = here;
        }
        if (here.first <= wanted && (!best.has_value() || here >= *best)) {
          best = here;
        }
      }));
  if (!best.has_value()) {
    const std::string hint =
        earliest.has_value() ? StrCat("; the earliest retained one is ", earliest->second, " of ",
                                      ToText(TypeKind::kTimestampTz, Datum::Int64(earliest->first)))
                             : "";
    return absl::NotFoundError(StrCat("no snapshot is as old as ",
                                      ToText(TypeKind::kTimestampTz, Datum::Int64(wanted)), hint));
  }
  return At(static_cast<SnapshotId>(best->second));
}

absl::Status Catalog::Refresh() {
  if (main() != nullptr) {
    VARVE_ASSIGN_OR_RETURN(const bool is_behind, commit_log().HasCommitsAfter(LatestState()->csn));
    return is_behind ? WithoutCommits([this] { return ReadOn(); }) : absl::OkStatus();
  }
  const std::lock_guard<std::mutex> lock(state_->follower_mutex);
  if (state_->follower == nullptr) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(std::shared_ptr<const CatalogState> followed, state_->follower->Refresh());
  if (followed == state_->followed) {
    return absl::OkStatus();  // nothing was written since
  }
  if (const absl::StatusOr<bool> stays = WillStay(*followed, state_->waits_for_log);
      !stays.value_or(false)) {
    state_->follower = std::make_unique<StoreFollower>(state_->followed);
    return stays.status();
  }
  VARVE_ASSIGN_OR_RETURN(std::shared_ptr<const CatalogState> next,
                         state_->columnar.WithFiles(followed, state_->Current()->columnar.get()));
  VARVE_ASSIGN_OR_RETURN(next, state_->memory.CatchUp(std::move(next)));
  state_->Publish(std::move(next));
  state_->followed = std::move(followed);
  return absl::OkStatus();
}

absl::Status Catalog::WaitForMemory() {
  return state_->memory.Wait();
}

absl::StatusOr<std::shared_ptr<const CatalogState>> Catalog::FreezeMemory() {
  VARVE_RETURN_IF_ERROR(CheckWritable());
  std::shared_ptr<const CatalogState> frozen;
  VARVE_RETURN_IF_ERROR(WithoutCommits([&]() -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(std::shared_ptr<const MemorySet> set, state_->memory.Freeze());
    frozen = WithMemory(*state_->Current(), std::move(set));
    state_->Publish(frozen);
    return absl::OkStatus();
  }));
  return frozen;
}

ViewRegistry& Catalog::views() const {
  return state_->views;
}

absl::Status Catalog::Apply(const ChangeSet& changes) {
  return Commit({.prepare = [&](varve::Commit& commit) { return commit.Apply(changes); },
                 .reads_widely = !changes.dropped().empty()});
}

absl::Status Catalog::Commit(const CommitRequest& request) {
  VARVE_RETURN_IF_ERROR(CheckWritable());
  const std::string_view actor = ActorScope::current();
  if (actor.empty()) {
    return state_->queue.Commit(request);
  }
  // A group's leader prepares all its commits: the actor follows the request, not the thread.
  CommitRequest attributed = request;
  attributed.prepare = [&](varve::Commit& commit) -> absl::Status {
    const ActorScope scope(actor);
    VARVE_RETURN_IF_ERROR(request.prepare(commit));
    RecordCommitter(&commit, actor);
    return absl::OkStatus();
  };
  // A copy would hold on to what it releases, such as the commit turn.
  if (request.on_written != nullptr) attributed.on_written = std::cref(request.on_written);
  const ActorScope for_others("");
  return state_->queue.Commit(attributed);
}

absl::Status Catalog::Replay(rocksdb::WriteBatch* batch) {
  return WithoutCommits([&]() -> absl::Status {
    // What is lost of it when the machine stops, the shared log has.
    VARVE_RETURN_IF_ERROR(store().Write(batch, /*sync=*/false));
    VARVE_RETURN_IF_ERROR(ReadOn());
    return MatchFormatToRefs(*LatestState());
  });
}

absl::Status Catalog::ReadOn() {
  const std::shared_ptr<const CatalogState> last = state_->Current();
  VARVE_ASSIGN_OR_RETURN(std::shared_ptr<const CatalogState> next, ReadState(last->store));
  // A follower's row store has the drop before main's state shows it.
  if (last->ref != nullptr && next->ref == nullptr) return RefIsGone(*last->ref);
  VARVE_ASSIGN_OR_RETURN(next, state_->columnar.WithFiles(next, last->columnar.get()));
  VARVE_ASSIGN_OR_RETURN(next, state_->memory.CatchUp(std::move(next)));
  for (const auto& [number, file] : last->columnar->files()) {
    if (!next->columnar->files().contains(number)) {
      file->MakeObsolete();
    }
  }
  state_->Publish(std::move(next));
  return absl::OkStatus();
}

absl::Status Catalog::CheckWritable() const {
  return state_->read_only
             ? absl::FailedPreconditionError(StrCat(
                   "catalog ", path(), " is open read-only; open it for writing to change it"))
             : commit_log().CheckWritable();
}

CommitLog& Catalog::commit_log() const {
  return state_->queue.log();
}

absl::Status Catalog::WithoutCommits(const std::function<absl::Status()>& work) const {
  return state_->queue.RunExclusively(work);
}

std::shared_ptr<const CatalogState> Catalog::LatestState() const {
  return state_->Current();
}

RecentCommits& Catalog::recent_commits() const {
  return *state_->recent_commits;
}
ColumnarTier& Catalog::columnar_tier() const {
  return state_->columnar;
}
CommitListener& Catalog::FindListener(const std::type_info& type,
                                      std::unique_ptr<CommitListener> (*make)()) const {
  const std::lock_guard<std::mutex> lock(state_->listeners_mutex);
  std::shared_ptr<CommitListener>& listener = state_->listeners[type];
  if (listener == nullptr) {
    listener = make();
    if (auto fresh = std::dynamic_pointer_cast<LastingListener>(listener)) {
      listener = state_->lasting->Choose(type, std::move(fresh));
    }
  }
  return *listener;
}

const std::string& Catalog::path() const {
  return state_->path;
}
const std::string& Catalog::uuid() const {
  return state_->uuid;
}
RowStore& Catalog::store() {
  return *state_->Current()->store;
}

}  // namespace varve
