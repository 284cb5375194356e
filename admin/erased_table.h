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
#include "catalog/name_index.h"
#include "catalog/read_view.h"
#include "catalog/upkeep/file_paths.h"

namespace varve::admin {

struct ErasedTable {
  // NotFound: no stored table has the name.
  static absl::StatusOr<ErasedTable> Find(const ReadView& latest, std::string_view name);

  // Whether a file, which the catalog may no longer have a row for, is one of theirs. So is that of
  // a table that shares a folder with them.
  bool Owns(std::string_view path) const;

  std::string name;
  std::vector<TableName> tables;
  TableDirectories directories;
  std::set<std::string> folders;
  std::set<std::string> inner_folders;               // of other tables, below `folders`
  std::set<std::string> other_folders;               // of all other tables
  absl::flat_hash_set<std::string> paths_elsewhere;  // of their files outside `folders`
};

}  // namespace varve::admin
