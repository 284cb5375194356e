// What a RowTransaction sees: the base with its own rows.

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/overlay_scan.h"
#include "catalog/retained.h"
#include "catalog/retained_cache.h"
#include "catalog/row_transaction_state.h"
#include "catalog/state_cursor.h"
#include "relations/handle.h"
#include "tiers/columnar_format.h"
#include "tiers/memory_format.h"

namespace varve {
namespace {

// Tells of which child rows the parents are visible, where the transaction has changed parents.
class ParentSight {
 public:
  ParentSight(const RowTransaction::State& state, RelationRef relation, SnapshotId at)
      : state_(state),
        relation_(std::move(relation)),
        parent_(state.directory->FindById(relation_->parent)),
        at_(at),
        changes_(state.rows.Find(parent_->id)),
        before_(state.rows.next_change()) {}

  absl::StatusOr<bool> IsVisible(std::string_view handle) {
    VARVE_RETURN_IF_ERROR(
        DecodeHandle(*relation_, HandleWithoutOrdinal(*relation_, handle), &decoded_));
    std::vector<Datum> key;
    for (const size_t column : relation_->parent_handle) {
      const auto place = std::find(relation_->handle.begin(), relation_->handle.end(), column);
      key.push_back(decoded_.key[static_cast<size_t>(place - relation_->handle.begin())]);
    }
    std::string parent;
    VARVE_RETURN_IF_ERROR(AppendHandle(*parent_, key, &parent));
    const auto known = known_.find(parent);
    if (known != known_.end()) {
      return known->second;
    }
    VARVE_ASSIGN_OR_RETURN(const bool is_visible, Find(parent));
    known_.emplace(std::move(parent), is_visible);
    return is_visible;
  }

 private:
  absl::StatusOr<bool> Find(std::string_view handle) const {
    for (auto it = changes_->added.lower_bound(handle);
         it != changes_->added.end() && std::string_view(it->first).starts_with(handle); ++it) {
      const RowChanges::AddedRow& row = it->second;
      if (row.IsThere(before_) && varve::IsVisible(row.interval, at_)) {
        return true;
      }
    }
    if (!state_.HasRowsOfBase(parent_->id)) {
      return false;
    }
    StateCursor cursor(*state_.base.state(), parent_, VersionSet::kBoth, handle);
    VARVE_RETURN_IF_ERROR(cursor.Start());
    while (cursor.valid()) {
      const StoredVersion version = cursor.version();
      if (varve::IsVisible(version.begin, version.end, at_) &&
          !changes_->Removes(version.handle, version.begin, before_)) {
        return true;
      }
      VARVE_RETURN_IF_ERROR(cursor.Next());
    }
    return false;
  }

  const RowTransaction::State& state_;
  const RelationRef relation_;
  const RelationRef parent_;
  const SnapshotId at_;
  const RowChanges::OfRelation* const changes_;
  const uint64_t before_;
  absl::flat_hash_map<std::string, bool> known_;
  DecodedHandle decoded_;
};

// The changes a transaction had made to a relation when the scan began.
class ChangesOverlay : public ScanOverlay {
 public:
  // `rows` null: none of its own. `at`: only what is visible there. `parents`: only rows whose
  // parents are.
  ChangesOverlay(const RowChanges::OfRelation* rows, uint64_t before, std::string_view first,
                 std::optional<SnapshotId> at, std::optional<ParentSight> parents)
      : rows_(rows),
        before_(before),
        at_(at),
        parents_(std::move(parents)),
        hides_any_(parents_.has_value() || (rows != nullptr && !rows->removed.empty())) {
    if (rows_ != nullptr) {
      next_ = rows_->added.lower_bound(first);
    }
  }

  bool HidesAny() const override { return hides_any_; }

  absl::StatusOr<bool> Hides(std::string_view handle, SnapshotId begin) override {
    if (rows_ != nullptr && rows_->Removes(handle, begin, before_, &last_hidden_)) {
      return true;
    }
    if (!parents_.has_value()) {
      return false;
    }
    VARVE_ASSIGN_OR_RETURN(const bool is_visible, parents_->IsVisible(handle));
    return !is_visible;
  }

  absl::StatusOr<const StoredVersion*> Next() override {
    while (rows_ != nullptr && next_ != rows_->added.end()) {
      const auto& [name, row] = *next_++;
      if (!row.IsThere(before_) || (at_.has_value() && !IsVisible(row.interval, *at_))) {
        continue;
      }
      if (parents_.has_value()) {
        VARVE_ASSIGN_OR_RETURN(const bool is_visible, parents_->IsVisible(name));
        if (!is_visible) {
          continue;
        }
      }
      version_ = {.handle = name,
                  .begin = row.interval.begin,
                  .end = row.interval.end,
                  .payload = row.payload};
      return &version_;
    }
    return nullptr;
  }

 private:
  const RowChanges::OfRelation* const rows_;
  const uint64_t before_;
  const std::optional<SnapshotId> at_;
  std::optional<ParentSight> parents_;
  const bool hides_any_;
  RowChanges::AddedRows::const_iterator next_;
  VersionMap<RowChanges::RemovedVersion>::Hint last_hidden_;
  StoredVersion version_;
};

// To read fewer rows takes less than to share them out.
constexpr uint64_t kLeastRowsOfPart = 32'768;

// Ranges of handles with about as many rows of columnar files each, in their order: together that
// of the request.
std::vector<HandleRange> PartsOf(const CatalogState& state, const ScanRequest& request,
                                 size_t most) {
  struct Piece {
    std::string first;
    uint64_t rows_before = 0;
  };
  std::vector<Piece> packs;
  uint64_t rows = 0;
  const RelationColumns* const files = state.columnar->Find(request.relation->id);
  if (files != nullptr) {
    for (const ColumnarSegment& segment : files->segments) {
      if (!segment.live.has_value() || Intersection(segment.range, request.range).empty()) {
        continue;
      }
      const ColumnarTable& table = *segment.live->table;
      for (size_t pack = SeekPack(table, request.range.lower); pack < table.num_packs(); ++pack) {
        std::string first = FirstHandle(table, pack);
        if (!request.range.IsBelowUpper(first)) {
          break;
        }
        packs.push_back({std::move(first), rows});
        rows += table.rows_of_pack(pack);
      }
    }
  }
  const uint64_t count = std::clamp<uint64_t>(rows / kLeastRowsOfPart, 1, most);
  std::vector<HandleRange> parts = {request.range};
  for (const Piece& pack : packs) {
    if (pack.rows_before >= rows * parts.size() / count && parts.size() < count &&
        pack.first > parts.back().lower) {
      parts.push_back({.lower = pack.first, .upper = parts.back().upper});
      parts[parts.size() - 2].upper = pack.first;
    }
  }
  return parts;
}

}  // namespace

absl::StatusOr<std::shared_ptr<const RetainedSnapshots>> RowTransaction::State::Retained(
    const RelationSchema& relation) {
  // Rows that nothing but retention takes away, one by one.
  const bool may_lose_rows =
      !relation.definition && (relation.versioning == Versioning::kInterval ||
                               relation.versioning == Versioning::kViaParent);
  if (!may_lose_rows) {
    static const auto& all = *new std::shared_ptr<const RetainedSnapshots>(
        std::make_shared<const RetainedSnapshots>(RetainedSnapshots::All()));
    return all;
  }
  return hides_expired ? RetainedAfterCommit() : RetainedByBase();
}

absl::StatusOr<std::shared_ptr<const RetainedSnapshots>>
RowTransaction::State::RetainedAfterCommit() {
  VARVE_ASSIGN_OR_RETURN(std::shared_ptr<const RetainedSnapshots> of_base, RetainedByBase());
  const RowChanges::OfRelation* const snapshots = rows.Find(kSnapshot);
  if (snapshots == nullptr) return of_base;
  auto left = std::make_shared<RetainedSnapshots>(*of_base);
  for (const auto& [key, version] : snapshots->removed) {
    const SnapshotId id = BeginOfVersionKey(key);
    if (!snapshots->HasRow(HandleOfVersionKey(key))) left->Remove({id, id + 1});
  }
  return left;
}

absl::StatusOr<std::shared_ptr<const RetainedSnapshots>> RowTransaction::State::RetainedByBase() {
  const std::lock_guard<std::mutex> lock(retained_mutex);
  if (retained == nullptr) {
    VARVE_ASSIGN_OR_RETURN(retained, catalog->listener<RetainedCache>().Find(*base.state()));
  }
  return retained;
}

absl::StatusOr<ScanRequest> RowTransaction::State::ResolveBase(const ReadView& view,
                                                               const RelationRef& relation,
                                                               ScanOptions options) {
  VARVE_ASSIGN_OR_RETURN(ScanRequest request,
                         ResolveScan(relation, std::move(options), view.snapshot()));
  if (request.options.rows == ScanRows::kRetainedVersions) {
    VARVE_ASSIGN_OR_RETURN(request.retained, Retained(*relation));
  }
  return request;
}

absl::StatusOr<std::unique_ptr<RowScan>> RowTransaction::State::ScanBase(
    const ReadView& view, const RelationRef& relation, ScanOptions options) {
  VARVE_ASSIGN_OR_RETURN(ScanRequest request, ResolveBase(view, relation, std::move(options)));
  return view.Scan(std::move(request));
}

absl::StatusOr<ReadView> RowTransaction::State::ViewAt(SnapshotId at) const {
  const SnapshotId last = LastSnapshot().value_or(kMaxSnapshotId);
  if (at > last) {
    return absl::NotFoundError(StrCat("snapshot ", at, " is in the future: the latest is ", last));
  }
  if (at < base.last_snapshot()) {
    VARVE_RETURN_IF_ERROR(CheckReadable(*base.state(), at, absl::Now()));
    return ReadView(base.state(), at);
  }
  // Rows of a draft may begin behind its last snapshot.
  return base.state()->draft_reach.has_value() ? ReadView(base.state(), at) : base;
}

absl::StatusOr<std::vector<std::unique_ptr<RowScan>>> RowTransaction::State::ScanInParts(
    const RelationRef& relation, ScanOptions options, std::optional<SnapshotId> at, size_t most) {
  const auto is_changed = [&](RelationId id) {
    const RowChanges::OfRelation* const changes = rows.Find(id);
    return changes != nullptr && !changes->empty();
  };
  const bool can_be_parted =
      most > 1 && options.order == ScanOrder::kAny && !options.limit.has_value() &&
      HasRowsOfBase(relation->id) && !is_changed(relation->id) &&
      (relation->versioning != Versioning::kViaParent || !is_changed(relation->parent));
  std::vector<std::unique_ptr<RowScan>> parts;
  if (!can_be_parted) {
    VARVE_ASSIGN_OR_RETURN(parts.emplace_back(), Scan(relation, std::move(options), at));
    return parts;
  }
  ReadView view = base;
  if (options.rows == ScanRows::kVisible) {
    VARVE_ASSIGN_OR_RETURN(view, ViewAt(at.value_or(LastSnapshot().value_or(kMaxSnapshotId))));
  }
  VARVE_ASSIGN_OR_RETURN(const ScanRequest whole, ResolveBase(view, relation, std::move(options)));
  for (HandleRange& range : PartsOf(*view.state(), whole, most)) {
    ScanRequest part = whole;
    part.range = std::move(range);
    VARVE_ASSIGN_OR_RETURN(parts.emplace_back(), view.Scan(std::move(part)));
  }
  return parts;
}

absl::StatusOr<std::unique_ptr<RowScan>> RowTransaction::State::Scan(const RelationRef& relation,
                                                                     ScanOptions options,
                                                                     std::optional<SnapshotId> at) {
  ReadView view = base;
  std::optional<SnapshotId> visible_at;
  if (options.rows == ScanRows::kVisible) {
    visible_at = at.value_or(LastSnapshot().value_or(kMaxSnapshotId));
    VARVE_ASSIGN_OR_RETURN(view, ViewAt(*visible_at));
  }
  const RowChanges::OfRelation* changes = rows.Find(relation->id);
  changes = changes == nullptr || changes->empty() ? nullptr : changes;
  const RowChanges::OfRelation* const parents =
      visible_at.has_value() && relation->versioning == Versioning::kViaParent
          ? rows.Find(relation->parent)
          : nullptr;
  const bool follows_parents = parents != nullptr && !parents->empty();
  const bool has_base = HasRowsOfBase(relation->id);
  if (has_base && changes == nullptr && !follows_parents) {
    return ScanBase(view, relation, std::move(options));
  }
  VARVE_ASSIGN_OR_RETURN(ScanRequest request,
                         ResolveScan(relation, std::move(options), visible_at.value_or(0)));
  auto overlay = std::make_unique<ChangesOverlay>(
      changes, rows.next_change(), request.range.lower, visible_at,
      follows_parents ? std::optional<ParentSight>(std::in_place, *this, relation, *visible_at)
                      : std::nullopt);
  std::unique_ptr<RowScan> base_rows;
  if (has_base) {
    ScanOptions base_options = OverlayScan::BaseOptions(request.options, *overlay);
    if (follows_parents) {
      base_options.rows = ScanRows::kAllVersions;  // the overlay knows which parents count
    }
    VARVE_ASSIGN_OR_RETURN(base_rows, ScanBase(view, relation, std::move(base_options)));
  }
  return OverlayScan::Open(std::move(request), std::move(base_rows), std::move(overlay));
}

}  // namespace varve
