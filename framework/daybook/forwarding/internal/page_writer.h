#ifndef DAYBOOK_FORWARDING_INTERNAL_PAGE_WRITER_H_
#define DAYBOOK_FORWARDING_INTERNAL_PAGE_WRITER_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/store/event_store.h"
#include "daybook/store/internal/movable_log.h"
#include "daybook/v1/forwarding.pb.h"

namespace daybook::forwarding {

// Fills one response with events of a log, for a peer or a query service.
//
// Thread safety: one thread at a time. The log and the response outlive it.
class LogPageWriter {
 public:
  using Events = google::protobuf::RepeatedPtrField<v1::ReadAnswer::Event>;
  using Types = google::protobuf::RepeatedPtrField<std::string>;

  static constexpr std::uint64_t kBytesMax = 4 << 20;

  // The command that reaches `bytes_max` or kBytesMax ends the page.
  LogPageWriter(store::EventStore& log, std::uint64_t bytes_max, Events& page);

  // Adds whole commands, and waits for up to `timeout` if there are none. It leaves out those that have only `skipped`
  // types, except the last one, which advances the reader.
  absl::Status AddAfter(Position after, std::uint64_t events_max, absl::Duration timeout, const Types& skipped = {});
  // Adds the commands that contain the needed events.
  absl::Status AddByIndex(store::FeedIndex::Needed needed);
  // Adds one event without the name of its stream.
  v1::ReadAnswer::Event& AddUnnamed(const store::EventView& event);

  bool is_full() const { return bytes_ >= bytes_max_; }

 private:
  absl::Status AddCommandAt(Position position);
  void Add(const store::EventView& event) { AddUnnamed(event).mutable_stream()->assign(event.stream); }

  store::EventStore& log_;
  const std::uint64_t bytes_max_;
  Events& page_;
  std::uint64_t bytes_ = 0;
  Position last_;
};

}  // namespace daybook::forwarding

#endif  // DAYBOOK_FORWARDING_INTERNAL_PAGE_WRITER_H_
