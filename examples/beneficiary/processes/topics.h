#ifndef BENEFICIARY_PROCESSES_TOPICS_H_
#define BENEFICIARY_PROCESSES_TOPICS_H_

#include "daybook/topics/kafka.h"

namespace beneficiary {

// The service's topics. On the state topic a change has the name that BOS's transaction gives it; if it
// gives none, beneficiary.created, .updated or .deleted, and client.… likewise. Purged beneficiaries and removed
// clients are tombstones there.
daybook::topics::KafkaTopics BeneficiaryTopics();

}  // namespace beneficiary

#endif  // BENEFICIARY_PROCESSES_TOPICS_H_
