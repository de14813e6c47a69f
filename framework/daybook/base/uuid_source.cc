#include "daybook/base/uuid_source.h"

#include <openssl/sha.h>
#include <pthread.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>

#include "daybook/base/internal/check.h"

namespace daybook {
namespace {

std::atomic<int> forks = 0;  // between this process and the first one

// Random bytes of the system, fetched for many ids at once: a call for each costs more than all else that an id needs.
class RandomBytes {
 public:
  void Take(std::array<std::uint8_t, Uuid::kSize>& bytes) {
    if (next_ == buffer_.size() || forks_ != forks.load(std::memory_order_relaxed)) Fill();
    std::copy_n(buffer_.begin() + next_, bytes.size(), bytes.begin());
    next_ += bytes.size();
  }

 private:
  void Fill() {
    DAYBOOK_CHECK(getentropy(buffer_.data(), buffer_.size()) == 0, "the system has random bytes");
    next_ = 0;
    forks_ = forks.load(std::memory_order_relaxed);
  }

  std::array<std::uint8_t, 256> buffer_;  // as much as one call gives
  std::size_t next_ = buffer_.size();
  int forks_ = 0;
};

class SystemUuidSource final : public UuidSource {
 public:
  // A forked process has the same bytes left, and must not use them.
  SystemUuidSource() {
    pthread_atfork(nullptr, nullptr, [] { forks.fetch_add(1, std::memory_order_relaxed); });
  }

  Uuid New(Timestamp now) override {
    static thread_local RandomBytes random;
    std::array<std::uint8_t, Uuid::kSize> bytes;
    random.Take(bytes);
    // RFC 9562 section 5.7: 48 bits of milliseconds, the version, and 74 random bits with the variant among them.
    const auto ms = static_cast<std::uint64_t>(now.millis());
    for (int i = 0; i < 6; ++i) bytes[i] = static_cast<std::uint8_t>(ms >> (40 - 8 * i));
    bytes[6] = static_cast<std::uint8_t>((bytes[6] & 0x0f) | 0x70);
    bytes[8] = static_cast<std::uint8_t>((bytes[8] & 0x3f) | 0x80);
    return Uuid(bytes);
  }
};

class SystemIds final : public NameBasedIds {
 public:
  Uuid Derive(const Uuid& name_space, std::string_view name) const override { return NameBasedUuid(name_space, name); }
};

}  // namespace

UuidSource& UuidSource::System() {
  static SystemUuidSource* const source = new SystemUuidSource;
  return *source;
}

Uuid NameBasedUuid(const Uuid& name_space, std::string_view name) {
  std::array<std::uint8_t, SHA_DIGEST_LENGTH> digest;
  SHA_CTX sha;
  SHA1_Init(&sha);
  SHA1_Update(&sha, name_space.bytes().data(), Uuid::kSize);
  SHA1_Update(&sha, name.data(), name.size());
  SHA1_Final(digest.data(), &sha);
  std::array<std::uint8_t, Uuid::kSize> bytes;
  std::copy_n(digest.begin(), bytes.size(), bytes.begin());
  bytes[6] = static_cast<std::uint8_t>((bytes[6] & 0x0f) | 0x50);  // version 5
  bytes[8] = static_cast<std::uint8_t>((bytes[8] & 0x3f) | 0x80);
  return Uuid(bytes);
}

const NameBasedIds& SystemNameBasedIds() {
  static const SystemIds* const ids = new SystemIds;
  return *ids;
}

const Uuid kUuidNamespaceDns = *Uuid::Parse("6ba7b810-9dad-11d1-80b4-00c04fd430c8");

std::optional<Timestamp> TimeOfUuid(const Uuid& id) {
  if (id.version() != 7) return std::nullopt;
  std::int64_t ms = 0;
  for (int i = 0; i < 6; ++i) ms = ms << 8 | id.bytes()[i];
  return Timestamp::FromMillis(ms);
}

}  // namespace daybook
