#include "daybook/app/internal/access/condition.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/update_mask.h"

namespace daybook::app::internal {
namespace {

using google::protobuf::FieldDescriptor;

bool FieldNames(const Message& message, const std::string& name, const std::string& caller) {
  const FieldDescriptor* const field = message.GetDescriptor()->FindFieldByName(name);
  if (field == nullptr || field->type() != FieldDescriptor::TYPE_STRING || caller.empty()) return false;
  const google::protobuf::Reflection& reflection = *message.GetReflection();
  if (!field->is_repeated()) return reflection.GetString(message, field) == caller;
  for (int i = 0; i < reflection.FieldSize(message, field); ++i) {
    if (reflection.GetRepeatedString(message, field, i) == caller) return true;
  }
  return false;
}

absl::Status CallerNotAllowed(const rules::CallerRule& rule, const char* hint = "") {
  return WithReason(
      absl::PermissionDeniedError(absl::StrCat("This request is allowed only for ", DescribeRule(rule), ".", hint)),
      "CALLER_NOT_ALLOWED");
}

// `command` is null for a read.
StateGuard CallerGuardOf(const CallerRules& unmet, const std::string& caller, std::string_view key,
                         const Message* command) {
  std::map<std::string, std::string> sent;
  for (const rules::CallerRule& rule : unmet) {
    for (const std::string& field : rule.fields) sent[field] = command != nullptr ? ClientOf(*command, field) : "";
  }
  return [unmet, caller, is_own_key = !key.empty() && key == caller, sent = std::move(sent)](const Message& state) {
    const auto names = [&](const std::string& field) {
      if (field == kKeyField) return is_own_key;
      const std::string& in_command = sent.at(field);
      if (!in_command.empty() && in_command != caller) return false;
      const bool state_decides = CanNameCaller(*state.GetDescriptor(), field) && state.ByteSizeLong() > 0;
      return state_decides ? FieldNames(state, field, caller) : !in_command.empty();
    };
    const bool is_allowed =
        std::ranges::all_of(unmet, [&](const auto& rule) { return std::ranges::any_of(rule.fields, names); });
    if (is_allowed) return absl::OkStatus();
    const auto names_other = [&](const auto& one) {
      return one.first != kKeyField && !one.second.empty() && one.second != caller;
    };
    return CallerNotAllowed(unmet.front(),
                            std::ranges::any_of(sent, names_other) ? " The command names another caller." : "");
  };
}

absl::Status OwnerCleared() {
  return WithReason(absl::PermissionDeniedError("The update would leave the resource without a client. Send the "
                                                "client's id, or omit that field from the update."),
                    "CLIENT_NOT_ALLOWED");
}

// Returns whether the command's update mask asks to empty this field.
bool ClearsField(const Message& command, const std::string& name) {
  const FieldDescriptor* const mask = codec::internal::UpdateMaskOf(*command.GetDescriptor());
  if (mask == nullptr || OwnerFieldOf(*command.GetDescriptor(), name) == nullptr) return false;
  const std::vector<std::string> paths = codec::internal::MaskedPaths(command, *mask);
  return ClientOf(command, name).empty() && (std::ranges::contains(paths, name) || std::ranges::contains(paths, "*"));
}

// Requires the clients of both the state and the command.
StateGuard OwnerGuardOf(const Requirements& required, const ClientSet& writable, const Message& command) {
  if (required.owner_field.empty() || writable.IsAll()) return nullptr;
  // The next client to name itself would get the aggregate, with its history.
  if (ClearsField(command, required.owner_field)) return [](const Message&) { return OwnerCleared(); };
  return [writable, field = required.owner_field, named = ClientOf(command, required.owner_field),
          is_declared = required.is_owner_declared](const Message& state) {
    const std::string owner = ClientOf(state, field);
    if (is_declared && owner.empty() && state.ByteSizeLong() > 0) return Denied();  // any client could claim it
    const bool known = !owner.empty() || !named.empty();
    const bool allowed = (owner.empty() || writable.Contains(owner)) && (named.empty() || writable.Contains(named));
    return known && allowed ? absl::OkStatus() : Denied();
  };
}

}  // namespace

absl::StatusOr<Condition> Condition::Bind(const Requirements& required, const Caller& caller) {
  Condition condition(required, caller);
  if (caller.roles.IsAll()) return condition;
  DAYBOOK_RETURN_IF_ERROR(CheckRoles(caller, required.roles));
  for (const rules::CallerRule& rule : required.rules) {
    if (std::ranges::any_of(rule.roles, [&](const std::string& role) { return caller.roles.Contains(role); })) continue;
    if (rule.fields.empty()) return CallerNotAllowed(rule);
    condition.unmet_.push_back(rule);
  }
  return condition;
}

// The rules by caller always come first, so that the error does not reveal whether the data exists.
absl::Status Condition::CheckRow(const Message& row) const {
  DAYBOOK_RETURN_IF_ERROR(CheckCaller(row));
  return HasReadableOwner(row) ? absl::OkStatus() : Denied();
}

absl::Status Condition::CheckState(std::string_view key, const Message& state) const {
  DAYBOOK_RETURN_IF_ERROR(CheckCaller(key, state));
  return HasReadableOwner(state) ? absl::OkStatus() : Denied();
}

StateGuard Condition::GuardOf(std::string_view key, const Message& command) const {
  StateGuard by_owner = OwnerGuardOf(*required_, caller_->writable, command);
  if (unmet_.empty()) return by_owner;
  return [by_caller = CallerGuardOf(unmet_, caller_->name, key, &command),
          by_owner = std::move(by_owner)](const Message& state) {
    DAYBOOK_RETURN_IF_ERROR(by_caller(state));
    return by_owner ? by_owner(state) : absl::OkStatus();
  };
}

absl::Status Condition::CheckEmptied(std::string_view key, const Message& state) const {
  const auto needs_no_state = [&](const std::string& field) {
    return field == kKeyField ? key == caller_->name : !CanNameCaller(*state.GetDescriptor(), field);
  };
  for (const rules::CallerRule& rule : unmet_) {
    if (std::ranges::none_of(rule.fields, needs_no_state)) return CallerNotAllowed(rule);
  }
  const bool had_owner = OwnerFieldOf(*state.GetDescriptor(), owner_field()) != nullptr;
  return had_owner && !caller_->writable.IsAll() ? Denied() : absl::OkStatus();
}

absl::Status Condition::CheckCaller(const Message& message) const {
  return NamesCaller(message) ? absl::OkStatus() : CallerNotAllowed(unmet_.front());
}

absl::Status Condition::CheckCaller(std::string_view key, const Message& state) const {
  return unmet_.empty() ? absl::OkStatus() : CallerGuardOf(unmet_, caller_->name, key, nullptr)(state);
}

bool Condition::NamesCaller(const Message& message) const {
  const auto names = [&](const std::string& field) { return FieldNames(message, field, caller_->name); };
  return std::ranges::all_of(unmet_, [&](const auto& rule) { return std::ranges::any_of(rule.fields, names); });
}

bool Condition::HasReadableOwner(const Message& message) const {
  if (caller_->readable.IsAll() || owner_field().empty()) return true;
  const std::string client = ClientOf(message, owner_field());
  return !client.empty() && caller_->readable.Contains(client);
}

absl::StatusOr<std::vector<Condition>> BindAny(const std::vector<Requirements>& alternatives, const Caller& caller) {
  std::vector<Condition> conditions;
  absl::Status refusal;
  for (const Requirements& required : alternatives) {
    absl::StatusOr<Condition> bound = Condition::Bind(required, caller);
    refusal.Update(bound.status());
    if (bound.ok()) conditions.push_back(*std::move(bound));
  }
  if (conditions.empty()) return refusal.ok() ? Denied() : refusal;
  return conditions;
}

const FieldDescriptor* OwnerFieldOf(const google::protobuf::Descriptor& type, const std::string& name) {
  const FieldDescriptor* const field = type.FindFieldByName(name);
  return field != nullptr && field->type() == FieldDescriptor::TYPE_STRING && !field->is_repeated() ? field : nullptr;
}

bool CanNameCaller(const google::protobuf::Descriptor& type, const std::string& field) {
  const FieldDescriptor* const found = type.FindFieldByName(field);
  return found != nullptr && found->type() == FieldDescriptor::TYPE_STRING;
}

std::string ClientOf(const Message& message, const std::string& owner_field) {
  const FieldDescriptor* const field = OwnerFieldOf(*message.GetDescriptor(), owner_field);
  return field == nullptr ? "" : message.GetReflection()->GetString(message, field);
}

absl::Status Denied() {
  return WithReason(absl::PermissionDeniedError("The caller may not access this client's data, or it does not exist."),
                    "CLIENT_NOT_ALLOWED");
}

absl::Status RuleMissing(const std::string& use, const std::string& alternative) {
  return WithReason(absl::PermissionDeniedError(
                        absl::StrCat("The data is protected, but no rule says who may ", use,
                                     ". The service must Protect its aggregate or row type, or ", alternative, ".")),
                    "RULE_MISSING");
}

absl::Status CheckMayWrite(const Caller& caller) {
  if (!caller.is_read_only) return absl::OkStatus();
  return WithReason(absl::PermissionDeniedError("The caller may only read. Use a token with the scope for writes."),
                    "SCOPE_REQUIRED");
}

absl::Status CheckRoles(const Caller& caller, const std::vector<std::string>& roles) {
  for (const std::string& role : roles) {
    if (caller.roles.Contains(role)) continue;
    return WithReason(
        absl::PermissionDeniedError(absl::StrCat("This request needs the role ", role, ", which the caller lacks.")),
        "ROLE_REQUIRED");
  }
  return absl::OkStatus();
}

std::string DescribeRule(const rules::CallerRule& rule) {
  std::vector<std::string> alternatives;
  for (const std::string& role : rule.roles) alternatives.push_back("the role " + role);
  for (const std::string& field : rule.fields) alternatives.push_back("the caller in " + field);
  return absl::StrJoin(alternatives, ", or ");
}

}  // namespace daybook::app::internal
