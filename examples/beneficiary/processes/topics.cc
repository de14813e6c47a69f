#include "beneficiary/processes/topics.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/domain/client.h"
#include "beneficiary/domain/topics.h"

namespace beneficiary {

namespace bus = daybook::bus;

namespace {

template <class Event>
bool Has(const bus::StateChange& change) {
  const std::string_view name = Event::descriptor()->full_name();
  return std::find(change.event_types.begin(), change.event_types.end(), name) != change.event_types.end();
}

bus::StateKind KindOf(const Beneficiary::State& state, const bus::StateChange& change) {
  if (state.lifecycle() == Beneficiary::State::LIFECYCLE_PURGED) {
    return {"beneficiary.deleted", bus::StateKind::Value::kTombstone};
  }
  if (Has<events::v1::BeneficiaryRegistered>(change)) return {"beneficiary.created"};
  return {Has<events::v1::BeneficiaryRemoved>(change) ? "beneficiary.deleted" : "beneficiary.updated"};
}

bus::StateKind KindOf(const Client::State& state, const bus::StateChange& change) {
  if (!state.listed()) return {"client.deleted", bus::StateKind::Value::kTombstone};
  return {Has<events::v1::ClientListed>(change) ? "client.created" : "client.updated"};
}

template <class Aggregate>
bus::EventRoute Route(const std::string& events, const std::string& states) {
  bus::EventRoute route;
  route.category = std::string(Aggregate::kCategory);
  route.events_topic = events;
  route.state_topic = states;
  route.state = bus::FoldStatesOf<Aggregate>(
      [](const typename Aggregate::State& state, const bus::StateChange& change) { return KindOf(state, change); });
  return route;
}

}  // namespace

daybook::topics::KafkaTopics BeneficiaryTopics() {
  return {.command_topics = {kBeneficiaryCommands, kClientCommands},
          .routes = {Route<Beneficiary>(kBeneficiaryEvents, kBeneficiaryStates),
                     Route<Client>(kClientEvents, kClientStates)}};
}

}  // namespace beneficiary
