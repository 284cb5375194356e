// The columnar files of a catalog that has its log in an object store: those that were made here
// lie in its directory, others stay in the store, and are read by ranges (objects/object_cache.h).
//
// Which one a file is, is said beside where it would lie:
//
//   columnar/00000007.vcol         a file that was made here
//   columnar/00000007.vcol.object  a line that names the object it is:
//                                  file/00000000000000000017/CHECKSUM-SIZE
//   columnar/store                 a line with the URL of the store
//   columnar-cache/                what was read of objects
//
// All else of the tier sees one kind of file. An object that is gone is looked for under the names
// that later writers give the same bytes; where there is none, reading fails, and the row store
// answers.
//
// Thread-safety: any thread. Ownership: shares the store; files that are open keep what they need.
#pragma once

#include <rocksdb/file_system.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "objects/object_cache.h"
#include "objects/object_store.h"

namespace varve {

inline constexpr std::string_view kColumnarCacheDirectory = "columnar-cache";
// The cache in a catalog's directory.
ObjectCacheOptions ColumnarCacheOf(const std::string& catalog, uint64_t budget = uint64_t{1} << 30);

// What tells the bytes of a file in the store from others: "CHECKSUM-SIZE", the XXH3-64 and how
// many there are. It is the end of the object's name.
std::string ContentName(uint64_t checksum, uint64_t size);
std::string_view ContentNameOf(std::string_view object);
// nullopt: the object is not named so.
std::optional<uint64_t> SizeOfObject(std::string_view object);

class ColumnarObjects : public rocksdb::FileSystemWrapper {
 public:
  // `cache`: of what is read; its directory is the catalog's kColumnarCacheDirectory.
  ColumnarObjects(std::shared_ptr<ObjectStore> store, ObjectCacheOptions cache);

  // For those who open the catalog without following its log. Null: all its files lie here, or the
  // store cannot be opened.
  static std::shared_ptr<ColumnarObjects> Of(const std::string& catalog);

  const char* Name() const override { return "ColumnarObjects"; }

  // The file of this path is the object from now on. A file that was made here under the same
  // name, and is no part of the catalog, goes.
  absl::Status Put(const std::string& path, std::string_view object);
  // What was said so of these files survives a power cut.
  static absl::Status Sync(const std::vector<std::string>& paths);
  // nullopt: the file was made here, or there is none.
  static std::optional<std::string> ObjectOf(const std::string& path);

  // The files in a catalog's directory that are objects, with these.
  static std::vector<std::pair<std::string, std::string>> FilesOf(const std::string& catalog);
  // The file is here now.
  static void Forget(const std::string& path);

  // Has come, for all at once, what opening these files takes. Returns of how many it has: the
  // others were made here, or are out of reach.
  size_t Prepare(const std::vector<std::string>& paths) const;

  ObjectCache& cache() const;

  rocksdb::IOStatus NewRandomAccessFile(const std::string& path,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        rocksdb::IODebugContext* context) override;
  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    rocksdb::IODebugContext* context) override;
  rocksdb::IOStatus GetFileSize(const std::string& path, const rocksdb::IOOptions& options,
                                uint64_t* size, rocksdb::IODebugContext* context) override;
  rocksdb::IOStatus GetChildren(const std::string& directory, const rocksdb::IOOptions& options,
                                std::vector<std::string>* names,
                                rocksdb::IODebugContext* context) override;
  rocksdb::IOStatus DeleteFile(const std::string& path, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* context) override;

 private:
  struct Source;
  class File;
  const std::shared_ptr<Source> source_;
};

}  // namespace varve
