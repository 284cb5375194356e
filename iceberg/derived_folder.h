// A folder `_iceberg/`: the files that Varve derives for engines, and since when no history names
// them.
//
// A file is called NUMBER-KEY-ROWS-BYTES.SUFFIX. The key is a hash of all that it is made from,
// so it never changes, and a listing tells all that a manifest needs. No suffix is one that
// DuckDB's orphan deletion looks for.
//
// Thread-safety: one thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/strings.h"
#include "objects/data_folder.h"

namespace varve::iceberg {

// Collects what a file is made from.
class FileKey {
 public:
  explicit FileKey(std::string_view suffix) : suffix_(suffix) {}
  FileKey& Add(std::string_view text);
  FileKey& Add(uint64_t number);

  std::string Hash() const;
  // A shorter and faster one, for comparisons within a table's history.
  uint64_t Number() const;
  std::string_view suffix() const { return suffix_; }

 private:
  std::string_view suffix_;
  std::string parts_;
};

struct NewFile {
  std::string bytes;
  std::string local_path;  // in place of `bytes`
  int64_t local_size = 0;
  int64_t rows = 0;
  int64_t number = 0;  // some engines read the version of metadata from its name
};

struct DerivedFile {
  std::string path;
  int64_t bytes = 0;
  int64_t rows = 0;
};

class DerivedFolder {
 public:
  // `path` ends with '/'. `storage` null: a dry run, which writes nothing.
  DerivedFolder(std::unique_ptr<DataFolder> storage, std::string path);

  // The folder around it, without a final '/'.
  std::string parent() const { return path_.substr(0, path_.rfind('/', path_.size() - 2)); }

  const std::string& path() const { return path_; }

  // Takes in what storage has now.
  absl::Status List();
  bool is_listed(const std::string& path) const { return files_.contains(path); }
  bool empty() const { return files_.empty(); }
  // Asks storage.
  bool Exists(const std::string& path) const;
  absl::StatusOr<std::string> Read(const std::string& path) const;

  // Writes the file unless it is there, and then removes the local one.
  absl::StatusOr<DerivedFile> Ensure(const FileKey& key,
                                     absl::FunctionRef<absl::StatusOr<NewFile>()> make);
  // With its bytes as the key.
  absl::StatusOr<DerivedFile> Write(std::string_view suffix, int64_t number, std::string bytes);
  // Whether Write has made this path for these bytes.
  static bool IsNamedAfter(std::string_view path, std::string_view bytes);

  // Notes that all other files are unnamed now. Returns those that have been so for `period`.
  std::vector<std::string> FindUnnamed(const std::set<std::string>& named, absl::Duration period);
  // Since when, by path and SteadyNow.
  using Unnamed = std::map<std::string, absl::Time>;
  Unnamed unnamed() const;
  // Takes over those of an earlier instance. Requires: it has not been listed yet.
  void SetUnnamed(const Unnamed& unnamed);
  std::vector<std::string> paths() const;
  absl::Status Remove(const std::vector<std::string>& paths);

 private:
  struct Listed {
    DerivedFile file;
    std::optional<absl::Time> unnamed_since;
  };

  const std::unique_ptr<DataFolder> storage_;
  const std::string path_;
  std::map<std::string, Listed> files_;         // by path
  std::map<std::string, std::string> by_hash_;  // paths, also of files that are gone
};

// The URI of a path of the lake. ClickHouse needs the scheme.
inline std::string LocationOf(std::string_view path) {
  return StrCat(path.starts_with('/') ? "file://" : "", path);
}

}  // namespace varve::iceberg
