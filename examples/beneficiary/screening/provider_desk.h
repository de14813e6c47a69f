#ifndef BENEFICIARY_SCREENING_PROVIDER_DESK_H_
#define BENEFICIARY_SCREENING_PROVIDER_DESK_H_

#include <atomic>
#include <cstddef>

#include "absl/status/statusor.h"
#include "beneficiary/screening/provider.h"
#include "beneficiary/screening/v1/screening.pb.h"
#include "daybook/app/engine.h"
#include "daybook/observe/metrics.h"
#include "daybook/process/call.h"

namespace beneficiary::screening {

// Carries the questions of the screening processes to a provider, with the beneficiary as it is at that moment.
//
// Thread safety: Start from one thread. All arguments of the constructor outlive the engine's processes.
class ProviderDesk {
 public:
  ProviderDesk(Provider& provider, v1::Patience patience, daybook::app::Engine& engine,
               daybook::observe::Metrics& metrics);

  void Start(daybook::process::CallOptions limits);

 private:
  void Ask(const daybook::process::OutsideCall& call, daybook::process::AnswerOf<v1::Answer> done);
  void Note(const absl::StatusOr<v1::Answer::Result>& result);

  Provider& provider_;
  const v1::Patience patience_;
  daybook::app::Engine& engine_;
  daybook::observe::Metrics& metrics_;
  std::atomic<std::size_t> error_ = 0;  // a hash of the last answer's error; 0 = it had a result
};

}  // namespace beneficiary::screening

#endif  // BENEFICIARY_SCREENING_PROVIDER_DESK_H_
