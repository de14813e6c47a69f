#include "beneficiary/api/internal/rest_compat_writes.h"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "beneficiary/api/internal/rest_compat.h"
#include "beneficiary/api/internal/write_exchange.h"
#include "beneficiary/api/write_body.h"
#include "beneficiary/compat/django_query.h"
#include "beneficiary/read_models/compat.h"
#include "beneficiary/read_models/render.h"
#include "daybook/app/internal/write_head.h"
#include "daybook/base/strings.h"
#include "daybook/http/query.h"

namespace beneficiary::api::internal {

namespace app = daybook::app;
namespace http = daybook::http;
using daybook::Violation;

namespace {

constexpr std::size_t kClientsPerPage = 1'000;
// So long a write waits until client/beneficiaries shows it, as it does at BOS.
constexpr absl::Duration kShownWithin = absl::Seconds(1);

using Names = std::map<std::string_view, std::string_view>;

// The part that a violation points into, as `names` call it.
std::string FieldOf(const Violation& violation, const Names& names) {
  std::string_view name = violation.pointer;
  if (name.starts_with('/')) name.remove_prefix(1);
  name = name.substr(0, name.find('/'));
  const auto found = names.find(name);
  return std::string(found != names.end() ? found->second : name.empty() ? "non_field_errors" : name);
}

// {"name":["This field is required."]}
http::Response FieldErrors(const std::vector<Violation>& violations, const Names& names = {}) {
  std::map<std::string, std::string> fields;
  for (const Violation& violation : violations) {
    std::string& texts = fields[FieldOf(violation, names)];
    if (!texts.empty()) texts.push_back(',');
    AppendJsonString(violation.detail, LineSeparators::kEscaped, texts);
  }
  std::string body;
  for (const auto& [name, texts] : fields) {
    body.push_back(body.empty() ? '{' : ',');
    AppendJsonString(name, LineSeparators::kEscaped, body);
    body.append(":[").append(texts).append("]");
  }
  return http::Response(http::StatusCode::kBadRequest, http::kJson, body + "}");
}

http::Response NotFound() {
  return DetailError(http::StatusCode::kNotFound, "No Beneficiary matches the given query.");
}

http::Response RefusalOf(const daybook::Reject& refusal) {
  static const Names kNamesAtBos = {
      {"type", "account_type"}, {"email_addresses", "emails"}, {"bank_accounts", "accounts"}};
  if (!refusal.violations.empty()) return FieldErrors(refusal.violations, kNamesAtBos);
  if (refusal.reason == "NOT_REGISTERED" || refusal.reason == "REMOVED") return NotFound();
  return DetailError(http::HttpStatusOf(refusal.code), refusal.message);
}

struct WriteTo {
  std::string beneficiary_id;  // "" = a new one
  http::StatusCode success = http::StatusCode::kOk;
};

// Carries out the command, and answers with the beneficiary.
template <class Command>
void Execute(const SharedContext& context, const app::Caller& caller, const http::Request& request, Body<Command> body,
             WriteTo to, http::Responder responder) {
  const std::string path(request.path());
  if (!body.malformed.empty()) return SendAnswer(responder, path, FieldErrors(body.malformed));
  absl::StatusOr<app::WriteHead> head =
      app::ReadWriteHead([&](std::string_view name) { return request.HeaderAll(name); }, {}, caller.name, path);
  if (!head.ok()) return SendAnswer(responder, path, ErrorOf(head.status()));
  app::Write write = WriteOf(*context, request, *std::move(head), body.canonical);
  write.id = std::move(to.beneficiary_id);
  write.conditions = {};  // BOS ignores them
  write.prefer = {kShownWithin, {std::string(CompatProjection::kName)}};
  auto respond = [context, caller, path, success = to.success,
                  responder = std::move(responder)](const absl::StatusOr<app::WriteResult>& reply) mutable {
    if (!reply.ok()) return SendAnswer(responder, path, ErrorOf(reply.status()));
    const daybook::runtime::CommandOutcome& outcome = reply->outcome;
    if (outcome.rejection) return SendAnswer(responder, path, RefusalOf(*outcome.rejection));
    if (success == http::StatusCode::kNoContent) return SendAnswer(responder, path, http::Response(success));
    absl::StatusOr<std::string> shown = context->service.GetAsBos(caller, outcome.stream.key(), outcome.revision);
    // The write stands even if the caller may not read it, or this replica does not have it yet.
    if (!shown.ok()) return SendAnswer(responder, path, http::Response(http::StatusCode::kNoContent));
    SendAnswer(responder, path, http::Response(success, http::kJson, *std::move(shown)));
  };
  context->service.Write(caller, std::move(body.command), std::move(write), std::move(respond));
}

http::Response Show(const RestContext& context, const app::Caller& caller, const http::Request& request) {
  absl::StatusOr<std::string> shown = context.service.GetAsBos(caller, request.PathParam("id"));
  if (!shown.ok()) return ErrorOf(shown.status());
  return http::Response(http::StatusCode::kOk, http::kJson, *std::move(shown));
}

http::Response ListClients(const RestContext& context, const app::Caller& caller, const http::Request& request) {
  const absl::StatusOr<http::Query> query = ParseDjangoQuery(request.raw_query());
  if (!query.ok()) return ErrorOf(query.status());
  const absl::StatusOr<std::vector<std::string>> clients =
      context.service.ClientsAfter(caller, query->Last("after").value_or(""), kClientsPerPage);
  if (!clients.ok()) return ErrorOf(clients.status());
  std::string body;
  for (const std::string& client : *clients) {
    body.push_back(body.empty() ? '[' : ',');
    AppendJsonString(client, LineSeparators::kEscaped, body);
  }
  return http::Response(http::StatusCode::kOk, http::kJson, body.empty() ? "[]" : body + "]");
}

// Adds a write to an existing beneficiary. `read` is one of write_body.h.
template <class Read>
void AddWrite(const SharedContext& context, http::Method method, http::StatusCode success, Read read,
              std::vector<Route>& out) {
  out.push_back(
      {method, "/beneficiaries/{id}",
       [context, success, read](const app::Caller& caller, const http::Request& request, http::Responder responder) {
         absl::StatusOr<std::string> id = context->service.IdOf(request.PathParam("id"));
         if (!id.ok()) return SendAnswer(responder, request.path(), ErrorOf(id.status()));
         Execute(context, caller, request, read(request.body()), {*std::move(id), success}, std::move(responder));
       },
       Refused});
}

}  // namespace

void AddCompatWrites(const SharedContext& context, std::vector<Route>& out) {
  const auto reading = [context](auto answer) {
    return [context, answer](const app::Caller& caller, http::Request request, http::Responder responder) {
      const absl::StatusOr<daybook::LogPlaces> places = TokenOf(*context, request);
      if (!places.ok()) return SendAnswer(responder, request.path(), ErrorOf(places.status()));
      auto read = [context, answer, caller, request = std::move(request),
                   responder = std::move(responder)](const absl::Status& fresh) mutable {
        SendAnswer(responder, request.path(), fresh.ok() ? answer(*context, caller, request) : ErrorOf(fresh));
      };
      context->service.WhenFresh(CompatProjection::kName, *places, context->options.freshness_wait, std::move(read));
    };
  };
  out.push_back({http::Method::kGet, "/clients", reading(ListClients), Refused});
  out.push_back({http::Method::kGet, "/beneficiaries/{id}", reading(Show), Refused});
  out.push_back({http::Method::kPost, "/beneficiaries",
                 [context](const app::Caller& caller, const http::Request& request, http::Responder responder) {
                   Execute(context, caller, request, ReadRegisterAtBos(request.body()),
                           {"", http::StatusCode::kCreated}, std::move(responder));
                 },
                 Refused});
  AddWrite(context, http::Method::kPatch, http::StatusCode::kOk, ReadAmendAtBos, out);
  AddWrite(
      context, http::Method::kDelete, http::StatusCode::kNoContent,
      [](std::string_view text) {
        Body<Nothing> nothing = ReadNothing(text);
        return Body<commands::v1::RemoveBeneficiary>{{}, std::move(nothing.canonical), std::move(nothing.malformed)};
      },
      out);
}

}  // namespace beneficiary::api::internal
