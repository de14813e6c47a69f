#ifndef DAYBOOK_RUNTIME_INTERNAL_CACHED_PARTS_H_
#define DAYBOOK_RUNTIME_INTERNAL_CACHED_PARTS_H_

#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/core/aggregate.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/runtime/internal/state_cache.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"

namespace daybook::runtime::internal {

// Serves Context::Read and Context::Try from the decider's states, within the caller's rights.
//
// Thread safety: the decider's thread only.
class CachedParts final : public daybook::internal::Parts {
 public:
  using Load = std::function<absl::StatusOr<CachedState*>(const AggregateOps&, const StreamId&)>;

  // An accepted part, ready to be staged.
  struct Encoded {
    CommandId id;
    CachedState* state = nullptr;
    std::vector<store::EventData> events;
  };

  CachedParts(const PartitionOptions& options, Load load);

  // Both arguments outlive the decision.
  void BeginCommand(const Request& request, Context& context);
  // Returns why a Read or Try has failed.
  absl::Status error() const;

  // Encodes the accepted parts. It changes no state.
  absl::Status Encode();
  // Folds the encoded parts into their states. After an error, all of these states are marked as broken.
  absl::Status Evolve();
  std::span<Encoded> encoded() { return std::span(encoded_).first(accepted().size()); }

 private:
  Found Find(const Use& use) override;
  CommandId IdOfPart(CommandId lead, std::uint8_t index) const override;
  absl::StatusOr<CachedState*> FindAllowed(const Use& use) const;

  const PartitionOptions& options_;
  const Load load_;
  const Request* request_ = nullptr;
  absl::Status error_;
  std::vector<CachedState*> targets_;  // of this command's calls to Try
  std::vector<Encoded> encoded_;       // reused, to keep the events' memory
};

}  // namespace daybook::runtime::internal

#endif  // DAYBOOK_RUNTIME_INTERNAL_CACHED_PARTS_H_
