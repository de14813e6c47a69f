#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_MEMTABLE_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_MEMTABLE_H_

#include <rocksdb/memtablerep.h>

#include <memory>

namespace daybook::store::internal {

// Returns RocksDB's skip list with a faster comparison, for column families with the default bytewise order.
//
// Debian builds RocksDB with assertions, so even an insert in key order compares dozens of keys. RocksDB's own
// comparison adds a virtual call and thread-local counters to each.
std::shared_ptr<rocksdb::MemTableRepFactory> NewBytewiseMemtables();

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_MEMTABLE_H_
