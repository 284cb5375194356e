#include "catalog/commit_log.h"

#include "base/status.h"
#include "store/open_stores.h"
#include "store/store_format.h"

namespace varve {

absl::Status CommitLog::Confirm(RowStore* store) {
  // The catalog that has taken its place may need other files.
  VARVE_RETURN_IF_ERROR(CheckStoreIsInPlace(store->path()));
  return store->CheckWritable().ok() ? store->SyncLog() : absl::OkStatus();
}

absl::Status LocalCommitLog::Append(RowStore* store, rocksdb::WriteBatch* batch, Csn /*csn*/) {
  if (leaves_shared_log_) {
    batch->Delete(store->family(Family::kDefault), ToSlice(kLogPositionKey)).PermitUncheckedError();
  }
  const absl::Status written = store->Write(batch, /*sync=*/false);
  leaves_shared_log_ = leaves_shared_log_ && !written.ok();
  return written;
}

}  // namespace varve
