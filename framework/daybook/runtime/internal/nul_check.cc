#include "daybook/runtime/internal/nul_check.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"

namespace daybook::runtime::internal {
namespace {

// Returns the path of the first string field with a NUL, or "".
std::string FindNulField(const google::protobuf::Message& message) {
  using Field = google::protobuf::FieldDescriptor;
  const google::protobuf::Reflection& values = *message.GetReflection();
  std::vector<const Field*> fields;
  values.ListFields(message, &fields);
  std::string scratch;
  for (const Field* const field : fields) {
    const bool is_list = field->is_repeated();
    const bool is_text = field->type() == Field::TYPE_STRING;
    if (!is_text && field->message_type() == nullptr) continue;
    for (int i = 0, count = is_list ? values.FieldSize(message, field) : 1; i < count; ++i) {
      if (is_text) {
        const std::string& text = is_list ? values.GetRepeatedStringReference(message, field, i, &scratch)
                                          : values.GetStringReference(message, field, &scratch);
        if (text.find('\0') != std::string::npos) return std::string(field->name());
        continue;
      }
      const std::string inner =
          FindNulField(is_list ? values.GetRepeatedMessage(message, field, i) : values.GetMessage(message, field));
      if (!inner.empty()) return absl::StrCat(field->name(), ".", inner);
    }
  }
  return "";
}

}  // namespace

absl::Status CheckNoNul(const Request& request) {
  if (!request.ops->refuses_nul || request.message() == nullptr || !request.options.source_change.empty())
    return absl::OkStatus();
  const std::string field = FindNulField(*request.message());
  if (field.empty()) return absl::OkStatus();
  return WithReason(absl::InvalidArgumentError(
                        absl::StrCat("The field ", field, " has a NUL character, which cannot be stored. Remove it.")),
                    "NUL_IN_TEXT");
}

}  // namespace daybook::runtime::internal
