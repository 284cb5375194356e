#include "store/early_writeback.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "tests/store/support/temp_dir.h"

namespace varve {
namespace {

class NotingFile : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  NotingFile(std::unique_ptr<rocksdb::FSWritableFile> file, std::string* calls)
      : FSWritableFileOwnerWrapper(std::move(file)), calls_(*calls) {}

  rocksdb::IOStatus RangeSync(uint64_t offset, uint64_t size, const rocksdb::IOOptions& options,
                              rocksdb::IODebugContext* context) override {
    calls_ += 'w';
    return target()->RangeSync(offset, size, options, context);
  }
  rocksdb::IOStatus Sync(const rocksdb::IOOptions& options,
                         rocksdb::IODebugContext* context) override {
    calls_ += 's';
    return target()->Sync(options, context);
  }

 private:
  std::string& calls_;
};

TEST(EarlyWriteback, StartsOnceAfterEachSyncAndReplacesNone) {
  const TempDir dir;
  std::unique_ptr<rocksdb::FSWritableFile> file;
  ASSERT_TRUE(
      rocksdb::FileSystem::Default()->NewWritableFile(dir / "1.log", {}, &file, nullptr).ok());
  std::string calls;
  EarlyWritebackFile log(std::make_unique<NotingFile>(std::move(file), &calls));
  for (const int records : {2, 1, 3, 0, 1}) {
    for (int i = 0; i < records; ++i) {
      calls += '.';
      ASSERT_TRUE(log.Append("record", {}, nullptr).ok() && log.Flush({}, nullptr).ok());
    }
    ASSERT_TRUE(log.Sync({}, nullptr).ok());
  }
  EXPECT_EQ(calls, "..s.ws.w..ss.ws");
}

}  // namespace
}  // namespace varve
