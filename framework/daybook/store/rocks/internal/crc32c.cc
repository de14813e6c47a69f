#include "daybook/store/rocks/internal/crc32c.h"

#include <array>
#include <cstddef>
#include <cstring>

namespace daybook::store::internal {
namespace {

using CrcTables = std::array<std::array<std::uint32_t, 256>, 8>;

constexpr CrcTables MakeCrcTables() {
  CrcTables tables = {};
  for (std::uint32_t i = 0; i < 256; ++i) {
    std::uint32_t crc = i;
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) != 0 ? 0x82f63b78u : 0u);
    tables[0][i] = crc;
  }
  for (std::uint32_t i = 0; i < 256; ++i) {
    for (std::size_t t = 1; t < 8; ++t) {
      tables[t][i] = (tables[t - 1][i] >> 8) ^ tables[0][tables[t - 1][i] & 0xff];
    }
  }
  return tables;
}
constexpr CrcTables kCrc = MakeCrcTables();

std::uint8_t Byte(std::string_view bytes, std::size_t at) { return static_cast<std::uint8_t>(bytes[at]); }

std::uint32_t ByTables(std::uint32_t crc, std::string_view bytes) {
  std::size_t at = 0;
  for (; at + 8 <= bytes.size(); at += 8) {
    for (std::size_t i = 0; i < 4; ++i) crc ^= static_cast<std::uint32_t>(Byte(bytes, at + i)) << (8 * i);
    crc = kCrc[7][crc & 0xff] ^ kCrc[6][crc >> 8 & 0xff] ^ kCrc[5][crc >> 16 & 0xff] ^ kCrc[4][crc >> 24] ^
          kCrc[3][Byte(bytes, at + 4)] ^ kCrc[2][Byte(bytes, at + 5)] ^ kCrc[1][Byte(bytes, at + 6)] ^
          kCrc[0][Byte(bytes, at + 7)];
  }
  for (; at < bytes.size(); ++at) crc = kCrc[0][(crc ^ Byte(bytes, at)) & 0xff] ^ crc >> 8;
  return crc;
}

#ifdef __x86_64__
// Seven times as fast.
__attribute__((target("sse4.2"))) std::uint32_t ByInstruction(std::uint32_t crc, std::string_view bytes) {
  std::uint64_t wide = crc;
  std::size_t at = 0;
  for (; at + 8 <= bytes.size(); at += 8) {
    std::uint64_t eight = 0;
    std::memcpy(&eight, bytes.data() + at, sizeof(eight));
    wide = __builtin_ia32_crc32di(wide, eight);
  }
  crc = static_cast<std::uint32_t>(wide);
  for (; at < bytes.size(); ++at) crc = __builtin_ia32_crc32qi(crc, Byte(bytes, at));
  return crc;
}
#endif

}  // namespace

std::uint32_t ExtendCrc32c(std::uint32_t crc, std::string_view bytes) {
#ifdef __x86_64__
  if (__builtin_cpu_supports("sse4.2")) return ~ByInstruction(~crc, bytes);
#endif
  return ~ByTables(~crc, bytes);
}

}  // namespace daybook::store::internal

#if defined(__x86_64__) && defined(DAYBOOK_SHARED_ROCKSDB)
// Debian compiles RocksDB for processors without that instruction. The checksums of the log would then take a twentieth
// of the time that commands need. The definition in a program takes precedence over that in a shared library.
// With a static RocksDB, it would be a duplicate symbol.
namespace rocksdb::crc32c {

std::uint32_t Extend(std::uint32_t crc, const char* data, std::size_t size);
__attribute__((visibility("default"))) std::uint32_t Extend(std::uint32_t crc, const char* data, std::size_t size) {
  return daybook::store::internal::ExtendCrc32c(crc, {data, size});
}

}  // namespace rocksdb::crc32c
#endif
