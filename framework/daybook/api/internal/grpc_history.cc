#include "daybook/api/internal/grpc_history.h"

#include <algorithm>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/event_history.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/v1/history.pb.h"

namespace daybook::app::internal {

namespace {

std::string SerializeHistory(const HistoryPage& page) {
  v1::HistoryPage response;
  for (const HistoryItem& item : page.items) {
    v1::HistoryItem& out = *response.add_items();
    out.set_revision(item.revision.value());
    *out.mutable_time() = item.time.ToProto();
    *out.mutable_recorded_time() = item.recorded_time.ToProto();
    out.set_caller(item.caller);
    out.mutable_event()->PackFrom(*item.event);
  }
  response.set_next_cursor(page.next_cursor);
  return response.SerializeAsString();
}

std::string SerializePastState(const PastState& past) {
  v1::HistoricalState response;
  response.set_revision(past.revision.value());
  *response.mutable_time() = past.metadata.source_time.value_or(past.metadata.recorded_at).ToProto();
  *response.mutable_recorded_time() = past.metadata.recorded_at.ToProto();
  response.mutable_state()->PackFrom(*past.state);
  return response.SerializeAsString();
}

struct AdmittedHistoryCall {
  Caller caller;
  const HistoryRoute* route;
};

// Identifies the caller, parses `request`, and finds the route of this kind for its category.
template <class Request>
absl::StatusOr<AdmittedHistoryCall> AdmitHistoryCall(const Api& api, HistoryPart::Kind kind, rpc::BytesCall& call,
                                                     const std::string& bytes, Request& request) {
  const auto values_of = [&](std::string_view header) { return call.call().MetadataAll(header); };
  DAYBOOK_ASSIGN_OR_RETURN(Caller caller, api.admission->Admit("grpc", values_of, call.call().peer()));
  if (!request.ParseFromString(bytes)) {
    return WithReason(absl::InvalidArgumentError(absl::StrCat("the request is not a ", request.GetTypeName())),
                      "MALFORMED_BODY");
  }
  const auto route = std::ranges::find_if(api.histories, [&](const HistoryRoute& one) {
    return one.part->kind == kind && one.part->category == request.category();
  });
  if (route != api.histories.end()) return AdmittedHistoryCall{std::move(caller), &*route};
  return BadParameter("category", kind == HistoryPart::Kind::kEvents
                                      ? "this service serves no history of such an aggregate."
                                      : "this service serves no earlier states of such an aggregate.");
}

void ServeHistoryCall(const std::shared_ptr<const Api>& api, const std::string& bytes, rpc::BytesCall call) {
  v1::HistoryRequest request;
  const auto admitted = AdmitHistoryCall(*api, HistoryPart::Kind::kEvents, call, bytes, request);
  if (!admitted.ok()) return call.Refuse(admitted.status(), api->error_domain);
  PageRequest page;
  page.prefix.text = request.id();
  page.cursor = request.cursor();
  if (request.limit() != 0) page.limit = request.limit();
  const std::vector<std::string_view> tokens = call.call().MetadataAll("consistency-token");
  ReadHistory(api, *admitted->route, admitted->caller, std::move(page), tokens,
              [api, call = std::move(call)](const absl::StatusOr<HistoryPage>& read) mutable {
                if (!read.ok()) return call.Refuse(read.status(), api->error_domain);
                call.Respond(SerializeHistory(*read));
              });
}

void ServeStateAtCall(const std::shared_ptr<const Api>& api, const std::string& bytes, rpc::BytesCall call) {
  v1::HistoricalStateRequest request;
  const auto admitted = AdmitHistoryCall(*api, HistoryPart::Kind::kState, call, bytes, request);
  if (!admitted.ok()) return call.Refuse(admitted.status(), api->error_domain);
  if (request.at().nanos() < 0 || request.at().nanos() > 999'999'999) {
    return call.Refuse(BadParameter("at", "its nanos must be from 0 to 999,999,999."), api->error_domain);
  }
  StatePoint point;
  if (request.has_at()) point.time = Timestamp::FromProto(request.at());
  if (request.has_revision()) point.revision = Revision(request.revision());
  const std::vector<std::string_view> tokens = call.call().MetadataAll("consistency-token");
  ReadStateAt(api, *admitted->route, admitted->caller, request.id(), point, tokens,
              [api, call = std::move(call)](const absl::StatusOr<PastState>& read) mutable {
                if (!read.ok()) return call.Refuse(read.status(), api->error_domain);
                call.Respond(SerializePastState(*read));
              });
}

}  // namespace

std::unique_ptr<rpc::NamedMethods> MakeHistoryService(const std::shared_ptr<const Api>& api) {
  std::vector<rpc::NamedMethods::Method> methods = {{"Read", std::bind_front(ServeHistoryCall, api)},
                                                    {"ReadState", std::bind_front(ServeStateAtCall, api)}};
  return std::make_unique<rpc::NamedMethods>("daybook.v1.Histories", std::move(methods));
}

}  // namespace daybook::app::internal
