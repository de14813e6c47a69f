#include "daybook/store/rocks/internal/memtable.h"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>

#include "daybook/base/strings.h"
#include "daybook/store/rocks/internal/rocksdb_versions.h"

namespace daybook::store::internal {
namespace {

// An entry starts with a varint length, the user's key and a trailer. The trailer is little-endian, and holds the
// sequence number above one byte for the type. RocksDB's memtablerep.h declares this format frozen.
class BytewiseEntries final : public rocksdb::MemTableRep::KeyComparator {
 public:
  int operator()(const char* entry, const char* other) const override {
    return Order(decode_key(entry), decode_key(other));
  }
  int operator()(const char* entry, const rocksdb::Slice& other) const override {
    return Order(decode_key(entry), other);
  }

 private:
  static constexpr std::size_t kWordBytes = 8;  // also the size of the trailer

  static int Order(const rocksdb::Slice& key, const rocksdb::Slice& other) {
    const std::size_t common = std::min(key.size(), other.size()) - kWordBytes;
    std::size_t at = 0;
    while (at < common && std::memcmp(key.data() + at, other.data() + at, kWordBytes) == 0) at += kWordBytes;
    if (at < common) {
      const std::uint64_t left = ReadBigEndian64(key.data() + at);
      const std::uint64_t right = ReadBigEndian64(other.data() + at);
      // The last word may reach into a trailer, where a difference does not count.
      const auto equal_bytes = static_cast<std::size_t>(std::countl_zero(left ^ right)) / 8;
      if (at + equal_bytes < common) return left < right ? -1 : 1;
    }
    if (key.size() != other.size()) return Compare(key.size(), other.size());
    return Compare(SequenceOf(other), SequenceOf(key));  // the newest first
  }

  static int Compare(std::uint64_t a, std::uint64_t b) { return static_cast<int>(a > b) - static_cast<int>(a < b); }
  static std::uint64_t SequenceOf(const rocksdb::Slice& key) {
    return std::byteswap(ReadBigEndian64(key.data() + key.size() - kWordBytes)) >> 8U;
  }
};

// It keeps the name of its base, so RocksDB's tools can read the OPTIONS file.
class BytewiseMemtables final : public rocksdb::SkipListFactory {
 public:
  using SkipListFactory::CreateMemTableRep;
  rocksdb::MemTableRep* CreateMemTableRep(const rocksdb::MemTableRep::KeyComparator& /*unused*/,
                                          rocksdb::Allocator* allocator, const rocksdb::SliceTransform* prefix,
                                          rocksdb::Logger* logger) override {
    return SkipListFactory::CreateMemTableRep(order_, allocator, prefix, logger);
  }

 private:
  BytewiseEntries order_;  // a column family keeps its factory for longer than its memtables
};

}  // namespace

std::shared_ptr<rocksdb::MemTableRepFactory> NewBytewiseMemtables() {
#ifdef DAYBOOK_THREAD_SANITIZER  // it cannot see how the skip list publishes its entries
  return std::make_shared<rocksdb::SkipListFactory>();
#else
  return std::make_shared<BytewiseMemtables>();
#endif
}

}  // namespace daybook::store::internal
