// BOS's routes for one beneficiary, and /clients. They have BOS's bodies and errors, but this service's rules.

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/migration/compat/bos_api.h"
#include "beneficiary/migration/compat/bos_bodies.h"
#include "beneficiary/migration/compat/compat.h"
#include "beneficiary/migration/compat/django_query.h"
#include "beneficiary/migration/compat/render.h"
#include "daybook/app/internal/write_head.h"
#include "daybook/base/strings.h"
#include "daybook/http/query.h"

namespace beneficiary::compat {

namespace app = daybook::app;
namespace http = daybook::http;
using app::SendAnswer;
using daybook::Violation;

namespace {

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
    AppendCompatString(violation.detail, texts);
  }
  std::string body;
  for (const auto& [name, texts] : fields) {
    body.push_back(body.empty() ? '{' : ',');
    AppendCompatString(name, body);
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

// Executes the command, and responds with the beneficiary.
template <class Command>
void Execute(BosApi& api, const app::Caller& caller, const http::Request& request, Body<Command> body, WriteTo to,
             http::Responder responder) {
  const std::string path(request.path());
  if (!body.malformed.empty()) return SendAnswer(responder, path, FieldErrors(body.malformed));
  absl::StatusOr<app::WriteHead> head =
      app::ReadWriteHead([&](std::string_view name) { return request.HeaderAll(name); }, {}, caller.name, path);
  if (!head.ok()) return SendAnswer(responder, path, ErrorOf(head.status()));
  app::Write write = api.pipeline().WriteOf(*std::move(head), http::MethodName(request.method()), path, body.canonical);
  write.creates = to.beneficiary_id.empty();
  write.id = std::move(to.beneficiary_id);
  write.conditions = {};  // BOS ignores them
  write.prefer = {kShownWithin, {std::string(CompatProjection::kName)}};
  auto respond = [&api, caller, path, success = to.success,
                  responder = std::move(responder)](const absl::StatusOr<app::WriteResult>& reply) mutable {
    if (!reply.ok()) return SendAnswer(responder, path, ErrorOf(reply.status()));
    const daybook::runtime::CommandOutcome& outcome = reply->outcome;
    if (outcome.rejection) return SendAnswer(responder, path, RefusalOf(*outcome.rejection));
    if (success == http::StatusCode::kNoContent) return SendAnswer(responder, path, http::Response(success));
    absl::StatusOr<std::string> shown = api.Show(caller, outcome.stream.key(), outcome.revision);
    // The write stands even if the caller may not read it, or this replica does not have it yet.
    if (!shown.ok()) return SendAnswer(responder, path, http::Response(http::StatusCode::kNoContent));
    SendAnswer(responder, path, http::Response(success, http::kJson, *std::move(shown)));
  };
  api.pipeline().Execute<Beneficiary>(caller, std::move(body.command), std::move(write), std::move(respond));
}

// Responds with 501 in a query service, which has no log. Returns whether it has responded.
bool RefuseWithoutLog(const BosApi& api, const http::Request& request, http::Responder& responder) {
  const absl::Status writable = api.pipeline().CheckWritable();
  if (!writable.ok()) SendAnswer(responder, request.path(), app::ProblemOfStatus(writable));
  return !writable.ok();
}

template <class Command>
void ExecuteOnExisting(BosApi& api, const app::Caller& caller, const http::Request& request, Body<Command> body,
                       http::StatusCode success, http::Responder responder) {
  if (RefuseWithoutLog(api, request, responder)) return;
  absl::StatusOr<std::string> id = api.IdOf(request.PathParam("id"));
  if (!id.ok()) return SendAnswer(responder, request.path(), ErrorOf(id.status()));
  Execute(api, caller, request, std::move(body), {*std::move(id), success}, std::move(responder));
}

http::Response ClientsAfter(const BosApi& api, const app::Caller& caller, const std::string& raw_query) {
  const absl::StatusOr<http::Query> query = ParseDjangoQuery(raw_query);
  if (!query.ok()) return ErrorOf(query.status());
  const absl::StatusOr<std::vector<std::string>> clients = api.ClientsAfter(caller, query->Last("after").value_or(""));
  if (!clients.ok()) return ErrorOf(clients.status());
  std::string body;
  for (const std::string& client : *clients) {
    body.push_back(body.empty() ? '[' : ',');
    AppendCompatString(client, body);
  }
  return {http::StatusCode::kOk, http::kJson, body.empty() ? "[]" : body + "]"};
}

}  // namespace

void ListClients(BosApi& api, const app::Caller& caller, http::Request request, http::Responder responder) {
  api.Read(request, std::move(responder), BosApi::ReadLength::kShort,
           [&api, caller, query = std::string(request.raw_query())] { return ClientsAfter(api, caller, query); });
}

void GetBeneficiary(BosApi& api, const app::Caller& caller, http::Request request, http::Responder responder) {
  if (RefuseWithoutLog(api, request, responder)) return;
  api.Read(request, std::move(responder), BosApi::ReadLength::kShort,
           [&api, caller, id = std::string(request.PathParam("id"))] {
             absl::StatusOr<std::string> shown = api.Show(caller, id);
             if (!shown.ok()) return ErrorOf(shown.status());
             return http::Response(http::StatusCode::kOk, http::kJson, *std::move(shown));
           });
}

void CreateBeneficiary(BosApi& api, const app::Caller& caller, http::Request request, http::Responder responder) {
  if (RefuseWithoutLog(api, request, responder)) return;
  Execute(api, caller, request, ReadRegisterAtBos(request.body()), {"", http::StatusCode::kCreated},
          std::move(responder));
}

void UpdateBeneficiary(BosApi& api, const app::Caller& caller, http::Request request, http::Responder responder) {
  ExecuteOnExisting(api, caller, request, ReadAmendAtBos(request.body()), http::StatusCode::kOk, std::move(responder));
}

void DeleteBeneficiary(BosApi& api, const app::Caller& caller, http::Request request, http::Responder responder) {
  ExecuteOnExisting(api, caller, request, ReadRemoveAtBos(request.body()), http::StatusCode::kNoContent,
                    std::move(responder));
}

}  // namespace beneficiary::compat
