#include "daybook/store/rocks/internal/page_rewrites.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/store/rocks/internal/families.h"
#include "daybook/store/rocks/internal/format.h"
#include "daybook/store/rocks/internal/log_pages.h"
#include "daybook/store/rocks/internal/purge.h"
#include "daybook/store/rocks/internal/rocks_status.h"

namespace daybook::store::internal {
namespace {

class PageFilter final : public rocksdb::CompactionFilter {
 public:
  explicit PageFilter(std::shared_ptr<const EventReplacements> events) : events_(std::move(events)) {}
  const char* Name() const override { return "daybook.PageFilter"; }

  // A damaged page stays as it is, for the read that meets it.
  bool Filter(int /*level*/, const rocksdb::Slice& key, const rocksdb::Slice& value, std::string* rewritten,
              bool* is_changed) const override {
    if (key.size() != sizeof(std::uint64_t)) return false;
    absl::StatusOr<PageReader> page = PageReader::Open(ToView(value), Position(ReadBigEndian64(key.data())));
    if (!page.ok()) return false;
    const auto first = events_->lower_bound(page->next());
    if (first != events_->end() && first->first <= page->last()) *is_changed = Rewrite(*page, *rewritten);
    return false;
  }

 private:
  bool Rewrite(PageReader& page, std::string& rewritten) const {
    PageBuilder builder;
    for (EventView event; !page.at_end();) {
      if (!page.Read(event).ok()) return false;
      const std::optional<StreamId> stream = StreamId::Parse(event.stream);
      if (!stream) return false;
      EventData data = {std::string(event.type), std::string(event.envelope), std::string(event.data)};
      if (const auto found = events_->find(event.position); found != events_->end()) {
        data.type = found->second.type;
        data.data = found->second.data;
      }
      builder.Add(*stream, event.revision, event.index, event.count, data, event.position);
    }
    rewritten = builder.Finish();
    return true;
  }

  const std::shared_ptr<const EventReplacements> events_;
};

// Returns the keys of the pages in which an event differs from its replacement, in order.
absl::StatusOr<std::vector<std::string>> OutdatedPages(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* log,
                                                       const EventReplacements& events) {
  rocksdb::ReadOptions options = Reading();
  options.fill_cache = false;
  LogPages pages(db, log, options);
  std::vector<std::string> keys;
  for (const auto& [position, replacement] : events) {
    DAYBOOK_RETURN_IF_ERROR(pages.Seek(position));
    EventView event;
    DAYBOOK_RETURN_IF_ERROR(pages.page().Read(event));
    if (event.type == replacement.type && event.data == replacement.data) continue;
    keys.push_back(PositionKey(pages.page().last()));
    while (!pages.page().at_end())
      DAYBOOK_RETURN_IF_ERROR(pages.page().Read(event));  // reports why the filter skips it
  }
  return keys;
}

// Skips files that RocksDB is compacting, or has just compacted.
absl::Status CompactFilesOf(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* log, const std::vector<std::string>& keys,
                            const std::stop_token& stop) {
  rocksdb::ColumnFamilyMetaData table;
  db.GetColumnFamilyMetaData(log, &table);
  rocksdb::CompactionOptions options;
  options.compression = rocksdb::kDisableCompressionOption;  // that is, the table's own compression
  for (const rocksdb::LevelMetaData& level : table.levels) {
    for (const rocksdb::SstFileMetaData& file : level.files) {
      const auto key = std::lower_bound(keys.begin(), keys.end(), file.smallestkey);
      if (key == keys.end() || *key > file.largestkey) continue;
      if (stop.stop_requested()) return absl::CancelledError("the rewrite was stopped");
      DAYBOOK_RETURN_IF_ERROR(CheckRoomToCompact(db, level.level == 0 ? level.size : file.size));
      const rocksdb::Status compacted = db.CompactFiles(options, log, {file.name}, table.levels.back().level);
      if (compacted.IsAborted() || compacted.IsInvalidArgument()) continue;
      DAYBOOK_RETURN_IF_ERROR(FromRocks(compacted, absl::StrCat(db.GetName(), ": rewriting ", file.name)));
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status PageRewrites::Apply(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* log, EventReplacements events,
                                 const std::stop_token& stop) {
  const auto shared = std::make_shared<const EventReplacements>(std::move(events));
  Set(shared);
  const absl::Cleanup unset = [this] { Set(nullptr); };
  DAYBOOK_RETURN_IF_ERROR(FlushFamily(db, log));
  return RetryForAWhile(stop, [&]() -> absl::StatusOr<std::string> {
    DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> keys, OutdatedPages(db, log, *shared));
    if (keys.empty()) return "";
    DAYBOOK_RETURN_IF_ERROR(CompactFilesOf(db, log, keys, stop));
    return absl::StrCat(db.GetName(), ": another compaction is using the files to rewrite");
  });
}

std::unique_ptr<rocksdb::CompactionFilter> PageRewrites::CreateCompactionFilter(
    const rocksdb::CompactionFilter::Context& /*context*/) {
  const absl::MutexLock lock(&mu_);
  return events_ == nullptr ? nullptr : std::make_unique<PageFilter>(events_);
}

void PageRewrites::Set(std::shared_ptr<const EventReplacements> events) {
  const absl::MutexLock lock(&mu_);
  events_ = std::move(events);
}

}  // namespace daybook::store::internal
