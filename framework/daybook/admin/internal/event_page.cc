#include "daybook/admin/internal/event_page.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/app/internal/json/status_json.h"
#include "daybook/app/local_only.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/console/internal/page.h"
#include "daybook/http/query.h"
#include "daybook/store/event_store.h"

namespace daybook::app {

namespace {

constexpr std::size_t kEventsMax = 1000;
constexpr std::size_t kBytesMax = 4 * 1024 * 1024;

absl::StatusOr<std::string> NextEvents(store::EventStore& log, Position from) {
  boost::json::array listed;
  std::size_t bytes = 0;
  const std::unique_ptr<store::EventCursor> events = log.ReadAll(from);
  while (listed.size() < kEventsMax && bytes < kBytesMax) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, events->Next());
    if (!more) break;
    const store::EventView& event = events->event();
    const std::string envelope = absl::Base64Escape(ToAbsl(event.envelope));
    const std::string data = absl::Base64Escape(ToAbsl(event.data));
    bytes += envelope.size() + data.size();
    listed.push_back(boost::json::object{{"position", event.position.value()},
                                         {"stream", ReplaceInvalidUtf8(event.stream)},
                                         {"revision", event.revision.value()},
                                         {"type", ReplaceInvalidUtf8(event.type)},
                                         {"envelope", envelope},
                                         {"data", data}});
  }
  return boost::json::serialize(boost::json::object{{"events", std::move(listed)}}) + "\n";
}

absl::StatusOr<http::Response> EventPage(const std::vector<store::OpenStore>& stores, const http::Request& request) {
  DAYBOOK_ASSIGN_OR_RETURN(const http::Query query, http::Query::Parse(request.raw_query()));
  const std::string_view folder = query.Last("log").value_or("");
  std::uint64_t from = 0;
  if (!absl::SimpleAtoi(ToAbsl(query.Last("from").value_or("")), &from) || from == 0) {
    return absl::InvalidArgumentError("Give a log and a position, as in ?log=events/0&from=1.");
  }
  const auto store = std::find_if(stores.begin(), stores.end(), [&](const store::OpenStore& one) {
    return one.events != nullptr && one.folder == folder;
  });
  if (store == stores.end()) return absl::NotFoundError(absl::StrCat("There is no log \"", ToAbsl(folder), "\"."));
  absl::StatusOr<std::string> body = NextEvents(*store->events, Position(from));
  if (!body.ok()) return ForOperators(body.status());
  return http::Response(http::StatusCode::kOk, http::kJson, *std::move(body));
}

}  // namespace

void AddEventPage(const std::vector<store::OpenStore>& stores, http::Router& router) {
  console::internal::AddUnlessTaken(
      router, http::Method::kGet, "/events",
      LocalOnly(http::Answering([stores](const http::Request& request) { return EventPage(stores, request); })));
}

}  // namespace daybook::app
