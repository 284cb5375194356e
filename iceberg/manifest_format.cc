#include "iceberg/manifest_format.h"

#include <type_traits>

#include <cassert>
#include <map>
#include <string>
#include <string_view>

#include "base/strings.h"
#include "iceberg/avro.h"
#include "iceberg/buckets.h"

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

Json EntrySchema(const Json& spec) {
  std::vector<Json> partition;
  for (const Json& field : spec) {
    partition.push_back(Optional(field["field-id"], field["name"].get<std::string>(), "int"));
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

void EncodeEntry(const proto::IcebergManifest& manifest, const Entry& entry,
                 const FileMetrics& metrics, AvroEncoder* out) {
  const bool is_deletes = entry.kind() == Entry::DELETES;
  const bool is_removed = manifest.status() == proto::IcebergManifest::DELETED;
  out->Long(manifest.status());
  for (const int64_t number : {is_removed ? manifest.snapshot() : entry.snapshot(),
                               DataSequenceOf(entry), entry.sequence()}) {
    out->Optional(true);
    out->Long(number);
  }
  out->Long(is_deletes ? 1 : 0);
  out->Bytes(LocationOf(entry.path()));
  out->Bytes("PARQUET");
  for (const int32_t bucket : entry.buckets()) {
    out->Optional(bucket >= 0);
    if (bucket >= 0) out->Long(bucket);
  }
  out->Long(entry.rows());
  out->Long(entry.bytes());
  EncodeColumnMap<int64_t>({}, out);
  EncodeColumnMap(metrics.value_counts, out);
  EncodeColumnMap(metrics.null_counts, out);
  EncodeColumnMap(metrics.nan_counts, out);
  EncodeColumnMap(metrics.lower_bounds, out);
  EncodeColumnMap(metrics.upper_bounds, out);
  out->Optional(false);
  const bool has_one_target = is_deletes && entry.first_target() == entry.last_target();
  out->Optional(has_one_target);
  if (has_one_target) out->Bytes(LocationOf(entry.first_target()));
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
  using Listed = proto::IcebergManifest;
  const Listed& listed = manifest.listed;
  out->Bytes(LocationOf(listed.path()));
  out->Long(listed.bytes());
  out->Long(manifest.spec());
  out->Long(manifest.has_deletes() ? 1 : 0);
  out->Long(listed.sequence());
  out->Long(listed.least_sequence());
  out->Long(listed.snapshot());
  for (const int64_t count : {std::ssize(*manifest.entries), listed.rows()}) {
    for (const Listed::Status status : {Listed::ADDED, Listed::EXISTING, Listed::DELETED}) {
      out->Long(status == listed.status() ? count : 0);
    }
  }
}

}  // namespace

absl::StatusOr<std::string> EncodeManifest(const Manifest& manifest, const proto::IcebergSpec& spec,
                                           const Json& schema,
                                           std::span<const FileMetrics> metrics) {
  assert(!metrics.empty() && metrics.size() == manifest.entries->size());
  AvroEncoder records;
  for (size_t i = 0; i < metrics.size(); ++i)
    EncodeEntry(manifest.listed, *(*manifest.entries)[i], metrics[i], &records);
  const Json partition = SpecAsJson(spec);
  const AvroMetadata metadata = {{"format-version", "2"},
                                 {"content", manifest.has_deletes() ? "deletes" : "data"},
                                 {"schema", schema.dump()},
                                 {"schema-id", schema["schema-id"].dump()},
                                 {"partition-spec", partition.dump()},
                                 {"partition-spec-id", StrCat(manifest.spec())}};
  return WriteAvroFile(EntrySchema(partition).dump(), metadata, std::ssize(metrics), records);
}

absl::StatusOr<std::string> EncodeManifestList(std::span<const Manifest> manifests,
                                               const proto::IcebergSnapshot& snapshot) {
  AvroEncoder records;
  for (const Manifest& manifest : manifests) EncodeListed(manifest, &records);
  const AvroMetadata metadata = {
      {"format-version", "2"},
      {"snapshot-id", StrCat(snapshot.id())},
      {"parent-snapshot-id", snapshot.has_parent() ? StrCat(snapshot.parent()) : "null"},
      {"sequence-number", StrCat(snapshot.sequence())}};
  return WriteAvroFile(ListSchema().dump(), metadata, std::ssize(manifests), records);
}

}  // namespace varve::iceberg
