#include "daybook/api/internal/grpc_command.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/util/time_util.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/grpc_operations.h"
#include "daybook/api/internal/own_requests.h"
#include "daybook/app/internal/json/api_fields.h"
#include "daybook/app/internal/write_head.h"
#include "daybook/app/message_json.h"
#include "daybook/base/internal/violations.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/message_codec.h"

namespace daybook::app::internal {

namespace pb = google::protobuf;

namespace {

Reject MalformedRequest(std::vector<Violation> violations) {
  return {Code::kInvalidArgument, "MALFORMED_REQUEST",
          "The request has fields that are not valid here. BadRequest lists them.", std::move(violations)};
}

bool IsValidTime(const pb::Timestamp& time) {
  using pb::util::TimeUtil;
  return time.seconds() >= TimeUtil::kTimestampMinSeconds && time.seconds() <= TimeUtil::kTimestampMaxSeconds &&
         time.nanos() >= 0 && time.nanos() <= 999'999'999;
}

// Reports and clears each Timestamp that is not a time, so that no conversion sees one. REST cannot send such a value.
// Pointers start at the `body`, as they do in REST.
void TakeInvalidTimes(Message& message, const pb::FieldDescriptor* body, const std::string& pointer,
                      std::vector<Violation>& malformed) {
  if (message.GetDescriptor() == pb::Timestamp::descriptor()) {
    if (IsValidTime(static_cast<const pb::Timestamp&>(message))) return;
    daybook::internal::AddViolation(malformed, pointer, "NOT_A_TIME", "Expected a time of the years 1 to 9999.");
    return message.Clear();
  }
  const pb::Descriptor& type = *message.GetDescriptor();
  const pb::Reflection& fields = *message.GetReflection();
  for (int i = 0; i < type.field_count(); ++i) {
    const pb::FieldDescriptor* const field = type.field(i);
    if (field->message_type() == nullptr || ApiOf(*field).output_only() || ApiOf(*field).grpc_only()) continue;
    const auto place = [&] { return field == body ? pointer : absl::StrCat(pointer, "/", field->name()); };
    if (!field->is_repeated()) {
      if (!fields.HasField(message, field)) continue;
      TakeInvalidTimes(*fields.MutableMessage(&message, field), nullptr, place(), malformed);
      continue;
    }
    for (int at = 0; at < fields.FieldSize(message, field); ++at) {
      Message& element = *fields.MutableRepeatedMessage(&message, field, at);
      TakeInvalidTimes(element, nullptr, field->is_map() ? place() : absl::StrCat(place(), "/", at), malformed);
    }
  }
}

}  // namespace

std::string TextOf(const Message& message, std::string_view name) {
  const pb::FieldDescriptor* const field = message.GetDescriptor()->FindFieldByName(std::string(name));
  if (field == nullptr || field->is_repeated()) return "";
  if (field->cpp_type() == pb::FieldDescriptor::CPPTYPE_STRING)
    return message.GetReflection()->GetString(message, field);
  std::string text;
  AppendJsonValue(message, *field, text);
  if (text.front() == '"') return text.substr(1, text.size() - 2);  // the name of an enum's value
  return text;
}

bool HasAll(const pb::Descriptor& type, const std::vector<std::string>& fields) {
  return std::all_of(fields.begin(), fields.end(),
                     [&](const std::string& name) { return type.FindFieldByName(name) != nullptr; });
}

absl::Status CheckVariables(const PathTemplate& path, const Message& request) {
  for (const std::string& variable : path.variables()) {
    if (!TextOf(request, variable).empty()) continue;
    return WithReason(absl::InvalidArgumentError(absl::StrCat("the field ", variable, " must not be empty")),
                      "BAD_PARAMETER");
  }
  return absl::OkStatus();
}

void CanonicaliseVariables(const PathTemplate& path, Message& request) {
  for (const std::string& variable : path.uuid_variables()) {
    const pb::FieldDescriptor* const field = OwnerFieldOf(*request.GetDescriptor(), variable);
    if (field == nullptr) continue;
    const pb::Reflection& reflection = *request.GetReflection();
    reflection.SetString(&request, field, path.Canonical(variable, reflection.GetString(request, field)));
  }
}

std::vector<std::string_view> TokensOf(const Message& request, std::vector<std::string_view> metadata) {
  const pb::FieldDescriptor* const field = FindGrpcField(*request.GetDescriptor(), "consistency_token");
  if (field == nullptr || field->type() != pb::FieldDescriptor::TYPE_STRING) return metadata;
  std::string unused;  // a generated message has the string itself
  const std::string& token = request.GetReflection()->GetStringReference(request, field, &unused);
  if (!token.empty()) metadata.emplace_back(token);
  return metadata;
}

absl::StatusOr<WriteOrReject> ReadCommand(const CommandRoute& route, const Caller& caller, std::string_view method,
                                          std::unique_ptr<Message> request, Admission::Values values,
                                          absl::Time deadline) {
  DAYBOOK_RETURN_IF_ERROR(CheckVariables(route.path, *request));
  const auto value = [&](std::string_view variable) { return TextOf(*request, variable); };
  WriteRequest write = {.part = route.part, .command = nullptr, .head = {}, .deadline = deadline, .route = &route};
  if (route.path.HasId()) write.id = value("id");
  write.ambiguous = route.AmbiguousVariable(value);
  const std::string resource = route.scope.Fill(value);
  if (!route.part->request) {
    DAYBOOK_ASSIGN_OR_RETURN(write.head, ReadWriteHead(values, route.HeaderRules(), caller.name, resource));
    write.command = std::move(request);
    return write;
  }
  const absl::StatusOr<WriteHead> head = TakeWriteOptions(route, caller, resource, values, deadline, *request);
  write.sent = {absl::StrCat("grpc ", ToAbsl(method)), resource, codec::SerializeDeterministically(*request)};
  std::vector<Violation> malformed;
  CompleteRequestMask(*route.part, *request, malformed);
  if (!malformed.empty()) return MalformedRequest(std::move(malformed));
  TakeInvalidTimes(*request, BodyFieldOf(*route.part), "", malformed);
  CommandOr<std::unique_ptr<Message>> command = CommandOfRequest(route, *request);
  if (!command) malformed.insert(malformed.begin(), command.error());
  if (!malformed.empty()) return MalformedRequest(std::move(malformed));
  write.command = *std::move(command);
  DAYBOOK_ASSIGN_OR_RETURN(write.head, head);
  return write;
}

}  // namespace daybook::app::internal
