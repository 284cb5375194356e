#include "iceberg/manifest_writer.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "base/status.h"
#include "iceberg/refusal.h"
#include "lake/table_statistics.h"

namespace varve::iceberg {
namespace {

using Listed = proto::IcebergManifest;

constexpr size_t kMostEntriesOfManifest = 1'000;
constexpr int kMostSmallManifests = 16;

// Entries can share a manifest if they have the same.
std::pair<int32_t, bool> ClassOf(const Entry& entry) {
  return {entry.spec(), entry.kind() == Entry::DELETES};
}

bool IsSmall(const Manifest& manifest) {
  return manifest.entries->size() < kMostEntriesOfManifest / 2;
}

uint64_t HashOf(std::span<const FileMetrics> metrics) {
  FileKey key("");
  const auto add = [&](const auto& values) {
    key.Add(values.size());
    for (const auto& [column, value] : values) key.Add(column).Add(value);
  };
  for (const FileMetrics& file : metrics) {
    add(file.null_counts);
    add(file.lower_bounds);
    add(file.upper_bounds);
  }
  return key.Number();
}

absl::StatusOr<Manifest> WriteManifest(const TableLoad& load, const NewSnapshot& next,
                                       Listed::Status status, std::span<const EntryRef> entries) {
  VARVE_RETURN_IF_ERROR(load.worker.CheckNotCancelled());
  Manifest manifest{.entries =
                        std::make_shared<std::vector<EntryRef>>(entries.begin(), entries.end())};
  Listed& listed = manifest.listed;
  listed.set_status(status);
  listed.set_snapshot(next.snapshot.id());
  listed.set_sequence(next.snapshot.sequence());
  listed.set_least_sequence(listed.sequence());
  for (const EntryRef& entry : entries) {
    if (status != Listed::DELETED)
      listed.set_least_sequence(std::min(listed.least_sequence(), DataSequenceOf(*entry)));
    listed.set_rows(SaturatingSum(listed.rows(), entry->rows()));
    listed.set_file_bytes(SaturatingSum(listed.file_bytes(), entry->bytes()));
  }
  std::vector<FileMetrics> metrics(entries.size());
  if (status != Listed::DELETED) {
    VARVE_ASSIGN_OR_RETURN(metrics, ReadMetrics(load, next.schema, entries));
  }
  listed.set_metrics_hash(HashOf(metrics));
  VARVE_ASSIGN_OR_RETURN(
      std::string bytes,
      EncodeManifest(manifest, next.specs.Get(manifest.spec()), next.schema_json, metrics));
  VARVE_ASSIGN_OR_RETURN(const DerivedFile file,
                         load.folder.Write(".avro", listed.sequence(), std::move(bytes)));
  listed.set_path(file.path);
  listed.set_bytes(file.bytes);
  return manifest;
}

absl::Status WriteAll(const TableLoad& load, const NewSnapshot& next, Listed::Status status,
                      std::span<const EntryRef> entries, std::vector<Manifest>* manifests) {
  std::map<std::pair<int32_t, bool>, std::vector<EntryRef>> classes;
  for (const EntryRef& entry : entries) classes[ClassOf(*entry)].push_back(entry);
  for (auto& [key, members] : classes) {
    // Statistics are read by ranges of ids.
    std::ranges::stable_sort(members, {},
                             [](const EntryRef& entry) { return entry->data_file_id(); });
    for (std::span<const EntryRef> rest = members; !rest.empty();) {
      const size_t count = std::min(rest.size(), kMostEntriesOfManifest);
      VARVE_ASSIGN_OR_RETURN(manifests->emplace_back(),
                             WriteManifest(load, next, status, rest.first(count)));
      rest = rest.subspan(count);
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::set<std::string>> FindStaleManifests(const TableLoad& load,
                                                         const TableSchema& schema,
                                                         std::span<const Manifest> manifests) {
  std::set<std::string> stale;
  for (const auto& [listed, entries] : manifests) {
    const absl::StatusOr<std::vector<FileMetrics>> metrics = ReadMetrics(load, schema, *entries);
    if (!IsRefusal(metrics.status())) VARVE_RETURN_IF_ERROR(metrics.status());
    if (!metrics.ok() || HashOf(*metrics) != listed.metrics_hash()) stale.insert(listed.path());
  }
  return stale;
}

absl::StatusOr<std::vector<Manifest>> WriteManifests(const TableLoad& load,
                                                     std::span<const Manifest> parents,
                                                     const NewSnapshot& next) {
  const auto is_deletes = [](const EntryRef& entry) { return entry->kind() == Entry::DELETES; };
  const bool adds_deletes = std::ranges::any_of(next.change.added, is_deletes);
  std::vector<EntryRef> added;
  for (const EntryRef& entry : next.change.added) {
    auto numbered = std::make_shared<Entry>(*entry);
    numbered->set_snapshot(next.snapshot.id());
    numbered->set_sequence(next.snapshot.sequence());
    // PyIceberg before 0.11 ignores deletes that have the number of their data file.
    if (adds_deletes && !is_deletes(entry)) numbered->set_data_sequence(numbered->sequence() - 1);
    added.push_back(std::move(numbered));
  }
  // These come first, because Spark's streams count their position in all of a snapshot's
  // manifests.
  std::vector<Manifest> manifests;
  VARVE_RETURN_IF_ERROR(WriteAll(load, next, Listed::ADDED, added, &manifests));

  const absl::flat_hash_set<EntryRef> removed(next.change.removed.begin(),
                                              next.change.removed.end());
  const auto is_removed = [&](const EntryRef& entry) { return removed.contains(entry); };
  std::map<std::pair<int32_t, bool>, int> small;
  for (const Manifest& manifest : parents)
    small[ClassOf(*manifest.entries->front())] += IsSmall(manifest) ? 1 : 0;
  std::vector<EntryRef> carried;
  for (const Manifest& manifest : parents) {
    const std::vector<EntryRef>& entries = *manifest.entries;
    if (next.stale.contains(manifest.listed.path()) ||
        (IsSmall(manifest) && small.at(ClassOf(*entries.front())) >= kMostSmallManifests) ||
        (!removed.empty() && std::ranges::any_of(entries, is_removed))) {
      std::ranges::remove_copy_if(entries, std::back_inserter(carried), is_removed);
    } else {
      manifests.push_back(manifest);
    }
  }
  VARVE_RETURN_IF_ERROR(WriteAll(load, next, Listed::EXISTING, carried, &manifests));
  VARVE_RETURN_IF_ERROR(WriteAll(load, next, Listed::DELETED, next.change.removed, &manifests));
  return manifests;
}

}  // namespace varve::iceberg
