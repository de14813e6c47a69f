#include "daybook/subscriptions/internal/http_events.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "daybook/app/answers.h"
#include "daybook/app/internal/json/json_text.h"
#include "daybook/app/message_json.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/budget.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/event_record.h"
#include "daybook/cloudevents/internal/binary_mode.h"
#include "daybook/http/internal/response_stream.h"
#include "daybook/http/query.h"
#include "daybook/subscriptions/internal/page_pace.h"
#include "daybook/v1/subscriptions.pb.h"

namespace daybook::subscriptions::internal {
namespace {

constexpr std::string_view kEventStream = "text/event-stream";
constexpr int kWaitSecondsMax = 60;
constexpr absl::Duration kReconnectDelay = absl::Seconds(1);
// A client that polls with wait=0 until it has caught up would otherwise spin.
constexpr absl::Duration kUnconfirmedWaitMin = absl::Seconds(1);

constexpr char kEventsPathItem[] = R"({"/events": {"get": {
  "operationId": "getEvents",
  "description": "Follows the events. The caller needs the right to read all clients.",
  @ROLES
  "parameters": [
    {"name": "after", "in": "query", "schema": {"type": "string"}, "description": "The cursor of the last page."},
    {"name": "slice", "in": "query", "schema": {"type": "string"}, "description": "A share, such as 2/8."},
    {"name": "name", "in": "query", "schema": {"type": "string"}, "description": "The subscriber's name in metrics."},
    {"name": "wait", "in": "query", "schema": {"type": "integer", "minimum": 0, "maximum": @WAIT},
     "description": "The seconds to wait for events."},
    {"name": "Last-Event-ID", "in": "header", "schema": {"type": "string"}, "description": "It overrides after."},
    {"name": "type", @FILTER},
    {"name": "subject", @FILTER},
    {"name": "source", @FILTER},
    {"name": "since", "in": "query", "schema": {"type": "string"}, "description": "The earliest event time."}],
  "responses": {
    "200": {
      "description": "A page of CloudEvents, or server-sent events if Accept asks for them.",
      "content": {
        "application/json": {"schema": {
          "type": "object",
          "required": ["events", "cursor", "caught_up"],
          "properties": {
            "events": {"type": "array", "items": {
              "type": "object",
              "required": ["specversion", "id", "source", "type"],
              "properties": {
                "specversion": {"type": "string"}, "id": {"type": "string"}, "source": {"type": "string"},
                "type": {"type": "string"}, "subject": {"type": "string"}, "time": {"type": "string"}, "data": {}}}},
            "cursor": {"type": "string"},
            "caught_up": {"type": "boolean"},
            "types": {"type": "array", "items": {"type": "string"}, "description": "On the first page only."}}}},
        "text/event-stream": {"schema": {"type": "string"}}}},
    "default": {
      "description": "An error.",
      "content": {"application/problem+json": {"schema": {"$ref": "#/components/schemas/Problem"}}}}}}}})";
constexpr char kEventsFilter[] = R"("in": "query", "schema": {"type": "array", "items": {"type": "string"}},
  "description": "Only events with one of these values. A trailing * matches any suffix.")";

std::string JsonArrayOf(const auto& texts) {
  const auto quote = [](std::string* out, const std::string& text) { app::AppendJsonString(text, *out); };
  return absl::StrCat("[", absl::StrJoin(texts, ",", quote), "]");
}

struct PollRequest {
  v1::FollowRequest follow;
  absl::Duration wait = absl::Seconds(20);
};

bool WantsEventStream(const http::Request& request) {
  const std::vector<std::string_view> accepted = request.HeaderAll("Accept");
  return std::any_of(accepted.begin(), accepted.end(), [](std::string_view value) {
    return absl::StrContains(absl::AsciiStrToLower(ToAbsl(value)), ToAbsl(kEventStream));
  });
}

absl::Status SetParameter(const std::string& name, const std::string& value, PollRequest& poll) {
  if (name == "type") {
    poll.follow.add_types(value);
  } else if (name == "subject") {
    poll.follow.add_subjects(value);
  } else if (name == "source") {
    poll.follow.add_sources(value);
  } else if (name == "since") {
    if (value.empty()) return BadParameter(name, "it is empty.");
    poll.follow.set_since(value);
  } else if (name == "after") {
    poll.follow.set_after(value);
  } else if (name == "slice") {
    poll.follow.set_slice(value);
  } else if (name == "name") {
    poll.follow.set_name(value);
  } else if (name != "wait") {
    return BadParameter(name, "it is unknown. Use after, type, subject, source, since, slice, name or wait.");
  } else if (int seconds = 0; absl::SimpleAtoi(value, &seconds) && seconds >= 0 && seconds <= kWaitSecondsMax) {
    poll.wait = absl::Seconds(seconds);
  } else {
    return BadParameter(name, absl::StrCat("expected 0 to ", kWaitSecondsMax, " seconds."));
  }
  return absl::OkStatus();
}

absl::StatusOr<PollRequest> ParsePoll(const http::Request& request) {
  const absl::StatusOr<http::Query> query = http::Query::Parse(request.raw_query());
  if (!query.ok()) return WithReason(query.status(), "BAD_PARAMETER");
  for (const std::string_view name : {"after", "since", "slice", "name", "wait"}) {
    if (query->All(name).size() > 1) return BadParameter(name, "it may be given only once.");
  }
  PollRequest poll;
  for (const auto& [name, value] : query->items()) DAYBOOK_RETURN_IF_ERROR(SetParameter(name, value, poll));
  // EventSource reconnects to its original URL, so the header is newer than the parameter.
  const std::string_view last = request.Header("Last-Event-ID").value_or("");
  if (!last.empty()) poll.follow.set_after(std::string(last));
  return poll;
}

// Appends a CloudEvent in the JSON format. Its attributes are those of the event's record on a topic.
absl::Status AppendCloudEvent(const PublishedEvent& event, std::string& out) {
  if (event.presented != nullptr) {
    event.presented->AppendJson(out);
    return absl::OkStatus();
  }
  const std::optional<std::string> data = app::JsonOfMessage(event.type, event.data);
  if (!data) return absl::DataLossError(absl::StrCat("position ", event.stored.position.value(), " does not parse"));
  const std::string_view stream = event.stored.stream;
  cloudevents::Context context;
  context.type = event.type;
  context.source = cloudevents::SourceOf(stream.substr(0, stream.find('/')), event.partition);
  context.subject = stream;
  context.sequence = event.stored.position;
  context.revision = event.stored.revision;
  context.metadata = event.metadata;
  if (event.erases) context.extensions.emplace_back(bus::kErasesAttribute, "true");
  cloudevents::HeaderList headers;
  if (const absl::Status encoded = cloudevents::EncodeBinary(context, headers); !encoded.ok()) {
    return absl::DataLossError(absl::StrCat("position ", event.stored.position.value(), ": ", encoded.message()));
  }
  out += '{';
  for (const cloudevents::Header& header : headers.view()) {
    if (!header.name.starts_with("ce_")) continue;
    absl::StrAppend(&out, "\"", ToAbsl(header.name.substr(3)), "\":");
    app::AppendJsonString(header.value.value_or(""), out);
    out += ',';
  }
  absl::StrAppend(&out, R"("datacontenttype":"application/json","data":)", *data, "}");
  return absl::OkStatus();
}

// Begins an event stream. It repeats the client's cursor, because some clients forget it at each connection.
std::string StreamPreamble(const http::Request& request, absl::Duration retry) {
  const std::string_view last = request.Header("Last-Event-ID").value_or("");
  std::string preamble = absl::StrCat("retry: ", absl::ToInt64Milliseconds(retry), "\n");
  if (!last.empty()) absl::StrAppend(&preamble, "id: ", ToAbsl(last), "\n");
  return preamble + "\n";
}

bool IsTemporary(const absl::Status& why) { return absl::IsUnavailable(why) || absl::IsResourceExhausted(why); }

std::string ErrorEvent(const absl::Status& why, const http::Request& request) {
  return absl::StrCat("event: ", IsTemporary(why) ? "unavailable" : "failed",
                      "\ndata: ", absl::StripAsciiWhitespace(app::RefuseWithProblem(why, request).body()), "\n\n");
}

// EventSource gives up after any status but 200, so it gets a temporary error as an event.
http::Response RefuseSubscriber(const absl::Status& why, const http::Request& request) {
  if (!IsTemporary(why) || !WantsEventStream(request)) return app::RefuseWithProblem(why, request);
  const absl::Duration retry = std::max(RetryAfterOf(why).value_or(absl::ZeroDuration()), kReconnectDelay);
  return {http::StatusCode::kOk, kEventStream, StreamPreamble(request, retry) + ErrorEvent(why, request)};
}

// Reads a subscriber's pages as JSON or as server-sent events.
class PageFormatter {
 public:
  PageFormatter(PageReader& reader, const PollRequest& poll, const http::Request& request)
      : reader_(reader),
        is_event_stream_(WantsEventStream(request)),
        lists_types_(!reader.cursor().is_known() || poll.follow.after().empty()) {}

  bool is_event_stream() const { return is_event_stream_; }

  absl::StatusOr<PageReader::End> Read(std::string& events) {
    // A client resumes with a cursor, so the page cannot end inside a command.
    return reader_.Read(PageReader::Commands::kWhole, [&](const PublishedEvent& event) -> absl::Status {
      events += is_event_stream_ ? "data: " : events.empty() ? "" : ",";
      DAYBOOK_RETURN_IF_ERROR(AppendCloudEvent(event, events));
      if (is_event_stream_) events += "\n\n";
      return absl::OkStatus();
    });
  }

  // Returns the events of the last Read with their cursor.
  absl::StatusOr<std::string> Format(const std::string& events, PageReader::End end) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::string cursor, reader_.FormatCursor());
    std::string members = absl::StrCat(R"("cursor":")", cursor, R"(","caught_up":)",
                                       end == PageReader::End::kCaughtUp ? "true" : "false");
    if (std::exchange(lists_types_, false)) {
      absl::StrAppend(&members, R"(,"types":)", JsonArrayOf(reader_.catalog().types()));
    }
    if (!is_event_stream_) return absl::StrCat(R"({"events":[)", events, "],", members, "}\n");
    return absl::StrCat(events, "event: cursor\nid: ", cursor, "\ndata: {", members, "}\n\n");
  }

 private:
  PageReader& reader_;
  const bool is_event_stream_;
  bool lists_types_;
};

class HttpSubscriber : public Subscriber {
 public:
  using Subscriber::Subscriber;
  daybook::internal::Lease& connection() { return connection_; }

 private:
  daybook::internal::Lease connection_{daybook::internal::Budget::OfProcess().http_subscriptions()};
};

// One request, which waits until there is a page to send.
class PollCall final : public HttpSubscriber {
 public:
  PollCall(PageReader reader, const PollRequest& poll, http::Request request, http::Responder responder)
      : HttpSubscriber(std::move(reader)),
        request_(std::move(request)),
        responder_(std::move(responder)),
        pages_(this->reader(), poll, request_),
        starts_at_end_(!this->reader().cursor().is_known()),
        deadline_(began_at_ + (starts_at_end_ ? std::max(poll.wait, absl::Seconds(2)) : poll.wait)) {}

  std::optional<Wait> Run(const absl::Status& stopping) override {
    const absl::StatusOr<std::optional<Wait>> wait = stopping.ok() ? SendPage() : stopping;
    if (wait.ok()) return *wait;
    app::SendAnswer(responder_, request_.path(), RefuseSubscriber(wait.status(), request_));
    return std::nullopt;
  }

 private:
  absl::StatusOr<std::optional<Wait>> SendPage() {
    std::string events;
    DAYBOOK_ASSIGN_OR_RETURN(const PageReader::End end, pages_.Read(events));
    // A client that starts at the end gets its cursor immediately. It would miss events if it had to ask again.
    const bool has_news = !events.empty() || (starts_at_end_ && reader().cursor().is_known());
    const absl::Duration deadline =
        end == PageReader::End::kUnconfirmed ? std::max(deadline_, began_at_ + kUnconfirmedWaitMin) : deadline_;
    if (!has_news && MonotonicNow() < deadline) return WaitAfter(end, deadline);
    DAYBOOK_ASSIGN_OR_RETURN(std::string page, pages_.Format(events, end));
    if (pages_.is_event_stream()) page.insert(0, StreamPreamble(request_, kReconnectDelay));
    const std::string_view type = pages_.is_event_stream() ? kEventStream : http::kJson;
    app::SendAnswer(responder_, request_.path(), http::Response(http::StatusCode::kOk, type, std::move(page)));
    return std::nullopt;
  }

  const http::Request request_;
  http::Responder responder_;
  PageFormatter pages_;
  const bool starts_at_end_;
  const absl::Duration began_at_ = MonotonicNow();
  const absl::Duration deadline_;
};

// One open response of server-sent events. It reads a page only after the previous one was written, which is the flow
// control. The response begins with the first page, so that an error in that page gets its HTTP status.
class EventStreamCall final : public HttpSubscriber {
 public:
  EventStreamCall(PageReader reader, const PollRequest& poll, http::Request request, http::Responder responder,
                  Scheduler& scheduler)
      : HttpSubscriber(std::move(reader)),
        request_(std::move(request)),
        responder_(std::move(responder)),
        scheduler_(scheduler),
        pages_(this->reader(), poll, request_) {}

  std::optional<Wait> Run(const absl::Status& stopping) override {
    const absl::StatusOr<Wait> wait = stopping.ok() ? SendPage() : stopping;
    if (wait.ok() && state() != State::kClosed) return *wait;
    if (!stream_) {
      app::SendAnswer(responder_, request_.path(), RefuseSubscriber(wait.status(), request_));
    } else if (!wait.ok()) {
      stream_->Write(ErrorEvent(wait.status(), request_));
    }
    stream_.reset();  // the destructor runs under the scheduler's lock, which the stream's callback takes
    return std::nullopt;
  }

 private:
  using State = http::ResponseStream::State;

  State state() const { return stream_ ? stream_->state() : State::kReady; }

  absl::StatusOr<Wait> SendPage() {
    if (state() != State::kReady) return Wait();
    std::string events;
    DAYBOOK_ASSIGN_OR_RETURN(const PageReader::End end, pages_.Read(events));
    if (events.empty() && !pace_.IsEmptyPageDue(reader(), end)) return WaitAfter(end, pace_.heartbeat_at());
    DAYBOOK_ASSIGN_OR_RETURN(std::string page, pages_.Format(events, end));
    if (!stream_) Open();
    stream_->Write(std::move(page));
    pace_.NoteSent(end);
    return Wait();
  }

  void Open() {
    http::Response head(http::StatusCode::kOk, kEventStream, StreamPreamble(request_, kReconnectDelay));
    app::ForbidCaching(head);
    head.AddHeader("X-Accel-Buffering", "no");  // nginx would hold events back until its buffer is full
    stream_ = std::make_unique<http::ResponseStream>(request_, std::move(responder_), std::move(head),
                                                     [this] { scheduler_.Wake(*this); });
  }

  const http::Request request_;
  http::Responder responder_;  // until the stream is open
  Scheduler& scheduler_;
  PageFormatter pages_;
  PagePace pace_;
  std::unique_ptr<http::ResponseStream> stream_;
};

void ServePoll(const Entrance& entrance, const app::Caller& caller, http::Request request, http::Responder responder) {
  const absl::StatusOr<PollRequest> poll = ParsePoll(request);
  absl::StatusOr<PageReader> reader = poll.ok() ? entrance.NewReader(caller, poll->follow) : poll.status();
  if (!reader.ok()) return app::SendAnswer(responder, request.path(), RefuseSubscriber(reader.status(), request));
  Scheduler& scheduler = (*entrance.hub)->scheduler();
  std::shared_ptr<HttpSubscriber> call;
  const bool stays_open = poll->wait > absl::ZeroDuration();
  if (WantsEventStream(request) && stays_open && http::ResponseStream::IsPossible(request)) {
    call = std::make_shared<EventStreamCall>(*std::move(reader), *poll, std::move(request), std::move(responder),
                                             scheduler);
  } else {
    call = std::make_shared<PollCall>(*std::move(reader), *poll, std::move(request), std::move(responder));
  }
  absl::Status added = daybook::internal::TakeWaitingConnection(call->connection());
  if (added.ok()) added = scheduler.Add(call);
  if (!added.ok()) call->Run(added);
}

}  // namespace

void AddEventsRoute(const Entrance& entrance, http::Router& router) {
  const auto serve = [entrance](const app::Caller& caller, http::Request request, http::Responder responder) {
    ServePoll(entrance, caller, std::move(request), std::move(responder));
  };
  router.Add(http::Method::kGet, "/events", app::Admitting(entrance.admission, "events", serve, RefuseSubscriber));
}

std::string DescribeEventsRoute(const std::vector<std::string>& roles) {
  const std::string required = roles.empty() ? "" : absl::StrCat(R"("x-required-roles":)", JsonArrayOf(roles), ",");
  return absl::StrReplaceAll(
      kEventsPathItem, {{"@ROLES", required}, {"@FILTER", kEventsFilter}, {"@WAIT", absl::StrCat(kWaitSecondsMax)}});
}

}  // namespace daybook::subscriptions::internal
