#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_TABLE_FOOTERS_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_TABLE_FOOTERS_H_

#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <memory>

namespace daybook::store::internal {

// An environment that reports a table as corrupt if its footer points outside the file. In table format 5, the footer
// has no checksum. RocksDB would allocate whatever size it finds there, which ends the process.
//
// Thread safety: as rocksdb::Env.
std::unique_ptr<rocksdb::Env> NewFooterCheckingEnv(const std::shared_ptr<rocksdb::FileSystem>& file_system);

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_TABLE_FOOTERS_H_
