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
#include "daybook/app/answers.h"
#include "daybook/app/json_text.h"
#include "daybook/app/message_json.h"
#include "daybook/base/clock.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/bus/event_record.h"
#include "daybook/cloudevents/binary_mode.h"
#include "daybook/http/query.h"
#include "daybook/v1/subscriptions.pb.h"

namespace daybook::subscriptions::internal {
namespace {

constexpr std::string_view kEventStream = "text/event-stream";
constexpr int kWaitSecondsMax = 60;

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
  } else if (name == "after") {
    poll.follow.set_after(value);
  } else if (name == "slice") {
    poll.follow.set_slice(value);
  } else if (name == "name") {
    poll.follow.set_name(value);
  } else if (name != "wait") {
    return BadParameter(name, "it is unknown. Use after, type, subject, slice, name or wait.");
  } else if (int seconds = 0; absl::SimpleAtoi(value, &seconds) && seconds >= 0 && seconds <= kWaitSecondsMax) {
    poll.wait = absl::Seconds(seconds);
  } else {
    return BadParameter(name, absl::StrCat("expected 0 to ", kWaitSecondsMax, " seconds."));
  }
  return absl::OkStatus();
}

absl::StatusOr<PollRequest> ParsePoll(const http::Request& request) {
  const absl::StatusOr<http::Query> query = http::Query::Parse(request.raw_query(), http::QuerySyntax::kStrict);
  if (!query.ok()) return WithReason(query.status(), "BAD_PARAMETER");
  for (const std::string_view name : {"after", "slice", "name", "wait"}) {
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

// EventSource gives up after any status but 200, so it gets a temporary error as an event.
http::Response RefuseSubscriber(const absl::Status& why, const http::Request& request) {
  const bool is_temporary = absl::IsUnavailable(why) || absl::IsResourceExhausted(why);
  http::Response problem = app::RefuseWithProblem(why, request);
  if (!is_temporary || !WantsEventStream(request)) return problem;
  const absl::Duration retry = std::max(RetryAfterOf(why).value_or(absl::ZeroDuration()), absl::Seconds(1));
  return {http::StatusCode::kOk, kEventStream,
          absl::StrCat(StreamPreamble(request, retry),
                       "event: unavailable\ndata: ", absl::StripAsciiWhitespace(problem.body()), "\n\n")};
}

// One request, which waits until there is a page to send.
class PollCall final : public Subscriber {
 public:
  PollCall(PageReader reader, const PollRequest& poll, http::Request request, http::Responder responder)
      : Subscriber(std::move(reader)),
        request_(std::move(request)),
        responder_(std::move(responder)),
        is_stream_(WantsEventStream(request_)),
        starts_at_end_(!this->reader().cursor().is_known()),
        is_first_(starts_at_end_ || poll.follow.after().empty()),
        deadline_(MonotonicNow() + (starts_at_end_ ? std::max(poll.wait, absl::Seconds(2)) : poll.wait)) {}

  std::optional<Wait> Run(const absl::Status& stopping) override {
    const absl::StatusOr<std::optional<Wait>> wait = stopping.ok() ? SendPage() : stopping;
    if (wait.ok()) return *wait;
    Refuse(wait.status());
    return std::nullopt;
  }

  void Refuse(const absl::Status& why) {
    app::SendAnswer(responder_, request_.path(), RefuseSubscriber(why, request_));
  }

 private:
  absl::StatusOr<std::optional<Wait>> SendPage() {
    std::string events;
    const auto add = [&](const PublishedEvent& event) -> absl::Status {
      events += is_stream_ ? "data: " : events.empty() ? "" : ",";
      DAYBOOK_RETURN_IF_ERROR(AppendCloudEvent(event, events));
      if (is_stream_) events += "\n\n";
      return absl::OkStatus();
    };
    // The next request needs a cursor, so the page cannot end inside a command.
    DAYBOOK_ASSIGN_OR_RETURN(const PageReader::End end, reader().Read(PageReader::Commands::kWhole, add));
    // A client that starts at the end gets its cursor immediately. It would miss events if it had to ask again.
    const bool has_news = !events.empty() || (starts_at_end_ && reader().cursor().is_known());
    if (!has_news && MonotonicNow() < deadline_) return WaitAfter(end, deadline_);
    DAYBOOK_ASSIGN_OR_RETURN(const std::string cursor, reader().FormatCursor());
    app::SendAnswer(responder_, request_.path(), ResponseOf(events, cursor, end));
    return std::nullopt;
  }

  http::Response ResponseOf(const std::string& events, const std::string& cursor, PageReader::End end) {
    std::string members = absl::StrCat(R"("cursor":")", cursor, R"(","caught_up":)",
                                       end == PageReader::End::kCaughtUp ? "true" : "false");
    if (is_first_) {
      const auto quote = [](std::string* out, const std::string& type) { app::AppendJsonString(type, *out); };
      absl::StrAppend(&members, R"(,"types":[)", absl::StrJoin(reader().catalog().types(), ",", quote), "]");
    }
    if (!is_stream_)
      return {http::StatusCode::kOk, http::kJson, absl::StrCat(R"({"events":[)", events, "],", members, "}\n")};
    return {http::StatusCode::kOk, kEventStream,
            absl::StrCat(StreamPreamble(request_, absl::Milliseconds(1)), events, "event: cursor\nid: ", cursor,
                         "\ndata: {", members, "}\n\n")};
  }

  const http::Request request_;
  http::Responder responder_;
  const bool is_stream_;
  const bool starts_at_end_;
  const bool is_first_;
  const absl::Duration deadline_;
};

void ServePoll(const Entrance& entrance, const app::Caller& caller, http::Request request, http::Responder responder) {
  const absl::StatusOr<PollRequest> poll = ParsePoll(request);
  absl::StatusOr<PageReader> reader = poll.ok() ? entrance.NewReader(caller, poll->follow) : poll.status();
  if (!reader.ok()) return app::SendAnswer(responder, request.path(), RefuseSubscriber(reader.status(), request));
  const auto call = std::make_shared<PollCall>(*std::move(reader), *poll, std::move(request), std::move(responder));
  const absl::Status added = (*entrance.hub)->scheduler().Add(call);
  if (!added.ok()) call->Refuse(added);
}

}  // namespace

void AddEventsRoute(const Entrance& entrance, http::Router& router) {
  const auto serve = [entrance](const app::Caller& caller, http::Request request, http::Responder responder) {
    ServePoll(entrance, caller, std::move(request), std::move(responder));
  };
  router.Add(http::Method::kGet, "/events", app::Admitting(entrance.admission, "events", serve, RefuseSubscriber));
}

}  // namespace daybook::subscriptions::internal
