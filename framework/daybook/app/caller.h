#ifndef DAYBOOK_APP_CALLER_H_
#define DAYBOOK_APP_CALLER_H_

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/time/time.h"

namespace daybook::runtime {
struct CallerRights;
}  // namespace daybook::runtime

namespace daybook::app {

// Either all clients, or a list of client ids.
//
//   ClientSet::Of({"EBPCLI000042"}).Contains("EBPCLI000042")
//
// Thread safety: a value type.
class ClientSet {
 public:
  ClientSet() = default;  // none
  static ClientSet All();
  // Ignores duplicates.
  static ClientSet Of(std::vector<std::string> client_ids);

  bool Contains(std::string_view client_id) const;
  // Returns true only for All(). Only such a caller may learn that a resource does not exist.
  bool IsAll() const { return all_; }
  // Returns the named clients in order; none for All().
  const std::vector<std::string>& ids() const { return ids_; }

 private:
  bool all_ = false;
  std::vector<std::string> ids_;  // sorted
};

// Either all roles, or a list of role names.
using RoleSet = ClientSet;

// The identity and rights of a request's sender. Admission reads them once per request.
//
// Thread safety: a value type.
struct Caller {
  std::string name = "anonymous";
  ClientSet readable;
  ClientSet writable;
  RoleSet roles = {};
  absl::Time expires_at = absl::InfiniteFuture();  // of its credential; its subscriptions end then
  bool is_read_only = false;                       // it may send no command, whatever its roles
  bool accepts_partial_results = false;            // its request has `Prefer: handling=lenient`

  // Returns a caller with every right, as in a service without access control.
  static Caller Unlimited(std::string name = "anonymous") {
    return {std::move(name), ClientSet::All(), ClientSet::All(), RoleSet::All()};
  }
};

// Returns the CommandOptions::rights for this caller's commands. Pipeline sets them. A route that calls an executor
// directly must set them itself, or its decisions act as the service.
std::shared_ptr<const runtime::CallerRights> RightsOf(const Caller& caller);

}  // namespace daybook::app

namespace daybook::rules {

// Admits a caller who has any of the roles, or whom any of the fields names. Pass it to App::Protect or Allow:
//
//   Role("staff") || CallerIs("student_id")
//
// Thread safety: a value type.
struct CallerRule {
  std::vector<std::string> roles = {};
  std::vector<std::string> fields = {};
};

inline CallerRule Role(std::string role) { return {.roles = {std::move(role)}}; }
// `field` is a string field of the route's command, state, row or request. "id" stands for the aggregate's key.
inline CallerRule CallerIs(std::string field) { return {.fields = {std::move(field)}}; }
CallerRule operator||(CallerRule one, const CallerRule& other);

}  // namespace daybook::rules

#endif  // DAYBOOK_APP_CALLER_H_
