#include "iceberg/history_records.h"

#include <algorithm>
#include <bit>
#include <string_view>
#include <utility>

#include "base/status.h"
#include "base/strings.h"
#include "base/text.h"
#include "catalog/commit.h"
#include "catalog/commit_queue.h"
#include "store/refs/ref_batches.h"

namespace varve::iceberg {
namespace {

// Of keys in the `default` family. The folder follows, or FORK/TABLE, or the name.
constexpr std::string_view kFolderPrefix = "iceberg/";
constexpr std::string_view kRecordPrefix = "iceberg_history/";
constexpr std::string_view kNamePrefix = "iceberg_name/";
constexpr std::string_view kWarehousePrefix = "iceberg_warehouse/";

std::string KeyOfRecord(HistoryKey key) {
  return StrCat(kRecordPrefix, key.fork, "/", key.table);
}

absl::Status CorruptRecord() {
  return absl::DataLossError("the record of an Iceberg history is corrupt");
}

absl::Status PutValue(Catalog* main, const std::string& key,
                      const std::optional<std::string>& value) {
  return main->Commit({.prepare = [&](Commit& commit) {
    commit.PutDefault(key, value);
    return absl::OkStatus();
  }});
}

// As `main` continues it. `state`: a state or a commit of the users' catalog.
template <typename State>
absl::StatusOr<proto::IcebergWarehouse> ReadWarehouse(State& state, const std::string& name,
                                                      const Catalog& main) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> stored,
                         state.GetDefault(StrCat(kWarehousePrefix, name)));
  proto::IcebergWarehouse record;
  if (!record.ParseFromString(stored.value_or(""))) return CorruptRecord();
  if (stored.has_value() && record.catalog_uuid() != main.uuid())
    record.set_earlier_ids(record.all_ids());
  return record;
}

}  // namespace

absl::StatusOr<proto::IcebergRecord> ReadHistoryRecord(const CatalogState& main, HistoryKey key) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> stored,
                         main.GetDefault(KeyOfRecord(key)));
  proto::IcebergRecord record;
  if (!record.ParseFromString(stored.value_or(""))) return CorruptRecord();
  return record;
}

absl::StatusOr<std::map<HistoryKey, proto::IcebergRecord>> ReadHistoryRecords(
    const CatalogState& main) {
  std::map<HistoryKey, proto::IcebergRecord> records;
  const auto add = [&](std::string_view key, std::string_view value) -> absl::StatusOr<bool> {
    key.remove_prefix(kRecordPrefix.size());
    const auto fork = ParseNumber<Csn>(key.substr(0, key.find('/')));
    const auto table = ParseNumber<int64_t>(key.substr(key.find('/') + 1));
    if (!fork.has_value() || !table.has_value() ||
        !records[{*fork, *table}].ParseFromString(std::string(value)))
      return CorruptRecord();
    return true;
  };
  VARVE_RETURN_IF_ERROR(ForEachWithPrefix(main, Family::kDefault, kRecordPrefix, add));
  return records;
}

absl::StatusOr<proto::IcebergName> ReadNameRecord(const CatalogState& main,
                                                  const std::string& name) {
  VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> stored,
                         main.GetDefault(StrCat(kNamePrefix, name)));
  proto::IcebergName record;
  if (!record.ParseFromString(stored.value_or(""))) return CorruptRecord();
  return record;
}

absl::Status PutHistoryRecord(Catalog* main, HistoryKey key, const proto::IcebergRecord& record,
                              const std::string& name, const proto::IcebergName& expected) {
  return main->Commit({.prepare = [&](Commit& commit) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(const std::optional<std::string> stored,
                           commit.GetDefault(StrCat(kNamePrefix, name)));
    if (stored.value_or("") != expected.SerializeAsString()) {
      return absl::AbortedError("another table has just been served under its name");
    }
    proto::IcebergName named = expected;
    named.set_table_uuid(record.table_uuid());
    named.set_last_lake_snapshot(std::max(named.last_lake_snapshot(), record.last_lake_snapshot()));
    commit.PutDefault(StrCat(kNamePrefix, name), named.SerializeAsString());
    commit.PutDefault(KeyOfRecord(key), record.SerializeAsString());
    return absl::OkStatus();
  }});
}

absl::Status RemoveHistoryRecord(Catalog* main, HistoryKey key) {
  return PutValue(main, KeyOfRecord(key), std::nullopt);
}

absl::StatusOr<std::optional<SnapshotId>> ReadIdsOfEarlierLakes(const WarehouseName& warehouse,
                                                                const Catalog& main) {
  if (warehouse.users == nullptr) return std::nullopt;
  VARVE_ASSIGN_OR_RETURN(const proto::IcebergWarehouse record,
                         ReadWarehouse(*warehouse.users->LatestState(), warehouse.name, main));
  return record.has_earlier_ids() ? std::optional<SnapshotId>(record.earlier_ids()) : std::nullopt;
}

absl::Status ReserveIds(const WarehouseName& warehouse, const Catalog& main, SnapshotId last) {
  if (warehouse.users == nullptr) return absl::OkStatus();
  VARVE_ASSIGN_OR_RETURN(const proto::IcebergWarehouse known,
                         ReadWarehouse(*warehouse.users->LatestState(), warehouse.name, main));
  if (known.catalog_uuid() == main.uuid() && known.all_ids() >= last) return absl::OkStatus();
  return warehouse.users->Commit({.prepare = [&](Commit& commit) -> absl::Status {
    VARVE_ASSIGN_OR_RETURN(proto::IcebergWarehouse record,
                           ReadWarehouse(commit, warehouse.name, main));
    record.set_catalog_uuid(main.uuid());
    record.set_all_ids(std::max<SnapshotId>(record.all_ids(), std::bit_ceil(last)));
    commit.PutDefault(StrCat(kWarehousePrefix, warehouse.name), record.SerializeAsString());
    return absl::OkStatus();
  }});
}

absl::StatusOr<std::vector<std::string>> ReadRegisteredFolders(const CatalogState& main) {
  std::vector<std::string> names;
  const auto add = [&](std::string_view key, std::string_view /*value*/) -> absl::StatusOr<bool> {
    names.emplace_back(key.substr(kFolderPrefix.size()));
    return true;
  };
  VARVE_RETURN_IF_ERROR(ForEachWithPrefix(main, Family::kDefault, kFolderPrefix, add));
  return names;
}

absl::StatusOr<bool> IsFolderRegistered(const CatalogState& main, const std::string& folder) {
  VARVE_ASSIGN_OR_RETURN(const auto value, main.GetDefault(StrCat(kFolderPrefix, folder)));
  return value.has_value();
}

absl::Status SetFolderRegistered(Catalog* main, const std::string& folder, bool is_registered) {
  return PutValue(main, StrCat(kFolderPrefix, folder),
                  is_registered ? std::optional<std::string>("") : std::nullopt);
}

}  // namespace varve::iceberg
