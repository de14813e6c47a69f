#ifndef DAYBOOK_TOPICS_INTERNAL_PUBLISH_STAGE_STATUS_H_
#define DAYBOOK_TOPICS_INTERNAL_PUBLISH_STAGE_STATUS_H_

#include <cstdint>
#include <optional>
#include <string>

#include "daybook/app/internal/status_registry.h"
#include "daybook/bus/internal/dead_letter_box.h"
#include "daybook/observe/metrics.h"
#include "daybook/topics/internal/publish/topic_stages.h"

namespace daybook::topics::internal {

// Adds the command_topic_ and publisher_ metrics of the enabled stages, which must outlive every scrape.
void AddStageMetrics(const TopicStages& stages, observe::Metrics& metrics);

// Adds error, stages.commands and stages.events. `letters` may be null if no commands are consumed.
void AddStageStatus(const TopicStages& stages, const bus::DeadLetterBox* letters,
                    app::internal::StatusRegistry& status);

// Returns where the log ends, from the /status of a service that publishes. Returns nullopt for any other text.
std::optional<std::uint64_t> DurablePositionIn(const std::string& status);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_PUBLISH_STAGE_STATUS_H_
