#include "replication/flush_cleanup.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <map>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/steady_time.h"
#include "catalog/catalog_state.h"
#include "catalog/changes_made.h"
#include "relations/inlined_names.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

constexpr absl::Duration kCleanupTimeout = absl::Seconds(5);
constexpr absl::Duration kCleanupPollInterval = absl::Milliseconds(50);
// More than other clients commit while one cleans up.
constexpr int64_t kSnapshotsSearchedForFlush = 1'000;

absl::StatusOr<std::optional<SnapshotId>> RecentFlush(const ReadView& view) {
  Term recent{.column = 0, .op = Comparison::kGreater, .constants = Row(1)};  // snapshot_id
  recent.constants.Set(
      0, Datum::Int64(static_cast<int64_t>(view.last_snapshot()) - kSnapshotsSearchedForFlush));
  std::optional<SnapshotId> last;
  VARVE_RETURN_IF_ERROR(ForEachRow(view, kSnapshotChanges, {"changes_made"},
                                   {.predicate = Predicate({recent})}, [&](const RowReader& row) {
                                     if (!row.IsNull(0) && ListsInlinedFlush(row.Text(0))) {
                                       last = std::max(last.value_or(0), row.begin());
                                     }
                                   }));
  return last;
}

absl::StatusOr<size_t> CountEmptySupersededTables(const ReadView& view) {
  std::map<int64_t, std::map<int64_t, RelationRef>> tables;  // by table id and schema version
  for (const RelationRef& relation : view.relations().relations()) {
    const std::optional<InlinedName> name = ParseInlinedName(relation->name);
    if (name.has_value() && name->schema_version.has_value()) {
      tables[name->table_id][*name->schema_version] = relation;
    }
  }
  size_t count = 0;
  for (auto& [table, versions] : tables) {
    versions.erase(versions.rbegin()->first);
    for (const auto& [version, relation] : versions) {
      VARVE_ASSIGN_OR_RETURN(const RowReader rows, RowReader::Open(view, relation, ScanOptions()));
      count += rows.valid() ? 0 : 1;
    }
  }
  return count;
}

}  // namespace

absl::Status FlushCleanupWait::Run(const Catalog& catalog,
                                   const std::function<absl::Status()>& catch_up) {
  size_t fewest = std::numeric_limits<size_t>::max();
  absl::Time deadline;
  while (true) {
    const ReadView view = catalog.Current();
    VARVE_ASSIGN_OR_RETURN(const size_t due, CountEmptySupersededTables(view));
    if (due == 0) {
      return absl::OkStatus();
    }
    VARVE_ASSIGN_OR_RETURN(const std::optional<SnapshotId> flush, RecentFlush(view));
    if (due < fewest) {
      fewest = due;
      deadline = SteadyNow() + kCleanupTimeout;
    }
    if (!flush.has_value() || flush == abandoned_ || SteadyNow() > deadline) {
      abandoned_ = flush;
      return absl::OkStatus();
    }
    absl::SleepFor(kCleanupPollInterval);
    VARVE_RETURN_IF_ERROR(catch_up());
  }
}

}  // namespace varve
