// A DuckLake catalog in a new SQLite file, as DuckLake itself keeps one there. The file is written
// under another name beside its place, synced, and renamed at the end.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "interchange/sqlite/sqlite_database.h"
#include "interchange/tables/storage_types.h"
#include "interchange/tables/target.h"
#include "store/work_directory.h"

namespace varve {

class SqliteTarget : public CatalogTarget {
 public:
  // Error: AlreadyExists when something is at `path`.
  static absl::StatusOr<std::unique_ptr<CatalogTarget>> Open(const std::string& path);

  std::optional<InlinedStorage> inlined_storage() const override { return InlinedStorage::kSqlite; }
  absl::Status BeginTable(const TargetTable& table) override;
  absl::Status AddRow(std::span<const Datum> values) override;
  absl::Status GuardFiles(const FileGuard& guard) override;
  absl::Status Finish() override;

 private:
  explicit SqliteTarget(std::unique_ptr<WorkDirectory> work) : work_(std::move(work)) {}
  absl::Status RememberType(const TargetTable& table, const TargetColumn& column);

  std::unique_ptr<WorkDirectory> work_;
  std::unique_ptr<SqliteDatabase> database_;
  std::optional<SqliteStatement> insert_;
  std::vector<Type> types_;
  std::vector<StorageForm> forms_;
  std::vector<std::string> texts_;
  bool has_types_table_ = false;
};

}  // namespace varve
