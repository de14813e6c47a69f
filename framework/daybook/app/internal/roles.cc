#include "daybook/app/internal/roles.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_replace.h"

namespace daybook::app::internal {
namespace {

// Refuses any of `roles` together with any of `with`, or always if that is empty, unless there is one of `unless`.
struct RoleRule {
  std::vector<ProcessRole> roles;
  std::vector<ProcessRole> with = {};
  std::vector<ProcessRole> unless = {};
  const char* message;
};

std::vector<RoleRule> RoleRules() {
  using enum ProcessRole;
  const char* const one_task = "$role cannot be combined with $with. Run one task at a time";
  const char* const needs_gateway =
      "$role cannot be combined with $with. Remove $role, and capture the database in another process, with "
      "`$service --gateway_only`. The service executes the gateway's commands with --consume_commands";
  return {
      {.roles = {kQueryService, kPublisher, kConsumer, kLogOption, kVerify, kShowState, kCluster, kLeavesCluster,
                 kListener, kTopicListener, kWaitsForUpstream, kDryRun, kPlanUpgrade, kRelocate, kPrintAccess},
       .with = {kGateway},
       .message = "$role cannot be combined with $with, because a gateway has no log and no API. Set it in another "
                  "process"},
      // Without this rule, a gateway that lacks its flag would capture into a new log.
      {.roles = {kGatewayOption}, .unless = {kGateway}, .message = "$role needs --gateway_only"},
      {.roles = {kPublisher, kConsumer, kTopicTask, kCommandSideOption, kVerify, kShowState, kCluster, kLeavesCluster,
                 kListener, kTopicListener, kCapture, kMissingRows, kDryRun, kPlanUpgrade, kRelocate},
       .with = {kQueryService},
       .message =
           "$role cannot be combined with $with, because a query service has no log. Set it on the command side"},
      {.roles = {kInit},
       .with = {kQueryService, kGateway},
       .message =
           "$role cannot be combined with $with, which has no log and fills a new directory itself. Remove $role"},
      {.roles = {kInit},
       .with = {kVerify, kShowState, kImport, kTopicTask, kDryRun, kMissingRows, kPlanUpgrade, kRelocate, kPrintAccess,
                kLeavesCluster},
       .message = one_task},
      {.roles = {kLeavesCluster}, .with = {kCluster}, .message = "$role cannot be combined with $with"},
      {.roles = {kVerify, kShowState, kImport, kDryRun, kMissingRows}, .with = {kTopicTask}, .message = one_task},
      {.roles = {kDryRun, kMissingRows}, .with = {kVerify}, .message = one_task},
      {.roles = {kDryRun}, .with = {kMissingRows}, .message = one_task},
      {.roles = {kPlanUpgrade, kRelocate},
       .with = {kVerify, kShowState, kImport, kTopicTask, kDryRun, kMissingRows},
       .message = one_task},
      {.roles = {kPlanUpgrade}, .with = {kRelocate}, .message = one_task},
      {.roles = {kPrintAccess},
       .with = {kVerify, kShowState, kImport, kTopicTask, kDryRun, kMissingRows, kPlanUpgrade, kRelocate},
       .message = one_task},
      {.roles = {kRelocate},
       .with = {kCluster},
       .message = "$role cannot be combined with $with. Use --cluster_import, with a new topic"},
      {.roles = {kChoosesBranches},
       .unless = {kRelocate, kImport},
       .message = "$role needs --relocate_from or --cluster_import"},
      // An import only copies the log, so it may run with the settings of the old service.
      {.roles = {kCapture}, .with = {kCluster}, .unless = {kDryRun, kImport}, .message = needs_gateway},
      {.roles = {kCapture}, .with = {kConsumer}, .unless = {kDryRun}, .message = needs_gateway},
      // Without this rule, a query service that lacks its flag would accept writes into a new log.
      {.roles = {kQueryOption}, .unless = {kQueryService}, .message = "$role needs --queries_only"},
      {.roles = {kWaitsForUpstream},
       .unless = {kConsumer, kQueryService},
       .message = "$role needs --consume_commands or --queries_only"},
      {.roles = {kImport}, .unless = {kCluster}, .message = "$role needs --cluster, the topic to copy to"},
      {.roles = {kPublisher, kConsumer, kTopicTask},
       .unless = {kKafkaClient},
       .message = "$role needs --kafka_brokers"},
  };
}

}  // namespace

absl::Status ProcessRoles::Check(const std::string& service) const {
  const auto first_setting = [this](const std::vector<ProcessRole>& roles) -> std::string {
    const auto found = std::ranges::find_if(roles, [this](ProcessRole role) { return Has(role); });
    return found == roles.end() ? "" : "--" + declared_.at(*found).setting;
  };
  for (const RoleRule& rule : RoleRules()) {
    const std::string role = first_setting(rule.roles);
    const std::string with = first_setting(rule.with);
    if (role.empty() || (with.empty() && !rule.with.empty()) || !first_setting(rule.unless).empty()) continue;
    return absl::InvalidArgumentError(
        absl::StrReplaceAll(rule.message, {{"$role", role}, {"$with", with}, {"$service", service}}));
  }
  return absl::OkStatus();
}

}  // namespace daybook::app::internal
