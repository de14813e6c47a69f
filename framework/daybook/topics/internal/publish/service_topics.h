#ifndef DAYBOOK_TOPICS_INTERNAL_PUBLISH_SERVICE_TOPICS_H_
#define DAYBOOK_TOPICS_INTERNAL_PUBLISH_SERVICE_TOPICS_H_

#include <string>
#include <vector>

#include "daybook/app/app.h"
#include "daybook/topics/kafka.h"

namespace daybook::topics::internal {

// A service's topics, with the defaults filled in. Thread safety: a value type.
struct ServiceTopics : KafkaTopics {
  std::string name;  // identifies the service to the brokers and in dead letters
  std::vector<app::internal::AggregatePart> aggregates;
};

// The result does not refer to `app`.
ServiceTopics ServiceTopicsOf(const App& app, const KafkaTopics& declared);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_PUBLISH_SERVICE_TOPICS_H_
