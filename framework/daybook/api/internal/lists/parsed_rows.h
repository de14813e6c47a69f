#ifndef DAYBOOK_API_INTERNAL_LISTS_PARSED_ROWS_H_
#define DAYBOOK_API_INTERNAL_LISTS_PARSED_ROWS_H_

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "daybook/api/internal/lists/field_values.h"
#include "daybook/api/internal/shown_part.h"
#include "daybook/app/internal/service_parts.h"

namespace daybook::app::internal {

// A stored row with the forms in which a list sends it.
struct ParsedRow {
  const ViewPart* view = nullptr;
  std::string stored;
  std::unique_ptr<const Message> message;  // as ShownPart::Split leaves it
  std::string_view shown;                  // the bytes that the list shows, inside `stored`
  std::string json;                        // of those bytes
  ExactRow exact;                          // of `message`, for filters
  std::optional<Revision> revision;
};

// Keeps the rows that lists send repeatedly, so that each is parsed and printed once. A row is found by its stored
// bytes, so no entry can be out of date, and a changed or erased row is never found again.
//
// Thread safety: any thread.
class ParsedRowCache {
 public:
  ParsedRowCache();

  // `hash` is a hash of the view and the stored bytes. Returns null if the row is not kept.
  std::shared_ptr<const ParsedRow> Find(std::uint64_t hash, const ViewPart& view, std::string_view stored);
  // Notes that a row was sent, and returns whether it was sent recently too. One walk through a large list therefore
  // neither fills the cache nor pays for it.
  bool NoteSent(std::uint64_t hash);
  void Insert(std::uint64_t hash, std::shared_ptr<const ParsedRow> row);

 private:
  static constexpr std::size_t kShards = 16;
  static constexpr std::size_t kSlotsPerShard = 2048;

  struct Slot {
    std::uint64_t last_sent = 0;
    std::shared_ptr<const ParsedRow> row;
  };
  struct Shard {
    Slot& SlotOf(std::uint64_t hash) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);
    void Evict(Slot& slot) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu);

    absl::Mutex mu;
    std::vector<Slot> slots ABSL_GUARDED_BY(mu);  // empty until it is used
    std::size_t bytes ABSL_GUARDED_BY(mu) = 0;
    std::size_t next_evicted ABSL_GUARDED_BY(mu) = 0;
  };

  const std::size_t shard_bytes_max_;
  std::array<Shard, kShards> shards_;
};

// The current row of a scan through a list. Thread safety: one thread. The arguments outlive it.
class ListedRow {
 public:
  ListedRow(const ViewPart& view, const ShownPart& part, ParsedRowCache& cache)
      : view_(view), part_(part), cache_(cache) {}

  // Returns whether a stored row has the view's type.
  bool HasType(std::string_view stored);

  // Moves to a stored row of the view's type, which must stay valid until the next call. Fails with UnreadableRow.
  absl::Status Load(std::string_view stored);
  const Message& message() const { return cached_ != nullptr ? *cached_->message : *scratch_; }
  // Returns null unless the row is cached.
  const ExactRow* exact() const { return cached_ != nullptr ? &cached_->exact : nullptr; }
  std::optional<Revision> revision() const {
    return cached_ != nullptr ? cached_->revision : part_.RevisionOf(*scratch_);
  }

  // Returns the bytes of what the list shows of the row.
  std::string_view shown() const { return cached_ != nullptr ? cached_->shown : shown_; }

  // Fails with UnreadableRow.
  absl::Status AppendJson(std::string& out);

  // Moves the row into the cache if it is sent repeatedly.
  void NoteSent();

 private:
  const ViewPart& view_;
  const ShownPart& part_;
  ParsedRowCache& cache_;
  std::string type_mark_;  // of the last row that had the view's type
  std::string_view stored_;
  std::string_view shown_;
  std::uint64_t hash_ = 0;
  std::shared_ptr<const ParsedRow> cached_;
  std::unique_ptr<Message> scratch_;  // is reused, which saves allocating each row's fields
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_LISTS_PARSED_ROWS_H_
