#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "beneficiary/api/identifiers.h"
#include "beneficiary/api/internal/grpc_convert.h"
#include "beneficiary/api/internal/grpc_services.h"
#include "beneficiary/api/v1/commands.grpc.pb.h"
#include "daybook/app/caller.h"
#include "daybook/app/internal/conditions.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/grpc/internal/status.h"
#include "daybook/grpc/unary_call.h"

namespace beneficiary::api::internal {

namespace app = daybook::app;
namespace rpc = daybook::rpc;
using daybook::Violation;
using daybook::WithReason;
using ::grpc::CallbackServerContext;
using ::grpc::ServerUnaryReactor;

namespace {

enum class Key { kRequired, kOptional };
enum class Etag { kRequired, kOptional };
enum class Returns { kBeneficiary, kNothing };

// What one method asks of WriteOptions.
struct Method {
  std::string_view name;
  Key key = Key::kRequired;
  Etag etag = Etag::kOptional;
  Returns answer = Returns::kBeneficiary;
};

absl::Status Bad(std::string_view reason, std::string_view message) {
  return WithReason(absl::InvalidArgumentError(std::string(message)), reason);
}

absl::Status NoSuchBeneficiary() {
  return WithReason(absl::NotFoundError("There is no such beneficiary."), "NOT_REGISTERED");
}

class Commands : public v1::BeneficiaryCommands::CallbackService {
 public:
  Commands(::beneficiary::Service& service, GrpcOptions options) : service_(service), options_(std::move(options)) {}

  ServerUnaryReactor* CreateBeneficiary(CallbackServerContext* context, const v1::CreateBeneficiaryRequest* request,
                                        v1::WriteResponse* response) override {
    return Admitted(options_, context, [&](rpc::UnaryCall call, const app::Caller& caller) {
      const std::string resource = absl::StrCat("/v1/clients/", request->client_id(), "/beneficiaries");
      Write<v1::CreateBeneficiaryRequest>(std::move(call), caller, {"CreateBeneficiary"}, *request, resource, "",
                                          ToCommand(*request), {}, response);
    });
  }

  ServerUnaryReactor* UpdateBeneficiary(CallbackServerContext* context, const v1::UpdateBeneficiaryRequest* request,
                                        v1::WriteResponse* response) override {
    std::vector<Violation> malformed;
    commands::v1::AmendBeneficiary command = ToCommand(*request, malformed);
    return WriteOne(context, {"UpdateBeneficiary", Key::kOptional, Etag::kRequired}, request, std::move(command),
                    std::move(malformed), response);
  }

  ServerUnaryReactor* DeleteBeneficiary(CallbackServerContext* context, const v1::DeleteBeneficiaryRequest* request,
                                        v1::WriteResponse* response) override {
    return WriteOne(context, {"DeleteBeneficiary", Key::kOptional, Etag::kOptional, Returns::kNothing}, request,
                    commands::v1::RemoveBeneficiary(), {}, response);
  }

  ServerUnaryReactor* RestoreBeneficiary(CallbackServerContext* context, const v1::RestoreBeneficiaryRequest* request,
                                         v1::WriteResponse* response) override {
    return WriteOne(context, {"RestoreBeneficiary"}, request, commands::v1::RestoreBeneficiary(), {}, response);
  }

  ServerUnaryReactor* ActivateBeneficiary(CallbackServerContext* context, const v1::ActivateBeneficiaryRequest* request,
                                          v1::WriteResponse* response) override {
    return WriteOne(context, {"ActivateBeneficiary"}, request, commands::v1::ActivateBeneficiary(), {}, response);
  }

  ServerUnaryReactor* DeactivateBeneficiary(CallbackServerContext* context,
                                            const v1::DeactivateBeneficiaryRequest* request,
                                            v1::WriteResponse* response) override {
    return WriteOne(context, {"DeactivateBeneficiary"}, request, commands::v1::DeactivateBeneficiary(), {}, response);
  }

  ServerUnaryReactor* RecordScreeningResult(CallbackServerContext* context,
                                            const v1::RecordScreeningResultRequest* request,
                                            v1::WriteResponse* response) override {
    std::vector<Violation> malformed;
    commands::v1::RecordScreeningResult command = ToCommand(*request, malformed);
    return WriteOne(context, {"RecordScreeningResult"}, request, std::move(command), std::move(malformed), response);
  }

  ServerUnaryReactor* AddAlias(CallbackServerContext* context, const v1::AddAliasRequest* request,
                               v1::WriteResponse* response) override {
    commands::v1::AddAlias command;
    command.set_alias(request->alias());
    return WriteOne(context, {"AddAlias", Key::kOptional}, request, std::move(command), {}, response);
  }

  ServerUnaryReactor* RemoveAlias(CallbackServerContext* context, const v1::RemoveAliasRequest* request,
                                  v1::WriteResponse* response) override {
    commands::v1::RemoveAlias command;
    command.set_alias(request->alias());
    return WriteOne(context, {"RemoveAlias", Key::kOptional, Etag::kOptional, Returns::kNothing}, request,
                    std::move(command), {}, response);
  }

  ServerUnaryReactor* CreateBankAccount(CallbackServerContext* context, const v1::CreateBankAccountRequest* request,
                                        v1::WriteResponse* response) override {
    return WriteOne(context, {"CreateBankAccount"}, request, ToCommand(*request), {}, response);
  }

  ServerUnaryReactor* UpdateBankAccount(CallbackServerContext* context, const v1::UpdateBankAccountRequest* request,
                                        v1::WriteResponse* response) override {
    std::vector<Violation> malformed;
    commands::v1::AmendBankAccount command = ToCommand(*request, malformed);
    return WriteOne(context, {"UpdateBankAccount", Key::kOptional, Etag::kRequired}, request, std::move(command),
                    std::move(malformed), response);
  }

  ServerUnaryReactor* DeleteBankAccount(CallbackServerContext* context, const v1::DeleteBankAccountRequest* request,
                                        v1::WriteResponse* response) override {
    commands::v1::RemoveBankAccount command;
    command.set_account_id(request->account_id());
    return WriteOne(context, {"DeleteBankAccount", Key::kOptional, Etag::kOptional, Returns::kNothing}, request,
                    std::move(command), {}, response);
  }

  ServerUnaryReactor* MakeBankAccountDefault(CallbackServerContext* context,
                                             const v1::MakeBankAccountDefaultRequest* request,
                                             v1::WriteResponse* response) override {
    commands::v1::MakeBankAccountDefault command;
    command.set_account_id(request->account_id());
    return WriteOne(context, {"MakeBankAccountDefault"}, request, std::move(command), {}, response);
  }

 private:
  // A write on an existing beneficiary.
  template <class Request>
  ServerUnaryReactor* WriteOne(CallbackServerContext* context, Method method, const Request* request,
                               Beneficiary::Command command, std::vector<Violation> malformed,
                               v1::WriteResponse* response) {
    return Admitted(options_, context, [&](rpc::UnaryCall call, const app::Caller& caller) {
      const std::optional<std::string> id = CanonicalUuid(request->id());
      if (!id) return call.Finish(NoSuchBeneficiary(), kErrorDomain);
      Write(std::move(call), caller, method, *request, absl::StrCat("/v1/beneficiaries/", *id), *id, std::move(command),
            std::move(malformed), response);
    });
  }

  // beneficiary_id: "" = created by this command.
  template <class Request>
  void Write(rpc::UnaryCall call, const app::Caller& caller, Method method, const Request& request,
             const std::string& resource, std::string beneficiary_id, Beneficiary::Command command,
             std::vector<Violation> malformed, v1::WriteResponse* response) {
    if (service_.engine() == nullptr) return call.Finish(service_.pipeline().CheckWritable(), kErrorDomain);
    if (!malformed.empty()) {
      rpc::ErrorDetails details{"MALFORMED_REQUEST", kErrorDomain, {}, std::move(malformed), std::nullopt};
      return call.Finish(rpc::ToGrpc(
          absl::InvalidArgumentError("The request has fields that are not valid here. BadRequest lists them."),
          details));
    }
    Request content = request;
    content.clear_options();
    absl::StatusOr<app::Write> write =
        Prepare(call, caller, method, request.options(), resource, content.SerializeAsString());
    if (!write.ok()) return call.Finish(write.status(), kErrorDomain);
    write->id = std::move(beneficiary_id);
    service_.Write(
        caller, std::move(command), *std::move(write),
        [this, caller, method, response, call = std::move(call)](absl::StatusOr<app::WriteResult> reply) mutable {
          if (!reply.ok()) return call.Finish(reply.status(), kErrorDomain);
          if (reply->outcome.rejection) return call.Finish(*reply->outcome.rejection, kErrorDomain);
          call.Finish(Answer(caller, *reply, method, *response), kErrorDomain);
        });
  }

  absl::Status Answer(const app::Caller& caller, const app::WriteResult& reply, const Method& method,
                      v1::WriteResponse& response) {
    FillOperation(reply, *response.mutable_operation());
    if (!reply.visible || method.answer == Returns::kNothing) return absl::OkStatus();
    const absl::StatusOr<ShownDetail> detail = service_.Get(caller, reply.outcome.stream.key());
    // Gone again, or of a client that the caller may write and not read: what was stored stays stored.
    if (!detail.ok()) return absl::OkStatus();
    return BeneficiaryFromJson(service_, detail->json, *response.mutable_beneficiary());
  }

  // Everything of the write but id and command.
  absl::StatusOr<app::Write> Prepare(const rpc::UnaryCall& call, const app::Caller& caller, const Method& method,
                                     const v1::WriteOptions& options, const std::string& resource,
                                     const std::string& content) {
    if (!options.request_id().empty()) {
      if (const absl::Status checked = app::CheckIdempotencyKey(options.request_id()); !checked.ok()) {
        return Bad("REQUEST_ID_MALFORMED", "request_id must be 1 to 128 printable ASCII characters.");
      }
    } else if (method.key == Key::kRequired) {
      return Bad("REQUEST_ID_REQUIRED", "options.request_id is required.");
    }
    app::WriteHead head;
    head.caller = caller.name;
    head.resource = resource;
    head.idempotency_key = options.request_id();
    head.condition_text = options.etag();
    app::Write write =
        service_.pipeline().WriteOf(std::move(head), "grpc " + std::string(method.name), resource, content);
    const absl::Time now = daybook::ToAbslTime(options_.clock->Now());
    write.options.deadline = std::min(call.deadline(), now + options_.command_wait);
    if (method.answer == Returns::kBeneficiary) write.response_model = DetailProjection::kName;
    if (options.has_wait()) {
      DAYBOOK_ASSIGN_OR_RETURN(write.prefer, WaitOf(options.wait(), call.deadline() - now));
    }
    DAYBOOK_ASSIGN_OR_RETURN(write.conditions, ConditionsOf(method, options.etag()));
    return write;
  }

  static absl::StatusOr<app::Preconditions> ConditionsOf(const Method& method, const std::string& etag) {
    app::Preconditions conditions;
    if (etag.empty()) {
      if (method.etag == Etag::kRequired) return Bad("ETAG_REQUIRED", "options.etag is required.");
      return conditions;
    }
    absl::StatusOr<app::EntityTags> tags = app::EntityTags::Parse({etag});
    if (!tags.ok()) return Bad("ETAG_MALFORMED", absl::StrCat("options.etag: ", tags.status().message(), "."));
    conditions.if_match = *std::move(tags);
    return conditions;
  }

  absl::StatusOr<app::Prefer> WaitOf(const v1::Wait& wait, absl::Duration left) const {
    const absl::Duration timeout = absl::Seconds(wait.timeout().seconds()) + absl::Nanoseconds(wait.timeout().nanos());
    if (timeout < absl::ZeroDuration()) return Bad("WAIT_OUT_OF_RANGE", "options.wait.timeout must not be negative.");
    app::Prefer out;
    out.wait = std::clamp(left, absl::ZeroDuration(), std::min(timeout, absl::Seconds(app::kWaitSecondsMax)));
    out.models.assign(wait.models().begin(), wait.models().end());
    return out;
  }

  ::beneficiary::Service& service_;
  const GrpcOptions options_;
};

}  // namespace

std::unique_ptr<::grpc::Service> MakeCommandService(Service& service, const GrpcOptions& options) {
  return std::make_unique<Commands>(service, options);
}

}  // namespace beneficiary::api::internal
