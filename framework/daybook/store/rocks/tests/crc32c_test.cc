#include "daybook/store/rocks/internal/crc32c.h"

#include <dlfcn.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <string>

namespace daybook::store::internal {
namespace {

// The algorithm's definition, bit by bit.
std::uint32_t Slowly(std::uint32_t crc, std::string_view bytes) {
  crc = ~crc;
  for (const char byte : bytes) {
    crc ^= static_cast<std::uint8_t>(byte);
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) != 0 ? 0x82f63b78u : 0u);
  }
  return ~crc;
}

TEST(Crc32cTest, HasTheKnownValue) { EXPECT_EQ(ExtendCrc32c(0, "123456789"), 0xe3069283u); }

TEST(Crc32cTest, IsRightAtEveryLengthAndPlace) {
  std::string text;
  for (int i = 0; i < 608; ++i) text.push_back(static_cast<char>(i * 37));
  for (std::size_t begin = 0; begin < 9; ++begin) {
    for (std::size_t size = 0; size <= 600; ++size) {
      const std::string_view bytes = std::string_view(text).substr(begin, size);
      EXPECT_EQ(ExtendCrc32c(7, bytes), Slowly(7, bytes)) << begin << " " << size;
    }
  }
}

#if defined(__x86_64__) && defined(DAYBOOK_SHARED_ROCKSDB)
// Otherwise commands are slower, and nothing else would show it.
TEST(Crc32cTest, RocksDbUsesIt) {
  const void* const used = dlsym(RTLD_DEFAULT, "_ZN7rocksdb6crc32c6ExtendEjPKcm");
  ASSERT_NE(used, nullptr);
  Dl_info place = {};
  ASSERT_NE(dladdr(used, &place), 0);
  EXPECT_EQ(std::string(place.dli_fname).find("librocksdb"), std::string::npos) << place.dli_fname;
}
#endif

}  // namespace
}  // namespace daybook::store::internal
