#include "iceberg/table_metadata.h"
#include "absl/time/clock.h"

#include <algorithm>
#include <cassert>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

namespace varve::iceberg {

namespace {

// Snapshot times never fall, so they lie in the future after the clock has been ahead. An engine
// that takes the last snapshot before its own time would then read old rows. So such a snapshot is
// dated just after the one before it.
std::map<int64_t, int64_t> ServedMillis(const proto::IcebergHistory& history, absl::Time now) {
  constexpr absl::Duration kClockSkew = absl::Minutes(1);
  std::map<int64_t, int64_t> millis;  // by snapshot id
  std::optional<int64_t> previous;
  for (const proto::IcebergSnapshot& snapshot : history.snapshots()) {
    const bool is_future = snapshot.millis() > absl::ToUnixMillis(now);
    previous = is_future ? previous.value_or(absl::ToUnixMillis(now - kClockSkew)) + 1
                         : std::max(snapshot.millis(), previous.value_or(snapshot.millis()));
    millis[snapshot.id()] = *previous;
  }
  return millis;
}

}  // namespace

std::string WriteTableMetadata(const TableHistory& history, std::string_view location) {
  const proto::IcebergHistory& stored = history.stored();
  assert(!stored.snapshots().empty());
  const proto::IcebergSnapshot& latest = *stored.snapshots().rbegin();
  const std::map<int64_t, int64_t> millis = ServedMillis(stored, absl::Now());
  int64_t last_column = 0;
  for (const auto& column : stored.column_types())
    last_column = std::max(last_column, column.first);
  Json table = {{"format-version", 2},
                {"table-uuid", history.record().table_uuid()},
                {"location", location},
                {"last-sequence-number", latest.sequence()},
                {"last-updated-ms", millis.at(latest.id())},
                {"last-column-id", last_column},
                {"current-schema-id", latest.schema()},
                {"default-spec-id", stored.specs_size() - 1},
                {"last-partition-id", LastPartitionFieldId(stored.specs())},
                {"default-sort-order-id", 0},
                {"current-snapshot-id", latest.id()},
                {"metadata-log", Json::array()}};
  table["sort-orders"].push_back({{"order-id", 0}, {"fields", Json::array()}});
  table["refs"]["main"] = {{"snapshot-id", latest.id()}, {"type", "branch"}};
  table["properties"]["gc.enabled"] = "false";  // or an engine might delete the lake's files
  for (const proto::IcebergSchema& schema : stored.schemas())
    table["schemas"].push_back(SchemaAsJson(schema));
  for (int id = 0; id < stored.specs_size(); ++id) {
    table["partition-specs"].push_back({{"spec-id", id}, {"fields", SpecAsJson(stored.specs(id))}});
  }
  for (const proto::IcebergSnapshot& snapshot : stored.snapshots()) {
    Json listed = {{"snapshot-id", snapshot.id()},
                   {"sequence-number", snapshot.sequence()},
                   {"timestamp-ms", millis.at(snapshot.id())},
                   {"manifest-list", LocationOf(snapshot.list_path())},
                   {"summary", Json::parse(snapshot.summary())},
                   {"schema-id", snapshot.schema()}};
    if (snapshot.has_parent()) listed["parent-snapshot-id"] = snapshot.parent();
    table["snapshots"].push_back(std::move(listed));
    // Travel by time takes the last entry before that time.
    if (snapshot.follows_gap()) table.erase("snapshot-log");
    table["snapshot-log"].push_back(
        {{"snapshot-id", snapshot.id()}, {"timestamp-ms", millis.at(snapshot.id())}});
  }
  return table.dump();
}

}  // namespace varve::iceberg
