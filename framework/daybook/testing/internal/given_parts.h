#ifndef DAYBOOK_TESTING_INTERNAL_GIVEN_PARTS_H_
#define DAYBOOK_TESTING_INTERNAL_GIVEN_PARTS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "daybook/core/aggregate.h"

namespace daybook::testing::internal {

// The other aggregates of a Spec.
struct GivenState {
  std::shared_ptr<const void> state;
  Revision revision;
};
using GivenStates = std::map<StreamId, GivenState>;

// Serves Context::Read and Context::Try for one decision of a Spec.
class GivenParts final : public daybook::internal::Parts {
 public:
  explicit GivenParts(const GivenStates& states);

 private:
  Found Find(const Use& use) override;
  CommandId IdOfPart(CommandId lead, std::uint8_t index) const override;

  const GivenStates& states_;
};

void FoldPart(const daybook::internal::Part& part, GivenStates& states);

// Returns the part's events in protobuf text form.
std::string DescribePart(const daybook::internal::Part& part);

}  // namespace daybook::testing::internal

#endif  // DAYBOOK_TESTING_INTERNAL_GIVEN_PARTS_H_
