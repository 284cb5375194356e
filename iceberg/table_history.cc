#include "iceberg/table_history.h"

#include <algorithm>
#include <cassert>
#include <map>
#include <memory>
#include <utility>

#include "absl/time/clock.h"
#include "base/status.h"
#include "base/strings.h"
#include "catalog/retained.h"
#include "lake/table_statistics.h"
#include "relations/row_reader.h"

namespace varve::iceberg {
namespace {

constexpr int kMostSnapshots = 1'000;
constexpr int kMostSnapshotsAfterLease = 100;

// One that DuckLake does not reach, and that JavaScript reads exactly.
int64_t OwnSnapshotId(std::string_view role, const std::string& table_uuid, int64_t sequence) {
  constexpr uint64_t kFirst = uint64_t{1} << 52;
  return static_cast<int64_t>(
      kFirst + FileKey("").Add(role).Add(table_uuid).Add(sequence).Number() % kFirst);
}

absl::StatusOr<int64_t> ReadSnapshotMillis(const ReadView& view, SnapshotId snapshot) {
  int64_t micros = 0;
  VARVE_RETURN_IF_ERROR(ForEachRow(view, kSnapshot, {"snapshot_time"},
                                   {.key_prefix = {Datum::Int64(static_cast<int64_t>(snapshot))}},
                                   [&](const RowReader& row) { micros = row.Int(0); }));
  return absl::ToUnixMillis(absl::FromUnixMicros(micros));
}

Json SummaryOf(const TableHistory::Addition& addition, std::span<const Manifest> listed,
               int64_t snapshot) {
  std::map<std::string, int64_t> counts;
  for (const std::string_view total : {"data-files", "delete-files", "records", "position-deletes",
                                       "equality-deletes", "files-size"}) {
    counts[StrCat("total-", total)] = 0;
  }
  for (const Manifest& manifest : listed) {
    const auto add = [&](std::string_view of_data, std::string_view of_others) {
      const auto count = [&](const std::string& key, int64_t amount) {
        counts[key] = SaturatingSum(counts[key], amount);
      };
      const bool is_data = !manifest.has_deletes();
      count(is_data ? StrCat(of_data, "-data-files") : StrCat(of_others, "-delete-files"),
            std::ssize(*manifest.entries));
      count(is_data ? StrCat(of_data, "-records") : StrCat(of_others, "-position-deletes"),
            manifest.listed.rows());
      count(StrCat(of_others, "-files-size"), manifest.listed.file_bytes());
    };
    if (manifest.listed.status() == proto::IcebergManifest::DELETED) {
      add("deleted", "removed");
      continue;
    }
    add("total", "total");
    if (manifest.listed.status() == proto::IcebergManifest::ADDED &&
        manifest.listed.snapshot() == snapshot)
      add("added", "added");
  }
  Json summary = {{"operation", addition.operation},
                  {"ducklake-snapshot", StrCat(addition.lake_snapshot)}};
  for (const auto& [key, count] : counts) summary[key] = StrCat(count);
  return summary;
}

// False: the file is not there, or is damaged.
absl::StatusOr<bool> ReadMessage(const DerivedFolder& folder, const std::string& path,
                                 google::protobuf::MessageLite* message) {
  if (!folder.is_listed(path)) return false;
  VARVE_ASSIGN_OR_RETURN(const std::string bytes, folder.Read(path));
  return DerivedFolder::IsNamedAfter(path, bytes) && message->ParseFromString(bytes);
}

}  // namespace

Json SchemaAsJson(const proto::IcebergSchema& schema) {
  return {{"type", "struct"}, {"schema-id", schema.id()}, {"fields", Json::parse(schema.fields())}};
}

TableHistory::TableHistory(proto::IcebergRecord record) : record_(std::move(record)) {
  Restart("");
}

absl::StatusOr<TableHistory> TableHistory::Open(const DerivedFolder& folder,
                                                const proto::IcebergRecord& record) {
  TableHistory history(record);
  VARVE_ASSIGN_OR_RETURN(const bool is_stored,
                         ReadMessage(folder, record.history_path(), &history.stored_));
  if (!is_stored) return TableHistory(record);
  for (const proto::IcebergManifest& listed : history.stored_.manifests()) {
    proto::IcebergEntries stored;
    VARVE_ASSIGN_OR_RETURN(const bool has_entries,
                           ReadMessage(folder, listed.entries_path(), &stored));
    if (!has_entries) return TableHistory(record);
    auto entries = std::make_shared<std::vector<EntryRef>>();
    for (Entry& entry : *stored.mutable_entries())
      entries->push_back(std::make_shared<const Entry>(std::move(entry)));
    history.manifests_.push_back({.listed = listed, .entries = std::move(entries)});
  }
  history.stored_.clear_manifests();
  history.is_saved_ = true;
  const auto is_listed = [&](const std::string& path) { return folder.is_listed(path); };
  return std::ranges::all_of(history.NamedFiles(), is_listed) ? history : TableHistory(record);
}

absl::Status TableHistory::Save(std::string metadata_path, DerivedFolder* folder) {
  assert(!stored_.snapshots().empty());
  stored_.set_metadata_path(std::move(metadata_path));
  proto::IcebergHistory whole = stored_;
  for (auto& [listed, entries] : manifests_) {
    if (!listed.has_entries_path()) {
      proto::IcebergEntries stored;
      for (const EntryRef& entry : *entries) *stored.add_entries() = *entry;
      VARVE_ASSIGN_OR_RETURN(const DerivedFile file, folder->Write(".entries", listed.sequence(),
                                                                   stored.SerializeAsString()));
      listed.set_entries_path(file.path);
    }
    *whole.add_manifests() = listed;
  }
  VARVE_ASSIGN_OR_RETURN(const DerivedFile file, folder->Write(".history", record_.last_sequence(),
                                                               whole.SerializeAsString()));
  record_.set_history_path(file.path);
  is_saved_ = true;
  return absl::OkStatus();
}

std::set<std::string> TableHistory::NamedFiles() const {
  assert(is_saved_ || empty());
  if (empty()) return {};
  std::set<std::string> named = {record_.history_path(), stored_.metadata_path()};
  for (const proto::IcebergSnapshot& snapshot : stored_.snapshots())
    named.insert(snapshot.list_path());
  for (const auto& released : stored_.released()) named.insert(released.path());
  for (const auto& [listed, entries] : manifests_) {
    named.insert({listed.path(), listed.entries_path()});
    for (const EntryRef& entry : *entries) {
      if (entry->kind() != Entry::FILE) named.insert(entry->path());
    }
  }
  return named;
}

// Engines read the bounds and the specs of every snapshot with the current schema.
bool TableHistory::Admits(const TableSchema& schema) const {
  for (const auto& [id, field] : schema.fields) {
    const auto known = stored_.column_types().find(id);
    if (known == stored_.column_types().end() || known->second == field.ducklake_type) continue;
    if (!IsPromotable(ToIcebergType(known->second), field.type)) return false;
  }
  return std::ranges::all_of(stored_.specs(), [&](const proto::IcebergSpec& spec) {
    return std::ranges::all_of(
        spec.fields(), [&](const auto& bucket) { return schema.fields.contains(bucket.column()); });
  });
}

void TableHistory::Restart(std::string place) {
  stored_.clear_snapshots();
  stored_.clear_schemas();
  stored_.clear_released();
  stored_.clear_column_types();
  stored_.clear_next_row_id();
  stored_.clear_specs();
  stored_.add_specs();
  stored_.set_place(std::move(place));
  manifests_.clear();
  is_saved_ = false;
}

void TableHistory::AvoidIdsUpTo(SnapshotId last) {
  const auto is_avoided = [&](int64_t id) { return id <= static_cast<int64_t>(last); };
  if (std::ranges::any_of(stored_.snapshots(), [&](const proto::IcebergSnapshot& snapshot) {
        return is_avoided(snapshot.id()) ||
               (snapshot.has_parent() && is_avoided(snapshot.parent()));
      })) {
    Restart(stored_.place());
  }
  record_.set_last_lake_snapshot(std::max(record_.last_lake_snapshot(), last));
}

void TableHistory::Release(const std::string& path, int64_t sequence) {
  auto& released = *stored_.add_released();
  released.set_path(path);
  released.set_sequence(sequence);
}

void TableHistory::Adopt(std::vector<Manifest> listed, const EntryChange& change,
                         int64_t sequence) {
  std::set<std::string_view> kept;
  for (const Manifest& manifest : listed) kept.insert(manifest.listed.path());
  for (const Manifest& manifest : manifests_) {
    if (!kept.contains(manifest.listed.path())) Release(manifest.listed.path(), sequence - 1);
  }
  for (const EntryRef& entry : change.removed) {
    if (entry->kind() != Entry::FILE) Release(entry->path(), sequence);  // a changelog reads it
  }
  manifests_.clear();
  for (Manifest& manifest : listed) {
    if (manifest.listed.status() == proto::IcebergManifest::DELETED) {
      Release(manifest.listed.path(), sequence);
    } else {
      manifests_.push_back(std::move(manifest));
    }
  }
}

absl::Status TableHistory::Add(const TableLoad& load, const TableSchema& schema,
                               const Addition& addition) {
  assert(Admits(schema));
  const auto lake_id = static_cast<int64_t>(addition.lake_snapshot);
  const bool is_taken =
      record_.has_last_lake_snapshot() && addition.lake_snapshot <= record_.last_lake_snapshot();
  const proto::IcebergSnapshot* const last =
      stored_.snapshots().empty() ? nullptr : &*stored_.snapshots().rbegin();
  proto::IcebergSnapshot snapshot;
  snapshot.set_sequence(std::max(lake_id, record_.last_sequence() + 1));
  const auto own_id = [&](std::string_view role) {
    return OwnSnapshotId(role, record_.table_uuid(), snapshot.sequence());
  };
  snapshot.set_id(is_taken || addition.has_replaced_files ? own_id("snapshot") : lake_id);
  if (!empty())
    snapshot.set_parent(addition.breaks_ancestry ? own_id("missing") : record_.last_id());
  snapshot.set_lake_snapshot(addition.lake_snapshot);
  snapshot.set_follows_gap(addition.follows_gap);
  VARVE_ASSIGN_OR_RETURN(const int64_t millis,
                         ReadSnapshotMillis(load.view, addition.lake_snapshot));
  snapshot.set_millis(last == nullptr ? millis : std::max(millis, last->millis()));

  proto::IcebergSchema served;
  if (!stored_.schemas().empty()) served = *stored_.schemas().rbegin();
  const bool is_altered = served.fields() != schema.json.dump();
  if (is_altered) {
    served.set_id(
        std::max(static_cast<int64_t>(schema.since), served.has_id() ? served.id() + 1 : 0));
    served.set_fields(schema.json.dump());
  }
  snapshot.set_schema(served.id());

  VARVE_ASSIGN_OR_RETURN(std::vector<Manifest> listed,
                         WriteManifests(load, manifests_,
                                        {snapshot, schema, SchemaAsJson(served), stored_.specs(),
                                         addition.change, addition.stale_manifests}));
  VARVE_ASSIGN_OR_RETURN(std::string list, EncodeManifestList(listed, snapshot));
  VARVE_ASSIGN_OR_RETURN(const DerivedFile file,
                         load.folder.Write(".list.avro", snapshot.sequence(), std::move(list)));
  snapshot.set_list_path(file.path);
  snapshot.set_summary(SummaryOf(addition, listed, snapshot.id()).dump());

  Adopt(std::move(listed), addition.change, snapshot.sequence());
  if (is_altered) *stored_.add_schemas() = std::move(served);
  for (const auto& [id, field] : schema.fields)
    (*stored_.mutable_column_types())[id] = field.ducklake_type;
  stored_.set_form(schema.form);
  if (last != nullptr)
    stored_.mutable_snapshots()->rbegin()->set_superseded_millis(absl::ToUnixMillis(absl::Now()));
  record_.set_last_id(snapshot.id());
  record_.set_last_sequence(snapshot.sequence());
  if (!addition.has_replaced_files) {
    record_.set_last_lake_snapshot(std::max(record_.last_lake_snapshot(), addition.lake_snapshot));
  }
  *stored_.add_snapshots() = std::move(snapshot);
  is_saved_ = false;
  return absl::OkStatus();
}

void TableHistory::NoteFiles(int64_t next_id, SnapshotId first_begin) {
  stored_.set_next_file_id(std::max(stored_.next_file_id(), next_id));
  for (proto::IcebergSnapshot& snapshot : *stored_.mutable_snapshots()) {
    if (snapshot.lake_snapshot() >= first_begin) snapshot.set_has_replaced_files(true);
  }
}

void TableHistory::RemoveFrom(SnapshotId lake_snapshot) {
  auto& snapshots = *stored_.mutable_snapshots();
  while (!snapshots.empty() && snapshots.rbegin()->lake_snapshot() >= lake_snapshot) {
    snapshots.RemoveLast();
    is_saved_ = false;
  }
}

int TableHistory::CountOutdated(const CatalogState& state, absl::Duration lease,
                                absl::Time now) const {
  const int size = stored_.snapshots_size();
  for (int count = size - 1; count > 0; --count) {
    const proto::IcebergSnapshot& snapshot = stored_.snapshots(count - 1);
    const int later = size - count;
    if (later >= kMostSnapshots) return count;
    if (now < absl::FromUnixMillis(snapshot.superseded_millis()) + lease) continue;
    if (later >= kMostSnapshotsAfterLease || snapshot.has_replaced_files() ||
        !CheckReadable(state, snapshot.lake_snapshot(), now).ok()) {
      return count;
    }
  }
  return 0;
}

void TableHistory::RemoveFirst(int count) {
  if (count == 0) return;
  assert(count < stored_.snapshots_size());
  stored_.mutable_snapshots()->DeleteSubrange(0, count);
  const proto::IcebergSnapshot& first = stored_.snapshots(0);
  const auto remove_unused = [](auto* items, const auto& is_unused) {
    items->erase(std::remove_if(items->begin(), items->end(), is_unused), items->end());
  };
  remove_unused(stored_.mutable_released(),
                [&](const auto& file) { return file.sequence() < first.sequence(); });
  remove_unused(stored_.mutable_schemas(),
                [&](const auto& schema) { return schema.id() < first.schema(); });
  is_saved_ = false;
}

}  // namespace varve::iceberg
