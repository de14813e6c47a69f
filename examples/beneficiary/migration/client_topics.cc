#include "beneficiary/migration/client_topics.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "beneficiary/migration/merge/client.h"

namespace beneficiary {
namespace {

namespace bus = daybook::bus;

bus::StateKind KindOfClient(const Client::State& state, const bus::StateChange& change) {
  if (!state.listed()) return {"client.deleted", bus::StateKind::Value::kTombstone};
  const std::string_view listed = events::v1::ClientListed::descriptor()->full_name();
  return {std::ranges::contains(change.event_types, listed) ? "client.created" : "client.updated"};
}

}  // namespace

daybook::topics::KafkaTopics WithClientTopics(daybook::topics::KafkaTopics topics) {
  topics.command_topics.emplace_back(kClientCommands);
  bus::EventRoute& route = topics.routes.emplace_back();
  route.category = std::string(Client::kCategory);
  route.events_topic = kClientEvents;
  route.state_topic = kClientStates;
  route.state = bus::FoldStatesOf<Client>(KindOfClient);
  return topics;
}

}  // namespace beneficiary
