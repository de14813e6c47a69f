#include "daybook/api/internal/own_requests.h"

#include <google/protobuf/field_mask.pb.h>
#include <google/protobuf/util/field_mask_util.h>

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/grpc_command.h"
#include "daybook/app/internal/json/api_fields.h"
#include "daybook/base/internal/violations.h"
#include "daybook/codec/copy_fields.h"
#include "daybook/codec/internal/update_mask.h"

namespace daybook::app::internal {
namespace {

// Returns a field with the option daybook.v1.rule in the type, or in a type inside it.
const FieldDescriptor* FindRuledField(const google::protobuf::Descriptor& type,
                                      std::set<const google::protobuf::Descriptor*>& seen) {
  if (!seen.insert(&type).second) return nullptr;
  for (int i = 0; i < type.field_count(); ++i) {
    const FieldDescriptor* const field = type.field(i);
    if (field->options().HasExtension(v1::rule)) return field;
    const auto* const inner = field->message_type();
    if (const FieldDescriptor* const found = inner != nullptr ? FindRuledField(*inner, seen) : nullptr) return found;
  }
  return nullptr;
}

bool IsUpdatablePath(const google::protobuf::Descriptor& type, const std::string& path) {
  std::vector<const FieldDescriptor*> fields;
  return google::protobuf::util::FieldMaskUtil::GetFieldDescriptors(&type, path, &fields) && !fields.empty() &&
         !path.starts_with('.') && !path.ends_with('.') && !path.contains("..") &&
         std::ranges::all_of(fields, [](const auto* field) { return IsWritable(*field, WriteKind::kUpdate); });
}

}  // namespace

absl::Status CheckRequestPart(const CommandPart& command) {
  const RequestPart& request = *command.request;
  const auto refuse = [&](const auto&... why) {
    return absl::InvalidArgumentError(
        absl::StrCat("the route ", command.path, " for ", request.type->GetTypeName(), ": ", why...));
  };
  if (request.command != nullptr && request.command != command.type) {
    return refuse("the function of From must return a ", command.type->GetTypeName());
  }
  const FieldDescriptor* const body = BodyFieldOf(command);
  if (!request.options.body.empty() && (body == nullptr || body->message_type() == nullptr || body->is_repeated())) {
    return refuse("the body must be a singular message field, which ", request.options.body, " is not");
  }
  if (PathTemplate(command.path).HasId() && OwnerFieldOf(*request.type->GetDescriptor(), "id") == nullptr) {
    return refuse("the message has no string field id for {id}");
  }
  std::set<const google::protobuf::Descriptor*> seen;
  const bool is_command = request.type == command.type;
  if (const FieldDescriptor* const ruled =
          is_command ? nullptr : FindRuledField(*request.type->GetDescriptor(), seen)) {
    return refuse("only the rules of commands are enforced. Move the rule of ", ruled->full_name(), " there");
  }
  return absl::OkStatus();
}

const FieldDescriptor* BodyFieldOf(const CommandPart& command) {
  if (!command.request || command.request->options.body.empty()) return nullptr;
  return command.request->type->GetDescriptor()->FindFieldByName(command.request->options.body);
}

const google::protobuf::Descriptor& BodyTypeOf(const CommandPart& command) {
  const FieldDescriptor* const body = BodyFieldOf(command);
  return body != nullptr ? *body->message_type() : *command.RequestType().GetDescriptor();
}

const FieldDescriptor* BodyMaskOf(const CommandPart& command) {
  if (command.method != http::Method::kPatch) return nullptr;
  return codec::internal::UpdateMaskOf(*command.RequestType().GetDescriptor());
}

bool IsWritable(const FieldDescriptor& field, WriteKind kind) {
  const v1::FieldApi& api = ApiOf(field);
  return !api.output_only() && !api.grpc_only() &&
         !(kind == WriteKind::kCreate ? api.update_only() : api.create_only());
}

void CompleteRequestMask(const CommandPart& command, Message& request, std::vector<Violation>& malformed) {
  const FieldDescriptor* const mask_field = BodyMaskOf(command);
  if (mask_field == nullptr) return;
  const FieldDescriptor* const body_field = BodyFieldOf(command);
  const Message& body = body_field != nullptr ? request.GetReflection()->GetMessage(request, body_field) : request;
  const google::protobuf::Descriptor& type = *body.GetDescriptor();
  auto& mask =
      static_cast<google::protobuf::FieldMask&>(*request.GetReflection()->MutableMessage(&request, mask_field));
  if (mask.paths_size() == 1 && mask.paths(0) == "*") {
    mask.clear_paths();
    for (int i = 0; i < type.field_count(); ++i) {
      const FieldDescriptor& field = *type.field(i);
      if (IsWritable(field, WriteKind::kUpdate) && IsWritable(field, WriteKind::kCreate)) mask.add_paths(field.name());
    }
  } else if (mask.paths().empty()) {
    std::vector<const FieldDescriptor*> set;
    body.GetReflection()->ListFields(body, &set);
    for (const FieldDescriptor* const field : set) {
      if (body_field != nullptr || !ApiOf(*field).grpc_only()) mask.add_paths(field->name());
    }
  }
  for (const std::string& path : mask.paths()) {
    if (IsUpdatablePath(type, path)) continue;
    daybook::internal::AddViolation(malformed, "/update_mask", "UNKNOWN_FIELD",
                                    absl::StrCat("\"", path, "\" cannot be updated."));
  }
}

CommandOr<std::unique_ptr<Message>> CommandOfRequest(const CommandRoute& route, Message& request) {
  CanonicaliseVariables(route.path, request);
  const RequestPart& part = *route.part->request;
  if (part.to_command) return part.to_command(request);
  std::unique_ptr<Message> command(route.part->type->New());
  codec::CopyFields(request, *command);
  return command;
}

void PointIntoBody(const CommandPart& command, std::vector<Violation>& violations) {
  if (!command.request || command.request->options.element_of.empty()) return;
  const std::string list = absl::StrCat("/", command.request->options.element_of, "/");
  for (Violation& violation : violations) {
    if (violation.pointer.starts_with(list)) violation.pointer.erase(0, violation.pointer.find('/', list.size()));
  }
}

}  // namespace daybook::app::internal
