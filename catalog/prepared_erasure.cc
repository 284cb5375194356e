#include "catalog/prepared_erasure.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <string>
#include <utility>

#include "base/status.h"
#include "catalog/change_feed.h"
#include "catalog/row_transaction_state.h"
#include "store/change_record.h"
#include "store/version_cursor.h"
#include "tiers/memory_format.h"

namespace varve {

absl::StatusOr<std::optional<PreparedErasure>> PreparedErasure::Read(const CatalogState& state,
                                                                     const RelationRef& relation,
                                                                     SnapshotId up_to) {
  assert(relation->begin_column.has_value());
  PreparedErasure erasure;
  erasure.store_ = state.store;
  erasure.read_at_ = state.csn;
  erasure.relation_ = relation->id;
  erasure.up_to_ = up_to;
  std::array<bool, 2> took_last = {};  // of the ended and of the live versions
  std::string key;
  VersionCursor cursor(state, relation, VersionSet::kBoth, "");
  VARVE_RETURN_IF_ERROR(cursor.Start());
  while (cursor.valid()) {
    const StoredVersion& version = cursor.version();
    const bool is_taken = version.begin <= up_to;
    const bool follows_last = std::exchange(took_last[IsCurrent(version.end) ? 1 : 0], is_taken);
    if (is_taken) {
      key.clear();
      AppendVersionKey(version.handle, version.begin, &key);
      if (erasure.keys_.lower_bound(key) != erasure.keys_.end()) return std::nullopt;
      erasure.keys_.Insert(key, {});
      erasure.versions_.Add(version, follows_last);
    }
    VARVE_RETURN_IF_ERROR(cursor.Next());
  }
  return erasure;
}

absl::StatusOr<bool> PreparedErasure::IsValidFor(const CatalogState& state, RelationId relation,
                                                 SnapshotId up_to) const {
  if (store_.lock() != state.store || state.csn < read_at_ || relation != relation_ ||
      up_to != up_to_) {
    return false;
  }
  VARVE_ASSIGN_OR_RETURN(const bool has_changed, HasChangeSince(state, read_at_, relation_,
                                                                [&](const ChangeRecord& record) {
                                                                  return record.begin <= up_to_;
                                                                }));
  return !has_changed;
}

bool PreparedErasure::Equals(const RowChanges::OfRelation& changes) const {
  return changes.added.empty() && changes.emptied == RowChanges::kNever &&
         std::equal(keys_.begin(), keys_.end(), changes.removed.begin(), changes.removed.end(),
                    [](const auto& a, const auto& b) { return a.first == b.first; });
}

absl::Status RowTransaction::Erase(const RelationRef& relation, PreparedErasure erasure) {
  assert(erasure.relation_ == relation->id && erasure.read_at_ <= base().csn());
  VARVE_RETURN_IF_ERROR(state_->CheckRelation(relation));
  if (const auto* changes = state_->rows.Find(relation->id);
      changes == nullptr || changes->empty()) {
    state_->rows.RemoveAll(relation, std::move(erasure.keys_), base().csn());
  }
  state_->removed_versions.Adopt(*state_->rows.Find(relation->id), erasure.read_at_,
                                 std::move(erasure.versions_));
  return absl::OkStatus();
}

}  // namespace varve
