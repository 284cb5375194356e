// Spells the paths of files below the data path as a listing does. DuckDB's search for orphans
// compares texts, and would delete a file that was added as `DATA//f.parquet`.
//
// Thread-safety: one thread.
#pragma once

#include <span>
#include <string>
#include <utility>

#include "base/datum.h"
#include "catalog/upkeep/file_paths.h"
#include "catalog/upkeep/path_aliases.h"

namespace varve {

class ExportPaths {
 public:
  explicit ExportPaths(TableDirectories directories)
      : directories_(std::move(directories)), aliases_(directories_.data_path()) {}

  const TableDirectories& directories() const { return directories_; }
  // Makes a row, with every column of its relation, the exported one. It is valid until the next
  // call.
  void Adapt(const RelationSchema& relation, std::span<Datum> row);

 private:
  const TableDirectories directories_;
  PathAliases aliases_;
  std::string path_;
};

}  // namespace varve
