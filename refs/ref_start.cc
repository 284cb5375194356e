#include "refs/ref_start.h"

#include <rocksdb/iterator.h>

#include <algorithm>
#include <cassert>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit_log.h"
#include "catalog/read_view.h"
#include "catalog/ref_state.h"
#include "catalog/refs.pb.h"
#include "catalog/snapshot_counters.h"
#include "catalog/upkeep/manifest_edits.h"
#include "lake/definitions.h"
#include "lake/lost_ids.h"
#include "refs/ancestry.h"
#include "refs/own_rows.h"
#include "refs/tag_cut.h"
#include "refs/tag_files.h"
#include "store/refs/ref_batches.h"
#include "store/refs/ref_format.h"
#include "store/store_format.h"

namespace varve {
namespace {

constexpr std::string_view kRetiredPrefix = "retired/";
// This key has the highest counter at which a branch has begun. No ref has an empty name.
constexpr std::string_view kLastRangeKey = kRetiredPrefix;

std::string RetiredKey(const Ref& ref) {
  return StrCat(kRetiredPrefix, ref.name.substr(0, ref.name.find(kSuccessorSuffix)));
}

absl::StatusOr<proto::RetiredCounters> ReadRetired(const Commit& commit, const Ref& ref) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> bytes,
                         commit.GetDefault(RetiredKey(ref)));
  proto::RetiredCounters retired;
  if (retired.ParseFromString(bytes.value_or(""))) return retired;
  return absl::DataLossError(StrCat("the retired counters of ", ref.Label(), " are malformed"));
}

// Returns a counter above `highest`. A long jump is by whole ranges, which a merge can take out.
int64_t RaisedAbove(int64_t highest, int64_t counter) {
  assert(counter <= highest);
  const int64_t distance = highest - counter;
  return distance < kRangeOfIds / 4 ? highest + 1
                                    : counter + (distance / kRangeOfIds + 1) * kRangeOfIds;
}

int64_t HighestOf(const SnapshotCounters& counters) {
  return std::max({counters.schema_version, counters.next_catalog_id, counters.next_file_id});
}

proto::RetiredCounters AllCountersAt(int64_t id) {
  proto::RetiredCounters counters;
  counters.set_schema_version(id);
  counters.set_next_catalog_id(id);
  counters.set_next_file_id(id);
  return counters;
}

// Raises `taken` so that a new branch, whose source has the counters `source`, begins in a range of
// ids that neither main nor another branch will reach.
absl::Status TakeRangeOfIds(const SnapshotCounters& source, Commit* commit,
                            proto::RetiredCounters* taken) {
  VARVE_ASSIGN_OR_RETURN(const auto stored, commit->GetDefault(std::string(kLastRangeKey)));
  VARVE_ASSIGN_OR_RETURN(const SnapshotCounters last,
                         DecodeRetiredCounters(stored.value_or(""), "the last branch"));
  VARVE_ASSIGN_OR_RETURN(const SnapshotCounters main,
                         ReadCounters(commit->base_state(), commit->last_snapshot()));
  const SnapshotCounters retired = {taken->schema_version(), taken->next_catalog_id(),
                                    taken->next_file_id()};
  const int64_t reserved = kRangeOfIds / 2 + std::max({HighestOf(last), HighestOf(main),
                                                       HighestOf(source), HighestOf(retired)});
  taken->MergeFrom(AllCountersAt(reserved));
  const int64_t start = HighestOf({RaisedAbove(reserved, source.schema_version),
                                   RaisedAbove(reserved, source.next_catalog_id),
                                   RaisedAbove(reserved, source.next_file_id)});
  commit->PutDefault(std::string(kLastRangeKey), AllCountersAt(start).SerializeAsString());
  return absl::OkStatus();
}

// The own keys of a ref, without their prefix.
using OwnKeys = std::map<std::string, std::string>;

absl::Status ReadOwnKeys(const Commit& commit, Csn owner, OwnKeys* keys) {
  const std::string prefix = OwnPrefix(owner);
  return ForEachWithPrefix(commit.base(), Family::kDefault, prefix,
                           [&](std::string_view key, std::string_view value) {
                             keys->emplace(key.substr(prefix.size()), value);
                             return true;
                           });
}

void PutOwnKeys(Csn owner, const OwnKeys& keys, Commit* commit) {
  for (const auto& [key, value] : keys) commit->PutDefault(OwnPrefix(owner) += key, value);
}

// Takes the batch of a ref's first commit, for the commit of main that creates the ref.
class StartLog : public CommitLog {
 public:
  StartLog(OwnKeys* keys, const StoreSnapshot* from, Csn fork)
      : keys_(*keys), from_(*from), fork_(fork) {}

  absl::Status Append(RowStore* /*store*/, rocksdb::WriteBatch* batch, Csn /*csn*/) override {
    const size_t prefix = OwnPrefix(fork_).size();
    return TranslateToOwnKeys(from_, fork_, *batch, [&](const std::string& key, std::string value) {
      keys_[key.substr(prefix)] = std::move(value);
    });
  }
  absl::Status Sync(RowStore* /*store*/, Csn /*csn*/) override { return absl::OkStatus(); }

 private:
  OwnKeys& keys_;
  const StoreSnapshot& from_;
  const Csn fork_;
};

// The last snapshot of a new branch, whose numbers are above those in `retired`.
SnapshotId FirstHeadOf(const Ref& ref, const proto::RetiredCounters& retired) {
  return ref.is_tag || retired.snapshot() <= ref.snapshot ? ref.snapshot : retired.snapshot() + 1;
}

absl::Status RaiseCounters(const proto::RetiredCounters& retired, const Ref& ref, Commit* start) {
  const SnapshotId snapshot = ref.snapshot;
  const RelationRef snapshots = start->directory().FindById(kSnapshot);
  const Datum id = Datum::Int64(static_cast<int64_t>(snapshot));
  VARVE_ASSIGN_OR_RETURN(std::optional<VersionedRow> row,
                         ReadView(start->base_state(), snapshot).Get(*snapshots, {&id, 1}));
  if (!row.has_value()) return absl::NotFoundError(StrCat("there is no snapshot ", snapshot));
  bool is_raised = false;
  const auto raise = [&](std::string_view name, int64_t highest) {
    const size_t column = *snapshots->columns.Find(name);
    const Datum& value = row->values[column];
    if (highest == 0 || value.is_null() || value.int64_value() > highest) return;
    row->values.Set(column, Datum::Int64(RaisedAbove(highest, value.int64_value())));
    is_raised = true;
  };
  raise("schema_version", retired.schema_version());
  raise("next_catalog_id", retired.next_catalog_id());
  raise("next_file_id", retired.next_file_id());
  ChangeSet changes;
  if (is_raised) {
    changes.Erase(snapshots, {&id, 1}, snapshot);
    changes.Insert(snapshots, row->values);
  }
  if (const SnapshotId head = FirstHeadOf(ref, retired); head > snapshot) {
    const int64_t time = std::max(absl::ToUnixMicros(ref.created),
                                  IdOf(*snapshots, row->values, "snapshot_time").value_or(0) + 1);
    for (auto& [relation, values] : EmptySnapshot(start->directory(), row->values, head, time)) {
      changes.Insert(relation, std::move(values));
    }
  }
  return start->Apply(changes);
}

// Sets what the ref has from main, or from the ref that `source_head` reads. `head` is its last
// snapshot.
absl::Status Inherit(const ReadView& source_head, SnapshotId head, Commit* commit, Ref* ref,
                     OwnKeys* keys) {
  const CatalogState& from = *source_head.state();
  ref->base = ref->family = ref->ancestry.line = ref->fork;
  ref->shared = ref->snapshot;
  ref->start = head;
  const Ref* const source = from.ref.get();
  if (source == nullptr) {
    ref->flushed_csn = from.columnar->flushed_csn();
    for (const proto::ColumnarFileEntry& file : from.columnar->manifest().files()) {
      if (!file.tables().empty()) ref->columnar_files.push_back(file.number());
    }
    return absl::OkStatus();
  }
  // The state has its copy from the time of its creation.
  const Ref& listed = *commit->base().refs->at(source->name);
  ref->base = listed.base;
  ref->flushed_csn = listed.flushed_csn;
  ref->columnar_files = listed.columnar_files;
  ref->shared = std::min(listed.shared, ref->snapshot);
  if (listed.start < ref->snapshot) {
    ref->start = listed.start;
    ref->family = listed.family;
    VARVE_ASSIGN_OR_RETURN(const auto base, ReadBaseState(commit->base(), listed));
    VARVE_ASSIGN_OR_RETURN(const OwnRowsByTable own_rows,
                           ReadOwnRows(ReadView(base, base->last_snapshot), source_head));
    ref->ancestry = AncestryAt(listed, own_rows, ref->snapshot, ref->fork);
    ref->merge_obstacle = listed.merge_obstacle;
    ref->keeps_base = listed.keeps_base;
    OwnKeys of_base;
    VARVE_RETURN_IF_ERROR(ReadOwnKeys(*commit, OwnerOfBase(listed.fork), &of_base));
    PutOwnKeys(OwnerOfBase(ref->fork), of_base, commit);
  }
  return ReadOwnKeys(*commit, listed.fork, keys);
}

// Makes `snapshot` the last one of a state, whose later rows the next commit must remove. Returns
// the keys of the pins that go.
std::vector<std::string> RewindState(SnapshotId snapshot, CatalogState* state) {
  std::vector<std::string> later_pins;
  auto pins = std::make_shared<PinSet>();
  for (const auto& [name, pin] : *state->pins) {
    if (pin.snapshot <= snapshot) {
      pins->emplace(name, pin);
    } else {
      later_pins.push_back(StrCat(kPinKeyPrefix, name));
    }
  }
  state->pins = std::move(pins);
  state->last_snapshot = snapshot;
  state->retain_from = std::min(state->retain_from, snapshot);
  return later_pins;
}

}  // namespace

absl::Status StartRef(const Catalog& main, const std::shared_ptr<const CatalogState>& from,
                      Commit* commit, Ref* ref) {
  VARVE_ASSIGN_OR_RETURN(proto::RetiredCounters taken, ReadRetired(*commit, *ref));
  const ReadView at_fork(from, from->last_snapshot);
  const bool is_past = ref->snapshot < at_fork.last_snapshot();
  VARVE_ASSIGN_OR_RETURN(const std::string loss, ReadSkippedLoss(*from));
  const bool follows_skip = !is_past && (taken.ByteSizeLong() == 0 || taken.skipped_loss() == loss);
  if (!ref->is_tag) {
    VARVE_ASSIGN_OR_RETURN(const SnapshotCounters source, ReadCounters(from, ref->snapshot));
    VARVE_RETURN_IF_ERROR(TakeRangeOfIds(source, commit, &taken));
  }
  if (is_past) taken.set_snapshot(std::max(taken.snapshot(), at_fork.last_snapshot()));
  OwnKeys keys;
  VARVE_RETURN_IF_ERROR(Inherit(at_fork, FirstHeadOf(*ref, taken), commit, ref, &keys));
  bool is_base = false;
  std::shared_ptr<const CatalogState> base = from;
  if (from->ref != nullptr) {
    VARVE_ASSIGN_OR_RETURN(base, ReadForkState(commit->base(), *ref));
  }
  if (is_past || ref->shared < base->last_snapshot) {
    is_base = !ref->is_tag && ref->ancestry.inherited.empty();
    ref->keeps_base |= is_base;
    if (ref->is_tag && ref->ancestry.inherited.empty()) {
      ref->merge_obstacle = "it starts from a past snapshot";  // earlier releases pass that on
    }
    // The change feed has later snapshots.
    if (!ref->is_tag && ref->shared == ref->snapshot) {
      taken.set_snapshot(std::max(taken.snapshot(), base->last_snapshot));
      ref->start = FirstHeadOf(*ref, taken);
    }
  }
  // The ref has written nothing yet, so the state that it starts from is its own.
  auto fork = std::make_shared<CatalogState>(*from);
  fork->refs = std::make_shared<const RefSet>();
  const std::vector<std::string> later_pins = RewindState(ref->snapshot, fork.get());
  uint64_t overlaps = 0;  // clients write some, and the tag has those that main has
  CommitGroup group(fork);
  VARVE_RETURN_IF_ERROR(group.Add([&](Commit& start) -> absl::Status {
    start.PutDefault(std::string(kThisRefKey), SerializeRef(*ref));
    if (follows_skip) InheritSkippedLoss(loss, &start);
    if (from->ref == nullptr) {
      proto::ColumnarManifest manifest = fork->columnar->manifest();
      RemoveEmptyFiles(&manifest);
      start.PutDefault(std::string(kColumnarManifestKey), manifest.SerializeAsString());
      start.PutDefault(std::string(kChangesFromKey), StrCat(ref->flushed_csn));
    }
    if (is_past) {
      start.SetRetainFrom(fork->retain_from);
      for (const std::string& key : later_pins) start.PutDefault(key, std::nullopt);
      start.AcceptOverlaps(&overlaps);
      VARVE_ASSIGN_OR_RETURN(const RevivedFiles files,
                             ClaimFilesOfTag(main, *commit, at_fork, ref->snapshot));
      VARVE_ASSIGN_OR_RETURN(const int64_t highest_file_id,
                             CutAtSnapshot(at_fork, ref->snapshot, files, &start));
      taken.set_next_file_id(std::max(taken.next_file_id(), highest_file_id));
    }
    return RaiseCounters(taken, *ref, &start);
  }));
  StartLog log(&keys, from.get(), ref->fork);
  VARVE_RETURN_IF_ERROR(group.Write(&log).status());
  PutOwnKeys(ref->fork, keys, commit);
  if (is_base) PutOwnKeys(OwnerOfBase(ref->fork), keys, commit);
  return absl::OkStatus();
}

absl::Status RetireCounters(Commit* commit, const Ref& ref) {
  VARVE_ASSIGN_OR_RETURN(const auto fork, ReadForkState(commit->base(), ref));
  VARVE_ASSIGN_OR_RETURN(const auto head, ReadRefState(commit->base(), ref));
  VARVE_ASSIGN_OR_RETURN(const SnapshotCounters from, ReadCounters(fork, ref.shared));
  VARVE_ASSIGN_OR_RETURN(const SnapshotCounters to, ReadCounters(head, HeadSnapshotOf(*head)));
  const bool has_snapshots = !ref.is_tag && head->last_snapshot > ref.shared;
  if (from == to && !has_snapshots) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(proto::RetiredCounters retired, ReadRetired(*commit, ref));
  if (has_snapshots) retired.set_snapshot(std::max(retired.snapshot(), head->last_snapshot));
  const auto highest = [&](int64_t SnapshotCounters::*counter, int64_t before) {
    return to.*counter == from.*counter ? before : std::max(before, to.*counter);
  };
  retired.set_schema_version(highest(&SnapshotCounters::schema_version, retired.schema_version()));
  retired.set_next_catalog_id(
      highest(&SnapshotCounters::next_catalog_id, retired.next_catalog_id()));
  retired.set_next_file_id(highest(&SnapshotCounters::next_file_id, retired.next_file_id()));
  VARVE_ASSIGN_OR_RETURN(*retired.mutable_skipped_loss(), ReadSkippedLoss(*head));
  commit->PutDefault(RetiredKey(ref), retired.SerializeAsString());
  return absl::OkStatus();
}

absl::StatusOr<SnapshotCounters> DecodeRetiredCounters(const std::string& bytes,
                                                       std::string_view owner) {
  proto::RetiredCounters retired;
  if (!retired.ParseFromString(bytes))
    return absl::DataLossError(StrCat("the retired counters of ", owner, " are malformed"));
  return SnapshotCounters{.schema_version = retired.schema_version(),
                          .next_catalog_id = retired.next_catalog_id(),
                          .next_file_id = retired.next_file_id()};
}

absl::StatusOr<std::vector<SnapshotCounters>> ReadRetiredCounters(const CatalogState& main) {
  std::vector<SnapshotCounters> all;
  const std::unique_ptr<rocksdb::Iterator> key(
      main.store->db().NewIterator(main.read_options(), main.store->family(Family::kDefault)));
  for (key->Seek(ToSlice(kRetiredPrefix));
       key->Valid() && ToView(key->key()).starts_with(kRetiredPrefix); key->Next()) {
    VARVE_ASSIGN_OR_RETURN(all.emplace_back(),
                           DecodeRetiredCounters(key->value().ToString(), ToView(key->key())));
  }
  VARVE_RETURN_IF_ERROR(FromRocksDb(key->status(), "reading retired counters"));
  return all;
}

}  // namespace varve
