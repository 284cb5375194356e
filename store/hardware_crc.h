// CRC-32C by the processor's instruction. Debian's RocksDB is built without it, and takes several
// times as long for each byte of its write-ahead log.
//
// Thread-safety: any thread.
#pragma once

#include <cstdint>
#include <cstring>
#include <optional>
#include <string_view>

namespace varve {

#if defined(__x86_64__)

__attribute__((target("sse4.2"))) inline uint32_t ExtendCrc32cWithSse(uint32_t crc,
                                                                      std::string_view bytes) {
  uint64_t state = ~crc;
  for (uint64_t word = 0; bytes.size() >= sizeof(word); bytes.remove_prefix(sizeof(word))) {
    std::memcpy(&word, bytes.data(), sizeof(word));
    state = __builtin_ia32_crc32di(state, word);
  }
  crc = static_cast<uint32_t>(state);
  for (const char byte : bytes) crc = __builtin_ia32_crc32qi(crc, static_cast<uint8_t>(byte));
  return ~crc;
}

#endif

// The checksum of what gave `crc`, followed by `bytes`. nullopt: there is no such instruction.
inline std::optional<uint32_t> ExtendCrc32cInHardware([[maybe_unused]] uint32_t crc,
                                                      [[maybe_unused]] std::string_view bytes) {
#if defined(__x86_64__)
  if (__builtin_cpu_supports("sse4.2")) return ExtendCrc32cWithSse(crc, bytes);
#endif
  return std::nullopt;
}

}  // namespace varve
