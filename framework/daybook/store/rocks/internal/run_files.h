#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_RUN_FILES_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_RUN_FILES_H_

#include <rocksdb/db.h>
#include <rocksdb/file_system.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "daybook/store/event_store.h"
#include "daybook/store/rocks/internal/memory_run.h"

namespace daybook::store::internal {

// Makes sorted files of a run's index rows, outcomes and tags, and has RocksDB take all of them into its tables in one
// step. The files also hold the mark: the last batch whose rows are in the tables.
//
//   DAYBOOK_RETURN_IF_ERROR(RunFiles::RemoveLeftOver(*file_system, path));   // once nobody else has the store open
//   DAYBOOK_RETURN_IF_ERROR(files.Ingest(run));
//
// Thread safety: one thread at a time.
class RunFiles {
 public:
  // The folder inside the store's directory where the files are written.
  static constexpr char kFolder[] = "ingest";

  // The handles outlive this object.
  RunFiles(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* index, rocksdb::ColumnFamilyHandle* outcomes,
           rocksdb::ColumnFamilyHandle* tags);

  // Every row of `run` is durable in the tables afterwards. After an error that is not known until the store is opened
  // again.
  absl::Status Ingest(const MemoryRun& run);

  // The same for tags alone, whose file has this name until it is taken in. No name is used twice.
  // Position 0 deletes a tag.
  absl::Status IngestTags(const TagPositions& tags, std::string_view name);

  // Removes what a crash has left of files that were not taken in.
  static absl::Status RemoveLeftOver(rocksdb::FileSystem& file_system, const std::string& path);

 private:
  absl::Status WriteIndex(const MemoryRun& run, const std::string& file) const;
  absl::Status WriteOutcomes(const std::vector<MemoryRun::Outcome>& outcomes, const std::string& file) const;
  absl::Status WriteTags(const MemoryRun& run, const std::string& file) const;

  rocksdb::DB& db_;
  rocksdb::ColumnFamilyHandle* const index_;
  rocksdb::ColumnFamilyHandle* const outcomes_;
  rocksdb::ColumnFamilyHandle* const tags_;
  const std::string folder_;
  std::uint64_t last_name_ = 0;
};

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_RUN_FILES_H_
