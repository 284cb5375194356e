// A DuckLake catalog kept in a SQLite file, read in one read-only transaction.
//
// SQLite's types are those of values, not of columns: whatever storage class stands under a
// declared type is handed on, and the import says if it does not fit.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "interchange/sqlite/sqlite_database.h"
#include "interchange/tables/declared_types.h"
#include "interchange/tables/source_database.h"

namespace varve {

class SqliteSource : public SourceDatabase {
 public:
  // Errors: NotFound (no such file), InvalidArgument (no SQLite database, or one without DuckLake
  // tables), Unavailable (locked by a writer).
  static absl::StatusOr<std::unique_ptr<SourceDatabase>> Open(const std::string& path);

  const std::string& name() const override { return name_; }
  absl::Status Read(const SourceTable& table, RowVisitor visitor) override;
  std::string_view line_noun() const override { return "row"; }

 private:
  explicit SqliteSource(std::unique_ptr<SqliteDatabase> database, const std::string& path);
  absl::Status ListTables();
  absl::StatusOr<SourceTable> Describe(const std::string& name, const DeclaredTypes& types);
  // For a user's column that is declared without a type.
  absl::StatusOr<std::string> TypeOfValues(std::string_view table, std::string_view column);

  std::unique_ptr<SqliteDatabase> database_;
  std::string name_;
};

}  // namespace varve
