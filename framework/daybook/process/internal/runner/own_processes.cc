#include "daybook/process/internal/runner/own_processes.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/status/statusor.h"
#include "daybook/core/stream_id.h"

namespace daybook::process::internal {

OwnProcesses::OwnProcesses(runtime::Partition& partition)
    : partition_(partition),
      logs_(partition.parts()),
      states_(logs_.size()),
      missing_(logs_),
      catch_up_(logs_, missing_) {}

void OwnProcesses::Look() {
  bool has_new = false;
  for (std::size_t i = 0; i < logs_.size(); ++i) {
    const std::uint64_t term = logs_[i]->term();
    if (term == states_[i].term) continue;
    states_[i] = {.term = term};
    ++version_;
    has_new = has_new || term != 0;
  }
  missing_.Look();  // after the terms, so that no partition of a new term is missing
  if (has_new) catch_up_.Begin();
  const LogPlaces* const ends = catch_up_.Ends();
  if (ends != nullptr) {
    for (std::size_t i = 0; i < states_.size(); ++i) {
      Log& log = states_[i];
      if (log.term != 0 && !log.is_ready) log = {.term = log.term, .is_ready = true, .begun_at = (*ends)[i].position};
    }
    ends_ = *ends;
    ++version_;
    catch_up_.Forget();
  }
  ends_ = missing_.RemoveFrom(std::move(ends_));  // they hold no step of these processes
  ready_ = static_cast<std::size_t>(
      std::count_if(states_.begin(), states_.end(), [](const Log& log) { return log.is_ready; }));
}

bool OwnProcesses::Has(std::string_view category, std::string_view process_key) const {
  if (ready_ == states_.size()) return true;
  const absl::StatusOr<PartitionId> partition = partition_.PartitionOf(StreamId(category, process_key));
  return partition.ok() && LogOf(*partition).is_ready;
}

bool OwnProcesses::MayBeDone(const LogPlace& cause) const { return cause.position <= LogOf(cause.partition).begun_at; }

}  // namespace daybook::process::internal
