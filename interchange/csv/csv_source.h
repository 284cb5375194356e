// A catalog as a directory of CSV files: one ducklake_<table>.csv a table with a header line and
// NULL as \N, as PostgreSQL's COPY writes it; or what DuckDB's EXPORT DATABASE … (FORMAT csv)
// makes, told by its load.sql, which says which file is which table and how NULL is written.
//
// schema.sql, where there is one, gives the types of columns that DuckLake does not define; without
// it they are found out by reading those files once more. A file of another name is one of the
// owner's tables if load.sql or schema.sql names it.
//
// Files may have passed through a spreadsheet: see header_line.h and csv_style.h. Blank rows are
// skipped.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "interchange/csv/csv_reader.h"
#include "interchange/csv/load_script.h"
#include "interchange/tables/source_database.h"
#include "interchange/tables/sql_schema.h"

namespace varve {

class CsvSource : public SourceDatabase {
 public:
  // Errors: NotFound when the directory is not there, InvalidArgument when it holds no catalog, a
  // header cannot be read, or a script in it cannot be parsed.
  static absl::StatusOr<std::unique_ptr<SourceDatabase>> Open(const std::string& directory);

  const std::string& name() const override { return name_; }
  absl::Status Read(const SourceTable& table, RowVisitor visitor) override;
  std::string_view line_noun() const override { return "line"; }
  BlobText blob_text() const override { return blob_text_; }
  uint64_t total_bytes() const override { return total_bytes_; }
  uint64_t bytes_read() const override;

 private:
  struct File : LoadedFile {
    CsvOptions options;
    size_t padding = 0;  // columns without a name behind the last one
    bool quotes_null = false;
    uint64_t bytes_read = 0;  // of its latest reading
  };

  explicit CsvSource(std::string directory);
  absl::Status FindFiles();
  // Those that load.sql names, or else the directory's CSV files.
  absl::StatusOr<std::vector<LoadedFile>> ListFiles();
  absl::Status AddFile(const LoadedFile& loaded);
  // The names of its columns. Sets the options, the padding and the style.
  absl::StatusOr<std::vector<std::string>> ReadHeader(File* file) const;
  absl::StatusOr<std::unique_ptr<CsvReader>> OpenFile(const File& file) const;
  // For each column, whether the text for NULL could also be one of its values.
  absl::StatusOr<std::vector<bool>> AmbiguousColumns(const File& file, const SourceTable& table);
  // The names, in lower case, under which a table of the lake has had columns of strings.
  absl::StatusOr<std::set<std::string>> StringColumnsOf(int64_t table_id);
  // Calls the visitor for the rows behind the header.
  absl::Status ReadRows(const File& file, const SourceTable& table, RowVisitor visitor,
                        uint64_t* bytes_consumed);
  absl::Status GuessTypes(const File& file, SourceTable* table);

  std::string directory_;
  std::string name_;
  BlobText blob_text_ = BlobText::kHex;
  SqlSchema schema_;
  std::map<std::string, File> files_;  // by table
  uint64_t total_bytes_ = 0;
};

}  // namespace varve
