// The catalog a lake begins with.
//
// Thread-safety: free functions.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "relations/ducklake_version.h"

namespace varve {

class Catalog;

struct NewCatalogOptions {
  std::string data_path;  // "…/": where the lake keeps its files; a missing slash is added
  bool encrypted = false;
  absl::Time now = absl::Now();
  std::string schema_uuid;  // empty: a random one
  // "1.0" or "1.1": clients before DuckDB 2.0 open 1.0 only.
  std::string ducklake_version = std::string(kNewestDuckLake);
};

// Makes a catalog that holds what DuckLake puts into a new one (specification,
// "ducklake_snapshot" and its neighbours): snapshot 0 with next_catalog_id 1 and next_file_id 0,
// its changes row, the settings version, created_by, data_path and encrypted, and the schema main
// with id 0. The catalog appears at `path` whole or not at all. Errors: AlreadyExists when
// something is there, InvalidArgument for a version that new catalogs cannot have.
absl::Status CreateCatalog(const std::string& path, const NewCatalogOptions& options);

// Makes a catalog without a lake: none of DuckLake's relations is there, and a client that attaches
// it creates them (row_transaction.h), as it does in an empty database. Until then CheckHasLake
// says so. Errors: as above.
absl::Status CreateBlankCatalog(const std::string& path);

// Gives an open catalog the lake that CreateCatalog would make, in one commit. Its users and its
// own tables stay. Errors: AlreadyExists if it has one of DuckLake's relations, InvalidArgument as
// above, and those of RowTransaction::Commit.
absl::Status CreateLakeIn(Catalog* catalog, const NewCatalogOptions& options);

// Where a new lake keeps its files if nobody says: beside its catalog, and meant from wherever that
// is opened.
std::string DataPathBeside(const std::string& catalog);

}  // namespace varve
