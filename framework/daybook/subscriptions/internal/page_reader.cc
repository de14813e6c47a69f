#include "daybook/subscriptions/internal/page_reader.h"

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/codec/envelope.h"
#include "daybook/subscriptions/internal/conversion.h"

namespace daybook::subscriptions::internal {
namespace {

// A page ends with the command that reaches one of these limits.
constexpr std::size_t kPageEventsMax = 1000;
constexpr std::size_t kPageBytesMax = 512 << 10;
constexpr std::size_t kScannedEventsMax = 10'000;
constexpr std::size_t kScannedBytesMax = 16 << 20;
// A command is split before a page exceeds this size, which leaves room for the schemas in gRPC's default of 4 MiB.
constexpr std::size_t kSplitBytes = 3 << 20;
constexpr std::size_t kAttributeBytes = 200;  // an upper bound for the attributes of fixed size

absl::Status UnknownEventType(const store::EventView& event) {
  return WithReason(
      absl::UnavailableError(
          absl::StrCat("The log has an event of the type ", ToAbsl(event.type), " at position ", event.position.value(),
                       ", which this release does not know. Retry when the service has been upgraded.")),
      "UNKNOWN_EVENT_TYPE");
}

}  // namespace

// The page that is being read.
struct PageReader::Page {
  bool IsFull() const {
    return is_split || continues_command || events >= kPageEventsMax || bytes >= kPageBytesMax ||
           scanned_events >= kScannedEventsMax || scanned_bytes >= kScannedBytesMax;
  }

  Commands commands;
  Sink sink;
  std::size_t events = 0;
  std::size_t bytes = 0;
  std::size_t scanned_events = 0;
  std::size_t scanned_bytes = 0;
  bool is_split = false;  // the current event did not fit, and begins the next page
  // The page ends with the command that an earlier page began. Otherwise every page could end without a cursor.
  bool continues_command = false;
  // The current event. `type` and `data` are set only if it was converted; an empty type means that it is not public.
  EventMetadata metadata = {};
  std::string type = {};
  std::string data = {};
};

absl::StatusOr<PageReader::End> PageReader::Read(Commands commands, Sink sink) {
  DAYBOOK_ASSIGN_OR_RETURN(const bool is_verified, cursor_.Verify());
  if (!is_verified) return End::kReplicaBehind;
  Page page{commands, sink};
  for (std::size_t i = 0; i < cursor_.partitions() && !page.IsFull(); ++i) {
    DAYBOOK_RETURN_IF_ERROR(ReadPartition(page));
    if (!is_inside_command_) partition_ = (partition_ + 1) % cursor_.partitions();
  }
  if (progress_ != nullptr) progress_->store(cursor_.PositionSum(), std::memory_order_relaxed);
  return page.IsFull() && !cursor_.IsAtEnd() ? End::kMore : End::kCaughtUp;
}

absl::Status PageReader::ReadPartition(Page& page) {
  store::EventStore& log = cursor_.log(partition_);
  if (cursor_.position(partition_) >= log.DurableWatermark()) return absl::OkStatus();
  const std::unique_ptr<store::EventCursor> events = log.ReadAll(cursor_.position(partition_).Next());
  page.continues_command = is_inside_command_;
  while (is_inside_command_ || !page.IsFull()) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool found, events->Next());
    if (!found) break;
    const store::EventView& event = events->event();
    DAYBOOK_RETURN_IF_ERROR(Deliver(event, page));
    if (page.is_split) break;
    cursor_.Advance(partition_, event.position);
    is_inside_command_ = event.index + 1 < event.count;
    ++page.scanned_events;
    page.scanned_bytes += event.data.size();
  }
  return absl::OkStatus();
}

absl::Status PageReader::Deliver(const store::EventView& event, Page& page) {
  if (Catalog::IsProcessEvent(event.type)) return absl::OkStatus();
  const Catalog::StoredType* const stored = catalog_.Find(event);
  if (!filter_.MayMatch(stored, event.stream)) return absl::OkStatus();
  if (stored == nullptr) return UnknownEventType(event);
  PublishedEvent published{event, PartitionId(static_cast<std::uint32_t>(partition_)), page.metadata, event.type,
                           event.data};
  if (!stored->is_verbatim) {
    const absl::Status converted =
        ConvertEvent(event, *stored->aggregate, states_, cursor_.log(partition_), page.type, page.data);
    if (!converted.ok()) {
      if (absl::IsNotFound(converted)) return UnknownEventType(event);  // an earlier event of its stream
      return Annotate(converted, absl::StrCat("partition ", partition_, ", position ", event.position.value()));
    }
    if (page.type.empty() || !filter_.MatchesType(page.type)) return absl::OkStatus();
    published.type = page.type;
    published.data = page.data;
  }
  const std::size_t bytes =
      published.type.size() + published.data.size() + event.envelope.size() + 2 * event.stream.size() + kAttributeBytes;
  page.is_split = page.commands == Commands::kMaySplit && page.events > 0 && page.bytes + bytes > kSplitBytes;
  if (page.is_split) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(codec::DecodeEnvelopeInto(event.envelope, page.metadata));
  page.metadata.event_index = event.index;
  page.metadata.event_count = event.count;
  if (published.type != event.type) page.metadata.schema = 1;
  ++page.events;
  page.bytes += bytes;
  return page.sink(published);
}

absl::StatusOr<std::string> PageReader::FormatCursor() {
  if (is_inside_command_) return "";
  if (cursor_.is_known()) return cursor_.Format();
  return WithRetryAfter(
      WithReason(absl::UnavailableError("This instance is behind its cluster, so it does not know the end of the log. "
                                        "Try again later, or on another instance."),
                 "CATCHING_UP"),
      absl::Seconds(1));
}

void PageReader::Skip(std::size_t partition, Position to) {
  const std::uint64_t skipped = to.value() - cursor_.position(partition).value();
  cursor_.Advance(partition, to);
  if (progress_ != nullptr) progress_->fetch_add(skipped, std::memory_order_relaxed);
}

}  // namespace daybook::subscriptions::internal
