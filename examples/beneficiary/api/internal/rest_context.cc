#include "beneficiary/api/internal/rest_context.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/app/caller.h"
#include "daybook/app/internal/identifiers.h"
#include "daybook/app/internal/operation.h"
#include "daybook/base/reason.h"
#include "daybook/base/strings.h"

namespace beneficiary::api::internal {

namespace app = daybook::app;
namespace http = daybook::http;
namespace runtime = daybook::runtime;
using daybook::ToAbsl;

absl::StatusOr<daybook::LogPlaces> TokenOf(const RestContext& context, const http::Request& request) {
  return context.service.pipeline().PlacesOf(request.HeaderAll("Consistency-Token"));
}

namespace {

app::OperationLinks LinksOf(const runtime::CommandOutcome& outcome, std::string token) {
  return {.operations = "/v1/operations/",
          .resource = absl::StrCat("/v1/beneficiaries/", ToAbsl(outcome.stream.key())),
          .token = std::move(token)};
}

}  // namespace

void ReadWhenFresh(const SharedContext& context, std::string_view model, const app::Caller& caller,
                   http::Request request, http::Responder responder, Read read, Service::ReadLength length) {
  const absl::StatusOr<daybook::LogPlaces> token = TokenOf(*context, request);
  if (!token.ok()) return SendAnswer(responder, request.path(), ProblemOfStatus(token.status()));
  context->service.WhenFresh(
      model, *token, context->options.freshness_wait,
      [caller, request = std::move(request), responder = std::move(responder),
       read = std::move(read)](const absl::Status& fresh) mutable {
        SendAnswer(responder, request.path(), fresh.ok() ? read(caller, request) : ProblemOfStatus(fresh));
      },
      length);
}

std::string OperationPath(const runtime::CommandOutcome& outcome) { return app::PathOf(outcome, LinksOf(outcome, "")); }

std::string RenderOperation(const app::WriteResult& operation) {
  return app::RenderOperation(operation, LinksOf(operation.outcome, operation.token));
}

}  // namespace beneficiary::api::internal
