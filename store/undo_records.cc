#include "store/undo_records.h"

#include <rocksdb/iterator.h>

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/uuid.h"
#include "store/batch_bytes.h"

namespace varve {
namespace {

constexpr std::string_view kUndoKeyPrefix = "undo/";  // + csn, 20 digits

std::string UndoKey(Csn csn) {
  return StrCat(kUndoKeyPrefix, absl::Dec(csn, absl::kZeroPad20));
}

class UndoRecorder : public rocksdb::WriteBatch::Handler {
 public:
  explicit UndoRecorder(const RowStore& row_store) : row_store_(row_store) {}

  rocksdb::Status PutCF(uint32_t family, const rocksdb::Slice& key,
                        const rocksdb::Slice& /*value*/) override {
    return Record(family, key);
  }
  rocksdb::Status DeleteCF(uint32_t family, const rocksdb::Slice& key) override {
    return Record(family, key);
  }
  const std::string& record() const { return undo_.Data(); }

 private:
  rocksdb::Status Record(uint32_t id, const rocksdb::Slice& key) {
    rocksdb::ColumnFamilyHandle* const family = row_store_.family(static_cast<Family>(id));
    rocksdb::PinnableSlice before;
    const rocksdb::Status found = row_store_.db().Get(rocksdb::ReadOptions(), family, key, &before);
    if (found.IsNotFound()) {
      return undo_.Delete(family, key);
    }
    return found.ok() ? undo_.Put(family, key, before) : found;
  }

  const RowStore& row_store_;
  rocksdb::WriteBatch undo_;
};

}  // namespace

absl::StatusOr<bool> AddUndoRecord(const RowStore& row_store, Csn csn, rocksdb::WriteBatch* batch) {
  if (batch->HasDeleteRange()) {
    return false;
  }
  UndoRecorder recorder(row_store);
  VARVE_RETURN_IF_ERROR(FromRocksDb(batch->Iterate(&recorder), "reading what a commit overwrites"));
  batch->Put(row_store.family(Family::kDefault), UndoKey(csn), recorder.record())
      .PermitUncheckedError();
  return true;
}

void RemoveUndoRecord(const RowStore& row_store, Csn csn, rocksdb::WriteBatch* batch) {
  batch->Delete(row_store.family(Family::kDefault), UndoKey(csn)).PermitUncheckedError();
}

absl::Status ApplyUndoRecords(RowStore* row_store) {
  rocksdb::ColumnFamilyHandle* const family = row_store->family(Family::kDefault);
  const std::unique_ptr<rocksdb::Iterator> it(
      row_store->db().NewIterator(rocksdb::ReadOptions(), family));
  std::string bytes;
  rocksdb::WriteBatch removals;
  // The newest first, so that the oldest has the last word on a key.
  for (it->SeekForPrev(UndoKey(UINT64_MAX));
       it->Valid() && it->key().starts_with(ToSlice(kUndoKeyPrefix)); it->Prev()) {
    AppendBatch(ToView(it->value()), &bytes);
    removals.Delete(family, it->key()).PermitUncheckedError();
  }
  VARVE_RETURN_IF_ERROR(FromRocksDb(it->status(), "reading undo records"));
  if (bytes.empty()) {
    return absl::OkStatus();
  }
  removals.Put(family, ToSlice(kUndoneKey), RandomUuid()).PermitUncheckedError();
  AppendBatch(removals.Data(), &bytes);
  rocksdb::WriteBatch batch(std::move(bytes));
  return row_store->Write(&batch, /*sync=*/false);
}

absl::StatusOr<std::optional<Csn>> NewestTentative(const StoreSnapshot& rows, Csn csn) {
  const std::unique_ptr<rocksdb::Iterator> it(
      rows.store->db().NewIterator(rows.read_options(), rows.store->family(Family::kDefault)));
  it->SeekForPrev(UndoKey(csn));
  VARVE_RETURN_IF_ERROR(FromRocksDb(it->status(), "reading undo records"));
  return it->Valid() && it->key().starts_with(ToSlice(kUndoKeyPrefix))
             ? ParseNumber<Csn>(ToView(it->key()).substr(kUndoKeyPrefix.size()))
             : std::nullopt;
}

absl::StatusOr<bool> WaitUntilLogged(const StoreSnapshot& rows, absl::Duration longest) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<Csn> newest, NewestTentative(rows));
  if (!newest.has_value()) {
    return true;
  }
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> undone, rows.GetDefault(kUndoneKey));
  // All pauses so far are about as long as the next one.
  for (absl::Duration pause = absl::Milliseconds(20); pause < longest; pause *= 2) {
    absl::SleepFor(pause);
    VARVE_ASSIGN_OR_RETURN(std::shared_ptr<RowStore> again,
                           RowStore::Open(rows.store->path(), rows.store->options()));
    const StoreSnapshot now = TakeSnapshot(std::move(again));
    VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> undone_now, now.GetDefault(kUndoneKey));
    VARVE_ASSIGN_OR_RETURN(const std::optional<Csn> left, NewestTentative(now, *newest));
    if (undone_now != undone || !left.has_value()) {
      return undone_now == undone;
    }
  }
  return absl::UnavailableError(StrCat("catalog ", rows.store->path(),
                                       " has commits that its store has not confirmed: its "
                                       "server is stopped or cannot reach the store; correct that, "
                                       "or read the store itself with --catalog=URL"));
}

}  // namespace varve
