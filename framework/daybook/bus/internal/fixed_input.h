#ifndef DAYBOOK_BUS_INTERNAL_FIXED_INPUT_H_
#define DAYBOOK_BUS_INTERNAL_FIXED_INPUT_H_

#include <cstdint>
#include <memory>
#include <utility>

#include "absl/status/statusor.h"
#include "daybook/runtime/input_progress.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"

namespace daybook::bus::internal {

// Stores a value in a partition's log, without waiting. The write may fail unnoticed, so callers repeat it.
//
// Thread safety: a free function.
inline void StoreInputLater(runtime::Partition& partition, store::InputPosition input) {
  class FixedInput final : public runtime::InputProgress {
   public:
    explicit FixedInput(store::InputPosition given) : input_(std::move(given)) {}
    void Decided(std::uint64_t /*number*/) override {}
    store::InputPosition position() override { return input_; }

   private:
    const store::InputPosition input_;
  };
  partition.StoreInput(std::make_shared<FixedInput>(std::move(input)),
                       [](const absl::StatusOr<runtime::CommandOutcome>&) {});
}

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_FIXED_INPUT_H_
