// The Iceberg snapshots of one table on one ref. Snapshots are appended and removed, never changed.
//
// A snapshot has DuckLake's id, also as its sequence number, unless an earlier one has taken that.
//
// Thread-safety: a value type, whose copies share their entries.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "iceberg/manifest_writer.h"

namespace varve::iceberg {

class TableHistory {
 public:
  struct Addition {
    SnapshotId lake_snapshot = 0;
    std::string_view operation;
    EntryChange change;
    std::set<std::string> stale_manifests = {};
    bool follows_gap = false;
    // It then gets a parent that does not exist, at which incremental readers fail.
    bool breaks_ancestry = false;
    // An append to files that the lake has replaced. It leaves DuckLake's id to the next addition.
    bool has_replaced_files = false;
  };

  // An empty one, whose numbers follow the record's.
  explicit TableHistory(proto::IcebergRecord record);
  // An empty one too if a file of the recorded one is not listed.
  static absl::StatusOr<TableHistory> Open(const DerivedFolder& folder,
                                           const proto::IcebergRecord& record);
  // Writes its own files, and names them in the record.
  absl::Status Save(std::string metadata_path, DerivedFolder* folder);

  const proto::IcebergRecord& record() const { return record_; }
  const proto::IcebergHistory& stored() const { return stored_; }
  bool is_saved() const { return is_saved_; }
  bool empty() const { return stored_.snapshots().empty() && manifests_.empty(); }
  const std::vector<Manifest>& manifests() const { return manifests_; }
  Specs* mutable_specs() { return stored_.mutable_specs(); }
  // All derived files that it or its snapshots need.
  std::set<std::string> NamedFiles() const;

  // Whether engines can read its snapshots once the table has this schema.
  bool Admits(const TableSchema& schema) const;
  // Removes all snapshots. `place`: see the stored history.
  void Restart(std::string place);
  // Gives no snapshot an id up to this one, and starts again if one has it.
  void AvoidIdsUpTo(SnapshotId last);
  absl::Status Add(const TableLoad& load, const TableSchema& schema, const Addition& addition);
  // Notes that the last snapshot has the rows of this one of the lake.
  void Reach(SnapshotId lake_snapshot) { stored_.set_lake_snapshot(lake_snapshot); }
  void NoteNextRowId(int64_t id) { stored_.set_next_row_id(id); }
  void NoteCheckedAt(Csn csn) { stored_.set_csn(csn); }
  // Notes the lake's new files, of which the earliest begins at `first_begin`.
  void NoteFiles(int64_t next_id, SnapshotId first_begin);
  void RemoveFrom(SnapshotId lake_snapshot);
  // The number of its first snapshots that are no longer offered.
  int CountOutdated(const CatalogState& state, absl::Duration lease, absl::Time now) const;
  void RemoveFirst(int count);

 private:
  void Release(const std::string& path, int64_t sequence);
  void Adopt(std::vector<Manifest> listed, const EntryChange& change, int64_t sequence);

  proto::IcebergRecord record_;
  proto::IcebergHistory stored_;  // without the manifests
  std::vector<Manifest> manifests_;
  bool is_saved_ = false;
};

Json SchemaAsJson(const proto::IcebergSchema& schema);

}  // namespace varve::iceberg
