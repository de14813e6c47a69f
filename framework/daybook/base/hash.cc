#include "daybook/base/hash.h"

// Every event read is checked with it, and every stream looked up: not a call into a shared library each time.
#define XXH_INLINE_ALL
#include <openssl/sha.h>
#include <xxhash.h>

#include "daybook/base/internal/hash_avx2.h"

namespace daybook {

#ifdef DAYBOOK_HASH_AVX2
namespace {
constexpr std::size_t kShortBytesMax = 240;  // XXH3 hashes these without vectors
const bool kHasAvx2 = __builtin_cpu_supports("avx2") != 0;
}  // namespace

std::uint64_t Hash64(std::string_view bytes) {
  if (bytes.size() > kShortBytesMax && kHasAvx2) return internal::Hash64Avx2(bytes.data(), bytes.size());
  return XXH3_64bits(bytes.data(), bytes.size());
}
#else
std::uint64_t Hash64(std::string_view bytes) { return XXH3_64bits(bytes.data(), bytes.size()); }
#endif

std::array<std::uint8_t, 16> Hash128(std::string_view bytes) {
  XXH128_canonical_t canonical;
  XXH128_canonicalFromHash(&canonical, XXH3_128bits(bytes.data(), bytes.size()));
  std::array<std::uint8_t, 16> out;
  for (int i = 0; i < 16; ++i) out[i] = canonical.digest[i];
  return out;
}

std::string Sha256(std::string_view bytes) {
  std::string out(SHA256_DIGEST_LENGTH, '\0');
  SHA256_CTX sha;
  SHA256_Init(&sha);
  SHA256_Update(&sha, bytes.data(), bytes.size());
  SHA256_Final(reinterpret_cast<unsigned char*>(out.data()), &sha);
  return out;
}

std::uint32_t Murmur2(std::string_view bytes) {
  // Seed 0x9747b28c, little-endian words.
  constexpr std::uint32_t kMultiplier = 0x5bd1e995;
  const auto* at = reinterpret_cast<const unsigned char*>(bytes.data());
  std::uint32_t hash = 0x9747b28cU ^ static_cast<std::uint32_t>(bytes.size());
  std::size_t left = bytes.size();
  for (; left >= 4; left -= 4, at += 4) {
    std::uint32_t word =
        std::uint32_t{at[0]} | std::uint32_t{at[1]} << 8 | std::uint32_t{at[2]} << 16 | std::uint32_t{at[3]} << 24;
    word *= kMultiplier;
    word ^= word >> 24;
    word *= kMultiplier;
    hash = hash * kMultiplier ^ word;
  }
  if (left > 0) {
    for (std::size_t i = 0; i < left; ++i) hash ^= std::uint32_t{at[i]} << (8 * i);
    hash *= kMultiplier;
  }
  hash ^= hash >> 13;
  hash *= kMultiplier;
  return hash ^ hash >> 15;
}

std::string ToHex(std::string_view bytes) {
  static constexpr char kHex[] = "0123456789abcdef";
  std::string out;
  out.reserve(bytes.size() * 2);
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    out.push_back(kHex[byte >> 4]);
    out.push_back(kHex[byte & 15]);
  }
  return out;
}

}  // namespace daybook
