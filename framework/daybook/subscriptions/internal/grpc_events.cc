#include "daybook/subscriptions/internal/grpc_events.h"

#include <grpcpp/grpcpp.h>

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/cloudevents/internal/binary_mode.h"
#include "daybook/grpc/internal/byte_service.h"
#include "daybook/grpc/internal/metadata.h"
#include "daybook/grpc/internal/status.h"
#include "daybook/subscriptions/internal/page_pace.h"
#include "daybook/v1/subscriptions.pb.h"

namespace daybook::subscriptions::internal {
namespace {

constexpr std::string_view kEventsService = "daybook.v1.Events";
constexpr std::string_view kErrorDomain = "daybook";
constexpr absl::Duration kLastWriteTimeout = absl::Milliseconds(500);  // at shutdown
constexpr std::size_t kResponseBytesMax = 64 << 20;                    // an upcaster may enlarge an event of 16 MiB
constexpr std::size_t kReusedPageBytesMax = 1 << 20;

void SetTime(Timestamp time, google::protobuf::Timestamp& out) {
  const std::int64_t micros = (time.micros() % 1'000'000 + 1'000'000) % 1'000'000;
  out.set_seconds((time.micros() - micros) / 1'000'000);
  out.set_nanos(static_cast<std::int32_t>(micros * 1000));
}

// As Uuid::ToString, but it reuses the string's memory.
void SetUuid(const Uuid& id, std::string& out) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  out.assign(36, '-');
  char* at = out.data();
  for (std::size_t i = 0; i < Uuid::kSize; ++i) {
    if (i == 4 || i == 6 || i == 8 || i == 10) ++at;
    *at++ = kDigits[id.bytes()[i] >> 4U];
    *at++ = kDigits[id.bytes()[i] & 15U];
  }
}

void SetPresented(const PresentedEvent& event, v1::Event& out) {
  out.mutable_id()->assign(event.Attribute("id"));
  out.mutable_source()->assign(event.Attribute("source"));
  out.mutable_subject()->assign(event.Attribute("subject"));
  SetTime(event.time, *out.mutable_time());
  if (event.Attribute("erases") == "true") out.set_erases(true);
  for (const auto& [name, value] : event.attributes) {
    v1::EventAttribute& attribute = *out.add_attributes();
    attribute.set_name(name);
    attribute.set_value(value);
  }
}

void SetEvent(const PublishedEvent& event, v1::Event& out) {
  const EventMetadata& metadata = event.metadata;
  const std::string_view stream = event.stored.stream;
  SetUuid(metadata.event_id, *out.mutable_id());
  out.set_source(cloudevents::SourceOf(stream.substr(0, stream.find('/')), event.partition));
  out.mutable_type()->assign(event.type);
  out.mutable_subject()->assign(stream);
  SetTime(metadata.source_time.value_or(metadata.recorded_at), *out.mutable_time());
  out.mutable_data()->assign(event.data);
  out.set_partition(event.partition.value());
  out.set_sequence(event.stored.position.value());
  out.set_revision(event.stored.revision.value());
  SetTime(metadata.recorded_at, *out.mutable_recorded_time());
  SetUuid(metadata.command_id.uuid(), *out.mutable_command_id());
  if (!metadata.correlation_id.empty()) out.set_correlation_id(metadata.correlation_id);
  if (!metadata.causation_id.empty()) out.set_causation_id(metadata.causation_id);
  if (!metadata.actor.empty()) out.set_actor(metadata.actor);
  if (!metadata.traceparent.empty()) out.set_traceparent(metadata.traceparent);
  if (!metadata.source_change.empty()) out.set_source_change(metadata.source_change);
  out.set_event_index(metadata.event_index);
  out.set_event_count(metadata.event_count);
  out.set_erases(event.erases);
  if (event.presented != nullptr) SetPresented(*event.presented, out);
}

// One call of Follow. It reads a page only after the previous one was written, which is the flow control.
class FollowCall final : public Subscriber, public rpc::internal::StreamObserver {
 public:
  static void Start(PageReader reader, Scheduler& scheduler, rpc::internal::ByteStream& stream) {
    const auto call = std::make_shared<FollowCall>(std::move(reader), scheduler, stream);
    stream.Observe(call);
    const absl::Status added = scheduler.Add(call);
    if (!added.ok()) call->End(added);
  }

  FollowCall(PageReader reader, Scheduler& scheduler, rpc::internal::ByteStream& stream)
      : Subscriber(std::move(reader)), scheduler_(scheduler), stream_(stream) {}

  std::optional<Wait> Run(const absl::Status& stopping) override {
    if (is_writing_) return stopping.ok() ? Wait() : AwaitLastWrite();
    if (is_cancelled_) return End(absl::CancelledError("The subscription was cancelled."));
    if (!stopping.ok()) return End(stopping);
    const absl::StatusOr<Wait> wait = SendPage();
    if (!wait.ok()) return End(wait.status());
    return *wait;
  }

 private:
  absl::StatusOr<Wait> SendPage() {
    thread_local v1::Page page;  // keeps its memory between pages, and costs idle subscribers nothing
    page.Clear();
    const auto add = [](const PublishedEvent& event) {
      SetEvent(event, *page.add_events());
      return absl::OkStatus();
    };
    DAYBOOK_ASSIGN_OR_RETURN(const PageReader::End end, reader().Read(PageReader::Commands::kMaySplit, add));
    if (page.events().empty() && !pace_.IsEmptyPageDue(reader(), end)) return WaitAfter(end, pace_.heartbeat_at());
    DAYBOOK_ASSIGN_OR_RETURN(*page.mutable_cursor(), reader().FormatCursor());
    page.set_caught_up(end == PageReader::End::kCaughtUp);
    if (pace_.is_first()) {
      page.set_schemas(reader().catalog().schemas());
      for (const std::string& type : reader().catalog().types()) page.add_types(type);
    }
    ::grpc::Slice bytes(page.ByteSizeLong());
    page.SerializeWithCachedSizesToArray(const_cast<std::uint8_t*>(bytes.begin()));
    if (bytes.size() > kReusedPageBytesMax) v1::Page().Swap(&page);
    pace_.NoteSent(end);
    is_writing_ = true;
    stream_.Write(::grpc::ByteBuffer(&bytes, 1));
    return Wait();
  }

  // A client that does not read would delay the shutdown.
  Wait AwaitLastWrite() {
    const absl::Duration now = MonotonicNow();
    if (!cancel_at_) cancel_at_ = now + kLastWriteTimeout;
    if (now < *cancel_at_) return {.until = *cancel_at_};
    stream_.context().TryCancel();
    return {};
  }

  std::nullopt_t End(const absl::Status& why) {
    stream_.Finish(rpc::ToGrpc(why, kErrorDomain));
    return std::nullopt;
  }

  void OnWriteDone(bool ok) override {
    if (!ok) is_cancelled_ = true;
    is_writing_ = false;
    scheduler_.Wake(*this);
  }
  void OnCancel() override {
    is_cancelled_ = true;
    scheduler_.Wake(*this);
  }

  Scheduler& scheduler_;
  rpc::internal::ByteStream& stream_;  // valid until Finish
  std::atomic<bool> is_writing_ = false;
  std::atomic<bool> is_cancelled_ = false;

  // Used only by Run.
  PagePace pace_;
  std::optional<absl::Duration> cancel_at_;
};

}  // namespace

class GrpcEvents::Service final : public rpc::internal::ByteService {
 public:
  explicit Service(Entrance entrance) : entrance_(std::move(entrance)) {
    Add(absl::StrCat("/", ToAbsl(kEventsService), "/Follow"),
        {.stream = [this](const std::string& request, rpc::internal::ByteStream& stream) { Follow(request, stream); }});
  }

 private:
  void Follow(const std::string& request, rpc::internal::ByteStream& stream) const {
    absl::StatusOr<PageReader> reader = Admit(stream.context(), request);
    if (!reader.ok()) return stream.Finish(rpc::ToGrpc(reader.status(), kErrorDomain));
    FollowCall::Start(*std::move(reader), (*entrance_.hub)->scheduler(), stream);
  }

  absl::StatusOr<PageReader> Admit(const ::grpc::ServerContextBase& context, const std::string& bytes) const {
    const auto values = [&](std::string_view header) { return rpc::internal::MetadataValues(context, header); };
    DAYBOOK_ASSIGN_OR_RETURN(const app::Caller caller, entrance_.admission->Admit("grpc", values, context.peer()));
    v1::FollowRequest request;
    if (!request.ParseFromString(bytes)) {
      return WithReason(absl::InvalidArgumentError("The request is not a daybook.v1.FollowRequest."), "MALFORMED_BODY");
    }
    return entrance_.NewReader(caller, request);
  }

  const Entrance entrance_;
};

GrpcEvents::GrpcEvents(Entrance entrance) : service_(std::make_unique<Service>(std::move(entrance))) {}
GrpcEvents::~GrpcEvents() = default;

rpc::ServiceEntry GrpcEvents::entry() const { return {std::string(kEventsService), service_.get(), kResponseBytesMax}; }

}  // namespace daybook::subscriptions::internal
