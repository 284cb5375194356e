#include "catalog/removed_versions.h"

#include <cassert>
#include <cstdint>
#include <cstring>
#include <iterator>
#include <utility>

#include "base/status.h"
#include "catalog/change_feed.h"
#include "relations/handle.h"
#include "store/change_record.h"
#include "store/version_seeker.h"
#include "tiers/memory_format.h"

namespace varve {
namespace {

struct RemovedEntry {
  SnapshotId begin = 0;
  SnapshotId end = kNoEnd;
  Csn csn = 0;
  uint32_t payload_bytes = 0;
  bool follows_last = false;
};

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
  const RemovedEntry entry = {.begin = version.begin,
                              .end = version.end,
                              .csn = version.csn,
                              .payload_bytes = static_cast<uint32_t>(version.payload.size()),
                              .follows_last = follows_last};
  char* const bytes = arena->allocate(sizeof(entry) + entry.payload_bytes);
  std::memcpy(bytes, &entry, sizeof(entry));
  version.payload.copy(bytes + sizeof(entry), entry.payload_bytes);
  return bytes;
}

}  // namespace

std::optional<RemovedVersions::Found> RemovedVersions::Cursor::Next(std::string_view key) {
  assert(next_ != entries_->end());
  const char* const bytes = *next_++;
  if (bytes == nullptr) return std::nullopt;
  RemovedEntry entry;
  std::memcpy(&entry, bytes, sizeof(entry));
  return Found{.version = {.handle = HandleOfVersionKey(key),
                           .begin = entry.begin,
                           .end = entry.end,
                           .csn = entry.csn,
                           .payload = {bytes + sizeof(entry), entry.payload_bytes}},
               .follows_last = entry.follows_last};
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
  ArenaAllocator<char> arena;
  auto entries = std::make_shared<Entries>(arena);
  VersionSeeker stored(state, VersionSeeker::Order::kAscending);
  for (const auto& [key, removed] : rows.removed) {
    VARVE_ASSIGN_OR_RETURN(
        const StoredVersion* const version,
        stored.Find(*rows.relation, HandleOfVersionKey(key), BeginOfVersionKey(key)));
    entries->push_back(version == nullptr ? nullptr
                                          : CopyRemoved(*version, stored.follows_last(), &arena));
  }
  copy = {.read_at = state.csn, .edition = rows.removed.edition(), .entries = std::move(entries)};
  return Cursor(copy.entries);
}

}  // namespace varve
