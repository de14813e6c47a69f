#ifndef DAYBOOK_PROCESS_INTERNAL_SAGA_SAGA_INPUTS_H_
#define DAYBOOK_PROCESS_INTERNAL_SAGA_SAGA_INPUTS_H_

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "daybook/process/internal/step_code.h"

namespace daybook::process::internal {

// Describes a saga whose instances get events only from the aggregates that their keys name.
struct KeyedInputs {
  std::vector<std::string_view> categories;
  bool has_revision = false;  // an instance's key is "KEY/REVISION"
};

// An input slot of such a saga. Thread safety: as InputSlot.
class KeyedSlot final : public InputSlot {
 public:
  KeyedSlot(std::unique_ptr<InputSlot> slot, KeyedInputs inputs) : slot_(std::move(slot)), inputs_(std::move(inputs)) {}

  const KeyedInputs& inputs() const { return inputs_; }

  const std::string& type() const override { return slot_->type(); }
  bool Parse(const std::string& data) override { return slot_->Parse(data); }
  Route RouteOf(const InputOrigin& origin, std::uint32_t partitions) const override {
    return slot_->RouteOf(origin, partitions);
  }
  void React(std::string& state, const InputOrigin& origin, Reaction& out) const override {
    slot_->React(state, origin, out);
  }

 private:
  const std::unique_ptr<InputSlot> slot_;
  const KeyedInputs inputs_;
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_SAGA_SAGA_INPUTS_H_
