#ifndef BENEFICIARY_TOPICS_H_
#define BENEFICIARY_TOPICS_H_

#include "daybook/topics/kafka.h"

// The service's Kafka topics. examples/beneficiary/docs/topics.md explains them to other teams.
namespace beneficiary {

inline constexpr char kBeneficiaryCommands[] = "beneficiary.beneficiary.commands.v1";
inline constexpr char kBeneficiaryEvents[] = "beneficiary.beneficiary.events.v1";
inline constexpr char kBeneficiaryStates[] = "beneficiary.beneficiary.state.v1";

// On the state topic, a change is beneficiary.created, .updated or .deleted, unless its source has named it. A purged
// beneficiary is a tombstone.
daybook::topics::KafkaTopics BeneficiaryTopics();

}  // namespace beneficiary

#endif  // BENEFICIARY_TOPICS_H_
