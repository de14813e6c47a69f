#include "beneficiary/deployment.h"

#include <utility>

#include "daybook/base/config.h"
#include "daybook/erasure/sweep.h"
#include "daybook/subscriptions/serve.h"
#include "daybook/topics/cluster.h"

DAYBOOK_FLAG(bool, subscriptions, "Edges", false,
             "serve subscriptions to all events, with their personal data, to callers who may read all clients");

namespace beneficiary {

void AddDeployment(daybook::App& app, daybook::topics::KafkaTopics topics) {
  app.With(daybook::topics::Cluster());
  app.With(daybook::topics::Kafka(std::move(topics)));
  app.With(daybook::subscriptions::ServeIf([] { return daybook::FlagValue(FLAGS_subscriptions); }));
  app.With(daybook::erasure::Sweep());
}

}  // namespace beneficiary
