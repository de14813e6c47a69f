#include "daybook/codec/internal/update_mask.h"

#include <google/protobuf/field_mask.pb.h>

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace daybook::codec::internal {
namespace {

void AddSetPaths(const google::protobuf::Message& message, const std::string& prefix, std::vector<std::string>& paths) {
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  message.GetReflection()->ListFields(message, &fields);
  for (const google::protobuf::FieldDescriptor* const field : fields) {
    if (IsPatchedByMember(*field)) {
      AddSetPaths(message.GetReflection()->GetMessage(message, field), absl::StrCat(prefix, field->name(), "."), paths);
    } else {
      paths.push_back(absl::StrCat(prefix, field->name()));
    }
  }
}

}  // namespace

const google::protobuf::FieldDescriptor* UpdateMaskOf(const google::protobuf::Descriptor& command) {
  const google::protobuf::FieldDescriptor* const field = command.FindFieldByName("update_mask");
  const bool fits =
      field != nullptr && !field->is_repeated() && field->message_type() == google::protobuf::FieldMask::descriptor();
  return fits ? field : nullptr;
}

bool IsPatchedByMember(const google::protobuf::FieldDescriptor& field) {
  const google::protobuf::Descriptor* const type = field.message_type();
  return type != nullptr && !field.is_repeated() && type->field_count() > 0 &&
         type->file()->package() != "google.protobuf";
}

std::vector<std::string> MaskedPaths(const google::protobuf::Message& command,
                                     const google::protobuf::FieldDescriptor& mask) {
  const auto& given =
      static_cast<const google::protobuf::FieldMask&>(command.GetReflection()->GetMessage(command, &mask));
  std::vector<std::string> paths(given.paths().begin(), given.paths().end());
  if (paths.empty()) {
    AddSetPaths(command, "", paths);
    std::erase(paths, mask.name());
  }
  std::ranges::sort(paths);
  paths.erase(std::ranges::unique(paths).begin(), paths.end());
  return paths;
}

}  // namespace daybook::codec::internal
