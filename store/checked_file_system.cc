#include "store/checked_file_system.h"

#include <filesystem>
#include <memory>
#include <string>
#include <utility>

#include "base/strings.h"
#include "store/checked_reads.h"
#include "store/database_mark.h"
#include "store/early_writeback.h"
#include "store/log_marker.h"
#include "store/open_stores.h"
#include "store/table_check.h"

namespace varve {
namespace {

bool IsCurrentManifest(const std::filesystem::path& file) {
  const std::string name = file.filename();
  return name.starts_with("MANIFEST-") && ManifestMark(file.parent_path()).starts_with(name + " ");
}

class CheckedFileSystem : public rocksdb::FileSystemWrapper {
 public:
  using rocksdb::FileSystemWrapper::FileSystemWrapper;

  const char* Name() const override { return "VarveCheckedFileSystem"; }

  rocksdb::IOStatus NewRandomAccessFile(const std::string& name,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        rocksdb::IODebugContext* context) override {
    if (!name.ends_with(".sst")) return target()->NewRandomAccessFile(name, options, file, context);
    const absl::Status intact = CheckTable(name);
    if (absl::IsDataLoss(intact)) {
      return rocksdb::IOStatus::Corruption(std::string(MessageOf(intact)));
    }
    rocksdb::IOStatus status = target()->NewRandomAccessFile(name, options, file, context);
    if (status.ok()) *file = WithCheckedReads(std::move(*file), name);
    return status;
  }

  rocksdb::IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    rocksdb::IODebugContext* context) override {
    rocksdb::IOStatus status =
        IfInPlace(name, [&] { return target()->NewWritableFile(name, options, file, context); });
    if (status.ok() && name.ends_with(".log"))
      *file = MarkLogAtFirstWrite(std::make_unique<EarlyWritebackFile>(std::move(*file)), name);
    return status;
  }

  rocksdb::IOStatus ReopenWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                       std::unique_ptr<rocksdb::FSWritableFile>* file,
                                       rocksdb::IODebugContext* context) override {
    return IfInPlace(name,
                     [&] { return target()->ReopenWritableFile(name, options, file, context); });
  }

  rocksdb::IOStatus RenameFile(const std::string& from, const std::string& to,
                               const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* context) override {
    return IfInPlace(to, [&] { return target()->RenameFile(from, to, options, context); });
  }

  rocksdb::IOStatus DeleteFile(const std::string& name, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* context) override {
    if (IsCurrentManifest(name)) return rocksdb::IOStatus::IOError(name, "CURRENT names it");
    return IfInPlace(name, [&] {
      const rocksdb::IOStatus status =
          name.ends_with(".log") ? UnmarkLog(name) : rocksdb::IOStatus::OK();
      return status.ok() ? target()->DeleteFile(name, options, context) : status;
    });
  }

 private:
  template <typename Change>
  static rocksdb::IOStatus IfInPlace(const std::string& name, const Change& change) {
    const absl::Status status = CheckStoreIsInPlace(name);
    return status.ok() ? change() : rocksdb::IOStatus::IOError(std::string(MessageOf(status)));
  }
};

}  // namespace

rocksdb::Env* CheckedEnvironment() {
  static rocksdb::Env* const env = MakeCheckedEnvironment(rocksdb::FileSystem::Default()).release();
  return env;
}

std::unique_ptr<rocksdb::Env> MakeCheckedEnvironment(std::shared_ptr<rocksdb::FileSystem> base) {
  return rocksdb::NewCompositeEnv(std::make_shared<CheckedFileSystem>(std::move(base)));
}

}  // namespace varve
