#ifndef DAYBOOK_BUS_INTERNAL_FIXED_INPUT_H_
#define DAYBOOK_BUS_INTERNAL_FIXED_INPUT_H_

#include <cstdint>
#include <memory>
#include <utility>

#include "absl/status/statusor.h"
#include "daybook/runtime/internal/input_progress.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"

namespace daybook::bus::internal {

// Stores a value in a partition's log, without waiting. Without `done`, the write may fail unnoticed, so callers repeat
// it.
//
// Thread safety: a free function.
inline void StoreInputLater(runtime::Partition& partition, store::InputPosition input,
                            runtime::OutcomeHandler done = nullptr) {
  class FixedInput final : public runtime::InputProgress {
   public:
    explicit FixedInput(store::InputPosition given) : input_(std::move(given)) {}
    void Decided(std::uint64_t /*number*/) override {}
    store::InputPosition position() override { return input_; }

   private:
    const store::InputPosition input_;
  };
  if (!done) done = [](const absl::StatusOr<runtime::CommandOutcome>&) {};
  partition.StoreInput(std::make_shared<FixedInput>(std::move(input)), std::move(done));
}

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_FIXED_INPUT_H_
