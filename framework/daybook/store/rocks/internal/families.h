#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_FAMILIES_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_FAMILIES_H_

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/options.h>

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/store/rocks/internal/format.h"

namespace daybook::store::internal {

// The column families of an event store, in the order in which they are opened. Format 1 has the first six only.
enum class Family { kMeta, kEvents, kIndex, kOutcomes, kSnapshots, kDeadlines, kRecent, kProcesses, kTags };
inline constexpr std::size_t kFamilyCount = 9;
inline constexpr std::size_t kFamilyCountOfFormat1 = 6;
inline constexpr std::array<const char*, kFamilyCount> kFamilyNames = {
    "default", "events", "index", "outcomes", "snapshots", "deadlines", "recent", "processes", "tags"};

// RocksDB starts a new MANIFEST at this length, which a purge relies on. It is enough for about 20,000 files.
inline constexpr std::size_t kManifestBytesMax = std::size_t{2} << 20;

// The size and number of a table's memtables.
inline constexpr std::size_t kWriteBufferBytes = std::size_t{16} << 20;
inline constexpr int kWriteBuffersMax = 4;

// What both stores on disk ask of RocksDB; docs/internals/design/store.md says why.
rocksdb::DBOptions CommonOptions();

// What every read of both stores begins with. RocksDB 7.8 drops an error at the boundary of two files, and with it the
// rest of the rows, from each scan that looks for range deletions (fixed in 8.7). So no table holds any, and no read
// looks for them.
rocksdb::ReadOptions Reading();

// LZ4, 16 MB write buffers, a Bloom filter over whole keys, blocks of `block_bytes`.
rocksdb::ColumnFamilyOptions OrderedFamily(const std::shared_ptr<rocksdb::Cache>& cache, std::size_t block_bytes);

// Returns the options of a key-value table, which is tuned for reads of single rows.
rocksdb::ColumnFamilyOptions KeyValueFamily(const std::shared_ptr<rocksdb::Cache>& cache);

struct FamilySettings {
  std::shared_ptr<rocksdb::Cache> cache;
  absl::Duration outcome_retention;
  const Clock* clock;  // decides in the background which outcomes are older than that
  // The last batch whose rows are in `index` and `outcomes`. The rows of `recent` before it may go.
  std::shared_ptr<const std::atomic<std::uint64_t>> ingested = nullptr;
  std::shared_ptr<rocksdb::CompactionFilterFactory> page_rewrites = nullptr;
};
std::vector<rocksdb::ColumnFamilyDescriptor> EventStoreFamilies(const FamilySettings& settings);

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_FAMILIES_H_
