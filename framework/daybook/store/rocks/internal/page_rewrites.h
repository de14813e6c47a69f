#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_PAGE_REWRITES_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_PAGE_REWRITES_H_

#include <rocksdb/compaction_filter.h>
#include <rocksdb/db.h>

#include <memory>
#include <stop_token>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "daybook/store/rocks/internal/log_rewrite.h"

namespace daybook::store::internal {

// The compaction filter of the log, which replaces events in their pages.
//
// Writing a page again would be simpler. But files of the log would then overlap, and RocksDB would merge all of them.
// Thread safety: Apply from one thread at a time.
class PageRewrites final : public rocksdb::CompactionFilterFactory {
 public:
  // Compacts the files that hold these events, until every replacement can be read back.
  absl::Status Apply(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* log, EventReplacements events,
                     const std::stop_token& stop);

  const char* Name() const override { return "daybook.PageRewrites"; }
  std::unique_ptr<rocksdb::CompactionFilter> CreateCompactionFilter(
      const rocksdb::CompactionFilter::Context& context) override;

 private:
  void Set(std::shared_ptr<const EventReplacements> events) ABSL_LOCKS_EXCLUDED(mu_);

  absl::Mutex mu_;
  std::shared_ptr<const EventReplacements> events_ ABSL_GUARDED_BY(mu_);  // null except during Apply
};

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_PAGE_REWRITES_H_
