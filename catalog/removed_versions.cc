#include "catalog/removed_versions.h"

#include <cassert>
#include <cstdint>
#include <cstring>
#include <future>
#include <iterator>
#include <utility>

#include "base/key_codec.h"
#include "base/status.h"
#include "catalog/change_feed.h"
#include "catalog/replacements.h"
#include "relations/handle.h"
#include "store/change_record.h"
#include "store/version_seeker.h"
#include "tiers/large_change.h"
#include "tiers/memory_format.h"

namespace varve {
namespace {

constexpr size_t kCompressedTogether = size_t{1} << 20;
constexpr int kFastCompression = 1;

// Whether a later commit has written between the first and the last removed version.
absl::StatusOr<bool> HasChangeAmongRemoved(const CatalogState& state, Csn since,
                                           const RowChanges::OfRelation& rows) {
  const RelationSchema& relation = *rows.relation;
  const std::string_view first =
      HandleWithoutOrdinal(relation, HandleOfVersionKey(rows.removed.begin()->first));
  const std::string_view last =
      HandleWithoutOrdinal(relation, HandleOfVersionKey(std::prev(rows.removed.end())->first));
  return HasChangeSince(state, since, relation.id, [&](const ChangeRecord& record) {
    if (record.kind == ChangeKind::kDropRelation) return true;
    const std::string_view handle = HandleWithoutOrdinal(relation, record.handle);
    return first <= handle && handle <= last;
  });
}

const char* CopyRemoved(const StoredVersion& version, bool follows_last,
                        ArenaAllocator<char>* arena) {
  const RemovedVersions::Header entry = {
      .begin = version.begin,
      .end = version.end,
      .csn = version.csn,
      .payload_bytes = static_cast<uint32_t>(version.payload.size()),
      .follows_last = follows_last};
  char* const bytes = arena->allocate(sizeof(entry) + entry.payload_bytes);
  std::memcpy(bytes, &entry, sizeof(entry));
  version.payload.copy(bytes + sizeof(entry), entry.payload_bytes);
  return bytes;
}

using RemovedKey = VersionMap<RowChanges::RemovedVersion>::Iterator;

// Fills the entries from `entry` on.
absl::Status ReadRemoved(const CatalogState& state, const RelationSchema& relation, RemovedKey key,
                         RemovedKey end, RemovedVersions::Entries::iterator entry,
                         ArenaAllocator<char>* arena) {
  VersionSeeker stored(state, VersionSeeker::Order::kAscending);
  for (; key != end; ++key, ++entry) {
    VARVE_ASSIGN_OR_RETURN(
        const StoredVersion* const version,
        stored.Find(relation, HandleOfVersionKey(key->first), BeginOfVersionKey(key->first)));
    if (version != nullptr) *entry = CopyRemoved(*version, stored.follows_last(), arena);
  }
  return absl::OkStatus();
}

// Other commits mostly wait for this, so a second thread takes half of very many.
absl::StatusOr<std::shared_ptr<const RemovedVersions::Entries>> ReadAllRemoved(
    const CatalogState& state, const RowChanges::OfRelation& rows) {
  constexpr size_t kWorthAThread = 30'000;
  struct Halves {
    RemovedVersions::Entries entries;
    ArenaAllocator<char> first;
    ArenaAllocator<char> second;
  };
  const auto all = std::make_shared<Halves>();
  const size_t count = rows.removed.size();
  all->entries.resize(count);
  const auto split = static_cast<std::ptrdiff_t>(count < kWorthAThread ? count : count / 2);
  const RemovedKey middle = std::next(rows.removed.begin(), split);
  const std::launch policy =
      count < kWorthAThread ? std::launch::deferred : std::launch::async | std::launch::deferred;
  std::future<absl::Status> second = std::async(policy, [&] {
    return ReadRemoved(state, *rows.relation, middle, rows.removed.end(),
                       all->entries.begin() + split, &all->second);
  });
  VARVE_RETURN_IF_ERROR(ReadRemoved(state, *rows.relation, rows.removed.begin(), middle,
                                    all->entries.begin(), &all->first));
  VARVE_RETURN_IF_ERROR(second.get());
  return std::shared_ptr<const RemovedVersions::Entries>(all, &all->entries);
}

}  // namespace

void RemovedVersions::Builder::Add(const StoredVersion& version, bool follows_last) {
  entries_.push_back(CopyRemoved(version, follows_last, &arena_));
  AppendErasedVersion(version, &pending_);
  if (pending_.size() >= kCompressedTogether) CompressPending();
}

void RemovedVersions::Builder::CompressPending() {
  Compressor compressor(kFastCompression);
  AppendCompressedVersions(pending_, &compressor, &compressed_);
  pending_.clear();
}

void RemovedVersions::Adopt(const RowChanges::OfRelation& rows, Csn read_at, Builder versions) {
  assert(versions.entries_.size() == rows.removed.size());
  versions.CompressPending();
  std::string compressed = std::move(versions.compressed_);
  const auto owner = std::make_shared<const Builder>(std::move(versions));
  copies_[rows.relation->id] = {.read_at = read_at,
                                .edition = rows.removed.edition(),
                                .entries = {owner, &owner->entries_},
                                .compressed = std::move(compressed)};
}

absl::StatusOr<RemovedVersions::Cursor> RemovedVersions::Read(const CatalogState& state,
                                                              const RowChanges::OfRelation& rows) {
  assert(!rows.removed.empty() && rows.emptied == RowChanges::kNever);
  Copy& copy = copies_[rows.relation->id];
  if (copy.edition == rows.removed.edition() && copy.read_at <= state.csn) {
    VARVE_ASSIGN_OR_RETURN(const bool is_outdated,
                           HasChangeAmongRemoved(state, copy.read_at, rows));
    if (!is_outdated) {
      copy.read_at = state.csn;
      return Cursor(copy.entries);
    }
  }
  copy = {};
  VARVE_ASSIGN_OR_RETURN(auto entries, ReadAllRemoved(state, rows));
  copy = {.read_at = state.csn, .edition = rows.removed.edition(), .entries = std::move(entries)};
  return Cursor(copy.entries);
}

absl::StatusOr<std::string> RemovedVersions::TakeCompressed(const CatalogState& state,
                                                            const RowChanges::OfRelation& rows) {
  const auto copy = copies_.find(rows.relation->id);
  if (copy == copies_.end() || rows.removed.empty() || rows.emptied != RowChanges::kNever) {
    return "";
  }
  VARVE_RETURN_IF_ERROR(Read(state, rows).status());  // which replaces an outdated copy
  return std::exchange(copy->second.compressed, {});
}

absl::StatusOr<std::vector<HandleRange>> RemovedVersions::FindLiveRuns(
    const CatalogState& state, const RowChanges::OfRelation& rows) {
  VARVE_ASSIGN_OR_RETURN(Cursor stored, Read(state, rows));
  std::vector<HandleRange> runs;
  std::string_view first;
  std::string_view last;
  size_t length = 0;
  const auto end_run = [&] {
    if (!IsLargeChange(std::exchange(length, 0))) return;
    // The handles at its ends may have other ordinals that stay.
    const std::string_view lowest = HandleWithoutOrdinal(*rows.relation, first);
    const std::string_view highest = HandleWithoutOrdinal(*rows.relation, last);
    if (lowest < highest) runs.push_back({PrefixSuccessor(lowest), std::string(highest)});
  };
  for (const auto& [key, removed] : rows.removed) {
    const std::optional<Found> found = stored.Next(key);
    if (!found.has_value() || !IsCurrent(found->version.end)) continue;
    if (!found->follows_last) end_run();
    last = found->version.handle;
    if (length++ == 0) first = last;
  }
  end_run();
  return runs;
}

}  // namespace varve
