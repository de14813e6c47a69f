#ifndef DAYBOOK_APP_INTERNAL_ACCESS_ACCESS_RULES_H_
#define DAYBOOK_APP_INTERNAL_ACCESS_ACCESS_RULES_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/internal/access/condition.h"

namespace daybook::app::internal {

// Applies the policy to a service's aggregates: to commands, to their use by other decisions, and to outcomes.
//
// Thread safety: const, from any thread.
class AccessRules {
 public:
  explicit AccessRules(const ServiceParts& parts);

  const Requirements& OwnerRuleOf(std::string_view category) const { return Of(category).owner; }
  const Requirements& RequirementsOf(std::string_view category, const Message& command) const;

  // Returns the guard of a caller's command, as Condition::GuardOf does. Fails with kPermissionDenied.
  absl::StatusOr<StateGuard> GuardOf(const Caller& caller, std::string_view category, std::string_view key,
                                     const Message& command) const;

  // Checks Context::Read or Context::Try. Fails with kPermissionDenied.
  absl::Status CheckUse(const runtime::CallerRights& rights, const runtime::internal::AggregateUse& use) const;

  // Returns whether any outcome is hidden from this caller, who then must not learn which ones exist.
  bool RestrictsOutcomes(const Caller& caller) const;
  // Checks the lookup of such a caller. `load` returns the state of the outcome's aggregate.
  absl::Status CheckOutcome(const Caller& caller, const runtime::CommandOutcome& outcome,
                            absl::FunctionRef<absl::StatusOr<std::unique_ptr<Message>>()> load) const;

 private:
  struct AggregateRules {
    Requirements owner;
    std::map<const google::protobuf::Descriptor*, Requirements> commands = {};
    std::vector<Requirements> readers = {};
    bool writes_need_rule = false;
  };

  const AggregateRules& Of(std::string_view category) const;
  absl::StatusOr<Condition> BindCommand(const Caller& caller, std::string_view category, const Message& command) const;
  absl::Status CheckUseBy(const Caller& caller, const runtime::internal::AggregateUse& use) const;

  const AggregateRules unknown_;  // for a category that the service lacks
  std::map<std::string, AggregateRules, std::less<>> aggregates_;
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_ACCESS_ACCESS_RULES_H_
