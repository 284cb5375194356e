#include "lake/retract/schema_versions.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/status.h"
#include "lake/definitions.h"
#include "lake/table_statistics.h"
#include "relations/payload_codec.h"

namespace varve {
namespace {

// Those that have a schema_version.
absl::StatusOr<std::vector<Row>> SnapshotsFrom(const ReadView& view, SnapshotId first) {
  const RelationRef snapshots = view.relations().FindById(kSnapshot);
  VARVE_ASSIGN_OR_RETURN(const std::unique_ptr<RowScan> scan,
                         view.Scan(snapshots, {.columns = std::vector<size_t>()}));
  std::vector<Row> rows;
  ScanBatch batch;
  while (true) {
    VARVE_ASSIGN_OR_RETURN(const bool has_more, scan->Next(&batch));
    if (!has_more) return rows;
    for (const SnapshotId id : batch.begins) {
      if (id < first) continue;
      const std::array key = {Datum::Int64(static_cast<int64_t>(id))};
      VARVE_ASSIGN_OR_RETURN(std::optional<VersionedRow> row, view.Get(*snapshots, key));
      if (row.has_value() && IdOf(*snapshots, row->values, "schema_version").has_value()) {
        rows.push_back(std::move(row->values));
      }
    }
  }
}

}  // namespace

absl::StatusOr<int64_t> RenumberSchemaVersions(const ReadView& view, SnapshotId first,
                                               Commit* commit) {
  assert(first <= view.last_snapshot());
  const RelationRef snapshots = view.relations().FindById(kSnapshot);
  VARVE_ASSIGN_OR_RETURN(std::vector<Row> rows, SnapshotsFrom(view, first));
  if (rows.empty()) return 0;
  const auto version_of = [&](const Row& row) { return *IdOf(*snapshots, row, "schema_version"); };
  const auto [lowest, highest] = std::ranges::minmax_element(rows, {}, version_of);
  const int64_t rise =
      SaturatingSum(version_of(*highest) - std::max<int64_t>(version_of(*lowest), 0), 1);
  for (Row& row : rows) {
    SetColumn(*snapshots, {"schema_version", Datum::Int64(SaturatingSum(version_of(row), rise))},
              &row);
    EncodedRow encoded;
    VARVE_RETURN_IF_ERROR(EncodeRow(*snapshots, row.values(), &encoded));
    VARVE_ASSIGN_OR_RETURN(VersionGroup* const group, commit->Group(snapshots, encoded.handle, 0));
    GroupVersion& stored = group->mutable_versions()->front();
    stored.changed = true;
    stored.SetPayload(std::move(encoded.payload));
  }
  return rise;
}

}  // namespace varve
