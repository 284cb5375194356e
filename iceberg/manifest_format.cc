#include "iceberg/manifest_format.h"

#include <type_traits>

#include <algorithm>
#include <cassert>
#include <map>
#include <string>
#include <string_view>

#include "base/status.h"
#include "base/strings.h"
#include "iceberg/avro.h"
#include "lake/table_statistics.h"

namespace varve::iceberg {
namespace {

Json Required(int64_t id, std::string_view name, const Json& type) {
  return {{"name", name}, {"type", type}, {"field-id", id}};
}

Json Optional(int64_t id, std::string_view name, const Json& type) {
  Json field = Required(id, name, Json::array({"null", type}));
  field["default"] = nullptr;
  return field;
}

Json Record(std::string_view name, const std::vector<Json>& fields) {
  return {{"type", "record"}, {"name", name}, {"fields", fields}};
}

// The id of its value follows that of its key.
Json ColumnMap(int64_t id, std::string_view name, int64_t key_id, std::string_view value_type) {
  const Json pair =
      Record(StrCat("k", key_id, "_v", key_id + 1),
             {Required(key_id, "key", "int"), Required(key_id + 1, "value", value_type)});
  return Optional(id, name, {{"type", "array"}, {"logicalType", "map"}, {"items", pair}});
}

std::string PartitionName(int64_t column) {
  return StrCat("_varve_constant_", column);
}

Json EntrySchema(const PartitionSpec& spec, const TableSchema& schema) {
  std::vector<Json> partition;
  for (const int64_t column : spec.columns) {
    const std::string name = PartitionName(column);
    partition.push_back(Optional(PartitionSpec::kFirstFieldId + column, name,
                                 AvroTypeOf(*schema.fields.at(column).type, name)));
  }
  const std::vector<Json> file = {
      Required(134, "content", "int"),
      Required(100, "file_path", "string"),
      Required(101, "file_format", "string"),
      Required(102, "partition", Record("r102", partition)),
      Required(103, "record_count", "long"),
      Required(104, "file_size_in_bytes", "long"),
      ColumnMap(108, "column_sizes", 117, "long"),
      ColumnMap(109, "value_counts", 119, "long"),
      ColumnMap(110, "null_value_counts", 121, "long"),
      ColumnMap(137, "nan_value_counts", 138, "long"),
      ColumnMap(125, "lower_bounds", 126, "bytes"),
      ColumnMap(128, "upper_bounds", 129, "bytes"),
      Optional(140, "sort_order_id", "int"),
      Optional(143, "referenced_data_file", "string"),
  };
  return Record("manifest_entry", {
                                      Required(0, "status", "int"),
                                      Optional(1, "snapshot_id", "long"),
                                      Optional(3, "sequence_number", "long"),
                                      Optional(4, "file_sequence_number", "long"),
                                      Required(2, "data_file", Record("r2", file)),
                                  });
}

// Never null, on which Polars fails.
template <typename Value>
void EncodeColumnMap(const std::map<int64_t, Value>& values, AvroEncoder* out) {
  AvroEncoder pairs;
  for (const auto& [id, value] : values) {
    pairs.Long(id);
    if constexpr (std::is_integral_v<Value>) {
      pairs.Long(value);
    } else {
      pairs.Bytes(value);
    }
  }
  out->Optional(true);
  out->Array(std::ssize(values), pairs);
}

void EncodeEntry(const ManifestEntry& entry, const FileMetrics& metrics, AvroEncoder* out) {
  constexpr int64_t kExisting = 0;
  const bool is_deletes = !entry.deletes_from.empty();
  out->Long(kExisting);
  for (int i = 0; i < 3; ++i) {  // the snapshot and both sequence numbers
    out->Optional(true);
    out->Long(static_cast<int64_t>(entry.sequence));
  }
  out->Long(is_deletes ? 1 : 0);
  out->Bytes(entry.location);
  out->Bytes("PARQUET");
  for (const auto& [column, value] : entry.constants) {
    out->Optional(true);
    out->Fixed(value);
  }
  out->Long(entry.rows);
  out->Long(entry.bytes);
  EncodeColumnMap<int64_t>({}, out);
  EncodeColumnMap(metrics.value_counts, out);
  EncodeColumnMap(metrics.null_counts, out);
  EncodeColumnMap(metrics.nan_counts, out);
  EncodeColumnMap(metrics.lower_bounds, out);
  EncodeColumnMap(metrics.upper_bounds, out);
  out->Optional(false);
  out->Optional(is_deletes);
  if (is_deletes) out->Bytes(entry.deletes_from);
}

Json ListSchema() {
  return Record("manifest_file", {
                                     Required(500, "manifest_path", "string"),
                                     Required(501, "manifest_length", "long"),
                                     Required(502, "partition_spec_id", "int"),
                                     Required(517, "content", "int"),
                                     Required(515, "sequence_number", "long"),
                                     Required(516, "min_sequence_number", "long"),
                                     Required(503, "added_snapshot_id", "long"),
                                     Required(504, "added_files_count", "int"),
                                     Required(505, "existing_files_count", "int"),
                                     Required(506, "deleted_files_count", "int"),
                                     Required(512, "added_rows_count", "long"),
                                     Required(513, "existing_rows_count", "long"),
                                     Required(514, "deleted_rows_count", "long"),
                                 });
}

void EncodeListed(const Manifest& manifest, AvroEncoder* out) {
  const DerivedFile& file = manifest.file;
  const SnapshotId oldest =
      std::ranges::min(manifest.entries, {}, &ManifestEntry::sequence)->sequence;
  out->Bytes(LocationOf(file.path));
  out->Long(file.bytes);
  out->Long(manifest.spec.id);
  out->Long(manifest.has_deletes() ? 1 : 0);
  for (const SnapshotId number : {file.snapshot, oldest, file.snapshot}) {
    out->Long(static_cast<int64_t>(number));
  }
  for (const int64_t existing : {std::ssize(manifest.entries), file.rows}) {
    out->Long(0);  // added
    out->Long(existing);
    out->Long(0);  // deleted
  }
}

}  // namespace

Json PartitionSpec::FieldsAsJson() const {
  Json fields = Json::array();
  for (const int64_t column : columns) {
    fields.push_back({{"name", PartitionName(column)},
                      {"transform", "identity"},
                      {"source-id", column},
                      {"field-id", kFirstFieldId + column}});
  }
  return fields;
}

absl::StatusOr<NewFile> EncodeManifest(const Manifest& manifest, const TableSchema& schema,
                                       std::span<const FileMetrics> metrics) {
  assert(!metrics.empty() && metrics.size() == manifest.entries.size());
  NewFile file;
  AvroEncoder records;
  for (size_t i = 0; i < metrics.size(); ++i) {
    const ManifestEntry& entry = *manifest.entries[i];
    EncodeEntry(entry, metrics[i], &records);
    file.rows = SaturatingSum(file.rows, entry.rows);
    file.snapshot = std::max(file.snapshot, entry.sequence);
  }
  const AvroMetadata metadata = {{"format-version", "2"},
                                 {"content", manifest.has_deletes() ? "deletes" : "data"},
                                 {"schema", schema.json.dump()},
                                 {"schema-id", StrCat(schema.since)},
                                 {"partition-spec", manifest.spec.FieldsAsJson().dump()},
                                 {"partition-spec-id", StrCat(manifest.spec.id)}};
  VARVE_ASSIGN_OR_RETURN(file.bytes, WriteAvroFile(EntrySchema(manifest.spec, schema).dump(),
                                                   metadata, std::ssize(metrics), records));
  return file;
}

absl::StatusOr<NewFile> EncodeManifestList(std::span<const Manifest> manifests,
                                           SnapshotId snapshot) {
  AvroEncoder records;
  for (const Manifest& manifest : manifests) EncodeListed(manifest, &records);
  const AvroMetadata metadata = {{"format-version", "2"},
                                 {"snapshot-id", StrCat(snapshot)},
                                 {"sequence-number", StrCat(snapshot)}};
  NewFile file = {.snapshot = snapshot};
  VARVE_ASSIGN_OR_RETURN(
      file.bytes, WriteAvroFile(ListSchema().dump(), metadata, std::ssize(manifests), records));
  return file;
}

}  // namespace varve::iceberg
