// Takes the place of rocksdb::crc32c::Extend in a program that links RocksDB statically, through
// the linker's --wrap.

#include <cstddef>
#include <cstdint>
#include <optional>

#include "store/hardware_crc.h"

namespace varve {

uint32_t ExtendByRocksDb(uint32_t crc, const char* data,
                         size_t size) __asm__("__real_" VARVE_CRC_SYMBOL);
uint32_t ExtendForRocksDb(uint32_t crc, const char* data,
                          size_t size) __asm__("__wrap_" VARVE_CRC_SYMBOL);

uint32_t ExtendForRocksDb(uint32_t crc, const char* data, size_t size) {
  const std::optional<uint32_t> fast = ExtendCrc32cInHardware(crc, {data, size});
  return fast.has_value() ? *fast : ExtendByRocksDb(crc, data, size);
}

}  // namespace varve
