// A folder `_iceberg/`: the files that Varve derives for engines, and when each was last named.
//
// A file is called SNAPSHOT-KEY-ROWS-BYTES.SUFFIX. The key is a hash of all that it is made from,
// so it never changes, and a listing tells all that a manifest needs. No suffix is one that
// DuckDB's orphan deletion looks for.
//
// Thread-safety: one thread. Ownership: shares its files with cached answers.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/strings.h"
#include "mvcc/visibility.h"
#include "objects/data_folder.h"

namespace varve::iceberg {

// Collects what a file is made from.
class FileKey {
 public:
  explicit FileKey(std::string_view suffix) : suffix_(suffix) {}
  FileKey& Add(std::string_view text);
  FileKey& Add(uint64_t number);

  std::string Hash() const;
  std::string_view suffix() const { return suffix_; }

 private:
  std::string_view suffix_;
  std::string parts_;
};

struct NewFile {
  std::string bytes;
  int64_t rows = 0;
  SnapshotId snapshot = 0;  // of the last change in it
};

struct DerivedFile {
  std::string path;
  int64_t bytes = 0;
  int64_t rows = 0;
  SnapshotId snapshot = 0;
  absl::Time last_named;  // or first listed, since an earlier writer may just have named it
  bool is_gone = false;
};

class DerivedFolder {
 public:
  using Files = std::set<std::shared_ptr<DerivedFile>>;

  // `path` ends with '/'. `storage` null: a dry run, which writes nothing.
  DerivedFolder(std::unique_ptr<DataFolder> storage, std::string path);

  // The folder around it, without a final '/'.
  std::string parent() const { return path_.substr(0, path_.rfind('/', path_.size() - 2)); }

  // Takes in what storage has now.
  absl::Status List(absl::Time now);
  // Writes the file unless it is there, and adds it to `named`.
  absl::StatusOr<DerivedFile> Ensure(const FileKey& key,
                                     absl::FunctionRef<absl::StatusOr<NewFile>()> make,
                                     Files* named);
  // Asks storage.
  bool Exists(const std::string& path) const;

  bool empty() const { return files_.empty(); }
  bool HasFilesUnnamedSince(absl::Time time) const;
  absl::Status RemoveFilesUnnamedSince(absl::Time time);

 private:
  const std::unique_ptr<DataFolder> storage_;
  const std::string path_;
  std::map<std::string, std::shared_ptr<DerivedFile>> files_;  // by path
  std::map<std::string, std::weak_ptr<DerivedFile>> by_hash_;
};

// The URI of a path of the lake. ClickHouse needs the scheme.
inline std::string LocationOf(std::string_view path) {
  return StrCat(path.starts_with('/') ? "file://" : "", path);
}

}  // namespace varve::iceberg
