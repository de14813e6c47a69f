#include "daybook/api/internal/grpc_operations.h"

#include <google/protobuf/duration.pb.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/grpc_command.h"
#include "daybook/app/internal/identifiers.h"
#include "daybook/app/internal/json/api_fields.h"
#include "daybook/app/message_json.h"
#include "daybook/base/clock.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"

namespace daybook::app::internal {
namespace {

// Returns null unless the field is a singular message, and is set.
const Message* SetMessageOf(const Message& parent, const FieldDescriptor* field) {
  const bool fits = field != nullptr && field->message_type() != nullptr && !field->is_repeated();
  if (!fits || !parent.GetReflection()->HasField(parent, field)) return nullptr;
  return &parent.GetReflection()->GetMessage(parent, field);
}

absl::Status InTermsOfOptions(const absl::Status& error) {
  struct Translation {
    const char* header_reason;
    const char* reason;
    const char* message;
  };
  constexpr std::array<Translation, 4> kTranslations = {{
      {"IDEMPOTENCY_KEY_REQUIRED", "REQUEST_ID_REQUIRED", "options.request_id is required."},
      {"IDEMPOTENCY_KEY_MALFORMED", "REQUEST_ID_MALFORMED",
       "options.request_id must be 1 to 128 printable ASCII characters."},
      {"IF_MATCH_REQUIRED", "ETAG_REQUIRED", "options.etag is required."},
      {"IF_MATCH_MALFORMED", "ETAG_MALFORMED", "options.etag must be *, or ETags in quotes with commas between them."},
  }};
  for (const Translation& one : kTranslations) {
    if (ReasonOf(error) == one.header_reason) return WithReason(absl::InvalidArgumentError(one.message), one.reason);
  }
  return error;
}

absl::Status ReadWaitOption(const Message& wait, absl::Time deadline, Prefer& prefer) {
  const google::protobuf::Descriptor& type = *wait.GetDescriptor();
  absl::Duration timeout = absl::ZeroDuration();
  const Message* const given = SetMessageOf(wait, type.FindFieldByName("timeout"));
  if (given != nullptr && given->GetDescriptor() == google::protobuf::Duration::descriptor()) {
    const auto& duration = static_cast<const google::protobuf::Duration&>(*given);
    timeout = absl::Seconds(duration.seconds()) + absl::Nanoseconds(duration.nanos());
  }
  if (timeout < absl::ZeroDuration()) {
    return WithReason(absl::InvalidArgumentError("options.wait.timeout must not be negative."), "WAIT_OUT_OF_RANGE");
  }
  const absl::Duration left = deadline - ToAbslTime(Clock::System().Now());
  prefer.wait = std::clamp(left, absl::ZeroDuration(), std::min(timeout, absl::Seconds(kWaitSecondsMax)));
  const FieldDescriptor* const models = type.FindFieldByName("models");
  if (models != nullptr && models->type() == FieldDescriptor::TYPE_STRING) prefer.models = ExactValuesOf(wait, *models);
  return absl::OkStatus();
}

// Sets or adds a value, if the message has such a field.
void PutIfDeclared(Message& message, const std::string& name, const std::string& text) {
  const FieldDescriptor* const field = message.GetDescriptor()->FindFieldByName(name);
  if (field != nullptr) SetFromText(*field, text, message);
}

}  // namespace

absl::StatusOr<WriteHead> TakeWriteOptions(const CommandRoute& route, const Caller& caller, const std::string& resource,
                                           Admission::Values metadata, absl::Time deadline, Message& request) {
  const FieldDescriptor* const field = FindGrpcField(*request.GetDescriptor(), "options");
  if (field == nullptr || field->message_type() == nullptr) {
    return ReadWriteHead(metadata, route.HeaderRules(), caller.name, resource);
  }
  const Message& options = request.GetReflection()->GetMessage(request, field);
  const std::string request_id = TextOf(options, "request_id");
  const std::string etag = TextOf(options, "etag");
  const auto values = [&](std::string_view header) -> std::vector<std::string_view> {
    if (header == "Idempotency-Key" && !request_id.empty()) return {request_id};
    if (header == "If-Match" && !etag.empty()) return {etag};
    return metadata(header);
  };
  absl::StatusOr<WriteHead> head = ReadWriteHead(values, route.HeaderRules(), caller.name, resource);
  absl::Status checked = head.status();
  const Message* const wait = SetMessageOf(options, options.GetDescriptor()->FindFieldByName("wait"));
  if (head.ok() && wait != nullptr) checked = ReadWaitOption(*wait, deadline, head->prefer);
  request.GetReflection()->ClearField(&request, field);
  if (!checked.ok()) return InTermsOfOptions(checked);
  return head;
}

bool IsOperationType(const google::protobuf::Descriptor& type) {
  return HasAll(type, {"id", "state", "consistency_token"});
}

std::optional<OperationFields> OperationFields::Of(const google::protobuf::Descriptor& response,
                                                   const CommandRoute& route) {
  OperationFields fields = {nullptr};
  for (int i = 0; i < response.field_count(); ++i) {
    const FieldDescriptor* const field = response.field(i);
    const google::protobuf::Descriptor* const type = field->is_repeated() ? nullptr : field->message_type();
    if (type != nullptr && field->name() == "operation" && IsOperationType(*type)) {
      fields.operation = field;
    } else if (route.shows != nullptr && type == &route.shows->shown.type()) {
      fields.resource = field;
    } else {
      return std::nullopt;
    }
  }
  return fields.operation != nullptr ? std::optional(fields) : std::nullopt;
}

void FillOperation(const WriteResult& result, Message& operation) {
  const runtime::CommandOutcome& outcome = result.outcome;
  PutIfDeclared(operation, "id", OperationId{outcome.partition, outcome.id}.Encode());
  PutIfDeclared(operation, "state", outcome.rejection ? "STATE_FAILED" : "STATE_SUCCEEDED");
  PutIfDeclared(operation, std::string(outcome.stream.category()) + "_id", std::string(outcome.stream.key()));
  PutIfDeclared(operation, "version", absl::StrCat(outcome.revision.value()));
  PutIfDeclared(operation, "consistency_token", result.token);
  for (const std::string& model : result.pending) PutIfDeclared(operation, "pending", model);
  if (!outcome.rejection) return;
  PutIfDeclared(operation, "error_reason", outcome.rejection->reason);
  PutIfDeclared(operation, "error_message", outcome.rejection->message);
  const FieldDescriptor* const list = operation.GetDescriptor()->FindFieldByName("violations");
  if (list == nullptr || !list->is_repeated() || list->message_type() == nullptr) return;
  for (const Violation& violation : outcome.rejection->violations) {
    Message& element = *operation.GetReflection()->AddMessage(&operation, list);
    PutIfDeclared(element, "pointer", violation.pointer);
    PutIfDeclared(element, "code", violation.code);
    PutIfDeclared(element, "detail", violation.detail);
  }
}

}  // namespace daybook::app::internal
