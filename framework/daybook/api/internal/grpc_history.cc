#include "daybook/api/internal/grpc_history.h"

#include <google/protobuf/util/time_util.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "daybook/api/internal/event_history.h"
#include "daybook/base/reason.h"
#include "daybook/v1/history.pb.h"

namespace daybook::app::internal {

namespace {

std::string SerializeHistory(const HistoryPage& page) {
  v1::HistoryPage response;
  for (const HistoryItem& item : page.items) {
    v1::HistoryItem& out = *response.add_items();
    out.set_revision(item.revision.value());
    *out.mutable_time() = google::protobuf::util::TimeUtil::MicrosecondsToTimestamp(item.time.micros());
    *out.mutable_recorded_time() =
        google::protobuf::util::TimeUtil::MicrosecondsToTimestamp(item.recorded_time.micros());
    out.set_caller(item.caller);
    out.mutable_event()->PackFrom(*item.event);
  }
  response.set_next_cursor(page.next_cursor);
  return response.SerializeAsString();
}

void ServeHistoryCall(const std::shared_ptr<const Api>& api, const std::string& bytes, rpc::BytesCall call) {
  const absl::StatusOr<Caller> caller = api->admission->Admit(
      "grpc", [&](std::string_view header) { return call.call().MetadataAll(header); }, call.call().peer());
  if (!caller.ok()) return call.Refuse(caller.status(), api->service);
  v1::HistoryRequest request;
  if (!request.ParseFromString(bytes)) {
    return call.Refuse(
        WithReason(absl::InvalidArgumentError("the request is not a daybook.v1.HistoryRequest"), "MALFORMED_BODY"),
        api->service);
  }
  const auto route = std::ranges::find_if(
      api->histories, [&](const HistoryRoute& one) { return one.part->category == request.category(); });
  if (route == api->histories.end()) {
    return call.Refuse(BadParameter("category", "this service serves no history of such an aggregate."), api->service);
  }
  PageRequest page;
  page.prefix.text = request.id();
  page.cursor = request.cursor();
  if (request.limit() != 0) page.limit = request.limit();
  const std::vector<std::string_view> tokens = call.call().MetadataAll("consistency-token");
  ReadHistory(api, *route, *caller, std::move(page), tokens,
              [api, call = std::move(call)](const absl::StatusOr<HistoryPage>& read) mutable {
                if (!read.ok()) return call.Refuse(read.status(), api->service);
                call.Respond(SerializeHistory(*read));
              });
}

}  // namespace

std::unique_ptr<rpc::NamedMethods> MakeHistoryService(const std::shared_ptr<const Api>& api) {
  const auto handle = [api](const std::string& bytes, rpc::BytesCall call) {
    ServeHistoryCall(api, bytes, std::move(call));
  };
  return std::make_unique<rpc::NamedMethods>("daybook.v1.Histories",
                                             std::vector<rpc::NamedMethods::Method>{{"Read", handle}});
}

}  // namespace daybook::app::internal
