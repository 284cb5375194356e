// Where a catalog is exported to: tables are begun one after the other and filled row by row.
//
// Nothing is to be seen at the place until Finish; destroying a target without it leaves nothing.
//
// Thread-safety: none.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "base/datum.h"
#include "base/text.h"
#include "base/type.h"
#include "interchange/tables/file_guard.h"
#include "lake/client/flush_positions.h"
#include "lake/codec/inlined_value.h"

namespace varve {

// Exports to files are written in a working directory first (store/work_directory.h).
inline constexpr std::string_view kExportingSuffix = ".exporting";

struct TargetColumn {
  std::string name;
  Type type;
  std::string declared_type;  // empty: TypeName(type)
  bool not_null = false;
  bool is_builtin = false;  // one of DuckLake's own columns, whose type every reader knows
  bool is_inlined = false;  // a user's column in a table of inlined rows
  // This is the lake's column that an inlined one holds, if the lake knows it.
  std::optional<ColumnTree> lake_column = {};

  // Returns whether the lake knows the column as a string, whatever bytes or text hold it here.
  bool holds_text() const { return lake_column.has_value() && IsStringType(lake_column->type); }
  bool has_variants() const { return lake_column.has_value() && lake_column->Contains("variant"); }
  std::string SqlType() const { return declared_type.empty() ? TypeName(type) : declared_type; }
};

struct TargetTable {
  std::string name;
  std::vector<TargetColumn> columns;
  std::vector<std::string> primary_key;
};

// What CSV files are written for: who is to read them.
struct CsvDialect {
  BlobText blob_text = BlobText::kHex;
  // Inlined rows have the types of the lake, and texts are texts, as DuckDB's clients expect them
  // in a DuckDB file. Else they are as the catalog has them.
  bool has_lake_types = false;
};

class CatalogTarget {
 public:
  virtual ~CatalogTarget() = default;
  // Whether no table there can have a column of this name.
  virtual bool ReservesColumn(std::string_view /*name*/) const { return false; }
  // nullopt: in their own types, or no client attaches it.
  virtual std::optional<InlinedStorage> inlined_storage() const { return std::nullopt; }
  virtual absl::Status BeginTable(const TargetTable& table) = 0;
  // A value for every column of the table begun last, in order.
  virtual absl::Status AddRow(std::span<const Datum> values) = 0;
  // Makes the triggers of file_guard.h, or says how to. Requires: all tables are written.
  virtual absl::Status GuardFiles(const FileGuard& guard) = 0;
  // Completes the last table and publishes everything.
  virtual absl::Status Finish() = 0;
};

}  // namespace varve
