#ifndef BENEFICIARY_DEPLOYMENT_H_
#define BENEFICIARY_DEPLOYMENT_H_

#include "daybook/app/app.h"
#include "daybook/topics/kafka.h"

namespace beneficiary {

// Adds the extensions that the settings turn on: a cluster, Kafka topics, subscriptions and erasure sweeps. With them,
// one program runs as the whole service, as the command service, or as a query service.
void AddDeployment(daybook::App& app, daybook::topics::KafkaTopics topics);

}  // namespace beneficiary

#endif  // BENEFICIARY_DEPLOYMENT_H_
