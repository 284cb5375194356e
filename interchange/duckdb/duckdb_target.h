// A DuckLake catalog in a new DuckDB file, as DuckLake itself keeps one there. The file is written
// under another name beside its place, synced, and renamed at the end.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "interchange/duckdb/duckdb_connection.h"
#include "interchange/tables/target.h"
#include "store/work_directory.h"

namespace varve {

class DuckDbTarget : public CatalogTarget {
 public:
  // Errors: AlreadyExists when something is at `path`; FailedPrecondition without DuckDB's library.
  static absl::StatusOr<std::unique_ptr<CatalogTarget>> Open(const std::string& path,
                                                             std::string_view catalog_version);

  absl::Status BeginTable(const TargetTable& table) override;
  absl::Status AddRow(std::span<const Datum> values) override;
  // DuckDB has no triggers. FailedPrecondition: what they guard would be lost.
  absl::Status GuardFiles(const FileGuard& guard) override;
  absl::Status Finish() override;

 private:
  explicit DuckDbTarget(std::unique_ptr<WorkDirectory> work) : work_(std::move(work)) {}
  // Returns the text that DuckDB is given for an inlined value. The lake must know the column.
  absl::StatusOr<std::string> InlinedTextOf(const TargetColumn& column, const Datum& value) const;
  // The type a column gets.
  absl::StatusOr<std::string> SqlTypeOf(const TargetColumn& column);
  // Puts the rows that were added into the table.
  absl::Status WriteRows();

  std::unique_ptr<WorkDirectory> work_;
  std::unique_ptr<DuckDbConnection> connection_;
  std::unique_ptr<DuckDbRows> rows_;
  std::string table_;
  std::string insert_;
  std::vector<TargetColumn> columns_;
  std::vector<DuckDbRows::Column> forms_;
  std::string text_;
  std::vector<std::vector<std::string>> remembered_;  // table, column, declared type
};

}  // namespace varve
