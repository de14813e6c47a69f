#ifndef DAYBOOK_APP_INTERNAL_ACCESS_CONDITION_H_
#define DAYBOOK_APP_INTERNAL_ACCESS_CONDITION_H_

#include <google/protobuf/descriptor.h>

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/caller.h"
#include "daybook/app/internal/service_parts.h"

// Every access decision on data has two steps. Binding a route's requirements to a caller gives a refusal or a
// Condition. Each function that loads or changes data then takes that Condition, and tests the data with it.
namespace daybook::app::internal {

// A request must pass all of them.
using CallerRules = std::vector<rules::CallerRule>;

// In a rule for an aggregate, this field stands for its key.
inline constexpr std::string_view kKeyField = "id";

// All that OwnedBy, Protect, Needs and Allow demand of a route's callers. Thread safety: a value type.
struct Requirements {
  std::string owner_field = {};  // "" = the data is shared
  bool is_owner_declared = false;
  std::vector<std::string> roles = {};
  CallerRules rules = {};
  bool is_unprotected = false;
  bool needs_all_clients = false;  // for writing

  // Returns whether only the owner rule applies.
  bool empty() const { return roles.empty() && rules.empty(); }
};

// What the data must say for one caller to use it. A refusal is the same for foreign data and for missing data.
//
// Thread safety: a value type. The requirements and the caller outlive it.
class Condition {
 public:
  // Fails with ROLE_REQUIRED or CALLER_NOT_ALLOWED if no data can admit the caller.
  static absl::StatusOr<Condition> Bind(const Requirements& required, const Caller& caller);

  // Returns whether the caller may read everything, so that nothing needs to be loaded for a test.
  bool ReadsAll() const { return unmet_.empty() && (caller_->readable.IsAll() || owner_field().empty()); }
  // Tests a row. The Check methods fail with CALLER_NOT_ALLOWED or CLIENT_NOT_ALLOWED.
  bool Admits(const Message& row) const { return HasReadableOwner(row) && NamesCaller(row); }
  absl::Status CheckRow(const Message& row) const;
  // Tests an aggregate for a read.
  absl::Status CheckState(std::string_view key, const Message& state) const;
  // Returns the test for a write, which may outlive the caller; null if every state passes. `key` is "" if it is
  // generated.
  StateGuard GuardOf(std::string_view key, const Message& command) const;
  // Tests a write to an aggregate that has events, but an empty state. Its next owner would get its history.
  absl::Status CheckEmptied(std::string_view key, const Message& state) const;

  // These test the rules by caller alone.
  absl::Status CheckCaller(const Message& message) const;
  absl::Status CheckCaller(std::string_view key, const Message& state) const;
  bool NamesCaller(const Message& message) const;
  // Tests the owner rule alone. A message without a client needs the right to read all clients.
  bool HasReadableOwner(const Message& message) const;

  // For an index: a row has a readable client in owner_field(), and the caller in one field of each unmet() rule.
  const Caller& caller() const { return *caller_; }
  const std::string& owner_field() const { return required_->owner_field; }
  const CallerRules& unmet() const { return unmet_; }

 private:
  Condition(const Requirements& required, const Caller& caller) : required_(&required), caller_(&caller) {}

  const Requirements* required_;
  const Caller* caller_;
  CallerRules unmet_;  // by the caller's roles
};

// Binds alternatives, of which the data must pass one. If none can admit the caller, returns the first refusal.
absl::StatusOr<std::vector<Condition>> BindAny(const std::vector<Requirements>& alternatives, const Caller& caller);

// Returns the type's singular string field with this name, or null.
const google::protobuf::FieldDescriptor* OwnerFieldOf(const google::protobuf::Descriptor& type,
                                                      const std::string& name);
// Returns whether the type has a singular or repeated string field with this name.
bool CanNameCaller(const google::protobuf::Descriptor& type, const std::string& field);
// Returns the client in the message's `owner_field`, or "".
std::string ClientOf(const Message& message, const std::string& owner_field);

// Returns CLIENT_NOT_ALLOWED.
absl::Status Denied();
// Returns RULE_MISSING, for a use of protected data that no start could have checked.
absl::Status RuleMissing(const std::string& use, const std::string& alternative);
// Returns SCOPE_REQUIRED for a read-only caller.
absl::Status CheckMayWrite(const Caller& caller);
// Returns ROLE_REQUIRED, naming the first of `roles` that the caller lacks.
absl::Status CheckRoles(const Caller& caller, const std::vector<std::string>& roles);

// Returns text such as "the role staff, or the caller in student_id".
std::string DescribeRule(const rules::CallerRule& rule);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_ACCESS_CONDITION_H_
