#include "store/hardware_crc.h"

#include <gtest/gtest.h>
#include <rocksdb/file_checksum.h>

#include <string>

#include "base/coding.h"

namespace varve {
namespace {

#if defined(__x86_64__)

uint32_t Crc32cOfRocksDb(std::string_view bytes) {
  const auto generator =
      rocksdb::GetFileChecksumGenCrc32cFactory()->CreateFileChecksumGenerator({});
  generator->Update(bytes.data(), bytes.size());
  generator->Finalize();
  return LoadBigEndian<uint32_t>(generator->GetChecksum().data());
}

TEST(HardwareCrcTest, IsThatOfRocksDbAtEveryLengthAndSplit) {
  std::string bytes;
  for (int size = 0; size < 70; bytes.push_back(static_cast<char>(++size * 37))) {
    for (size_t split = 0; split <= bytes.size(); ++split) {
      const std::string_view all = bytes;
      const uint32_t first = ExtendCrc32cInHardware(0, all.substr(0, split)).value_or(0);
      EXPECT_EQ(ExtendCrc32cInHardware(first, all.substr(split)), Crc32cOfRocksDb(all));
    }
  }
}

#endif

}  // namespace
}  // namespace varve
