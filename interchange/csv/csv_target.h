// A catalog as a directory: one ducklake_<table>.csv a table as PostgreSQL's COPY … (FORMAT csv,
// HEADER, NULL '\N') writes it, and schema.sql with the declarations. For DuckDB, bytes are spelled
// as its COPY reads them, and load.sql makes the directory one for IMPORT DATABASE. The directory
// is filled under another name beside its place and renamed at the end.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/text.h"
#include "interchange/csv/csv_writer.h"
#include "interchange/tables/target.h"
#include "store/work_directory.h"

namespace varve {

// The script with the triggers of file_guard.h, in PostgreSQL's dialect.
inline constexpr std::string_view kFileGuardScript = "keep_files.sql";

class CsvTarget : public CatalogTarget {
 public:
  // Error: AlreadyExists when `directory` is there and not empty.
  static absl::StatusOr<std::unique_ptr<CatalogTarget>> Open(const std::string& directory,
                                                             const CsvDialect& dialect);

  // schema.sql is in PostgreSQL's syntax.
  std::optional<InlinedStorage> inlined_storage() const override {
    return dialect_.has_lake_types ? std::nullopt : std::optional(InlinedStorage::kPostgres);
  }
  absl::Status BeginTable(const TargetTable& table) override;
  absl::Status AddRow(std::span<const Datum> values) override;
  absl::Status GuardFiles(const FileGuard& guard) override;
  absl::Status Finish() override;

 private:
  CsvTarget(std::unique_ptr<WorkDirectory> work, const CsvDialect& dialect);
  absl::Status FinishTable();
  absl::Status WriteScript(std::string_view name, std::string text) const;

  std::unique_ptr<WorkDirectory> work_;
  std::string directory_;  // the one in it that is filled
  std::unique_ptr<FileWriter> file_;
  std::vector<Type> types_;
  std::vector<bool> holds_text_;  // bytes that are texts of the lake
  // This has the position and the description of each column that must have only NULLs.
  std::vector<std::pair<size_t, std::string>> variant_columns_;
  CsvDialect dialect_;
  std::string schema_sql_;
  std::string load_sql_;  // empty unless for DuckDB
  std::string text_;
};

}  // namespace varve
