// What `varve erase` works on: the table of a name, and the dropped ones that have had it.
//
// Thread-safety: a value type.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/status/statusor.h"
#include "catalog/commit.h"
#include "catalog/name_index.h"
#include "catalog/read_view.h"
#include "catalog/upkeep/file_paths.h"

namespace varve::admin {

struct ErasedTable {
  // NotFound: no stored table has the name, and no erasure of that name is unfinished.
  static absl::StatusOr<ErasedTable> Find(const ReadView& latest, std::string_view name);

  // Whether a file, which the catalog may no longer have a row for, is one of theirs. So is that of
  // a table that shares a folder with them.
  bool Owns(std::string_view path) const;
  // Whether it lies in the folder of no stored table, as added files or those of a predecessor that
  // has been excised.
  bool MayHaveOwned(std::string_view path) const;

  // An erasure excises the rows of dropped tables before their files are gone. So it keeps a record
  // of where those lie until it has finished, and Find adds that.
  void WriteRecord(Commit* commit) const;
  void DeleteRecord(Commit* commit) const;

  std::string name;
  std::string record_key;
  std::vector<TableName> tables;  // empty if only the record is left
  TableDirectories directories;
  std::set<std::string> folders;
  std::set<std::string> derived_folders;             // of Iceberg's files
  std::set<std::string> inner_folders;               // of other tables, below `folders`
  std::set<std::string> other_folders;               // of all other tables
  absl::flat_hash_set<std::string> paths_elsewhere;  // of their files outside `folders`
};

}  // namespace varve::admin
