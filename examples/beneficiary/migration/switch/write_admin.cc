#include "beneficiary/migration/switch/write_admin.h"

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "beneficiary/migration/switch/internal/admin_request.h"
#include "beneficiary/migration/switch/internal/json_text.h"
#include "beneficiary/migration/switch/internal/modes_json.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/http/problem.h"

namespace beneficiary::switching {

namespace http = daybook::http;
namespace json = boost::json;
using internal::JsonText;

namespace {

using SharedContext = std::shared_ptr<const WriteAdminContext>;

// Up to Mover::kDifferencesMax places.
constexpr std::size_t kBodyBytesMax = 64 << 10;

json::object RequestJson(const ModeChangeRequest& request) {
  return json::object{{"client", JsonText(request.client)},
                      {"to", request.to ? json::value(JsonText(ModeName(*request.to))) : json::value(nullptr)},
                      {"by", JsonText(request.by)},
                      {"reason", JsonText(request.reason)}};
}

json::object RefusedJson(const Mover::Refused& refused) {
  json::object object = RequestJson(refused.request);
  object["at"] = JsonText(daybook::FormatTimestamp(refused.at));
  object["why"] = JsonText(refused.why.message);
  json::array differences;
  for (const daybook::Violation& difference : refused.why.violations) {
    differences.push_back(json::object{{"place", JsonText(difference.pointer)},
                                       {"kind", JsonText(difference.code)},
                                       {"detail", JsonText(difference.detail)}});
  }
  object["differences"] = std::move(differences);
  return object;
}

absl::StatusOr<http::Response> Show(const WriteAdminContext& context, const http::Request& request) {
  DAYBOOK_RETURN_IF_ERROR(internal::CheckReader(context.host_names, request));
  const Mover::Status status = context.mover.status();
  const std::shared_ptr<const Modes> modes = context.modes.Current();
  const std::string tag = absl::StrCat("\"", modes->change_count, "\"");
  if (request.Header("If-None-Match") == tag) return http::Response(http::StatusCode::kNotModified);
  json::object document = internal::ModesToJson(*modes);
  document["moving"] = nullptr;
  if (status.moving) {
    json::object moving = RequestJson(*status.moving);
    moving["compared"] = status.compared;
    moving["to_compare"] = status.to_compare;
    document["moving"] = std::move(moving);
  }
  document["held"] = context.gate.held();
  json::array refused;
  for (const Mover::Refused& one : status.refused) refused.push_back(RefusedJson(one));
  document["refused"] = std::move(refused);
  http::Response response = internal::Document(json::serialize(document));
  response.AddHeader("ETag", tag);
  return response;
}

void Move(const WriteAdminContext& context, absl::StatusOr<ModeChangeRequest> change, http::Responder responder) {
  if (!change.ok()) return responder.Send(change.status());
  context.mover.Move(*std::move(change),
                     [responder = std::move(responder)](absl::StatusOr<Mover::Result> result) mutable {
                       if (!result.ok()) return responder.Send(result.status());
                       if (result->refusal) return responder.Send(http::ProblemOf(*result->refusal));
                       responder.Send(internal::ModesDocument(*result->modes));
                     });
}

enum class WriteScope { kAll, kClient };

http::Handler Putting(const SharedContext& context, WriteScope scope) {
  return [context, scope](const http::Request& request, http::Responder responder) {
    const absl::Status allowed = internal::CheckOrigin(context->host_names, request);
    absl::StatusOr<ModeChangeRequest> change = allowed.ok() ? internal::ReadChange(request) : allowed;
    if (change.ok() && scope == WriteScope::kClient) change->client = std::string(request.PathParam("client"));
    Move(*context, std::move(change), std::move(responder));
  };
}

http::Handler Deleting(const SharedContext& context) {
  return [context](const http::Request& request, http::Responder responder) {
    const absl::Status allowed = internal::CheckOrigin(context->host_names, request);
    absl::StatusOr<ModeChangeRequest> change = allowed.ok() ? internal::ReadRemoval(request) : allowed;
    if (change.ok() && !context->modes.Current()->for_clients.contains(change->client)) {
      change = absl::NotFoundError("This client's writes already go to the default side.");
    }
    Move(*context, std::move(change), std::move(responder));
  };
}

}  // namespace

void AddWriteAdmin(const WriteAdminContext& context, http::Router& router) {
  const auto shared = std::make_shared<const WriteAdminContext>(context);
  const http::RouteOptions small{kBodyBytesMax};
  router
      .Add(http::Method::kGet, "/api/writes",
           http::Answering([shared](const http::Request& request) { return Show(*shared, request); }))
      .Add(http::Method::kPut, "/api/writes/all", Putting(shared, WriteScope::kAll), small)
      .Add(http::Method::kPut, "/api/writes/clients/{client}", Putting(shared, WriteScope::kClient), small)
      .Add(http::Method::kDelete, "/api/writes/clients/{client}", Deleting(shared), small);
}

}  // namespace beneficiary::switching
