#include "daybook/store/rocks/internal/crc32c.h"

#include <isa-l/crc.h>

#include <cstddef>
#include <limits>

namespace daybook::store::internal {

// crc32_iscsi takes an int as the length, does not write to its buffer, and leaves both inversions to the caller.
std::uint32_t ExtendCrc32c(std::uint32_t crc, std::string_view bytes) {
  crc = ~crc;
  while (!bytes.empty()) {
    const std::string_view part = bytes.substr(0, std::numeric_limits<int>::max());
    crc = crc32_iscsi(reinterpret_cast<unsigned char*>(const_cast<char*>(part.data())), static_cast<int>(part.size()),
                      crc);
    bytes.remove_prefix(part.size());
  }
  return ~crc;
}

}  // namespace daybook::store::internal

#if defined(__x86_64__) && defined(DAYBOOK_SHARED_ROCKSDB)
// Debian compiles RocksDB for processors without SSE 4.2. The checksums of the log would then take a twentieth
// of the time that commands need. The definition in a program takes precedence over that in a shared library.
// With a static RocksDB, it would be a duplicate symbol.
namespace rocksdb::crc32c {

std::uint32_t Extend(std::uint32_t crc, const char* data, std::size_t size);
__attribute__((visibility("default"))) std::uint32_t Extend(std::uint32_t crc, const char* data, std::size_t size) {
  return daybook::store::internal::ExtendCrc32c(crc, {data, size});
}

}  // namespace rocksdb::crc32c
#endif
