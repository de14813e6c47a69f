#include "beneficiary/api/internal/write_exchange.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "beneficiary/domain/identity.h"
#include "daybook/app/caller.h"
#include "daybook/base/strings.h"
#include "daybook/base/uuid_source.h"

namespace beneficiary::api::internal {

namespace app = daybook::app;
namespace http = daybook::http;
using daybook::ToAbsl;
using daybook::Violation;

namespace {

// A violation of an account points into B; the caller sent the account alone.
void PointIntoAccount(std::vector<Violation>& violations) {
  constexpr std::string_view kAccounts = "/bank_accounts/";
  for (Violation& violation : violations) {
    const std::string_view pointer = violation.pointer;
    if (pointer.substr(0, kAccounts.size()) != kAccounts) continue;
    const std::size_t rest = pointer.find('/', kAccounts.size());
    violation.pointer = rest == std::string_view::npos ? std::string() : std::string(pointer.substr(rest));
  }
}

http::Response Accepted(const app::WriteResult& reply) {
  http::Response response(http::StatusCode::kAccepted, http::kJson, RenderOperation(reply));
  response.AddHeader("Operation-Location", OperationPath(reply.outcome));
  return response;
}

// Where what a POST created is found.
std::string LocationOf(const app::WriteResult& reply, BodyKind kind) {
  const std::string beneficiary = absl::StrCat("/v1/beneficiaries/", ToAbsl(reply.outcome.stream.key()));
  if (kind == BodyKind::kBeneficiary) return beneficiary;
  const daybook::Uuid account = daybook::NameBasedUuid(kNamespace, CreatedBankAccountName(reply.outcome.id, 0));
  return absl::StrCat(beneficiary, "/bank-accounts/", account.ToString());
}

http::Response Shown(const Service& service, const app::Caller& caller, const app::WriteResult& reply, Success success,
                     BodyKind kind) {
  if (success == Success::kNoContent) return http::Response(http::StatusCode::kNoContent);
  const std::string id(reply.outcome.stream.key());
  absl::StatusOr<ShownDetail> detail = service.Get(caller, id);
  // Gone again, unreadable, or of a client that the caller may write and not read: what was accepted stays accepted.
  if (!detail.ok()) return Accepted(reply);
  const http::StatusCode status = success == Success::kCreated ? http::StatusCode::kCreated : http::StatusCode::kOk;
  http::Response response(status, http::kJson, std::move(detail->json));
  response.AddHeader("ETag", detail->tag);
  if (success == Success::kCreated) response.AddHeader("Location", LocationOf(reply, kind));
  return response;
}

}  // namespace

std::variant<app::WriteHead, http::Problem> ReadWriteHead(const RestContext& context, const app::Caller& caller,
                                                          const http::Request& request, std::string resource) {
  absl::StatusOr<app::WriteHead> head =
      app::ReadWriteHead([&](std::string_view name) { return request.HeaderAll(name); },
                         {.needs_key = request.method() == http::Method::kPost,
                          .needs_if_match = request.method() == http::Method::kPatch},
                         caller.name, std::move(resource));
  if (!head.ok()) return ProblemOfStatus(head.status());
  // An unknown name stands for all read models, so Preference-Applied names none.
  if (!context.service.pipeline().CheckModelNames(head->prefer.models).ok()) head->prefer.models.clear();
  if (const auto type = request.Header("Content-Type"); type && !request.body().empty() && !app::SaysJson(*type)) {
    return http::Problem(http::StatusCode::kUnsupportedMediaType, "The body must be application/json.");
  }
  return *std::move(head);
}

std::optional<http::Problem> ProblemOfBody(std::vector<Violation> malformed, std::vector<Violation> broken_rules) {
  if (malformed.empty() && broken_rules.empty()) return std::nullopt;
  return app::ProblemOfBody(std::move(malformed), std::move(broken_rules));
}

app::Write WriteOf(const RestContext& context, const http::Request& request, app::WriteHead head,
                   std::string_view canonical_body) {
  app::Write write = context.service.pipeline().WriteOf(std::move(head), http::MethodName(request.method()),
                                                        request.path(), canonical_body);
  write.options.deadline = daybook::ToAbslTime(context.options.clock->Now()) + context.options.command_wait;
  return write;
}

void Execute(const SharedContext& context, const app::Caller& caller, Beneficiary::Command command, app::Write write,
             std::string path, Success success, BodyKind kind, http::Responder responder) {
  if (success != Success::kNoContent) write.response_model = DetailProjection::kName;
  auto respond = [context, caller, success, kind, path = std::move(path),
                  responder = std::move(responder)](absl::StatusOr<app::WriteResult> reply) mutable {
    if (reply.ok() && reply->outcome.rejection && kind == BodyKind::kBankAccount) {
      PointIntoAccount(reply->outcome.rejection->violations);
    }
    const auto accepted = [&] {
      if (!reply->visible || responder.NeedsShortBody()) return Accepted(*reply);
      return Shown(context->service, caller, *reply, success, kind);
    };
    SendAnswer(responder, path, app::Pipeline::ResponseTo(reply, accepted));
  };
  context->service.Write(caller, std::move(command), std::move(write), std::move(respond));
}

}  // namespace beneficiary::api::internal
