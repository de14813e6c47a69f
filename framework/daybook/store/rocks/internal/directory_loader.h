#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_DIRECTORY_LOADER_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_DIRECTORY_LOADER_H_

#include <rocksdb/db.h>

#include <thread>

#include "daybook/store/rocks/internal/first_damage.h"
#include "daybook/store/rocks/internal/stream_directory.h"

namespace daybook::store::internal {

// Copies the heads that the table `index` has now into `directory`, and then marks it as loaded. A small table is read
// at once, and a large one on the returned thread, which must end before the database closes. If a row cannot be read,
// the directory stays incomplete, so the reader that needs the row gets the error.
//
// Precondition: every head that is not in the table yet is in the directory.
std::jthread LoadDirectory(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* index, StreamDirectory& directory,
                           FirstDamage& damage);

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_DIRECTORY_LOADER_H_
