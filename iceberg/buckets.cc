#include "iceberg/buckets.h"

#include <algorithm>
#include <cassert>
#include <optional>
#include <string>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "lake/partition_transform.h"
#include "relations/row_reader.h"

namespace varve::iceberg {

int32_t LastPartitionFieldId(const Specs& specs) {
  int32_t last = kFirstPartitionFieldId - 1;
  for (const proto::IcebergSpec& spec : specs) {
    for (const auto& field : spec.fields()) last = std::max(last, field.field_id());
  }
  return last;
}

Json SpecAsJson(const proto::IcebergSpec& spec) {
  Json fields = Json::array();
  for (const auto& field : spec.fields()) {
    fields.push_back({{"name", StrCat("_varve_bucket", field.count(), "_", field.column())},
                      {"transform", StrCat("bucket[", field.count(), "]")},
                      {"source-id", field.column()},
                      {"field-id", field.field_id()}});
  }
  return fields;
}

absl::StatusOr<Buckets> Buckets::Read(const TableLoad& load, Specs* specs) {
  Buckets buckets(specs);
  VARVE_RETURN_IF_ERROR(ForEachRow(
      load.view, kPartitionColumn,
      {"table_id", "partition_id", "partition_key_index", "column_id", "transform"},
      {.rows = ScanRows::kAllVersions}, [&](const RowReader& row) {
        if (row.Int(0) != load.table) return;
        const auto transform = PartitionTransform::Parse(row.Text(4));
        if (!transform.has_value() || transform->kind != PartitionTransform::Kind::kBucket) return;
        std::vector<Key>& keys = buckets.keys_[row.Int(1)];
        if (std::ranges::count(keys, row.Int(3), &Key::column) == 0) {
          keys.push_back({.index = row.Int(2), .column = row.Int(3), .count = transform->buckets});
        }
      }));
  return buckets;
}

int32_t Buckets::IdOfSpec(const std::vector<Key>& keys) {
  assert(!specs_.empty());
  const auto is_same = [](const Key& key, const proto::IcebergSpec::Bucket& field) {
    return key.column == field.column() && key.count == field.count();
  };
  for (int32_t id = 0; id < specs_.size(); ++id) {
    if (std::ranges::equal(keys, specs_.Get(id).fields(), is_same)) return id;
  }
  proto::IcebergSpec added;
  int32_t last_field_id = LastPartitionFieldId(specs_);
  for (const Key& key : keys) {
    proto::IcebergSpec::Bucket& field = *added.add_fields();
    for (const proto::IcebergSpec& spec : specs_) {
      for (const auto& known : spec.fields()) {
        if (is_same(key, known)) field = known;
      }
    }
    field.set_column(key.column);
    field.set_count(key.count);
    if (!field.has_field_id()) field.set_field_id(++last_field_id);
  }
  *specs_.Add() = std::move(added);
  return specs_.size() - 1;
}

void Buckets::Assign(const FilePartition& partition, const TableSchema& schema, Entry* entry) {
  const auto keys = keys_.find(partition.id.value_or(-1));
  if (keys == keys_.end()) return;
  std::vector<Key> served;
  for (const Key& key : keys->second) {
    const auto field = schema.fields.find(key.column);
    const auto value = partition.values.find(key.index);
    if (field == schema.fields.end() || !field->second.has_iceberg_buckets ||
        field->second.parent != kNoParent || value == partition.values.end()) {
      continue;
    }
    const int32_t bucket = ParseNumber<int32_t>(value->second.value_or("")).value_or(-1);
    if (value->second.has_value() && (bucket < 0 || bucket >= key.count)) continue;
    served.push_back(key);
    entry->add_buckets(bucket);
  }
  entry->set_spec(IdOfSpec(served));
}

}  // namespace varve::iceberg
