#include "catalog/read_view.h"

#include <algorithm>

#include "absl/time/clock.h"
#include "base/coding.h"
#include "base/key_codec.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/retained.h"
#include "catalog/scan_path.h"
#include "catalog/state_cursor.h"
#include "catalog/store_scan.h"
#include "catalog/tiered_scan.h"
#include "relations/handle.h"
#include "relations/payload_codec.h"
#include "store/row_store.h"
#include "store/store_format.h"
#include "tiers/tier_metrics.h"

namespace varve {
namespace {

// What is wrong with a columnar file of the relation that could not be opened.
absl::Status DamageOf(const CatalogState& state, RelationId relation) {
  const RelationColumns* const columns =
      state.columnar == nullptr ? nullptr : state.columnar->Find(relation);
  return columns == nullptr ? absl::OkStatus() : columns->damage;
}

}  // namespace

ReadView::ReadView(std::shared_ptr<const CatalogState> state, SnapshotId snapshot,
                   std::shared_ptr<const void> hold)
    : state_(std::move(state)), snapshot_(snapshot), taken_(absl::Now()), hold_(std::move(hold)) {}

bool ReadView::is_current() const {
  // While rows of snapshots are there that are not, those without an end need not have begun.
  return snapshot_ == state_->last_snapshot && !state_->draft_reach.has_value();
}
Csn ReadView::csn() const {
  return state_->csn;
}
SnapshotId ReadView::last_snapshot() const {
  return state_->last_snapshot;
}
const RelationDirectory& ReadView::relations() const {
  return *state_->directory;
}

absl::StatusOr<std::optional<VersionedRow>> ReadView::Get(const RelationSchema& relation,
                                                          std::span<const Datum> key) const {
  PointReader reader(*this);
  VersionedRow row;
  VARVE_ASSIGN_OR_RETURN(const bool found, reader.Get(relation, key, &row));
  if (!found) {
    return std::nullopt;
  }
  // The reader's row borrows from the reader; a copy owns its bytes.
  return VersionedRow{
      .values = Row(row.values.values()), .begin = row.begin, .end = row.end, .csn = row.csn};
}

absl::StatusOr<std::optional<VersionedRow>> ReadView::GetByUnique(const RelationSchema& relation,
                                                                  int64_t id) const {
  if (!relation.unique_column.has_value()) {
    return absl::InvalidArgumentError(
        StrCat(relation.name, " has no unique column beside its key"));
  }
  std::string handle;
  const rocksdb::Status status =
      state_->store->db().Get(state_->read_options(), state_->store->family(Family::kLive),
                              ToSlice(IndexKey(relation.id, id)), &handle);
  if (status.IsNotFound()) {
    return std::nullopt;
  }
  VARVE_RETURN_IF_ERROR(FromRocksDb(status, StrCat("reading ", relation.name)));
  DecodedHandle decoded;
  VARVE_RETURN_IF_ERROR(DecodeHandle(relation, handle, &decoded));
  return Get(relation, decoded.key);
}

absl::StatusOr<std::vector<VersionedRow>> ReadView::Versions(const RelationSchema& relation,
                                                             std::span<const Datum> key) const {
  std::string handle;
  VARVE_RETURN_IF_ERROR(AppendHandle(relation, key, &handle));
  const RelationRef ref = state_->directory->FindById(relation.id);
  if (ref == nullptr) {
    return absl::NotFoundError(StrCat("there is no relation ", relation.name));
  }
  StateCursor cursor(*state_, ref, VersionSet::kBoth, handle);
  VARVE_RETURN_IF_ERROR(cursor.Start());
  std::vector<VersionedRow> rows;
  while (cursor.valid()) {
    const StoredVersion version = cursor.version();
    const SnapshotInterval interval = {.begin = version.begin, .end = version.end};
    VARVE_ASSIGN_OR_RETURN(Row values, DecodeRow(ref, version.handle, interval, version.payload));
    rows.push_back({.values = std::move(values),
                    .begin = version.begin,
                    .end = version.end,
                    .csn = version.csn});
    VARVE_RETURN_IF_ERROR(cursor.Next());
  }
  // The cursor goes ordinal by ordinal; rows of equal keys may overlap.
  std::stable_sort(rows.begin(), rows.end(),
                   [](const VersionedRow& a, const VersionedRow& b) { return a.begin < b.begin; });
  return rows;
}

absl::StatusOr<std::unique_ptr<RowScan>> ReadView::Scan(RelationRef relation,
                                                        ScanOptions options) const {
  VARVE_ASSIGN_OR_RETURN(ScanRequest request,
                         ResolveScan(std::move(relation), std::move(options), snapshot_));
  return Scan(std::move(request));
}

absl::StatusOr<std::unique_ptr<RowScan>> ReadView::Scan(ScanRequest request) const {
  if (request.options.rows == ScanRows::kRetainedVersions && request.retained == nullptr) {
    VARVE_ASSIGN_OR_RETURN(RetainedSnapshots retained,
                           FindRetained(*state_, {&snapshot_, 1}, taken_));
    request.retained = std::make_shared<const RetainedSnapshots>(std::move(retained));
  }
  VARVE_ASSIGN_OR_RETURN(const bool by_tiers, IsAnsweredByTiers(*state_, request));
  if (by_tiers) {
    return std::make_unique<TieredScan>(*this, std::move(request));
  }
  // Said where columns would have answered but for a file that cannot be opened.
  const bool is_theirs = request.options.path == ScanPath::kAuto && request.range.lower.empty() &&
                         !request.all_versions();
  const absl::Status damage =
      is_theirs ? DamageOf(*state_, request.relation->id) : absl::OkStatus();
  if (!damage.ok()) {
    NoteDamage(request.relation->name, damage);
  }
  return std::make_unique<StoreScan>(*this, std::move(request), std::string(MessageOf(damage)));
}

}  // namespace varve
