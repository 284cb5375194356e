#include "refs/ref_start.h"

#include <algorithm>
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
#include "refs/tag_cut.h"
#include "refs/tag_files.h"
#include "store/refs/ref_batches.h"
#include "store/refs/ref_format.h"
#include "store/store_format.h"

namespace varve {
namespace {

std::string RetiredKey(const Ref& ref) {
  return StrCat("retired/", ref.name);
}

absl::StatusOr<proto::RetiredCounters> ReadRetired(const Commit& commit, const Ref& ref) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> bytes,
                         commit.GetDefault(RetiredKey(ref)));
  proto::RetiredCounters retired;
  if (retired.ParseFromString(bytes.value_or(""))) return retired;
  return absl::DataLossError(StrCat("the retired counters of ", ref.Label(), " are malformed"));
}

// Puts the batch of a ref's first commit into the commit of main that creates the ref.
class StartLog : public CommitLog {
 public:
  StartLog(Commit* main, Csn fork) : main_(*main), fork_(fork) {}

  absl::Status Append(RowStore* /*store*/, rocksdb::WriteBatch* batch, Csn /*csn*/) override {
    return TranslateToOwnKeys(main_.base(), fork_, *batch, [&](std::string key, std::string value) {
      main_.PutDefault(std::move(key), std::move(value));
    });
  }
  absl::Status Sync(RowStore* /*store*/, Csn /*csn*/) override { return absl::OkStatus(); }

 private:
  Commit& main_;
  const Csn fork_;
};

absl::Status RaiseCounters(const proto::RetiredCounters& retired, SnapshotId snapshot,
                           Commit* start) {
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
    row->values.Set(column, Datum::Int64(highest + 1));
    is_raised = true;
  };
  raise("schema_version", retired.schema_version());
  raise("next_catalog_id", retired.next_catalog_id());
  raise("next_file_id", retired.next_file_id());
  if (!is_raised) return absl::OkStatus();
  ChangeSet changes;
  changes.Erase(snapshots, {&id, 1}, snapshot);
  changes.Insert(snapshots, std::move(row->values));
  return start->Apply(changes);
}

absl::Status SwitchOffAutoCompact(Commit* start) {
  const RelationRef metadata = start->directory().FindById(kMetadata);
  Row row(metadata->columns.num_columns());
  row.SetBytes(*metadata->columns.Find("key"), kAutoCompactOption);
  row.SetBytes(*metadata->columns.Find("value"), "false");
  return start->Put(metadata, row.values());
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

absl::Status StartRef(const Catalog& main, Commit* commit, const Ref& ref) {
  VARVE_ASSIGN_OR_RETURN(proto::RetiredCounters taken, ReadRetired(*commit, ref));
  const ReadView at_fork(commit->base_state(), commit->base().last_snapshot);
  // The ref has written nothing yet, so main's state is the ref's.
  auto fork = std::make_shared<CatalogState>(commit->base());
  fork->refs = std::make_shared<const RefSet>();
  proto::ColumnarManifest manifest = fork->columnar->manifest();
  RemoveEmptyFiles(&manifest);
  const std::vector<std::string> later_pins = RewindState(ref.snapshot, fork.get());
  uint64_t overlaps = 0;  // clients write some, and the tag has those that main has
  CommitGroup group(fork);
  VARVE_RETURN_IF_ERROR(group.Add([&](Commit& start) -> absl::Status {
    start.PutDefault(std::string(kThisRefKey), SerializeRef(ref));
    start.PutDefault(std::string(kColumnarManifestKey), manifest.SerializeAsString());
    start.PutDefault(std::string(kChangesFromKey), StrCat(ref.flushed_csn));
    if (!ref.is_tag) VARVE_RETURN_IF_ERROR(SwitchOffAutoCompact(&start));
    if (ref.snapshot < at_fork.last_snapshot()) {
      start.SetRetainFrom(fork->retain_from);
      for (const std::string& key : later_pins) start.PutDefault(key, std::nullopt);
      start.AcceptOverlaps(&overlaps);
      VARVE_ASSIGN_OR_RETURN(const RevivedFiles files,
                             ClaimFilesOfTag(main, *commit, ref.snapshot));
      VARVE_ASSIGN_OR_RETURN(const int64_t highest_file_id,
                             CutAtSnapshot(at_fork, ref.snapshot, files, &start));
      taken.set_next_file_id(std::max(taken.next_file_id(), highest_file_id));
    }
    return RaiseCounters(taken, ref.snapshot, &start);
  }));
  StartLog log(commit, ref.fork);
  return group.Write(&log).status();
}

absl::Status RetireCounters(Commit* commit, const Ref& ref) {
  VARVE_ASSIGN_OR_RETURN(const auto fork, ReadForkState(commit->base(), ref));
  VARVE_ASSIGN_OR_RETURN(const auto head, ReadRefState(commit->base(), ref));
  VARVE_ASSIGN_OR_RETURN(const SnapshotCounters from, ReadCounters(fork, ref.snapshot));
  VARVE_ASSIGN_OR_RETURN(const SnapshotCounters to, ReadCounters(head, HeadSnapshotOf(*head)));
  if (from == to) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(proto::RetiredCounters retired, ReadRetired(*commit, ref));
  const auto highest = [&](int64_t SnapshotCounters::*counter, int64_t before) {
    return to.*counter == from.*counter ? before : std::max(before, to.*counter);
  };
  retired.set_schema_version(highest(&SnapshotCounters::schema_version, retired.schema_version()));
  retired.set_next_catalog_id(
      highest(&SnapshotCounters::next_catalog_id, retired.next_catalog_id()));
  retired.set_next_file_id(highest(&SnapshotCounters::next_file_id, retired.next_file_id()));
  commit->PutDefault(RetiredKey(ref), retired.SerializeAsString());
  return absl::OkStatus();
}

}  // namespace varve
