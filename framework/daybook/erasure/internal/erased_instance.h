#ifndef DAYBOOK_ERASURE_INTERNAL_ERASED_INSTANCE_H_
#define DAYBOOK_ERASURE_INTERNAL_ERASED_INSTANCE_H_

#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/engine.h"
#include "daybook/erasure/internal/erasure_list.h"
#include "daybook/erasure/internal/exposures.h"

// Works out what an erasure means for a process instance. Reads and the sweep share this rule.
// Thread safety: free functions.
namespace daybook::erasure::internal {

struct ErasedInstance {
  PartitionId partition;
  store::StreamHead head;            // revision 0: the instance has no events
  bool needs_command = false;        // it is a saga that has yet to take a ProcessErasure
  bool may_lack_input = false;       // only an instance with its replica knows whether an input still waits
  Revision boundary;                 // earlier events lose their states, payloads and notes
  Revision current;                  // the event that keeps its state nevertheless, because the instance runs on it
  std::set<std::string> unanswered;  // the ids of commands and calls
};

// Returns whether the erasure can change the instance at all.
inline bool IsAffected(const Exposure& exposure) { return IsSaga(*exposure.process) || exposure.has_personal_input; }

// kUnavailable: the instance has yet to handle one of the stream's events.
absl::Status CheckNoInputWaits(app::Engine& engine, const StreamId& instance, const Exposure& exposure);

// kUnavailable: the instance has yet to handle an input or an outcome. kFailedPrecondition: it is not a saga, runs with
// personal data, and has not handled the erasing event. The logs are by partition.
absl::StatusOr<ErasedInstance> InspectInstance(app::Engine& engine, const std::vector<store::EventStore*>& logs,
                                               const StreamId& instance, const Exposure& exposure,
                                               const ErasureNote& erasure);

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_ERASED_INSTANCE_H_
