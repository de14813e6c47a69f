#include "beneficiary/migration/compat/bos_api.h"

#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/migration/compat/render.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/core/uuid.h"

namespace beneficiary::compat {

namespace app = daybook::app;
namespace http = daybook::http;

namespace {

constexpr std::size_t kClientsPerPage = 1'000;

std::int64_t WaitSeconds(const absl::Status& status) {
  const absl::Duration wait = daybook::RetryAfterOf(status).value_or(absl::Seconds(1));
  return absl::ToInt64Seconds(absl::Ceil(wait, absl::Seconds(1)));
}

// In the words of the framework that BOS is written with, where it has some for the case.
std::string TextOf(const absl::Status& status) {
  switch (status.code()) {
    case absl::StatusCode::kUnauthenticated:
      return "Authentication credentials were not provided.";
    case absl::StatusCode::kPermissionDenied:
      return "You do not have permission to perform this action.";
    case absl::StatusCode::kResourceExhausted: {
      const std::int64_t wait = WaitSeconds(status);
      return absl::StrCat("Request was throttled. Expected available in ", wait, wait == 1 ? " second." : " seconds.");
    }
    default:
      return std::string(status.message());
  }
}

}  // namespace

BosApi::BosApi(const app::ApiContext& context, daybook::projection::ReadModel model, std::string instance)
    : pipeline_(context, {.service = "beneficiary"}),
      query_(std::move(model)),
      engine_(context.engine),
      instance_(std::move(instance)) {}

void BosApi::Read(const http::Request& request, http::Responder responder, ReadLength length,
                  absl::AnyInvocable<http::Response()> read) {
  absl::AnyInvocable<void(absl::Status)> respond = [responder = std::move(responder),
                                                    read = std::move(read)](const absl::Status& fresh) mutable {
    http::Response response = fresh.ok() ? read() : ErrorOf(fresh);
    app::ForbidCaching(response);
    responder.Send(std::move(response));
  };
  const auto places = pipeline_.PlacesOf(request.HeaderAll("Consistency-Token"));
  if (!places.ok()) return respond(places.status());
  if (length == ReadLength::kLong) {
    respond = [this, respond = std::move(respond)](absl::Status fresh) mutable {
      if (!fresh.ok()) return respond(std::move(fresh));
      long_reads_.Run(std::move(respond));
    };
  }
  pipeline_.WhenFresh(CompatProjection::kName, *places, app::Pipeline::kTokenWait, std::move(respond));
}

absl::StatusOr<std::string> BosApi::Instance() const {
  if (!instance_.empty()) return instance_;
  DAYBOOK_RETURN_IF_ERROR(pipeline_.CheckModel(CompatProjection::kName));
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> instances, query_.Instances());
  if (instances.size() <= 1) return instances.empty() ? "" : instances.front();
  return absl::FailedPreconditionError(absl::StrCat("There are several BOS instances (", absl::StrJoin(instances, ", "),
                                                    "): the service must be started with --compat_instance=NAME."));
}

absl::StatusOr<CompatPage> BosApi::Page(const app::Caller& caller, const CompatRequest& request) const {
  if (!caller.readable.Contains(request.client_id)) return pipeline_.Denied();
  DAYBOOK_RETURN_IF_ERROR(pipeline_.CheckModel(CompatProjection::kName));
  return query_.Page(request);
}

absl::StatusOr<std::vector<std::string>> BosApi::ClientsAfter(const app::Caller& caller,
                                                              std::string_view client_id) const {
  if (!caller.readable.IsAll()) return pipeline_.Denied();
  DAYBOOK_ASSIGN_OR_RETURN(const std::string instance, Instance());
  DAYBOOK_RETURN_IF_ERROR(pipeline_.CheckModel(CompatProjection::kName));
  return query_.ClientsAfter(instance, client_id, kClientsPerPage);
}

absl::StatusOr<std::string> BosApi::IdOf(std::string_view id) const {
  if (const std::optional<daybook::Uuid> own = daybook::Uuid::Parse(id)) return own->ToString();
  DAYBOOK_ASSIGN_OR_RETURN(const std::string instance, Instance());
  DAYBOOK_RETURN_IF_ERROR(pipeline_.CheckModel(CompatProjection::kName));
  return query_.IdOf(instance, id);
}

absl::StatusOr<std::string> BosApi::Show(const app::Caller& caller, std::string_view id,
                                         daybook::Revision revision) const {
  DAYBOOK_ASSIGN_OR_RETURN(const std::string own, IdOf(id));
  DAYBOOK_ASSIGN_OR_RETURN(const auto loaded, engine_->executor<Beneficiary>().Load(own));
  const Beneficiary::State& state = loaded.state;
  const bool is_shown =
      state.lifecycle() == Beneficiary::State::LIFECYCLE_REGISTERED && !state.removed() && loaded.revision >= revision;
  // A restricted caller must not learn which ids exist.
  if (!caller.readable.IsAll() && !(is_shown && caller.readable.Contains(state.client_id()))) return pipeline_.Denied();
  if (!is_shown) return absl::NotFoundError("No Beneficiary matches the given query.");
  std::string json;
  AppendCompatJson(state, json);
  return json;
}

http::Response DetailError(http::StatusCode status, std::string_view text) {
  std::string body = "{\"detail\":";
  AppendCompatString(text, body);
  body.push_back('}');
  return {status, http::kJson, std::move(body)};
}

http::Response ErrorOf(const absl::Status& status) {
  const http::StatusCode code = http::HttpStatusOf(status.code());
  if (code == http::StatusCode::kInternalServerError) {
    daybook::Log(daybook::LogLevel::kError, "client/beneficiaries failed", {{"error", status.ToString()}});
    return DetailError(code, "Internal error.");
  }
  http::Response response = DetailError(code, TextOf(status));
  if (code == http::StatusCode::kServiceUnavailable) response.AddHeader("Retry-After", "1");
  if (code == http::StatusCode::kTooManyRequests) response.AddHeader("Retry-After", absl::StrCat(WaitSeconds(status)));
  return response;
}

http::Response Refused(const absl::Status& refusal, const http::Request&) { return ErrorOf(refusal); }

}  // namespace beneficiary::compat
