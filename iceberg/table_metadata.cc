#include "iceberg/table_metadata.h"

#include <algorithm>
#include <cassert>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "catalog/catalog_state.h"
#include "catalog/retained.h"
#include "iceberg/data_files.h"
#include "iceberg/inlined_files.h"
#include "iceberg/manifest_writer.h"
#include "iceberg/refusal.h"
#include "lake/table_statistics.h"
#include "relations/row_reader.h"

namespace varve::iceberg {
namespace {

// A ref's table has another history, and engines cache by this id.
absl::StatusOr<std::string> ReadTableUuid(const ReadView& view, int64_t table) {
  std::string uuid;
  VARVE_RETURN_IF_ERROR(ForEachRow(view, kTable, {"table_uuid"},
                                   {.key_prefix = {Datum::Int64(table)}},
                                   [&](const RowReader& row) {
                                     if (!row.IsNull(0)) {
                                       uuid = ToText(TypeKind::kUuid, row.value(0));
                                     }
                                   }));
  const std::shared_ptr<const Ref>& ref = view.state()->ref;
  if (ref == nullptr && !uuid.empty()) return uuid;
  uuid = FileKey("").Add(uuid).Add(table).Add(ref == nullptr ? 0 : ref->fork).Hash();
  for (const size_t dash : {8, 13, 18, 23}) uuid.insert(dash, "-");
  uuid[14] = uuid[19] = '8';  // RFC 9562's version and variant for custom ones
  return uuid;
}

absl::StatusOr<int64_t> ReadSnapshotMillis(const ReadView& view, SnapshotId snapshot) {
  int64_t micros = 0;
  VARVE_RETURN_IF_ERROR(ForEachRow(view, kSnapshot, {"snapshot_time"},
                                   {.key_prefix = {Datum::Int64(static_cast<int64_t>(snapshot))}},
                                   [&](const RowReader& row) { micros = row.Int(0); }));
  return absl::ToUnixMillis(absl::FromUnixMicros(micros));
}

Json SummaryOf(const TableContents& contents) {
  std::map<std::string_view, int64_t> totals;
  for (const ManifestEntry& entry : contents.entries) {
    const auto add = [&](std::string_view total, int64_t amount) {
      totals[total] = SaturatingSum(totals[total], amount);
    };
    const bool is_data = entry.deletes_from.empty();
    add(is_data ? "data-files" : "delete-files", 1);
    add(is_data ? "records" : "position-deletes", entry.rows);
    add("files-size", entry.bytes);
  }
  Json summary = {{"operation", "overwrite"}};
  for (const std::string_view total : {"data-files", "delete-files", "records", "position-deletes",
                                       "equality-deletes", "files-size"}) {
    summary[StrCat("total-", total)] = StrCat(totals[total]);
  }
  return summary;
}

// Engines read bounds and partition values of every snapshot with the current schema.
bool FitsCurrentSchema(const TableSchema& then, const TableContents& contents,
                       const TableSchema& now) {
  for (const auto& [id, field] : then.fields) {
    const auto current = now.fields.find(id);
    if (current != now.fields.end()) {
      if (field.type == current->second.type) continue;
      if (!IsPromotable(field.type, current->second.type)) return false;
    }
    const auto has_constant = [column = id](const ManifestEntry& entry) {
      return entry.constants.contains(column);
    };
    if (std::ranges::any_of(contents.entries, has_constant)) return false;
  }
  return true;
}

// Goes back from the latest snapshot.
class TableHistory {
 public:
  TableHistory(TableLoad* load, DataFiles files, std::vector<InlinedRows> inlined)
      : load_(*load), files_(std::move(files)), inlined_(std::move(inlined)), manifests_(load) {}

  // Adds the table as a retained snapshot shows it. Returns the snapshot before its last change;
  // nullopt: the history ends here.
  absl::StatusOr<std::optional<SnapshotId>> Add(SnapshotId at) {
    VARVE_ASSIGN_OR_RETURN(TableSchema schema,
                           ReadTableSchema(load_.view, load_.table, at, files_.hive_values()));
    if (schema.fields.empty()) return Refusal("it has no columns", "run 'varve verify'");
    TableContents contents = {.at = at, .since = schema.since};
    VARVE_RETURN_IF_ERROR(files_.AddTo(schema, &contents));
    for (const InlinedRows& rows : inlined_) {
      VARVE_RETURN_IF_ERROR(AddInlinedRows(rows, schema, &load_, &contents));
    }
    const CatalogState& state = *load_.view.state();
    VARVE_ASSIGN_OR_RETURN(const NearestSnapshots near,
                           NearestRetained(state, contents.since, now_));
    const SnapshotId id = std::min(near.above.value_or(at), at);
    VARVE_ASSIGN_OR_RETURN(const int64_t millis, ReadSnapshotMillis(load_.view, id));
    if (!snapshots_.empty() && (millis > snapshots_.begin()->second["timestamp-ms"] ||
                                !FitsCurrentSchema(schema, contents, current_schema()))) {
      return std::nullopt;
    }
    VARVE_ASSIGN_OR_RETURN(const DerivedFile list, manifests_.Write(schema, contents, id));
    snapshots_[id] = {{"snapshot-id", id},
                      {"sequence-number", id},
                      {"timestamp-ms", millis},
                      {"manifest-list", LocationOf(list.path)},
                      {"summary", SummaryOf(contents)},
                      {"schema-id", schema.since}};
    const SnapshotId schema_id = schema.since;
    schemas_.emplace(schema_id, std::move(schema));
    if (id == 0 || !CheckReadable(state, id - 1, now_).ok()) return std::nullopt;
    return id - 1;
  }

  std::vector<SnapshotId> ids() const {
    std::vector<SnapshotId> ids;
    ids.reserve(snapshots_.size());
    for (const auto& [id, snapshot] : snapshots_) ids.push_back(id);
    return ids;
  }

  Json ToJson(const std::string& uuid, std::string_view location) const {
    assert(!snapshots_.empty());
    const auto& [latest_id, latest] = *snapshots_.rbegin();
    const int64_t last_column = current_schema().last_column_id;
    Json table = {{"format-version", 2},
                  {"table-uuid", uuid},
                  {"location", location},
                  {"last-sequence-number", latest_id},
                  {"last-updated-ms", latest["timestamp-ms"]},
                  {"last-column-id", last_column},
                  {"current-schema-id", current_schema().since},
                  {"default-spec-id", 0},
                  {"last-partition-id", PartitionSpec::kFirstFieldId + last_column},
                  {"default-sort-order-id", 0},
                  {"current-snapshot-id", latest_id},
                  {"metadata-log", Json::array()}};
    table["sort-orders"].push_back({{"order-id", 0}, {"fields", Json::array()}});
    table["refs"]["main"] = {{"snapshot-id", latest_id}, {"type", "branch"}};
    table["properties"]["gc.enabled"] = "false";  // or an engine might delete the lake's files
    if (!files_.name_mapping().empty()) {
      table["properties"]["schema.name-mapping.default"] = files_.name_mapping().ToJson().dump();
    }
    for (const auto& [id, schema] : schemas_) table["schemas"].push_back(schema.json);
    for (const PartitionSpec& spec : manifests_.specs()) {
      table["partition-specs"].push_back({{"spec-id", spec.id}, {"fields", spec.FieldsAsJson()}});
    }
    for (const auto& [id, snapshot] : snapshots_) {
      table["snapshots"].push_back(snapshot);
      table["snapshot-log"].push_back(
          {{"snapshot-id", id}, {"timestamp-ms", snapshot["timestamp-ms"]}});
    }
    return table;
  }

 private:
  const TableSchema& current_schema() const { return schemas_.rbegin()->second; }

  TableLoad& load_;
  const absl::Time now_ = absl::Now();
  DataFiles files_;
  const std::vector<InlinedRows> inlined_;
  ManifestWriter manifests_;
  std::map<SnapshotId, TableSchema> schemas_;
  std::map<SnapshotId, Json> snapshots_;
};

}  // namespace

absl::StatusOr<TableMetadata> WriteTableMetadata(TableLoad* load, size_t most_snapshots) {
  assert(most_snapshots > 0);
  VARVE_ASSIGN_OR_RETURN(DataFiles files, DataFiles::Read(load));
  VARVE_ASSIGN_OR_RETURN(auto inlined, ReadInlinedRows(load->view, load->table));
  TableHistory history(load, std::move(files), std::move(inlined));
  VARVE_ASSIGN_OR_RETURN(std::optional<SnapshotId> earlier, history.Add(load->view.snapshot()));
  for (size_t count = 1; count < most_snapshots && earlier.has_value(); ++count) {
    const absl::StatusOr<std::optional<SnapshotId>> added = history.Add(*earlier);
    if (IsRefusal(added.status())) break;
    VARVE_ASSIGN_OR_RETURN(earlier, added);
  }
  VARVE_ASSIGN_OR_RETURN(const std::string uuid, ReadTableUuid(load->view, load->table));
  const std::string location = LocationOf(load->folder.parent());
  TableMetadata metadata = {.json = history.ToJson(uuid, location).dump(),
                            .snapshots = history.ids()};
  const auto make = [&]() -> absl::StatusOr<NewFile> {
    return NewFile{.bytes = metadata.json, .snapshot = metadata.snapshots.back()};
  };
  VARVE_ASSIGN_OR_RETURN(const DerivedFile file,
                         load->Ensure(FileKey(".metadata.json").Add(metadata.json), make));
  metadata.path = file.path;
  return metadata;
}

}  // namespace varve::iceberg
