// A local file has many paths: with doubled slashes, dots or symbolic links. A client may register
// it under any of them, while a listing and the lake's own rows begin with the data path.
//
// Thread-safety: none. Memory: the folders that it has resolved.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"

namespace varve {

class PathAliases {
 public:
  explicit PathAliases(std::string_view data_path) : data_path_(data_path) {}

  // The path without aliases in its folder, beginning with the data path if the file is below that.
  // One that is not local stays.
  std::string Resolve(std::string_view path);
  // The same without asking the file system about a path that only goes down from the data path,
  // which is the lake's even if a link on the way leads elsewhere. It also gives a path in S3 the
  // scheme of the data path. nullopt: it stays.
  std::optional<std::string> Respell(std::string_view path);
  // As a listing of the data path would spell it.
  std::string AsListed(std::string_view path) { return Respell(path).value_or(std::string(path)); }
  // Whether it may be any file of its name: it is relative to a client's directory, has another
  // scheme than the data path, as s3a:// for s3://, or is lost outside.
  bool IsUncertain(std::string_view path);
  // Whether it is a local path outside the data path that leads to no file. That file may have been
  // moved, or have been added through a link that is gone.
  bool IsLostOutside(std::string_view path);

 private:
  const std::string& Resolved(std::string_view folder);

  const std::string data_path_;
  absl::flat_hash_map<std::string, std::string> resolved_;
};

// What follows the last slash, which no alias changes.
inline std::string_view FileNameOf(std::string_view path) {
  return path.substr(path.rfind('/') + 1);
}

// Whether it is named like the files that DuckDB and Varve write. Any other name may be given again
// to another file, or be known to other lakes, so the server does not delete such a file.
inline bool IsClientFile(std::string_view path) {
  return path.substr(path.find_last_of("/\\") + 1).starts_with("ducklake-");
}

// Whether a client's orphan deletion may take it: DuckDB's takes any Parquet file.
inline bool MayClientDelete(std::string_view path) {
  return IsClientFile(path) || path.ends_with(".parquet");
}

// By the texts alone. s3:// may reach any service's bucket, and az://container any account.
bool MayLieIn(std::string_view path, std::string_view folder);

// Whether one folder may be the other or lie below it, also through links. Both end with a slash.
bool FoldersOverlap(std::string_view one, std::string_view other);

}  // namespace varve
