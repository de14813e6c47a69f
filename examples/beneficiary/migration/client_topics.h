#ifndef BENEFICIARY_MIGRATION_CLIENT_TOPICS_H_
#define BENEFICIARY_MIGRATION_CLIENT_TOPICS_H_

#include "daybook/topics/kafka.h"

namespace beneficiary {

inline constexpr char kClientCommands[] = "beneficiary.client.commands.v1";
inline constexpr char kClientEvents[] = "beneficiary.client.events.v1";
inline constexpr char kClientStates[] = "beneficiary.client.state.v1";

// Adds the topics of BOS's clients. On the state topic, a change is client.created, .updated or .deleted, unless BOS's
// transaction has named it. A removed client is a tombstone.
daybook::topics::KafkaTopics WithClientTopics(daybook::topics::KafkaTopics topics);

}  // namespace beneficiary

#endif  // BENEFICIARY_MIGRATION_CLIENT_TOPICS_H_
