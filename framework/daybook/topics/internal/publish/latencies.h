#ifndef DAYBOOK_TOPICS_INTERNAL_PUBLISH_LATENCIES_H_
#define DAYBOOK_TOPICS_INTERNAL_PUBLISH_LATENCIES_H_

#include <functional>
#include <string>

#include "daybook/bus/internal/command_consumer.h"
#include "daybook/bus/internal/event_publisher.h"
#include "daybook/observe/metrics.h"

// The latency histograms of the topic stages. Thread safety: any thread may call the results. `metrics` outlives them.
namespace daybook::topics::internal {

// Records command_topic_to_decided_seconds, and bos_to_decided_seconds if the captured database is "bos".
std::function<void(const bus::AnsweredCommand&)> CommandLatencies(const std::string& captured,
                                                                  observe::Metrics& metrics);
// Records durable_to_topic_seconds and decided_to_topic_seconds, by topic.
std::function<void(const bus::PublishedRecord&)> PublishLatencies(observe::Metrics& metrics);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_PUBLISH_LATENCIES_H_
