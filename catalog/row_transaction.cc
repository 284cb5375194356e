#include "catalog/row_transaction.h"

#include <algorithm>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit.h"
#include "catalog/ref_state.h"
#include "catalog/retained.h"
#include "catalog/row_transaction_state.h"
#include "catalog/state_cursor.h"
#include "relations/handle.h"
#include "relations/payload_codec.h"
#include "store/store_format.h"
#include "store/version_cursor.h"

namespace varve {
namespace {

// An end before the begin is refused only at the commit. A client that was overtaken writes such
// ends, and has to hear first that its snapshot's id is taken.
absl::Status EncodeWithAnyEnd(const RelationSchema& relation, std::span<const Datum> row,
                              EncodedRow* encoded) {
  absl::Status status = EncodeRow(relation, row, encoded);
  if (status.ok() || !relation.end_column.has_value() || *relation.end_column >= row.size()) {
    return status;
  }
  std::vector<Datum> live(row.begin(), row.end());
  const Datum end = std::exchange(live[*relation.end_column], Datum());
  if (end.is_null() || end.physical() != PhysicalType::kInt64 || end.int64_value() < 0) {
    return status;
  }
  VARVE_RETURN_IF_ERROR(EncodeRow(relation, live, encoded));
  encoded->interval.end = static_cast<SnapshotId>(end.int64_value());
  return absl::OkStatus();
}

}  // namespace

RowTransaction::RowTransaction(Catalog* catalog, Base base)
    : state_(std::make_unique<State>(catalog, base)) {}
RowTransaction::RowTransaction(Catalog* catalog, ReadView base)
    : state_(std::make_unique<State>(catalog, Base::kPublished, std::move(base))) {}
RowTransaction::~RowTransaction() = default;
RowTransaction::RowTransaction(RowTransaction&&) noexcept = default;
RowTransaction& RowTransaction::operator=(RowTransaction&&) noexcept = default;

// --- What it sees ---

absl::Status RowTransaction::Refresh() {
  VARVE_RETURN_IF_ERROR(state_->CheckOpen());
  ReadView latest = state_->Latest();
  if (latest.state() == state_->base.state()) {
    return absl::OkStatus();
  }
  VARVE_RETURN_IF_ERROR(state_->CheckRelationsRemain(latest.relations()));
  VARVE_ASSIGN_OR_RETURN(std::shared_ptr<const RelationDirectory> directory,
                         state_->edits.Apply(latest.state()->directory));
  state_->gaps.reset();  // these two read the old base
  state_->reader.versions.reset();
  state_->iterators.reset();
  state_->base = std::move(latest);
  state_->directory = std::move(directory);
  state_->retained.reset();
  return absl::OkStatus();
}

const ReadView& RowTransaction::base() const {
  return state_->base;
}
bool RowTransaction::has_changes() const {
  return !state_->rows.empty() || !state_->edits.empty();
}
std::vector<std::string> RowTransaction::ChangedRelations() const {
  std::vector<std::string> names;
  for (const auto& [id, changes] : state_->rows.relations()) {
    if (!changes.empty()) {
      names.push_back(changes.relation->name);
    }
  }
  return names;
}
const RowChanges& RowTransaction::row_changes() const {
  return state_->rows;
}
const RelationEdits& RowTransaction::relation_edits() const {
  return state_->edits;
}
RemovedVersions& RowTransaction::removed_versions() const {
  return state_->removed_versions;
}
void RowTransaction::AssumeRetryOf(SnapshotId base) {
  state_->history.AssumeRetryOf(base);
}

void RowTransaction::NoteFilesToRemove(std::vector<int64_t> data_files) {
  state_->history.NoteFilesToRemove(state_->rows.TakeNumber(), std::move(data_files));
}

const ConflictHistory& RowTransaction::history() const {
  return state_->history;
}
std::optional<SnapshotId> RowTransaction::last_snapshot() const {
  return state_->LastSnapshot();
}

std::optional<SnapshotId> RowTransaction::State::LastSnapshot() const {
  std::optional<SnapshotId> last;
  const RowChanges::OfRelation* const snapshots = rows.Find(kSnapshot);
  const bool is_emptied = snapshots != nullptr && snapshots->emptied != RowChanges::kNever;
  // Of a lake that is being made, it need not be there.
  if (!is_emptied && (!base.state()->draft_reach.has_value() ||
                      SnapshotExists(*base.state(), base.last_snapshot()).value_or(false))) {
    last = HeadSnapshotOf(*base.state());
  }
  if (snapshots != nullptr) {
    for (const auto& [name, row] : snapshots->added) {
      if (row.is_there()) {
        last = std::max(last.value_or(0), row.interval.begin);
      }
    }
  }
  return last;
}

const std::shared_ptr<const RelationDirectory>& RowTransaction::directory() const {
  return state_->directory;
}

RelationRef RowTransaction::FindRelation(std::string_view name) const {
  RelationRef relation = state_->directory->FindByName(name);
  return relation == nullptr || relation->absent ? nullptr : relation;
}

absl::Status RowTransaction::State::CheckOpen() const {
  return ended ? absl::FailedPreconditionError("the transaction has ended") : absl::OkStatus();
}

absl::Status RowTransaction::State::CheckRelation(const RelationRef& relation) const {
  VARVE_RETURN_IF_ERROR(CheckOpen());
  const RelationRef now = relation == nullptr ? nullptr : directory->FindById(relation->id);
  return now != nullptr && !now->absent
             ? absl::OkStatus()
             : absl::NotFoundError(StrCat("relation \"", relation == nullptr ? "" : relation->name,
                                          "\" does not exist"));
}

bool RowTransaction::State::HasRowsOfBase(RelationId relation) const {
  const RelationRef in_base = base.relations().FindById(relation);
  const RowChanges::OfRelation* const changes = rows.Find(relation);
  return in_base != nullptr && (changes == nullptr || changes->emptied == RowChanges::kNever);
}

absl::StatusOr<std::unique_ptr<RowScan>> RowTransaction::Scan(const RelationRef& relation,
                                                              ScanOptions options,
                                                              std::optional<SnapshotId> at) const {
  VARVE_RETURN_IF_ERROR(state_->CheckRelation(relation));
  state_->history.NoteScan(*relation, options);
  return state_->Scan(relation, std::move(options), at);
}

absl::StatusOr<std::vector<std::unique_ptr<RowScan>>> RowTransaction::ScanInParts(
    const RelationRef& relation, ScanOptions options, std::optional<SnapshotId> at,
    size_t most) const {
  VARVE_RETURN_IF_ERROR(state_->CheckRelation(relation));
  state_->history.NoteScan(*relation, options);
  return state_->ScanInParts(relation, std::move(options), at, most);
}

absl::StatusOr<std::shared_ptr<const RetainedSnapshots>> RowTransaction::RetainedAfterCommit()
    const {
  return state_->RetainedAfterCommit();
}

void RowTransaction::HideExpiredRows() {
  state_->hides_expired = true;
}

// --- Keys ---

absl::StatusOr<bool> RowTransaction::State::HasBaseRow(const RelationRef& relation,
                                                       std::string_view handle) const {
  const RowChanges::OfRelation* const changes = rows.Find(relation->id);
  VersionCursor cursor(*base.state(), relation, VersionSet::kBoth, handle);
  VARVE_RETURN_IF_ERROR(cursor.Start());
  while (cursor.valid()) {
    const StoredVersion& version = cursor.version();
    if (changes == nullptr || !changes->Removes(version.handle, version.begin)) {
      return true;
    }
    VARVE_RETURN_IF_ERROR(cursor.Next());
  }
  return false;
}

absl::Status RowTransaction::State::CheckId(const RelationRef& relation, std::string_view handle) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<int64_t> id, UniqueIdOf(*relation, handle));
  if (!id.has_value()) {
    return absl::InvalidArgumentError(
        StrCat("column ", relation->columns.column(*relation->unique_column).name, " of ",
               relation->name, " is NULL; it identifies the row and needs a value"));
  }
  const RowChanges::OfRelation* const changes = rows.Find(relation->id);
  if (changes != nullptr && changes->unique_ids.contains(*id)) {
    return DuplicateKeyError(*relation, handle);
  }
  if (!HasRowsOfBase(relation->id)) {
    return absl::OkStatus();
  }
  VARVE_ASSIGN_OR_RETURN(const bool is_free, gaps->IsIdFree(*relation, *id));
  if (is_free) {
    return absl::OkStatus();
  }
  const CatalogState& state = *base.state();
  std::string holder;
  VARVE_RETURN_IF_ERROR(
      FromRocksDb(state.store->db().Get(state.read_options(), state.store->family(Family::kLive),
                                        ToSlice(IndexKey(relation->id, *id)), &holder),
                  StrCat("reading ", relation->name)));
  VARVE_ASSIGN_OR_RETURN(const bool is_there, HasBaseRow(relation, holder));
  return is_there ? DuplicateKeyError(*relation, handle) : absl::OkStatus();
}

absl::Status RowTransaction::State::CheckKey(const RelationRef& relation, std::string_view handle) {
  if (!gaps.has_value()) {
    gaps.emplace(*base.state());
  }
  if (relation->unique_column.has_value()) {
    return CheckId(relation, handle);
  }
  if (!relation->declared_key) {
    return absl::OkStatus();
  }
  const RowChanges::OfRelation* const changes = rows.Find(relation->id);
  bool is_there = changes != nullptr && changes->HasRow(handle);
  if (!is_there && HasRowsOfBase(relation->id)) {
    VARVE_ASSIGN_OR_RETURN(const bool is_free, gaps->IsFree(*relation, handle));
    if (!is_free) {
      VARVE_ASSIGN_OR_RETURN(is_there, HasBaseRow(relation, handle));
    }
  }
  return is_there ? DuplicateKeyError(*relation, handle) : absl::OkStatus();
}

// --- Rows ---

absl::StatusOr<std::optional<Row>> RowTransaction::Read(const RelationRef& relation,
                                                        const RowVersion& version) const {
  VARVE_RETURN_IF_ERROR(state_->CheckRelation(relation));
  const RowChanges::OfRelation* const changes = state_->rows.Find(relation->id);
  if (RowChanges::IsOwnName(*relation, version.handle)) {
    const auto found = changes->added.find(version.handle);
    if (found == changes->added.end() || !found->second.is_there()) {
      return std::nullopt;
    }
    return DecodeRow(relation, HandleWithoutOrdinal(*relation, version.handle),
                     found->second.interval, found->second.payload);
  }
  if (!state_->HasRowsOfBase(relation->id) ||
      (changes != nullptr && changes->Removes(version.handle, version.begin))) {
    return std::nullopt;
  }
  return ReadBase(relation, version);
}

absl::StatusOr<std::optional<Row>> RowTransaction::ReadBase(const RelationRef& relation,
                                                            const RowVersion& version) const {
  const std::lock_guard lock(state_->reader_mutex);
  State::BaseReader& reader = state_->reader;
  if (!reader.versions.has_value()) {
    reader.versions.emplace(*state_->base.state());
  }
  VARVE_ASSIGN_OR_RETURN(const StoredVersion* const stored,
                         reader.versions->Find(*relation, version.handle, version.begin));
  if (stored == nullptr) {
    return std::nullopt;
  }
  if (reader.relation != relation) {
    reader.relation = relation;
    reader.decoder.emplace(relation, AllColumns(*relation));
    reader.values.resize(relation->columns.num_columns());
  }
  const SnapshotId end = AsRead(*base().state(), relation->id, *stored).end;
  VARVE_RETURN_IF_ERROR(reader.decoder->Decode(stored->handle, stored->begin, end, stored->payload,
                                               &reader.scratch, reader.values));
  return Row(reader.values);
}

absl::Status RowTransaction::State::Insert(const RelationRef& relation, std::span<const Datum> row,
                                           std::optional<std::string_view> replaced) {
  VARVE_RETURN_IF_ERROR(EncodeWithAnyEnd(*relation, row, &encoded));
  if (iterators == nullptr) iterators = HoldIteratorPool(*base.state());
  // A declared key has one row, so the key of the replaced one is free.
  if (!relation->declared_key || replaced != encoded.handle) {
    VARVE_RETURN_IF_ERROR(CheckKey(relation, encoded.handle));
  }
  rows.Add(relation, encoded.handle, encoded.interval, encoded.payload);
  return absl::OkStatus();
}

absl::Status RowTransaction::Insert(const RelationRef& relation, std::span<const Datum> row) {
  VARVE_RETURN_IF_ERROR(state_->CheckRelation(relation));
  return state_->Insert(relation, row);
}

absl::Status RowTransaction::Delete(const RelationRef& relation, const RowVersion& version) {
  VARVE_RETURN_IF_ERROR(state_->CheckRelation(relation));
  return state_->rows.Remove(relation, version.handle, version.begin, state_->base.csn())
             ? absl::OkStatus()
             : absl::NotFoundError(StrCat("the transaction has changed or deleted this row of ",
                                          relation->name, " before"));
}

absl::Status RowTransaction::Update(const RelationRef& relation, const RowVersion& version,
                                    std::span<const Datum> row) {
  const uint64_t before = state_->rows.next_change();
  VARVE_RETURN_IF_ERROR(Delete(relation, version));
  absl::Status inserted = state_->Insert(relation, row, version.handle);
  if (!inserted.ok()) {
    state_->rows.UndoFrom(before);
  }
  return inserted;
}

// --- Savepoints and the end ---

uint64_t RowTransaction::Savepoint() const {
  return state_->rows.next_change();
}

void RowTransaction::RollbackTo(uint64_t savepoint) {
  state_->rows.UndoFrom(savepoint);
  state_->UndoEditsFrom(savepoint);
  state_->UndoRangeEndsFrom(savepoint);
  state_->history.UndoFrom(savepoint);
}

void RowTransaction::CloseGaps() {
  state_->closes_gaps = true;
}

void RowTransaction::AddCommitStep(std::function<absl::Status(varve::Commit&)> step) {
  state_->steps.push_back(std::move(step));
}

void RowTransaction::AddCommitCheck(CommitCheck check) {
  state_->checks.push_back(std::move(check));
}

void RowTransaction::SetAudit(std::vector<AuditEntry> entries) {
  state_->audit = std::move(entries);
}

absl::StatusOr<RowTransaction::Result> RowTransaction::Commit(std::function<void()> on_written,
                                                              Publication* publication) {
  VARVE_RETURN_IF_ERROR(state_->CheckOpen());
  for (const RangeEnd& range : range_ends()) {
    AddCommitStep([range](varve::Commit& commit) { return commit.AddRangeEnd(range); });
  }
  state_->ended = true;
  return state_->Commit(this, std::move(on_written), publication);
}

}  // namespace varve
