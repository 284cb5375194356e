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

constexpr size_t kRemovedChunkBytes = size_t{1} << 20;

// In a chunk, the payload follows it.
struct RemovedEntry {
  SnapshotId begin = 0;
  SnapshotId end = kNoEnd;
  Csn csn = 0;
  uint32_t payload_bytes = 0;
  bool is_found = false;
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

// `version` null: there is none.
void AppendRemoved(const StoredVersion* version, bool follows_last,
                   std::deque<std::string>* chunks) {
  RemovedEntry entry;
  if (version != nullptr) {
    entry = {.begin = version->begin,
             .end = version->end,
             .csn = version->csn,
             .payload_bytes = static_cast<uint32_t>(version->payload.size()),
             .is_found = true,
             .follows_last = follows_last};
  }
  if (chunks->empty()) {
    chunks->emplace_back();
  } else if (chunks->back().size() + sizeof(entry) + entry.payload_bytes > kRemovedChunkBytes) {
    chunks->emplace_back().reserve(kRemovedChunkBytes);
  }
  chunks->back().append(reinterpret_cast<const char*>(&entry), sizeof(entry));
  if (version != nullptr) chunks->back().append(version->payload);
}

}  // namespace

std::optional<RemovedVersions::Found> RemovedVersions::Cursor::Next(std::string_view key) {
  if (offset_ == (*chunks_)[chunk_].size()) {
    ++chunk_;
    offset_ = 0;
  }
  const std::string_view rest = std::string_view((*chunks_)[chunk_]).substr(offset_);
  RemovedEntry entry;
  std::memcpy(&entry, rest.data(), sizeof(entry));
  offset_ += sizeof(entry) + entry.payload_bytes;
  if (!entry.is_found) return std::nullopt;
  return Found{.version = {.handle = HandleOfVersionKey(key),
                           .begin = entry.begin,
                           .end = entry.end,
                           .csn = entry.csn,
                           .payload = rest.substr(sizeof(entry), entry.payload_bytes)},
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
      return Cursor(copy.chunks);
    }
  }
  copy = {};
  auto chunks = std::make_shared<std::deque<std::string>>();
  VersionSeeker stored(state, VersionSeeker::Order::kAscending);
  for (const auto& [key, removed] : rows.removed) {
    VARVE_ASSIGN_OR_RETURN(
        const StoredVersion* const version,
        stored.Find(*rows.relation, HandleOfVersionKey(key), BeginOfVersionKey(key)));
    AppendRemoved(version, stored.follows_last(), chunks.get());
  }
  copy = {.read_at = state.csn, .edition = rows.removed.edition(), .chunks = std::move(chunks)};
  return Cursor(copy.chunks);
}

}  // namespace varve
