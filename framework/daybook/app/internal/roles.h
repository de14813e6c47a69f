#ifndef DAYBOOK_APP_INTERNAL_ROLES_H_
#define DAYBOOK_APP_INTERNAL_ROLES_H_

#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"

namespace daybook::app::internal {

// What a setting makes a process do, as far as this concerns other settings.
enum class ProcessRole {
  kQueryService,
  kGateway,
  kCluster,
  kPublisher,
  kConsumer,
  kListener,
  kTopicListener,
  kCapture,
  kKafkaClient,
  // Options that only some of the roles above accept.
  kQueryOption,
  kGatewayOption,
  kLogOption,  // a gateway refuses it
  kCommandSideOption,
  kWaitsForUpstream,
  kLeavesCluster,
  // Ports of extensions. The value is the address.
  kClusterListener,
  kWritesListener,
  // Tasks that run instead of serving.
  kInit,
  kVerify,
  kShowState,
  kImport,
  kTopicTask,
  kDryRun,
  kMissingRows,
  kPlanUpgrade,
  kRelocate,
  kPrintAccess,
  kChoosesBranches,  // an option of kRelocate and kImport
};

// The roles of a process. Each extension declares its own in AdjustSettings, so that none reads another's settings.
// roles.cc has the table of valid combinations. Thread safety: a value type.
class ProcessRoles {
 public:
  // `setting` names the role in messages. The first declaration of a role wins.
  void Declare(ProcessRole role, std::string setting, std::string value = "") {
    declared_.try_emplace(role, Declared{std::move(setting), std::move(value)});
  }
  // Declares the role unless the caller's setting is empty or false. A program that calls it links Abseil's flags.
  void DeclareIfSet(ProcessRole role, std::string_view setting);

  bool Has(ProcessRole role) const { return declared_.contains(role); }
  // Returns the value of the role's setting, or "" without this role.
  std::string ValueOf(ProcessRole role) const { return Has(role) ? declared_.at(role).value : ""; }

  // kInvalidArgument names the settings that cannot work together.
  absl::Status Check(const std::string& service) const;

 private:
  struct Declared {
    std::string setting;
    std::string value;
  };
  std::map<ProcessRole, Declared> declared_;
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_ROLES_H_
