#include "daybook/tool/event_follower.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstdint>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/http/query.h"
#include "daybook/tool/admin_client.h"

namespace daybook::tool {

namespace json = boost::json;

namespace {

constexpr absl::Duration kBetweenQuestions = absl::Milliseconds(300);

// The event with the texts that it refers to.
struct ReadEvent {
  PartitionId partition;
  std::string stream;
  std::string type;
  std::string data;
  Revision revision;
  Position position;
  EventMetadata metadata;

  store::EventView view() const {
    store::EventView event;
    event.stream = stream;
    event.revision = revision;
    event.position = position;
    event.type = type;
    event.data = data;
    return event;
  }
};

std::string TextOf(const json::value& text) { return std::string(text.as_string()); }

absl::StatusOr<std::string> BytesOf(const json::value& base64) {
  std::string bytes;
  if (absl::Base64Unescape(TextOf(base64), &bytes)) return bytes;
  return absl::DataLossError("the service gave an event that cannot be read");
}

absl::StatusOr<ReadEvent> EventOf(const json::value& given, PartitionId partition) {
  ReadEvent event;
  event.partition = partition;
  event.stream = TextOf(given.at("stream"));
  event.type = TextOf(given.at("type"));
  event.revision = Revision(given.at("revision").to_number<std::uint64_t>());
  event.position = Position(given.at("position").to_number<std::uint64_t>());
  DAYBOOK_ASSIGN_OR_RETURN(event.data, BytesOf(given.at("data")));
  DAYBOOK_ASSIGN_OR_RETURN(const std::string envelope, BytesOf(given.at("envelope")));
  DAYBOOK_RETURN_IF_ERROR(codec::DecodeEnvelopeInto(envelope, event.metadata));
  return event;
}

absl::Status ReadNext(const std::string& address, FollowedLog& log, std::vector<ReadEvent>& events) {
  const std::string target = absl::StrCat("/events?log=", http::PercentEncode(log.folder), "&from=", log.next.value());
  DAYBOOK_ASSIGN_OR_RETURN(const json::value answer, AskAdminForJson(address, http::Method::kGet, target));
  for (const json::value& given : answer.at("events").as_array()) {
    DAYBOOK_ASSIGN_OR_RETURN(events.emplace_back(), EventOf(given, log.partition));
    log.next = events.back().position.Next();
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status FollowEvents(const std::string& address, std::vector<FollowedLog> logs, const EventSelection& selection,
                          const std::function<bool(const SelectedEvent&)>& show) {
  while (true) {
    std::vector<ReadEvent> events;
    for (FollowedLog& log : logs) DAYBOOK_RETURN_IF_ERROR(ReadNext(address, log, events));
    std::stable_sort(events.begin(), events.end(), [](const ReadEvent& a, const ReadEvent& b) {
      return a.metadata.recorded_at < b.metadata.recorded_at;
    });
    for (const ReadEvent& event : events) {
      const store::EventView view = event.view();
      const SelectedEvent selected = {event.partition, view, event.metadata};
      if (IsSelected(selection, selected) && !show(selected)) return absl::OkStatus();
    }
    if (events.empty()) daybook::internal::Sleep(kBetweenQuestions);
  }
}

}  // namespace daybook::tool
