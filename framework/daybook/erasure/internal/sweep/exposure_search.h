#ifndef DAYBOOK_ERASURE_INTERNAL_SWEEP_EXPOSURE_SEARCH_H_
#define DAYBOOK_ERASURE_INTERNAL_SWEEP_EXPOSURE_SEARCH_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/erasure/internal/erasure_list.h"
#include "daybook/erasure/internal/exposures.h"
#include "daybook/erasure/internal/sweep/log_sweep.h"
#include "daybook/store/event_store.h"

namespace daybook::erasure::internal {

// Finds the process instances of the erasures in one sweep. Routing a stream again misses an instance if its route has
// changed, or depends on a value that is already gone. So this also reads the instances' own events, which name their
// inputs.
//
// Thread safety: the sweep's thread.
class ExposureSearch {
 public:
  // The logs are by partition. A movable one is not searched, because that is left to its holders. All arguments
  // outlive it.
  ExposureSearch(const SweptLog& swept, const std::vector<store::EventStore*>& logs, const SweepContext& context)
      : swept_(swept), logs_(logs), context_(context), finder_(swept.rules, swept.list.logs()) {}

  bool NeedsSearch(const ErasureNote& erasure) const;
  // Reads each log once. Precondition: the process managers have handled the events of these erasures.
  absl::Status Search(const std::vector<ErasureNote>& erasures);

  // Returns the instances that are routed to, noted or found, and carries the erasure to those that only the search has
  // found. kUnavailable: the erasure has not been searched for.
  absl::StatusOr<Exposures> Find(const ErasureNote& erasure);

 private:
  struct Input {
    const ErasureNote* erasure;
    bool erases;
    bool is_personal;
  };
  using Inputs = std::unordered_map<std::uint64_t, Input>;  // by packed place

  absl::Status SearchLog(std::size_t partition, const Inputs& inputs);

  const SweptLog& swept_;
  const std::vector<store::EventStore*>& logs_;
  const SweepContext& context_;
  ExposureFinder finder_;
  std::map<std::string, absl::StatusOr<Exposures>> found_;  // by erased stream
  std::set<std::pair<std::string, StreamId>> carried_;      // each with its erased stream
};

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_SWEEP_EXPOSURE_SEARCH_H_
