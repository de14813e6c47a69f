#include "daybook/subscriptions/internal/page_reader.h"

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/envelope.h"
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

std::size_t BytesOf(const store::EventView& event, std::string_view type, std::string_view data) {
  return type.size() + data.size() + event.envelope.size() + 2 * event.stream.size() + kAttributeBytes;
}

}  // namespace

// The page that is being read.
struct PageReader::Page {
  bool IsFull() const {
    return is_split || continues_command || events >= kPageEventsMax || bytes >= kPageBytesMax ||
           scanned_events >= kScannedEventsMax || scanned_bytes >= kScannedBytesMax;
  }
  // Counts the current event's bytes, or ends the page before it.
  bool Takes(std::size_t more) {
    is_split = commands == Commands::kMaySplit && events > 0 && bytes + more > kSplitBytes;
    if (!is_split) bytes += more;
    return !is_split;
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
  EventMetadata metadata = {};   // of the current event
  bool erases = false;           // likewise
  std::uint64_t generation = 0;  // of the state cache, before the current event was read
};

absl::StatusOr<PageReader::End> PageReader::Read(Commands commands, Sink sink) {
  DAYBOOK_ASSIGN_OR_RETURN(const bool is_verified, cursor_.Verify());
  if (!is_verified) return End::kReplicaBehind;
  const bool is_current = IsCurrent();  // first, because later evidence could cover events that this page lacks
  Page page{commands, sink};
  for (std::size_t i = 0; i < cursor_.partitions() && !page.IsFull(); ++i) {
    DAYBOOK_RETURN_IF_ERROR(ReadPartition(page));
    if (!is_inside_command_) partition_ = (partition_ + 1) % cursor_.partitions();
  }
  if (progress_ != nullptr) progress_->store(cursor_.PositionSum(), std::memory_order_relaxed);
  if (page.IsFull() && !cursor_.IsAtEnd()) return End::kMore;
  return is_current ? End::kCaughtUp : End::kUnconfirmed;
}

bool PageReader::IsCurrent() const {
  for (std::uint32_t i = 0; cluster_ != nullptr && i < logs_.size(); ++i) {
    if (!cluster_->CheckCurrent(PartitionId(i)).ok()) return false;
  }
  return true;
}

absl::Status PageReader::ReadPartition(Page& page) {
  store::EventStore& log = *logs_[partition_];
  if (cursor_.position(partition_) >= log.DurableWatermark()) return absl::OkStatus();
  const std::unique_ptr<store::EventCursor> events = log.ReadAll(cursor_.position(partition_).Next());
  page.continues_command = is_inside_command_;
  while (is_inside_command_ || !page.IsFull()) {
    page.generation = states_.generation();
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
  page.erases = stored->erases;
  if (catalog_.presenter()) return Present(event, page);
  if (stored->is_verbatim) {
    return page.Takes(BytesOf(event, event.type, event.data)) ? Send(event, 0, event.type, event.data, page)
                                                              : absl::OkStatus();
  }
  auto converted = ConvertEvent(event, *stored->aggregate, states_, *logs_[partition_], page.generation);
  if (!converted.ok()) {
    if (absl::IsNotFound(converted.status())) return UnknownEventType(event);  // an earlier event of its stream
    return Annotate(converted.status(), absl::StrCat("partition ", partition_, ", position ", event.position.value()));
  }
  std::erase_if(*converted, [&](const ConvertedEvent& one) { return !filter_.MatchesType(one.type); });
  std::size_t bytes = 0;
  for (const ConvertedEvent& one : *converted) bytes += BytesOf(event, one.type, one.data);
  // A cursor cannot point between the parts of an event, so they share a page.
  if (converted->empty() || !page.Takes(bytes)) return absl::OkStatus();
  for (const ConvertedEvent& one : *converted) DAYBOOK_RETURN_IF_ERROR(Send(event, one.part, one.type, one.data, page));
  return absl::OkStatus();
}

absl::Status PageReader::Present(const store::EventView& event, Page& page) const {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<PresentedEvent> presented, catalog_.presenter()(event));
  if (!presented || !(page.erases || filter_.MatchesPresented(*presented))) return absl::OkStatus();
  std::size_t bytes = BytesOf(event, "", presented->data);
  for (const auto& [name, value] : presented->attributes) bytes += 2 * (name.size() + value.size());
  if (!page.Takes(bytes)) return absl::OkStatus();
  return Send(event, 0, presented->Attribute("type"), presented->data, page, &*presented);
}

absl::Status PageReader::Send(const store::EventView& event, std::uint32_t part, std::string_view type,
                              std::string_view data, Page& page, const PresentedEvent* presented) const {
  DAYBOOK_RETURN_IF_ERROR(codec::DecodeEnvelopeInto(event.envelope, page.metadata));
  if (presented == nullptr && !filter_.MatchesTime(page.metadata.source_time.value_or(page.metadata.recorded_at))) {
    return absl::OkStatus();
  }
  if (part > 0) page.metadata.event_id = codec::internal::PartIdOf(page.metadata.event_id, part);
  page.metadata.event_index = event.index;
  page.metadata.event_count = event.count;
  if (type != event.type) page.metadata.schema = 1;
  ++page.events;
  return page.sink(
      {event, PartitionId(static_cast<std::uint32_t>(partition_)), page.metadata, type, data, page.erases, presented});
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
