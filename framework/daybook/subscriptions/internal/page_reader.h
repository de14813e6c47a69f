#ifndef DAYBOOK_SUBSCRIPTIONS_INTERNAL_PAGE_READER_H_
#define DAYBOOK_SUBSCRIPTIONS_INTERNAL_PAGE_READER_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/core/recorded.h"
#include "daybook/engine/internal/peer_channel.h"
#include "daybook/subscriptions/internal/catalog.h"
#include "daybook/subscriptions/internal/cursor.h"
#include "daybook/subscriptions/internal/filter.h"
#include "daybook/subscriptions/internal/state_cache.h"

namespace daybook::subscriptions::internal {

// An event as subscribers get it: upcast, or mapped to a public event. It is valid during the call that receives it.
struct PublishedEvent {
  const store::EventView& stored;
  PartitionId partition;
  const EventMetadata& metadata;
  std::string_view type;
  std::string_view data;
  bool erases = false;                        // true if the stored event does
  const PresentedEvent* presented = nullptr;  // if set, its attributes replace the stored ones
};

// The sum of a named subscriber's positions, for its lag.
using Progress = std::atomic<std::uint64_t>;

// Reads one subscriber's events, page by page. History and new events take the same path.
//
// Thread safety: one thread at a time. The catalog, the cache and the logs outlive it.
// Invariants:
//   1. Each matching event after the cursor is read once, in the order of its partition.
//   2. A command's events are consecutive, even across pages.
//   3. A call scans a bounded number of events, plus the rest of a command, and leaves no store cursor open.
class PageReader {
 public:
  enum class Commands : std::uint8_t { kWhole, kMaySplit };  // whether a page may end inside a large command
  enum class End : std::uint8_t {
    kReplicaBehind,  // the cursor is not verified yet, and nothing was read
    kMore,
    kUnconfirmed,  // this instance has no more events, but lacks recent evidence that the cluster has none
    kCaughtUp,
  };
  using Sink = absl::FunctionRef<absl::Status(const PublishedEvent&)>;

  // `logs` has Engine::log of each partition. `cluster` and `progress` may be null.
  PageReader(const Catalog& catalog, StateCache& states, const std::vector<store::EventStore*>& logs,
             const app::internal::PeerChannel* cluster, Filter filter, Cursor cursor,
             std::shared_ptr<Progress> progress)
      : catalog_(catalog),
        states_(states),
        logs_(logs),
        cluster_(cluster),
        filter_(std::move(filter)),
        cursor_(std::move(cursor)),
        progress_(std::move(progress)) {}

  // Passes the events of the next page to `sink`. After an error, discard the page and the reader. Errors:
  // LOG_REPLACED, UNKNOWN_EVENT_TYPE, kInternal if user code threw, and those of the store and the sink.
  absl::StatusOr<End> Read(Commands commands, Sink sink);
  // Returns the cursor after the last page, or "" if that ended inside a command. CATCHING_UP: "end" is not resolved.
  absl::StatusOr<std::string> FormatCursor();
  // Moves past events that the caller has found not to match. `to` ends a command.
  void Skip(std::size_t partition, Position to);

  const Catalog& catalog() const { return catalog_; }
  const Filter& filter() const { return filter_; }
  const Cursor& cursor() const { return cursor_; }

  // When the subscriber's credential expires, on the monotonic clock.
  absl::Duration expiry() const { return expiry_; }
  void ExpireAt(absl::Duration expiry) { expiry_ = expiry; }

 private:
  struct Page;

  bool IsCurrent() const;
  absl::Status ReadPartition(Page& page);
  absl::Status Deliver(const store::EventView& event, Page& page);
  absl::Status Present(const store::EventView& event, Page& page) const;
  absl::Status Send(const store::EventView& event, std::uint32_t part, std::string_view type, std::string_view data,
                    Page& page, const PresentedEvent* presented = nullptr) const;

  const Catalog& catalog_;
  StateCache& states_;
  const std::vector<store::EventStore*>& logs_;
  const app::internal::PeerChannel* const cluster_;
  const Filter filter_;
  Cursor cursor_;
  const std::shared_ptr<Progress> progress_;
  std::size_t partition_ = 0;  // the next one to read
  bool is_inside_command_ = false;
  absl::Duration expiry_ = absl::InfiniteDuration();
};

}  // namespace daybook::subscriptions::internal

#endif  // DAYBOOK_SUBSCRIPTIONS_INTERNAL_PAGE_READER_H_
