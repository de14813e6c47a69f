#ifndef DAYBOOK_BUS_INTERNAL_PUBLISHER_ROLE_H_
#define DAYBOOK_BUS_INTERNAL_PUBLISHER_ROLE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/base/reason.h"
#include "daybook/bus/internal/offset_reader.h"
#include "daybook/store/event_store.h"

namespace daybook::bus::internal {

// Keeps erased values off the topics. Thread safety: the publisher's thread.
class EventFilter {
 public:
  virtual ~EventFilter() = default;

  // Called whenever the publisher continues at the ends of the topics.
  virtual absl::Status Resume() = 0;
  virtual void BeginBatch() = 0;
  // Gets each event that a topic lacks, and may replace its type and data. These are valid until the next batch.
  virtual absl::Status Apply(store::EventView& event) = 0;
  // Returns the log from which the state at such an event is folded.
  virtual store::EventStore& LogOf(const store::EventView& event) = 0;
};

// Adapts an EventPublisher to one partition of a service. The defaults publish a single log as it is stored.
//
// Thread safety: the functions are called on the publisher's thread.
struct PublisherRole {
  std::uint32_t partitions = 1;
  bool is_recoverable = true;                       // whether errors may advise --recover_from_topics
  std::shared_ptr<OffsetReader> offsets = nullptr;  // shared by all partitions; null = the publisher has its own

  // Returns whether an event without a route gets a placeholder on the first route's topic, instead of NO_ROUTE.
  std::function<bool(std::string_view type)> is_internal = [](std::string_view) { return false; };
  // The events of these categories pass through `to_public`, which leaves `type` empty for a private event.
  std::vector<std::string> public_categories = {};
  std::function<absl::Status(const store::EventView& event, std::string& type, std::string& data)> to_public = {};
  std::shared_ptr<EventFilter> filter = nullptr;  // null = nothing is erased

  // Stores a checkpoint (publisher_checkpoint.h) or a receipt in the log, without waiting. May be empty.
  std::function<void(store::InputPosition)> store_checkpoint = {};
  std::uint64_t checkpoint_events = 0;
  // If it is finite, the event topics may have a retention, and receipts (topic_tail.h) are stored this often.
  absl::Duration receipt_interval = absl::InfiniteDuration();

  // Set in a cluster. The functions are those of runtime::Partition.
  std::string transactional_id = {};
  std::function<std::uint64_t()> term = [] { return 1; };
  std::function<std::uint64_t()> ask_for_all = [] { return 0; };
  std::function<bool(std::uint64_t asked)> has_arrived = [](std::uint64_t) { return true; };
};

// The refusal for readers that need the stored events. `holder` names a topic or an aggregate.
inline absl::Status PublicEventsOnly(const std::string& holder) {
  return WithReason(absl::FailedPreconditionError(
                        holder + " has public events, so the topics lack the stored ones. Run query "
                                 "services with --events_from=command_side, and restore a lost log from a backup"),
                    "PUBLIC_EVENTS_ONLY");
}

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_PUBLISHER_ROLE_H_
