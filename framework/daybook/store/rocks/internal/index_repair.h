#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_INDEX_REPAIR_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_INDEX_REPAIR_H_

#include <rocksdb/db.h>
#include <rocksdb/file_system.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/store/rocks/internal/index_damage.h"
#include "daybook/store/rocks/internal/open.h"

namespace daybook::store::internal {

// As OpenFamilies, for an event store. If its index is damaged, which `damage` knows
// or this call finds out, the index is empty afterwards, and `damage` knows.
//
// Thread safety: from any thread.
absl::StatusOr<OpenDatabase> OpenWithoutDamagedIndex(const rocksdb::DBOptions& options,
                                                     const std::shared_ptr<rocksdb::FileSystem>& file_system,
                                                     const std::string& path,
                                                     const std::vector<rocksdb::ColumnFamilyDescriptor>& families,
                                                     const IndexDamage& damage);

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_INDEX_REPAIR_H_
