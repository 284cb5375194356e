#include "catalog/upkeep/flush.h"

#include <rocksdb/iterator.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "base/failpoint.h"
#include "base/status.h"
#include "catalog/catalog_state.h"
#include "catalog/changes_truncation.h"
#include "catalog/columnar_tier.h"
#include "catalog/commit_queue.h"
#include "catalog/upkeep/manifest_edits.h"
#include "relations/relation_directory.h"
#include "store/change_record.h"
#include "store/row_store.h"
#include "store/store_format.h"
#include "tiers/columnar_format.h"
#include "tiers/columnar_writer.h"
#include "tiers/memory_source.h"
#include "tiers/store_source.h"
#include "tiers/tier_metrics.h"
#include "tiers/version_merger.h"

namespace varve {
namespace {

// The sets that are to be flushed, the newest first.
std::vector<const MemorySet*> FrozenSets(const CatalogState& state) {
  std::vector<const MemorySet*> sets;
  for (const MemorySet* set = state.memory->older.get(); set != nullptr; set = set->older.get()) {
    sets.push_back(set);
  }
  return sets;
}

class Flush {
 public:
  Flush(const CatalogState& state, const FlushOptions& options)
      : state_(state), options_(options), sets_(FrozenSets(state)) {
    for (const MemorySet* set : sets_) {
      for (const auto& [relation, memory] : set->relations) {
        total_ += memory->rows->num_rows();
      }
    }
  }

  // Writes the rows of all relations; false: there are none.
  absl::StatusOr<bool> Write(ColumnarFileWriter* writer) {
    for (const RelationRef& relation : state_.directory->relations()) {
      VARVE_RETURN_IF_ERROR(WriteRelation(relation, writer));
    }
    return rows_ > 0;
  }
  uint64_t rows() const { return rows_; }
  bool has_rows() const {
    return total_ > 0 ||
           std::ranges::any_of(sets_, [](const MemorySet* set) { return !set->bypassed.empty(); });
  }

 private:
  std::vector<std::unique_ptr<VersionSource>> SourcesOf(const ScanRequest& request) const {
    const RelationRef& relation = request.relation;
    std::vector<std::unique_ptr<VersionSource>> sources;
    if (state_.memory->IsBypassed(relation->id)) {
      sources.push_back(std::make_unique<StoreSource>(state_, relation, request.columns));
      return sources;
    }
    for (const MemorySet* set : sets_) {
      if (const auto memory = set->relations.find(relation->id); memory != set->relations.end()) {
        sources.push_back(std::make_unique<MemorySource>(
            memory->second, request,
            MemorySourceOptions{.csn = state_.memory->from, .with_erased = true}));
      }
    }
    return sources;
  }

  absl::Status WriteRelation(const RelationRef& relation, ColumnarFileWriter* writer) {
    const ScanRequest request{.relation = relation, .columns = TableColumnsOf(*relation)};
    VersionMerger merger(SourcesOf(request));
    bool begun = false;
    return AppendMerged(*relation, &merger, [&](const ColumnarRows& rows) -> absl::Status {
      if (options_.stop != nullptr && *options_.stop) {
        return absl::CancelledError("the flush was canceled");
      }
      if (!std::exchange(begun, true)) {
        VARVE_RETURN_IF_ERROR(writer->BeginTable(TableSchemaOf(*relation)));
      }
      VARVE_RETURN_IF_ERROR(writer->Append(rows));
      rows_ += rows.num_rows();
      if (options_.on_progress && rows_ - reported_ >= kRowsPerPack) {
        reported_ = rows_;
        options_.on_progress(rows_, std::max(rows_, total_));
      }
      return absl::OkStatus();
    });
  }

  const CatalogState& state_;
  const FlushOptions& options_;
  const std::vector<const MemorySet*> sets_;
  uint64_t total_ = 0;
  uint64_t rows_ = 0;
  uint64_t reported_ = 0;  // of them
};

}  // namespace

absl::StatusOr<FlushSummary> FlushMemory(Catalog& catalog, const FlushOptions& options) {
  VARVE_RETURN_IF_ERROR(catalog.WaitForMemory());
  ColumnarTier& tier = catalog.columnar_tier();
  const std::lock_guard lock(tier.maintenance_mutex());
  WorkTimer timer(TierWork::kFlush);
  VARVE_RETURN_IF_ERROR(tier.PrepareDirectory());
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<const CatalogState> state, catalog.FreezeMemory());
  FlushSummary summary{.flushed_csn = state->memory->from};
  VARVE_FAILPOINT("flush/frozen");
  Flush flush(*state, options);
  proto::ColumnarManifest manifest = state->columnar->manifest();
  manifest.set_flushed_csn(summary.flushed_csn);
  RemoveVanished(*state->directory, &manifest);
  for (const MemorySet* set : FrozenSets(*state)) {
    for (const auto& [relation, since] : set->bypassed) RemoveRelation(relation, &manifest);
  }
  RemoveEmptyFiles(&manifest);
  std::vector<proto::ColumnarFileEntry> written;
  if (flush.has_rows()) {
    VARVE_ASSIGN_OR_RETURN(
        const std::unique_ptr<NewColumnarFile> file,
        NewColumnarFile::Create(tier.place(), {.level = 1,
                                               .kind = ColumnarFileKind::kMixed,
                                               .flushed_csn = summary.flushed_csn,
                                               .table = options.table}));
    VARVE_ASSIGN_OR_RETURN(const bool has_rows, flush.Write(&file->writer()));
    if (has_rows) {
      VARVE_ASSIGN_OR_RETURN(proto::ColumnarFileEntry entry, file->Finish());
      for (proto::ColumnarTableEntry& table : *entry.mutable_tables()) {
        table.add_ranges();  // all handles
      }
      summary.bytes = entry.bytes();
      written.push_back(entry);
      *manifest.add_files() = std::move(entry);
    }
  }
  summary.rows = flush.rows();
  VARVE_FAILPOINT("flush/written");
  const Csn keep_from = summary.flushed_csn > options.changes_retention
                            ? summary.flushed_csn - options.changes_retention
                            : 0;
  VARVE_RETURN_IF_ERROR(
      tier.Install(catalog, std::move(manifest), written, [&](Commit& commit) -> absl::Status {
        VARVE_ASSIGN_OR_RETURN(const ChangesTruncation truncation,
                               TruncateChanges(commit.base(), keep_from));
        if (!truncation.end_key.empty()) {
          commit.DeleteChanges(truncation.first_key, truncation.end_key);
        }
        for (const auto& [key, value] : truncation.defaults) {
          commit.PutDefault(key, value);
        }
        return absl::OkStatus();
      }));
  VARVE_FAILPOINT("flush/installed");
  timer.Finish(summary.rows, summary.bytes);
  return summary;
}

bool HasUnflushedChanges(const CatalogState& state) {
  const std::unique_ptr<rocksdb::Iterator> it(
      state.store->db().NewIterator(state.read_options(), state.store->family(Family::kChanges)));
  // Every commit has an entry of its own, flushes and compactions, too.
  ChangesKeyParts key;
  for (it->Seek(ToSlice(ChangesKey(state.columnar->flushed_csn() + 1, 0, 0))); it->Valid();
       it->Next()) {
    if (ParseChangesKey(ToView(it->key()), &key) && key.relation != kCommitEntry) {
      return true;
    }
  }
  return !it->status().ok();  // The flush then reports the error.
}

}  // namespace varve
