#include "store/bulk_writes.h"

#include <rocksdb/iterator.h>

#include <memory>
#include <string>

#include "base/key_codec.h"
#include "base/status.h"

namespace varve {

bool HasKeysInMemtable(const RowStore& store, rocksdb::ColumnFamilyHandle* family,
                       std::string_view first, std::string_view end) {
  const rocksdb::Slice upper = ToSlice(end);
  rocksdb::ReadOptions options;
  options.read_tier = rocksdb::kMemtableTier;
  options.iterate_upper_bound = &upper;
  options.max_skippable_internal_keys = 1;
  options.ignore_range_deletions = true;
  const std::unique_ptr<rocksdb::Iterator> it(store.db().NewIterator(options, family));
  it->Seek(ToSlice(first));
  return it->Valid() || !it->status().ok();
}

absl::Status FlushLiveKeys(RowStore* store, std::string_view prefix) {
  return HasKeysInMemtable(*store, store->family(Family::kLive), prefix, PrefixSuccessor(prefix))
             ? store->Flush()
             : absl::OkStatus();
}

absl::Status DelayStoreCompactions(const RowStore& store, bool are_delayed) {
  constexpr int kDelayedTrigger = 24;  // each file costs every seek a little
  const int trigger = are_delayed
                          ? kDelayedTrigger
                          : rocksdb::ColumnFamilyOptions().level0_file_num_compaction_trigger;
  for (const Family family : {Family::kLive, Family::kEnded}) {
    VARVE_RETURN_IF_ERROR(FromRocksDb(
        store.db().SetOptions(store.family(family),
                              {{"level0_file_num_compaction_trigger", std::to_string(trigger)}}),
        "scheduling compactions"));
  }
  return absl::OkStatus();
}

}  // namespace varve
