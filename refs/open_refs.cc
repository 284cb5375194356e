#include "refs/open_refs.h"

#include <atomic>
#include <map>
#include <mutex>
#include <string>
#include <utility>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_listener.h"
#include "catalog/commit_log.h"
#include "catalog/commit_queue.h"
#include "catalog/ref_is_gone.h"
#include "catalog/ref_state.h"
#include "store/refs/ref_batches.h"
#include "store/refs/ref_format.h"
#include "store/store_format.h"

namespace varve {
namespace {

class RefCommitLog : public CommitLog {
 public:
  RefCommitLog(Catalog* main, std::shared_ptr<const Ref> ref)
      : main_(*main), ref_(std::move(ref)) {}

  // Returns when main's commit is durable, which leaves nothing for Sync.
  absl::Status Append(RowStore* store, rocksdb::WriteBatch* batch, Csn csn) override {
    std::vector<std::pair<std::string, std::string>> pairs;
    VARVE_RETURN_IF_ERROR(TranslateToOwnKeys(TakeSnapshot(store->shared_from_this()), ref_->fork,
                                             *batch, [&](std::string key, std::string value) {
                                               pairs.emplace_back(std::move(key), std::move(value));
                                             }));
    const Csn before = appended_.exchange(csn);
    const absl::Status status = main_.Commit({.prepare = [&](Commit& commit) {
      if (!ListsRef(commit.refs(), *ref_)) return RefIsGone(*ref_);
      for (auto& [key, value] : pairs) commit.PutDefault(std::move(key), std::move(value));
      return absl::OkStatus();
    }});
    if (!status.ok()) appended_ = before;
    return status;
  }
  absl::Status Sync(RowStore* /*store*/, Csn /*csn*/) override { return absl::OkStatus(); }

  absl::Status CheckWritable() const override {
    return ref_->is_tag ? absl::FailedPreconditionError("a tag is read-only; write to a branch")
                        : main_.CheckWritable();
  }

  absl::Status Confirm(RowStore* /*store*/) override {
    return main_.commit_log().Confirm(&main_.store());
  }

  absl::StatusOr<bool> HasCommitsAfter(Csn csn) const override {
    const std::shared_ptr<const CatalogState> main = main_.LatestState();
    if (!ListsRef(*main->refs, *ref_)) return RefIsGone(*ref_);
    VARVE_ASSIGN_OR_RETURN(const Csn head, HeadCsnOf(*main, *ref_));
    return head > std::max(csn, appended_.load());
  }

 private:
  Catalog& main_;
  const std::shared_ptr<const Ref> ref_;
  std::atomic<Csn> appended_ = 0;  // the last commit that was made here
};

// Main's MemRowSets as they were at the fork. Null if main has flushed them since, or dropped a
// relation from them: then the ref rebuilds them from the changes that main keeps for it.
absl::StatusOr<std::shared_ptr<const MemorySet>> MemoryAtFork(const CatalogState& main,
                                                              const Ref& ref) {
  std::vector<const MemorySet*> sets;  // the newest first
  for (const MemorySet* set = main.memory.get(); set != nullptr; set = set->older.get()) {
    sets.push_back(set);
  }
  if (sets.empty() || sets.back()->from != ref.flushed_csn) return nullptr;
  VARVE_ASSIGN_OR_RETURN(const auto fork, ReadForkState(main, ref));
  for (const RelationRef& relation : fork->directory->relations()) {
    if (main.directory->FindById(relation->id) == nullptr) return nullptr;
  }
  std::shared_ptr<const MemorySet> shared;
  for (; !sets.empty(); sets.pop_back()) {
    auto set = std::make_shared<MemorySet>(
        MemorySet{.from = sets.back()->from, .older = std::move(shared), .until = ref.base});
    for (const auto& entry : sets.back()->relations) {
      if (fork->directory->FindById(entry.first) != nullptr) set->relations.insert(entry);
    }
    for (const auto& [relation, since] : sets.back()->bypassed) {
      if (since <= ref.base) set->bypassed.emplace(relation, since);
    }
    shared = std::move(set);
  }
  return shared;
}

struct OpenRefs : CommitListener {
  struct Entry {
    std::mutex opening;
    std::shared_ptr<Catalog> catalog;  // written with both mutexes held
    absl::Time used = absl::Now();
  };
  std::mutex mutex;
  std::map<Csn, std::shared_ptr<Entry>> by_fork;
};

}  // namespace

absl::StatusOr<std::shared_ptr<Catalog>> OpenRef(Catalog* main, std::string_view name) {
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const Ref> ref, FindRef(*main->LatestState(), name));
  auto& open = main->listener<OpenRefs>();
  std::shared_ptr<OpenRefs::Entry> entry;
  {
    const std::lock_guard lock(open.mutex);
    auto& slot = open.by_fork[ref->fork];
    if (slot == nullptr) slot = std::make_shared<OpenRefs::Entry>();
    entry = slot;
  }
  const std::lock_guard opening(entry->opening);
  const std::shared_ptr<const CatalogState> state = main->LatestState();
  if (!ListsRef(*state->refs, *ref)) return RefIsGone(*ref);
  // A read-only main may go on in another instance of the row store.
  // The successor of an updated branch gets its name.
  if (entry->catalog != nullptr && entry->catalog->store().IsViewOf(*state->store) &&
      entry->catalog->LatestState()->ref->name == ref->name) {
    return entry->catalog;
  }
  Catalog::RefParts parts{.main = main, .log = std::make_shared<RefCommitLog>(main, ref)};
  VARVE_ASSIGN_OR_RETURN(parts.state, ReadRefState(*state, *ref));
  VARVE_ASSIGN_OR_RETURN(parts.memory_at_fork, MemoryAtFork(*state, *ref));
  VARVE_ASSIGN_OR_RETURN(std::shared_ptr<Catalog> catalog, Catalog::OfRef(std::move(parts)));
  const std::lock_guard lock(open.mutex);
  entry->catalog.swap(catalog);
  return entry->catalog;
}

absl::StatusOr<std::shared_ptr<Catalog>> OpenRef(const std::shared_ptr<Catalog>& main,
                                                 std::string_view name) {
  VARVE_ASSIGN_OR_RETURN(std::shared_ptr<Catalog> ref, OpenRef(main.get(), name));
  // The second of a pair is destroyed first.
  const auto both = std::make_shared<std::pair<std::shared_ptr<Catalog>, std::shared_ptr<Catalog>>>(
      main, std::move(ref));
  return std::shared_ptr<Catalog>(both, both->second.get());
}

std::vector<std::shared_ptr<Catalog>> RefsThatAreOpen(const Catalog& main) {
  auto& open = main.listener<OpenRefs>();
  const std::lock_guard lock(open.mutex);
  std::vector<std::shared_ptr<Catalog>> catalogs;
  for (const auto& [fork, entry] : open.by_fork) {
    if (entry->catalog != nullptr) catalogs.push_back(entry->catalog);
  }
  return catalogs;
}

absl::Status WithoutCommitsOfRef(const Catalog& main, const Ref& ref,
                                 const std::function<absl::Status()>& work) {
  for (const std::shared_ptr<Catalog>& catalog : RefsThatAreOpen(main)) {
    if (catalog->LatestState()->ref->fork == ref.fork) return catalog->WithoutCommits(work);
  }
  return work();
}

void CloseIdleRefs(const Catalog& main, absl::Duration idle) {
  const std::vector<Csn> forks = ForksOf(*main.LatestState()->refs);
  const absl::Time now = absl::Now();
  std::vector<std::shared_ptr<OpenRefs::Entry>> closing;  // they close without the lock
  auto& open = main.listener<OpenRefs>();
  const std::lock_guard lock(open.mutex);
  std::erase_if(open.by_fork, [&](const auto& slot) {
    OpenRefs::Entry& entry = *slot.second;
    if (slot.second.use_count() > 1 || entry.catalog.use_count() > 1) {
      entry.used = now;
      return false;
    }
    if (now - entry.used < idle && std::ranges::binary_search(forks, slot.first)) return false;
    closing.push_back(slot.second);
    return true;
  });
}

}  // namespace varve
