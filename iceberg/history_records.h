// What main's catalog holds for the Iceberg catalog, so that the next writer finds it: the folders
// with derived files, and a record of each history and name.
//
// Thread-safety: free functions, from any thread.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/catalog.h"
#include "iceberg/history.pb.h"

namespace varve::iceberg {

struct HistoryKey {
  Csn fork = 0;  // of the ref; 0: main
  int64_t table = 0;

  friend auto operator<=>(const HistoryKey&, const HistoryKey&) = default;
};

// An empty one if there is none.
absl::StatusOr<proto::IcebergRecord> ReadHistoryRecord(const CatalogState& main, HistoryKey key);
absl::StatusOr<std::map<HistoryKey, proto::IcebergRecord>> ReadHistoryRecords(
    const CatalogState& main);
// `name`: the ref's and the table's, in one spelling. An empty one if there is none.
absl::StatusOr<proto::IcebergName> ReadNameRecord(const CatalogState& main,
                                                  const std::string& name);
// Also notes that the history is served under this name. Aborted: the name's record is no longer
// `expected`.
absl::Status PutHistoryRecord(Catalog* main, HistoryKey key, const proto::IcebergRecord& record,
                              const std::string& name, const proto::IcebergName& expected);
absl::Status RemoveHistoryRecord(Catalog* main, HistoryKey key);

// The name under which engines know a lake, which a later lake may get.
struct WarehouseName {
  Catalog* users = nullptr;  // stores its record; null: no other lake can have had the name
  std::string name;
};
// No greater id has been served by another lake of this name; nullopt: none has.
absl::StatusOr<std::optional<SnapshotId>> ReadIdsOfEarlierLakes(const WarehouseName& warehouse,
                                                                const Catalog& main);
// Before `main` serves this id. It is rounded up, so that few loads commit to the users' catalog.
absl::Status ReserveIds(const WarehouseName& warehouse, const Catalog& main, SnapshotId last);

// Folders are named by their paths below the data path.
absl::StatusOr<std::vector<std::string>> ReadRegisteredFolders(const CatalogState& main);
absl::StatusOr<bool> IsFolderRegistered(const CatalogState& main, const std::string& folder);
absl::Status SetFolderRegistered(Catalog* main, const std::string& folder, bool is_registered);

}  // namespace varve::iceberg
