#include "daybook/api/internal/grpc_batch.h"

#include <google/protobuf/descriptor.h>

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "daybook/api/internal/batch.h"
#include "daybook/api/internal/batch_memory.h"
#include "daybook/api/internal/gathered.h"
#include "daybook/api/internal/grpc_command.h"
#include "daybook/api/internal/writes.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/grpc/internal/status.h"
#include "daybook/runtime/command_batch.h"
#include "daybook/v1/operations.pb.h"

namespace daybook::app::internal {

namespace {

using SharedApi = std::shared_ptr<const Api>;

const CommandRoute* RouteOf(const Api& api, const google::protobuf::Any& command) {
  for (const CommandRoute& route : api.commands) {
    const google::protobuf::Descriptor& type = *route.part->RequestType().GetDescriptor();
    const bool same = absl::EndsWith(command.type_url(), absl::StrCat("/", type.full_name()));
    if (same && HasAll(type, route.path.variables())) return &route;
  }
  return nullptr;
}

absl::StatusOr<WriteOrReject> ReadOne(const Api& api, const Caller& caller, const v1::BatchCommand& one,
                                      const rpc::UnaryCall& call) {
  const CommandRoute* const route = RouteOf(api, one.command());
  if (route == nullptr) {
    return WithReason(
        absl::InvalidArgumentError(absl::StrCat("no route accepts the command \"", one.command().type_url(), "\"")),
        "UNKNOWN_COMMAND_TYPE");
  }
  std::unique_ptr<Message> command(route->part->RequestType().New());
  if (!command->ParseFromString(one.command().value())) {
    return WithReason(absl::InvalidArgumentError(absl::StrCat("the command is not a ", command->GetTypeName())),
                      "MALFORMED_BODY");
  }
  const auto values = [&](std::string_view header) -> std::vector<std::string_view> {
    const auto own = [](const std::string& text) {
      return text.empty() ? std::vector<std::string_view>() : std::vector<std::string_view>{text};
    };
    if (header == "Idempotency-Key") return own(one.idempotency_key());
    if (header == "If-Match") return own(one.if_match());
    if (header == "If-None-Match") return own(one.if_none_match());
    return call.MetadataAll(header);
  };
  const std::string type(command->GetTypeName());
  return ReadCommand(*route, caller, type, std::move(command), values, call.deadline());
}

// `status` is an absl::Status or a Reject.
v1::BatchResult Refused(const Api& api, const auto& status) {
  v1::BatchResult result;
  result.mutable_error()->ParseFromString(rpc::SerializeStatus(status, api.error_domain));
  return result;
}

v1::BatchResult ResultOf(const Api& api, const absl::StatusOr<WriteResult>& reply) {
  if (!reply.ok()) return Refused(api, reply.status());
  const runtime::CommandOutcome& outcome = reply->outcome;
  v1::BatchResult result;
  if (outcome.rejection) {
    result.mutable_error()->ParseFromString(rpc::SerializeStatus(*outcome.rejection, api.error_domain));
  }
  result.set_id(std::string(outcome.stream.key()));
  result.set_revision(outcome.revision.value());
  result.set_consistency_token(reply->token);
  for (const std::string& model : reply->pending) result.add_pending(model);
  return result;
}

absl::Status CheckBatch(const v1::BatchRequest& batch, const rpc::UnaryCall& call) {
  if (static_cast<std::size_t>(batch.requests_size()) > kBatchRequestsMax) {
    return WithReason(absl::InvalidArgumentError(absl::StrCat("a batch has at most ", kBatchRequestsMax,
                                                              " requests, not ", batch.requests_size())),
                      "BATCH_TOO_LARGE");
  }
  for (const char* const name : {"idempotency-key", "if-match", "if-none-match"}) {
    if (call.MetadataAll(name).empty()) continue;
    return WithReason(absl::InvalidArgumentError(
                          absl::StrCat("the metadata ", name, " belongs to one command: set it in `requests`")),
                      "HEADER_OF_ONE_REQUEST");
  }
  return absl::OkStatus();
}

void Execute(const SharedApi& api, const v1::BatchRequest& batch, daybook::internal::Lease memory,
             rpc::BytesCall call) {
  using Results = Gathered<v1::BatchResult>;
  const auto shared = std::make_shared<rpc::BytesCall>(std::move(call));
  auto respond = [shared, memory = std::move(memory)](std::vector<v1::BatchResult> all) {
    v1::BatchResponse response;
    for (v1::BatchResult& one : all) *response.add_responses() = std::move(one);
    shared->Respond(response.SerializeAsString());
  };
  const auto results = std::make_shared<Results>(static_cast<std::size_t>(batch.requests_size()), std::move(respond));
  {
    const runtime::CommandBatch together(api->engine.partition());
    for (int i = 0; i < batch.requests_size(); ++i) {
      const auto place = static_cast<std::size_t>(i);
      // Each counts against the caller's limit, as it would on its own.
      const absl::StatusOr<Caller> caller = api->admission->Admit(
          "grpc", [&](std::string_view header) { return shared->call().MetadataAll(header); }, shared->call().peer());
      absl::StatusOr<WriteOrReject> write =
          caller.ok() ? ReadOne(*api, *caller, batch.requests(i), shared->call()) : caller.status();
      if (!write.ok() || std::holds_alternative<Reject>(*write)) {
        results->Take(place, write.ok() ? Refused(*api, std::get<Reject>(*write)) : Refused(*api, write.status()));
        continue;
      }
      ExecuteWrite(api->pipeline, *caller, std::get<WriteRequest>(*std::move(write)),
                   [api, results, place](const absl::StatusOr<WriteResult>& reply) {
                     results->Take(place, ResultOf(*api, reply));
                   });
    }
  }
  results->Close();
}

}  // namespace

std::unique_ptr<rpc::NamedMethods> MakeBatchService(const SharedApi& api) {
  const auto handle = [api](const std::string& bytes, rpc::BytesCall call) {
    const absl::StatusOr<Caller> caller = api->admission->Admit(
        "grpc", [&](std::string_view header) { return call.call().MetadataAll(header); }, call.call().peer());
    if (!caller.ok()) return call.Refuse(caller.status(), api->error_domain);
    if (!api->write_refusal.ok()) return call.Refuse(api->write_refusal, api->error_domain);
    v1::BatchRequest batch;
    absl::Status checked =
        batch.ParseFromString(bytes)
            ? CheckBatch(batch, call.call())
            : WithReason(absl::InvalidArgumentError("the request is not a daybook.v1.BatchRequest"), "MALFORMED_BODY");
    if (!checked.ok()) return call.Refuse(checked, api->error_domain);
    absl::StatusOr<daybook::internal::Lease> memory = ReserveBatch(static_cast<std::size_t>(batch.requests_size()));
    if (!memory.ok()) return call.Refuse(memory.status(), api->error_domain);
    if (batch.requests_size() > 0) {
      api->admission->Uncount([&](std::string_view header) { return call.call().MetadataAll(header); },
                              call.call().peer());
    }
    Execute(api, batch, *std::move(memory), std::move(call));
  };
  return std::make_unique<rpc::NamedMethods>("daybook.v1.Operations",
                                             std::vector<rpc::NamedMethods::Method>{{"Batch", handle}});
}

}  // namespace daybook::app::internal
