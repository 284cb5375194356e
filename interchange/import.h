// Brings a whole DuckLake catalog in, from CSV files, SQLite, DuckDB or PostgreSQL.
//
// All or nothing: the catalog appears at its path when everything has been read and checked. Memory
// stays bounded whatever the size: rows stream from the source into the loader's sorted files. Then
// its columnar files are made, so that the first scan finds them; if that fails, or the process is
// killed meanwhile, the catalog is whole without them.
//
// Taken are catalogs of version 0.3 to 1.1, their stages (0.4-dev1) included.
//   - Tables and columns that the source's version has not got are marked absent: they read as
//     empty and NULL, and are left out of exports.
//   - A column that DuckLake has not got is kept as an extra column when a declaration
//     (schema.sql, the database's own) names it; in a header alone it is an error.
//   - Every other table named ducklake_… is kept as a dynamic relation.
//   - So are the owner's tables, where possible (user_tables.h). The summary names all the rest.
//
// Thread-safety: free functions; one import into one path at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "catalog/upkeep/compaction.h"
#include "interchange/heal/diagnosis.h"
#include "interchange/tables/source_database.h"
#include "lake/heal/heal.h"
#include "store/load/bulk_loader.h"

namespace varve {

struct ImportProgress {
  enum class Phase : uint8_t { kReading, kSorting, kMakingColumns };
  Phase phase = Phase::kReading;
  std::string_view relation;  // kReading: what is being read
  uint64_t rows = 0;          // rows read, or rows sorted and written, or rows put into columns
  uint64_t bytes = 0;         // of the source; 0 while unknown
  uint64_t total_bytes = 0;   // 0: unknown
  uint64_t total_rows = 0;    // all of them; kReading: 0
};

struct ImportOptions {
  // Takes duplicate keys and overlapping intervals where the relation has no declared key.
  bool keep_anomalies = false;
  // Mends what is broken in it (interchange/heal/healed_source.h, lake/heal/heal.h), and takes all
  // of that for it.
  bool heal = false;
  // What a person decided about it: HealingOptions::choices, and "file:N".
  std::map<std::string, std::string, std::less<>> choices;
  // Memory for sorting, in bytes.
  uint64_t memory_bytes = uint64_t{128} << 20;
  // Called every few thousand rows.
  std::function<void(const ImportProgress&)> on_progress;
  // The rows are those of a clone, so no other catalog has its data path (catalog/lineage.h).
  bool is_new_lake = false;
  // Leaves the owner's tables, views and other objects behind.
  bool lake_only = false;
};

struct ImportSummary {
  // With heal, or of another layout: what was put right on the way in, and what was mended then.
  std::vector<SourceFault> source_faults;
  HealingReport healing;
  std::string version;             // of the catalog that came in
  uint64_t relations = 0;          // tables read
  uint64_t dynamic_relations = 0;  // … of them not DuckLake's own
  BulkLoadSummary load;
  // What became of its columnar files. On error the row store answers until they are made
  // (CompactColumns).
  absl::StatusOr<CompactionSummary> columns = CompactionSummary();
  std::vector<std::string> user_tables;  // the owner's tables that were copied
  // Views, indexes and the like. They need an SQL session, so it is the caller who creates them.
  std::vector<SourceObject> definitions;
  std::vector<SourceObject> left_behind;
  std::vector<std::string> warnings;  // what was assumed about the source
  std::string source_schema;          // of the lake there; empty: the default one
};

// Imports what `from` names (location.h) into a new catalog at `path`. Errors: InvalidArgument for
// what is wrong with the source or a row of it (file, line and column named), FailedPrecondition
// for a version that is not taken, AlreadyExists when something is at `path`, and those of opening
// the source.
absl::StatusOr<ImportSummary> ImportCatalog(std::string_view from, const std::string& path,
                                            const ImportOptions& options = {});

}  // namespace varve
