// A DuckLake catalog kept in a DuckDB file, read as it stands: nobody can write to it meanwhile.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "interchange/duckdb/duckdb_connection.h"
#include "interchange/tables/source_database.h"

namespace varve {

class DuckDbSource : public SourceDatabase {
 public:
  // `schema`: empty for main, or else the only one that has a lake.
  // Errors: NotFound (no such file), InvalidArgument (no DuckDB file, or one without DuckLake
  // tables), Unavailable (in use), FailedPrecondition (no library, or a file newer than it).
  static absl::StatusOr<std::unique_ptr<SourceDatabase>> Open(const std::string& path,
                                                              const std::string& schema = "");
  // See NewerDuckDbLibraryFor (interchange/location.h).
  static std::string NewerLibraryFor(const absl::Status& refusal);

  const std::string& name() const override { return name_; }
  std::string metadata_schema() const override { return schema_ == "main" ? "" : schema_; }
  absl::Status Read(const SourceTable& table, RowVisitor visitor) override;
  std::string_view line_noun() const override { return "row"; }

 private:
  DuckDbSource(std::unique_ptr<DuckDbConnection> connection, const std::string& path);
  absl::Status ChooseSchema(const std::string& path, const std::string& named);
  absl::Status ListTables();
  // Fails with FailedPrecondition if the inlined column has values, and the lake is of a version
  // whose clients would misread them (lake/codec/inlined_value.h).
  absl::Status CheckVariantsCanBeServed(const std::string& table, const std::string& column);
  absl::Status ListObjects();
  // The condition on DuckDB's listings.
  std::string InSchema() const;

  std::unique_ptr<DuckDbConnection> connection_;
  std::string name_;
  std::string schema_ = "main";
  std::map<std::string, std::vector<std::string>> projections_;  // by table, one a column
};

}  // namespace varve
