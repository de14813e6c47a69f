#include "daybook/testing/internal/given_parts.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include "daybook/codec/internal/envelope.h"
#include "daybook/codec/internal/field_rules.h"
#include "daybook/testing/spec.h"

namespace daybook::testing::internal {

GivenParts::GivenParts(const GivenStates& states) : Parts(&codec::internal::RulesOf), states_(states) {}

GivenParts::Found GivenParts::Find(const Use& use) {
  const auto found = states_.find(use.stream);
  return found == states_.end() ? Found() : Found{found->second.state.get(), found->second.revision};
}

CommandId GivenParts::IdOfPart(CommandId lead, std::uint8_t index) const { return codec::PartCommandIdOf(lead, index); }

void FoldPart(const daybook::internal::Part& part, GivenStates& states) {
  GivenState& given = states[part.stream];
  given = {part.Evolved(given.state.get()), given.revision.Plus(part.Serialize().size())};
}

std::string DescribePart(const daybook::internal::Part& part) {
  std::string text;
  for (const auto& [type, data] : part.Serialize()) {
    const auto* const descriptor = google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(type);
    const std::unique_ptr<google::protobuf::Message> event(
        google::protobuf::MessageFactory::generated_factory()->GetPrototype(descriptor)->New());
    EXPECT_TRUE(event->ParseFromString(data)) << type << " does not survive the wire";
    text += Describe(*event);
  }
  return text;
}

}  // namespace daybook::testing::internal
