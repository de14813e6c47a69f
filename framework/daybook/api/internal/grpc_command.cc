#include "daybook/api/internal/grpc_command.h"

#include <google/protobuf/descriptor.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/write_head.h"
#include "daybook/app/message_json.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"

namespace daybook::app::internal {

namespace pb = google::protobuf;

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

absl::StatusOr<WriteRequest> ReadCommand(const CommandRoute& route, const Caller& caller,
                                         std::unique_ptr<Message> command, Admission::Values values,
                                         absl::Time deadline) {
  DAYBOOK_RETURN_IF_ERROR(CheckVariables(route.path, *command));
  std::string id = route.path.HasId() ? TextOf(*command, "id") : "";
  const auto value = [&](std::string_view variable) { return TextOf(*command, variable); };
  std::string ambiguous = route.AmbiguousVariable(value);
  DAYBOOK_ASSIGN_OR_RETURN(WriteHead head,
                           ReadWriteHead(values, route.HeaderRules(), caller.name, route.path.Fill(value)));
  WriteRequest write{route.part, std::move(command), std::move(head)};
  write.id = std::move(id);
  write.ambiguous = std::move(ambiguous);
  write.deadline = deadline;
  return write;
}

}  // namespace daybook::app::internal
