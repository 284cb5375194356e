#include "lake/lost_ids.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/time/clock.h"
#include "base/log.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/commit.h"
#include "catalog/commit_listener.h"
#include "catalog/commit_queue.h"
#include "catalog/lake_version.h"
#include "catalog/lost_commits.h"
#include "catalog/ref_state.h"
#include "lake/definitions.h"
#include "lake/file_rows.h"
#include "lake/table_statistics.h"
#include "relations/inlined_names.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

// Key of the `default` family, on main and on each branch: the loss after which it has skipped ids.
constexpr std::string_view kSkippedLossKey = "skipped_loss";
constexpr std::string_view kSkipMessage =
    "skipped the ids of commits that a recovery may have lost";
constexpr std::string_view kRetiredMessage = "skipped the ids of a dropped lake of this name";
constexpr int64_t kFileIdsPerCommit = 1'000;

struct SkippedIds : CommitListener {
  std::atomic<bool> are_current = false;
  std::atomic<SnapshotId> last_before = 0;  // the ends of the gap that this process has made
  std::atomic<SnapshotId> first_after = 0;
};

// How many commits may have followed a snapshot of this age. It grows with the age, so that a
// second restore of one backup also passes the ids that were used after the first. It stays far
// below 2^31, because Iceberg's schema ids are snapshot ids.
int64_t MostCommitsWithin(absl::Duration age) {
  constexpr int64_t kMargin = 100'000;
  constexpr int64_t kHour = 3'600;
  const int64_t seconds = std::clamp<int64_t>(absl::ToInt64Seconds(age), 0, kHour * 24 * 365);
  const int64_t tenths = std::clamp<int64_t>(age / absl::Milliseconds(100), 0, 10 * kHour);
  return kMargin + 20 * tenths + 10 * seconds;  // 210 a second for an hour, then 10
}

// DuckDB never forgets that a table of inlined deletes exists, and a lost commit may have made any.
absl::Status AddInlinedDeleteTables(const ReadView& view, Commit* commit) {
  const RelationRef deletes = view.relations().FindById(kDeleteFile);
  if (deletes->IsAbsentColumn(*deletes->columns.Find("partial_max"))) {
    return absl::OkStatus();  // both came with the same version of DuckLake
  }
  const auto add = [&](const RowReader& table) -> absl::Status {
    const std::string name = InlinedDeleteName(table.Int(0));
    if (commit->directory().FindByName(name) != nullptr) return absl::OkStatus();
    VARVE_ASSIGN_OR_RETURN(RelationSchema relation,
                           MakeDynamicRelation(name, InlinedDeleteColumns(), {}));
    return commit->CreateRelation(std::move(relation)).status();
  };
  // A lost commit may also have brought a dropped table back.
  return ForEachRow(view, kTable, {"table_id"}, {.rows = ScanRows::kAllVersions}, add);
}

// It skips from `used` where that is beyond the last snapshot.
absl::Status AddSkippingSnapshot(const SnapshotCounters& used, std::string_view message,
                                 Commit* commit, SkippedIds* gap) {
  const ReadView view(commit->base_state(), commit->last_snapshot());
  const RelationRef snapshots = view.relations().FindById(kSnapshot);
  const auto last_id = static_cast<int64_t>(view.last_snapshot());
  VARVE_ASSIGN_OR_RETURN(std::optional<VersionedRow> last,
                         view.Get(*snapshots, std::array{Datum::Int64(last_id)}));
  if (!last.has_value() || !CheckVersionIsKnown(view).ok()) return absl::OkStatus();
  Row& next = last->values;
  const int64_t now = absl::ToUnixMicros(absl::Now());
  const int64_t then = IdOf(*snapshots, next, "snapshot_time").value_or(0);
  const int64_t commits = MostCommitsWithin(absl::FromUnixMicros(now) - absl::FromUnixMicros(then));
  const auto raise = [&](std::string_view column, int64_t from, int64_t by) {
    if (const std::optional<int64_t> value = IdOf(*snapshots, next, column)) {
      SetColumn(*snapshots, {column, Datum::Int64(SaturatingSum(std::max(*value, from), by))},
                &next);
    }
  };
  raise("schema_version", used.schema_version, commits);
  raise("next_catalog_id", used.next_catalog_id, commits);
  raise("next_file_id", used.next_file_id, commits * kFileIdsPerCommit);
  const SnapshotId id = view.last_snapshot() + static_cast<SnapshotId>(commits);
  gap->last_before = view.last_snapshot();
  gap->first_after = id;
  const int64_t time = std::max(now, SaturatingSum(then, 1));
  for (auto& [relation, row] : EmptySnapshot(view.relations(), std::move(next), id, time)) {
    if (relation->id == kSnapshotChanges &&
        !relation->IsAbsentColumn(*relation->columns.Find("commit_message"))) {
      SetColumn(*relation, {"commit_message", Datum::Bytes(message)}, &row);
    }
    VARVE_RETURN_IF_ERROR(commit->Insert(relation, row.values()));
  }
  return AddInlinedDeleteTables(view, commit);
}

}  // namespace

absl::Status SkipLostIds(Catalog* catalog) {
  SkippedIds& ids = catalog->listener<SkippedIds>();
  if (ids.are_current || !catalog->takes_commits()) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> loss,
                         SaveLatestLoss(catalog->main() != nullptr ? catalog->main() : catalog));
  const auto state = catalog->LatestState();
  VARVE_ASSIGN_OR_RETURN(const auto skipped, state->GetDefault(kSkippedLossKey));
  if (loss != skipped && (state->ref == nullptr || !state->ref->is_tag)) {
    const auto skip = [&](Commit& commit) -> absl::Status {
      VARVE_ASSIGN_OR_RETURN(const auto by_now, commit.GetDefault(kSkippedLossKey));
      if (by_now == loss) return absl::OkStatus();
      commit.PutDefault(std::string(kSkippedLossKey), loss);
      return commit.is_draft() ? absl::OkStatus()
                               : AddSkippingSnapshot({}, kSkipMessage, &commit, &ids);
    };
    VARVE_RETURN_IF_ERROR(catalog->Commit({.prepare = skip, .reads_widely = true}));
    LogInfo(StrCat(catalog->path(), ": ", kSkipMessage, ", up to snapshot ",
                   catalog->LatestState()->last_snapshot));
  }
  ids.are_current = true;
  return absl::OkStatus();
}

absl::Status SkipRetiredIds(const SnapshotCounters& retired, Catalog* catalog) {
  const auto has_retired_ids = [&](const std::shared_ptr<const CatalogState>& state) {
    const absl::StatusOr<SnapshotCounters> own = ReadCounters(state, state->last_snapshot);
    // A counter that is NULL reads as -1, and cannot be raised.
    const auto is_used = [](int64_t id, int64_t highest) { return id >= 0 && id <= highest; };
    return own.ok() && (is_used(own->schema_version, retired.schema_version) ||
                        is_used(own->next_file_id, retired.next_file_id));
  };
  if (!catalog->takes_commits() || !has_retired_ids(catalog->LatestState()))
    return absl::OkStatus();
  const auto skip = [&](Commit& commit) -> absl::Status {
    if (commit.is_draft() || !has_retired_ids(commit.base_state())) return absl::OkStatus();
    return AddSkippingSnapshot(retired, kRetiredMessage, &commit, &catalog->listener<SkippedIds>());
  };
  return catalog->Commit({.prepare = skip, .reads_widely = true});
}

absl::StatusOr<std::string> ReadSkippedLoss(const CatalogState& state) {
  VARVE_ASSIGN_OR_RETURN(const auto loss, state.GetDefault(kSkippedLossKey));
  return loss.value_or("");
}

void InheritSkippedLoss(const std::string& loss, Commit* start) {
  if (!loss.empty()) start->PutDefault(std::string(kSkippedLossKey), loss);
}

bool WasSkipped(const Catalog& catalog, SnapshotId snapshot) {
  const SkippedIds& ids = catalog.listener<SkippedIds>();
  return ids.are_current && ids.last_before < snapshot && snapshot < ids.first_after;
}

}  // namespace varve
