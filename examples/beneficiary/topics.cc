#include "beneficiary/topics.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "beneficiary/domain/beneficiary.h"

namespace beneficiary {
namespace {

namespace bus = daybook::bus;

bus::StateKind KindOf(const Beneficiary::State& state, const bus::StateChange& change) {
  const auto has = [&](const google::protobuf::Descriptor* event) {
    return std::ranges::contains(change.event_types, std::string_view(event->full_name()));
  };
  if (state.lifecycle() == Beneficiary::State::LIFECYCLE_PURGED) {
    return {"beneficiary.deleted", bus::StateKind::Value::kTombstone};
  }
  if (has(events::v1::BeneficiaryRegistered::descriptor())) return {"beneficiary.created"};
  return {has(events::v1::BeneficiaryRemoved::descriptor()) ? "beneficiary.deleted" : "beneficiary.updated"};
}

}  // namespace

daybook::topics::KafkaTopics BeneficiaryTopics() {
  bus::EventRoute route;
  route.category = std::string(Beneficiary::kCategory);
  route.events_topic = kBeneficiaryEvents;
  route.state_topic = kBeneficiaryStates;
  route.state = bus::FoldStatesOf<Beneficiary>(KindOf);
  return {.command_topics = {kBeneficiaryCommands}, .routes = {route}};
}

}  // namespace beneficiary
