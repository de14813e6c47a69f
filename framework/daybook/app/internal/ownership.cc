#include "daybook/app/internal/ownership.h"

#include <google/protobuf/descriptor.h>

#include <optional>
#include <string>

#include "daybook/base/reason.h"

namespace daybook::app::internal {

namespace {

using google::protobuf::FieldDescriptor;

// nullopt: the message's type says nothing of clients.
std::optional<std::string> ClientOf(const Message& message) {
  const FieldDescriptor* const field = message.GetDescriptor()->FindFieldByName("client_id");
  if (field == nullptr || field->type() != FieldDescriptor::TYPE_STRING || field->is_repeated()) return std::nullopt;
  return message.GetReflection()->GetString(message, field);
}

}  // namespace

bool IsAllowed(const ClientSet& allowed, const Message& message) {
  if (allowed.IsAll()) return true;
  const std::optional<std::string> client = ClientOf(message);
  return client && !client->empty() && allowed.Contains(*client);
}

absl::Status Denied() {
  return WithReason(absl::PermissionDeniedError("The caller may not access this client's data, or it does not exist."),
                    "CLIENT_NOT_ALLOWED");
}

StateGuard GuardOf(const ClientSet& writable, const Message& command) {
  if (writable.IsAll()) return nullptr;
  const std::string named = ClientOf(command).value_or("");
  return [writable, named](const Message& state) {
    const std::string owner = ClientOf(state).value_or("");
    const bool known = !owner.empty() || !named.empty();
    const bool allowed = (owner.empty() || writable.Contains(owner)) && (named.empty() || writable.Contains(named));
    return known && allowed ? absl::OkStatus() : Denied();
  };
}

}  // namespace daybook::app::internal
