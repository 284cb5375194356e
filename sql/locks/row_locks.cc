#include "sql/locks/row_locks.h"

#include <optional>
#include <utility>

#include "absl/hash/hash.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/catalog_state.h"
#include "catalog/commit_log.h"
#include "catalog/row_changes.h"
#include "relations/handle.h"
#include "sql/values/sql_error.h"
#include "store/handle_gaps.h"
#include "store/version_cursor.h"
#include "store/version_seeker.h"

namespace varve::sql {
namespace {

// Under snapshot isolation, further updates and deletes are checked only by the commit, which gives
// the same SQLSTATE. That spares a large change one read for each row.
constexpr size_t kWritesCheckedAtOnce = 1'000;

bool HasPrimaryKey(const RelationSchema& relation) {
  return relation.declared_key || relation.unique_column.has_value();
}

// Keeps the lowest bits of the number, so that neighbours share a bitmap of RowLockSet.
template <typename... Rest>
uint64_t Fingerprint(uint64_t number, const Rest&... rest) {
  constexpr uint64_t kRows = RowLockSet::kRowsPerBitmap;
  return absl::HashOf(number / kRows, rest...) / kRows * kRows + number % kRows;
}

uint64_t HandleFingerprint(std::string_view handle, SnapshotId begin = 0) {
  if (handle.empty()) return Fingerprint(begin);
  return Fingerprint(static_cast<uint8_t>(handle.back()), handle.substr(0, handle.size() - 1),
                     begin);
}

// Requires: HasPrimaryKey. `handle`: without ordinal.
uint64_t KeyFingerprint(const RelationSchema& relation, std::string_view handle) {
  if (!relation.unique_column.has_value()) return HandleFingerprint(handle);
  return Fingerprint(UniqueIdOf(relation, handle).value_or(std::nullopt).value_or(0));
}

uint64_t RowFingerprint(const RelationSchema& relation, const RowVersion& version) {
  return HasPrimaryKey(relation)
             ? KeyFingerprint(relation, HandleWithoutOrdinal(relation, version.handle))
             : HandleFingerprint(version.handle,
                                 relation.begin_column.has_value() ? version.begin : 0);
}

// The commit that wrote the first version of a handle; nullopt: the state has none.
absl::StatusOr<std::optional<Csn>> WriterOf(const ReadView& view, const RelationRef& relation,
                                            std::string_view handle) {
  VersionCursor cursor(*view.state(), relation, VersionSet::kBoth, handle);
  VARVE_RETURN_IF_ERROR(cursor.Start());
  while (cursor.valid()) {
    if (cursor.version().handle == handle) return std::optional(cursor.version().csn);
    VARVE_RETURN_IF_ERROR(cursor.Next());
  }
  return std::optional<Csn>();
}

absl::Status ConcurrentChange(std::string_view kind) {
  return MakeError(sqlstate::kSerializationFailure,
                   StrCat("could not serialize access due to concurrent ", kind));
}

bool IsDuplicatePrimaryKey(const absl::Status& status) {
  const std::optional<DuplicateKey> key = DuplicateKeyOf(status);
  return key.has_value() && key->constraint.ends_with("_pkey");
}

}  // namespace

struct RowLocks::Latest {
  explicit Latest(ReadView written)
      : view(std::move(written)), gaps(*view.state()), versions(*view.state()) {}

  absl::StatusOr<bool> IsKeyFree(const RelationSchema& relation, std::string_view handle) {
    if (!relation.unique_column.has_value()) return gaps.IsFree(relation, handle);
    VARVE_ASSIGN_OR_RETURN(const std::optional<int64_t> id, UniqueIdOf(relation, handle));
    return gaps.IsIdFree(relation, id.value_or(0));
  }

  ReadView view;
  HandleGaps gaps;
  VersionSeeker versions;
};

RowLocks::RowLocks(Catalog* catalog, std::string_view schema, const RowTransaction* rows)
    : catalog_(*catalog), schema_(schema), rows_(*rows) {}

RowLocks::~RowLocks() = default;

void RowLocks::Enable(SessionLocks* locks, std::string_view exempt_table) {
  locks_ = locks;
  exempt_table_ = exempt_table;
}

bool RowLocks::IsShared(const RelationSchema& relation) const {
  if (locks_ == nullptr || relation.name == exempt_table_) return false;
  const RelationRef in_base = rows_.base().relations().FindById(relation.id);
  const RowChanges::OfRelation* const changes = rows_.row_changes().Find(relation.id);
  return in_base != nullptr && !in_base->absent &&
         (changes == nullptr || changes->emptied == RowChanges::kNever);
}

LockRequest RowLocks::RequestFor(const RelationSchema& relation, uint64_t row,
                                 LockModes modes) const {
  LockRequest request = {
      .name = {.schema = schema_, .table = relation.name}, .row = row, .modes = modes};
  // Of the dynamic relations, only inlined tables have a begin.
  const bool is_of_lake = !relation.dynamic || relation.begin_column.has_value();
  request.passes_stalled = locks_->MayPassStalled(request, is_of_lake);
  return request;
}

RowLocks::Latest* RowLocks::FindLatest() {
  ReadView written = catalog_.Written();
  if (written.csn() == rows_.base().csn()) {
    latest_.reset();
  } else if (latest_ == nullptr || latest_->view.csn() != written.csn()) {
    latest_ = std::make_unique<Latest>(std::move(written));
  }
  return latest_.get();
}

// --- Rows that are there ---

absl::StatusOr<RowLocks::Change> RowLocks::ChangeOf(const RelationRef& relation,
                                                    const RowVersion& version) {
  Latest* const latest = RowChanges::IsOwnName(*relation, version.handle) ? nullptr : FindLatest();
  if (latest == nullptr) return Change::kNone;
  VARVE_ASSIGN_OR_RETURN(const StoredVersion* const now,
                         latest->versions.Find(*relation, version.handle, version.begin));
  if (now != nullptr) return now->csn > rows_.base().csn() ? Change::kUpdated : Change::kNone;
  // Scans also show computed rows, which no state has.
  VARVE_ASSIGN_OR_RETURN(const std::optional<Row> before, rows_.ReadBase(relation, version));
  return before.has_value() ? Change::kDeleted : Change::kNone;
}

absl::Status RowLocks::CheckRowIsCurrent(const RelationRef& relation, const RowVersion& version,
                                         LockModes modes) {
  const bool is_write = (modes & lock_mode::kKeyWrite) != 0;
  if (is_write && !locks_->rereads() && ++checked_writes_ > kWritesCheckedAtOnce) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const Change change, ChangeOf(relation, version));
  if (change == Change::kNone || (change == Change::kUpdated && modes == lock_mode::kForKeyShare)) {
    return absl::OkStatus();
  }
  if (locks_->rereads()) {
    // The attempt goes on and locks its other rows, so that one more attempt is enough.
    locks_->Repeat().IgnoreError();
    return absl::OkStatus();
  }
  VARVE_RETURN_IF_ERROR(catalog_.WaitForPublication(latest_->view));  // a retry must see it
  // Without a key, an updated row cannot be told from a deleted one.
  const bool is_deleted = change == Change::kDeleted && HasPrimaryKey(*relation);
  return ConcurrentChange(is_write && is_deleted ? "delete" : "update");
}

absl::StatusOr<bool> RowLocks::Lock(const RelationRef& relation, const RowVersion& version,
                                    LockModes mode, IfLocked if_locked) {
  using Taken = SessionLocks::Taken;
  if (!IsShared(*relation) ||
      (!HasPrimaryKey(*relation) && RowChanges::IsOwnName(*relation, version.handle))) {
    return true;
  }
  const LockRequest request = RequestFor(*relation, RowFingerprint(*relation, version), mode);
  VARVE_ASSIGN_OR_RETURN(Taken taken, locks_->Take(request, /*waits=*/false));
  if (taken == Taken::kNot) {
    // No outcome of a wait could save a transaction whose row has changed already.
    if (!locks_->rereads()) VARVE_RETURN_IF_ERROR(CheckRowIsCurrent(relation, version, mode));
    if (if_locked == IfLocked::kSkip) return false;
    if (if_locked == IfLocked::kFail) {
      return MakeError(kLockNotAvailable,
                       StrCat("could not obtain lock on row in relation \"", relation->name, "\""));
    }
    VARVE_ASSIGN_OR_RETURN(taken, locks_->Take(request, /*waits=*/true));
  }
  if (taken == Taken::kNow) VARVE_RETURN_IF_ERROR(CheckRowIsCurrent(relation, version, mode));
  return true;
}

absl::Status RowLocks::LockToDelete(const RelationRef& relation, const RowVersion& version) {
  return Lock(relation, version, lock_mode::kForUpdate | lock_mode::kKeyWrite, IfLocked::kWait)
      .status();
}

absl::Status RowLocks::Update(const RelationRef& relation, const RowVersion& version,
                              std::span<const Datum> row, Write write) {
  is_conflict_invisible_ = false;
  if (!IsShared(*relation)) return write();
  handle_.clear();
  const bool keeps_key = HasPrimaryKey(*relation) &&
                         AppendHandleOfRow(*relation, row, &handle_).ok() &&
                         KeyFingerprint(*relation, handle_) == RowFingerprint(*relation, version);
  const LockModes mode = keeps_key ? lock_mode::kForNoKeyUpdate : lock_mode::kForUpdate;
  VARVE_RETURN_IF_ERROR(
      Lock(relation, version, mode | lock_mode::kKeyWrite, IfLocked::kWait).status());
  return keeps_key ? write() : Insert(relation, row, write);
}

// --- New keys ---

absl::Status RowLocks::Insert(const RelationRef& relation, std::span<const Datum> row,
                              Write write) {
  is_conflict_invisible_ = false;
  handle_.clear();
  // Snapshot ids are ordered by the commit turn, which a stalled client loses.
  if (!HasPrimaryKey(*relation) || relation->id == kSnapshot || !IsShared(*relation) ||
      !AppendHandleOfRow(*relation, row, &handle_).ok()) {
    return write();
  }
  if (relation->id == kSnapshotChanges) {
    const LockRequest claim =
        RequestFor(*relation, KeyFingerprint(*relation, handle_), lock_mode::kKeyClaim);
    VARVE_RETURN_IF_ERROR(locks_->Take(claim, /*waits=*/true).status());
    return write();
  }
  const LockRequest request =
      RequestFor(*relation, KeyFingerprint(*relation, handle_), lock_mode::kKeyWrite);
  VARVE_ASSIGN_OR_RETURN(const SessionLocks::Taken taken, locks_->Take(request, /*waits=*/true));
  if (taken == SessionLocks::Taken::kAlready) return write();
  absl::Status status = CheckKeyIsCurrent(relation, write());
  if (!status.ok()) locks_->owner().Release(request);
  return status;
}

absl::Status RowLocks::AwaitSnapshotOutcome(const RelationRef& relation,
                                            std::span<const Datum> row) {
  const SnapshotId last_visible = rows_.base().last_snapshot();
  // A transaction that has added a snapshot is itself a commit, and must not wait for its rivals.
  if (relation->id != kSnapshotChanges || !IsShared(*relation) ||
      rows_.last_snapshot() > last_visible) {
    return absl::OkStatus();
  }
  const Datum& id = row[relation->handle[0]];
  if (id.is_null() || std::cmp_less_equal(id.int64_value(), last_visible)) return absl::OkStatus();
  handle_.clear();
  VARVE_RETURN_IF_ERROR(AppendHandleOfRow(*relation, row, &handle_));
  LockRequest request =
      RequestFor(*relation, KeyFingerprint(*relation, handle_), lock_mode::kKeyWrite);
  request.passes_stalled = false;  // A stalled transaction can still commit.
  VARVE_RETURN_IF_ERROR(locks_->Take(request, /*waits=*/true).status());
  locks_->owner().Release(request);
  // A commit gives up its claim when it is written, which is before it is durable and visible.
  const Latest* const latest = FindLatest();
  if (latest != nullptr && std::cmp_less_equal(id.int64_value(), latest->view.last_snapshot())) {
    return LoseKey(ConcurrentChange("update"));
  }
  // A commit whose sync has failed may have reached the log, and so may one of another server.
  RowStore* const store = rows_.base().state()->store.get();
  VARVE_RETURN_IF_ERROR(store->CheckWritable());
  return catalog_.commit_log().Confirm(store);
}

absl::Status RowLocks::CheckKeyIsCurrent(const RelationRef& relation, const absl::Status& written) {
  Latest* const latest = written.ok() || IsDuplicatePrimaryKey(written) ? FindLatest() : nullptr;
  if (latest == nullptr) return written;
  VARVE_ASSIGN_OR_RETURN(const bool is_free, latest->IsKeyFree(*relation, handle_));
  if (is_free && written.ok()) return written;
  if (is_free && relation->dynamic) {  // an equal key, such as 1.0 for 1.00, has another handle
    VARVE_ASSIGN_OR_RETURN(const bool was_free,
                           HandleGaps(*rows_.base().state()).IsFree(*relation, handle_));
    if (was_free) return written;
  }
  if (!is_free && !written.ok()) {
    VARVE_ASSIGN_OR_RETURN(const std::optional<Csn> writer,
                           WriterOf(latest->view, relation, handle_));
    if (writer.value_or(0) <= rows_.base().csn()) return written;
  }
  return LoseKey(is_free ? ConcurrentChange("delete") : DuplicateKeyError(*relation, handle_));
}

absl::Status RowLocks::LoseKey(absl::Status violation) {
  if (locks_->rereads()) return locks_->Repeat();
  VARVE_RETURN_IF_ERROR(catalog_.WaitForPublication(latest_->view));  // a retry must see it
  is_conflict_invisible_ = true;
  return violation;
}

absl::StatusOr<bool> RowLocks::LockIndexKey(const RelationSchema& relation, int64_t index,
                                            std::string_view key) {
  if (!IsShared(relation)) return false;
  VARVE_ASSIGN_OR_RETURN(
      const SessionLocks::Taken taken,
      locks_->Take(RequestFor(relation, absl::HashOf(index, key), lock_mode::kKeyWrite),
                   /*waits=*/true));
  return taken == SessionLocks::Taken::kNow;
}

void RowLocks::UnlockIndexKey(const RelationSchema& relation, int64_t index, std::string_view key) {
  locks_->owner().Release(RequestFor(relation, absl::HashOf(index, key), lock_mode::kKeyWrite));
}

const ReadView* RowLocks::WrittenSinceBase() {
  const Latest* const latest = FindLatest();
  return latest == nullptr ? nullptr : &latest->view;
}

absl::Status RowLocks::CheckConflictIsVisible() const {
  return is_conflict_invisible_ ? ConcurrentChange("update") : absl::OkStatus();
}

}  // namespace varve::sql
