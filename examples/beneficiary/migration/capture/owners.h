#ifndef BENEFICIARY_MIGRATION_CAPTURE_OWNERS_H_
#define BENEFICIARY_MIGRATION_CAPTURE_OWNERS_H_

#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace beneficiary {

// Whose the beneficiaries of each client are: of the side where the switch sends the client's writes. It asks the
// switch every second.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto owners, Owners::Start("127.0.0.1:8071"));
//   owners->Of("EBPCLI000042")  // "daybook"
//
// Thread safety: every method from any thread.
// Invariant: while the switch does not answer, what it said last counts.
class Owners {
 public:
  // `address`: the admin address of the switch. Waits up to `first_wait` for its first answer. kInvalidArgument: the
  // address.
  static absl::StatusOr<std::unique_ptr<Owners>> Start(const std::string& address,
                                                       absl::Duration first_wait = absl::Seconds(2));
  ~Owners();

  // "bos", "daybook", or "" as long as the switch has never answered.
  std::string Of(std::string_view client_id) const;

 private:
  struct Impl;
  explicit Owners(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace beneficiary

#endif  // BENEFICIARY_MIGRATION_CAPTURE_OWNERS_H_
