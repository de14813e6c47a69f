#ifndef DAYBOOK_TOPICS_CLUSTER_H_
#define DAYBOOK_TOPICS_CLUSTER_H_

#include <memory>

#include "daybook/app/extension.h"

namespace daybook::topics {

// Lets a service run as a cluster of instances that share one log. The setting `cluster` names the journal topic;
// without it, the service runs standalone. The instances discover each other through Kafka (client.h).
//
//   app.With(topics::Cluster());
//
// Thread safety: see app::Extension.
std::unique_ptr<app::Extension> Cluster();

}  // namespace daybook::topics

#endif  // DAYBOOK_TOPICS_CLUSTER_H_
