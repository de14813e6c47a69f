#ifndef BENEFICIARY_SCREENING_PROVIDER_H_
#define BENEFICIARY_SCREENING_PROVIDER_H_

#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "beneficiary/screening/v1/screening.pb.h"

namespace beneficiary::screening {

// Whoever knows whether somebody may be paid.
//
// Thread safety: from any thread.
class Provider {
 public:
  virtual ~Provider() = default;

  // Called at most once: clear, blocked or undecided, or why there is no result. The status has a reason
  // (base/reason.h), which people see if they have to decide. kCancelled: nobody was asked, because the service is
  // stopping.
  using Done = absl::AnyInvocable<void(absl::StatusOr<v1::Answer::Result>)>;

  // Does not block. `id` is the idempotency key: all tries of one question have the same.
  virtual void Ask(const v1::Subject& subject, const std::string& id, Done done) = 0;
};

}  // namespace beneficiary::screening

#endif  // BENEFICIARY_SCREENING_PROVIDER_H_
