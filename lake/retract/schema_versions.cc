#include "lake/retract/schema_versions.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <optional>
#include <utility>
#include <vector>

#include "base/status.h"
#include "lake/definitions.h"
#include "lake/retract/row_edit.h"
#include "lake/table_statistics.h"
#include "relations/payload_codec.h"
#include "relations/row_reader.h"

namespace varve {
namespace {

// Those that have a schema_version.
absl::StatusOr<std::vector<Row>> SnapshotsFrom(const ReadView& view, SnapshotId first) {
  const RelationRef snapshots = view.relations().FindById(kSnapshot);
  std::vector<Row> rows;
  const auto add = [&](const RowReader& snapshot) -> absl::Status {
    if (snapshot.begin() < first || snapshot.IsNull(0)) return absl::OkStatus();
    const std::array key = {Datum::Int64(static_cast<int64_t>(snapshot.begin()))};
    VARVE_ASSIGN_OR_RETURN(std::optional<VersionedRow> row, view.Get(*snapshots, key));
    if (row.has_value()) rows.push_back(std::move(row->values));
    return absl::OkStatus();
  };
  VARVE_RETURN_IF_ERROR(ForEachRow(view, snapshots, {"schema_version"}, {}, add));
  return rows;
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
