#ifndef DAYBOOK_STORE_ROCKS_ROCKS_EVENT_STORE_H_
#define DAYBOOK_STORE_ROCKS_ROCKS_EVENT_STORE_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/core/strong.h"
#include "daybook/store/event_store.h"
#include "daybook/store/key_value.h"

namespace daybook::store {

struct RocksEventStoreOptions {
  std::string path;                                     // the partition's directory; created if it is not there
  PartitionId partition;                                // written at creation, checked afterwards
  absl::Duration outcome_retention = absl::Hours(168);  // older outcomes may be removed in the background
  std::uint64_t block_cache_bytes = 64 * 1024 * 1024;
  const Clock* clock = &Clock::System();  // decides which outcomes are older; outlives the store
  // kUnsynced: for a copy of a log that is kept elsewhere and can be read again from the input positions stored here.
  // Append then returns, and readers see the batch, before it would survive a crash of the machine. After such a crash
  // the last batches may be gone, never one between others or half of one. An orderly close makes all of them durable.
  Durability durability = Durability::kSynced;
  // Memory for the heads of streams: 43 bytes each when it is full. Heads that do not fit are read from files.
  std::uint64_t stream_directory_bytes_max = std::uint64_t{256} << 20;
};

// Opens (or creates) a partition on disk: one directory, one RocksDB, one owner. It converts a directory of format 1.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto store, OpenRocksEventStore({.path = "/var/lib/payees/0"}));
//
// Errors:
//   kFailedPrecondition  another process (or this one) has it open; or it was written by an unknown format version, or
//                        for another partition. The message says what to do.
//   kDataLoss            damaged beyond the torn tail of an unacknowledged write; names the file
//   kUnavailable         the path cannot be created, read or written
// docs/internals/formats/event-store.md describes every key and value.
absl::StatusOr<std::unique_ptr<EventStore>> OpenRocksEventStore(const RocksEventStoreOptions& options);

}  // namespace daybook::store

#endif  // DAYBOOK_STORE_ROCKS_ROCKS_EVENT_STORE_H_
