#include "daybook/app/internal/api/caller_rules.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/app/internal/api/access_rules.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"

namespace daybook::app::internal {
namespace {

constexpr std::string_view kKeyField = "id";

const google::protobuf::FieldDescriptor* NamingField(const Message& type, const std::string& name) {
  const google::protobuf::FieldDescriptor* const field = type.GetDescriptor()->FindFieldByName(name);
  return field != nullptr && field->type() == google::protobuf::FieldDescriptor::TYPE_STRING ? field : nullptr;
}

bool FieldNames(const Message& message, const std::string& name, const std::string& caller) {
  const google::protobuf::FieldDescriptor* const field = NamingField(message, name);
  if (field == nullptr || caller.empty()) return false;
  const google::protobuf::Reflection& reflection = *message.GetReflection();
  if (!field->is_repeated()) return reflection.GetString(message, field) == caller;
  for (int i = 0; i < reflection.FieldSize(message, field); ++i) {
    if (reflection.GetRepeatedString(message, field, i) == caller) return true;
  }
  return false;
}

// It is the same for foreign data and for missing data.
absl::Status CallerNotAllowed(const rules::CallerRule& rule) {
  return WithReason(
      absl::PermissionDeniedError(absl::StrCat("This request is allowed only for ", DescribeRule(rule), ".")),
      "CALLER_NOT_ALLOWED");
}

// What a rule's fields can refer to on one route.
struct RuleTarget {
  CallerRules* declared;
  std::string path;
  const Message* request = nullptr;  // only singular fields count, because a caller could add itself to a list
  const Message* stored = nullptr;
  std::string category = {};
};

std::optional<RuleTarget> LastRuleTarget(ServiceParts& parts) {
  using Kind = ServiceParts::Route;
  if (parts.last_route == Kind::kCommand) {
    CommandPart& route = parts.commands.back();
    return RuleTarget{&route.caller_rules, route.path, route.type, nullptr, route.category};
  }
  if (parts.last_route == Kind::kView) {
    ViewPart& route = parts.views.back();
    return RuleTarget{&route.caller_rules, route.path, nullptr, route.type};
  }
  if (parts.last_route == Kind::kQuery) {
    QueryPart& route = parts.queries.back();
    return RuleTarget{&route.caller_rules, route.path, route.request};
  }
  if (parts.last_route != Kind::kHistory) return std::nullopt;
  HistoryPart& route = parts.histories.back();
  return RuleTarget{&route.caller_rules, route.path, nullptr, nullptr, route.category};
}

}  // namespace

absl::Status AddCallerRule(const rules::CallerRule& rule, ServiceParts& parts) {
  std::optional<RuleTarget> target = LastRuleTarget(parts);
  if (!target) return absl::InvalidArgumentError("App::Allow must follow the route that it restricts");
  const auto refuse = [&](const auto&... why) {
    return absl::InvalidArgumentError(absl::StrCat("App::Allow on ", target->path, ": ", why...));
  };
  if (!target->category.empty()) {
    const auto aggregate = std::ranges::find(parts.aggregates, target->category, &AggregatePart::category);
    if (aggregate == parts.aggregates.end()) return refuse("add its aggregate first, with App::Add");
    target->stored = aggregate->fold.empty;
  }
  if (rule.roles.empty() && rule.fields.empty()) return refuse("the rule is empty. Use Role or CallerIs");
  for (const std::string& role : rule.roles) {
    if (!Admission::IsRole(role)) return refuse("\"", role, "\" is not a valid role");
  }
  for (const std::string& field : rule.fields) {
    const bool is_key = field == kKeyField && !target->category.empty();
    const bool is_sent =
        target->request != nullptr && OwnerFieldOf(*target->request->GetDescriptor(), field) != nullptr;
    if (is_key || is_sent || (target->stored != nullptr && NamingField(*target->stored, field) != nullptr)) continue;
    return refuse((target->stored != nullptr ? target->stored : target->request)->GetTypeName(),
                  " has no string field ", field, ". Add it, or correct CallerIs");
  }
  target->declared->push_back(rule);
  parts.has_caller_rules = true;
  parts.restricts_reads_by_caller |= parts.last_route != ServiceParts::Route::kCommand;
  return absl::OkStatus();
}

absl::StatusOr<CallerRules> UnmetRules(const CallerRules& all, const Caller& caller) {
  CallerRules unmet;
  if (caller.roles.IsAll()) return unmet;
  for (const rules::CallerRule& rule : all) {
    if (std::ranges::any_of(rule.roles, [&](const std::string& role) { return caller.roles.Contains(role); })) continue;
    if (rule.fields.empty()) return CallerNotAllowed(rule);
    unmet.push_back(rule);
  }
  return unmet;
}

bool NamesCaller(const CallerRules& unmet, const std::string& caller, const Message& message) {
  const auto names = [&](const std::string& field) { return FieldNames(message, field, caller); };
  return std::ranges::all_of(unmet, [&](const auto& rule) { return std::ranges::any_of(rule.fields, names); });
}

absl::Status CheckCaller(const CallerRules& all, const Caller& caller, const Message& message) {
  DAYBOOK_ASSIGN_OR_RETURN(const CallerRules unmet, UnmetRules(all, caller));
  return NamesCaller(unmet, caller.name, message) ? absl::OkStatus() : CallerNotAllowed(unmet.front());
}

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
      const bool state_decides = NamingField(state, field) != nullptr && state.ByteSizeLong() > 0;
      return state_decides ? FieldNames(state, field, caller) : !in_command.empty();
    };
    const bool is_allowed =
        std::ranges::all_of(unmet, [&](const auto& rule) { return std::ranges::any_of(rule.fields, names); });
    return is_allowed ? absl::OkStatus() : CallerNotAllowed(unmet.front());
  };
}

std::string DescribeRule(const rules::CallerRule& rule) {
  std::vector<std::string> alternatives;
  for (const std::string& role : rule.roles) alternatives.push_back("the role " + role);
  for (const std::string& field : rule.fields) alternatives.push_back("the caller in " + field);
  return absl::StrJoin(alternatives, ", or ");
}

}  // namespace daybook::app::internal
