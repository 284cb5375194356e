#include "sql/transaction/exported_snapshot.h"

#include <mutex>

#include "base/strings.h"
#include "base/uuid.h"
#include "sql/values/sql_error.h"

namespace varve::sql {
namespace {

struct SnapshotRegistry {
  static SnapshotRegistry& Get() {
    static SnapshotRegistry& registry = *new SnapshotRegistry;
    return registry;
  }

  std::mutex mutex;  // of what follows
  std::map<std::string, std::weak_ptr<const ExportedSnapshot>, std::less<>> by_id;
};

}  // namespace

std::string RegisterSnapshot(const std::shared_ptr<const ExportedSnapshot>& snapshot) {
  std::string id = RandomUuid();
  SnapshotRegistry& registry = SnapshotRegistry::Get();
  const std::lock_guard lock(registry.mutex);
  std::erase_if(registry.by_id, [](const auto& entry) { return entry.second.expired(); });
  registry.by_id.emplace(id, snapshot);
  return id;
}

absl::StatusOr<ExportedSnapshot> FindExportedSnapshot(std::string_view id,
                                                      const Database& database) {
  std::shared_ptr<const ExportedSnapshot> snapshot;
  {
    SnapshotRegistry& registry = SnapshotRegistry::Get();
    const std::lock_guard lock(registry.mutex);
    const auto found = registry.by_id.find(id);
    if (found != registry.by_id.end()) snapshot = found->second.lock();
  }
  if (snapshot == nullptr) {
    return MakeError(sqlstate::kInvalidParameterValue,
                     StrCat("invalid snapshot identifier: \"", id, "\""),
                     "It comes from pg_export_snapshot() in a transaction that is still open. SET "
                     "varve.snapshot reads a snapshot of the lake.");
  }
  if (snapshot->database != &database) {
    return MakeError(sqlstate::kFeatureNotSupported,
                     "cannot import a snapshot from a different database");
  }
  return *snapshot;
}

}  // namespace varve::sql
