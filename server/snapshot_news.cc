#include "server/snapshot_news.h"

#include <algorithm>
#include <condition_variable>
#include <map>
#include <mutex>
#include <tuple>
#include <utility>
#include <vector>

#include "base/key_codec.h"
#include "catalog/catalog_state.h"
#include "catalog/commit_listener.h"
#include "catalog/lake_choice.h"
#include "refs/open_refs.h"
#include "refs/ref_name.h"
#include "store/version_cursor.h"

namespace varve {
namespace {

// The snapshots after `told`, which becomes the last. Their ids may have gaps. After an error
// the rest waits for the next call.
std::vector<SnapshotId> TakeNews(const CatalogState& state, SnapshotId* told) {
  std::vector<SnapshotId> news;
  if (*told >= state.last_snapshot) return news;
  std::string first;
  AppendIntHandle(static_cast<int64_t>(*told + 1), &first);
  VersionCursor rows(state, state.directory->FindById(kSnapshot), VersionSet::kLive, first, "");
  absl::Status read = rows.Start();
  for (; read.ok() && rows.valid(); read = rows.Next()) {
    *told = news.emplace_back(rows.version().begin);
  }
  if (read.ok()) *told = state.last_snapshot;
  return news;
}

}  // namespace

// Once it is listed, only the thread of the news changes it.
struct SnapshotNews::WatchedRef {
  std::string database;  // LAKE@REF
  std::string schema;
  Csn fork = 0;  // of the ref that `told` is about
  SnapshotId told = 0;
};

// What committing threads and the thread of the news share. It outlives both.
struct SnapshotNews::Signal {
  struct Watched {
    std::shared_ptr<Catalog> catalog;
    SnapshotId told = 0;
    std::string lake;
    std::string schema;
  };
  // Requires: the mutex is held.
  void NotePublished(const Catalog* catalog) {
    if (!refs.empty()) {
      Ring();  // on a follower, and when a ref is replaced, only main publishes
      return;
    }
    const auto one = std::ranges::find(watched, catalog,
                                       [](const Watched& other) { return other.catalog.get(); });
    if (one == watched.end()) {
      return;
    }
    // In this order: a listener that comes after the question has come after this snapshot.
    const SnapshotId latest = catalog->LatestState()->last_snapshot;
    if (is_wanted && !is_wanted()) {
      one->told = std::max(one->told, latest);
      return;
    }
    Ring();
  }
  void Ring() {
    has_rung = true;
    wake.notify_one();
  }

  std::function<bool()> is_wanted;
  std::mutex mutex;
  std::condition_variable wake;
  std::vector<Watched> watched;
  // By database and schema.
  std::map<std::pair<std::string, std::string>, std::weak_ptr<WatchedRef>> refs;
  bool has_rung = false;
  bool stopped = false;
};

class SnapshotNews::Bell : public CommitListener {
 public:
  void Connect(std::shared_ptr<Signal> signal, const Catalog* catalog) {
    const std::lock_guard lock(mutex_);
    catalog_ = catalog;
    signal_ = std::move(signal);
  }
  void NotePublished() override {
    const std::lock_guard lock(mutex_);
    if (signal_ != nullptr) {
      const std::lock_guard signal_lock(signal_->mutex);
      signal_->NotePublished(catalog_);
    }
  }

 private:
  std::mutex mutex_;
  std::shared_ptr<Signal> signal_;
  const Catalog* catalog_ = nullptr;  // which owns the bell
};

SnapshotNews::SnapshotNews(Tell tell)
    : SnapshotNews([tell = std::move(tell)](const std::string& /*lake*/, SnapshotId snapshot) {
        tell(snapshot);
      }) {}

SnapshotNews::SnapshotNews(TellOfLake tell, std::function<bool()> is_wanted)
    : SnapshotNews([tell = std::move(tell)](const std::string& lake, const std::string& /*schema*/,
                                            SnapshotId snapshot) { tell(lake, snapshot); },
                   std::move(is_wanted)) {}

SnapshotNews::SnapshotNews(TellOfSchema tell, std::function<bool()> is_wanted)
    : tell_(std::move(tell)), signal_(std::make_shared<Signal>()) {
  signal_->is_wanted = std::move(is_wanted);
  thread_ = std::thread([this] { Run(); });
}

SnapshotNews::~SnapshotNews() {
  std::vector<Signal::Watched> watched;
  {
    const std::lock_guard lock(signal_->mutex);
    signal_->stopped = true;
    watched.swap(signal_->watched);
  }
  signal_->wake.notify_one();
  thread_.join();
  for (const Signal::Watched& one : watched) {
    one.catalog->listener<Bell>().Connect(nullptr, nullptr);
  }
}

void SnapshotNews::Watch(std::shared_ptr<Catalog> catalog, std::string lake) {
  WatchSchema(std::move(catalog), std::move(lake), "public", /*from_start=*/false);
}

void SnapshotNews::WatchDatabase(std::string_view lake, const Catalogs& by_schema) {
  std::unique_lock lock(signal_->mutex);
  const bool is_known = std::ranges::count(signal_->watched, lake, &Signal::Watched::lake) > 0;
  lock.unlock();
  for (const auto& [schema, catalog] : by_schema) {
    WatchSchema(catalog, std::string(lake), schema, /*from_start=*/is_known);
  }
  ForgetAllBut(lake, by_schema);
}

void SnapshotNews::WatchSchema(std::shared_ptr<Catalog> catalog, std::string lake,
                               const std::string& schema, bool from_start) {
  catalog->listener<Bell>().Connect(signal_, catalog.get());
  const SnapshotId told = from_start ? 0 : catalog->LatestState()->last_snapshot;
  const std::lock_guard lock(signal_->mutex);
  const auto before = std::ranges::find_if(signal_->watched, [&](const Signal::Watched& one) {
    return lake.empty() ? one.catalog->path() == catalog->path()
                        : one.lake == lake && one.schema == schema;
  });
  if (before == signal_->watched.end()) {
    signal_->watched.push_back(
        {.catalog = std::move(catalog), .told = told, .lake = std::move(lake), .schema = schema});
  } else {
    if (before->catalog == catalog) return;
    if (before->catalog->path() != catalog->path()) before->told = told;
    before->catalog.swap(catalog);  // it closes without the lock
  }
  signal_->Ring();
}

void SnapshotNews::Forget(std::string_view lake) {
  ForgetAllBut(lake, {});
}

void SnapshotNews::ForgetAllBut(std::string_view lake, const Catalogs& kept) {
  std::unique_lock lock(signal_->mutex);
  std::vector<Signal::Watched>& watched = signal_->watched;
  const auto rest = std::partition(watched.begin(), watched.end(), [&](const Signal::Watched& one) {
    return one.lake != lake || kept.contains(one.schema);
  });
  const std::vector<Signal::Watched> gone(rest, watched.end());
  watched.erase(rest, watched.end());
  lock.unlock();
  for (const Signal::Watched& one : gone) one.catalog->listener<Bell>().Connect(nullptr, nullptr);
}

std::shared_ptr<void> SnapshotNews::WatchRef(std::string_view lake, std::string_view ref,
                                             std::string_view schema) {
  const auto fresh = std::make_shared<WatchedRef>(WatchedRef{
      .database = DatabaseName{.lake = lake}.WithRef(ref), .schema = std::string(schema)});
  if (const std::shared_ptr<const CatalogState> state = LatestStateOf(*fresh)) {
    fresh->fork = state->ref->fork;
    fresh->told = state->last_snapshot;
  }
  const std::lock_guard lock(signal_->mutex);
  std::weak_ptr<WatchedRef>& listed = signal_->refs[{fresh->database, fresh->schema}];
  if (std::shared_ptr<WatchedRef> shared = listed.lock()) return shared;
  listed = fresh;
  signal_->Ring();
  return fresh;
}

std::shared_ptr<const CatalogState> SnapshotNews::LatestStateOf(const WatchedRef& ref) const {
  const DatabaseName name = DatabaseName::Split(ref.database);
  std::shared_ptr<Catalog> main;
  {
    const std::lock_guard lock(signal_->mutex);
    const auto one = std::ranges::find_if(signal_->watched, [&](const Signal::Watched& other) {
      return other.lake == name.lake && other.schema == ref.schema;
    });
    if (one == signal_->watched.end()) return nullptr;
    main = one->catalog;
  }
  const std::shared_ptr<Catalog> catalog = OpenRef(main, name.ref).value_or(nullptr);
  if (catalog == nullptr) return nullptr;
  catalog->listener<Bell>().Connect(signal_, catalog.get());
  return catalog->Refresh().ok() ? catalog->LatestState() : nullptr;
}

void SnapshotNews::TellOf(WatchedRef* ref) const {
  const std::shared_ptr<const CatalogState> state = LatestStateOf(*ref);
  if (state == nullptr) return;
  if (std::exchange(ref->fork, state->ref->fork) != state->ref->fork) {
    ref->told = state->ref->start;
  }
  if (state->ref->is_tag) return;
  for (const SnapshotId snapshot : TakeNews(*state, &ref->told)) {
    tell_(ref->database, ref->schema, snapshot);
  }
}

void SnapshotNews::Run() {
  std::unique_lock lock(signal_->mutex);
  while (!signal_->stopped) {
    signal_->has_rung = false;
    std::vector<std::tuple<std::string, std::string, SnapshotId>> news;
    for (Signal::Watched& one : signal_->watched) {
      for (const SnapshotId snapshot : TakeNews(*one.catalog->LatestState(), &one.told)) {
        news.emplace_back(one.lake, one.schema, snapshot);
      }
    }
    std::vector<std::weak_ptr<WatchedRef>> refs;
    std::erase_if(signal_->refs, [](const auto& entry) { return entry.second.expired(); });
    for (const auto& [database, ref] : signal_->refs) refs.push_back(ref);
    lock.unlock();
    for (const auto& [lake, schema, snapshot] : news) {
      tell_(lake, schema, snapshot);
    }
    for (const std::weak_ptr<WatchedRef>& listed : refs) {
      if (const std::shared_ptr<WatchedRef> ref = listed.lock()) TellOf(ref.get());
    }
    lock.lock();
    signal_->wake.wait(lock, [&] { return signal_->stopped || signal_->has_rung; });
  }
}

}  // namespace varve
