#include "iceberg/manifest_writer.h"

#include <tuple>

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>

#include "base/status.h"

namespace varve::iceberg {
namespace {

bool EndsManifest(const ManifestEntry& entry) {
  constexpr uint64_t kGoldenRatio = 0x9e37'79b9'7f4a'7c15;
  constexpr int kBitsOfHash = 10;
  return entry.data_file_id.has_value() &&
         (static_cast<uint64_t>(*entry.data_file_id) * kGoldenRatio) >> (64 - kBitsOfHash) == 1;
}

// Statistics follow from a file's path.
FileKey KeyOfManifest(FileKey of_schema, const Manifest& manifest) {
  FileKey key = std::move(of_schema);
  key.Add(manifest.spec.id).Add(manifest.spec.columns.size());
  for (const ManifestEntry* entry : manifest.entries) {
    key.Add(entry->location).Add(entry->sequence).Add(entry->rows).Add(entry->bytes);
    for (const auto& [column, value] : entry->constants) key.Add(column).Add(value);
  }
  return key;
}

}  // namespace

const PartitionSpec& ManifestWriter::SpecOf(const Constants& constants) {
  std::vector<int64_t> columns;
  for (const auto& [column, value] : constants) columns.push_back(column);
  const auto known = std::ranges::find(specs_, columns, &PartitionSpec::columns);
  if (known != specs_.end()) return *known;
  return specs_.emplace_back(
      PartitionSpec{.id = std::ssize(specs_), .columns = std::move(columns)});
}

std::vector<Manifest> ManifestWriter::Divide(const TableContents& contents) {
  std::vector<Manifest> manifests;
  std::map<std::tuple<int64_t, bool, bool>, size_t> open;
  for (const ManifestEntry& entry : contents.entries) {
    const PartitionSpec& spec = SpecOf(entry.constants);
    const auto [place, is_new] = open.try_emplace(
        {spec.id, entry.deletes_from.empty(), entry.data_file_id.has_value()}, manifests.size());
    if (is_new) manifests.push_back({.spec = spec});
    manifests[place->second].entries.push_back(&entry);
    if (EndsManifest(entry)) open.erase(place);
  }
  return manifests;
}

absl::StatusOr<DerivedFile> ManifestWriter::Write(const TableSchema& schema,
                                                  const TableContents& contents,
                                                  SnapshotId snapshot) {
  FileKey of_schema(".avro");
  of_schema.Add(schema.json.dump());
  for (const auto& [id, field] : schema.fields) of_schema.Add(field.has_stable_bounds ? 1 : 0);
  FileKey of_list(".list.avro");
  of_list.Add(snapshot);
  std::vector<Manifest> manifests = Divide(contents);
  for (Manifest& manifest : manifests) {
    const auto encode = [&]() -> absl::StatusOr<NewFile> {
      VARVE_ASSIGN_OR_RETURN(const auto metrics, ReadMetrics(load_, schema, manifest.entries));
      return EncodeManifest(manifest, schema, metrics);
    };
    VARVE_ASSIGN_OR_RETURN(manifest.file, load_.Ensure(KeyOfManifest(of_schema, manifest), encode));
    of_list.Add(manifest.file.path);
  }
  return load_.Ensure(of_list, [&] { return EncodeManifestList(manifests, snapshot); });
}

}  // namespace varve::iceberg
