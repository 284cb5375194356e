#include "store/load/bulk_loader.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/coding.h"
#include "base/failpoint.h"
#include "base/key_codec.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/uuid.h"
#include "relations/handle.h"
#include "relations/payload_codec.h"
#include "store/change_record.h"
#include "store/load/load_merger.h"
#include "store/load/scratch_store.h"
#include "store/load/sorted_file_writer.h"
#include "store/row_store.h"
#include "store/store_format.h"
#include "store/work_directory.h"

namespace varve {
namespace {

constexpr std::string_view kWorkSuffix = ".loading";
constexpr std::string_view kScratch = "/scratch";

}  // namespace

struct BulkLoader::State {
  BulkLoadOptions options;
  std::unique_ptr<WorkDirectory> work;
  std::unique_ptr<ScratchStore> scratch;  // in `work`, which must outlive it

  std::vector<std::string> origins = {"the catalog"};
  std::map<RelationId, RelationRef> declared;  // dynamic, extended or reduced relations
  RelationId next_relation = kFirstDynamicRelation;
  absl::flat_hash_map<RelationId, int64_t> next_row_number;
  std::set<RelationId> loaded;  // relations with rows
  uint64_t rows = 0;
  bool has_snapshot = false;
  SnapshotId last_snapshot = 0;

  EncodedRow row;
  std::string key;
  std::string value;

  absl::Status At(uint32_t origin, uint64_t line, const absl::Status& status) const {
    std::string where = origins[origin];
    if (line != 0) {
      StrAppend(&where, " line ", line);
    }
    return absl::Status(status.code(), StrCat(where, ": ", MessageOf(status)));
  }

  absl::Status Add(const RelationSchema& relation, std::span<const Datum> values, uint32_t origin,
                   uint64_t line);
  absl::Status AddIndexEntry(const RelationSchema& relation, std::span<const Datum> values,
                             std::string_view handle, uint32_t origin, uint64_t line);
  absl::StatusOr<BulkLoadSummary> Merge(SortedFileWriter* live, SortedFileWriter* ended);
  absl::Status BuildStore(SortedFileWriter* live, SortedFileWriter* ended);
};

BulkLoader::BulkLoader(std::unique_ptr<State> state) : state_(std::move(state)) {}
BulkLoader::~BulkLoader() = default;

absl::StatusOr<std::unique_ptr<BulkLoader>> BulkLoader::Create(const std::string& path,
                                                               const BulkLoadOptions& options) {
  auto state = std::make_unique<State>();
  state->options = options;
  VARVE_ASSIGN_OR_RETURN(state->work, WorkDirectory::Create(path, kWorkSuffix, "a load"));
  VARVE_ASSIGN_OR_RETURN(state->scratch, ScratchStore::Create(StrCat(state->work->path(), kScratch),
                                                              options.memory_bytes));
  return std::unique_ptr<BulkLoader>(new BulkLoader(std::move(state)));
}

absl::StatusOr<RelationRef> BulkLoader::AddRelation(RelationSchema relation) {
  if (relation.dynamic && relation.id == 0) {
    relation.id = state_->next_relation++;
  }
  if (relation.dynamic ? relation.id < kFirstDynamicRelation
                       : relation.id < 1 || relation.id > BuiltinRelations().size()) {
    return absl::InvalidArgumentError(
        StrCat("relation ", relation.name, " cannot have number ", relation.id));
  }
  state_->next_relation = std::max(state_->next_relation, relation.id + 1);
  for (const auto& [id, other] : state_->declared) {
    if (EqualsIgnoreCase(other->name, relation.name)) {
      return absl::AlreadyExistsError(StrCat("relation ", relation.name, " is there twice"));
    }
  }
  const RelationId id = relation.id;
  RelationRef ref = std::make_shared<RelationSchema>(std::move(relation));
  state_->declared[id] = ref;
  return ref;
}

uint32_t BulkLoader::AddOrigin(std::string name) {
  state_->origins.push_back(std::move(name));
  return static_cast<uint32_t>(state_->origins.size() - 1);
}

uint64_t BulkLoader::rows_added() const {
  return state_->rows;
}

absl::Status BulkLoader::AddRow(const RelationSchema& relation, std::span<const Datum> values,
                                uint32_t origin, uint64_t line) {
  const absl::Status status = state_->Add(relation, values, origin, line);
  return status.ok() ? status : state_->At(origin, line, status);
}

absl::Status BulkLoader::State::Add(const RelationSchema& relation, std::span<const Datum> values,
                                    uint32_t origin, uint64_t line) {
  VARVE_RETURN_IF_ERROR(EncodeRow(relation, values, &row));
  loaded.insert(relation.id);
  if (relation.handle_kind == HandleKind::kRowNumber) {
    AppendIntHandle(next_row_number[relation.id]++, &row.handle);
  }
  if (relation.id == kSnapshot) {
    has_snapshot = true;
    last_snapshot = std::max(last_snapshot, row.interval.begin);
  }
  if (relation.unique_column.has_value()) {
    VARVE_RETURN_IF_ERROR(AddIndexEntry(relation, values, row.handle, origin, line));
  }
  key.clear();
  AppendRelationPrefix(relation.id, &key);
  key.append(row.handle);
  AppendLoadSuffix(row.interval.begin, rows, &key);
  value.clear();
  AppendLoadHead({.end = row.interval.end, .origin = origin, .line = line}, &value);
  value.append(row.payload);
  ++rows;
  return scratch->Put(key, value);
}

absl::Status BulkLoader::State::AddIndexEntry(const RelationSchema& relation,
                                              std::span<const Datum> values,
                                              std::string_view handle, uint32_t origin,
                                              uint64_t line) {
  const Datum& id = values[*relation.unique_column];
  if (id.is_null()) {
    return absl::InvalidArgumentError(StrCat("column ",
                                             relation.columns.column(*relation.unique_column).name,
                                             " is NULL; it identifies the row and needs a value"));
  }
  key.assign(IndexKey(relation.id, id.int64_value()));
  AppendLoadSuffix(0, rows, &key);
  value.clear();
  AppendLoadHead({.origin = origin, .line = line}, &value);
  value.append(handle);
  return scratch->Put(key, value);
}

absl::StatusOr<BulkLoadSummary> BulkLoader::State::Merge(SortedFileWriter* live,
                                                         SortedFileWriter* ended) {
  LoadMerger merger({.keep_anomalies = options.keep_anomalies,
                     .last_snapshot = last_snapshot,
                     .csn = kBulkLoadCsn,
                     .origins = &origins,
                     .relation_of =
                         [this](RelationId id) {
                           const auto it = declared.find(id);
                           return it != declared.end() ? it->second : BuiltinRelationById(id);
                         }},
                    live, ended);
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<rocksdb::Iterator> it, scratch->Sort());
  uint64_t merged = 0;
  for (; it->Valid(); it->Next()) {
    VARVE_RETURN_IF_ERROR(merger.Add(ToView(it->key()), ToView(it->value())));
    constexpr uint64_t kProgressEvery = 16'384;
    if (++merged % kProgressEvery == 0 && options.on_progress) {
      options.on_progress(merged);
    }
  }
  VARVE_RETURN_IF_ERROR(FromRocksDb(it->status(), "sorting rows"));
  VARVE_RETURN_IF_ERROR(merger.Finish());
  BulkLoadSummary summary = merger.summary();
  summary.rows = rows;
  summary.last_snapshot = last_snapshot;
  return summary;
}

absl::Status BulkLoader::State::BuildStore(SortedFileWriter* live, SortedFileWriter* ended) {
  VARVE_ASSIGN_OR_RETURN(const std::shared_ptr<RowStore> store, RowStore::Create(work->path()));
  VARVE_RETURN_IF_ERROR(live->IngestInto(store.get()));
  VARVE_RETURN_IF_ERROR(ended->IngestInto(store.get()));
  rocksdb::WriteBatch batch;
  const auto put = [&](std::string_view name, std::string_view text) {
    batch.Put(store->family(Family::kDefault), ToSlice(name), ToSlice(text)).PermitUncheckedError();
  };
  int64_t row_numbers = 0;
  for (const auto& [relation, next] : next_row_number) {
    row_numbers = std::max(row_numbers, next);
  }
  put(kFormatKey, std::to_string(kFormatVersion));
  put(kUuidKey, RandomUuid());
  put(kLastCsnKey, std::to_string(kBulkLoadCsn));
  put(kLastSnapshotKey, std::to_string(last_snapshot));
  put(kRetainFromKey, "0");
  if (options.without_lake) {
    put(kDraftReachKey, "0");
  }
  put(kLoadedRelationsKey, StrJoin(loaded, ","));
  put(kNextRelationKey, std::to_string(next_relation));
  put(kNextRowNumberKey, std::to_string(row_numbers));
  // The change feed begins behind what was loaded.
  put(kChangesFromKey, std::to_string(kBulkLoadCsn));
  batch
      .Put(store->family(Family::kChanges), ChangesKey(kBulkLoadCsn, kCommitEntry, 0),
           CommitEntry(last_snapshot))
      .PermitUncheckedError();
  for (const auto& [id, relation] : declared) {
    put(RelationKey(id), SerializeRelation(*relation));
  }
  rocksdb::WriteOptions write_options;
  write_options.sync = true;
  VARVE_RETURN_IF_ERROR(
      FromRocksDb(store->db().Write(write_options, &batch), "building a catalog"));
  if (options.finish_store) VARVE_RETURN_IF_ERROR(options.finish_store(store.get()));
  return store->Flush();
}

absl::StatusOr<BulkLoadSummary> BulkLoader::Finish() {
  State& state = *state_;
  if (!state.has_snapshot && !state.options.without_lake) {
    return absl::InvalidArgumentError(
        "ducklake_snapshot has no rows; a catalog has at least one snapshot");
  }
  SortedFileWriter live(Family::kLive, state.work->path());
  SortedFileWriter ended(Family::kEnded, state.work->path());
  VARVE_ASSIGN_OR_RETURN(BulkLoadSummary summary, state.Merge(&live, &ended));
  VARVE_RETURN_IF_ERROR(live.Finish());
  VARVE_RETURN_IF_ERROR(ended.Finish());
  state.scratch.reset();
  VARVE_RETURN_IF_ERROR(state.BuildStore(&live, &ended));
  VARVE_FAILPOINT("import/before_rename");
  VARVE_RETURN_IF_ERROR(state.work->Publish());
  return summary;
}

}  // namespace varve
