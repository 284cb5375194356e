#include "lake/commit/first_ids.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/time/clock.h"
#include "base/status.h"
#include "catalog/commit_view.h"
#include "catalog/lost_commits.h"
#include "lake/definitions.h"
#include "lake/table_statistics.h"

namespace varve {
namespace {

absl::Status StartAbove(const SnapshotCounters& retired, RowTransaction* rows) {
  std::string handle;
  std::optional<Row> snapshot;
  VARVE_RETURN_IF_ERROR(CommitView(rows).ForEachWritten(kSnapshot, [&](const VisitedRow& row) {
    handle = row.version().handle;
    snapshot = Row(row.values());
    return absl::OkStatus();
  }));
  if (!snapshot.has_value()) return absl::OkStatus();
  const RelationRef snapshots = rows->directory()->FindById(kSnapshot);
  const auto raise = [&](std::string_view column, int64_t used) {
    if (const std::optional<int64_t> given = IdOf(*snapshots, *snapshot, column)) {
      SetColumn(*snapshots, {column, Datum::Int64(std::max(*given, SaturatingSum(used, 1)))},
                &*snapshot);
    }
  };
  raise("schema_version", retired.schema_version);
  raise("next_catalog_id", retired.next_catalog_id);
  raise("next_file_id", retired.next_file_id);
  return rows->Update(snapshots, {handle, 0}, snapshot->values());
}

// A lost lake has started from the same counters, and may itself have followed a loss. So the clock
// tells the two apart, by more ids a second than a client can use. It wraps around every 12 days.
SnapshotCounters SkipByClock(const SnapshotCounters& used) {
  constexpr int64_t kLeast = 100'000;
  constexpr int64_t kRange = int64_t{1} << 30;
  constexpr int64_t kFilesPerObject = 1'000;
  const int64_t ids = kLeast + absl::ToUnixMillis(absl::Now()) % kRange;
  return {.schema_version = SaturatingSum(used.schema_version, ids),
          .next_catalog_id = SaturatingSum(used.next_catalog_id, ids),
          .next_file_id = SaturatingSum(used.next_file_id, ids * kFilesPerObject)};
}

}  // namespace

absl::Status ChooseFirstIds(const Catalog& catalog, const SnapshotCounters* retired,
                            RowTransaction* rows) {
  if (rows->last_snapshot() != 0) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const bool follows_loss, HasSavedLoss(catalog));
  if (retired == nullptr && !follows_loss) return absl::OkStatus();
  const SnapshotCounters used = retired != nullptr ? *retired : SnapshotCounters();
  return StartAbove(follows_loss ? SkipByClock(used) : used, rows);
}

}  // namespace varve
