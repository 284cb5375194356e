// Reads the layout of Parquet files, and writes files as DuckLake does.
//
// Thread-safety: as the connection.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "interchange/duckdb/duckdb_connection.h"
#include "maintenance/fold.pb.h"

namespace varve {

// DuckLake's columns for the id of a row, and the snapshot that inserted or deleted it.
inline constexpr std::string_view kRowIdColumn = "_ducklake_internal_row_id";
inline constexpr std::string_view kSnapshotColumn = "_ducklake_internal_snapshot_id";
inline constexpr int64_t kRowIdField = 2147483540;
inline constexpr int64_t kSnapshotField = 2147483539;
inline constexpr std::string_view kVariantType = "VARIANT";

struct ParquetField {
  int64_t id = -1;  // -1: it has none
  std::string name;
  std::string type;  // of a leaf, as DuckDB reads it
  std::vector<ParquetField> fields;
  bool is_collection = false;  // a list, or with two fields a map
  int64_t leaf = -1;           // its place among the file's leaves

  // Whether the two hold the same values in the same way, whatever they are named themselves.
  bool HasShapeOf(const ParquetField& other) const;
  bool has_zone() const { return type.ends_with("TZ") || type.ends_with("WITH TIME ZONE"); }
  bool HasType(std::string_view of_leaf) const;  // itself, or in a field
};

// Null if none of them has this id.
const ParquetField* FindField(const std::vector<ParquetField>& fields, int64_t id);

struct ParquetLayout {
  std::vector<ParquetField> columns;  // without DuckLake's own two
  bool has_row_ids = false;
  bool has_snapshots = false;
  int64_t row_id_leaf = -1;
  int64_t snapshot_leaf = -1;
  size_t schema_hash = 0;  // of the names and types of all that the file has
};

absl::StatusOr<ParquetLayout> ReadParquetLayout(DuckDbConnection* duckdb, const std::string& file);

// `suffix`: "" or "-delete".
std::string NewFileName(std::string_view suffix);

// A table expression.
std::string ReadParquet(const std::vector<std::string>& files);
// "a", "b"
std::string ColumnList(const std::vector<ParquetField>& columns);
// For COPY's option FIELD_IDS, without the braces.
std::string FieldIds(const std::vector<ParquetField>& fields);
// The column's value with its stated type, and with only the listed fields.
std::string TypedColumn(const ParquetField& column);
// An expression for the text of a variant that also tells the types of its parts.
std::string TypedTextOfVariant(std::string_view value);
std::string TypeOfField(const ParquetField& field);

struct FieldValues {
  std::string subquery;  // which has them as v
  // An expression over the file's columns. nullopt within a list or a map.
  std::optional<std::string> of_row;
};

// Visits a column of `file`, and then its fields.
absl::Status ForEachField(
    const ParquetField& column, const std::string& file,
    absl::FunctionRef<absl::Status(const ParquetField& field, const FieldValues& values)> visit);

using CopyOptions = std::map<std::string, std::string>;
// A dictionary of DuckDB takes '1 month' for '30 days', and one NaN for another.
void DisableDictionaries(CopyOptions* options);

// `query` gives the columns, then the row id and the snapshot under DuckLake's names. Sets the data
// file of `output`, and writes to its data_name. If all rows have `only_snapshot`, it is not
// stored.
absl::Status WriteDataFile(DuckDbConnection* duckdb, const std::string& query,
                           const std::vector<ParquetField>& columns, const CopyOptions& options,
                           proto::FoldOutput* output,
                           std::optional<int64_t> only_snapshot = std::nullopt);

// `query` gives positions in `data_path` and their snapshots. Sets or clears the deletes of
// `output`, and writes to its delete_name. `may_be_redated` chooses a form in which that is quick.
absl::Status WriteDeleteFile(DuckDbConnection* duckdb, const std::string& query,
                             const std::string& data_path, proto::FoldOutput* output,
                             std::optional<int64_t> only_snapshot = std::nullopt,
                             bool may_be_redated = false);
// Writes the delete file of `output` under a new name, with `by` added to snapshots from `first`
// on.
absl::Status RedateDeleteFile(DuckDbConnection* duckdb, int64_t first, int64_t by,
                              proto::FoldOutput* output);

// Encrypts those files of `output` that are still plain, and checks that DuckDB reads the same rows
// from the copies. The plain files stay under their names.
absl::Status EncryptOutput(DuckDbConnection* duckdb, proto::FoldOutput* output);

// The first column of the first row, as text; empty if there is none.
absl::StatusOr<std::string> QueryText(DuckDbConnection* duckdb, const std::string& query);
// All values, row by row. Requires: they are BIGINT and not NULL.
absl::StatusOr<std::vector<int64_t>> QueryNumbers(DuckDbConnection* duckdb,
                                                  const std::string& query);

}  // namespace varve
