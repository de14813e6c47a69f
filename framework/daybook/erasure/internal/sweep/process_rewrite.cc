// A process instance stores its states and payloads as opaque bytes, so they are removed whole.
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/codec/message_codec.h"
#include "daybook/erasure/internal/sweep/rewrite.h"
#include "daybook/process/internal/advance.h"

namespace daybook::erasure::internal {
namespace {

template <class Requests>
absl::Status CheckAnswered(const Requests& requests, const std::set<std::string>& unanswered) {
  for (const auto& request : requests) {
    if (!unanswered.contains(request.id())) continue;
    return absl::UnavailableError(absl::StrCat("the process is waiting for the response to ", request.type()));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Rewrite> PlanProcess(store::EventStore& log, const StreamId& instance, const ErasedInstance& erased,
                                    const Rewrite& planned) {
  Rewrite rewrite;
  if (erased.boundary == Revision()) return rewrite;
  rewrite.snapshots[instance.text()] = erased.boundary;
  const auto plan = [&](store::EventView event) -> absl::Status {
    if (event.type != codec::TypeName<v1::ProcessAdvanced>()) return absl::OkStatus();
    const auto replaced = planned.events.find(event.position);
    if (replaced != planned.events.end()) event.data = replaced->second.data;
    v1::ProcessAdvanced step;
    DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(event.data, step));
    DAYBOOK_RETURN_IF_ERROR(CheckAnswered(step.commands(), erased.unanswered));
    DAYBOOK_RETURN_IF_ERROR(CheckAnswered(step.calls(), erased.unanswered));
    std::string state = std::move(*step.mutable_state());
    process::internal::ClearValues(step);
    if (event.revision == erased.current) step.set_state(std::move(state));
    if (step.ByteSizeLong() == event.data.size()) return absl::OkStatus();
    rewrite.events[event.position] = {std::string(event.type), codec::SerializeDeterministically(step)};
    return absl::OkStatus();
  };
  DAYBOOK_RETURN_IF_ERROR(VisitStream(log, instance, Revision(erased.boundary.value() - 1), plan));
  return rewrite;
}

}  // namespace daybook::erasure::internal
