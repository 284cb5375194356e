#include "catalog/commit_log.h"

#include "store/store_format.h"

namespace varve {

absl::Status LocalCommitLog::Append(RowStore* store, rocksdb::WriteBatch* batch, Csn /*csn*/) {
  if (leaves_shared_log_) {
    batch->Delete(store->family(Family::kDefault), ToSlice(kLogPositionKey)).PermitUncheckedError();
  }
  const absl::Status written = store->Write(batch, /*sync=*/false);
  leaves_shared_log_ = leaves_shared_log_ && !written.ok();
  return written;
}

}  // namespace varve
