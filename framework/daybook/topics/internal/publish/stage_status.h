#ifndef DAYBOOK_TOPICS_INTERNAL_PUBLISH_STAGE_STATUS_H_
#define DAYBOOK_TOPICS_INTERNAL_PUBLISH_STAGE_STATUS_H_

#include "daybook/app/internal/admin/status_registry.h"
#include "daybook/bus/dead_letter_box.h"
#include "daybook/observe/metrics.h"
#include "daybook/topics/internal/publish/topic_stages.h"

namespace daybook::topics::internal {

// Adds the command_topic_ and publisher_ metrics of the enabled stages, which must outlive every scrape.
void AddStageMetrics(const TopicStages& stages, observe::Metrics& metrics);

// Adds error, stages.commands and stages.events. `letters` may be null if no commands are consumed.
void AddStageStatus(const TopicStages& stages, const bus::DeadLetterBox* letters,
                    app::internal::StatusRegistry& status);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_PUBLISH_STAGE_STATUS_H_
